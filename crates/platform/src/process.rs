//! Process information from `/proc`.

/// Of a `stat` line the name in parentheses, and the fields from the third on, which come behind it.
pub fn stat_fields(stat: &str) -> Option<(&str, Vec<&str>)> {
    let (before, after) = stat.rsplit_once(')')?;
    let (_, name) = before.split_once('(')?;
    Some((name, after.split_whitespace().collect()))
}
