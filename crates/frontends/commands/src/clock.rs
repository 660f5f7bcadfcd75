//! The present moment and the time zone of this host. The daemon uses the same zone, so that a preview and the
//! plan that is carried out look at the same hours and days.

use cib::iso8601::{DateTime, Zone};
use platform::zone;
pub use platform::zone::now_ms;

/// This host's zone (or that of the environment variable `TZ`).
pub const LOCAL: Zone = Zone { offset: zone::offset_at };

/// Gives the cluster time to do something while a command waits for it.
pub fn pause(time: std::time::Duration) {
    client::pause(time);
}

/// The present moment in the local zone.
pub fn now() -> DateTime {
    LOCAL.at(jiff::Timestamp::now().as_second())
}

/// Epoch seconds as `YYYY-MM-DD HH:MM:SSZ`.
pub fn universal_time(seconds: i64) -> String {
    jiff::Timestamp::from_second(seconds)
        .map(|at| at.strftime("%Y-%m-%d %H:%M:%SZ").to_string())
        .unwrap_or_default()
}

/// Epoch seconds as the C locale writes local time (rule 5b.14.3).
pub fn ctime(seconds: i64) -> String {
    jiff::Timestamp::from_second(seconds)
        .map(|at| at.to_zoned_datetime(zone::local()).strftime("%a %b %e %H:%M:%S %Y").to_string())
        .unwrap_or_default()
}

/// `YYYY-MM-DD HH:MM:SS.uuuuuuZ`, or with a numeric offset.
pub fn precise(milliseconds: i64) -> String {
    let Ok(at) = jiff::Timestamp::from_millisecond(milliseconds) else { return String::new() };
    let at = at.to_zoned_datetime(zone::local());
    let zone = if at.offset().seconds() == 0 { "Z".to_owned() } else { at.strftime(" %:z").to_string() };
    format!("{}{zone}", at.strftime("%Y-%m-%d %H:%M:%S.%6f"))
}

/// `Tue 14:02`, with the date if that is a week ago or more.
pub fn short(seconds: i64) -> String {
    let Ok(at) = jiff::Timestamp::from_second(seconds) else { return String::new() };
    let is_recent = (jiff::Timestamp::now().as_second() - seconds).abs() < 6 * 24 * 3600;
    let format = if is_recent { "%a %H:%M" } else { "%Y-%m-%d %H:%M" };
    at.to_zoned_datetime(zone::local()).strftime(format).to_string()
}

/// The local time of an event, to the millisecond.
pub fn time_of_day(time_ms: u64) -> String {
    i64::try_from(time_ms)
        .ok()
        .and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok())
        .map(|at| at.to_zoned_datetime(zone::local()).strftime("%H:%M:%S%.3f").to_string())
        .unwrap_or_default()
}

/// Reads the argument of an option such as `--since`, as milliseconds since the epoch.
pub fn moment(text: &str) -> Result<i64, String> {
    let now = jiff::ZonedDateTime::now();
    let local = |time: jiff::civil::DateTime| time.to_zoned_datetime(now.time_zone().clone()).ok();
    let last = |time| {
        let today = local(now.date().to_datetime(time))?;
        if today > now { today.yesterday().ok() } else { Some(today) }
    };
    let zoned = (text.parse().ok().and_then(local))
        .or_else(|| last(text.parse().ok()?))
        .or_else(|| now.checked_sub(text.parse::<jiff::Span>().ok()?.abs()).ok());
    let found = text.parse::<jiff::Timestamp>().ok().or(zoned.map(|time| time.timestamp()));
    found
        .map(|time| time.as_millisecond())
        .ok_or_else(|| "expected 03:10, '2026-12-24 03:10' or '20m ago'".to_owned())
}

/// The local date of an event.
pub fn day(time_ms: u64) -> String {
    let at = i64::try_from(time_ms).ok().and_then(|ms| jiff::Timestamp::from_millisecond(ms).ok());
    at.map(|at| at.to_zoned_datetime(zone::local()).date().to_string()).unwrap_or_default()
}

/// As [`ctime`], in the zone that is `offset` seconds east of UTC.
pub fn ctime_at(seconds: i64, offset: i32) -> String {
    jiff::Timestamp::from_second(seconds.saturating_add(offset.into()))
        .map(|at| at.strftime("%a %b %e %H:%M:%S %Y").to_string())
        .unwrap_or_default()
}
