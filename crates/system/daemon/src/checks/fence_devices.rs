//! Checks that this host reaches the devices that fence the other nodes, with their `monitor` action.
//!
//! A BMC has few sessions. So a check is rare, begins only while the cluster is idle, and is killed at the first sign of a fencing.
//! A fencing is announced to all members before one of them runs the fence agent, so no check overlaps with it.
//!
//! A device that passes, and whose start has failed on this node, has that failure cleared.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use agents::{Agent, Class, Control, Outcome, Status};
use api::{HostIssue, Impact, IssueKind};
use cluster::fencing::device::{Device, agent_run};
use cluster::fencing::devices::Devices;
use cluster::ring::RingEvent;
use cluster::{Body, CibQuery, ExecutionStatus, Input, OperationId, Reply, Request};
use tokio::sync::{Notify, oneshot};
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::record::reason;
use super::{CALLS, ask};
use crate::agent_runs::lock;
use crate::api::Context;
use crate::failed_starts::FailedStarts;

/// Devices that have failed are checked again at this interval, and all of them every third time.
const INTERVAL: Duration = Duration::from_secs(300);
const ALL_EVERY: u64 = 3;

/// A device whose start has failed here is checked within this time, which then doubles up to [`INTERVAL`].
const FAILED_START_INTERVAL: Duration = Duration::from_secs(30);

/// A device's failed starts are cleared at most so often in this time, since its start may fail although its monitor works.
const MOST_CLEARINGS: usize = 3;
const CLEARING_WINDOW: Duration = Duration::from_secs(3600);

/// Of a device without `pcmk_monitor_timeout`, in milliseconds.
const TIMEOUT: u64 = 20_000;

/// Hosts keep this far apart, in the order of their ids: in the periodic check, and in the second attempt after a failure.
const PERIODIC_OFFSET: Duration = Duration::from_secs(20);
const RETRY_OFFSET: Duration = Duration::from_secs(2);

/// The device of each running check, and the means to interrupt it.
static RUNNING: Mutex<Vec<(String, oneshot::Sender<()>)>> = Mutex::new(Vec::new());

/// A fencing has failed because its device did not answer. All devices are checked once the cluster is idle again.
static WAS_UNANSWERED: AtomicBool = AtomicBool::new(false);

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
    let is_unanswered = |input: &Input| {
        let Input::Message(message) = input else { return false };
        matches!(&message.body, Body::FenceDone(it) if it.status == ExecutionStatus::NotConnected.number())
    };
    WAS_UNANSWERED.fetch_or(inputs.iter().any(is_unanswered), Ordering::Relaxed);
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
    /// The device and the time of each failed start that was cleared lately.
    clearings: Mutex<Vec<(String, Instant)>>,
    /// Held while devices are checked.
    turn: tokio::sync::Mutex<()>,
    changed: Arc<Notify>,
}

impl FenceDevices {
    pub fn start(context: Context, changed: Arc<Notify>) -> Arc<FenceDevices> {
        let (definitions, failures, clearings, turn) = Default::default();
        let devices = Arc::new(FenceDevices { context, definitions, failures, clearings, turn, changed });
        tokio::spawn(devices.clone().repeat());
        tokio::spawn(devices.clone().follow_failures());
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
        for round in 1..=u64::MAX {
            sleep(INTERVAL).await;
            if round.is_multiple_of(ALL_EVERY) {
                self.check(|_| true).await;
            } else if !lock(&self.failures).is_empty() {
                self.check(|id| lock(&self.failures).contains_key(id)).await;
            }
        }
    }

    async fn follow_failures(self: Arc<Self>) {
        let mut pause = FAILED_START_INTERVAL;
        loop {
            sleep(pause).await;
            let failed = self.failed_starts().await;
            let has_failed = |id: &str| failed.as_ref().is_some_and(|it| it.of(id).is_some());
            // the configuration is only read if some start has failed
            let is_due = lock(&self.definitions).keys().any(|id| has_failed(id));
            let is_due = is_due && self.devices().await.iter().flatten().any(|it| has_failed(&it.id));
            // no check runs during a fencing, so that time does not lengthen the pause
            if !(is_due || WAS_UNANSWERED.load(Ordering::Relaxed)) || !self.is_idle().await {
                pause = FAILED_START_INTERVAL;
                continue;
            }
            let checks_all = WAS_UNANSWERED.swap(false, Ordering::Relaxed);
            self.check(|id| checks_all || has_failed(id)).await;
            pause = (2 * pause).min(INTERVAL);
        }
    }

    async fn failed_starts(&self) -> Option<FailedStarts> {
        FailedStarts::read(&self.context, &self.context.engine.as_ref()?.local().name).await
    }

    async fn clear_failed_start(&self, id: &str) {
        let Some(failed) = self.failed_starts().await.filter(|it| it.of(id).is_some()) else { return };
        let is_allowed = {
            let mut clearings = lock(&self.clearings);
            clearings.retain(|(_, at)| at.elapsed() < CLEARING_WINDOW);
            let is_allowed = clearings.iter().filter(|(device, _)| device == id).count() < MOST_CLEARINGS;
            clearings.extend(is_allowed.then(|| (id.to_owned(), Instant::now())));
            is_allowed
        };
        if is_allowed {
            failed.clear(&self.context, id, &format!("the fence device {id} answers again")).await;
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
        let failed = self.failed_starts().await;
        let has_failed_start = |id: &str| failed.as_ref().is_some_and(|it| it.of(id).is_some());
        devices.retain(|it| self.fences_others(it) || has_failed_start(&it.id));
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

    /// A device that only fences this node need not be reachable from here.
    fn fences_others(&self, device: &Device) -> bool {
        self.context.engine.as_ref().is_some_and(|engine| device.hosts != [engine.local().name.clone()])
    }

    /// Those that this node may use. `None` on a remote host, and while the cluster is in maintenance.
    async fn devices(&self) -> Option<Vec<Device>> {
        let own = self.context.engine.as_ref()?.local().name.clone();
        let query = CibQuery { scope: Some("configuration".to_owned()), ..CibQuery::default() };
        let Reply::Xml(text) = ask(&self.context, Request::Query(query)).await? else { return None };
        let read = move |clock: cib::iso8601::Clock| {
            let document = xml::Document::parse(&format!("<cib>{text}</cib>")).ok()?;
            let ((cib, _), input) = (cib::Cib::from_document(&document), cib::rule::RuleInput::at(clock.now));
            let is_checked = |it: &Device| it.usable_by(&own) && !it.is_watchdog() && !it.only_listens();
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
        if !has_failed(&outcome) {
            self.clear_failed_start(id).await;
        }
        let issue = (has_failed(&outcome) && self.fences_others(&device)).then(|| {
            let text = format!("the fence device {id} cannot be reached ({})", reason(&outcome));
            let fix = format!(
                "check the network path to the device, and its login; then run 'systole verify {id}'"
            );
            HostIssue::new(IssueKind::FenceDevice, id, Impact::Failed, text, fix)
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

    async fn is_idle(&self) -> bool {
        let Some(Reply::Status(status)) = ask(&self.context, Request::Status).await else { return false };
        let is_fencing = status.fencing.iter().any(|it| it.state.is_pending());
        let is_current = self.context.engine.as_ref().is_some_and(|it| it.stalled_for().is_none());
        status.settled && !is_fencing && is_current
    }

    /// `None` if the cluster may need the device.
    async fn monitor(&self, device: &Device) -> Option<Outcome> {
        // first, so that a fencing either is in the status or interrupts
        let (cancel, mut cancelled) = oneshot::channel();
        lock(&RUNNING).retain(|it| !it.1.is_closed());
        lock(&RUNNING).push((device.id.clone(), cancel));
        if !self.is_idle().await || cancelled.try_recv().is_ok() {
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
