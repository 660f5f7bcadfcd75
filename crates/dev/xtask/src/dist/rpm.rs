//! The same files as RPM packages (rule 6.16). Relations and scripts of each are in `packaging/rpm/NAME.spec`.

use std::path::{Path, PathBuf};

use super::run_program;
use super::tree::{Package, Tree};

pub fn build(package: &Package, tree: &Tree, folder: &Path) -> Result<PathBuf, String> {
    let own = tree.read(&format!("packaging/rpm/{}.spec", package.name))?;
    let work = tempfile::tempdir().map_err(|error| error.to_string())?;
    let (name, version) = (package.name, package.version());
    let head = format!(
        "Name: {name}\nVersion: {version}\nRelease: 1\nSummary: {}\nLicense: GPL-2.0-or-later\nAutoReqProv: no\n",
        package.summary
    );
    let spec = work.path().join("package.spec");
    std::fs::write(&spec, head + &own + &tree.read("packaging/rpm/common.inc")?)
        .map_err(|error| error.to_string())?;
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
