//! Transient node attributes, with the moments at which dampened ones are written into the CIB.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::attributes::{Attributes, Flush, Updated};
use crate::request::AttributeUpdate;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct NodeAttributes {
    table: Attributes,
    write_at: BTreeMap<String, u64>,
}

impl NodeAttributes {
    pub fn table(&self) -> &Attributes {
        &self.table
    }

    /// Takes over the table that a join round led to, all of which is written at once.
    pub fn replace(&mut self, table: Attributes) {
        *self = NodeAttributes { table, write_at: BTreeMap::new() };
    }

    /// Applies an update; `node` is the one meant where the update names none.
    pub fn update(&mut self, update: &AttributeUpdate, node: &str, now: u64) -> Updated {
        let updated = self.table.update(update, node);
        for (name, delay) in &updated.delay {
            self.write_at.insert(name.clone(), now + delay);
        }
        updated
    }

    /// Forgets everything of a node; the caller deletes the CIB's copy.
    pub fn forget_node(&mut self, node: &str) {
        self.table.forget_node(node);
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
