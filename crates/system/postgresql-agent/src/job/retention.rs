//! How much WAL the server keeps for members that are away.
//!
//! Every member raises `wal_keep_size` as far as its disk allows, because a candidate may fetch WAL from any voter. The value follows
//! the free space, and returns to the site's own when all members have been level for a while. A thread does this without a session, so
//! it goes on while the job waits or is locked out.

use std::fs;
use std::io;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::sync::{Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crate::instance::Instance;
use crate::notes::{self, Durable};
use crate::process::{self, seconds};
use crate::psql::quoted;
use crate::query::{Access, Follower};
use crate::{data, server};

/// All members must have been level for this long before the extra WAL is given up.
const CALM: Duration = seconds(600);

/// A longer pause between two observations ends the calm.
const UNSEEN: Duration = seconds(10);

/// A standby that lacks less WAL than this, in bytes, is level.
const LEVEL_LAG: u64 = 64 << 20;

/// How often the site's settings are read, and the shortest time between two extra checkpoints.
const REFRESH: Duration = seconds(30);

/// The agent's `wal_keep_size` if the site has none, in MiB.
const DEFAULT_KEEP: u64 = 1024;

const HEADER: &str = "# Format 1. Written by ocf:systole:postgresql, which varies wal_keep_size.\n";

/// The first and the last of the observations in a row in which all members were level.
static LEVEL: Mutex<Option<(Instant, Instant)>> = Mutex::new(None);

/// Takes note of what the primary, which is at `lsn`, says about its standbys.
pub fn observe(instance: &Instance, lsn: u64, followers: &[Follower]) {
    let is_level = |it: &&Follower| it.is_streaming && lsn.saturating_sub(it.flushed) < LEVEL_LAG;
    let are_level = followers.iter().filter(is_level).count() + 1 == instance.database.members.len();
    let (mut level, now) = (LEVEL.lock().unwrap_or_else(PoisonError::into_inner), Instant::now());
    let since = level.filter(|it| it.1.elapsed() < UNSEEN).map_or(now, |it| it.0);
    *level = are_level.then_some((since, now));
}

fn is_calm() -> bool {
    let level = *LEVEL.lock().unwrap_or_else(PoisonError::into_inner);
    level.is_some_and(|(since, last)| since.elapsed() > CALM && last.elapsed() < UNSEEN)
}

/// The WAL's file system and the site's settings, in MiB.
#[derive(Clone, Copy)]
struct Room {
    free: u64,
    wal: u64,
    max_wal_size: u64,
    site_keep: u64,
}

impl Room {
    /// The server can have `max_wal_size` on top of what it keeps. Both together get half of the space.
    fn limit(self) -> u64 {
        ((self.free + self.wal) / 2).saturating_sub(self.max_wal_size).min(i32::MAX as u64)
    }

    /// `None` leaves the site's value. Each change costs a reload, so `current` stays while it is close below the limit.
    fn keep(self, current: Option<u64>) -> Option<u64> {
        let limit = self.limit();
        let fitting = current.filter(|it| (limit - limit / 3..=limit).contains(it));
        Some(fitting.unwrap_or(limit - limit / 8)).filter(|it| *it > self.site_keep)
    }

    /// Whether the WAL has outgrown its half, and a checkpoint could remove some of it.
    fn is_tight(self, keep: Option<u64>) -> bool {
        self.wal > self.free && self.wal > keep.unwrap_or(self.site_keep)
    }
}

impl Instance {
    /// The line of `server.conf` that comes after the site's configuration.
    pub fn retention_line(&self) -> String {
        format!("include_if_exists {}\n", quoted(&self.durable.path(Durable::Retention).to_string_lossy()))
    }
}

/// Whether `ALTER SYSTEM` overrides the value.
pub fn is_fixed(instance: &Instance) -> bool {
    let text = fs::read(instance.data("postgresql.auto.conf")).unwrap_or_default();
    let sets =
        |line: &str| line.split('=').next().is_some_and(|it| it.trim().eq_ignore_ascii_case("wal_keep_size"));
    String::from_utf8_lossy(&text).lines().any(sets)
}

fn stored(instance: &Instance) -> Option<u64> {
    let text = instance.durable.get(Durable::Retention)?;
    text.strip_prefix(HEADER)?.strip_prefix("wal_keep_size = ")?.strip_suffix("MB\n")?.parse().ok()
}

fn apply(instance: &Instance, keep: Option<u64>) -> io::Result<()> {
    let line = keep.map(|it| format!("wal_keep_size = {it}MB\n")).unwrap_or_default();
    // a full disk must not preserve a high value
    let written = instance
        .durable
        .set(Durable::Retention, &format!("{HEADER}{line}"))
        .or_else(|_| instance.durable.clear(Durable::Retention));
    if let Some(postmaster) = server::postmaster(&instance.layout().datadir) {
        process::signal(postmaster.process.pid, libc::SIGHUP);
    }
    written
}

/// A server that release 0.6.0 has started has a `server.conf` without the line.
fn include(instance: &Instance) -> io::Result<()> {
    // the server would log a missing file at each reload
    if !instance.durable.has(Durable::Retention) {
        let _ = instance.durable.set(Durable::Retention, HEADER);
    }
    // a new member has none before its first start
    if !instance.settings_file().exists() {
        return Ok(());
    }
    let (text, line) = (fs::read_to_string(instance.settings_file())?, instance.retention_line());
    if text.contains(&line) {
        return Ok(());
    }
    instance.durable.set(Durable::Retention, HEADER)?;
    notes::write(&instance.settings_file(), (text + &line).as_bytes(), true)
}

/// The value in MiB that the site's own files give.
fn site_setting(instance: &Instance, name: &str) -> io::Result<u64> {
    let mut command = instance.postgres(&["-C", name]);
    command.arg("-c").arg(format!("config_file={}", instance.layout().config.display()));
    process::text(&mut command, seconds(60))?.trim().parse().map_err(io::Error::other)
}

#[derive(Default)]
struct Regulator {
    /// `max_wal_size` and `wal_keep_size`.
    site: Option<(u64, u64)>,
    site_read: Option<Instant>,
    /// The value has fallen since the last extra checkpoint.
    has_fallen: bool,
    relieved: Option<Instant>,
}

fn is_due(last: &mut Option<Instant>) -> bool {
    let is_due = last.is_none_or(|it| it.elapsed() >= REFRESH);
    if is_due {
        *last = Some(Instant::now());
    }
    is_due
}

impl Regulator {
    fn pass(&mut self, instance: &Instance) -> io::Result<()> {
        if server::postmaster(&instance.layout().datadir).is_none() {
            return Ok(());
        }
        let current = stored(instance);
        if is_calm() {
            return if current.is_some() { apply(instance, None) } else { Ok(()) };
        }
        let room = self.room(instance)?;
        let keep = room.keep(current);
        if keep != current {
            self.has_fallen |= keep < current;
            apply(instance, keep)?;
        }
        if room.is_tight(keep) && is_due(&mut self.relieved) {
            let (instance, has_fallen) = (instance.clone(), std::mem::take(&mut self.has_fallen));
            thread::spawn(move || relieve(&instance, has_fallen));
        }
        Ok(())
    }

    fn room(&mut self, instance: &Instance) -> io::Result<Room> {
        if is_due(&mut self.site_read) {
            let [most, keep] = ["max_wal_size", "wal_keep_size"].map(|it| site_setting(instance, it).ok());
            self.site = most.zip(keep).or(self.site);
        }
        let (max_wal_size, keep) =
            self.site.ok_or_else(|| io::Error::other("its configuration has an error"))?;
        let directory = instance.data("pg_wal");
        // all segments have one size, and there may be many thousands
        let mut segments = fs::read_dir(&directory)?.flatten().filter(|it| it.file_name().len() == 24);
        let size = segments.by_ref().find_map(|it| Some(it.metadata().ok()?.len())).unwrap_or(0);
        Ok(Room {
            free: data::free_space(&directory)? >> 20,
            wal: (size * (1 + segments.count() as u64)) >> 20,
            max_wal_size,
            site_keep: if keep == 0 { DEFAULT_KEEP } else { keep },
        })
    }
}

/// Ends the slots that keep WAL for new copies. Space returns only at a checkpoint.
fn relieve(instance: &Instance, has_fallen: bool) -> io::Result<()> {
    let mut own = instance.connect(&instance.name, Access::Plain, seconds(10))?;
    let ended = own.session.column(
        "SELECT pg_terminate_backend(active_pid, 1000) FROM pg_replication_slots WHERE starts_with(slot_name, 'systole_copy_')",
    )?;
    if !has_fallen && ended.is_empty() {
        return Ok(());
    }
    instance.log("giving up WAL that was kept for other members, because the disk is filling");
    own.checkpoint(seconds(3600))
}

/// Regulates until it is dropped. Nobody would watch the disk after that, so the site's value then applies again.
pub struct Retention(Option<(Sender<()>, JoinHandle<()>)>);

impl Retention {
    pub fn start(instance: &Instance) -> Retention {
        if let Err(error) = include(instance) {
            instance.log(format!("cannot vary wal_keep_size: {error}"));
        }
        let (instance, (sender, ended)) = (instance.clone(), mpsc::channel());
        let thread = thread::spawn(move || {
            let (mut regulator, mut last_error) = (Regulator::default(), None);
            loop {
                let error = regulator.pass(&instance).err().map(|it| it.to_string());
                if let Some(error) = error.as_ref().filter(|_| error != last_error) {
                    instance.log(format!("cannot vary wal_keep_size: {error}"));
                }
                last_error = error;
                if ended.recv_timeout(seconds(1)) != Err(RecvTimeoutError::Timeout) {
                    break;
                }
            }
            if stored(&instance).is_some() {
                let _ = apply(&instance, None);
            }
        });
        Retention(Some((sender, thread)))
    }
}

impl Drop for Retention {
    fn drop(&mut self) {
        if let Some((sender, thread)) = self.0.take() {
            drop(sender);
            let _ = thread.join();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROOM: Room = Room { free: 99_000, wal: 1000, max_wal_size: 2000, site_keep: 1024 };

    #[test]
    fn the_value_is_never_below_the_sites_and_changes_rarely() {
        assert_eq!(ROOM.keep(None), Some(42_000));
        assert_eq!(Room { free: 50_000, wal: 50_000, ..ROOM }.keep(Some(42_000)), Some(42_000));
        assert_eq!(Room { free: 90_000, ..ROOM }.keep(Some(42_000)), Some(42_000));
        assert_eq!(ROOM.keep(Some(5000)), Some(42_000));
        assert_eq!(Room { site_keep: 60_000, ..ROOM }.keep(Some(42_000)), None);
        assert_eq!(Room { free: 0, ..ROOM }.keep(Some(42_000)), None);
    }

    #[test]
    fn kept_wal_gives_way_to_a_load_that_fits_on_the_disk() {
        let (disk, mut keep, mut wal, mut reloads) = (100_000, None, 0, 0);
        for data in (0..95_000).step_by(100) {
            // each step of the load writes as much WAL, and a checkpoint follows
            wal += 100;
            assert!(data + wal < disk, "the disk is full with {data} MiB of data");
            let next = Room { free: disk - data - wal, wal, ..ROOM }.keep(keep);
            reloads += u32::from(next != keep);
            keep = next;
            wal = wal.min(keep.unwrap_or(ROOM.site_keep) + ROOM.max_wal_size);
        }
        assert!(keep.is_none() && reloads < 40, "{keep:?} after {reloads} reloads");
    }
}
