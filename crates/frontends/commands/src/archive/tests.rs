use std::process::Command;

use EntryType::{Fifo, Link, Regular, Symlink};

use super::*;

fn shell(folder: &Path, script: &str) -> String {
    let output = Command::new("sh").args(["-ec", script]).current_dir(folder).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

/// A header without the library's checks of the path.
fn header(kind: EntryType, path: &str, link: &str, size: u64) -> Vec<u8> {
    let mut header = Header::new_gnu();
    header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
    header.set_link_name_literal(link).unwrap();
    header.set_entry_type(kind);
    header.set_mode(0o4755);
    header.set_size(size);
    header.set_cksum();
    header.as_bytes().to_vec()
}

#[test]
fn archives_are_exchanged_with_the_program_tar() {
    let folder = tempfile::tempdir().unwrap();
    let at = folder.path();
    shell(at, "mkdir -p r/a back; cd r; chmod 750 a; echo text >a/f; chmod 640 a/f; touch -d @1000 a/f");
    shell(at, &format!("ln -s ../a/f r/a/link; ln r/a/f r/{}", "long".repeat(40)));
    let list = "find . -mindepth 1 -printf '%p %M %u %l\n' -type f -printf '%p %s %Ts\n' | sort";
    let expected = shell(&at.join("r"), list);
    for format in ["gnu", "pax"] {
        shell(at, &format!("tar --format={format} -czf theirs r"));
        unpack(File::open(at.join("theirs")).unwrap(), &at.join(format), 1).unwrap();
        assert_eq!(shell(&at.join(format), list), expected);
    }
    pack_gzip(&at.join("r"), &["."], File::create(at.join("ours")).unwrap()).unwrap();
    assert_eq!(shell(&at.join("back"), &format!("tar -xpf ../ours; {list}")), expected);
}

#[test]
fn nothing_leads_out_of_the_destination() {
    for (entries, refusal, extracted) in [
        (&[(Regular, "../f", "")][..], Some("contains '..'"), ""),
        (&[(Link, "f", "../f")], Some("contains '..'"), ""),
        (&[(Symlink, "a", "."), (Symlink, "a/b", "..")], Some("symbolic link"), "./in/a 777\n"),
        (&[(Symlink, "a/l", ".."), (Link, "b", "a/l")], Some("symbolic link"), "./in/a/l 777\n"),
        (&[(Symlink, "a", ".."), (Regular, "a/f", "")], None, "./in/a/f 755\n"),
        (&[(Symlink, "a", "/nonexistent"), (Symlink, "b", "c/.."), (Fifo, "p", "")], None, ""),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let bytes: Vec<u8> =
            entries.iter().flat_map(|&(kind, path, link)| header(kind, path, link, 0)).collect();
        let result = unpack(&bytes[..], &folder.path().join("in"), 0);
        match refusal {
            Some(text) => assert!(result.unwrap_err().to_string().contains(text), "{entries:?}"),
            None => result.unwrap(),
        }
        assert_eq!(shell(folder.path(), "find . ! -type d -printf '%p %m\n'"), extracted);
    }
}

#[test]
fn damaged_and_oversized_archives_are_refused() {
    let good = bzip2_of(&[("f", b"text")]).unwrap();
    assert_eq!(files(&good[..]).unwrap()[Path::new("f")], b"text");
    assert!(files(&good[..good.len() - 4]).is_err());
    for (bytes, expected) in [
        (Vec::new(), "empty"),
        (vec![b'x'; 2000], "not a tar archive"),
        (header(Regular, "cut-off", "", 512), "damaged"),
        (header(Regular, "large", "", 1 << 40), "limit of 256 MiB"),
        ([header(EntryType::GNULongName, "name", "", 1 << 40), vec![b'x'; 2 << 20]].concat(), "too long"),
    ] {
        let error = files(&bytes[..]).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[test]
fn zstd_is_read() {
    let packed = super::bzip2_of(&[("one", b"text")]).unwrap();
    let plain = bzip2::read::BzDecoder::new(packed.as_slice());
    let packed = ruzstd::encoding::compress_to_vec(plain, ruzstd::encoding::CompressionLevel::Fastest);
    assert_eq!(super::files(packed.as_slice()).unwrap()[std::path::Path::new("one")], b"text");
}

#[test]
fn all_frames_of_zstd_are_read() {
    let frame = |text: &str| {
        ruzstd::encoding::compress_to_vec(text.as_bytes(), ruzstd::encoding::CompressionLevel::Fastest)
    };
    let skipped = b"\x50\x2a\x4d\x18\x02\0\0\0xx".to_vec();
    let packed = [skipped.clone(), frame("one "), skipped, frame("two")].concat();
    assert_eq!(io::read_to_string(decompressed(&packed[..]).unwrap()).unwrap(), "one two");
    assert!(io::read_to_string(decompressed(&packed[..packed.len() - 2]).unwrap()).is_err());
}

#[test]
fn only_the_start_of_a_plain_file_is_skipped() {
    let folder = tempfile::tempdir().unwrap();
    shell(folder.path(), "printf 'one BZh9' >log; gzip -k log");
    let end = |name: &str, length: u64| {
        let file = File::open(folder.path().join(name)).unwrap();
        io::read_to_string(decompressed_end(file, length).unwrap()).unwrap()
    };
    assert_eq!([end("log", 4), end("log", 8), end("log.gz", 4)], ["BZh9", "one BZh9", "one BZh9"]);
}

#[test]
fn zeros_may_follow_each_compressed_stream() {
    let plain = [header(Regular, "f", "", 1024), vec![b'x'; 1024], vec![0; 1024]].concat();
    for compression in [Compression::Gzip, Compression::Bzip2, Compression::Xz, Compression::Other("zstd")] {
        let [first, second] = [&plain[..700], &plain[700..]].map(|part| match compression {
            Compression::Other(_) => {
                ruzstd::encoding::compress_to_vec(part, ruzstd::encoding::CompressionLevel::Fastest)
            }
            _ => compression.pack(part).unwrap(),
        });
        for zeros in [0, 1, 4, 20_001].map(|length| vec![0; length]) {
            let read =
                |second: &[u8], end: &[u8]| files(&[&first[..], &zeros, second, &zeros, end].concat()[..]);
            assert_eq!(read(&second, b"").unwrap()[Path::new("f")], [b'x'; 1024], "{compression:?}");
            assert!(read(&second, b"garbage").is_err(), "{compression:?}");
            assert!(read(&second[..second.len() / 2], b"").is_err(), "{compression:?}");
            assert!(read(b"", b"").is_err(), "{compression:?}");
        }
    }
}

#[test]
fn a_later_stream_does_not_hide_a_wrong_checksum() {
    let good = Compression::Gzip.pack(b"text").unwrap();
    let mut packed = good.repeat(2);
    packed[good.len() - 8] ^= 1;
    let mut input = decompressed(&packed[..]).unwrap();
    for _ in 0..2 {
        assert!(io::copy(&mut input, &mut io::sink()).is_err());
    }
}
