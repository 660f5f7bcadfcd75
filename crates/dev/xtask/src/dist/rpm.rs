//! The same files as RPM packages (rule 6.16). Relations and scripts of each are in `packaging/rpm/NAME.spec`.

use std::path::{Path, PathBuf};

use super::run_program;
use super::tree::{Package, Tree};

/// `None` if the package is only for Debian.
pub fn name(package: &Package) -> Option<&'static str> {
    match package.name {
        "pcs" => None,
        "pacemaker-cli-utils" => Some("pacemaker-cli"),
        name => Some(name),
    }
}

pub fn build(package: &Package, name: &str, tree: &Tree, folder: &Path) -> Result<PathBuf, String> {
    let body = match package.stands_in_for {
        Some(_) => tree.read("packaging/rpm/stand-in.spec")?,
        // it has no unit, and so none of the common scripts
        None if package.scripts.is_none() => tree.read(&format!("packaging/rpm/{name}.spec"))?,
        None => tree.read(&format!("packaging/rpm/{name}.spec"))? + &tree.read("packaging/rpm/common.inc")?,
    };
    let work = tempfile::tempdir().map_err(|error| error.to_string())?;
    let version = package.version();
    // the epoch is a tag of its own
    let version = version.split_once(':').map_or(version.as_str(), |(_, version)| version);
    let head = format!(
        "Name: {name}\nVersion: {version}\nRelease: 1\nSummary: {}\nLicense: GPL-2.0-or-later\nAutoReqProv: no\n",
        package.summary
    );
    let spec = work.path().join("package.spec");
    std::fs::write(&spec, head + &body).map_err(|error| error.to_string())?;
    let file = format!("{name}-{version}-1.{}.rpm", tree.binary.arch.name);
    let out = std::path::absolute(folder).map_err(|error| error.to_string())?;
    let macros = [
        format!("_topdir {}", work.path().display()),
        format!("_dbpath {}/database", work.path().display()),
        format!("_rpmdir {}", out.display()),
        format!("_rpmfilename {file}"),
        format!("tree {}", tree.path().display()),
        format!("libc {}", tree.binary.libc),
        format!("checkout {}", tree.root.display()),
        "debug_package %{nil}".to_owned(),
        "__os_install_post %{nil}".to_owned(),
        "_build_id_links none".to_owned(),
        "_binary_payload w3.zstdio".to_owned(),
    ];
    let spec = spec.to_string_lossy();
    let words: Vec<&str> = macros
        .iter()
        .flat_map(|text| ["--define", text])
        .chain(["--target", tree.binary.arch.name, "-bb", &spec])
        .collect();
    run_program("rpmbuild", &words)?;
    Ok(folder.join(file))
}
