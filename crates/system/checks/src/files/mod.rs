//! Finds the files of a service, for `systole verify` and `systole service sync` (`docs/guides/service-files.md`).
//!
//! The search begins with the directories of the unit's package, the unit's files and the paths that a user has added, and
//! follows the paths that configuration files name. It only reads, has limits, and stays off shared and moving storage.

mod bulk;
mod document_root;
pub mod failures;
mod identity;
pub(crate) mod items;
pub(crate) mod lines;
mod listen;
pub mod merge;
mod names;
mod new_units;
mod packages;
pub mod policy;
pub mod record;
mod search;
mod service;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

pub use lines::host_words;
pub use new_units::of_units;
pub use service::Service;
pub(crate) use service::script_seeds;

/// The size of the largest file that is compared whole, or copied.
pub const MAX_BYTES: u64 = crate::config::MAX_BYTES;

/// What a path is to its service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Config,
    /// Also a private key.
    Certificate,
    /// A link to something that is neither compared nor copied.
    Link,
    /// A table that was built from the file beside it, or Diffie-Hellman parameters. Equivalent ones have different bytes.
    Compiled,
    /// It must exist, and is not copied: a host's identity, a shared system file, or a file that the service writes.
    Other,
    /// It must exist, with the same owner.
    Directory,
}

impl Role {
    pub fn is_copied(self) -> bool {
        !matches!(self, Role::Other | Role::Directory)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub role: Role,
    /// The links among the entries that lead to it.
    pub links: BTreeSet<PathBuf>,
}

/// The result of a search. An entry need not exist.
#[derive(Clone, Debug, Default)]
pub struct Files {
    pub entries: BTreeMap<PathBuf, Entry>,
    /// The directories whose files are all among the entries.
    pub trees: BTreeSet<PathBuf>,
    /// The files of the unit itself, which the check of the unit compares.
    pub of_unit: BTreeSet<PathBuf>,
    /// Its data directories.
    pub data: BTreeSet<PathBuf>,
    /// Those that other hosts have seen.
    pub data_elsewhere: BTreeSet<PathBuf>,
    /// The files that the running service writes.
    pub written: BTreeSet<PathBuf>,
    /// The directories on a local disk that its files lead to, and that seem to have its users' data, such as uploads or mail.
    pub local_data: BTreeSet<PathBuf>,
    /// What the content of the files shows.
    pub issues: BTreeSet<api::HostIssue>,
    /// What was left out, a sentence each.
    pub untested: BTreeSet<String>,
    /// The paths that would be copied if they could be read whole, each with the reason as the end of a sentence about it.
    pub skipped: BTreeMap<PathBuf, String>,
    /// It has reached a limit.
    pub is_cut_short: bool,
}

impl Files {
    fn is_data(&self, path: &Path) -> bool {
        // a service may keep its data beside its configuration
        let is_inside = self.data.iter().chain(&self.data_elsewhere).any(|it| path.starts_with(it));
        self.written.contains(path)
            || is_inside && !policy::has_config_name(path) && !policy::has_certificate_name(path)
    }
}

/// By resource: the data directories that these hosts have seen in use. A host sees only the open files of its own services.
pub fn data_in_use(
    reports: impl IntoIterator<Item = api::HostChecks>,
) -> BTreeMap<String, BTreeSet<PathBuf>> {
    let mut found: BTreeMap<_, BTreeSet<_>> = BTreeMap::new();
    for resource in reports.into_iter().flat_map(|it| it.resources) {
        let data = resource.files.into_iter().filter(|it| it.kind == view::health::files::DATA);
        found.entry(resource.id).or_default().extend(data.map(|it| PathBuf::from(it.subject)));
    }
    found
}

/// Where the search for one resource begins.
#[derive(Clone, Debug, Default)]
pub(crate) struct Seeds {
    /// The full name of its unit.
    pub unit: Option<String>,
    /// Files, directories and patterns.
    pub added: Vec<String>,
    pub excluded: Vec<String>,
    /// The data directories that other hosts have seen.
    pub data: BTreeSet<PathBuf>,
    /// The paths that the files name are not followed.
    pub is_literal: bool,
    /// What stands for `/` when a path is judged; empty outside tests.
    pub root: PathBuf,
}

impl Seeds {
    pub fn is_empty(&self) -> bool {
        self.unit.is_none() && self.added.is_empty()
    }
}
