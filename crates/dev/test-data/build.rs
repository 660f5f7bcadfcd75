//! Sets `cfg(has_shared)` if `../shared` is beside the checkout, and writes `needs_program!` for the programs that are installed. The
//! test harness can only ignore a test at compile time.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

/// The programs that tests need, and that a minimal system lacks.
const PROGRAMS: [&str; 3] = ["dbus-daemon", "git", "python3"];

fn main() -> Result<(), Box<dyn Error>> {
    let shared = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../../../../shared");
    println!("cargo::rustc-check-cfg=cfg(has_shared)");
    println!("cargo::rustc-env=SHARED={}", shared.display());
    let watched = if shared.exists() {
        println!("cargo::rustc-cfg=has_shared");
        // one file is enough to notice that the folder is gone, and other changes in it rebuild nothing
        shared.join("conformance/scheduler/args.tsv")
    } else {
        watch_for(&shared, "shared")?
    };
    println!("cargo::rerun-if-changed={}", watched.display());
    let rules = PROGRAMS.into_iter().map(rule).collect::<Result<String, _>>()?;
    let head =
        "/// Marks a test that starts a program. It is ignored if that is not installed.\n#[macro_export]";
    let file = Path::new(&env::var("OUT_DIR")?).join("needs_program.rs");
    Ok(fs::write(file, format!("{head}\nmacro_rules! needs_program {{\n{rules}}}\n"))?)
}

/// The rule of `needs_program!` for one program.
fn rule(program: &str) -> Result<String, Box<dyn Error>> {
    let usual = Path::new("/usr/bin").join(program);
    let folders = env::var_os("PATH").unwrap_or_default();
    let others = env::split_paths(&folders).map(|folder| folder.join(program));
    let (attribute, watched) = match std::iter::once(usual.clone()).chain(others).find(|it| it.is_file()) {
        Some(found) => (String::new(), found),
        None => (format!("#[ignore = \"needs {program}\"]"), watch_for(&usual, program)?),
    };
    println!("cargo::rerun-if-changed={}", watched.display());
    Ok(format!("    ({program:?}, $test:item) => {{ {attribute} $test }};\n"))
}

/// A folder that cargo sees as changed once `absent` exists. Watching a missing path would rebuild on every run, but cargo skips
/// a dangling link inside a watched folder. The link is dated in the future, because its target may arrive with old dates.
fn watch_for(absent: &Path, name: &str) -> Result<PathBuf, Box<dyn Error>> {
    let folder = Path::new(&env::var("OUT_DIR")?).join(name);
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    fs::create_dir(&folder)?;
    let link = folder.join("link");
    std::os::unix::fs::symlink(absent, &link)?;
    for (path, date) in [(&link, "210001010000"), (&folder, "200001010000")] {
        if !Command::new("touch").args(["-h", "-t", date]).arg(path).status()?.success() {
            return Err(format!("cannot set the date of {}", path.display()).into());
        }
    }
    Ok(folder)
}
