//! Holds the recovery of a unit that a package upgrade has stopped (rule 4.6.14).
//!
//! Its monitors succeed meanwhile, so the node and the DC wait for nothing. The host's report says that the service is down.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agents::systemd::Activity;
use agents::{Outcome, Run, Status, exit_code};
use api::{HostIssue, Impact, IssueKind, Severity};
use change::unit_settings::{UnitSettings, default_upgrade_wait};
use cluster::Input;
use cluster::watch::{Alarm, WatchKind, WatchReport};
use rustix::time::{ClockId, clock_gettime};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use view::health::hosts::{RUNS_AFTER_UPGRADE, STOPPED_FOR_UPGRADE};
use view::health::last_copy::Placement;

use super::Units;
use super::operations::is_ok;
use crate::agent_runs::lock;

/// By resource, when its hold began. A package upgrade may replace the daemon too.
const FILE: &str = "package-upgrades-1.json";

const POLL: Duration = Duration::from_millis(500);

/// For the package manager's files. A recovery waits no longer for a disk that hangs.
const DISK_TIMEOUT: Duration = Duration::from_secs(1);

/// For the start of a unit that the package has left stopped.
const START_TIMEOUT: Duration = Duration::from_secs(100);

pub(super) struct Upgrades {
    file: PathBuf,
    alarms: mpsc::Sender<Input>,
    /// By the id of the primitive.
    copies: Mutex<BTreeMap<String, LocalCopy>>,
}

/// Times are those of [`now`].
#[derive(Default)]
struct LocalCopy {
    last_active: Option<Duration>,
    last_passed_check: Option<Duration>,
    /// It stays after a hold that has not brought the unit back, so that no other follows.
    held_since: Option<Duration>,
    /// Until the hold ends.
    issue: Option<HostIssue>,
    task: Option<JoinHandle<()>>,
}

/// The monotonic clock, which systemd and the next daemon share.
fn now() -> Duration {
    Duration::try_from(clock_gettime(ClockId::Monotonic)).unwrap_or_default()
}

async fn package_manager(recently: Duration) -> Option<&'static str> {
    let look = agents::worker::run(move || platform::package_manager::active(Path::new("/"), recently));
    tokio::time::timeout(DISK_TIMEOUT, look).await.ok()?
}

fn issue(id: &str, left: Duration) -> HostIssue {
    let end = jiff::Timestamp::now().as_second().saturating_add_unsigned(left.as_secs());
    let end = cib::iso8601::DateTime::from_timestamp(end, platform::zone::offset_at(end));
    HostIssue::new(
        IssueKind::PackageUpgrade,
        "",
        Impact::Outage,
        format!("{id} {STOPPED_FOR_UPGRADE}, and its recovery waits until {end} at the latest"),
        format!("let the package manager finish, or move the service now with 'systole resource move {id}'"),
    )
}

impl Upgrades {
    pub fn open(directory: &Path, alarms: mpsc::Sender<Input>) -> Upgrades {
        let file = directory.join(FILE);
        let stored: BTreeMap<String, Duration> =
            std::fs::read(&file).ok().and_then(|it| serde_json::from_slice(&it).ok()).unwrap_or_default();
        let copies = stored
            .into_iter()
            .map(|(id, since)| (id, LocalCopy { held_since: Some(since), ..Default::default() }));
        Upgrades { file, alarms, copies: Mutex::new(copies.collect()) }
    }

    fn with<T>(&self, resource: &str, work: impl FnOnce(&mut LocalCopy) -> T) -> T {
        let mut all = lock(&self.copies);
        let copy = all.entry(cib::base_name(resource).to_owned()).or_default();
        let (before, result) = ((copy.held_since, copy.issue.is_some()), work(copy));
        if before != (copy.held_since, copy.issue.is_some()) {
            let held = all.iter().filter(|it| it.1.issue.is_some()).map(|(id, it)| (id, it.held_since));
            // without the file, the next daemon's probe leads to an ordinary recovery
            let _ = std::fs::write(
                &self.file,
                serde_json::to_vec(&BTreeMap::from_iter(held)).unwrap_or_default(),
            );
        }
        result
    }

    pub fn issue(&self, resource: &str) -> Option<HostIssue> {
        lock(&self.copies).get(cib::base_name(resource))?.issue.clone()
    }

    pub fn note_active(&self, resource: &str) {
        self.with(resource, |it| {
            it.last_active = Some(now());
            it.held_since.take_if(|_| it.issue.is_none());
        });
    }

    pub fn note_passed_check(&self, resource: &str) {
        self.with(resource, |it| it.last_passed_check = Some(now()));
    }

    /// Before a stop. Once it returns, the hold starts nothing.
    pub async fn cancel(&self, resource: &str) {
        if let Some(task) = self.with(resource, |it| std::mem::take(it).task) {
            task.abort();
            let _ = task.await;
        }
        lock(&self.copies).remove(cib::base_name(resource));
    }
}

impl Units {
    pub fn is_held(&self, resource: &str) -> bool {
        self.upgrades.issue(resource).is_some()
    }

    /// Whether a monitor with this outcome is to succeed because of a package upgrade. It may begin a hold.
    pub(super) async fn holds_recovery(self: &Arc<Self>, run: &Run, outcome: &Outcome) -> bool {
        let is_down = outcome.exit_code == exit_code::NOT_RUNNING || outcome.status == Status::TimedOut;
        let expects_stopped =
            run.parameters.get("CRM_meta_role").is_some_and(|it| it.eq_ignore_ascii_case("stopped"));
        if !self.owns_host || !is_down || expects_stopped {
            return false;
        }
        let (held_since, has_task, last_active) =
            self.upgrades.with(&run.resource, |it| (it.held_since, it.task.is_some(), it.last_active));
        if has_task && held_since.is_some() {
            return self.is_held(&run.resource);
        }
        let limit = self.settings.of(&run.resource).map_or_else(default_upgrade_wait, |it| it.upgrade_wait);
        let since = held_since.unwrap_or_else(now);
        // a probe does not know whether the unit should run here, so it only continues the hold of the previous daemon
        if now() >= since + limit || held_since.is_none() && run.interval.is_zero() {
            return false;
        }
        // without fast detection, a whole upgrade fits between two monitors
        let unseen = last_active.filter(|_| !run.parameters.contains_key(cluster::watch::PARAMETER));
        let unseen = held_since.or(unseen).map(|it| now().saturating_sub(it)).unwrap_or_default();
        let Some(manager) = package_manager(unseen).await else { return false };
        match self.systemd.activity(&run.agent.kind).await {
            Some(Activity::Stopped | Activity::Changing) => self.begin_hold(run, manager, since, limit),
            Some(Activity::Active(_)) => {}
            Some(Activity::Failed) | None => return false,
        }
        true
    }

    fn begin_hold(self: &Arc<Self>, run: &Run, manager: &str, since: Duration, limit: Duration) {
        let issue = issue(cib::base_name(&run.resource), (since + limit).saturating_sub(now()));
        self.log(Severity::Notice, format!("{} ({manager})", issue.text));
        let hold = self.clone().hold(run.resource.clone(), run.agent.kind.clone(), since + limit);
        self.upgrades.with(&run.resource, |it| {
            it.last_passed_check.get_or_insert(since);
            (it.held_since, it.issue, it.task) = (Some(since), Some(issue), Some(tokio::spawn(hold)));
        });
        self.changed.notify_one();
    }

    async fn hold(self: Arc<Self>, resource: String, unit: String, deadline: Duration) {
        let result = self.await_upgrade(&resource, &unit, deadline).await;
        self.upgrades.with(&resource, |it| it.issue = None);
        let cause = match result {
            Ok(()) => {
                self.upgrades.note_active(&resource);
                self.log(Severity::Notice, format!("{resource} {RUNS_AFTER_UPGRADE}"));
                "a package upgrade has ended".to_owned()
            }
            Err(reason) => {
                self.log(Severity::Warning, format!("the recovery of {resource} no longer waits: {reason}"));
                reason
            }
        };
        self.changed.notify_one();
        let report = WatchReport { resource, kind: WatchKind::Alarm(Alarm { cause, age: 0 }) };
        // at the end of the daemon nobody wants it
        let _ = self.upgrades.alarms.send(Input::Watch(report)).await;
    }

    /// Waits until the unit runs again. The error says why it does not.
    async fn await_upgrade(&self, resource: &str, unit: &str, deadline: Duration) -> Result<(), String> {
        loop {
            match self.systemd.activity(unit).await {
                Some(Activity::Active(_)) => return Ok(()),
                Some(Activity::Failed) => return Err(format!("{unit} has failed during a package upgrade")),
                Some(Activity::Stopped) if package_manager(Duration::ZERO).await.is_none() => {
                    // the daemon that an upgrade has installed may not have joined yet
                    if let Some(result) = self.start_again(resource, unit).await {
                        return result;
                    }
                }
                _ => {}
            }
            if now() >= deadline {
                return Err("a package upgrade has taken longer than package-upgrade-wait".to_owned());
            }
            tokio::time::sleep(POLL).await;
        }
    }

    /// Packages do not start a unit that is disabled at boot, as those of a cluster are. `None` if the node does not answer.
    async fn start_again(&self, resource: &str, unit: &str) -> Option<Result<(), String>> {
        if !self.cluster.get()?.forecast(resource, Placement::is_kept_running).await? {
            return Some(Err(format!("a package upgrade has left {unit} stopped")));
        }
        let _starting = self.starts.read().await;
        let outcome = self.systemd.run(unit, "start", START_TIMEOUT, None).await;
        let failure = || format!("{unit} does not start after a package upgrade: {}", outcome.exit_reason);
        Some(if is_ok(&outcome) { Ok(()) } else { Err(failure()) })
    }

    /// Whether a package upgrade has just restarted the unit, which then gets `wait` to pass its check, as after any start.
    pub(super) async fn is_starting_after_upgrade(&self, settings: &UnitSettings, wait: Duration) -> bool {
        let passed = self.upgrades.with(&settings.resource, |it| it.last_passed_check);
        let is_enabled = self.owns_host && !settings.upgrade_wait.is_zero();
        let Some(passed) = passed.filter(|_| is_enabled) else { return false };
        package_manager(now().saturating_sub(passed)).await.is_some()
            && matches!(self.systemd.activity(&settings.unit).await,
                Some(Activity::Active(since)) if passed < since && now() < since + wait)
    }

    pub(super) fn log(&self, severity: Severity, text: String) {
        if let Some(cluster) = self.cluster.get() {
            cluster.context.journal.daemon(severity, text);
        }
    }
}
