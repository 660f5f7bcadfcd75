//! Configurations that have diverged in a split (rules 4.23.7, 4.23.12): which changes were made without quorum, and what
//! becomes of those that lose the join round.

use std::collections::BTreeMap;

use super::Node;
use super::edits::modify;
use super::problems::DISCARDED;
use crate::changes::Changes;
use crate::join::{Decision, Hello};
use crate::replica::Version;
use crate::text::Fragment;
use crate::{Body, Edit, NodeId, Outbox, Output, Severity};

/// So many discarded changes are named.
const MOST_NAMED: usize = 5;

impl Node {
    /// Whether the members have quorum by themselves. When a split ends, the hosts may be back before their daemons are.
    pub(super) fn has_confirmed_quorum(&self, decision: &Decision) -> bool {
        let count = decision.members.len();
        self.view.quorate && (count * 2 > self.config.peers.len() || count >= self.view.hosts.len())
    }

    fn set_without_quorum_since(&mut self, epoch: Option<u32>) {
        self.has_unsaved_changes |= std::mem::replace(&mut self.changes.without_quorum_since, epoch) != epoch;
    }

    /// The configuration has changed, for whatever reason.
    pub(super) fn note_change_without_quorum(&mut self, before: Version) {
        if !self.view.quorate {
            self.set_without_quorum_since(self.changes.without_quorum_since.or(Some(before.epoch)));
        }
    }

    /// A client has changed the configuration. With quorum, that confirms all earlier changes.
    pub(super) fn confirm_configuration(&mut self) {
        if self.view.quorate {
            self.set_without_quorum_since(None);
        }
    }

    /// Takes over what is known of the configuration that has won. If it has beaten a higher version, returns the change that
    /// raises its own: versions never go down.
    pub(super) fn take_lineage(
        &mut self,
        decision: &Decision,
        hellos: &BTreeMap<NodeId, Hello>,
    ) -> Option<Edit> {
        let winner = hellos.get(&decision.configuration_from)?;
        self.set_without_quorum_since(
            winner.without_quorum_since.filter(|_| !self.has_confirmed_quorum(decision)),
        );
        let highest = decision.members.iter().filter_map(|id| hellos.get(id)).map(|it| it.version).max()?;
        (highest.epoch > winner.version.epoch).then(|| {
            let mut root = Fragment::new();
            root.open("cib")
                .attribute("epoch", highest.epoch.saturating_add(1).min(cib::version::MAX_COUNTER));
            modify(root.finish())
        })
    }

    /// Before this node adopts the winner's CIB: keeps its own, if that has changes which the winner's lacks.
    pub(super) fn keep_discarded(&mut self, winner: &Changes, out: &mut Outbox) {
        let lost = self.changes.missing_from(winner);
        if lost.is_empty() {
            return;
        }
        let mut named = Vec::from_iter(lost.iter().take(MOST_NAMED).map(|it| it.summary()));
        named.extend((lost.len() > MOST_NAMED).then(|| format!("{} more", lost.len() - MOST_NAMED)));
        let version = self.replica.version();
        let file = format!("discarded-{}.{}-{}.xml", version.admin_epoch, version.epoch, self.now.epoch());
        let text = format!(
            "configuration changes were discarded, because other nodes had changed the configuration too: {}. \
             The discarded configuration is {file}, beside cib.xml",
            named.join("; ")
        );
        let node = &self.config.name;
        let problem = format!("{text}. To dismiss this, run 'attrd_updater -N {node} -n {DISCARDED} -D'");
        let updates = vec![self.problem_update(DISCARDED, Some(&problem))];
        self.notice(Severity::Warning, format!("on {}, {text}", self.config.name), out);
        out.push(Output::KeepDiscarded { file, text: self.replica.file_text().0 });
        self.send(Body::Attributes { updates }, out);
    }

    /// The end of a step.
    pub(super) fn save_changes(&mut self, out: &mut Outbox) {
        if std::mem::take(&mut self.has_unsaved_changes) {
            out.push(Output::KeepChanges(self.changes.clone()));
        }
    }
}
