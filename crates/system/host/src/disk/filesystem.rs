//! The ext4 file system on the volume. Its label says whether the copy on it counts.

use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::tools::{self, run};
use super::{Disk, PRIVATE_MOUNTS, Record, device, refusal};

/// Until the commit.
const FILLING: &str = "filling";
const COMMITTED: &str = "systole";

/// The default of `mkfs.ext4`.
const BYTES_PER_INODE: u64 = 16384;
const INODE_BYTES: u64 = 256;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    Empty,
    /// Our file system, while the original directory counts.
    Filling,
    /// Our file system, with the data that counts. Any label but `filling` means that.
    Committed,
    /// Another signature.
    Foreign(String),
}

/// The smallest disk for data of this size, with room for the file system's own tables and its journal.
pub fn room_needed(bytes: u64, files: u64) -> u64 {
    bytes + bytes / 12 + 2 * files * INODE_BYTES + (48 << 20)
}

/// Fails if the volume cannot be read on this host.
pub(super) fn content(disk: &Disk) -> io::Result<Content> {
    Ok(match device::signature(&disk.volume(), 0)? {
        None => Content::Empty,
        Some(found) if found.uuid != disk.id => Content::Foreign(found.kind),
        Some(found) if found.label == FILLING => Content::Filling,
        Some(_) => Content::Committed,
    })
}

pub(super) fn unexpected(disk: &Disk, content: &Content) -> io::Error {
    let what = match content {
        Content::Empty => "has no file system".to_owned(),
        Content::Filling => "has an unfinished copy".to_owned(),
        Content::Committed => "has the data that counts".to_owned(),
        Content::Foreign(kind) => format!("has something that this command has not written ({kind})"),
    };
    refusal(format!("{} {what}", disk.volume()))
}

/// Only an empty volume is formatted, and never one that has had a whole copy.
pub(super) fn format(record: &Record, files: u64) -> io::Result<()> {
    let (disk, volume) = (&record.disk, record.disk.volume());
    std::fs::DirBuilder::new().recursive(true).mode(0o700).create(PRIVATE_MOUNTS)?;
    match content(disk)? {
        Content::Filling | Content::Committed => return Ok(()),
        Content::Empty if !record.is_copied => {}
        other => return Err(unexpected(disk, &other)),
    }
    let inodes = (device::size(&volume)? / BYTES_PER_INODE).max(2 * files).min(u32::MAX.into()).to_string();
    // without a type, a small disk would get settings that suit it badly once it has grown
    let options = "-q -T default -b 4096 -m 1 -E nodiscard".split(' ');
    run(&Vec::from_iter(
        ["mkfs.ext4"]
            .into_iter()
            .chain(options)
            .chain(["-N", &inodes, "-U", &disk.id, "-L", FILLING, &volume]),
    ))?;
    tools::settle();
    Ok(())
}

/// Whether the top of the disk's file system is there.
pub(super) fn is_mounted_on(disk: &Disk, directory: &Path) -> bool {
    const ROOT_INODE: u64 = 2;
    let top = directory.metadata().ok().filter(|it| it.ino() == ROOT_INODE);
    top.is_some_and(|it| Some(it.dev()) == device::number(disk.volume()))
}

pub(super) fn commit(record: &Record) -> io::Result<()> {
    let disk = &record.disk;
    match content(disk)? {
        Content::Committed => return Ok(()),
        Content::Filling if record.is_copied => {}
        other => return Err(unexpected(disk, &other)),
    }
    // a mounted file system could write its old label back
    if is_mounted_on(disk, &super::private_mount(&disk.service)) {
        return Err(refusal(format!("{} is still mounted", disk.volume())));
    }
    run(&["e2label", &disk.volume(), COMMITTED])?;
    std::fs::File::open(disk.volume())?.sync_all()?;
    tools::settle();
    let _ = std::fs::remove_dir(super::private_mount(&disk.service));
    match content(disk)? {
        Content::Committed => Ok(()),
        other => Err(unexpected(disk, &other)),
    }
}

/// Fails unless the original directory is known to count.
pub(super) fn require_uncommitted(record: &Record) -> io::Result<()> {
    let service = &record.disk.service;
    match content(&record.disk) {
        Ok(Content::Filling) if !record.is_set_aside => Ok(()),
        Ok(Content::Empty | Content::Foreign(_)) | Err(_) if !record.is_copied => Ok(()),
        _ => Err(refusal(format!(
            "the data may be on the disk already: 'systole disk add {service}' finishes that"
        ))),
    }
}

pub(super) fn grow(disk: &Disk) -> io::Result<()> {
    if !is_mounted_on(disk, &disk.directory) {
        return Err(refusal(format!("{} is not mounted here", disk.volume())));
    }
    run(&["resize2fs", &disk.volume()]).map(drop)
}
