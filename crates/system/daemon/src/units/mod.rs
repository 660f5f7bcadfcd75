//! Guards and service checks of systemd units on this host (`docs/internals/units.md`).

mod client;
mod guards;
mod hang;
mod http;
mod last_copy;
mod moved;
mod operations;
mod settings;
mod state;
mod stops;
mod timer_jobs;
mod tls;
mod upgrades;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};

use agents::Systemd;
use api::{CheckTrial, HostChecks, TrialResult};
use change::check_scope::ScopedCheck;
use cluster::checks::{Due, Order};
use cluster::{CibQuery, Client, Input, Reply, Request};
use tokio::sync::{Notify, RwLock, mpsc, watch};
use tokio::time::timeout;

use crate::agent_runs::lock;
use crate::api::Context;
use crate::masking::Masker;
use client::Failure;
use settings::Settings;
use state::States;
use upgrades::Upgrades;

/// How long it waits for the node or systemd, outside of an operation.
const PATIENCE: Duration = Duration::from_secs(10);

/// The pauses between two updates of the guards. They begin short after a change, when units may still be stopping.
const PAUSES: std::ops::Range<Duration> = Duration::from_secs(5)..Duration::from_secs(300);

pub(crate) struct Units {
    systemd: Systemd,
    masker: Arc<Masker>,
    /// Nodes that share a machine do not own its units.
    owns_host: bool,
    /// From the first join on. Before that, this node's CIB may be an old one.
    cluster: OnceLock<Arc<Cluster>>,
    settings: Settings,
    /// The resources with a start or stop in progress.
    changing: Mutex<BTreeSet<String>>,
    states: States,
    upgrades: Upgrades,
    guards: guards::Keeper,
    /// Each start holds it for reading: its unit has a permit before it is active.
    starts: RwLock<()>,
    trials: Mutex<Vec<CheckTrial>>,
    /// There may be news for the host's report.
    pub changed: Notify,
    began: Instant,
}

struct Cluster {
    context: Context,
    node: String,
}

impl Cluster {
    async fn ask(&self, request: Request) -> Option<Reply> {
        self.context.ask(Client::of_cluster(), request, Some(PATIENCE)).await.ok()
    }

    async fn query(&self, scope: Option<&str>) -> Option<String> {
        match self
            .ask(Request::Query(CibQuery { scope: scope.map(str::to_owned), ..CibQuery::default() }))
            .await?
        {
            Reply::Xml(text) => Some(text),
            _ => None,
        }
    }
}

impl Units {
    /// `directory`: for what the next daemon has to know.
    pub fn new(
        systemd: Systemd,
        masker: Arc<Masker>,
        directory: &Path,
        alarms: mpsc::Sender<Input>,
    ) -> Units {
        Units {
            systemd,
            masker,
            owns_host: directory == platform::Paths::system().running,
            cluster: OnceLock::new(),
            began: Instant::now(),
            settings: Settings::default(),
            changing: Mutex::default(),
            states: States::open(directory),
            upgrades: Upgrades::open(directory, alarms),
            guards: guards::Keeper::default(),
            starts: RwLock::default(),
            trials: Mutex::default(),
            changed: Notify::new(),
        }
    }

    /// Runs until the daemon ends.
    pub async fn serve(self: Arc<Self>, context: Context, mut dues: watch::Receiver<Option<Due>>) {
        let Some(due) = dues.wait_for(Option::is_some).await.ok().and_then(|it| it.clone()) else { return };
        let cluster = self.cluster.get_or_init(|| Arc::new(Cluster { context, node: due.node.to_string() }));
        tokio::join!(self.follow(cluster, dues), self.keep_last_copies(cluster), self.revoke_moved(cluster));
    }

    async fn follow(&self, cluster: &Cluster, mut dues: watch::Receiver<Option<Due>>) {
        let version = |due: &Option<Due>| due.as_ref().map(|it| it.stamp.configuration);
        // hundreds of remote nodes would all fetch each new configuration
        let rest = Duration::from_millis(if cluster.context.engine.is_some() { 250 } else { 5000 });
        let mut pause = PAUSES.start;
        loop {
            let (seen, began) = (version(&dues.borrow()), Instant::now());
            let is_settled = self.update().await == Some(true);
            tokio::time::sleep((began.elapsed() * 10).clamp(rest, PAUSES.start)).await;
            let changed = dues.wait_for(|it| version(it) != seen);
            pause = match timeout(if is_settled { PAUSES.end } else { pause }, changed).await {
                Ok(Ok(_)) => PAUSES.start,
                Ok(Err(_)) => return,
                Err(_) => (pause * 2).min(PAUSES.end),
            };
        }
    }

    /// Brings the host in line with the configuration. Returns whether all guards are as configured.
    pub async fn update(&self) -> Option<bool> {
        let cluster = self.cluster.get()?;
        let configuration = self.settings.read(cluster).await?;
        let is_settled = !self.owns_host
            || self.guards.update(&configuration, &cluster.context.journal, &self.changed).await;
        let checks = self.settings.checks();
        for unit in self.settings.units() {
            match checks.iter().find(|it| it.first().resource == unit.resource) {
                Some(scoped) => self.run_new_check(scoped).await,
                None if lock(&self.changing).contains(&unit.resource) => {}
                None => self.states.change(&unit.resource, |it| it.reset("")),
            }
        }
        Some(is_settled)
    }

    async fn is_active(&self, unit: &str) -> bool {
        operations::is_ok(&self.systemd.run(unit, "monitor", PATIENCE, None).await)
    }

    /// A check counts once it has passed, so that is not left to the next monitor.
    async fn run_new_check(&self, scoped: &ScopedCheck) {
        let (first, owner) = (scoped.first(), &scoped.owner);
        let state = self.states.get(&first.resource);
        let is_new = state.is_monitored && state.check != scoped.check;
        if is_new && self.is_active(&first.unit).await && self.is_complete(scoped, &first.resource).await {
            let result = client::ask(&self.masker, &scoped.check, &owner.unit, owner.times.timeout).await;
            // a stop or a monitor may have come meanwhile
            if self.states.get(&first.resource) == state && self.is_complete(scoped, &first.resource).await {
                self.note(scoped, &result);
            }
        }
    }

    /// Runs a check that need not be configured. The order's subjects are the unit and the check.
    pub async fn try_check(&self, order: &Order) {
        let [unit, check] = &order.subjects[..] else { return };
        let times =
            self.settings.units().iter().find(|it| it.unit == *unit).map(|it| it.times).unwrap_or_default();
        let answer = match self.is_active(unit).await {
            true => client::ask(&self.masker, check, unit, times.timeout).await.map(|()| TrialResult::Passed),
            false => client::is_installed(check, times.timeout).await.map(|()| TrialResult::Inactive),
        };
        let (result, reason) = match answer {
            Ok(result) => (result, String::new()),
            Err(Failure::Unusable(reason)) => (TrialResult::Unusable, reason),
            Err(Failure::Rejected(reason) | Failure::Unanswered(reason)) => (TrialResult::Failed, reason),
        };
        lock(&self.trials).push(CheckTrial { id: order.id, resource: String::new(), result, reason });
    }

    pub fn add_to(&self, report: &mut HostChecks) {
        let mut trials = lock(&self.trials);
        trials.retain(|it| report.done.contains(&it.id));
        report.trials.clone_from(&trials);
        self.guards.add_to(report);
        let checks = self.settings.checks();
        for resource in &mut report.resources {
            resource.issues.extend(self.upgrades.issue(&resource.id));
            let scoped = checks.iter().find(|it| it.owner.resource == cib::base_name(&resource.id));
            let issue =
                scoped.and_then(|it| self.states.get(&it.first().resource).issue(&resource.id, &it.check));
            resource.issues.extend(issue);
        }
    }
}
