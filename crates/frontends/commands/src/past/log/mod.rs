//! The lines of all logs in a report, whatever their format (`docs/operate/incident-sources.md`).

mod clocks;
mod entry;
mod fields;
mod scan;
#[cfg(test)]
mod tests;
mod time;
mod zone;

use cib::iso8601::{DateTime, Surroundings};

pub use self::clocks::{Clocks, Stamp};
use self::scan::{Found, Scanner};
use super::report::{File, Kind, Report, Tally};
use crate::progress::Progress;

/// Bytes of a message that are passed on.
const MAX_MESSAGE: usize = 8 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Level {
    Debug,
    Info,
    Notice,
    Warning,
    Error,
    Critical,
}

#[derive(Clone, Copy, Debug)]
pub struct Line<'a> {
    pub stamp: Stamp,
    /// A line without one has that of its neighbours. Empty if it is unknown.
    pub host: &'a str,
    /// Such as `crmd`, `kernel` or `IPaddr2(vip)`. Systole's lines have `systole`, whatever their tag.
    pub program: &'a str,
    pub pid: Option<u32>,
    pub level: Option<Level>,
    pub function: &'a str,
    /// Without level and function.
    pub message: &'a str,
    pub file: &'a File,
    pub number: u64,
    /// The whole line.
    pub text: &'a str,
    /// The journal shows that it is the first after a boot.
    pub follows_boot: bool,
}

/// Visits each line that has a time, file by file. `visit` returns whether it has used the line. `reference`: a time of the
/// report in epoch seconds, for the year.
pub fn read(report: &Report, reference: Option<i64>, mut visit: impl FnMut(&Line<'_>) -> bool) -> Clocks {
    let (mut clocks, progress) = (Clocks::new(reference, report.is_of_host()), Progress::default());
    for file in report.files(Kind::Log) {
        file.set_tally(read_file(file, &mut clocks, &progress, &mut visit));
    }
    clocks.calibrate([]);
    clocks
}

fn read_file(
    file: &File,
    clocks: &mut Clocks,
    progress: &Progress,
    visit: &mut dyn FnMut(&Line<'_>) -> bool,
) -> Tally {
    let head = file.head();
    let (mut scanner, mut used, mut has_systoles) = (Scanner::new(&head), 0, false);
    let first = head.lines().filter_map(entry::Entry::parse).find(|it| !it.host.is_empty());
    let mut hosts = Hosts { last: first.map_or("", |it| it.host).to_owned(), ..Hosts::default() };
    clocks.begin_file(file.modified());
    let mut pass = |Found { entry, text, number, follows_boot }: Found<'_>| {
        let entry::Entry { time, program, pid, level, function, message, .. } = entry;
        let host = hosts.complete(entry.host);
        let message =
            (0..=message.len().min(MAX_MESSAGE)).rev().find_map(|end| message.get(..end)).unwrap_or("");
        let stamp = clocks.stamp(host, time);
        let line =
            Line { stamp, host, program, pid, level, function, message, file, number, text, follows_boot };
        has_systoles |= program == entry::SYSTOLE;
        if visit(&line) {
            used += 1;
            clocks.remember(&line);
        }
    };
    let ended = file.for_each_line(Some(progress), |number, line| scanner.add(number, line, &mut pass));
    scanner.finish(&mut pass);
    clocks.end_file(scanner.journal_end);
    let error = ended.err().map(|it| it.to_string());
    Tally { lines: scanner.lines, understood: scanner.understood, used, has_systoles, error }
}

/// Finds the host of lines that name none, such as those of agents in Pacemaker's log.
#[derive(Default)]
struct Hosts {
    last: String,
    earlier: Vec<String>,
    /// The lines of several hosts alternate, so a neighbour shows nothing.
    are_merged: bool,
}

impl Hosts {
    fn complete<'a>(&'a mut self, host: &'a str) -> &'a str {
        const MAX_NODES: usize = 64;
        if !self.are_merged && !host.is_empty() && host != self.last {
            let (old, new) = (clocks::short_name(&self.last), clocks::short_name(host));
            self.are_merged = self.earlier.contains(&new) || self.earlier.len() > MAX_NODES;
            self.earlier.extend((old != new).then_some(old));
            host.clone_into(&mut self.last);
        }
        if self.are_merged { host } else { &self.last }
    }
}

/// Whether the beginning of a text has a line of a log.
pub(super) fn is_log(head: &str) -> bool {
    let (mut scanner, mut is_found) = (Scanner::new(head), false);
    head.lines().chain([""]).any(|line| {
        scanner.add(0, line, &mut |_| is_found = true);
        is_found
    })
}

/// The end of a report's logs, in their zone, if that is known.
pub fn written(report: &Report) -> Option<DateTime> {
    let (inputs, mut anchors) = (report.inputs(), Vec::new());
    let times = std::collections::BTreeSet::from_iter(inputs.iter().map(|it| (&*it.name, it.time)));
    let mut clocks = read(report, inputs.last().map(|it| it.time), |line| {
        let file = line.message.strip_prefix("Calculated ").and_then(|it| it.rsplit('/').next());
        let Some(name) = file.and_then(|it| it.split('.').next()) else { return false };
        anchors.extend(times.range((name, i64::MIN)..=(name, i64::MAX)).map(|it| (line.stamp, it.1)));
        true
    });
    clocks.calibrate(anchors);
    Some(DateTime::from_timestamp((clocks.end_ms()? / 1000).cast_signed(), clocks.last_offset()?))
}

/// The time of a line. If it has no year, it is not after the surroundings; if no zone, it is in theirs.
pub fn time(line: &str, Surroundings { now }: &Surroundings) -> Option<DateTime> {
    let (written, limit) = (time::find(line)?.1, now.timestamp() + 2 * time::DAY);
    let (latest, offset) = (time::year_of(limit), written.offset.unwrap_or(now.offset));
    let year = written.year.unwrap_or(latest - i16::from(written.in_year(latest) > limit));
    Some(DateTime::from_timestamp(written.in_year(year) - i64::from(offset), offset))
}
