//! Corosync's token passes every member in turn, so its last round is the last sign of life of a lost node.

use super::entry::Entry;
use super::sides::AT_ONCE;
use crate::past::messages::Message;

/// Corosync forms a new membership at most so many milliseconds after it has lost the token.
pub(super) const CONSENSUS: u64 = 120_000;

/// The entries since the previous change of the membership, newest first.
fn since_last_ring(before: &[Entry]) -> impl Iterator<Item = &Entry> {
    let now = before.last().map_or(0, |it| it.time_ms);
    let is_earlier_ring = move |it: &Entry| {
        matches!(it.message, Message::Ring { .. } | Message::Gone(_)) && it.time_ms + AT_ONCE < now
    };
    before.iter().rev().take_while(move |it| !is_earlier_ring(it))
}

/// The losses of the token that have led to the last of these entries, newest first.
pub(super) fn token_losses(before: &[Entry]) -> impl Iterator<Item = &Entry> {
    since_last_ring(before).filter(|it| matches!(it.message, Message::TokenLost { .. }))
}

pub(super) fn last_token(entry: &Entry) -> Option<u64> {
    match entry.message {
        Message::TokenLost { silent_ms: Some(silent_ms) } | Message::TokenLate { silent_ms } => {
            entry.time_ms.checked_sub(silent_ms)
        }
        _ => None,
    }
}

/// When all members were last known to answer.
pub(super) fn silent_since(before: &[Entry]) -> Option<u64> {
    // older releases do not log the token's timeout, but it is shorter than the wait for consensus
    let estimate = || {
        let ring = since_last_ring(before).find(|it| matches!(&it.message, Message::Ring { joined, left, .. } if joined.is_empty() && !left.is_empty()))?;
        let lost_ms = token_losses(before).last()?.time_ms;
        lost_ms.checked_sub(ring.time_ms.checked_sub(lost_ms).filter(|it| *it > 0)?)
    };
    token_losses(before)
        .filter_map(last_token)
        .min()
        .or_else(|| since_last_ring(before).find_map(last_token))
        .or_else(estimate)
}
