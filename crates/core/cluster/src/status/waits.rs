//! The list of [`Wait`]s. Each node derives most of it; the DC publishes what follows from its plan.

use cib::options::NoQuorumPolicy;
use serde::{Deserialize, Serialize};

use super::Status;
use crate::admission::Admission;
use crate::context::Context;
use crate::dc::Dc;
use crate::fencing::Fencing;
use crate::members::Condition;
use crate::wait::{Published, names};
use crate::{Body, Feature, NodeId, NodeName, Op, OperationKey, Phase, Remedy, Unproven, Wait, WaitKind};

/// An operation is listed once it has run for so many seconds.
const SLOW: i64 = 5;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Waits {
    published: Published,
    /// The members may have refusals that the DC has dropped.
    is_outdated: bool,
}

impl Waits {
    pub fn check(&self) {
        assert!(self.published.waits.iter().all(|it| it.since.is_some()), "each wait has its beginning");
    }

    /// Takes the waits of a new plan. Returns them if the members have others.
    fn publish(&mut self, mut new: Published, now: i64) -> Option<Published> {
        for wait in &mut new.waits {
            wait.since =
                self.published.waits.iter().find(|it| it.is_same(wait)).map_or(Some(now), |it| it.since);
        }
        let is_news = std::mem::take(&mut self.is_outdated) || new != self.published;
        self.published = new;
        is_news.then(|| self.published.clone())
    }
}

impl Status {
    /// A join round has ended, so the DC has published nothing yet.
    pub fn begin_term(&mut self) {
        self.waits = Waits::default();
    }

    /// Whether the DC's plan waits for something.
    pub fn has_published_waits(&self) -> bool {
        !self.waits.published.waits.is_empty()
    }

    /// The members have a new refusal, so the next plan's waits are published in any case.
    pub fn outdate_waits(&mut self) {
        self.waits.is_outdated = true;
    }

    pub fn publish_waits(&mut self, waits: Vec<Wait>, admission: &Admission, cx: &mut Context) {
        let new = Published { waits, refusals: admission.refusals().to_vec() };
        if let Some(published) = self.waits.publish(new, cx.now.epoch()).filter(|_| cx.has(Feature::Waits)) {
            cx.send(Body::Waits(published));
        }
    }

    /// Adds a failed fencing to the waits of the last plan.
    pub fn publish_also(&mut self, wait: Wait, admission: &Admission, cx: &mut Context) {
        let is_held_up = |it: &&Unproven| it.missing.iter().any(|(node, _)| wait.nodes.contains(node));
        let refusals = admission.refusals().iter().filter(is_held_up);
        let blocked = refusals.map(|it| (it.operation.clone(), it.resource.clone())).collect();
        let mut waits = self.waits.published.waits.clone();
        if !waits.iter().any(|it| it.is_same(&wait)) {
            waits.push(Wait { blocked, ..wait });
            self.publish_waits(waits, admission, cx);
        }
    }

    pub fn on_waits(&mut self, published: Published, admission: &mut Admission, cx: &Context) {
        if !cx.is_dc() {
            admission.take_refusals(published.refusals.clone());
            self.waits.published = published;
        }
    }

    /// Those that need an administrator come first.
    pub fn waits(&self, dc: &Dc, fencing: &Fencing, cx: &Context) -> Vec<Wait> {
        let mut all = Vec::from_iter(wait_for_quorum(cx).into_iter().chain(wait_for_members(dc, cx)));
        all.extend(self.waits.published.waits.iter().filter(|_| cx.is_joined()).cloned());
        fencing.waits(cx.now).for_each(|wait| wait.add_to(&mut all));
        let slow =
            cx.history().busy_operations().filter(|(_, it)| cx.now.epoch() - it.entry.last_change >= SLOW);
        for (key, operation) in slow {
            let (node, since) = (NodeName::from(cx.name_of_any(&key.node)), operation.entry.last_change);
            let text = format!(
                "the {} of {} on {node} has not finished",
                operation.entry.description(),
                key.resource
            );
            let limit = (operation.start_delay + operation.timeout).div_ceil(1000);
            let deadline = since.checked_add_unsigned(limit).filter(|_| operation.timeout > 0);
            let wait = Wait::new(WaitKind::Operation, &node, text, vec![Remedy::Follow]);
            let wait = Wait { since: Some(since), deadline, ..wait }
                .blocking(operation.entry.operation.clone(), &key.resource);
            all.push(wait);
        }
        for (key, until) in dc.repeats().paused(cx.now.monotonic) {
            let node = NodeName::from(cx.name_of_any(&key.node));
            let text =
                format!("{} keeps failing on {node}, and is tried again after a backoff", key.resource);
            let repair = Remedy::RepairAgent { resource: key.resource.clone(), node: node.clone() };
            let wait = Wait {
                deadline: Some(cx.now.epoch_of(until)),
                ..Wait::new(WaitKind::Backoff, &node, text, vec![repair])
            };
            let is_promotion = key.key == OperationKey::new(&key.resource, &Op::Promote, 0);
            wait.blocking(if is_promotion { Op::Promote } else { Op::Start }, &key.resource).add_to(&mut all);
        }
        all.extend(dc.loops().waits());
        all.sort_by_key(|it| !it.kind.needs_administrator());
        all
    }
}

fn names_of(ids: impl IntoIterator<Item = NodeId>, cx: &Context) -> Vec<NodeName> {
    ids.into_iter().map(|id| cx.known_name(id).into()).collect()
}

fn wait_for_quorum(cx: &Context) -> Option<Wait> {
    if let Some(until) = cx.membership.awaits_daemons_until() {
        let nodes =
            names_of(cx.view().hosts.iter().copied().filter(|id| !cx.view().members.contains(id)), cx);
        let text =
            format!("quorum does not count while the daemon may still start on {}", names(&nodes, " and "));
        let wait = Wait::new(
            WaitKind::NodeStart,
            nodes.first()?,
            text,
            vec![Remedy::Follow, Remedy::StartCluster(nodes.clone())],
        );
        return Some(Wait { nodes, deadline: Some(cx.now.epoch_of(until)), ..wait });
    }
    let is_waiting =
        cx.is_joined() && !cx.view().quorate && cx.options().no_quorum_policy != NoQuorumPolicy::Ignore;
    let absent = cx.config().peers.iter().map(|peer| peer.id).filter(|id| !cx.view().hosts.contains(id));
    let nodes = Some(names_of(absent, cx)).filter(|it| is_waiting && !it.is_empty())?;
    let text = format!("there is no quorum without {}", names(&nodes, " and "));
    let wait = Wait::new(WaitKind::Quorum, &nodes[0], text, vec![Remedy::StartCluster(nodes.clone())]);
    Some(Wait { nodes, ..wait })
}

/// For the members of a join round, for nodes that are starting, or for the DC.
fn wait_for_members(dc: &Dc, cx: &Context) -> Option<Wait> {
    let restart = |nodes: &[NodeName]| {
        std::iter::once(Remedy::Follow).chain(nodes.iter().cloned().map(Remedy::RestartDaemon)).collect()
    };
    let (kind, nodes, what, until) = if cx.membership.phase() == Phase::Joining {
        let silent = cx
            .membership
            .round()
            .awaited_winner()
            .map_or_else(|| cx.membership.round().silent_of(cx.view().members.clone()), |it| vec![it]);
        (
            WaitKind::JoinRound,
            names_of(silent, cx),
            "the join round has no answer from",
            cx.membership.round().deadline()?,
        )
    } else if dc.watch().is_silent() {
        (
            WaitKind::SilentDc,
            names_of(cx.members().dc(), cx),
            "there is no answer from the DC",
            dc.watch().next_deadline()?,
        )
    } else {
        let is_absent = |id: &NodeId| {
            !matches!(cx.hosts().condition(*id), Condition::Member | Condition::Down | Condition::Lost)
        };
        let nodes = names_of(cx.config().peers.iter().map(|peer| peer.id).filter(is_absent), cx);
        (
            WaitKind::NodeStart,
            nodes,
            "nothing is planned while the daemon may still start on",
            dc.coordinator()?.held_until()?,
        )
    };
    let remedies = if kind == WaitKind::NodeStart {
        vec![Remedy::Follow, Remedy::StartCluster(nodes.clone())]
    } else {
        restart(&nodes)
    };
    let wait = Wait::new(kind, nodes.first()?, format!("{what} {}", names(&nodes, " and ")), remedies);
    Some(Wait { nodes, deadline: Some(cx.now.epoch_of(until)), ..wait })
}
