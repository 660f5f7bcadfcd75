//! Programs that are not in Debian, installed once below `target`.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use test_support::program::{self, cargo, in_workspace, succeed};

const CARGO_DENY: &str = "0.19.0";

pub fn is_installed(program: &str) -> bool {
    Command::new(program).arg("--version").stdout(Stdio::null()).status().is_ok()
}

/// The prefix of an environment with these packages of conda-forge.
pub fn conda(root: &Path, folder: &str, packages: &[String]) -> Result<PathBuf, String> {
    let prefix = program::target(root).join(folder);
    let complete = prefix.join("complete");
    if !complete.exists() {
        let mut create = in_workspace(root, "micromamba");
        succeed(
            create
                .args(["create", "--yes", "--override-channels", "--channel=conda-forge", "--prefix"])
                .arg(&prefix)
                .args(packages),
        )?;
        std::fs::write(&complete, "").map_err(|error| format!("{}: {error}", complete.display()))?;
    }
    Ok(prefix)
}

/// The user's own, else that of conda-forge. Without micromamba it is compiled, which takes some minutes.
pub fn cargo_deny(root: &Path) -> Result<Command, String> {
    if is_installed("cargo-deny") {
        return Ok(in_workspace(root, "cargo-deny"));
    }
    let folder = format!("lint/cargo-deny-{CARGO_DENY}");
    let binary = program::target(root).join(&folder).join("bin/cargo-deny");
    if !binary.exists() && is_installed("micromamba") {
        conda(root, &folder, &[format!("cargo-deny={CARGO_DENY}")])?;
    } else if !binary.exists() {
        let mut install =
            cargo(root, &["install", "--locked", "--debug", "cargo-deny", "--version", CARGO_DENY, "--root"]);
        succeed(install.arg(program::target(root).join(folder)))?;
    }
    Ok(in_workspace(root, binary))
}
