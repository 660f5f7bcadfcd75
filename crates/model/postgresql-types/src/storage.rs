//! The directories of a copy, and what can be wrong with them.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use crate::risks::{decode, encode};

/// So many risks are named in a report.
const NAMED: usize = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RootKind {
    Data,
    Wal,
    Tablespace,
}

/// A directory that a new copy replaces as a whole. The data directory has a link to each of the others.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Root {
    pub kind: RootKind,
    pub path: PathBuf,
}

impl Root {
    /// A directory beside it, such as `wal.systole`.
    pub fn beside(&self, suffix: &str) -> PathBuf {
        let mut name = self.path.clone().into_os_string();
        name.push(format!(".{suffix}"));
        name.into()
    }

    /// For the agent's own files, and the copies of its repairs.
    pub fn state(&self) -> PathBuf {
        self.beside("systole")
    }

    /// Such as `the tablespace /ssd/shop`.
    pub fn name(&self) -> String {
        let kind = match self.kind {
            RootKind::Data => "data directory",
            RootKind::Wal => "WAL directory",
            RootKind::Tablespace => "tablespace",
        };
        format!("the {kind} {}", self.path.display())
    }
}

/// Why a repair could not put another directory in the place of a [`Root`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LayoutFault {
    OddPath,
    Link,
    MountPoint,
    ContainsMount,
    Nested,
    Shared,
    NoAccess,
}

/// Each with its word in a report, and its text.
const FAULTS: [(LayoutFault, &str, &str); 7] = [
    (LayoutFault::OddPath, "odd-path", "is not a plain absolute path"),
    (LayoutFault::Link, "link", "is a symbolic link"),
    (LayoutFault::MountPoint, "mount-point", "is a mount point"),
    (LayoutFault::ContainsMount, "contains-mount", "contains a mount point"),
    (LayoutFault::Nested, "nested", "is inside another directory of the database"),
    (LayoutFault::Shared, "shared", "also has files that are not this server's"),
    (LayoutFault::NoAccess, "no-access", "is in a directory that the server's user cannot change"),
];

const KINDS: [(RootKind, &str); 3] =
    [(RootKind::Data, "data"), (RootKind::Wal, "wal"), (RootKind::Tablespace, "tablespace")];

impl LayoutFault {
    fn row(self) -> (LayoutFault, &'static str, &'static str) {
        FAULTS.into_iter().find(|it| it.0 == self).expect("the table has every fault")
    }

    pub fn text(self, root: &Root) -> String {
        format!("{} {}, so a repair could not replace it", root.name(), self.row().2)
    }
}

/// What makes a later repair impossible or more expensive. All are one word of the [`Report`](crate::Report).
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StorageRisk {
    /// `ALTER SYSTEM` overrides the `wal_keep_size` that the agent varies.
    FixedRetention,
    Irreplaceable(Root, LayoutFault),
}

impl StorageRisk {
    pub fn text(&self) -> String {
        match self {
            StorageRisk::FixedRetention => {
                "ALTER SYSTEM has set wal_keep_size, so the agent cannot keep more WAL for an absent standby"
                    .to_owned()
            }
            StorageRisk::Irreplaceable(root, fault) => fault.text(root),
        }
    }

    pub fn remedy(&self, node: &str) -> String {
        let StorageRisk::Irreplaceable(root, fault) = self else {
            return format!("on {node}, run ALTER SYSTEM RESET wal_keep_size, and set it in postgresql.conf");
        };
        let path = root.path.display();
        match (fault, root.kind) {
            (LayoutFault::Shared, _) => format!("on {node}, move the other files out of {path}"),
            (LayoutFault::NoAccess, _) => format!("on {node}, give the directory above {path} to the server's user"),
            (_, RootKind::Tablespace) => "create a tablespace in a subdirectory of a file system, move the tables and indexes there with \
                 ALTER TABLE and ALTER INDEX ALL IN TABLESPACE, and drop this one"
                .to_owned(),
            _ => format!("drain {node}, and move the files of {path} into a subdirectory of a file system"),
        }
    }

    pub(crate) fn word_of(all: &[StorageRisk]) -> Option<String> {
        (!all.is_empty()).then(|| Vec::from_iter(all.iter().take(NAMED).map(StorageRisk::word)).join(";"))
    }

    fn word(&self) -> String {
        let StorageRisk::Irreplaceable(root, fault) = self else { return "fixed-retention".to_owned() };
        let kind = KINDS.iter().find(|it| it.0 == root.kind).map_or("", |it| it.1);
        format!("{},{kind},{}", fault.row().1, encode(&root.path.to_string_lossy()))
    }

    pub(crate) fn parse(word: &str) -> Option<StorageRisk> {
        match Vec::from_iter(word.split(','))[..] {
            ["fixed-retention", ..] => Some(StorageRisk::FixedRetention),
            [fault, kind, path, ..] => Some(StorageRisk::Irreplaceable(
                Root { kind: KINDS.iter().find(|it| it.1 == kind)?.0, path: decode(path).into() },
                FAULTS.iter().find(|it| it.1 == fault)?.0,
            )),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Report, State};

    #[test]
    fn every_risk_is_read_back_from_a_report() {
        let root = |kind| Root { kind, path: "/a b: c,ü".into() };
        let faults = FAULTS.iter().zip(KINDS.iter().cycle());
        let storage = faults.map(|(fault, kind)| StorageRisk::Irreplaceable(root(kind.0), fault.0));
        let storage = storage.chain([StorageRisk::FixedRetention]).collect();
        let report = Report { storage, ..Report::new(State::Streaming) };
        assert!(!report.to_string().contains(':'), "release 0.6.0 would take the rest for a problem's text");
        assert_eq!(Report::parse(&report.to_string()), Some(report));
        assert_eq!(Report::parse("streaming votes storage=later,wal,x"), Some(Report::new(State::Streaming)));
    }
}
