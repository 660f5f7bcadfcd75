//! Groups the findings about the present, so that one fault is reported once.
//!
//! Each finding has a [`Subject`]. A subject may be in trouble because of another one, such as a node that cannot be fenced
//! because its device has failed. In each group, the finding of the lowest [`Rank`] is the root cause, and gives the remedy.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use api::IssueKind;
use cib::base_name;
use cluster_types::fencing::WATCHDOG_DEVICE;

use super::{ACTIVE, COMPLAINT, Cluster, FAIL_COUNT, Finding, NO_FENCING, Severity, UNTESTED};
use crate::health::{Health, Service, abridged};
use crate::why::{Cause, ClusterWait, DatabaseTrouble, FenceTrouble, Guard, NodeTrouble, Remedy};

/// A root cause, with what follows from it.
#[derive(Clone, Debug, PartialEq)]
pub struct Problem {
    pub root: Finding,
    /// The worst of its findings.
    pub severity: Severity,
    /// Something is wrong now; otherwise it is a risk.
    pub is_active: bool,
    /// Other nodes with the same finding.
    pub also_on: Vec<String>,
    /// The findings that add a fact.
    pub details: Vec<String>,
    /// Other ways to end a wait.
    pub alternatives: Vec<String>,
    /// All that it affects.
    pub resources: BTreeSet<String>,
    /// The outermost resources that are down, and those that cannot fail over.
    pub down: BTreeSet<String>,
    pub blocked: BTreeSet<String>,
}

impl Problem {
    /// Whether its text has the nodes of `also_on` already.
    pub fn names_its_nodes(&self) -> bool {
        super::links::parts(&self.root).is_some()
    }

    /// Its details and what it does to the services, a line each.
    pub fn consequences(&self, health: &Health) -> Vec<String> {
        let list = |title: &str, names: &BTreeSet<String>| {
            let names = BTreeSet::from_iter(names.iter().map(|it| health.name(it).to_owned()));
            (!names.is_empty()).then(|| format!("{title}: {}", abridged(names.into_iter(), ", ")))
        };
        let related = self.details.first().map(|text| match self.details.len() - 1 {
            0 => format!("Related: {text}"),
            more => format!("Related ({more} more in 'systole doctor'): {text}"),
        });
        [list("Down", &self.down).or_else(|| list("Cannot fail over", &self.blocked)), related]
            .into_iter()
            .flatten()
            .collect()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Subject {
    Quorum,
    Node(String),
    /// The means to fence a node.
    Fencing(String),
    /// The failures and the copies of a resource.
    Resource(String),
    /// Why a resource has no node, or no primary.
    Placement(String),
    Constraint(String),
    /// What hosts report, by its key.
    Issue(String),
    /// One finding for several nodes, by its number.
    Kind(u32),
    /// Work in progress, and what only follows from other trouble of the same service.
    Consequence,
    /// By its text.
    Other(String),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    SecondCopy,
    Quorum,
    /// The cluster has no further step of its own.
    Stuck,
    Unfenced,
    /// A host knows what is wrong with it.
    Diagnosis,
    Failure,
    State,
    /// Such as a fail count, or a wait that ends by itself.
    Symptom,
}

struct Member {
    finding: Finding,
    subject: Subject,
    rank: Rank,
}

/// The most urgent first.
pub fn problems(cluster: Cluster<'_>) -> Vec<Problem> {
    let health = cluster.health;
    let members =
        super::present(cluster).into_iter().filter(|it| !is_untimely_test(it, health)).map(|finding| {
            let (subject, rank) = classify(&finding, health);
            Member { finding, subject, rank }
        });
    let (consequences, members): (Vec<_>, Vec<_>) =
        members.partition(|it| it.subject == Subject::Consequence);
    let mut links = links(&members, health);
    links.extend(
        super::switches::shared(cluster, |id| members.iter().any(|it| it.subject == resource(id)))
            .map(|(id, first)| (resource(&id), resource(&first))),
    );
    let directories = members.iter().filter_map(|it| super::directories::parts(&it.finding));
    let directories = Vec::from_iter(directories.map(|(node, issue)| (node.clone(), issue.clone())));
    let mut groups: BTreeMap<Subject, Vec<Member>> = BTreeMap::new();
    let mut of_service = BTreeMap::new();
    for mut it in members {
        let mut root = root_subject(&it, &links, health);
        let worst = super::directories::worst(&directories, &it.finding).map(|it| Subject::Issue(it.key()));
        if let Some(worst) = worst.filter(|worst| *worst != it.subject) {
            (root, it.rank) = (links.get(&worst).cloned().unwrap_or(worst), Rank::State);
        }
        for id in it.finding.resources.iter().filter(|_| it.finding.number == ACTIVE) {
            of_service.entry(top(health, id)).or_insert_with(|| root.clone());
        }
        groups.entry(root).or_default().push(it);
    }
    for it in consequences {
        let known = it.finding.resources.iter().find_map(|id| of_service.get(&top(health, id))).cloned();
        groups.entry(known.unwrap_or_else(|| Subject::Other(it.finding.what.clone()))).or_default().push(it);
    }
    let mut all = Vec::from_iter(groups.into_values().map(|it| summarise(it, health)));
    all.sort_by_key(|(rank, it)| {
        (
            Reverse(it.severity),
            *rank != Rank::SecondCopy,
            it.down.is_empty(),
            !it.is_active,
            it.root.number == UNTESTED,
            *rank,
            it.root.number,
        )
    });
    let mut all = Vec::from_iter(all.into_iter().map(|it| it.1));
    super::services::try_remedies(cluster, all.iter_mut().map(|it| &mut it.root));
    all
}

fn top(health: &Health, id: &str) -> String {
    health.service(id).map_or(id, |it| &it.top).to_owned()
}

fn wait_of<'h>(it: &Finding, health: &'h Health) -> Option<&'h ClusterWait> {
    let Some(Cause::Waiting { text, .. }) = &it.cause else { return None };
    health.facts.waiting.iter().find(|wait| wait.text == *text)
}

/// A watchdog cannot be tested, and a cluster that has a problem should not lose a node to a test.
fn is_untimely_test(it: &Finding, health: &Health) -> bool {
    let devices = it.node.as_ref().and_then(|node| health.facts.devices.get(node));
    it.number == UNTESTED
        && (health.problem_count() > 0 || devices.is_some_and(|it| *it == [WATCHDOG_DEVICE]))
}

fn resource(id: &str) -> Subject {
    Subject::Resource(base_name(id).to_owned())
}

fn classify(it: &Finding, health: &Health) -> (Subject, Rank) {
    let other = || Subject::Other(it.what.clone());
    let own = || it.resources.first().map_or_else(other, |id| resource(id));
    let node = || it.node.clone().map_or_else(other, Subject::Node);
    if let Some((link, _)) = super::links::parts(it) {
        return (Subject::Issue(format!("link:{link}")), Rank::Diagnosis);
    }
    if let Some(wait) = wait_of(it, health) {
        let node = wait.nodes.first().cloned().map_or_else(other, Subject::Node);
        let rank = if wait.needs_administrator { Rank::Stuck } else { Rank::Symptom };
        return match &*wait.kind {
            "quorum" => (Subject::Quorum, rank),
            "fencing-failed" => (node, Rank::Diagnosis),
            "operation" | "proof" => (Subject::Consequence, rank),
            "backoff" | "proof-failed" | "blocked-stop" | "agent-loop" | "held-move" => (own(), rank),
            _ => (node, rank),
        };
    }
    match (&it.cause, it.number) {
        (Some(cause), _) if cause.is_second_copy() && cause.issue().is_some() => (own(), Rank::SecondCopy),
        (Some(Cause::Host { issue, .. }), _) => match issue.known_kind() {
            Some(IssueKind::RestartLoop | IssueKind::Check | IssueKind::PackageUpgrade) => {
                (own(), Rank::Diagnosis)
            }
            Some(IssueKind::SecondCopy | IssueKind::FailedStart | IssueKind::FailedPromote) => {
                (own(), Rank::State)
            }
            _ => (Subject::Issue(issue.key()), Rank::Diagnosis),
        },
        (Some(cause), _) => of_cause(cause).unwrap_or_else(|| (other(), Rank::State)),
        (None, super::leftovers::LEFTOVER) => (node(), Rank::Diagnosis),
        (None, FAIL_COUNT) => (own(), Rank::Symptom),
        (None, COMPLAINT) if it.severity == Severity::Critical => (node(), Rank::SecondCopy),
        (None, COMPLAINT) if it.node.as_ref().is_some_and(|node| is_absent(node, health)) => {
            (node(), Rank::Diagnosis)
        }
        (None, COMPLAINT) => {
            let is_refused = |id: &str| health.facts.refusals.get(id) == Some(&it.what);
            let wait =
                health.facts.waiting.iter().find(|wait| wait.resources.iter().any(|id| is_refused(id)));
            (wait.and_then(|it| it.nodes.first().cloned()).map_or_else(own, Subject::Node), Rank::Symptom)
        }
        // these differ from node to node
        (None, super::fencing::UNPROBED) => (other(), Rank::State),
        (None, UNTESTED) if super::fencing::has_failed(it, health) => (other(), Rank::State),
        (None, number) => (Subject::Kind(number), Rank::State),
    }
}

fn of_cause(cause: &Cause) -> Option<(Subject, Rank)> {
    Some(match cause.clone() {
        Cause::RunsTwice { resource: id, .. } | Cause::SeveralTimes { resource: id, .. } => {
            (resource(&id), Rank::SecondCopy)
        }
        Cause::Misconfigured { is_damaging: true, text, .. } => (Subject::Other(text), Rank::SecondCopy),
        Cause::NoQuorum { .. } => (Subject::Quorum, Rank::Quorum),
        Cause::Stale { .. } => (Subject::Other(cause.short()), Rank::Stuck),
        Cause::NoFenceDevice { .. } => (Subject::Kind(NO_FENCING), Rank::Stuck),
        Cause::Fencing { node, needed: true, .. } | Cause::FencingLoop { node, .. } => {
            (Subject::Node(node), Rank::Unfenced)
        }
        Cause::Fencing { trouble: FenceTrouble::Unverified, .. } => (Subject::Kind(UNTESTED), Rank::Symptom),
        Cause::Fencing { trouble: FenceTrouble::Impossible { .. }, .. } => {
            (Subject::Kind(NO_FENCING), Rank::State)
        }
        Cause::Fencing { node, .. } => (Subject::Fencing(node), Rank::State),
        Cause::Node { node, .. } | Cause::Silent { node } | Cause::Health { node, .. } => {
            (Subject::Node(node), Rank::State)
        }
        Cause::FencingAwaited { node, .. } | Cause::BeingFenced { node } | Cause::Locked { node, .. } => {
            (Subject::Node(node), Rank::Symptom)
        }
        Cause::LastVote { missing } => (Subject::Node(missing.into_iter().next()?), Rank::Symptom),
        Cause::Failed { resource: id, .. }
        | Cause::Threshold { resource: id, .. }
        | Cause::AgentMissing { resource: id, .. }
        | Cause::Recovering { resource: id, .. }
        | Cause::WasMultiplyActive { resource: id, .. } => (resource(&id), Rank::Failure),
        Cause::Banned { constraint, .. }
        | Cause::Apart { constraint, .. }
        | Cause::Tied { constraint, .. } => (Subject::Constraint(constraint), Rank::Symptom),
        Cause::OrderCycle { constraints, .. } => (Subject::Constraint(constraints.join(" ")), Rank::Failure),
        Cause::Capacity { resource, .. }
        | Cause::NotAllowed { resource, .. }
        | Cause::NoPromotionScore { resource, .. } => {
            (Subject::Placement(base_name(&resource).to_owned()), Rank::State)
        }
        Cause::Database {
            resource: id,
            trouble: DatabaseTrouble::NoMajority | DatabaseTrouble::Blocked,
            ..
        } => (Subject::Placement(id), Rank::Stuck),
        Cause::Database { node, trouble: DatabaseTrouble::Fault, .. } => {
            (Subject::Node(node), Rank::Diagnosis)
        }
        Cause::Database {
            trouble:
                DatabaseTrouble::Archiver
                | DatabaseTrouble::Storage
                | DatabaseTrouble::Consumer
                | DatabaseTrouble::Timeline
                | DatabaseTrouble::Subscription
                | DatabaseTrouble::Removal
                | DatabaseTrouble::Address,
            ..
        } => {
            return None;
        }
        Cause::Database { node, .. } => (Subject::Node(node), Rank::Symptom),
        Cause::FrozenWrites { resource, .. } | Cause::Unfinished { service: resource, .. } => {
            (Subject::Placement(resource), Rank::Stuck)
        }
        Cause::StaleCopy { resource, .. } => (Subject::Placement(resource), Rank::Diagnosis),
        Cause::Unchecked { .. } | Cause::Probing { .. } => {
            (Subject::Issue(IssueKind::Unchecked.to_string()), Rank::Symptom)
        }
        Cause::Starting { .. } | Cause::Pending { .. } | Cause::NoStandby { .. } | Cause::NoOtherNode => {
            (Subject::Consequence, Rank::Symptom)
        }
        _ => return None,
    })
}

fn is_absent(name: &str, health: &Health) -> bool {
    health.problems.iter().any(|it| {
        matches!(&it.cause, Cause::Node { node, state: NodeTrouble::Offline | NodeTrouble::Unclean | NodeTrouble::Joining }
            | Cause::Fencing { node, needed: true, .. } if node == name)
    })
}

/// For each subject, the one that explains its trouble or shares it. They form no cycle: links lead from issues, fencing and nodes
/// to resources or quorum, and from resources only to the issue of the runtime directory.
fn links(all: &[Member], health: &Health) -> BTreeMap<Subject, Subject> {
    let failures = all.iter().filter(|it| it.rank == Rank::Failure);
    let failed_on = BTreeSet::from_iter(failures.map(|it| (&it.subject, &it.finding.node)));
    // also a device that has only a fail count, or a failed start on record
    let failed = BTreeSet::from_iter(all.iter().map(|it| &it.subject));
    let mut links = BTreeMap::new();
    for it in all {
        let mut link = |from: Subject, to: Option<Subject>| {
            if let Some(to) = to {
                links.entry(from).or_insert(to);
            }
        };
        match &it.finding.cause {
            Some(Cause::NoQuorum { missing, .. }) => {
                links.extend(missing.iter().map(|node| (Subject::Node(node.clone()), Subject::Quorum)));
            }
            Some(Cause::Fencing {
                node,
                trouble: FenceTrouble::Failed { .. } | FenceTrouble::Distrusted { .. },
                ..
            }) => {
                let mut devices = health.facts.devices.get(node).into_iter().flatten().map(|id| resource(id));
                link(it.subject.clone(), devices.find(|it| failed.contains(it)));
                link(
                    Subject::Fencing(node.clone()),
                    is_absent(node, health).then(|| Subject::Node(node.clone())),
                );
            }
            Some(Cause::Failed { node, operation, .. } | Cause::Recovering { node, operation, .. })
                if operation == "stop" =>
            {
                link(Subject::Node(node.clone()), Some(it.subject.clone()));
            }
            // nothing starts there, whatever its own error says
            Some(Cause::Host { issue, .. }) if issue.is(IssueKind::RuntimeDirectory) => {
                let is_affected =
                    |node| all.iter().any(|own| own.subject == it.subject && own.finding.node == node);
                for (subject, _) in failed_on.iter().filter(|it| matches!(it.0, Subject::Resource(_))) {
                    let mut own = failed_on.iter().filter(|it| it.0 == *subject);
                    link(
                        (*subject).clone(),
                        own.all(|it| is_affected(it.1.clone())).then(|| it.subject.clone()),
                    );
                }
            }
            Some(Cause::Host { issue, .. }) if issue.impact == api::Impact::Failed => {
                let mut own = it.finding.resources.iter().map(|id| resource(id));
                link(Subject::Issue(issue.key()), own.find(|id| failed_on.contains(&(id, &it.finding.node))));
            }
            _ => {}
        }
    }
    links
}

/// The node of a database's failed start, if the agent's report there has the reason and the remedy.
fn diagnosed_by_agent(it: &Member, health: &Health) -> Option<String> {
    let (Subject::Resource(id), Some(node)) = (&it.subject, &it.finding.node) else { return None };
    health.copy(id, node)?.explains_failure.then(|| node.clone())
}

fn root_subject(it: &Member, links: &BTreeMap<Subject, Subject>, health: &Health) -> Subject {
    let lacks_quorum = || links.values().any(|it| *it == Subject::Quorum);
    let first = match &it.finding.cause {
        Some(Cause::Banned { node, guard: Some(Guard::Drbd { .. }), .. }) if is_absent(node, health) => {
            Subject::Node(node.clone())
        }
        Some(Cause::Banned { resource, node, guard: Some(Guard::Drbd { .. }), .. }) => {
            // the state of that copy says why the constraint stays
            let mut own = health.services.iter().filter(|it| it.top == *resource);
            let diagnosed = own.find(|it| health.copy(&it.id, node).is_some_and(|it| it.problem.is_some()));
            diagnosed.map_or_else(|| it.subject.clone(), |it| Subject::Placement(it.id.clone()))
        }
        // the agents that set attributes are stopped, and nobody is left to fence this node
        Some(Cause::Banned { guard: Some(Guard::Attributes { values, .. }), .. })
            if values.values().all(Option::is_none) && lacks_quorum() =>
        {
            Subject::Quorum
        }
        Some(Cause::Fencing { .. }) if lacks_quorum() => Subject::Quorum,
        Some(Cause::Host { issue, .. }) if issue.is(IssueKind::QuorumDevice) && lacks_quorum() => {
            Subject::Quorum
        }
        _ => diagnosed_by_agent(it, health).map_or_else(|| it.subject.clone(), Subject::Node),
    };
    std::iter::successors(Some(&first), |it| links.get(*it)).last().unwrap_or(&first).clone()
}

fn summarise(mut all: Vec<Member>, health: &Health) -> (Rank, Problem) {
    all.sort_by_key(|it| (it.rank, Reverse(it.finding.severity)));
    let (first, findings) = (&all[0], || all.iter().map(|it| &it.finding));
    let kind = |it: &Member| (it.subject.clone(), it.finding.cause.as_ref().map(discriminant), it.rank);
    let similar = all.iter().filter(|it| kind(it) == kind(first) && it.finding.node != first.finding.node);
    // further findings about the same subject say the same in other words, and the lack of quorum names its nodes
    let mut seen = BTreeSet::from([&first.subject]);
    let details = all.iter().filter(|it| match (&it.finding.cause, &it.subject) {
        (Some(Cause::NoStandby { .. } | Cause::LastVote { .. }), _) => it.finding != first.finding,
        (_, Subject::Consequence) => false,
        (_, subject) => first.rank != Rank::Quorum && seen.insert(subject),
    });
    let tops = |ids: &mut dyn Iterator<Item = &String>, is_wanted: fn(&Service) -> bool| {
        BTreeSet::from_iter(
            ids.filter_map(|id| health.service(id)).filter(|it| is_wanted(it)).map(|it| it.top.clone()),
        )
    };
    let causes = BTreeSet::from_iter(findings().flat_map(|it| &it.cause));
    let [problems, wished, mut blocked] = [&health.problems, &health.wished, &health.failover_blocked]
        .map(|list| list.iter().filter(|it| causes.contains(&it.cause)).flat_map(|it| &it.resources));
    let mut problem = Problem {
        root: first.finding.clone(),
        severity: findings().map(|it| it.severity).fold(Severity::Note, Severity::max),
        is_active: first.rank <= Rank::Stuck
            || findings().any(|it| it.number == COMPLAINT)
            || health.problems.iter().any(|it| causes.contains(&it.cause)),
        also_on: Vec::from_iter(BTreeSet::from_iter(similar.filter_map(|it| it.finding.node.clone()))),
        details: details.map(|it| it.finding.what.clone()).collect(),
        alternatives: Vec::new(),
        resources: findings()
            .filter(|it| it.severity > Severity::Note || **it == first.finding)
            .flat_map(|it| it.resources.clone())
            .collect(),
        down: tops(&mut problems.chain(wished), Service::is_down),
        blocked: tops(&mut blocked, |_| true),
    };
    if let Some(what) = super::links::summary(findings()) {
        problem.root.what = what;
    }
    if let Some([remedy, others @ ..]) = wait_of(&first.finding, health).map(|it| &it.remedies[..]) {
        (problem.root.remedy, problem.alternatives) = (Remedy::Steps(remedy.clone()), others.to_vec());
    }
    (first.rank, problem)
}
