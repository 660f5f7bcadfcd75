//! A message at its place on the common clock.

use std::rc::Rc;

use view::incidents::record::{Fact, What};

use crate::past::messages::Message;

/// All daemons of all nodes report one event within so many milliseconds.
pub(super) const ECHO: u64 = 5000;

/// So many entries on each side count as near at most, so that a flood of lines takes linear time.
const MAX_NEAR: usize = 500;

#[derive(Clone)]
pub(super) struct Entry {
    pub time_ms: u64,
    /// Earlier than `time_ms` if only a range is known.
    pub earliest_ms: u64,
    /// The node that recorded it.
    pub host: Rc<str>,
    pub message: Message,
    /// Otherwise it follows from scheduler inputs.
    pub is_logged: bool,
}

/// A fact with the position of its entry, which orders facts of the same time.
pub(super) type Placed = (usize, Fact);

impl Entry {
    pub fn fact(&self, what: What) -> Fact {
        Fact { time_ms: self.time_ms, earliest_ms: self.earliest_ms, what }
    }

    /// A message that names no node is about the one that recorded it.
    pub fn node(&self) -> &str {
        self.message.node().unwrap_or(&self.host)
    }
}

/// The entries from so many milliseconds before one of them until so many after it.
pub(super) fn near(entries: &[Entry], position: usize, before: u64, after: u64) -> &[Entry] {
    let time_ms = entries[position].time_ms;
    let some = &entries[position.saturating_sub(MAX_NEAR)..entries.len().min(position + MAX_NEAR)];
    between(some, time_ms.saturating_sub(before), time_ms + after)
}

/// Both ends are included.
pub(super) fn between(entries: &[Entry], from_ms: u64, to_ms: u64) -> &[Entry] {
    let later = &entries[entries.partition_point(|it| it.time_ms < from_ms)..];
    &later[..later.partition_point(|it| it.time_ms <= to_ms)]
}
