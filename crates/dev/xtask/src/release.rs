//! `cargo xtask release`: the whole procedure, as `docs/internals/releasing.md` describes it. Run it again after an interruption or a fix.

use std::fs;
use std::path::Path;
use std::process::Command;

use test_support::program::{self, cargo, in_workspace, succeed};
use test_support::report::Report;

use crate::full::{self, Part, part};
use crate::sources::Scope;
use crate::tools;
use crate::unit::cargo_test;

/// The rolling upgrade. It names the commit of the previous release, since a clone may have no tags.
const UPGRADE: &str = "crates/dev/system-tests/machines/upgrade-rolling.txt";

/// The changelog's heading says this until the release.
const UNDATED: &str = "(not released)";

pub fn run(root: &Path) -> Result<bool, String> {
    let version = env!("CARGO_PKG_VERSION").trim_end_matches("-dev");
    let tag = format!("v{version}");
    if !git(root, &["tag", "--list", &tag])?.is_empty() {
        return Err(format!("{version} is released: set the next version in Cargo.toml, such as X.Y.Z-dev"));
    }
    test_support::packages::ready(&[]).map_err(|why| format!("the gate runs clusters: {why}"))?;
    if !git(root, &["status", "--porcelain"])?.is_empty() {
        return Err("there are uncommitted changes: commit them first".to_owned());
    }
    previous_release(root)?;
    full::require_soak(root)?;
    let sample = root.join(format!("crates/dev/test-data/state/{version}.tar.xz"));
    if !sample.exists() {
        println!("==== preparing {version}");
        if let Err(why) = prepare(root, version, &sample) {
            let _ = fs::remove_file(&sample);
            git(root, &["checkout", "--", "."])?;
            return Err(format!("{why}\nNothing was changed."));
        }
        // the packages get their version from this program, so it is built again
        return Err(format!(
            "cargo: {}",
            std::os::unix::process::CommandExt::exec(&mut cargo(root, &["xtask", "release"]))
        ));
    }
    let is_good = full::gate(root)?.close(true);
    if is_good {
        succeed(&mut cargo(root, &["xtask", "dist"]))?;
        git(root, &["tag", "--annotate", "--message", &format!("Systole {version}"), &tag])?;
        println!(
            "{version} is tagged as {tag}, and its packages are in target/dist. docs/internals/releasing.md lists what comes after a release."
        );
    }
    Ok(is_good)
}

/// The parts that only the gate has.
pub fn parts(root: &Path) -> [Part<'_>; 3] {
    [
        part("the previous release's commands", Scope::Everything, |report| {
            report.record("commands", previous_commands(root))
        }),
        part("the oldest Rust", Scope::Code, |report| oldest_rust(root, report)),
        part("advisories", Scope::Everything, |report| advisories(root, report)),
    ]
}

/// Its commit, which must have the version of the changelog's second entry.
fn previous_release(root: &Path) -> Result<String, String> {
    let word_after = |name: &str, prefix: &str, index: usize| {
        let text = fs::read_to_string(root.join(name)).map_err(|error| format!("{name}: {error}"))?;
        let word = text.lines().filter_map(|line| line.strip_prefix(prefix)?.split(' ').next()).nth(index);
        word.map(str::to_owned).ok_or_else(|| format!("{name} names no previous release"))
    };
    let (commit, version) = (word_after(UPGRADE, "release ", 0)?, word_after("CHANGELOG.md", "## ", 1)?);
    let manifest = git(root, &["show", &format!("{commit}:Cargo.toml")])
        .map_err(|why| format!("the gate needs a clone with the commit {commit}: {why}"))?;
    match manifest.lines().any(|line| line == format!("version = \"{version}\"")) {
        true => Ok(commit),
        false => Err(format!("{UPGRADE}: replace {commit} with the commit of release {version}")),
    }
}

/// Sets the version and the date, stores the samples, and commits that.
fn prepare(root: &Path, version: &str, sample: &Path) -> Result<(), String> {
    let edit = |name: &str, change: &dyn Fn(&str) -> Result<String, String>| {
        let failed = |error: std::io::Error| format!("{name}: {error}");
        fs::write(root.join(name), change(&fs::read_to_string(root.join(name)).map_err(failed)?)?)
            .map_err(failed)
    };
    let date = output(in_workspace(root, "date").args(["--utc", "+%F"]))?;
    edit("CHANGELOG.md", &|text| dated(text, version, &date))?;
    edit("Cargo.toml", &|text| {
        Ok(text.replacen(&format!("version = \"{version}-dev\""), &format!("version = \"{version}\""), 1))
    })?;
    succeed(&mut cargo(root, &["update", "--workspace", "--offline"]))?;
    succeed(cargo_test(root, &["--test", "clusters", "releases::"]).env("UPDATE", "1"))?;
    succeed(cargo_test(root, &["--test", "saved_state", "the_sample_of_each"]).env("RECORD_STATE", sample))?;
    succeed(cargo_test(root, &["--test", "openapi", "what_is_promised"]).env("RECORD_API", "1"))?;
    git(root, &["add", "--all"])?;
    let body = "The version, the changelog's date, and samples of what this release stores and sends, which later releases must read.";
    git(root, &["commit", "--message", &format!("Release {version}"), "--message", body]).map(drop)
}

/// The changelog with the date in the heading of this version.
fn dated(changelog: &str, version: &str, date: &str) -> Result<String, String> {
    let heading = format!("## {version} {UNDATED}\n");
    let (before, entry) =
        changelog.split_once(&heading).ok_or_else(|| format!("CHANGELOG.md has no heading {heading:?}"))?;
    if !entry.trim_start().split("\n\n").next().is_some_and(|first| first.to_lowercase().contains("upgrade"))
    {
        return Err(format!("CHANGELOG.md: the entry of {version} has to begin with the upgrade steps"));
    }
    Ok(format!("{before}## {version} ({date})\n{entry}"))
}

/// Its golden cases, on the release build.
fn previous_commands(root: &Path) -> Result<(), String> {
    let previous = &previous_release(root)?;
    // that release may have its crates in other folders
    let folders = git(root, &["ls-tree", "-r", "-d", "--name-only", previous])?;
    let golden = folders.lines().find(|it| it.ends_with("/systole/tests/golden"));
    let golden = golden.ok_or_else(|| format!("{previous} has no golden cases"))?;
    let folder = tempfile::tempdir().map_err(|error| error.to_string())?;
    let archive = folder.path().join("cases.tar");
    git(root, &["archive", "--output", &archive.to_string_lossy(), previous, golden])?;
    succeed(Command::new("tar").arg("-xf").arg(&archive).current_dir(&folder))?;
    let mut test = cargo_test(root, &["--test", "golden"]);
    succeed(
        test.env("PREVIOUS", folder.path().join(golden))
            .env("SYSTOLE_TEST_BINARY", program::built_with(root, "release")?),
    )
}

fn oldest_rust(root: &Path, report: &mut Report) {
    const OLDEST: &str = env!("CARGO_PKG_RUST_VERSION");
    let compiler = output(in_workspace(root, "rustc").arg("--version"));
    if compiler.is_ok_and(|it| it.starts_with(&format!("rustc {OLDEST}."))) {
        let checked = succeed(&mut cargo(root, &["check", "--locked", "--package=systole"]));
        return report.record(&format!("Rust {OLDEST}"), checked);
    }
    if !tools::is_installed("micromamba") {
        return report.skip("the oldest Rust", "needs micromamba (https://mamba.readthedocs.io)");
    }
    let checked =
        tools::conda(root, &format!("rust-{OLDEST}"), &[format!("rust={OLDEST}")]).and_then(|prefix| {
            let mut check = in_workspace(root, prefix.join("bin/cargo"));
            check.args(["check", "--locked", "--package=systole", "--target-dir"]).arg(prefix.join("build"));
            succeed(check.env("RUSTC", prefix.join("bin/rustc")))
        });
    report.record(&format!("Rust {OLDEST}"), checked);
}

/// The database is on the internet, which a build host need not reach.
fn advisories(root: &Path, report: &mut Report) {
    let deny = |words: &[&str]| succeed(tools::cargo_deny(root)?.args(words));
    match deny(&["fetch", "db"]) {
        Ok(()) => report.record("advisories", deny(&["check", "advisories"])),
        Err(_) => report.notes.push("advisories were NOT checked, because their database cannot be fetched: run 'cargo deny check advisories' elsewhere".to_owned()),
    }
}

fn git(root: &Path, words: &[&str]) -> Result<String, String> {
    output(in_workspace(root, "git").args(words))
}

fn output(command: &mut Command) -> Result<String, String> {
    let done = command.output().map_err(|error| format!("{:?}: {error}", command.get_program()))?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).trim().to_owned();
    if done.status.success() {
        Ok(text(&done.stdout))
    } else {
        Err(format!("{:?}: {}", command.get_program(), text(&done.stderr)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    test_data::needs_program!(
        "git",
        #[test]
        fn the_upgrade_test_must_start_from_the_previous_release() {
            let folder = tempfile::tempdir().unwrap();
            let root = folder.path();
            fs::create_dir_all(root.join(UPGRADE).parent().unwrap()).unwrap();
            fs::write(root.join("Cargo.toml"), "version = \"1.1.0\"\n").unwrap();
            git(root, &["init"]).unwrap();
            git(root, &["add", "Cargo.toml"]).unwrap();
            // unlike a commit, a tree needs no author
            let tree = git(root, &["write-tree"]).unwrap();
            let previous = |commit: &str, version: &str| {
                let changelog = format!("## 2.0.0 (not released)\n## {version} (2030-01-02)\n");
                fs::write(root.join("CHANGELOG.md"), changelog).unwrap();
                fs::write(root.join(UPGRADE), format!("release {commit}\n")).unwrap();
                previous_release(root)
            };
            assert_eq!(previous(&tree, "1.1.0").unwrap(), tree);
            assert!(previous(&tree, "1.2.0").unwrap_err().contains("commit of release 1.2.0"));
            assert!(previous("0000000", "1.1.0").unwrap_err().contains("needs a clone"));
        }
    );

    #[test]
    fn only_an_entry_that_begins_with_the_upgrade_steps_is_dated() {
        let entry = |text: &str| {
            dated(&format!("# Changelog\n\n## 1.2.0 (not released)\n\n{text}"), "1.2.0", "2030-01-02")
        };
        assert_eq!(
            entry("Upgrade node by node.\n").unwrap(),
            "# Changelog\n\n## 1.2.0 (2030-01-02)\n\nUpgrade node by node.\n"
        );
        assert!(entry("Fixes:\n\nUpgrade node by node.\n").unwrap_err().contains("upgrade steps"));
        assert!(
            dated("## 1.1.0 (not released)\n", "1.2.0", "2030-01-02").unwrap_err().contains("no heading")
        );
    }
}
