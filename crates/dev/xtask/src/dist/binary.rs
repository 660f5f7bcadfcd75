//! The program that is packaged. It may be for another architecture than this machine's.

use std::path::{Path, PathBuf};

use super::portable::Toolchain;
use super::run_program;

#[derive(Clone, Copy)]
pub struct Arch {
    /// As Rust, RPM and QEMU call it.
    pub name: &'static str,
    pub debian: &'static str,
    pub conda: &'static str,
    /// As `readelf` prints it.
    machine: &'static str,
}

impl Arch {
    pub const ALL: [Arch; 2] = [
        Arch { name: "x86_64", debian: "amd64", conda: "linux-64", machine: "X86-64" },
        Arch { name: "aarch64", debian: "arm64", conda: "linux-aarch64", machine: "AArch64" },
    ];

    pub fn parse(word: &str) -> Result<Arch, String> {
        let found = Arch::ALL.into_iter().find(|it| it.name == word.replace('-', "_") || it.debian == word);
        found.ok_or_else(|| format!("unknown architecture {word:?}: use x86_64 or aarch64"))
    }

    pub fn triple(self) -> String {
        format!("{}-unknown-linux-gnu", self.name)
    }

    /// `None` for the architecture of this machine.
    pub fn emulator(self) -> Option<String> {
        (self.name != std::env::consts::ARCH).then(|| format!("qemu-{}", self.name))
    }
}

#[derive(Clone)]
pub struct Binary {
    pub path: PathBuf,
    pub arch: Arch,
    /// The oldest glibc that it runs with.
    pub libc: String,
    /// The words that start it.
    command: Vec<String>,
}

impl Binary {
    pub fn open(root: &Path, path: &Path) -> Result<Binary, String> {
        let file = path.to_string_lossy().into_owned();
        let headers = run_program("readelf", &["--file-header", "--version-info", &file])?;
        let arch = Arch::ALL.into_iter().find(|it| headers.contains(it.machine));
        let arch = arch.ok_or("packages can be made only for x86_64 and aarch64")?;
        let mut command = match arch.emulator() {
            Some(_) => Toolchain::install(root, arch)?.runner(),
            None => Vec::new(),
        };
        command.push(file);
        let libc = oldest_glibc(&headers).ok_or("the program is not linked with glibc")?;
        Ok(Binary { path: path.to_owned(), arch, libc, command })
    }

    pub fn run(&self, arguments: &[&str]) -> Result<String, String> {
        let words: Vec<&str> =
            self.command.iter().map(String::as_str).chain(arguments.iter().copied()).collect();
        run_program(words[0], &words[1..])
    }
}

/// From the symbol versions that a program needs.
fn oldest_glibc(needs: &str) -> Option<String> {
    let minors = needs
        .split("Name: GLIBC_2.")
        .skip(1)
        .filter_map(|rest| rest.split([' ', '.']).next()?.parse::<u32>().ok());
    minors.chain(needs.contains("GLIBC_ABI_DT_RELR").then_some(36)).max().map(|minor| format!("2.{minor}"))
}
