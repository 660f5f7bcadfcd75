//! The small files in which the agent keeps its state.

use std::fs::{self, File};
use std::io::{self, Write};
use std::marker::PhantomData;
use std::path::{Path, PathBuf};
use std::time::Duration;

use serde::de::DeserializeOwned;

/// Beside the data directory, so that no backup or repair carries them. Later releases read them too.
#[derive(Clone, Copy)]
pub enum Durable {
    /// The database and the member to which the data belongs.
    Member,
    Password,
    /// During a rotation, and for a while after it.
    NextPassword,
    PreviousPassword,
    /// The agent's lines of `pg_hba.conf`.
    Rules,
    /// The settings of `ALTER SYSTEM` on which this member last agreed with a primary, and those with which it would start.
    Mirrored,
    Startable,
    /// The packaged unit still runs the server.
    Original,
    /// The agent has removed `standby.signal` for a moment.
    Signal,
    /// A rewind has begun.
    Broken,
    /// The data comes from a repair, and has not streamed yet.
    Unproven,
    /// The new copy is complete, in the directories that this note lists.
    Swap,
    /// The same for a copy that release 0.6.0 has made, which has only the data directory.
    EarlierSwap,
    /// The list of the WAL directory and the tablespaces.
    Volumes,
    /// The last WAL segment that is known to be archived.
    Archived,
    /// The present `wal_keep_size`, which `server.conf` includes.
    Retention,
    /// The highest timeline of data or history files that this member has given up.
    SeenTimeline,
}

/// In `/run`.
#[derive(Clone, Copy)]
pub enum Volatile {
    Role,
    /// The monitor has had no answer, so a stop does not wait for a clean shutdown.
    Hung,
    /// The job writes it whenever the server has answered in its session.
    Answered,
    /// Since when the server has had no room for the monitor's connection.
    Busy,
    /// The primary's timeline, and its replication clients that are not members.
    Clients,
    /// Each monitor writes it. The job ends when they stop.
    Monitored,
    /// The monitor's login was refused, so the job's checks are due.
    Refused,
    /// Why the server refuses their login.
    LockedOut,
    /// What the checks of this member, of the logins to the others, and of the mirrored settings have found.
    OwnFlaws,
    LoginFlaws,
    MirrorFlaws,
    /// The mirrored settings with which this member does not work.
    Rejected,
    /// Somebody has let commits through without a standby.
    Released,
    /// The attributes as they were last published.
    Score,
    Report,
    /// The LSN at which all commits waited for standbys.
    Synchronous,
    /// The node has rejoined the cluster, which may have shown it as stopped.
    NoHeir,
    /// How many promotions have failed in a row, and why the last one did.
    Failed,
    /// The same for repairs.
    Repairs,
    ArchiveGap,
    /// The file of its own timeline on which the primary's archiver was last seen to fail.
    ArchiverFailure,
}

pub trait Note: Copy {
    const IS_SYNCED: bool;
    fn file(self) -> &'static str;
}

impl Note for Durable {
    const IS_SYNCED: bool = true;

    fn file(self) -> &'static str {
        match self {
            Durable::Member => "member.json",
            Durable::Password => "pgpass",
            Durable::NextPassword => "pgpass.next",
            Durable::PreviousPassword => "pgpass.previous",
            Durable::Rules => "hba-rules",
            Durable::Mirrored => "mirrored.conf",
            Durable::Startable => "startable.conf",
            Durable::Original => "original",
            Durable::Signal => "signal",
            Durable::Broken => "broken",
            Durable::Unproven => "unproven",
            Durable::Swap => "swap.json",
            Durable::EarlierSwap => "swap",
            Durable::Volumes => "volumes.json",
            Durable::Archived => "archived",
            Durable::Retention => "retention.conf",
            Durable::SeenTimeline => "seen-timeline",
        }
    }
}

impl Note for Volatile {
    const IS_SYNCED: bool = false;

    fn file(self) -> &'static str {
        match self {
            Volatile::Role => "role",
            Volatile::Hung => "hung",
            Volatile::Answered => "answered",
            Volatile::Busy => "busy",
            Volatile::Clients => "clients",
            Volatile::Monitored => "monitored",
            Volatile::Refused => "refused",
            Volatile::LockedOut => "locked-out",
            Volatile::OwnFlaws => "own-flaws",
            Volatile::LoginFlaws => "login-flaws",
            Volatile::MirrorFlaws => "mirror-flaws",
            Volatile::Rejected => "rejected.conf",
            Volatile::Released => "released",
            Volatile::Score => "score",
            Volatile::Report => "report",
            Volatile::Synchronous => "synchronous",
            Volatile::NoHeir => "no-heir",
            Volatile::Failed => "failed",
            Volatile::Repairs => "repairs",
            Volatile::ArchiveGap => "archive-gap",
            Volatile::ArchiverFailure => "archiver-failure",
        }
    }
}

#[derive(Clone)]
pub struct Notes<N> {
    pub directory: PathBuf,
    kind: PhantomData<N>,
}

impl<N: Note> Notes<N> {
    pub fn new(directory: PathBuf) -> Notes<N> {
        Notes { directory, kind: PhantomData }
    }

    pub fn path(&self, note: N) -> PathBuf {
        self.directory.join(note.file())
    }

    pub fn get(&self, note: N) -> Option<String> {
        fs::read_to_string(self.path(note)).ok()
    }

    /// A note in JSON, whose field `format` must have this value. Only a missing file gives `None`.
    pub fn read<T: DeserializeOwned>(&self, note: N, format: u32) -> io::Result<Option<T>> {
        let path = self.path(note);
        let parse = |bytes: Vec<u8>| match serde_json::from_slice::<serde_json::Value>(&bytes)? {
            value if value["format"] == format => Ok(serde_json::from_value(value)?),
            _ => Err(io::Error::new(io::ErrorKind::InvalidData, "it has the format of a later release")),
        };
        match fs::read(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            bytes => bytes.and_then(parse).map(Some).map_err(named(&path)),
        }
    }

    pub fn has(&self, note: N) -> bool {
        self.path(note).exists()
    }

    pub fn age(&self, note: N) -> Option<Duration> {
        Some(fs::metadata(self.path(note)).ok()?.modified().ok()?.elapsed().unwrap_or_default())
    }

    pub fn set(&self, note: N, text: &str) -> io::Result<()> {
        write(&self.path(note), text.as_bytes(), N::IS_SYNCED)
    }

    pub fn clear(&self, note: N) -> io::Result<()> {
        let path = self.path(note);
        if remove(&path)? && N::IS_SYNCED { sync_parent(&path) } else { Ok(()) }
    }
}

pub fn named(path: &Path) -> impl Fn(io::Error) -> io::Error {
    move |error| io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

/// A reader sees the old or the new content. An existing file keeps its mode.
pub fn write(path: &Path, content: &[u8], is_synced: bool) -> io::Result<()> {
    let temporary =
        path.with_file_name(format!(".systole-{}-{:?}", std::process::id(), std::thread::current().id()));
    let attempt = || {
        let mut file = File::create(&temporary)?;
        fs::metadata(path).map_or(Ok(()), |old| file.set_permissions(old.permissions()))?;
        file.write_all(content)?;
        if is_synced {
            file.sync_all()?;
        }
        fs::rename(&temporary, path)?;
        if is_synced { sync_parent(path) } else { Ok(()) }
    };
    attempt().inspect_err(|_| drop(fs::remove_file(&temporary))).map_err(named(path))
}

pub fn sync_parent(path: &Path) -> io::Result<()> {
    File::open(path.parent().unwrap_or(path))?.sync_all()
}

/// Whether the file was there.
pub fn remove(path: &Path) -> io::Result<bool> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
        removed => removed.map(|()| true).map_err(named(path)),
    }
}

/// None if the directory is missing.
pub fn names_in(directory: &Path) -> io::Result<Vec<String>> {
    match fs::read_dir(directory) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
        entries => entries
            .map_err(named(directory))?
            .map(|it| Ok(it?.file_name().to_string_lossy().into_owned()))
            .collect(),
    }
}
