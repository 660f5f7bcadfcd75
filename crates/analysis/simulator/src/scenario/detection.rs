//! Whether a scenario exposes an injected bug.

use cluster::EventKind;
use language::Fault;

use super::{Failure, Player, no_files, parse};
use crate::sabotage::Sabotage;

/// How an injected bug shows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Detection {
    /// A check fails.
    Caught(Failure),
    /// No check fails, and the interlock refuses this action.
    Refused(String),
    Missed,
    /// The scenario has this failure or refusal even without the bug.
    Unrelated(String),
}

impl Detection {
    /// Plays a scenario without the bug and with it. The error is a mistake in its text.
    pub fn of(scenario: &str, bug: Sabotage) -> Result<Detection, Fault> {
        let (beginning, steps) = parse(scenario, &no_files)?;
        let play = |mut player: Player| -> Result<Detection, Fault> {
            let failure = Failure::of_run(|| player.play(&steps).map(|_| player.violations().to_vec()))?;
            let refusal = player.world.events.iter().find_map(|(.., event)| match &event.kind {
                EventKind::Interlock(report) => Some(Detection::Refused(report.to_string())),
                _ => None,
            });
            Ok(failure.map(Detection::Caught).or(refusal).unwrap_or(Detection::Missed))
        };
        match play(Player::new(&beginning, None))? {
            Detection::Caught(Failure(text)) | Detection::Refused(text) => Ok(Detection::Unrelated(text)),
            _ => play(Player::looking_for(&beginning, bug)),
        }
    }
}
