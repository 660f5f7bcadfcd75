//! Installs and removes this host's guards as the configuration says (rule 4.6.10).

use std::collections::BTreeSet;
use std::io;
use std::sync::{Arc, Mutex};

use agents::systemd::units::Unit;
use api::{HostChecks, HostIssue, Impact, IssueKind, Severity};
use change::Configuration;
use change::unit_settings::UnitSettings;
use platform::unit_guard::{self, Guards};
use tokio::sync::Notify;
use tokio::time::timeout;

use super::PATIENCE;
use crate::agent_runs::lock;
use crate::journal::Journal;

#[derive(Default)]
pub(super) struct Keeper {
    /// Whether systemd has yet to reload. It is locked during an update, so a disk that hangs holds only one thread.
    needs_reload: Arc<tokio::sync::Mutex<bool>>,
    found: Mutex<Found>,
    /// The guarded resources that may run on several hosts.
    cloned: Mutex<BTreeSet<String>>,
}

#[derive(Default, PartialEq)]
struct Found {
    /// By resource: the name of its guarded unit, or why it has no guard.
    wanted: Vec<(String, Result<String, String>)>,
    /// About guards that have outlived their resources.
    left: Vec<HostIssue>,
}

impl Keeper {
    /// Returns whether all guards are as configured.
    pub async fn update(&self, configuration: &Configuration, journal: &Journal, changed: &Notify) -> bool {
        let (guarded, others): (Vec<_>, Vec<_>) =
            UnitSettings::all(configuration).into_iter().partition(UnitSettings::is_guarded);
        let is_cloned = |id: &String| {
            configuration
                .resource(id)
                .is_some_and(|it| change::clones::clone_around(configuration, it).is_some())
        };
        *lock(&self.cloned) = guarded.iter().map(|it| it.resource.clone()).filter(is_cloned).collect();
        // an init script calls systemctl, and would get no permit
        let agents = configuration.resources().into_iter().map(|it| configuration.agent(it));
        let scripts = agents.filter(|it| matches!(&*it.class, "lsb" | "service")).map(|it| it.kind);
        let unguarded = Vec::from_iter(others.into_iter().map(|it| it.unit).chain(scripts));
        let work = async {
            let mut needs_reload = self.needs_reload.clone().lock_owned().await;
            agents::worker::run(move || (reconcile(&guarded, &unguarded, &mut needs_reload), *needs_reload))
                .await
        };
        let Ok((new, needs_reload)) = timeout(PATIENCE * 3, work).await else { return false };
        let mut found = lock(&self.found);
        for it in new.left.iter().filter(|it| !found.left.contains(it)) {
            journal.daemon(Severity::Warning, format!("{}: {}", it.text, it.fix));
        }
        if *found != new {
            *found = new;
            changed.notify_one();
        }
        !needs_reload && found.left.is_empty() && found.wanted.iter().all(|it| it.1.is_ok())
    }

    /// The guarded resources that must run only once, each with its unit.
    pub fn single_units(&self) -> Vec<(String, String)> {
        let (found, cloned) = (lock(&self.found), lock(&self.cloned));
        let single = found.wanted.iter().filter(|(id, _)| !cloned.contains(id));
        single.filter_map(|(id, unit)| Some((id.clone(), unit.clone().ok()?))).collect()
    }

    pub fn add_to(&self, report: &mut HostChecks) {
        let found = lock(&self.found);
        report.issues.extend(found.left.iter().cloned());
        report.guards = Some(found.wanted.iter().filter_map(|it| it.1.clone().ok()).collect());
        for (id, unit) in &found.wanted {
            let (text, fix) = match unit {
                Ok(unit) if Guards::system().is_lifted(unit) => (
                    lifted(unit),
                    format!("run 'systole service unguard --restore {}'", api::shell_word(unit)),
                ),
                Ok(_) => continue,
                Err(error) => (
                    format!("{id} cannot be guarded ({error})"),
                    "fix that, then run 'systole verify'".to_owned(),
                ),
            };
            if let Some(resource) = report.resources.iter_mut().find(|it| it.id == *id) {
                resource.issues.push(HostIssue::new(IssueKind::Guard, "", Impact::Risk, text, fix));
            }
        }
    }
}

/// Other hosts look for this text in the report, also those of other releases.
pub(super) fn lifted(unit: &str) -> String {
    format!("the guard of {unit} is lifted")
}

fn reconcile(guarded: &[UnitSettings], unguarded: &[String], needs_reload: &mut bool) -> Found {
    let guards = Guards::system();
    let resolve = |kind: &str| guards.resolve(Unit::of(kind).ok_or(io::ErrorKind::InvalidFilename)?.name());
    let (before, mut found) = (guards.installed(), Found::default());
    let mut surplus = BTreeSet::from_iter(&before);
    for it in guarded {
        let unit = resolve(&it.unit);
        // without its name, any guard may be its own
        surplus.retain(|other| unit.as_ref().is_ok_and(|unit| unit != *other));
        let install = |unit: String| {
            if before.contains(&unit) { Ok(unit) } else { guards.install(&unit).map(|()| unit) }
        };
        found.wanted.push((it.resource.clone(), unit.and_then(install).map_err(|it| it.to_string())));
    }
    let unguarded =
        Vec::from_iter(unguarded.iter().filter(|_| !surplus.is_empty()).filter_map(|it| resolve(it).ok()));
    for unit in surplus {
        let is_removed = unguarded.contains(unit) && guards.remove(unit).is_ok();
        if !is_removed && let Err(text) = guards.release(unit) {
            let fix =
                format!("to let it start without the cluster, run '{}'", unit_guard::removal_command(unit));
            found.left.push(HostIssue::new(IssueKind::GuardLeft, unit, Impact::Risk, text, fix));
        }
    }
    if *needs_reload || guards.installed() != before {
        let reloaded = unit_guard::reload();
        *needs_reload = reloaded.is_err();
        if let Err(error) = reloaded {
            found.wanted.iter_mut().for_each(|it| it.1 = Err(format!("systemd does not reload: {error}")));
        }
    }
    found
}
