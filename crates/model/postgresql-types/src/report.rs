//! What the agent publishes about its copy, as the value of a node attribute: words, and then the text of a problem.
//!
//! ```text
//! streaming votes lag=64
//! waiting votes problem=no-majority: 1 more of node1, node3 must answer
//! primary votes commits=replicated archiver=failing,00000002.history subscriptions=1,shop/orders
//! ```
//!
//! A reader skips the words that it does not know, but takes an unknown problem for a failed repair. So a new kind of fact gets a word.

use std::fmt;

use crate::{Flaw, StorageRisk, StuckArchiver, Subscriptions};

/// The longest text of a problem, in characters.
const MAX_TEXT: usize = 400;

/// An enum with a name for each variant.
macro_rules! named {
    ($(#[$about:meta])* $kind:ident { $($(#[$doc:meta])* $variant:ident = $name:literal,)* }) => {
        $(#[$about])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $kind { $($(#[$doc])* $variant,)* }

        impl $kind {
            pub const ALL: &[$kind] = &[$($kind::$variant),*];

            pub fn name(self) -> &'static str {
                match self { $($kind::$variant => $name,)* }
            }

            fn parse(name: &str) -> Option<$kind> {
                $kind::ALL.iter().copied().find(|it| it.name() == name)
            }
        }
    };
}
pub(crate) use named;

named! {
    State {
        Stopped = "stopped",
        /// The server has not accepted a connection since its start.
        Recovering = "recovering",
        /// A standby that has no primary, or cannot follow it.
        Waiting = "waiting",
        CatchingUp = "catching-up",
        Streaming = "streaming",
        Rewinding = "rewinding",
        Copying = "copying",
        /// It has no data with which a server would start.
        Unusable = "unusable",
        Primary = "primary",
    }
}

named! {
    /// What happens to a commit on the primary.
    Commits {
        Replicated = "replicated",
        OneCopy = "one-copy",
        Blocked = "blocked",
        /// Replicated, except for some or all. The agent reports the reasons, and the status derives this from them.
        Unsafe = "unsafe",
    }
}

named! {
    Problem {
        NoMajority = "no-majority",
        /// Another member can be promoted instead.
        Behind = "behind",
        OtherPrimary = "other-primary",
        OtherMembers = "other-members",
        PromotionFailed = "promotion-failed",
        /// Somebody else has created, promoted or restored the data.
        Foreign = "foreign",
        /// The host has no copy of this database.
        Missing = "missing",
        /// The WAL directory or a tablespace of this copy is not there.
        MissingVolume = "missing-volume",
        /// A tablespace of the primary has no directory here.
        MissingDirectory = "missing-directory",
        LowSpace = "low-space",
        /// The server refuses the agent's login.
        LockedOut = "locked-out",
        /// The agent tries again.
        RepairFailed = "repair-failed",
        /// The agent does not.
        RepairStopped = "repair-stopped",
        ArchiveGap = "archive-gap",
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    pub state: State,
    /// Its server would answer a vote.
    pub votes: bool,
    /// A member of a pair that may be promoted without the other.
    pub stands_alone: bool,
    pub commits: Option<Commits>,
    /// How far its replay is behind the primary, in MiB, rounded down to a power of two. Less than 16 is 0.
    pub lag: u64,
    /// Of a copy, in percent.
    pub progress: Option<u8>,
    pub storage: Vec<StorageRisk>,
    pub archiver: Option<StuckArchiver>,
    pub consumers: crate::Notices,
    /// Only the primary reports them.
    pub subscriptions: Subscriptions,
    pub flaws: Vec<Flaw>,
    pub problem: Option<(Problem, String)>,
}

impl State {
    /// Whether the server has ended since it last streamed.
    pub fn has_restarted(self) -> bool {
        matches!(
            self,
            State::Stopped | State::Recovering | State::Rewinding | State::Copying | State::Unusable
        )
    }
}

impl Problem {
    /// What an administrator can do about it on this node.
    pub fn remedy(self, node: &str) -> String {
        let rebuild =
            format!("'systole database rebuild {node}' renames its data directory, and copies the primary's");
        match self {
            Problem::NoMajority => format!(
                "bring the missing members back. If they are gone for good: systole database remove --keep {node} --accept-loss"
            ),
            Problem::Behind => "allow the promotion of the member that is ahead".to_owned(),
            Problem::OtherPrimary => "stop the server that was promoted by hand".to_owned(),
            Problem::OtherMembers => "restore the parameter 'members' of the resource".to_owned(),
            Problem::PromotionFailed | Problem::RepairFailed => {
                format!("see the server's log on {node}; the agent tries again")
            }
            Problem::Foreign => format!("save what you need from it; then {rebuild}"),
            Problem::Missing => format!(
                "mount the file system and run 'pcs resource cleanup', or run 'systole database rebuild {node}' if the host was reinstalled"
            ),
            Problem::MissingVolume => format!(
                "mount its file system on {node}, and the agent continues. If the disk is lost, mount a new one; then {rebuild}"
            ),
            Problem::MissingDirectory => format!("do that on {node}, and the agent continues"),
            Problem::LowSpace => format!("free space on {node}"),
            Problem::LockedOut => format!(
                "the agent restores its role and its lines in pg_hba.conf. If this lasts, 'systole database rotate-password' gives all \
                 members one password again; a standby that is still locked out then needs 'systole database rebuild {node}'"
            ),
            Problem::RepairStopped => format!("fix that; then {rebuild}"),
            Problem::ArchiveGap => {
                "unless the archive has that WAL intact, take a new base backup".to_owned()
            }
        }
    }
}

impl Report {
    pub fn new(state: State) -> Report {
        let votes = matches!(state, State::Waiting | State::CatchingUp | State::Streaming | State::Primary);
        Report {
            state,
            votes,
            stands_alone: false,
            commits: None,
            lag: 0,
            progress: None,
            storage: Vec::new(),
            archiver: None,
            consumers: crate::Notices::default(),
            subscriptions: Subscriptions::default(),
            flaws: Vec::new(),
            problem: None,
        }
    }

    pub fn with_problem(self, problem: Problem, text: impl fmt::Display) -> Report {
        let text = text.to_string();
        let words = Vec::from_iter(
            text.split(|it: char| it.is_whitespace() || it.is_control()).filter(|it| !it.is_empty()),
        );
        Report { problem: Some((problem, words.join(" ").chars().take(MAX_TEXT).collect())), ..self }
    }

    /// Each change of a report makes the scheduler run, so small lags are left out.
    pub fn with_lag(self, bytes: u64) -> Report {
        Report { lag: (bytes >> 20).checked_ilog2().filter(|it| *it >= 4).map_or(0, |it| 1 << it), ..self }
    }

    pub fn parse(value: &str) -> Option<Report> {
        let (words, text) = value.split_once(':').unwrap_or((value, ""));
        let mut words = words.split_whitespace();
        let mut report = Report { votes: false, ..Report::new(State::parse(words.next()?)?) };
        for word in words {
            match word.split_once('=').unwrap_or((word, "")) {
                ("votes", _) => report.votes = true,
                ("stands-alone", _) => report.stands_alone = true,
                ("commits", name) => report.commits = Commits::parse(name),
                ("lag", number) => report.lag = number.parse().unwrap_or(0),
                ("progress", number) => report.progress = number.parse().ok(),
                ("storage", value) => report.storage.extend(value.split(';').filter_map(StorageRisk::parse)),
                ("archiver", value) => report.archiver = StuckArchiver::parse(value),
                ("consumers", value) => report.consumers = crate::Notices::parse(value),
                ("subscriptions", value) => report.subscriptions = Subscriptions::parse(value),
                ("flaw", value) => report.flaws.extend(Flaw::parse(value)),
                ("problem", name) => {
                    report = report.with_problem(Problem::parse(name).unwrap_or(Problem::RepairFailed), text)
                }
                _ => {}
            }
        }
        Some(report)
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words = [
            Some(self.state.name().to_owned()),
            self.votes.then(|| "votes".to_owned()),
            self.stands_alone.then(|| "stands-alone".to_owned()),
            self.commits.map(|it| format!("commits={}", it.name())),
            (self.lag > 0).then(|| format!("lag={}", self.lag)),
            self.progress.map(|it| format!("progress={it}")),
            StorageRisk::word_of(&self.storage).map(|it| format!("storage={it}")),
            self.archiver.as_ref().map(|it| format!("archiver={}", it.word())),
            self.consumers.word().map(|it| format!("consumers={it}")),
            self.subscriptions.word().map(|it| format!("subscriptions={it}")),
            self.flaws.iter().map(|it| format!("flaw={}", it.word())).reduce(|all, it| format!("{all} {it}")),
            self.problem.as_ref().map(|(problem, text)| format!("problem={}: {text}", problem.name())),
        ];
        f.write_str(&Vec::from_iter(words.into_iter().flatten()).join(" "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_report_is_read_back_and_every_cut_of_it_is_harmless() {
        for (number, state) in State::ALL.iter().enumerate() {
            for problem in Problem::ALL {
                let report = Report {
                    stands_alone: number % 2 == 0,
                    commits: Commits::ALL.get(number % 4).copied(),
                    progress: (number % 3 == 0).then_some(40),
                    archiver: (number % 3 != 1).then(|| StuckArchiver {
                        file: "00000002.history".to_owned(),
                        has_failed: number % 2 == 0,
                        is_always: number % 4 < 2,
                    }),
                    subscriptions: Subscriptions::of(Vec::from_iter((0..2 * number).map(|it| {
                        crate::Subscription {
                            database: format!("db{it}"),
                            name: "\"a b: 1%,ü/=\n\"".to_owned(),
                        }
                    }))),
                    ..Report::new(*state)
                        .with_lag(1 << (18 + number))
                        .with_problem(*problem, "für: a=b\n\u{1b} c ")
                };
                let text = report.to_string();
                assert!(text.ends_with(": für: a=b c"), "{text}");
                assert_eq!(Report::parse(&text), Some(report));
                let cuts = text.char_indices().filter_map(|(at, _)| Report::parse(&text[..at]));
                assert!(cuts.into_iter().all(|it| it.state == *state));
            }
        }
    }

    #[test]
    fn the_risks_are_single_words_that_release_0_6_0_skips() {
        let file = "odd: name".to_owned();
        let subscription =
            crate::Subscription { database: "a: b".to_owned(), name: "c problem=x".to_owned() };
        let report = Report {
            archiver: Some(StuckArchiver { file, has_failed: true, is_always: false }),
            subscriptions: Subscriptions::of(vec![subscription]),
            ..Report::new(State::Primary)
        };
        assert_eq!(
            report.to_string(),
            "primary votes archiver=failing,odd%3A%20name subscriptions=1,a%3A%20b/c%20problem%3Dx"
        );
    }

    #[test]
    fn the_lag_is_coarse_and_later_words_are_skipped() {
        let lag = |mebibytes: u64| Report::new(State::Streaming).with_lag(mebibytes << 20).lag;
        assert_eq!([0, 15, 16, 100].map(lag), [0, 0, 16, 64]);
        assert_eq!(Report::parse("streaming new=1 votes"), Some(Report::new(State::Streaming)));
        assert_eq!(Report::parse("dancing"), None);
    }
}
