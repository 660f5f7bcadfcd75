//! `systole simulate`: plays a configuration against random faults, or a scenario that somebody has written as text. No host is
//! touched.

mod storms;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use commands::{Problem, exit, text_file};
use simulator::scenario::play;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole simulate                               the running cluster against 100 storms of random faults\n  systole simulate cib.xml --seeds 1000          a saved CIB against more of them\n  systole simulate cib.xml --seed 17 --minimise  the timeline of one, with the fewest faults that make it fail\n  systole simulate power-cut.scenario            the scenario, with what the cluster does after each event\n  systole simulate power-cut.scenario --record   the same, written into the file\n  systole simulate power-cut.scenario --check    whether the cluster still does what the file says\n\nA scenario:\n  nodes node1 node2\n  configuration my-cluster.xml       what 'cibadmin --query' prints\n  start\n  power off node1\n\nScenario reference: docs/reference/scenarios.md"
)]
pub struct Arguments {
    /// A saved CIB or a scenario; - is standard input (default: the running cluster)
    file: Option<PathBuf>,
    #[command(flatten)]
    storms: storms::Options,
    /// Record the cluster's actions in the scenario file
    #[arg(long, conflicts_with = "check")]
    record: bool,
    /// Report only differences from the recorded actions, and exit with 1 if there are any
    #[arg(long)]
    check: bool,
}

pub fn run(arguments: &Arguments) -> ExitCode {
    match simulate(arguments) {
        Ok(code) => code,
        Err(problem) => {
            eprintln!("systole simulate: {problem}");
            ExitCode::from(problem.code)
        }
    }
}

fn simulate(arguments: &Arguments) -> Result<ExitCode, Problem> {
    let (text, known) = crate::rehearsal::read_source(arguments.file.as_deref())?;
    let is_cib = text.trim_start_matches('\u{feff}').trim_start().starts_with('<');
    let misused = |text: &str| Err(Problem::new(exit::USAGE, text));
    match arguments.file.as_deref().filter(|_| !is_cib) {
        Some(_) if arguments.storms.are_given() => misused(
            "a scenario defines its own events and timing: it takes no options but --record and --check",
        ),
        Some(file) => play_scenario(file, text, arguments),
        None if arguments.record || arguments.check => {
            misused("--record and --check need a scenario, but this is a CIB")
        }
        None => storms::run(&text, &known, &arguments.storms),
    }
}

fn play_scenario(file: &Path, scenario: String, arguments: &Arguments) -> Result<ExitCode, Problem> {
    if arguments.record && file.as_os_str() == "-" {
        return Err(Problem::new(exit::USAGE, "--record needs a file to write into"));
    }
    let folder = file.parent().unwrap_or(Path::new("."));
    let read = |name: &str| text_file::read(&folder.join(name)).map_err(|error| error.to_string());
    let played = play(&scenario, &read)
        .map_err(|fault| Problem::new(exit::DATA, format!("{}, {fault}", file.display())))?;
    let difference = played.difference(&scenario);
    if arguments.check {
        let Some(difference) = difference else { return Ok(ExitCode::SUCCESS) };
        println!("{}, {difference}", file.display());
        return Ok(ExitCode::from(exit::ERROR));
    }
    if arguments.record && difference.is_some() {
        text_file::replace(file, &played.text)?;
    }
    print!("{}", played.text);
    // what must never happen does not pass for a good end
    Ok(if played.violations.is_empty() { ExitCode::SUCCESS } else { ExitCode::from(exit::ERROR) })
}
