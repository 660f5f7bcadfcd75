//! The step `lint`: linters and type checkers for the languages other than Rust, and the licences of dependencies.

mod files;
mod licences;

use std::fs;
use std::path::{Path, PathBuf};

use test_support::packages;
use test_support::program::{self, in_workspace, succeed};
use test_support::report::Report;

use crate::console;
use files::Language;

/// The pinned versions. Debian 12 has no package of ruff.
const RUFF: &str = "0.17.9";
const MYPY: &str = "2.5.0";

pub fn check(root: &Path, report: &mut Report) {
    report.record("licences of crates", licences::check_crates(root));
    report.record("licences of npm packages", licences::check_npm(&root.join(console::SOURCES)));
    let new = match files::new_files(root, include_str!("../../lint/older-files.txt")) {
        Ok(new) => new,
        Err(why) => return report.fail(format!("lint: {why}"), 1),
    };
    let of = |language| new.iter().filter(|it| it.0 == language).map(|it| it.1.as_path()).collect::<Vec<_>>();
    let mut lint = Lint { root, report };
    lint.shell(&of(Language::Shell));
    lint.web(&of(Language::Web));
    lint.python(&of(Language::Python));
}

struct Lint<'a> {
    root: &'a Path,
    report: &'a mut Report,
}

impl Lint<'_> {
    fn shell(&mut self, files: &[&Path]) {
        if self.has_work("shellcheck", files)
            && self.provide("shellcheck", "shellcheck", &["shellcheck", "--version"])
        {
            let options = ["--external-sources", "--source-path=SCRIPTDIR"];
            self.run("shellcheck", Ok("shellcheck".into()), &options, files);
        }
    }

    fn web(&mut self, files: &[&Path]) {
        if let Err(why) = console::require_node() {
            return self.report.skip("svelte-check and eslint", why);
        }
        if let Err(why) = console::install_packages(self.root) {
            return self.report.fail(format!("svelte-check and eslint: {why}"), 1);
        }
        self.report.record("svelte-check", console::npm(self.root, &["run", "--silent", "check"]));
        if self.has_work("eslint", files) {
            let eslint = self.root.join(console::SOURCES).join("node_modules/.bin/eslint");
            let config = format!("--config={}/eslint.config.js", console::SOURCES);
            self.run("eslint", Ok(eslint), &[&config, "--max-warnings=0"], files);
        }
    }

    fn python(&mut self, files: &[&Path]) {
        const TOOLS: &str = "ruff and mypy";
        if !self.has_work(TOOLS, files)
            || !self.provide(TOOLS, "python3-venv", &["python3", "-c", "import ensurepip"])
        {
            return;
        }
        self.run("ruff", python_tool(self.root, "ruff", RUFF), &["check", "--no-cache"], files);
        let sources: Vec<&Path> = files.iter().copied().filter(|file| !files::is_test(file)).collect();
        if self.has_work("mypy", &sources) {
            let cache = format!("--cache-dir={}/lint/mypy-cache", program::target(self.root).display());
            let options = ["--strict", "--scripts-are-modules", &cache];
            self.run("mypy", python_tool(self.root, "mypy", MYPY), &options, &sources);
        }
    }

    /// A tool without files is not installed, and counts as neither passed nor skipped.
    fn has_work(&self, name: &str, files: &[&Path]) -> bool {
        println!("files for {name}: {}", files.len());
        !files.is_empty()
    }

    /// Installs a Debian package as root if the command `probe` fails. Reports a skip if it cannot.
    fn provide(&mut self, name: &str, package: &str, probe: &[&str]) -> bool {
        let output = in_workspace(self.root, probe[0]).args(&probe[1..]).output();
        let provided = match output {
            Ok(output) if output.status.success() => Ok(()),
            _ if test_support::is_root() => packages::install_only(&[package]),
            _ => Err(format!("needs the package {package}")),
        };
        provided.map_err(|why| self.report.skip(name, why)).is_ok()
    }

    fn run(&mut self, name: &str, tool: Result<PathBuf, String>, options: &[&str], files: &[&Path]) {
        let outcome = tool.and_then(|tool| succeed(in_workspace(self.root, tool).args(options).args(files)));
        self.report.record(name, outcome);
    }
}

/// Installs a tool from PyPI into a virtual environment of its own below `target`, once.
fn python_tool(root: &Path, name: &str, version: &str) -> Result<PathBuf, String> {
    let venv = program::target(root).join(format!("lint/{name}-{version}"));
    let complete = venv.join("complete");
    if !complete.exists() {
        println!("installing {name} {version}");
        succeed(in_workspace(root, "python3").args(["-m", "venv", "--clear"]).arg(&venv))?;
        let install = [
            "install",
            "--quiet",
            "--disable-pip-version-check",
            "--no-compile",
            &format!("{name}=={version}"),
        ];
        succeed(in_workspace(root, venv.join("bin/pip")).args(install))?;
        fs::write(&complete, "").map_err(|error| format!("{}: {error}", complete.display()))?;
    }
    Ok(venv.join("bin").join(name))
}
