//! The health assessment as findings.

use view::health::{self, Health};
use view::status::monitor::FailCount;
use view::why::{Cause, ClusterWait, Complaint, Risk};

use super::{Finding, Severity};

pub(super) fn findings(health: &Health) -> Vec<Finding> {
    let blocked = |cause: &Cause| health.failover_blocked.iter().find(|it| it.cause == *cause);
    let mut found: Vec<Finding> = health.problems.iter().map(|it| problem(it, blocked(&it.cause))).collect();
    // maintenance has a finding of its own
    let is_new = |it: &&health::Finding| {
        !it.cause.is_maintenance() && health.problems.iter().all(|other| other.cause != it.cause)
    };
    found.extend(health.failover_blocked.iter().filter(is_new).map(no_failover));
    found.extend(health.failover_unknown.iter().map(|it| {
        finding(5, Severity::Note, &it.cause, format!("it is unknown whether {} can fail over", it.names()))
    }));
    let is_down = |id: &String| health.services.iter().any(|it| it.is_down() && it.id == *id);
    let planned = health.wished.iter().filter(|it| it.resources.iter().any(is_down));
    found.extend(
        planned.map(|it| finding(6, Severity::Warning, &it.cause, format!("this keeps {} down", it.names()))),
    );
    found.extend(health.fail_counts.iter().map(failures));
    found.extend(health.facts.complaints.iter().map(complaint));
    found.extend(health.other_waits().map(wait));
    found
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
    let severity = if it.cause.is_fault() { Severity::Critical } else { Severity::Warning };
    finding(4, severity, &it.cause, format!("{} cannot fail over", it.names()))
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
