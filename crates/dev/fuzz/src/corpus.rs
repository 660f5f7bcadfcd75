//! The inputs that runs begin with: small ones kept in the repository, each a shape or a former fault, and the
//! recorded configurations of the scheduler.

use std::path::{Path, PathBuf};

use test_data::scheduler::Input;

/// Larger inputs are left out: many small ones find more.
const MOST_BYTES: usize = 60_000;

/// The folder of the kept inputs.
pub fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus")
}

/// The kept inputs, by name.
pub fn kept() -> Vec<(PathBuf, Vec<u8>)> {
    read(&folder())
}

/// All inputs that a long run can begin with here.
pub fn parents() -> Vec<Vec<u8>> {
    let mut inputs = test_data::scheduler::generated();
    if test_data::HAS_SHARED {
        inputs.extend(test_data::scheduler::upstream());
    }
    kept_and(&inputs)
}

/// The kept inputs, and the small ones among these.
pub fn kept_and(inputs: &[Input]) -> Vec<Vec<u8>> {
    let small = inputs
        .iter()
        .filter(|input| input.text.len() < MOST_BYTES)
        .map(|input| input.text.clone().into_bytes());
    kept().into_iter().map(|(_, input)| input).chain(small).collect()
}

fn read(folder: &Path) -> Vec<(PathBuf, Vec<u8>)> {
    let Ok(entries) = std::fs::read_dir(folder) else { return Vec::new() };
    let mut files: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    files.sort();
    let inputs = files.into_iter().filter_map(|file| std::fs::read(&file).ok().map(|input| (file, input)));
    inputs.filter(|(_, input)| input.len() < MOST_BYTES).collect()
}
