//! Builds what is tried, measured and packaged: the program, and the helpers of tests.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

/// The PostgreSQL agent. It is built with the program, and packaged from the same folder.
pub const AGENT: &str = "systole-postgresql";

/// Cargo's profile for this process; `release` unless it is set.
static PROFILE: OnceLock<&str> = OnceLock::new();

/// From now on the program is the one that `cargo test` builds. Not for figures or packages.
pub fn build_for_tests() {
    PROFILE.get_or_init(|| "dev");
}

/// Builds the program and says where it is; `SYSTOLE_TEST_BINARY` names one that is there already.
pub fn binary(root: &Path) -> Result<PathBuf, String> {
    built_with(root, PROFILE.get_or_init(|| "release"))
}

/// Like [`binary`], with this profile.
pub fn built_with(root: &Path, profile: &str) -> Result<PathBuf, String> {
    match given() {
        Some(given) if given.is_file() => Ok(given),
        Some(given) => Err(format!("SYSTOLE_TEST_BINARY: {} is not a file", given.display())),
        None if profile == "dev" => {
            Ok(build_as_for_tests(root, &["--bin", "systole", "--bin", AGENT])?.join("systole"))
        }
        None => {
            Ok(build(root, profile, &["--package", "systole", "--package", "postgresql-agent"])?
                .join("systole"))
        }
    }
}

/// This process's own program, to start it again as a helper. The path stays valid when a build replaces the file.
pub fn own() -> PathBuf {
    format!("/proc/{}/exe", std::process::id()).into()
}

/// The program in `SYSTOLE_TEST_BINARY`. A relative path starts at the workspace, because cargo runs tests in their crates.
pub fn given() -> Option<PathBuf> {
    std::env::var_os("SYSTOLE_TEST_BINARY").map(|path| crate::workspace_root().join(path))
}

/// Builds an example such as `peer`, always with assertions and overflow checks, and says where it is.
pub fn example(root: &Path, name: &str) -> Result<PathBuf, String> {
    Ok(build_as_for_tests(root, &["--example", name])?.join("examples").join(name))
}

/// Selects all crates, as `cargo test` does: another selection has other features, and would be built again.
fn build_as_for_tests(root: &Path, targets: &[&str]) -> Result<PathBuf, String> {
    build(root, "dev", &[&["--workspace"], targets].concat())
}

/// The cargo that runs this process, in the workspace.
pub fn cargo(root: &Path, arguments: &[&str]) -> Command {
    let mut command = in_workspace(root, std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.args(arguments);
    command
}

/// Like [`cargo`], with the lowest priority, so that tests beside it meet their timeouts.
pub fn background_cargo(root: &Path, arguments: &[&str]) -> Command {
    let mut command = in_workspace(root, "nice");
    command.args(["-n", "19"]).arg(cargo(root, &[]).get_program()).args(arguments);
    command
}

/// A command without the variables that cargo has set for this process's package. Build scripts watch some of them, so a
/// nested cargo would rebuild what the user's has just built, and the other way round.
pub fn in_workspace(root: &Path, program: impl AsRef<OsStr>) -> Command {
    const PREFIXES: [&str; 6] =
        ["CARGO_PKG_", "CARGO_MANIFEST_", "CARGO_BIN_", "CARGO_CRATE_", "CARGO_PRIMARY_", "OUT_DIR"];
    let mut command = Command::new(program);
    for (name, _) in std::env::vars_os() {
        if PREFIXES.iter().any(|prefix| name.to_string_lossy().starts_with(prefix)) {
            command.env_remove(name);
        }
    }
    command.current_dir(root).stdin(Stdio::null());
    command
}

/// Runs a command with visible output. The error names it.
pub fn succeed(command: &mut Command) -> Result<(), String> {
    let problem = match command.stdin(Stdio::null()).status() {
        Ok(status) if status.success() => return Ok(()),
        Ok(status) => status.to_string(),
        Err(error) => error.to_string(),
    };
    let name = Path::new(command.get_program()).file_name();
    let words: Vec<_> = name.into_iter().chain(command.get_args()).map(OsStr::to_string_lossy).collect();
    Err(format!("{}: {problem}", words.join(" ")))
}

/// Cargo's output folder.
pub fn target(root: &Path) -> PathBuf {
    root.join(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()))
}

/// The folder in which these targets are then.
fn build(root: &Path, profile: &str, targets: &[&str]) -> Result<PathBuf, String> {
    succeed(cargo(root, &["build", "--profile", profile]).args(targets))?;
    Ok(target(root).join(if profile == "dev" { "debug" } else { profile }))
}

#[cfg(test)]
mod tests {
    #[test]
    fn nested_commands_do_not_see_the_package() {
        assert!(std::env::var_os("CARGO_PKG_NAME").is_some(), "cargo sets it for tests");
        let seen = super::in_workspace(&crate::workspace_root(), "env").output().unwrap().stdout;
        let has = |prefix| String::from_utf8_lossy(&seen).lines().any(|line| line.starts_with(prefix));
        assert!(has("CARGO=") && !has("CARGO_PKG_") && !has("CARGO_MANIFEST_"));
    }
}
