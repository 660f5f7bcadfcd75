//! Live migrations in the history. The scheduler tells by two hosts' clocks whether the target's entries are older than a
//! migration (rule 1.14.2). Clocks differ, and the order of messages does not: times are made to agree with it, and a
//! migration that is over is forgotten (rule 1.14.9).

use std::sync::Arc;

use crate::history::{self, Entry, History, ResourceHistory};
use crate::membership::AnyNode;
use crate::operation::{ExecutionStatus, ExitCode, Op};

/// How far an open migration has come. The state follows from the source's history and pending operations, so all members
/// agree on it after a join round.
///
/// | state | event | next |
/// | --- | --- | --- |
/// | | the DC dispatches `migrate_to` | `Ordered` |
/// | `Ordered` | the agent reports success or failure | `Sent` |
/// | `Ordered` | the order is refused, or the connection to a remote source is lost | `Unknown` |
/// | `Ordered`, `Sent` | the source is lost or restarted | `Unknown` |
/// | `Sent` | the source's history is refreshed | `Unknown` |
/// | `Sent` | `migrate_from` or `stop` ends on the target | closed: the histories tell where it runs |
/// | `Sent` | the source stops or starts the resource | closed: the interlock has the target probed or fenced |
/// | `Unknown` | | closed: the interlock has both ends probed or fenced |
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MigrationState {
    /// The agent runs, or will once all members have acknowledged the order.
    Ordered,
    /// The scheduler completes or recovers it.
    Sent,
    /// The resource may run on the target, although no history says so.
    Unknown,
}

impl ResourceHistory {
    /// Whether it has the result of a migration away from its node.
    pub(crate) fn has_sent(&self, resource: &str) -> bool {
        self.entries.contains_key(&sent_slot(resource))
    }

    /// The same, and nothing has started or stopped the resource there since.
    pub(crate) fn has_just_sent(&self, resource: &str) -> bool {
        self.entries.get(&sent_slot(resource)).is_some_and(|sent| {
            self.entries.values().all(|other| !other.changes_state() || other.call_id <= sent.call_id)
        })
    }

    /// Drops a successful migration once this source no longer waits for its end. Otherwise a later probe, which replaces the
    /// entry of the stop or start, would make it look unfinished again.
    pub(crate) fn forget_abandoned_migration(&mut self, resource: &str) {
        let slot = sent_slot(resource);
        let Some(sent) = self.entries.get(&slot).filter(|sent| !sent.is_failure()) else { return };
        let is_gone =
            self.has_ended(resource) && self.last(resource).is_some_and(|it| it.call_id > sent.call_id);
        if is_gone || !self.has_just_sent(resource) {
            self.entries.remove(&slot);
        }
    }

    /// Whether the result of that migration is the agent's: that goes on when the connection to its remote node is lost.
    pub(crate) fn has_finished_sending(&self, resource: &str) -> bool {
        self.entries
            .get(&sent_slot(resource))
            .is_some_and(|sent| sent.status != ExecutionStatus::NotConnected)
    }
}

impl History {
    /// The time for an entry that is recorded on `node` now: later than any migration that is known to lead there. But a
    /// probe may have looked before the resource arrived, so it proves nothing until that is started anew.
    pub(crate) fn time_by_migrations(&self, node: &AnyNode, resource: &str, entry: &Entry) -> i64 {
        if let Some(sent) = self.missed_by(node, resource, entry) {
            return entry.last_change.min(sent.last_change);
        }
        if entry.interval > 0 || entry.operation == Op::MigrateFrom || !self.migrated.contains(resource) {
            return entry.last_change;
        }
        let slot = sent_slot(resource);
        let sent = self.histories_of(resource).filter_map(|(_, history)| history.entries.get(&slot));
        let earlier = sent.filter(|sent| leads_to(sent, &entry.on_node));
        earlier.map(|sent| sent.last_change + 1).fold(entry.last_change, i64::max)
    }

    /// The result of an open migration to `target` that this probe there may have missed: it found nothing, and the resource
    /// was started nowhere since.
    pub(crate) fn missed_by(&self, target: &AnyNode, resource: &str, probe: &Entry) -> Option<&Entry> {
        if !probe.is_probe() || probe.exit_code != ExitCode::NOT_RUNNING {
            return None;
        }
        let open = self.migrations.iter().find(|it| it.resource == resource && it.target == *target)?;
        let source = self.resource(&open.source, resource)?;
        let (sent, is_latest) = (source.entries.get(&sent_slot(resource))?, source.has_just_sent(resource));
        let mut active = self.histories_of(resource).filter(|(_, history)| history.is_active(resource));
        let mut ordered = self.in_flight.iter().filter(|(key, _)| key.resource == resource);
        let is_started = active.any(|(node, _)| *node != open.source || !is_latest)
            || ordered.any(|(_, it)| it.entry.operation == Op::Start);
        (!is_started).then_some(&**sent)
    }

    /// Follows an entry that has just been recorded on `node`. Returns the nodes whose histories change by that.
    pub(crate) fn follow_migrations(
        &mut self,
        node: &AnyNode,
        resource: &str,
        entry: &Entry,
    ) -> Vec<AnyNode> {
        if entry.operation == Op::MigrateTo {
            self.migrated.insert(resource.to_owned());
        } else if !self.migrated.contains(resource) {
            return Vec::new();
        }
        if matches!(entry.operation, Op::MigrateFrom | Op::Stop) {
            self.close_migrations(|history, it| {
                it.resource == resource && it.target == *node && history.state_of(it) == MigrationState::Sent
            });
        }
        match entry.operation {
            Op::MigrateTo => self.put_target_before(resource, entry),
            Op::Stop => self.end_migrations(node, resource, &entry.on_node),
            _ => Vec::new(),
        }
    }

    /// Finds out anew which resources have migrated, after histories were taken from others.
    pub(crate) fn find_migrated(&mut self) {
        let has_migrated = |(resource, history): &(&String, &ResourceHistory)| history.has_sent(resource);
        self.migrated = self
            .nodes
            .values()
            .flat_map(|it| it.iter())
            .filter(has_migrated)
            .map(|(resource, _)| resource.clone())
            .collect();
    }

    /// A target that was apart from its source may have been stopped or probed before the resource arrived. After histories
    /// were taken from others, all that they say of such a target is older than the migration's result.
    pub(crate) fn put_targets_before(&mut self) {
        for history::Migration { resource, source, target } in self.migrations.clone() {
            let has_ended = self.resource(&target, &resource).is_some_and(|it| it.has_ended(&resource));
            let sent = self.resource(&source, &resource).and_then(|it| it.entries.get(&sent_slot(&resource)));
            if let Some(sent) = sent.filter(|_| has_ended).cloned() {
                self.put_target_before(&resource, &sent);
            }
        }
    }

    /// Asserts that no resource with a migration in some history is taken for one without.
    pub(crate) fn check(&self) {
        let mut histories = self.nodes.values().flat_map(|it| it.iter());
        let is_known = histories.all(|(name, history)| {
            history.entries.values().all(|it| it.operation != Op::MigrateTo)
                || !history.has_sent(name)
                || self.migrated.contains(name)
        });
        assert!(is_known, "every resource with a migration in its history is known to have migrated");
    }

    pub(crate) fn state_of(
        &self,
        history::Migration { resource, source, .. }: &history::Migration,
    ) -> MigrationState {
        if self.pending(source, resource).any(|(_, it)| it.entry.operation == Op::MigrateTo) {
            MigrationState::Ordered
        } else if self
            .resource(source, resource)
            .is_some_and(|history| history.has_finished_sending(resource))
        {
            MigrationState::Sent
        } else {
            MigrationState::Unknown
        }
    }

    /// Whether the node is an end of a migration that the scheduler can see.
    pub(crate) fn is_migrating(&self, resource: &str, node: &AnyNode) -> bool {
        let mut open = self
            .migrations
            .iter()
            .filter(|it| it.resource == resource && [&it.source, &it.target].contains(&node));
        open.any(|it| self.state_of(it) != MigrationState::Unknown)
    }

    /// Whether a migration to this node has no result yet.
    pub(crate) fn awaits_arrival(&self, node: &AnyNode) -> bool {
        self.migrations.iter().any(|it| it.target == *node && self.state_of(it) != MigrationState::Sent)
    }

    fn close_migrations(&mut self, is_over: impl Fn(&History, &history::Migration) -> bool) {
        let mut open = std::mem::take(&mut self.migrations);
        open.retain(|it| !is_over(self, it));
        self.migrations = open;
    }

    /// Closes the migrations that nobody will complete, so that later probes of their targets count.
    pub(crate) fn close_abandoned_migrations(&mut self) {
        self.close_migrations(|history, it| match history.state_of(it) {
            MigrationState::Ordered => false,
            MigrationState::Sent => history
                .resource(&it.source, &it.resource)
                .is_none_or(|source| !source.has_just_sent(&it.resource)),
            MigrationState::Unknown => true,
        });
    }

    /// All that is known of the target is older than `sent`, and an arrival there was that of another migration.
    fn put_target_before(&mut self, resource: &str, sent: &Entry) -> Vec<AnyNode> {
        let is_target =
            |history: &ResourceHistory| history.entries.values().any(|one| leads_to(sent, &one.on_node));
        let mut all = self.nodes.iter_mut().filter_map(|(node, all)| Some((node, all.get_mut(resource)?)));
        let Some((target, history)) = all.find(|(_, history)| is_target(history)) else { return Vec::new() };
        if history.has_ended(resource) {
            history.entries.remove(&received_slot(resource));
        }
        for ahead in history.entries.values_mut().filter(|one| one.last_change > sent.last_change) {
            Arc::make_mut(ahead).last_change = sent.last_change;
        }
        vec![target.clone()]
    }

    /// A migration is over when its source has stopped the resource, and its target has received or stopped it.
    fn end_migrations(&mut self, node: &AnyNode, resource: &str, name: &str) -> Vec<AnyNode> {
        if !self.resource(node, resource).is_some_and(|history| history.has_ended(resource)) {
            return Vec::new();
        }
        let (to, from) = (sent_slot(resource), received_slot(resource));
        let is_received = |sent: &Entry| {
            let mut received =
                self.histories_of(resource).filter_map(|(_, history)| history.entries.get(&from));
            received.any(|one| one.migration == sent.migration && !one.is_failure())
        };
        let ended = self.histories_of(resource).filter(|(source, history)| {
            let sent =
                history.entries.get(&to).filter(|sent| !sent.is_failure() && history.has_ended(resource));
            sent.is_some_and(|sent| leads_to(sent, name) || (*source == node && is_received(sent)))
        });
        let sources: Vec<AnyNode> = ended.map(|(source, _)| source.clone()).collect();
        for source in &sources {
            if let Some(history) = self.nodes.get_mut(source).and_then(|all| all.get_mut(resource)) {
                history.entries.remove(&to);
            }
        }
        sources
    }

    pub(crate) fn histories_of(&self, resource: &str) -> impl Iterator<Item = (&AnyNode, &ResourceHistory)> {
        self.nodes.iter().filter_map(move |(node, all)| Some((node, all.get(resource)?)))
    }
}

fn sent_slot(resource: &str) -> String {
    history::slot(resource, "migrate_to")
}

fn received_slot(resource: &str) -> String {
    history::slot(resource, "migrate_from")
}

fn leads_to(sent: &Entry, node: &str) -> bool {
    sent.migration.as_ref().is_some_and(|(_, target)| target == node)
}
