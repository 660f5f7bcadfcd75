//! Finds objects by id while many are put into a CIB, so that none needs a search of the whole.

use std::collections::BTreeMap;

use xml::{Document, NodeId};

use crate::ids::Ids;
use crate::parse::section_of;

pub(super) struct Index {
    /// By namespace and id. Elements that were removed since are still listed.
    objects: BTreeMap<(&'static str, String), NodeId>,
    pub ids: Ids,
}

/// Objects replace each other if they have the same id in the same namespace. A user may have the name of a role.
pub(super) fn namespace(tag: &str) -> Option<&'static str> {
    if tag == "acl_target" { Some("users") } else { section_of(tag) }
}

impl Index {
    pub fn of(cib: &Document) -> Index {
        let mut index = Index { objects: BTreeMap::new(), ids: Ids::of(cib) };
        cib.child(cib.root(), "configuration").into_iter().for_each(|top| index.add(cib, top));
        index
    }

    /// Adds the objects in and below an element.
    pub fn add(&mut self, cib: &Document, top: NodeId) {
        for it in cib.element(top).descendants() {
            if let Some((namespace, id)) = namespace(it.name()).zip(it.attr("id")) {
                self.objects.insert((namespace, id.to_owned()), it.id());
            }
        }
    }

    /// The object that an element with this tag and id would replace.
    pub fn find(&self, cib: &Document, tag: &str, id: &str) -> Option<NodeId> {
        self.objects.get(&(namespace(tag)?, id.to_owned())).copied().filter(|it| cib.contains(*it))
    }

    pub fn resource(&self, cib: &Document, id: &str) -> Option<NodeId> {
        self.find(cib, "primitive", id)
    }
}
