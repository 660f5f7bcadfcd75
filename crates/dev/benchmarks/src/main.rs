//! Measurements beside Pacemaker or another build. `cargo xtask bench` and `cargo xtask lab` start this program.

mod bench;
mod lab;
mod page;
mod scale;
mod sides;

use std::num::NonZeroUsize;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Parser, Subcommand};

#[derive(Parser)]
#[command(bin_name = "cargo xtask")]
enum Command {
    /// Measure Systole beside Pacemaker or another build
    #[command(subcommand)]
    Bench(Bench),
    /// Time scenarios on three hosts made on this machine (root)
    ///
    /// A watcher outside the cluster checks that nothing exclusive is active on two hosts at once.
    #[command(args_conflicts_with_subcommands = true, mut_arg("baseline", |it| it.conflicts_with("reference")))]
    Lab {
        #[command(flatten)]
        options: lab::Options,
        #[command(subcommand)]
        series: Option<Lab>,
    },
}

#[derive(Subcommand)]
enum Lab {
    Series(lab::Series),
}

#[derive(Subcommand)]
enum Bench {
    /// Measure the release build, and write the tables of BENCHMARKS.md (root, an idle machine)
    All {
        /// Default: all
        #[arg(value_parser = page::TABLES)]
        tables: Vec<String>,
    },
    /// CPU time and memory of one node's manager in a large cluster on Corosync (root)
    ///
    /// Resources are added, node attributes change, and the DC loses power and rejoins. A needless stop or fencing, or a
    /// second copy of a resource, is an error.
    Scale(scale::Options),
    /// One scheduler run of generated clusters, beside Pacemaker's
    Scheduler(bench::Options),
    /// The daemons' memory over many rejoins, and over resources that are created and deleted
    Endurance(bench::endurance::Options),
    /// crm_mon, cibadmin, crm_attribute and crm_resource, beside Pacemaker's
    Tools {
        /// Runs of each side
        #[arg(long, value_name = "N", default_value = "21")]
        runs: NonZeroUsize,
    },
    /// 'systole incidents' on a report with 4,000 scheduler inputs, and on large logs
    Incidents,
    /// The scheduler and the tools, in turn with another build
    Builds { program: String },
    /// pcs and crm on a live cluster, beside Debian's on Pacemaker (root)
    Dialects {
        /// Measure this program instead of the checkout's release build
        #[arg(long, value_name = "PROGRAM", value_parser = sides::program)]
        this: Option<PathBuf>,
    },
}

fn main() -> ExitCode {
    system_tests::run_as_helper().unwrap_or_else(|| test_support::report::exit(run(Command::parse())))
}

fn run(command: Command) -> Result<bool, String> {
    let root = &test_support::workspace_root();
    match command {
        Command::Lab { series: Some(Lab::Series(series)), .. } => series.run(root),
        Command::Lab { options, .. } => Ok(lab::run(root, &options)),
        Command::Bench(bench) => match bench {
            Bench::All { tables } => page::run(root, &tables),
            Bench::Scale(options) => scale::run(root, &options),
            Bench::Scheduler(options) => bench::scheduler(root, &options).map(|()| true),
            Bench::Endurance(options) => bench::endurance::run(root, &options).map(|()| true),
            Bench::Tools { runs } => bench::tools::run(root, runs.get()),
            Bench::Incidents => bench::incidents::figures(root).map(page::print),
            Bench::Builds { program } => bench::builds::run(root, &program),
            Bench::Dialects { this } => lab::dialects::figures(root, this, true).map(page::print),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_lab_refuses_a_baseline_beside_the_reference() {
        let parse =
            |name| Command::try_parse_from(format!("xtask {name} --baseline /bin/sh --reference").split(' '));
        assert_eq!(parse("lab").err().unwrap().kind(), clap::error::ErrorKind::ArgumentConflict);
        assert!(parse("bench scale").is_ok());
    }
}
