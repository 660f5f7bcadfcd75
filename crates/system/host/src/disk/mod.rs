//! What a host does for `systole disk` (`docs/internals/disk-steps.md`).
//!
//! A command can be killed at any moment, and the CIB can be old after a power loss. So each [`Task`] can be repeated, and a task
//! that overwrites something first looks at the disk itself.

pub mod copy;
mod device;
pub mod directory;
mod drbd;
mod filesystem;
mod guards;
mod inspect;
mod lvm;
pub mod owners;
mod probe;
mod record;
mod tools;

use std::path::PathBuf;
use std::{fmt, io};

use serde::{Deserialize, Serialize};

use crate::Places;
pub use device::Device;
pub use filesystem::{Content, room_needed};
pub use inspect::{Inspection, Query, Support};
pub use record::{Disk, Layout, Link, Record, lock_command, new_id};

/// Each is about the disk of one service.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Task {
    /// Gives the [`State`].
    Describe,
    /// Gives an [`Inspection`].
    Inspect(Box<Query>),
    /// Gives the owners of the mounted data.
    ListOwners,
    /// Writes a block that other hosts can look for.
    WriteProbe { device: String, slot: usize, token: String, overwrite: Vec<String> },
    /// Gives the tokens of the first so many slots.
    ReadProbes { device: String, slots: usize },
    /// Restores the bytes below the probe.
    EraseProbe { device: String, slot: usize },
    /// Stores the record. The serials are those of disks whose unknown bytes may be overwritten.
    Note { disk: Box<Disk>, overwrite: Vec<String> },
    /// Configures LVM or DRBD.
    Configure,
    /// Creates the volume group, or DRBD's metadata.
    Create,
    /// Adds the volume group's disk to LVM's devices file, if the host has one.
    Admit,
    /// Makes DRBD's state match its file: it attaches the disk, and connects.
    Adjust,
    /// Waits for the peer, and skips the first synchronisation of two new disks.
    SkipFirstSync,
    /// Stops DRBD.
    Down,
    /// Makes the file system, with room for so many files.
    Format { files: u64 },
    /// Keeps the units from starting on the bare mount point.
    Guard,
    /// Makes the copy on the disk the one that counts.
    Commit,
    /// Renames the directory, and creates an empty mount point.
    SetAside,
    /// Lets the service run on its original directory again, unless the copy has been committed.
    Abandon,
    /// Puts the data that was copied back in the place of the mount point.
    Restore,
    /// Removes the units' drop-ins and DRBD's file.
    Release,
    /// Removes the record.
    Forget,
    /// Enlarges the volume and the file system.
    Grow,
    /// Stops using the disk below DRBD.
    Detach,
    /// Gives up this host's changes after a split brain.
    Discard,
    /// Declares this host's copy current.
    Force,
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Answer {
    /// With what the user should know about it.
    Done(Option<String>),
    State(Box<State>),
    Inspection(Box<Inspection>),
    Tokens(Vec<Option<String>>),
    Owners(Vec<owners::Owner>),
}

/// What a host knows about the disk of a service.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct State {
    pub record: Option<Record>,
    /// Of this host's disk, if it can be opened.
    pub disk_bytes: Option<u64>,
    /// Of the logical volume or the DRBD device, if it can be opened.
    pub volume_bytes: Option<u64>,
    /// `None` unless the volume can be read here.
    pub content: Option<Content>,
    /// The volume is mounted on the data directory.
    pub is_mounted: bool,
    /// DRBD's word for this host's copy, such as `Consistent`.
    pub copy: Option<String>,
    /// DRBD is connected, and both copies are current.
    pub is_in_sync: bool,
}

impl Task {
    pub fn only_reads(&self) -> bool {
        matches!(self, Task::Describe | Task::ListOwners | Task::Inspect(_) | Task::ReadProbes { .. })
    }

    /// In seconds.
    pub(crate) fn timeout(&self) -> u64 {
        if matches!(self, Task::Describe) { 300 } else { 1800 }
    }
}

/// Followed by "the disk of SERVICE".
impl fmt::Display for Task {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Task::Describe | Task::ListOwners | Task::Inspect(_) | Task::ReadProbes { .. } => "inspect",
            Task::WriteProbe { .. } => "write a test block to",
            Task::EraseProbe { .. } => "erase the test block on",
            Task::Note { .. } => "keep a record of",
            Task::Configure | Task::Admit => "configure",
            Task::Create => "initialise",
            Task::Adjust => "attach and connect",
            Task::SkipFirstSync => "skip the first synchronisation of",
            Task::Down => "stop DRBD for",
            Task::Format { .. } => "make a file system on",
            Task::Guard => "make the units depend on",
            Task::Commit => "commit the copy on",
            Task::SetAside => "create the mount point of",
            Task::Abandon => "abandon the copy on",
            Task::Restore => "use the data that was copied from",
            Task::Release => "remove the configuration of",
            Task::Forget => "remove the record of",
            Task::Grow => "grow",
            Task::Detach => "detach",
            Task::Discard => "discard its changes to",
            Task::Force => "force the promotion of",
        })
    }
}

/// Where the cluster mounts the new file system while the data is copied.
pub fn private_mount(service: &str) -> PathBuf {
    PathBuf::from(PRIVATE_MOUNTS).join(service)
}

/// Only root can enter it.
const PRIVATE_MOUNTS: &str = "/var/lib/systole-disks";

fn refusal(text: impl Into<String>) -> io::Error {
    io::Error::other(text.into())
}

/// On this host, which is `node`.
pub(crate) fn perform(places: &Places, node: &str, service: &str, task: Task) -> io::Result<Answer> {
    let store = record::Store::new(places, service)?;
    let done = |result: io::Result<()>| result.map(|()| Answer::Done(None));
    let _turn = store.await_turn(task.only_reads())?;
    match task {
        Task::Describe => Ok(Answer::State(Box::new(describe(node, store.load()?)))),
        Task::Inspect(query) => Ok(Answer::Inspection(Box::new(inspect::run(places, &query)?))),
        Task::ListOwners => {
            Ok(Answer::Owners(directory::inventory(&store.require()?.disk.directory)?.owners))
        }
        Task::WriteProbe { device, slot, token, overwrite } => {
            done(probe::write(&store, &device, slot, &token, &overwrite))
        }
        Task::ReadProbes { device, slots } => probe::read(&device, slots).map(Answer::Tokens),
        Task::EraseProbe { device, slot } => done(probe::erase(&store, &device, slot)),
        Task::Note { disk, overwrite } => done(store.note(*disk, overwrite)),
        Task::Forget => done(store.remove()),
        // a host that an interrupted command has not reached has nothing to release
        Task::Release if store.load()?.is_none() => Ok(Answer::Done(None)),
        task => change(&Host { places, node, store: &store }, store.require()?, &task).map(Answer::Done),
    }
}

/// This host, while it works on one disk.
struct Host<'a> {
    places: &'a Places,
    node: &'a str,
    store: &'a record::Store,
}

fn change(host: &Host<'_>, mut record: Record, task: &Task) -> io::Result<Option<String>> {
    let disk = record.disk.clone();
    match (task, &disk.layout) {
        (Task::Configure, Layout::Shared) => lvm::configure(host, &record)?,
        (Task::Configure, Layout::Replicated(link)) => return drbd::configure(host, &disk, link),
        (Task::Create, Layout::Shared) => lvm::create(host, &mut record)?,
        (Task::Create, Layout::Replicated(link)) => drbd::create(host, &mut record, link)?,
        (Task::Admit, Layout::Shared) => lvm::admit(host, &disk)?,
        (Task::Adjust, Layout::Replicated(_)) => drbd::adjust(&disk)?,
        (Task::SkipFirstSync, Layout::Replicated(link)) => drbd::skip_first_sync(&disk, link)?,
        (Task::Down, Layout::Replicated(_)) => drbd::down(&disk)?,
        (Task::Detach, Layout::Replicated(_)) => drbd::detach(&disk)?,
        (Task::Discard, Layout::Replicated(_)) => drbd::discard(&disk)?,
        (Task::Force, Layout::Replicated(_)) => drbd::force(&disk)?,
        (Task::Format { files }, _) => filesystem::format(&record, *files)?,
        (Task::Guard, _) => guards::install(host.places, &disk)?,
        (Task::Commit, _) => {
            filesystem::commit(&record)?;
            // at once, so that nothing can start on the original
            return directory::set_aside(host.store, &mut record);
        }
        (Task::SetAside, _) => return directory::set_aside(host.store, &mut record),
        (Task::Abandon, _) => {
            filesystem::require_uncommitted(&record)?;
            record.is_copied = false;
            host.store.save(&record)?;
            guards::remove(host.places, &disk)?;
        }
        (Task::Restore, _) => return directory::restore(&record),
        (Task::Release, layout) => {
            guards::remove(host.places, &disk)?;
            let _ = std::fs::remove_dir(private_mount(&disk.service));
            if let Layout::Replicated(_) = layout {
                drbd::release(host.places, &disk)?;
            }
        }
        (Task::Grow, layout) => {
            match layout {
                Layout::Shared => lvm::grow(host, &disk)?,
                Layout::Replicated(_) => drbd::grow(&disk)?,
            }
            filesystem::grow(&disk)?;
        }
        _ => return Err(refusal("that is not possible with this kind of disk")),
    }
    Ok(None)
}

fn describe(node: &str, record: Option<Record>) -> State {
    let Some(disk) = record.as_ref().map(|it| it.disk.clone()) else { return State::default() };
    State {
        record,
        disk_bytes: disk.device(node).and_then(device::size).ok(),
        volume_bytes: device::size(&disk.volume()).ok(),
        content: filesystem::content(&disk).ok(),
        is_mounted: filesystem::is_mounted_on(&disk, &disk.directory),
        is_in_sync: matches!(disk.layout, Layout::Replicated(_)) && drbd::is_in_sync(&disk),
        copy: matches!(disk.layout, Layout::Replicated(_)).then(|| drbd::disk_state(&disk).ok()).flatten(),
    }
}
