//! A model check of the production gate: no limit is ever exceeded, and a start is always possible again.

mod gates;
mod search;
mod setup;
mod world;

use gates::{Job, Kind};
use search::{Problem, exhaustive, random_runs, within_steps};
use setup::{Broken, SERVICE, Setup};
use world::{State, Step, World};

const TWO: Setup = Setup::TWO_NODES;
const MIGRATING: Setup = Setup { migrate: true, ..TWO };

/// Clusters with too many states to visit them all.
const REMOTE: Setup = Setup { remotes: 1, pending: 3, ..TWO };
const THREE: Setup = Setup { nodes: 3, pending: 3, ..TWO };
const CONFIRMED: Setup = Setup { confirmations: true, lasting: true, numbers: true, ..THREE };
const LARGE: [Setup; 31] = [
    Setup { failures: true, restarts: true, numbers: true, all_results: true, ..THREE },
    Setup { failures: true, migrate: true, remotes: 1, ..THREE },
    Setup { failures: true, migrate: true, pending: 3, ..TWO },
    Setup { failures: true, roles: true, all_results: true, ..THREE },
    CONFIRMED,
    Setup { nodes: 5, ..CONFIRMED },
    Setup { restarts: true, migrate: true, boots: true, ..CONFIRMED },
    Setup { numbers: true, restarts: true, migrate: true, pending: 3, ..TWO },
    Setup { numbers: true, storage: true, restarts: true, all_results: true, pending: 3, ..TWO },
    Setup { numbers: true, ..THREE },
    Setup { numbers: true, storage: true, ..THREE },
    Setup { restarts: true, migrate: true, all_results: true, ..REMOTE },
    Setup { numbers: true, migrate: true, confirmations: true, boots: true, remotes: 1, ..THREE },
    Setup { numbers: true, restarts: true, quorum_node: true, ..THREE },
    Setup { numbers: true, restarts: true, limit: 2, nodes: 4, ..THREE },
    Setup { numbers: true, nodes: 5, ..THREE },
    REMOTE,
    THREE,
    Setup { migrate: true, all_results: true, ..REMOTE },
    Setup { guest: true, migrate: true, ..REMOTE },
    Setup { remotes: 1, migrate: true, ..THREE },
    Setup { roles: true, all_results: true, ..THREE },
    Setup { limit: 2, migrate: true, all_results: true, ..THREE },
    Setup { nodes: 5, ..THREE },
    Setup { boots: true, migrate: true, all_results: true, ..THREE },
    Setup { boots: true, all_results: true, ..THREE },
    Setup { confirmations: true, migrate: true, remotes: 1, ..THREE },
    Setup { restarts: true, migrate: true, ..THREE },
    Setup { restarts: true, quorum_node: true, remotes: 1, ..THREE },
    Setup { restarts: true, limit: 2, ..THREE },
    Setup {
        restarts: true,
        quorum_node: true,
        boots: true,
        confirmations: true,
        migrate: true,
        nodes: 4,
        ..THREE
    },
];

fn holds_in_all_states(setup: Setup) {
    let states = exhaustive(setup).unwrap_or_else(|found| panic!("{setup:?}: {found:?}"));
    assert!(states > 10_000, "{setup:?} has only {states} states");
}

#[test]
#[allow(clippy::disallowed_methods, reason = "a longer search is asked for by hand")]
fn larger_clusters_in_random_runs() {
    let runs = std::env::var("RUNS").map_or(20, |text| text.parse().expect("RUNS is a number"));
    for setup in test_data::sample::every(5, LARGE) {
        let starts = random_runs(setup, runs).unwrap_or_else(|found| panic!("{setup:?}: {found:?}"));
        assert!(starts as u64 > runs, "{setup:?} admitted only {starts} operations");
    }
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn two_nodes_in_all_states() {
    holds_in_all_states(TWO);
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn two_nodes_with_migration_in_all_states() {
    holds_in_all_states(MIGRATING);
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn two_nodes_with_restarts_and_reboots_in_all_states() {
    holds_in_all_states(Setup { restarts: true, ..TWO });
    holds_in_all_states(Setup { boots: true, ..TWO });
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn two_nodes_with_remembered_ends_in_all_states() {
    holds_in_all_states(Setup { numbers: true, ..TWO });
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn two_nodes_with_failed_probes_and_fencings_in_all_runs_of_16_steps() {
    let states =
        within_steps(Setup { failures: true, ..TWO }, 16).unwrap_or_else(|found| panic!("{found:?}"));
    assert!(states > 10_000, "only {states} states");
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn two_nodes_with_confirmations_in_all_states() {
    holds_in_all_states(Setup { confirmations: true, lasting: true, ..TWO });
}

/// It has more states than a search can hold. Without a part of K11, two copies take up to 20 steps.
#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn two_nodes_with_storage_fencing_in_all_runs_of_20_steps() {
    let states = within_steps(Setup { storage: true, ..TWO }, 20).unwrap_or_else(|found| panic!("{found:?}"));
    assert!(states > 10_000, "only {states} states");
}

#[test]
#[ignore = "takes long: cargo xtask soak runs it"]
fn each_assumption_is_needed() {
    let found = [
        exhaustive(Setup { broken: Broken::ProbeOvertakes, ..TWO }),
        exhaustive(Setup { broken: Broken::FencingSparesDaemon, ..TWO }),
        exhaustive(Setup { broken: Broken::NoAcknowledgements, ..MIGRATING }),
        exhaustive(Setup { broken: Broken::MigratableNotListed, ..MIGRATING }),
        random_runs(Setup { broken: Broken::QuorumIgnored, ..THREE }, 3000),
        random_runs(
            Setup { broken: Broken::ConfirmedHostReturns, confirmations: true, migrate: true, ..THREE },
            3000,
        ),
        exhaustive(Setup { broken: Broken::RingChangeIgnored, restarts: true, ..TWO }),
        random_runs(Setup { broken: Broken::NumberIsNotStored, numbers: true, ..THREE }, 3000),
        exhaustive(Setup { broken: Broken::UnfencingIgnored, storage: true, ..TWO }),
        random_runs(Setup { broken: Broken::ProofIsInvented, failures: true, ..THREE }, 3000),
    ];
    let problems = found.map(|finding| finding.map_err(|(problem, _)| problem));
    assert!(problems.iter().all(|it| *it == Err(Problem::DoubleStart)), "{problems:?}");
}

/// Node 1 misses the order to leave. Node 0 starts the service on the remote host, restarts, and meets node 1 again.
#[test]
fn a_node_that_asked_to_leave_brings_no_proofs() {
    let order = |by, on, kind| Step::Order(Job { by, on, resource: SERVICE, kind });
    let probe = |by, on| vec![order(by, on, Kind::Probe), Step::Happens(0), Step::Reported(0)];
    let acknowledges = |member| Step::Acknowledges { member, asker: 0 };
    let start = |on| {
        vec![order(0, on, Kind::Start), acknowledges(0), Step::Agent { resource: SERVICE, on, works: true }]
    };
    let join =
        || vec![Step::Round { members: 3, complete: 3, bare: 0 }, Step::Confirms(0), Step::Confirms(1)];
    let before = [join(), probe(0, 0), probe(1, 1), probe(0, 2), vec![Step::Leaves(1)]].concat();
    let steps = [before, start(2), vec![Step::DaemonRestarts(0)], join(), start(0)].concat();
    for broken in [Broken::Nothing, Broken::LeaverStaysTrusted] {
        let mut world = World::new(Setup { broken, ..REMOTE });
        let end =
            steps.iter().fold(State::default(), |state, step| world.next(&state, *step).unwrap_or(state));
        assert_eq!(world.is_safe(&end), broken == Broken::Nothing);
    }
}
