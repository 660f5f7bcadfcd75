//! Whether a statement, read again, makes the element that it was made of.

use xml::{Document, NodeId, NodeKind};

use crate::parse::{Agents, object};
use crate::words::statements;

/// Comments in an element, and those right before it, as lines of the language. In a container they are about the
/// container.
pub(super) fn comments(document: &Document, element: NodeId) -> String {
    let is_comment = |node: &NodeId| document.kind(*node) == NodeKind::Comment;
    let mut found: Vec<NodeId> = document.nodes(element).filter(is_comment).collect();
    let is_member = document.parent(element).is_some_and(|parent| document.attribute(parent, "id").is_some());
    let mut before = document.previous_sibling(element).filter(|_| !is_member);
    while let Some(node) = before.filter(is_comment) {
        found.insert(0, node);
        before = document.previous_sibling(node);
    }
    let line = |line: &str| format!("# {}\n", line.trim().trim_start_matches('#').trim_start());
    let text = |node: NodeId| document.text(node).trim().lines().map(line).collect::<String>();
    found.into_iter().map(text).collect()
}

pub(super) fn reads_back(document: &Document, element: NodeId, text: &str, agents: &dyn Agents) -> bool {
    let Ok(statements) = statements(text) else { return false };
    let Some(Ok(read)) = statements.first().map(|statement| object(statement, agents)) else { return false };
    // levels for all nodes are written for each of them where they are put
    let for_all_nodes = document.name(element) == "fencing-topology" && text.lines().count() == 1;
    for_all_nodes || same(document, element, &read.element, read.element.root())
}

/// The same element apart from ids that are made anew, and from resources, which have statements of their own.
fn same(one: &Document, element: NodeId, other: &Document, read: NodeId) -> bool {
    let is_top = read == other.root();
    let (mine, theirs) = (children(one, element), children(other, read));
    (is_top || one.name(element) == other.name(read))
        && attributes(one, element) == attributes(other, read)
        && mine.len() == theirs.len()
        && mine.iter().zip(&theirs).all(|(element, read)| same(one, *element, other, *read))
}

/// What an element says: without defaults that are written out, and with the unit of times.
fn attributes(document: &Document, element: NodeId) -> Vec<(String, String)> {
    let refers = matches!(document.name(element), "resource_ref" | "obj_ref" | "role" | "role_ref");
    let is_default = |name: &str, value: &str| {
        matches!((name, value), ("sequential" | "require-all", "true") | ("boolean-op", "and"))
    };
    let told = document
        .attributes(element)
        .filter(|(name, value)| (*name != "id" || refers) && !is_default(name, value));
    let with_unit = |name: &str, value: &str| {
        let is_time = matches!(name, "interval" | "timeout" | "start-delay");
        let is_number = !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_digit());
        if is_time && is_number { format!("{value}s") } else { value.to_owned() }
    };
    let mut told: Vec<_> = told.map(|(name, value)| (name.to_owned(), with_unit(name, value))).collect();
    told.sort();
    told
}

/// Children by their names: sets of different kinds may stand in any order.
fn children(document: &Document, element: NodeId) -> Vec<NodeId> {
    let is_resource = |child: &NodeId| {
        matches!(document.name(*child), "primitive" | "group" | "clone" | "master" | "bundle")
    };
    let says_nothing =
        |child: &NodeId| document.name(*child) == "operations" && document.children(*child).next().is_none();
    let mut children: Vec<NodeId> =
        document.children(element).filter(|child| !is_resource(child) && !says_nothing(child)).collect();
    children.sort_by_key(|child| document.name(*child));
    children
}
