//! The program behind `cargo xtask compare`.

use std::process::ExitCode;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match compare::Options::parse(&arguments.iter().map(String::as_str).collect::<Vec<_>>()) {
        Ok(options) => compare::run(&test_support::workspace_root(), &options),
        Err(message) => {
            eprintln!("compare: {message}; see 'cargo xtask help'");
            ExitCode::from(2)
        }
    }
}
