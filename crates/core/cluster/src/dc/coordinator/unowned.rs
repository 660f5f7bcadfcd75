//! Pending operations that no transition waits for: those of an earlier DC, and monitors with a start delay.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::limits::Usage;
use crate::context::Context;
use crate::history::{History, InFlight, InFlightKey};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Unowned(#[serde(with = "crate::text::pairs")] BTreeMap<InFlightKey, Operation>);

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Operation {
    transition_key: String,
    is_delayed_monitor: bool,
    /// When this DC learned of it.
    since: u64,
    /// Members of older releases do not tell the timeout.
    deadline: Option<u64>,
}

impl Unowned {
    pub fn add(&mut self, key: &InFlightKey, operation: &InFlight, cx: &Context) {
        let transition_key = operation.entry.transition_key.clone();
        if self.0.get(key).is_some_and(|known| known.transition_key == transition_key) {
            return;
        }
        let since = cx.now.monotonic;
        let wait = cx.history().start_delay(key) + operation.timeout + cx.options().cluster_delay;
        let deadline = (operation.timeout > 0).then_some(since + wait);
        let is_delayed_monitor = operation.is_delayed_monitor();
        self.0.insert(key.clone(), Operation { transition_key, is_delayed_monitor, since, deadline });
    }

    /// Forgets the operation if it is a delayed monitor, and returns whether it was.
    pub fn take_delayed_monitor(&mut self, key: &InFlightKey) -> bool {
        self.0.get(key).is_some_and(|it| it.is_delayed_monitor) && self.0.remove(key).is_some()
    }

    /// Forgets those that kept a set busy and have ended. Returns whether there were any.
    pub fn drop_vanished(&mut self, history: &History) -> bool {
        let before = self.0.len();
        self.0.retain(|key, it| it.is_delayed_monitor || history.is_pending(key));
        self.0.len() < before
    }

    pub fn take_overdue(&mut self, cx: &Context) -> Vec<InFlightKey> {
        let mut overdue = Vec::new();
        self.0.retain(|key, it| {
            if it.deadline.take_if(|at| *at <= cx.now.monotonic).is_none() {
                return true;
            }
            let pending = cx.history().operation(key);
            let is_pending = pending.is_some_and(|pending| pending.entry.transition_key == it.transition_key);
            overdue.extend(is_pending.then(|| key.clone()));
            is_pending || !it.is_delayed_monitor
        });
        overdue
    }

    pub fn is_busy(&self) -> bool {
        self.0.values().any(|it| !it.is_delayed_monitor)
    }

    pub fn usage(&self, cx: &Context) -> Usage {
        let mut usage = Usage::default();
        for (key, it) in self.0.iter().filter(|(_, it)| !it.is_delayed_monitor) {
            let Some(operation) = cx.history().operation(key) else { continue };
            let ends = operation
                .entry
                .migration
                .iter()
                .flat_map(|(source, target)| [source.as_str(), target.as_str()]);
            usage.count(&cx.members().name(operation.executor), ends, cx.now.monotonic - it.since);
        }
        usage
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.0.values().filter_map(|it| it.deadline).min()
    }
}
