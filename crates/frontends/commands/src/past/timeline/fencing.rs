//! Each fencing once, at the earliest time at which it is known to be done.

use std::collections::BTreeMap;

use view::incidents::record::{Fact, What};

use super::entry::{ECHO, Entry, Placed, near};
use super::runs::{Run, Runs};
use super::sides::AT_ONCE;
use super::token::{CONSENSUS, silent_since};
use crate::past::messages::Message;

/// A confirmation waits for the next membership, for at most so many milliseconds.
const CONFIRMATION: u64 = 300_000;

/// The fencing of one node that has not been confirmed.
#[derive(Default)]
struct Attempt<'e> {
    requested_ms: Option<u64>,
    /// The host that has logged the latest request.
    requested_on: Option<&'e str>,
    lost_ms: Option<u64>,
    /// The position of the last device's success, and its name.
    device: Option<(usize, &'e str)>,
    /// The time and the success of the previous result.
    previous: Option<(u64, bool)>,
}

pub(super) fn facts(entries: &[Entry], runs: &Runs) -> Vec<Placed> {
    let (mut attempts, mut facts) = (BTreeMap::<&str, Attempt<'_>>::new(), Vec::new());
    for (position, entry) in entries.iter().enumerate() {
        let now = entry.time_ms;
        let (target, result) = match &entry.message {
            Message::FenceRequested { target, by } => {
                let attempt = attempts.entry(target).or_default();
                attempt.requested_ms =
                    attempt.requested_ms.filter(|it| it + CONFIRMATION >= now).or(Some(now));
                attempt.requested_on = Some(&*entry.host);
                let reason = reason(near(entries, position, AT_ONCE, 0), target).into();
                facts.push((
                    position,
                    entry.fact(What::FenceRequested { target: target.clone(), by: by.clone(), reason }),
                ));
                continue;
            }
            Message::DeviceSucceeded { target, device } => {
                attempts.entry(target).or_default().device = Some((position, device));
                continue;
            }
            // a log has the better time
            Message::Fenced { target, .. }
                if !entry.is_logged
                    && attempts.get(&**target).is_some_and(|it| it.requested_ms.is_none()) =>
            {
                continue;
            }
            Message::Gone(node) => {
                let attempt = attempts.entry(node).or_default();
                attempt.lost_ms = attempt.lost_ms.filter(|it| it + CONSENSUS >= now).or(Some(now));
                continue;
            }
            Message::Fenced { target, executor, .. } => (&**target, Ok(executor)),
            Message::ToldOfOwnFencing { executor } => (&*entry.host, Ok(executor)),
            Message::FenceFailed { target, reason } => (&**target, Err(reason)),
            _ => continue,
        };
        let attempt = attempts.entry(target).or_default();
        let is_similar =
            attempt.previous.is_some_and(|(time, was_ok)| time + ECHO >= now && was_ok == result.is_ok());
        // a retry can fail at once, and would otherwise stay pending for ever
        let is_retry = result.is_err() && attempt.requested_on == Some(&*entry.host);
        if is_similar && !is_retry {
            attempt.device = None;
            continue;
        }
        let (at, fact) = match result {
            Ok(executor) => attempt.success(entries, position, runs, target, executor),
            Err(reason) => {
                (position, entry.fact(What::FenceFailed { target: target.into(), reason: reason.clone() }))
            }
        };
        // only the requester's node logs the request
        if let Message::Fenced { by: by @ Some(_), .. } = &entry.message
            && attempt.requested_ms.is_none()
        {
            facts.push((
                at,
                Fact::at(
                    fact.time_ms,
                    What::FenceRequested { target: target.into(), by: by.clone(), reason: String::new() },
                ),
            ));
        }
        facts.push((at, fact));
        *attempt = Attempt { previous: Some((now, result.is_ok())), ..Attempt::default() };
    }
    // the log ends before the confirmation
    for (target, attempt) in &attempts {
        let is_new =
            |position: usize| attempt.previous.is_none_or(|it| it.0 + ECHO < entries[position].time_ms);
        facts.extend(
            attempt
                .device
                .filter(|it| is_new(it.0))
                .map(|(at, _)| attempt.success(entries, at, runs, target, &entries[at].host)),
        );
    }
    facts
}

impl Attempt<'_> {
    /// The fencing of a member is confirmed just after the loss that it causes.
    fn caused_loss(&self, entries: &[Entry], confirmed: usize, target: &str) -> Option<usize> {
        let Entry { time_ms, message, .. } = &entries[confirmed];
        // DLM and others ask for it after a loss
        let is_by_hand = matches!(message, Message::Fenced { by: Some(by), .. } if by == "stonith_admin");
        let has_rejoined = self.lost_ms.is_some_and(|it| it + ECHO < *time_ms && *time_ms <= it + CONSENSUS);
        let before = near(&entries[..=confirmed], confirmed, AT_ONCE / 2, 0);
        let first = before.iter().position(
            |it| matches!(&it.message, Message::Gone(it) | Message::PeerGone(it) if it == target),
        )?;
        (is_by_hand || has_rejoined).then_some(confirmed + 1 - before.len() + first)
    }

    fn success(
        &self,
        entries: &[Entry],
        confirmed: usize,
        runs: &Runs,
        target: &str,
        executor: &str,
    ) -> Placed {
        let now = entries[confirmed].time_ms;
        let is_recent = |time_ms: &u64| time_ms + CONFIRMATION >= now;
        let (requested_ms, device) =
            (self.requested_ms.filter(is_recent), self.device.filter(|it| is_recent(&entries[it.0].time_ms)));
        let position = device
            .map(|it| it.0)
            .or_else(|| self.caused_loss(entries, confirmed, target))
            .unwrap_or(confirmed);
        let what = What::Fenced {
            target: target.into(),
            device: device.map_or("", |it| it.1).into(),
            executor: executor.into(),
        };
        let fact = entries[position].fact(what);
        // the target may be back before the result is known; it then outlives that
        let is_back = |run: &&Run| {
            is_recent(&run.first_ms) && requested_ms.map_or(run.last_ms >= now, |it| it < run.first_ms)
        };
        let ended = runs
            .at(target, fact.time_ms)
            .filter(is_back)
            .and_then(|it| runs.before(target, it))
            .filter(|it| it.has_crashed());
        if let Some((last_ms, next_ms)) = ended.and_then(|it| Some((it.last_ms, it.next_ms?))) {
            let (time_ms, position) =
                (next_ms.saturating_sub(1), entries.partition_point(|it| it.time_ms < next_ms));
            return (
                position,
                Fact { time_ms, earliest_ms: last_ms.max(requested_ms.unwrap_or(0)).min(time_ms), ..fact },
            );
        }
        // without the request, only a lost token shows that it was off before
        let silent = || silent_since(near(entries, position, CONSENSUS, 0));
        (
            position,
            Fact { earliest_ms: requested_ms.or_else(silent).unwrap_or(now).min(fact.earliest_ms), ..fact },
        )
    }
}

fn reason<'e>(before: &'e [Entry], target: &str) -> &'e str {
    let mut reasons = before.iter().rev().filter_map(|it| match &it.message {
        Message::Planned(it) if it.resource.is_empty() && it.from == target => Some(&*it.reason),
        _ => None,
    });
    reasons.find(|it| !it.is_empty()).unwrap_or_default()
}
