//! `cargo xtask dist`: packages for Debian, and for RPM systems where `rpmbuild` is installed.

mod manual;
mod rpm;
mod tree;

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use tree::{Package, Tree};

/// What a package needs and replaces (rules 6.13.2, 6.13.4 and 6.13.5).
const PACKAGES: [Package; 4] = [
    Package {
        name: "systole",
        version: None,
        summary: "high-availability cluster resource manager, in the place of Pacemaker",
        control: "Depends: corosync (>= 3), pacemaker-common (>= 2.1), dbus, bzip2, libc6 (>= @LIBC@)\n\
            Recommends: libgnutls30 | libgnutls30t64, pacemaker-resource-agents, resource-agents, fence-agents\n\
            Provides: pacemaker (= 2.1.5), pacemaker-cli-utils (= 2.1.5)\n\
            Conflicts: pacemaker (<< 1:0), pacemaker-cli-utils, pacemaker-remote\n\
            Replaces: pacemaker (<< 1:0), pacemaker-cli-utils\n",
        scripts: Some("packaging/debian"),
        fill: Tree::systole,
    },
    Package {
        name: "systole-remote",
        version: None,
        summary: "daemon and tools for remote, guest and bundle nodes of Systole or Pacemaker",
        control: "Depends: pacemaker-common (>= 2.1), libgnutls30 | libgnutls30t64, libc6 (>= @LIBC@)\n\
            Recommends: pacemaker-resource-agents, resource-agents, dbus\n\
            Provides: pacemaker-remote (= 2.1.5), pacemaker-cli-utils (= 2.1.5)\n\
            Conflicts: systole, pacemaker, pacemaker-cli-utils, pacemaker-remote\n\
            Replaces: pacemaker-cli-utils, pacemaker-remote\n",
        scripts: Some("packaging/debian/remote"),
        fill: Tree::remote,
    },
    Package {
        name: "systole-pcs",
        version: None,
        summary: "the command pcs of Systole, in the place of the package pcs",
        control: "Depends: systole\nProvides: pcs (= 0.11.5)\nConflicts: pcs\nReplaces: pcs\n",
        scripts: None,
        fill: Tree::pcs,
    },
    Package {
        name: "pacemaker",
        version: Some("1:2.1.5+systole"),
        summary: "empty package for programs that ask for one of this name, such as crmsh 5",
        control: "Depends: systole\n",
        scripts: None,
        fill: Tree::empty,
    },
];

pub fn run(root: &Path, options: &[&str]) -> ExitCode {
    let folder = match options {
        [] => root.join("target/dist"),
        ["--out", folder] => PathBuf::from(folder),
        _ => {
            eprintln!("xtask: dist takes only --out DIR");
            return ExitCode::from(64);
        }
    };
    if !rpm::is_possible() {
        println!("no .rpm: it needs rpmbuild, which Debian's package 'rpm' has");
    }
    match crate::program::binary(root).and_then(|binary| build(root, &binary, &folder, rpm::is_possible())) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("xtask dist: {error}");
            ExitCode::FAILURE
        }
    }
}

/// Makes all packages of this program, and prints their files.
pub fn build(root: &Path, binary: &Path, folder: &Path, with_rpm: bool) -> Result<(), String> {
    std::fs::create_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let mut sums = String::new();
    for package in &PACKAGES {
        let tree = Tree::new(root, binary)?;
        (package.fill)(&tree)?;
        let path = package.deb(&tree, folder)?;
        println!("{}", path.display());
        sums += &checksum(&path)?;
        if with_rpm && let Some(path) = rpm::build(package, &tree, folder)? {
            println!("{} (untested on an RPM system)", path.display());
            sums += &checksum(&path)?;
        }
    }
    let list = folder.join("SHA256SUMS");
    std::fs::write(&list, sums).map_err(|error| format!("{}: {error}", list.display()))
}

/// The line for `sha256sum --check` in the file's folder.
fn checksum(file: &Path) -> Result<String, String> {
    let said = run_program("sha256sum", &[&file.to_string_lossy()])?;
    let sum = said.trim_start_matches('\\').split(' ').next().unwrap_or_default();
    Ok(format!("{sum}  {}\n", file.file_name().unwrap_or_default().to_string_lossy()))
}

/// Runs a program; its words are the error if it fails.
fn run_program(program: &str, words: &[&str]) -> Result<String, String> {
    let output = Command::new(program).args(words).output().map_err(|error| format!("{program}: {error}"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(format!("{program}: {}", String::from_utf8_lossy(&output.stderr).trim()))
}
