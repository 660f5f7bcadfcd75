//! Limits the memory for what is kept of logs, whose files come in any order.

use std::collections::BTreeMap;

use super::log::Stamp;

pub(super) struct Newest<T> {
    /// By time, and then in the order of arrival.
    items: BTreeMap<(u64, u64), Box<(Stamp, T)>>,
    count: u64,
    limit: usize,
    dropped: Option<Stamp>,
}

impl<T> Newest<T> {
    pub fn new(limit: usize) -> Newest<T> {
        Newest { items: BTreeMap::new(), count: 0, limit, dropped: None }
    }

    pub fn push(&mut self, stamp: Stamp, item: T) {
        self.count += 1;
        self.items.insert((stamp.approximate_ms(), self.count), Box::new((stamp, item)));
        if self.items.len() > self.limit {
            self.dropped = self.items.pop_first().map(|it| it.1.0).max(self.dropped);
        }
    }

    /// The time of the newest item that did not fit.
    pub fn dropped(&self) -> Option<Stamp> {
        self.dropped
    }

    pub fn items(&self) -> impl Iterator<Item = &(Stamp, T)> {
        self.items.values().map(|it| &**it)
    }

    pub fn into_items(self) -> impl Iterator<Item = (Stamp, T)> {
        self.items.into_values().map(|it| *it)
    }
}
