//! What the job finds out about the site's other consumers of the WAL: slots, outside standbys and the archive.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::time::{Duration, Instant};

use postgresql_types::{Notice, Notices};

use crate::instance::Instance;
use crate::leftover::Leftover;
use crate::notes::Volatile;
use crate::process::seconds;
use crate::psql::Session;
use crate::query::{ROLE, Server, Status};
use crate::stray;

/// A consumer gets this long to reconnect, before it is reported.
const GRACE: Duration = seconds(15);

/// How long a replication client is expected back after a promotion. It may have been switched off on purpose.
const EXPECTED: Duration = seconds(3600);

/// The agent's own slots reserve no WAL, or are temporary.
const SLOTS: &str =
    "SELECT slot_name FROM pg_replication_slots WHERE restart_lsn IS NOT NULL AND NOT temporary";

/// The replication clients that are not members, without backups. Each row has the name, the state, and whether it is physical.
fn clients() -> String {
    format!(
        "SELECT regexp_replace(sender.application_name || ' at ' || coalesce(host(sender.client_addr), 'this host'), '[[:cntrl:]]', ' ', 'g'),
            sender.state, datid IS NULL, sender.replay_lsn IS NOT NULL AND datid IS NULL
         FROM pg_stat_replication sender JOIN pg_stat_activity USING (pid)
         WHERE sender.usename <> '{ROLE}' AND sender.application_name <> 'pg_basebackup'
            AND pid NOT IN (SELECT active_pid FROM pg_replication_slots WHERE temporary AND active) ORDER BY 1"
    )
}

struct Client {
    name: String,
    streams: bool,
    /// A physical one that has not begun to stream, as when it has WAL that this server lacks.
    is_starting: bool,
    is_standby: bool,
}

fn read_clients(primary: &mut Session) -> io::Result<Vec<Client>> {
    let client = |row: Vec<String>| {
        let [name, state, is_physical, is_standby] = row.try_into().ok()?;
        Some(Client {
            name,
            streams: state == "streaming" || state == "catchup",
            is_starting: state == "startup" && is_physical == "t",
            is_standby: is_standby == "t",
        })
    };
    Ok(primary.rows(&clients())?.into_iter().filter_map(client).collect())
}

/// For `systole database add`: the connected standbys that its restart would pause. A standby stops replaying when its primary gets a
/// higher value of one of these settings than its own.
pub fn warnings(original: &mut Session) -> io::Result<Vec<String>> {
    let raised = original.column(
        "SELECT name || ' = ' || wanted FROM pg_settings, LATERAL (SELECT coalesce(
            (SELECT file.setting FROM pg_file_settings file WHERE file.name = pg_settings.name ORDER BY seqno DESC LIMIT 1),
            CASE name WHEN 'max_wal_senders' THEN '20' ELSE boot_val END) wanted) later
         WHERE name IN ('max_connections', 'max_worker_processes', 'max_wal_senders', 'max_prepared_transactions', 'max_locks_per_transaction')
            AND CASE WHEN wanted ~ '^[0-9]{1,9}$' THEN wanted::int > setting::int END ORDER BY name",
    )?;
    let warning = |it: Client| {
        format!(
            "the standby {} pauses its replay after the restart, unless it has at least {}: set that there, and restart it first",
            it.name,
            raised.join(" and ")
        )
    };
    Ok(read_clients(original)?
        .into_iter()
        .filter(|it| it.is_standby && !raised.is_empty())
        .map(warning)
        .collect())
}

#[derive(Default)]
pub struct Consumers {
    pub notices: Notices,
    /// Since when each doubtful one has been seen without a break.
    since: BTreeMap<Notice, Instant>,
    leftover: Leftover,
}

impl Consumers {
    pub fn on_primary(&mut self, instance: &Instance, own: &mut Server, status: &Status) -> io::Result<()> {
        let Some(timeline) = status.timeline else { return Ok(()) };
        let mut all =
            Vec::from_iter(own.session.column(&format!("{SLOTS} ORDER BY 1"))?.into_iter().map(Notice::Slot));
        let clients = read_clients(&mut own.session)?;
        let starting =
            BTreeSet::from_iter(clients.iter().filter(|it| it.is_starting).map(|it| it.name.clone()));
        let absent =
            absent_clients(instance, timeline, &clients)?.into_iter().filter(|it| !starting.contains(it));
        let doubtful = absent.map(Notice::Absent).chain(starting.iter().cloned().map(Notice::Stuck));
        all.extend(self.lasting(doubtful.collect()));
        stray::share(instance, own, &status.marks, timeline)?;
        if status.marks.promise() > timeline && own.session.setting("archive_mode")? != "off" {
            all.push(Notice::Timeline(status.marks.promise().to_string()));
        }
        self.finish(instance, own, all)
    }

    /// For a standby that streams. `status` is the primary's.
    pub fn on_standby(
        &mut self,
        instance: &Instance,
        own: &mut Server,
        primary: &mut Server,
        status: &Status,
    ) -> io::Result<()> {
        let Some(timeline) = status.timeline else { return Ok(()) };
        let idle = own.session.column(&format!("{SLOTS} AND NOT active ORDER BY 1"))?;
        let all = self.lasting(idle.into_iter().map(Notice::Slot).collect());
        note_clients(instance, timeline, &streaming(&read_clients(&mut primary.session)?))?;
        stray::share(instance, own, &status.marks, timeline)?;
        stray::share(instance, primary, &status.marks, timeline)?;
        self.finish(instance, primary, all)
    }

    fn finish(&mut self, instance: &Instance, primary: &mut Server, mut all: Vec<Notice>) -> io::Result<()> {
        let kept = self.leftover.pass(instance, primary)?;
        all.extend(kept.map(|it| Notice::Unarchived(it.to_string_lossy().into_owned())));
        self.notices = Notices::of(all);
        Ok(())
    }

    fn lasting(&mut self, all: Vec<Notice>) -> Vec<Notice> {
        self.since.retain(|notice, _| all.contains(notice));
        all.into_iter()
            .filter(|it| self.since.entry(it.clone()).or_insert_with(Instant::now).elapsed() > GRACE)
            .collect()
    }
}

/// A client on the primary's own host cannot be expected on another one.
fn streaming(clients: &[Client]) -> Vec<String> {
    clients
        .iter()
        .filter(|it| it.streams && !it.name.ends_with(" at this host"))
        .map(|it| it.name.clone())
        .collect()
}

fn note_clients(instance: &Instance, timeline: u32, names: &[String]) -> io::Result<()> {
    let text = format!("{timeline}{}", String::from_iter(names.iter().map(|it| format!("\n{it}"))));
    let is_noted = instance.volatile.get(Volatile::Clients).as_ref() == Some(&text)
        && instance.volatile.age(Volatile::Clients).is_some_and(|it| it < seconds(60));
    if is_noted { Ok(()) } else { instance.volatile.set(Volatile::Clients, &text) }
}

/// The clients of an earlier primary that have not streamed from this one.
fn absent_clients(instance: &Instance, timeline: u32, clients: &[Client]) -> io::Result<Vec<String>> {
    let (note, present) = (instance.volatile.get(Volatile::Clients).unwrap_or_default(), streaming(clients));
    let mut lines = note.lines();
    let is_recent = instance.volatile.age(Volatile::Clients).is_some_and(|it| it < EXPECTED);
    let earlier = lines.next().and_then(|it| it.parse().ok()).filter(|it| *it < timeline && is_recent);
    let (returned, absent): (Vec<_>, Vec<_>) = lines.map(str::to_owned).partition(|it| present.contains(it));
    match earlier.filter(|_| !absent.is_empty()) {
        Some(_) if returned.is_empty() => Ok(absent),
        Some(earlier) => note_clients(instance, earlier, &absent).map(|()| absent),
        None => note_clients(instance, timeline, &present).map(|()| Vec::new()),
    }
}
