//! Writing a file whole or not at all.

use std::fs::Metadata;
use std::os::unix::fs::{MetadataExt, fchown};
use std::path::Path;

use crate::Problem;

/// Writes a file as one step: a copy beside it, then rename. A file that has another name, or that a caller holds open,
/// is written where it is: the caller (pcs with its temporary files) reads the result through what it holds.
pub fn replace_file<T: AsRef<[u8]> + ?Sized>(path: &Path, text: &T) -> Result<(), Problem> {
    // what the user's mask leaves of it
    replace(path, text.as_ref(), 0o666)
}

/// The same for what holds secrets: a file that was not there is for its owner alone.
pub fn replace_private_file<T: AsRef<[u8]> + ?Sized>(path: &Path, text: &T) -> Result<(), Problem> {
    replace(path, text.as_ref(), 0o600)
}

/// A temporary directory that only its owner can enter, for copies of the CIB and of logs.
pub fn private_directory() -> std::io::Result<tempfile::TempDir> {
    tempfile::Builder::new().permissions(std::os::unix::fs::PermissionsExt::from_mode(0o700)).tempdir()
}

/// `mode` is that of a new file.
fn replace(path: &Path, text: &[u8], mode: u32) -> Result<(), Problem> {
    crate::copies::refuse_to_write(path)?;
    let failed =
        |error: std::io::Error| Problem::new(73, format!("cannot write {}: {error}", path.display()));
    // a link stays one, to a file that is replaced
    let target = std::fs::canonicalize(path).unwrap_or_else(|_| path.to_owned());
    match std::fs::metadata(&target) {
        // a terminal or a pipe is written to, not replaced
        Ok(old) if !old.is_file() => std::fs::write(&target, text),
        Ok(old) if old.nlink() > 1 || caller_holds_open(&old) => {
            crate::overwrite::by_another_process(&target, text)
        }
        Ok(old) => put_in_place(&target, text, Some(&old), mode),
        Err(_) => put_in_place(&target, text, None, mode),
    }
    .map_err(failed)
}

/// A copy beside the file takes its place, and its owner and mode.
fn put_in_place(path: &Path, text: &[u8], old: Option<&Metadata>, mode: u32) -> std::io::Result<()> {
    // nobody else reads it before it has the mode of the old one
    let mode = if old.is_some() { 0o600 } else { mode };
    platform::atomic_file::replace(path, text, mode, |file| {
        if let Some(old) = old {
            // only root can give a file away; others own what they write
            let _ = fchown(file, Some(old.uid()), Some(old.gid()));
            file.set_permissions(old.permissions())?;
        }
        file.sync_all()
    })
}

/// Whether the process that started this one has the file open, or one above it: a shell often stands between.
fn caller_holds_open(wanted: &Metadata) -> bool {
    std::iter::successors(Some(std::os::unix::process::parent_id()), |process| parent_of(*process))
        .take_while(|process| *process > 1)
        .any(|process| holds_open(process, wanted))
}

fn holds_open(process: u32, wanted: &Metadata) -> bool {
    let Ok(entries) = std::fs::read_dir(format!("/proc/{process}/fd")) else { return false };
    let mut held = entries.flatten().filter_map(|entry| std::fs::metadata(entry.path()).ok());
    held.any(|held| held.dev() == wanted.dev() && held.ino() == wanted.ino())
}

fn parent_of(process: u32) -> Option<u32> {
    let status = std::fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    status.lines().find_map(|line| line.strip_prefix("PPid:"))?.trim().parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_for_their_owner_alone() {
        use std::os::unix::fs::PermissionsExt;
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("key");
        let mode = || std::fs::metadata(&path).unwrap().permissions().mode() & 0o777;
        replace_private_file(&path, "one").unwrap();
        assert_eq!(mode(), 0o600);
        replace_file(&path, "two").unwrap();
        assert_eq!((mode(), std::fs::read_to_string(&path).unwrap()), (0o600, "two".to_owned()));
    }
}
