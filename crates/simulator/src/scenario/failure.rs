//! The verdict on a generated scenario.

use std::panic::{AssertUnwindSafe, catch_unwind};

use cluster::EventKind;
use language::Fault;

use super::{Player, no_files, parse, play_with};
use crate::invariants::copies::TOO_MANY;
use crate::sabotage::Sabotage;

/// The first violation of a run, or its panic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure(pub String);

impl Failure {
    /// The kind that only [`Failure::of_routine`] reports.
    pub const REFUSAL: &str = "a refusal in routine work";

    /// Plays a scenario that names no files. The error is a mistake in its text.
    pub fn of(scenario: &str, bug: Option<Sabotage>) -> Result<Option<Failure>, Fault> {
        Failure::of_run(|| play_with(scenario, &no_files, bug).map(|played| played.violations))
    }

    /// The same for a scenario without faults, which must also need no refusal by the interlock.
    pub fn of_routine(scenario: &str) -> Result<Option<Failure>, Fault> {
        Failure::of_run(|| {
            let (beginning, steps) = parse(scenario, &no_files)?;
            let mut player = Player::new(&beginning, None);
            player.play(&steps)?;
            let refusals = player.world.events.iter().filter_map(|(.., event)| match &event.kind {
                EventKind::Interlock(it) => Some(format!("{}: {it}", Failure::REFUSAL)),
                _ => None,
            });
            Ok(player.violations().iter().cloned().chain(refusals).collect())
        })
    }

    pub(super) fn of_run(run: impl FnOnce() -> Result<Vec<String>, Fault>) -> Result<Option<Failure>, Fault> {
        let violations = catch_unwind(AssertUnwindSafe(run)).unwrap_or_else(|panic| {
            let text =
                panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
            Ok(vec![format!("panic, {}", text.unwrap_or_default().replace('\n', " "))])
        })?;
        Ok(violations.into_iter().next().map(Failure))
    }

    /// The message without details and numbers, so that the same failure of another node or resource has the same kind.
    #[must_use]
    pub fn kind(&self) -> String {
        let general =
            self.0.split_once(" of ").filter(|_| self.is_double_start()).map_or(&*self.0, |(it, _)| it);
        general.chars().take_while(|one| *one != ':').filter(|one| !one.is_ascii_digit()).collect()
    }

    /// Whether a resource was started or promoted beyond its limit.
    #[must_use]
    pub fn is_double_start(&self) -> bool {
        self.0.starts_with(TOO_MANY)
    }
}
