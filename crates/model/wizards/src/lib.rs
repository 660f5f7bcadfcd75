//! Usual services from a few answers. A wizard is data: its questions with types, defaults and help, and what its
//! answers come to as changes of the configuration. Whoever asks (the crm shell, a console) shows the changes and makes
//! them as any other.

#![warn(clippy::iter_over_hash_type)]

mod answers;
mod catalog;
mod parts;

pub use answers::{Answers, Mistake};
pub use catalog::{
    ALL, SERVICE, SERVICE_SETTINGS, UnitNeeds, gateway_id, gateway_parts, service_address, service_parts,
    service_settings,
};
pub use catalog::{DatabaseParts, DiskParts, database_parts, only_on};
pub use parts::NO_SOURCE;

use change::{Change, Pair};

/// One wizard.
pub struct Wizard {
    pub name: &'static str,
    /// Names by which others know it.
    pub other_names: &'static [&'static str],
    pub category: Category,
    pub title: &'static str,
    /// What it sets up, and what must be there before.
    pub about: &'static str,
    pub parameters: &'static [Parameter],
    /// Answers that make sense together.
    pub example: &'static [(&'static str, &'static str)],
    make: fn(&Answers) -> Vec<Change>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Category {
    Basic,
    Database,
    Server,
    Storage,
}

impl Category {
    pub fn name(self) -> &'static str {
        match self {
            Category::Basic => "Basic",
            Category::Database => "Database",
            Category::Server => "Server",
            Category::Storage => "Storage",
        }
    }
}

/// One question.
#[derive(Clone, Copy, Debug)]
pub struct Parameter {
    pub name: &'static str,
    pub kind: Kind,
    pub need: Need,
    /// One line.
    pub about: &'static str,
}

/// What an answer looks like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// The id of a new resource.
    Id,
    Text,
    /// An absolute path.
    Path,
    /// An IPv4 or IPv6 address.
    Address,
    /// A whole number between these.
    Number(u32, u32),
    YesNo,
    Choice(&'static [&'static str]),
    /// Names with blanks or commas between them.
    Names,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    Required,
    Optional,
    /// What counts if nothing is answered.
    Default(&'static str),
}

/// The wizard with this name, or with it as another name.
pub fn find(name: &str) -> Option<&'static Wizard> {
    ALL.iter().find(|wizard| wizard.name == name || wizard.other_names.contains(&name))
}

impl Wizard {
    pub fn parameter(&self, name: &str) -> Option<&'static Parameter> {
        self.parameters.iter().find(|parameter| parameter.name == name)
    }

    /// # Errors
    /// All that is wrong with the answers.
    pub fn answers(&self, given: &[Pair]) -> Result<Answers, Vec<Mistake>> {
        Answers::new(self, given)
    }

    /// What the answers come to.
    ///
    /// # Errors
    /// All that is wrong with the answers.
    pub fn changes(&self, given: &[Pair]) -> Result<Vec<Change>, Vec<Mistake>> {
        Ok((self.make)(&self.answers(given)?))
    }
}
