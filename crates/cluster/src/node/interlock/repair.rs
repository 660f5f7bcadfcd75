//! How the DC obtains missing proofs: it probes hosts that it can reach, and has the others fenced.

use std::collections::{BTreeMap, BTreeSet};

use interlock::{Gate, Host, Policy, Role};

use super::policy::Configured;
use super::{any_node, host};
use crate::node::Node;
use crate::node::joining::expect_member;
use crate::node::trigger::Trigger;
use crate::planner::Probes;
use crate::{AnyNode, Body, Op, Outbox, Scope};

/// Whether the gate knows less of the resource on this host than the history does, so that no plan would probe or stop it
/// there. `is_refused`: an operation waits for the proof.
fn needs_probe(gate: &Gate, policy: &Configured<'_>, resource: &str, host: &Host, is_refused: bool) -> bool {
    let history = policy.history;
    let is_unexplained = |role| {
        let Some(is_claimed) = gate.worth_checking_on(resource, role, host, policy) else { return false };
        let may_send = gate.may_send(resource, host, policy);
        match history.resource(&any_node(host), resource) {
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
    let node = any_node(host);
    // the plan for an unfinished migration stops the resource where that is needed
    let is_busy = !is_refused && history.is_migrating(resource, &node)
        || history.pending(&node, resource).any(|(_, it)| it.entry.changes_state());
    // the plan may connect to a remote host first
    !is_busy && history.executor_of(&node).is_none_or(|executor| gate.can_prove(executor.0, host, policy))
}

impl Node {
    /// The probes that the next plan has to add, by node. They are made early, since a node cannot be probed after it has left.
    pub(in crate::node) fn probes_for_proofs(&mut self) -> Probes {
        let refused: BTreeSet<String> =
            self.interlock.refusals.iter().map(|it| it.resource.clone()).collect();
        let mut probes = Probes::new();
        let Some((gate, policy)) = self.gate() else { return probes };
        let mut check = |host: &Host, resource: &str| {
            if needs_probe(gate, &policy, resource, host, refused.contains(resource)) {
                probes.entry(any_node(host)).or_default().insert(resource.to_owned());
            }
        };
        // not each resource on each host: with hundreds of remote nodes, that would take longer than the plan
        gate.in_use().for_each(|(host, resource)| check(host, resource));
        for node in policy.limits.nodes.keys().map(|id| AnyNode::from_id(id)) {
            let (host, known) =
                (host(&node), policy.history.nodes.get(&node).into_iter().flat_map(BTreeMap::keys));
            known.chain(&refused).for_each(|resource| check(&host, resource));
        }
        // also where resource discovery is off
        for (host, resource) in gate.survivors() {
            let node = any_node(host);
            if policy.is_reachable(host) && policy.history.resource(&node, resource).is_none() {
                probes.entry(node).or_default().insert(resource.to_owned());
            }
        }
        probes
    }

    /// After a result of this resource, or a fencing: a migration may have ended, so that a probe of its target counts now.
    pub(super) fn plan_second_probes(&mut self, only: Option<&str>) {
        if !self.is_dc() {
            return;
        }
        let Some((gate, policy)) = self.gate() else { return };
        let is_due = |resource: &str| {
            policy.history.histories_of(resource).any(|(node, _)| {
                needs_probe(gate, &policy, resource, &host(node), false)
                    && policy.is_reachable(&host(node))
                    && policy.history.pending(node, resource).all(|(key, _)| key.recurs())
            })
        };
        let migratable =
            policy.limits.resources.iter().filter(|(_, it)| it.migrates).map(|(name, _)| name.as_str());
        let due = Scope::of(
            only.into_iter().chain(migratable.take_while(|_| only.is_none())).filter(|it| is_due(it)),
        );
        if due != Scope::NONE {
            self.trigger(Trigger::Reprobe, None);
            self.abort(&due);
        }
    }

    /// Marks absent hosts as unclean if only a fencing can prove them empty; the scheduler decides whether it may fence.
    /// A host that left cleanly with the resource on it is not fenced: the administrator wanted it to keep running.
    pub(super) fn fence_for_proofs(&mut self, resource: &str, operation: &Op, out: &mut Outbox) {
        let role = if *operation == Op::Promote { Role::Promoted } else { Role::Active };
        let Some((gate, policy)) = self.enforced_gate() else { return };
        let mut hosts: BTreeMap<Host, bool> =
            gate.unfenced(&policy).map(|host| (host.clone(), false)).collect();
        let counted = policy.counted_with(resource, role).into_iter();
        for (host, is_claimed) in counted.flat_map(|it| gate.worth_checking(it, role, &policy)) {
            let behind = match policy.node(host).and_then(|node| node.launcher.as_deref()) {
                Some(launcher) => gate.worth_checking(launcher, Role::Active, &policy),
                None => vec![(host, is_claimed)],
            };
            hosts.extend(behind.into_iter().map(|(host, is_claimed)| (host.clone(), is_claimed)));
        }
        hosts.retain(|host, _| !policy.is_reachable(host));
        for (host, is_claimed) in hosts {
            let (id, name) = (any_node(&host).to_string(), self.name_of_host(&host));
            let mut fencings = self.fencing.records().iter().filter(|record| record.target == name);
            let was_fenced = fencings.any(|record| self.fencing_scene().proves_end(record));
            let is_unclean =
                self.remote_state(&id).is_some_and(|state| state.expected.as_deref() == Some("member"));
            if !is_unclean && (was_fenced || !is_claimed) {
                self.send(Body::Change { operation: expect_member(&id, &name), at: self.now.epoch() }, out);
            }
        }
    }
}
