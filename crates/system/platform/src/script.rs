//! Scripts that root provides, and that others can only name.

use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The script's file. Only root may be able to change it, or any directory on the way to it. `name` is a plain file name.
pub fn find(directory: &Path, name: &str) -> io::Result<PathBuf> {
    let path = directory.join(name);
    let missing = |_| io::Error::new(io::ErrorKind::NotFound, format!("{} does not exist", path.display()));
    let file = path.canonicalize().map_err(missing)?;
    let directory = directory.canonicalize()?;
    for part in file.ancestors().chain(directory.ancestors()) {
        let data = part.metadata()?;
        if data.uid() != 0 || data.mode() & 0o022 != 0 {
            let text = "can be changed by other users than root: give it to root, and run 'chmod go-w' on it";
            return Err(io::Error::other(format!("{} {text}", part.display())));
        }
    }
    match file.metadata().is_ok_and(|it| it.is_file() && it.mode() & 0o100 != 0) {
        true => Ok(file),
        false => Err(io::Error::other(format!(
            "{} is not an executable file: run 'chmod +x' on it",
            path.display()
        ))),
    }
}
