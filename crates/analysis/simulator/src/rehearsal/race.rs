//! Network failures. If both sides may fence, each of them wins once, and the delays decide which results are possible.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use cib::options::NoQuorumPolicy;
use cluster::fencing::method::Method;
use cluster::fencing::race::Race;
use view::why::{Manager, Remedy};

use super::{Failure, Outcome, Rehearsal};

/// The cluster after a failure, and the verdict.
type End = (Rehearsal, Outcome);

impl Rehearsal {
    pub(super) fn partition(&self, failure: &Failure) -> End {
        let Failure::Cut(host) = failure else { return self.race(failure) };
        let mut end = self.variant(failure, |_| {});
        let mut methods = self.world.wiring.devices.values().map(|it| it.method());
        if self.may_both_fence() && methods.any(|it| matches!(it, Method::Disk | Method::Storage)) {
            let mut with_disks = self.clone();
            with_disks.world.wiring.has_storage_fabric = true;
            if with_disks.race(failure).1.verdict > end.1.verdict {
                end.1.doubt(format!(
                    "if {host} still reaches the shared disk (Fibre Channel, not iSCSI), it can fence the healthy node"
                ));
            }
        }
        end
    }

    fn may_both_fence(&self) -> bool {
        let options = &self.base.options;
        options.fencing_enabled
            && (self.world.bus.two_node || options.no_quorum_policy == NoQuorumPolicy::Ignore)
    }

    fn variant(&self, failure: &Failure, prepare: impl FnOnce(&mut Rehearsal)) -> End {
        let mut cluster = self.clone();
        cluster.world.wiring.shots.clear();
        prepare(&mut cluster);
        let outcome = cluster.play(failure);
        cluster.world.wiring.muted.clear();
        (cluster, outcome)
    }

    fn race(&self, failure: &Failure) -> End {
        if !self.may_both_fence() {
            return self.variant(failure, |_| {});
        }
        let lone = self.world.id(failure.name());
        let [one, other] = [true, false].map(|is_lone_muted| {
            let muted = self.world.hosts.keys().copied().filter(|id| (*id == lone) == is_lone_muted);
            self.variant(failure, |it| it.world.wiring.muted = muted.collect())
        });
        match one.0.first_shot().zip(other.0.first_shot()).map(|(first, second)| Race::of(&first, &second)) {
            Some(Race::FirstWins) => one,
            Some(Race::SecondWins) => other,
            Some(race) => open_race(one, other, race == Race::Random),
            None => self.variant(failure, |_| {}),
        }
    }

    /// The earliest and the latest moment of the first fencing. The simulation has used the longest delay.
    fn first_shot(&self) -> Option<RangeInclusive<u64>> {
        let wiring = &self.world.wiring;
        let first = wiring.shots.iter().find(|it| self.world.id(&it.target) != it.by)?;
        // the devices of a level act in turn, and the host is down after the last
        let mut used = BTreeSet::new();
        let same = wiring.shots.iter().filter(|it| it.by == first.by && it.target == first.target);
        let (at, spread) = same.take_while(|it| used.insert(&it.device)).fold((0, 0), |(_, spread), shot| {
            let (shortest, longest) = wiring.devices[&shot.device].delays(&shot.target);
            (shot.at, spread + longest - shortest)
        });
        Some(at.saturating_sub(spread)..=at)
    }
}

/// The worse of two possible ends.
fn open_race(one: End, other: End, is_random: bool) -> End {
    let differ = one.1.verdict != other.1.verdict;
    let (cluster, mut outcome) = std::cmp::max_by_key(one, other, |(_, outcome)| outcome.severity());
    let hint = format!(
        "for two nodes, run '{}' (docs/install/two-nodes.md)",
        Remedy::TieBreaker.command(Manager::Systole)
    );
    if !is_random {
        outcome.doubt(format!("both sides fence at the same moment, and both may go down; {hint}"));
    }
    if differ {
        outcome.make_unknown(format!("it depends on which side wins the fence race; {hint}"));
    } else if is_random {
        outcome.note = Some(
            "a random delay picks the winner, and can end in a tie; this is the worse winner".to_owned(),
        );
    }
    (cluster, outcome)
}
