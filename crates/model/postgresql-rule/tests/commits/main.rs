//! Tries the rule in every order of events of a small cluster.
//!
//! The cluster manager promises one thing: a promotion begins only when no other primary or promotion is alive. It may choose any
//! member at any time, and its list of members may be wrong. Any subset of the members may answer. A promotion may crash after
//! each step. Every WAL record counts as a commit, and is acknowledged at the earliest moment.
//! Not modelled: time, WAL retention, promotions by hand, and PostgreSQL's own faults.

#![allow(clippy::unwrap_used)]

mod cluster;

use std::collections::{BTreeSet, VecDeque};

use cluster::{Cluster, State, World};
use postgresql_rule::{Rule, Safeguard};

const fn world(members: usize, promotions: u8, writes: u8, disks: u8) -> World {
    World { members, promotions, writes, disks, is_new: false }
}

const TWO: World = world(2, 3, 1, 1);
const THREE: World = world(3, 2, 1, 0);
const THREE_LONG: World = world(3, 4, 1, 0);
const THREE_DISK: World = world(3, 2, 2, 1);
const NEW_TWO: World = World { is_new: true, ..world(2, 3, 1, 0) };
const NEW_THREE: World = World { is_new: true, ..world(3, 2, 1, 0) };

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fault {
    /// A primary lacks an acknowledged commit.
    Lost,
    /// No copy has it, although at most one disk was lost, and none of a pair.
    Destroyed,
    /// All members answer, no disk was lost, and nobody may be promoted.
    Stuck,
    /// Two timelines have one number.
    Twins,
}

fn has(fault: Fault, cluster: &Cluster, state: &State) -> bool {
    let is_whole = state.disks == cluster.world.disks;
    match fault {
        Fault::Lost => state.primary.is_some_and(|it| !state.nodes[it].log.starts_with(state.acknowledged)),
        Fault::Destroyed => (is_whole || cluster.world.members > 2) && !cluster.holds_commits(state),
        Fault::Stuck => is_whole && cluster.is_stuck(state),
        Fault::Twins => cluster.has_twins(state),
    }
}

/// The number of states, or the first fault with its state.
fn explore(world: World, rule: Rule, faults: &[Fault]) -> Result<usize, (Fault, Box<State>)> {
    let cluster = Cluster::new(world, rule);
    let (mut seen, mut queue) = (BTreeSet::new(), VecDeque::from([cluster.first()]));
    while let Some(state) = queue.pop_front() {
        for next in cluster.successors(&state) {
            if seen.insert(next.key()) {
                if let Some(fault) = faults.iter().find(|it| has(**it, &cluster, &next)) {
                    return Err((*fault, Box::new(next)));
                }
                queue.push_back(next);
            }
        }
    }
    Ok(seen.len())
}

fn holds(worlds: &[World]) {
    for world in worlds {
        let outcome =
            explore(*world, Rule::COMPLETE, &[Fault::Lost, Fault::Destroyed, Fault::Stuck, Fault::Twins]);
        assert!(outcome.as_ref().is_ok_and(|states| *states > 200), "{world:?}: {outcome:#?}");
    }
}

#[test]
fn no_commit_is_lost() {
    holds(&[TWO, THREE, world(3, 1, 1, 1), world(4, 1, 1, 0), world(5, 1, 1, 0), NEW_TWO, NEW_THREE]);
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn no_commit_is_lost_in_longer_histories() {
    holds(&[
        THREE_LONG,
        THREE_DISK,
        world(4, 2, 1, 0),
        world(5, 2, 1, 0),
        World { is_new: true, ..world(4, 2, 1, 0) },
    ]);
}

#[test]
fn every_safeguard_is_needed() {
    use Safeguard::*;
    for (safeguard, world, fault) in [
        (Majority, THREE, Fault::Lost),
        (CatchUp, THREE, Fault::Lost),
        (TimelineFirst, world(3, 2, 2, 0), Fault::Lost),
        (Promise, THREE_LONG, Fault::Lost),
        (Settled, THREE, Fault::Lost),
        (Usable, THREE_DISK, Fault::Lost),
        (Named, THREE, Fault::Lost),
        (SyncFirst, THREE, Fault::Lost),
        (MembersInWal, THREE, Fault::Lost),
        (FounderOnly, NEW_THREE, Fault::Lost),
        (SyncBeforeMembers, NEW_THREE, Fault::Lost),
        (CopyFromPrimary, THREE_DISK, Fault::Lost),
        (StoppedForCopy, THREE_DISK, Fault::Lost),
        (CopyBeside, world(3, 1, 1, 1), Fault::Destroyed),
        (SpareToRewind, THREE_LONG, Fault::Stuck),
        (HeirVolatile, TWO, Fault::Lost),
        (HeirRevoked, TWO, Fault::Lost),
        (HeirCaughtUp, TWO, Fault::Lost),
        (OneMark, TWO, Fault::Lost),
        (VoteClearsMarks, TWO, Fault::Lost),
    ] {
        let outcome = explore(world, Rule::without(safeguard), &[fault]);
        assert!(outcome.is_err(), "without {safeguard:?}, no commit is {fault:?} in {outcome:?} states");
    }
}
