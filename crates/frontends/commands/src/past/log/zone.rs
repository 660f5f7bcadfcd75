//! The time zone of a log, from moments at which its offset from UTC was observed.

use std::collections::BTreeMap;

use jiff::tz::{AmbiguousOffset, Offset, TimeZone};

use super::time::HOUR;

/// Seconds by which two records of one event may differ.
const MAX_SKEW: u64 = 120;

/// The weights of an observation that fits within seconds, and of one that fits only if a clock is wrong.
pub(super) const EXACT: i64 = 4;
const SKEWED: i64 = 2;

/// The weight that observations must exceed to show a change by an hour, or any other change.
const SUMMER_TIME: i64 = 3;
const OTHER_ZONE: i64 = 20;

/// Their rules give the moment at which summer time began or ended between two observations.
const WITH_SUMMER_TIME: [&str; 11] = [
    "Europe/London",
    "Europe/Berlin",
    "Europe/Helsinki",
    "America/Halifax",
    "America/New_York",
    "America/Chicago",
    "America/Denver",
    "America/Los_Angeles",
    "Australia/Adelaide",
    "Australia/Sydney",
    "Pacific/Auckland",
];

/// All times here are in seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Observation {
    pub time: i64,
    pub offset: i64,
    pub weight: i64,
}

impl Observation {
    /// If a zone can explain that a clock showed `local` at `time`.
    pub fn of(local: i64, time: i64) -> Option<Observation> {
        const QUARTER: i64 = HOUR / 4;
        let ahead = local.checked_sub(time).filter(|it| (-13 * HOUR..15 * HOUR).contains(it))?;
        let quarters = (ahead + QUARTER / 2).div_euclid(QUARTER);
        let exists =
            quarters % 4 == 0 || [-38, -14, -10, 14, 18, 22, 23, 26, 35, 38, 42, 51, 55].contains(&quarters);
        let (offset, skew) = (quarters * QUARTER, ahead.abs_diff(quarters * QUARTER));
        let weight = if skew <= 3 { EXACT } else { SKEWED };
        (exists && skew <= MAX_SKEW).then_some(Observation { time: local - offset, offset, weight })
    }
}

/// From the first to the last observation of one offset.
#[derive(Clone, Copy, Debug)]
struct Period {
    first: i64,
    last: i64,
    offset: i64,
}

#[derive(Clone, Debug)]
pub(super) struct Zone {
    periods: Vec<Period>,
    /// A real zone that agrees with all periods.
    rules: Option<TimeZone>,
}

impl Zone {
    pub fn of_rules(rules: TimeZone) -> Zone {
        Zone { periods: Vec::new(), rules: Some(rules) }
    }

    /// `likely`: the zone that is taken unless the observations contradict it.
    pub fn observed(mut all: Vec<Observation>, likely: &TimeZone) -> Zone {
        all.sort();
        let periods = periods(&all);
        let agrees = |zone: &TimeZone| {
            let offset =
                |time| jiff::Timestamp::from_second(time).map(|it| i64::from(zone.to_offset(it).seconds()));
            let has = |it: &Period, time| offset(time).is_ok_and(|offset| offset == it.offset);
            periods.iter().all(|it| {
                let from = all.partition_point(|one| one.time < it.first);
                let within = all[from..].iter().take_while(|one| one.time <= it.last);
                within.filter(|one| one.offset == it.offset).all(|one| has(it, one.time))
            })
        };
        let others =
            WITH_SUMMER_TIME.iter().filter(|_| periods.len() > 1).filter_map(|it| TimeZone::get(it).ok());
        let rules = [likely.clone()].into_iter().chain(others).find(agrees);
        Zone { periods, rules }
    }

    /// At a local time. `is_repeated`: the clock has been set back, and shows this time for the second time.
    pub fn offset(&self, local: i64, is_repeated: bool) -> i64 {
        if let Some((rules, at)) = self.rules.as_ref().zip(jiff::Timestamp::from_second(local).ok()) {
            let offset = match rules.to_ambiguous_timestamp(Offset::UTC.to_datetime(at)).offset() {
                AmbiguousOffset::Unambiguous { offset } => offset,
                AmbiguousOffset::Fold { after, .. } if is_repeated => after,
                AmbiguousOffset::Fold { before, .. } | AmbiguousOffset::Gap { before, .. } => before,
            };
            return offset.seconds().into();
        }
        let next = self.periods.partition_point(|it| it.first + it.offset <= local);
        let near = &self.periods[next.saturating_sub(2)..self.periods.len().min(next + 2)];
        let rank = |(index, it): &(usize, &Period)| {
            let time = local - it.offset;
            let is_in_other = near[..*index].last().is_some_and(|before| time < before.last)
                || near.get(index + 1).is_some_and(|after| time > after.first);
            let distance = (it.first - time).max(time - it.last);
            (is_in_other, distance.max(HOUR), if is_repeated { -it.first } else { it.first })
        };
        near.iter().enumerate().min_by_key(rank).map_or(0, |it| it.1.offset)
    }
}

/// The sequence of offsets that explains the most weight, where each change costs some.
fn periods(all: &[Observation]) -> Vec<Period> {
    // for each offset, the weight and the last observation of the best sequence that ends with it
    let (mut best, mut previous) = (BTreeMap::<i64, (i64, usize)>::new(), Vec::new());
    for (index, it) in all.iter().enumerate() {
        let cost = |offset: i64| match (offset - it.offset).abs() {
            0 => 0,
            HOUR => SUMMER_TIME,
            _ => OTHER_ZONE,
        };
        let before = best.iter().map(|(offset, (weight, last))| (weight - cost(*offset), *last));
        let before = before.max().filter(|it| it.0 > 0);
        previous.push(before.map(|it| it.1));
        best.insert(it.offset, (before.map_or(0, |it| it.0) + it.weight, index));
    }
    let mut periods: Vec<Period> = Vec::new();
    for index in std::iter::successors(best.into_values().max().map(|it| it.1), |it| previous[*it]) {
        let Observation { time, offset, .. } = all[index];
        match periods.last_mut().filter(|it| it.offset == offset) {
            Some(period) => period.first = time,
            None => periods.push(Period { first: time, last: time, offset }),
        }
    }
    periods.reverse();
    periods
}
