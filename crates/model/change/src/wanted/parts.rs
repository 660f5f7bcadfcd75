//! Updates one object in place. Its parts are matched by what they mean, so they keep their ids.

use std::collections::BTreeSet;

use cib::maintenance::is_reserved;
use cib::value::parse_interval;
use xml::{Document, Element, NodeId};

use super::is_resource;
use crate::operations::modern_role;

/// Elements whose `id` refers to another element.
const REFERENCES: [&str; 4] = ["resource_ref", "obj_ref", "role", "role_ref"];

/// What happens to the values and sets that the file does not have.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Others {
    Remove,
    Keep,
}

/// The CIB that is being updated, with its ids.
pub(super) struct Editor<'d> {
    pub document: &'d mut Document,
    taken: BTreeSet<String>,
    /// Ids of the file that something refers to. They are used exactly as they are.
    pinned: BTreeSet<String>,
}

/// Parts of the file's object, each with its counterpart in the cluster.
type Matches<'w> = Vec<(Element<'w>, Option<NodeId>)>;

impl<'d> Editor<'d> {
    pub fn new(document: &'d mut Document, wanted: &Document) -> Self {
        let values = |cib: &Document, names: &[&str]| -> BTreeSet<String> {
            let all = cib.root_element().child("configuration").into_iter().flat_map(Element::descendants);
            all.flat_map(|it| names.iter().filter_map(move |name| it.attr(name))).map(str::to_owned).collect()
        };
        let referred = &values(document, &["id-ref"]) | &values(wanted, &["id-ref", "reference"]);
        let pinned = &referred & &values(wanted, &["id"]);
        Editor { taken: &values(document, &["id"]) | &pinned, pinned, document }
    }

    /// Keeps new parts from getting the id of an object.
    pub fn reserve(&mut self, id: &str) {
        self.taken.insert(id.to_owned());
    }

    /// Adds an object with its own id, and without the resources in it.
    pub fn add(&mut self, parent: NodeId, before: Option<NodeId>, new: Element<'_>) -> NodeId {
        let copy = self.document.import_before(parent, before, new.doc, new.id());
        for child in self.document.children(copy).collect::<Vec<_>>() {
            match is_resource(self.document.element(child)) {
                true => self.document.remove(child),
                false => self.make_ids_unique(child),
            }
        }
        copy
    }

    fn make_ids_unique(&mut self, top: NodeId) {
        for part in self.document.descendants(top).collect::<Vec<_>>() {
            let element = self.document.element(part);
            let Some(id) = element.attr("id").filter(|_| self.identity(element).is_none()) else { continue };
            let numbered = (1..=self.taken.len()).map(|number| format!("{id}-{number}"));
            if let Some(free) =
                [id.to_owned()].into_iter().chain(numbered).find(|it| self.taken.insert(it.clone()))
            {
                self.document.set_attribute(part, "id", &free);
            }
        }
    }

    /// Makes `old` say what `new` says. The resources in it are not touched.
    pub fn update(&mut self, old: NodeId, new: Element<'_>, others: Others) {
        let names = new.attributes().chain(self.document.attributes(old)).map(|(name, _)| name.to_owned());
        for name in names.filter(|name| name != "id").collect::<Vec<_>>() {
            if meaning(self.document.element(old), &name) != meaning(new, &name) {
                match new.attr(&name) {
                    Some(value) => self.document.set_attribute(old, &name, value),
                    None => _ = self.document.remove_attribute(old, &name),
                }
            }
        }
        self.update_parts(old, new, others);
    }

    /// The same without the attributes of the element itself.
    pub fn update_parts(&mut self, old: NodeId, new: Element<'_>, others: Others) {
        let (matches, unmatched) = self.matches(old, new);
        for part in unmatched {
            let it = self.document.element(part);
            if !self.says_nothing(it) && (others == Others::Remove || is_replaced(it, new)) {
                self.document.remove(part);
            }
        }
        let mut placed = Vec::new();
        for (index, &(part, twin)) in matches.iter().enumerate() {
            // as in the shells, `name=` removes a value
            let is_removal =
                others == Others::Keep && part.name() == "nvpair" && part.attr("value") == Some("");
            match twin {
                Some(twin) if is_removal && self.document.attribute(twin, "value") != Some("") => {
                    self.document.remove(twin)
                }
                Some(twin) => {
                    self.update(twin, part, if part.name() == "rule" { Others::Remove } else { others });
                    placed.push(twin);
                }
                None if is_removal || self.says_nothing(part) => {}
                None => placed.push(self.add_part(old, matches[index..].iter().find_map(|it| it.1), part)),
            }
        }
        self.arrange(old, &placed);
    }

    fn add_part(&mut self, parent: NodeId, next: Option<NodeId>, part: Element<'_>) -> NodeId {
        // the rule of a set comes before its values
        let before = self.document.child(parent, "nvpair").filter(|_| part.name() == "rule").or(next);
        let copy = self.document.import_before(parent, before, part.doc, part.id());
        self.make_ids_unique(copy);
        copy
    }

    /// Puts children into this order if their present order means something else.
    pub fn arrange(&mut self, parent: NodeId, wanted: &[NodeId]) {
        let significant = |mut parts: Vec<NodeId>| {
            parts.retain(|it| {
                !matches!(self.document.name(*it), "nvpair" | "op" | "fencing-level") && wanted.contains(it)
            });
            parts.sort_by_key(|it| self.document.name(*it));
            parts
        };
        if significant(self.document.children(parent).collect()) != significant(wanted.to_vec()) {
            wanted.iter().for_each(|it| _ = self.document.move_to(*it, parent, None));
        }
    }

    /// Also returns the parts of `old` that have no counterpart.
    fn matches<'w>(&self, old: NodeId, new: Element<'w>) -> (Matches<'w>, Vec<NodeId>) {
        let mut free: Vec<_> = self.document.element(old).children().filter(|it| !is_resource(*it)).collect();
        let mut matches: Matches<'w> =
            new.children().filter(|it| !is_resource(*it)).map(|it| (it, None)).collect();
        for is_match in [is_same_part, may_become] {
            for (part, twin) in matches.iter_mut().filter(|it| it.1.is_none()) {
                let found = free.iter().position(|it| {
                    it.name() == part.name()
                        && self.identity(*it) == self.identity(*part)
                        && it.attr("id-ref") == part.attr("id-ref")
                        && (self.identity(*it).is_some() || is_match(*it, *part))
                });
                *twin = found.map(|index| free.remove(index).id());
            }
        }
        (matches, free.into_iter().map(Element::id).collect())
    }

    /// The id of a part, if it matters.
    fn identity<'e>(&self, part: Element<'e>) -> Option<&'e str> {
        part.attr("id").filter(|id| REFERENCES.contains(&part.name()) || self.pinned.contains(*id))
    }

    fn says_nothing(&self, part: Element<'_>) -> bool {
        (is_set(part) || part.name() == "operations")
            && part.children().next().is_none()
            && part.attr("id-ref").or(self.identity(part)).is_none()
    }
}

fn is_set(part: Element<'_>) -> bool {
    matches!(part.name(), "instance_attributes" | "meta_attributes" | "utilization")
}

/// An attribute's value without the differences that an export introduces.
fn meaning(element: Element<'_>, name: &str) -> Option<String> {
    Some(match (name, element.attr(name)?) {
        ("sequential" | "require-all", "true") if element.name() == "resource_set" => return None,
        ("boolean-op", "and") => return None,
        ("interval" | "timeout" | "start-delay", time) if time.parse::<u64>().is_ok() => format!("{time}s"),
        ("role" | "rsc-role" | "with-rsc-role", role) => modern_role(role).to_owned(),
        (_, value) => value.to_owned(),
    })
}

fn agree(one: Element<'_>, other: Element<'_>, names: &[&str]) -> bool {
    names.iter().all(|name| meaning(one, name) == meaning(other, name))
}

const TARGET: [&str; 4] = ["target", "target-pattern", "target-attribute", "target-value"];

fn is_same_part(old: Element<'_>, new: Element<'_>) -> bool {
    let interval = |it: Element<'_>| it.attr("interval").and_then(parse_interval);
    let is_in_new =
        |pair: Element<'_>| new.children_named("nvpair").any(|it| it.attr("name") == pair.attr("name"));
    match old.name() {
        "nvpair" => old.attr("name") == new.attr("name"),
        "op" => may_become(old, new) && interval(old) == interval(new),
        "fencing-level" => agree(old, new, &TARGET) && agree(old, new, &["index"]),
        "recipient" => agree(old, new, &["value"]),
        _ => is_set(old) && may_become(old, new) && old.children_named("nvpair").any(is_in_new),
    }
}

/// The parts that remain are matched in their order.
fn may_become(old: Element<'_>, new: Element<'_>) -> bool {
    let nature = |set: Element<'_>| (set.child("rule").is_some(), is_reserved(set));
    match old.name() {
        "nvpair" | "fencing-level" => false,
        "op" => agree(old, new, &["name", "role"]),
        _ => !is_set(old) || nature(old) == nature(new),
    }
}

/// Even a partial file has the whole rule of a set, and all fencing levels of a target.
fn is_replaced(old: Element<'_>, new_parent: Element<'_>) -> bool {
    old.name() == "rule"
        || old.name() == "fencing-level" && new_parent.children().any(|it| agree(old, it, &TARGET))
}
