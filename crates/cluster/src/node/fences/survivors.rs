//! Nodes that are heard after they were reported as fenced (rules 4.58.2, 4.58.5, 4.58.6).

use std::collections::BTreeMap;

use cib::options::NoQuorumPolicy;

use super::suspects::Watch;
use crate::event::Severity;
use crate::fencing::device::Device;
use crate::fencing::distrust::{DISTRUSTED, FalseSuccess, explanation};
use crate::fencing::executor::has_automatic_on;
use crate::fencing::inquiry::agent;
use crate::fencing::{FenceRecord, FenceState, Survival, outlook};
use crate::interface::Outbox;
use crate::join::Hello;
use crate::membership::NodeId;
use crate::message::{Body, Survivor};
use crate::node::Node;
use crate::protocol::Feature;
use crate::request::Edit;
use crate::{AnyNode, NodeName, Remedy, Wait, WaitKind};

impl Node {
    /// Whether the fencing is false if its target is heard afterwards. That is normal if it only cuts off storage or network.
    pub(super) fn claims_end(&self, record: &FenceRecord) -> bool {
        let used = || record.devices.iter().filter_map(|id| self.fencing.devices().get(id));
        let stops_host = |it: &Device| it.stops_host() && !self.unfences(it);
        self.has(Feature::FalseFencingIsNoProof)
            && (used().any(stops_host) || used().all(|it| it.is_watchdog() || it.does_nothing()))
    }

    /// An agent whose `on` is automatic cuts off storage or network.
    fn unfences(&self, device: &Device) -> bool {
        has_automatic_on(self.executor.agent_metadata(&agent(device)))
    }

    /// A member was fenced. If the view still has its daemon, nothing may be started before that could object. On Corosync, a
    /// host that is really down has left the view by now.
    pub(super) fn await_objection(&mut self, member: NodeId, record: &FenceRecord) {
        if self.view.members.contains(&member) && self.claims_end(record) {
            self.fencing.suspects.await_objection(member, self.now.monotonic);
        }
    }

    pub(in crate::node) fn awaits_objection(&self) -> bool {
        self.fencing.suspects.awaits_objection()
    }

    /// A node that was announced as fenced is heard: its device lies, or cuts off something else than power.
    pub(in crate::node) fn on_fence_survived(
        &mut self,
        from: NodeId,
        operation: &str,
        survivor: Option<Survivor>,
        out: &mut Outbox,
    ) {
        let Some(mut record) = self.fencing.history.get(operation).cloned() else { return };
        let survivor = survivor.filter(|_| self.has(Feature::FalseFencingIsNoProof));
        let mut watch = None;
        if let Some(Survivor { remains, boot, lingers }) = survivor {
            record.survival = Some(if lingers { Survival::Open } else { Survival::Lasting });
            watch = lingers.then(|| Watch::begin(from, boot, &self.fencing_scene()));
            self.cancel_proof_of_fencing(from, remains);
        }
        let text = self.note_survivor(record, watch);
        if from != self.config.id {
            self.notice(Severity::Error, text, out);
        }
    }

    /// The DC tells the members of the survivors that it has seen go down.
    pub(in crate::node) fn report_late_fencings(&mut self, out: &mut Outbox) {
        for operation in self.fencing.suspects.take_late() {
            if self.has(Feature::FalseFencingIsNoProof) {
                self.send(Body::FenceWasLate { operation }, out);
            }
        }
    }

    /// The fencing counts after all, and its devices stay in use.
    pub(in crate::node) fn on_late_fencing(&mut self, from: NodeId, operation: &str, out: &mut Outbox) {
        let Some(known) = self.fencing.history.get(operation).cloned() else { return };
        let record = FenceRecord { survived: true, survival: Some(Survival::Brief), ..known };
        if !self.fencing.history.take(&record) {
            return;
        }
        let (target, devices) = (&record.target, record.devices.join(" and "));
        let text = format!(
            "{target} went down shortly after {devices} had reported success, so that fencing counts"
        );
        self.notice(Severity::Warning, text, out);
        if self.fencing_scene().proves_end(&record) {
            self.clear_idle();
            self.restore_proof_of_fencing(&record, from, out);
        }
    }

    /// A daemon that was cut off when it was fenced is back. The result is in another's hello, so it is older than this round.
    pub(super) fn find_survivors(&mut self, hellos: &BTreeMap<NodeId, Hello>, out: &mut Outbox) {
        hellos.values().for_each(|hello| self.fencing.suspects.hear(hello));
        for told in hellos.values().flat_map(|hello| &hello.fencing) {
            let is_heard = || hellos.values().any(|it| told.is_about(Some(&it.incarnation)));
            if told.state != FenceState::Done
                || !told.takes_down()
                || told.merged_into.is_some()
                || !is_heard()
            {
                continue;
            }
            let is_news = |known: &&FenceRecord| !known.survived && self.false_success(known).is_some();
            if let Some(record) = self.fencing.history.get(&told.id).filter(is_news).cloned() {
                let text = self.note_survivor(record, None);
                self.notice(Severity::Error, text, out);
            }
        }
    }

    /// Returns the report.
    fn note_survivor(&mut self, record: FenceRecord, watch: Option<Watch>) -> String {
        self.fencing.history.take(&FenceRecord { survived: true, ..record.clone() });
        let (target, devices) = (&record.target, record.devices.join(", "));
        if let Some(failure) = self.false_success(&record) {
            let text = match watch {
                Some(_) => format!(
                    "{devices} reported success, but {target} is still running: waiting for it to go down"
                ),
                None => explanation(target, &failure.devices.join(" and ")),
            };
            self.fencing.suspects.add(&record.id, failure, self.view.quorate, watch);
            match record.survival {
                Some(_) => text,
                None => format!("{text}. Resources that were recovered elsewhere may have run twice"),
            }
        } else if devices.is_empty() {
            format!(
                "{target} was confirmed to be off, but is still running: resources recovered elsewhere may have run twice. Check the host itself before the next 'pcs stonith confirm {target}'"
            )
        } else {
            format!(
                "{target} was reported as fenced by {devices}, but is still running: unless that device cuts off storage or network instead of power, it must not be trusted; test it with 'systole fence test {target}'"
            )
        }
    }

    pub(super) fn false_success(&self, record: &FenceRecord) -> Option<FalseSuccess> {
        let all = self.fencing.devices();
        let used = record.devices.iter().filter_map(|id| all.get(id));
        let used = used.filter(|it| !self.unfences(it));
        FalseSuccess::of(&record.target, record.seconds(), used, all).filter(|_| !record.devices_changed)
    }

    /// The change that stores the oldest false success. If the target is still away and other devices can fence it, it also
    /// becomes unclean again, so that they do.
    ///
    /// A minority waits, since its configuration must not become the newer one. That does not hold for the rest of a majority:
    /// a device that resets the wrong host takes two votes away at once.
    pub(in crate::node) fn distrust_change(&self) -> Option<Edit> {
        let all = self.fencing.devices();
        let may_fence = || self.view.quorate || self.options().no_quorum_policy == NoQuorumPolicy::Ignore;
        let mut due =
            self.fencing.suspects.false_successes().filter(|(_, had_quorum)| *had_quorum || may_fence());
        let (failure, value) = due.find_map(|(it, _)| Some((it, it.attribute(all)?)))?;
        let target = &failure.target;
        let mut edits = vec![self.permanent_attribute(target, DISTRUSTED, Some(&value)).ok()?];
        let has_other_way = self.can_fence_without(target, &failure.devices);
        let latest =
            self.fencing.records().iter().rfind(|it| it.target == *target && it.merged_into.is_none());
        let is_unfenced =
            latest.is_some_and(|it| it.survived && self.fencing_scene().is_about_latest_run(it));
        if self.options().fencing_enabled && has_other_way && is_unfenced && self.member_id(target).is_none()
        {
            edits.extend(
                self.replica.node_id(target).map(|id| crate::node::hosts::states::unclean(id, target)),
            );
        }
        Some(Edit::Transaction(edits))
    }

    fn can_fence_without(&self, target: &str, devices: &[String]) -> bool {
        let members: Vec<String> = self.members.all().map(|it| it.name().to_owned()).collect();
        let watchdog = self.options().fencing_watchdog_timeout != 0;
        let mut ways = outlook::of_node(self.fencing.devices(), target, &members, watchdog).ways.into_iter();
        ways.any(|way| way.devices.iter().all(|id| !devices.contains(id)))
    }

    /// The false fencing of an absent node that has not been back, fenced or confirmed since.
    fn false_fencing(&self, target: &str) -> Option<&FenceRecord> {
        let is_end = |it: &&FenceRecord| {
            it.target == target && it.merged_into.is_none() && self.fencing_scene().proves_end(it)
        };
        self.fencing.records().iter().rfind(is_end).filter(|it| it.is_false())
    }

    /// For the hosts that may still go down.
    pub(in crate::node) fn waits_for_survivors(&self) -> impl Iterator<Item = Wait> {
        self.fencing.suspects.watched().map(|(node, until)| {
            let text = format!("{node} was reported as fenced, and has not gone down yet");
            let remedies = vec![Remedy::Follow, Remedy::Confirm(node.clone())];
            Wait {
                deadline: Some(self.epoch_of(until)),
                ..Wait::new(WaitKind::Fencing, node, text, remedies)
            }
        })
    }

    /// For an operation that lacks a proof from this node, if the reason is a false fencing.
    pub(in crate::node) fn wait_for_survivor(&self, node: &NodeName) -> Option<Wait> {
        let record = self.false_fencing(node)?;
        self.waits_for_survivors().find(|it| it.nodes[0] == *node).or_else(|| {
            let text = format!(
                "{node} kept running after it was reported as fenced, so its services may still run there"
            );
            let mut remedies = vec![Remedy::StartCluster(vec![node.clone()]), Remedy::Confirm(node.clone())];
            remedies
                .extend(self.can_fence_without(node, &record.devices).then(|| Remedy::Fence(node.clone())));
            Some(Wait::new(WaitKind::LeftNode, node, text, remedies))
        })
    }

    /// For `status`: what may still run on the targets of false fencings, and what of that runs elsewhere too.
    pub(in crate::node) fn problems_of_survivors(&self) -> Vec<String> {
        let mut problems = Vec::new();
        for peer in self.config.peers.iter().filter(|peer| self.false_fencing(&peer.name).is_some()) {
            let (node, remaining) = (&peer.name, self.remaining_services(peer.id));
            let elsewhere = |resource: &str| {
                let is_active =
                    |(_, it): &(&AnyNode, &crate::history::ResourceHistory)| it.is_active(resource);
                Vec::from_iter(
                    self.history.histories_of(resource).filter(is_active).map(|(it, _)| self.name_of_any(it)),
                )
            };
            let describe = |resource: &&str| {
                let limit = self.configured_limits().resources.get(*resource).and_then(|it| it.copies);
                let others = elsewhere(resource);
                match limit.is_some_and(|limit| others.len() >= limit) {
                    true => format!("{resource} (it may run twice: also on {})", others.join(", ")),
                    false => (*resource).to_owned(),
                }
            };
            if !remaining.is_empty() {
                problems.push(format!(
                    "{node} kept running after it was reported as fenced, and may still run {}. Start the cluster there, or \
                     switch it off and run '{}'",
                    Vec::from_iter(remaining.iter().map(describe)).join(", "),
                    Remedy::Confirm(node.clone()).command()
                ));
            }
        }
        problems
    }
}
