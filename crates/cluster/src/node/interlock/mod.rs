//! Connects the node to its [`Admission`] (`docs/internals/interlock.md`). This file has the state, join rounds and trust;
//! `evidence` passes on results and fencings, `admission` has orders judged, and `escalation` obtains missing proofs.

mod admission;
mod escalation;
mod evidence;
mod maintenance;
mod policy;
mod upgrade;

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use cib::options::NoQuorumPolicy;
use interlock::{Admission, Gate, Host, Inventory};
use scheduler::limits::Limits;
use serde::{Deserialize, Serialize};

use super::Node;
use super::commands::in_flight_key;
use super::joining::Agreement;
use crate::executor::Job;
use crate::join::Hello;
use crate::message::InterlockMessage;
use crate::planner::{Unmanaged, contain_panic};
use crate::protocol::Feature;
use crate::{AnyNode, Body, NodeId, Now, Outbox, Unproven};
use escalation::{Escalation, Situation};
pub(super) use escalation::{Steps, fencing_withheld, pending_node};
pub(super) use evidence::is_error;
use policy::Configured;

/// An operation of which this node is the executor.
type OwnJob = (AnyNode, Job);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Interlock {
    admission: Admission<OwnJob>,
    escalation: Escalation,
    #[serde(skip)]
    limits: OnceCell<Limits>,
    /// The number of this node's last request for acknowledgements in this round.
    asked: u64,
    /// This daemon was in a cluster without the interlock, and has not been trusted since.
    is_upgrading: bool,
    /// Fencings that were ordered during the join round, with their owners. The gate takes them at its end.
    deferred_fencings: Vec<(String, NodeId)>,
    /// The same for false fencings.
    deferred_survivors: Vec<(NodeId, interlock::Remains)>,
    /// As last announced by a DC.
    unmanaged: Unmanaged,
    /// The hosts whose proofs of that were revoked because they are about to leave.
    leaving: BTreeSet<Host>,
}

impl Interlock {
    pub fn gate(&self) -> &Gate {
        self.admission.gate()
    }

    pub fn awaits_confirmations(&self) -> bool {
        self.admission.awaits_confirmations()
    }

    pub fn refusals(&self) -> &[Unproven] {
        self.escalation.refusals()
    }

    /// Those that the DC's plan still wants.
    pub fn take_refusals(&mut self, refusals: Vec<Unproven>) {
        self.escalation.set_refusals(refusals);
    }

    /// Has the hosts probed again that an operation waits for. Returns whether there are any.
    pub fn retry_checks(&mut self) -> bool {
        self.escalation.retry(|_, is_awaited| is_awaited)
    }

    /// The node has a new daemon or connection.
    pub fn forget_checks(&mut self, node: &AnyNode) {
        self.escalation.retry(|it, _| it == node);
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
        self.has(Feature::Interlock)
    }

    /// The gate's side and its policy, whatever the level.
    fn admission(&mut self) -> (&mut Admission<OwnJob>, &mut Escalation, Configured<'_>) {
        let (Interlock { admission, escalation, limits, .. }, now) = (&mut self.interlock, self.now);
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
        (admission, escalation, policy)
    }

    /// `None` while a member is of a release without the interlock.
    fn gate(&mut self) -> Option<(&mut Gate, Configured<'_>)> {
        let has_interlock = self.has_interlock();
        has_interlock.then(|| self.admission()).map(|(admission, _, policy)| (admission.gate_mut(), policy))
    }

    /// Calls the escalation with what it has to know.
    fn escalate<T: Default>(&mut self, call: impl FnOnce(&mut Escalation, &Situation<'_>) -> T) -> T {
        if self.gate().is_none() {
            return T::default();
        }
        let mut escalation = std::mem::take(&mut self.interlock.escalation);
        let (members, view, history, fencing) = (&self.members, &self.view, &self.history, &self.fencing);
        let policy = Configured {
            limits: self.configured_limits(),
            options: self.options(),
            members,
            view,
            history,
            fencing,
        };
        let scene = self.fencing_scene();
        let result = call(
            &mut escalation,
            &Situation {
                gate: self.interlock.gate(),
                policy: &policy,
                unmanaged: &self.interlock.unmanaged,
                name: &|host| self.name_of_host(host),
                is_fenced: &|node| {
                    fencing.records().iter().any(|it| it.target == *node && scene.proves_end(it))
                },
                has_quorum: view.quorate || policy.options.no_quorum_policy == NoQuorumPolicy::Ignore,
                wait_for_survivor: &|node| self.wait_for_survivor(node),
                keeps_quorum: &|host| scene.keeps_quorum_without(&any_node(host)),
            },
        );
        self.interlock.escalation = escalation;
        result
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
        let (own, is_leaving) = (self.config.id.0, self.leaving.is_wanted());
        let (admission, _, policy) = self.admission();
        let (mut proofs, waiting) = admission.end_round(own, is_leaving, &policy);
        // what has not begun is not pending: the next plan orders it again
        waiting.iter().for_each(|(node, job)| _ = self.history.in_flight.remove(&in_flight_key(node, job)));
        if Feature::SavedClusterState.is_in(self.levels.newest) {
            (proofs.boot, proofs.closed) = (self.config.boot.clone(), self.restart.inherited_closed());
        }
        (self.interlock.asked, self.interlock.escalation) = Default::default();
        self.interlock.leaving.clear();
        self.interlock.deferred_fencings.clear();
        let (is_upgrading, unmanaged) = (self.interlock.is_upgrading, Some(self.interlock.unmanaged.clone()));
        Hello { proofs: Some(proofs), is_upgrading, unmanaged, ..self.hello() }
    }

    /// The end of a join round, once the CIB has its nodes and histories.
    pub(super) fn take_proofs(&mut self, round: &Agreement<'_>) {
        let accepted = Vec::from_iter(round.accepted());
        let Some((gate, policy)) = self.gate() else {
            self.interlock = Interlock { is_upgrading: true, ..Interlock::default() };
            return;
        };
        let mut summaries =
            BTreeMap::from_iter(accepted.iter().filter_map(|it| Some((it.id.0, it.proofs.clone()?))));
        // an older member would not restore them
        summaries
            .values_mut()
            .for_each(|it| _ = it.closed.take_if(|_| !round.has(Feature::SavedClusterState)));
        let summaries = BTreeMap::from_iter(summaries.iter().map(|(id, summary)| (*id, summary)));
        let bare = round.without_daemon().into_iter().filter(|_| round.has(Feature::PendingNodes));
        let migratable = policy.limits.resources.iter().filter(|(_, limits)| limits.migrates);
        let inventory = Inventory {
            hosts: policy.limits.nodes.keys().cloned().map(Host::from).collect(),
            resources: policy.limits.resources.keys().cloned().collect(),
            migratable: migratable.map(|(name, _)| name.clone()).collect(),
            without_daemon: bare.map(|id| id.0).collect(),
        };
        *gate = Gate::join(&summaries, &inventory, &policy);
        if round.has(Feature::RevocationUntilDeparture) {
            let connected = inventory.hosts.iter().filter(|it| it.is_remote() && policy.is_reachable(it));
            connected.for_each(|host| gate.reopen(host));
        }
        let unmanaged = accepted.iter().filter_map(|it| it.unmanaged.as_ref());
        self.interlock.unmanaged = unmanaged.fold(Unmanaged::default(), |all, one| all.with(one));
        if accepted.iter().any(|it| it.is_upgrading) && !summaries.values().any(|it| it.is_trusted()) {
            self.import_status(&inventory);
        }
        for (id, remains) in std::mem::take(&mut self.interlock.deferred_survivors) {
            if !self.members.contains(id) {
                self.take_remains(id, &remains);
            }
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
        let has_quorum = self.has_interlock() && self.has_quorum_of(self.interlock.gate().members().len());
        let (admission, _, policy) = self.admission();
        if let Some(members) = admission.confirmation_due(|_| has_quorum, &policy) {
            self.send(Body::Interlock(InterlockMessage::Whole { members }), out);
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
                self.interlock.admission.gate_mut().confirm(from.0, members);
                self.interlock.is_upgrading &= !self.interlock.gate().is_trusted(self.config.id.0);
                self.restart.note_shared_change();
                self.retry_refused();
            }
            InterlockMessage::Ask { number } => {
                self.send(Body::Interlock(InterlockMessage::Acknowledge { asker: from, number }), out)
            }
            InterlockMessage::Acknowledge { asker, number } if asker == self.config.id => {
                self.interlock.admission.acknowledge(from.0, number);
                self.begin_acknowledged(out);
            }
            InterlockMessage::Acknowledge { .. } => {}
            InterlockMessage::Unmanaged(now) => self.on_unmanaged(now),
            InterlockMessage::Leaving(hosts) => self.on_leaving(hosts),
            InterlockMessage::Unproven(report) => self.on_unproven(report, out),
        }
    }
}
