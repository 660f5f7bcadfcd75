//! The resources that an event concerns.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    /// Without instance numbers.
    Resources(BTreeSet<String>),
    All,
}

impl Scope {
    pub const NONE: Scope = Scope::Resources(BTreeSet::new());

    pub fn of<'a>(resources: impl IntoIterator<Item = &'a str>) -> Scope {
        Scope::Resources(resources.into_iter().map(|it| cib::base_name(it).to_owned()).collect())
    }

    pub fn add(&mut self, other: &Scope) {
        match (&mut *self, other) {
            (Scope::Resources(own), Scope::Resources(more)) => own.extend(more.iter().cloned()),
            _ => *self = Scope::All,
        }
    }

    /// Makes these resources depend on the one that has written an attribute which they read, and the reverse.
    pub fn join(&self, writer: &str, dependencies: &mut scheduler::Dependencies) {
        match self {
            Scope::Resources(readers) => readers.iter().for_each(|reader| dependencies.join(writer, reader)),
            Scope::All => dependencies.join_with_all(writer),
        }
    }
}

impl Default for Scope {
    fn default() -> Scope {
        Scope::NONE
    }
}
