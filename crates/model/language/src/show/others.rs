//! Nodes, tags, topology, settings, access and alerts as statements.

use xml::NodeId;

use super::Shown;
use super::text::{Statement, assignment, pairs, pairs_after_id, quoted};
use crate::parse::access::short;
use crate::put::configured_nodes;

pub(super) fn node(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let attribute = |name: &str| document.attribute(element, name);
    let name = attribute("uname").unwrap_or_default();
    let id = attribute("id").filter(|id| *id != name).map(leading_id).unwrap_or_default();
    let kind = attribute("type").map(|kind| format!(":{kind}")).unwrap_or_default();
    let mut statement = Statement::new(format!("node {id}{name}{kind}"));
    statement.description(document, element);
    for set in document.children(element) {
        let keyword = if document.name(set) == "utilization" { "utilization" } else { "attributes" };
        statement.part([vec![keyword.to_owned()], pairs(shown, set)].concat().join(" "));
    }
    statement
}

/// `ID: `, or `$id="…" ` where the id needs quotes.
fn leading_id(id: &str) -> String {
    if quoted(id) == id { format!("{id}: ") } else { format!("{} ", assignment("$id", id)) }
}

pub(super) fn tag(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let ids = document.children(element).filter_map(|child| document.attribute(child, "id"));
    let words: Vec<&str> = ["tag"].into_iter().chain(document.attribute(element, "id")).chain(ids).collect();
    Statement::new(words.join(" "))
}

pub(super) fn topology(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let mut targets: Vec<(String, Vec<(u32, String)>)> = Vec::new();
    for level in document.children(element) {
        let attribute = |name: &str| document.attribute(level, name);
        let target = match (attribute("target"), attribute("target-pattern")) {
            (Some(node), _) => format!("{node}:"),
            (None, Some(pattern)) => format!("pattern:{pattern}"),
            (None, None) => {
                let value = attribute("target-value").unwrap_or_default();
                format!("attr:{}={value}", attribute("target-attribute").unwrap_or_default())
            }
        };
        let index = attribute("index").and_then(|index| index.parse().ok()).unwrap_or_default();
        let devices = attribute("devices").unwrap_or_default().to_owned();
        match targets.iter_mut().find(|(known, _)| *known == target) {
            Some((_, levels)) => levels.push((index, devices)),
            None => targets.push((target, vec![(index, devices)])),
        }
    }
    let mut lines = targets.into_iter().map(|(target, mut levels)| {
        levels.sort();
        (target, levels.into_iter().map(|(_, devices)| devices).collect::<Vec<_>>().join(" "))
    });
    let lines: Vec<(String, String)> = lines.by_ref().collect();
    let nodes = configured_nodes(document);
    let same = lines.windows(2).all(|pair| pair[0].1 == pair[1].1);
    let for_all = same
        && lines.len() == nodes.len()
        && nodes.iter().all(|node| lines.iter().any(|line| line.0 == format!("{node}:")));
    match lines.first() {
        Some((_, devices)) if for_all => Statement::new(format!("fencing_topology {devices}")),
        _ => {
            let mut statement = Statement::new("fencing_topology");
            lines.into_iter().for_each(|(target, devices)| statement.part(format!("{target} {devices}")));
            statement
        }
    }
}

/// `property`, `rsc_defaults`, `op_defaults`: a line for each value.
pub(super) fn settings(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let section = document.parent(element).map(|section| document.name(section)).unwrap_or_default();
    let keyword = if section == "crm_config" { "property" } else { section };
    let id = document.attribute(element, "id").map(leading_id).unwrap_or_default();
    let mut statement = Statement::new(format!("{keyword} {}", id.trim_end()));
    let mut words = Vec::new();
    pairs_after_id(shown, element, &mut words);
    words.into_iter().for_each(|word| statement.part(word));
    statement
}

pub(super) fn role(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let mut statement =
        Statement::new(format!("role {}", document.attribute(element, "id").unwrap_or_default()));
    statement.description(document, element);
    for permission in document.children(element) {
        let attribute = |name: &str| document.attribute(permission, name);
        let mut words = vec![attribute("kind").unwrap_or_default().to_owned()];
        let named = [("reference", "ref"), ("attribute", "attr"), ("object-type", "type")];
        words.extend(
            attribute("xpath").map(|path| short(path).unwrap_or_else(|| format!("xpath:{}", quoted(path)))),
        );
        words.extend(
            named.iter().filter_map(|(name, word)| Some(format!("{word}:{}", quoted(attribute(name)?)))),
        );
        statement.part(words.join(" "));
    }
    statement
}

pub(super) fn target(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let id = document.attribute(element, "id").unwrap_or_default();
    let mut statement = Statement::new(format!("{} {id}", document.name(element)));
    let roles = document.children(element).filter_map(|role| document.attribute(role, "id"));
    roles.for_each(|role| statement.part(role.to_owned()));
    statement
}

pub(super) fn alert(shown: &Shown<'_>, element: NodeId) -> Statement {
    let document = shown.document;
    let attribute = |element: NodeId, name: &str| document.attribute(element, name).unwrap_or_default();
    let head = format!("alert {} {}", attribute(element, "id"), quoted(attribute(element, "path")));
    let mut statement = Statement::new(head);
    statement.description(document, element);
    for child in document.children(element) {
        let words = match document.name(child) {
            "select" => select(shown, child),
            "recipient" => recipient(shown, child),
            tag => set(shown, child, tag),
        };
        statement.part(words);
    }
    statement
}

fn set(shown: &Shown<'_>, element: NodeId, tag: &str) -> String {
    let keyword = if tag == "meta_attributes" { "meta" } else { "attributes" };
    [vec![keyword.to_owned()], pairs(shown, element)].concat().join(" ")
}

fn select(shown: &Shown<'_>, element: NodeId) -> String {
    let document = shown.document;
    let mut words = vec!["select".to_owned()];
    for chosen in document.children(element) {
        words.push(document.name(chosen).trim_start_matches("select_").to_owned());
        let names: Vec<&str> =
            document.children(chosen).filter_map(|one| document.attribute(one, "name")).collect();
        if !names.is_empty() {
            words.push(format!("{{ {} }}", names.join(" ")));
        }
    }
    words.join(" ")
}

fn recipient(shown: &Shown<'_>, element: NodeId) -> String {
    let document = shown.document;
    let value = quoted(document.attribute(element, "value").unwrap_or_default());
    let sets: Vec<String> =
        document.children(element).map(|child| set(shown, child, document.name(child))).collect();
    let words = [vec![value], sets].concat().join(" ");
    // without braces, sets of the alert that follow would be read as a recipient's
    let parts = document.parent(element).into_iter().flat_map(|alert| document.children(alert));
    let mut rest = parts.map(|part| document.name(part)).skip_while(|name| *name != "recipient");
    if rest.any(|name| name.ends_with("_attributes")) {
        format!("to {{ {words} }}")
    } else {
        format!("to {words}")
    }
}
