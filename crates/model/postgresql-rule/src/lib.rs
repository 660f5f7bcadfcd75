//! The decisions of the PostgreSQL agent that keep acknowledged commits (`docs/internals/postgresql-agent.md`).
//!
//! The cluster manager makes sure that there is at most one primary. This rule makes sure that it has all commits. The agent
//! asks the servers, passes their answers to a [`Rule`], and carries out the steps that it gets back. `tests/commits` does the
//! same for every order of events in a small cluster.

#![warn(clippy::iter_over_hash_type)]

mod history;
mod lead;
mod marks;
mod repair;
mod vote;

pub use history::{History, Position, parse_lsn, print_lsn};
pub use lead::{Duty, Leader, Mode, Partner};
pub use marks::{Mark, Marks};
pub use repair::{CopyStep, Repair, Source};
pub use vote::{Answer, Refusal, Step};

/// The smallest and the largest number of members.
pub const MEMBERS: std::ops::RangeInclusive<usize> = 2..=5;

/// The agent uses [`Rule::COMPLETE`].
#[derive(Clone, Copy, Debug)]
pub struct Rule {
    without: Option<Safeguard>,
}

/// A part of the rule. The model check shows for each one that a commit is lost without it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Safeguard {
    /// A promotion needs the answers of a majority.
    Majority,
    /// The candidate first fetches what the best voter has.
    CatchUp,
    /// Positions are compared by timeline, and then by LSN.
    TimelineFirst,
    /// Voters record the new timeline's number, so that no number is used twice.
    Promise,
    /// A voter counts only when it has replayed all its WAL.
    Settled,
    /// Only copies of this database vote.
    Usable,
    /// Only members acknowledge commits.
    Named,
    /// Replication is synchronous before the promotion.
    SyncFirst,
    /// The list of members comes from the database, and not from the CIB.
    MembersInWal,
    /// Until the members are recorded, only the original server can be promoted.
    FounderOnly,
    /// The members are recorded when replication is synchronous.
    SyncBeforeMembers,
    /// Only the primary is the source of a repair.
    CopyFromPrimary,
    /// The old copy does not vote or acknowledge while its replacement is made.
    StoppedForCopy,
    /// The old copy stays until the new one is complete.
    CopyBeside,
    /// A copy is rewound in place only if the others could elect a primary without it.
    SpareToRewind,
    /// The heir's mark ends with its server process.
    HeirVolatile,
    /// A silent standby may still be the heir.
    HeirRevoked,
    /// The heir has all commits from the time when the primary was alone.
    HeirCaughtUp,
    /// The primary drops its own mark before it names an heir.
    OneMark,
    /// A vote of both members removes their marks.
    VoteClearsMarks,
}

/// The standbys for which a commit waits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quorum {
    pub count: usize,
    /// `None` for any replication client.
    pub standbys: Option<Vec<String>>,
}

impl Rule {
    pub const COMPLETE: Rule = Rule { without: None };

    /// For the model check.
    pub fn without(safeguard: Safeguard) -> Rule {
        Rule { without: Some(safeguard) }
    }

    fn has(self, safeguard: Safeguard) -> bool {
        self.without != Some(safeguard)
    }

    /// With the primary, these standbys are a majority of the members.
    pub fn quorum(self, primary: &str, members: &[String]) -> Quorum {
        let others = members.iter().filter(|it| *it != primary).cloned();
        Quorum {
            count: majority(members.len()) - 1,
            standbys: self.has(Safeguard::Named).then(|| others.collect()),
        }
    }
}

/// How many members have to vote.
pub fn majority(members: usize) -> usize {
    members / 2 + 1
}

impl Quorum {
    /// The value of `synchronous_standby_names`.
    pub fn setting(&self) -> String {
        let quoted = |all: &Vec<String>| Vec::from_iter(all.iter().map(|it| format!("\"{it}\""))).join(", ");
        format!("ANY {} ({})", self.count, self.standbys.as_ref().map_or_else(|| "*".to_owned(), quoted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_primary_and_its_quorum_are_a_majority() {
        let setting = |count: usize| {
            let members = Vec::from_iter((1..=count).map(|it| format!("n-{it}")));
            Rule::COMPLETE.quorum("n-1", &members).setting()
        };
        assert_eq!(setting(2), r#"ANY 1 ("n-2")"#);
        assert_eq!(setting(3), r#"ANY 1 ("n-2", "n-3")"#);
        assert_eq!(setting(4), r#"ANY 2 ("n-2", "n-3", "n-4")"#);
        assert_eq!(setting(5), r#"ANY 2 ("n-2", "n-3", "n-4", "n-5")"#);
    }
}
