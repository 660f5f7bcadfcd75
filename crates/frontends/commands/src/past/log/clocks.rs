//! Works out the years and zones that time stamps lack. Times are in epoch seconds, unless their names say otherwise.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Arc;

use super::Line;
use super::time::{DAY, HOUR, Written, midnight, year_of};
use super::zone::{EXACT, Observation, Zone};

/// Allows for an unknown zone when dates are compared.
const SLACK: i64 = 2 * DAY;

/// A log that is further from all known dates has an assumed year.
const NEAR: i64 = 90 * DAY;

/// The weight of observations from which a file has a zone of its own, and not that of its host's other files.
const CERTAIN: i64 = 3 * EXACT;

/// These limit the memory.
const MAX_TRACKS: usize = 20_000;
const MAX_REMEMBERED: usize = 100_000;

/// The time of a line as it was written. [`Clocks::time_ms`] gives the real one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Stamp {
    approximate_ms: u64,
    track: u32,
    /// Year, month and day, if the year is provisional.
    date: Option<(i16, i8, i8)>,
    is_zoned: bool,
    has_fraction: bool,
    /// The clock has been set back within the last hour.
    is_repeated: bool,
}

impl Stamp {
    /// With a provisional year, and as UTC if it has no zone.
    pub fn approximate_ms(self) -> u64 {
        self.approximate_ms
    }

    pub fn has_fraction(self) -> bool {
        self.has_fraction
    }

    pub fn is_zoned(self) -> bool {
        self.is_zoned
    }

    /// If a provisional year is corrected by so many years.
    fn shifted(self, years: i16) -> i64 {
        let seconds = (self.approximate_ms / 1000).cast_signed();
        match self.date {
            Some((year, month, day)) if years != 0 => midnight(year + years, month, day) + seconds % DAY,
            _ => seconds,
        }
    }

    /// The corrections of the year that bring it near to a time.
    fn shifts_to(self, time: i64) -> std::ops::RangeInclusive<i16> {
        self.date.map_or(0..=0, |(year, ..)| year_of(time) - year - 1..=year_of(time) - year + 1)
    }
}

/// The lines of one host in one file.
#[derive(Default)]
struct Track {
    host: String,
    /// The file was not written later.
    modified: i64,
    /// The date of the previous line, and its midnight.
    day: Option<((i16, i8, i8), i64)>,
    previous: i64,
    repeats_until: i64,
    /// The earliest and the latest line without a year.
    undated: Option<(Stamp, Stamp)>,
    last_dated: Option<Stamp>,
    /// One offset for each day on which lines state it.
    stated: Vec<Observation>,
    is_used: bool,
    needs_zone: bool,
    shift: i16,
    is_year_assumed: bool,
    zone: Option<Arc<Zone>>,
}

impl Track {
    fn stamp(&mut self, track: u32, time: Written, near: i64) -> Stamp {
        let year = time.year.unwrap_or_else(|| match self.day {
            // a small step back is no new year: files may be joined in any order
            Some(((year, month, _), _)) => (year + i16::from(time.month - month < -4)
                - i16::from(time.month - month > 9))
            .clamp(1971, 2199),
            None => year_of(near) - i16::from(time.in_year(year_of(near)) > near),
        });
        let date = (year, time.month, time.day);
        let known = self.day.filter(|it| it.0 == date);
        let day = self.day.insert(known.unwrap_or_else(|| (date, midnight(year, time.month, time.day)))).1;
        let (local, offset) = (day + i64::from(time.milliseconds / 1000), time.offset.map_or(0, i64::from));
        if (60..HOUR + 60).contains(&(self.previous - local)) {
            self.repeats_until = local + HOUR;
        }
        self.previous = local;
        let stamp = Stamp {
            approximate_ms: (local - offset).max(0).unsigned_abs() * 1000
                + u64::from(time.milliseconds % 1000),
            track,
            date: time.year.is_none().then_some(date),
            is_zoned: time.offset.is_some(),
            has_fraction: time.has_fraction,
            is_repeated: local < self.repeats_until,
        };
        match stamp.date {
            Some(_) => {
                self.undated =
                    Some(self.undated.map_or((stamp, stamp), |it| (it.0.min(stamp), it.1.max(stamp))))
            }
            None => self.last_dated = self.last_dated.max(Some(stamp)),
        }
        if stamp.is_zoned && !time.is_epoch {
            let wait = |it: &Observation| if it.offset == offset { DAY } else { HOUR };
            if self.stated.last().is_none_or(|it| it.time + wait(it) <= local - offset) {
                self.stated.push(Observation { time: local - offset, offset, weight: EXACT });
            }
        }
        stamp
    }

    /// For a track without anchors: the correction of its years, and whether that is assumed. `known`: a date of the report.
    fn shift_near(&self, known: Option<i64>) -> Option<(i16, bool)> {
        let (first, last) = self.undated?;
        let ends_at = |time| last.shifts_to(time).find(|it| (last.shifted(*it) - time).abs() <= SLACK);
        // a file that ends on the day of its last change has not been copied since
        if let Some(shift) = known.and_then(ends_at).or_else(|| ends_at(self.modified)) {
            return Some((shift, false));
        }
        let target = known.unwrap_or(self.modified);
        let distance = |shift| (first.shifted(shift) - target).max(target - last.shifted(shift)).max(0);
        let possible =
            last.shifts_to(target).filter(|it| last.shifted(*it) <= target.max(self.modified) + SLACK);
        possible.min_by_key(|it| distance(*it)).map(|it| (it, known.is_none() || distance(it) > NEAR))
    }

    fn ends(&self) -> impl Iterator<Item = Stamp> + use<> {
        self.undated.map(|it| it.1).into_iter().chain(self.last_dated)
    }
}

pub struct Clocks {
    reference: Option<i64>,
    /// The logs are those of this host, and so in its zone.
    are_local: bool,
    tracks: Vec<Track>,
    /// Of the file that is being read: its time, and its tracks by host.
    modified: i64,
    open: BTreeMap<String, u32>,
    /// Lines without and with a zone, by a hash of their text. `None` for a text that occurs at several times.
    remembered: [HashMap<u64, Option<Stamp>>; 2],
    /// For hosts whose zone is unknown: that of another host, with its name, or else of this one.
    fallback: (Arc<Zone>, Option<String>),
}

pub(super) fn short_name(host: &str) -> String {
    let name = host.split('.').next().filter(|it| it.parse::<u8>().is_err());
    name.unwrap_or(host).to_ascii_lowercase()
}

impl Clocks {
    pub(super) fn new(reference: Option<i64>, are_local: bool) -> Clocks {
        Clocks {
            reference,
            are_local,
            tracks: Vec::new(),
            modified: 0,
            open: BTreeMap::new(),
            remembered: Default::default(),
            fallback: (Arc::new(Zone::of_rules(platform::zone::local())), None),
        }
    }

    pub(super) fn begin_file(&mut self, modified: i64) {
        self.modified = modified;
    }

    /// `end`: when the file was written, if it says so itself.
    pub(super) fn end_file(&mut self, end: Option<i64>) {
        for track in std::mem::take(&mut self.open).into_values() {
            self.tracks[track as usize].modified = end.unwrap_or(self.modified);
        }
    }

    pub(super) fn stamp(&mut self, host: &str, time: Written) -> Stamp {
        let track = self.open.get(host).copied().unwrap_or_else(|| {
            let host = if self.tracks.len() < MAX_TRACKS { host } else { "" };
            *self.open.entry(host.to_owned()).or_insert_with(|| {
                self.tracks.push(Track { host: short_name(host), ..Track::default() });
                self.tracks.len() as u32 - 1
            })
        });
        let near = self.reference.map_or(self.modified, |it| self.modified.min(it.saturating_add(NEAR)));
        self.tracks[track as usize].stamp(track, time, near + SLACK)
    }

    /// Notes a line that is used. If syslog has it too, with a zone, that dates the other log.
    pub(super) fn remember(&mut self, line: &Line<'_>) {
        let (stamp, track) = (line.stamp, &mut self.tracks[line.stamp.track as usize]);
        track.is_used = true;
        track.needs_zone |= !stamp.is_zoned;
        let known = &mut self.remembered[usize::from(stamp.is_zoned)];
        if known.len() < MAX_REMEMBERED {
            let text = line.message.split('|').next().unwrap_or_default().trim_end();
            let key = BuildHasherDefault::<DefaultHasher>::new().hash_one((&track.host, line.pid, text));
            let first = known.entry(key).or_insert(Some(stamp));
            first.take_if(|it| it.approximate_ms.abs_diff(stamp.approximate_ms) > 2000);
        }
    }

    /// Each anchor is a line, and a time at which it may have been written. Wrong ones are outvoted.
    pub fn calibrate(&mut self, anchors: impl IntoIterator<Item = (Stamp, i64)>) {
        let [local, zoned] = &self.remembered;
        let twins = local.iter().filter_map(|(key, it)| Some(((*it)?, (*zoned.get(key)?)?.shifted(0))));
        let mut candidates = vec![Vec::new(); self.tracks.len()];
        for (stamp, time) in anchors.into_iter().chain(twins).filter(|it| !it.0.is_zoned) {
            let fit = |shift| Some((stamp, shift, Observation::of(stamp.shifted(shift), time)?));
            candidates[stamp.track as usize].extend(stamp.shifts_to(time).find_map(fit));
        }
        let (shifts, observed): (Vec<_>, Vec<_>) = candidates.iter().map(|it| elect(it)).unzip();
        self.set_years(&shifts);
        self.set_zones(observed);
    }

    fn set_years(&mut self, anchored: &[Option<i16>]) {
        let ends = self.tracks.iter().zip(anchored).filter(|it| it.0.is_used).filter_map(|(track, shift)| {
            let of_anchors = track.undated.zip(*shift).map(|(it, shift)| it.1.shifted(shift));
            of_anchors.max(track.last_dated.map(|it| it.shifted(0)))
        });
        let known = ends.max().or(self.reference);
        for (track, shift) in self.tracks.iter_mut().zip(anchored) {
            let found = shift.map(|it| (it, false)).or_else(|| track.shift_near(known));
            (track.shift, track.is_year_assumed) = found.unwrap_or_default();
        }
    }

    fn set_zones(&mut self, observed: Vec<Vec<Observation>>) {
        let local = platform::zone::local();
        let mut of_hosts = BTreeMap::<String, [Vec<Observation>; 2]>::new();
        for (track, own) in self.tracks.iter().zip(&observed) {
            let [anchored, stated] = of_hosts.entry(track.host.clone()).or_default();
            anchored.extend(own);
            // Systole's own log, which names no host, was in UTC everywhere
            stated.extend(track.stated.iter().filter(|_| !track.host.is_empty()));
        }
        let zones = BTreeMap::from_iter(of_hosts.into_iter().filter_map(|(host, kinds)| {
            Some((host, Arc::new(Zone::observed(kinds.into_iter().find(|it| !it.is_empty())?, &local))))
        }));
        for (track, own) in self.tracks.iter_mut().zip(observed) {
            track.zone = match own.iter().map(|it| it.weight).sum::<i64>() >= CERTAIN {
                true => Some(Arc::new(Zone::observed(own, &local))),
                false => zones.get(&track.host).cloned(),
            };
        }
        let mut others = self.tracks.iter().filter(|it| it.is_used && !self.are_local);
        if let Some(other) = others.find_map(|it| Some((it.zone.clone()?, Some(it.host.clone())))) {
            self.fallback = other;
        }
    }

    /// In UTC.
    pub fn time_ms(&self, stamp: Stamp) -> u64 {
        if stamp.is_zoned {
            return stamp.approximate_ms;
        }
        let track = &self.tracks[stamp.track as usize];
        let local = stamp.shifted(track.shift);
        let offset = track.zone.as_ref().unwrap_or(&self.fallback.0).offset(local, stamp.is_repeated);
        (local - offset).max(0).unsigned_abs() * 1000 + stamp.approximate_ms % 1000
    }

    /// The time of the newest line.
    pub fn end_ms(&self) -> Option<u64> {
        self.tracks.iter().flat_map(Track::ends).map(|it| self.time_ms(it)).max()
    }

    /// The offset at the end of the first log whose zone is known.
    pub(super) fn last_offset(&self) -> Option<i32> {
        self.tracks.iter().find_map(|it| {
            it.zone.as_ref()?.offset(it.ends().next()?.shifted(it.shift), false).try_into().ok()
        })
    }

    /// What had to be assumed.
    pub fn unknown(&self) -> Vec<String> {
        let used = || self.tracks.iter().filter(|it| it.is_used && !self.are_local);
        let name = |host: &str| if host.is_empty() { "an unnamed host".to_owned() } else { host.to_owned() };
        let hosts =
            BTreeSet::from_iter(used().filter(|it| it.needs_zone && it.zone.is_none()).map(|it| &it.host));
        let zone = (!hosts.is_empty()).then(|| match &self.fallback.1 {
            Some(other) => {
                let hosts = Vec::from_iter(hosts.iter().take(8).map(|it| name(it))).join(", ");
                format!("the time zone of {hosts}: it is taken to be that of {}", name(other))
            }
            None => "the time zone of the logs: it is taken to be this host's".to_owned(),
        });
        let ends =
            used().filter(|it| it.is_year_assumed).filter_map(|it| Some(it.undated?.1.shifted(it.shift)));
        let year = ends.max().map(|it| format!("the year of the logs: it is taken to be {}", year_of(it)));
        zone.into_iter().chain(year).collect()
    }
}

/// The correction of the year that most anchors of a track agree on, and their observations. A line that fits the commonest
/// offset does not count for another.
fn elect(candidates: &[(Stamp, i16, Observation)]) -> (Option<i16>, Vec<Observation>) {
    let mut votes = BTreeMap::<_, i64>::new();
    candidates.iter().for_each(|(_, shift, it)| *votes.entry((*shift, it.offset)).or_default() += it.weight);
    let Some(((shift, offset), _)) = votes.into_iter().max_by_key(|it| it.1) else {
        return (None, Vec::new());
    };
    let of_year = || candidates.iter().filter(|it| it.1 == shift);
    let explained = BTreeSet::from_iter(of_year().filter(|it| it.2.offset == offset).map(|it| it.0));
    let kept = of_year().filter(|it| it.2.offset == offset || !explained.contains(&it.0));
    (Some(shift), kept.map(|it| it.2).collect())
}
