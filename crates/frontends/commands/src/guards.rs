//! Data guards ([`cib::guard`]) for commands that put a replacement together themselves.

use cib::guard::{self, Source};
use cib::origin::Origins;
use xml::Document;

/// Puts the guards of `present` back into its replacement, unless an agent runs this command. Returns the warnings.
pub fn keep(
    present: &Document,
    replacement: &mut Document,
    source: Source<'_>,
    origins: &Origins,
) -> Vec<String> {
    match client::invocation::agent() {
        Some(_) => Vec::new(),
        None => guard::keep(present, replacement, source, origins),
    }
}

/// Puts the guards of this host's stored CIB into a backup that is about to replace it, and prints the warnings. Returns
/// whether the backup was changed.
pub fn keep_stored(backup: &mut Document) -> bool {
    let stored = std::fs::read_to_string(host::Places::system().cib().join("cib.xml"));
    let Some(stored) = stored.ok().and_then(|text| Document::parse(&text).ok()) else { return false };
    let origins = Origins::default();
    let kept = keep(&stored, backup, Source::Unknown, &origins);
    warn(&kept);
    warn(&guard::losses(&stored, backup, &origins));
    !kept.is_empty()
}

/// Prints warnings to standard error.
pub fn warn(warnings: &[String]) {
    warnings.iter().for_each(|text| eprintln!("Warning: {}", crate::plain(text)));
}
