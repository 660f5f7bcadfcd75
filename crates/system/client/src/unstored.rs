//! The node's warning that a change is in effect, but not on its disk.

use std::io::Write;
use std::sync::atomic::{AtomicBool, Ordering};

static HAS_WARNED: AtomicBool = AtomicBool::new(false);

/// Returns the warning of a response. It is also printed, once for a command however many changes that makes.
pub(crate) fn warn(headers: &hyper::HeaderMap) -> Option<String> {
    let text = api::plain(headers.get(api::NOT_STORED_HEADER)?.to_str().ok()?);
    if !HAS_WARNED.swap(true, Ordering::Relaxed) {
        // the change was made, so a closed standard error must not fail the command
        let _ = writeln!(std::io::stderr(), "Warning: {text}");
    }
    Some(text)
}

/// The next command of a shell warns again.
pub(crate) fn reset() {
    HAS_WARNED.store(false, Ordering::Relaxed);
}
