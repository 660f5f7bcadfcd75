//! The program behind `cargo xtask compare`.

use std::process::ExitCode;

use clap::Parser;

fn main() -> ExitCode {
    compare::run(&test_support::workspace_root(), &compare::Options::parse())
}
