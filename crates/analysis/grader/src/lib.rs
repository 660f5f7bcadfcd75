//! Grades what a cluster did, and what Systole said about it, against what really happened.
//!
//! An observer outside the cluster supplies the [`Truth`]: the random test on real hosts, or the simulator. Statements are read from
//! the commands' JSON, so this crate shares no code with what it grades. `docs/internals/random-test.md` describes the checks.

#![warn(clippy::iter_over_hash_type)]

mod behaviour;
mod causes;
mod grades;
mod growth;
pub mod known;
mod outages;
mod span;
mod status;
#[cfg(test)]
mod tests;
mod truth;
mod warnings;

pub use grades::{Check, Finding, Grades};
pub use growth::Usage;
pub use span::Span;
pub use truth::{Copy, Fault, Kind, Service, Truth};

use serde::{Deserialize, Serialize};

/// What the checks allow for. Times are in milliseconds, here and everywhere in this crate.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Tolerance {
    /// By how much a stated time may differ from the observed one.
    pub timing: u64,
    /// A split or freeze that is shorter gives no cause for a fencing or a stop.
    pub shortest_loss: u64,
    /// A killed or reinstalled daemon gives one. Systole promises that it does not.
    pub restarts_disturb: bool,
}

/// Each method is a check of one period of the truth, and adds its results to `grades`.
pub struct Grader<'t> {
    truth: &'t Truth,
    tolerance: Tolerance,
    period: Span,
    pub grades: Grades,
}

impl<'t> Grader<'t> {
    /// Faults that have ended before the period explain nothing in it.
    #[must_use]
    pub fn new(truth: &'t Truth, tolerance: Tolerance, period: Span) -> Grader<'t> {
        Grader { truth, tolerance, period, grades: Grades::default() }
    }

    /// The faults of the period that had begun at this time.
    fn faults_until(&self, time: u64) -> impl Iterator<Item = &'t Fault> + use<'t> {
        let until = Span::new(self.period.from, time);
        self.truth.faults.iter().filter(move |it| it.span.overlaps(until))
    }
}

/// The items of a JSON array; none for any other value.
fn items(value: &serde_json::Value) -> &[serde_json::Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn text(value: &serde_json::Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Whether the text has this name of a node or a resource as a word.
fn mentions(text: &str, name: &str) -> bool {
    text.split(|it: char| !it.is_alphanumeric() && !"-_".contains(it)).any(|word| word == name)
}

fn seconds(milliseconds: u64) -> String {
    format!("{}.{} s", milliseconds / 1000, milliseconds % 1000 / 100)
}
