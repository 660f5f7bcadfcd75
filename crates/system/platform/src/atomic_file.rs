//! Replaces a file so that a reader sees either the old or the new content.

use std::fs::{File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

/// Writes a temporary file beside `path`, and renames it. It is created with `mode`, less the umask.
/// `finish` runs before the rename, to set an owner or to sync: nothing else syncs.
pub fn replace(
    path: &Path,
    content: &[u8],
    mode: u32,
    finish: impl FnOnce(&File) -> io::Result<()>,
) -> io::Result<()> {
    let mut file =
        tempfile::Builder::new().permissions(Permissions::from_mode(mode)).tempfile_in(folder(path))?;
    file.write_all(content)?;
    finish(file.as_file())?;
    file.persist(path).map(drop).map_err(|error| error.error)
}

/// The folder that contains a file.
pub fn folder(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}
