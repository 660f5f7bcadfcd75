//! Which resources a node attribute can affect.

use std::collections::{BTreeMap, BTreeSet};

use xml::Element;

use super::Replica;
use crate::Scope;

/// The XML attributes whose value is the name of a node attribute.
const REFERENCES: [&str; 3] = ["attribute", "score-attribute", "node-attribute"];

impl Replica {
    /// The resources whose placement or settings depend on this node attribute.
    #[must_use]
    pub fn readers_of(&self, attribute: &str) -> Scope {
        if attribute.starts_with('#') || scheduler::NODE_ATTRIBUTES.contains(&attribute) {
            return Scope::All;
        }
        let mut readers =
            self.readers.get_or_init(|| self.find_readers()).get(attribute).cloned().unwrap_or_default();
        readers.add(&Scope::of(self.owner_of(attribute)));
        readers
    }

    /// The configured resource whose failures or promotion score this node attribute holds.
    #[must_use]
    pub fn owner_of<'a>(&self, attribute: &'a str) -> Option<&'a str> {
        scheduler::resource_of_attribute(attribute).filter(|it| self.is_resource(it))
    }

    fn find_readers(&self) -> BTreeMap<String, Scope> {
        let configuration = self.shown().document().root_element().child("configuration");
        let elements = || configuration.into_iter().flat_map(Element::descendants);
        let shared: BTreeSet<&str> = elements().filter_map(|it| it.attr("id-ref")).collect();
        let mut readers: BTreeMap<String, Scope> = BTreeMap::new();
        // a capacity decides where any resource fits
        for pair in elements().filter(|it| it.name() == "utilization").flat_map(Element::children) {
            readers.extend(pair.attr("name").map(|name| (name.to_owned(), Scope::All)));
        }
        for element in elements() {
            for name in REFERENCES.into_iter().filter_map(|it| element.attr(it)) {
                let ids = resources_around(element, &shared);
                // a tag or a template stands for others
                let ids = ids.filter(|ids| !ids.is_empty() && ids.iter().all(|id| self.is_resource(id)));
                readers.entry(name.to_owned()).or_default().add(&ids.map_or(Scope::All, Scope::of));
            }
        }
        readers
    }
}

/// The resource that contains the element, or those of its constraint. `None` if it can apply to others. `shared`: the ids
/// that are referenced from elsewhere.
fn resources_around<'a>(mut element: Element<'a>, shared: &BTreeSet<&str>) -> Option<Vec<&'a str>> {
    loop {
        match element.name() {
            "primitive" | "group" | "clone" | "bundle" => return Some(Vec::from_iter(element.attr("id"))),
            "rsc_location" | "rsc_colocation" => {
                let in_sets = element.descendants().filter(|it| it.name() == "resource_ref");
                let named = [element.attr("rsc"), element.attr("with-rsc")].into_iter().flatten();
                return Some(named.chain(in_sets.filter_map(|it| it.attr("id"))).collect());
            }
            _ if element.attr("id").is_some_and(|id| shared.contains(id)) => return None,
            _ => element = element.parent()?,
        }
    }
}
