//! Nodes that are fenced for the same cause whenever they join (rule 4.62.5).

use serde::{Deserialize, Serialize};

use super::{FenceRecord, FenceState};
use crate::NodeName;

/// For how many milliseconds after the start of its daemon a node counts as having just joined.
pub const JOIN_WINDOW: i64 = 600_000;

/// The same for a node that was lost. It has no stop timeout to run out, and one that has worked for longer has had
/// two separate faults.
pub const LOSS_WINDOW: i64 = 180_000;

/// Why the DC had a node fenced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FenceCause {
    /// The failed stop, else the scheduler's reason.
    pub reason: String,
    /// The agent's message. It can differ each time, so it is not compared.
    pub exit_reason: String,
    pub after_join: bool,
}

impl std::fmt::Display for FenceCause {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.exit_reason.as_str() {
            "" => f.write_str(&self.reason),
            text => write!(f, "{} ({text})", self.reason),
        }
    }
}

/// A node in a loop.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FencingLoop {
    pub node: NodeName,
    pub times: usize,
    pub cause: FenceCause,
    /// It may not join until its fencing history is cleaned up.
    pub kept_out: bool,
}

/// The node's latest fencing and the length of the loop, if that fencing is part of one.
#[must_use]
pub fn find<'r>(records: &'r [FenceRecord], node: &NodeName) -> Option<(&'r FenceRecord, usize)> {
    let counts = |it: &&FenceRecord| it.target == *node && it.state == FenceState::Done && it.cause.is_some();
    let mut own: Vec<&FenceRecord> = records.iter().filter(counts).collect();
    own.sort_by_key(|it| std::cmp::Reverse(it.at));
    own.dedup_by_key(|it| it.target_incarnation.clone());
    let latest = *own.first()?;
    let reason = &latest.cause.as_ref()?.reason;
    let times =
        own.iter().flat_map(|it| &it.cause).take_while(|it| it.after_join && it.reason == *reason).count();
    (times >= 2).then_some((latest, times))
}

/// What a node that is kept out is told.
#[must_use]
pub fn refusal(node: &str) -> String {
    format!(
        "{node} was fenced repeatedly right after joining, and fencing-loop-action is keep-out. On another node, \
         'systole why {node}' shows the cause, and 'pcs stonith history cleanup {node}' lets it join again"
    )
}
