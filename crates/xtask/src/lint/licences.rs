//! Checks the declared licence of every dependency against an allow list; see `docs/licences.md`.

use std::path::Path;
use std::process::Stdio;

use serde_json::Value;
use spdx::{Expression, ParseMode};
use test_support::program::cargo;

const ALLOWED: &[&str] = &[
    "0BSD",
    // compatible with version 3 of the GPL only, so that is the version under which a built program is distributed
    "Apache-2.0",
    "BSD-2-Clause",
    "BSD-3-Clause",
    "BSL-1.0",
    "bzip2-1.0.6",
    "GPL-2.0-or-later",
    "ISC",
    "MIT",
    "Unicode-3.0",
    "Zlib",
];

/// Further licences for npm's `devDependencies`, which build and test the console. Bundled packages are `dependencies`.
const ALLOWED_FOR_TOOLS: &[&str] = &["BlueOak-1.0.0", "MPL-2.0", "Python-2.0"];

/// All crates for Linux, including those of tests and tools.
pub fn metadata(root: &Path) -> Result<Value, String> {
    let output = cargo(root, &["metadata", "--locked", "--all-features", "--format-version=1"])
        .args(["x86_64", "aarch64"].map(|cpu| format!("--filter-platform={cpu}-unknown-linux-gnu")))
        .stderr(Stdio::inherit())
        .output()
        .map_err(|error| format!("cargo metadata: {error}"))?;
    serde_json::from_slice(&output.stdout).map_err(|_| format!("cargo metadata: {}", output.status))
}

pub fn check_crates(root: &Path) -> Result<(), String> {
    let metadata = metadata(root)?;
    let packages = metadata["packages"].as_array().into_iter().flatten();
    check(packages.map(|package| (package["name"].as_str().unwrap_or_default(), package)).collect())
}

/// All packages of the lock file in `folder`.
pub fn check_npm(folder: &Path) -> Result<(), String> {
    let bytes = std::fs::read(folder.join("package-lock.json"))
        .map_err(|error| format!("package-lock.json: {error}"))?;
    let lock: Value =
        serde_json::from_slice(&bytes).map_err(|error| format!("package-lock.json: {error}"))?;
    check(
        lock["packages"]
            .as_object()
            .into_iter()
            .flatten()
            .map(|(name, package)| (name.as_str(), package))
            .collect(),
    )
}

fn check(packages: Vec<(&str, &Value)>) -> Result<(), String> {
    if packages.is_empty() {
        return Err("found no packages".to_owned());
    }
    let mut refused = String::new();
    for (name, package) in packages {
        let licence = package["license"].as_str().unwrap_or("no licence declared");
        if !is_allowed(licence, package["dev"] == true) {
            refused += &format!("\n    {name}: {licence}");
        }
    }
    if refused.is_empty() {
        Ok(())
    } else {
        Err(format!("not on the allow list (see docs/licences.md):{refused}"))
    }
}

fn is_allowed(licence: &str, is_tool: bool) -> bool {
    let is_listed = |name: &str| ALLOWED.contains(&name) || (is_tool && ALLOWED_FOR_TOOLS.contains(&name));
    // older crates write "MIT/Apache-2.0"
    let mode = ParseMode { allow_slash_as_or_operator: true, ..ParseMode::STRICT };
    Expression::parse_mode(licence, mode).is_ok_and(|it| it.evaluate(|term| is_listed(&term.to_string())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expressions_are_evaluated() {
        for licence in
            ["SSPL-1.0 OR MIT", "Apache-2.0 / MIT", "(MIT OR SSPL-1.0) AND Zlib", "GPL-2.0-or-later"]
        {
            assert!(is_allowed(licence, false), "{licence}");
        }
        for licence in ["(MIT OR ISC) AND SSPL-1.0", "GPL-2.0-only", "Python-2.0", "MIT OR", "BSD", ""] {
            assert!(!is_allowed(licence, false), "{licence}");
        }
        assert!(is_allowed("Python-2.0", true));
    }

    #[test]
    fn missing_information_fails() {
        assert!(check(vec![("a", &Value::Null)]).unwrap_err().ends_with("a: no licence declared"));
        assert!(check(Vec::new()).is_err());
    }
}
