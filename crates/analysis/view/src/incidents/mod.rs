//! Incidents: a cause, what the cluster did about it, and how long services were down.
//!
//! The input is a [`record::Record`], made from Systole's events ([`own`]) or from Pacemaker's logs and inputs. The rules:
//!
//! - A copy of a service is up only while something shows it, and down only once something shows that (`copies`).
//! - An outage is the time between two copies, as a range. A gap of the record adds nothing to its lower limit (`outages`).
//! - Each change of a decision has its own cause, and an outage has the cause that ended the last copy (`causes`).
//! - Advice needs a fact that supports it (`advice`).

mod advice;
mod causes;
mod context;
mod copies;
pub mod decisions;
mod evidence;
mod journal;
mod monitoring;
mod outages;
pub mod own;
mod reader;
pub mod record;
mod settings;
#[cfg(test)]
mod tests;
mod words;

use serde::Serialize;

pub use context::{Context, seen};
pub use evidence::{Unexplained, unexplained};
pub use journal::journal;
pub use outages::Outage;
pub use reader::incidents;
use record::{Change, Quote};
pub use settings::configured;
pub use words::where_to_ask;

/// Steps of one incident that are listed, and lines of any other list.
const MAX_STEPS: usize = 200;
const MAX_LINES: usize = 12;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// An operation failed.
    Failure,
    LostNode,
    Split,
    /// A fencing that follows no failure on record.
    Fencing,
    SecondCopy,
    /// Of a daemon, while its host kept running.
    Restart,
    Attribute,
    Change,
    Shutdown,
    Join,
    Request,
    #[default]
    Other,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct Incident {
    pub time_ms: u64,
    pub kind: Kind,
    pub cause: String,
    /// It began with a failure, not with a request.
    pub failure: bool,
    /// The cluster has not become idle since.
    pub open: bool,
    /// Lines of logs, and what an agent was waiting for.
    pub evidence: Vec<String>,
    pub steps: Vec<Step>,
    /// Steps beyond those that are listed.
    pub more: usize,
    pub outages: Vec<Outage>,
    pub prevention: Vec<String>,
    /// The time of its first plan, by which plans are addressed.
    pub plan: Option<u64>,
    /// The same as `evidence`, with the origin of each line.
    pub quotes: Vec<Quote>,
    /// What the source does not show about it.
    pub unknown: Vec<String>,
    /// A stop that it has led to has failed, or its outcome is not on record.
    #[serde(skip)]
    pub may_interrupt: bool,
}

#[derive(Clone, Debug, Default, Serialize)]
pub struct Step {
    pub time_ms: u64,
    pub text: String,
    pub failure: bool,
    /// Of a decision: the scheduler's input.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub input: Option<String>,
    /// Of a decision: a line for each change, in the order in which they are made.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<String>,
    #[serde(skip)]
    pub decided: Vec<Change>,
}

impl Step {
    /// Makes it a decision with these changes.
    pub fn decide(&mut self, mut changes: Vec<Change>, mask: &cib::mask::Mask) {
        changes.sort_by_key(|it| it.verb);
        let more = changes.len().checked_sub(MAX_LINES + 1).map(|it| format!("and {} more", it + 1));
        self.changes =
            changes.iter().take(MAX_LINES).map(|it| mask.text(&it.to_string())).chain(more).collect();
        self.text = format!("decided: {}", self.changes.join("; "));
        self.decided = changes;
    }
}

impl Incident {
    /// Whether it is listed without `--all`.
    pub fn is_notable(&self) -> bool {
        self.failure || self.may_interrupt || !self.outages.is_empty()
    }

    /// Whether it began or went on in the period, or a service was still down then because of it.
    pub fn overlaps(&self, period: &std::ops::RangeInclusive<u64>) -> bool {
        let last_step = self.steps.last().map_or(0, |it| it.time_ms).max(self.time_ms);
        let end = self.outages.iter().map(|it| it.ended_ms.unwrap_or(u64::MAX)).chain([last_step]).max();
        self.time_ms <= *period.end() && end >= Some(*period.start())
    }

    fn push(&mut self, step: Step) {
        match self.steps.len() < MAX_STEPS {
            true => self.steps.push(step),
            false => self.more += 1,
        }
    }
}

/// Adds a line to a short list, unless it is there.
fn add_line(lines: &mut Vec<String>, line: String) {
    if lines.len() < MAX_LINES && !lines.contains(&line) {
        lines.push(line);
    }
}
