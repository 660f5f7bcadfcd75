//! Process information from `/proc`.

/// Of a `stat` line the name in parentheses, and the fields from the third on, which come behind it.
pub fn stat_fields(stat: &str) -> Option<(&str, Vec<&str>)> {
    let (before, after) = stat.rsplit_once(')')?;
    let (_, name) = before.split_once('(')?;
    Some((name, after.split_whitespace().collect()))
}

/// How long a process has been running.
pub fn age(pid: u32) -> Option<std::time::Duration> {
    /// `USER_HZ`.
    const TICKS: f64 = 100.0;
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let started: f64 = stat_fields(&stat)?.1.get(19)?.parse().ok()?;
    let uptime: f64 = std::fs::read_to_string("/proc/uptime").ok()?.split(' ').next()?.parse().ok()?;
    std::time::Duration::try_from_secs_f64(uptime - started / TICKS).ok()
}
