//! Ends the sessions of a standby that block its replay during a change of the primary.
//!
//! A standby votes when it has replayed all its WAL, and only then can it follow another server. PostgreSQL would let a conflicting
//! query delay that for `max_standby_streaming_delay`, which may be for ever. At all other times that setting applies as usual.
//!
//! The agent's role may not end sessions, and the candidate runs on another host. So each member signals its own server's processes.

use std::fs;
use std::io;
use std::thread;
use std::time::{Duration, Instant};

use crate::instance::Instance;
use crate::process::{self, seconds};
use crate::query::{Access, Server};
use crate::server::{self, Process};

const PAUSE: Duration = Duration::from_millis(100);

/// How long a standby is watched after it has been detached or given another source. Its old WAL receiver has ended by then.
const AFTER_CHANGE: Duration = seconds(15);

/// Whether the server is a standby that receives no WAL and has some left to replay, and what its replay waits for.
const REPLAY: &str = "SELECT
    coalesce(bool_or(wait_event IS DISTINCT FROM 'RecoveryRetrieveRetryInterval'), false)
        AND (current_setting('primary_conninfo') = '' OR NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_type = 'walreceiver')),
    max(CASE WHEN wait_event_type = 'Lock' THEN 'lock'
        WHEN wait_event_type = 'BufferPin' OR wait_event LIKE 'RecoveryConflict%' THEN 'snapshot' END)
    FROM pg_stat_activity WHERE backend_type = 'startup'";

const HAS_LOCK: &str = "pid IN (SELECT held.pid FROM pg_locks held JOIN pg_locks wanted USING (database, relation)
    WHERE held.granted AND NOT wanted.granted AND wanted.pid IN (SELECT pid FROM pg_stat_activity WHERE backend_type = 'startup'))";

/// The server does not show which snapshot or pinned buffer is in the way. Short queries end by themselves.
const HAS_SNAPSHOT: &str = "backend_xmin IS NOT NULL AND xact_start < clock_timestamp() - interval '0.5 s'";

/// For the job. A vote empties `primary_conninfo` with `ALTER SYSTEM`, so the server is asked only after that file has changed.
pub fn watch(instance: &Instance) {
    let instance = instance.clone();
    thread::spawn(move || {
        let mut source = source_line(&instance).filter(|it| !it.ends_with("= ''"));
        let (mut own, mut changed) = (None, None);
        loop {
            let now = source_line(&instance);
            if now != source {
                (source, changed) = (now, Some(Instant::now()));
            }
            if changed.is_none_or(|it| it.elapsed() > AFTER_CHANGE) {
                own = None;
            } else if look(&instance, &mut own, false) {
                changed = Some(Instant::now());
            }
            thread::sleep(PAUSE);
        }
    });
}

/// For a candidate, which has no job, and may have to stream from a voter. It lasts until the action ends.
pub fn watch_candidate(instance: &Instance) {
    let instance = instance.clone();
    thread::spawn(move || {
        let mut own = None;
        loop {
            thread::sleep(PAUSE);
            look(&instance, &mut own, true);
        }
    });
}

fn source_line(instance: &Instance) -> Option<String> {
    let file = fs::read(instance.data("postgresql.auto.conf")).ok()?;
    String::from_utf8_lossy(&file).lines().rfind(|it| it.starts_with("primary_conninfo")).map(str::to_owned)
}

/// Gives whether the standby is still replaying without a source.
fn look(instance: &Instance, own: &mut Option<Server>, is_candidate: bool) -> bool {
    if server::postmaster(&instance.layout().datadir).is_none_or(|it| it.status != "ready") {
        return false;
    }
    let server = own.take().map_or_else(|| instance.connect(&instance.name, Access::Plain, seconds(10)), Ok);
    let outcome = server.and_then(|mut it| Ok((end_blockers(instance, &mut it, is_candidate)?, it)));
    let Ok((is_replaying, server)) = outcome else {
        // each refused login is a line in the server's log
        thread::sleep(seconds(1));
        return false;
    };
    *own = Some(server);
    is_replaying
}

fn end_blockers(instance: &Instance, own: &mut Server, is_candidate: bool) -> io::Result<bool> {
    let [is_replaying, conflict] = own.session.row(REPLAY)?;
    let is_replaying = is_replaying == "t";
    if conflict.is_empty() || !is_replaying && !is_candidate {
        return Ok(is_replaying);
    }
    let rows = own.session.rows(&format!(
        "SELECT pid, regexp_replace(format('user %s, database %s, application %L', usename, datname, application_name), '[[:cntrl:]]', ' ', 'g')
         FROM pg_stat_activity WHERE backend_type = 'client backend' AND usename <> current_user AND {}",
        if conflict == "lock" { HAS_LOCK } else { HAS_SNAPSHOT }
    ))?;
    let postmaster = server::postmaster(&instance.layout().datadir).map(|it| it.process.pid);
    for row in rows {
        let [pid, who] = &row[..] else { continue };
        // the agent could signal any process, so the server's answer is not enough
        if let Some(backend) =
            pid.parse().ok().and_then(Process::read).filter(|it| Some(it.parent) == postmaster)
        {
            instance.log(format!(
                "ending the session {pid} ({who}), whose {conflict} holds up the change of the primary"
            ));
            process::signal(backend.pid, libc::SIGTERM);
        }
    }
    Ok(is_replaying)
}
