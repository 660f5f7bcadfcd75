//! Agents write node attributes while they work, and assume that nothing is decided on them until they are done (rule 4.33.1).
//! The writer of an attribute is not known, so each resource with a pending operation on the sending member counts as one.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::Scope;

/// By writer, the resources that read its attributes. Every member keeps this, for its clients and for a new DC.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Writers(BTreeMap<String, Scope>);

impl Writers {
    pub fn add(&mut self, writer: &str, readers: &Scope) {
        self.0.entry(writer.to_owned()).or_default().add(readers);
    }

    pub fn all(&self) -> &BTreeMap<String, Scope> {
        &self.0
    }

    pub fn retain(&mut self, is_busy: impl Fn(&str) -> bool) {
        self.0.retain(|writer, _| is_busy(writer));
    }
}
