//! Which side wins if both sides of a split fence each other. Times are milliseconds.

use std::ops::RangeInclusive;

use super::devices::Devices;
use super::outlook;

/// The head start that wins.
pub const HEAD_START: u64 = 2_000;

/// The cluster option that decides the race of two nodes.
pub const TIE_BREAKER: &str = "fencing-tie-breaker";

/// Its head start without `priority-fencing-delay`: enough for a usual BMC or power switch to act.
pub const DEFAULT_HEAD_START: u64 = 5_000;

/// How long the tie-breaker lets a node wait before it fences its peer (rule 4.54.4). `configured`: `priority-fencing-delay`.
#[must_use]
pub fn tie_breaker_delay(configured: u64, is_favoured: bool, has_lost_link: bool) -> u64 {
    let head_start = if configured == 0 { DEFAULT_HEAD_START } else { configured.max(HEAD_START) };
    head_start * (u64::from(!is_favoured) + 2 * u64::from(has_lost_link))
}

/// How a race ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Race {
    FirstWins,
    SecondWins,
    /// A random delay usually picks a winner.
    Random,
    /// Both may go down.
    Tie,
}

impl Race {
    /// By the earliest and the latest moment at which each side's device acts.
    #[must_use]
    pub fn of(first: &RangeInclusive<u64>, second: &RangeInclusive<u64>) -> Race {
        if first.end() + HEAD_START <= *second.start() {
            Race::FirstWins
        } else if second.end() + HEAD_START <= *first.start() {
            Race::SecondWins
        } else if [first, second].iter().any(|it| it.start() + HEAD_START <= *it.end()) {
            Race::Random
        } else {
            Race::Tie
        }
    }
}

impl Devices {
    /// The race of two nodes, with the device that fences the first. `None` if one of them has no device.
    #[must_use]
    pub fn race(&self, nodes: &[String; 2]) -> Option<(Race, &super::device::Device)> {
        let [first, second] = nodes.each_ref().map(|target| {
            let ways = outlook::of_node(self, target, nodes, false).ways;
            let level = Vec::from_iter(ways.first()?.devices.iter().filter_map(|id| self.get(id)));
            // the devices of a level act in turn, and the host is down after the last
            let (shortest, longest) = level.iter().fold((0, 0), |sum, device| {
                let (shortest, longest) = device.delays(target);
                (sum.0 + shortest + device.agent_delay(), sum.1 + longest + device.agent_delay())
            });
            Some((*level.first()?, shortest..=longest))
        });
        let ((device, against_first), (_, against_second)) = first.zip(second)?;
        Some((Race::of(&against_second, &against_first), device))
    }
}
