//! Keeps the server's own log files through a rewind. `pg_rewind` replaces them with the primary's if they are in the data directory,
//! and they say why this server has failed.

use std::fs;
use std::io;
use std::path::{Component, Path, PathBuf};

use crate::instance::Instance;
use crate::notes::{self, named, names_in};

fn files_in(directory: &Path) -> io::Result<Vec<String>> {
    let is_file = |name: &String| directory.join(name).symlink_metadata().is_ok_and(|it| it.is_file());
    Ok(names_in(directory)?.into_iter().filter(is_file).collect())
}

fn move_files(from: &Path, to: &Path) -> io::Result<()> {
    for name in files_in(from)? {
        fs::create_dir_all(to)
            .and_then(|()| fs::rename(from.join(&name), to.join(&name)))
            .map_err(named(from))?;
    }
    Ok(())
}

/// `None` unless the setting names a directory within the data that has no files of the database.
fn directory_in(datadir: &Path, setting: &str) -> Option<PathBuf> {
    let path: PathBuf = datadir.join(setting).components().collect();
    let below = path.strip_prefix(datadir).ok()?;
    let first = below.iter().next()?.to_str()?;
    let is_of_database = ["base", "global"].contains(&first)
        || first.starts_with("pg_") && !first.starts_with("pg_log")
        || first == "pg_logical";
    let is_plain = below.components().all(|it| matches!(it, Component::Normal(_)));
    let is_inside = path.canonicalize().ok()? == datadir.canonicalize().ok()?.join(below);
    (is_plain && is_inside && !is_of_database).then_some(path)
}

/// After a crash meanwhile, the files stay in `DATADIR.systole/log`.
pub fn keep_through<T>(instance: &Instance, rewind: impl FnOnce() -> T) -> T {
    let setting = instance.configured("log_directory").unwrap_or_default();
    let Some(logs) = directory_in(&instance.layout().datadir, &setting) else { return rewind() };
    let (outcome, moved) = around(&logs, &instance.durable.directory.join("log"), rewind);
    moved.unwrap_or_else(|error| instance.log(format!("cannot keep the server's log files: {error}")));
    outcome
}

fn around<T>(logs: &Path, shelter: &Path, rewind: impl FnOnce() -> T) -> (T, io::Result<()>) {
    let (moved, outcome) = (move_files(logs, shelter), rewind());
    let cleared = moved
        .and_then(|()| files_in(logs)?.iter().try_for_each(|it| notes::remove(&logs.join(it)).map(drop)));
    let restored = move_files(shelter, logs);
    let _ = fs::remove_dir(shelter);
    (outcome, cleared.and(restored))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_own_log_files_take_the_place_of_the_primarys() {
        let folder = tempfile::tempdir().unwrap();
        let (logs, shelter) = (folder.path().join("log"), folder.path().join("shelter"));
        fs::create_dir(&logs).and_then(|()| fs::write(logs.join("Mon.log"), "own")).unwrap();
        let rewind = || ["Mon.log", "Tue.log"].map(|it| fs::write(logs.join(it), "primary's").unwrap());
        around(&logs, &shelter, rewind).1.unwrap();
        assert_eq!(names_in(&logs).unwrap(), ["Mon.log"]);
        assert_eq!(fs::read_to_string(logs.join("Mon.log")).unwrap(), "own");
    }

    #[test]
    fn no_file_of_the_database_is_taken_for_a_log() {
        let folder = tempfile::tempdir().unwrap();
        let datadir = folder.path().join("data");
        for name in ["log", "pg_log", "pg_logical", "global", "pg_wal", "../outside"] {
            fs::create_dir_all(datadir.join(name)).unwrap();
        }
        std::os::unix::fs::symlink("global", datadir.join("link")).unwrap();
        for setting in ["log", "./pg_log/", &datadir.join("log").to_string_lossy()] {
            assert!(directory_in(&datadir, setting).is_some(), "{setting}");
        }
        for setting in ["", ".", "global", "pg_wal", "pg_logical", "log/..", "../outside", "link", "/var/log"]
        {
            assert_eq!(directory_in(&datadir, setting), None, "{setting}");
        }
    }
}
