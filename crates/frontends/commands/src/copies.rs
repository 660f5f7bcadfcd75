//! Whether this process only tries its command (`--dry-run`): the directory in which the copies are that it changes
//! instead. Other programs of ours that the command starts are told by the environment.

use std::path::{Path, PathBuf};
use std::sync::{Mutex, OnceLock, PoisonError};

use crate::{Problem, exit};

/// Names the directory to processes that are part of the same command.
pub const VARIABLE: &str = "SYSTOLE_TRIAL";

static DIRECTORY: OnceLock<PathBuf> = OnceLock::new();

/// From now on copies are used.
pub fn use_them(directory: &Path) {
    // a process that tries two commands goes on with the first directory
    let _ = DIRECTORY.set(directory.to_owned());
}

pub fn are_used() -> bool {
    DIRECTORY.get().is_some()
}

/// The directory, if copies are used.
pub fn directory() -> Option<&'static Path> {
    DIRECTORY.get().map(PathBuf::as_path)
}

/// The file that a command may change in place of the one that stands for the cluster.
pub fn instead_of(path: PathBuf) -> Result<PathBuf, Problem> {
    if are_used() && path.as_os_str() != "-" { of(|| crate::files::read_cib_file(&path)) } else { Ok(path) }
}

/// The copy of the CIB that `read` gives, made at the first call.
pub(crate) fn of(read: impl FnOnce() -> Result<String, Problem>) -> Result<PathBuf, Problem> {
    let directory = directory().ok_or_else(|| Problem::new(exit::ERROR, "this is no dry run"))?;
    let copy = directory.join(AFTER);
    if !copy.exists() {
        let text = read()?;
        for name in [BEFORE, AFTER] {
            std::fs::write(directory.join(name), &text).map_err(failed)?;
        }
    }
    Ok(copy)
}

/// The names of the file's copies: as it was, and as the command leaves it.
pub const BEFORE: &str = "before.xml";
pub const AFTER: &str = "file.xml";

static SEEN: Mutex<Option<String>> = Mutex::new(None);

/// Whoever is asked has seen what the command does to this version of the configuration.
pub fn expect(version: &str) {
    *SEEN.lock().unwrap_or_else(PoisonError::into_inner) = Some(version.to_owned());
}

/// Whether the first change of this command is made to what was seen; later ones follow from it.
///
/// # Errors
/// Somebody else was faster.
pub(crate) fn check(document: &xml::Document) -> Result<(), Problem> {
    let seen = SEEN.lock().unwrap_or_else(PoisonError::into_inner).take();
    match seen {
        Some(seen) if seen != view::preview::version(document) => Err(Problem::new(
            exit::ERROR,
            "the configuration was changed after the preview: nothing was done; try again",
        )),
        _ => Ok(()),
    }
}

/// Files beside the copies are left alone.
///
/// # Errors
/// The command is only tried, and this is not a copy; or [`host::guard`] protects the file.
pub fn refuse_to_write(path: &Path) -> Result<(), Problem> {
    match directory() {
        Some(directory) if !path.starts_with(directory) => {
            Err(Problem::new(exit::ERROR, format!("{} is not written with --dry-run", path.display())))
        }
        _ => host::guard::check_path(path).map_err(|error| Problem::new(exit::ERROR, error.to_string())),
    }
}

pub(crate) fn failed(error: std::io::Error) -> Problem {
    Problem::new(exit::CANNOT_CREATE, format!("cannot create a copy for the dry run: {error}"))
}
