//! In a split, each side records that it has lost the other. The timeline follows the side that goes on.

use std::collections::{BTreeMap, BTreeSet};

use view::incidents::record::Loss;

use super::entry::{Entry, near};
use super::runs::Runs;
use crate::past::messages::Message;

/// The lines about one change of the membership are within so many milliseconds.
pub(super) const AT_ONCE: u64 = 2000;

/// Both sides notice a split within so many milliseconds, unless one was paused.
const MUTUAL: u64 = 15_000;

/// Whether two nodes that have lost each other at these times were the sides of a split. Logs and scheduler inputs share this rule.
pub(super) fn is_split(one_ms: u64, other_ms: u64) -> bool {
    one_ms.abs_diff(other_ms) <= MUTUAL
}

/// A fence race is decided within so many milliseconds.
pub(super) const RACE: u64 = 120_000;

/// For each node, periods by their beginning.
#[derive(Default)]
pub(super) struct Sides {
    apart: BTreeMap<String, BTreeMap<u64, (u64, Loss)>>,
    paused: BTreeMap<String, BTreeMap<u64, u64>>,
}

impl Sides {
    /// Why a node was apart from the cluster then, if it was.
    pub fn apart(&self, node: &str, time_ms: u64) -> Option<Loss> {
        let (_, (until, how)) = self.apart.get(node)?.range(..=time_ms).next_back()?;
        (time_ms < *until).then_some(*how)
    }

    /// The pause that explains a loss at this time.
    pub fn pause(&self, node: &str, time_ms: u64) -> Option<Loss> {
        let (&from_ms, &to_ms) = self.paused.get(node)?.range(..=time_ms).next_back()?;
        (time_ms <= to_ms + MUTUAL).then_some(Loss::Paused { from_ms, to_ms })
    }

    fn set_apart(&mut self, node: &str, noticed_ms: u64, until: u64, how: Loss) {
        self.apart
            .entry(node.to_owned())
            .or_default()
            .insert(noticed_ms.saturating_sub(AT_ONCE), (until, how));
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Sighting<'e> {
    Lost { by: &'e str, node: &'e str },
    Member { by: &'e str, node: &'e str },
    NoQuorum(&'e str),
    Leaving(&'e str),
    Fenced(&'e str),
    Decides(&'e str),
}

struct Sightings<'e> {
    times: BTreeSet<(Sighting<'e>, u64)>,
    runs: &'e Runs,
}

/// Takes out what a node has concluded while it was apart, and keeps what it has done. `size`: the number of nodes.
pub(super) fn separate(entries: &mut Vec<Entry>, runs: &Runs, size: usize) -> Sides {
    let mut sides = Sides::default();
    for entry in &*entries {
        if let Message::Paused { length_ms } = entry.message {
            sides
                .paused
                .entry(entry.host.to_string())
                .or_default()
                .insert(entry.time_ms.saturating_sub(length_ms), entry.time_ms);
        }
    }
    let seen = Sightings {
        times: entries.iter().filter_map(|it| Some((sighting(it)?, it.time_ms))).collect(),
        runs,
    };
    let losses = || entries.iter().enumerate().filter_map(|(position, it)| Some((position, it, lost(it)?)));
    for (_, entry, node) in losses() {
        seen.note_split(&entry.host, node, entry.time_ms, &mut sides);
    }
    let mut isolated = Vec::new();
    for (position, entry, _) in losses() {
        if sides.apart(&entry.host, entry.time_ms).is_none() {
            if let Some(until) =
                seen.isolation(entry, near(entries, position, AT_ONCE, AT_ONCE), size, &sides)
            {
                sides.set_apart(&entry.host, entry.time_ms, until, Loss::Isolated);
                isolated.push(position);
            }
        }
    }
    for position in isolated {
        entries[position].message = Message::Unclean(entries[position].host.to_string());
    }
    entries.retain_mut(|it| sides.apart(&it.host, it.time_ms).is_none() || keep_own(it));
    sides
}

/// Reduces an entry to what it says about its own node.
fn keep_own(entry: &mut Entry) -> bool {
    use Message::*;
    let is_own = entry.node() == &*entry.host;
    match &mut entry.message {
        Began { is_by_dc, .. } => !*is_by_dc,
        Unclean(_) => is_own,
        Fenced { .. } => entry.is_logged,
        Gone(_)
        | PeerGone(_)
        | Ring { .. }
        | Quorum(false)
        | Election
        | Follows
        | DcIs(_)
        | Snapshot { .. } => false,
        FenceRequested { .. } | FenceFailed { .. } | Attribute { .. } => false,
        other => !other.is_of_dc(),
    }
}

fn lost(entry: &Entry) -> Option<&str> {
    let node = match &entry.message {
        Message::Gone(node) | Message::PeerGone(node) => node,
        other => other.unclean()?,
    };
    (node != &*entry.host).then_some(node)
}

fn sighting(entry: &Entry) -> Option<Sighting<'_>> {
    let by = &*entry.host;
    match &entry.message {
        Message::Member(node) => Some(Sighting::Member { by, node }),
        Message::Quorum(false) => Some(Sighting::NoQuorum(by)),
        Message::Fenced { .. } | Message::DeviceSucceeded { .. } if entry.is_logged => {
            Some(Sighting::Fenced(entry.node()))
        }
        Message::Calculated { .. } => Some(Sighting::Decides(by)),
        other if other.is_shutdown_request() => Some(Sighting::Leaving(entry.node())),
        _ => lost(entry).map(|node| Sighting::Lost { by, node }),
    }
}

impl<'e> Sightings<'e> {
    /// The first time in a period.
    fn first(&self, what: Sighting<'e>, from: u64, to: u64) -> Option<u64> {
        self.times.range((what, from)..).next().filter(|it| it.0 == what && it.1 <= to).map(|it| it.1)
    }

    fn run_end(&self, node: &str, time_ms: u64) -> u64 {
        self.runs.at(node, time_ms).and_then(|it| it.next_ms).unwrap_or(u64::MAX)
    }

    fn reunion(&self, by: &'e str, node: &'e str, from: u64) -> u64 {
        self.first(Sighting::Member { by, node }, from, u64::MAX).unwrap_or(u64::MAX)
    }

    fn lacks_quorum(&self, node: &'e str, time_ms: u64) -> bool {
        self.first(Sighting::NoQuorum(node), time_ms.saturating_sub(AT_ONCE), time_ms + MUTUAL).is_some()
    }

    /// Whether a node has recently requested a shutdown, and has not come back from it.
    fn is_leaving(&self, by: &'e str, node: &'e str, now: u64) -> bool {
        let [from, to] = [now.saturating_sub(RACE), now + AT_ONCE].map(|it| (Sighting::Leaving(node), it));
        self.times.range(from..=to).next_back().is_some_and(|it| self.reunion(by, node, it.1) >= now)
    }

    /// `one` has lost `other`. It is a split if `other` has lost `one` as well.
    fn note_split(&self, one: &'e str, other: &'e str, now: u64, sides: &mut Sides) {
        if [one, other].iter().any(|it| sides.apart(it, now).is_some()) {
            return;
        }
        let awake =
            if let Some(Loss::Paused { to_ms, .. }) = sides.pause(other, now) { to_ms.max(now) } else { now };
        let latest = self.run_end(other, now).min(self.reunion(one, other, now).saturating_add(AT_ONCE));
        let noticed = self.first(Sighting::Lost { by: other, node: one }, now, latest);
        let Some(noticed) = noticed.filter(|it| is_split(awake.min(*it), *it)) else { return };
        let strength = |node| {
            let fenced = self.first(Sighting::Fenced(node), now, now + RACE).unwrap_or(u64::MAX);
            let decides = self.first(Sighting::Decides(node), now + MUTUAL, u64::MAX).unwrap_or(u64::MAX);
            let end = self.run_end(node, now).min(now + RACE);
            (
                fenced,
                sides.pause(node, now).is_none(),
                !self.lacks_quorum(node, now),
                end,
                std::cmp::Reverse(decides),
            )
        };
        let (winner, loser) = if strength(one) >= strength(other) { (one, other) } else { (other, one) };
        let until = self
            .reunion(winner, loser, now)
            .min(self.reunion(loser, winner, now))
            .min(self.run_end(winner, now));
        sides.set_apart(loser, now, until.max(noticed + AT_ONCE / 2), Loss::CutOff);
    }

    /// Until when a node was alone, if only its own log is there and shows that it did not go on as the cluster.
    fn isolation(&self, entry: &'e Entry, around: &'e [Entry], size: usize, sides: &Sides) -> Option<u64> {
        let (node, now) = (&*entry.host, entry.time_ms);
        let (run, end) = (self.runs.at(node, now)?, self.run_end(node, now));
        let own = || around.iter().filter(|it| it.host == entry.host);
        let peers = BTreeSet::from_iter(own().filter_map(lost));
        let reunion = peers.iter().map(|it| self.reunion(node, it, now)).min()?;
        let is_explained = |peer: &&'e str| {
            self.runs.at(peer, now).is_some()
                || self.first(Sighting::Fenced(peer), now.saturating_sub(MUTUAL), end.min(reunion)).is_some()
                || self.is_leaving(node, peer, now)
        };
        let lacks_quorum = self.lacks_quorum(node, now);
        let was_reset = run.has_crashed() && run.last_ms <= now + RACE && end <= reunion;
        let is_alone = sides.pause(node, now).is_some()
            || lacks_quorum && peers.len() > 1
            || was_reset && (lacks_quorum || size <= 2);
        (is_alone && !peers.iter().any(is_explained)).then(|| reunion.min(end).max(now + AT_ONCE / 2))
    }
}
