//! Named texts that a user keeps between runs of the shell: drafts of `template`, sessions of `history`.

use std::io::{Error, Result};
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;

/// A folder below the user's home.
pub struct Store(pub &'static str);

/// Refuses a name that would lead out of its folder.
pub fn plain_name(name: &str) -> Result<&str> {
    match name.is_empty() || name.starts_with('.') || name.contains('/') {
        true => Err(Error::other(format!("Bad filename: {name}"))),
        false => Ok(name),
    }
}

impl Store {
    fn folder(&self) -> Result<PathBuf> {
        std::env::home_dir().map(|home| home.join(self.0)).ok_or_else(|| Error::other("HOME is not set"))
    }

    pub fn names(&self) -> Vec<String> {
        let entries = self.folder().and_then(std::fs::read_dir).into_iter().flatten().flatten();
        let mut names: Vec<String> =
            entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
        names.sort();
        names
    }

    /// The file of a text that is there.
    pub fn find(&self, name: &str) -> Result<PathBuf> {
        let path = self.folder()?.join(plain_name(name)?);
        if path.is_file() {
            Ok(path)
        } else {
            Err(Error::other(format!("{name} does not exist; 'list' shows the available names")))
        }
    }

    /// It may hold passwords: only the user can read it.
    pub fn write(&self, name: &str, text: &str) -> Result<()> {
        std::fs::DirBuilder::new().recursive(true).mode(0o700).create(self.folder()?)?;
        std::fs::write(self.folder()?.join(plain_name(name)?), text)
    }
}
