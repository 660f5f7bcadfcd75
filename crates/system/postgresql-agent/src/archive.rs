//! Keeps the site's WAL archive complete across promotions.
//!
//! A standby does not archive, so the last segments of a crashed primary would be missing, and so would the history file of a skipped
//! timeline, at which a restore stops. The archive may also have such a file already. PostgreSQL's archiver would then fail on it
//! for ever. So the archiver gets only the files of the server's own timeline, and the agent runs `archive_command` for the older ones.

use std::fs;
use std::io;
use std::ops::Range;

use postgresql_rule::History;

use crate::histories::{history_name, parse_segment, segment_name};
use crate::instance::Instance;
use crate::notes::{Durable, Volatile, names_in};
use crate::process::{self, seconds};
use crate::psql::Session;

/// Before a promotion. Gives whether the server archives with a command.
pub fn prepare(instance: &Instance, own: &mut Session) -> io::Result<bool> {
    let mode = own.setting("archive_mode")?;
    if mode == "off"
        || !own.setting("archive_library")?.is_empty()
        || own.setting("archive_command")?.is_empty()
    {
        return Ok(false);
    }
    if mode == "on" {
        withdraw(instance, |_| true)?;
    }
    Ok(true)
}

/// Takes files away from the server's archiver.
pub fn withdraw(instance: &Instance, is_meant: impl Fn(&str) -> bool) -> io::Result<()> {
    let directory = instance.data("pg_wal/archive_status");
    for name in
        names_in(&directory)?.iter().filter_map(|it| it.strip_suffix(".ready")).filter(|it| is_meant(it))
    {
        match fs::rename(directory.join(format!("{name}.ready")), directory.join(format!("{name}.done"))) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }
    }
    Ok(())
}

/// Notes how far a primary without a backlog has archived.
pub fn note_progress(instance: &Instance, primary: &mut Session) -> io::Result<()> {
    let [name] = primary.row("SELECT last_archived_wal FROM pg_stat_archiver")?;
    if name.len() == 24 && instance.durable.get(Durable::Archived).as_ref() != Some(&name) {
        // an older note only costs duplicates
        let _ = instance.durable.set(Durable::Archived, &name);
    }
    Ok(())
}

/// The archive works if it has taken the new timeline's history file.
pub fn is_working(instance: &Instance, timeline: u32) -> bool {
    instance.data("pg_wal/archive_status").join(history_name(timeline) + ".done").exists()
}

/// The timelines and segments before `history` that may not be archived, and whether the first segment is known to be the right one.
fn backlog(
    history: &History,
    archived: Option<(u32, u64)>,
    oldest: u64,
    size: u64,
) -> (Range<u32>, Range<u64>, bool) {
    let known = archived.and_then(|(timeline, number)| {
        // the old primary may have archived WAL beyond the fork
        let fork = history.ends.iter().find(|it| it.timeline == timeline)?.lsn / size;
        Some((timeline + 1, fork.min(number + 1)))
    });
    let (timeline, first) = known.unwrap_or((2, oldest));
    (timeline..history.timeline, first..history.begin() / size, known.is_some())
}

/// The files that earlier primaries may have left.
pub fn unarchived(instance: &Instance, timeline: u32) -> io::Result<Vec<String>> {
    let (history, size) = (instance.history(timeline)?, instance.control()?.segment_size);
    let present = names_in(&instance.data("pg_wal"))?;
    let oldest =
        present.iter().filter_map(|it| parse_segment(it, size)).map(|it| it.1).min().unwrap_or(u64::MAX);
    let archived = instance.durable.get(Durable::Archived).and_then(|it| parse_segment(&it, size));
    let (timelines, segments, is_known) = backlog(&history, archived, oldest, size);
    let name = |number: u64| segment_name(history.timeline_until((number + 1) * size), number, size);
    if is_known && segments.start < oldest && !segments.is_empty() {
        let text = format!(
            "the WAL from {} on may not have been archived, and this copy no longer has it",
            name(segments.start)
        );
        instance.volatile.set(Volatile::ArchiveGap, &text)?;
    }
    let files = timelines.map(history_name).chain((segments.start.max(oldest)..segments.end).map(name));
    Ok(files.filter(|it| instance.data("pg_wal").join(it).exists()).collect())
}

fn expand(command: &str, name: &str) -> String {
    let parts = command.split("%%").map(|it| it.replace("%p", &format!("pg_wal/{name}")).replace("%f", name));
    Vec::from_iter(parts).join("%")
}

/// Runs the command as the archiver does. Gives the files for which it has failed.
pub fn offer(instance: &Instance, command: &str, mut files: Vec<String>) -> Vec<String> {
    files.retain(|name| {
        let mut shell = process::as_owner("sh");
        shell.envs(instance.environment());
        shell
            .args(["-c", &expand(command, name)])
            .current_dir(&instance.layout().datadir)
            .env("PGDATA", &instance.layout().datadir);
        let outcome = process::text(&mut shell, seconds(600));
        instance.log(match &outcome {
            Ok(_) => format!("archived {name} for an earlier primary"),
            Err(error) => format!("did not archive {name}, which an earlier primary may have done: {error}"),
        });
        outcome.is_err()
    });
    files
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_backlog_begins_after_the_last_archived_segment_of_an_ancestor() {
        let history = History::parse(5, "1\t0/3000148\tx\n\n3\t0/9000000\tx\n");
        let of = |archived| backlog(&history, archived, 2, 16 << 20);
        assert_eq!(of(Some((3, 6))), (4..5, 7..9, true));
        assert_eq!(of(Some((1, 7))), (2..5, 3..9, true), "segments 3 to 7 of timeline 1 are beyond its fork");
        assert_eq!(of(Some((2, 8))), (2..5, 2..9, false));
        assert_eq!(of(None), (2..5, 2..9, false));
    }

    #[test]
    fn placeholders_are_those_of_postgresql() {
        assert_eq!(expand("cp %p /a/%f; date +%%p %x", "F"), "cp pg_wal/F /a/F; date +%p %x");
    }
}
