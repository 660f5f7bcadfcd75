//! Explores a world: all of its states, or random runs where there are too many.

use std::collections::VecDeque;
use std::hash::{DefaultHasher, Hash, Hasher};

use random::Random;
use rustc_hash::FxHashSet;

use crate::gates::Kind;
use crate::setup::Setup;
use crate::world::{State, Step, World};

/// A search needs less than 2 GB up to here.
const MAX_STATES: usize = 20_000_000;

#[derive(Debug, PartialEq)]
pub enum Problem {
    DoubleStart,
    Stuck,
    TooManyStates,
}

/// A count, or the problem with the steps that lead to it.
pub type Finding = Result<usize, (Problem, Vec<Step>)>;

/// The standard hasher with a single write, which is much faster than one for each field.
#[derive(Default)]
struct BufferedHasher(Vec<u8>);

impl BufferedHasher {
    fn fingerprint(&mut self, state: &State) -> u64 {
        self.0.clear();
        state.hash(self);
        self.finish()
    }
}

impl Hasher for BufferedHasher {
    #[inline]
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
    }

    fn finish(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        hasher.write(&self.0);
        hasher.finish()
    }
}

/// Breadth first, so the path to a problem is a shortest one. Returns the number of states, which are remembered by 64-bit
/// fingerprints.
pub fn exhaustive(setup: Setup) -> Finding {
    within_steps(setup, usize::MAX)
}

/// The same for the states that so many steps can reach.
pub fn within_steps(setup: Setup, most: usize) -> Finding {
    let mut world = World::new(setup);
    let (steps, mut hasher) = (world.steps(), BufferedHasher::default());
    let (mut queue, mut seen) = (VecDeque::from([(State::default(), 0, 0)]), FxHashSet::default());
    let mut came_by = vec![(0, steps[0])];
    while let Some((state, at, depth)) = queue.pop_front() {
        let problems = [
            (!world.is_safe(&state), Problem::DoubleStart),
            (!world.recovers(&state), Problem::Stuck),
            (seen.len() > MAX_STATES, Problem::TooManyStates),
        ];
        if let Some((_, problem)) = problems.into_iter().find(|(holds, _)| *holds) {
            let back = std::iter::successors(Some(came_by[at]), |(at, _)| (*at > 0).then(|| came_by[*at]));
            let back: Vec<Step> = back.map(|(_, step)| step).collect();
            return Err((problem, back.into_iter().rev().collect()));
        }
        // only to save time: members can stop hearing their old round in steps of their own
        let is_needed =
            |step: &&Step| !matches!(step, Step::Round { members, .. } if members & state.hearing() != 0);
        for step in steps.iter().filter(|_| depth < most).filter(is_needed) {
            let is_new = |next: &State| *next != state && seen.insert(hasher.fingerprint(next));
            if let Some(next) = world.next(&state, *step).filter(is_new) {
                queue.push_back((next, came_by.len(), depth + 1));
                came_by.push((at, *step));
            }
        }
    }
    Ok(seen.len())
}

/// Each run has its own rates of faults. Returns how many admitted starts, promotions and migrations took effect.
pub fn random_runs(setup: Setup, runs: u64) -> Finding {
    let mut effective = 0;
    for seed in 0..runs {
        let (mut world, mut random) = (World::new(setup), Random::new(seed));
        let mut groups = vec![Vec::new(); 11];
        world.steps().into_iter().for_each(|step| groups[group(step)].push(step));
        let rare = [3, 2, 2, 3, 20, 6].map(|bound| random.below(bound));
        let weights = rare.into_iter().chain([30, 30, 40, 150, 120]);
        let urn: Vec<usize> =
            weights.enumerate().flat_map(|(group, weight)| vec![group; weight]).chain([0]).collect();
        let (mut state, mut path) = (State::default(), Vec::new());
        for _ in 0..10_000 {
            let steps = &groups[urn[random.below(urn.len())]];
            let step = steps[random.below(steps.len())];
            let Some(next) = world.next(&state, step).filter(|next| *next != state) else { continue };
            effective += usize::from(matches!(step, Step::Agent { works: true, .. }));
            state = next;
            path.push(step);
            if !world.is_safe(&state) {
                return Err((Problem::DoubleStart, shortened(&mut world, path)));
            }
        }
        if !world.recovers(&state) {
            return Err((Problem::Stuck, path));
        }
    }
    Ok(effective)
}

/// Leaves out the steps that a double start does not need.
fn shortened(world: &mut World, mut path: Vec<Step>) -> Vec<Step> {
    let mut is_unsafe = |steps: &[Step]| {
        let end =
            steps.iter().fold(State::default(), |state, step| world.next(&state, *step).unwrap_or(state));
        !world.is_safe(&end)
    };
    for length in [256, 64, 16, 4, 3, 2, 1, 3, 1] {
        for at in (0..path.len()).rev() {
            let shorter = [&path[..at.min(path.len())], &path[(at + length).min(path.len())..]].concat();
            if is_unsafe(&shorter) {
                path = shorter;
            }
        }
    }
    path
}

fn group(step: Step) -> usize {
    match step {
        Step::Round { members, complete, .. } => usize::from(members != complete),
        Step::PowerCycle(_) | Step::DaemonRestarts(_) | Step::Leaves(_) => 2,
        Step::StopsHearing(_) => 3,
        Step::Order(job) if matches!(job.kind, Kind::Fence | Kind::Confirm) => 4,
        Step::MaintenanceEnds(_) | Step::Ends { .. } | Step::Agent { works: false, .. } => 5,
        Step::Agent { .. } => 6,
        Step::Order(job) if job.kind.is_gated() => 7,
        Step::Order(_) => 8,
        Step::Confirms(_) | Step::Acknowledges { .. } | Step::Speaks(_) | Step::Unfences(_) => 9,
        Step::Fails(_) | Step::Happens(_) | Step::Reported(_) => 10,
    }
}
