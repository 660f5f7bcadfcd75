//! The interlock at work (`docs/internals/interlock.md`): nothing starts without proof that it is absent elsewhere.
//!
//! [`Admission`] owns the gate with its proofs, the operations that wait for acknowledgements, the refusals, and what is in
//! maintenance. It takes work and evidence, and gives verdicts. This file has the state, join rounds and trust; `evidence`
//! passes on results and fencings, `orders` has operations judged, `escalation` obtains missing proofs, `foresight` finds
//! them before they do harm, and `review` holds back what a plan must not do now.

mod escalation;
mod evidence;
mod foresight;
mod maintenance;
mod orders;
mod policy;
mod review;
mod upgrade;

use std::collections::{BTreeMap, BTreeSet};

use cib::options::NoQuorumPolicy;
use interlock::{Gate, Host, Inventory, Remains};
use serde::{Deserialize, Serialize};

use crate::checkpoint::Shared;
use crate::context::Context;
use crate::dc::Dc;
use crate::execution::Execution;
use crate::fencing::Fencing;
use crate::history::InFlightKey;
use crate::join::Hello;
use crate::members::Agreement;
use crate::message::InterlockMessage;
use crate::planner::Unmanaged;
use crate::{AnyNode, Body, Feature, FenceRecord, Job, NodeId, NodeName, Unproven};
pub(crate) use escalation::Steps;
use escalation::{Escalation, Situation};
use policy::Configured;

/// An operation of which this node is the executor.
type OwnJob = (AnyNode, Job);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Admission {
    orders: interlock::Admission<OwnJob>,
    escalation: Escalation,
    /// The number of this node's last request for acknowledgements in this round.
    asked: u64,
    /// The last of those numbers that each member has acknowledged.
    #[serde(default)]
    acknowledged: BTreeMap<NodeId, u64>,
    /// This daemon was in a cluster without the interlock, and has not been trusted since.
    is_upgrading: bool,
    /// The ids of the fencings that were ordered during the join round. The gate takes them at its end.
    #[serde(default)]
    deferred: Vec<String>,
    /// Those that were ordered since that end.
    #[serde(default)]
    ordered_in_round: BTreeSet<String>,
    /// The false fencings that were reported during the join round.
    deferred_survivors: Vec<(NodeId, Remains)>,
    /// As last announced by a DC.
    unmanaged: Unmanaged,
    /// The hosts whose proofs of that were revoked because they are about to leave.
    leaving: BTreeSet<Host>,
}

impl Admission {
    pub fn gate(&self) -> &Gate {
        self.orders.gate()
    }

    pub fn unmanaged(&self) -> &Unmanaged {
        &self.unmanaged
    }

    pub fn awaits_confirmations(&self) -> bool {
        self.orders.awaits_confirmations()
    }

    pub fn refusals(&self) -> &[Unproven] {
        self.escalation.refusals()
    }

    /// Each node and resource whose additional probe has failed.
    pub fn unprobed(&self, cx: &Context) -> Vec<(NodeName, String)> {
        let is_configured = |(host, resource): &(&Host, &str)| {
            cx.limits().resources.contains_key(*resource)
                && cx.limits().nodes.contains_key(&String::from((*host).clone()))
        };
        self.gate()
            .unprobed()
            .filter(is_configured)
            .map(|(host, it)| (name_of_host(host, cx), it.to_owned()))
            .collect()
    }

    /// Those that the DC's plan still wants.
    pub fn take_refusals(&mut self, refusals: Vec<Unproven>) {
        self.escalation.set_refusals(refusals);
    }

    /// Has the failed probes for proofs repeated. Returns whether there are any.
    pub fn retry_checks(&mut self) -> bool {
        self.escalation.retry(|_| true)
    }

    /// The same on a node that is about to leave, and cannot be probed afterwards.
    pub fn retry_checks_on(&mut self, node: &AnyNode) {
        self.escalation.retry(|it| it == node);
    }

    /// A message of this member was delivered in the present round.
    pub fn note_heard(&mut self, member: NodeId) {
        self.orders.gate_mut().note_heard(member.0);
    }

    /// The gate's side and its policy, whatever the level.
    fn with_policy<'a>(
        &'a mut self,
        fencing: &'a Fencing,
        cx: &'a mut Context,
    ) -> (&'a mut interlock::Admission<OwnJob>, &'a mut Escalation, Configured<'a>) {
        (&mut self.orders, &mut self.escalation, Configured::new(fencing, cx))
    }

    /// `None` while a member is of a release without the interlock.
    fn active_gate<'a>(
        &'a mut self,
        fencing: &'a Fencing,
        cx: &'a mut Context,
    ) -> Option<(&'a mut Gate, Configured<'a>)> {
        cx.has(Feature::Interlock).then(|| (self.orders.gate_mut(), Configured::new(fencing, cx)))
    }

    /// Calls the escalation with what it has to know.
    fn escalate<T: Default>(
        &mut self,
        fencing: &Fencing,
        cx: &mut Context,
        call: impl FnOnce(&mut Escalation, &Situation<'_>) -> T,
    ) -> T {
        if !cx.has(Feature::Interlock) {
            return T::default();
        }
        let policy = Configured::new(fencing, cx);
        let (cx, scene) = (policy.cx, fencing.scene(policy.cx));
        let situation = Situation {
            gate: self.orders.gate(),
            policy: &policy,
            unmanaged: &self.unmanaged,
            name: &|host| name_of_host(host, cx),
            is_fenced: &|node| fencing.records().iter().any(|it| it.target == *node && scene.proves_end(it)),
            has_quorum: cx.view().quorate || policy.options.no_quorum_policy == NoQuorumPolicy::Ignore,
            wait_for_survivor: &|node| fencing.wait_for_survivor(node, cx),
        };
        call(&mut self.escalation, &situation)
    }

    /// Ends the gate's round, and adds its part to this node's hello. `inherited`: what the predecessor knew.
    pub fn add_to_hello(
        &mut self,
        hello: &mut Hello,
        inherited: &Shared,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        self.carry_own_fencings(fencing, cx);
        cx.view().hosts.iter().for_each(|id| self.orders.gate_mut().note_seen(id.0));
        let (own, is_leaving) = (cx.config().id.0, cx.membership.leaving().is_wanted());
        let remembers = Feature::RememberedEnds.is_in(cx.membership.levels().newest);
        let number = if remembers { hello.quorum_round } else { 0 };
        let (mut proofs, waiting) =
            self.orders.end_round(own, is_leaving, number, &Configured::new(fencing, cx));
        cx.store.drop_unbegun(waiting.iter().map(|(node, job)| InFlightKey::of(node, job)));
        if Feature::SavedClusterState.is_in(cx.membership.levels().newest) {
            (proofs.boot, proofs.closed) = (cx.config().boot.clone(), inherited.closed.clone());
        }
        (self.asked, self.acknowledged, self.escalation) = Default::default();
        self.leaving.clear();
        self.ordered_in_round.clear();
        let unmanaged = inherited.unmanaged.iter().fold(self.unmanaged.clone(), |all, it| all.with(it));
        (hello.proofs, hello.is_upgrading, hello.unmanaged) =
            (Some(proofs), self.is_upgrading, Some(unmanaged));
    }

    /// The end of a join round, once the CIB has its nodes and histories.
    pub fn take_round(
        &mut self,
        round: &Agreement<'_>,
        execution: &Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        let accepted = Vec::from_iter(round.accepted());
        let Some((gate, policy)) = self.active_gate(fencing, cx) else {
            *self = Admission { is_upgrading: true, ..Admission::default() };
            return;
        };
        let summaries = round.summaries();
        let summaries = BTreeMap::from_iter(summaries.iter().map(|(id, summary)| (*id, summary)));
        let bare = round.without_daemon().into_iter().filter(|_| round.has(Feature::PendingNodes));
        let migratable = policy.limits.resources.iter().filter(|(_, limits)| limits.migrates);
        let inventory = Inventory {
            hosts: policy.limits.nodes.keys().cloned().map(Host::from).collect(),
            resources: policy.limits.resources.keys().cloned().collect(),
            migratable: migratable.map(|(name, _)| name.clone()).collect(),
            without_daemon: bare.map(|id| id.0).collect(),
            nodes: round.dc.peers.len(),
            number: round.has(Feature::RememberedEnds).then(|| round.quorum_round()),
        };
        *gate = Gate::join(&summaries, &inventory, &policy);
        if round.has(Feature::RevocationUntilDeparture) {
            let connected = inventory.hosts.iter().filter(|it| it.is_remote() && policy.is_reachable(it));
            connected.for_each(|host| gate.reopen(host));
        }
        for (node, histories) in policy.history.nodes().filter(|_| round.has(Feature::FailedProbeKeepsProof))
        {
            let stopped = histories.iter().filter(|(name, it)| it.is_restored && it.has_ended(name));
            let idle = stopped.filter(|(name, _)| policy.history.pending(node, name).next().is_none());
            idle.for_each(|(name, _)| gate.inherit_proof(name, &host(node), &policy));
        }
        let unmanaged = accepted.iter().filter_map(|it| it.unmanaged.as_ref());
        self.unmanaged = unmanaged.fold(Unmanaged::default(), |all, one| all.with(one));
        if accepted.iter().any(|it| it.is_upgrading) && !summaries.values().any(|it| it.is_trusted()) {
            self.import_status(&inventory, cx);
        }
        for (id, remains) in std::mem::take(&mut self.deferred_survivors) {
            if !cx.members().contains(id) {
                self.take_remains(id, &remains, fencing, cx);
            }
        }
        for id in std::mem::take(&mut self.deferred) {
            let record = fencing.record(&id).filter(|record| cx.members().id(&record.target).is_none());
            if let Some(owner) = record.and_then(|it| evidence::owner_of(it, cx)) {
                self.await_proof_of_fencing(&id, owner, execution, fencing, cx);
            }
        }
        self.renew_fencings_of_members(execution, fencing, cx);
        // K10: a fencing outlasts another round only if its owner has heard a majority in this one
        let is_of_absent = |it: &FenceRecord| {
            it.takes_down() && it.state.is_pending() && cx.members().id(&it.target).is_none()
        };
        if round.has(Feature::RememberedEnds)
            && inventory.nodes > 2
            && fencing.records().iter().any(is_of_absent)
        {
            cx.send(Body::Interlock(InterlockMessage::Present));
        }
    }

    /// Draws what follows from a change of members, quorum or configuration: empty guests, and trust (K7).
    pub fn review_proofs(
        &mut self,
        dc: &mut Dc,
        execution: &mut Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) {
        self.check_guests(None, execution, fencing, cx);
        let has_quorum = cx.has(Feature::Interlock) && has_quorum_of(self.gate().members().len(), cx);
        let (admission, _, policy) = self.with_policy(fencing, cx);
        if let Some(members) = admission.confirmation_due(|_| has_quorum, &policy) {
            cx.send(Body::Interlock(InterlockMessage::Whole { members }));
        }
        self.begin_acknowledged(execution, fencing, cx);
        self.retry_refused(dc, fencing, cx);
    }

    /// Takes a member's message. Returns whether it reports a refusal that is new.
    pub fn on_message(
        &mut self,
        from: NodeId,
        message: InterlockMessage,
        dc: &mut Dc,
        execution: &mut Execution,
        fencing: &Fencing,
        cx: &mut Context,
    ) -> bool {
        match message {
            InterlockMessage::Whole { members } => {
                self.orders.gate_mut().confirm(from.0, members);
                self.is_upgrading &= !self.gate().is_trusted(cx.config().id.0);
                self.retry_refused(dc, fencing, cx);
            }
            InterlockMessage::Ask { number } => {
                cx.send(Body::Interlock(InterlockMessage::Acknowledge { asker: from, number }));
            }
            InterlockMessage::Acknowledge { asker, number } if asker == cx.config().id => {
                self.acknowledged.insert(from, number);
                self.orders.acknowledge(from.0, number);
                self.begin_acknowledged(execution, fencing, cx);
            }
            InterlockMessage::Acknowledge { .. } => {}
            InterlockMessage::Unmanaged(now) => self.on_unmanaged(now, fencing, cx),
            InterlockMessage::Leaving(hosts) => self.on_leaving(hosts, fencing, cx),
            InterlockMessage::Present => {}
            InterlockMessage::Unproven(report) => return self.on_unproven(report, cx),
        }
        false
    }

    pub fn check(&self, cx: &Context) {
        let has_deferred = !self.deferred.is_empty() || !self.deferred_survivors.is_empty();
        assert!(!(cx.is_joined() && has_deferred), "the gate takes the fencings of a join round at its end");
    }
}

/// The view's quorum may still count members that are fenced or have left.
fn has_quorum_of(members: usize, cx: &Context) -> bool {
    let nodes = cx.config().peers.len();
    let is_current = members == cx.view().members.len() || members * 2 > nodes || nodes <= 2;
    // K10: a round that the DC has entered without quorum has no number of its own
    let is_numbered = cx.membership.quorum().was_there();
    cx.view().quorate && is_current && is_numbered || cx.options().no_quorum_policy == NoQuorumPolicy::Ignore
}

fn name_of_host(host: &Host, cx: &Context) -> NodeName {
    match any_node(host) {
        AnyNode::Cluster(id) => cx.known_name(id).into(),
        AnyNode::Remote(name) => name.into(),
    }
}

pub fn host(node: &AnyNode) -> Host {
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
