//! The health assessment as findings.

use view::health::{self, Health};
use view::status::monitor::FailCount;
use view::why::{Cause, ClusterWait, Complaint, NodeTrouble, Remedy, Risk};

use super::{Finding, Severity};

/// So many remedies that remove a constraint are tried on a copy.
const TRIALS: usize = 20;

pub(super) fn findings(health: &Health, cib: &cib::Cib) -> Vec<Finding> {
    let blocked = |cause: &Cause| health.failover_blocked.iter().find(|it| it.cause == *cause);
    let mut trials = 0..TRIALS;
    let mut tried = |it: &health::Finding, found: Finding| {
        let is_command = it.cause.explanation().is_none()
            && matches!(it.cause.remedy(), Remedy::RemoveConstraint { .. } | Remedy::Allow { .. });
        let stopped = match is_command.then(|| trials.next()) {
            None => return found,
            Some(None) => return Finding { command: format!("{} --dry-run", found.command), ..found },
            Some(Some(_)) => health::stopped_by_remedy(cib, commands::clock::now().into(), &it.cause),
        };
        let command = format!(
            "changing that constraint would stop {}: preview your own fix with --dry-run",
            stopped.join(", ")
        );
        if stopped.is_empty() { found } else { Finding { command, risk: Risk::Safe, ..found } }
    };
    let mut found: Vec<Finding> =
        health.problems.iter().map(|it| tried(it, problem(it, blocked(&it.cause)))).collect();
    // maintenance has a finding of its own
    let is_new = |it: &&health::Finding| {
        !it.cause.is_maintenance() && health.problems.iter().all(|other| other.cause != it.cause)
    };
    found.extend(health.failover_blocked.iter().filter(is_new).map(|it| tried(it, no_failover(it))));
    found.extend(health.risks.iter().filter(|it| blocked(&it.cause).is_none()).map(risk));
    let unknown =
        health.failover_unknown.iter().filter(|it| health.risks.iter().all(|other| other.cause != it.cause));
    found.extend(unknown.map(|it| {
        finding(5, Severity::Note, &it.cause, format!("it is unknown whether {} can fail over", it.names()))
    }));
    let is_down = |id: &String| health.services.iter().any(|it| it.is_down() && it.id == *id);
    let planned = health.wished.iter().filter(|it| it.resources.iter().any(is_down));
    found.extend(
        planned.map(|it| finding(6, Severity::Warning, &it.cause, format!("this keeps {} down", it.names()))),
    );
    let has_replica = health.services.iter().any(|it| it.promotable);
    for it in &health.problems {
        let Some(caution) = health.facts.caution(&it.cause, has_replica) else { continue };
        let advised = found.iter_mut().filter(|other| other.command == it.cause.advice());
        advised.for_each(|other| other.why = format!("{}. {caution}", other.why));
    }
    found.extend(health.fail_counts.iter().map(failures));
    found.extend(health.facts.complaints.iter().map(complaint));
    found.extend(health.other_waits().map(wait));
    found
}

fn risk(it: &health::Finding) -> Finding {
    let kind = if let Cause::Host { issue, .. } = &it.cause { &*issue.kind } else { "" };
    let (number, why) = match (kind, it.cause.impact()) {
        _ if matches!(it.cause, Cause::Waiting { .. }) => (7, "it does not continue by itself"),
        ("boot", _) => (53, "it runs twice after the next boot"),
        ("control" | "socket", _) => (43, "the cluster cannot reliably start, monitor or stop it"),
        ("local-data", _) => (44, "after a move, clients get old data or none"),
        ("unit-timeout", _) => (33, "a slow start fails, and a slow stop gets the node fenced"),
        ("slow-monitor", _) => (33, "one timeout restarts the service"),
        ("failed-start" | "failed-promote" | "failed-migration", _) => {
            (54, "nothing shows that the cause was repaired")
        }
        ("guard", _) => (47, "something else can start a second copy there"),
        ("guard-left", _) => (47, "the unit cannot be started on that host"),
        ("check-unusable", _) => (48, "a hung service would not be noticed"),
        ("second-copy", _) => (54, "two copies can damage the data, and the cause can recur"),
        ("alert" | "failed-alert", _) => (56, "events from that node are not reported"),
        (_, Some(api::Impact::Failed)) => (51, "it would not start there"),
        (_, Some(api::Impact::Doubt)) => (52, "it may not start there, or may behave differently"),
        _ => (55, "the cluster has less redundancy, or less reliable information"),
    };
    let why = match it.resources.first().zip(it.cause.key()) {
        Some((id, key)) => {
            format!("{}: {why}. If that is intended: systole verify {id} --accept {key}", it.names())
        }
        None => why.to_owned(),
    };
    finding(number, Severity::Warning, &it.cause, why)
}

fn wait(it: &ClusterWait) -> Finding {
    let (severity, why, risk) = match it.needs_administrator {
        true => (Severity::Warning, "the cluster has no further step of its own", Risk::Interrupts),
        false => (Severity::Note, "the cluster is waiting for this", Risk::Safe),
    };
    let what = it.sentence(commands::clock::now().timestamp());
    Finding { number: 7, severity, what, why: why.to_owned(), command: it.advice.clone(), risk }
}

fn finding(number: u32, severity: Severity, cause: &Cause, why: String) -> Finding {
    Finding { number, severity, what: cause.sentence(), why, command: cause.advice(), risk: cause.risk() }
}

/// `blocked`: the services that cannot fail over for the same cause.
fn problem(it: &health::Finding, blocked: Option<&health::Finding>) -> Finding {
    if !it.resources.is_empty() {
        let what = format!("{} ({})", it.cause.sentence(), it.resources.join(", "));
        return Finding {
            what,
            ..finding(1, Severity::Critical, &it.cause, "these resources are down or degraded".to_owned())
        };
    }
    let why = blocked.map_or_else(|| "the cluster has less redundancy".to_owned(), |it| no_failover(it).why);
    let (number, severity) = match &it.cause {
        Cause::Fencing { trouble, .. } if trouble.is_impossible() => {
            (super::fencing::IMPOSSIBLE, Severity::Critical)
        }
        Cause::Fencing { .. } | Cause::FencingLoop { .. } | Cause::Unsupported { .. } => {
            (1, Severity::Critical)
        }
        _ => (1, blocked.map_or(Severity::Warning, |it| no_failover(it).severity)),
    };
    finding(number, severity, &it.cause, why)
}

fn no_failover(it: &health::Finding) -> Finding {
    let severity = match &it.cause {
        Cause::Node { state: NodeTrouble::Rolling, .. } => Severity::Note,
        cause if cause.is_fault() => Severity::Critical,
        _ => Severity::Warning,
    };
    let accept = it.resources.first().filter(|_| matches!(it.cause, Cause::Bound { .. }));
    let accept = accept.map(|id| format!(". If that is intended: systole verify {id} --accept bound"));
    finding(4, severity, &it.cause, format!("{} cannot fail over{}", it.names(), accept.unwrap_or_default()))
}

fn failures(it: &FailCount) -> Finding {
    let count = match it.count {
        1 => "once".to_owned(),
        count if count >= cib::Score::INFINITY.value() => "too often".to_owned(),
        count => format!("{count} times"),
    };
    Finding {
        number: 2,
        severity: Severity::Warning,
        what: format!("{} has failed {count} on {}", it.resource, it.node),
        why: "it cannot run there once the count reaches migration-threshold".to_owned(),
        command: format!("systole events --severity warning; pcs resource cleanup {}", it.resource),
        risk: Risk::Interrupts,
    }
}

fn complaint(it: &Complaint) -> Finding {
    Finding {
        number: 13,
        severity: Severity::Warning,
        what: it.text.clone(),
        why: format!("the daemon on {} reports this", it.node),
        command: Complaint::COMMAND.to_owned(),
        risk: Risk::Safe,
    }
}
