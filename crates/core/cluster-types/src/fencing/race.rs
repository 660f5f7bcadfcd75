//! Which side wins if both sides of a split fence each other. Times are milliseconds.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};

use super::device::Device;
use super::devices::Devices;
use super::outlook;

/// The head start that wins.
pub const HEAD_START: u64 = 2_000;

/// The cluster option that decides the race of two nodes.
pub const TIE_BREAKER: &str = "fencing-tie-breaker";

/// Its head start without `priority-fencing-delay`: enough for a usual BMC or power switch to act.
pub const DEFAULT_HEAD_START: u64 = 5_000;

/// A device that takes longer to report a host's power was probably unreachable when it was asked.
pub const SLOW_ANSWER: u64 = 3_000;

/// What both nodes wait at least after such an outage, so that their own link can return too.
const WAIT_AFTER_OUTAGE: u64 = 10_000;

/// The head start after such an outage. Agents retry at their own pace, and get their answers up to 20 s apart.
const HEAD_START_AFTER_OUTAGE: u64 = 30_000;

/// A node's place in the race of two nodes with the tie-breaker (rules 4.54.4, 4.54.5).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Standing {
    head_start: u64,
    /// How many head starts the node gives away. The two nodes never have the same number.
    handicap: u64,
    /// The devices wait for the usual head start by themselves.
    is_in_devices: bool,
}

impl Standing {
    /// `configured`: `priority-fencing-delay`.
    #[must_use]
    pub fn new(configured: u64, is_favoured: bool, has_lost_link: bool) -> Standing {
        let head_start = if configured == 0 { DEFAULT_HEAD_START } else { configured.max(HEAD_START) };
        let handicap = u64::from(!is_favoured) + 2 * u64::from(has_lost_link);
        Standing { head_start, handicap, is_in_devices: false }
    }

    /// How long the node waits before it fences its peer.
    #[must_use]
    pub fn delay(self) -> u64 {
        if self.is_in_devices { 0 } else { self.head_start * self.handicap }
    }

    /// The same if the fence device was unreachable. The common part is an even number of head starts, so that the delays also
    /// differ if only one of the nodes has noticed the outage.
    #[must_use]
    pub fn delay_after_outage(self) -> u64 {
        let common = WAIT_AFTER_OUTAGE.next_multiple_of(2 * self.head_start);
        common + HEAD_START_AFTER_OUTAGE.next_multiple_of(self.head_start) * self.handicap
    }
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
    pub fn race(&self, nodes: &[String; 2]) -> Option<(Race, &Device)> {
        let [(device, against_first), (_, against_second)] = self.first_levels(nodes)?;
        Some((Race::of(&against_second, &against_first), device))
    }

    /// The standing of the first node, if the devices' own delays decide the race.
    #[must_use]
    pub fn standing(&self, nodes: &[String; 2]) -> Option<Standing> {
        let [(_, against_first), (_, against_second)] = self.first_levels(nodes)?;
        let handicap = match Race::of(&against_second, &against_first) {
            Race::FirstWins => 0,
            Race::SecondWins => 1,
            Race::Random | Race::Tie => return None,
        };
        let head_start = *against_first.end().max(against_second.end());
        Some(Standing { head_start, handicap, is_in_devices: true })
    }

    /// For each node, the first device that fences it, and the delays of that level.
    fn first_levels(&self, nodes: &[String; 2]) -> Option<[(&Device, RangeInclusive<u64>); 2]> {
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
        Some([first?, second?])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_delays_differ_by_a_head_start_whichever_node_has_noticed_an_outage() {
        let delays = |configured, is_favoured| {
            let standings =
                [false, true].map(|has_lost_link| Standing::new(configured, is_favoured, has_lost_link));
            standings.into_iter().flat_map(|it| [it.delay(), it.delay_after_outage()])
        };
        for configured in [0, 2_000, 3_000, 5_000, 10_000, 15_000, 30_000, 45_000] {
            for (one, other) in
                delays(configured, true).flat_map(|one| delays(configured, false).map(move |it| (one, it)))
            {
                assert!(one.abs_diff(other) >= configured.max(HEAD_START), "{configured}: {one} and {other}");
            }
        }
    }

    #[test]
    fn after_an_outage_both_wait_ten_seconds_and_the_head_start_is_thirty() {
        let delay =
            |is_favoured, has_lost_link| Standing::new(0, is_favoured, has_lost_link).delay_after_outage();
        assert_eq!([delay(true, false), delay(false, false), delay(true, true)], [10_000, 40_000, 70_000]);
    }
}
