//! A record of Pacemaker as events, for the console's lists of events and transitions.

use api::events::event;
use api::{Event, Severity};

use super::record::{Fact, Operation, Outcome, Record, What};
use super::words::{self, Predicate};

/// Oldest first.
pub fn journal(record: &Record) -> Vec<Event> {
    record.facts.iter().filter_map(of_fact).collect()
}

fn of_fact(fact: &Fact) -> Option<Event> {
    let info = |what, text: &str, fields: &[(&str, &str)]| event(fact.time_ms, what, text, fields);
    let warning = |what, text: &str, fields: &[(&str, &str)]| Event {
        severity: Severity::Warning,
        ..event(fact.time_ms, what, text, fields)
    };
    let says = |predicate: Predicate, node: &String| predicate.of(&[node.clone()].into());
    Some(match &fact.what {
        What::Started(it) => info("notice", &format!("the cluster manager started on {}", it.node), &[]),
        What::Joined { node } => info("view", &says(Predicate::Joined, node), &[("came", node)]),
        What::Left { node } => info("view", &says(Predicate::Left, node), &[("lost", node)]),
        What::Lost { node, how, .. } => {
            warning("view", &says(Predicate::Lost(*how), node), &[("lost", node)])
        }
        What::ShutdownRequested { node, .. } => {
            info("shutdown_requested", &format!("{node} requested shutdown"), &[("node", node)])
        }
        What::Operation(it) => of_operation(fact.time_ms, it)?,
        What::SecondCopy { resource, nodes } => warning("notice", &words::second_copy(resource, nodes), &[]),
        What::Decision { changes, .. } if changes.is_empty() => return None,
        What::Decision { input, changes } => {
            let lines = Vec::from_iter(changes.iter().map(ToString::to_string));
            let fields =
                [("summary", &*lines.join("\n")), ("transition", input.as_deref().unwrap_or_default())];
            info("planned", &lines.join("; "), &fields)
        }
        What::Idle => info("settled", "the cluster is idle", &[]),
        What::FenceRequested { target, .. } => {
            warning("fence_started", &format!("fencing of {target} began"), &[("target", target)])
        }
        What::Fenced { target, device, executor } => {
            info("fence_done", &words::fenced(target, device, executor), &[("target", target)])
        }
        What::FenceFailed { target, reason } => warning(
            "fence_done",
            &words::fence_failed(target, reason),
            &[("target", target), ("state", "failed")],
        ),
        What::Attribute { node, name, before, value } => {
            let [before, value] = [before, value].map(|it| if api::sounds_secret(name) { "" } else { it });
            info(
                "attribute_changed",
                &words::attribute(node, name, before, value),
                &[("node", node), ("name", name)],
            )
        }
        What::Configured { differences, by, .. } => {
            info("cib_changed", &words::configured(differences, by), &[])
        }
        What::Note { text, is_failure: true, .. } => warning("notice", text, &[]),
        What::Requested { text, .. } | What::Note { text, .. } => info("notice", text, &[]),
        What::Quorum(_) | What::Seen(_) | What::Maintenance { .. } => return None,
    })
}

fn of_operation(time_ms: u64, it: &Operation) -> Option<Event> {
    let (text, severity, failed) = match &it.outcome {
        Outcome::Failed(failure) => (words::failure(it, failure), Severity::Warning, "true"),
        _ => (words::success(it)?.1, Severity::Info, ""),
    };
    let executed = it.began_ms.map(|it| time_ms.saturating_sub(it).to_string()).unwrap_or_default();
    let fields = [
        ("resource", &*it.resource),
        ("node", &it.node),
        ("action", &it.action),
        ("failed", failed),
        ("executed", &executed),
    ];
    Some(Event { severity, ..event(time_ms, "operation_done", &text, &fields) })
}
