//! What the vital signs of the surviving hosts mean for a failover.

use api::{HostIssue, Impact, IssueKind};
use quorum::{Outlook, Votes};
use scheduler::model::{Model, ResourceId};

use super::effects::{Effects, OnReadiness};
use super::hosts::{CellState, Table};
use super::subjects::{Subjects, agent_name};
use crate::why::Cause;
use crate::why::run::Run;

/// The issues of a host as a whole that may keep it from taking over this resource.
pub(super) fn against<'t>(
    model: &Model<'_>,
    resource: ResourceId,
    issues: &'t [HostIssue],
) -> impl Iterator<Item = &'t HostIssue> {
    let it = &model.resources[resource];
    issues.iter().filter(move |issue| match Effects::of(issue).readiness {
        OnReadiness::Device => issue.subject == *it.configured_id,
        OnReadiness::AllServices => !it.is_fence_device,
        OnReadiness::Units => {
            matches!(agent_name(model, resource).split_once(':'), Some(("systemd" | "service", _)))
        }
        OnReadiness::AnyMember | OnReadiness::ByImpact | OnReadiness::Note | OnReadiness::Incomplete => false,
    })
}

/// A host with such an issue is not ready.
pub(super) fn mark(table: &mut Table, model: &Model<'_>, subjects: &Subjects) {
    for host in table.nodes.iter().filter(|it| !it.issues.is_empty()) {
        for (row, subject) in table.services.iter_mut().zip(&subjects.all) {
            let Some(cell) = row.nodes.get_mut(&host.name) else { continue };
            cell.state =
                match (cell.state, against(model, subject.checked, &host.issues).map(|it| it.impact).max()) {
                    (state @ (CellState::Active | CellState::Failed | CellState::Offline), _)
                    | (state, None) => state,
                    (_, Some(Impact::Failed)) => CellState::Failed,
                    (_, Some(_)) => CellState::Warning,
                };
        }
    }
}

/// A recovery may wait for any of them, as the DC or as the host of an action.
pub(super) fn stale_hosts(table: &Table) -> Vec<Cause> {
    let issues = table.nodes.iter().flat_map(|host| host.issues.iter().map(move |it| (host, it)));
    let stale = issues.filter(|(_, it)| it.is(IssueKind::Stale));
    stale.map(|(host, it)| Cause::Host { node: host.name.clone(), issue: it.clone() }).collect()
}

/// The cluster nodes that are online, without the lost one.
pub(super) struct Survivors<'r> {
    nodes: Vec<(&'r str, Option<&'r api::HostChecks>)>,
    lost: &'r str,
}

impl<'r> Survivors<'r> {
    pub fn of(run: &'r Run<'_>, lost: &'r str) -> Survivors<'r> {
        let members = run.model.nodes.values().filter(|it| it.online && !it.is_pacemaker_remote());
        let report =
            |name: &str| run.facts.hosts.as_ref()?.hosts.iter().find(|it| it.node.eq_ignore_ascii_case(name));
        let names = members.map(|it| &*it.name).filter(|name| *name != lost);
        Survivors { nodes: names.map(|name| (name, report(name))).collect(), lost }
    }

    fn with_issue(&self, is_wanted: impl Fn(&HostIssue) -> bool) -> Vec<Cause> {
        let issues = self
            .nodes
            .iter()
            .filter_map(|(node, report)| Some((node, (*report)?.issues.iter().find(|it| is_wanted(it))?)));
        issues.map(|(node, issue)| Cause::Host { node: (*node).to_owned(), issue: issue.clone() }).collect()
    }

    /// Corosync counts the quorum device only on a host that gets its vote, so the asked node's figures may not be the survivors'.
    pub fn votes(&self, votes: Votes) -> Votes {
        let mut reported = self.nodes.iter().map(|(_, report)| report.and_then(|it| it.quorum_device_votes));
        match reported.clone().any(|it| it == Some(false)) || reported.all(|it| it == Some(true)) {
            true => votes.with_device(true),
            false => votes,
        }
    }

    /// The issues that would cost them a quorum that `votes` keeps.
    pub fn against_quorum(&self, votes: &Votes) -> Vec<Cause> {
        let no_vote = self.with_issue(|it| it.is(IssueKind::QuorumDevice));
        let exiting = self.with_issue(|it| it.is(IssueKind::CorosyncDirectory));
        let left = if no_vote.is_empty() { votes.clone() } else { votes.clone().with_device(false) };
        let lost = exiting.iter().filter_map(Cause::node).chain([self.lost]);
        match left.after_losing(lost) {
            Outlook::Kept => Vec::new(),
            _ => [no_vote, exiting].concat(),
        }
    }

    /// Their issues with this fence device, if none of those that may use it can reach it.
    pub fn against_device(&self, table: Option<&Table>, device: &str) -> Vec<Cause> {
        let found = self.with_issue(|it| it.is(IssueKind::FenceDevice) && it.subject == device);
        let row = table.and_then(|it| it.services.iter().find(|row| row.id == device));
        let mut users =
            self.nodes.iter().filter(|(node, _)| row.is_none_or(|it| it.nodes.contains_key(*node)));
        match users.all(|(node, _)| found.iter().any(|it| it.node() == Some(node))) {
            true => found,
            false => Vec::new(),
        }
    }
}
