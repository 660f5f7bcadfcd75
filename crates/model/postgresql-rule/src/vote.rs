//! Whether a member may be promoted, and how.

use crate::{History, Mark, Marks, Position, Quorum, Rule, Safeguard, majority};

/// What a member's server says about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Answer {
    pub name: String,
    /// The agent has started it, as this member of this database.
    pub is_ours: bool,
    pub is_primary: bool,
    /// It receives no WAL, and has replayed all that it has.
    pub is_settled: bool,
    pub history: History,
    pub lsn: u64,
    /// As recorded in the database.
    pub members: Option<Vec<String>>,
    pub marks: Marks,
    /// The start time of its server.
    pub started: u64,
}

/// A step of a promotion. Each one is safe to be the last before a crash.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// The candidate streams from this voter until it has the position.
    CatchUp {
        from: String,
        to: Position,
    },
    Promise {
        voter: String,
        timeline: u32,
    },
    /// The voter drops `heir` and `alone`.
    ClearMarks {
        voter: String,
    },
    MarkAlone,
    /// The standbys for which commits will wait.
    Replicate(Option<Quorum>),
    Promote {
        timeline: u32,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The candidate's own server has not voted.
    NotReady,
    Primary {
        name: String,
    },
    /// `needed` more of the `missing` members have to vote.
    NoMajority {
        needed: usize,
        missing: Vec<String>,
    },
    /// The candidate has WAL that the best voter lacks, on an older timeline.
    Diverged {
        best: String,
    },
    /// The first copies were never completed.
    NotFounder,
    /// The configured members are not those of the database.
    OtherMembers {
        recorded: Vec<String>,
    },
}

impl Answer {
    pub fn position(&self) -> Position {
        Position { timeline: self.history.timeline, lsn: self.lsn }
    }

    /// The agent has promoted it, and nobody else.
    pub fn leads(&self) -> bool {
        self.is_ours && self.is_primary && self.marks.has(Mark::Leads(self.history.timeline))
    }
}

impl Rule {
    /// Whether this member of a pair may be promoted without the other.
    pub fn stands_alone(self, marks: &Marks, started: u64) -> bool {
        marks.0.iter().any(|mark| match *mark {
            Mark::Heir(of) => of == started || !self.has(Safeguard::HeirVolatile),
            other => other == Mark::Alone,
        })
    }

    /// The steps that make `candidate` the primary. `members` is the configured list. `answers` has each member at most once.
    pub fn promotion(
        self,
        candidate: &str,
        members: &[String],
        answers: &[Answer],
    ) -> Result<Vec<Step>, Refusal> {
        let answers = answers.iter().filter(|it| members.contains(&it.name));
        if let Some(primary) = answers.clone().find(|it| it.is_primary) {
            return Err(Refusal::Primary { name: primary.name.clone() });
        }
        let counts = |it: &&Answer| {
            (it.is_ours || !self.has(Safeguard::Usable)) && (it.is_settled || !self.has(Safeguard::Settled))
        };
        let voters = Vec::from_iter(answers.filter(counts));
        let own = *voters.iter().find(|it| it.name == candidate).ok_or(Refusal::NotReady)?;
        let best = self.best(own, &voters);
        let is_alone = self.is_alone(own, best, members, &voters)?;
        if !best.history.contains(own.position()) {
            return Err(Refusal::Diverged { best: best.name.clone() });
        }
        let mut steps = Vec::new();
        if best.position() != own.position() {
            steps.push(Step::CatchUp { from: best.name.clone(), to: best.position() });
        }
        let used = voters.iter().map(|it| it.history.timeline.max(it.marks.promise())).max().unwrap_or(0);
        let timeline = 1 + if self.has(Safeguard::Promise) { used } else { best.history.timeline };
        // the promises come first: an heir keeps its mark if the other member cannot store one
        steps.extend(voters.iter().map(|it| Step::Promise { voter: it.name.clone(), timeline }));
        if !is_alone && self.has(Safeguard::VoteClearsMarks) {
            let marked = voters.iter().filter(|it| it.marks.0.iter().any(|it| it.is_of_pair()));
            steps.extend(marked.map(|it| Step::ClearMarks { voter: it.name.clone() }));
        }
        steps.extend((is_alone && best.members.is_some()).then_some(Step::MarkAlone));
        let waits = !is_alone && self.has(Safeguard::SyncFirst);
        steps.extend([
            Step::Replicate(waits.then(|| self.quorum(candidate, members))),
            Step::Promote { timeline },
        ]);
        Ok(steps)
    }

    /// The candidate itself, unless another voter is ahead.
    fn best<'a>(self, own: &'a Answer, voters: &[&'a Answer]) -> &'a Answer {
        let rank =
            |it: &Answer| (if self.has(Safeguard::TimelineFirst) { it.history.timeline } else { 0 }, it.lsn);
        let others = voters.iter().copied().filter(|_| self.has(Safeguard::CatchUp));
        others.fold(own, |best, it| if rank(it) > rank(best) { it } else { best })
    }

    /// Whether the new primary commits without standbys. The error is that these voters are too few.
    fn is_alone(
        self,
        own: &Answer,
        best: &Answer,
        members: &[String],
        voters: &[&Answer],
    ) -> Result<bool, Refusal> {
        let Some(recorded) = &best.members else {
            let may = own.marks.has(Mark::Founder) || !self.has(Safeguard::FounderOnly);
            return if may { Ok(true) } else { Err(Refusal::NotFounder) };
        };
        let is_same = recorded.len() == members.len() && recorded.iter().all(|it| members.contains(it));
        if !is_same && self.has(Safeguard::MembersInWal) {
            return Err(Refusal::OtherMembers { recorded: recorded.clone() });
        }
        let needed = majority(members.len()).saturating_sub(voters.len());
        if needed == 0 || !self.has(Safeguard::Majority) {
            return Ok(false);
        }
        if members.len() == 2 && self.stands_alone(&own.marks, own.started) {
            return Ok(true);
        }
        let missing = members.iter().filter(|name| voters.iter().all(|it| it.name != **name));
        Err(Refusal::NoMajority { needed, missing: missing.cloned().collect() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members() -> Vec<String> {
        ["a", "b", "c"].map(str::to_owned).to_vec()
    }

    fn standby(name: &str) -> Answer {
        let history = History { timeline: 1, ends: Vec::new() };
        Answer {
            name: name.into(),
            is_ours: true,
            is_settled: true,
            history,
            members: Some(members()),
            ..Answer::default()
        }
    }

    #[test]
    fn a_primary_prevents_a_promotion_whoever_has_started_it() {
        let answers =
            [standby("a"), standby("b"), Answer { is_primary: true, is_ours: false, ..standby("c") }];
        let vote = |answers| Rule::COMPLETE.promotion("a", &members(), answers);
        assert_eq!(vote(&answers), Err(Refusal::Primary { name: "c".into() }));
        assert!(vote(&answers[..2]).is_ok());
    }

    #[test]
    fn a_refusal_names_the_missing_members() {
        let refusal = Rule::COMPLETE.promotion("a", &members(), &[standby("a"), standby("stranger")]);
        assert_eq!(refusal, Err(Refusal::NoMajority { needed: 1, missing: members()[1..].to_vec() }));
    }
}
