//! The statistics of silences on disk. Nothing is decided by them, so an unreadable file only starts them anew.

use std::io;
use std::path::Path;

use cluster::silences::Silences;
use serde::{Deserialize, Serialize};

const FILE: &str = "silences.json";
const FORMAT: u32 = 1;

#[derive(Serialize, Deserialize)]
struct Stored {
    format: u32,
    silences: Silences,
}

pub fn read(state: &Path) -> Silences {
    let path = state.join(FILE);
    let Ok(bytes) = std::fs::read(&path) else { return Silences::default() };
    match serde_json::from_slice(&bytes) {
        Ok(Stored { format: FORMAT, silences }) => silences,
        _ => {
            tracing::warn!("{} is damaged or from a newer release: resetting its statistics", path.display());
            Silences::default()
        }
    }
}

pub fn keep(state: &Path, silences: Silences) -> io::Result<()> {
    crate::changes::replace_json(state, FILE, &Stored { format: FORMAT, silences })
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)] // a test

    use super::*;

    #[test]
    fn stored_statistics_open() {
        let directory = tempfile::tempdir().unwrap();
        let (state, file) = (directory.path(), directory.path().join(FILE));
        std::fs::write(&file, include_str!("../tests/state/silences-1.json")).unwrap();
        let silences = read(state);
        assert_eq!((silences.longest().unwrap().milliseconds, silences.near_misses()), (1950, 2));
        keep(state, silences.clone()).unwrap();
        assert_eq!(read(state), silences);
        std::fs::write(&file, "{\"format\":99}").unwrap();
        assert_eq!(read(state), Silences::default());
    }
}
