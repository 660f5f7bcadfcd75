//! The history of the configuration on disk: a snapshot, and a [`log`] of what has changed since. The log is folded into the
//! snapshot when it has outgrown it, and when the daemon stops.

mod log;

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use cluster::Changes;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

const FILE: &str = "changes.json";

/// The stored form.
#[derive(Serialize, Deserialize)]
struct Stored<History> {
    /// A later form has another number, and a migration from this one.
    format: u32,
    changes: History,
}

const FORMAT: u32 = 1;

/// The log may have so many bytes, however small the snapshot is.
const SMALL_LOG: usize = 256 << 10;

/// What a [`Writer`] kept; nothing is no history yet.
///
/// # Errors
/// It cannot be used, in words. It was set aside then, so that it is not written over.
pub fn read(state: &Path) -> Result<Changes, String> {
    let path = state.join(FILE);
    let text = match fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Changes::default()),
        Err(error) => return Err(format!("{}: {error}", path.display())),
    };
    let changes = parse(&text).and_then(|mut history| {
        replay_log(state, &text, &mut history);
        serde_json::from_value(Value::Object(history)).map_err(|error| error.to_string())
    });
    changes.map_err(|problem| {
        let aside = state.join("changes.unreadable.json");
        // what cannot be moved is written over
        let _ = fs::rename(&path, &aside);
        let _ = fs::rename(state.join(log::FILE), state.join(UNREADABLE_LOG));
        format!("starting a new configuration history: {problem}; the old one is {}", aside.display())
    })
}

const UNREADABLE_LOG: &str = "changes.unreadable.jsonl";

/// A log that cannot be used costs only the newest changes.
fn replay_log(state: &Path, snapshot: &str, history: &mut Map<String, Value>) {
    let (path, aside) = (state.join(log::FILE), state.join(UNREADABLE_LOG));
    let outcome = match fs::read(&path) {
        Ok(lines) => log::replay(&lines, &log::digest(snapshot.as_bytes()), history),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error.to_string()),
    };
    if let Err(problem) = outcome {
        let _ = fs::rename(&path, &aside);
        tracing::warn!("the configuration history lacks its newest changes: {}: {problem}", aside.display());
    }
}

/// Removes the changes that the stored CIB lacks, as when an earlier copy has replaced a damaged file. Returns a warning for
/// each. If another node has them, they come back with its CIB.
pub fn remove_lost(changes: &mut Changes, cib: &str) -> Vec<String> {
    let Ok(cib) = xml::Document::parse(cib) else { return Vec::new() };
    let lost = changes.remove_newer_than(cib::Version::of(&cib));
    let warning = |it: &cluster::ConfigurationChange| {
        let command = cib::mask::Mask::default().text(it.command.as_ref().unwrap_or(&it.program));
        format!("change {} ({command}) is missing from this node's stored configuration", it.number)
    };
    lost.iter().rev().map(|it| warning(it)).collect()
}

fn parse(text: &str) -> Result<Map<String, Value>, String> {
    #[derive(Deserialize)]
    struct Marked {
        format: u32,
    }
    let marked: Marked = serde_json::from_str(text).map_err(|error| error.to_string())?;
    if marked.format != FORMAT {
        return Err(format!("it has format {}, but this release supports {FORMAT}", marked.format));
    }
    let stored: Stored<_> = serde_json::from_str(text).map_err(|error| error.to_string())?;
    Ok(stored.changes)
}

/// Stores one state of the history after the other, each whole or not at all.
pub(crate) struct Writer {
    state: PathBuf,
    /// Unknown at the start and after an error: a snapshot is written then.
    written: Option<Written>,
}

/// What the two files have together.
struct Written {
    changes: Changes,
    rest: Map<String, Value>,
    digest: String,
    snapshot_bytes: usize,
    log_bytes: usize,
}

impl Writer {
    pub fn new(state: &Path) -> Writer {
        Writer { state: state.to_owned(), written: None }
    }

    /// Keeps the history in place of the one before.
    pub fn keep(&mut self, changes: &Changes) -> io::Result<()> {
        let Some(mut written) = self.written.take() else { return self.write_snapshot(changes) };
        let rest = log::rest(changes)?;
        if let Some(line) =
            log::step(&written.changes, changes, (rest != written.rest).then(|| rest.clone()))?
        {
            // a value that cibsecret has stashed must leave the disk, also from entries that were dropped earlier
            if line.contains(api::STASHED)
                || written.log_bytes + line.len() > written.snapshot_bytes.max(SMALL_LOG)
            {
                return self.write_snapshot(changes);
            }
            if written.log_bytes == 0 {
                log::create(&self.state, &written.digest)?;
            }
            log::append(&self.state, &line)?;
            written.log_bytes += line.len();
        }
        self.written = Some(Written { changes: changes.clone(), rest, ..written });
        Ok(())
    }

    /// Leaves the whole history in the snapshot, which is all that older releases read.
    pub fn fold(&mut self) -> io::Result<()> {
        let written = self.written.take_if(|it| it.log_bytes > 0);
        written.map_or(Ok(()), |it| self.write_snapshot(&it.changes))
    }

    fn write_snapshot(&mut self, changes: &Changes) -> io::Result<()> {
        let bytes = serde_json::to_vec(&Stored { format: FORMAT, changes })?;
        replace(&self.state, FILE, &bytes)?;
        // the log may go only when the snapshot is durable
        File::open(&self.state)?.sync_all()?;
        match fs::remove_file(self.state.join(log::FILE)) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
            _ => {}
        }
        self.written = Some(Written {
            changes: changes.clone(),
            rest: log::rest(changes)?,
            digest: log::digest(&bytes),
            snapshot_bytes: bytes.len(),
            log_bytes: 0,
        });
        Ok(())
    }
}

/// Replaces a file of the state directory, whole or not at all.
pub(crate) fn replace_json(state: &Path, name: &str, value: &impl Serialize) -> io::Result<()> {
    replace(state, name, &serde_json::to_vec(value)?)
}

fn replace(state: &Path, name: &str, bytes: &[u8]) -> io::Result<()> {
    platform::atomic_file::replace(&state.join(name), bytes, 0o600, File::sync_data)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)] // a test

    use super::*;

    /// A history as the first release that had one stored it.
    const STORED: &str = include_str!("../tests/state/changes-1.json");

    #[test]
    fn a_stored_history_opens() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(read(directory.path()), Ok(Changes::default()));
        std::fs::write(directory.path().join(FILE), STORED).unwrap();
        let changes = read(directory.path()).unwrap();
        let last = changes.after(0).last().unwrap();
        assert_eq!((last.number, last.user.as_deref()), (2, Some("alice")));
        assert_eq!(last.differences[0].to_string(), "db: target-role=Stopped");
        let mut writer = Writer::new(directory.path());
        for changes in [changes, history(2..5, "a")] {
            writer.keep(&changes).unwrap();
            assert_eq!(read(directory.path()), Ok(changes));
        }
    }

    /// Entries with these numbers, each with this command.
    fn history(numbers: impl IntoIterator<Item = u64>, command: &str) -> Changes {
        let mut history = parse(STORED).unwrap();
        let mut entry = history["entries"][1].clone();
        entry["command"] = command.into();
        let entries = numbers.into_iter().map(|number| {
            entry["number"] = number.into();
            entry.clone()
        });
        history["entries"] = entries.collect();
        serde_json::from_value(history.into()).unwrap()
    }

    fn written(histories: &[Changes]) -> (tempfile::TempDir, Writer) {
        let state = tempfile::tempdir().unwrap();
        let mut writer = Writer::new(state.path());
        histories.iter().for_each(|it| writer.keep(it).unwrap());
        (state, writer)
    }

    #[test]
    fn a_log_of_format_1_opens() {
        let state = tempfile::tempdir().unwrap();
        fs::write(state.path().join(FILE), STORED).unwrap();
        fs::write(state.path().join(log::FILE), include_str!("../tests/state/changes-1.jsonl")).unwrap();
        let changes = read(state.path()).unwrap();
        let entries = Vec::from_iter(changes.after(0).map(|it| (it.number, it.user.as_deref())));
        assert_eq!(entries, [(2, Some("alice")), (3, Some("bob"))]);
    }

    #[test]
    fn a_change_is_appended_and_the_log_is_folded_when_it_is_large_or_at_the_end() {
        let command = "x".repeat(8 << 10);
        let (state, mut writer) = written(&[history(1..=50, &command)]);
        let (state, mut snapshots) = (state.path(), std::collections::BTreeSet::new());
        for first in 2..=61 {
            let changes = history(first..first + 50, &command);
            writer.keep(&changes).unwrap();
            assert_eq!(read(state), Ok(changes));
            snapshots.insert(fs::read(state.join(FILE)).unwrap());
        }
        assert_eq!(snapshots.len(), 2);
        writer.fold().unwrap();
        assert!(!state.join(log::FILE).exists());
        assert_eq!(read(state), Ok(history(61..111, &command)));
    }

    #[test]
    fn a_log_that_is_cut_anywhere_gives_a_state_that_there_was() {
        let states = [history([1, 3], "a"), history([1, 2, 4], "a"), history([2, 4], "b")];
        let (state, _) = written(&states);
        let path = state.path().join(log::FILE);
        let (whole, mut found) = (fs::read(&path).unwrap(), Vec::new());
        for length in 0..=whole.len() {
            fs::write(&path, &whole[..length]).unwrap();
            found.push(read(state.path()).unwrap());
            found.dedup();
        }
        assert_eq!(found, states);
        assert!(!state.path().join(UNREADABLE_LOG).exists());
    }

    #[test]
    fn the_log_of_another_snapshot_is_ignored_and_a_damaged_one_is_set_aside() {
        let (state, _) = written(&[history([1], "a"), history([1, 2], "a"), history([1, 2, 3], "a")]);
        let (state, path) = (state.path(), state.path().join(log::FILE));
        let lines = fs::read_to_string(&path).unwrap();
        for damaged in [lines.replacen("added", "?", 1), lines.replacen("\"format\":1", "\"format\":2", 1)] {
            fs::write(&path, &damaged).unwrap();
            assert_eq!(read(state), Ok(history([1], "a")));
            assert_eq!(fs::read_to_string(state.join(UNREADABLE_LOG)).unwrap(), damaged);
        }
        Writer::new(state).keep(&history([7], "b")).unwrap();
        fs::write(&path, lines).unwrap();
        assert_eq!(read(state), Ok(history([7], "b")));
    }

    #[test]
    fn a_stashed_value_leaves_both_files() {
        let states =
            [history([1], "S3CR"), history([2], "S3CR"), history([3], "a"), history([4], api::STASHED)];
        let (state, _) = written(&states);
        for file in fs::read_dir(state.path()).unwrap() {
            assert!(!fs::read_to_string(file.unwrap().path()).unwrap().contains("S3CR"));
        }
    }

    #[test]
    fn what_a_newer_program_wrote_is_set_aside() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join(FILE), "{\"format\":99}").unwrap();
        assert!(read(directory.path()).unwrap_err().contains("format 99"));
        assert_eq!(read(directory.path()), Ok(Changes::default()));
        assert!(directory.path().join("changes.unreadable.json").exists());
    }
}
