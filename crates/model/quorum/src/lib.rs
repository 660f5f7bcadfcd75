//! Whether quorum survives the loss of nodes. `status`, `doctor`, previews, `survive` and the guard of `pcs cluster stop` all
//! ask here.

#![warn(clippy::iter_over_hash_type)]

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

/// The quorum settings of `corosync.conf`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    /// By node; one if it is not listed.
    pub votes: BTreeMap<String, u32>,
    pub two_node: bool,
    /// The node that `auto_tie_breaker` or the quorum device favours.
    pub tie_breaker: Option<String>,
    /// Of the quorum device, if there is one.
    pub device_votes: Option<u32>,
    /// Its `sync_timeout` in milliseconds, which prolongs watchdog fencing.
    pub device_timeout: u64,
    /// Settings that are not simulated, and can change who has quorum.
    pub unsupported: Vec<String>,
}

/// What a running Corosync reports.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Count {
    pub present: u32,
    pub needed: u32,
    pub expected: u32,
    pub has_tie_breaker: bool,
    pub has_device: bool,
}

/// Quorum after a loss.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outlook {
    Kept,
    Lost,
    /// It depends on settings that are not known. `is_likely_kept` is the answer for the usual ones.
    Unknown {
        is_likely_kept: bool,
    },
}

impl Outlook {
    /// The best guess.
    pub fn is_kept(self) -> bool {
        matches!(self, Outlook::Kept | Outlook::Unknown { is_likely_kept: true })
    }
}

/// The votes of one partition.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Votes {
    /// The nodes that are present, by name in lower case.
    nodes: BTreeMap<String, u32>,
    /// Of the quorum device, if it votes.
    device: u32,
    /// Votes that are present, and may belong to any of the nodes.
    unassigned: u32,
    needed: u32,
    expected: u32,
    tie: Tie,
}

/// What happens to exactly half of the votes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
enum Tie {
    #[default]
    Loses,
    /// It keeps quorum if it has this node.
    BrokenBy(String),
    Unknown,
}

/// Corosync's rule. `breaks_tie`: these votes include those of the node that `auto_tie_breaker` favours.
pub fn is_enough(present: u32, expected: u32, breaks_tie: bool) -> bool {
    u64::from(present) * 2 + u64::from(breaks_tie) > u64::from(expected)
}

impl Votes {
    /// One vote for each of `all` nodes, and a plain majority.
    pub fn of_majority<'a>(present: impl IntoIterator<Item = &'a str>, all: usize) -> Votes {
        let expected = u32::try_from(all).unwrap_or(u32::MAX);
        let nodes = present.into_iter().map(|name| (name.to_ascii_lowercase(), 1)).collect();
        Votes { nodes, needed: expected / 2 + 1, expected, ..Votes::default() }
    }

    /// The same for a saved CIB, which does not show whether `two_node`, a tie-breaker or a quorum device decides a tie.
    pub fn assumed<'a>(present: impl IntoIterator<Item = &'a str>, all: usize) -> Votes {
        Votes { tie: Tie::Unknown, ..Votes::of_majority(present, all) }
    }

    /// Of a running cluster. `settings` count only if they explain Corosync's figures: the file may be newer or older.
    pub fn counted<'a>(
        present: impl IntoIterator<Item = &'a str>,
        count: Count,
        settings: Option<&Settings>,
    ) -> Votes {
        let present = Vec::from_iter(present);
        let weight = |settings: &Settings, name: &str| settings.votes.get(name).copied().unwrap_or(1);
        let settings = settings.filter(|settings| {
            let of_nodes: u32 = present.iter().map(|name| weight(settings, name)).sum();
            [0, settings.device_votes.unwrap_or(0)].iter().any(|device| of_nodes + device == count.present)
        });
        let votes = |name: &&str| (name.to_ascii_lowercase(), settings.map_or(1, |it| weight(it, name)));
        let nodes: BTreeMap<String, u32> = present.iter().map(votes).collect();
        let rest = count.present.saturating_sub(nodes.values().sum());
        let tie = match settings.and_then(|it| it.tie_breaker.as_ref()) {
            _ if !count.has_tie_breaker || count.has_device => Tie::Loses,
            Some(name) => Tie::BrokenBy(name.to_ascii_lowercase()),
            None => Tie::Unknown,
        };
        let (device, unassigned) = if count.has_device { (rest, 0) } else { (0, rest) };
        Votes { nodes, device, unassigned, needed: count.needed, expected: count.expected, tie }
    }

    /// The same partition with or without the quorum device. A device that was not counted has at least one vote.
    #[must_use]
    pub fn with_device(self, votes: bool) -> Votes {
        Votes { device: if votes { self.device.max(1) } else { 0 }, ..self }
    }

    /// Whether any node is present besides these.
    pub fn has_others<'a>(&self, nodes: impl IntoIterator<Item = &'a str>) -> bool {
        let nodes = BTreeSet::from_iter(nodes.into_iter().map(str::to_ascii_lowercase));
        self.nodes.keys().any(|name| !nodes.contains(name))
    }

    /// Quorum of the others if these nodes go at once. Names of nodes that are absent count for nothing.
    pub fn after_losing<'a>(&self, lost: impl IntoIterator<Item = &'a str>) -> Outlook {
        let lost = BTreeSet::from_iter(lost.into_iter().map(str::to_ascii_lowercase));
        let left = || self.nodes.iter().filter(|(name, _)| !lost.contains(*name));
        let fewest = left().map(|(_, votes)| votes).sum::<u32>() + self.device;
        let most = fewest + self.unassigned;
        let is_enough =
            |votes, breaks_tie| votes >= self.needed || is_enough(votes, self.expected, breaks_tie);
        let breaks_tie = matches!(&self.tie, Tie::BrokenBy(node) if left().any(|(name, _)| name == node));
        if is_enough(fewest, breaks_tie) {
            Outlook::Kept
        } else if !is_enough(most, breaks_tie || self.tie == Tie::Unknown) {
            Outlook::Lost
        } else {
            // two nodes usually have `two_node`
            Outlook::Unknown { is_likely_kept: is_enough(most, self.expected == 2) }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODES: [&str; 4] = ["a", "b", "c", "d"];
    const UNKNOWN: Outlook = Outlook::Unknown { is_likely_kept: true };

    fn counted(
        nodes: usize,
        [present, needed, expected]: [u32; 3],
        mode: &str,
        settings: Option<Settings>,
    ) -> Votes {
        let count =
            Count { present, needed, expected, has_tie_breaker: mode == "tie", has_device: mode == "device" };
        Votes::counted(NODES[..nodes].iter().copied(), count, settings.as_ref())
    }

    #[test]
    fn corosyncs_figures_decide() {
        for (nodes, figures, mode, outlook) in [
            (3, [3, 2, 3], "", Outlook::Kept),
            (2, [2, 2, 3], "", Outlook::Lost),
            (2, [2, 1, 2], "", Outlook::Kept),
            (2, [2, 2, 2], "tie", UNKNOWN),
            (2, [3, 2, 3], "device", Outlook::Kept),
            (2, [2, 2, 3], "device", Outlook::Lost),
            (2, [3, 2, 3], "", UNKNOWN),
        ] {
            assert_eq!(
                counted(nodes, figures, mode, None).after_losing(["a"]),
                outlook,
                "{figures:?} {mode}"
            );
        }
    }

    #[test]
    fn weights_and_tie_breakers_make_nodes_differ() {
        let heavy = Settings { votes: [("a".to_owned(), 2)].into(), ..Settings::default() };
        let favoured = Settings { tie_breaker: Some("a".to_owned()), ..Settings::default() };
        for votes in
            [counted(2, [3, 2, 3], "", Some(heavy.clone())), counted(2, [2, 2, 2], "tie", Some(favoured))]
        {
            assert_eq!(
                [votes.after_losing(["A"]), votes.after_losing(["b"])],
                [Outlook::Lost, Outlook::Kept]
            );
        }
        // the file was edited, and Corosync has not read it
        assert_eq!(counted(3, [3, 2, 3], "", Some(heavy)).after_losing(["a"]), Outlook::Kept);
    }

    #[test]
    fn a_saved_cib_leaves_a_tie_open() {
        let after = |all: usize, lost: usize| {
            Votes::assumed(NODES[..all].iter().copied(), all).after_losing(NODES[..lost].iter().copied())
        };
        let unlikely = Outlook::Unknown { is_likely_kept: false };
        assert_eq!(
            [after(2, 1), after(3, 1), after(3, 2), after(4, 2)],
            [UNKNOWN, Outlook::Kept, Outlook::Lost, unlikely]
        );
    }
}
