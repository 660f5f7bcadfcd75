//! The lines in which the scheduler lists its actions.

use view::incidents::record::{Blame, Change, Verb};

use super::Message;
use crate::past::pattern::{part, parts};

/// The words between the parentheses that are not nodes.
const ROLES: [&str; 9] =
    ["->", "-", "blocked", "Started", "Stopped", "Promoted", "Unpromoted", "Master", "Slave"];

/// `Actions: Move web ( n1 -> n2 ) due to no quorum`, or in 1.1 `Move web (Started n1 -> n2)`.
pub(super) fn read(text: &str) -> Option<Message> {
    let text = text.trim_start_matches("Actions:").trim_start_matches([' ', '*']);
    if let Some(node) = part("Shutdown %", text) {
        return Some(Message::Leaving(node.into()));
    }
    if let Some([_, node, reason, ..]) = parts("Fence (%) % *", text) {
        let reason = parts("*'*'", reason).map_or("", |it| it[1]).into();
        return Some(Message::Planned(Change {
            verb: Verb::Fence,
            from: node.into(),
            reason,
            ..Change::default()
        }));
    }
    let (verb, rest) = text.split_once(char::is_whitespace)?;
    let verb = Verb::parse(verb).filter(|it| *it != Verb::Fence)?;
    let [id, place, tail, ..] = parts("*(*)*", rest)?;
    let id =
        Some(id.trim().trim_start_matches("resource ")).filter(|it| !it.is_empty() && !it.contains(' '))?;
    let nodes = Vec::from_iter(place.split_whitespace().filter(|it| !ROLES.contains(it)));
    let (from, to) = match (verb, &nodes[..]) {
        (Verb::Start, [node]) => ("", *node),
        (Verb::Stop, [node]) => (*node, ""),
        (_, [node]) => (*node, *node),
        (_, [from, to]) => (*from, *to),
        _ => return None,
    };
    let reason = part("due to *", tail.trim()).map(|it| it.trim_end_matches(" (blocked)"));
    Some(Message::Planned(Change {
        verb,
        resource: cib::base_name(id).into(),
        from: from.into(),
        to: to.into(),
        reason: reason.unwrap_or(if verb == Verb::Recover { "it has failed" } else { "" }).into(),
        was_promoted: matches!(place.split_whitespace().next(), Some("Promoted" | "Master")),
        blame: (reason == Some("no quorum")).then_some(Blame::NoQuorum),
        is_blocked: text.trim_end_matches([')', ' ']).ends_with("blocked"),
    }))
}
