//! The log of what has changed in the history since its snapshot was written.
//!
//! The first line names the format and the snapshot. Every other line is a [`Step`] as JSON. A crash can cut only the last line.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use cluster::{Changes, ConfigurationChange};
use md5::{Digest, Md5};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

pub(super) const FILE: &str = "changes.jsonl";

const FORMAT: u32 = 1;

/// The field of the serialized history that has its entries.
const ENTRIES: &str = "entries";

#[derive(Serialize, Deserialize)]
struct Head {
    format: u32,
    /// The [`digest`] of the snapshot. The log of another one is ignored: a crash or an older release has left it.
    #[serde(default)]
    snapshot: String,
}

/// From one state of the history to the next.
#[derive(Serialize, Deserialize)]
struct Step<Entry> {
    /// Numbers of entries.
    removed: Vec<u64>,
    /// Each replaces the entry with its number, if there is one.
    added: Vec<Entry>,
    /// All other fields of the history, if one of them has changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rest: Option<Map<String, Value>>,
}

pub(super) fn digest(snapshot: &[u8]) -> String {
    hex::encode(Md5::digest(snapshot))
}

/// The fields of a history beside its entries.
pub(super) fn rest(changes: &Changes) -> io::Result<Map<String, Value>> {
    let mut fields: Map<String, Value> = serde_json::from_value(serde_json::to_value(changes)?)?;
    fields.remove(ENTRIES);
    Ok(fields)
}

/// The line that leads from `before` to `after`; none if they are equal. `rest`: of `after`, if it differs.
pub(super) fn step(
    before: &Changes,
    after: &Changes,
    rest: Option<Map<String, Value>>,
) -> io::Result<Option<String>> {
    let mut old = BTreeMap::from_iter(before.after(0).map(|it| (it.number, it)));
    let is_new = |it: &&ConfigurationChange| {
        old.remove(&it.number).is_none_or(|old| !std::ptr::eq(old, *it) && old != *it)
    };
    let added = Vec::from_iter(after.after(0).filter(is_new));
    let step = Step { removed: old.into_keys().collect(), added, rest };
    let is_empty = step.removed.is_empty() && step.added.is_empty() && step.rest.is_none();
    Ok(if is_empty { None } else { Some(serde_json::to_string(&step)? + "\n") })
}

/// Creates an empty log for the snapshot with this digest.
pub(super) fn create(state: &Path, snapshot: &str) -> io::Result<()> {
    let head = serde_json::to_string(&Head { format: FORMAT, snapshot: snapshot.to_owned() })? + "\n";
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(state.join(FILE))?;
    file.write_all(head.as_bytes())?;
    File::open(state)?.sync_all()
}

pub(super) fn append(state: &Path, line: &str) -> io::Result<()> {
    let mut file = File::options().append(true).open(state.join(FILE))?;
    file.write_all(line.as_bytes())?;
    file.sync_data()
}

/// Applies a log to `history`, the serialized history of the snapshot with this digest.
///
/// # Errors
/// Why the log, or its rest, cannot be used. The steps before that place are applied.
pub(super) fn replay(log: &[u8], snapshot: &str, history: &mut Map<String, Value>) -> Result<(), String> {
    let mut lines = log.trim_ascii_end().split(|byte| *byte == b'\n').zip(1..).peekable();
    let head = lines.next().and_then(|(line, _)| serde_json::from_slice::<Head>(line).ok());
    match head {
        None if lines.peek().is_some() => return Err("line 1 is damaged".to_owned()),
        Some(Head { format, .. }) if format != FORMAT => {
            return Err(format!("it has format {format}, but this release supports {FORMAT}"));
        }
        Some(head) if head.snapshot == snapshot => {}
        _ => return Ok(()),
    }
    let numbered = |entry: Value| (entry["number"].as_u64().unwrap_or(0), entry);
    let stored = history.remove(ENTRIES).and_then(|it| serde_json::from_value::<Vec<Value>>(it).ok());
    let mut entries = BTreeMap::from_iter(stored.into_iter().flatten().map(numbered));
    let mut outcome = Ok(());
    while let Some((line, number)) = lines.next() {
        let step = serde_json::from_slice::<Step<Value>>(line).ok();
        let is_entry = |it: &Value| ConfigurationChange::deserialize(it).is_ok();
        let Some(step) = step.filter(|step| step.added.iter().all(is_entry)) else {
            if lines.peek().is_some() {
                outcome = Err(format!("line {number} is damaged"));
            }
            break;
        };
        step.removed.iter().for_each(|number| drop(entries.remove(number)));
        entries.extend(step.added.into_iter().map(numbered));
        if let Some(rest) = step.rest {
            *history = rest;
        }
    }
    history.insert(ENTRIES.to_owned(), entries.into_values().collect());
    outcome
}
