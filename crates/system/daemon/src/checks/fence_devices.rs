//! Checks that this host reaches the devices that fence the other nodes, with their `monitor` action.
//!
//! A BMC has few sessions. So a check is rare, begins only while the cluster is idle, and is killed at the first sign of a fencing.
//! A fencing is announced to all members before one of them runs the fence agent, so no check overlaps with it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use agents::{Agent, Class, Control, Outcome, Status};
use api::vital_signs::FENCE_DEVICE;
use api::{HostIssue, Impact};
use cluster::fencing::device::{Device, agent_run};
use cluster::fencing::devices::Devices;
use cluster::ring::RingEvent;
use cluster::{Body, CibQuery, Input, OperationId, Reply, Request};
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::record::reason;
use super::{CALLS, ask};
use crate::agent_runs::lock;
use crate::api::Context;

/// Devices that have failed are checked again at this interval, and all of them every third time.
const INTERVAL: Duration = Duration::from_secs(300);
const ALL_EVERY: u64 = 3;

/// Of a device without `pcmk_monitor_timeout`, in milliseconds.
const TIMEOUT: u64 = 20_000;

/// Hosts keep this far apart, in the order of their ids: in the periodic check, and in the second attempt after a failure.
const PERIODIC_OFFSET: Duration = Duration::from_secs(20);
const RETRY_OFFSET: Duration = Duration::from_secs(2);

/// The device of each running check, and the means to interrupt it.
static RUNNING: Mutex<Vec<(String, oneshot::Sender<()>)>> = Mutex::new(Vec::new());

/// Ends the running checks if one of these inputs of the node may lead to a fencing.
pub(crate) fn notice(inputs: &[Input]) {
    let is_sign = |input: &Input| match input {
        Input::View(_) | Input::Ring(RingEvent::Silent { .. }) => true,
        Input::Message(it) => matches!(it.body, Body::FenceStarted { .. } | Body::FenceExecute(_)),
        _ => false,
    };
    if inputs.iter().any(is_sign) {
        interrupt(|_| true);
    }
}

/// Ends the check of a device that the node uses itself, if only for its monitor.
pub(crate) fn give_way(device: &str) {
    interrupt(|id| id == device);
}

fn interrupt(is_meant: impl Fn(&str) -> bool) {
    for (_, cancel) in lock(&RUNNING).extract_if(.., |it| is_meant(&it.0)) {
        // the check may have ended
        let _ = cancel.send(());
    }
}

pub(super) struct FenceDevices {
    context: Context,
    /// The definition of each resource.
    definitions: Mutex<BTreeMap<String, String>>,
    /// By device: the definition that has failed, and how.
    failures: Mutex<BTreeMap<String, (Option<String>, HostIssue)>>,
    /// Held while devices are checked.
    turn: tokio::sync::Mutex<()>,
    changed: Arc<Notify>,
}

impl FenceDevices {
    pub fn start(context: Context, changed: Arc<Notify>) -> Arc<FenceDevices> {
        let (definitions, failures, turn) = Default::default();
        let devices = Arc::new(FenceDevices { context, definitions, failures, turn, changed });
        tokio::spawn(devices.clone().repeat());
        devices
    }

    /// A failure is forgotten when its device is changed or deleted.
    pub fn set_resources(&self, resources: &[checks::Checked]) {
        let all = BTreeMap::from_iter(resources.iter().map(|it| (it.id.clone(), it.definition.clone())));
        lock(&self.failures).retain(|id, (definition, _)| all.get(id) == definition.as_ref());
        *lock(&self.definitions) = all;
    }

    pub fn issues(&self) -> Vec<HostIssue> {
        lock(&self.failures).values().map(|it| it.1.clone()).collect()
    }

    async fn repeat(self: Arc<Self>) {
        sleep(PERIODIC_OFFSET * self.rank()).await;
        for round in 1_u64.. {
            sleep(INTERVAL).await;
            if round.is_multiple_of(ALL_EVERY) {
                self.check(|_| true).await;
            } else if !lock(&self.failures).is_empty() {
                self.check(|id| lock(&self.failures).contains_key(id)).await;
            }
        }
    }

    /// This node's position among the configured ones.
    fn rank(&self) -> u32 {
        let Some(engine) = &self.context.engine else { return 0 };
        engine.peers().iter().map(|it| u32::from(it.id < engine.local().id)).sum()
    }

    /// A device whose check cannot run or is interrupted keeps its last result.
    pub async fn check(self: &Arc<Self>, is_wanted: impl Fn(&str) -> bool) {
        let _turn = self.turn.lock().await;
        let Some(mut devices) = self.devices().await else { return };
        let mut failures = lock(&self.failures).clone();
        failures.retain(|id, _| devices.iter().all(|it| it.id != *id));
        failures.keys().for_each(|id| self.note(id, None));
        devices.retain(|it| is_wanted(&it.id));
        // the hosts begin with different devices
        let first = (self.rank() as usize * CALLS).checked_rem(devices.len()).unwrap_or(0);
        devices.rotate_left(first);
        let mut running = JoinSet::new();
        for device in devices {
            if running.len() >= CALLS {
                running.join_next().await;
            }
            running.spawn(self.clone().check_one(device));
        }
        running.join_all().await;
    }

    /// Those that this node may use to fence another one. `None` on a remote host, and while the cluster is in maintenance.
    async fn devices(&self) -> Option<Vec<Device>> {
        let own = self.context.engine.as_ref()?.local().name.clone();
        let query = CibQuery { scope: Some("configuration".to_owned()), ..CibQuery::default() };
        let Reply::Xml(text) = ask(&self.context, Request::Query(query)).await? else { return None };
        let read = move |clock: cib::iso8601::Clock| {
            let document = xml::Document::parse(&format!("<cib>{text}</cib>")).ok()?;
            let ((cib, _), input) = (cib::Cib::from_document(&document), cib::rule::RuleInput::at(clock.now));
            let is_checked = |it: &Device| {
                let fences_only_this = it.hosts == [own.clone()];
                it.usable_by(&own) && !fences_only_this && !it.is_watchdog() && !it.only_listens()
            };
            let devices = Devices::read(&cib, &input).devices.into_iter().filter(is_checked);
            let options = cib.cluster_options(&input).options;
            (!options.maintenance_mode).then(|| devices.filter(|_| options.fencing_enabled).collect())
        };
        crate::blocking::forecast(read).await?
    }

    async fn check_one(self: Arc<Self>, device: Device) {
        let has_failed = |it: &Outcome| (it.status, it.exit_code) != (Status::Done, 0);
        let mut outcome = self.monitor(&device).await;
        if outcome.as_ref().is_some_and(has_failed) {
            // another host may have had the device's only session
            sleep(RETRY_OFFSET * (self.rank() + 1)).await;
            outcome = self.monitor(&device).await;
        }
        let Some(outcome) = outcome else { return };
        let id = &device.id;
        let issue = has_failed(&outcome).then(|| {
            let text = format!("the fence device {id} cannot be reached ({})", reason(&outcome));
            let fix = format!(
                "check the network path to the device, and its login; then run 'systole verify {id}'"
            );
            HostIssue::new(FENCE_DEVICE, id, Impact::Failed, text, fix)
        });
        self.note(id, issue);
    }

    fn note(&self, id: &str, issue: Option<HostIssue>) {
        let definition = lock(&self.definitions).get(id).cloned();
        let mut failures = lock(&self.failures);
        failures.remove(id);
        failures.extend(issue.map(|it| (id.to_owned(), (definition, it))));
        self.changed.notify_one();
    }

    /// `None` if the cluster may need the device.
    async fn monitor(&self, device: &Device) -> Option<Outcome> {
        // first, so that a fencing either is in the status or interrupts
        let (cancel, mut cancelled) = oneshot::channel();
        lock(&RUNNING).retain(|it| !it.1.is_closed());
        lock(&RUNNING).push((device.id.clone(), cancel));
        let Reply::Status(status) = ask(&self.context, Request::Status).await? else { return None };
        let is_fencing = status.fencing.iter().any(|it| it.state.is_pending());
        let is_stale = self.context.engine.as_ref()?.stalled_for().is_some();
        if !status.settled || is_fencing || is_stale || cancelled.try_recv().is_ok() {
            return None;
        }
        let timeout = device.timeout("monitor", TIMEOUT);
        let run = agent_run(device, None, OperationId(0), "monitor", None, timeout);
        let timeout = Duration::from_millis(timeout);
        let run = agents::FenceRun { agent: run.agent, device: run.device, input: run.input, timeout };
        let control = Control { cancelled: Some(cancelled), ..Control::default() };
        let outcome = self.context.agents.fence(&run, control).await;
        if outcome.status == Status::Cancelled {
            return None;
        }
        let agent = Agent { class: Class::Stonith, provider: None, kind: device.agent.clone() };
        Some(self.context.masker.outcome(outcome, Some((&agent, &device.parameters))).await)
    }
}
