//! One file of a report: on disk, or a part of a temporary file.

use std::cell::Cell;
use std::fs;
use std::io::{self, Read};
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

use super::content::{HEAD, Kind};
use super::summary::Tally;
use super::text::{self, Lines, Watched};
use crate::archive::decompressed;
use crate::progress::Progress;

/// Bytes of one log or record of events, after decompression.
pub(super) const MAX_LOG: u64 = 4 << 30;

/// The same for a file that is read whole.
const MAX_DOCUMENT: u64 = 512 << 20;

/// What is known of a file before it is read.
#[derive(Clone, Debug, Default)]
pub(super) struct Label {
    pub path: PathBuf,
    /// The end of the path, or the title of a section in that file.
    pub name: String,
    /// In epoch seconds.
    pub modified: i64,
    /// Lines that precede a section.
    pub lines_before: u64,
}

impl Label {
    pub fn new(path: PathBuf, modified: Option<i64>) -> Label {
        // some programs pack all files with a time in 1970 or 1980
        let modified = modified.filter(|it| (1_000_000_000..7_000_000_000).contains(it));
        let modified = modified.unwrap_or_else(|| jiff::Timestamp::now().as_second());
        Label { name: super::name(&path).to_owned(), path, modified, lines_before: 0 }
    }
}

/// A part of a file that has no name, and so goes with the process, however that ends.
#[derive(Clone, Debug)]
pub(super) struct Stored(pub Arc<fs::File>, pub Range<u64>);

impl Read for Stored {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let wanted = (self.1.end - self.1.start).min(buffer.len() as u64) as usize;
        self.0.read_at(&mut buffer[..wanted], self.1.start).inspect(|it| self.1.start += *it as u64)
    }
}

#[derive(Clone, Debug)]
pub struct File(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    label: Label,
    kind: Kind,
    /// `None` if it is at its path.
    stored: Option<Stored>,
    tally: OnceLock<Tally>,
}

impl PartialEq for File {
    fn eq(&self, other: &File) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for File {}

impl File {
    pub(super) fn new(label: Label, kind: Kind, stored: Option<Stored>) -> File {
        File(Arc::new(Inner { label, kind, stored, tally: OnceLock::new() }))
    }

    pub fn on_disk(path: &Path, kind: Kind) -> File {
        File::new(Label::new(path.to_owned(), None), kind, None)
    }

    /// For the user. It can be opened only if the file [is on disk](Self::is_on_disk).
    pub fn path(&self) -> &Path {
        &self.0.label.path
    }

    pub fn is_on_disk(&self) -> bool {
        self.0.stored.is_none()
    }

    pub fn name(&self) -> &str {
        &self.0.label.name
    }

    pub fn kind(&self) -> Kind {
        self.0.kind
    }

    /// In epoch seconds.
    pub fn modified(&self) -> i64 {
        self.0.label.modified
    }

    pub(super) fn tally(&self) -> Option<&Tally> {
        self.0.tally.get()
    }

    /// The first reading counts.
    pub(in crate::past) fn set_tally(&self, tally: Tally) {
        self.0.tally.get_or_init(|| tally);
    }

    /// Its bytes as they are, and their number.
    pub fn raw(&self) -> io::Result<(Box<dyn Read>, u64)> {
        Ok(match &self.0.stored {
            Some(stored) => (Box::new(stored.clone()), stored.1.end - stored.1.start),
            None => (Box::new(fs::File::open(self.path())?), self.path().metadata()?.len()),
        })
    }

    /// Decompressed.
    pub fn bytes(&self) -> io::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        match decompressed(self.raw()?.0)?.take(MAX_DOCUMENT + 1).read_to_end(&mut bytes)? as u64 {
            ..=MAX_DOCUMENT => Ok(bytes),
            _ => Err(too_long(MAX_DOCUMENT)),
        }
    }

    /// The beginning of its text, as far as it can be read.
    pub fn head(&self) -> String {
        let mut bytes = Vec::new();
        let _ = self.raw().and_then(|it| decompressed(it.0)?.take(HEAD).read_to_end(&mut bytes));
        text::decode(&bytes)
    }

    /// Visits each line with its number.
    ///
    /// # Errors
    /// The rest cannot be read, or is beyond the limit.
    pub fn for_each_line(
        &self,
        progress: Option<&Progress>,
        mut visit: impl FnMut(u64, &str),
    ) -> io::Result<()> {
        let ((raw, size), position, mut total) = (self.raw()?, Cell::new(0), 0);
        let raw = Watched(raw, |piece: &[u8]| {
            position.set(position.get() + piece.len() as u64);
            Ok(())
        });
        let mut lines = Lines::new(Watched(decompressed(raw)?, |piece: &[u8]| {
            let before = total;
            total += piece.len() as u64;
            if let Some(progress) = progress.filter(|_| before >> 20 < total >> 20) {
                let percent = (position.get() * 100 / size.max(1)).min(100);
                progress.show(&format!("Reading {}: {percent}%", crate::plain(self.name())));
            }
            if total > MAX_LOG { Err(too_long(MAX_LOG)) } else { Ok(()) }
        }))?;
        let mut number = self.0.label.lines_before;
        while let Some(line) = lines.read()? {
            number += 1;
            visit(number, &line);
        }
        Ok(())
    }
}

fn too_long(limit: u64) -> io::Error {
    io::Error::new(io::ErrorKind::FileTooLarge, format!("it exceeds the limit of {} MiB", limit >> 20))
}
