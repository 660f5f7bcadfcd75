//! Writes that do not return, so that the status can name a disk that hangs.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// A write that takes longer is reported.
const LIMIT: Duration = Duration::from_secs(10);

/// Where each of the writes in progress goes, and when it began.
static WRITES: Mutex<Vec<(PathBuf, Instant)>> = Mutex::new(Vec::new());

fn writes() -> MutexGuard<'static, Vec<(PathBuf, Instant)>> {
    WRITES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Runs `write`, which writes to this file or directory.
pub(crate) fn watch<T>(place: &Path, write: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    writes().push((place.to_owned(), start));
    let result = write();
    let mut writes = writes();
    if let Some(own) = writes.iter().position(|it| it.1 == start && it.0 == place) {
        writes.swap_remove(own);
    }
    result
}

/// One problem for each place with a write that hangs.
pub(crate) fn problems() -> BTreeSet<String> {
    let text = |place: &Path| {
        let (place, seconds) = (place.display(), LIMIT.as_secs());
        format!("a write to {place} has been hanging for more than {seconds} s: check that file system")
    };
    writes().iter().filter(|(_, start)| start.elapsed() > LIMIT).map(|(place, _)| text(place)).collect()
}
