//! Reverts chosen parts of an edited CIB to what they were before the edit.

use std::collections::BTreeMap;

use xml::{Document, Element, NodeId};

use crate::origin::Item;

/// The kinds of resources.
pub const RESOURCE_TAGS: [&str; 5] = ["primitive", "group", "clone", "master", "bundle"];

/// Reverts each added, changed or removed value for which `choose` has a result, and returns those results. It gets the
/// pair from either document, and its owner in `after`. Values of owners that `after` lacks are not restored.
pub fn values<T>(
    before: &Document,
    after: &mut Document,
    choose: impl Fn(Element<'_>, Element<'_>) -> Option<T>,
) -> Vec<T> {
    let (now, mut kept) = (owners(after), Vec::new());
    for (key, old) in owners(before) {
        if let Some(&new) = now.get(&key).filter(|new| !before.same(old, after, **new)) {
            kept.extend(values_of(before.element(old), after, new, &choose));
        }
    }
    kept
}

fn values_of<T>(
    old: Element<'_>,
    after: &mut Document,
    owner: NodeId,
    choose: impl Fn(Element<'_>, Element<'_>) -> Option<T>,
) -> Vec<T> {
    let new = after.element(owner);
    let (was, is) = (by_name(old), by_name(new));
    let kept: BTreeMap<String, T> = (pairs(old).chain(pairs(new)))
        .filter_map(|pair| {
            let name = pair.attr("name").filter(|name| was.get(name) != is.get(name))?;
            Some((name.to_owned(), choose(pair, new)?))
        })
        .collect();
    let is_kept = |pair: &Element<'_>| pair.attr("name").is_some_and(|name| kept.contains_key(name));
    for pair in pairs(new).filter(is_kept).map(Element::id).collect::<Vec<_>>() {
        let is_only_for_it = |set: &Element<'_>| set.children().count() == 1 && twin(old, *set).is_none();
        after.remove(after.element(pair).parent().filter(is_only_for_it).map_or(pair, Element::id));
    }
    for set in old.children() {
        for pair in set.children_named("nvpair").filter(is_kept) {
            let target = twin(after.element(owner), set).unwrap_or_else(|| put_back_empty(set, after, owner));
            put_back(pair, after, target);
        }
    }
    kept.into_values().collect()
}

/// The item that a name/value pair or an object stands for.
pub fn item(element: Element<'_>) -> Option<Item<'_>> {
    let (owner, setting) = match element.name() {
        "nvpair" => (element.parent()?.parent()?, Some(element.attr("name")?)),
        _ => (element, None),
    };
    Some(Item { kind: owner.name(), id: name(owner), setting })
}

pub(crate) fn name(owner: Element<'_>) -> &str {
    owner.attr("uname").or(owner.attr("id")).unwrap_or_default()
}

/// A section of the configuration.
pub fn section<'d>(cib: &'d Document, name: &str) -> Option<Element<'d>> {
    cib.root_element().child("configuration")?.child(name)
}

/// Elements that hold sets of values, by kind and name.
pub type Owners = BTreeMap<(String, String), NodeId>;

/// The key of an element in [`Owners`].
pub fn key(owner: Element<'_>) -> (String, String) {
    (owner.name().to_owned(), name(owner).to_owned())
}

/// The resources, nodes and sections of settings.
pub fn owners(cib: &Document) -> Owners {
    let all = cib.root_element().child("configuration").into_iter().flat_map(Element::descendants);
    let is_owner = |tag| {
        RESOURCE_TAGS.contains(&tag) || matches!(tag, "node" | "crm_config" | "rsc_defaults" | "op_defaults")
    };
    all.filter(|it| is_owner(it.name())).map(|it| (key(it), it.id())).collect()
}

/// The pairs in all sets of an owner.
pub fn pairs(owner: Element<'_>) -> impl Iterator<Item = Element<'_>> {
    owner.children().flat_map(|set| set.children_named("nvpair"))
}

/// For each name, the ids of the sets that have it, with its value there.
fn by_name(owner: Element<'_>) -> BTreeMap<&str, Vec<[Option<&str>; 2]>> {
    let mut values: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for pair in pairs(owner) {
        let set = pair.parent().and_then(|it| it.attr("id"));
        values.entry(pair.attr("name").unwrap_or_default()).or_default().push([set, pair.attr("value")]);
    }
    values
}

/// The child of `parent` that corresponds to an element of the other document.
fn twin(parent: Element<'_>, other: Element<'_>) -> Option<NodeId> {
    parent.children_named(other.name()).find(|it| it.attr("id") == other.attr("id")).map(Element::id)
}

/// Copies an element to its old position, as far as its neighbours still exist.
pub fn put_back(old: Element<'_>, after: &mut Document, parent: NodeId) -> NodeId {
    let later = old.parent().into_iter().flat_map(Element::children).skip_while(|it| it.id() != old.id());
    let next = later.skip(1).find_map(|it| twin(after.element(parent), it));
    after.import_before(parent, next, old.doc, old.id())
}

/// The same for a set, with its rule and without its values.
fn put_back_empty(set: Element<'_>, after: &mut Document, owner: NodeId) -> NodeId {
    let copy = put_back(set, after, owner);
    let pairs: Vec<NodeId> = after.element(copy).children_named("nvpair").map(Element::id).collect();
    pairs.into_iter().for_each(|it| after.remove(it));
    copy
}
