//! The history of the configuration: who changed what, when, from where and by which command. Every node has the same, for
//! all of them carry out every change; a join round gives the history together with the CIB that wins it.

mod diverged;
mod fold;
mod limits;
mod moves;
mod secrets;

use std::collections::VecDeque;
use std::sync::Arc;

use cib::difference::{Difference, stored_differences};
use cib::origin::may_be_hook;
use cib::patchset::{Options, Patchset};
use serde::{Deserialize, Serialize};
use xml::Document;

use crate::protocol::Feature;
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
    /// The agent or hook that made it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agent: Option<String>,
    /// See [`Client::invocation`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invocation: Option<String>,
    /// How many earlier updates by the agent it includes.
    #[serde(default)]
    pub folded: u64,
    /// How many differences are not listed; see [`Changes::for_copy`].
    #[serde(default)]
    pub omitted: usize,
    pub program: String,
    /// The whole command, if the client told it.
    pub command: Option<String>,
    /// The node that was asked.
    pub node: String,
    /// Of the CIB after it.
    pub version: String,
    pub differences: Vec<Difference>,
    /// Patch sets that repeat the change, and that take it back; none if they were too long to be copied.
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
    /// The epoch after which all changes were made without quorum, until a partition with quorum takes them (rule 4.23.7).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) without_quorum_since: Option<u32>,
}

/// What tells two histories apart: number, time and version of the last change.
pub type Mark = (u64, i64, String);

/// A change that was made just now.
#[derive(Clone)]
pub struct Made<'m> {
    pub before: &'m Document,
    pub after: &'m Document,
    pub client: &'m Client,
    pub node: &'m str,
    pub at: i64,
    pub version: String,
    /// The cluster's protocol level.
    pub level: u16,
}

impl ConfigurationChange {
    /// The entry for a change, not yet numbered, and whether anything has changed.
    fn of(made: &Made<'_>) -> (ConfigurationChange, bool) {
        let empty = || Patchset { source: None, target: None, digest: None, changes: Vec::new() };
        let patches = [(made.before, made.after), (made.after, made.before)]
            .map(|(from, to)| Patchset::compare(from, to, Options::default()));
        let is_change = patches.iter().all(Option::is_some);
        let [forward, backward] = patches.map(|it| it.unwrap_or_else(empty).to_document().to_string());
        let mut entry = ConfigurationChange {
            number: 0,
            at: made.at,
            user: made.client.login.clone().or_else(|| made.client.user.clone()),
            agent: None,
            invocation: made.client.invocation.clone(),
            folded: 0,
            omitted: 0,
            program: made.client.program.clone(),
            command: made.client.command.as_ref().map(|it| secrets::mask_command(it, made)),
            node: made.node.to_owned(),
            version: made.version.clone(),
            differences: stored_differences(made.before, made.after),
            patches: Some(Patches { forward, backward }),
        };
        entry.agent = made.client.agent.clone().or_else(|| entry.probable_hook());
        (entry, is_change)
    }

    /// The `admin_epoch` and `epoch` after it.
    fn epochs(&self) -> [u32; 2] {
        let mut numbers = self.version.split('.').map(|number| number.parse().unwrap_or(0));
        [(); 2].map(|()| numbers.next().unwrap_or(0))
    }

    /// A hook does not identify itself, but writes only well-known names.
    fn probable_hook(&self) -> Option<String> {
        let known: Vec<_> =
            self.differences.iter().map(|it| it.item().well_known()).collect::<Option<_>>()?;
        let first = known.first().filter(|_| may_be_hook(self.user.as_deref(), &self.program))?;
        Some(format!("probably {}", first.writer))
    }
}

impl Changes {
    /// Remembers a change, unless the configuration is the same as before.
    pub fn note(&mut self, made: &Made<'_>) -> bool {
        let lasting = Feature::CombinedChanges.is_in(made.level).then(|| moves::Lasting::of(made)).flatten();
        let (before, after) =
            lasting.as_ref().map_or((made.before, made.after), |it| (&it.before, &it.after));
        let made = &Made { before, after, ..made.clone() };
        let (mut entry, is_change) = ConfigurationChange::of(made);
        if !lasting.as_ref().map_or(is_change, moves::Lasting::is_change) {
            return false;
        }
        entry.number = self.entries.back().map_or(1, |last| last.number + 1);
        if Feature::CombinedChanges.is_in(made.level) {
            entry = self.continue_command(&entry, made).unwrap_or(entry);
            self.fold_update(&mut entry);
        }
        self.entries.push_back(Arc::new(entry));
        for stashed in secrets::newly_stashed(made) {
            self.entries.iter_mut().for_each(|entry| stashed.remove_from(Arc::make_mut(entry)));
        }
        self.forget_oldest();
        true
    }

    /// Removes the changes that a stored CIB of this version does not have, and returns them, newest first.
    pub fn remove_newer_than(&mut self, stored: cib::Version) -> Vec<Arc<ConfigurationChange>> {
        let is_newer = |it: &&Arc<ConfigurationChange>| it.epochs() > [stored.admin_epoch, stored.epoch];
        let count = self.entries.iter().rev().take_while(is_newer).count();
        self.entries.drain(self.entries.len() - count..).rev().collect()
    }

    /// See [`crate::join::Hello::changed_with_quorum`]. Epochs below another `admin_epoch` cannot be compared.
    pub(crate) fn last_with_quorum(&self, admin_epoch: u32) -> Option<u32> {
        let epochs = self.entries.iter().rev().map(|it| it.epochs()).filter(|[it, _]| *it == admin_epoch);
        epochs.map(|[_, epoch]| epoch).find(|epoch| self.without_quorum_since.is_none_or(|it| *epoch <= it))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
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
    use super::limits::MOST_ENTRIES;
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
        note_by(changes, &client, before, after)
    }

    fn note_by(changes: &mut Changes, client: &Client, before: &Document, after: &Document) -> bool {
        let version = "0.5.0".to_owned();
        changes.note(&Made { before, after, client, node: "node1", at: 7, version, level: 3 })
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
    fn a_huge_change_is_copied_if_the_message_has_room() {
        let mut changes = Changes::default();
        let long = format!("<tags><tag id='t' description='{}'/></tags>", "t".repeat(9 << 20));
        note(&mut changes, &cib(1, ""), &cib(0, ""));
        note(&mut changes, &cib(0, ""), &cib(0, &long));
        let whole = |changes: &Changes| changes.after(0).map(|it| it.patches.is_some()).collect::<Vec<_>>();
        assert_eq!(whole(&changes.for_copy(10 << 20)), [true, true]);
        assert_eq!(whole(&changes.for_copy(35 << 20)), [true, false]);
    }

    #[test]
    fn each_of_two_overlapping_moves_is_one_entry() {
        let moving = |count| {
            let all = (0..count).map(|it| format!("<rsc_location id='cli-moving-{it}'/>"));
            cib(0, &format!("<constraints>{}</constraints>", String::from_iter(all)))
        };
        let mut changes = Changes::default();
        let noted = [(0, 1), (1, 2), (2, 0)].map(|(from, to)| note(&mut changes, &moving(from), &moving(to)));
        assert_eq!(noted, [true, true, false]);
        assert!(listed(&changes).is_empty());
    }

    const TAG: &str = "<tags><tag id='t'/></tags>";

    fn tool(agent: Option<&str>) -> Client {
        Client { program: "crm_attribute".to_owned(), agent: agent.map(str::to_owned), ..Client::default() }
    }

    fn listed(changes: &Changes) -> Vec<String> {
        changes
            .after(0)
            .flat_map(|it| it.differences.iter().map(|text| format!("{} {text}", it.number)))
            .collect()
    }

    #[test]
    fn only_the_promotion_scores_of_an_agent_are_discarded_without_a_report() {
        let person = Client { program: "pcs".to_owned(), ..Client::default() };
        let agent = tool(Some("an agent"));
        for (client, name, count) in
            [(&agent, "master-db", 0), (&agent, "standby", 1), (&person, "master-db", 1)]
        {
            let with = |value: i32| {
                let set = format!(
                    "<instance_attributes id='s'><nvpair id='p' name='{name}' value='{value}'/></instance_attributes>"
                );
                cib(0, &format!("<nodes><node id='1' uname='node1'>{set}</node></nodes>"))
            };
            let mut changes = Changes::default();
            note_by(&mut changes, client, &with(1000), &with(-1000));
            assert_eq!(changes.missing_from(&Changes::default()).len(), count, "{name}");
        }
    }

    #[test]
    fn agents_and_unknown_hooks_push_out_nobody_else() {
        for (agent, count, last) in [(Some("an agent"), 2, "x=520 (was 0)"), (None, 501, "x=520 (was 519)")] {
            let mut changes = Changes::default();
            note(&mut changes, &cib(0, ""), &cib(0, TAG));
            (0..520).for_each(|it| _ = note_by(&mut changes, &tool(agent), &cib(it, TAG), &cib(it + 1, TAG)));
            let listed = listed(&changes);
            assert_eq!((listed.len(), &*listed[0]), (count, "1 tag t added"));
            assert_eq!(listed[count - 1], format!("521 cluster options: {last}"));
        }
    }

    #[test]
    fn a_command_is_one_entry_even_if_an_agent_writes_in_between() {
        let mut changes = Changes::default();
        let client = Client { invocation: Some("1".to_owned()), ..Client::default() };
        note_by(&mut changes, &client, &cib(0, ""), &cib(0, TAG));
        note_by(&mut changes, &tool(Some("an agent")), &cib(0, TAG), &cib(1, TAG));
        note_by(&mut changes, &client, &cib(1, TAG), &cib(1, &TAG.replace("'t'", "'u'")));
        assert_eq!(listed(&changes), ["2 cluster options: x=1 (was 0)", "3 tag u added"]);
        assert!(changes.remove_newer_than(cib::Version::new(0, 5, 0)).is_empty());
        assert_eq!(changes.remove_newer_than(cib::Version::new(0, 4, 9)).len(), 2);
    }
}
