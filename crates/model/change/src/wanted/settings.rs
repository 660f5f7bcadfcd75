//! Cluster properties and defaults: sets that are known by their ids.

use cib::nvpair::BOOTSTRAP_OPTIONS;
use cib::options::{CLUSTER_OPTIONS, find};
use cib::value::Score;
use xml::{Document, Element, NodeId};

use super::parts::{Editor, Others};
use super::{SETTINGS, id, sections};

/// The ids that the shells give a set that the user does not name.
const USUAL: [&str; 7] = [
    BOOTSTRAP_OPTIONS,
    "rsc-options",
    "op-options",
    "rsc_defaults-meta_attributes",
    "op_defaults-meta_attributes",
    "rsc_defaults-options",
    "op_defaults-options",
];

/// Existing sets keep their order, because an export sorts them by id.
pub(super) fn reach(editor: &mut Editor<'_>, section: NodeId, wanted: Element<'_>, others: Others) {
    let mut free: Vec<_> = editor.document.element(section).children().collect();
    let mut twins = vec![None; wanted.children().count()];
    for is_match in [has_same_id, is_usual_set] {
        for (new, twin) in wanted.children().zip(&mut twins).filter(|it| it.1.is_none()) {
            *twin = free.iter().position(|old| is_match(*old, new)).map(|index| free.remove(index).id());
        }
    }
    let gone: Vec<NodeId> = free.into_iter().filter(|_| others == Others::Remove).map(Element::id).collect();
    gone.into_iter().for_each(|it| editor.document.remove(it));
    for (index, new) in wanted.children().enumerate() {
        match twins[index] {
            Some(old) => editor.update(old, new, others),
            None => _ = editor.add(section, twins[index..].iter().find_map(|it| *it), new),
        }
    }
}

fn has_same_id(old: Element<'_>, new: Element<'_>) -> bool {
    id(old) == id(new) && old.attr("id-ref") == new.attr("id-ref")
}

/// A set with a usual id stands for the cluster's ordinary set, whatever that is called. A set of agents' properties is not one.
fn is_usual_set(old: Element<'_>, new: Element<'_>) -> bool {
    let has_options = || names(old).any(|name| find(CLUSTER_OPTIONS, name).is_some());
    USUAL.contains(&id(new))
        && is_plain(new)
        && is_plain(old)
        && (old.name() != "cluster_property_set" || has_options())
}

fn is_plain(set: Element<'_>) -> bool {
    set.child("rule").is_none() && set.attr("id-ref").is_none()
}

fn names(set: Element<'_>) -> impl Iterator<Item = &str> {
    set.children_named("nvpair").filter_map(|it| it.attr("name"))
}

/// Warnings about properties and defaults that never apply, because a set with precedence always has another value.
pub fn overridden(cib: &Document) -> Vec<String> {
    let mut found = Vec::new();
    for section in sections(cib).filter(|it| SETTINGS.contains(&it.name())) {
        let mut sets: Vec<_> = section.children().collect();
        let score = |set: Element<'_>| set.attr("score").and_then(Score::parse).unwrap_or_default();
        sets.sort_by_key(|it| (id(*it) != BOOTSTRAP_OPTIONS, std::cmp::Reverse(score(*it))));
        let mut winners = std::collections::BTreeMap::new();
        for set in sets {
            for (name, value) in set.children().filter_map(|it| it.attr("name").zip(it.attr("value"))) {
                match winners.get(name) {
                    Some(&(winner, other)) if other != value => found.push(format!(
                        "{name} in the set '{}' has no effect: the set '{winner}' takes precedence",
                        id(set)
                    )),
                    None if is_plain(set) => _ = winners.insert(name, (id(set), value)),
                    _ => {}
                }
            }
        }
    }
    found
}
