//! Files that are written whole, and with their mode from the beginning.

use std::fs::{self, File, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt, fchown};
use std::path::Path;

use platform::atomic_file::{self, folder};
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Nobody but the owner.
pub const PRIVATE: u32 = 0o600;

/// Replaces a file in one step, and has it on the disk when this returns.
pub fn replace(path: &Path, content: &[u8], mode: u32, group: Option<u32>) -> io::Result<()> {
    crate::guard::check_path(path)?;
    let folder = folder(path);
    fs::create_dir_all(folder)?;
    atomic_file::replace(path, content, PRIVATE, |file| {
        if group.is_some() {
            fchown(file, None, group)?;
        }
        file.set_permissions(Permissions::from_mode(mode))?;
        file.sync_all()
    })?;
    File::open(folder)?.sync_all()
}

/// The file's content, `None` if it is not there.
pub fn read(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Ok(content) => Ok(Some(content)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(named(path)(error)),
    }
}

/// A value kept as JSON for root alone; `None` if it is not there.
pub fn load<T: DeserializeOwned>(path: &Path) -> io::Result<Option<T>> {
    let Some(content) = read(path)? else { return Ok(None) };
    serde_json::from_slice(&content).map(Some).map_err(|error| {
        named(path)(io::Error::other(format!("{error}; remove the file if nothing else helps")))
    })
}

/// Makes a folder that only the owner can enter. What it is in stays open: agents of any user have theirs there.
fn make_private(folder: &Path) -> io::Result<()> {
    crate::guard::check_path(folder)?;
    if let Some(above) = folder.parent() {
        fs::DirBuilder::new().recursive(true).mode(0o755).create(above)?;
    }
    fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

/// Keeps a value as JSON that only the owner can read; a folder that is made for it as well.
///
/// # Errors
/// The file cannot be written; the error names it.
pub fn save<T: Serialize>(path: &Path, value: &T) -> io::Result<()> {
    make_private(folder(path)).map_err(named(path))?;
    let text = serde_json::to_vec_pretty(value).map_err(io::Error::other)?;
    replace(path, &text, PRIVATE, None).map_err(named(path))
}

/// Holds others off who would change the same state, until the file that this gives is dropped.
pub fn lock(folder: &Path) -> io::Result<File> {
    let file = open_lock(folder)?;
    file.lock()?;
    Ok(file)
}

/// As [`lock`], but `None` instead of a wait.
pub fn try_lock(folder: &Path) -> io::Result<Option<File>> {
    let file = open_lock(folder)?;
    match file.try_lock() {
        Ok(()) => Ok(Some(file)),
        Err(fs::TryLockError::WouldBlock) => Ok(None),
        Err(fs::TryLockError::Error(error)) => Err(error),
    }
}

/// Whether somebody has the [`lock`] now.
pub fn is_locked(folder: &Path) -> bool {
    File::open(folder.join("lock"))
        .is_ok_and(|it| matches!(it.try_lock_shared(), Err(fs::TryLockError::WouldBlock)))
}

fn open_lock(folder: &Path) -> io::Result<File> {
    make_private(folder).map_err(named(folder))?;
    let path = folder.join("lock");
    File::options().create(true).truncate(false).write(true).open(&path).map_err(named(&path))
}

pub fn remove(path: &Path) -> io::Result<()> {
    crate::guard::check_path(path)?;
    match fs::remove_file(path) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(named(path)(error)),
        _ => Ok(()),
    }
}

/// An error that says which file.
pub fn named(path: &Path) -> impl Fn(io::Error) -> io::Error + '_ {
    |error| io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

/// The number of a group of this host.
pub fn group(name: &str) -> Option<u32> {
    let groups = fs::read_to_string("/etc/group").ok()?;
    let fields = groups.lines().map(|line| line.split(':').collect::<Vec<_>>());
    fields.into_iter().find(|fields| fields[0] == name)?.get(2)?.parse().ok()
}
