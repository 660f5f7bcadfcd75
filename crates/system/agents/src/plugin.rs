//! Fence agents of the older kind: plugins of the package `cluster-glue` (`external/ssh`, `null`, …), which its program
//! `stonith` runs. They take their parameters from the environment (rule 4.7.1).

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use crate::process::Spec;
use crate::search::{entries, executables, is_file_name, name};
use crate::{Agents, FenceRun, Outcome, exit_code};

/// What all of them can do, which their metadata does not say.
pub(crate) const ACTIONS: [&str; 4] = ["on", "off", "reboot", "list"];

/// Whether the name of a fence agent is that of a plugin.
pub(crate) fn is_plugin(kind: &str) -> bool {
    !kind.starts_with("fence_")
}

/// Where the plugins are, and what runs them.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plugins {
    /// The program `stonith`.
    pub program: PathBuf,
    /// Directories with libraries in `stonith2` and programs in `external`.
    pub directories: Vec<PathBuf>,
}

impl Default for Plugins {
    fn default() -> Self {
        Plugins {
            program: "/usr/sbin/stonith".into(),
            directories: vec!["/usr/lib/stonith/plugins".into(), "/usr/lib64/stonith/plugins".into()],
        }
    }
}

/// Libraries that are no devices by themselves but run what stands beside them.
const RUNNERS: [&str; 2] = ["external", "rhcs"];

impl Plugins {
    /// All that are installed.
    pub fn names(&self) -> Vec<String> {
        if !self.program.is_file() {
            return Vec::new();
        }
        let libraries = self.directories.iter().flat_map(|directory| entries(&directory.join("stonith2")));
        let libraries = libraries.filter_map(|path| Some(name(&path)?.strip_suffix(".so")?.to_owned()));
        let programs = self.directories.iter().flat_map(|directory| executables(&directory.join("external")));
        libraries
            .filter(|name| !RUNNERS.contains(&name.as_str()))
            .chain(programs.map(|name| format!("external/{name}")))
            .collect()
    }

    /// The file of a plugin, if it can be run.
    pub fn file(&self, kind: &str) -> Option<PathBuf> {
        let file = match kind.split_once('/') {
            Some(("external", name)) if is_file_name(name) => Path::new("external").join(name),
            None if is_file_name(kind) && !RUNNERS.contains(&kind) => {
                Path::new("stonith2").join(format!("{kind}.so"))
            }
            _ => return None,
        };
        let found =
            self.directories.iter().map(|directory| directory.join(&file)).find(|path| path.is_file());
        found.filter(|_| self.program.is_file())
    }
}

impl Agents {
    /// How a plugin is run. `input` is what another fence agent would read, secrets filled in.
    pub(crate) fn plugin_spec(&self, run: &FenceRun, input: &[(String, String)]) -> Result<Spec, Outcome> {
        if let Some(refusal) = lacks_target(input) {
            return Err(refusal);
        }
        let mut arguments: Vec<OsString> = vec!["-t".into(), run.agent.as_str().into()];
        arguments.extend(words(input).into_iter().map(OsString::from));
        let program = self.search.plugins.program.clone();
        let mut spec = self.spec(program, arguments, run.timeout, false);
        for (name, value) in input.iter().filter(|(name, _)| !matches!(name.as_str(), "action" | "agent")) {
            spec.environment.set(name, value);
        }
        Ok(spec)
    }
}

/// What `stonith` is told to do.
fn words(input: &[(String, String)]) -> Vec<&str> {
    let value = |name: &str| input.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str());
    match value("action").unwrap_or("reboot") {
        "metadata" => vec!["-m"],
        "list" | "hostlist" => vec!["-E", "-l"],
        "monitor" | "status" | "stat" => vec!["-E", "-S"],
        action => {
            let action = if action == "reboot" { "reset" } else { action };
            vec!["-E", "-T", action, value("nodename").unwrap_or_default()]
        }
    }
}

/// Without the name of a node `stonith` would explain itself and succeed.
fn lacks_target(input: &[(String, String)]) -> Option<Outcome> {
    let lacks = words(input).last() == Some(&"");
    lacks.then(|| Outcome::plain(crate::Status::Error, exit_code::ARGS, "no node to fence was named"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn input(pairs: &[(&str, &str)]) -> Vec<(String, String)> {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    #[test]
    fn actions_are_those_of_the_older_program() {
        let target = [("action", "reboot"), ("hostlist", "a b"), ("nodename", "a")];
        assert_eq!(words(&input(&target)), ["-E", "-T", "reset", "a"]);
        assert_eq!(words(&input(&[("action", "list")])), ["-E", "-l"]);
        assert_eq!(words(&input(&[("action", "monitor")])), ["-E", "-S"]);
        assert!(lacks_target(&input(&[("action", "off")])).is_some());
        assert!(lacks_target(&input(&[("action", "metadata")])).is_none());
    }

    #[test]
    fn names_never_lead_out_of_the_directories() {
        let plugins = Plugins { program: "/bin/sh".into(), directories: vec!["/".into()] };
        for name in ["external/../../bin/sh", "../bin/sh", "external", "external/", "other/x"] {
            assert_eq!(plugins.file(name), None, "{name}");
        }
    }
}
