//! The WAL that a primary has not archived when it shuts down.
//!
//! A switchover does not wait for the archive. The next primary offers the segments that it has (`archive.rs`), but it may lack the
//! older ones, and a standby deletes WAL whether it is archived or not. So the former primary keeps a hard link to each such segment,
//! and its job archives those that the next primary lacks.

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use postgresql_rule::Mark;

use crate::archive;
use crate::histories::parse_segment;
use crate::instance::Instance;
use crate::notes::{self, named, names_in};
use crate::process::{self, seconds};
use crate::query::Server;

/// Between two rounds of offers. A round that takes longer without a success is reported.
const PAUSE: Duration = seconds(10);

/// The file in the [`directory`] that names the segment on which the archiver was working when the agent ended it.
const INTERRUPTED: &str = "interrupted";

/// On the file system of the WAL, where no rewind or new copy touches it. The id keeps it from a later database's archive.
fn directory(instance: &Instance) -> PathBuf {
    let wal = instance.data("pg_wal");
    let parent = match wal.canonicalize().ok().filter(|_| wal.is_symlink()) {
        Some(volume) => PathBuf::from(format!("{}.systole", volume.display())),
        None => instance.durable.directory.clone(),
    };
    parent.join(format!("unarchived-{}", instance.database.id))
}

/// Oldest first.
fn kept(instance: &Instance) -> io::Result<Vec<String>> {
    let mut names = names_in(&directory(instance))?;
    names.retain(|it| it.len() == 24);
    names.sort();
    Ok(names)
}

fn remove_if_empty(instance: &Instance) {
    if kept(instance).is_ok_and(|it| it.is_empty()) {
        let _ = notes::remove(&directory(instance).join(INTERRUPTED))
            .and_then(|_| fs::remove_dir(directory(instance)));
    }
}

/// Before the archiver is ended. Nobody learns whether its command succeeds, so only a success of this member counts for that segment.
pub fn note_interruption(instance: &Instance) -> io::Result<()> {
    let Some(name) = archive::waiting(instance)?.into_iter().next() else { return Ok(()) };
    let (directory, file) = (directory(instance), directory(instance).join(INTERRUPTED));
    fs::create_dir_all(&directory).map_err(named(&directory))?;
    notes::write(&file, format!("{}{name}\n", fs::read_to_string(&file).unwrap_or_default()).as_bytes(), true)
}

/// For a stopped server, before its start. Gives whether any WAL is kept: the server must then not recycle segments, which would
/// overwrite them.
pub fn keep(instance: &Instance) -> io::Result<bool> {
    let waiting = Vec::from_iter(archive::waiting(instance)?.into_iter().filter(|it| it.len() == 24));
    if !waiting.is_empty()
        && instance.control()?.state == "shut down"
        && instance.configured("archive_mode")? == "on"
        && instance.configured("archive_library")?.is_empty()
    {
        let directory = directory(instance);
        fs::create_dir_all(&directory).map_err(named(&directory))?;
        for name in &waiting {
            match fs::hard_link(instance.data("pg_wal").join(name), directory.join(name)) {
                Err(error)
                    if matches!(error.kind(), io::ErrorKind::AlreadyExists | io::ErrorKind::NotFound) => {}
                linked => linked.map_err(named(&directory))?,
            }
        }
        File::open(&directory)?.sync_all().and_then(|()| notes::sync_parent(&directory))?;
        instance.log(format!(
            "keeping {} WAL segments in {} until they are archived",
            waiting.len(),
            directory.display()
        ));
    }
    Ok(!kept(instance)?.is_empty())
}

/// For a copy that leaves the database. Gives what the administrator has to know about the segments that only this directory has.
pub fn dissolve(instance: &Instance) -> io::Result<Option<String>> {
    let directory = directory(instance);
    for name in kept(instance)? {
        if fs::metadata(directory.join(&name))?.nlink() > 1 {
            notes::remove(&directory.join(name))?;
        }
    }
    remove_if_empty(instance);
    let text = || {
        format!(
            "{} has WAL that the archive may lack: archive it, or take a new base backup",
            directory.display()
        )
    };
    Ok(directory.exists().then(text))
}

/// The job's part.
#[derive(Default)]
pub struct Leftover {
    round: Option<JoinHandle<io::Result<()>>>,
    /// When the last round began.
    began: Option<Instant>,
    /// How many segments the primary has lacked, and since when.
    left: Option<(usize, Instant)>,
}

impl Leftover {
    /// `primary` may be this member. Gives the directory while the archive does not take its files.
    pub fn pass(&mut self, instance: &Instance, primary: &mut Server) -> io::Result<Option<PathBuf>> {
        let (directory, mut names) = (directory(instance), kept(instance)?);
        if names.is_empty() {
            remove_if_empty(instance);
            self.left = None;
            return Ok(None);
        }
        if archive::needs_agent(&mut primary.session)? {
            let has_backlog = primary.status()?.marks.has(Mark::Backlog);
            let present = primary.session.column("SELECT name FROM pg_ls_waldir()")?;
            let statuses = primary.session.column("SELECT name FROM pg_ls_archive_statusdir()")?;
            let interrupted = fs::read_to_string(directory.join(INTERRUPTED)).unwrap_or_default();
            for name in Vec::from_iter(names.extract_if(.., |it| present.contains(it))) {
                if has_backlog || statuses.contains(&format!("{name}.ready")) {
                    continue;
                }
                // the primary may have taken half a file for a duplicate
                if interrupted.lines().any(|it| it == name) {
                    names.push(name);
                } else {
                    notes::remove(&directory.join(name))?;
                }
            }
        }
        let count = names.len();
        self.left = self.left.filter(|it| it.0 == count).or_else(|| Some((count, Instant::now())));
        if let Some(round) = self.round.take_if(|it| it.is_finished()) {
            round.join().map_err(|_| io::Error::other("the archiving thread has failed"))??;
        }
        if count > 0 && self.round.is_none() && self.began.is_none_or(|it| it.elapsed() > PAUSE) {
            let instance = instance.clone();
            self.round = Some(thread::spawn(move || offer(&instance, names)));
            self.began = Some(Instant::now());
        }
        Ok((count > 0 && self.left.is_some_and(|it| it.1.elapsed() > PAUSE)).then_some(directory))
    }
}

/// Whether a segment still has the WAL of its name. A server that was started by hand may have recycled it.
fn is_intact(path: &Path, name: &str) -> io::Result<bool> {
    let (mut file, mut header) = (File::open(path).map_err(named(path))?, [[0; 8]; 2]);
    file.read_exact(header.as_flattened_mut()).map_err(named(path))?;
    let size = file.metadata()?.len();
    Ok(parse_segment(name, size).is_some_and(|it| it.1 * size == u64::from_ne_bytes(header[1])))
}

/// A refused file stays. The archive may have all of it, but it may as well be broken, or have half of it.
fn offer(instance: &Instance, names: Vec<String>) -> io::Result<()> {
    let (directory, command) = (directory(instance), instance.configured("archive_command")?);
    for name in names.into_iter().filter(|_| !command.is_empty()) {
        let (kept, usual) = (directory.join(&name), format!("pg_wal/{name}"));
        // some commands expect the usual place
        let path = if instance.data(&usual).exists() { usual } else { kept.to_string_lossy().into_owned() };
        if !is_intact(&kept, &name)? {
            instance.log(format!(
                "cannot archive {name}, which a server has overwritten: take a new base backup"
            ));
            notes::remove(&kept)?;
        } else if process::text(&mut archive::shell(instance, &command, &name, &path), seconds(600)).is_ok() {
            instance.log(format!("archived {name}, which this member had left as the primary"));
            notes::remove(&kept)?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_recycled_segment_is_not_taken_for_the_old_one() {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(file.path(), [0_u64, 3 << 20].map(u64::to_ne_bytes).concat()).unwrap();
        file.as_file().set_len(1 << 20).unwrap();
        assert!(is_intact(file.path(), "000000010000000000000003").unwrap());
        assert!(!is_intact(file.path(), "000000010000000000000002").unwrap());
    }
}
