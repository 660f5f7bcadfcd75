//! First causes and plans in words.

use std::collections::BTreeMap;

use api::Event;

use super::decisions::subject;
use super::{Context, Fields};
use crate::preview::duration;

pub(super) fn is_cleanup(attribute: &Event) -> bool {
    attribute.field("name").starts_with("fail-count-") && attribute.field("value").is_empty()
}

pub(super) fn attribute(event: &Event) -> String {
    let (name, node) = (event.field("name"), event.field("node"));
    if is_cleanup(event) {
        let id = name.trim_start_matches("fail-count-").split('#').next().unwrap_or_default();
        return format!("the failures of {id} on {node} were cleared");
    }
    let before = Some(event.field("before")).filter(|it| !it.is_empty()).map(|it| format!(" from {it}"));
    match event.field("value") {
        "" => format!("the attribute {name} of {node} was removed"),
        value => format!("the attribute {name} of {node} changed{} to {value}", before.unwrap_or_default()),
    }
}

pub(super) fn failure(event: &Event) -> String {
    let words = Some(event.field("exit_reason")).filter(|it| !it.is_empty());
    let reason = match (words, event.field("status")) {
        _ if event.has_timed_out() => {
            // that of the cluster says the same
            let own = words.filter(|it| !it.contains("did not complete")).map(|it| format!(", {it}"));
            let after = Some(event.number("executed"))
                .filter(|it| *it > 0)
                .map(|it| format!(" after {}", duration(it)));
            format!("timed out{}{}", after.unwrap_or_default(), own.unwrap_or_default())
        }
        (Some(words), _) => words.to_owned(),
        (None, "Done" | "") => {
            crate::status::words::result(event.number("exit_code").cast_signed()).to_lowercase()
        }
        (None, status) => status.to_lowercase(),
    };
    let alarm =
        Some(event.field("why")).filter(|it| !it.is_empty()).map(|it| format!("{it}; ")).unwrap_or_default();
    format!(
        "{} failed on {} ({alarm}{}: {reason})",
        event.resource(),
        event.field("node"),
        event.field("action")
    )
}

/// What a plan does to services. Systole records single actions, so a stop and a start become one move.
pub(super) fn changes(plan: &Event, context: &Context) -> Vec<String> {
    let is_routine = |line: &&str| {
        let mut words = line.split(' ');
        matches!(
            words.next(),
            Some("monitor" | "probe" | "cancel" | "notify" | "warning:" | "clear_failcount" | "shut")
        ) || words.next().is_some_and(|id| context.fence_devices.contains(id))
    };
    let lines = Vec::from_iter(plan.field("summary").lines().filter(|it| !is_routine(it)));
    if context.is_pacemaker {
        return lines.into_iter().map(str::to_owned).collect();
    }
    let place = |line, verb| subject(line).strip_prefix(verb).and_then(|it: &str| it.split_once(" on "));
    let [stops, starts] =
        ["stop ", "start "].map(|verb| BTreeMap::from_iter(lines.iter().filter_map(|it| place(it, verb))));
    let is_noise = |it: &&str| {
        it.is_empty() || ["fail-count-", "last-failure-", "were written"].iter().any(|word| it.contains(word))
    };
    let mut reason = plan.field("why").split("; ").find(|it| !is_noise(it)).map(|it| format!(" ({it})"));
    let merged = lines.iter().filter_map(|line| match (place(line, "stop "), place(line, "start ")) {
        (Some((id, node)), _) if starts.contains_key(id) && stops[id] == node => None,
        (_, Some((id, to))) if stops.get(id) == Some(&to) => Some(format!("restart {id} on {to}")),
        (_, Some((id, to))) if stops.contains_key(id) && starts[id] == to => {
            Some(format!("move {id} from {} to {to}", stops[id]))
        }
        _ => Some((*line).to_owned()),
    });
    merged
        .map(|line| if line.contains(" (") { line } else { line + &reason.take().unwrap_or_default() })
        .collect()
}
