//! Ids of what a statement does not name: made from the object's own id, unique in the configuration (rule 5e.4).

use std::collections::BTreeSet;

use xml::{Document, NodeId};

/// Elements whose `id` refers to another element.
const REFERENCES: [&str; 4] = ["resource_ref", "obj_ref", "role", "role_ref"];

/// The ids that are taken.
pub(super) struct Ids {
    taken: BTreeSet<String>,
}

impl Ids {
    /// All ids of the CIB.
    pub fn of(document: &Document) -> Ids {
        Ids { taken: within(document, document.root()).map(str::to_owned).collect() }
    }

    /// Takes the ids in and below an element.
    pub fn take(&mut self, document: &Document, top: NodeId) {
        self.taken.extend(within(document, top).map(str::to_owned));
    }

    /// Frees the ids in and below an element that is about to be replaced.
    pub fn release(&mut self, document: &Document, top: NodeId) {
        within(document, top).for_each(|id| _ = self.taken.remove(id));
    }

    /// `base`, or `base-0`, `base-1`… if that is taken.
    pub fn free(&mut self, base: &str) -> String {
        // names of nodes and attributes may have what an id cannot
        let prefix = if base.starts_with(|it: char| it.is_ascii_digit()) { "num-" } else { "" };
        let base =
            prefix.to_owned() + &base.replace(|it: char| !it.is_alphanumeric() && !"_-".contains(it), ".");
        let numbered = (0u32..).map(|number| format!("{base}-{number}"));
        let mut candidates = std::iter::once(base.clone()).chain(numbered);
        candidates.find(|candidate| self.taken.insert(candidate.clone())).unwrap_or_default()
    }

    /// Gives an id to each element below `top` that needs one and has none.
    pub fn fill(&mut self, document: &mut Document, top: NodeId) {
        let own = document.attribute(top, "id").unwrap_or_default().to_owned();
        self.take(document, top);
        let owner = match document.name(top) {
            "node" => document.attribute(top, "uname").unwrap_or_default().to_owned(),
            _ => own,
        };
        self.below(document, top, &owner);
    }

    fn below(&mut self, document: &mut Document, parent: NodeId, owner: &str) {
        let children: Vec<NodeId> = document.children(parent).collect();
        for child in children {
            let name = document.name(child).to_owned();
            let given = document.attribute(child, "id").map(str::to_owned);
            if is_resource(&name) || document.attribute(child, "id-ref").is_some() {
                continue;
            }
            let id = match (given, base(document, child, &name, owner)) {
                (Some(given), _) => given,
                (None, Some(base)) => {
                    let id = self.free(&base);
                    if name == "recipient" {
                        set_first(document, child, "id", &id);
                    } else {
                        document.set_attribute(child, "id", &id);
                    }
                    id
                }
                (None, None) => owner.to_owned(),
            };
            self.below(document, child, &id);
        }
    }
}

/// `base`, numbered as crmsh does if the CIB has that id already.
pub fn free_id(document: &Document, base: &str) -> String {
    Ids::of(document).free(base)
}

/// Whether no other element may have the id of one with this tag.
pub(super) fn is_unique(tag: &str) -> bool {
    !REFERENCES.contains(&tag) && !matches!(tag, "node" | "acl_target" | "acl_group")
}

/// The element of the configuration whose unique id this is.
pub(super) fn owner(document: &Document, id: &str) -> Option<NodeId> {
    let mut all = document.root_element().child("configuration")?.descendants();
    all.find(|it| it.attr("id") == Some(id) && is_unique(it.name())).map(|it| it.id())
}

fn within(document: &Document, top: NodeId) -> impl Iterator<Item = &str> {
    let named = document.descendants(top).filter(|it| !REFERENCES.contains(&document.name(*it)));
    named.filter_map(|it| document.attribute(it, "id"))
}

/// Gives the parts of a new element the ids that their likes have in the old one, so that only what is different
/// changes.
pub(super) fn inherit(document: &mut Document, new: NodeId, old: NodeId) {
    let mut used: Vec<NodeId> = Vec::new();
    let parts: Vec<NodeId> = document.children(new).collect();
    for part in parts {
        let is_like = |other: &NodeId| !used.contains(other) && are_alike(document, part, *other);
        let Some(twin) = document.children(old).find(is_like) else { continue };
        used.push(twin);
        let id = document.attribute(twin, "id").map(str::to_owned);
        let has_own = document.attribute(part, "id").or(document.attribute(part, "id-ref")).is_some();
        if let Some(id) = id.filter(|_| !has_own && !REFERENCES.contains(&document.name(part))) {
            set_first(document, part, "id", &id);
        }
        inherit(document, part, twin);
    }
}

/// Whether two elements are the same thing in two versions of an object.
fn are_alike(document: &Document, one: NodeId, other: NodeId) -> bool {
    let by: &[&str] = match document.name(one) {
        "nvpair" => &["name"],
        "op" => &["name", "interval"],
        "rule" => &["score", "score-attribute", "role"],
        "expression" => &["attribute", "operation", "value"],
        "fencing-level" => &["target", "target-pattern", "devices"],
        "recipient" => &["value"],
        _ => &[],
    };
    let same = |name: &&str| document.attribute(one, name) == document.attribute(other, name);
    document.name(one) == document.name(other) && by.iter().all(same)
}

/// Sets an attribute that people look for first.
pub(super) fn set_first(document: &mut Document, element: NodeId, name: &str, value: &str) {
    let others = document.attributes(element).map(|(name, value)| (name.to_owned(), value.to_owned()));
    let others: Vec<(String, String)> = others.collect();
    document.clear_attributes(element);
    document.set_attribute(element, name, value);
    others.iter().for_each(|(name, value)| document.set_attribute(element, name, value));
}

fn is_resource(name: &str) -> bool {
    matches!(name, "primitive" | "group" | "clone" | "master" | "bundle")
}

/// What an element's id begins with; `None` for elements without any.
fn base(document: &Document, element: NodeId, name: &str, owner: &str) -> Option<String> {
    let attribute = |name: &str| document.attribute(element, name).unwrap_or_default();
    Some(match name {
        "nvpair" => format!("{owner}-{}", attribute("name")),
        "op" => format!("{owner}-{}-{}", attribute("name"), attribute("interval"))
            .trim_end_matches('-')
            .to_owned(),
        "instance_attributes"
        | "meta_attributes"
        | "utilization"
        | "rule"
        | "expression"
        | "date_spec"
        | "duration" => format!("{owner}-{name}"),
        "date_expression" => format!("{owner}-expression"),
        "resource_set" | "port-mapping" | "storage-mapping" | "acl_permission" | "read" | "write"
        | "deny" | "attribute" => owner.to_owned(),
        "fencing-level" => "fencing".to_owned(),
        "recipient" => {
            let parent = document.parent(element)?;
            let before = document.children(parent).take_while(|other| *other != element);
            let number = before.filter(|other| document.name(*other) == name).count() + 1;
            format!("{owner}-recipient-{number}")
        }
        _ => return None,
    })
}
