//! Builds what is tried, measured and packaged: the program, and the runner of the simulator's seeds.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

/// Cargo's profile for this run of xtask; `release` unless it is set.
static PROFILE: OnceLock<&str> = OnceLock::new();

/// From now on only what decides is optimised, which is built much sooner. Not for figures or packages.
pub fn build_for_tests() {
    PROFILE.get_or_init(|| "tested");
}

/// Builds the program and says where it is; `SYSTOLE_TEST_BINARY` names one that is there already.
pub fn binary(root: &Path) -> Result<PathBuf, String> {
    match std::env::var_os("SYSTOLE_TEST_BINARY") {
        Some(given) => Ok(given.into()),
        None => Ok(build(root, PROFILE.get_or_init(|| "release"), &["--bin", "systole"])?.join("systole")),
    }
}

/// Builds the runner of seeds, always with assertions and overflow checks, and says where it is.
pub fn seeds(root: &Path) -> Result<PathBuf, String> {
    // with the program: alone it would have other features, and everything below it would be built twice
    let targets = ["-p", "systole", "-p", "simulator", "--example", "seeds", "--bin", "systole"];
    Ok(build(root, "tested", &targets)?.join("examples/seeds"))
}

/// The cargo that runs xtask, in the workspace.
pub fn cargo(root: &Path, arguments: &[&str]) -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.current_dir(root).args(arguments).stdin(Stdio::null());
    command
}

/// The folder in which these targets are then.
fn build(root: &Path, profile: &str, targets: &[&str]) -> Result<PathBuf, String> {
    let status = cargo(root, &["build", "--quiet", "--profile", profile])
        .args(targets)
        .status()
        .map_err(|error| error.to_string())?;
    if !status.success() {
        return Err(format!("cargo build: {status}"));
    }
    let target = std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| root.join("target"), PathBuf::from);
    Ok(target.join(profile))
}
