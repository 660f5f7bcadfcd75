//! The results of one resource on one node, and the state that follows from them.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Entry, NO_TRANSITION, slot};
use crate::operation::{AgentName, ExecutionStatus, ExitCode, Op, OperationKey};

/// What is remembered of one resource on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceHistory {
    pub agent: AgentName,
    pub container: Option<String>,
    /// Epoch seconds of the shutdown that locked it here.
    pub shutdown_lock: Option<i64>,
    /// Confirmed results by slot. Not inline: the map has room for eleven, and most have one or two.
    pub entries: BTreeMap<String, Arc<Entry>>,
    /// What `fast-detection` watches.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watched: Option<String>,
    /// It comes from the checkpoint of an earlier daemon, and no operation has confirmed it. The CIB does not show this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_restored: bool,
}

impl ResourceHistory {
    /// Nothing known yet.
    #[must_use]
    pub fn new(agent: AgentName) -> ResourceHistory {
        ResourceHistory {
            agent,
            container: None,
            shutdown_lock: None,
            entries: BTreeMap::new(),
            watched: None,
            is_restored: false,
        }
    }

    /// Recurring operations have ended. A failure of one stays in its own slot.
    pub fn forget_recurring(&mut self) {
        self.watched = None;
        self.entries.retain(|slot, entry| entry.interval == 0 || slot != entry.key.as_str());
    }

    /// Takes a result in. A one-time operation other than a monitor drops the recurring results (rule 4.29.8).
    pub fn record(&mut self, resource: &str, entry: &Entry) {
        self.is_restored &= !entry.changes_state();
        if entry.interval == 0 && entry.operation != Op::Monitor {
            self.forget_recurring();
        }
        if entry.changes_state() && entry.call_id > 0 {
            // what the DC said on behalf of the node would count as the latest result for ever
            let unnumbered = self.entries.values_mut().filter(|earlier| earlier.call_id < 0);
            unnumbered.for_each(|earlier| Arc::make_mut(earlier).call_id = entry.call_id - 1);
        }
        if entry.changes_state() {
            self.keep_last_active(resource, entry);
        }
        let shared = Arc::new(entry.clone());
        self.entries.extend(entry.slots(resource).into_iter().map(|slot| (slot, shared.clone())));
    }

    /// For the scheduler's input: takes a monitor that waits for its first run. A plan would order a pending one again, and so
    /// restart its delay. It is shown as passed if that only repeats what is known.
    pub(crate) fn assume_monitor(&mut self, resource: &str, pending: &Entry) {
        let is_promoted = self.last(resource).is_some_and(Entry::leaves_promoted);
        let exit_code = if is_promoted { ExitCode::PROMOTED } else { ExitCode::OK };
        if !self.works(resource) || pending.expected != exit_code {
            return self.record(resource, pending);
        }
        let call_id = self.entries.values().map(|it| it.call_id).max().unwrap_or(0) + 1;
        self.record(
            resource,
            &Entry { status: ExecutionStatus::Done, exit_code, call_id, ..pending.clone() },
        );
    }

    /// A demotion tells neither that an earlier failure is over nor with which parameters the instance runs, so the result
    /// before it, which does, stays beside it (rule 4.29.9).
    fn keep_last_active(&mut self, resource: &str, next: &Entry) {
        let kept = slot(resource, "last_active");
        let tells = |last: &&Arc<Entry>| {
            let is_found = last.is_probe() && last.exit_code.is_active();
            let is_begun = matches!(last.operation, Op::Start | Op::Promote) && !last.is_failure();
            last.status == ExecutionStatus::Done && (is_found || is_begun)
        };
        if next.operation != Op::Demote {
            self.entries.remove(&kept);
        } else if let Some(last) = self.entries.get(&slot(resource, "last")).filter(tells) {
            self.entries.insert(kept, last.clone());
        }
    }

    /// Whether any entry is a failure that an administrator would clean up: a probe that found the resource
    /// active is none.
    #[must_use]
    pub fn has_failure(&self) -> bool {
        let found = |entry: &Entry| entry.is_probe() && entry.exit_code.is_state();
        self.entries.values().any(|entry| entry.is_failure() && !found(entry))
    }

    /// What was done or found out last, recurring operations left aside. A migration to this node has a slot of its own
    /// (rule 4.29.3); after one away from it a stop follows.
    pub(crate) fn last(&self, resource: &str) -> Option<&Entry> {
        let slots = ["last", "migrate_from"].map(|kind| slot(resource, kind));
        let entries = slots.iter().filter_map(|slot| self.entries.get(slot));
        entries.map(Arc::as_ref).max_by_key(|entry| entry.turn())
    }

    /// Whether it is known how the resource came to be as it is: recurring operations come after that. A migration away from the
    /// node is all that is known of it if the history was forgotten meanwhile.
    #[must_use]
    pub fn has_beginning(&self, resource: &str) -> bool {
        self.last(resource).is_some() || self.has_sent(resource)
    }

    /// Whether the last thing that was done or found out is that the resource is active.
    #[must_use]
    pub fn is_active(&self, resource: &str) -> bool {
        let last = self.last(resource);
        last.is_some_and(|entry| entry.operation != Op::Stop && entry.exit_code.is_active())
    }

    /// Whether the resource is active, and nothing has failed since it was started or found.
    #[must_use]
    pub fn works(&self, resource: &str) -> bool {
        let failure = self.entries.get(&slot(resource, "last_failure"));
        let has_failed = failure.zip(self.last(resource)).is_some_and(|(one, last)| one.turn() > last.turn());
        self.is_active(resource) && !has_failed
    }

    /// Makes it what a new daemon can say of its predecessor's resource, whose recurring operations have ended.
    pub(crate) fn restore(&mut self, resource: &str) {
        let failure = slot(resource, "last_failure");
        // without the success that has followed it, a failed monitor would count again
        let is_over = self.entries.get(&failure).is_some_and(|failed| {
            self.entries
                .get(failed.key.as_str())
                .is_some_and(|next| failed.interval > 0 && next.turn() > failed.turn())
        });
        if is_over && !self.works(resource) {
            self.entries.remove(&failure);
        }
        self.forget_recurring();
        self.is_restored = true;
    }

    /// Whether a probe has found what this says already.
    pub(crate) fn is_confirmed_by(&self, resource: &str, probe: &Entry) -> bool {
        // a reload is recorded as a start, and hides the role
        let was_promoted = self.last(resource).is_some_and(Entry::leaves_promoted);
        let is_same = match probe.exit_code.is_active() {
            true => self.is_active(resource) && was_promoted == probe.leaves_promoted(),
            false => self.has_ended(resource),
        };
        probe.is_probe() && !probe.is_failure() && is_same
    }

    /// Whether the last thing that is known is a failure.
    #[must_use]
    pub fn needs_recovery(&self, resource: &str) -> bool {
        !self.works(resource)
            && !self.has_ended(resource)
            && self.last(resource).is_some_and(|it| !it.cannot_run())
    }

    /// Forgets failures but not that the resource may be active, as if it had been found so: for a place where nobody would
    /// look for it.
    pub fn forget_failures_only(&mut self, resource: &str) {
        let Some(last) = self.last(resource).cloned() else { return };
        self.entries.retain(|_, entry| !entry.is_failure());
        if self.is_active(resource) {
            return;
        }
        let is_promoted = matches!(last.operation, Op::Promote | Op::Demote)
            || matches!(last.exit_code.plain(), ExitCode::PROMOTED | ExitCode::FAILED_PROMOTED);
        let exit_code = if is_promoted { ExitCode::PROMOTED } else { ExitCode::OK };
        let found = Entry {
            key: OperationKey::new(resource, &Op::Monitor, 0),
            operation: Op::Monitor,
            transition_key: format!("0:-1:{exit_code}:{NO_TRANSITION}"),
            exit_reason: String::new(),
            status: ExecutionStatus::Done,
            exit_code,
            expected: exit_code,
            migration: None,
            ..last
        };
        self.entries.insert(slot(resource, "last"), found.into());
    }

    /// Whether the last thing that was done or found out is that the resource is not active.
    #[must_use]
    pub fn has_ended(&self, resource: &str) -> bool {
        self.last(resource).is_some_and(|entry| {
            entry.status == ExecutionStatus::Done
                && matches!(
                    (&entry.operation, entry.exit_code),
                    (Op::Stop, ExitCode::OK) | (Op::Monitor, ExitCode::NOT_RUNNING)
                )
        })
    }

    /// The highest role that the resource may have according to this history.
    #[must_use]
    pub fn highest_role(&self, resource: &str) -> Option<interlock::Role> {
        let last = self.last(resource).filter(|last| !self.has_ended(resource) && !last.cannot_run())?;
        let is_unpromoted =
            self.works(resource) && last.operation != Op::Promote && last.exit_code.plain() == ExitCode::OK;
        Some(if is_unpromoted { interlock::Role::Active } else { interlock::Role::Promoted })
    }

    /// Whether all that is known is that a probe found nothing.
    #[must_use]
    pub fn has_only_probe(&self, resource: &str) -> bool {
        self.has_ended(resource)
            && self.shutdown_lock.is_none()
            && self.entries.values().all(|it| it.is_probe())
    }

    /// Whether all that is known is that a probe found nothing or failed, and the stop for that.
    #[must_use]
    pub fn has_seen_nothing(&self) -> bool {
        let is_in_vain = |it: &Arc<Entry>| it.is_probe() && !it.has_found();
        self.shutdown_lock.is_none()
            && self.entries.values().any(is_in_vain)
            && self.entries.values().all(|it| is_in_vain(it) || it.operation == Op::Stop)
    }

    /// Takes in an operation on a remote node whose result will never arrive, though the agent goes on there. Until the
    /// resource is probed, stopped or started again, it counts as being started (or promoted): it may be active, and
    /// nothing relies on that.
    pub fn record_interrupted(&mut self, resource: &str, interrupted: &Entry) {
        let operation = match interrupted.operation {
            _ if !interrupted.changes_state() => return,
            Op::Promote | Op::Demote => Op::Promote,
            _ => Op::Start,
        };
        let entry = Entry {
            key: OperationKey::new(resource, &operation, 0),
            operation,
            call_id: 0,
            status: ExecutionStatus::Pending,
            exit_code: ExitCode::PENDING,
            exit_reason: String::new(),
            migration: None,
            ..interrupted.clone()
        };
        self.entries = BTreeMap::from([(slot(resource, "last"), entry.into())]);
    }
}
