//! How the DC obtains missing proofs: it probes hosts that it can reach, and has the others fenced.

use std::collections::{BTreeMap, BTreeSet};

use interlock::{Gate, Host, Policy, Role};

use super::policy::Configured;
use super::{any_node, host};
use crate::node::Node;
use crate::node::joining::modify_status;
use crate::node::trigger::Trigger;
use crate::text::Fragment;
use crate::{AnyNode, Body, Op, Outbox};

/// The hosts on which the gate knows less of a resource than the history does, so that no plan would probe or stop
/// it there. `is_refused`: an operation waits for these proofs.
fn hosts_to_probe(
    gate: &Gate,
    policy: &Configured<'_>,
    resource: &str,
    is_refused: bool,
) -> BTreeSet<AnyNode> {
    let mut nodes = BTreeSet::new();
    for role in policy.limited_roles(resource) {
        for (host, is_claimed) in gate.worth_checking(resource, role, policy) {
            let node = any_node(host);
            // the plan for an unfinished migration stops the resource where that is needed
            if !is_refused && policy.history.is_migrating(resource, &node) {
                continue;
            }
            let is_unexplained = match policy.history.resource(&node, resource) {
                None => is_claimed || is_refused || gate.may_send(resource, host, policy),
                Some(history) => {
                    history.highest_role(resource) < Some(role)
                        || if history.works(resource) {
                            // the gate may have lost the result of its migration in a join round
                            gate.may_send(resource, host, policy) || is_refused && history.has_sent(resource)
                        } else {
                            is_refused
                        }
                }
            };
            let is_busy = policy.history.pending(&node, resource).any(|(_, it)| it.entry.changes_state());
            // the plan may connect to a remote host first
            let would_count = || match policy.history.executor_of(&node) {
                Some(executor) => gate.can_prove(executor.0, host, policy),
                None => true,
            };
            if is_unexplained && !is_busy && would_count() {
                nodes.insert(node);
            }
        }
    }
    nodes
}

impl Node {
    /// The probes that the next plan has to add, by node. They are made early, since a node cannot be probed after it has left.
    pub(in crate::node) fn probes_for_proofs(&mut self) -> BTreeMap<AnyNode, Vec<String>> {
        let refused: BTreeSet<String> =
            self.interlock.refusals.iter().map(|it| it.resource.clone()).collect();
        let mut probes: BTreeMap<AnyNode, Vec<String>> = BTreeMap::new();
        let Some((gate, policy)) = self.gate() else { return probes };
        for resource in policy.limits.resources.keys() {
            for node in hosts_to_probe(gate, &policy, resource, refused.contains(resource)) {
                probes.entry(node).or_default().push(resource.clone());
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
        let needs_probe = |resource: &str| {
            let is_idle = |node: &AnyNode| {
                policy.is_reachable(&host(node))
                    && policy.history.resource(node, resource).is_some()
                    && policy.history.pending(node, resource).all(|(key, _)| key.recurs())
            };
            hosts_to_probe(gate, &policy, resource, false).iter().any(is_idle)
        };
        let mut migratable = policy.limits.resources.iter().filter(|(_, it)| it.migrates);
        if only.map_or_else(|| migratable.any(|(resource, _)| needs_probe(resource)), needs_probe) {
            self.trigger(Trigger::Reprobe, None);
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
                let mut state = Fragment::new();
                state
                    .open("node_state")
                    .attribute("id", id)
                    .attribute("uname", name)
                    .attribute("expected", "member");
                self.send(
                    Body::Change { operation: modify_status(state.finish()), at: self.now.epoch() },
                    out,
                );
            }
        }
    }
}
