//! Ends a membership: one copy becomes a plain server, and the others are retired.

use std::fs;
use std::io;

use postgresql_rule::Mark;

use super::{access, superuser};
use crate::data::Condition;
use crate::instance::Instance;
use crate::notes::{self, Durable, Volatile, names_in};
use crate::process::{self, seconds, wait_for};
use crate::settings::{SYNCHRONOUS, alter_system};
use crate::storage::{self, swap};
use crate::{archive, job, server, unit};

/// A recovery may have much to replay.
const RECOVERY: std::time::Duration = seconds(1500);

/// The error is that this copy cannot be kept.
pub fn describe(instance: &Instance) -> io::Result<Vec<String>> {
    let datadir = &instance.layout().datadir;
    let storage = instance.storage();
    storage.require_whole()?;
    if names_in(datadir)?.is_empty() || instance.durable.has(Durable::Broken) || swap::is_pending(&storage) {
        return Err(io::Error::other(format!("{} has no usable data", datadir.display())));
    }
    let is_member = instance.membership().is_some();
    if !is_member && instance.data("standby.signal").exists() {
        return Err(io::Error::other(format!(
            "its copy is retired, and would be read-only. To keep it anyway, first delete {}",
            instance.data("standby.signal").display()
        )));
    }
    if !is_member {
        return Ok(vec!["it is not a member, and may have none of this database's data".to_owned()]);
    }
    let written = names_in(&instance.data("pg_wal"))?.into_iter().filter(|it| it.len() == 24);
    let last =
        written.filter_map(|it| fs::metadata(instance.data("pg_wal").join(it)).ok()?.modified().ok()).max();
    let last = last
        .and_then(|it| jiff::Timestamp::try_from(it).ok())
        .map(|it| it.to_zoned_datetime(jiff::tz::TimeZone::system()));
    Ok(Vec::from_iter(
        last.map(|it| format!("its WAL was last written at {}", it.strftime("%Y-%m-%d %H:%M:%S %Z"))),
    ))
}

fn stop(instance: &Instance) -> io::Result<()> {
    job::end(instance)?;
    if instance.is_handed_over() {
        server::stop(&instance.layout().datadir, seconds(300))?;
    }
    instance.volatile.clear(Volatile::Role)
}

fn forget(instance: &Instance) -> io::Result<()> {
    if instance.membership().is_some() {
        instance.durable.clear(Durable::Member)?;
        [Durable::Password, Durable::Original, Durable::Archived, Durable::Retention, Durable::SeenTimeline]
            .into_iter()
            .try_for_each(|it| instance.durable.clear(it))?;
        access::NOTES.into_iter().try_for_each(|it| instance.durable.clear(it))?;
        notes::remove(&instance.settings_file())?;
        // the labels of another id mean nothing to a later database
        let _ = instance.storage().forget();
    }
    instance.volatile.clear(Volatile::Role)?;
    instance.unpublish()
}

/// The unit stays guarded, and the data keeps its `standby.signal`.
pub fn retire(instance: &Instance) -> io::Result<Vec<String>> {
    stop(instance).and_then(|()| forget(instance))?;
    let layout = instance.layout();
    let guard = layout
        .unit
        .as_deref()
        .map(|it| format!(", and {} keeps its unit from starting", unit::guard_file(it).display()));
    let volumes = storage::volumes_of(&layout.datadir).unwrap_or_default();
    let places = [layout.root()].into_iter().chain(volumes).map(|it| it.path.display().to_string());
    let retired = format!(
        "its copy is retired. The data stays in {}{}",
        Vec::from_iter(places).join(", "),
        guard.unwrap_or_default()
    );
    Ok([retired].into_iter().chain(crate::leftover::dissolve(instance)?).collect())
}

pub fn release(instance: &Instance, keeps_access: bool) -> io::Result<Vec<String>> {
    let (layout, mut said) = (instance.layout(), Vec::new());
    if instance.membership().is_some() {
        let is_original = instance.durable.has(Durable::Original);
        if !is_original {
            describe(instance)?;
            stop(instance)?;
            if instance.condition()? == Condition::Usable {
                said = promote(instance)?;
            }
        }
        if let Err(error) = clean_up(instance, keeps_access) {
            said.push(format!("the role systole, its slots and its lines in pg_hba.conf are left: {error}"));
        }
        if !is_original {
            server::stop(&layout.datadir, seconds(300))?;
            // the address stays, so the server still has to listen on it
            alter_system(
                &layout.datadir,
                &[("primary_conninfo", None), (SYNCHRONOUS, None), ("listen_addresses", Some("*"))],
            )?;
        }
        said.extend(crate::leftover::dissolve(instance)?);
        forget(instance)?;
        // unless it has an old copy or a log
        let _ = fs::remove_dir(&instance.durable.directory);
    }
    if server::postmaster(&layout.datadir).is_none() {
        unit::give_back(layout)?;
    }
    let is_ready = || Ok(server::postmaster(&layout.datadir).filter(|it| it.status == "ready"));
    wait_for(seconds(60), is_ready)?
        .ok_or_else(|| io::Error::other("the plain server does not start: see its log"))?;
    said.extend(
        layout
            .unit
            .is_none()
            .then(|| "the server has no systemd unit, and does not start at boot".to_owned()),
    );
    Ok(said)
}

/// Without a vote, to a timeline that this copy has not heard of. Gives what the administrator has to know.
fn promote(instance: &Instance) -> io::Result<Vec<String>> {
    let datadir = &instance.layout().datadir;
    server::launch(instance)?;
    instance.volatile.clear(Volatile::Role)?;
    instance.write_settings(None)?;
    let own = instance.stored_timeline()?;
    let timeline = own.max(instance.stored_marks()?.promise()).max(crate::stray::seen(instance)) + 1;
    let archives =
        instance.configured("archive_mode")? != "off" && instance.configured("archive_library")?.is_empty();
    // a server that has not yet chosen its timeline would take that of an empty history file
    let has_chosen = || {
        server::postmaster(datadir).is_none_or(|it| it.status == "ready") || server::has_replayed(instance)
    };
    wait_for(RECOVERY, || Ok(has_chosen().then_some(())))?;
    instance.fill_histories(own, timeline)?;
    // it first replays all that it has
    let pg_ctl = |words: &[&str]| {
        process::text(instance.program("pg_ctl").args(words).arg("-D").arg(datadir), RECOVERY)
    };
    let has_begun = || {
        Ok(instance
            .control()?
            .state
            .eq("in archive recovery")
            .then_some(())
            .or(server::postmaster(datadir).is_none().then_some(())))
    };
    wait_for(RECOVERY, has_begun)?;
    pg_ctl(&["reload"])?;
    pg_ctl(&["promote", "-w", "-t", &RECOVERY.as_secs().to_string()])?;
    wait_for(seconds(60), || Ok(server::postmaster(datadir).filter(|it| it.status == "ready")))?;
    if archives { archive::finish(instance, timeline) } else { Ok(Vec::new()) }
}

fn clean_up(instance: &Instance, keeps_access: bool) -> io::Result<()> {
    let mut session = superuser(&instance.layout().bindir, &instance.layout().datadir, "postgres")?;
    for slot in session
        .column("SELECT slot_name FROM pg_replication_slots")?
        .iter()
        .filter_map(|it| Mark::of_slot(it))
    {
        session.run(&format!("SELECT pg_drop_replication_slot('{slot}')"))?;
    }
    if keeps_access { Ok(()) } else { access::withdraw(&mut session) }
}
