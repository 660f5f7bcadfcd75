//! Finds out whether PostgreSQL's archiver is stuck.

use std::fs;
use std::io;
use std::time::Duration;

use postgresql_types::StuckArchiver;

use crate::archive;
use crate::instance::Instance;
use crate::process::seconds;
use crate::psql::Session;

/// A file may wait this long after a failure, which the archiver repeats at once. The same holds for a history file, which is tiny.
const SHORT_WAIT: Duration = seconds(10);

/// Any other file may wait this long, because the archiver pauses for a minute after a failure.
const LONG_WAIT: Duration = seconds(120);

/// The statistics outlast a restart.
const STATE: &str = "SELECT current_setting('archive_mode'),
    current_setting('archive_library') = '' AND current_setting('archive_command') <> '',
    archived_count,
    CASE WHEN last_failed_time > progress THEN last_failed_wal END,
    greatest(0, extract(epoch FROM clock_timestamp() - progress))::bigint
    FROM pg_stat_archiver, greatest(last_archived_time, pg_postmaster_start_time()) progress";

pub struct Archiver {
    /// The server archives with `archive_command`, which the agent can run too.
    pub has_command: bool,
    /// How many files it has archived.
    pub count: u64,
    /// The waiting file on which its last attempt has failed.
    pub failed_file: Option<String>,
    pub stuck: Option<StuckArchiver>,
}

impl Archiver {
    /// `None` if this server runs no archiver.
    pub fn read(instance: &Instance, own: &mut Session, is_primary: bool) -> io::Result<Option<Archiver>> {
        let [mode, has_command, count, last_failed, idle] = own.row(STATE)?;
        let is_always = mode == "always";
        if !(is_always || mode == "on" && is_primary) {
            return Ok(None);
        }
        let idle = seconds(idle.parse().map_err(io::Error::other)?);
        let waiting = archive::waiting(instance)?;
        let failed_file = waiting.contains(&last_failed).then_some(last_failed);
        let has_failed = failed_file.is_some();
        let is_stuck = |file: &&String| {
            let since =
                fs::metadata(archive::status_file(instance, file, "ready")).and_then(|it| it.modified());
            let age = since.ok().and_then(|it| it.elapsed().ok()).unwrap_or_default();
            is_overdue(file, has_failed, age, idle)
        };
        let stuck = failed_file.as_ref().or(waiting.first()).filter(is_stuck);
        Ok(Some(Archiver {
            has_command: has_command == "t",
            count: count.parse().map_err(io::Error::other)?,
            stuck: stuck.map(|file| StuckArchiver { file: file.clone(), has_failed, is_always }),
            failed_file,
        }))
    }
}

/// `age`: how long the archiver's next file has waited. `idle`: the time since its last success.
fn is_overdue(file: &str, has_failed: bool, age: Duration, idle: Duration) -> bool {
    age.min(idle) >= if has_failed || archive::is_history(file) { SHORT_WAIT } else { LONG_WAIT }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_archiver_with_work_and_without_progress_is_stuck() {
        let is_stuck = |has_failed, age, idle| {
            is_overdue("000000020000000000000007", has_failed, seconds(age), seconds(idle))
        };
        assert!(is_stuck(true, 10, 10) && !is_stuck(true, 2, 9000));
        assert!(is_stuck(false, 120, 120), "its command hangs");
        assert!(!is_stuck(false, 9000, 5), "it works off a backlog");
        assert!(!is_stuck(false, 70, 9000));
        assert!(is_overdue("00000002.history", false, seconds(10), seconds(10)));
    }
}
