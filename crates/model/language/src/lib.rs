//! The language of `crm configure`: text to elements of the CIB and back.

#![warn(clippy::iter_over_hash_type)]

mod constraints;
mod edits;
mod ids;
mod index;
mod merge;
mod parse;
mod put;
mod removed_forms;
mod roles;
mod select;
mod show;
mod words;
mod yaml;

use std::fmt;

pub use edits::{delete, erase, erase_nodes, rename};
pub use ids::free_id;
pub use merge::merge;
pub use parse::{Agents, Object, Target, is_statement, object};
pub use put::{Existing, Note, put, put_all, refuse_repeated, standalone};
pub use select::{fits, select};
pub use show::{Listed, objects, show};
pub use words::{Statement, Word, statements};
pub use yaml::{from_yaml, is_yaml};

/// A place in the text: both count from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Place {
    pub line: u32,
    pub column: u32,
}

/// What is wrong with a text, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    pub place: Place,
    pub message: String,
}

impl Fault {
    pub fn new(place: Place, message: impl Into<String>) -> Fault {
        Fault { place, message: message.into() }
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "line {}, column {}: {}", self.place.line, self.place.column, self.message)
    }
}

impl std::error::Error for Fault {}
