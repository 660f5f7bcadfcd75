//! The history files in `pg_wal`. PostgreSQL finds the newest timeline by trying each next number, so none may be missing below
//! the server's own timeline, and none may be there above it.

use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use postgresql_rule::{History, print_lsn};

use crate::instance::Instance;
use crate::notes::{self, names_in};
use crate::process::{self, seconds};
use crate::stray;

pub fn history_name(timeline: u32) -> String {
    format!("{timeline:08X}.history")
}

/// `number` counts segments from the beginning of the WAL.
pub fn segment_name(timeline: u32, number: u64, size: u64) -> String {
    let per_id = (1 << 32) / size;
    format!("{timeline:08X}{:08X}{:08X}", number / per_id, number % per_id)
}

/// The timeline and the number.
pub fn parse_segment(name: &str, size: u64) -> Option<(u32, u64)> {
    let part = |at: usize| u32::from_str_radix(name.get(at..at + 8).filter(|_| name.len() == 24)?, 16).ok();
    Some((part(0)?, u64::from(part(8)?) * ((1 << 32) / size) + u64::from(part(16)?)))
}

/// Whether a segment exists, and has a header. A preallocated one has only zeros.
fn is_written(segment: &Path) -> io::Result<bool> {
    let mut header = [0; 8];
    match fs::File::open(segment).and_then(|mut it| it.read_exact(&mut header)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        read => read.map(|()| header != [0; 8]).map_err(notes::named(segment)),
    }
}

/// The first timeline has no file. An unreadable one must not pass for an empty one, which means a skipped timeline.
fn read_history(path: &Path) -> io::Result<String> {
    match fs::read(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        read => read.map(|it| String::from_utf8_lossy(&it).into_owned()).map_err(notes::named(path)),
    }
}

impl Instance {
    fn history_path(&self, timeline: u32) -> PathBuf {
        self.data("pg_wal").join(history_name(timeline))
    }

    pub fn history(&self, timeline: u32) -> io::Result<History> {
        Ok(History::parse(timeline, &read_history(&self.history_path(timeline))?))
    }

    /// Highest first.
    fn numbers_above(&self, timeline: u32) -> io::Result<Vec<u32>> {
        let names = names_in(&self.data("pg_wal"))?;
        let numbers =
            names.iter().filter_map(|it| u32::from_str_radix(it.strip_suffix(".history")?, 16).ok());
        let mut numbers = Vec::from_iter(numbers.filter(|it| *it > timeline));
        numbers.sort_by(|one, other| other.cmp(one));
        Ok(numbers)
    }

    /// The timeline that a server on `own` has heard of, and is trying to reach.
    pub fn target_above(&self, own: u32) -> io::Result<Option<u32>> {
        for timeline in self.numbers_above(own)? {
            if !self.history(timeline)?.ends.is_empty() {
                return Ok(Some(timeline));
            }
        }
        Ok(None)
    }

    /// The newest timeline of which this copy has WAL.
    pub fn stored_timeline(&self) -> io::Result<u32> {
        let control = self.control()?;
        let known = control.checkpoint_timeline.max(control.consistent.timeline);
        for timeline in self.numbers_above(known)? {
            let history = self.history(timeline)?;
            if !history.ends.is_empty() && self.has_wal(&history, control.segment_size)? {
                return Ok(timeline);
            }
        }
        Ok(known)
    }

    /// Whether the first record of a timeline is here. An error must not pass for "no": the timeline would be forgotten.
    fn has_wal(&self, history: &History, size: u64) -> io::Result<bool> {
        let [first, next] = [0, 1].map(|it| {
            self.data("pg_wal").join(segment_name(history.timeline, history.begin() / size + it, size))
        });
        if !is_written(&first)? {
            return Ok(false);
        }
        // Without these names, it would take the segment size from any file, and fail on a preallocated one.
        let mut dump = self.program("pg_waldump");
        dump.args(["-q", "-n1", "-s", &print_lsn(history.begin())]).arg(&first);
        dump.args(is_written(&next)?.then_some(&next));
        match process::text(&mut dump, seconds(60)) {
            Err(error) if error.to_string().contains("could not find a valid record") => Ok(false),
            outcome => outcome.map(|_| true),
        }
    }

    /// For a stopped server. A history file without its WAL would hide the end of the timeline before it.
    pub fn tidy_histories(&self) -> io::Result<()> {
        let own = self.stored_timeline()?;
        if let Some(timeline) = self.target_above(own)? {
            // a full disk must not keep the server from starting
            let _ = stray::note(self, timeline);
        }
        for timeline in self.numbers_above(own)? {
            notes::remove(&self.history_path(timeline))?;
            notes::remove(&self.data("pg_wal/archive_status").join(history_name(timeline) + ".ready"))?;
            notes::remove(&self.data("pg_wal/archive_status").join(history_name(timeline) + ".done"))?;
        }
        self.fill_histories(own, own)
    }

    /// Creates the missing files below `next`, which then is the number that a promotion takes. A base backup has only the newest
    /// file, and standbys ask for all. The files of skipped numbers are empty.
    pub fn fill_histories(&self, own: u32, next: u32) -> io::Result<()> {
        let text = read_history(&self.history_path(own))?;
        for timeline in (2..next).filter(|it| *it != own) {
            let (path, content) = (self.history_path(timeline), History::earlier_file(&text, timeline));
            if fs::metadata(&path).map_or(true, |it| it.len() == 0 && !content.is_empty()) {
                notes::write(&path, content.as_bytes(), true)?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_missing_history_file_counts_as_empty() {
        let directory = Path::new(env!("CARGO_MANIFEST_DIR"));
        assert_eq!(read_history(&directory.join(history_name(1))).unwrap(), "");
        // unlike a permission, this stops root too
        let error = read_history(directory).unwrap_err().to_string();
        assert!(error.contains(&*directory.to_string_lossy()), "{error}");
    }

    #[test]
    fn segments_are_named_as_postgresql_does() {
        assert_eq!(segment_name(26, 0x1FF, 16 << 20), "0000001A00000001000000FF");
        assert_eq!(segment_name(1, 65, 64 << 20), "000000010000000100000001");
        assert_eq!(parse_segment("0000001A00000001000000FF", 16 << 20), Some((26, 0x1FF)));
        for other in ["", "00000002.history", "0000001A00000001000000FF.partial", "0000001A0000000ü00000FF"]
        {
            assert_eq!(parse_segment(other, 16 << 20), None);
        }
    }
}
