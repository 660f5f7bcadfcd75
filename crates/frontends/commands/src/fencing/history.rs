//! Fencing operations as lines and elements (rule 5b.10).

use api::Fencing;
use cluster_types::ExecutionStatus;
use view::markup::Markup;
use view::status::fencing::{FenceEvent, Outcome};

/// Operations to be shown, pending ones first, then the newest first. Unless `full`: without pending ones, and
/// of those that are alike only the newest.
pub fn selected<'a>(all: &'a [Fencing], target: Option<&str>, full: bool) -> Vec<&'a Fencing> {
    let wanted = |one: &&Fencing| target.is_none_or(|target| one.target.eq_ignore_ascii_case(target));
    let mut list: Vec<&Fencing> = all.iter().filter(wanted).collect();
    list.sort_by_key(|one| (one.state != "pending", std::cmp::Reverse(one.at_ms)));
    if full {
        return list;
    }
    let alike = |a: &Fencing, b: &Fencing| {
        let same = a.state == b.state && a.target == b.target && a.action == b.action;
        same && (a.state != "failed" || a.origin == b.origin && a.client == b.client)
    };
    let mut kept: Vec<&Fencing> = Vec::new();
    for one in list.into_iter().filter(|one| one.state != "pending") {
        if !kept.iter().any(|known| alike(known, one)) {
            kept.push(one);
        }
    }
    kept
}

/// The operation as it is displayed, with `at_ms` as the time of its end.
pub(crate) fn fence_event(one: &Fencing, at_ms: i64) -> FenceEvent {
    let outcome = match one.state.as_str() {
        "done" => Outcome::Success,
        "failed" => Outcome::Failed,
        _ => Outcome::Pending,
    };
    FenceEvent {
        action: one.action.clone(),
        target: one.target.clone(),
        client: one.client.clone(),
        origin: one.origin.clone(),
        delegate: one.executor.clone(),
        outcome,
        reason: (outcome == Outcome::Failed && !one.reason.is_empty()).then(|| one.reason.clone()),
        completed: if outcome == Outcome::Pending { String::new() } else { crate::clock::precise(at_ms) },
        at: one.at,
    }
}

/// `reboot of beta by alpha for client@alpha last successful at …`.
pub fn line(one: &Fencing, full: bool) -> String {
    let lie = if one.survived { " (but the node was still running afterwards)" } else { "" };
    fence_event(one, one.at_ms).friendly(!full, None) + lie
}

/// What its newest operations say of a node, if that is not simply well: that it is being fenced, that fencing it
/// fails and why, or that its device lies.
pub fn trouble(all: &[Fencing], node: &str) -> Option<String> {
    let mut own: Vec<&Fencing> = all
        .iter()
        .filter(|one| one.action != "on" && !one.merged && one.target.eq_ignore_ascii_case(node))
        // a fencing that was withdrawn has not failed
        .filter(|one| one.status != ExecutionStatus::Cancelled.number())
        .collect();
    own.sort_by_key(|one| (one.state != "pending", std::cmp::Reverse(one.at_ms)));
    let pending = own.first().filter(|one| one.state == "pending");
    let ended = &own[usize::from(pending.is_some())..];
    let failures = ended.iter().take_while(|one| one.state == "failed").count();
    let failed = ended.first().filter(|_| failures > 0).map(|last| {
        let times =
            if failures == 1 { "failed".to_owned() } else { format!("failed {failures} times, last") };
        let reason = if last.reason.is_empty() { "no reason given" } else { &last.reason };
        format!("{times} at {}: {reason}", crate::clock::ctime(last.at))
    });
    match (pending, failed) {
        (Some(now), failed) => {
            let failed = failed.map(|text| format!("; {text}")).unwrap_or_default();
            Some(format!("being fenced since {} ({}){failed}", crate::clock::ctime(now.at), now.client))
        }
        (None, Some(text)) => Some(format!("fencing {text}")),
        (None, None) => {
            let last = ended.first().filter(|one| one.survived)?;
            let at = crate::clock::ctime(last.at);
            if last.devices.is_empty() {
                return Some(format!("still running after it was confirmed to be off at {at}"));
            }
            Some(format!(
                "still running after it was fenced by {} at {at}: unless that cuts off storage or network \
                 instead of power, it must not be trusted",
                last.devices.join(", ")
            ))
        }
    }
}

/// When and why the node was last fenced.
pub fn last_cause(all: &[Fencing], node: &str) -> Option<String> {
    let done = all
        .iter()
        .filter(|one| one.state == "done" && one.action != "on" && one.target.eq_ignore_ascii_case(node));
    let last = done.max_by_key(|one| (one.at_ms, one.cause.is_some()))?;
    let cause = last.cause.clone().unwrap_or_else(|| format!("requested by {}", last.client));
    Some(format!("last fenced at {}: {}", crate::clock::ctime(last.at), view::plain::plain(&cause)))
}

/// `fence_event`.
pub fn element(one: &Fencing, xml: &mut Markup) {
    // agents look for the word "pending"
    xml.leaf("fence_event", &fence_event(one, one.at_ms).attributes("pending"));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event(action: &str, state: &str, at_ms: i64) -> Fencing {
        Fencing {
            id: at_ms.to_string(),
            target: "beta".to_owned(),
            action: action.to_owned(),
            client: "pcs".to_owned(),
            origin: "alpha".to_owned(),
            executor: Some("gamma".to_owned()),
            devices: Vec::new(),
            state: state.to_owned(),
            phase: String::new(),
            merged: false,
            survived: false,
            devices_changed: false,
            target_was_online: true,
            cause: None,
            at: at_ms / 1000,
            at_ms,
            status: 0,
            reason: if state == "failed" { "no power".to_owned() } else { String::new() },
        }
    }

    #[test]
    fn rule_5b_10_1_pending_first_then_the_newest_and_reduced_to_one_of_each() {
        let all = [
            event("off", "done", 1000),
            event("off", "done", 3000),
            event("reboot", "failed", 2000),
            event("on", "pending", 500),
        ];
        let times = |full| selected(&all, None, full).iter().map(|one| one.at_ms).collect::<Vec<_>>();
        assert_eq!(times(true), [500, 3000, 2000, 1000]);
        assert_eq!(times(false), [3000, 2000]);
        assert!(selected(&all, Some("other"), true).is_empty());
        let text = line(&all[2], false);
        assert!(
            text.starts_with("reboot of beta by gamma for pcs@alpha last failed (no power) at "),
            "{text}"
        );
        assert_eq!(line(&all[3], true), "unfencing of beta for pcs@alpha pending");
    }

    #[test]
    fn a_node_that_is_not_simply_fenced_is_told_of() {
        let told = |all: &[Fencing]| trouble(all, "BETA").unwrap_or_default();
        assert_eq!(told(&[event("off", "failed", 1000), event("off", "done", 2000)]), "");
        assert_eq!(told(&[event("on", "failed", 1000)]), "");
        let failed =
            [event("off", "failed", 3000), event("reboot", "failed", 2000), event("off", "done", 1000)];
        let text = told(&failed);
        assert!(
            text.starts_with("fencing failed 2 times, last at ") && text.ends_with(": no power"),
            "{text}"
        );
        let text = told(&[event("off", "pending", 500), failed[0].clone()]);
        assert!(text.starts_with("being fenced since ") && text.contains("(pcs); failed at "), "{text}");
        let lie = Fencing { survived: true, devices: vec!["pdu".to_owned()], ..event("off", "done", 4000) };
        let text = told(&[lie, failed[0].clone()]);
        assert!(text.starts_with("still running after it was fenced by pdu at "), "{text}");
        let mistake = Fencing { survived: true, devices: Vec::new(), ..event("off", "done", 4000) };
        let text = told(&[mistake]);
        assert!(text.starts_with("still running after it was confirmed to be off at "), "{text}");
        assert_eq!(trouble(&failed, "gamma"), None);
    }
}
