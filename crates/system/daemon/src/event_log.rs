//! The journal's notable events on disk, so that an incident can be looked at after the daemon was restarted.
//!
//! A file starts with a line that names its format; every other line is an [`Event`] as JSON. After a loss of power the
//! last lines may be missing or cut. The other nodes have them, and send them when this one returns.

pub(crate) mod exchange;
pub mod gaps;
mod life;
mod quota;
mod writer;

use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use api::Event;

pub(crate) use self::life::{end_of, start};
pub(crate) use self::quota::Quota;
pub(crate) use self::writer::{Inbox, Writer};

const CURRENT: &str = "events.jsonl";
const PREVIOUS: &str = "events.1.jsonl";
const FORMAT: &str = "{\"format\":1}";

/// Size at which the current file replaces the previous one.
const MAX_BYTES: u64 = 2 << 20;

fn append(state: &Path, events: &[Event]) -> io::Result<()> {
    if events.is_empty() {
        return Ok(());
    }
    let path = state.join(CURRENT);
    if File::open(&path).is_ok_and(|file| !takes_more(file)) {
        fs::rename(&path, state.join(PREVIOUS))?;
    }
    let mut text = if path.exists() { Vec::new() } else { FORMAT.as_bytes().to_vec() };
    for event in events {
        // the break comes first, so that a line that was cut spoils no other
        text.push(b'\n');
        serde_json::to_writer(&mut text, event)?;
    }
    let mut file = File::options().create(true).append(true).mode(0o600).open(&path)?;
    file.write_all(&text)?;
    // fencing may follow
    if events.iter().any(|it| it.severity >= api::Severity::Warning) { file.sync_data() } else { Ok(()) }
}

/// The events before a sign of life must be on the disk, or their loss would look like a quiet time.
fn sync(state: &Path) -> io::Result<()> {
    File::open(state.join(CURRENT))?.sync_data()
}

fn takes_more(mut file: File) -> bool {
    let mut mark = [0; FORMAT.len()];
    let is_known = file.read_exact(&mut mark).is_ok() && mark == FORMAT.as_bytes();
    is_known && file.metadata().is_ok_and(|about| about.len() < MAX_BYTES)
}

/// All stored events, oldest first. Damaged lines and files of another format are skipped.
pub fn read(state: &Path) -> Vec<Event> {
    let mut events = read_as_written(state);
    events.sort_by_key(|it| it.time_ms);
    events
}

fn read_as_written(state: &Path) -> Vec<Event> {
    parse(&lines(state))
}

fn lines(state: &Path) -> Vec<u8> {
    let mut lines = Vec::new();
    for name in [PREVIOUS, CURRENT] {
        let bytes = fs::read(state.join(name)).unwrap_or_default();
        lines.extend_from_slice(bytes.strip_prefix(FORMAT.as_bytes()).unwrap_or_default());
    }
    lines
}

fn parse(lines: &[u8]) -> Vec<Event> {
    lines.split(|byte| *byte == b'\n').filter_map(|line| serde_json::from_slice(line).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// As a host left it that lost its power while writing.
    const FORMAT_1: &str = r#"{"format":1}
{"sequence":7,"time_ms":1700000000000,"node":"node1","severity":"warning","kind":"membership","message":"lost: node2","fields":{"lost":"node2","what":"view"}}
{"sequence":8,"time_"#;

    fn stored(text: &str) -> tempfile::TempDir {
        let state = tempfile::tempdir().unwrap();
        fs::write(state.path().join(CURRENT), text).unwrap();
        state
    }

    #[test]
    fn format_1_is_read_and_continued_after_a_cut_line() {
        let state = stored(FORMAT_1);
        let events = read(state.path());
        assert_eq!(events[0].fields["lost"], "node2");
        append(state.path(), &events).unwrap();
        assert_eq!(read(state.path()), [events[0].clone(), events[0].clone()]);
    }

    #[test]
    fn two_files_are_kept_and_another_format_is_not_continued() {
        let event = read(stored(FORMAT_1).path()).remove(0);
        let state = stored(&FORMAT_1.replace("\"format\":1", "\"format\":2"));
        let sequences = |sequence| {
            let message = "x".repeat(MAX_BYTES as usize);
            append(state.path(), &[Event { sequence, message, ..event.clone() }]).unwrap();
            read(state.path()).iter().map(|event| event.sequence).collect::<Vec<_>>()
        };
        assert_eq!([1, 2, 3].map(sequences), [vec![1], vec![1, 2], vec![2, 3]]);
    }
}
