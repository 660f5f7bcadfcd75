//! Input data for the tests of other crates.
//!
//! Some of it is in `../shared` beside the checkout, which a clone does not have. A test that reads it is declared with
//! [`needs_shared!`]: it is reported as ignored if the folder is absent, and fails if the folder is there without its data.
//!
//! A test that starts a program beyond a minimal Debian's is declared with `needs_program!("git", ...)`, or with
//! `needs_shared!(REASON, program = "python3", ...)`. `build.rs` lists these programs.

pub mod archive;
pub mod sample;
pub mod scheduler;

use std::fs;
use std::path::{Path, PathBuf};

/// Whether `../shared` is there.
pub const HAS_SHARED: bool = cfg!(has_shared);

/// Marks a test that reads `../shared`. The reason reads `needs ../shared: WHAT`; CI accepts no other.
#[cfg(has_shared)]
#[macro_export]
macro_rules! needs_shared {
    ($reason:literal, program = $program:tt, $test:item) => {
        $crate::needs_program!($program, $test);
    };
    ($reason:literal, $test:item) => {
        $test
    };
}

/// Marks a test that reads `../shared`. The reason reads `needs ../shared: WHAT`; CI accepts no other.
#[cfg(not(has_shared))]
#[macro_export]
macro_rules! needs_shared {
    ($reason:literal, program = $program:tt, $test:item) => {
        $crate::needs_shared!($reason, $test);
    };
    ($reason:literal, $test:item) => {
        #[ignore = $reason]
        $test
    };
}

include!(concat!(env!("OUT_DIR"), "/needs_program.rs"));

/// The path of a file or folder in `../shared`.
///
/// # Panics
/// It is missing or empty.
pub fn shared(relative: &str) -> PathBuf {
    let path = Path::new(env!("SHARED")).join(relative);
    let has_data = match fs::read_dir(&path) {
        Ok(mut entries) => entries.next().is_some(),
        Err(_) => path.metadata().is_ok_and(|file| file.is_file() && file.len() > 0),
    };
    assert!(
        has_data,
        "../shared/{relative} is missing or empty: restore it, or move ../shared away to skip this test"
    );
    path
}

/// The text of a file.
///
/// # Panics
/// It cannot be read.
pub fn read(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Compares the differences that a test found with a list of known ones, one to a line below a `# reason`.
///
/// # Panics
/// A difference is not listed, or a listed one is gone: the list only shrinks.
pub fn assert_known_differences(found: &[String], list: &str) {
    let listed: Vec<&str> = list.lines().filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
    let new =
        found.iter().filter(|it| !listed.contains(&it.as_str())).map(|it| format!("new difference: {it}\n"));
    let gone = listed.iter().filter(|it| !found.iter().any(|other| other == *it));
    let report: String = new.chain(gone.map(|it| format!("remove from the list: {it}\n"))).collect();
    assert!(report.is_empty(), "{report}");
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Cargo runs tests in the folder of their crate.
    #[test]
    fn the_build_knows_whether_the_folder_is_there() {
        assert_eq!(HAS_SHARED, Path::new("../../../../shared").exists(), "run `cargo clean -p test-data`");
    }

    #[test]
    #[should_panic = "../shared/no-such-data is missing or empty"]
    fn missing_data_fails() {
        shared("no-such-data");
    }

    #[test]
    #[should_panic = "new difference: c\nremove from the list: a\n"]
    fn new_and_fixed_differences_both_fail() {
        assert_known_differences(&["b".to_owned(), "c".to_owned()], "# reason\na\n\nb\n");
    }
}
