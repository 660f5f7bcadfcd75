//! The parts of events as parts of facts.

use api::events::{self, Asker, Cause, CauseKind, End, PlannedChange};
use cib::difference::{self, Difference};

use crate::incidents::record::{Blame, Change, Failure, Operation, Outcome, Start, Verb, What};
use crate::incidents::words::part;

/// Exit codes of agents.
const PROMOTED: i32 = 8;
const FAILED_PROMOTED: i32 = 9;
const DEGRADED: i32 = 190;
const DEGRADED_PROMOTED: i32 = 191;

pub(super) fn known(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

pub(super) fn owned(texts: &[&str]) -> Vec<String> {
    texts.iter().map(|it| (*it).to_owned()).collect()
}

pub(super) fn by(asker: &Asker<'_>) -> String {
    [part(" by ", asker.user), part(" with ", asker.program), part(" on ", asker.origin)]
        .concat()
        .trim_start()
        .to_owned()
}

pub(super) fn start(it: &events::Start) -> What {
    What::Started(Start {
        node: it.node.clone(),
        has_rebooted: it.rebooted.or((it.previous == End::Replaced).then_some(false)),
        was_clean: match it.previous {
            End::Left => Some(true),
            End::Replaced => Some(it.rebooted != Some(true)),
            End::Failed | End::Abrupt => Some(false),
            End::Unknown => None,
        },
        last_seen_ms: it.last_alive_ms,
        // a container has the boot time of its host
        down_ms: it.booted_ms.filter(|booted| Some(*booted) > it.last_alive_ms),
    })
}

/// It has ended between `earliest` and `now`.
pub(super) fn operation(it: &events::Operation<'_>, earliest: u64, now: u64) -> Operation {
    let outcome = match it.exit_code {
        _ if it.has_failed => Outcome::Failed(failure(it, now)),
        Some(PROMOTED | DEGRADED_PROMOTED) => Outcome::FoundPromoted,
        None | Some(0 | DEGRADED) => Outcome::Ok,
        Some(_) => Outcome::FoundStopped,
    };
    Operation {
        resource: it.resource.to_owned(),
        node: it.node.to_owned(),
        action: it.action.to_owned(),
        interval_ms: Some(it.interval_ms),
        began_ms: it.executed_ms.map(|it| earliest.saturating_sub(it)),
        outcome,
    }
}

fn failure(it: &events::Operation<'_>, now: u64) -> Failure {
    let reason = match it.own_reason() {
        "" if it.is_done() => crate::status::words::result(it.exit_code.unwrap_or(1).into()).to_lowercase(),
        "" if !it.has_timed_out() => it.status.to_lowercase(),
        words => words.to_owned(),
    };
    Failure {
        exit_code: it.exit_code.filter(|code| it.is_done() || *code != 0),
        reason,
        has_timed_out: it.has_timed_out(),
        is_unanswered: !it.is_done(),
        // Systole ends an agent at its timeout
        timeout_ms: it.timeout_ms.or(it.executed_ms).filter(|it| *it > 0),
        was_promoted: it.expected == Some(PROMOTED) || it.exit_code == Some(FAILED_PROMOTED),
        alarm: it.detected_after_ms.map(|after| (now.saturating_sub(after), it.why.to_owned())),
    }
}

pub(super) fn change(it: PlannedChange) -> Option<Change> {
    let (verb, resource) = (Verb::parse(&it.verb)?, cib::base_name(&it.resource).to_owned());
    let (blame, reason) = blame(it.cause, if verb == Verb::Promote { "" } else { &resource }).unzip();
    Some(Change {
        verb,
        resource,
        from: it.from,
        to: it.to,
        reason: reason.filter(|_| verb != Verb::Fence).unwrap_or(it.reason),
        is_blocked: it.blocked,
        was_promoted: it.promoted,
        blame,
    })
}

/// With the same in words.
fn blame(Cause { kind, resource, node, name }: Cause, changed: &str) -> Option<(Blame, String)> {
    let id = cib::base_name(&resource);
    let subject = if id == changed { "it" } else { id };
    Some(match kind {
        CauseKind::NodeLost => (Blame::Node(node.clone()), format!("{node} is lost")),
        CauseKind::Fencing => (Blame::Node(node.clone()), format!("{node} is to be fenced")),
        CauseKind::Shutdown => (Blame::Node(node.clone()), format!("{node} is shutting down")),
        CauseKind::Standby => (Blame::Setting(node.clone()), format!("{node} is in standby")),
        CauseKind::Failure => (Blame::Resource(id.to_owned()), format!("{subject} has failed")),
        CauseKind::SecondCopy => (Blame::Resource(id.to_owned()), format!("{subject} has a second copy")),
        CauseKind::Disabled => (Blame::Setting(id.to_owned()), format!("{subject} is disabled")),
        CauseKind::Removed => (Blame::Setting(id.to_owned()), format!("{subject} was deleted")),
        CauseKind::NoQuorum => (Blame::NoQuorum, "no quorum".to_owned()),
        CauseKind::Constraint => (Blame::Constraint(name.clone()), format!("location constraint {name}")),
        CauseKind::Unknown => return None,
    })
}

pub(super) fn difference(it: &api::Difference) -> Difference {
    let what = match (&it.setting, it.what) {
        (Some(name), _) => difference::What::Setting {
            name: name.clone(),
            before: it.before.clone(),
            after: it.after.clone(),
        },
        (None, api::DifferenceKind::Removed) => difference::What::Removed,
        (None, _) => difference::What::Added,
    };
    Difference { kind: it.kind.clone(), id: it.id.clone(), what }
}
