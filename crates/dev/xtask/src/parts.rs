//! The order of the node's parts in `cluster`: none names a later one, or the node.

use std::path::PathBuf;

use crate::circles::{after, place};
use crate::tidy::code_lines;

/// The module of each part, with the type that has its state.
const PARTS: [(&str, &str); 15] = [
    ("members", "Membership"),
    ("store", "Store"),
    ("output", "Outputs"),
    ("context", "Context"),
    ("legacy", "Departures"),
    ("dc", "Dc"),
    ("execution", "Execution"),
    ("fencing", "Fencing"),
    ("admission", "Admission"),
    ("restart", "Restart"),
    ("watchdog", "Watchdog"),
    ("checks", "Checks"),
    ("status", "Status"),
    ("requests", "Requests"),
    ("node", "Node"),
];

/// These are public and have types of messages, which any part may use. Only their state is closed to the earlier ones.
const WITH_MESSAGES: [&str; 2] = ["fencing", "checks"];

/// It drives a node from outside. The other modules that are not parts come before all of them.
const AFTER_ALL: &str = "recording";

/// Each path that goes against the order.
pub fn out_of_order(sources: &[(PathBuf, String)]) -> Vec<String> {
    let mut problems = Vec::new();
    for (file, text) in sources {
        let place = place(file);
        let Some(module) = place.first().filter(|it| *it != AFTER_ALL) else { continue };
        let later = &PARTS[PARTS.iter().position(|(name, _)| name == module).map_or(0, |own| own + 1)..];
        let code: String = code_lines(text).map(|(_, line)| format!("{line} ")).collect();
        let root = "super::".repeat(place.len());
        for path in after(&code, "crate::").chain(after(&code, &root)).flat_map(|rest| paths(rest).0) {
            let is_named = |(part, state): &(&str, &str)| {
                let is_state = path.iter().take(2).any(|it| it == state);
                path[0] == *state || path[0] == *part && (!WITH_MESSAGES.contains(part) || is_state)
            };
            if later.iter().any(is_named) {
                let (file, path) = (file.display(), path.join("::"));
                problems.push(format!(
                    "{file} names {path}, which comes later: return a value, and let the node pass it on"
                ));
            }
        }
    }
    problems
}

/// The paths that a text begins with (one, or those of a group), and what follows them.
fn paths(text: &str) -> (Vec<Vec<&str>>, &str) {
    let text = text.trim_start();
    if let Some(mut rest) = text.strip_prefix('{') {
        let mut all = Vec::new();
        loop {
            let (some, after) = paths(rest);
            all.extend(some.into_iter().filter(|path| !path[0].is_empty()));
            let end = after.find([',', '}']).unwrap_or(after.len());
            rest = after.get(end + 1..).unwrap_or_default();
            if !after[end..].starts_with(',') {
                return (all, rest);
            }
        }
    }
    let (name, rest) =
        text.split_at(text.find(|it: char| !it.is_alphanumeric() && it != '_').unwrap_or(text.len()));
    let Some((mut all, rest)) = rest.strip_prefix("::").map(paths) else { return (vec![vec![name]], rest) };
    all.iter_mut().for_each(|path| path.insert(0, name));
    (all, rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn count(file: &str, text: &str) -> usize {
        out_of_order(&[(PathBuf::from(format!("cluster/src/{file}")), text.to_owned())]).len()
    }

    #[test]
    fn a_part_may_name_earlier_parts_and_the_types_of_messages() {
        assert_eq!(count("fencing/a.rs", "use crate::{Body, dc::{Dc, Trigger}, store::Store,};"), 0);
        assert_eq!(count("store/a.rs", "use crate::fencing::{FenceRecord, power::Power}; // crate::Node"), 0);
        assert_eq!(count("node/mod.rs", "use crate::requests::Requests;"), 0);
    }

    #[test]
    fn a_later_part_and_the_node_are_found_in_any_form() {
        assert_eq!(count("store/a.rs", "use crate::{Body, fencing::{FenceRecord as Record, Fencing}};"), 1);
        assert_eq!(count("dc/mod.rs", "fn f() { crate::restart::add_restart_probes() }"), 1);
        assert_eq!(count("dc/a.rs", "use super::super::Node; use crate::node::Node;"), 2);
        assert_eq!(count("message.rs", "use crate::context::Context;"), 1);
    }
}
