//! This host's vital signs: what it needs to take over from another one. They are only reported.
//!
//! Each check is a task of its own, so one that hangs delays no other.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agents::systemd::Contact;
use api::vital_signs::{QUORUM_DEVICE_FIX, STALE_FIX};
use api::{HostChecks, HostIssue, Impact, IssueKind};
use messaging::Engine;
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::directories::Directory;
use super::fence_devices::FenceDevices;
use crate::agent_runs::lock;
use crate::api::Context;

/// Between two runs of a check.
const INTERVAL: Duration = Duration::from_secs(10);

/// The bus and the quorum device may be away for so long, as while they restart.
const GRACE: Duration = Duration::from_secs(4);

/// Between two readings of what the engine knows anyway.
const ENGINE_INTERVAL: Duration = Duration::from_secs(2);

enum Check {
    Directory(Directory),
    Systemd,
}

pub(super) struct Vitals {
    context: Context,
    checks: Vec<Check>,
    /// By the index of the check.
    issues: Mutex<BTreeMap<usize, HostIssue>>,
    has_device_vote: Mutex<Option<bool>>,
    is_stale: AtomicBool,
    /// systemd is checked only if a resource needs it.
    has_units: AtomicBool,
    pub fence_devices: Arc<FenceDevices>,
    pub changed: Arc<Notify>,
}

impl Vitals {
    pub fn start(context: &Context) -> Arc<Vitals> {
        let has_corosync = context.engine.as_ref().is_some_and(|it| it.infrastructure() == "corosync");
        let directories = Directory::all(&context.paths, context.engine.is_some(), has_corosync);
        let changed = Arc::new(Notify::new());
        let vitals = Arc::new(Vitals {
            context: context.clone(),
            checks: directories.into_iter().map(Check::Directory).chain([Check::Systemd]).collect(),
            issues: Mutex::default(),
            has_device_vote: Mutex::default(),
            is_stale: AtomicBool::new(false),
            has_units: AtomicBool::new(false),
            fence_devices: FenceDevices::start(context.clone(), changed.clone()),
            changed,
        });
        for index in 0..vitals.checks.len() {
            tokio::spawn(vitals.clone().repeat(index));
        }
        if let Some(engine) = context.engine.clone().filter(|_| has_corosync) {
            tokio::spawn(vitals.clone().follow_engine(engine));
        }
        vitals
    }

    /// Takes the resources that the passive checks have found.
    pub fn set_resources(&self, resources: &[checks::Checked]) {
        self.has_units.store(resources.iter().any(|it| it.unit.is_some()), Ordering::Relaxed);
        self.fence_devices.set_resources(resources);
    }

    /// Runs the checks now, except those of fence devices.
    pub async fn update(self: &Arc<Self>) {
        let run = |index| {
            let vitals = self.clone();
            async move { vitals.run(index).await }
        };
        JoinSet::from_iter((0..self.checks.len()).map(run)).join_all().await;
    }

    pub fn add_to(&self, report: &mut HostChecks) {
        report.issues.extend(lock(&self.issues).values().cloned().chain(self.fence_devices.issues()));
        if self.is_stale.load(Ordering::Relaxed) {
            let text = "the cluster's messages do not arrive, probably because of the network";
            report.issues.push(HostIssue::new(IssueKind::Stale, "", Impact::Outage, text, STALE_FIX));
        }
        report.quorum_device_votes = *lock(&self.has_device_vote);
        if report.quorum_device_votes == Some(false) {
            let text = "the quorum device gives no vote";
            report.issues.push(HostIssue::new(
                IssueKind::QuorumDevice,
                "",
                Impact::Failed,
                text,
                QUORUM_DEVICE_FIX,
            ));
        }
    }

    async fn repeat(self: Arc<Self>, index: usize) {
        loop {
            self.run(index).await;
            sleep(INTERVAL).await;
        }
    }

    async fn run(&self, index: usize) {
        let found = match &self.checks[index] {
            Check::Directory(directory) => directory.check().await,
            Check::Systemd if self.has_units.load(Ordering::Relaxed) => self.check_systemd().await,
            Check::Systemd => None,
        };
        let mut issues = lock(&self.issues);
        if issues.remove(&index) != found {
            self.changed.notify_one();
        }
        issues.extend(found.map(|it| (index, it)));
    }

    async fn check_systemd(&self) -> Option<HostIssue> {
        let systemd = &self.context.agents.systemd;
        let mut contact = systemd.contact().await;
        if contact == Contact::WithoutBus {
            sleep(GRACE).await;
            contact = systemd.contact().await;
        }
        let (kind, impact, text, fix) = match contact {
            Contact::Works => return None,
            Contact::WithoutBus => (
                IssueKind::Dbus,
                Impact::Doubt,
                "D-Bus does not answer, so units are controlled through systemd's private socket",
                "see 'systemctl status dbus'; units that need the bus cannot start",
            ),
            Contact::None => (
                IssueKind::Systemd,
                Impact::Failed,
                "systemd does not answer, so units cannot be started",
                "see 'systemctl is-system-running' and the journal",
            ),
        };
        Some(HostIssue::new(kind, "", impact, text, fix))
    }

    async fn follow_engine(self: Arc<Self>, engine: Arc<dyn Engine>) {
        loop {
            if engine.has_device_vote() == Some(false) && *lock(&self.has_device_vote) != Some(false) {
                sleep(GRACE).await;
            }
            let (vote, is_stale) = (engine.has_device_vote(), engine.stalled_for().is_some());
            let old_vote = std::mem::replace(&mut *lock(&self.has_device_vote), vote);
            if (old_vote, self.is_stale.swap(is_stale, Ordering::Relaxed)) != (vote, is_stale) {
                self.changed.notify_one();
            }
            sleep(ENGINE_INTERVAL).await;
        }
    }
}
