//! Fencing: devices and topology from the CIB, who fences whom with what, and what became of it.
//!
//! [`Fencing`] owns this node's devices, the history of fencing, the operations that this node manages, the devices under
//! suspicion, which hosts are heard, and early fencing. It takes requests and offers, and gives orders and records.
//!
//! An operation is announced to all members. Each of them offers the devices it could use for it ([`inquiry`]); the
//! operation's owner orders one use of a device after the other ([`owner`], [`walk`]); whoever is ordered carries it out
//! ([`executor`]); the owner announces the one result, which every node keeps ([`history`]). [`devices`] and [`device`] read
//! the configuration, [`registry`] has what was registered beside it, [`watchdog`] has the timing of nodes that take
//! themselves down.

mod asking;
pub(crate) mod disarming;
mod early;
pub mod executor;
mod fenced;
mod hearing;
pub mod history;
pub mod inquiry;
mod lingering;
pub mod loops;
mod operations;
mod own_devices;
mod owned;
pub mod owner;
pub mod power;
mod record;
pub mod registry;
mod repetitions;
mod rounds;
mod scene;
mod status_checks;
mod survivors;
mod suspects;
mod tie_breaker;
mod waits;
pub mod walk;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::context::Context;
use crate::request::refused;
use crate::silences::Silences;
use crate::{EventKind, NodeName, RefusalCode, Reply, RequestId, Severity};
use asking::Counter;
pub use cluster_types::fencing::{
    DC_CLIENT, REQUEST_TIMEOUT, WATCHDOG_AGENT, WATCHDOG_DEVICE, device, devices, distrust, method, mixup,
    outlook, race, watchdog,
};
pub use device::{RegisteredDevice, agent_input};
use devices::Devices;
use early::Early;
use hearing::Hearing;
pub use history::FenceHistory;
use lingering::Lingering;
use own_devices::OwnDevices;
use owned::Owned;
use owner::Waiting;
pub use record::{FenceOrder, FenceRecord, FenceState, HUMAN, Offer, Survival, UNFENCING_ATTRIBUTES};
pub use registry::RegistryChange;
use scene::Scene;
use status_checks::StatusChecks;
use suspects::Suspects;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Fencing {
    devices: OwnDevices,
    history: FenceHistory,
    owned: Owned,
    early: Early,
    hearing: Hearing,
    /// Who waits here for operations, whoever owns them.
    waiting: BTreeMap<String, Vec<Waiting>>,
    counter: Counter,
    /// This node served more than its peer when that left the view.
    #[serde(default)]
    is_favoured: bool,
    #[serde(default)]
    status_checks: StatusChecks,
    /// When this DC last planned a fencing that repeated the one before, in epoch milliseconds.
    repetitions: BTreeMap<NodeName, i64>,
    suspects: Suspects,
    lingering: Option<Lingering>,
}

impl Fencing {
    pub fn new(seed: u64, silences: Silences) -> Fencing {
        Fencing {
            devices: OwnDevices::new(seed),
            history: FenceHistory::default(),
            owned: Owned::default(),
            early: Early::default(),
            hearing: Hearing::new(silences),
            waiting: BTreeMap::new(),
            counter: Counter::default(),
            is_favoured: false,
            status_checks: StatusChecks::default(),
            repetitions: BTreeMap::new(),
            suspects: Suspects::default(),
            lingering: None,
        }
    }

    /// Takes over the devices of the configuration.
    pub fn configure(&mut self, cx: &Context) {
        self.change_devices(|devices| devices.configure(cx.replica().devices(cx.now.local())));
    }

    fn change_devices<T>(&mut self, change: impl FnOnce(&mut OwnDevices) -> T) -> T {
        let old = self.devices.all().clone();
        let outcome = change(&mut self.devices);
        self.history.note_reconfiguration(&old, self.devices.all());
        self.early.outdate();
        self.status_checks.outdate();
        self.suspects.forget_settled(self.devices.all());
        outcome
    }

    /// Configured and registered devices.
    pub fn devices(&self) -> &Devices {
        self.devices.all()
    }

    /// Devices that only this node has.
    pub fn registered(&self) -> Vec<RegisteredDevice> {
        self.devices.registered()
    }

    /// A device or level is registered with this node, or forgotten (rule 4.50.2).
    pub fn on_registration(&mut self, id: RequestId, change: RegistryChange, cx: &mut Context) {
        let text = change.to_string();
        if let Err(problem) = self.change_devices(|devices| devices.register(change)) {
            cx.reply(id, refused(RefusalCode::Invalid, problem));
            return;
        }
        cx.notice(Severity::Info, text);
        cx.reply(id, Reply::Done);
    }

    /// All operations that are remembered, oldest first.
    pub fn records(&self) -> &[FenceRecord] {
        self.history.records()
    }

    pub fn record(&self, id: &str) -> Option<&FenceRecord> {
        self.history.get(id)
    }

    /// Whether a node may still go down because of an operation, whoever owns it.
    pub fn is_under_way(&self) -> bool {
        self.history.is_under_way() || self.suspects.watched().next().is_some()
    }

    /// Whether an operation is taking this node down.
    pub fn is_taking_down(&self, target: &NodeName) -> bool {
        self.records().iter().any(|it| it.target == *target && it.takes_down() && it.is_under_way())
    }

    /// Finished fencing operations are forgotten, of one node or of all.
    pub fn forget(&mut self, target: Option<&str>, cx: &mut Context) -> Reply {
        self.history.forget(target);
        let of = target.map(|name| format!(" of {name}")).unwrap_or_default();
        let how = format!("the fencing history{of} was cleared");
        cx.event(EventKind::FenceHistoryChanged { how }, None, Vec::new());
        Reply::Done
    }

    /// Forgets how often a node could not be fenced: it was removed.
    pub fn forget_failures(&mut self, target: &str) {
        self.history.forget_failures(target);
    }

    pub fn scene<'a>(&'a self, cx: &'a Context) -> Scene<'a> {
        Scene::new(&self.hearing, cx)
    }

    pub fn early(&self) -> &Early {
        &self.early
    }

    /// After how many milliseconds the others take this host for down, if watchdog fencing applies to it.
    pub fn own_watchdog_wait(&self, cx: &Context) -> Option<u64> {
        watchdog::wait(cx.options().fencing_watchdog_timeout, cx.config().watchdog_bound)
            .filter(|_| self.devices().watchdog_applies_to(&cx.config().name))
    }

    /// Says once what is wrong with the configuration of fencing; a host that would live longer than others
    /// believe leaves (rule 4.59.3).
    pub fn check_configuration(&mut self, cx: &mut Context) {
        if !cx.is_joined() {
            return;
        }
        let options = cx.replica().options(cx.now.local());
        let nodes = || cx.replica().cluster_nodes().into_iter().map(|(_, name)| name.to_string()).collect();
        let Some(warnings) = self.devices.take_warnings(options, nodes) else { return };
        let is_dc = cx.is_dc();
        for text in warnings.iter().filter(|_| is_dc) {
            cx.notice(Severity::Warning, format!("fencing: {text}"));
        }
        let Some(wait) = self.own_watchdog_wait(cx) else { return };
        let problem = cx.config().watchdog_problem.as_deref();
        if let Err(problem) = watchdog::check(wait, problem, cx.config().watchdog_bound) {
            cx.notice(Severity::Error, problem.clone());
            cx.end(100, &problem);
        }
    }

    pub fn next_deadline(&self, cx: &Context) -> Option<u64> {
        let all = [
            self.owned.next_deadline().filter(|_| cx.membership.may_fence()),
            self.devices.next_deadline(),
            self.status_checks.next_deadline(),
            self.early.next_deadline(),
            self.hearing.next_deadline(),
            self.suspects.next_deadline(),
        ];
        all.into_iter().flatten().min()
    }

    pub fn check(&self) {
        self.owned.check(&self.history);
        assert!(self.waiting.values().all(|waiting| !waiting.is_empty()), "somebody waits for each of these");
    }
}
