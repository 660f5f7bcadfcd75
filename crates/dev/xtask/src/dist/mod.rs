//! `cargo xtask dist`: .deb packages where `dpkg-deb` is installed, RPMs where `rpmbuild` is, and an archive of the program.

mod binary;
mod notices;
pub mod portable;
mod rpm;
mod tree;

use std::path::{Path, PathBuf};
use std::process::Command;

pub use binary::Arch;
use binary::Binary;
use portable::Toolchain;
use tree::{Package, Tree};

use crate::tools::is_installed;

/// What a package needs and replaces (rules 6.13.2, 6.13.4 and 6.13.5).
const PACKAGES: [Package; 8] = [
    Package {
        name: "systole",
        stands_in_for: None,
        summary: "high-availability cluster resource manager that replaces Pacemaker",
        control: "Depends: corosync (>= 3), pacemaker-common (>= 2.0), pacemaker-resource-agents, dbus, libc6 (>= @LIBC@)\n\
            Recommends: libgnutls30 | libgnutls30t64, resource-agents, fence-agents\n\
            Provides: pacemaker (= 2.1.5), pacemaker-cli-utils (= 2.1.5)\n\
            Conflicts: pacemaker (<< 1:0), pacemaker-cli-utils (<< 1:0), pacemaker-remote (<< 1:0)\n\
            Replaces: pacemaker (<< 1:0), pacemaker-cli-utils (<< 1:0)\n",
        scripts: Some("packaging/debian"),
        fill: Tree::systole,
    },
    Package {
        name: "systole-remote",
        stands_in_for: None,
        summary: "daemon and tools for remote, guest and bundle nodes of Systole or Pacemaker",
        control: "Depends: pacemaker-common (>= 2.0), pacemaker-resource-agents, libgnutls30 | libgnutls30t64, libc6 (>= @LIBC@)\n\
            Recommends: resource-agents, dbus\n\
            Provides: pacemaker-remote (= 2.1.5), pacemaker-cli-utils (= 2.1.5)\n\
            Conflicts: systole, pacemaker (<< 1:0), pacemaker-cli-utils (<< 1:0), pacemaker-remote (<< 1:0)\n\
            Replaces: pacemaker-cli-utils (<< 1:0), pacemaker-remote (<< 1:0)\n",
        scripts: Some("packaging/debian/remote"),
        fill: Tree::remote,
    },
    Package {
        name: "systole-pcs",
        stands_in_for: None,
        summary: "Systole's pcs command, which replaces the pcs package",
        control: "Depends: systole | systole-remote\nProvides: pcs (= 0.11.5)\n\
            Conflicts: pcs (<< 1:0), pcs-snmp\nReplaces: pcs (<< 1:0)\n",
        scripts: Some("packaging/debian/pcs"),
        fill: Tree::pcs,
    },
    Package {
        name: "systole-postgresql",
        stands_in_for: None,
        summary: "resource agent for replicated PostgreSQL under Systole or Pacemaker",
        control: "Depends: libc6 (>= @LIBC@)\nRecommends: resource-agents\nSuggests: postgresql (>= 15)\n",
        scripts: None,
        fill: Tree::postgresql,
    },
    stand_in("pacemaker", "2.1.5", NEEDS_SYSTOLE),
    stand_in("pacemaker-cli-utils", "2.1.5", NEEDS_SYSTOLE),
    stand_in("pacemaker-remote", "2.1.5", NEEDS_SYSTOLE),
    stand_in("pcs", "0.11.5", "Depends: systole-pcs\n"),
];

const NEEDS_SYSTOLE: &str = "Depends: systole | systole-remote\n";

/// An empty package with the name of one of Debian's. apt and Ansible prefer a real package to `Provides`.
const fn stand_in(name: &'static str, version: &'static str, control: &'static str) -> Package {
    Package {
        name,
        stands_in_for: Some(version),
        summary: "empty stand-in: Systole does the work of this package",
        control,
        scripts: Some("packaging/debian/stand-in"),
        fill: Tree::empty,
    }
}

#[derive(Default)]
pub struct Options<'a> {
    out: Option<&'a str>,
    portable: Option<Arch>,
    profile: Option<&'a str>,
}

impl<'a> Options<'a> {
    pub fn parse(words: &[&'a str]) -> Result<Options<'a>, String> {
        let mut options = Options::default();
        for pair in words.chunks(2) {
            match pair {
                ["--out", folder] => options.out = Some(folder),
                ["--portable", arch] => options.portable = Some(Arch::parse(arch)?),
                ["--profile", name] if words.contains(&"--portable") => options.profile = Some(name),
                _ => return Err("dist takes [--out DIR] [--portable ARCH [--profile NAME]]".to_owned()),
            }
        }
        Ok(options)
    }
}

pub fn run(root: &Path, options: &Options) -> Result<(), String> {
    let with_rpm = is_installed("rpmbuild");
    match (is_installed("dpkg-deb"), with_rpm) {
        (false, false) => {
            return Err("packages need dpkg-deb, or rpmbuild from the package rpm-build".to_owned());
        }
        (false, true) => println!("no .deb: it needs dpkg-deb"),
        (true, false) => println!("no .rpm: it needs rpmbuild, which Debian's package 'rpm' has"),
        (true, true) => {}
    }
    let binary = match options.portable {
        Some(arch) => Toolchain::install(root, arch)?.build(options.profile.unwrap_or("release"))?,
        None => crate::program::binary(root)?,
    };
    let folder = options.out.map_or_else(|| root.join("target/dist"), PathBuf::from);
    // the documented file patterns would match the packages of an earlier version too
    if options.out.is_none() && folder.exists() {
        std::fs::remove_dir_all(&folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    }
    build(root, &binary, &folder, with_rpm)
}

/// Makes all packages of this program, and prints their files.
pub fn build(root: &Path, binary: &Path, folder: &Path, with_rpm: bool) -> Result<(), String> {
    let (binary, with_deb) = (Binary::open(root, binary)?, !with_rpm || is_installed("dpkg-deb"));
    eprintln!("   Packaging for {} with glibc {} or newer", binary.arch.name, binary.libc);
    std::fs::create_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    let packages: Vec<_> = PACKAGES.iter().filter(|it| with_deb || rpm::name(it).is_some()).collect();
    let mut sums = String::new();
    for (number, package) in (1..).zip(&packages) {
        eprintln!("   Packaging {} ({number}/{})", package.name, packages.len());
        let tree = Tree::new(root, &binary)?;
        (package.fill)(&tree)?;
        let deb = with_deb.then(|| package.deb(&tree, folder));
        let rpm =
            rpm::name(package).filter(|_| with_rpm).map(|name| rpm::build(package, name, &tree, folder));
        for path in deb.into_iter().chain(rpm) {
            let path = path?;
            println!("{}", path.display());
            sums += &checksum(&path)?;
        }
    }
    let archive = archive(&Tree::new(root, &binary)?, binary.arch.name, folder)?;
    println!("{}", archive.display());
    sums += &checksum(&archive)?;
    let list = folder.join("SHA256SUMS");
    std::fs::write(&list, sums).map_err(|error| format!("{}: {error}", list.display()))
}

/// The program and its documents in one folder, for use beside Pacemaker.
fn archive(tree: &Tree, arch: &str, folder: &Path) -> Result<PathBuf, String> {
    let name = format!("systole-{}-{arch}", env!("CARGO_PKG_VERSION"));
    tree.bare(&name)?;
    let file = folder.join(format!("{name}.tar.gz"));
    let (to, from) = (format!("--file={}", file.display()), format!("--directory={}", tree.path().display()));
    run_program(
        "tar",
        &[
            "--create",
            "--gzip",
            "--sort=name",
            "--owner=0",
            "--group=0",
            "--numeric-owner",
            &to,
            &from,
            &name,
        ],
    )?;
    Ok(file)
}

/// The line for `sha256sum --check` in the file's folder.
fn checksum(file: &Path) -> Result<String, String> {
    let said = run_program("sha256sum", &[&file.to_string_lossy()])?;
    let sum = said.trim_start_matches('\\').split(' ').next().unwrap_or_default();
    Ok(format!("{sum}  {}\n", file.file_name().unwrap_or_default().to_string_lossy()))
}

/// Runs a program; its words are the error if it fails.
fn run_program(program: &str, words: &[&str]) -> Result<String, String> {
    let output = Command::new(program)
        .args(words)
        .env("LC_ALL", "C")
        .output()
        .map_err(|error| format!("{program}: {error}"))?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).into_owned());
    }
    Err(format!("{program}: {}", String::from_utf8_lossy(&output.stderr).trim()))
}
