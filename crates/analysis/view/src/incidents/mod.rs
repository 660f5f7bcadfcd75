//! Events as incidents: a first cause, all that the cluster did until it was idle again, and how long services were down.
//!
//! The events are Systole's own, or were reconstructed from Pacemaker's scheduler inputs and logs.

mod causes;
mod context;
pub mod decisions;
mod fields;
mod outages;
mod prevention;
mod reader;
#[cfg(test)]
mod tests;

use api::Event;
use serde::Serialize;

pub use context::{Context, places};
pub use fields::{Fields, event, from_text};
pub use outages::Outage;
pub use reader::incidents;

/// Steps of one incident that are listed, and changes of one decision.
const MAX_STEPS: usize = 200;
const MAX_CHANGES: usize = 12;

/// An attribute that changed at most so many milliseconds before a plan has caused it.
const ATTRIBUTE_DELAY: u64 = 60_000;

/// The cause of an incident whose beginning the source does not have.
pub const UNKNOWN: &str = "the cause is unknown, because the source begins here";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// An operation failed.
    Failure,
    LostNode,
    Split,
    /// Somebody asked for it.
    Fencing,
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
    /// What an agent was waiting for, or a unit's last log lines.
    pub evidence: Vec<String>,
    pub steps: Vec<Step>,
    /// Steps beyond those that are listed.
    pub more: usize,
    pub outages: Vec<Outage>,
    pub prevention: Vec<String>,
    /// The time of its first plan, by which plans are addressed.
    pub plan: Option<u64>,
    #[serde(skip)]
    node: String,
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
}

impl Step {
    /// Makes it a decision with these changes.
    pub fn decide(&mut self, mut changes: Vec<String>, mask: &cib::mask::Mask) {
        let phases = ["fence", "demote", "stop", "migrate", "recover", "restart", "move", "start", "promote"];
        changes.sort_by_key(|line| phases.iter().position(|it| line.starts_with(it)).unwrap_or(phases.len()));
        let more = changes.len().checked_sub(MAX_CHANGES + 1).map(|it| format!("and {} more", it + 1));
        self.set_changes(changes.into_iter().take(MAX_CHANGES).chain(more).collect(), mask);
    }

    pub fn set_changes(&mut self, changes: Vec<String>, mask: &cib::mask::Mask) {
        self.changes = changes.iter().map(|it| mask.text(it)).collect();
        self.text = format!("decided: {}", self.changes.join("; "));
    }
}

impl Incident {
    /// Whether it began or went on in the period, or a service was still down then because of it.
    pub fn overlaps(&self, period: &std::ops::RangeInclusive<u64>) -> bool {
        let last_step = self.steps.last().map_or(0, |it| it.time_ms).max(self.time_ms);
        let end = self.outages.iter().map(|it| it.ended_ms.unwrap_or(u64::MAX)).chain([last_step]).max();
        self.time_ms <= *period.end() && end >= Some(*period.start())
    }

    fn is_join_before(&self, plan: &Event) -> bool {
        self.kind == Kind::Join && self.steps.is_empty() && self.time_ms + ATTRIBUTE_DELAY >= plan.time_ms
    }

    fn push(&mut self, step: Step) {
        match self.steps.len() < MAX_STEPS {
            true => self.steps.push(step),
            false => self.more += 1,
        }
    }
}
