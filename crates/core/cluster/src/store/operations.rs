//! Operations in the history: pending ones, and their results (rule 4.29).

use std::collections::{BTreeMap, BTreeSet};

use super::Store;
use crate::attributes::Attributes;
use crate::event::Running;
use crate::history::{Entry, InFlight, InFlightKey, Migration, ResourceHistory};
use crate::members::Membership;
use crate::message::{PlanNotice, ResultMessage, Task, Work};
use crate::remote::host::is_connection;
use crate::{AnyNode, ExecutionStatus, ExitCode, Feature, Job, NodeId, Now, Op};

/// What a result has met in the history.
pub struct Taken {
    /// It ends a pending operation.
    pub was_in_flight: bool,
    /// The history had it already.
    pub is_known: bool,
    pub is_recorded: bool,
}

impl Store {
    /// The working copies on members and connected remote nodes, for an event. `None` if there are too many.
    pub fn running(&self, membership: &Membership) -> Option<Vec<Running>> {
        const MAX_COPIES: usize = 2000;
        let (members, mut all) = (membership.members(), Vec::new());
        for (node, histories) in self.history().nodes() {
            if !self.history().executor_of(node).is_some_and(|id| members.contains(id)) {
                continue;
            }
            all.extend(histories.iter().filter(|(id, it)| it.works(id)).map(|(id, it)| Running {
                resource: id.clone(),
                node: members.name_of_any(node),
                promoted: it.highest_role(id) == Some(interlock::Role::Promoted),
            }));
        }
        (all.len() <= MAX_COPIES).then_some(all)
    }

    /// Everybody writes the pending entries (rule 4.29.6).
    pub fn note_pending(&mut self, plan: &PlanNotice, work: &[Work], membership: &Membership) {
        let mut changed = Vec::new();
        for item in work {
            let Task::Run(order) = &item.task else { continue };
            let key = InFlightKey::of(&item.node, order);
            let mut operation = order.in_flight(item.executor, plan.at);
            // the CIB is all that tells of a start on a remote node once its connection is lost
            operation.recorded |= matches!(item.node, AnyNode::Remote(_)) && operation.entry.changes_state();
            let (node, resource) = (key.node.clone(), key.resource.clone());
            let recorded = operation.recorded;
            let target = self.target_of_migration(&operation, membership);
            self.replica.history_to_show().add_operation(key, operation, target);
            if recorded {
                changed.push((node, resource));
            }
        }
        self.show_histories(changed.iter().map(|(node, resource)| (node, resource.as_str())));
    }

    /// Where an operation takes a service, if it does.
    pub fn target_of_migration(&self, operation: &InFlight, membership: &Membership) -> Option<AnyNode> {
        let is_one = operation.entry.operation == Op::MigrateTo && !is_connection(&operation.agent);
        self.any_node(&operation.entry.migration.as_ref().filter(|_| is_one)?.1, membership)
    }

    /// An operation of this node's earlier daemon is pending again.
    pub fn resume(&mut self, job: &Job, membership: &Membership, now: Now) {
        let own = membership.config().id;
        let target = job.meta("migrate_target").filter(|_| job.operation == Op::MigrateTo);
        let target = target.and_then(|name| self.any_node(name, membership));
        let key = InFlightKey::of(&own.into(), job);
        self.replica.history_mut().add_operation(key, job.in_flight(own, now.epoch()), target);
    }

    /// These operations have not begun, so they are not pending in this node's hello: the next plan orders them again.
    pub fn drop_unbegun(&mut self, keys: impl IntoIterator<Item = InFlightKey>) {
        keys.into_iter().for_each(|key| _ = self.replica.history_mut().in_flight.remove(&key));
    }

    /// Makes the CIB show what is known of these resources on these nodes, as one step, whose text may come later.
    fn show_histories<'a>(&mut self, of: impl Iterator<Item = (&'a AnyNode, &'a str)>) {
        let mut of = of.peekable();
        if of.peek().is_some() {
            self.replica.defer_history(of);
            self.idle.clear();
        }
    }

    pub fn show_history(&mut self, node: &AnyNode, resource: &str) {
        self.show_histories(std::iter::once((node, resource)));
    }

    /// The same at once, and without a step if everything is shown so already.
    pub fn write_histories<'a>(&mut self, of: impl IntoIterator<Item = (&'a AnyNode, &'a str)>) {
        if self.replica.write_histories(of) {
            self.idle.clear();
        }
    }

    pub fn take_result(
        &mut self,
        key: &InFlightKey,
        result: &ResultMessage,
        membership: &Membership,
    ) -> Taken {
        let ResultMessage { node, resource, entry, .. } = result;
        let same_order = |operation: &InFlight| operation.entry.transition_key == entry.transition_key;
        let in_flight = self.history().operation(key).filter(|one| !result.repeated && same_order(one));
        let was_in_flight = in_flight.is_some();
        let was_shown = in_flight.is_some_and(|operation| operation.recorded);
        if was_in_flight {
            self.replica.history_to_show().in_flight.remove(key);
        }
        let is_known = self.already_recorded(result);
        let is_recorded = result.recorded
            && entry.status != ExecutionStatus::Cancelled
            && !self.is_late(result, was_in_flight, membership);
        if is_recorded {
            self.record(result, membership);
        } else if was_in_flight && entry.exit_code == ExitCode::PENDING && entry.changes_state() {
            // the connection to its remote node was ended meanwhile
            let history = self.replica.history_to_show().resource_mut(node, resource, &result.agent);
            history.record_interrupted(resource, entry);
            self.show_history(node, resource);
        } else if was_shown {
            self.show_history(node, resource);
        }
        if let Some(history) = self.replica.history_to_show().known_mut(node, resource) {
            history.is_restored &= !entry.is_probe();
        }
        Taken { was_in_flight, is_known, is_recorded }
    }

    fn already_recorded(&self, result: &ResultMessage) -> bool {
        let history = self.replica.history().resource(&result.node, &result.resource);
        history.is_some_and(|history| {
            history.entries.values().any(|entry| {
                entry.call_id == result.entry.call_id && entry.transition_key == result.entry.transition_key
            })
        })
    }

    /// Whether the recurring operation had been ended when its result was on its way: what it watched was forgotten, or
    /// its connection was taken over. Alone it would pass for the whole history, and nobody would watch the resource any more.
    fn is_late(&self, result: &ResultMessage, was_in_flight: bool, membership: &Membership) -> bool {
        let history = self.replica.history().resource(&result.node, &result.resource);
        let is_left = || {
            !result.entry.is_failure() && membership.members().is_taken_from(&result.node, result.executor)
        };
        // a monitor with role=Stopped also runs where the resource is never probed
        let stands_alone = membership.has(Feature::MonitorWithoutProbe)
            && result.entry.expected == ExitCode::NOT_RUNNING
            && (was_in_flight || history.is_some());
        let has_beginning = || stands_alone || history.is_some_and(|it| it.has_beginning(&result.resource));
        result.entry.interval > 0 && (is_left() || !has_beginning())
    }

    pub fn record(&mut self, result: &ResultMessage, membership: &Membership) {
        let has_interlock = membership.has(Feature::Interlock);
        let last_change =
            self.replica.history().time_by_migrations(&result.node, &result.resource, &result.entry);
        let history =
            self.replica.history_to_show().resource_mut(&result.node, &result.resource, &result.agent);
        if history.agent != result.agent {
            history.agent = result.agent.clone();
        }
        if result.container.is_some() {
            history.container.clone_from(&result.container);
        }
        if result.entry.keeps_shutdown_lock() {
            history.shutdown_lock = result.shutdown_lock.or(history.shutdown_lock);
        } else if history.shutdown_lock.is_some() {
            history.shutdown_lock = Some(0);
        }
        if last_change == result.entry.last_change {
            history.record(&result.resource, &result.entry);
        } else {
            history.record(&result.resource, &Entry { last_change, ..result.entry.clone() });
        }
        if has_interlock {
            history.forget_abandoned_migration(&result.resource);
        }
        for other in
            self.replica.history_to_show().follow_migrations(&result.node, &result.resource, &result.entry)
        {
            self.show_history(&other, &result.resource);
        }
        self.show_history(&result.node, &result.resource);
    }

    /// A recurring operation was cancelled.
    pub fn cancel(&mut self, key: &InFlightKey) {
        let history = self.replica.history_to_show();
        history.in_flight.remove(key);
        if let Some(history) = history.known_mut(&key.node, &key.resource) {
            history.entries.remove(key.key.as_str());
            self.show_history(&key.node, &key.resource);
        }
    }

    /// Every member writes into the status what `fast-detection` watches, for `why` and `survive`.
    pub fn note_watching(&mut self, node: &AnyNode, resource: &str, subject: String) {
        if let Some(history) = self.replica.history_to_show().known_mut(node, resource) {
            history.watched = Some(subject);
            self.show_history(node, resource);
        }
    }

    /// Takes migrations that an earlier daemon may have left running.
    pub fn open_migrations(&mut self, migrations: BTreeSet<Migration>) {
        self.replica.history_mut().migrations.extend(migrations);
    }

    pub fn close_migration(&mut self, migration: &Migration) {
        self.replica.history_mut().migrations.remove(migration);
    }

    /// See [`History::close_abandoned_migrations`].
    pub fn close_abandoned_migrations(&mut self) {
        self.replica.history_to_show().close_abandoned_migrations();
    }

    /// Takes what an earlier daemon knew of this node.
    pub fn restore(
        &mut self,
        own: NodeId,
        attributes: Attributes,
        histories: BTreeMap<String, ResourceHistory>,
    ) {
        self.attributes.replace(attributes);
        let history = self.replica.history_mut();
        history.nodes.entry(own.into()).or_default().extend(histories);
        history.find_migrated();
    }
}
