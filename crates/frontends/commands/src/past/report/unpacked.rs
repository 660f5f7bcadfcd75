//! Limits the bytes that are unpacked from one source, with all that is nested in it.

use std::cell::Cell;
use std::io::{self, ErrorKind};

use crate::archive::MAX_SEARCHED;
use crate::progress::Progress;

pub(super) const MAX_UNPACKED: u64 = 16 << 30;

static ZEROS: [u8; 4096] = [0; 4096];

#[derive(Default)]
pub(super) struct Unpacked {
    total: Cell<u64>,
    /// Without the holes that `tar` has stored as zeros.
    data: Cell<u64>,
}

impl Unpacked {
    pub fn is_empty(&self) -> bool {
        self.total.get() == 0
    }

    /// Counts a piece of a tar archive. Blocks of zeros have a higher limit: skipping them takes only time.
    pub fn count_tar(&self, piece: &[u8], progress: &Progress) -> io::Result<()> {
        let data = piece.chunks(ZEROS.len()).filter(|it| !ZEROS.starts_with(it)).map(<[u8]>::len).sum();
        self.add(piece.len(), data, progress)
    }

    /// Counts a piece whose content is examined.
    pub fn count(&self, piece: &[u8], progress: &Progress) -> io::Result<()> {
        self.add(piece.len(), piece.len(), progress)
    }

    fn add(&self, total: usize, data: usize, progress: &Progress) -> io::Result<()> {
        self.data.set(self.data.get() + data as u64);
        if self.total.replace(self.total.get() + total as u64) >> 22 < self.total.get() >> 22 {
            progress.show(&format!("Unpacking: {} MiB", self.total.get() >> 20));
        }
        self.exceeded_limit().map_or(Ok(()), |_| Err(ErrorKind::FileTooLarge.into()))
    }

    /// In bytes.
    pub fn exceeded_limit(&self) -> Option<u64> {
        (self.data.get() > MAX_UNPACKED)
            .then_some(MAX_UNPACKED)
            .or((self.total.get() > MAX_SEARCHED).then_some(MAX_SEARCHED))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn data_and_zeros_each_have_a_limit() {
        let progress = Progress::default();
        let full = || Unpacked { total: Cell::new(MAX_SEARCHED - 1), data: Cell::new(MAX_UNPACKED) };
        assert!(full().count_tar(&[0], &progress).is_ok());
        assert!(full().count_tar(&[0, 0], &progress).is_err());
        assert!(full().count_tar(&[1], &progress).is_err());
        assert!(full().count(&[0], &progress).is_err());
    }
}
