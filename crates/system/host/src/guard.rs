//! Keeps the real hosts unchanged while this process talks to the demo or makes a dry run.
//!
//! Commands are normally refused earlier, by their declared effect. This check is made where a host is changed (files,
//! units, requests to the host service), so it also stops a command whose declaration is wrong.

use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::Places;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    Demo,
    DryRun,
}

static REASONS: Mutex<Vec<Reason>> = Mutex::new(Vec::new());

fn reasons() -> MutexGuard<'static, Vec<Reason>> {
    REASONS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// While one exists, no thread of this process can change a host. Guards nest.
#[must_use]
#[derive(Debug)]
pub struct Guard(());

impl Guard {
    pub fn new(reason: Reason) -> Guard {
        reasons().push(reason);
        Guard(())
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        reasons().pop();
    }
}

pub(crate) fn is_active() -> bool {
    !reasons().is_empty()
}

/// Call this before changing a host; `action` is like "start corosync.service".
///
/// # Errors
/// A guard exists.
pub fn check(action: impl Display) -> io::Result<()> {
    let reason = match reasons().last() {
        None => return Ok(()),
        Some(Reason::Demo) => "this terminal is set up for the demo; use another terminal",
        Some(Reason::DryRun) => "this is a dry run",
    };
    Err(io::Error::other(format!("refusing to {action} on a real host: {reason}")))
}

/// Call this before writing or removing a file that may belong to the host's cluster.
///
/// # Errors
/// It does, and a guard exists.
pub fn check_path(path: &Path) -> io::Result<()> {
    match is_active() && is_cluster_file(&Places::system(), path) {
        true => check(format_args!("change {}", path.display())),
        false => Ok(()),
    }
}

fn is_cluster_file(places: &Places, path: &Path) -> bool {
    // root's shadow copies lie beside the CIB
    let is_shadow = path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("shadow."));
    let is_below = |place: &PathBuf| path.starts_with(place) || resolved(path).starts_with(resolved(place));
    places.guarded().iter().any(is_below) || (is_below(&places.cib()) && !is_shadow)
}

/// Absolute, with links followed as far as the path exists.
fn resolved(path: &Path) -> PathBuf {
    let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let below = |above: &Path| Some(above.canonicalize().ok()?.join(path.strip_prefix(above).ok()?));
    path.ancestors().find_map(below).unwrap_or(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_files_are_recognised_also_through_links() {
        let root = tempfile::tempdir().unwrap();
        let (places, link) = (Places::below(root.path()), root.path().join("link"));
        std::fs::create_dir_all(places.booth()).unwrap();
        std::os::unix::fs::symlink(places.booth(), &link).unwrap();
        for path in
            [places.corosync_conf(), places.identity(), places.cib().join("cib.xml"), link.join("new")]
        {
            assert!(is_cluster_file(&places, &path), "{path:?}");
        }
        for path in [root.path().join("corosync.conf"), places.cib().join("shadow.test")] {
            assert!(!is_cluster_file(&places, &path), "{path:?}");
        }
    }
}
