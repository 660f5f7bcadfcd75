//! Lines that the cluster's services logged.

use std::path::Path;
use std::process::Command;

use cib::iso8601::{DateTime, Surroundings};

use super::Past;

const LOGS: [&str; 2] = [".log", "-log.txt"];
const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// One line with its time, as far as it says one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Line {
    pub time: Option<i64>,
    pub text: String,
}

/// Lines of the time that is looked at: of the journal, or of a report's logs, in the order of their times.
pub fn lines(past: &Past) -> Result<Vec<Line>, String> {
    let text = match &past.report {
        Some(folder) => of_report(folder, &LOGS, 3),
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

/// The text of all files with these endings.
pub(super) fn of_report(folder: &Path, endings: &[&str], depth: usize) -> String {
    let mut text = String::new();
    for path in std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
        if path.is_dir() && depth > 0 {
            text.push_str(&of_report(&path, endings, depth - 1));
        } else if endings.iter().any(|end| path.to_string_lossy().ends_with(end)) {
            text.push_str(&commands::text_file::read(&path).unwrap_or_default());
        }
    }
    text
}

/// A moment of a report, in the zone of its logs. Syslog times have no zone: it follows from the line about a saved input.
pub(super) fn written(folder: &Path) -> Option<DateTime> {
    const QUARTER_HOUR: i64 = 900;
    let (text, now) = (of_report(folder, &LOGS, 3), commands::clock::now());
    text.lines().rev().find_map(|line| iso_time(line, &Surroundings { now })).or_else(|| {
        let inputs = super::inputs(&Past { report: Some(folder.to_owned()), ..Past::default() });
        text.lines().rev().filter(|line| line.contains("/pe-")).find_map(|line| {
            let input = inputs.iter().find(|it| line.contains(&format!("/{}.", it.name)))?;
            let now = DateTime::from_timestamp(input.time, 0);
            let ahead = time(line, &Surroundings { now })?.timestamp() - input.time;
            let offset =
                i32::try_from((ahead + QUARTER_HOUR / 2).div_euclid(QUARTER_HOUR) * QUARTER_HOUR).ok()?;
            (offset.abs() <= 14 * 3600).then(|| now.with_offset(offset))
        })
    })
}

/// The time at the beginning of a line. `Dec 24 10:50:57` is in the year that is nearest to the surroundings.
fn time(line: &str, surroundings: &Surroundings) -> Option<DateTime> {
    iso_time(line, surroundings).or_else(|| {
        let mut words = line.split_whitespace();
        let (month, day, clock) = (words.next()?, words.next()?, words.next()?.get(..8)?);
        let (month, now) = (MONTHS.iter().position(|it| *it == month)? + 1, surroundings.now);
        let in_year =
            |year| DateTime::parse(&format!("{year}-{month:02}-{day:0>2}T{clock}"), surroundings).ok();
        (now.year - 1..=now.year + 1)
            .filter_map(in_year)
            .min_by_key(|it| it.timestamp().abs_diff(now.timestamp()))
    })
}

/// `2026-12-24T10:50:57+0000`, perhaps with a fraction of a second.
fn iso_time(line: &str, surroundings: &Surroundings) -> Option<DateTime> {
    let word = line.split_whitespace().next()?;
    if !word.starts_with(|first: char| first.is_ascii_digit()) || !word.contains('T') {
        return None;
    }
    let (whole, rest) = word.split_once('.').unwrap_or((word, ""));
    let zone = rest.trim_start_matches(|it: char| it.is_ascii_digit());
    DateTime::parse(&format!("{whole}{zone}"), surroundings).ok()
}
