//! Which parts of the configuration a change has touched, for its event.

use std::collections::{BTreeMap, BTreeSet};

use xml::{Document, Element};

use super::Replica;

const MAX_NAMES: usize = 200;

impl Replica {
    /// Ids of resources and constraints, and names of nodes and other sections. `None` if there are too many.
    pub(crate) fn touched_since(&self, before: &Document) -> Option<Vec<String>> {
        let names = touched(before, self.shown().document());
        (names.len() <= MAX_NAMES).then(|| names.into_iter().map(str::to_owned).collect())
    }
}

fn touched<'a>(before: &'a Document, after: &'a Document) -> BTreeSet<&'a str> {
    let (mut old, mut changed) = (items(before), Vec::new());
    for (key, new) in items(after) {
        let was = old.remove(&key);
        if !was.is_some_and(|was| before.same(was.id(), after, new.id())) {
            changed.extend(was.into_iter().chain([new]));
        }
    }
    changed.into_iter().chain(old.into_values()).flat_map(names).collect()
}

/// By tag and id.
fn items(document: &Document) -> BTreeMap<(&str, Option<&str>), Element<'_>> {
    let mut items = Vec::new();
    for section in document.root_element().child("configuration").into_iter().flat_map(Element::children) {
        match section.name() {
            "nodes" | "constraints" => items.extend(section.children()),
            "resources" => items.extend(section.descendants().filter(|it| {
                matches!(it.name(), "primitive" | "group" | "clone" | "master" | "bundle" | "template")
            })),
            _ => items.push(section),
        }
    }
    items.into_iter().map(|it| ((it.name(), it.attr("id")), it)).collect()
}

/// Its own, and those of the resources that a constraint refers to.
fn names(item: Element<'_>) -> Vec<&str> {
    let own = item.attr("uname").or(item.attr("id")).unwrap_or(item.name());
    let direct = ["rsc", "with-rsc", "first", "then"].map(|name| item.attr(name));
    let in_sets = item.children_named("resource_set").flat_map(Element::children).map(|it| it.attr("id"));
    direct.into_iter().chain(in_sets).flatten().chain([own]).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_differs_is_named() {
        let text = "<cib><configuration><crm_config a='A'/><nodes><node id='1' uname='n1' a='B'/></nodes><resources>\
                    <group id='g'><primitive id='ip'/><primitive id='web' a='C'/></group></resources>\
                    <constraints><rsc_location id='D' rsc='g'/></constraints></configuration></cib>";
        for (value, expected) in [("A", "crm_config"), ("B", "n1"), ("C", "g web"), ("D", "D X g"), ("E", "")]
        {
            let (before, after) =
                (Document::parse(text).unwrap(), Document::parse(&text.replace(value, "X")).unwrap());
            assert_eq!(Vec::from_iter(touched(&before, &after)).join(" "), expected);
        }
    }
}
