//! Space in `/run` that is set aside, so that a stop can be recorded when the file system is full (rule 4.38.8).

use std::fs::File;
use std::path::Path;

use rustix::fs::{FallocateFlags, fallocate};

/// Bytes for one record. It is the largest usual size of a page.
const PORTION: u64 = 64 << 10;
const PORTIONS: u64 = 32;

/// Without its file, nothing is set aside.
pub(crate) struct Reserve(Option<File>);

impl Reserve {
    pub fn open(directory: &Path) -> Reserve {
        let file = File::options().write(true).create(true).truncate(false).open(directory.join("reserve"));
        let reserve = Reserve(file.ok());
        reserve.refill();
        reserve
    }

    fn file(&self) -> Option<(&File, u64)> {
        let file = self.0.as_ref()?;
        Some((file, file.metadata().ok()?.len()))
    }

    /// Takes back what was released, as far as there is room.
    pub fn refill(&self) {
        let Some((file, length)) = self.file() else { return };
        let mut missing = length / PORTION..PORTIONS;
        let _ = missing.try_for_each(|it| fallocate(file, FallocateFlags::empty(), it * PORTION, PORTION));
    }

    /// Frees room for one record. False if none is left.
    pub fn release(&self) -> bool {
        self.file()
            .is_some_and(|(file, length)| length > 0 && file.set_len(length.saturating_sub(PORTION)).is_ok())
    }
}
