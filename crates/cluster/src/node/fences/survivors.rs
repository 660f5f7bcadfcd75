//! Nodes that are heard after they were reported as fenced (rules 4.58.2, 4.58.5).

use std::collections::BTreeMap;

use cib::options::NoQuorumPolicy;

use crate::event::Severity;
use crate::fencing::distrust::{DISTRUSTED, FalseSuccess, explanation};
use crate::fencing::executor::has_automatic_on;
use crate::fencing::inquiry::agent;
use crate::fencing::{FenceRecord, FenceState, outlook};
use crate::interface::Outbox;
use crate::join::Hello;
use crate::membership::NodeId;
use crate::node::Node;
use crate::request::Edit;

impl Node {
    /// A node that was announced as fenced is heard: its device lies, or cuts off something else than power.
    pub(in crate::node) fn on_fence_survived(&mut self, from: NodeId, operation: &str, out: &mut Outbox) {
        let Some(record) = self.fencing.history.get(operation).cloned() else { return };
        let text = self.note_survivor(record);
        if from != self.config.id {
            self.notice(Severity::Error, text, out);
        }
    }

    /// A daemon that was cut off when it was fenced is back. The result is in another's hello, so it is older than this round.
    pub(super) fn find_survivors(&mut self, hellos: &BTreeMap<NodeId, Hello>, out: &mut Outbox) {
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
                let text = self.note_survivor(record);
                self.notice(Severity::Error, text, out);
            }
        }
    }

    /// Returns the report.
    fn note_survivor(&mut self, record: FenceRecord) -> String {
        self.fencing.history.take(&FenceRecord { survived: true, ..record.clone() });
        let (target, devices) = (&record.target, record.devices.join(", "));
        if let Some(failure) = self.false_success(&record) {
            let why = explanation(target, &failure.devices.join(" and "));
            self.fencing.false_successes.push((failure, self.view.quorate));
            format!("{why}. Resources that were recovered elsewhere may have run twice")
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

    /// An agent whose `on` is automatic cuts off storage or network.
    fn false_success(&self, record: &FenceRecord) -> Option<FalseSuccess> {
        let all = self.fencing.devices();
        let used = record.devices.iter().filter_map(|id| all.get(id));
        let used = used.filter(|it| !has_automatic_on(self.executor.agent_metadata(&agent(it))));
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
            self.fencing.false_successes.iter().filter(|(_, had_quorum)| *had_quorum || may_fence());
        let (failure, value) = due.find_map(|(it, _)| Some((it, it.attribute(all)?)))?;
        let target = &failure.target;
        let mut edits = vec![self.permanent_attribute(target, DISTRUSTED, Some(&value)).ok()?];
        let members: Vec<String> = self.members.all().map(|it| it.name().to_owned()).collect();
        let watchdog = self.options().fencing_watchdog_timeout != 0;
        let mut ways = outlook::of_node(all, target, &members, watchdog).ways.into_iter();
        let has_other_way = ways.any(|way| way.devices.iter().all(|id| !failure.devices.contains(id)));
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
}
