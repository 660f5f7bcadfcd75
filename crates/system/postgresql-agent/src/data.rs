//! The data directory, read without a server.

use std::ffi::CString;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use postgresql_rule::{Marks, Position, parse_lsn};
use postgresql_types::{Root, RootKind};

use crate::instance::Instance;
use crate::notes::{self, Durable, named, names_in};
use crate::process::{self, seconds};
use crate::storage::{self, Presence, layout, swap};

/// With less free space, commits are about to fail. PostgreSQL needs a new WAL segment of 16 MiB at a time.
pub const LOW_SPACE: u64 = 64 << 20;

/// With less, a server cannot begin a timeline, and would crash when it receives WAL.
pub const NO_SPACE: u64 = 20 << 20;

#[derive(Debug, PartialEq, Eq)]
pub enum Condition {
    Usable,
    /// It is ours, and needs a new copy.
    Damaged,
    /// Why nothing may be started or deleted until a volume is back.
    Missing(String),
    /// Why nothing may touch it.
    Foreign(String),
}

/// A standby refuses to start with a lower value of these settings than its primary had. Each has its name in `pg_controldata`.
const MINIMUMS: [(&str, &str); 5] = [
    ("max_connections", "max_connections setting"),
    ("max_worker_processes", "max_worker_processes setting"),
    ("max_wal_senders", "max_wal_senders setting"),
    ("max_prepared_transactions", "max_prepared_xacts setting"),
    ("max_locks_per_transaction", "max_locks_per_xact setting"),
];

/// From `pg_controldata`.
pub struct Control {
    pub system_id: String,
    pub state: String,
    pub checkpoint_timeline: u32,
    /// Where a recovery would begin.
    pub redo: u64,
    /// How far the server has to replay before it is consistent.
    pub consistent: Position,
    pub segment_size: u64,
    /// The values of [`MINIMUMS`].
    pub minimums: Vec<(&'static str, u32)>,
}

impl Control {
    pub fn read(bindir: &Path, datadir: &Path) -> io::Result<Control> {
        let text = process::text(process::as_owner(bindir.join("pg_controldata")).arg(datadir), seconds(60))?;
        Control::parse(&text)
            .ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "global/pg_control is damaged"))
    }

    fn parse(text: &str) -> Option<Control> {
        let field =
            |name: &str| text.lines().find_map(|it| it.strip_prefix(name)?.strip_prefix(':')).map(str::trim);
        let control = Control {
            system_id: field("Database system identifier")?.to_owned(),
            state: field("Database cluster state")?.to_owned(),
            checkpoint_timeline: field("Latest checkpoint's TimeLineID")?.parse().ok()?,
            redo: parse_lsn(field("Latest checkpoint's REDO location")?)?,
            consistent: Position {
                timeline: field("Min recovery ending loc's timeline")?.parse().ok()?,
                lsn: parse_lsn(field("Minimum recovery ending location")?)?,
            },
            segment_size: field("Bytes per WAL segment")?
                .parse()
                .ok()
                .filter(|it: &u64| it.is_power_of_two())?,
            minimums: Vec::from_iter(
                MINIMUMS.iter().filter_map(|it| Some((it.0, field(it.1)?.parse().ok()?))),
            ),
        };
        (!text.contains("CRC checksum does not match")).then_some(control)
    }
}

impl Instance {
    pub fn control(&self) -> io::Result<Control> {
        Control::read(&self.layout().bindir, &self.layout().datadir)
    }

    pub fn condition(&self) -> io::Result<Condition> {
        let (datadir, has) = (&self.layout().datadir, |file| self.data(file).exists());
        let foreign = |why| Ok(Condition::Foreign(format!("{} {why}", datadir.display())));
        let storage = self.storage();
        let fault = match storage.presence() {
            Ok(Presence::Whole) => None,
            Ok(Presence::Emptied(_)) => Some(Condition::Damaged),
            Ok(Presence::Missing(why)) => Some(Condition::Missing(why)),
            Err(error) => Some(Condition::Missing(format!("its volumes are unknown: {error}"))),
        };
        if names_in(datadir)?.is_empty() || self.durable.has(Durable::Broken) || swap::is_pending(&storage) {
            return Ok(fault.unwrap_or(Condition::Damaged));
        }
        if has("recovery.signal") || has("backup_label") && !self.durable.has(Durable::Unproven) {
            return foreign("was restored from a backup");
        }
        if !has("standby.signal") && !self.durable.has(Durable::Signal) {
            return foreign(
                "was promoted, restored or created outside the cluster: it has no standby.signal",
            );
        }
        if !has("global/pg_control") || !has("PG_VERSION") || !has("pg_wal") {
            return Ok(fault.unwrap_or(Condition::Damaged));
        }
        match self.control() {
            Ok(control) if self.membership().is_some_and(|it| it.system_id == control.system_id) => {
                Ok(fault.unwrap_or(Condition::Usable))
            }
            Ok(_) => foreign("has the data of another database"),
            Err(error) if error.kind() == io::ErrorKind::InvalidData => {
                Ok(fault.unwrap_or(Condition::Damaged))
            }
            Err(error) => Err(error),
        }
    }

    /// With this file, any start of the server is a start as a standby.
    pub fn restore_signal(&self) -> io::Result<()> {
        notes::write(&self.data("standby.signal"), b"", true)?;
        self.durable.clear(Durable::Signal)
    }

    pub fn stored_marks(&self) -> io::Result<Marks> {
        Ok(Marks::of_slots(names_in(&self.data("pg_replslot"))?.iter().map(String::as_str)))
    }

    /// The directory with the least free space, and its free bytes; if those are unknown, enough.
    fn fullest(&self) -> (PathBuf, u64) {
        let datadir = &self.layout().datadir;
        let own = free_space(datadir).or_else(|_| free_space(&self.durable.directory)).unwrap_or(u64::MAX);
        let volumes = storage::volumes_of(datadir).unwrap_or_default().into_iter().filter_map(|root| {
            // a server can be promoted with a full tablespace
            let least = if root.kind == RootKind::Tablespace { NO_SPACE } else { 0 };
            let free = free_space(&root.path).ok()?.max(least);
            Some((root.path, free))
        });
        volumes.fold((datadir.clone(), own), |fullest, it| if it.1 < fullest.1 { it } else { fullest })
    }

    /// In bytes, on the fullest of its file systems.
    pub fn free_space(&self) -> u64 {
        self.fullest().1
    }

    /// Without the exact figure, which would change the report all the time.
    pub fn space_text(&self) -> String {
        format!("less than {} are free for {}", postgresql_types::size(LOW_SPACE), self.fullest().0.display())
    }
}

pub fn free_space(path: &Path) -> io::Result<u64> {
    let path = CString::new(path.as_os_str().as_bytes())?;
    // SAFETY: zeros are a valid statvfs, and the path ends with NUL
    let found = unsafe {
        let mut found: libc::statvfs = std::mem::zeroed();
        process::checked(libc::statvfs(path.as_ptr(), &raw mut found))?;
        found
    };
    Ok(found.f_bavail.saturating_mul(found.f_frsize))
}

/// The room that a copy of databases of this size needs.
pub fn room_for(bytes: u64) -> u64 {
    bytes + bytes / 10 + 2 * LOW_SPACE
}

/// Whether this directory and all above it are root's.
pub fn is_roots(directory: &Path) -> bool {
    directory.ancestors().all(|it| fs::symlink_metadata(it).map_or(true, |it| it.uid() == 0))
}

/// Whether only root may change this directory. Root then does that in the place of the owner.
fn needs_root(error: &io::Error, directory: &Path) -> bool {
    error.kind() == io::ErrorKind::PermissionDenied && is_roots(directory)
}

/// Renames a root, or another directory to it.
pub fn rename(from: &Path, to: &Path, root: &Root) -> io::Result<()> {
    // the owner chooses the path of a volume, so root moves only the owner's directories, and only where the owner has had one
    let is_owners = root.kind == RootKind::Data
        || layout::is_own_directory(from) && (from == root.path || layout::is_own_directory(&root.state()));
    match fs::rename(from, to) {
        Err(error) if is_owners && root.path.parent().is_some_and(|it| needs_root(&error, it)) => {
            process::text(process::as_root("mv").arg("-T").args([from, to]), seconds(60)).map(drop)
        }
        // overlayfs cannot rename a directory of its lower layer
        Err(error)
            if error.kind() == io::ErrorKind::CrossesDevices && layout::place_fault(root, &[]).is_none() =>
        {
            process::text(process::as_owner("mv").arg("-T").args([from, to]), seconds(3600)).map(drop)
        }
        renamed => renamed.map_err(named(from)),
    }?;
    [from, to].into_iter().try_for_each(notes::sync_parent)
}

/// Creates a directory for the owner.
pub fn create_directory(path: &Path, user: &str) -> io::Result<()> {
    match fs::create_dir_all(path) {
        Err(error) if path.parent().is_some_and(|it| needs_root(&error, it)) => process::text(
            process::as_root("install").args(["-d", "-m", "700", "-o", user]).arg(path),
            seconds(60),
        )
        .map(drop),
        created => created.map_err(named(path)),
    }?;
    notes::sync_parent(path)
}

pub fn remove_directory(path: &Path) -> io::Result<()> {
    if path.exists() { fs::remove_dir_all(path).map_err(named(path)) } else { Ok(()) }
}
