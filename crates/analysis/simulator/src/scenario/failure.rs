//! The verdict on a generated scenario.

use std::panic::{AssertUnwindSafe, catch_unwind};

use cluster::EventKind;
use language::Fault;

use super::{Player, Step, no_files, parse};
use crate::invariants::copies::TOO_MANY;
use crate::invariants::second_copy;
use crate::sabotage::Sabotage;

/// The violation by which a run is judged, or its panic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure(pub String);

impl Failure {
    /// The kind that only [`Failure::of_routine`] reports.
    pub const REFUSAL: &str = "a refusal in routine work";

    /// Plays a scenario that names no files. The error is a mistake in its text.
    pub fn of(scenario: &str, bug: Option<Sabotage>) -> Result<Option<Failure>, Fault> {
        let (beginning, steps) = parse(scenario, &no_files)?;
        let new = || Player::new(&beginning, bug);
        let first = Failure::of_run(|| {
            let mut player = new();
            player.play(&steps).map(|_| player.violations().to_vec())
        })?;
        Ok(first.map(|first| first.or_second_copy(new, &steps)))
    }

    /// The same for a scenario without faults, which must also need no refusal by the interlock.
    pub fn of_routine(scenario: &str) -> Result<Option<Failure>, Fault> {
        let (beginning, steps) = parse(scenario, &no_files)?;
        let new = || Player::new(&beginning, None);
        let first = Failure::of_run(|| {
            let mut player = new();
            player.play(&steps)?;
            let refusals = player.world.events.iter().filter_map(|(.., event)| match &event.kind {
                EventKind::Interlock(it) => Some(format!("{}: {it}", Failure::REFUSAL)),
                _ => None,
            });
            Ok(player.violations().iter().cloned().chain(refusals).collect())
        })?;
        Ok(first.map(|first| first.or_second_copy(new, &steps)))
    }

    /// A run ends at its first violation, which may be a known one. So it is played again, past all other violations, and a
    /// second copy or a panic takes the place of the first violation.
    fn or_second_copy(self, new: impl FnOnce() -> Player, steps: &[Step]) -> Failure {
        if self.is_second_copy() || [second_copy::STALLED, second_copy::ENDLESS].contains(&self.0.as_str()) {
            return self;
        }
        let later = Failure::of_run(|| {
            let mut player = new();
            player.world.watch.only_second_copies = true;
            // an event may be impossible after the first violation; the run ends there
            let _ = player.play(steps);
            Ok(player.violations().iter().filter(|it| second_copy::is_second_copy(it)).cloned().collect())
        });
        later.ok().flatten().unwrap_or(self)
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
            self.0.split_once(" of ").filter(|_| self.0.starts_with(TOO_MANY)).map_or(&*self.0, |(it, _)| it);
        general.chars().take_while(|one| *one != ':').filter(|one| !one.is_ascii_digit()).collect()
    }

    /// Whether a resource was started or promoted beyond its limit.
    #[must_use]
    pub fn is_double_start(&self) -> bool {
        second_copy::is_double_start(&self.0)
    }

    /// Whether a service runs twice or has two primaries, by a double start or otherwise. Its kind never excuses that.
    #[must_use]
    pub fn is_second_copy(&self) -> bool {
        second_copy::is_second_copy(&self.0)
    }
}
