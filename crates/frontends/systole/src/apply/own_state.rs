//! Tells the state that `apply` itself has set, such as `target-role`, from state that another command has set.
//!
//! The history knows the writer. A file has no history, so there the id of the pair records it.

use change::Configuration;
use change::preserve::is_state;
use cib::origin::Origins;
use xml::{Document, Element, NodeId};

/// The CIB without the state that `apply` wrote last.
pub fn without_own_state(cib: &Document, history: &[api::Change]) -> Document {
    let origins = Origins::of(history);
    let is_own = |pair: &Element<'_>| match cib::restore::item(*pair).and_then(|it| origins.last_write(it)) {
        Some(index) => is_apply(&history[index]),
        None => pair.attr("id").is_some_and(|id| id.ends_with(&suffix(*pair))),
    };
    let mut without = cib.clone();
    state(cib).filter(is_own).for_each(|pair| without.remove(pair.id()));
    without
}

/// Marks the state that is new in `after`.
pub fn mark(before: &Document, after: &mut Configuration) {
    let key = |pair| (cib::restore::item(pair), Element::attr(pair, "value"));
    let old: Vec<_> = state(before).map(key).collect();
    let is_referred_to = |id| after.document.root_element().descendants().any(|it| it.attr("id-ref") == id);
    let new = state(&after.document).filter(|it| !old.contains(&key(*it)) && !is_referred_to(it.attr("id")));
    let renamed = |pair: Element<'_>| {
        let (set, name) = pair.parent()?.attr("id").zip(pair.attr("name"))?;
        Some((pair.id(), format!("{set}-{name}{}", suffix(pair))))
    };
    for (pair, id) in new.filter_map(renamed).collect::<Vec<(NodeId, String)>>() {
        if after.by_id(&id).is_none() {
            after.document.set_attribute(pair, "id", &id);
        }
    }
}

/// It has the value, because other commands change a value and keep the id.
fn suffix(pair: Element<'_>) -> String {
    let value = pair.attr("value").unwrap_or_default();
    format!("-applied-{}", value.replace(|it: char| !it.is_ascii_alphanumeric(), "."))
}

fn state(cib: &Document) -> impl Iterator<Item = Element<'_>> {
    cib::restore::section(cib, "resources")
        .into_iter()
        .flat_map(Element::descendants)
        .filter(|it| is_state(*it))
}

pub fn is_apply(change: &api::Change) -> bool {
    change.program == "systole"
        && change.command.as_deref().is_some_and(|it| it.split(' ').nth(1) == Some("apply"))
}
