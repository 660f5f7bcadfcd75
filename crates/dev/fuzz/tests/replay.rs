//! Every kept input, and a short run of new ones; a longer run is `cargo xtask fuzz TARGET`.

use fuzz::run::{Bounds, Length, feed_once, run, run_nets, save};
use fuzz::{Target, corpus, large};
use test_data::scheduler::Input;

/// Mutated inputs for each target and each of two seeds, in the soak.
const INPUTS: usize = 125;

#[test]
fn kept_inputs_are_survived() {
    let kept = corpus::kept();
    assert!(!kept.is_empty());
    for (file, input) in kept {
        for target in Target::ALL {
            if let Err(error) = feed_once(target, &input) {
                panic!("{} makes {} panic: {error}", file.display(), target.name());
            }
        }
    }
}

test_data::test_scheduler_inputs!(mutated_inputs_are_survived);

fn mutated_inputs_are_survived(inputs: &[Input]) {
    let feed = |seed: u64| {
        for target in Target::ALL {
            let mut found = Vec::new();
            let mut note = |input: &[u8]| found.push(save(target, input, "panic"));
            run(
                target,
                corpus::kept_and(inputs),
                seed,
                Length::Inputs(test_data::sample::size(15, INPUTS)),
                Bounds::default(),
                &mut note,
            );
            assert!(found.is_empty(), "{} panics: {found:?}", target.name());
        }
    };
    std::thread::scope(|scope| {
        scope.spawn(|| feed(1));
        feed(2);
    });
}

#[test]
fn nets_of_constraints_are_survived() {
    let mut found = Vec::new();
    let mut note = |input: &[u8]| found.push(save(Target::Plan, input, "panic"));
    run_nets(1, 40, Bounds::default(), &mut note);
    assert!(found.is_empty(), "plans panic: {found:?}");
}

/// Small enough for a test; `cargo xtask fuzz TARGET --large 100` feeds what is really large.
const LARGE: usize = 100_000;

#[test]
fn large_documents_are_survived() {
    for target in Target::ALL {
        for (name, input) in large::inputs(LARGE) {
            if let Err(error) = feed_once(target, input.as_bytes()) {
                panic!("{name} makes {} panic: {error}", target.name());
            }
        }
    }
}
