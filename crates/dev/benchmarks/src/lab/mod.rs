//! `cargo xtask lab`: the timed scenarios, beside Pacemaker or another build.

pub mod dialects;
mod series;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Instant;

use clap::builder::RangedU64ValueParser;
use system_tests::figures::{compare, median, stolen};
use system_tests::lab::{SCENARIOS, Scenario};
use test_support::report::Report;

pub use series::Series;

use crate::page::figure::{Figure, PACEMAKER, SYSTOLE};
use crate::sides::{Side, Sides};

#[derive(clap::Args)]
pub struct Options {
    #[command(flatten)]
    sides: Sides,
    /// Play this scenario instead of all; may be given several times
    #[arg(long, value_name = "SCENARIO", value_parser = SCENARIOS.map(|it| it.name))]
    only: Vec<String>,
    /// Play each so often, and print medians
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = RangedU64ValueParser::<usize>::from(1..=10_000))]
    runs: usize,
    /// The number of the first run; survive draws its cluster from that number
    #[arg(long, value_name = "N", default_value_t = 0)]
    first: usize,
}

impl Options {
    fn wants(&self, scenario: &Scenario) -> bool {
        self.only.is_empty() || self.only.iter().any(|name| name == scenario.name)
    }
}

/// `cargo xtask lab`.
pub fn run(root: &Path, options: &Options) -> bool {
    let mut report = Report::default();
    match options.sides.prepare(root) {
        Ok(binary) => drop(play(&binary, options, &mut report)),
        Err(why) if !test_support::is_root() => report.skip("lab", why),
        Err(why) => report.fail(format!("lab: {why}"), 1),
    }
    report.close(false)
}

/// All figures: what was measured, by scenario's words and side.
type Figures = BTreeMap<(&'static str, Side), Vec<f64>>;

/// Plays what is wanted: each scenario on each side in turn, as often as asked.
fn play(binary: &Path, options: &Options, report: &mut Report) -> Figures {
    let mut figures = Figures::new();
    let mut order: Vec<&'static str> = Vec::new();
    let wanted: Vec<&Scenario> = SCENARIOS.iter().filter(|one| options.wants(one)).collect();
    for run in (options.first..).take(options.runs) {
        for side in options.sides.in_turn(run) {
            let program = options.sides.program(side, binary);
            on_one_cluster(side, run, program, &wanted, &mut figures, &mut order, report);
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
    let only = scenarios.iter().map(ToString::to_string).collect();
    let options = Options { sides: Sides { reference: true, ..Sides::default() }, only, runs: 3, first: 0 };
    let measured = play(&options.sides.prepare(root)?, &options, &mut Report::default());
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
        if options.sides.baseline.is_some() {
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
            (own, None) if !options.sides.reference => println!("  {what}: {}", text(own)),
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
    fn two_builds_take_turns_at_being_first() {
        let sides = Sides { baseline: Some("other".into()), ..Sides::default() };
        assert_eq!(sides.in_turn(0), [Side::This, Side::Baseline]);
        assert_eq!(sides.in_turn(1), [Side::Baseline, Side::This]);
    }
}
