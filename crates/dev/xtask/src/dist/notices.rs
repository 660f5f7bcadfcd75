//! The copyright notices and licence texts of the third-party code in the program.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::{fs, io};

use test_support::program::cargo;

/// Licence files of code that does not come from a crate, one folder for each component.
const OTHERS: &str = "packaging/licences";

/// One text for all components. Fails if one of them has no licence file.
pub fn collect(root: &Path) -> Result<String, String> {
    let mut components = crates(root)?;
    let failed = |error| format!("{OTHERS}: {error}");
    for entry in fs::read_dir(root.join(OTHERS)).map_err(failed)? {
        let entry = entry.map_err(failed)?;
        components.insert(entry.file_name().display().to_string(), entry.path());
    }
    render(&components)
}

/// The toolchain's notices for Rust's standard library. Those from rustup have the file; a distribution's may not.
pub fn standard_library() -> Option<PathBuf> {
    let sysroot = super::run_program("rustc", &["--print=sysroot"]).ok()?;
    Some(Path::new(sysroot.trim()).join("share/doc/rust/COPYRIGHT-library.html")).filter(|file| file.exists())
}

/// The names and source folders of the third-party crates that are linked into the program.
fn crates(root: &Path) -> Result<BTreeMap<String, PathBuf>, String> {
    // `cargo metadata` alone would add what only the features of tests and tools need
    let tree = cargo(
        root,
        &["tree", "--locked", "--package=systole", "--edges=normal,no-proc-macro", "--prefix=none"],
    )
    .output()
    .map_err(|error| format!("cargo tree: {error}"))?;
    if !tree.status.success() {
        return Err(format!("cargo tree: {}", String::from_utf8_lossy(&tree.stderr).trim()));
    }
    let tree = String::from_utf8_lossy(&tree.stdout);
    let linked: BTreeSet<_> = tree.lines().filter_map(|line| line.split(" (").next()).collect();
    let metadata = metadata(root)?;
    let packages = metadata["packages"].as_array().into_iter().flatten();
    let found = packages.filter(|package| !package["source"].is_null()).filter_map(|package| {
        let name = format!("{} v{}", package["name"].as_str()?, package["version"].as_str()?);
        let folder = Path::new(package["manifest_path"].as_str()?).parent()?;
        linked.contains(name.as_str()).then(|| (name, folder.to_owned()))
    });
    Ok(found.collect())
}

/// Prints each distinct text once, below the files that have it.
fn render(components: &BTreeMap<String, PathBuf>) -> Result<String, String> {
    let mut texts: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for (name, folder) in components {
        let failed = |error| format!("{}: {error}", folder.display());
        let files = licence_files(folder, Path::new("")).map_err(failed)?;
        if files.is_empty() {
            return Err(format!(
                "{name} has no licence file in {} (see docs/reference/licences.md)",
                folder.display()
            ));
        }
        for file in files {
            let text = String::from_utf8_lossy(&fs::read(folder.join(&file)).map_err(failed)?).into_owned();
            texts.entry(text).or_default().insert(format!("{name}: {}\n", file.display()));
        }
    }
    let rule = "=".repeat(80);
    let sections: BTreeSet<_> = texts
        .into_iter()
        .map(|(text, files)| format!("\n{rule}\n{}{rule}\n\n{}\n", String::from_iter(files), text.trim_end()))
        .collect();
    Ok(format!("Systole contains the following third-party code.\n{}", String::from_iter(sections)))
}

/// Paths relative to `folder`. Subfolders count, because crates bundle other projects' code with its notices.
fn licence_files(folder: &Path, below: &Path) -> io::Result<Vec<PathBuf>> {
    const WORDS: [&str; 5] = ["license", "licence", "copying", "copyright", "notice"];
    let mut files = Vec::new();
    for entry in fs::read_dir(folder.join(below))? {
        let entry = entry?;
        let path = below.join(entry.file_name());
        let name = path.to_string_lossy().to_lowercase();
        if entry.file_type()?.is_dir() {
            files.extend(licence_files(folder, &path)?);
        } else if WORDS.iter().any(|word| name.contains(word)) && !name.ends_with(".rs") {
            files.push(path);
        }
    }
    Ok(files)
}

/// All crates for Linux, including those of tests and tools.
fn metadata(root: &Path) -> Result<serde_json::Value, String> {
    let output =
        test_support::program::cargo(root, &["metadata", "--locked", "--all-features", "--format-version=1"])
            .args(["x86_64", "aarch64"].map(|cpu| format!("--filter-platform={cpu}-unknown-linux-gnu")))
            .stderr(std::process::Stdio::inherit())
            .output()
            .map_err(|error| format!("cargo metadata: {error}"))?;
    serde_json::from_slice(&output.stdout).map_err(|_| format!("cargo metadata: {}", output.status))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_code_in_the_program_is_listed() {
        let text = collect(&test_support::workspace_root()).unwrap();
        for wanted in ["\nring v", ": third_party/fiat/LICENSE\n", "\nsvelte: ", "Apache License"] {
            assert!(text.contains(wanted), "{wanted}");
        }
        assert!(!text.contains("\nproptest v") && !text.contains("\nscheduler v"));
    }

    #[test]
    fn a_component_needs_a_licence_file() {
        let folder = tempfile::tempdir().unwrap();
        let components = ["a", "b"].map(|name| (name.to_owned(), folder.path().to_owned())).into();
        assert!(render(&components).unwrap_err().starts_with("a has no licence file"));
        fs::write(folder.path().join("COPYING"), "the terms").unwrap();
        let text = render(&components).unwrap();
        assert!(text.contains("a: COPYING\nb: COPYING\n") && text.matches("the terms").count() == 1);
    }
}
