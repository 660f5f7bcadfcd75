//! Configurations that have diverged in a split (rules 4.23.7, 4.23.12): which changes were made without quorum, and what
//! becomes of those that lose the join round.

use std::collections::BTreeMap;

use super::edits::modify;
use super::{Store, Written};
use crate::join::{Decision, Hello};
use crate::members::Membership;
use crate::replica::Version;
use crate::text::Fragment;
use crate::{Changes, Edit, NodeId, Now, Output};

/// So many discarded changes are named.
const MOST_NAMED: usize = 5;

impl Store {
    fn set_without_quorum_since(&mut self, epoch: Option<u32>) {
        self.has_unsaved_changes |= std::mem::replace(&mut self.changes.without_quorum_since, epoch) != epoch;
    }

    /// The configuration has changed, for whatever reason.
    pub(super) fn note_change_without_quorum(&mut self, before: Version, membership: &Membership) {
        if !membership.view().quorate {
            self.set_without_quorum_since(self.changes.without_quorum_since.or(Some(before.epoch)));
        }
    }

    /// A client has changed the configuration. With quorum, that confirms all earlier changes.
    pub(super) fn confirm_configuration(&mut self, membership: &Membership) {
        if membership.view().quorate {
            self.set_without_quorum_since(None);
        }
    }

    /// Takes over what is known of the configuration that has won. If it has beaten a higher version, returns the change that
    /// raises its own: versions never go down.
    pub(super) fn take_lineage(
        &mut self,
        decision: &Decision,
        hellos: &BTreeMap<NodeId, Hello>,
        membership: &Membership,
    ) -> Option<Edit> {
        let winner = hellos.get(&decision.configuration_from)?;
        self.set_without_quorum_since(
            winner.without_quorum_since.filter(|_| !membership.has_confirmed_quorum(decision)),
        );
        let highest = decision.members.iter().filter_map(|id| hellos.get(id)).map(|it| it.version).max()?;
        (highest.epoch > winner.version.epoch).then(|| {
            let mut root = Fragment::new();
            root.open("cib")
                .attribute("epoch", highest.epoch.saturating_add(1).min(cib::version::MAX_COUNTER));
            modify(root.finish())
        })
    }

    /// Before this node adopts the winner's CIB: its own, if that has changes which the winner's lacks. Returns the notice,
    /// and the output that keeps the file.
    pub fn discarded(&self, winner: &Changes, now: Now) -> Option<(String, Output)> {
        let lost = self.changes.missing_from(winner);
        if lost.is_empty() {
            return None;
        }
        let mut named = Vec::from_iter(lost.iter().take(MOST_NAMED).map(|it| it.summary()));
        named.extend((lost.len() > MOST_NAMED).then(|| format!("{} more", lost.len() - MOST_NAMED)));
        let version = self.replica.version();
        let file = format!("discarded-{}.{}-{}.xml", version.admin_epoch, version.epoch, now.epoch());
        let text = format!(
            "configuration changes were discarded, because other nodes had changed the configuration too: {}. \
             The discarded configuration is {file}, beside cib.xml",
            named.join("; ")
        );
        Some((text, Output::KeepDiscarded { file, text: self.replica.file_text().0 }))
    }

    /// Becomes a copy of the CIB that has won.
    pub fn adopt(&mut self, text: &str) -> Result<Written, String> {
        self.replica.adopt(text)?;
        self.cib_file.outdate();
        self.limits.take();
        Ok(Written { has_new_configuration: true })
    }

    /// The same for its history of changes.
    pub fn adopt_changes(&mut self, changes: Changes) {
        if changes.mark() != self.changes.mark() {
            (self.changes, self.has_unsaved_changes) = (changes, true);
        }
    }
}
