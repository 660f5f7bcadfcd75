//! The logs in a report, and the times of their lines.

use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};

use cib::iso8601::{DateTime, Surroundings};

use super::report::{Report, modified};
use crate::text_file::compression::Compression;

const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// The rest of a longer line counts as another one.
const MAX_LINE: u64 = 64 << 10;

/// Bytes of one log that are read, after decompression.
const MAX_LOG: u64 = 4 << 30;

/// Also rotated ones, and the extracts of `crm_report`.
pub fn files(report: &Report) -> impl Iterator<Item = &PathBuf> {
    report.files(|name| {
        name.contains(".log") && !name.ends_with(".info")
            || name.ends_with("-log.txt")
            || name.starts_with("journalctl")
            || name.starts_with("messages")
            || name.starts_with("syslog")
    })
}

/// A file that cannot be read has no lines.
pub fn for_each_line(path: &Path, mut visit: impl FnMut(&str)) {
    let Ok(mut reader) = open(path).map(|it| BufReader::new(it.take(MAX_LOG))) else { return };
    let mut line = Vec::new();
    while reader.by_ref().take(MAX_LINE).read_until(b'\n', &mut line).is_ok_and(|it| it > 0) {
        visit(String::from_utf8_lossy(&line).trim_end());
        line.clear();
    }
}

/// Decompresses it, if need be.
pub fn open(path: &Path) -> std::io::Result<Box<dyn Read>> {
    let mut file = BufReader::new(std::fs::File::open(path)?);
    match Compression::of(file.fill_buf()?) {
        Some(compression) => compression.reader(file),
        None => Ok(Box::new(file)),
    }
}

/// A moment of a report, in the zone of its logs. Syslog times have no zone: it follows from a line about a saved input.
pub fn written(report: &Report) -> Option<DateTime> {
    let (now, inputs) = (crate::clock::now(), report.inputs());
    let (mut zoned, mut saved) = (None, Vec::new());
    for path in files(report) {
        for_each_line(path, |line| {
            zoned = zoned.or_else(|| {
                iso_time(line, &Surroundings { now })
                    .map(|it| DateTime::from_timestamp(modified(path), it.offset))
            });
            saved.extend(
                (line.contains("saving inputs in") && line.contains("/pe-")).then(|| line.to_owned()),
            );
        });
    }
    zoned.or_else(|| {
        saved.iter().rev().take(100).find_map(|line| {
            let input = inputs.iter().rfind(|it| line.contains(&format!("/{}.", it.name)))?;
            let now = DateTime::from_timestamp(input.time, 0);
            Some(now.with_offset(
                zone(time(line, &Surroundings { now })?.timestamp() - input.time)?.try_into().ok()?,
            ))
        })
    })
}

/// The offset from UTC of a clock that is so many seconds ahead, if a zone can explain that.
pub(super) fn zone(ahead: i64) -> Option<i64> {
    const QUARTER_HOUR: i64 = 900;
    let offset = (ahead + QUARTER_HOUR / 2).div_euclid(QUARTER_HOUR) * QUARTER_HOUR;
    (offset.abs() <= 14 * 3600 && ahead.abs_diff(offset) <= 120).then_some(offset)
}

/// The time of a line. Without a zone, it is read as UTC.
pub(super) struct Stamp {
    pub time_ms: u64,
    pub is_zoned: bool,
}

pub(super) fn stamp(line: &str, near: DateTime) -> Option<Stamp> {
    let seconds = u64::try_from(time(line, &Surroundings { now: near })?.timestamp()).ok()?;
    let is_zoned = line.starts_with(|it: char| it.is_ascii_digit());
    let fraction = line
        .split_whitespace()
        .nth(if is_zoned { 0 } else { 2 })?
        .split_once('.')
        .and_then(|it| it.1.get(..3)?.parse().ok());
    Some(Stamp { time_ms: seconds * 1000 + fraction.unwrap_or(0), is_zoned })
}

/// The word after the time. Corosync and old releases of Pacemaker put a process id before it.
pub(super) fn host(line: &str) -> Option<&str> {
    let mut words =
        line.split_whitespace().skip(if line.starts_with(|it: char| it.is_ascii_digit()) { 1 } else { 3 });
    words.find(|it| !it.starts_with('['))
}

/// The time at the beginning of a line. `Dec 24 10:50:57` is in the year that is nearest to the surroundings.
pub fn time(line: &str, surroundings: &Surroundings) -> Option<DateTime> {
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
