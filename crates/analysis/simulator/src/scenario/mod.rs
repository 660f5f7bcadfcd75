//! Scenarios of a cluster as text that an administrator writes: its nodes, its configuration, what happens, and below each
//! event what the cluster did about it. `docs/reference/scenarios.md` teaches the language.
//!
//! A scenario has no chance in it: the same text comes to the same trace on every machine. Agents take a second, messages
//! no time, and the next event waits until the cluster is at rest unless it says when it happens.

mod checks;
mod detection;
mod failure;
mod line;
mod lines;
mod loops;
mod play;
mod recover;
mod remedies;
mod setup;
mod story;
mod trace;
mod watchdog;

use cluster::{Planner, SchedulerPlanner};
use language::{Fault, Place};

use crate::sabotage::Sabotage;
use crate::world::{Digest, World};
pub use detection::Detection;
pub use failure::Failure;
pub(crate) use line::QUIRKS;
use line::Step;
#[cfg(test)]
pub(crate) use line::keywords;
use lines::Lines;
pub use play::Look;
use play::Player;
pub(crate) use setup::Beginning;
use setup::Setup;
pub use story::Story;
pub(crate) use trace::Narrator;
pub(crate) use watchdog::Watchdogs;

/// Most lines of a scenario that are not trace.
const MOST_LINES: usize = 10_000;

/// A scenario that was played.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Played {
    /// The scenario with the trace of this run.
    pub text: String,
    /// What must never happen, and did.
    pub violations: Vec<String>,
}

/// Plays a scenario. `read`: the text of a file that it names.
pub fn play(text: &str, read: &dyn Fn(&str) -> Result<String, String>) -> Result<Played, Fault> {
    play_with(text, read, None)
}

/// The same with an injected bug.
pub fn play_with(
    text: &str,
    read: &dyn Fn(&str) -> Result<String, String>,
    bug: Option<Sabotage>,
) -> Result<Played, Fault> {
    let (beginning, steps) = parse(text, read)?;
    let mut player = Player::new(&beginning, bug);
    let traces = player.play(&steps)?;
    let places: Vec<u32> = steps.iter().map(|step| step.place.line).collect();
    Ok(Played {
        text: Lines::of(text).with_traces(&places, &traces),
        violations: player.violations().to_vec(),
    })
}

/// Every event of every node in a scenario, for debugging. `save` gets the input of each plan.
pub fn timeline(text: &str, bug: Option<Sabotage>, save: fn(&cluster::PlanInput)) -> Result<String, Fault> {
    let (beginning, steps) = parse(text, &no_files)?;
    let mut player = Player::new(&beginning, bug);
    player.world.on_plan_input = save;
    player.play(&steps)?;
    Ok(player.world.timeline_text())
}

/// Plays a scenario that names no files, and returns its hosts as they are at the end.
pub fn world_after(text: &str) -> Result<World, Fault> {
    let (beginning, steps) = parse(text, &no_files)?;
    let mut player = Player::new(&beginning, None);
    player.play(&steps)?;
    Ok(player.world)
}

/// Plays a scenario that names no files and no remote nodes, and records the truth about the services in `truth`. `look` is called
/// each time that the cluster has become idle.
pub fn observe(text: &str, truth: grader::Truth, look: &mut dyn FnMut(Look<'_>)) -> Result<(), Fault> {
    let (beginning, steps) = parse(text, &no_files)?;
    Player::new(&beginning, None).play_observed(&steps, truth, look)
}

/// The hash of all that the nodes do in a scenario. Its checks are left out, which would take most of the time.
pub fn digest(text: &str, read: &dyn Fn(&str) -> Result<String, String>) -> Result<Digest, Fault> {
    let (mut beginning, steps) = parse(text, read)?;
    beginning.checks = beginning.checks.only_copies();
    let mut player = Player::new(&beginning, None);
    player.world.digest = Some(Digest::default());
    player.play(&steps)?;
    Ok(player.world.digest.unwrap_or_default())
}

/// The `read` for a scenario that must be complete in itself.
pub fn no_files(_: &str) -> Result<String, String> {
    Err("this scenario cannot include files".to_owned())
}

fn parse(text: &str, read: &dyn Fn(&str) -> Result<String, String>) -> Result<(Beginning, Vec<Step>), Fault> {
    let lines = Lines::of(text);
    let mut setup = Setup::default();
    let mut steps: Vec<Step> = Vec::new();
    for statement in language::statements(&lines.without_trace())? {
        let place = statement.words.first().map_or(Place { line: 1, column: 1 }, |word| word.place);
        if steps.len() >= MOST_LINES {
            return Err(Fault::new(place, format!("a scenario has at most {MOST_LINES} lines")));
        }
        if !setup.take(&statement, read)? {
            steps.push(line::read(&statement, &mut setup)?);
        }
    }
    let Some(first) = steps.first() else {
        let end = Place { line: lines.count(), column: 1 };
        return Err(Fault::new(end, "nothing happens: 'start' starts the cluster, events come after it"));
    };
    Ok((setup.finish(first.place)?, steps))
}

impl Played {
    /// Where the trace is not what the scenario had: the first such line, with both.
    #[must_use]
    pub fn difference(&self, scenario: &str) -> Option<String> {
        let (mut expected, mut found) = (scenario.lines(), self.text.lines());
        for number in 1.. {
            match (expected.next(), found.next()) {
                (None, None) => break,
                (one, other) if one == other => {}
                (one, other) => {
                    let shown = |line: Option<&str>| line.unwrap_or("the end").to_owned();
                    return Some(format!(
                        "line {number}:\n  expected {}\n  found    {}",
                        shown(one),
                        shown(other)
                    ));
                }
            }
        }
        None
    }
}

fn planner() -> Box<dyn Planner> {
    Box::new(SchedulerPlanner)
}
