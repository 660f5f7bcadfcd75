//! Finds a block device, and proves that it is blank.

use std::fs::{self, File};
use std::io::{self, Seek, SeekFrom};
use std::os::unix::fs::{FileExt, FileTypeExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::{probe, refusal, tools};
use crate::Places;

pub(super) const BLOCK: usize = 4096;

/// So much is read at each end of a disk.
const EDGE: u64 = 16 << 20;

/// So many blocks are read in between.
const SAMPLES: u64 = 1000;

/// Smaller disks are refused.
const SMALLEST: u64 = 128 << 20;

/// Where the first partition usually begins, and the logical volume will.
const FIRST_PARTITION: u64 = 1 << 20;

/// Signatures that `blkid` does not know, with their offsets.
const MAGIC: [(usize, &[u8], &str); 2] = [(0, b"SBD_SBD_", "sbd"), (257, b"ustar", "tar")];

/// The files, and folders of files, in which a host names the disks that it uses.
const USERS: [&str; 6] =
    ["etc/fstab", "etc/crypttab", "etc/default/sbd", "etc/sysconfig/sbd", "etc/drbd.conf", "etc/drbd.d"];

/// Names in `/dev/disk/by-id` that follow the disk itself, from best to worst.
const STABLE_NAMES: [&str; 7] = ["dm-uuid-", "wwn-", "nvme-eui.", "scsi-", "nvme-", "virtio-", "ata-"];

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Device {
    /// A name that survives a reboot, if the host has one.
    pub path: String,
    /// Such as `sdb`.
    pub kernel_name: String,
    /// What `--overwrite` takes: the WWID or serial number, or else the kernel's name.
    pub serial: String,
    pub wwid: Option<String>,
    pub bytes: u64,
}

pub(super) fn check_name(path: &str) -> io::Result<()> {
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "/-_.:+@=#".contains(it);
    match path.starts_with("/dev/") && path.chars().all(is_plain) {
        true => Ok(()),
        false => Err(refusal(format!("'{}' is not a device such as /dev/sdb", path.escape_default()))),
    }
}

/// The device number, if this is a block device.
pub(super) fn number(path: impl AsRef<Path>) -> Option<u64> {
    fs::metadata(path).ok().filter(|it| it.file_type().is_block_device()).map(|it| it.rdev())
}

fn sysfs(number: u64) -> io::Result<PathBuf> {
    let link = format!("/sys/dev/block/{}:{}", rustix::fs::major(number), rustix::fs::minor(number));
    fs::canonicalize(&link).map_err(crate::files::named(Path::new(&link)))
}

fn entries(folder: impl AsRef<Path>) -> Vec<PathBuf> {
    let mut all = Vec::from_iter(fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path()));
    all.sort();
    all
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

fn attribute(folder: &Path, names: &[&str]) -> Option<String> {
    let texts = names.iter().filter_map(|name| fs::read_to_string(folder.join(name)).ok());
    texts.map(|it| Vec::from_iter(it.split_whitespace()).join("_")).find(|it| !it.is_empty())
}

fn wwid(folder: &Path) -> Option<String> {
    let of_multipath = || attribute(folder, &["dm/uuid"]).filter(|it| it.starts_with("mpath-"));
    attribute(folder, &["wwid", "device/wwid"]).or_else(of_multipath)
}

/// The disks with this WWID. The hidden paths of an NVMe disk have no device file.
fn with_wwid(wanted: &str) -> Vec<PathBuf> {
    let mut all = entries("/sys/block");
    all.retain(|it| {
        wwid(it).as_deref() == Some(wanted) && attribute(it, &["hidden"]).as_deref() != Some("1")
    });
    all
}

/// The disk with this WWID, or else the one at `path`.
pub(super) fn find(path: &str, wanted: Option<&str>) -> io::Result<Device> {
    check_name(path)?;
    let same = wanted.and_then(|it| with_wwid(it).pop());
    let path = same.map_or_else(|| path.to_owned(), |it| format!("/dev/{}", name_of(&it)));
    let number = number(&path).ok_or_else(|| match Path::new(&path).exists() {
        true => refusal(format!("{path} is not a block device")),
        false => refusal(format!(
            "there is no {path}: 'lsblk' lists the disks, and --device NODE=PATH names one for a node"
        )),
    })?;
    let folder = sysfs(number)?;
    let kernel_name = name_of(&folder);
    let wwid = wwid(&folder);
    let serial = wwid.clone().or_else(|| attribute(&folder, &["serial", "device/serial"]));
    Ok(Device {
        bytes: size(&path)?,
        path: stable_name(number).unwrap_or(path),
        serial: serial.unwrap_or_else(|| kernel_name.clone()),
        kernel_name,
        wwid,
    })
}

fn stable_name(device: u64) -> Option<String> {
    let names = |folder: &str| {
        let own = entries(folder).into_iter().filter(|it| number(it) == Some(device));
        Vec::from_iter(own.map(|it| it.to_string_lossy().into_owned()).filter(|it| check_name(it).is_ok()))
    };
    let by_id = names("/dev/disk/by-id");
    let starts = |prefix: &&str| by_id.iter().find(|it| name_of(Path::new(it)).starts_with(prefix)).cloned();
    STABLE_NAMES.iter().find_map(starts).or_else(|| names("/dev/disk/by-path").into_iter().next())
}

pub(super) fn size(path: &str) -> io::Result<u64> {
    File::open(path)
        .and_then(|mut it| it.seek(SeekFrom::End(0)))
        .map_err(crate::files::named(Path::new(path)))
}

/// Reads and writes past the page cache, which misses what another host has written.
pub(super) struct Direct {
    file: File,
    memory: Vec<u8>,
}

impl Direct {
    const CHUNK: usize = 1 << 20;

    pub fn open(path: &str, writes: bool) -> io::Result<Direct> {
        let file =
            File::options().read(true).write(writes).custom_flags(libc::O_DIRECT | libc::O_SYNC).open(path);
        Ok(Direct {
            file: file.map_err(crate::files::named(Path::new(path)))?,
            memory: vec![0; Self::CHUNK + BLOCK],
        })
    }

    fn aligned(memory: &mut [u8], length: usize) -> &mut [u8] {
        let start = memory.as_ptr().align_offset(BLOCK);
        &mut memory[start..start + length]
    }

    /// Offset and length are multiples of [`BLOCK`].
    pub fn read(&mut self, offset: u64, length: usize) -> io::Result<&[u8]> {
        let buffer = Self::aligned(&mut self.memory, length);
        let read = self.file.read_exact_at(buffer, offset);
        read.map_err(|error| refusal(format!("it cannot be read at byte {offset} ({error})")))?;
        Ok(buffer)
    }

    pub fn write(&mut self, offset: u64, block: &[u8]) -> io::Result<()> {
        let buffer = Self::aligned(&mut self.memory, BLOCK);
        buffer.fill(0);
        buffer[..block.len()].copy_from_slice(block);
        self.file.write_all_at(buffer, offset)
    }
}

/// What `blkid` has found.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Signature {
    pub kind: String,
    pub uuid: String,
    pub label: String,
}

/// `None` for a device that can be read, and has no signature at this offset.
pub(super) fn signature(path: &str, offset: u64) -> io::Result<Option<Signature>> {
    // blkid has the same answer for a blank disk and for one that it cannot read
    let mut direct = Direct::open(path, false)?;
    let first = direct.read(offset, BLOCK).map_err(crate::files::named(Path::new(path)))?;
    let other = MAGIC.iter().find(|(at, magic, _)| first[*at..].starts_with(magic));
    let other = other.map(|(.., kind)| Signature { kind: (*kind).to_owned(), ..Signature::default() });
    // blkid reads through the page cache
    rustix::fs::fadvise(&direct.file, 0, None, rustix::fs::Advice::DontNeed)?;
    let output =
        tools::attempt(&["blkid", "--probe", "--output", "export", "--offset", &offset.to_string(), path])?;
    let text = String::from_utf8_lossy(&output.stdout);
    let value = |name: &str| text.lines().find_map(|it| it.strip_prefix(name)).map(str::to_owned);
    let kind = match output.status.code() {
        Some(0 | 2) => value("TYPE=").or_else(|| value("PTTYPE=").map(|it| format!("{it} partition table"))),
        Some(8) => Some("several formats".to_owned()),
        _ => {
            return Err(refusal(format!(
                "blkid cannot examine {path}: {}",
                tools::last_lines(&output.stderr)
            )));
        }
    };
    let uuid = value("UUID=").unwrap_or_default();
    Ok(kind.map(|kind| Signature { kind, uuid, label: value("LABEL=").unwrap_or_default() }).or(other))
}

/// Fails unless nothing on this host uses the disk, and it has no signature. It must read as zeros, unless its serial is in
/// `overwrite`. `own_file` may name it.
pub(super) fn prove_blank(
    places: &Places,
    path: &str,
    overwrite: &[String],
    own_file: &Path,
) -> io::Result<()> {
    let device = find(path, None)?;
    let name = format!("{path} ({})", device.serial);
    let refuse = |text: String| Err(refusal(format!("{name} {text}")));
    if device.bytes < SMALLEST {
        return refuse(format!("is too small: a disk needs at least {} MiB", SMALLEST >> 20));
    }
    if let Some(text) = use_of(places, &device, own_file)? {
        return refuse(text);
    }
    if let Some(found) = signature(path, 0)? {
        return refuse(format!(
            "is not blank: it has a signature ({}). If you are sure that no host needs its data, erase that with 'wipefs --all'",
            found.kind
        ));
    }
    if let Some(found) = signature(path, FIRST_PARTITION)? {
        return refuse(format!(
            "is not blank: it has the signature of a former partition ({}) at 1 MiB",
            found.kind
        ));
    }
    let data = first_data(path, device.bytes).map_err(|error| refusal(format!("{name}: {error}")))?;
    match data.filter(|_| !overwrite.contains(&device.serial)) {
        Some(offset) => refuse(format!(
            "is not blank: it has unknown data at byte {offset}. If you are sure that nobody needs it, add --overwrite {}",
            api::shell_word(&device.serial)
        )),
        None => Ok(()),
    }
}

/// What speaks against it, apart from its content.
fn use_of(places: &Places, device: &Device, own_file: &Path) -> io::Result<Option<String>> {
    let own = number(&device.path).ok_or_else(|| refusal(format!("{} has gone", device.path)))?;
    let folder = sysfs(own)?;
    let paths = device.wwid.as_deref().map(with_wwid).unwrap_or_default();
    if paths.len() > 1 {
        let names = Vec::from_iter(paths.iter().map(|it| name_of(it))).join(", ");
        return Ok(Some(format!(
            "is one of several paths to a disk ({names}): name its multipath device in /dev/mapper"
        )));
    }
    if let Some(holder) = entries(folder.join("holders")).first() {
        return Ok(Some(format!("is in use by {}", name_of(holder))));
    }
    if let Some(partition) =
        entries(&folder).iter().find(|it| it.join("partition").is_file() && !it.is_symlink())
    {
        return Ok(Some(format!("has partitions, such as {}", name_of(partition))));
    }
    if attribute(&folder, &["ro"]).as_deref() == Some("1") {
        return Ok(Some("is read-only".to_owned()));
    }
    if let Err(error) = File::options().read(true).custom_flags(libc::O_EXCL).open(&device.path) {
        return Ok(Some(format!("is mounted or otherwise in use ({error})")));
    }
    let files =
        USERS.iter().map(|it| places.at(it)).flat_map(|it| if it.is_dir() { entries(it) } else { vec![it] });
    let names_it = |file: &PathBuf| {
        let text = String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).into_owned();
        file != own_file && named_devices(&text).any(|it| number(it) == Some(own))
    };
    Ok(files.into_iter().find(names_it).map(|it| format!("is named in {}", it.display())))
}

/// The device paths in a configuration file or a parameter, without those in comments.
pub(super) fn named_devices(text: &str) -> impl Iterator<Item = &str> {
    let lines = text.lines().filter(|it| !it.trim_start().starts_with('#'));
    let words = lines.flat_map(|it| it.split(|c: char| c.is_whitespace() || "\"';,=".contains(c)));
    words.filter(|it| it.starts_with("/dev/"))
}

/// The offset of a block that is neither zeros nor a probe. All ranges are read, so that a read error is never missed.
fn first_data(path: &str, bytes: u64) -> io::Result<Option<u64>> {
    let mut direct = Direct::open(path, false)?;
    let mut found = None;
    for (offset, length) in ranges(bytes) {
        let blocks = direct.read(offset, length)?.chunks(BLOCK);
        let mut blocks = (offset..).step_by(BLOCK).zip(blocks);
        let data = blocks.find(|(_, block)| **block != [0; BLOCK] && probe::token(block).is_none());
        found = found.or(data.map(|(at, _)| at));
    }
    Ok(found)
}

/// Both ends, and samples in between.
fn ranges(bytes: u64) -> impl Iterator<Item = (u64, usize)> {
    let blocks = bytes / BLOCK as u64;
    let edge = |start: u64| (start..start + EDGE).step_by(Direct::CHUNK).map(|at| (at, Direct::CHUNK));
    let samples = (0..SAMPLES).map(move |index| (blocks * index / SAMPLES * BLOCK as u64, BLOCK));
    edge(0).chain(samples).chain(edge(blocks * BLOCK as u64 - EDGE))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn devices_are_found_in_the_usual_files() {
        let text =
            "# /dev/old\n/dev/a /srv ext4\nSBD_DEVICE=\"/dev/b;/dev/c\"\n  disk /dev/d;\nx=/dev/e,/dev/f\r\n";
        assert_eq!(
            Vec::from_iter(named_devices(text)),
            ["a", "b", "c", "d", "e", "f"].map(|it| format!("/dev/{it}"))
        );
    }

    #[test]
    fn the_ranges_cover_both_ends_and_stay_on_the_disk() {
        for bytes in [SMALLEST, SMALLEST + 512, (1 << 40) + 4096, 1 << 50] {
            let all = Vec::from_iter(ranges(bytes));
            let end = all.iter().map(|(at, length)| at + *length as u64).max().unwrap();
            assert!(all[0].0 == 0 && end <= bytes && bytes - end < BLOCK as u64, "{bytes}");
            assert!(all.iter().all(|(at, _)| at % BLOCK as u64 == 0));
        }
    }
}
