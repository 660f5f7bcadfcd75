//! Whole CIBs, as inputs for the scheduler and for everything else that reads a configuration.

use std::path::PathBuf;

/// One case.
pub struct Input {
    pub name: String,
    /// The CIB.
    pub text: String,
}

/// Declares a test for each set of inputs, from a function that takes `&[Input]`.
#[macro_export]
macro_rules! test_scheduler_inputs {
    ($check:ident) => {
        mod $check {
            #[test]
            fn generated() {
                super::$check(&$crate::scheduler::generated());
            }

            $crate::needs_shared!(
                "needs ../shared: Pacemaker's scheduler cases",
                #[test]
                fn upstream() {
                    super::$check(&$crate::scheduler::upstream());
                }
            );
        }
    };
}

/// The number of generated cases.
pub const GENERATED_CASES: usize = 500;

/// The project's own cases, which every checkout has; see `generated/README.md`.
pub fn generated() -> Vec<Input> {
    let files = crate::archive::read("inputs");
    assert_eq!(files.len(), GENERATED_CASES, "record the cases again");
    files.into_iter().map(|(name, text)| Input { name, text }).collect()
}

/// The folder of Pacemaker's regression cases in `../shared`, or the one that `SYSTOLE_CONFORMANCE` names.
pub fn upstream_folder() -> PathBuf {
    std::env::var_os("SYSTOLE_CONFORMANCE")
        .map_or_else(|| crate::shared("conformance/scheduler"), PathBuf::from)
}

/// The inputs of those cases, sorted by name.
///
/// # Panics
/// There is none, or one is empty or cannot be read.
pub fn upstream() -> Vec<Input> {
    let folder = upstream_folder().join("xml");
    let files = std::fs::read_dir(&folder).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let mut inputs = Vec::new();
    for file in files.unwrap_or_else(|error| panic!("{}: {error}", folder.display())) {
        if let Some(name) = file.file_name().to_string_lossy().strip_suffix(".xml") {
            let text = crate::read(&file.path());
            assert!(!text.is_empty(), "{} is empty", file.path().display());
            inputs.push(Input { name: name.to_owned(), text });
        }
    }
    assert!(!inputs.is_empty(), "{} has no cases", folder.display());
    inputs.sort_by(|one, other| one.name.cmp(&other.name));
    inputs
}
