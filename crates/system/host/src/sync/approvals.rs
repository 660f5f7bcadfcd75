//! The paths that root has allowed to be copied. They are in a file of root, because others may write the CIB and a service's files.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use super::Subject;
use crate::{Places, files};

/// By service; the scripts have the empty name.
type Approvals = BTreeMap<String, BTreeSet<PathBuf>>;

fn path(places: &Places) -> PathBuf {
    places.state().join("sync-approved-1.json")
}

pub(super) fn of(places: &Places, subject: &Subject) -> io::Result<BTreeSet<PathBuf>> {
    let mut all: Approvals = files::load(&path(places))?.unwrap_or_default();
    Ok(all.remove(subject.as_deref().unwrap_or_default()).unwrap_or_default())
}

pub(super) fn add(places: &Places, subject: &Subject, paths: &BTreeSet<PathBuf>) -> io::Result<()> {
    let _lock = files::lock(&places.state())?;
    let mut all: Approvals = files::load(&path(places))?.unwrap_or_default();
    let known = all.entry(subject.clone().unwrap_or_default()).or_default();
    if paths.is_subset(known) {
        return Ok(());
    }
    known.extend(paths.iter().cloned());
    files::save(&path(places), &all)
}

pub(super) fn forget(places: &Places) -> io::Result<()> {
    files::remove(&path(places))
}

/// A renewed certificate has the same as an approved one: certbot's `fullchain2.pem` follows `fullchain1.pem`.
pub(super) fn without_digits(path: &Path) -> String {
    path.to_string_lossy().replace(|it: char| it.is_ascii_digit(), "")
}
