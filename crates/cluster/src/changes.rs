//! The history of the configuration: who changed what, when, from where and by which command. Every node has the same, for
//! all of them carry out every change; a join round gives the history together with the CIB that wins it.

mod secrets;

use std::collections::VecDeque;
use std::sync::Arc;

use cib::difference::{Difference, differences};
use cib::patchset::{Options, Patchset};
use serde::{Deserialize, Serialize};
use xml::Document;

use crate::request::Client;

/// One change of the configuration by somebody.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfigurationChange {
    /// Counts from 1, and never begins again.
    pub number: u64,
    /// Epoch seconds.
    pub at: i64,
    /// Who was logged in, whatever rights the command had.
    pub user: Option<String>,
    pub program: String,
    /// The whole command, if the client told it.
    pub command: Option<String>,
    /// The node that was asked.
    pub node: String,
    /// Of the CIB after it.
    pub version: String,
    pub differences: Vec<Difference>,
    /// Patch sets that repeat the change, and that take it back; none if they were too long to be kept.
    pub patches: Option<Patches>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Patches {
    pub forward: String,
    pub backward: String,
}

/// All changes that are remembered, the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes {
    /// Shared, since each change hands a copy of them all to the disk.
    entries: VecDeque<Arc<ConfigurationChange>>,
}

/// What tells two histories apart: number, time and version of the last change.
pub type Mark = (u64, i64, String);

/// So many changes are remembered at most, with so many bytes of patches together and of one.
const MOST_ENTRIES: usize = 500;
const MOST_BYTES: usize = 1 << 20;
const LONGEST_PATCH: usize = 128 << 10;
/// So many differences of one change are told.
const MOST_DIFFERENCES: usize = 100;

/// A change that was made just now.
pub struct Made<'m> {
    pub before: &'m Document,
    pub after: &'m Document,
    pub client: &'m Client,
    pub node: &'m str,
    pub at: i64,
    pub version: String,
}

impl Changes {
    /// Remembers a change, unless the configuration is the same as before.
    pub fn note(&mut self, made: &Made<'_>) -> bool {
        let compare = |from, to| Patchset::compare(from, to, Options::default());
        let (Some(forward), Some(backward)) =
            (compare(made.before, made.after), compare(made.after, made.before))
        else {
            return false;
        };
        let [forward, backward] = [forward, backward].map(|patch| patch.to_document().to_string());
        let is_short = forward.len() + backward.len() <= LONGEST_PATCH;
        let mut differences = differences(made.before, made.after);
        differences.truncate(MOST_DIFFERENCES);
        self.entries.push_back(Arc::new(ConfigurationChange {
            number: self.entries.back().map_or(1, |last| last.number + 1),
            at: made.at,
            user: made.client.login.clone().or_else(|| made.client.user.clone()),
            program: made.client.program.clone(),
            command: made.client.command.as_ref().map(|it| secrets::mask_command(it, made)),
            node: made.node.to_owned(),
            version: made.version.clone(),
            differences,
            patches: is_short.then_some(Patches { forward, backward }),
        }));
        for stashed in secrets::newly_stashed(made) {
            self.entries.iter_mut().for_each(|entry| stashed.remove_from(Arc::make_mut(entry)));
        }
        self.forget_oldest();
        true
    }

    fn forget_oldest(&mut self) {
        let size = |it: &Arc<ConfigurationChange>| {
            it.patches.as_ref().map_or(0, |patches| patches.forward.len() + patches.backward.len())
        };
        let mut bytes: usize = self.entries.iter().map(size).sum();
        while self.entries.len() > MOST_ENTRIES || bytes > MOST_BYTES {
            let Some(oldest) = self.entries.pop_front() else { return };
            bytes -= size(&oldest);
        }
    }

    #[must_use]
    pub fn mark(&self) -> Mark {
        self.entries.back().map_or_else(Mark::default, |last| (last.number, last.at, last.version.clone()))
    }

    /// The changes after this number, the oldest first.
    pub fn after(&self, number: u64) -> impl Iterator<Item = &ConfigurationChange> {
        self.entries.iter().map(Arc::as_ref).filter(move |it| it.number > number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cib(value: usize, more: &str) -> Document {
        let text = format!(
            "<cib><configuration><crm_config><cluster_property_set id='s'><nvpair id='a' name='x' value='{value}'/>\
             </cluster_property_set></crm_config>{more}</configuration></cib>"
        );
        Document::parse(&text).expect("well-formed")
    }

    fn note(changes: &mut Changes, before: &Document, after: &Document) -> bool {
        let client = Client {
            program: "pcs".to_owned(),
            user: Some("alice".to_owned()),
            command: Some("pcs property set x=1".to_owned()),
            ..Client::default()
        };
        let version = "0.5.0".to_owned();
        changes.note(&Made { before, after, client: &client, node: "node1", at: 7, version })
    }

    #[test]
    fn changes_are_numbered_and_the_oldest_forgotten() {
        let mut changes = Changes::default();
        assert!(!note(&mut changes, &cib(0, ""), &cib(0, "")));
        for value in 0..MOST_ENTRIES + 10 {
            assert!(note(&mut changes, &cib(value, ""), &cib(value + 1, "")));
        }
        let first = changes.after(0).next().expect("some are left");
        assert_eq!(first.number, 11);
        assert_eq!(first.differences[0].to_string(), "cluster options: x=11 (was 10)");
        assert_eq!(changes.after(0).count(), MOST_ENTRIES);
    }

    #[test]
    fn long_changes_are_remembered_without_patches() {
        let mut changes = Changes::default();
        let long = format!("<tags><tag id='{}'/></tags>", "t".repeat(LONGEST_PATCH));
        assert!(note(&mut changes, &cib(0, ""), &cib(0, &long)));
        assert!(changes.after(0).all(|it| it.patches.is_none()));
    }
}
