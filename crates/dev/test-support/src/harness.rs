//! For test programs with their own `main`. Unlike `#[test]`, these tests can decide at run time that they are ignored.

use std::process::ExitCode;

use libtest_mimic::Arguments;
pub use libtest_mimic::{Completion, Failed, Trial};

/// Lists or runs the tests that the command line selects.
pub fn run(tests: Vec<Trial>) -> ExitCode {
    libtest_mimic::run(&Arguments::from_args(), tests).exit_code()
}

/// Like [`run`], but in order and on the calling thread, unless the command line has `--test-threads`.
pub fn run_in_order(tests: Vec<Trial>) -> ExitCode {
    let mut arguments = Arguments::from_args();
    arguments.test_threads.get_or_insert(1);
    libtest_mimic::run(&arguments, tests).exit_code()
}

/// A test that fails by panicking.
pub fn test(name: &str, body: impl FnOnce() + Send + 'static) -> Trial {
    test_if(name, || Ok(()), |()| body())
}

/// A test that gets the value of `requirement`, or is ignored with its error as the reason.
pub fn test_if<T: 'static>(
    name: &str,
    requirement: fn() -> Result<T, String>,
    body: impl FnOnce(T) + Send + 'static,
) -> Trial {
    Trial::ignorable_test(name, move || {
        Ok(requirement().map(body).map_or_else(Completion::ignored_with, |()| Completion::Completed))
    })
}

/// The requirement of tests that need root, in programs with their own `main`. A plain `cargo test` ignores them for root too.
pub fn as_root() -> Result<(), String> {
    match crate::is_root() && Arguments::from_args().include_ignored {
        true => Ok(()),
        false => Err("needs root and --include-ignored".to_owned()),
    }
}

/// The requirement of system tests that need no root.
pub fn wanted() -> Result<(), String> {
    match std::env::var(crate::LIVE).as_deref() {
        Ok("1") => Ok(()),
        _ => Err(crate::NOT_LIVE.to_owned()),
    }
}

/// The requirement of tests that start hosts. Installs the packages that hosts need.
pub fn live() -> Result<(), String> {
    wanted().and_then(|()| crate::packages::ready(&[]))
}
