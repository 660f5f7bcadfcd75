//! Causes that lie in what happened before.

use cib::status::HistoryEntry;
use cib::value::Score;
use scheduler::model::{MultipleActive, NodeId, ResourceId};
use scheduler::state::FailedEntry;

use super::Search;
use crate::status::words;
use crate::why::cause::{Cause, Moment};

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
        let mut failed = self.model.state.failed.iter().rev();
        let node = failed
            .find(|failed| self.is_of(failed, leaf))
            .map(|failed| failed.node)
            .or(it.active_on.first().copied());
        node.map(|node| self.failed(leaf, node, true)).into_iter().collect()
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
        Cause::Ticket { ticket: ticket.id.to_string(), standby: ticket.granted && ticket.standby }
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
            return Cause::AgentMissing { resource, node: name, agent };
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
        ("", Some(status)) if status > 0 && entry.rc_code == Some(0) => {
            words::execution(status).to_lowercase()
        }
        ("", _) => words::result(entry.rc_code.unwrap_or(1)).to_lowercase(),
        (text, _) => text.to_owned(),
    }
}
