//! Brings a monitor forward after an alarm of `fast-detection`, with a backoff for repeated alarms.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::{Executor, Job};
use crate::watch::Alarm;
use crate::{Now, OperationKey};

/// The backoff after the first alarm, in milliseconds. It doubles with each further one.
const FIRST_BACKOFF: u64 = 500;

/// The backoff ends when a service has run for so many milliseconds without an alarm.
const STABLE_AFTER: u64 = 5_000;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Alarms {
    pub watched: Arc<BTreeSet<String>>,
    /// By resource, from its first alarm on. An entry outlives restarts of the resource.
    states: BTreeMap<String, State>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct State {
    /// When the monitor began after a start, or last answered an alarm.
    quiet_since: u64,
    backoff: u64,
    pending: Option<Pending>,
}

/// An alarm that no monitor has answered yet.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Pending {
    cause: String,
    at: u64,
    monitor: OperationKey,
    due: u64,
    /// The monitor was running already, and may have checked before the event.
    skips_result: bool,
}

impl Executor {
    pub fn watched(&self) -> &Arc<BTreeSet<String>> {
        &self.alarms.watched
    }

    /// Sets the resources with `fast-detection`. Watchers begin after a monitor, so new ones get one now.
    pub fn set_watched(&mut self, watched: Arc<BTreeSet<String>>, now: Now) {
        let before = std::mem::replace(&mut self.alarms.watched, watched.clone());
        self.alarms.states.retain(|resource, _| watched.contains(resource));
        for resource in watched.difference(&before) {
            if let Some(monitor) = self.watching_monitor(resource) {
                self.bring_forward(resource, &monitor.key, now.monotonic);
            }
        }
    }

    /// Ignored without a recurring monitor: so during the resource's own operations, and in maintenance.
    pub fn alarm(&mut self, resource: &str, alarm: Alarm, now: Now) {
        let Some(monitor) = self.watching_monitor(resource) else { return };
        let skips_result = self.resources.get(resource).is_some_and(|slot| slot.runs(&monitor.key));
        let state = self.alarms.states.entry(resource.to_owned()).or_default();
        let at = now.monotonic.saturating_sub(alarm.age);
        if let Some(pending) = state.pending.as_mut().filter(|it| it.monitor == monitor.key) {
            pending.skips_result |= skips_result;
            return;
        }
        if at.saturating_sub(state.quiet_since) >= STABLE_AFTER {
            state.backoff = 0;
        }
        let due = now.monotonic.max(state.quiet_since + state.backoff);
        state.backoff = (state.backoff * 2).max(FIRST_BACKOFF).min(monitor.interval);
        state.pending =
            Some(Pending { cause: alarm.cause, at, monitor: monitor.key.clone(), due, skips_result });
        self.bring_forward(resource, &monitor.key, due);
    }

    /// A recurring operation has had its first result, which is newer than any alarm.
    pub(super) fn reset_alarm(&mut self, resource: &str, now: Now) {
        if let Some(state) = self.alarms.states.get_mut(resource) {
            (state.quiet_since, state.pending) = (now.monotonic, None);
        }
    }

    /// A recurring operation has ended, and its next run is scheduled. Returns the alarm that its result answers.
    pub(super) fn answer_alarm(&mut self, resource: &str, key: &OperationKey, now: Now) -> Option<Alarm> {
        let state = self.alarms.states.get_mut(resource)?;
        let pending = state.pending.as_mut().filter(|it| it.monitor == *key)?;
        let alarm = Alarm { cause: pending.cause.clone(), age: now.monotonic - pending.at };
        if std::mem::take(&mut pending.skips_result) {
            let due = pending.due.max(now.monotonic + state.backoff / 2);
            self.bring_forward(resource, key, due);
        } else {
            self.reset_alarm(resource, now);
        }
        Some(alarm)
    }

    /// The most frequent of the monitors that expect the resource to run, and are past their `start-delay`.
    fn watching_monitor(&self, resource: &str) -> Option<Arc<Job>> {
        let slot = self.resources.get(resource).filter(|_| self.alarms.watched.contains(resource))?;
        let monitors =
            slot.recurring.values().filter(|it| it.last.is_some() && it.order.expected.is_active());
        monitors.map(|it| &it.order).min_by_key(|it| it.interval).cloned()
    }

    fn bring_forward(&mut self, resource: &str, key: &OperationKey, to: u64) {
        if let Some(recurring) = self.resources.get_mut(resource).and_then(|slot| slot.recurring.get_mut(key))
        {
            recurring.due = recurring.due.map(|due| due.min(to));
        }
        self.note_deadline(resource);
    }
}
