//! Causes that lie in what happened before.

use std::collections::BTreeMap;

use cib::status::HistoryEntry;
use cib::value::Score;
use scheduler::model::{MultipleActive, NodeId, ResourceId};
use scheduler::state::FailedEntry;

use super::Search;
use crate::status::words;
use crate::why::cause::{Cause, Moment, NodeTrouble};

/// For how many seconds a failure counts as the reason for a pending start.
const RECENT: i64 = 3600;

/// Above this fail count, waiting for the next recovery is poor advice.
const MANY_FAILURES: i32 = 10;

/// The status of an operation that timed out.
const TIMED_OUT: i64 = 2;

/// Result and status of what is not installed.
const NOT_INSTALLED: (i64, i64) = (5, 7);

impl Search<'_, '_> {
    /// Why a resource is blocked.
    pub(super) fn blocked(&self, leaf: ResourceId) -> Vec<Cause> {
        let it = &self.model.resources[leaf];
        if let Some(ticket) = self.frozen_by(leaf) {
            return vec![ticket];
        }
        let beside = it.parent.map_or(&[][..], |parent| &self.model.resources[parent].children);
        let is_double = |id: &&ResourceId| {
            let it = &self.model.resources[**id];
            it.active_on.len() > 1 && it.multiple_active == MultipleActive::Block
        };
        if let Some(double) = std::iter::once(&leaf).chain(beside).find(is_double) {
            return vec![self.several_times(*double)];
        }
        // another instance may have failed elsewhere
        let failed = self.model.state.failed.iter().filter(|failed| self.is_of(failed, leaf));
        let own = failed.max_by_key(|failed| (it.active_on.contains(&failed.node), failed.resource == leaf));
        let node = own.map(|failed| failed.node).or(it.active_on.first().copied());
        node.map(|node| self.failed(leaf, node, true)).into_iter().collect()
    }

    /// The failures that the resource is being recovered from: the latest on each node.
    pub fn recovery(&self, leaf: ResourceId) -> Vec<Cause> {
        let it = &self.model.resources[leaf];
        let is_current = |failed: &&FailedEntry<'_>| {
            let is_recent = failed.entry.last_rc_change.is_some_and(|at| at > self.model.now - RECENT);
            is_recent || it.failed && failed.resource == leaf || failed.entry.operation() == Some("promote")
        };
        let all = self.model.state.failed.iter().filter(|failed| self.is_of(failed, leaf)).filter(is_current);
        let all = all.filter(|failed| !crate::health::replication::is_refusal(failed.entry));
        let latest: BTreeMap<NodeId, &HistoryEntry> = all.map(|failed| (failed.node, failed.entry)).collect();
        let cause = |(node, entry): (NodeId, &HistoryEntry)| Cause::Recovering {
            resource: it.configured_id.to_string(),
            node: self.node_name(node),
            operation: entry.operation().unwrap_or("operation").to_owned(),
            result: result(entry),
            unlimited_failures: self.unlimited_failures(leaf, node),
        };
        latest.into_iter().map(cause).collect()
    }

    /// The fail count of a resource that keeps failing on a node and stays there. A clone's instance has nowhere to move.
    fn unlimited_failures(&self, leaf: ResourceId, node: NodeId) -> Option<i32> {
        let it = &self.model.resources[leaf];
        let mut around = std::iter::successors(Some(leaf), |id| self.model.resources[*id].parent);
        if it.has_threshold() || around.any(|id| self.model.resources[id].is_clone()) {
            return None;
        }
        let name = self.node_name(node);
        let found =
            self.run.fail_counts.iter().find(|count| count.node == name && count.resource == *it.id)?;
        Some(found.count).filter(|count| MANY_FAILURES < *count && *count < Score::INFINITY.value())
    }

    /// The failure of an unmanaged resource, or of its node, which the cluster will not recover.
    pub fn unmanaged_failure(&self, leaf: ResourceId) -> Option<Cause> {
        let it = &self.model.resources[leaf];
        let node = *it.active_on.first().filter(|_| !it.managed && !it.blocked)?;
        match super::trouble(self.model, node) {
            Some(state @ (NodeTrouble::Unclean | NodeTrouble::Failed | NodeTrouble::Offline)) => {
                Some(self.run.facts.node_cause(&self.node_name(node), state))
            }
            _ => it.failed.then(|| self.failed(leaf, node, false)),
        }
    }

    pub(super) fn several_times(&self, resource: ResourceId) -> Cause {
        let it = &self.model.resources[resource];
        let recorded = scheduler::state::found_multiply_active_on(self.model, resource);
        if !recorded.is_empty() {
            let nodes = recorded.into_iter().map(|node| self.node_name(node)).collect();
            return Cause::WasMultiplyActive { resource: it.configured_id.to_string(), nodes };
        }
        let nodes = it.active_on.iter().map(|node| self.node_name(*node)).collect();
        Cause::SeveralTimes { resource: it.configured_id.to_string(), nodes }
    }

    /// A lost ticket with `loss-policy=freeze`.
    fn frozen_by(&self, leaf: ResourceId) -> Option<Cause> {
        let around = std::iter::successors(Some(leaf), |id| self.model.resources[*id].parent);
        let mut tickets = around.flat_map(|id| &self.model.resources[id].tickets);
        let lost = tickets.find(|id| !self.model.tickets[**id].granted)?;
        Some(self.ticket(*lost))
    }

    pub(super) fn ticket(&self, id: scheduler::model::TicketId) -> Cause {
        let ticket = &self.model.tickets[id];
        let state = self.model.cib.status.tickets.iter().find(|it| *it.id == *ticket.id);
        // booth writes the id of the site that leads; 0 and -1 stand for none
        let owner = state.and_then(|it| it.attributes.iter().find(|(name, _)| &**name == "owner"));
        let elsewhere =
            !ticket.granted && owner.is_some_and(|(_, id)| !matches!(&**id, "" | "0" | "-1" | "4294967295"));
        Cause::Ticket { ticket: ticket.id.to_string(), standby: ticket.granted && ticket.standby, elsewhere }
    }

    fn is_of(&self, failed: &FailedEntry<'_>, leaf: ResourceId) -> bool {
        let configured = |id: ResourceId| &self.model.resources[id].configured_id;
        failed.resource == leaf || configured(failed.resource) == configured(leaf)
    }

    /// What failed there, from the history.
    pub(super) fn failed(&self, leaf: ResourceId, node: NodeId, blocked: bool) -> Cause {
        let it = &self.model.resources[leaf];
        let (resource, name) = (it.configured_id.to_string(), self.node_name(node));
        let mut entries = self.model.state.failed.iter().rev();
        let entry = entries.find(|failed| failed.node == node && self.is_of(failed, leaf)).map(|it| it.entry);
        if entry.is_some_and(is_not_installed) && !blocked {
            let agent = it.agent().map(agent_name).unwrap_or_default();
            let result = entry.and_then(HistoryEntry::exit_reason).unwrap_or_default().to_owned();
            return Cause::AgentMissing { resource, node: name, agent, result };
        }
        let operation = entry.and_then(HistoryEntry::operation).unwrap_or("an operation").to_owned();
        Cause::Failed {
            resource,
            node: name,
            operation,
            result: entry.map(result).unwrap_or_default(),
            blocked,
        }
    }

    /// The failures of a resource, or of what it launches, that have reached its threshold.
    pub(super) fn threshold(&self, resource: ResourceId, node: NodeId, failures: Score) -> Cause {
        let it = &self.model.resources[resource];
        let name = self.node_name(node);
        let count_of = |id: &ResourceId| {
            let id = self.model.resources[*id].printable_id();
            self.run.fail_counts.iter().find(|count| count.node == name && count.resource == **id)
        };
        let guilty = std::iter::once(&resource).chain(&it.launched).find_map(|id| Some((*id, count_of(id)?)));
        let timeout = cib::value::seconds_from_milliseconds(it.failure_timeout) as i64;
        let last = guilty.and_then(|(_, count)| count.last_failure);
        let guilty = guilty.map_or(resource, |(id, _)| id);
        let mut failed = self.model.state.failed.iter().rev();
        let failed = failed.find(|failed| failed.node == node && self.is_of(failed, guilty));
        Cause::Threshold {
            operation: failed.and_then(|failed| failed.entry.operation()).map(str::to_owned),
            resource: self.model.resources[guilty].configured_id.to_string(),
            node: name,
            result: failed.map(|failed| result(failed.entry)).unwrap_or_default(),
            failures: failures.value(),
            threshold: it.migration_threshold.value(),
            ends: last.filter(|_| timeout > 0).map(|last| Moment {
                seconds: last.saturating_add(timeout + 1),
                offset: self.run.now.surroundings.now.offset,
            }),
        }
    }
}

fn is_not_installed(entry: &HistoryEntry) -> bool {
    entry.rc_code == Some(NOT_INSTALLED.0) || entry.op_status == Some(NOT_INSTALLED.1)
}

/// `class:provider:type`.
fn agent_name(agent: &scheduler::model::Agent) -> String {
    let parts = [Some(&agent.class), agent.provider.as_ref(), Some(&agent.kind)];
    parts.into_iter().flatten().map(|part| &**part).collect::<Vec<_>>().join(":")
}

/// What the agent said, else what its exit code means.
fn result(entry: &HistoryEntry) -> String {
    match (entry.exit_reason().unwrap_or_default(), entry.op_status) {
        ("", Some(status)) if status > 0 && (status == TIMED_OUT || entry.rc_code == Some(0)) => {
            words::execution(status).to_lowercase()
        }
        ("", _) => words::result(entry.rc_code.unwrap_or(1)).to_lowercase(),
        (text, _) => text.to_owned(),
    }
}
