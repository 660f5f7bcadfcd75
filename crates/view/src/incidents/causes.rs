//! First causes in words.

use api::Event;

use super::Fields;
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
            let after = Some(event.number("executed")).filter(|it| *it > 0).map(|it| format!(" after {}", duration(it)));
            format!("timed out{}{}", after.unwrap_or_default(), own.unwrap_or_default())
        }
        (Some(words), _) => words.to_owned(),
        (None, "Done" | "") => crate::status::words::result(event.number("exit_code").cast_signed()).to_lowercase(),
        (None, status) => status.to_lowercase(),
    };
    let alarm = Some(event.field("why")).filter(|it| !it.is_empty()).map(|it| format!("{it}; ")).unwrap_or_default();
    format!("{} failed on {} ({alarm}{}: {reason})", event.resource(), event.field("node"), event.field("action"))
}
