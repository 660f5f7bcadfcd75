//! Connects the node to its [`Gate`] (`docs/internals/interlock.md`). This file has the state, join rounds and trust;
//! `evidence` passes on results and fencings, `admission` has orders judged, and `repair` obtains missing proofs.

mod admission;
mod evidence;
mod maintenance;
mod policy;
mod repair;
mod upgrade;
mod waiting;

use std::cell::OnceCell;
use std::collections::BTreeMap;

use cib::options::NoQuorumPolicy;
use interlock::{Gate, Host, Inventory, Outcome};
use scheduler::limits::Limits;
use serde::{Deserialize, Serialize};

use super::Node;
use super::commands::in_flight_key;
use crate::join::Hello;
use crate::message::InterlockMessage;
use crate::planner::{Unmanaged, contain_panic};
use crate::{AnyNode, Body, NodeId, Now, Outbox, Unproven};
use policy::Configured;
use waiting::Waiting;

/// The protocol level from which all members have a gate.
const LEVEL: u16 = 3;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Interlock {
    gate: Gate,
    #[serde(skip)]
    limits: OnceCell<Limits>,
    /// With how many members this node last confirmed the current round.
    confirmed: Option<usize>,
    /// This daemon was in a cluster without the interlock, and has not been trusted since.
    is_upgrading: bool,
    /// Fencings that were ordered during the join round, with their owners. The gate takes them at its end.
    deferred_fencings: Vec<(String, NodeId)>,
    waiting: Waiting,
    /// The operations that wait for a proof.
    refusals: Vec<Unproven>,
    /// As last announced by a DC.
    #[serde(default)]
    unmanaged: Unmanaged,
}

impl Interlock {
    pub fn refusals(&self) -> &[Unproven] {
        &self.refusals
    }

    /// No plan wants the refused operations any more.
    pub fn clear_refusals(&mut self) {
        self.refusals.clear();
    }

    pub fn configuration_changed(&mut self) {
        self.limits.take();
    }
}

/// If the scheduler crashes on this configuration, it makes no plan either. The gate still has to know the nodes.
fn read_limits(cib: &cib::Cib, now: Now) -> Limits {
    let read = |cib: &cib::Cib| contain_panic(|| Limits::read(cib, now.local().into()));
    let without_resources = |_| {
        let mut cib = cib.clone();
        let configuration = std::sync::Arc::make_mut(&mut cib.configuration);
        (configuration.resources, configuration.constraints) = Default::default();
        read(&cib)
    };
    read(cib).or_else(without_resources).unwrap_or_default()
}

fn host(node: &AnyNode) -> Host {
    match node {
        AnyNode::Cluster(id) => Host::Node(id.0),
        AnyNode::Remote(name) => Host::Remote(name.as_str().into()),
    }
}

fn any_node(host: &Host) -> AnyNode {
    match host {
        Host::Node(id) => AnyNode::Cluster(NodeId(*id)),
        Host::Remote(name) => AnyNode::Remote(name.to_string()),
    }
}

impl Node {
    /// Whether all members are of a release with the interlock.
    pub(super) fn has_interlock(&self) -> bool {
        self.level() >= LEVEL
    }

    /// The gate and its policy; `None` while a member is of a release without the interlock.
    fn gate(&mut self) -> Option<(&mut Gate, Configured<'_>)> {
        if !self.has_interlock() {
            return None;
        }
        let (Interlock { gate, limits, .. }, now) = (&mut self.interlock, self.now);
        if limits.get().and_then(|it| it.valid_until).is_some_and(|until| until <= now.epoch()) {
            limits.take();
        }
        let policy = Configured {
            limits: limits.get_or_init(|| read_limits(self.replica.configured(), now)),
            options: self.replica.options(now.local()),
            members: &self.members,
            view: &self.view,
            history: &self.history,
            fencing: &self.fencing,
        };
        Some((gate, policy))
    }

    /// Also while a member is of a release without the interlock.
    pub(super) fn configured_limits(&self) -> &Limits {
        self.interlock.limits.get_or_init(|| read_limits(self.replica.configured(), self.now))
    }

    pub(super) fn limits(&mut self) -> Option<&Limits> {
        self.gate().map(|(_, policy)| policy.limits)
    }

    fn enforced_gate(&mut self) -> Option<(&mut Gate, Configured<'_>)> {
        if self.options().interlock_enforced { self.gate() } else { None }
    }

    /// Ends the gate's round. Returns this node's hello with the gate's part in it.
    pub(super) fn hello_with_proofs(&mut self) -> Hello {
        // what has not begun is not pending: the next plan orders it again
        for (node, job) in std::mem::take(&mut self.interlock.waiting).take(|_, _| true) {
            self.history.in_flight.remove(&in_flight_key(&node, &job));
            self.interlock.gate.finished(&job.transition_key, &job.resource, &host(&node), Outcome::NotRun);
        }
        let proofs = self.interlock.gate.end_round(self.config.id.0, self.leaving.is_wanted());
        self.interlock.confirmed = None;
        self.interlock.deferred_fencings.clear();
        let (is_upgrading, unmanaged) = (self.interlock.is_upgrading, Some(self.interlock.unmanaged.clone()));
        Hello { proofs: Some(proofs), is_upgrading, unmanaged, ..self.hello() }
    }

    /// The end of a join round, once the CIB has its nodes and histories.
    pub(super) fn take_proofs(&mut self, hellos: &BTreeMap<NodeId, Hello>) {
        let accepted: Vec<&Hello> = hellos.values().filter(|hello| self.members.contains(hello.id)).collect();
        let Some((gate, policy)) = self.gate() else {
            self.interlock = Interlock { is_upgrading: true, ..Interlock::default() };
            return;
        };
        let summaries: BTreeMap<_, _> =
            accepted.iter().filter_map(|it| Some((it.id.0, it.proofs.as_ref()?))).collect();
        let migratable = policy.limits.resources.iter().filter(|(_, limits)| limits.migrates);
        let inventory = Inventory {
            hosts: policy.limits.nodes.keys().cloned().map(Host::from).collect(),
            migratable: migratable.map(|(name, _)| name.clone()).collect(),
        };
        *gate = Gate::join(&summaries, &inventory, &policy);
        let unmanaged = accepted.iter().filter_map(|it| it.unmanaged.as_ref());
        self.interlock.unmanaged = unmanaged.fold(Unmanaged::default(), |all, one| all.with(one));
        if accepted.iter().any(|it| it.is_upgrading) && !summaries.values().any(|it| it.is_trusted()) {
            self.import_status(&inventory);
        }
        for (id, owner) in std::mem::take(&mut self.interlock.deferred_fencings) {
            if self.fencing.record(&id).is_some_and(|record| self.member_id(&record.target).is_none()) {
                self.await_proof_of_fencing(&id, owner);
            }
        }
    }

    /// Draws what follows from a change of members, quorum or configuration: empty guests, and trust (K7).
    pub(super) fn review_proofs(&mut self, out: &mut Outbox) {
        self.check_guests(None);
        let count = self.interlock.gate.members().len();
        let is_due = self.gate().is_some_and(|(gate, policy)| gate.needs_confirmation(&policy));
        if is_due && self.has_quorum_of(count) && self.interlock.confirmed.replace(count) != Some(count) {
            self.send(Body::Interlock(InterlockMessage::Whole { members: count }), out);
        }
        self.begin_acknowledged(out);
        self.retry_refused();
    }

    /// The view's quorum may still count members that are fenced or have left.
    fn has_quorum_of(&self, members: usize) -> bool {
        let nodes = self.config.peers.len();
        let is_current = members == self.view.members.len() || members * 2 > nodes || nodes <= 2;
        self.view.quorate && is_current || self.options().no_quorum_policy == NoQuorumPolicy::Ignore
    }

    pub(super) fn on_interlock(&mut self, from: NodeId, message: InterlockMessage, out: &mut Outbox) {
        match message {
            InterlockMessage::Whole { members } => {
                self.interlock.gate.confirm(from.0, members);
                self.interlock.is_upgrading &= !self.interlock.gate.is_trusted(self.config.id.0);
                self.retry_refused();
            }
            InterlockMessage::Ask { number } => {
                self.send(Body::Interlock(InterlockMessage::Acknowledge { asker: from, number }), out)
            }
            InterlockMessage::Acknowledge { asker, number } if asker == self.config.id => {
                self.interlock.waiting.answer(from.0, number);
                self.begin_acknowledged(out);
            }
            InterlockMessage::Acknowledge { .. } => {}
            InterlockMessage::Unmanaged(now) => self.on_unmanaged(now),
            InterlockMessage::Unproven(report) => self.on_unproven(report, out),
        }
    }
}
