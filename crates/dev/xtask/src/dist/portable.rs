//! Builds for glibc 2.28 with the user's Rust and a C toolchain from conda-forge, and tests them.

use std::path::{Path, PathBuf};
use std::process::Command;

use test_support::program::{cargo, in_workspace, succeed};

use super::binary::Arch;
use super::{is_installed, run_program};

/// That of RHEL 8.
const GLIBC: &str = "2.28";

/// A C compiler and a sysroot for one architecture.
pub struct Toolchain {
    root: PathBuf,
    prefix: PathBuf,
    arch: Arch,
}

/// The error names what is missing to build and run programs for this architecture.
pub fn ready(arch: Arch) -> Result<(), String> {
    if !is_installed("micromamba") {
        return Err("a portable build needs micromamba (https://mamba.readthedocs.io)".to_owned());
    }
    if !has_standard_library(arch) {
        return Err(format!("a build for {} needs 'rustup target add {}'", arch.name, arch.triple()));
    }
    match arch.emulator().filter(|it| !is_installed(it)) {
        Some(emulator) => {
            Err(format!("a build for {} needs {emulator}, from the package qemu-user", arch.name))
        }
        None => Ok(()),
    }
}

fn has_standard_library(arch: Arch) -> bool {
    run_program("rustc", &["--print=target-libdir", "--target", &arch.triple()])
        .is_ok_and(|folder| Path::new(folder.trim()).is_dir())
}

impl Toolchain {
    /// Downloads it into `target/portable` the first time.
    pub fn install(root: &Path, arch: Arch) -> Result<Toolchain, String> {
        ready(arch)?;
        let packages = [
            "patchelf".to_owned(),
            format!("gcc_impl_{}", arch.conda),
            format!("sysroot_{}={GLIBC}", arch.conda),
        ];
        let prefix = crate::tools::conda(root, &format!("portable/{}-{GLIBC}", arch.name), &packages)?;
        Ok(Toolchain { root: root.to_owned(), prefix, arch })
    }

    fn tool(&self, name: &str) -> PathBuf {
        self.prefix.join("bin").join(name)
    }

    fn output(&self) -> PathBuf {
        self.prefix.with_file_name("build")
    }

    fn sysroot(&self) -> String {
        format!("{}/{}-conda-linux-gnu/sysroot", self.prefix.display(), self.arch.name)
    }

    /// The search path for glibc and libgcc.
    fn libraries(&self) -> String {
        let versions = self.prefix.join(format!("lib/gcc/{}-conda-linux-gnu", self.arch.name)).read_dir();
        let gcc = versions.into_iter().flatten().flatten().map(|it| format!(":{}", it.path().display()));
        format!("{}/lib64{}", self.sysroot(), String::from_iter(gcc))
    }

    /// The words before a program of this architecture; none if this machine runs it.
    pub fn runner(&self) -> Vec<String> {
        let words = |emulator| {
            [
                emulator,
                "-L".into(),
                self.sysroot(),
                "-E".into(),
                format!("LD_LIBRARY_PATH={}", self.libraries()),
            ]
        };
        self.arch.emulator().into_iter().flat_map(words).collect()
    }

    fn cargo(&self, arguments: &[&str]) -> Command {
        let triple = self.arch.triple();
        let [gcc, ar] =
            ["gcc", "ar"].map(|it| self.tool(&format!("{}-conda-linux-gnu-{it}", self.arch.name)));
        let mut cargo = cargo(&self.root, arguments);
        cargo.args(["--locked", "--target", &triple]);
        cargo.arg(format!("--config=target.{triple}.linker={gcc:?}"));
        cargo.args(
            self.arch.emulator().map(|_| format!("--config=target.{triple}.runner={:?}", self.runner())),
        );
        cargo.env("CARGO_TARGET_DIR", self.output());
        cargo.env(format!("CC_{triple}"), gcc).env(format!("AR_{triple}"), ar);
        cargo
    }

    /// Builds the program with this profile.
    pub fn build(&self, profile: &str) -> Result<PathBuf, String> {
        succeed(&mut self.cargo(&[
            "build",
            "--package=systole",
            "--package=postgresql-agent",
            "--profile",
            profile,
        ]))?;
        let built =
            self.output().join(self.arch.triple()).join(if profile == "dev" { "debug" } else { profile });
        // conda's gcc makes programs look for libraries in its own folder
        self.patched(&built.join(test_support::program::AGENT), "portable", &["--remove-rpath"])?;
        self.patched(&built.join("systole"), "portable", &["--remove-rpath"])
    }

    /// A copy in a subfolder, changed by `patchelf`.
    fn patched(&self, program: &Path, folder: &str, options: &[&str]) -> Result<PathBuf, String> {
        let copy = program.with_file_name(folder).join(program.file_name().unwrap_or_default());
        succeed(Command::new("install").arg("-D").arg(program).arg(&copy))?;
        succeed(Command::new(self.tool("patchelf")).args(options).arg(&copy))?;
        Ok(copy)
    }

    /// Runs the demo on the old glibc. Under emulation the program cannot start itself, so there the scheduler cases and
    /// scenarios run instead.
    pub fn test(&self) -> Result<(), String> {
        if self.arch.emulator().is_some() {
            let tests = ["--package=compare", "--test=recorded", "--package=simulator", "--test=scenarios"];
            return succeed(self.cargo(&["test"]).args(tests));
        }
        let (loader, libraries) = (format!("{}/lib64/ld-{GLIBC}.so", self.sysroot()), self.libraries());
        let options = ["--set-interpreter", &loader, "--force-rpath", "--set-rpath", &libraries];
        let program = self.patched(&self.build("release")?, "old-glibc", &options)?;
        let loaded = run_program(&loader, &["--list", &program.to_string_lossy()])?;
        if !loaded.contains(&format!("{}/lib64/libc.so.6", self.sysroot())) {
            return Err(format!("the demo would not use glibc {GLIBC}:\n{loaded}"));
        }
        succeed(in_workspace(&self.root, program).args(["demo", "--script"]))
    }
}
