//! Checks of the architecture's invariants that the compiler does not make.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use test_support::report::Report;

use crate::{circles, layers};

/// Crates that decide: no IO, no clock, no randomness, no async. Clippy forbids the effects; these are the dependencies that
/// each may have. `scheduler` sees typed values, so it has no `xml`.
const PURE: [(&str, &[&str]); 18] = [
    ("random", &[]),
    ("grader", &["serde", "serde_json"]),
    ("api", &["serde", "serde_json", "utoipa"]),
    ("xml", &["uppsala"]),
    ("cib", &["api", "xml", "md-5", "strsim", "thiserror", "serde", "regex-lite", "indexmap", "rustc-hash"]),
    ("transition", &[]),
    ("interlock", &["serde"]),
    ("quorum", &["serde"]),
    ("postgresql-rule", &[]),
    ("postgresql-types", &["serde"]),
    (
        "scheduler",
        &["cib", "transition", "smallvec", "fixedbitset", "rustc-hash", "indexmap", "regex-lite", "md-5"],
    ),
    ("cluster-types", &["cib", "scheduler", "serde"]),
    (
        "cluster",
        &[
            "xml",
            "cib",
            "change",
            "cluster-types",
            "transition",
            "scheduler",
            "interlock",
            "random",
            "md-5",
            "serde",
            "serde_json",
        ],
    ),
    (
        "view",
        &[
            "api",
            "change",
            "quorum",
            "postgresql-rule",
            "postgresql-types",
            "xml",
            "cib",
            "scheduler",
            "transition",
            "cluster-types",
            "serde",
            "serde_json",
            "indexmap",
            "strsim",
        ],
    ),
    ("change", &["xml", "cib"]),
    ("language", &["xml", "cib", "saphyr-parser"]),
    ("wizards", &["change"]),
    (
        "simulator",
        &[
            "xml",
            "cib",
            "change",
            "cluster",
            "grader",
            "language",
            "quorum",
            "random",
            "scheduler",
            "transition",
            "view",
            "serde_json",
        ],
    ),
];

const PURE_LINTS: &str = "crates/model/clippy.toml";

/// Crates that must not depend on others, which would compile: dialects are each complete in themselves, and a
/// client needs the words of the interface only.
const APART: [(&str, &[&str]); 5] = [
    ("tools", &["pcs", "crmsh"]),
    ("pcs", &["tools", "crmsh", "scheduler"]),
    ("crmsh", &["tools", "pcs", "view", "scheduler"]),
    ("commands", &["tools", "pcs", "crmsh", "clap"]),
    ("client", &["view", "cib", "cluster", "scheduler"]),
];

/// Clients of the daemon's API. They build without the crates of [`SERVER`], even indirectly.
const CLIENTS: [&str; 7] = ["client", "commands", "console", "crmsh", "host", "pcs", "tools"];
const SERVER: [&str; 3] = ["cluster", "daemon", "messaging"];

/// Crates whose topmost modules must not use each other in a circle.
const LAYERED: [&str; 6] = ["api", "change", "commands", "pcs", "systole", "tools"];

pub fn check(root: &Path, report: &mut Report) {
    settle(report, "no crate depends on a later layer", layers::against_order(root));
    for name in layers::pure(root).filter(|name| PURE.iter().all(|(listed, _)| listed != name)) {
        report.fail(format!("tidy: {name} is in a layer of pure crates: list its dependencies in PURE"), 1);
    }
    for (name, allowed) in PURE {
        settle(
            report,
            &format!("dependencies of pure crate {name}"),
            dependencies_within(root, name, allowed),
        );
        settle(report, &format!("clippy guards pure crate {name}"), unguarded(root, name));
    }
    for (name, others) in APART {
        settle(report, &format!("{name} stands apart"), dependencies_without(root, name, others));
    }
    settle(
        report,
        "clients build without the daemon",
        server_in_clients(root).unwrap_or_else(|error| vec![error]),
    );
    settle(
        report,
        "program and tests share one build",
        differing_features(root).unwrap_or_else(|error| vec![error]),
    );
    for name in LAYERED {
        settle(report, &format!("no circle of modules in {name}"), circles::find(&sources(root, name)));
    }
    settle(report, "the node's parts are in order", crate::parts::out_of_order(&sources(root, "cluster")));
    settle(report, "nothing unfinished is left silent", no_unfinished(root));
    settle(report, "text stays text in the web console", crate::console::raw_markup(root));
    settle(report, "rustdoc is not started for tests", with_doctests(root));
    settle(report, "pages that users read are there", pages(root));
    settle(report, "cited rules stand in spec/", crate::rules::unknown(root));
}

fn settle(report: &mut Report, what: &str, problems: Vec<String>) {
    if problems.is_empty() {
        report.pass(1);
    } else {
        report.fail(format!("tidy: {what}:\n    {}", problems.join("\n    ")), 1);
    }
}

fn dependencies_within(root: &Path, name: &str, allowed: &[&str]) -> Vec<String> {
    unexpected_dependencies(root, name, |dependency| allowed.contains(&dependency))
}

fn dependencies_without(root: &Path, name: &str, others: &[&str]) -> Vec<String> {
    unexpected_dependencies(root, name, |dependency| !others.contains(&dependency))
}

/// What a crate depends on, but for its tests, and should not.
fn unexpected_dependencies(root: &Path, name: &str, is_fine: impl Fn(&str) -> bool) -> Vec<String> {
    match layers::dependencies(&layers::folder(root, name)) {
        Ok(all) => {
            let unexpected = all.iter().filter(|dependency| !is_fine(dependency));
            unexpected.map(|dependency| format!("{dependency} must not be among its dependencies")).collect()
        }
        Err(error) => vec![error],
    }
}

/// The lines of `cargo tree`, one package each.
fn cargo_tree(root: &Path, arguments: &[&str]) -> Result<BTreeSet<String>, String> {
    let output = crate::program::cargo(root, &["tree", "--locked", "--prefix=none", "--color=never"])
        .args(arguments)
        .output();
    let output = output.map_err(|error| format!("cargo tree: {error}"))?;
    if !output.status.success() {
        return Err(format!("cargo tree: {}", String::from_utf8_lossy(&output.stderr)));
    }
    let text = String::from_utf8_lossy(&output.stdout);
    Ok(text.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect())
}

fn server_in_clients(root: &Path) -> Result<Vec<String>, String> {
    let clients = CLIENTS.into_iter().flat_map(|name| ["--package", name]);
    let packages = cargo_tree(root, &clients.chain(["--edges=no-dev"]).collect::<Vec<_>>())?;
    let names = packages.iter().filter_map(|line| line.split(' ').next());
    Ok(names
        .filter(|name| SERVER.contains(name))
        .map(|name| {
            format!("a client depends on {name} ('cargo tree -i {name}'): move shared code to platform")
        })
        .collect())
}

/// A package with more features in the tests than in the program is compiled twice, and so is all that depends on it.
fn differing_features(root: &Path) -> Result<Vec<String>, String> {
    const FORMAT: &str = "--format={p} [{f}]";
    let program = cargo_tree(root, &[FORMAT, "--package=systole", "--edges=no-dev"])?;
    let tests = cargo_tree(root, &[FORMAT, "--workspace"])?;
    let problems = program.difference(&tests).map(|line| {
        let package = line.split('[').next().unwrap_or_default();
        let features: String = tests.iter().filter_map(|other| other.strip_prefix(package)).collect();
        format!("{line} has {features} in tests: enable the same in crates/frontends/systole/Cargo.toml")
    });
    Ok(problems.collect())
}

/// A pure crate has the lints that forbid effects, and the one against the order of hash maps.
fn unguarded(root: &Path, name: &str) -> Vec<String> {
    let (folder, mut problems) = (layers::folder(root, name), Vec::new());
    let read = |path: PathBuf| std::fs::read_to_string(path).ok();
    // clippy takes the nearest one
    let lints = folder.ancestors().find_map(|folder| read(folder.join("clippy.toml")));
    if lints.is_none() || lints != read(root.join(PURE_LINTS)) {
        problems.push(format!("the clippy.toml of {name} must be {PURE_LINTS}, or a link to it"));
    }
    let code = read(folder.join("src/lib.rs")).unwrap_or_default();
    if !code.contains("#![warn(clippy::iter_over_hash_type)]") {
        problems.push(format!("the lib.rs of {name} must warn of clippy::iter_over_hash_type"));
    }
    problems
}

/// The lines of code outside comments and before the tests at the bottom of a module, with numbers.
pub fn code_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    text.lines()
        .enumerate()
        .take_while(|(_, line)| !line.starts_with("#[cfg(test)]"))
        .map(|(index, line)| (index + 1, line.split("//").next().unwrap_or(line)))
}

fn no_unfinished(root: &Path) -> Vec<String> {
    let marks = [concat!("todo", "!("), concat!("unimplemented", "!("), concat!("#[", "ignore")];
    let mut problems = Vec::new();
    // `test-data` ignores the tests that need ../shared, and the report lists them
    for name in layers::crates(root).iter().map(|it| layers::name(it)).filter(|name| name != "test-data") {
        for (path, text) in sources(root, &name) {
            for (index, line) in text.lines().enumerate() {
                if marks.iter().any(|mark| line.contains(mark)) {
                    problems.push(format!("{}:{}: {}", path.display(), index + 1, line.trim()));
                }
            }
        }
    }
    problems
}

/// The workspace has no doctests, and looking for them takes a second for each crate.
fn with_doctests(root: &Path) -> Vec<String> {
    let libraries = layers::crates(root).into_iter().filter(|it| it.join("src/lib.rs").exists());
    let manifests = libraries.map(|it| it.join("Cargo.toml"));
    let lacking =
        manifests.filter(|it| !std::fs::read_to_string(it).is_ok_and(|it| it.contains("doctest = false")));
    lacking.map(|it| format!("{}: add 'doctest = false' under [lib]", it.display())).collect()
}

fn pages(root: &Path) -> Vec<String> {
    [
        "README.md",
        "ARCHITECTURE.md",
        "CONTRIBUTING.md",
        "CHANGELOG.md",
        "BENCHMARKS.md",
        "SECURITY.md",
        "LICENSE",
    ]
    .into_iter()
    .filter(|page| !root.join(page).is_file())
    .map(|page| format!("{page} is missing"))
    .collect()
}

fn sources(root: &Path, name: &str) -> Vec<(PathBuf, String)> {
    let mut found = Vec::new();
    let mut folders = vec![layers::folder(root, name).join("src")];
    while let Some(folder) = folders.pop() {
        let Ok(entries) = std::fs::read_dir(&folder) else { continue };
        for path in entries.flatten().map(|entry| entry.path()) {
            if path.is_dir() {
                if path.file_name().is_none_or(|name| name != "tests") {
                    folders.push(path);
                }
            } else if path.extension().is_some_and(|extension| extension == "rs")
                && path.file_stem().is_none_or(|stem| stem != "tests")
            {
                if let Ok(text) = std::fs::read_to_string(&path) {
                    found.push((path, text));
                }
            }
        }
    }
    found.sort();
    found
}
