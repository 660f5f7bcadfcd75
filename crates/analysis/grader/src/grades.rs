//! The results of the checks.

use std::collections::BTreeMap;
use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Check {
    SecondCopy,
    LostWrite,
    NeedlessFencing,
    NeedlessStop,
    NoRecovery,
    UnequalCibs,
    Growth,
    NoAnswer,
    FalseUp,
    FalseWarning,
    FalseFailover,
    MissingOutage,
    WrongLength,
    InventedOutage,
    WrongCause,
    MissingFencing,
    UnequalAnswers,
    UnknownCauses,
    WrongOutcome,
    UnnamedCause,
}

impl Check {
    /// Each with its name in reports and in the lists of known faults.
    pub const ALL: [(Check, &str); 20] = [
        (Check::SecondCopy, "second-copy"),
        (Check::LostWrite, "lost-write"),
        (Check::NeedlessFencing, "needless-fencing"),
        (Check::NeedlessStop, "needless-stop"),
        (Check::NoRecovery, "no-recovery"),
        (Check::UnequalCibs, "unequal-cibs"),
        (Check::Growth, "growth"),
        (Check::NoAnswer, "no-answer"),
        (Check::FalseUp, "false-up"),
        (Check::FalseWarning, "false-warning"),
        (Check::FalseFailover, "false-failover"),
        (Check::MissingOutage, "missing-outage"),
        (Check::WrongLength, "wrong-length"),
        (Check::InventedOutage, "invented-outage"),
        (Check::WrongCause, "wrong-cause"),
        (Check::MissingFencing, "missing-fencing"),
        (Check::UnequalAnswers, "unequal-answers"),
        (Check::UnknownCauses, "unknown-causes"),
        (Check::WrongOutcome, "wrong-outcome"),
        (Check::UnnamedCause, "unnamed-cause"),
    ];

    #[must_use]
    pub fn named(name: &str) -> Option<Check> {
        Check::ALL.iter().find(|it| it.1 == name).map(|it| it.0)
    }
}

impl fmt::Display for Check {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(Check::ALL.iter().find(|it| it.0 == *self).map_or("", |it| it.1))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    pub check: Check,
    pub text: String,
}

#[derive(Clone, Debug, Default)]
pub struct Grades {
    pub findings: Vec<Finding>,
    /// How often each check had something to judge.
    pub judged: BTreeMap<Check, usize>,
    /// Statements that say "unknown". They are not wrong.
    pub unknown: usize,
    /// The outages that were listed from the records of all nodes, and those of them with an unknown cause.
    pub outages: usize,
    pub unexplained: usize,
}

impl Grades {
    /// Counts one judgement. `fault` says what is wrong, if anything.
    pub fn judge(&mut self, check: Check, fault: Option<String>) {
        *self.judged.entry(check).or_default() += 1;
        self.findings.extend(fault.map(|text| Finding { check, text }));
    }

    pub fn add(&mut self, other: Grades) {
        self.findings.extend(other.findings);
        other.judged.into_iter().for_each(|(check, count)| *self.judged.entry(check).or_default() += count);
        self.unknown += other.unknown;
        self.outages += other.outages;
        self.unexplained += other.unexplained;
    }

    /// A table of the checks that had something to judge.
    #[must_use]
    pub fn table(&self) -> String {
        let row = |(check, judged): (&Check, &usize)| {
            let wrong = self.findings.iter().filter(|it| it.check == *check).count();
            format!("{check:<17}{judged:>8}{wrong:>8}\n")
        };
        let rows = String::from_iter(self.judged.iter().map(row));
        format!(
            "{:<17}{:>8}{:>8}\n{rows}{} statements said \"unknown\"; {} of {} outages have an unknown cause",
            "check", "judged", "wrong", self.unknown, self.unexplained, self.outages
        )
    }
}
