//! Stores the [failures](checks::files::failures) that the host checks report.

use std::io;

use checks::files::failures::FILE;
pub use checks::files::failures::Failure;

use crate::{Places, files};

fn change(places: &Places, edit: impl FnOnce(&mut Vec<Failure>)) -> io::Result<()> {
    let _lock = files::lock(&places.state())?;
    let path = places.state().join(FILE);
    let mut all: Vec<Failure> = files::load(&path).ok().flatten().unwrap_or_default();
    edit(&mut all);
    if all.is_empty() { files::remove(&path) } else { files::save(&path, &all) }
}

/// Leaves a finding on this host.
///
/// # Errors
/// The file cannot be written.
pub fn note_failure(places: &Places, failure: Failure) -> io::Result<()> {
    change(places, |all| {
        all.retain(|it| *it != failure);
        all.push(failure);
    })
}

/// Removes those that a successful sync of this kind has made up for.
pub(super) fn clear(places: &Places, done: &Failure) -> io::Result<()> {
    change(places, |all| {
        all.retain(|it| it.service != done.service || done.only_certificates && !it.only_certificates);
    })
}

pub(super) fn forget(places: &Places) -> io::Result<()> {
    files::remove(&places.state().join(FILE))
}
