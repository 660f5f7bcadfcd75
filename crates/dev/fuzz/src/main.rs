//! `fuzz TARGET`: see [`Arguments`].

use std::process::ExitCode;
use std::time::Duration;

use clap::Parser;
use fuzz::run::{Bounds, Length, feed_once, run, run_nets, save};
use fuzz::{Target, corpus, cpu, large, lines, memory, minimize, target};

#[global_allocator]
static ALLOCATOR: memory::Counting = memory::Counting;

/// Feeds mutated inputs to a parser or the scheduler, and saves those that fail in the temporary folder
#[derive(Parser)]
#[command(bin_name = "cargo xtask fuzz", args_override_self = true)]
#[command(after_help = "Exit status: 0 nothing found, 1 something, 2 usage.")]
struct Arguments {
    /// xml, cib, plan, crm, remote, report, check, unit or table; with --lines, pcs or crm
    target: String,
    /// Feed these files
    files: Vec<String>,
    #[arg(long, default_value_t = 60)]
    seconds: u64,
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// For plan: also report valid configurations whose plan had to be cut
    #[arg(long)]
    cuts: bool,
    /// Shrink files that make the target panic
    #[arg(long)]
    minimize: bool,
    /// For plan: feed this many clusters with dense constraints and extreme scores
    #[arg(long)]
    nets: Option<usize>,
    /// Feed this many single lines to the parsers of pcs or crm
    #[arg(long)]
    lines: Option<u64>,
    /// Feed documents of this size, in the shapes that are hardest to read
    #[arg(long, value_name = "MIB")]
    large: Option<usize>,
}

fn main() -> ExitCode {
    let arguments = Arguments::parse();
    if let Some((dialect, count)) = lines::Dialect::parse(&arguments.target).zip(arguments.lines) {
        return feed_lines(dialect, arguments.seed, count);
    }
    let Some(target) = Target::parse(&arguments.target) else {
        eprintln!("fuzz: no target '{}'; --help lists them", arguments.target);
        return ExitCode::from(2);
    };
    if let Some(count) = arguments.nets {
        return if search_nets(count, arguments.seed) { ExitCode::SUCCESS } else { ExitCode::FAILURE };
    }
    let clean = match (arguments.minimize, arguments.large, arguments.files.as_slice()) {
        (true, _, files) => files.iter().all(|file| smaller(target, file, arguments.cuts)),
        (false, Some(mib), _) => feed_large(target, mib << 20),
        (false, None, []) => search(target, &arguments),
        (false, None, files) => files.iter().filter(|file| !replay(target, file)).count() == 0,
    };
    if clean { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn search(target: Target, arguments: &Arguments) -> bool {
    let length = Length::Time(Duration::from_secs(arguments.seconds));
    let mut found = 0;
    let mut tell = |input: &[u8]| {
        found += 1;
        println!("panics: {}", save(target, input, "panic").display());
    };
    let report = run(target, corpus::parents(), arguments.seed, length, Bounds::default(), &mut tell);
    println!(
        "{}: {} inputs, {found} panicked; {} features, {} inputs kept; slowest {:.2} s of computing, most memory {} MiB",
        target.name(),
        report.inputs,
        report.features,
        report.kept,
        report.slowest.as_secs_f64(),
        report.most_memory >> 20
    );
    found == 0 && (!arguments.cuts || cuts(arguments))
}

fn feed_lines(dialect: lines::Dialect, seed: u64, count: u64) -> ExitCode {
    let stopwatch = cpu::Stopwatch::begin();
    let report = lines::run(dialect, seed, count);
    report.panics.iter().for_each(|line| println!("panics: {line}"));
    if !report.panics.is_empty() {
        return ExitCode::FAILURE;
    }
    let seconds = stopwatch.computed().as_secs_f64();
    println!("{count} lines, {} accepted, none panicked; {seconds:.0} s of computing", report.accepted);
    ExitCode::SUCCESS
}

fn search_nets(count: usize, seed: u64) -> bool {
    let mut found = 0;
    let mut tell = |input: &[u8]| {
        found += 1;
        println!("panics: {}", save(Target::Plan, input, "panic").display());
    };
    let bounds = Bounds { time: Duration::from_secs(10), ..Bounds::default() };
    let report = run_nets(seed, count, bounds, &mut tell);
    println!(
        "{} clusters, {found} panicked; slowest {:.2} s of computing, most memory {} MiB",
        report.inputs,
        report.slowest.as_secs_f64(),
        report.most_memory >> 20
    );
    found == 0
}

/// Looks for valid configurations whose plan was not sound at first; each cause is shown once.
fn cuts(arguments: &Arguments) -> bool {
    let parents = corpus::parents();
    let begun = std::time::Instant::now();
    let mut number = 0;
    let mut found = 0;
    while begun.elapsed().as_secs() < arguments.seconds {
        let mut random = random::Random::new(arguments.seed.wrapping_mul(77_777).wrapping_add(number));
        let input = fuzz::mutate::mutate(Target::Plan, &parents, &mut random);
        number += 1;
        for cut in target::cuts_of_valid(&input).into_iter().take(1) {
            found += 1;
            println!("{cut}\n    {}", save(Target::Plan, &input, "cut").display());
        }
    }
    println!("{number} inputs, {found} valid ones with a plan that had to be cut");
    found == 0
}

fn replay(target: Target, file: &str) -> bool {
    let Ok(input) = std::fs::read(file) else {
        eprintln!("{file} cannot be read");
        return false;
    };
    let survived = feed_and_tell(target, file, &input);
    if target == Target::Plan {
        target::work(&input).into_iter().for_each(|steps| println!("    {steps} steps for one plan"));
    }
    target::cuts_of_valid(&input).iter().for_each(|cut| println!("    {cut}"));
    survived
}

fn feed_large(target: Target, bytes: usize) -> bool {
    // all are fed, whatever the first ones do
    let failed = |(name, input): &(&str, String)| !feed_and_tell(target, name, input.as_bytes());
    large::inputs(bytes).filter(failed).count() == 0
}

/// Feeds one input and says what that took, memory beside the input's own; whether it was survived.
fn feed_and_tell(target: Target, name: &str, input: &[u8]) -> bool {
    let stopwatch = cpu::Stopwatch::begin();
    let before = memory::used();
    memory::forget_most();
    let result = feed_once(target, input);
    let verdict = result.as_ref().map_or_else(|error| format!("panics: {error}"), |()| "survived".to_owned());
    let most = memory::most().saturating_sub(before) >> 20;
    println!("{name}: {verdict} ({:.2} s of computing, {most} MiB)", stopwatch.computed().as_secs_f64());
    result.is_ok()
}

fn smaller(target: Target, file: &str, cuts: bool) -> bool {
    let Ok(input) = std::fs::read(file) else {
        eprintln!("{file} cannot be read");
        return false;
    };
    std::panic::set_hook(Box::new(|_| {}));
    let fails = |input: &[u8]| match cuts {
        true => !target::cuts_of_valid(input).is_empty(),
        false => feed_once(target, input).is_err(),
    };
    if !fails(&input) {
        eprintln!("{file} shows no fault");
        return false;
    }
    let text = minimize::minimize(&input, 20_000, &fails);
    print!("{}", String::from_utf8_lossy(&text));
    true
}
