//! Lines that the cluster's services logged.

use std::path::Path;
use std::process::Command;

use cib::iso8601::{DateTime, Surroundings};

use super::Past;

/// One line with its time, as far as it says one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Line {
    pub time: Option<i64>,
    pub text: String,
}

/// Lines of the time that is looked at: of the journal, or of a report's logs, in the order of their times.
pub fn lines(past: &Past) -> Result<Vec<Line>, String> {
    let text = match &past.report {
        Some(folder) => of_report(folder, 3),
        None => of_journal(past)?,
    };
    let surroundings = Surroundings { now: commands::clock::now() };
    let mut last = None;
    let mut lines: Vec<Line> = text
        .lines()
        .map(|text| {
            // what has no time of its own belongs to what stands before it
            last = time(text, &surroundings).or(last);
            Line { time: last, text: text.to_owned() }
        })
        .collect();
    lines.retain(|line| line.time.is_none_or(|time| past.covers(time)) && past.shows(&line.text));
    lines.sort_by_key(|line| line.time);
    Ok(lines)
}

fn of_journal(past: &Past) -> Result<String, String> {
    let mut command = Command::new("journalctl");
    command.args(["--no-pager", "--quiet", "--output=short-iso"]);
    command.args(["systole", "pacemaker", "corosync", "sbd"].map(|unit| format!("--unit={unit}")));
    for (option, time) in [("--since", past.from), ("--until", past.to)] {
        command.args(time.map(|time| format!("{option}=@{time}")));
    }
    let output = command.output().map_err(|error| format!("journalctl: {error}"))?;
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

fn of_report(folder: &Path, depth: usize) -> String {
    let mut text = String::new();
    for path in std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
        if path.is_dir() && depth > 0 {
            text.push_str(&of_report(&path, depth - 1));
        } else if [".log", "-log.txt"].iter().any(|end| path.to_string_lossy().ends_with(end)) {
            text.push_str(&commands::text_file::read(&path).unwrap_or_default());
        }
    }
    text
}

/// The time at the beginning of a line, such as `2026-12-24T10:50:57+0000`.
fn time(line: &str, surroundings: &Surroundings) -> Option<i64> {
    let word = line.split_whitespace().next()?;
    if !word.starts_with(|first: char| first.is_ascii_digit()) || !word.contains('T') {
        return None;
    }
    DateTime::parse(word, surroundings).ok().map(|time| time.timestamp())
}
