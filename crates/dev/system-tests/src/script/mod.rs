//! A system test as the commands that an administrator types on several hosts. Each `GROUP/NAME.txt` of this crate is the
//! test `GROUP::NAME`.
//!
//! ```text
//! ; a comment
//! hosts containers 3 pacemaker
//! # a title begins a step
//! node1,node2$ a shell command, on both hosts at once
//!   more lines of it
//! > it succeeds and prints this
//! off node2
//! ```
//!
//! | header | meaning |
//! | --- | --- |
//! | `hosts KINDS COUNT [IMAGE]` | one test for each kind in the comma list. Containers have an image |
//! | `in-ci` | part of `cargo xtask test`, with the first peer, and not on VMs |
//! | `peers systole 2.1.5 3.0.0` | one test for each `$PEER`. It leaves out the steps with `[not PEER]` in their title |
//! | `needs PACKAGE...` | Debian packages for this machine |
//!
//! | expectation | the command |
//! | --- | --- |
//! | none, or `> TEXT` | succeeds, and prints this |
//! | `! TEXT` | fails, and prints this |
//! | `~ TEXT` | is repeated until it prints this; without a text, until it succeeds |
//! | `- TEXT` | also does not print this |
//!
//! A command may have several expectations of one kind. Texts match whole words. Output that begins with `figure: ` is shown.
//! Commands run in `bash -e -o pipefail` with the functions of `shell/`. A host may also be `all`, `here` for this machine, an
//! [alias](crate::cluster::Cluster::resolve), or `qemu:HOST` for the monitor of a VM. Any other line is a directive: see
//! [`play`]. [`guide`] describes `include` and the steps that come from the manual.

mod command;
pub mod guide;
#[cfg(test)]
mod lint;
mod parse;
pub mod play;

use std::path::{Path, PathBuf};
use std::{fs, io};

pub use command::{Expect, Typed};
pub use parse::{Line, Script, Step};

use crate::cluster::{self, Backend, SYSTOLE, Setup};

/// A script with one kind of host and one peer.
#[derive(Debug, Clone)]
pub struct Test {
    pub name: String,
    pub file: PathBuf,
    pub script: Script,
    pub backend: Backend,
    pub peer: String,
    pub is_in_ci: bool,
}

impl Test {
    pub fn setup<'a>(&'a self, binary: &'a Path) -> Setup<'a> {
        let with_rpm = self.script.needs.iter().any(|package| package == "rpm");
        Setup { backend: self.backend, count: self.script.count, binary, peer: &self.peer, with_rpm }
    }
}

/// The tests of all scripts, by name.
pub fn all() -> io::Result<Vec<Test>> {
    let groups = fs::read_dir(cluster::folder())?.map(|group| Ok(group?.path()));
    in_folders(&groups.collect::<io::Result<Vec<_>>>()?)
}

/// The tests of the scripts in these folders, by name. A path that is not a folder has none.
pub fn in_folders(groups: &[PathBuf]) -> io::Result<Vec<Test>> {
    let mut files = Vec::new();
    for group in groups {
        let entries = fs::read_dir(group).into_iter().flatten().flatten();
        files.extend(entries.map(|entry| entry.path()));
    }
    files.retain(|file| file.extension().is_some_and(|extension| extension == "txt"));
    files.sort();
    Ok(files.iter().map(|file| tests_of(file)).collect::<io::Result<Vec<_>>>()?.concat())
}

fn tests_of(file: &Path) -> io::Result<Vec<Test>> {
    let script = Script::load(file)?;
    if script.backends.is_empty() {
        return Err(io::Error::other(format!("{}: the header has no line \"hosts\"", file.display())));
    }
    let stem = |path: &Path| path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
    let mut tests = Vec::new();
    for (kind, backend) in &script.backends {
        for peer in &script.peers {
            let parts = [(&stem(file), true), (kind, script.backends.len() > 1), (peer, peer != SYSTOLE)];
            let name: Vec<&str> = parts.iter().filter(|part| part.1).map(|part| part.0.as_str()).collect();
            tests.push(Test {
                name: format!("{}::{}", stem(&file.with_file_name("")), name.join("-")),
                file: file.to_owned(),
                script: script.clone(),
                backend: *backend,
                peer: peer.clone(),
                is_in_ci: script.is_in_ci && *peer == script.peers[0] && *backend != Backend::Vms,
            });
        }
    }
    Ok(tests)
}

pub fn unknown(words: &[&str]) -> io::Error {
    io::Error::other(format!("not understood: {}", words.join(" ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_script_can_be_read_and_its_pages_exist() {
        let tests = all().unwrap();
        assert!(tests.iter().any(|test| test.name == "machines::setup" && test.is_in_ci));
        for test in tests {
            for line in test.script.steps.iter().flat_map(|step| &step.lines) {
                let Line::Directive(line) = line else { continue };
                let words: Vec<&str> = line.split(' ').collect();
                let is_known = play::DIRECTIVES.contains(&words[0])
                    || test.name.starts_with("twin::") && ["ordered", "within", "varies"].contains(&words[0]);
                assert!(is_known && words.len() > 1, "{}: {line}", test.name);
                assert!(
                    words[0] != "page" || test_support::workspace_root().join(words[1]).exists(),
                    "{line}"
                );
            }
        }
    }
}
