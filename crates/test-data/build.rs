//! Sets `cfg(has_shared)` if `../shared` is beside the checkout, and `cfg(has_dbus)` if `dbus-daemon` is installed. The test harness can only
//! ignore a test at compile time.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

fn main() -> Result<(), Box<dyn Error>> {
    let shared = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../../../shared");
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
    println!("cargo::rustc-check-cfg=cfg(has_dbus)");
    let dbus = Path::new("/usr/bin/dbus-daemon");
    let watched = if dbus.exists() {
        println!("cargo::rustc-cfg=has_dbus");
        dbus.to_owned()
    } else {
        watch_for(dbus, "dbus")?
    };
    println!("cargo::rerun-if-changed={}", watched.display());
    Ok(())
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
