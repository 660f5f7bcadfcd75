//! The history of the configuration on disk.

use std::io::{self, ErrorKind, Write};
use std::path::Path;

use cluster::Changes;
use serde::{Deserialize, Serialize};

const FILE: &str = "changes.json";

/// The stored form.
#[derive(Serialize, Deserialize)]
struct Stored {
    /// A later form has another number, and a migration from this one.
    format: u32,
    changes: Changes,
}

const FORMAT: u32 = 1;

/// What [`keep`] kept; nothing is no history yet.
///
/// # Errors
/// It cannot be used, in words. It was set aside then, so that it is not written over.
pub fn read(state: &Path) -> Result<Changes, String> {
    let path = state.join(FILE);
    let text = match std::fs::read_to_string(&path) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Changes::default()),
        Err(error) => return Err(format!("{}: {error}", path.display())),
    };
    parse(&text).map_err(|problem| {
        let aside = state.join("changes.unreadable.json");
        // what cannot be moved is written over
        let _ = std::fs::rename(&path, &aside);
        format!("starting a new configuration history: {problem}; the old one is {}", aside.display())
    })
}

/// Removes the changes that the stored CIB lacks, as when an earlier copy has replaced a damaged file. Returns a warning for
/// each. If another node has them, they come back with its CIB.
pub fn remove_lost(changes: &mut Changes, cib: &str) -> Vec<String> {
    let Ok(cib) = xml::Document::parse(cib) else { return Vec::new() };
    let lost = changes.remove_newer_than(cib::Version::of(&cib));
    let warning = |it: &cluster::ConfigurationChange| {
        let command = it.command.as_ref().unwrap_or(&it.program);
        format!("change {} ({command}) is missing from this node's stored configuration", it.number)
    };
    lost.iter().rev().map(|it| warning(it)).collect()
}

fn parse(text: &str) -> Result<Changes, String> {
    #[derive(Deserialize)]
    struct Marked {
        format: u32,
    }
    let marked: Marked = serde_json::from_str(text).map_err(|error| error.to_string())?;
    if marked.format != FORMAT {
        return Err(format!("it has format {}, but this release supports {FORMAT}", marked.format));
    }
    let stored: Stored = serde_json::from_str(text).map_err(|error| error.to_string())?;
    Ok(stored.changes)
}

/// Keeps the history in place of the one before: whole or not at all.
pub fn keep(state: &Path, changes: Changes) -> io::Result<()> {
    replace_json(state, FILE, &Stored { format: FORMAT, changes })
}

/// Replaces a file of the state directory, whole or not at all.
pub(crate) fn replace_json(state: &Path, name: &str, value: &impl Serialize) -> io::Result<()> {
    let mut file = tempfile::NamedTempFile::new_in(state)?;
    file.write_all(&serde_json::to_vec(value)?)?;
    file.as_file().sync_data()?;
    file.persist(state.join(name)).map_err(|error| error.error)?;
    Ok(())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)] // a test

    use super::*;

    /// A history as the first release that had one stored it.
    const STORED: &str = include_str!("../tests/state/changes-1.json");

    #[test]
    fn a_stored_history_opens() {
        let directory = tempfile::tempdir().unwrap();
        assert_eq!(read(directory.path()), Ok(Changes::default()));
        std::fs::write(directory.path().join(FILE), STORED).unwrap();
        let changes = read(directory.path()).unwrap();
        let last = changes.after(0).last().unwrap();
        assert_eq!((last.number, last.user.as_deref()), (2, Some("alice")));
        assert_eq!(last.differences[0].to_string(), "db: target-role=Stopped");
        keep(directory.path(), changes.clone()).unwrap();
        assert_eq!(read(directory.path()), Ok(changes));
    }

    #[test]
    fn what_a_newer_program_wrote_is_set_aside() {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join(FILE), "{\"format\":99}").unwrap();
        assert!(read(directory.path()).unwrap_err().contains("format 99"));
        assert_eq!(read(directory.path()), Ok(Changes::default()));
        assert!(directory.path().join("changes.unreadable.json").exists());
    }
}
