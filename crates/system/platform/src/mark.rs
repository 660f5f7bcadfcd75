//! Whether a file is still the one that was read.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// Changes with every change and every replacement of a file, also by one of the same age and length.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FileMark {
    device: u64,
    inode: u64,
    changed: (i64, i64),
    length: u64,
}

impl FileMark {
    /// Of the file that is there now, links followed; none if there is none.
    pub fn of(path: &Path) -> Option<FileMark> {
        let data = fs::metadata(path).ok()?;
        let changed = (data.ctime(), data.ctime_nsec());
        Some(FileMark { device: data.dev(), inode: data.ino(), changed, length: data.len() })
    }
}
