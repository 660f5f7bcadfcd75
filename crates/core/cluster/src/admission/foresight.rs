//! Finds missing proofs before they do harm (rule 4.33.9). A healthy service is not moved if its start would be refused, and a
//! proof that its recovery would need is shown while it still runs.

use std::collections::{BTreeMap, BTreeSet};

use cib::base_name;
use interlock::{Action, Gap, Host, Order, Policy, Role, Verdict};

use super::escalation::{Escalation, Situation, role};
use super::{Admission, any_node, host};
use crate::context::Context;
use crate::dc::{Place, fencing_target, moves};
use crate::fencing::Fencing;
use crate::planner::{Planned, in_flight_key};
use crate::{Op, Remedy, Wait, WaitKind};

impl Admission {
    /// The places that the plan leaves for a start or promotion that would be refused, each with the waits that say why.
    pub fn refused_moves(
        &mut self,
        planned: &Planned,
        fencing: &Fencing,
        cx: &mut Context,
    ) -> BTreeMap<Place, Vec<Wait>> {
        let all = Vec::from_iter(moves(&planned.graph).filter(|_| cx.options().interlock_enforced));
        if all.is_empty() {
            return BTreeMap::new();
        }
        self.escalate(fencing, cx, |escalation, situation| {
            let (expected, mut refused) = (Expected::of(planned, situation), BTreeMap::new());
            for (from, to) in all {
                let gaps =
                    BTreeSet::from_iter(to.iter().flat_map(|it| situation.lasting_gaps(it, &expected)));
                for place in from.into_iter().filter(|_| !gaps.is_empty()) {
                    let waits =
                        gaps.iter().filter_map(|it| situation.held_move(escalation, planned, &place, it));
                    refused.insert(place.clone(), waits.collect());
                }
            }
            refused
        })
    }
}

/// The proofs that a plan sets out to obtain.
struct Expected {
    fenced: BTreeSet<Host>,
    /// By the resource's name without an instance number. A migration is left to the gate: its refusal stops nothing.
    checked: BTreeSet<(String, Host)>,
    migrating: BTreeSet<String>,
}

impl Expected {
    fn of(planned: &Planned, situation: &Situation<'_>) -> Expected {
        let cx = situation.policy.cx;
        let targets = planned.graph.actions().filter_map(fencing_target);
        let fenced = targets.filter_map(|it| cx.any_node(it)).map(|it| host(&it)).collect();
        let (mut checked, mut migrating) = (BTreeSet::new(), BTreeSet::new());
        for (action, key) in planned.graph.actions().filter_map(|it| Some((it, in_flight_key(it)?))) {
            match Op::of(action) {
                // Pacemaker would not make it, unlike that after a restart, so the move waits for its result
                Op::Monitor
                    if planned.requested_probes.contains_key(&action.id)
                        && cx
                            .history()
                            .resource(&key.node, &key.resource)
                            .is_none_or(|it| !it.is_restored) => {}
                Op::Stop | Op::Demote | Op::Monitor if !key.recurs() => {
                    checked.insert((base_name(&key.resource).to_owned(), host(&key.node)));
                }
                Op::MigrateTo | Op::MigrateFrom => _ = migrating.insert(key.resource),
                _ => {}
            }
        }
        Expected { fenced, checked, migrating }
    }
}

fn operation(place: &Place) -> Op {
    if place.is_role { Op::Promote } else { Op::Start }
}

impl Situation<'_> {
    /// The hosts for whose sake a start or promotion there would be refused, even after the rest of the plan.
    fn lasting_gaps(&self, place: &Place, expected: &Expected) -> Vec<Host> {
        let (resource, policy) = (place.resource.as_str(), self.policy);
        // a remote node may yet be connected, by any member
        let executor = policy.history.executor_of(&place.node).unwrap_or(policy.cx.config().id).0;
        let action = if place.is_role { Action::Promote } else { Action::Start };
        let order = Order { id: "", resource, host: host(&place.node), executor, action };
        let verdict = (!expected.migrating.contains(resource)).then(|| self.gate.judge(&order, policy));
        let Some(Verdict::Refused(mut gaps)) = verdict else { return Vec::new() };
        gaps.retain(|(host, gap)| {
            // what runs in a guest follows from its launcher, and trust from quorum
            let follows = policy.node(host).is_some_and(|it| it.launcher.is_some())
                || *gap == Gap::Untrusted && self.has_quorum;
            let is_checked = matches!(gap, Gap::Unknown | Gap::Claimed)
                && expected.checked.contains(&(base_name(resource).to_owned(), host.clone()));
            !(follows || is_checked || expected.fenced.contains(host))
        });
        let is_copy = |gap: &Gap| matches!(gap, Gap::Unknown | Gap::Claimed);
        let copies = gaps.iter().filter(|(_, gap)| is_copy(gap)).count();
        let has_room = policy.limit(resource, role(&operation(place))).is_none_or(|limit| copies < limit);
        gaps.into_iter().filter(|(_, gap)| !(has_room && is_copy(gap))).map(|(host, _)| host).collect()
    }

    /// Why the resource stays at this place. `None` if the wait for quorum says that.
    fn held_move(
        &self,
        escalation: &Escalation,
        planned: &Planned,
        place: &Place,
        gap: &Host,
    ) -> Option<Wait> {
        let (resource, node) = (&place.resource, (self.name)(&host(&place.node)));
        let wait = self.wait_for_proof(escalation, planned, gap, resource).filter(|_| self.has_quorum)?;
        let (stays, ends) = if place.is_role { ("stays promoted", Op::Demote) } else { ("stays", Op::Stop) };
        let text = format!("{resource} {stays} on {node}, because its move would be refused: {}", wait.text);
        Some(Wait { kind: WaitKind::HeldMove, text, ..wait }.blocking(ends, resource))
    }

    /// For a proof that nothing needs yet, so that no host is fenced for it. `None` while the cluster is obtaining it.
    fn wait_for_proof(
        &self,
        escalation: &Escalation,
        planned: &Planned,
        host: &Host,
        resource: &str,
    ) -> Option<Wait> {
        if self.policy.is_reachable(host) {
            return Some(escalation.wait_on_reachable(self, planned, host, resource))
                .filter(|it| !it.kind.ends_by_itself() && self.can_prove(host));
        }
        let node = (self.name)(host);
        let is_fenced = planned.graph.actions().filter_map(fencing_target).any(|it| node == *it);
        let wait = self.wait_on_absent(planned, host, resource, false).unwrap_or_else(|| {
            let text =
                format!("{resource} may be running on {node}, which has left without a successful probe");
            let start = (!host.is_remote()).then(|| Remedy::StartCluster(vec![node.clone()]));
            let remedies = start.into_iter().chain([Remedy::Confirm(node.clone())]).collect();
            Wait::new(WaitKind::LeftNode, &node, text, remedies)
        });
        (!is_fenced && !wait.kind.ends_by_itself()).then_some(wait)
    }

    /// The waits that the failover of a running service would meet.
    pub(super) fn missing_proofs<'a>(
        &'a self,
        escalation: &'a Escalation,
        planned: &'a Planned,
    ) -> impl Iterator<Item = Wait> + 'a {
        let (gate, policy) = (self.gate, self.policy);
        let failed = escalation.failed_checks().map(|(node, resource)| (host(node), resource.as_str()));
        let absent = gate.unknown_on_absent(policy).map(|(host, resource)| (host.clone(), resource));
        let all = failed.chain(absent).filter(|_| policy.options.interlock_enforced && self.has_quorum);
        all.filter_map(move |(host, resource)| {
            let is_needed = |role: &Role| {
                let mut others = policy.history.histories_of(resource).filter(|it| *it.0 != any_node(&host));
                policy.limit(resource, *role) == Some(1)
                    && gate.worth_checking_on(resource, *role, &host, policy).is_some()
                    && others.any(|(_, it)| it.works(resource) && it.highest_role(resource) >= Some(*role))
            };
            let role = [Role::Active, Role::Promoted].into_iter().find(is_needed)?;
            let is_shown = !escalation.is_refused(resource) && !self.unmanaged.resources.contains(resource);
            let wait = self.wait_for_proof(escalation, planned, &host, resource).filter(|_| is_shown)?;
            Some(wait.blocking(if role == Role::Promoted { Op::Promote } else { Op::Start }, resource))
        })
    }
}
