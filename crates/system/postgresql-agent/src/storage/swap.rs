//! Puts a complete new copy in the place of the data, on all its file systems. After a crash, the swap only goes forward.
//!
//! Each root has its part of the copy in `ROOT.systole/new`. A token in each part shows later whether that part is in place, and one note
//! lists all roots. The data directory is the first to leave and the last to arrive, so no server finds a mix of two copies.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use postgresql_types::{Root, RootKind};
use serde::{Deserialize, Serialize};

use super::{FORMAT, Presence, Storage, relink};
use crate::data::{self, remove_directory};
use crate::notes::{self, Durable, names_in};

pub const TOKEN: &str = "systole-copy";

/// The content of [`Durable::Swap`].
#[derive(Serialize, Deserialize)]
struct Swap {
    format: u32,
    database_id: String,
    token: String,
    /// The data directory is the first.
    roots: Vec<Root>,
    /// One old copy is kept. Data that an earlier repair has left, and that never streamed, does not replace it.
    discards: bool,
}

/// Renames a root, or another directory to it.
pub type Rename<'a> = &'a mut dyn FnMut(&Path, &Path, &Root) -> io::Result<()>;

pub fn new_copy(root: &Root) -> PathBuf {
    root.state().join("new")
}

pub fn old_copy(root: &Root) -> PathBuf {
    root.state().join("old")
}

fn discarded(root: &Root) -> PathBuf {
    root.state().join("discarded")
}

fn read(storage: &Storage) -> io::Result<Option<Swap>> {
    let swap: Option<Swap> = storage.durable.read(Durable::Swap, FORMAT)?;
    Ok(swap.filter(|it| it.database_id == storage.database_id))
}

/// Those of the swap that has begun.
pub(super) fn roots(storage: &Storage) -> io::Result<Option<Vec<Root>>> {
    Ok(read(storage)?.map(|it| it.roots))
}

pub fn is_pending(storage: &Storage) -> bool {
    !matches!(read(storage), Ok(None)) || storage.durable.has(Durable::EarlierSwap)
}

/// From here on, the copies in `new` of these roots count as complete. The data directory is the first root.
pub fn begin(storage: &Storage, roots: &[Root]) -> io::Result<()> {
    let token = format!("{} {}", jiff::Timestamp::now(), std::process::id());
    for root in roots {
        notes::write(&new_copy(root).join(TOKEN), token.as_bytes(), true)?;
        notes::sync_parent(&new_copy(root))?;
    }
    let is_damaged = names_in(&storage.data.path)?.is_empty()
        || [Durable::Unproven, Durable::Broken].into_iter().any(|it| storage.durable.has(it))
        || storage.presence()? != Presence::Whole;
    let discards = is_damaged && old_copy(&storage.data).exists();
    if !discards {
        remove_old_copy(storage, roots)?;
    }
    let swap = Swap {
        format: FORMAT,
        database_id: storage.database_id.clone(),
        token,
        roots: roots.to_vec(),
        discards,
    };
    storage.durable.set(Durable::Swap, &serde_json::to_string_pretty(&swap)?)
}

/// The data directory is the first root, so that no part of the copy looks like all of it.
pub fn remove_old_copy(storage: &Storage, roots: &[Root]) -> io::Result<()> {
    roots.iter().filter(|it| storage.is_labelled(it)).try_for_each(|it| remove_directory(&old_copy(it)))
}

/// Deletes an incomplete copy, and what a finished swap has left.
pub fn clean(storage: &Storage, roots: &[Root]) -> io::Result<()> {
    if is_pending(storage) {
        return Err(io::Error::other("the last copy is not in place yet"));
    }
    for root in roots.iter().filter(|it| storage.is_labelled(it)) {
        remove_directory(&new_copy(root))?;
        remove_directory(&discarded(root))?;
        notes::remove(&root.path.join(TOKEN))?;
    }
    Ok(())
}

impl Swap {
    fn is_in(&self, directory: &Path) -> bool {
        fs::read_to_string(directory.join(TOKEN)).is_ok_and(|it| it == self.token)
    }

    /// The roots that do not have their new copy yet. It fails unless every part of that copy is there.
    fn pending(&self, storage: &Storage) -> io::Result<Vec<&Root>> {
        storage.require_whole()?;
        let pending = Vec::from_iter(self.roots.iter().filter(|it| !self.is_in(&it.path)));
        match pending.iter().find(|it| !self.is_in(&new_copy(it))) {
            Some(root) => Err(io::Error::new(
                io::ErrorKind::InvalidData,
                format!("a repair was interrupted, and {} is gone since then", new_copy(root).display()),
            )),
            None => Ok(pending),
        }
    }
}

pub fn set_aside(storage: &Storage, rename: Rename<'_>) -> io::Result<()> {
    let Some(swap) = read(storage)? else { return Ok(()) };
    let pending = swap.pending(storage)?;
    // release 0.6.0 does not know the note, and must not start what is half swapped
    storage.durable.set(Durable::Broken, "")?;
    for root in pending {
        if !names_in(&root.path)?.is_empty() {
            let target = if swap.discards { discarded(root) } else { old_copy(root) };
            remove_directory(&target)?;
            rename(&root.path, &target, root)?;
        }
    }
    // a server that somebody starts on the old copy must not write to the new one
    relink(&old_copy(&storage.data), |it| swap.roots.contains(it).then(|| old_copy(it)))
}

pub fn install(storage: &Storage, rename: Rename<'_>) -> io::Result<()> {
    let Some(swap) = read(storage)? else { return Ok(()) };
    for root in swap.pending(storage)?.into_iter().rev() {
        rename(&new_copy(root), &root.path, root)?;
    }
    // a rename before a crash of this process may not be on its disk yet
    swap.roots.iter().try_for_each(|it| notes::sync_parent(&it.path))?;
    conclude(storage)?;
    clean(storage, &swap.roots)
}

fn conclude(storage: &Storage) -> io::Result<()> {
    storage.durable.set(Durable::Unproven, "")?;
    [Durable::Broken, Durable::EarlierSwap, Durable::Swap]
        .into_iter()
        .try_for_each(|it| storage.durable.clear(it))
}

/// Finishes the swap that has begun, or deletes an incomplete copy. With a missing volume, it fails and changes nothing.
pub fn finish(storage: &Storage) -> io::Result<()> {
    finish_with(storage, &mut data::rename)
}

pub(super) fn finish_with(storage: &Storage, rename: Rename<'_>) -> io::Result<()> {
    if let Presence::Missing(why) = storage.presence()? {
        return Err(io::Error::other(why));
    }
    if read(storage)?.is_none() && storage.durable.has(Durable::EarlierSwap) {
        match new_copy(&storage.data).exists() {
            true => begin(storage, std::slice::from_ref(&storage.data))?,
            false => conclude(storage)?,
        }
    }
    set_aside(storage, rename)?;
    install(storage, rename)?;
    clean(storage, &storage.roots()?)
}

/// Points the links of a fetched copy to the places that its volumes will have. `volumes` are those that were fetched.
pub fn correct_links(storage: &Storage, volumes: &[Root]) -> io::Result<()> {
    let new = new_copy(&storage.data);
    let place = |link: &Root| {
        let is_meant = |it: &&Root| {
            // pg_basebackup may spell the path differently
            it.kind == link.kind
                && new_copy(it).canonicalize().is_ok_and(|it| link.path.canonicalize().ok() == Some(it))
        };
        volumes.iter().find(is_meant).map(|it| it.path.clone())
    };
    let found = super::volumes_of(&new)?;
    if let Some(other) = found.iter().find(|it| place(it).is_none()) {
        return Err(io::Error::other(format!("{} was created meanwhile", other.name())));
    }
    for root in volumes.iter().filter(|it| it.kind == RootKind::Tablespace && !new_copy(it).exists()) {
        // the primary no longer has it
        fs::create_dir(new_copy(root))?;
    }
    relink(&new, place)
}
