//! Standbys mirror the primary's `ALTER SYSTEM`, so that a failover changes no setting.
//!
//! A wrong value must not reach all members. So a standby takes only what the primary's server has accepted, and each member
//! remembers the settings with which it would start, to fall back on them.

mod file;

use std::collections::BTreeSet;
use std::io;

use postgresql_types::{Flaw, FlawKind};

use crate::instance::Instance;
use crate::notes::{Durable, Volatile};
use crate::process::{self, seconds};
use crate::psql::Session;
use crate::query::{Access, ROLE, Server};
use crate::{config_test, server};
pub use file::NAME;
use file::{Settings, own_changes};

/// The switch is a setting of the role, so that all members have it at once, also those that are away or are copied anew.
const IS_ON: &str = "SELECT EXISTS (SELECT FROM pg_roles WHERE rolname = current_user AND rolconfig @> '{systole.mirror_settings=on}')";

/// The settings of the file that the server does not run with, and would not after a reload. A library for sessions counts only when
/// this session has it, so it has to be a fresh one.
const UNPROVEN: &str = "WITH file AS (SELECT DISTINCT ON (lower(name)) lower(name) AS name, setting, applied
        FROM pg_show_all_file_settings() WHERE sourcefile LIKE '%/postgresql.auto.conf' ORDER BY lower(name), seqno DESC)
    SELECT name FROM file WHERE NOT applied
        OR name IN ('session_preload_libraries', 'local_preload_libraries') AND setting <> current_setting(name, true)
    UNION SELECT lower(name) FROM pg_settings WHERE context = 'postmaster' AND sourcefile LIKE '%/postgresql.auto.conf'
        AND lower(name) NOT IN (SELECT name FROM file WHERE name IS NOT NULL)";

pub fn turn(superuser: &mut Session, is_on: bool) -> io::Result<()> {
    superuser
        .run(&format!("ALTER ROLE {ROLE} SET systole.mirror_settings = {}", if is_on { "on" } else { "off" }))
}

/// Whether the database mirrors, and the server's settings.
fn fetch(session: &mut Session) -> io::Result<(bool, Settings)> {
    let [is_on, digits] = session
        .row(&format!("SELECT ({IS_ON}), encode(pg_read_binary_file('{NAME}', 0, 1 << 20, true), 'hex')"))?;
    Ok((is_on == "t", Settings::parse(&hex::decode(digits).map_err(io::Error::other)?)))
}

/// `None` if the file no longer has these settings.
fn unproven(fresh: &mut Session, settings: &Settings) -> io::Result<Option<BTreeSet<String>>> {
    let names = BTreeSet::from_iter(fresh.column(UNPROVEN)?);
    Ok((fetch(fresh)?.1 == *settings).then_some(names))
}

fn listed(kind: FlawKind, names: &BTreeSet<String>) -> Option<Flaw> {
    (!names.is_empty()).then(|| Flaw::new(kind, Vec::from_iter(names.iter().map(String::as_str)).join(", ")))
}

fn note(instance: &Instance, note: Durable) -> io::Result<Option<Settings>> {
    instance.durable.has(note).then(|| Settings::read(&instance.durable.path(note))).transpose()
}

/// Changes the file, and logs the old values: a member that is promoted after an absence brings its own back.
fn change(instance: &Instance, old: &Settings, new: &Settings, why: &str) -> io::Result<()> {
    new.write(&instance.data(NAME))?;
    for name in old.differences(new) {
        let [old, new] = [old, new].map(|it| it.get(&name).map_or("not set", String::as_str));
        instance.log(format!("{name} in {NAME} is now {new}, and was {old}: {why}"));
    }
    Ok(())
}

/// Remembers the values in `tried` that `kept` lacks, so that they are not mirrored again.
fn reject(instance: &Instance, tried: &Settings, kept: &Settings) -> io::Result<()> {
    let path = instance.volatile.path(Volatile::Rejected);
    let mut rejected = Settings::read(&path)?;
    tried.differences(kept).iter().for_each(|name| rejected.take(name, tried));
    rejected.write(&path)
}

/// On a standby that streams from `primary`. While nothing differs, it costs one small query.
pub fn follow(instance: &Instance, primary: &mut Server) -> io::Result<()> {
    let ((is_on, theirs), own) = (fetch(&mut primary.session)?, Settings::read(&instance.data(NAME))?);
    let differing = own.differences(&theirs);
    if !is_on {
        return instance
            .set_flaws(Volatile::MirrorFlaws, listed(FlawKind::Unmirrored, &differing).as_slice());
    }
    let mut agreed = note(instance, Durable::Mirrored)?.unwrap_or_else(|| own.clone());
    let (local, refused) =
        (own_changes(&own, &agreed, &theirs), Settings::read(&instance.volatile.path(Volatile::Rejected))?);
    let is_refused = |name: &&String| theirs.get(name).is_some() && theirs.get(name) == refused.get(name);
    let rejected = BTreeSet::from_iter(differing.iter().filter(is_refused).cloned());
    let mut due = &(&differing - &local) - &rejected;
    // the kept session can tell which wait for a restart, so those cost no login
    if !due.is_empty() {
        due = unproven(&mut primary.session, &theirs)?.map(|it| &due - &it).unwrap_or_default();
    }
    let has_errors = instance.flaws(Volatile::OwnFlaws).iter().any(|it| it.kind == FlawKind::Files);
    if !due.is_empty() && !has_errors && instance.is_managed() {
        apply(instance, &primary.name, &own, &theirs, &due)?;
    }
    let open = Settings::read(&instance.data(NAME))?.differences(&theirs);
    (&agreed.differences(&theirs) - &open).iter().for_each(|name| agreed.take(name, &theirs));
    agreed.write(&instance.durable.path(Durable::Mirrored))?;
    let flaws = [listed(FlawKind::Local, &(&local - &rejected)), listed(FlawKind::Rejected, &rejected)];
    instance.set_flaws(Volatile::MirrorFlaws, &Vec::from_iter(flaws.into_iter().flatten()))
}

fn apply(
    instance: &Instance,
    primary: &str,
    own: &Settings,
    theirs: &Settings,
    due: &BTreeSet<String>,
) -> io::Result<()> {
    // Votes write the file too, so there must be a primary now. This also shows that its settings still allow a login.
    let mut fresh = instance.connect(primary, Access::Plain, seconds(2))?;
    let Some(held) = unproven(&mut fresh.session, theirs)? else { return Ok(()) };
    let mut new = own.clone();
    (due - &held).iter().for_each(|name| new.take(name, theirs));
    if new == *own || !fresh.status()?.leads() {
        return Ok(());
    }
    change(instance, own, &new, &format!("as on {primary}"))?;
    let added = new.0.iter().filter(|it| own.get(it.0) != Some(it.1));
    let added = added.map(|(name, value)| (name.clone(), value.trim_matches('\'').to_owned())).collect();
    match config_test::parse_settings(instance)?
        .err()
        .or_else(|| config_test::missing_library(instance, &added))
    {
        Some(error) => reject(instance, &new, own).and_then(|()| change(instance, &new, own, &error)),
        None => {
            server::postmaster(&instance.layout().datadir)
                .inspect(|it| process::signal(it.process.pid, libc::SIGHUP));
            Ok(())
        }
    }
}

/// On any member whose files load, with a fresh session. Updates the settings to fall back on, and names those that a primary holds back.
pub fn remember(instance: &Instance, fresh: &mut Session, is_primary: bool) -> io::Result<Option<Flaw>> {
    let (is_on, own) = fetch(fresh)?;
    if !is_on {
        // a standby may not have replayed the switch yet, but then it has agreed on nothing that it could lose
        return [Durable::Mirrored, Durable::Startable]
            .into_iter()
            .try_for_each(|it| instance.durable.clear(it))
            .map(|()| None);
    }
    if is_primary && !instance.durable.has(Durable::Mirrored) {
        own.write(&instance.durable.path(Durable::Mirrored))?;
    }
    let stored = note(instance, Durable::Startable)?;
    let mut startable = stored.clone().unwrap_or_default();
    let changed = own.differences(&startable);
    let held = if changed.is_empty() { Some(BTreeSet::new()) } else { unproven(fresh, &own)? };
    let Some(held) = held else { return Ok(None) };
    // a reload survives a bad certificate, and a start does not
    let is_proven = |name: &&String| !held.contains(*name) && (stored.is_none() || !name.starts_with("ssl"));
    changed.iter().filter(is_proven).for_each(|name| startable.take(name, &own));
    startable.write(&instance.durable.path(Durable::Startable))?;
    Ok(listed(FlawKind::Pending, &(&held & &changed)).filter(|_| is_primary))
}

/// Starts the server. If that fails, it tries the last settings that were known to work, and keeps them if they help.
pub fn start_or_fall_back(instance: &Instance, start: impl Fn() -> io::Result<()>) -> io::Result<()> {
    let known = note(instance, Durable::Startable).ok().flatten().filter(|_| instance.data(NAME).exists());
    let Some((startable, own)) = known.zip(Settings::read(&instance.data(NAME)).ok()) else { return start() };
    match start() {
        Ok(()) => {
            // a full disk is no reason to fail
            let _ = own.write(&instance.durable.path(Durable::Startable));
            Ok(())
        }
        Err(error) if own == startable => Err(error),
        Err(error) => {
            change(instance, &own, &startable, &error.to_string())?;
            match start() {
                Ok(()) => reject(instance, &own, &startable),
                Err(_) => {
                    change(instance, &startable, &own, "the earlier value has not helped").and(Err(error))
                }
            }
        }
    }
}
