//! Runs seeds one after the other, optimised.
//!
//! `seeds FIRST COUNT SECONDS` ends with the number or the time, whichever comes first. Every few seconds, and at the end, a
//! line says how far it is: the next seed, and since the line before the simulated seconds and the faults that changed
//! something. A seed that breaks something ends it with a code of 1, after the fewest faults that do and what was broken.
//!
//! | words | what is done |
//! | --- | --- |
//! | `planted` | plays each planted fault with the seed that is known to find it, and without the fault |
//! | `mended` | plays the seeds that have broken something once |
//! | `speed` | measures how fast simulated time passes |
//! | `scan FIRST COUNT [STEP]` | lists all seeds that break something; with a step of 4, those of one edition |
//! | `show SEED` | tells the story of one, without shrinking it |
//! | `wide`, `stories`, `play` | generated scenarios: see [`wide::USAGE`] |

#![allow(
    clippy::disallowed_macros,
    clippy::disallowed_methods,
    reason = "it stops by the clock; each run follows from its seed alone"
)]

mod mended;
mod wide;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::time::{Duration, Instant};

use cluster::{Planner, SchedulerPlanner};
use simulator::World;
use simulator::faults::{Edition, Plan, run, verdict};
use simulator::sabotage::{Sabotage, WITHIN};

/// A third of the time would go into getting and giving back memory.
#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Between two lines.
const PAUSE: Duration = Duration::from_secs(5);

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let numbers: Vec<u64> = words.iter().filter_map(|word| word.parse().ok()).collect();
    match (&words[..], &numbers[..]) {
        (["speed"], _) => measure(),
        _ if !cfg!(debug_assertions) => {
            eprintln!("seeds: this build has no assertions: build it with --profile tested");
            ExitCode::from(2)
        }
        (["planted", names @ ..], _) => play_planted(names),
        (["wide" | "inspect" | "routine" | "bugs" | "stories" | "play", ..], _) => wide::main(&words),
        (["mended"], _) => play_mended(),
        (["scan", ..], [first, count]) => scan(*first, *count, 1),
        (["scan", ..], [first, count, step]) => scan(*first, *count, *step),
        (["show", _], [seed]) => show(*seed),
        (_, [first, count, seconds]) => run_seeds(*first, *count, Duration::from_secs(*seconds)),
        _ => {
            eprintln!(
                "usage: seeds FIRST COUNT SECONDS | seeds planted [NAME...] | seeds mended | seeds speed | seeds scan FIRST COUNT [STEP] | seeds show SEED\n{}",
                wide::USAGE
            );
            ExitCode::from(2)
        }
    }
}

/// What was played since the last line.
struct Tally {
    told: Instant,
    seconds: u64,
    faults: usize,
}

impl Tally {
    fn new() -> Tally {
        Tally { told: Instant::now(), seconds: 0, faults: 0 }
    }

    /// Counts a run that has ended well; `next`: the seed after it.
    fn add(&mut self, world: &World, next: u64) {
        self.seconds += world.time / 1000;
        self.faults += world.faults;
        if self.told.elapsed() >= PAUSE {
            self.tell(next);
        }
    }

    fn tell(&mut self, next: u64) {
        println!("next {next} {} {}", self.seconds, self.faults);
        *self = Tally::new();
    }
}

fn run_seeds(first: u64, count: u64, time: Duration) -> ExitCode {
    let (end, mut tally) = (Instant::now() + time, Tally::new());
    let mut seed = first;
    while seed - first < count && Instant::now() < end {
        let plan = Plan::draw(seed);
        match outcome(seed, &plan) {
            Ok(world) => tally.add(&world, seed + 1),
            Err(problem) => {
                tally.tell(seed);
                tell(seed, &plan, &problem);
                return ExitCode::FAILURE;
            }
        }
        seed += 1;
    }
    tally.tell(seed);
    ExitCode::SUCCESS
}

/// Goes on after seeds that break something, with a line for each.
fn scan(first: u64, count: u64, step: u64) -> ExitCode {
    let (mut tally, mut code) = (Tally::new(), ExitCode::SUCCESS);
    for seed in (0..count).map(|number| first + number * step) {
        match outcome(seed, &Plan::draw(seed)) {
            Ok(world) => tally.add(&world, seed + step),
            Err(problem) => {
                println!("{seed}: {}", problem.replace('\n', " "));
                code = ExitCode::FAILURE;
            }
        }
    }
    tally.tell(first + count * step);
    code
}

/// The timeline of a seed that breaks something, with all its faults.
fn show(seed: u64) -> ExitCode {
    let problem = run(seed, &Plan::draw(seed), planner).err();
    println!("{}", problem.as_deref().unwrap_or("it ends well"));
    ExitCode::from(u8::from(problem.is_some()))
}

fn outcome(seed: u64, plan: &Plan) -> Result<World, String> {
    let outcome = catch_unwind(AssertUnwindSafe(|| verdict(seed, plan, planner)));
    outcome.unwrap_or_else(|_| Err("a panic".to_owned()))
}

/// What was broken, by as few faults as possible.
fn tell(seed: u64, plan: &Plan, problem: &str) {
    println!("seed {seed}: {problem}");
    // the same problem, on whichever node
    let kind = |text: &str| text.replace(|one: char| one.is_ascii_digit(), "");
    let fewest = plan.shrink(|fewer| outcome(seed, fewer).is_err_and(|other| kind(&other) == kind(problem)));
    println!("with {} of {} faults:", fewest.steps.len(), plan.steps.len());
    fewest.steps.iter().for_each(|step| println!("    {step}"));
    println!("{}", run(seed, &fewest, planner).err().unwrap_or_default());
}

/// Each planted fault must break an invariant with a seed that ends well without it: its known one, or else another.
fn play_planted(names: &[&str]) -> ExitCode {
    let is_meant = |planted: &&Sabotage| names.is_empty() || names.contains(&&*format!("{planted:?}"));
    let meant: Vec<Sabotage> = Sabotage::ALL.iter().filter(is_meant).copied().collect();
    let mut found = 0;
    for planted in &meant {
        let breaks = |(edition, seed)| {
            let plan = Plan::of_listed_seed(edition, seed);
            let problem = verdict(seed, &plan.clone().planting(*planted), planner).err()?;
            verdict(seed, &plan, planner).is_ok().then_some((seed, problem))
        };
        let known = [Edition::Remotes, Edition::Hosts].map(|edition| (edition, planted.found_by()));
        match known.into_iter().chain((1..=WITHIN).map(|seed| (Edition::Remotes, seed))).find_map(breaks) {
            Some((seed, _)) if seed == planted.found_by() => found += 1,
            Some((seed, problem)) => {
                found += 1;
                println!("{planted:?} = {seed} now: {}", problem.lines().next().unwrap_or_default());
            }
            None => println!("{planted:?} is not found within {WITHIN} seeds"),
        }
    }
    println!("planted faults that are found: {found} of {}", meant.len());
    ExitCode::from(u8::from(found < meant.len()))
}

fn play_mended() -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    for (kind, edition, seeds) in mended::MENDED {
        for seed in *seeds {
            if let Err(problem) = run(*seed, &Plan::of_listed_seed(*edition, *seed), planner) {
                println!("once {kind}; now {problem}");
                code = ExitCode::FAILURE;
            }
        }
    }
    code
}

/// Simulated hours of a large cluster for each hour that it takes.
fn measure() -> ExitCode {
    let (begun, mut simulated, mut faults) = (Instant::now(), 0, 0);
    for seed in 1..=3 {
        match verdict(seed, &Plan::large(seed), planner) {
            Ok(world) => (simulated, faults) = (simulated + world.time, faults + world.faults),
            Err(problem) => {
                println!("seed {seed}: {problem}");
                return ExitCode::FAILURE;
            }
        }
    }
    let (hours, rate) = (simulated / 3_600_000, u128::from(simulated) / begun.elapsed().as_millis().max(1));
    println!(
        "5 nodes, 50 resources, {hours} hours, {faults} faults: {rate} simulated hours in an hour of one core"
    );
    ExitCode::SUCCESS
}

fn planner() -> Box<dyn Planner> {
    Box::new(SchedulerPlanner)
}
