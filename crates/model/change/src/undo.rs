//! Takes one change back in a configuration that has changed since. What was not touched by it stays; what was touched
//! again is a conflict, which is named and not guessed at.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use cib::origin::Origins;
use cib::patchset::Patchset;
use xml::diff::{AttributeChange, Change, find};
use xml::{Document, NodeId};

use crate::Configuration;
use crate::preserve::{Kept, Preserve};

/// Why a change cannot be taken back by itself.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Conflict {
    /// It was changed again.
    Changed { id: String },
    /// It is gone, or what it was in is.
    Gone { id: String },
    /// Something has its id again.
    Taken { id: String },
    /// `by` refers to something that would not be there.
    Needed { id: String, by: String },
}

impl Conflict {
    /// What it is about: whatever touched this later is in the way.
    pub fn id(&self) -> &str {
        match self {
            Conflict::Changed { id } | Conflict::Gone { id } | Conflict::Taken { id } => id,
            Conflict::Needed { by, .. } => by,
        }
    }
}

impl fmt::Display for Conflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Conflict::Changed { id } => write!(f, "'{id}' was changed again"),
            Conflict::Gone { id } => write!(f, "'{id}' no longer exists"),
            Conflict::Taken { id } => write!(f, "there is another '{id}'"),
            Conflict::Needed { id, by } => write!(f, "'{by}' refers to '{id}', which would not exist"),
        }
    }
}

/// Elements that only hold others, which can be taken out one by one.
const HOLDERS: [&str; 12] = [
    "meta_attributes",
    "instance_attributes",
    "utilization",
    "cluster_property_set",
    "operations",
    "tags",
    "alerts",
    "acls",
    "fencing-topology",
    "rsc_defaults",
    "op_defaults",
    "constraints",
];

/// Attributes that name another element.
const REFERENCES: [&str; 7] = ["rsc", "with-rsc", "first", "then", "id-ref", "template", "reference"];

/// Takes back what leads `forward`, and whose opposite is `backward`. With `agents`, their values are left alone and listed.
///
/// # Errors
/// All conflicts. The configuration is half changed then: work on a copy.
pub fn undo(
    configuration: &mut Configuration,
    forward: &Patchset,
    backward: &Patchset,
    agents: Option<&Origins>,
) -> Result<Vec<Kept>, Vec<Conflict>> {
    let document = &mut configuration.document;
    let dangling = dangling(document);
    let (before, preserve) = (agents.map(|_| document.clone()), Preserve { agents, ..Preserve::default() });
    let ids = own_ids(document, document.child(document.root(), "configuration").unwrap_or(document.root()))
        .map(str::to_owned)
        .collect();
    let mut undo = Undo { document, ids, preserve, kept: BTreeSet::new(), conflicts: BTreeSet::new() };
    let mut results = BTreeMap::new();
    for change in &forward.changes {
        match change {
            Change::Create { path, subtree, .. } => undo.take_out(path, subtree),
            Change::Modify { path, result, .. } => _ = results.insert(path, result.as_slice()),
            _ => {}
        }
    }
    for change in &backward.changes {
        match change {
            Change::Create { path, position, subtree } => undo.put_back(path, *position, subtree),
            Change::Modify { path, changes, .. } => {
                undo.restore(path, changes, results.get(path).copied().unwrap_or_default())
            }
            Change::Move { path, position } => undo.move_back(path, *position),
            Change::Delete { .. } => {}
        }
    }
    let Undo { mut conflicts, mut kept, .. } = undo;
    kept.extend(before.iter().flat_map(|before| preserve.restore(before, document)));
    // what was wrong before is nobody's fault here
    conflicts.extend(self::dangling(document).difference(&dangling).cloned());
    if conflicts.is_empty() { Ok(kept.into_iter().collect()) } else { Err(conflicts.into_iter().collect()) }
}

struct Undo<'d> {
    document: &'d mut Document,
    /// The ids that are taken.
    ids: BTreeSet<String>,
    preserve: Preserve<'d>,
    kept: BTreeSet<Kept>,
    conflicts: BTreeSet<Conflict>,
}

impl Undo<'_> {
    /// An agent's later write is no conflict, because its value stays anyway.
    fn changed_again(&mut self, element: NodeId) {
        match self.preserve.owned(self.document.element(element)) {
            Some(kept) => self.kept.insert(kept),
            None => self.conflicts.insert(Conflict::Changed { id: name(self.document, element) }),
        };
    }

    /// Removes what the change has added below `path`.
    fn take_out(&mut self, path: &str, added: &Document) {
        if let Some(parent) = find(self.document, path) {
            self.take_out_of(parent, added, added.root());
        }
    }

    fn take_out_of(&mut self, parent: NodeId, added: &Document, element: NodeId) {
        let id = added.attribute(element, "id");
        let is_it = |child: &NodeId| {
            self.document.name(*child) == added.name(element) && self.document.attribute(*child, "id") == id
        };
        let Some(found) = self.document.children(parent).find(is_it) else {
            if let Some(id) = id.filter(|id| self.ids.contains(*id)) {
                self.conflicts.insert(Conflict::Changed { id: id.to_owned() });
            }
            return;
        };
        if self.document.same(found, added, element) {
            own_ids(added, element).for_each(|id| _ = self.ids.remove(id));
            self.document.remove(found);
        } else if HOLDERS.contains(&added.name(element)) {
            let inside: Vec<NodeId> = added.children(element).collect();
            inside.into_iter().for_each(|child| self.take_out_of(found, added, child));
        } else {
            self.changed_again(found);
        }
    }

    /// Adds what the change has removed.
    fn put_back(&mut self, path: &str, position: usize, removed: &Document) {
        let id = name(removed, removed.root());
        let Some(parent) = find(self.document, path) else {
            self.conflicts.insert(Conflict::Gone { id: last_id(path) });
            return;
        };
        let root = removed.root_element();
        if self
            .document
            .element(parent)
            .children_named("acl_target")
            .any(|it| it.name() == root.name() && it.attr("id") == root.attr("id"))
        {
            self.conflicts.insert(Conflict::Taken { id });
            return;
        }
        if let Some(taken) = own_ids(removed, removed.root()).find(|id| self.ids.contains(*id)) {
            self.conflicts.insert(Conflict::Taken { id: if taken == id { id } else { taken.to_owned() } });
            return;
        }
        self.ids.extend(own_ids(removed, removed.root()).map(str::to_owned));
        self.document.import(parent, Some(position), removed, removed.root());
    }

    /// Gives attributes their old values, if they still have those that the change gave them.
    fn restore(&mut self, path: &str, old: &[AttributeChange], given: &[(String, String)]) {
        // the versions of the document
        if path == "/cib" {
            return;
        }
        let Some(element) = find(self.document, path) else {
            self.conflicts.insert(Conflict::Gone { id: last_id(path) });
            return;
        };
        for change in old {
            let (AttributeChange::Set { name: attribute, .. } | AttributeChange::Unset { name: attribute }) =
                change;
            let expected =
                given.iter().find(|(known, _)| known == attribute).map(|(_, value)| value.as_str());
            if self.document.attribute(element, attribute) != expected {
                self.changed_again(element);
                continue;
            }
            match change {
                AttributeChange::Set { name, value } => self.document.set_attribute(element, name, value),
                AttributeChange::Unset { name } => _ = self.document.remove_attribute(element, name),
            }
        }
    }

    /// Where it was among its neighbours, as far as they are still there.
    fn move_back(&mut self, path: &str, position: usize) {
        let found = find(self.document, path);
        if let Some((element, parent)) = found.and_then(|it| Some((it, self.document.parent(it)?))) {
            let last = self.document.children(parent).count().saturating_sub(1);
            self.document.move_to(element, parent, Some(position.min(last)));
        }
    }
}

/// The ids in and below an element that must be unique. That of a user need not be.
fn own_ids(document: &Document, top: NodeId) -> impl Iterator<Item = &str> {
    let named =
        document.subtree(top).filter(|it| !is_reference(document, *it) && document.name(*it) != "acl_target");
    named.filter_map(|it| document.attribute(it, "id"))
}

fn is_reference(document: &Document, element: NodeId) -> bool {
    ["resource_ref", "obj_ref", "role"].contains(&document.name(element))
}

/// What people call an element: its name and owner for a setting, else its id.
fn name(document: &Document, element: NodeId) -> String {
    match document.attribute(element, "name").filter(|_| document.name(element) == "nvpair") {
        Some(name) => name.to_owned(),
        None => document.attribute(element, "id").unwrap_or(document.name(element)).to_owned(),
    }
}

/// The id in the last step of a path that has one.
fn last_id(path: &str) -> String {
    let id = path.rsplit("[@id=").next().and_then(|rest| rest.get(1..)?.split(['\'', '"']).next());
    id.unwrap_or(path).to_owned()
}

/// References to what is not there.
fn dangling(document: &Document) -> BTreeSet<Conflict> {
    let Some(top) = document.child(document.root(), "configuration") else { return BTreeSet::new() };
    let all = || document.subtree(top);
    let ids: BTreeSet<&str> = all()
        .filter(|it| !is_reference(document, *it))
        .filter_map(|it| document.attribute(it, "id"))
        .collect();
    let mut found = BTreeSet::new();
    for element in all() {
        let attributes = document.attributes(element).filter(|(name, _)| {
            REFERENCES.contains(name) || *name == "id" && is_reference(document, element)
        });
        for (_, id) in attributes.filter(|(_, id)| !ids.contains(id)) {
            let owner = std::iter::successors(Some(element), |it| document.parent(*it))
                .find(|it| document.attribute(*it, "id").is_some() && !is_reference(document, *it));
            let by = owner.map(|it| name(document, it)).unwrap_or_default();
            found.insert(Conflict::Needed { id: id.to_owned(), by });
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use cib::patchset::Options;

    use super::*;

    fn cib(resources: &str, constraints: &str) -> Document {
        let text = format!(
            "<cib><configuration><resources>{resources}</resources><constraints>{constraints}</constraints>\
             </configuration></cib>"
        );
        Document::parse(&text).expect("well-formed")
    }

    /// What `now` is without the change from `before` to `after`.
    fn without(before: &Document, after: &Document, now: &Document) -> Result<String, Vec<Conflict>> {
        let patch = |from, to| Patchset::compare(from, to, Options::default()).expect("a difference");
        let mut configuration = Configuration::new(now.clone());
        undo(&mut configuration, &patch(before, after), &patch(after, before), Some(&Origins::default()))?;
        Ok(configuration.document.to_string())
    }

    const DB: &str = "<primitive id='db'/>";
    const WEB: &str = "<primitive id='web'/>";
    const BAN: &str = "<rsc_location id='ban' rsc='db' node='n1' score='-INFINITY'/>";

    fn role(value: &str, more: &str) -> String {
        format!(
            "<primitive id='db'><meta_attributes id='m'><nvpair id='r' name='target-role' value='{value}'/>{more}\
             </meta_attributes></primitive>"
        )
    }

    #[test]
    fn later_changes_stay() {
        let (before, after) = (cib(DB, ""), cib(DB, BAN));
        let now = cib(&(DB.to_owned() + WEB), BAN);
        assert_eq!(without(&before, &after, &now), Ok(cib(&(DB.to_owned() + WEB), "").to_string()));
        // and the other way round: what was removed comes back
        let now = cib(&(DB.to_owned() + WEB), "");
        assert_eq!(without(&after, &before, &now), Ok(cib(&(DB.to_owned() + WEB), BAN).to_string()));
    }

    #[test]
    fn of_a_set_only_what_was_added_goes() {
        let more = "<nvpair id='p' name='priority' value='5'/>";
        let now = cib(&role("Stopped", more), "");
        let left = without(&cib(DB, ""), &cib(&role("Stopped", ""), ""), &now).expect("no conflict");
        assert!(left.contains("priority") && !left.contains("target-role"), "{left}");
    }

    #[test]
    fn a_constraint_with_a_resource_set_comes_back() {
        let before = cib(
            DB,
            "<rsc_order id='o'><resource_set id='s'><resource_ref id='db'/></resource_set></rsc_order>",
        );
        assert_eq!(without(&before, &cib(DB, ""), &cib(DB, "")), Ok(before.to_string()));
    }

    #[test]
    fn the_constraint_of_a_hook_stays() {
        let fence = BAN.replace("'ban'", "'drbd-fence-by-handler-db'");
        let after = cib(DB, &format!("{BAN}{fence}"));
        assert_eq!(without(&cib(DB, ""), &after, &after), Ok(cib(DB, &fence).to_string()));
    }

    #[test]
    fn conflicts_are_named() {
        let (started, stopped) = (cib(&role("Started", ""), ""), cib(&role("Stopped", ""), ""));
        let changed = |id: &str| Err(vec![Conflict::Changed { id: id.to_owned() }]);
        let promoted = cib(&role("Promoted", ""), "");
        assert_eq!(without(&started, &stopped, &promoted), changed("target-role"));
        assert_eq!(without(&cib("", ""), &cib(DB, ""), &stopped), changed("db"));
        let gone = Conflict::Gone { id: "r".to_owned() };
        assert_eq!(without(&started, &stopped, &cib(DB, "")), Err(vec![gone]));
    }

    #[test]
    fn nothing_is_left_that_refers_to_what_goes() {
        let needed = Conflict::Needed { id: "db".to_owned(), by: "ban".to_owned() };
        assert_eq!(without(&cib("", ""), &cib(DB, ""), &cib(DB, BAN)), Err(vec![needed.clone()]));
        assert_eq!(without(&cib(DB, BAN), &cib(DB, ""), &cib(WEB, "")), Err(vec![needed]));
    }
}
