//! What the hosts' reports, mistakes in the configuration and the present moment mean for the verdict.

use std::collections::{BTreeMap, BTreeSet};

use api::{HostIssue, Impact, IssueKind};
use scheduler::model::{Id, NodeId};
use scheduler::state::find_node;

use super::effects::{Effects, OnReadiness};
use super::hazards::Hazards;
use super::hosts::{Table, has_failures};
use super::service::Service;
use super::subjects::Subjects;
use super::vitals;
use crate::why::run::{Run, planned};
use crate::why::{Cause, Link, Obstacle, Relation};

/// Indexes are those of [`Subjects`], which begins with the services.
pub(super) struct Evidence {
    pub subjects: Subjects,
    /// `None` for a saved CIB.
    pub table: Option<Table>,
    pub hazards: Hazards,
    /// By service and node: the issues of its own, and of what it has to run with, that may keep it from starting there.
    against: BTreeMap<usize, BTreeMap<String, Vec<Obstacle>>>,
    /// What leaves every failover open for the moment.
    transient: Vec<Cause>,
}

fn cause(node: &str, issue: &HostIssue) -> Cause {
    match issue.known_kind() {
        Some(IssueKind::Unchecked) => Cause::Unchecked { node: node.to_owned(), reason: issue.text.clone() },
        _ => Cause::Host { node: node.to_owned(), issue: issue.clone() },
    }
}

/// A node that was taken out of service raises no alarm: it may be in the middle of an update.
fn is_in_service(run: &Run<'_>, node: &str) -> bool {
    find_node(&run.model, node).is_some_and(|it| run.model.nodes[it].is_available())
}

impl Evidence {
    pub fn of(run: &mut Run<'_>) -> Evidence {
        let (subjects, facts) = (Subjects::of(&run.model), run.facts);
        let mut table = facts.hosts.as_ref().map(|checks| Table::of(run, &subjects, checks));
        table.iter_mut().for_each(|it| vitals::mark(it, &run.model, &subjects));
        let hosts = table.iter().flat_map(|it| &it.nodes).filter(|it| !it.issues.is_empty());
        let of_hosts = BTreeMap::from_iter(hosts.map(|it| (&it.name, &it.issues[..])));
        let mut against: BTreeMap<usize, BTreeMap<String, Vec<Obstacle>>> = BTreeMap::new();
        for (index, row) in table.iter().flat_map(|it| it.services.iter().enumerate()) {
            for (node, cell) in row.nodes.iter().filter(|(node, it)| {
                (!it.issues.is_empty() || of_hosts.contains_key(node)) && is_in_service(run, node)
            }) {
                let of_host = of_hosts.get(node).copied().unwrap_or_default();
                for issue in cell
                    .issues
                    .iter()
                    .chain(vitals::against(&run.model, subjects.all[index].checked, of_host))
                    .filter(|it| matches!(it.impact, Impact::Unknown | Impact::Doubt | Impact::Failed))
                {
                    let affected = if issue.is(IssueKind::Unchecked) {
                        [index].into()
                    } else {
                        subjects.with_dependents([index])
                    };
                    for other in affected {
                        let resource = subjects.all[other].id.clone();
                        let link = Link {
                            resource,
                            relation: Relation::With,
                            needs: row.id.clone(),
                            constraint: None,
                        };
                        let obstacle = Obstacle {
                            through: Vec::from_iter((other != index).then_some(link)),
                            cause: cause(node, issue),
                        };
                        against.entry(other).or_default().entry(node.clone()).or_default().push(obstacle);
                    }
                }
            }
        }
        let transient =
            table.as_ref().map(|it| [transient(run), vitals::stale_hosts(it)].concat()).unwrap_or_default();
        let hazards = Hazards::of(run, &subjects);
        Evidence { subjects, table, hazards, against, transient }
    }

    /// What speaks against a failover from `lost`, where the scheduler would choose `targets`.
    pub fn obstacles(
        &self,
        run: &Run<'_>,
        index: usize,
        lost: NodeId,
        targets: &BTreeSet<String>,
    ) -> Vec<Obstacle> {
        let Some(table) = &self.table else { return Vec::new() };
        let subject = &self.subjects.all[index];
        let is_starting =
            |it: &_| planned(&run.model, *it).is_some() && run.working[Id::index(*it)].is_none();
        let starting = subject
            .instances
            .iter()
            .any(is_starting)
            .then(|| Cause::Starting { resource: subject.id.clone() });
        let mut found =
            Vec::from_iter(self.transient.iter().cloned().chain(starting).map(crate::why::search::here));
        let is_member = !run.model.nodes[lost].is_pacemaker_remote();
        let (lost, Some(by_node)) = (&*run.model.nodes[lost].name, self.against.get(&index)) else {
            return found;
        };
        // without the active node's report, the others' files have nothing to be compared with
        let of_lost = by_node.get(lost).filter(|_| is_member).into_iter().flatten();
        found.extend(of_lost.filter(|it| matches!(it.cause, Cause::Unchecked { .. })).cloned());
        let is_general = |it: &Obstacle| {
            it.cause.issue().is_some_and(|it| Effects::of(it).readiness == OnReadiness::AnyMember)
        };
        found.extend(by_node.values().flatten().filter(|it| is_general(it)).cloned());
        let fails = |node: &String| {
            by_node
                .get(node)
                .is_some_and(|all| all.iter().any(|it| !it.cause.is_uncertain() && !is_general(it)))
        };
        let has_alternative =
            table.services[index].nodes.keys().any(|it| it != lost && is_in_service(run, it) && !fails(it));
        for (node, all) in by_node.iter().filter(|(node, _)| *node != lost) {
            match targets.contains(node) {
                true if fails(node) && has_alternative => {
                    found.push(crate::why::search::here(Cause::Detour { node: node.clone() }))
                }
                true => found.extend(all.iter().cloned()),
                false => found.extend(
                    all.iter().filter(|it| it.cause.impact().is_none_or(|it| it == Impact::Unknown)).cloned(),
                ),
            }
        }
        found
    }

    /// All that the hosts have found, each with its resource.
    pub fn findings<'e>(&'e self, run: &Run<'_>, services: &[Service]) -> Vec<(Cause, Option<&'e str>)> {
        let Some(table) = &self.table else { return Vec::new() };
        let mut found = Vec::new();
        for (index, row) in table.services.iter().enumerate() {
            let is_enabled = services.get(index).is_none_or(Service::should_run);
            let (mut has_copy, mut about_unit) = (false, BTreeSet::new());
            for (node, issue) in
                row.nodes.iter().flat_map(|(node, it)| it.issues.iter().map(move |it| (node, it)))
            {
                let counts = match issue.known_kind() {
                    // each of its nodes reports it
                    Some(IssueKind::SecondCopy) => !std::mem::replace(&mut has_copy, true),
                    Some(
                        IssueKind::Control
                        | IssueKind::LocalData
                        | IssueKind::PulledIn
                        | IssueKind::Socket
                        | IssueKind::UnitTimeout,
                    ) => is_enabled && is_in_service(run, node) && about_unit.insert(&issue.text),
                    // the fail count is a finding already
                    Some(IssueKind::FailedStart | IssueKind::FailedPromote | IssueKind::FailCount)
                        if has_failures(run, &row.id, node) =>
                    {
                        false
                    }
                    _ => {
                        issue.impact == Impact::Outage
                            || issue.impact >= Impact::Risk && is_enabled && is_in_service(run, node)
                    }
                };
                found.extend(counts.then(|| (cause(node, issue), Some(&*row.id))));
            }
        }
        let of_hosts =
            table.nodes.iter().flat_map(|host| host.issues.iter().map(|it| (cause(&host.name, it), None)));
        let momentary = self
            .transient
            .iter()
            .filter(|it| !matches!(it, Cause::Probing { .. }))
            .map(|it| (it.clone(), None));
        found.into_iter().chain(of_hosts).chain(momentary).collect()
    }
}

fn transient(run: &Run<'_>) -> Vec<Cause> {
    let probes =
        run.graph.actions().filter(|it| !it.is_pseudo() && &*it.operation == "monitor" && it.interval() == 0);
    let running = run.facts.pending.iter().filter(|it| it.action == "probe").map(|it| it.node.clone());
    let probed =
        BTreeSet::from_iter(probes.filter_map(|it| Some(it.node.as_ref()?.name.to_string())).chain(running));
    let fenced = run
        .facts
        .being_fenced
        .iter()
        .filter(|node| find_node(&run.model, node).is_none_or(|it| !run.model.nodes[it].unclean));
    let is_member = |node: &&String| find_node(&run.model, node).is_some_and(|it| run.model.nodes[it].online);
    let silent = run.facts.silent.iter().filter(is_member).map(|node| Cause::Silent { node: node.clone() });
    let fenced = fenced.map(|node| Cause::BeingFenced { node: node.clone() });
    probed.into_iter().map(|node| Cause::Probing { node }).chain(silent).chain(fenced).collect()
}
