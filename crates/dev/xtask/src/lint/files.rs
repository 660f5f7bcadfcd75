//! Finds the files to lint. It needs no git history, so it works in an unpacked archive too.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Language {
    Shell,
    /// TypeScript, JavaScript and Svelte.
    Web,
    Python,
}

/// All scripts, relative to `root`, that are not on the list `older`.
pub fn new_files(root: &Path, older: &str) -> Result<Vec<(Language, PathBuf)>, String> {
    let mut found = Vec::new();
    let mut pending = vec![PathBuf::new()];
    while let Some(path) = pending.pop() {
        let full = root.join(&path);
        let named = |error: io::Error| format!("{}: {error}", full.display());
        let kind = full.symlink_metadata().map_err(named)?;
        if kind.is_file() {
            found.extend(language(&full).map_err(named)?.map(|language| (language, path)));
        } else if kind.is_dir() && !is_generated(root, &path) {
            for entry in fs::read_dir(&full).map_err(named)? {
                pending.push(path.join(entry.map_err(named)?.file_name()));
            }
        }
    }
    for line in older.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let index = found.iter().position(|(_, path)| path == Path::new(line));
        found.swap_remove(
            index.ok_or_else(|| format!("{line} is gone: update crates/dev/xtask/lint/older-files.txt"))?,
        );
    }
    found.sort();
    Ok(found)
}

/// Tests are linted, but need no type annotations.
pub fn is_test(path: &Path) -> bool {
    path.iter().any(|part| part == "tests" || part == "system-tests")
}

fn is_generated(root: &Path, folder: &Path) -> bool {
    ["target", crate::console::ASSETS].map(Path::new).contains(&folder)
        || [".git", "node_modules"].iter().any(|name| folder.ends_with(name))
        || ["CACHEDIR.TAG", "pyvenv.cfg"].iter().any(|mark| root.join(folder).join(mark).exists())
}

fn language(file: &Path) -> io::Result<Option<Language>> {
    Ok(match file.extension().and_then(OsStr::to_str) {
        Some("sh" | "bash") => Some(Language::Shell),
        Some("js" | "mjs" | "cjs" | "jsx" | "ts" | "mts" | "cts" | "tsx" | "svelte") => Some(Language::Web),
        Some("py" | "pyi") => Some(Language::Python),
        _ => {
            let mut start = Vec::new();
            File::open(file)?.take(256).read_to_end(&mut start)?;
            language_of_shebang(&String::from_utf8_lossy(&start))
        }
    })
}

fn language_of_shebang(text: &str) -> Option<Language> {
    let line = text.strip_prefix("#!")?.lines().next()?.trim().strip_prefix('/')?;
    line.split_whitespace().find_map(|word| match word.rsplit('/').next()? {
        "sh" | "bash" | "dash" | "ksh" => Some(Language::Shell),
        "node" | "nodejs" => Some(Language::Web),
        name => name.starts_with("python").then_some(Language::Python),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn scripts_are_found_by_extension_or_shebang_unless_older_or_generated() {
        let root = tempfile::tempdir().unwrap();
        for (name, text) in [
            (".ci/run", "#! /usr/bin/env bash\n"),
            ("a/tests/x.mjs", ""),
            ("a/agent", "#!/usr/bin/python3 -u\n"),
            ("a/old.sh", ""),
            ("a/lib.rs", "#![doc = \"a node and more\"]\n"),
            ("a/node_modules/x.js", ""),
            ("target/x.sh", ""),
        ] {
            let path = root.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        assert_eq!(
            new_files(root.path(), "# older\na/old.sh\n").unwrap(),
            [
                (Language::Shell, ".ci/run".into()),
                (Language::Web, "a/tests/x.mjs".into()),
                (Language::Python, "a/agent".into())
            ]
        );
        assert!(new_files(root.path(), "b.sh").unwrap_err().starts_with("b.sh is gone"));
    }
}
