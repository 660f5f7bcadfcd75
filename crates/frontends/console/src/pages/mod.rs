//! What the pages show, as plain data made from a [`Scene`](crate::picture::Scene). Nothing here asks the cluster.
//! `ui/src/lib/types.ts` has the same types.

pub mod attention;
pub mod constraints;
pub mod effects;
pub mod form;
pub mod graph;
pub mod incidents;
pub mod nodes;
pub mod notices;
pub mod objects;
pub mod overview;
pub mod plans;
pub mod progress;
pub mod resource;
pub mod rows;
pub mod rules;
pub mod settings;
pub mod stores;
pub mod versions;
pub mod why;
pub mod wizards;

use change::Pair;
use xml::Element;

/// Names and values of the first set of a kind: the one that forms edit.
fn pairs(owner: Element<'_>, tag: &str) -> Vec<Pair> {
    let set = owner.children_named(tag).find(|set| !cib::maintenance::is_reserved(*set));
    let pairs = set.into_iter().flat_map(|set| set.children_named("nvpair"));
    pairs.filter_map(|it| Some((it.attr("name")?.to_owned(), text(it, "value")))).collect()
}

/// An attribute; empty if it is missing.
fn text(element: Element<'_>, name: &str) -> String {
    element.attr(name).unwrap_or_default().to_owned()
}

/// The elements directly in a section of the configuration.
fn section<'c>(
    configuration: &'c change::Configuration,
    tag: &str,
) -> impl Iterator<Item = Element<'c>> + use<'c> {
    configuration
        .section(tag)
        .into_iter()
        .flat_map(|section| configuration.document.element(section).children())
}
