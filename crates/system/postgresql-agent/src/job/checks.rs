//! The thread that checks this member: its login, its configuration files, and the settings on which the promise rests.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use postgresql_types::{Flaw, FlawKind};

use super::access::{Keeper, keep_rules};
use crate::config_test::{self, Values, is_off};
use crate::hba::Hba;
use crate::instance::{Instance, Role};
use crate::notes::{Volatile, names_in};
use crate::process::seconds;
use crate::psql::Session;
use crate::query::{Access, ROLE};
use crate::role::Rights;
use crate::{mirror, server};

/// How often the usual files are looked at. A change is checked when it has rested this long, so that the file is complete.
const TICK: Duration = Duration::from_millis(250);

/// Between checks without a change, and between those after a flaw.
const USUAL: Duration = seconds(20);
const FLAWED: Duration = seconds(3);

/// The values of `synchronous_commit` with which a standby has stored each acknowledged commit.
const STRONG: [&str; 2] = ["on", "remote_apply"];

struct Checks {
    hba: Hba,
    keeper: Keeper,
    /// The server's `synchronous_commit`, and the time of the reload after which it was read.
    loaded: Option<(String, Option<String>)>,
}

/// Other included files and certificates are only checked at the usual interval.
fn fingerprint(instance: &Instance, hba: &Hba) -> Vec<Option<(u64, i64, i64)>> {
    let config = &instance.layout().config;
    let directory = config.with_file_name("conf.d");
    let included = names_in(&directory).unwrap_or_default().into_iter().map(|it| directory.join(it));
    let files = [config.clone(), hba.path.clone(), instance.data(mirror::NAME)].into_iter().chain(included);
    files.map(|it| it.metadata().ok().map(|it| (it.ino(), it.ctime(), it.ctime_nsec()))).collect()
}

pub fn run(instance: &Instance) {
    let mut checks = Checks { hba: Hba::of(instance), keeper: Keeper::default(), loaded: None };
    let (mut seen, mut checked, mut last_error) = (Vec::new(), None, String::new());
    loop {
        thread::sleep(TICK);
        let earlier = std::mem::replace(&mut seen, fingerprint(instance, &checks.hba));
        let is_ready =
            || server::postmaster(&instance.layout().datadir).is_some_and(|it| it.status == "ready");
        let is_locked_out = instance.volatile.has(Volatile::LockedOut);
        let is_flawed = is_locked_out
            || instance.flaws(Volatile::OwnFlaws).iter().any(|it| it.kind != FlawKind::WeakRoles);
        let is_due = checked.as_ref().is_none_or(|(files, time): &(_, Instant)| {
            *files != seen
                || time.elapsed() > if is_flawed { FLAWED } else { USUAL }
                || !is_locked_out && instance.volatile.has(Volatile::Refused)
        });
        if earlier != seen || !is_due || !is_ready() {
            continue;
        }
        let error = checks.pass(instance).err().map(|it| it.to_string()).unwrap_or_default();
        // a server that has just stopped is the monitor's business
        if !error.is_empty() && error != last_error && is_ready() {
            instance.log(format!("a check has failed: {error}"));
        }
        (checked, last_error) = (Some((seen.clone(), Instant::now())), error);
    }
}

impl Checks {
    fn pass(&mut self, instance: &Instance) -> io::Result<()> {
        instance.volatile.clear(Volatile::Refused)?;
        let mut flaws = Vec::from_iter(keep_rules(instance, &self.hba));
        let (entered, role) = self.keeper.enter(instance, flaws.is_empty());
        flaws.extend(role);
        match config_test::parse_settings(instance)? {
            Err(error) => flaws.push(Flaw::new(FlawKind::Files, error)),
            Ok(value) if !STRONG.contains(&&*value) => flaws.push(Flaw::new(FlawKind::WeakCommits, value)),
            Ok(_) => {}
        }
        let asked =
            entered.and_then(|(mut own, rights)| self.ask(instance, &mut own.session, &rights, &mut flaws));
        if asked.is_err() {
            // what only the server can tell stays as it was last seen
            use FlawKind::{AlterSystem, Fsync, WeakRoles};
            let old = instance.flaws(Volatile::OwnFlaws).into_iter();
            let kept = Vec::from_iter(
                old.filter(|it| matches!(it.kind, AlterSystem | Fsync | WeakRoles) && !flaws.contains(it)),
            );
            flaws.extend(kept);
        }
        instance.set_flaws(Volatile::OwnFlaws, &flaws)?;
        if instance.volatile.has(Volatile::LockedOut) { Ok(()) } else { asked }
    }

    /// A setting counts with its value in effect, and with that in the files, which the reload of a vote would apply.
    fn ask(
        &mut self,
        instance: &Instance,
        own: &mut Session,
        rights: &Rights,
        flaws: &mut Vec<Flaw>,
    ) -> io::Result<()> {
        let [fsync, may_alter, loaded, hba, recovers] = own.row(
            "SELECT current_setting('fsync'), current_setting('allow_alter_system', true), pg_conf_load_time(),
                (SELECT setting FROM pg_settings WHERE name = 'hba_file'), pg_is_in_recovery()",
        )?;
        if !hba.is_empty() {
            self.hba.path = PathBuf::from(hba);
        }
        let has = |flaws: &[Flaw], kind| flaws.iter().any(|it| it.kind == kind);
        let reads_files = rights.sees_files && !has(flaws, FlawKind::Files);
        let values = if reads_files { config_test::values(own)? } else { Values::new() };
        for (kind, name, value) in
            [(FlawKind::Fsync, "fsync", fsync), (FlawKind::AlterSystem, "allow_alter_system", may_alter)]
        {
            let is_flawed = is_off(&value) || values.get(name).is_some_and(|it| is_off(it));
            flaws.extend(is_flawed.then(|| Flaw::new(kind, "")));
        }
        let weak = self.loaded_commit_level(instance, loaded).filter(|it| !STRONG.contains(&&**it));
        let weak = weak.filter(|_| !has(flaws, FlawKind::WeakCommits));
        flaws.extend(weak.map(|it| Flaw::new(FlawKind::WeakCommits, it)));
        let is_primary = recovers == "f" && instance.role() == Some(Role::Primary);
        if is_primary {
            flaws.extend(weak_roles(own)?);
        }
        if reads_files {
            let error = config_test::other_error(instance, own, &values)?;
            flaws.extend(error.map(|it| Flaw::new(FlawKind::Files, it)));
        }
        if reads_files && rights.suffice {
            flaws.extend(mirror::remember(instance, own, is_primary)?);
        }
        Ok(())
    }

    /// The role has a value of its own, which only a physical replication session does not get.
    fn loaded_commit_level(&mut self, instance: &Instance, time: String) -> Option<String> {
        if self.loaded.as_ref().is_none_or(|it| it.0 != time) {
            let shown = instance
                .connect(&instance.name, Access::Physical, seconds(5))
                .and_then(|mut it| it.session.row("SHOW synchronous_commit"));
            self.loaded = Some((time, shown.ok().map(|[value]| value)));
        }
        self.loaded.as_ref()?.1.clone()
    }
}

fn weak_roles(session: &mut Session) -> io::Result<Option<Flaw>> {
    let names = session.column(&format!(
        "SELECT coalesce(nullif(concat_ws(' in ', 'the role ' || quote_ident(rolname), 'the database ' || quote_ident(datname)), ''), 'all roles')
         FROM pg_db_role_setting LEFT JOIN pg_roles ON pg_roles.oid = setrole LEFT JOIN pg_database ON pg_database.oid = setdatabase,
            unnest(setconfig) entry
         WHERE entry ~* '^synchronous_commit=(?!(on|remote_apply|true|yes|1)$)' AND rolname IS DISTINCT FROM '{ROLE}' ORDER BY 1"
    ))?;
    Ok((!names.is_empty()).then(|| Flaw::new(FlawKind::WeakRoles, names.join(", "))))
}
