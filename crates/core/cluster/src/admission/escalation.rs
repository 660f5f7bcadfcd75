//! What the DC does about a missing proof (rule 4.33.7). A reachable host is probed, and then the resource is stopped there.
//! Another host is connected or fenced. Each step is tried once; after the last one, an administrator is asked.

use std::collections::{BTreeMap, BTreeSet};

use cib::status::Note;
use interlock::{Gap, Gate, Host, Outcome, Policy, Role};
use serde::{Deserialize, Serialize};

use super::policy::Configured;
use super::{any_node, host};
use crate::history::Entry;
use crate::planner::{InputEdits, Planned};
use crate::{AnyNode, NodeName, Op, Remedy, Unproven, Wait, WaitKind};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Escalation {
    /// The operations that wait for a proof. No plan orders them again.
    refusals: Vec<Unproven>,
    /// The last probe or stop that has given no proof, by node and resource.
    #[serde(with = "crate::text::pairs")]
    failed: BTreeMap<(AnyNode, String), Check>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Check {
    is_stop: bool,
    answer: String,
}

/// What the steps are derived from.
pub struct Situation<'a> {
    pub gate: &'a Gate,
    pub policy: &'a Configured<'a>,
    pub unmanaged: &'a crate::planner::Unmanaged,
    pub name: &'a dyn Fn(&Host) -> NodeName,
    /// Whether the last fencing of this node still holds.
    pub is_fenced: &'a dyn Fn(&NodeName) -> bool,
    /// The wait for a node whose last fencing was false.
    pub wait_for_survivor: &'a dyn Fn(&NodeName) -> Option<Wait>,
    /// Whether `no-quorum-policy` allows a fencing.
    pub has_quorum: bool,
}

/// What follows from the refusals that a plan still wants.
#[derive(Default)]
pub struct Steps {
    pub waits: Vec<Wait>,
    /// The nodes to fence, each with an operation that needs that.
    pub fencings: Vec<(NodeName, Op, String)>,
}

pub(super) fn role(operation: &Op) -> Role {
    if *operation == Op::Promote { Role::Promoted } else { Role::Active }
}

impl Escalation {
    pub fn refusals(&self) -> &[Unproven] {
        &self.refusals
    }

    pub fn set_refusals(&mut self, refusals: Vec<Unproven>) {
        self.refusals = refusals;
    }

    /// False if the same is known already.
    pub fn add_refusal(&mut self, report: &Unproven) -> bool {
        if self.refusals.contains(report) {
            return false;
        }
        self.refusals.retain(|it| (&it.resource, &it.node) != (&report.resource, &report.node));
        self.refusals.extend(report.refused.then(|| report.clone()));
        true
    }

    pub fn is_refused(&self, resource: &str) -> bool {
        self.refusals.iter().any(|it| it.resource == resource)
    }

    /// Takes a result. `lacks_proof`: another probe or stop there could still help.
    pub fn note_result(
        &mut self,
        place: (AnyNode, String),
        entry: &Entry,
        outcome: Outcome,
        lacks_proof: bool,
    ) {
        let is_stop = entry.operation == Op::Stop;
        let is_futile = match outcome {
            Outcome::NotRun => return,
            Outcome::Succeeded => false,
            Outcome::Found(_) => self.is_refused(&place.1),
            _ => true,
        };
        if is_futile && lacks_proof && (is_stop || entry.is_probe()) {
            let is_answer = entry.status == crate::ExecutionStatus::Done;
            let answer = if is_answer { entry.exit_code.text() } else { entry.status.text() }.to_owned();
            self.failed.insert(place, Check { is_stop, answer });
        } else if entry.interval == 0 && entry.operation != Op::Notify {
            self.failed.remove(&place);
        }
    }

    /// Has the steps on these nodes begin again. Returns whether one of them had failed.
    pub fn retry(&mut self, is_meant: impl Fn(&AnyNode) -> bool) -> bool {
        let before = self.failed.len();
        self.failed.retain(|(node, _), _| !is_meant(node));
        self.failed.len() < before
    }

    /// Node and resource of each check that has given no proof.
    pub fn failed_checks(&self) -> impl Iterator<Item = &(AnyNode, String)> {
        self.failed.keys()
    }

    /// Whether the gate knows less of the resource on this host than the history does, so that no plan would probe or stop it
    /// there, and a step is left.
    pub fn needs_check(&self, gate: &Gate, policy: &Configured<'_>, resource: &str, host: &Host) -> bool {
        let (history, node, is_refused) = (policy.history, any_node(host), self.is_refused(resource));
        let is_unexplained = |role| {
            let Some(is_claimed) = gate.worth_checking_on(resource, role, host, policy) else { return false };
            let may_send = gate.may_send(resource, host, policy);
            match history.resource(&node, resource) {
                None => is_claimed || is_refused || may_send,
                Some(known) if known.highest_role(resource) < Some(role) => true,
                // the gate may have lost the result of a migration in a join round
                Some(known) if known.works(resource) => may_send || is_refused && known.has_sent(resource),
                Some(_) => is_refused,
            }
        };
        if !policy.limited_roles(resource).any(is_unexplained) {
            return false;
        }
        let known = history.resource(&node, resource);
        // a proof is no reason to stop a working copy
        let may_stop = is_refused && known.is_none_or(|it| !it.works(resource));
        let has_step =
            self.failed.get(&(node.clone(), resource.to_owned())).is_none_or(|it| !it.is_stop && may_stop);
        // the plan for an unfinished migration stops the resource where that is needed
        let is_busy = !is_refused && history.is_migrating(resource, &node)
            || history.pending(&node, resource).any(|(_, it)| it.entry.changes_state());
        // the plan may connect to a remote host first
        has_step && !is_busy && history.executor_of(&node).is_none_or(|it| gate.can_prove(it.0, host, policy))
    }

    /// Adds the refusals and the probes to the next plan's input. Probes are made early, since a node cannot be probed after it
    /// has left.
    pub fn edit_input(&self, situation: &Situation<'_>, edits: &mut InputEdits) {
        let Situation { gate, policy, .. } = *situation;
        let mut check = |host: &Host, resource: &str| {
            let is_stop = || self.failed.contains_key(&(any_node(host), resource.to_owned()));
            if self.needs_check(gate, policy, resource, host)
                && !(is_stop() && situation.is_unmanaged(host, resource))
            {
                edits.note(Note::Reprobe, any_node(host), resource.to_owned());
            }
        };
        // not each resource on each host: with hundreds of remote nodes, that would take longer than the plan
        gate.in_use().for_each(|(host, resource)| check(host, resource));
        let refused = BTreeSet::from_iter(self.refusals.iter().map(|it| &it.resource));
        for node in policy.limits.nodes.keys().map(|id| AnyNode::from_id(id)) {
            let (host, known) = (host(&node), policy.history.of_node(&node).keys());
            known.chain(refused.iter().copied()).for_each(|resource| check(&host, resource));
        }
        // also where resource discovery is off
        for (host, resource) in gate.survivors() {
            if policy.is_reachable(host) && policy.history.resource(&any_node(host), resource).is_none() {
                edits.note(Note::Reprobe, any_node(host), resource.to_owned());
            }
        }
        for it in &self.refusals {
            let note = match it.operation {
                Op::Start => Note::RefusedStart,
                Op::Promote => Note::RefusedPromotion,
                _ => continue,
            };
            let mut nodes = policy.limits.nodes.keys().map(|id| AnyNode::from_id(id));
            if let Some(node) = nodes.find(|node| (situation.name)(&host(node)) == it.node) {
                edits.note(note, node, it.resource.clone());
            }
        }
    }

    /// Adapts a plan, and forgets the refusals that it does not want.
    pub fn take_plan(&mut self, situation: &Situation<'_>, planned: &mut Planned) -> Steps {
        let is_like = |it: &Unproven, action: &transition::Action| {
            Op::of(action) == it.operation
                && action.primitive.as_ref().is_some_and(|primitive| *primitive.id == *it.resource)
                && action.node.as_ref().is_some_and(|node| it.node == *node.name)
        };
        self.refusals.retain(|it| {
            planned.refused.contains(&(it.operation.clone(), it.resource.clone(), it.node.clone()))
                || planned.graph.actions().any(|action| is_like(it, action))
        });
        // an unrunnable migration would become a stop
        let migrations = Vec::from_iter(self.refusals.iter().filter(|it| it.operation == Op::MigrateTo));
        planned.remove(|action| migrations.iter().any(|it| is_like(it, action)));
        self.mark_checks(situation.policy, planned);
        let mut steps = Steps::default();
        self.refusals.iter().for_each(|it| self.add_steps(it, situation, planned, &mut steps));
        situation.missing_proofs(self, planned).for_each(|wait| wait.add_to(&mut steps.waits));
        steps
    }

    /// Keeps the errors of requested probes out of the history, and turns a second one into a stop.
    fn mark_checks(&self, policy: &Configured<'_>, planned: &mut Planned) {
        let mut requested = std::mem::take(&mut planned.requested_probes);
        let probes = Vec::from_iter(planned.graph.actions().filter_map(|action| {
            Some((action.id, requested.remove(&action.id)?, crate::planner::in_flight_key(action)?))
        }));
        for (id, stop_timeout, key) in probes {
            let (history, resource) = (policy.history, key.resource.as_str());
            // a restored history is checked as Pacemaker does after a restart, and a migration needs the result
            let is_explained = history
                .resource(&key.node, resource)
                .is_some_and(|it| !(it.is_restored && it.is_active(resource)))
                && !history.is_migrating(resource, &key.node);
            let is_stop = self.failed.contains_key(&(key.node.clone(), key.resource.clone()))
                && self.is_refused(resource);
            planned.for_proofs.extend((is_explained || is_stop).then_some(id));
            if is_stop {
                std::sync::Arc::make_mut(&mut planned.graph).turn_into_stop(id, stop_timeout);
            }
        }
    }

    fn add_steps(&self, refusal: &Unproven, situation: &Situation<'_>, planned: &Planned, steps: &mut Steps) {
        let (gate, policy, role) = (situation.gate, situation.policy, role(&refusal.operation));
        let unfenced = gate.unfenced(policy).filter(|_| policy.requires_fencing(&refusal.resource));
        let mut open = Vec::from_iter(unfenced.map(|host| (host, refusal.resource.as_str(), false)));
        let is_missing = |host: &Host| {
            refusal
                .missing
                .iter()
                .any(|(name, gap)| *name == (situation.name)(host) && *gap != Gap::Untrusted)
        };
        for resource in policy.counted_with(&refusal.resource, role) {
            for (host, is_claimed) in gate.worth_checking(resource, role, policy) {
                if !is_missing(host) && !gate.may_send(resource, host, policy) {
                    continue;
                }
                // a guest that is not known to run is empty once its launcher is proven absent
                let launcher = policy
                    .node(host)
                    .and_then(|it| it.launcher.as_deref())
                    .filter(|_| !policy.is_reachable(host));
                let behind = launcher.into_iter().flat_map(|launcher| {
                    let hosts = gate.worth_checking(launcher, Role::Active, policy).into_iter();
                    hosts.map(move |(host, is_claimed)| (host, launcher, is_claimed))
                });
                let behind = Vec::from_iter(behind);
                let runs = behind.iter().any(|(on, _, is_claimed)| *is_claimed && policy.is_reachable(on));
                open.extend(if behind.is_empty() || runs {
                    vec![(host, resource, is_claimed)]
                } else {
                    behind
                });
            }
        }
        for (host, resource, is_claimed) in open {
            let node = (situation.name)(host);
            let wait = if policy.is_reachable(host) {
                situation.can_prove(host).then(|| self.wait_on_reachable(situation, planned, host, resource))
            } else {
                situation.wait_on_absent(planned, host, resource, is_claimed)
            };
            match wait {
                Some(wait) => {
                    wait.blocking(refusal.operation.clone(), &refusal.resource).add_to(&mut steps.waits)
                }
                None if situation.has_quorum && situation.can_prove(host) => {
                    steps.fencings.push((node, refusal.operation.clone(), refusal.resource.clone()));
                }
                // the wait for quorum, or for the absent cluster nodes, comes first
                None => {}
            }
        }
    }

    pub fn wait_on_reachable(
        &self,
        situation: &Situation<'_>,
        planned: &Planned,
        host: &Host,
        resource: &str,
    ) -> Wait {
        let (place, node) = ((any_node(host), resource.to_owned()), (situation.name)(host));
        let mut planned = planned.graph.actions().filter_map(crate::planner::in_flight_key);
        let is_meant = |key: &crate::history::InFlightKey| {
            (&key.node, &key.resource) == (&place.0, &place.1) && !key.recurs()
        };
        if planned.any(|key| is_meant(&key))
            || situation.policy.history.operations().map(|(key, _)| key).any(is_meant)
        {
            let text = format!("{resource} is being probed or stopped on {node}, where it may be running");
            return Wait::new(WaitKind::Proof, &node, text, vec![Remedy::Follow]);
        }
        let text = match self.failed.get(&place) {
            Some(Check { is_stop, answer }) => {
                let check = if *is_stop { "stop" } else { "probe" };
                format!("{resource} may be running on {node}: its {check} there ended with \"{answer}\"")
            }
            None => {
                format!("{resource} may be running on {node}, where the cluster cannot probe or stop it now")
            }
        };
        let repair = Remedy::RepairAgent { resource: resource.to_owned(), node: node.clone() };
        Wait::new(WaitKind::ProofFailed, &node, text, vec![repair, Remedy::Fence(node.clone())])
    }
}

impl Situation<'_> {
    /// False for a remote host while an absent cluster node, which may be connected to it, is not fenced.
    pub fn can_prove(&self, host: &Host) -> bool {
        self.gate.members().iter().any(|it| self.gate.can_prove(*it, host, self.policy))
    }

    pub fn is_unmanaged(&self, host: &Host, resource: &str) -> bool {
        self.unmanaged.nodes.contains(&String::from(host.clone()))
            || self.unmanaged.resources.contains(resource)
    }

    /// `None` if the host is to be fenced.
    pub fn wait_on_absent(
        &self,
        planned: &Planned,
        host: &Host,
        resource: &str,
        is_claimed: bool,
    ) -> Option<Wait> {
        let (node, policy) = ((self.name)(host), self.policy);
        let (start, confirm) = (Remedy::StartCluster(vec![node.clone()]), Remedy::Confirm(node.clone()));
        let has_action = |operation: &str| {
            planned.graph.actions().any(|it| {
                let subject = it.primitive.as_ref().map(|it| &it.id).or(it.node.as_ref().map(|it| &it.name));
                *it.operation == *operation && subject.is_some_and(|it| node == **it)
            })
        };
        let is_connecting = || {
            has_action("start")
                || policy
                    .history
                    .operations()
                    .any(|(key, it)| node == key.resource && it.entry.changes_state())
        };
        let is_bare = |id: &u32| {
            let is_idle =
                self.gate.pending().contains(id) || self.gate.is_closed(host) && !(self.is_fenced)(&node);
            is_idle && policy.view.hosts.contains(&crate::NodeId(*id))
        };
        let may_run = format!("{resource} may be running on {node}");
        if has_action("stonith") {
            // the plan has its own reason
            return None;
        }
        if let Some(wait) = (self.wait_for_survivor)(&node) {
            return Some(wait);
        }
        let (kind, text, remedies) = match host {
            Host::Node(id) if is_bare(id) => return Some(pending_node(&node)),
            Host::Remote(_) if is_connecting() => (
                WaitKind::Connection,
                format!("{may_run}, which is being connected"),
                vec![Remedy::Follow, confirm],
            ),
            Host::Remote(name) if self.is_unmanaged(host, name) => {
                let text = format!("{may_run}, whose connection is down and unmanaged");
                (WaitKind::UnmanagedNode, text, vec![Remedy::Manage(node.clone()), confirm])
            }
            Host::Remote(_) if policy.node(host).is_some_and(|it| it.launcher.is_some()) => {
                let text = format!("{may_run}, a guest that runs and cannot be connected");
                (WaitKind::UnmanagedNode, text, vec![Remedy::Manage(node.clone()), confirm])
            }
            Host::Node(_) if self.is_unmanaged(host, "") && !(self.is_fenced)(&node) => (
                WaitKind::UnmanagedNode,
                format!("{may_run}, which is away and in maintenance"),
                vec![start, confirm],
            ),
            _ if is_claimed && !(self.is_fenced)(&node) => {
                let remedies = (!host.is_remote())
                    .then_some(start)
                    .into_iter()
                    .chain([confirm])
                    .chain((!policy.is_only_disarmed(&node)).then(|| Remedy::Fence(node.clone())));
                (
                    WaitKind::LeftNode,
                    format!("{may_run}, which left the cluster without stopping it"),
                    remedies.collect(),
                )
            }
            _ => return None,
        };
        Some(Wait::new(kind, &node, text, remedies))
    }
}

pub(super) fn pending_node(node: &NodeName) -> Wait {
    let text = format!("{node} runs Corosync without the cluster daemon, so nothing can be probed there");
    let remedies = vec![Remedy::StartCluster(vec![node.clone()]), Remedy::Confirm(node.clone())];
    Wait::new(WaitKind::PendingNode, node, text, remedies)
}
