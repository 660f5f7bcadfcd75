//! `systole metrics`: the cluster as numbers, for monitoring that reads files or runs commands. The web console serves
//! the same as `/metrics`.

use std::process::ExitCode;

use commands::Problem;
use commands::metrics::{self, Sources};
use commands::outlook::Outlook;
use commands::source::Source;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole metrics                                  everything, once\n  systole metrics >systole.new && mv systole.new systole.prom    from a timer, in the directory that node_exporter reads\n\nIf the daemon does not respond, the output is systole_up 0 and the exit code is still 0."
)]
pub struct Arguments {}

pub fn run(_: &Arguments) -> ExitCode {
    match read() {
        Ok(text) => print!("{text}"),
        Err(problem) if problem.code == 102 => print!("{}", metrics::unreachable()),
        Err(problem) => {
            eprintln!("systole metrics: {problem}");
            return ExitCode::from(problem.code);
        }
    }
    ExitCode::SUCCESS
}

fn read() -> Result<String, Problem> {
    let mut source = Source::open(None)?;
    let (configuration, live) = (source.configuration(), source.live());
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    let health = view::health::assess(&cib, source.now, &source.facts(&configuration, &cib, live.as_ref()));
    let (outlook, history) = Outlook::with_history(&configuration.document);
    let beside = if source.is_pacemaker { metrics::of_pacemaker(&outlook.status) } else { String::new() };
    Ok(beside
        + &metrics::text(&Sources {
            configuration: &configuration,
            status: &outlook.status,
            history: &history,
            health: &health,
            live: live.as_ref(),
        }))
}
