//! Brings resources into the groups, clones and bundles that a file has them in.

use std::collections::{BTreeMap, BTreeSet};

use xml::{Element, NodeId};

use super::parts::{Editor, Others};
use super::{id, is_resource};

struct Resources<'e, 'd> {
    editor: &'e mut Editor<'d>,
    section: NodeId,
    known: BTreeMap<String, NodeId>,
}

/// Without `prune` the file may be a part of the configuration, so a resource that it names alone stays in its container.
pub(super) fn reach(editor: &mut Editor<'_>, section: NodeId, wanted: Element<'_>, prune: bool) {
    let all = editor.document.element(section).descendants().filter(|it| is_resource(*it));
    let known = all.map(|it| (id(it).to_owned(), it.id())).collect();
    let mut resources = Resources { editor, section, known };
    let mut placed = BTreeSet::new();
    for new in wanted.children() {
        let present = resources.known.get(id(new)).and_then(|it| resources.editor.document.parent(*it));
        placed.insert(resources.put(present.filter(|_| !prune).unwrap_or(section), new));
    }
    let others: Vec<NodeId> =
        editor.document.children(section).filter(|it| prune && !placed.contains(it)).collect();
    others.into_iter().for_each(|it| editor.document.remove(it));
}

impl Resources<'_, '_> {
    fn put(&mut self, parent: NodeId, new: Element<'_>) -> NodeId {
        // taken out, so that an id that the file has twice fails validation
        let element = match self.known.remove(id(new)) {
            Some(old) => {
                if self.editor.document.parent(old) != Some(parent) {
                    self.editor.document.move_to(old, parent, None);
                }
                self.editor.document.set_name(old, new.name());
                self.editor.update(old, new, Others::Remove);
                old
            }
            None => self.editor.add(parent, None, new),
        };
        let wanted = || new.children().filter(|it| is_resource(*it));
        self.release_members(element, &wanted().map(id).collect());
        let members: Vec<NodeId> = wanted().map(|it| self.put(element, it)).collect();
        self.editor.arrange(element, &members);
        element
    }

    /// Only pruning deletes a resource.
    fn release_members(&mut self, container: NodeId, staying: &BTreeSet<&str>) {
        let members = self.editor.document.element(container).children().filter(|it| is_resource(*it));
        for member in members.filter(|it| !staying.contains(id(*it))).map(Element::id).collect::<Vec<_>>() {
            self.editor.document.move_to(member, self.section, None);
        }
    }
}
