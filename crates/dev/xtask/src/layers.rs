//! The folders of `crates/`, and the crates in them.

use std::fs;
use std::path::{Path, PathBuf};

/// A crate depends only on those of its own layer and of earlier ones. Its tests may use any.
const LAYERS: [&str; 6] = ["model", "core", "analysis", "system", "frontends", "dev"];

/// So many of the first layers have only pure crates.
const PURE: usize = 3;

fn subfolders(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut found = Vec::from_iter(entries.map(|entry| entry.path()).filter(|path| path.is_dir()));
    found.sort();
    found
}

/// The folder of each crate.
pub fn crates(root: &Path) -> Vec<PathBuf> {
    subfolders(&root.join("crates")).iter().flat_map(|layer| subfolders(layer)).collect()
}

pub fn name(folder: &Path) -> String {
    folder.file_name().unwrap_or_default().to_string_lossy().into_owned()
}

/// The folder of the crate with this name; one that does not exist if there is no such crate.
pub fn folder(root: &Path, wanted: &str) -> PathBuf {
    crates(root).into_iter().find(|it| name(it) == wanted).unwrap_or_else(|| root.join("crates").join(wanted))
}

/// The names of the crates in the layers without IO.
pub fn pure(root: &Path) -> impl Iterator<Item = String> {
    crates(root).into_iter().filter(|it| layer(it).is_some_and(|layer| layer < PURE)).map(|it| name(&it))
}

fn layer(folder: &Path) -> Option<usize> {
    LAYERS.iter().position(|layer| folder.parent().is_some_and(|it| it.ends_with(layer)))
}

/// What a crate depends on, except for its tests.
pub fn dependencies(folder: &Path) -> Result<Vec<String>, String> {
    let path = folder.join("Cargo.toml");
    let text = fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    let (mut found, mut is_listing) = (Vec::new(), false);
    for line in text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if line.starts_with('[') {
            is_listing = line.ends_with("dependencies]") && !line.ends_with("dev-dependencies]");
        } else if is_listing {
            found.extend(line.split(['.', '=', ' ']).next().map(str::to_owned));
        }
    }
    Ok(found)
}

/// Each crate outside the layers, and each dependency on a later layer.
pub fn against_order(root: &Path) -> Vec<String> {
    let (all, mut problems) = (crates(root), Vec::new());
    for folder in &all {
        let Some(own) = layer(folder) else {
            problems.push(format!("{} is in none of the layers {LAYERS:?}", folder.display()));
            continue;
        };
        let used = dependencies(folder).unwrap_or_default();
        let later = all.iter().filter(|it| used.contains(&name(it)) && layer(it) > Some(own));
        problems
            .extend(later.map(|it| format!("{} ({}) depends on {}", name(folder), LAYERS[own], name(it))));
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_tests_may_depend_on_a_later_layer() {
        let root = tempfile::tempdir().unwrap();
        let add = |path: &str, manifest: &str| {
            let folder = root.path().join("crates").join(path);
            fs::create_dir_all(&folder).unwrap();
            fs::write(folder.join("Cargo.toml"), manifest).unwrap();
            against_order(root.path())
        };
        add("dev/data", "");
        add("model/xml", "[dev-dependencies]\ndata.workspace = true\n");
        assert_eq!(add("core/plan", "[dependencies]\nxml.workspace = true\n"), [""; 0]);
        assert_eq!(
            add("model/cib", "[dependencies]\nplan.workspace = true\n"),
            ["cib (model) depends on plan"]
        );
        assert_eq!(add("model/cib", "[build-dependencies]\ndata = { workspace = true }\n").len(), 1);
        assert_eq!(add("misc/other", "").len(), 2);
    }
}
