//! cargo-deny checks the licences of crates. Those of npm packages are checked here, against the same list; see `docs/reference/licences.md`.

use std::path::Path;

use serde_json::Value;
use spdx::{Expression, ParseMode};
use test_support::program::succeed;

/// Its quoted names are the allow list.
const DENY_TOML: &str = include_str!("../../../../../deny.toml");

/// Further licences for npm's `devDependencies`, which build and test the console. Bundled packages are `dependencies`.
const ALLOWED_FOR_TOOLS: &[&str] = &["BlueOak-1.0.0", "MPL-2.0", "Python-2.0"];

pub fn check_crates(root: &Path) -> Result<(), String> {
    succeed(crate::tools::cargo_deny(root)?.args(["--locked", "check", "licenses", "sources"]))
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
        Err(format!("not on the allow list (see docs/reference/licences.md):{refused}"))
    }
}

fn is_allowed(licence: &str, is_tool: bool) -> bool {
    let is_listed = |name: &str| {
        DENY_TOML.contains(&format!("    \"{name}\",\n")) || (is_tool && ALLOWED_FOR_TOOLS.contains(&name))
    };
    // older packages write "MIT/Apache-2.0"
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
