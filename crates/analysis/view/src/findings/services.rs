//! The health assessment as findings.

use super::{ACTIVE, COMPLAINT, Cluster, FAIL_COUNT, Finding, NO_FENCING, Severity};
use crate::checkup::Topic;
use crate::health;
use crate::health::effects::{Doctor, Effects};
use crate::status::monitor::FailCount;
use crate::why::{Cause, ClusterWait, Complaint, DatabaseTrouble, Manager, NodeTrouble, Remedy, Risk};

/// So many remedies that change a constraint are tried on a copy.
const TRIALS: usize = 20;

const TWO_COPIES: &str = "two copies or primaries can damage the data";

pub(super) fn findings(cluster: Cluster<'_>) -> Vec<Finding> {
    let (health, manager) = (cluster.health, cluster.manager());
    let [problems, blocked, risks] = [&health.problems, &health.failover_blocked, &health.risks]
        .map(|all| std::collections::BTreeMap::from_iter(all.iter().map(|it| (&it.cause, it))));
    let mut found = Vec::from_iter(
        health.problems.iter().map(|it| problem(it, blocked.get(&it.cause).copied(), manager)),
    );
    // maintenance has a finding of its own
    let is_new = |it: &&health::Finding| !it.cause.is_maintenance() && !problems.contains_key(&it.cause);
    found.extend(health.failover_blocked.iter().filter(is_new).map(|it| no_failover(it, manager)));
    found.extend(
        health.risks.iter().filter(|it| !blocked.contains_key(&it.cause)).map(|it| risk(it, manager)),
    );
    let unknown = health.failover_unknown.iter().filter(|it| !risks.contains_key(&it.cause));
    found.extend(unknown.map(|it| {
        finding(5, Severity::Note, it, format!("it is unknown whether {} can fail over", it.names()), manager)
    }));
    let is_down = |id: &String| health.service(id).is_some_and(health::Service::is_down);
    let planned = health.wished.iter().filter(|it| it.resources.iter().any(is_down));
    found.extend(
        planned
            .map(|it| finding(6, Severity::Warning, it, format!("this keeps {} down", it.names()), manager)),
    );
    let has_replica = health.has_fragile_replica();
    for it in &mut found {
        it.caution = it.cause.as_ref().and_then(|cause| health.facts.caution(cause, has_replica));
    }
    found.extend(health.hosts.iter().flat_map(|it| &it.services).filter_map(stop_risk));
    let is_refusal = |it: &&FailCount| health.copy(&it.resource, &it.node).is_some_and(|it| it.has_refused);
    found.extend(health.fail_counts.iter().filter(|it| !is_refusal(it)).map(failures));
    found.extend(health.hosts.iter().flat_map(|it| &it.services).flat_map(helpers));
    found.extend(health.facts.complaints.iter().map(complaint));
    found.extend(health.other_waits().map(|it| wait(it, cluster.now.now.timestamp())));
    found
}

/// Withdraws the changes of constraints that would stop a service.
pub(super) fn try_remedies<'f>(cluster: Cluster<'_>, all: impl IntoIterator<Item = &'f mut Finding>) {
    let changes = all
        .into_iter()
        .filter(|it| matches!(it.remedy, Remedy::RemoveConstraint { .. } | Remedy::Allow { .. }));
    for (index, it) in changes.enumerate() {
        if index >= TRIALS {
            it.remedy = Remedy::Steps(match cluster.manager() {
                Manager::Systole => format!("{} --dry-run", it.remedy.command(Manager::Systole)),
                Manager::Pacemaker => "fix the other findings about constraints first".to_owned(),
            });
            continue;
        }
        let stopped = health::stopped_by_remedy(cluster.cib, cluster.now, &it.remedy).join(", ");
        if !stopped.is_empty() {
            let steps =
                format!("changing that constraint would stop {stopped}: preview your own fix with --dry-run");
            (it.remedy, it.risk) = (Remedy::Steps(steps), Risk::Safe);
        }
    }
}

fn finding(number: u32, severity: Severity, it: &health::Finding, why: String, manager: Manager) -> Finding {
    Finding {
        risk: it.cause.risk(),
        cause: Some(it.cause.clone()),
        node: it.cause.place().map(str::to_owned),
        resources: it.resources.clone(),
        ..Finding::new(number, severity, it.cause.sentence(), why, it.cause.offered_remedy(manager))
    }
}

/// The sentence that says how to accept it, if that is possible.
fn acceptance(it: &health::Finding, manager: Manager) -> Option<String> {
    let accept = Remedy::Accept { resource: it.resources.first()?.clone(), key: it.cause.key()? };
    Some(format!(". If that is intended: {}", accept.command(manager)))
}

fn risk(it: &health::Finding, manager: Manager) -> Finding {
    let (number, why) = match &it.cause {
        Cause::Waiting { .. } => (7, "it does not continue by itself"),
        Cause::FenceRace => (Topic::FenceRace.number(), Topic::FenceRace.why()),
        Cause::Database { trouble: DatabaseTrouble::Archiver, .. } => {
            (68, "backups lack the newer commits, and the WAL fills the disk")
        }
        Cause::Database { trouble: DatabaseTrouble::Storage, .. } => {
            (79, "a copy that fails or falls behind stays out for longer, or for good")
        }
        Cause::Database { trouble: DatabaseTrouble::Consumer, .. } => {
            (80, "its consumer gets no new data, and an unused slot fills the disk")
        }
        Cause::Database { trouble: DatabaseTrouble::Timeline, .. } => {
            (81, "a restore follows the highest timeline, and would silently lack the later commits")
        }
        Cause::Database { trouble: DatabaseTrouble::Subscription, .. } => {
            (69, "it confirms rows before a standby has them, and the publisher does not send them again")
        }
        Cause::Database { trouble: DatabaseTrouble::Removal, .. } => {
            (75, "its servers may be down, and its address no longer follows the primary")
        }
        Cause::Database { trouble: DatabaseTrouble::Address, .. } => {
            (82, "the database runs, but does not answer at that address")
        }
        Cause::Host { issue, .. } => number_and_reason(issue),
        _ => Doctor::ByImpact.finding(None),
    };
    let why = acceptance(it, manager)
        .map_or_else(|| why.to_owned(), |accept| format!("{}: {why}{accept}", it.names()));
    finding(number, Severity::Warning, it, why, manager)
}

fn number_and_reason(issue: &api::HostIssue) -> (u32, &'static str) {
    Effects::of(issue).doctor.finding(Some(issue.impact))
}

fn note(row: &health::hosts::Row, issue: &api::HostIssue) -> Finding {
    let (number, why) = number_and_reason(issue);
    let found =
        Finding::new(number, Severity::Note, issue.text.clone(), why, Remedy::Steps(issue.fix.clone()));
    Finding { resources: vec![row.id.clone()], ..found }
}

fn stop_risk(row: &health::hosts::Row) -> Option<Finding> {
    row.nodes.values().find_map(|it| it.stop_risk.as_ref()).map(|it| note(row, it))
}

fn helpers(row: &health::hosts::Row) -> Vec<Finding> {
    let all = std::collections::BTreeSet::from_iter(row.nodes.values().flat_map(|it| &it.helpers));
    all.into_iter().map(|it| note(row, it)).collect()
}

fn wait(it: &ClusterWait, now: i64) -> Finding {
    let (severity, why, risk) = match it.needs_administrator {
        true => (Severity::Warning, "the cluster has no further step of its own", Risk::Interrupts),
        false => (Severity::Note, "the cluster is waiting for this", Risk::Safe),
    };
    let found = Finding::new(7, severity, it.sentence(now), why, Remedy::Steps(it.advice.clone()));
    Finding {
        risk,
        cause: Some(it.cause()),
        node: it.nodes.first().cloned(),
        resources: it.resources.clone(),
        ..found
    }
}

/// `blocked`: the services that cannot fail over for the same cause.
fn problem(it: &health::Finding, blocked: Option<&health::Finding>, manager: Manager) -> Finding {
    if !it.resources.is_empty() {
        let why = if it.cause.is_second_copy() { TWO_COPIES } else { "these resources are down or degraded" };
        return finding(ACTIVE, Severity::Critical, it, why.to_owned(), manager);
    }
    let blocked = blocked.map(|it| no_failover(it, manager));
    let (number, severity) = match &it.cause {
        Cause::Fencing { trouble, .. } if trouble.is_impossible() => (NO_FENCING, Severity::Critical),
        Cause::Fencing { .. }
        | Cause::FencingLoop { .. }
        | Cause::Unsupported { .. }
        | Cause::Stale { .. } => (ACTIVE, Severity::Critical),
        _ => (ACTIVE, blocked.as_ref().map_or(Severity::Warning, |it| it.severity)),
    };
    let why = match it.cause {
        Cause::Stale { .. } | Cause::Waiting { .. } => "a failure may not be recovered meanwhile",
        _ => "the cluster has less redundancy",
    };
    let why = blocked.map_or_else(|| why.to_owned(), |it| it.why);
    finding(number, severity, it, why, manager)
}

fn no_failover(it: &health::Finding, manager: Manager) -> Finding {
    let severity = match &it.cause {
        Cause::Node { state: NodeTrouble::Rolling, .. } => Severity::Note,
        cause if cause.is_fault() => Severity::Critical,
        _ => Severity::Warning,
    };
    let accept = acceptance(it, manager).filter(|_| matches!(it.cause, Cause::Bound { .. }));
    finding(
        4,
        severity,
        it,
        format!("{} cannot fail over{}", it.names(), accept.unwrap_or_default()),
        manager,
    )
}

fn failures(it: &FailCount) -> Finding {
    let count = match it.count {
        1 => "once".to_owned(),
        count if count >= cib::Score::INFINITY.value() => "too often".to_owned(),
        count => format!("{count} times"),
    };
    let what = format!("{} has failed {count} on {}", it.resource, it.node);
    let why = "it cannot run there once the count reaches migration-threshold";
    let found =
        Finding::new(FAIL_COUNT, Severity::Warning, what, why, Remedy::ReviewFailures(it.resource.clone()));
    Finding { node: Some(it.node.clone()), resources: vec![it.resource.clone()], ..found.interrupting() }
}

fn complaint(it: &Complaint) -> Finding {
    let why = format!("the daemon on {} reports this", it.node);
    let mut found = Finding::new(COMPLAINT, Severity::Warning, &it.text, why, Remedy::ShowWarnings);
    if let Some(subject) = &it.subject {
        (found.node, found.resources) = (Some(subject.node.clone()), subject.resources.clone());
    }
    match it.second_copy_advice() {
        Some(steps) => Finding {
            severity: Severity::Critical,
            why: TWO_COPIES.to_owned(),
            remedy: Remedy::Steps(steps),
            ..found.interrupting()
        },
        None => found,
    }
}
