//! Lines that the cluster's services logged.

use std::collections::BTreeMap;
use std::process::Command;

use cib::iso8601::Surroundings;
use commands::past::log::time;
use commands::past::report::{Kind, Report};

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
        Some(report) => of_report(report),
        None => of_journal(past)?,
    };
    let surroundings = Surroundings { now: past.written.unwrap_or_else(commands::clock::now) };
    let mut last = None;
    let mut lines: Vec<Line> = text
        .lines()
        .map(|text| {
            // what has no time of its own belongs to what stands before it
            last = time(text, &surroundings).map(|it| it.timestamp()).or(last);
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

/// A report has the nodes' logs, and often a merged one: a line counts as often as one file has it.
fn of_report(report: &Report) -> String {
    let (mut text, mut most) = (String::new(), BTreeMap::<String, usize>::new());
    for file in report.files(Kind::Log) {
        let mut counts = BTreeMap::<String, usize>::new();
        // a damaged log counts as far as it can be read
        let _ = file.for_each_line(None, |_, line| {
            let (count, known) =
                (counts.entry(line.to_owned()).or_default(), most.entry(line.to_owned()).or_default());
            *count += 1;
            if *count > *known {
                *known = *count;
                text.extend([line, "\n"]);
            }
        });
    }
    text
}
