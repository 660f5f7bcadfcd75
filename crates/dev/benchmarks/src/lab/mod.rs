//! `cargo xtask lab`: the timed scenarios, beside Pacemaker or another build.

pub mod dialects;
mod series;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Instant;

use system_tests::cluster;
use system_tests::figures::{compare, median, stolen};
use system_tests::lab::{INSTALLED, SCENARIOS, Scenario};
use test_support::hosts::HIDDEN;
use test_support::packages;
use test_support::report::Report;

pub use series::Series;

use crate::page::figure::{Figure, PACEMAKER, SYSTOLE};

/// What is to be played.
#[derive(Debug, Clone, Default)]
pub struct Options {
    reference: bool,
    only: Vec<String>,
    runs: usize,
    /// The number of the first run, from which scenarios draw.
    first: usize,
    /// What hosts run instead of this checkout's release build.
    program: Option<PathBuf>,
    /// Another build, whose clusters alternate with those of this one.
    baseline: Option<PathBuf>,
}

/// What a cluster runs, of the two things that are compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Side {
    This,
    Reference,
    Baseline,
}

impl Side {
    fn peer(self) -> &'static str {
        if self == Side::Reference { INSTALLED } else { cluster::SYSTOLE }
    }

    fn name(self) -> &'static str {
        match self {
            Side::This => "systole",
            Side::Reference => "reference",
            Side::Baseline => "baseline",
        }
    }
}

impl Options {
    pub fn parse(words: &[&str]) -> Result<Options, String> {
        let mut options = Options { runs: 1, ..Options::default() };
        let mut words = words.iter();
        while let Some(word) = words.next() {
            match *word {
                "--reference" => options.reference = true,
                "--only" => options.only.push(known(words.next().ok_or("--only needs a scenario")?)?),
                "--this" => options.program = Some(program(words.next())?),
                "--baseline" => options.baseline = Some(program(words.next())?),
                "--runs" => {
                    let count = words.next().and_then(|count| count.parse().ok());
                    options.runs = count.filter(|count| *count > 0).ok_or("--runs needs a number")?;
                }
                "--first" => {
                    let number = words.next().and_then(|number| number.parse().ok());
                    options.first = number.ok_or("--first needs a number")?;
                }
                other => return Err(format!("unknown option {other:?} of lab")),
            }
        }
        if options.baseline.is_some() && options.reference {
            return Err("--baseline cannot be combined with --reference".to_owned());
        }
        Ok(options)
    }

    fn wants(&self, scenario: &Scenario) -> bool {
        self.only.is_empty() || self.only.iter().any(|name| name == scenario.name)
    }

    /// In the order in which they play this run. Two builds take turns at being first.
    fn sides(&self, run: usize) -> &'static [Side] {
        match self.baseline {
            Some(_) if run.is_multiple_of(2) => &[Side::This, Side::Baseline],
            Some(_) => &[Side::Baseline, Side::This],
            None if self.reference => &[Side::This, Side::Reference],
            None => &[Side::This],
        }
    }
}

/// What `lab --help` prints.
pub fn help() -> String {
    let scenarios = SCENARIOS.map(|scenario| scenario.name).join(", ");
    format!(
        "cargo xtask lab [--reference] [--this PROGRAM] [--baseline PROGRAM] [--only SCENARIO]... [--runs N] [--first N]

As root, makes three hosts on this machine, boots Corosync and the manager on them, and times scenarios. A watcher outside the
cluster checks that nothing exclusive is active on two hosts at once. Without --only every scenario is played.

  --reference      play each also on the reference stack, in turn, and print both with their ratios
  --this PROGRAM   hosts run this one instead of this checkout's release build
  --baseline PROGRAM
                   play each also on a cluster of this program, in turn, and print both with their ratios
  --only SCENARIO  this one; may be given several times
  --runs N         play each so often, and print medians
  --first N        number the runs from N, not 0: survive draws its cluster from that number

Scenarios: {scenarios}

  cargo xtask lab --reference --runs 5 --only cold-start --only standby
{}", series::HELP
    )
}

/// The program that an option names.
fn program(path: Option<&&str>) -> Result<PathBuf, String> {
    let path = Path::new(path.ok_or("--this and --baseline need a program")?);
    let found = path.canonicalize().map_err(|error| format!("{}: {error}", path.display()))?;
    match HIDDEN.iter().find(|folder| found.starts_with(folder)) {
        Some(folder) => {
            Err(format!("the hosts have a {folder} of their own: put {} elsewhere", found.display()))
        }
        None => Ok(found),
    }
}

fn known(name: &str) -> Result<String, String> {
    if SCENARIOS.iter().any(|scenario| scenario.name == name) {
        return Ok(name.to_owned());
    }
    let all: Vec<&str> = SCENARIOS.iter().map(|scenario| scenario.name).collect();
    Err(format!("no scenario {name:?}; there are: {}", all.join(", ")))
}

/// Installs what is needed; gives the program that hosts run.
fn ready(root: &Path, program: Option<&Path>, reference: bool) -> Result<PathBuf, String> {
    packages::ready(if reference { &packages::REFERENCE } else { &[] })?;
    program.map_or_else(|| test_support::program::binary(root), |program| Ok(program.to_path_buf()))
}

/// `cargo xtask lab`.
pub fn run(root: &Path, options: &Options) -> ExitCode {
    let mut report = Report::default();
    match ready(root, options.program.as_deref(), options.reference) {
        Ok(binary) => drop(play(&binary, options, &mut report)),
        Err(why) if !test_support::is_root() => report.skip("lab", why),
        Err(why) => report.fail(format!("lab: {why}"), 1),
    }
    if report.close(false) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// All figures: what was measured, by scenario's words and side.
type Figures = BTreeMap<(&'static str, Side), Vec<f64>>;

/// Plays what is wanted: each scenario on each side in turn, as often as asked.
fn play(binary: &Path, options: &Options, report: &mut Report) -> Figures {
    let mut figures = Figures::new();
    let mut order: Vec<&'static str> = Vec::new();
    let wanted: Vec<&Scenario> = SCENARIOS.iter().filter(|one| options.wants(one)).collect();
    for run in (options.first..).take(options.runs) {
        for side in options.sides(run) {
            let baseline = options.baseline.as_deref().filter(|_| *side == Side::Baseline);
            on_one_cluster(*side, run, baseline.unwrap_or(binary), &wanted, &mut figures, &mut order, report);
        }
    }
    print(&figures, &order, options);
    figures
}

/// For BENCHMARKS.md: these scenarios on both stacks. `rows` has the scenario's name of each wanted figure, and the page's.
pub fn figures(
    root: &Path,
    scenarios: &[&str],
    rows: &[(&'static str, &str)],
) -> Result<Vec<Figure>, String> {
    let only = scenarios.iter().map(|name| known(name)).collect::<Result<_, _>>()?;
    let options = Options { reference: true, only, runs: 3, ..Options::default() };
    let measured = play(&ready(root, None, true)?, &options, &mut Report::default());
    let mut figures = Vec::new();
    for (what, row) in rows {
        for (side, column) in [(Side::This, SYSTOLE), (Side::Reference, PACEMAKER)] {
            let values = measured.get(&(what, side)).filter(|values| values.len() == options.runs);
            let values = values.ok_or_else(|| format!("{column}: a run has failed: {what}"))?;
            figures.extend(values.iter().map(|value| Figure::new(row, column, *value)));
        }
    }
    Ok(figures)
}

fn on_one_cluster(
    side: Side,
    run: usize,
    binary: &Path,
    wanted: &[&Scenario],
    figures: &mut Figures,
    order: &mut Vec<&'static str>,
    report: &mut Report,
) {
    let mut cluster = None;
    for scenario in wanted {
        let (begun, before) = (Instant::now(), stolen());
        let outcome = scenario.play(&mut cluster, binary, side.peer(), run);
        let seconds = begun.elapsed().as_secs_f64();
        let after = stolen();
        let away = 100.0 * (after.0 - before.0) / (after.1 - before.1).max(0.01);
        match outcome {
            Ok(list) => {
                let text: Vec<String> =
                    list.iter().map(|(what, value)| format!("{what}: {value:.2}{}", unit(what))).collect();
                let (name, text) = (scenario.name, text.join("; "));
                println!(
                    "  ok: {}: {name} ({seconds:.0} s, processors taken away {away:.1} %) {text}",
                    side.name()
                );
                report.pass(1);
                for (what, value) in list {
                    figures.entry((what, side)).or_default().push(value);
                    if !order.contains(&what) {
                        order.push(what);
                    }
                }
            }
            Err(error) if side == Side::Reference => {
                println!("  reference: {}: {error}", scenario.name);
            }
            Err(error) => {
                println!("  FAILED: {}: {}: {error}", side.name(), scenario.name);
                report.fail(format!("lab: {}: {error}", scenario.name), 1);
            }
        }
    }
}

fn print(figures: &Figures, order: &[&'static str], options: &Options) {
    if order.is_empty() {
        return;
    }
    println!("\nmedians of {} run(s), in seconds unless said", options.runs);
    for what in order {
        let values = |side| figures.get(&(*what, side)).map_or(&[][..], Vec::as_slice);
        if options.baseline.is_some() {
            println!(
                "  {what}: {}",
                beside_baseline(values(Side::This), values(Side::Baseline), options.runs)
            );
            continue;
        }
        let median = |side| figures.get(&(*what, side)).map(|values| median(values));
        let own = median(Side::This);
        let text = |value: Option<f64>| value.map_or("-".to_owned(), |value| format!("{value:.2}"));
        match (own, median(Side::Reference)) {
            (Some(own), Some(other)) if own > 0.0 => {
                println!("  {what}: {own:.2}; reference {other:.2} ({:.1} times)", other / own);
            }
            (own, None) if !options.reference => println!("  {what}: {}", text(own)),
            (own, other) => println!("  {what}: {}; reference {}", text(own), text(other)),
        }
    }
}

/// Both medians, and the median ratio of the runs that followed each other. After a failed run there are no such pairs.
fn beside_baseline(own: &[f64], baseline: &[f64], runs: usize) -> String {
    if own.len() != runs || baseline.len() != runs {
        return format!("not compared; measured {} times, the baseline {} times", own.len(), baseline.len());
    }
    let pairs: Vec<[f64; 2]> = own.iter().zip(baseline).map(|(own, baseline)| [*own, *baseline]).collect();
    let (own, baseline, ratio) = compare(&pairs);
    format!("{own:.3}; baseline {baseline:.3} (this / baseline: {ratio:.2})")
}

/// Seconds, unless the words end with another unit in brackets.
fn unit(what: &str) -> &'static str {
    if what.ends_with(')') { "" } else { " s" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_baseline_is_compared_run_by_run() {
        let text = beside_baseline(&[2.0, 4.0, 9.0], &[1.0, 8.0, 3.0], 3);
        assert_eq!(text, "4.000; baseline 3.000 (this / baseline: 2.00)");
        assert!(beside_baseline(&[2.0, 4.0], &[1.0, 8.0, 3.0], 3).starts_with("not compared"));
    }

    #[test]
    fn a_baseline_excludes_the_reference() {
        let parse = |more: &[&str]| Options::parse(&[&["--baseline", "/bin/sh"], more].concat());
        let options = parse(&[]).unwrap();
        assert_eq!(
            [options.sides(0), options.sides(1)],
            [[Side::This, Side::Baseline], [Side::Baseline, Side::This]]
        );
        assert!(parse(&["--reference"]).unwrap_err().contains("cannot be combined"));
    }
}
