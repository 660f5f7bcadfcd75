//! Keeps the site's WAL archive complete across promotions.
//!
//! A standby does not archive, so the last segments of a crashed primary would be missing, and so would the history file of a skipped
//! timeline, at which a restore stops. The archive may also have such an *inherited* file of an earlier timeline already, and
//! PostgreSQL's archiver would then fail on it for ever. So the agent runs `archive_command` for inherited files itself:
//!
//! | the file in `archive_status` | the inherited file is |
//! | --- | --- |
//! | `.ready` | the archiver's, and kept by the server. The agent offers it only when the archiver has failed on an inherited file |
//! | `.done`, or none | offered, unless an earlier primary is known to have archived it |
//!
//! A file is marked as done only after that. It must not stay without a status, as `pg_basebackup`, `pg_rewind` and a demotion leave
//! some: a later checkpoint would hand it to the archiver. `job/backlog.rs` decides when these steps are taken.

use std::fs;
use std::io;
use std::ops::Range;
use std::path::PathBuf;
use std::process::Command;

use postgresql_rule::History;

use crate::histories::{history_name, parse_segment, segment_name};
use crate::instance::Instance;
use crate::notes::{self, Durable, Volatile, names_in};
use crate::process::{self, seconds};
use crate::psql::Session;
use crate::query::Access;

/// Inherited files that the agent has to offer.
#[derive(Default)]
pub struct Unarchived {
    pub files: Vec<String>,
    /// The archive probably lacks them, so one that is gone before its turn leaves a gap.
    pub are_needed: bool,
}

/// Whether a promotion leaves work for the agent. It cannot call an `archive_library`.
pub fn needs_agent(own: &mut Session) -> io::Result<bool> {
    Ok(own.setting("archive_mode")? != "off" && own.setting("archive_library")?.is_empty())
}

/// `status` is `ready` or `done`.
pub fn status_file(instance: &Instance, name: &str, status: &str) -> PathBuf {
    instance.data("pg_wal/archive_status").join(format!("{name}.{status}"))
}

fn is_ready(instance: &Instance, name: &str) -> bool {
    status_file(instance, name, "ready").exists()
}

pub fn is_history(name: &str) -> bool {
    name.ends_with(".history")
}

/// Whether this is a segment, partial segment, backup label or history file of an earlier timeline.
pub fn is_inherited(name: &str, timeline: u32) -> bool {
    let (digits, rest) = name.split_once('.').unwrap_or((name, ""));
    let is_of_segment = ["", "partial"].contains(&rest) || rest.ends_with(".backup");
    let is_archivable = digits.len() == 24 && is_of_segment || digits.len() == 8 && rest == "history";
    let own = digits.get(..8).and_then(|it| u32::from_str_radix(it, 16).ok());
    is_archivable && own.is_some_and(|it| it < timeline)
}

/// The files that wait for the archiver, in its order.
pub fn waiting(instance: &Instance) -> io::Result<Vec<String>> {
    let all = names_in(&instance.data("pg_wal/archive_status"))?;
    let mut names = Vec::from_iter(all.iter().filter_map(|it| it.strip_suffix(".ready")).map(str::to_owned));
    names.sort_by(|one, other| (!is_history(one), one).cmp(&(!is_history(other), other)));
    Ok(names)
}

/// The inherited files that wait for the archiver. The one on which it is stuck comes last, so that it stays out of the agent's way.
pub fn waiting_inherited(instance: &Instance, timeline: u32) -> io::Result<Vec<String>> {
    Ok(waiting(instance)?.into_iter().rev().filter(|it| is_inherited(it, timeline)).collect())
}

fn mark_done(instance: &Instance, name: &str) -> io::Result<()> {
    let done = status_file(instance, name, "done");
    if instance.data("pg_wal").join(name).exists() {
        fs::File::create(&done).map_err(notes::named(&done))?;
    }
    notes::remove(&status_file(instance, name, "ready")).map(drop)
}

/// Lets the archiver get to the history file of its own timeline. [`unarchived`] lists the earlier ones that are in doubt, and the
/// server never deletes them.
pub fn withdraw_histories(instance: &Instance, timeline: u32) -> io::Result<()> {
    let waiting = waiting_inherited(instance, timeline)?;
    waiting.iter().filter(|it| is_history(it)).try_for_each(|it| mark_done(instance, it))
}

/// Marks the inherited files without a status as done, except those that are still to be offered. Each of the others is known to be
/// archived, or is not a part of this server's history.
pub fn mark_the_rest(instance: &Instance, timeline: u32, unarchived: &Unarchived) -> io::Result<()> {
    let has_status = |name: &str| ["ready", "done"].iter().any(|it| status_file(instance, name, it).exists());
    let all = names_in(&instance.data("pg_wal"))?;
    all.iter()
        .filter(|it| is_inherited(it, timeline) && !has_status(it) && !unarchived.files.contains(it))
        .try_for_each(|it| mark_done(instance, it))
}

/// Hands these segments to the archiver, so that no checkpoint deletes them while the archive does not work.
pub fn hold(instance: &Instance, unarchived: &Unarchived) -> io::Result<()> {
    for name in unarchived.files.iter().filter(|it| !is_history(it)) {
        let ready = status_file(instance, name, "ready");
        fs::File::create(&ready).map_err(notes::named(&ready))?;
        notes::remove(&status_file(instance, name, "done"))?;
    }
    Ok(())
}

/// Notes on which file of its own timeline the primary's archiver fails. The note outlasts a promotion.
pub fn note_failure(instance: &Instance, primary: &mut Session, timeline: u32) -> io::Result<()> {
    let [failed] = primary.row(
        "SELECT CASE WHEN last_failed_time > coalesce(last_archived_time, '-infinity') THEN last_failed_wal END FROM pg_stat_archiver",
    )?;
    let failed = Some(failed).filter(|it| !it.is_empty() && !is_inherited(it, timeline));
    match (failed, instance.volatile.get(Volatile::ArchiverFailure)) {
        (Some(name), noted) if noted.as_ref() != Some(&name) => {
            instance.volatile.set(Volatile::ArchiverFailure, &name)
        }
        (None, Some(noted)) if !is_inherited(&noted, timeline) => {
            instance.volatile.clear(Volatile::ArchiverFailure)
        }
        _ => Ok(()),
    }
}

/// Notes how far a primary without a backlog has archived.
pub fn note_progress(instance: &Instance, primary: &mut Session) -> io::Result<()> {
    let [last] = primary.row("SELECT last_archived_wal FROM pg_stat_archiver")?;
    if let Some(name) = progress(&instance.durable.get(Durable::Archived).unwrap_or_default(), &last) {
        // an older note only costs duplicates
        let _ = instance.durable.set(Durable::Archived, name);
    }
    Ok(())
}

/// The segment to note when `last` has been archived. The label of a base backup follows the backup's first segment, which may be old.
fn progress<'a>(noted: &str, last: &'a str) -> Option<&'a str> {
    let segment = last.get(..24)?;
    (last == segment && segment != noted || last.ends_with(".backup") && segment > noted).then_some(segment)
}

/// The archive works if it has taken the new timeline's history file.
pub fn is_working(instance: &Instance, timeline: u32) -> bool {
    status_file(instance, &history_name(timeline), "done").exists()
}

/// The timelines and segments before `history` that may not be archived, and whether the first segment is known to be the right one.
fn backlog(
    history: &History,
    archived: Option<(u32, u64)>,
    oldest: u64,
    size: u64,
) -> (Range<u32>, Range<u64>, bool) {
    let known = archived.and_then(|(timeline, number)| {
        if timeline == history.timeline {
            // it was noted when the backlog had been dealt with
            return Some((timeline, history.begin() / size));
        }
        // the old primary may have archived WAL beyond the fork
        let fork = history.ends.iter().find(|it| it.timeline == timeline)?.lsn / size;
        Some((timeline + 1, fork.min(number + 1)))
    });
    let (timeline, first) = known.unwrap_or((2, oldest));
    (timeline..history.timeline, first..history.begin() / size, known.is_some())
}

/// The last segment of this timeline that its primary has archived, if that member answers and has not crashed since. A member's own
/// note can be older, as when it was catching up. That the note is on this timeline shows that the earlier ones were dealt with.
fn archived_by_others(instance: &Instance, timeline: u32, size: u64) -> Option<(u32, u64)> {
    let ask = |name: String| {
        let statement =
            "SELECT last_archived_wal FROM pg_stat_archiver WHERE current_setting('archive_mode') = 'on'";
        let mut server = instance.connect(&name, Access::Plain, seconds(2)).ok()?;
        let is_ours = server.status().ok()?.is_ours;
        parse_segment(server.session.column(statement).ok()?.first()?, size)
            .filter(|it| is_ours && it.0 == timeline)
    };
    instance.database.names().into_iter().filter(|it| *it != instance.name).find_map(ask)
}

fn note_gap(instance: &Instance, first: &str, last: &str) -> io::Result<()> {
    let files = if first == last { first.to_owned() } else { format!("{first} to {last}") };
    let text = format!("the WAL {files} is not known to be archived, and this copy no longer has it");
    instance.volatile.set(Volatile::ArchiveGap, &text)
}

/// Reports a refused file on which its own primary had failed. The archive has something else under that name, such as half a copy.
pub fn note_damage(instance: &Instance, refused: &[String]) -> io::Result<()> {
    let Some(name) = instance.volatile.get(Volatile::ArchiverFailure).filter(|it| refused.contains(it))
    else {
        return Ok(());
    };
    let text = format!(
        "the archive's copy of {name} may be damaged, since this primary and the last could not archive it"
    );
    instance.volatile.set(Volatile::ArchiveGap, &text)
}

/// The files that earlier primaries may have left, without those that wait for the archiver.
pub fn unarchived(instance: &Instance, timeline: u32) -> io::Result<Unarchived> {
    let (history, size) = (instance.history(timeline)?, instance.control()?.segment_size);
    let present = names_in(&instance.data("pg_wal"))?;
    let oldest =
        present.iter().filter_map(|it| parse_segment(it, size)).map(|it| it.1).min().unwrap_or(u64::MAX);
    let mut archived = instance.durable.get(Durable::Archived).and_then(|it| parse_segment(&it, size));
    if let Some((noted, _)) = archived.filter(|it| it.0 < timeline && it.1 + 1 < oldest) {
        archived = archived.max(archived_by_others(instance, noted, size));
    }
    let (timelines, segments, is_known) = backlog(&history, archived, oldest, size);
    let name = |number: u64| segment_name(history.timeline_until((number + 1) * size), number, size);
    let (present, gone): (Vec<_>, Vec<_>) = (segments.start.max(oldest)..segments.end)
        .map(name)
        .partition(|it| instance.data("pg_wal").join(it).exists());
    let mut missing = (segments.start..oldest.min(segments.end)).map(name).chain(gone);
    if let Some(first) = missing.next().filter(|_| is_known) {
        note_gap(instance, &first, missing.next_back().as_ref().unwrap_or(&first))?;
    }
    let histories = timelines.map(history_name).filter(|it| instance.data("pg_wal").join(it).exists());
    let files = histories.chain(present).filter(|it| !is_ready(instance, it)).collect();
    Ok(Unarchived { files, are_needed: is_known })
}

fn expand(command: &str, name: &str, path: &str) -> String {
    let parts = command.split("%%").map(|it| it.replace("%f", name).replace("%p", path));
    Vec::from_iter(parts).join("%")
}

/// `archive_command` for one file, as the archiver runs it. It outlives the job, whose end must not leave half a file in the archive.
pub fn shell(instance: &Instance, command: &str, name: &str, path: &str) -> Command {
    let (mut shell, datadir) = (process::as_owner("sh"), &instance.layout().datadir);
    process::in_new_session(&mut shell).envs(instance.environment()).env("PGDATA", datadir);
    shell.args(["-c", &expand(command, name, path)]).current_dir(datadir);
    shell
}

/// Runs the command as the archiver does, and then marks each file as done. Gives the files for which the command has failed.
pub fn offer(instance: &Instance, command: &str, unarchived: Unarchived) -> io::Result<Vec<String>> {
    let mut refused = Vec::new();
    for name in unarchived.files {
        let mut shell = shell(instance, command, &name, &format!("pg_wal/{name}"));
        let exists = || instance.data("pg_wal").join(&name).exists();
        match exists().then(|| process::text(&mut shell, seconds(600))) {
            Some(Ok(_)) => instance.log(format!("archived {name} for an earlier primary")),
            Some(Err(error)) if exists() => {
                instance
                    .log(format!("did not archive {name}, which an earlier primary may have done: {error}"));
                refused.push(name.clone());
            }
            _ if unarchived.are_needed && !instance.volatile.has(Volatile::ArchiveGap) => {
                note_gap(instance, &name, &name)?
            }
            _ => instance.log(format!("{name} is gone, which an earlier primary may have archived")),
        }
        mark_done(instance, &name)?;
    }
    Ok(refused)
}

/// For a promoted server that leaves the cluster, and so has no job. Gives what the administrator has to know.
pub fn finish(instance: &Instance, timeline: u32) -> io::Result<Vec<String>> {
    let command = instance.configured("archive_command")?;
    withdraw_histories(instance, timeline)?;
    let has_worked = || Ok(is_working(instance, timeline).then_some(()));
    let works = !command.is_empty() && process::wait_for(seconds(30), has_worked)?.is_some();
    let mut unarchived = unarchived(instance, timeline)?;
    mark_the_rest(instance, timeline, &unarchived)?;
    let mut said = Vec::new();
    if works {
        unarchived.files.extend(waiting_inherited(instance, timeline)?);
        offer(instance, &command, unarchived)?;
    } else {
        hold(instance, &unarchived)?;
        said.push(
            "its WAL archive does not work. If archive_command later refuses a file that the archive has, rename that file's .ready \
             in pg_wal/archive_status to .done"
                .to_owned(),
        );
    }
    said.extend(
        instance
            .volatile
            .get(Volatile::ArchiveGap)
            .map(|it| it + ": unless the archive has it intact, take a new base backup"),
    );
    Ok(said)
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
        assert_eq!(of(Some((5, 12))), (5..5, 9..9, true));
    }

    #[test]
    fn a_backup_label_counts_as_progress_only_forward() {
        let [older, newer] = [3, 4].map(|number| segment_name(2, number, 16 << 20));
        let label = format!("{older}.00000028.backup");
        assert_eq!([progress("", &label), progress(&newer, &label)], [Some(&*older), None]);
        assert_eq!([progress(&older, &newer), progress(&newer, &newer)], [Some(&*newer), None]);
        assert_eq!([progress("", "00000002.history"), progress("", &format!("{newer}.partial"))], [None; 2]);
    }

    #[test]
    fn each_kind_of_file_of_an_earlier_timeline_is_inherited() {
        let segment = "0000000A0000000100000007";
        let kinds = ["", ".partial", ".00000028.backup"].map(|suffix| format!("{segment}{suffix}"));
        for name in kinds.into_iter().chain([history_name(10)]) {
            assert!(is_inherited(&name, 11) && !is_inherited(&name, 10), "{name}");
        }
        for other in ["archive_status", "xlogtemp.42", "00000001.history.tmp", "0000000ü.history", ""] {
            assert!(!is_inherited(other, 11), "{other}");
        }
    }

    #[test]
    fn placeholders_are_those_of_postgresql() {
        assert_eq!(expand("cp %p /a/%f; date +%%p %x", "F", "pg_wal/F"), "cp pg_wal/F /a/F; date +%p %x");
    }
}
