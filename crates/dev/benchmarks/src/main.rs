//! Measurements beside Pacemaker or another build. `cargo xtask bench` and `cargo xtask lab` start this program.

mod bench;
mod lab;
mod page;

use std::process::ExitCode;

use test_support::report::exit;

fn main() -> ExitCode {
    if let Some(code) = system_tests::run_as_helper() {
        return code;
    }
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    run(&arguments.iter().map(String::as_str).collect::<Vec<_>>()).unwrap_or_else(|message| {
        eprintln!("xtask: {message}; see 'cargo xtask help'");
        ExitCode::from(2)
    })
}

/// The error is a mistake in the command line.
fn run(words: &[&str]) -> Result<ExitCode, String> {
    let root = &test_support::workspace_root();
    Ok(match words {
        ["lab", .., "--help" | "-h"] => {
            print!("{}", lab::help());
            ExitCode::SUCCESS
        }
        ["lab", "series", options @ ..] => exit(lab::Series::parse(root, options)?.run(root)),
        ["lab", options @ ..] => lab::run(root, &lab::Options::parse(options)?),
        ["bench", "all"] => exit(page::run(root)),
        ["bench", "scheduler", options @ ..] => bench::scheduler(root, &bench::Options::parse(options)?),
        ["bench", "endurance", options @ ..] => {
            bench::endurance::run(root, &bench::endurance::Options::parse(options)?)
        }
        ["bench", "tools", options @ ..] => bench::tools::run(root, bench::tools::runs(options)?),
        ["bench", "incidents"] => exit(bench::incidents::figures(root).map(page::print)),
        ["bench", "builds", other] => exit(bench::builds::run(root, other)),
        ["bench", "dialects", this @ ..] if matches!(this, [] | ["--this", _]) => {
            exit(lab::dialects::figures(root, this.last().copied(), true).map(page::print))
        }
        _ => return Err(format!("no command {:?}", words.join(" "))),
    })
}
