//! What a host remembers of each file's last sync, so that no sync loses an edit.
//!
//! The digest shows whether the file was edited on this host since. The versions show whether another host has had a sync that
//! this one has missed. Digests alone could not: they do not say which is the later, and they differ if hosts have own lines.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::{File, Subject};
use crate::{Places, files};

/// The number is the version of its format.
const FILE: &str = "sync-memory-1.json";

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Memory {
    pub files: BTreeMap<PathBuf, Synced>,
    /// Those whose files were all synced once. The scripts have the empty name.
    pub services: BTreeSet<String>,
    /// The files that a sync has named as existing only on this host. `--delete` may remove these; others may be somebody's new work.
    pub kept: BTreeSet<PathBuf>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Synced {
    /// Of this host's file after the sync. `None` if the sync has deleted it.
    pub(super) digest: Option<String>,
    /// A version vector: for each sender, the time of its last change that this file includes or overrides.
    versions: BTreeMap<String, i64>,
    /// The nodes that took part with release 0.6.0, and so remember nothing after their upgrade.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    older_nodes: BTreeSet<String>,
}

/// The sender's side of one file in a sync.
pub(super) struct Source<'a> {
    pub node: &'a str,
    pub synced: Option<&'a Synced>,
}

impl Source<'_> {
    /// Whether the receiver, which remembers `theirs`, has had a change of the file that the sender has not.
    pub fn has_missed(&self, theirs: &Synced) -> bool {
        let has = |(node, time): (&String, &i64)| {
            self.synced.and_then(|it| it.versions.get(node)).is_some_and(|own| own >= time)
        };
        let has_same_base = match self.synced {
            Some(own) => own.digest == theirs.digest,
            None => theirs.older_nodes.contains(self.node),
        };
        !has_same_base && !theirs.versions.iter().all(has)
    }

    /// What the sender remembers after it has sent the file with this digest. The receivers remember the same versions.
    pub fn after<'r>(
        &self,
        digest: Option<String>,
        receivers: impl Iterator<Item = &'r Synced>,
        older_nodes: BTreeSet<String>,
        now: i64,
    ) -> Synced {
        let mut versions = self.synced.map(|it| it.versions.clone()).unwrap_or_default();
        for (node, time) in receivers.flat_map(|it| &it.versions) {
            let known = versions.entry(node.clone()).or_default();
            *known = (*known).max(*time);
        }
        // an absent host misses nothing if the file is unchanged
        if self.synced.is_none_or(|it| it.digest != digest || it.versions != versions) {
            let own = versions.entry(self.node.to_owned()).or_default();
            *own = now.max(own.saturating_add(1));
        }
        Synced { digest, versions, older_nodes }
    }
}

impl Memory {
    pub fn load(places: &Places) -> io::Result<Memory> {
        Ok(files::load(&places.state().join(FILE))?.unwrap_or_default())
    }

    pub fn change(places: &Places, edit: impl FnOnce(&mut Memory)) -> io::Result<()> {
        let _lock = files::lock(&places.state())?;
        let before = Memory::load(places)?;
        let mut memory = before.clone();
        edit(&mut memory);
        if memory == before { Ok(()) } else { files::save(&places.state().join(FILE), &memory) }
    }

    /// Takes in a finished sync, with the fields of [`Job::Record`](super::Job::Record).
    pub fn record(
        &mut self,
        synced: &BTreeMap<PathBuf, Synced>,
        whole: Option<&String>,
        kept: &BTreeSet<PathBuf>,
    ) {
        self.files.extend(synced.clone());
        self.services.extend(whole.cloned());
        self.kept.extend(kept.clone());
        self.kept.retain(|it| !self.files.contains_key(it));
    }

    pub fn forget(places: &Places) -> io::Result<()> {
        files::remove(&places.state().join(FILE))
    }

    fn has_synced(&self, subject: &Subject) -> bool {
        self.services.contains(subject.as_deref().unwrap_or_default())
    }

    /// Whether a file of this host has appeared since the last sync.
    pub fn is_new(&self, subject: &Subject, path: &Path) -> bool {
        self.has_synced(subject) && !self.files.contains_key(path) && !self.kept.contains(path)
    }

    /// Why this host's file `old` must not become `new`, as the end of a sentence about the path. `None` is a missing file.
    pub fn conflict(
        &self,
        subject: &Subject,
        path: &Path,
        old: Option<&File>,
        new: Option<&File>,
    ) -> Option<&'static str> {
        match (self.files.get(path), old, new) {
            (Some(synced), ..) if synced.digest == old.map(File::digest) => None,
            (Some(_), None, _) => {
                Some("was deleted there since the last sync: delete it here too, or use --overwrite-newer")
            }
            (Some(synced), _, Some(new)) if synced.digest == Some(new.digest()) => Some(
                "was changed there, and this host has the version before that: run the sync on that node. --overwrite-newer would undo the change",
            ),
            (Some(_), ..) => Some(
                "was changed there since the last sync: merge that change into the file here, unless it has it already, and use --overwrite-newer",
            ),
            (None, Some(_), Some(_)) if self.has_synced(subject) => {
                Some("is different there, and no sync has copied it yet: --overwrite-newer replaces it")
            }
            (None, Some(old), Some(new)) if old.modified > new.modified => {
                Some("is newer there: copy from that host, or use --overwrite-newer")
            }
            (None, ..) => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each word is a sync of one file: the sender, its content, and the receivers, as in `1a23`. An upper-case content has
    /// own lines, so its digests differ between the hosts. Returns the memories by host.
    fn after(syncs: &str) -> BTreeMap<String, Synced> {
        let mut hosts: BTreeMap<String, Synced> = BTreeMap::new();
        for sync in syncs.split_whitespace() {
            let (sender, content) = (&sync[..1], &sync[1..2]);
            let digest = |host: &str| {
                Some(if content == content.to_uppercase() {
                    format!("{content}{host}")
                } else {
                    content.to_owned()
                })
            };
            let receivers = Vec::from_iter(sync[2..].chars().map(String::from));
            let source = Source { node: sender, synced: hosts.get(sender) };
            // the clocks stand still
            let new = source.after(
                digest(sender),
                receivers.iter().filter_map(|it| hosts.get(it)),
                BTreeSet::new(),
                0,
            );
            for host in receivers.into_iter().chain([sender.to_owned()]) {
                hosts.insert(host.clone(), Synced { digest: digest(&host), ..new.clone() });
            }
        }
        hosts
    }

    #[test]
    fn a_host_has_missed_exactly_the_changes_that_were_made_without_it() {
        for (syncs, has_missed) in [
            ("1a23", false),
            ("1a2", true),
            ("1a23 1b2", true),
            ("1A23 1B2", true),
            ("1A23 2A1", false),
            ("1a23 1b2 2a1", false),
            ("1A23 1B2 2B13", false),
            ("1A234 1B2 3C4 3D4", true),
            ("1A234 1B23 4A1", true),
        ] {
            let hosts = after(syncs);
            let third = Source { node: "3", synced: hosts.get("3") };
            assert_eq!(third.has_missed(&hosts["1"]), has_missed, "{syncs}");
        }
    }

    #[test]
    fn an_upgraded_host_has_not_missed_the_sync_that_it_had_with_release_0_6_0() {
        let older = BTreeSet::from(["2".to_owned()]);
        let synced = Source { node: "1", synced: None }.after(Some("a".into()), [].into_iter(), older, 5);
        assert_eq!(["2", "3"].map(|node| Source { node, synced: None }.has_missed(&synced)), [false, true]);
    }

    #[test]
    fn format_1_is_read() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        let text = r#"{"files":{"/a":{"digest":"ab","versions":{"n1":7}}},"services":["shop"]}"#;
        files::replace(&places.state().join("sync-memory-1.json"), text.as_bytes(), 0o600, None).unwrap();
        let memory = Memory::load(&places).unwrap();
        assert!(memory.services.contains("shop"));
        assert!(Source { node: "n2", synced: None }.has_missed(&memory.files[Path::new("/a")]));
    }
}
