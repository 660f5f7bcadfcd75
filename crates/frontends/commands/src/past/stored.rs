//! Reads Systole's events from files. Damaged lines are skipped.

use std::collections::BTreeMap;
use std::path::Path;

use api::Event;

use super::report::{File, Kind, Report, Tally};

/// The two parts of a daemon's record, the older one first.
const NAMES: [&str; 2] = ["events.1.jsonl", "events.jsonl"];

/// The events in a daemon's state directory, oldest first.
pub fn stored_events(state: &Path) -> Vec<Event> {
    read(&NAMES.map(|name| File::on_disk(&state.join(name), Kind::Events)))
}

/// The record of each node, oldest first.
pub fn records(report: &Report) -> Vec<Vec<Event>> {
    let mut all = BTreeMap::<_, Vec<File>>::new();
    for file in report.files(Kind::Events) {
        let folder = file.path().parent().filter(|_| NAMES.contains(&file.name()));
        all.entry(folder.unwrap_or(file.path())).or_default().push(file.clone());
    }
    all.values().map(|files| read(files)).collect()
}

fn read(files: &[File]) -> Vec<Event> {
    let mut events: Vec<Event> = Vec::new();
    for file in files {
        let (before, mut lines) = (events.len(), 0);
        let ended = file.for_each_line(None, |_, line| {
            lines += u64::from(!line.is_empty());
            events.extend(serde_json::from_str(line).ok());
        });
        let (understood, error) = ((events.len() - before) as u64, ended.err().map(|it| it.to_string()));
        file.set_tally(Tally { lines, understood, used: understood, error, ..Tally::default() });
    }
    events.sort_by_key(|it| it.time_ms);
    events
}
