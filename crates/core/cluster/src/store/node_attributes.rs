//! Transient node attributes, with the moments at which dampened ones are written into the CIB.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use cib::status::NodeState;
use serde::{Deserialize, Serialize};

use super::Store;
use super::edits::{delete, modify_status};
use crate::attributes::{AttributeChange, Attributes, Flush, Updated};
use crate::members::{Members, Membership};
use crate::replica::Replica;
use crate::request::refused;
use crate::{
    AttributeAction, AttributeUpdate, AttributeValue, Edit, Feature, NodeName, Now, RefusalCode, Reply,
};

/// The number of deletions that are remembered.
const MOST_DELETED: usize = 1024;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NodeAttributes {
    table: Attributes,
    write_at: BTreeMap<String, u64>,
    /// Attribute and node of the latest deletions. Only queries on this node use them, so members need not agree.
    #[serde(default, skip_serializing_if = "VecDeque::is_empty")]
    deleted: VecDeque<(String, NodeName)>,
    /// The same for attributes whose values were erased with their node.
    #[serde(default, skip_serializing_if = "VecDeque::is_empty")]
    erased: VecDeque<String>,
}

impl NodeAttributes {
    pub fn table(&self) -> &Attributes {
        &self.table
    }

    /// Takes over the table that a join round led to, all of which is written at once.
    pub fn replace(&mut self, table: Attributes) {
        self.table = table;
        self.write_at.clear();
        self.note_erased();
    }

    pub fn drop_unused(&mut self) {
        self.table.drop_unused();
    }

    fn note_erased(&mut self) {
        let unused = self.table.all().filter(|(_, it)| it.values.is_empty()).map(|(name, _)| name);
        let unused: BTreeSet<&str> = unused.collect();
        self.erased.retain(|name| !unused.contains(&**name));
        self.erased.extend(unused.into_iter().map(str::to_owned));
        self.erased.drain(..self.erased.len().saturating_sub(MOST_DELETED));
    }

    /// The values of an attribute, with an empty one for `node` if it has none, or else for each node whose value was
    /// deleted. Nothing if the attribute is unknown (rule 4.26.4).
    pub fn select_with_unset(&self, name: &str, node: Option<&str>) -> Vec<AttributeValue> {
        let mut found = self.table.select(Some(name), node);
        let mut unset: Vec<&str> =
            self.deleted.iter().filter(|it| it.0 == name).map(|it| it.1.as_str()).collect();
        if let Some(node) = node {
            let is_known = !unset.is_empty()
                || self.erased.iter().any(|it| it == name)
                || self.table.is_private(name).is_some();
            unset = Vec::from_iter(is_known.then_some(node));
        }
        unset.retain(|node| !found.iter().any(|it| NodeName::same(&it.node, node)));
        let empty = |node: &str| AttributeValue {
            name: name.to_owned(),
            node: node.to_owned(),
            value: String::new(),
        };
        found.extend(unset.into_iter().map(empty));
        found.sort_by(|one, other| one.node.cmp(&other.node));
        found
    }

    fn note_deletion(&mut self, name: &str, node: &str) {
        self.deleted.retain(|it| it.0 != name || it.1 != node);
        if self.deleted.len() == MOST_DELETED {
            self.deleted.pop_front();
        }
        self.deleted.push_back((name.to_owned(), node.into()));
    }

    /// Applies an update; `node` is the one meant where the update names none.
    pub fn update(&mut self, update: &AttributeUpdate, node: &str, now: u64) -> Updated {
        if update.action == AttributeAction::Delete {
            self.note_deletion(&update.name, update.node.as_deref().unwrap_or(node));
        }
        let updated = self.table.update(update, node);
        for (name, delay) in &updated.delay {
            self.write_at.insert(name.clone(), now + delay);
        }
        updated
    }

    /// Forgets everything of a node; the caller deletes the CIB's copy.
    pub fn forget_node(&mut self, node: &str) {
        self.table.forget_node(node);
        self.deleted.retain(|it| it.1 != node);
        self.note_erased();
    }

    /// What must change in the CIB so that it has the attribute's values ([`Attributes::flush`]).
    pub fn flush(&mut self, name: &str, id: &dyn Fn(&str) -> Option<String>) -> Flush {
        self.write_at.remove(name);
        self.table.flush(name, id)
    }

    /// The same for all attributes, as if the CIB had none of them.
    pub fn flush_all(&mut self, id: &dyn Fn(&str) -> Option<String>) -> Flush {
        self.write_at.clear();
        self.table.flush_all(id)
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.write_at.values().min().copied()
    }

    /// The attributes whose time to be written has come.
    pub fn take_due(&mut self, now: u64) -> Vec<String> {
        let due = self.write_at.iter().filter(|(_, at)| **at <= now).map(|(name, _)| name.clone());
        let due: Vec<String> = due.collect();
        self.write_at.retain(|_, at| *at > now);
        due
    }

    pub fn check(&self) {
        let is_written = |name: &String| self.table.is_private(name) == Some(false);
        assert!(self.write_at.keys().all(is_written), "only attributes that the CIB has are written");
    }
}

impl Store {
    /// Applies an update of an attribute of this node. The CIB gets it with [`Store::flush_attributes`].
    pub fn update_attribute(&mut self, update: &AttributeUpdate, node: &str, now: Now) -> Updated {
        self.attributes.update(update, node, now.monotonic)
    }

    /// The edits by which the CIB gets the values of these attributes, and the same as values, each with its node's id.
    pub fn flush_attributes(
        &mut self,
        names: &[String],
        membership: &Membership,
    ) -> (Vec<Edit>, Vec<(AttributeChange, Option<String>)>) {
        let id = |node: &str| id_in_status(node, membership.members(), &[], &self.replica);
        let (mut edits, mut changes) = (Vec::new(), Vec::new());
        for name in names {
            let flush = self.attributes.flush(name, &id);
            edits.extend(flush.delete.into_iter().map(delete));
            edits.extend(flush.modify.into_iter().map(modify_status));
            for change in flush.changes {
                let node = id(&change.node);
                changes.push((change, node));
            }
        }
        (edits, changes)
    }

    /// The dampened attributes whose time to be written has come.
    pub fn take_due_attributes(&mut self, now: Now) -> Vec<String> {
        self.attributes.take_due(now.monotonic)
    }

    /// The updates an expression stands for (rule 4.27.1).
    pub fn expand_pattern(&self, update: &AttributeUpdate, reply: &mut Reply) -> Vec<AttributeUpdate> {
        if !update.pattern {
            return vec![update.clone()];
        }
        let Some(names) = self.names_like(&update.name) else {
            *reply = refused(RefusalCode::Invalid, format!("{} is not a regular expression", update.name));
            return Vec::new();
        };
        if names.is_empty() && matches!(update.action, AttributeAction::Set(_)) {
            *reply = refused(RefusalCode::NotFound, format!("no attribute matches {}", update.name));
        }
        names.into_iter().map(|name| AttributeUpdate { name, pattern: false, ..update.clone() }).collect()
    }

    /// The attributes that an expression stands for; nothing if it is none.
    pub(super) fn names_like(&self, expression: &str) -> Option<Vec<String>> {
        let pattern = cib::pattern::Pattern::expression(expression).ok()?;
        Some(
            self.attributes
                .table()
                .names("", None)
                .into_iter()
                .filter(|name| pattern.matches(name))
                .collect(),
        )
    }

    /// Whether a node attribute can change a plan: one that the scheduler knows, or that the configuration names.
    pub fn may_matter(&self, attribute: &str) -> bool {
        attribute.starts_with('#')
            || scheduler::knows_attribute(attribute)
            || self.replica.mentions(attribute)
    }

    /// The attributes that count failures of a resource on a node (rule 4.27.9); old names without an operation only if
    /// all of the resource is meant.
    pub fn failure_attributes(
        &self,
        node: &str,
        resource: &str,
        operation: Option<&str>,
        interval: Option<u64>,
    ) -> Vec<String> {
        let suffix = operation.map(|operation| format!("{operation}_{}", interval.unwrap_or(0)));
        let mut names = Vec::new();
        for prefix in ["fail-count", "last-failure"] {
            let start = format!("{prefix}-{resource}");
            names.extend(self.attributes.table().names(&start, Some(node)).into_iter().filter(|name| {
                match name.strip_prefix(&start).and_then(|rest| rest.strip_prefix('#')) {
                    Some(rest) => suffix.as_deref().is_none_or(|suffix| suffix == rest),
                    None => suffix.is_none() && *name == start,
                }
            }));
        }
        names
    }

    /// The resources that have a fail count on a node.
    pub fn counted_resources(&self, node: &str) -> BTreeSet<String> {
        const PREFIX: &str = "fail-count-";
        let names = self.attributes.table().names(PREFIX, Some(node));
        names
            .iter()
            .filter_map(|name| name.strip_prefix(PREFIX)?.split('#').next())
            .map(str::to_owned)
            .collect()
    }
}

/// The id under which the status has a node; that of a remote node is its name. Older releases take an unknown node for one.
pub(super) fn id_in_status(
    name: &str,
    members: &Members,
    states: &[NodeState],
    replica: &Replica,
) -> Option<String> {
    let is_named = |state: &&NodeState| NodeName::same(name, state.uname.as_deref().unwrap_or(&state.id));
    let known = || states.iter().find(is_named).map(|state| &*state.id).or_else(|| replica.node_id(name));
    let unknown = (!members.has(Feature::AttributesOfUnknownNodes)).then_some(name);
    members.id(name).map(|id| id.to_string()).or_else(|| known().or(unknown).map(str::to_owned))
}
