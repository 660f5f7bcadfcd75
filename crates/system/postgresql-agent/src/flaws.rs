//! Adds what the checks have found to each report. They run in several threads, and each leaves its result in a note.

use std::io;

use postgresql_types::{Flaw, Problem, Report, STANDBY_SCORE, State};

use crate::instance::Instance;
use crate::notes::Volatile;

/// The notes with flaws, each with the states in which it is current.
const NOTES: [(Volatile, &[State]); 3] = [
    (Volatile::OwnFlaws, &[State::Waiting, State::CatchingUp, State::Streaming, State::Primary]),
    (Volatile::LoginFlaws, &[State::Streaming, State::Primary]),
    (Volatile::MirrorFlaws, &[State::Streaming]),
];

impl Instance {
    pub fn flaws(&self, note: Volatile) -> Vec<Flaw> {
        self.volatile.get(note).unwrap_or_default().lines().filter_map(Flaw::parse).collect()
    }

    /// Logs those that are new.
    pub fn set_flaws(&self, note: Volatile, flaws: &[Flaw]) -> io::Result<()> {
        let old = self.flaws(note);
        if old == flaws {
            return Ok(());
        }
        flaws.iter().filter(|it| !old.contains(it)).for_each(|it| self.log(it.text()));
        self.volatile.set(note, &String::from_iter(flaws.iter().map(|it| it.word() + "\n")))
    }

    /// For a new server.
    pub fn forget_flaws(&self) -> io::Result<()> {
        let others = [Volatile::LockedOut, Volatile::Released];
        NOTES.iter().map(|it| it.0).chain(others).try_for_each(|it| self.volatile.clear(it))
    }

    pub fn with_flaws(&self, report: &Report) -> Report {
        let (mut report, state) = (report.clone(), report.state);
        report.flaws.extend(NOTES.iter().filter(|it| it.1.contains(&state)).flat_map(|it| self.flaws(it.0)));
        match self.volatile.get(Volatile::LockedOut).filter(|_| report.votes) {
            Some(text) => Report { votes: false, ..report.with_problem(Problem::LockedOut, text) },
            None => report,
        }
    }

    /// A standby that may be unable to vote is the last choice. One that refuses the agent cannot be promoted.
    pub fn score_with_flaws(&self, report: &Report, score: Option<i32>) -> Option<i32> {
        match score {
            _ if report.state == State::Primary => score,
            _ if self.volatile.has(Volatile::LockedOut) => None,
            Some(score) if self.flaws(Volatile::OwnFlaws).iter().any(|it| it.kind.hinders_votes()) => {
                Some(score.min(STANDBY_SCORE / 2 + 1))
            }
            score => score,
        }
    }
}
