//! Compressed files, known by how they begin: names say little about saved and renamed files.

use std::io::{self, BufRead, Read, Write};

use bzip2::bufread::BzDecoder;
use flate2::bufread::GzDecoder;
use lzma_rust2::XzReader;

use super::streams::Streams;
use super::unusable;

/// What is read and written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Compression {
    Bzip2,
    Gzip,
    Xz,
    /// Only its name is known.
    Other(&'static str),
}

const MARKS: [(&[u8], Compression); 9] = [
    (b"BZh", Compression::Bzip2),
    (b"\x1f\x8b", Compression::Gzip),
    (b"\xfd7zXZ\0", Compression::Xz),
    (b"\x28\xb5\x2f\xfd", Compression::Other("zstd")),
    (b"\x50\x2a\x4d\x18", Compression::Other("zstd")),
    (b"\x04\x22\x4d\x18", Compression::Other("lz4")),
    (b"\x1f\x9d", Compression::Other("compress")),
    (b"PK\x03\x04", Compression::Other("zip")),
    (b"7z\xbc\xaf\x27\x1c", Compression::Other("7-Zip")),
];

/// So many bytes tell the compression.
pub const LONGEST_MARK: u64 = 6;

/// Memory that an xz file may ask for, in KiB: its own highest preset takes 65 MiB.
const XZ_MEMORY: u32 = 128 << 10;

impl Compression {
    /// The compression of what begins so; nothing if it is not compressed.
    pub fn of(beginning: &[u8]) -> Option<Compression> {
        MARKS.iter().find(|(mark, _)| beginning.starts_with(mark)).map(|(_, compression)| *compression)
    }

    fn name(self) -> &'static str {
        match self {
            Compression::Bzip2 => "bzip2",
            Compression::Gzip => "gzip",
            Compression::Xz => "xz",
            Compression::Other(name) => name,
        }
    }

    /// Decompresses `input` as it is read.
    pub fn reader<'a>(self, input: impl BufRead + 'a) -> io::Result<Box<dyn Read + 'a>> {
        Ok(match self {
            Compression::Bzip2 => Box::new(Streams::new(input, BzDecoder::new, BzDecoder::into_inner)),
            Compression::Gzip => Box::new(Streams::new(input, GzDecoder::new, GzDecoder::into_inner)),
            Compression::Xz => Box::new(Streams::new(
                input,
                |it| XzReader::new_mem_limit(it, false, XZ_MEMORY),
                XzReader::into_inner,
            )),
            Compression::Other(name) => {
                let known = "bzip2, gzip and xz are supported";
                return Err(unusable(format!("it is compressed with {name}: unpack it first ({known})")));
            }
        })
    }

    /// What was compressed, of at most `limit` bytes.
    pub fn unpack(self, bytes: &[u8], limit: u64) -> io::Result<Vec<u8>> {
        let mut unpacked = Vec::new();
        self.reader(bytes)?.take(limit + 1).read_to_end(&mut unpacked).map_err(|error| {
            unusable(format!("it is compressed with {}, and damaged or truncated: {error}", self.name()))
        })?;
        if unpacked.len() as u64 > limit {
            let message = format!("the decompressed {} data is longer than {} MiB", self.name(), limit >> 20);
            return Err(io::Error::new(io::ErrorKind::FileTooLarge, message));
        }
        Ok(unpacked)
    }

    pub fn pack(self, bytes: &[u8]) -> io::Result<Vec<u8>> {
        match self {
            Compression::Bzip2 => {
                let mut writer = bzip2::write::BzEncoder::new(Vec::new(), bzip2::Compression::best());
                writer.write_all(bytes)?;
                writer.finish()
            }
            Compression::Gzip => {
                let mut writer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
                writer.write_all(bytes)?;
                writer.finish()
            }
            Compression::Xz => {
                let options = lzma_rust2::XzOptions::with_preset(6);
                let mut writer = lzma_rust2::XzWriter::new(Vec::new(), options)?;
                writer.write_all(bytes)?;
                writer.finish()
            }
            Compression::Other(name) => Err(unusable(format!("writing {name} is not supported"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KNOWN: [Compression; 3] = [Compression::Bzip2, Compression::Gzip, Compression::Xz];

    #[test]
    fn several_streams_are_one_text() {
        for compression in KNOWN {
            let mut packed = compression.pack(b"<cib>").unwrap();
            packed.extend(compression.pack(b"</cib>").unwrap());
            assert_eq!(compression.unpack(&packed, 100).unwrap(), b"<cib></cib>", "{compression:?}");
        }
    }

    #[test]
    fn damage_and_bombs_are_told_by_name() {
        for compression in KNOWN {
            let packed = compression.pack(&vec![b' '; 1 << 20]).unwrap();
            assert!(packed.len() < 1 << 12);
            let told = compression.unpack(&packed, 1 << 19).unwrap_err().to_string();
            assert!(told.contains(compression.name()) && told.contains("longer"), "{told}");
            let told = compression.unpack(&packed[..packed.len() / 2], 1 << 21).unwrap_err().to_string();
            assert!(told.contains(compression.name()) && told.contains("truncated"), "{told}");
        }
        let zstd = Compression::of(b"\x28\xb5\x2f\xfd...").unwrap();
        assert!(zstd.unpack(b"", 1).unwrap_err().to_string().contains("compressed with zstd: unpack it"));
    }

    #[test]
    fn marks_are_as_long_as_said() {
        assert!(MARKS.iter().all(|(mark, _)| mark.len() as u64 <= LONGEST_MARK));
    }
}
