//! The directories of this member's copy. The data directory has links to its *volumes*: the WAL directory, if that is apart, and the
//! tablespaces.
//!
//! PostgreSQL starts and streams without a tablespace, and an empty directory may be a file system that is not mounted. So each volume
//! has a *label* in the directory `ROOT.systole` beside it, and the member has a list of the labelled ones. A listed volume without its
//! label is missing. A labelled one without data is damaged, and may get a new copy.

pub mod layout;
pub mod swap;

use std::fs;
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, symlink};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use postgresql_types::{LayoutFault, Root, RootKind};
use serde::{Deserialize, Serialize};

use crate::data::{self, create_directory};
use crate::instance::Instance;
use crate::notes::{self, Durable, Notes, named, names_in};
use layout::{is_own_directory, shell_word};

/// The version of the labels, of the list, and of the note of a swap.
const FORMAT: u32 = 1;

const LABEL: &str = "volume.json";

pub struct Storage {
    data: Root,
    durable: Notes<Durable>,
    database_id: String,
    user: String,
}

#[derive(Debug, PartialEq, Eq)]
pub enum Presence {
    Whole,
    /// This volume is there, but its files are gone.
    Emptied(Root),
    /// Why nothing may be started or deleted.
    Missing(String),
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Label {
    format: u32,
    database_id: String,
    path: PathBuf,
}

/// The content of [`Durable::Volumes`].
#[derive(Serialize, Deserialize)]
struct List {
    format: u32,
    database_id: String,
    volumes: Vec<Listed>,
}

#[derive(PartialEq, Serialize, Deserialize)]
struct Listed {
    root: Root,
    /// The directory's inode and time of creation. They prove as much as a label, which somebody may delete with an old copy.
    birth: Option<(u64, SystemTime)>,
}

fn birth(path: &Path) -> Option<(u64, SystemTime)> {
    let found = fs::symlink_metadata(path).ok()?;
    Some((found.ino(), found.created().ok()?))
}

/// The links of a data directory, each with the volume to which it leads.
pub fn links(datadir: &Path) -> io::Result<Vec<(PathBuf, Root)>> {
    let (directory, mut all) = (datadir.join("pg_tblspc"), Vec::new());
    let mut names = names_in(&directory)?;
    names.sort();
    let tablespaces = names.iter().map(|it| (directory.join(it), RootKind::Tablespace));
    for (link, kind) in [(datadir.join("pg_wal"), RootKind::Wal)].into_iter().chain(tablespaces) {
        match fs::read_link(&link) {
            Ok(target) => {
                let path = link.parent().unwrap_or(datadir).join(target).components().collect();
                all.push((link, Root { kind, path }));
            }
            Err(error) if matches!(error.kind(), io::ErrorKind::InvalidInput | io::ErrorKind::NotFound) => {}
            Err(error) => return Err(named(&link)(error)),
        }
    }
    Ok(all)
}

pub fn volumes_of(datadir: &Path) -> io::Result<Vec<Root>> {
    Ok(links(datadir)?.into_iter().map(|it| it.1).collect())
}

/// Gives each link the target that `moved` has for its present one, if any.
pub fn relink(datadir: &Path, moved: impl Fn(&Root) -> Option<PathBuf>) -> io::Result<()> {
    let temporary = datadir.join(".systole-link");
    for (link, root) in links(datadir)? {
        let Some(target) = moved(&root) else { continue };
        notes::remove(&temporary)?;
        symlink(target, &temporary).and_then(|()| fs::rename(&temporary, &link)).map_err(named(&link))?;
        notes::sync_parent(&link)?;
    }
    Ok(())
}

/// For a new member, whose directories do not show that yet: why it cannot have this volume.
pub fn lacks_place(root: &Root, user: &str) -> Option<String> {
    let (path, parent) = (&root.path, root.path.parent().unwrap_or(&root.path));
    if let Some(mount) = layout::unmounted(path) {
        return Some(format!(
            "{} needs the file system {}, which is not mounted",
            root.name(),
            mount.display()
        ));
    }
    // The path comes from a link of the owner, so root creates nothing that the owner has not had.
    let may_create = || is_own_directory(&parent.join(".")) || is_own_directory(&root.state());
    let is_fit =
        if path.symlink_metadata().is_ok() { is_own_directory(&path.join(".")) } else { may_create() };
    (!is_fit).then(|| {
        format!(
            "{} needs its directory. Mount its file system, and run: install -d -o {user} -m 700 {}",
            root.name(),
            shell_word(path)
        )
    })
}

impl Instance {
    pub fn storage(&self) -> Storage {
        Storage {
            data: self.layout().root(),
            durable: self.durable.clone(),
            database_id: self.database.id.clone(),
            user: self.layout().user.clone(),
        }
    }
}

impl Presence {
    pub fn fault(self) -> Option<String> {
        match self {
            Presence::Whole => None,
            Presence::Emptied(root) => Some(format!("{} has lost its files", root.name())),
            Presence::Missing(why) => Some(why),
        }
    }
}

impl Storage {
    fn label_of(&self, root: &Root) -> Label {
        Label { format: FORMAT, database_id: self.database_id.clone(), path: root.path.clone() }
    }

    pub fn is_labelled(&self, root: &Root) -> bool {
        let stored = fs::read(root.state().join(LABEL)).ok().and_then(|it| serde_json::from_slice(&it).ok());
        root.kind == RootKind::Data || stored == Some(self.label_of(root))
    }

    pub fn label(&self, root: &Root) -> io::Result<()> {
        if self.is_labelled(root) {
            return Ok(());
        }
        if !is_own_directory(&root.path) {
            return Err(io::Error::other(format!("{} is not a directory of {}", root.name(), self.user)));
        }
        create_directory(&root.state(), &self.user)?;
        notes::write(&root.state().join(LABEL), &serde_json::to_vec_pretty(&self.label_of(root))?, true)
    }

    fn unlabel(&self, root: &Root) -> io::Result<()> {
        let label = root.state().join(LABEL);
        if self.is_labelled(root) && notes::remove(&label)? { notes::sync_parent(&label) } else { Ok(()) }
    }

    fn listed(&self) -> io::Result<Vec<Listed>> {
        let list: Option<List> = self.durable.read(Durable::Volumes, FORMAT)?;
        Ok(list.filter(|it| it.database_id == self.database_id).map_or_else(Vec::new, |it| it.volumes))
    }

    fn set_list(&self, volumes: Vec<Listed>) -> io::Result<()> {
        if volumes.is_empty() {
            return self.durable.clear(Durable::Volumes);
        }
        let list = List { format: FORMAT, database_id: self.database_id.clone(), volumes };
        self.durable.set(Durable::Volumes, &serde_json::to_string_pretty(&list)?)
    }

    /// Whether the links of the data directory are complete.
    fn has_links(&self) -> bool {
        ["PG_VERSION", "pg_wal", "pg_tblspc"]
            .iter()
            .all(|it| self.data.path.join(it).symlink_metadata().is_ok())
            && !self.durable.has(Durable::Broken)
    }

    /// All volumes. Those of a damaged data directory are known from the list.
    pub fn volumes(&self) -> io::Result<Vec<Root>> {
        let mut all = volumes_of(&self.data.path)?;
        if !self.has_links() {
            let is_replaced =
                |it: &Root| all.iter().any(|own| own == it || [own.kind, it.kind] == [RootKind::Wal; 2]);
            let others =
                Vec::from_iter(self.listed()?.into_iter().map(|it| it.root).filter(|it| !is_replaced(it)));
            all.extend(others);
        }
        Ok(all)
    }

    /// The data directory, and then its volumes.
    pub fn roots(&self) -> io::Result<Vec<Root>> {
        Ok([vec![self.data.clone()], self.volumes()?].concat())
    }

    fn has_files(&self, root: &Root) -> io::Result<bool> {
        let version = fs::read_to_string(self.data.path.join("PG_VERSION"));
        let prefix = version.map_or_else(|_| "PG_".to_owned(), |it| format!("PG_{}_", it.trim()));
        let entries = match fs::read_dir(&root.path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
            entries => entries?,
        };
        for entry in entries {
            let name = entry?.file_name().to_string_lossy().into_owned();
            let is_segment = name.len() == 24 && name.bytes().all(|it| it.is_ascii_hexdigit());
            if if root.kind == RootKind::Wal { is_segment } else { name.starts_with(&prefix) } {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn missing(root: &Root, because: impl std::fmt::Display) -> Presence {
        let because = layout::unmounted(&root.path)
            .map_or_else(|| because.to_string(), |it| format!("{} is not mounted", it.display()));
        Presence::Missing(format!("{} is missing: {because}", root.name()))
    }

    fn unlabelled(root: &Root) -> Presence {
        Storage::missing(root, format!("this database's {} is not there", root.state().join(LABEL).display()))
    }

    pub fn presence(&self) -> io::Result<Presence> {
        if let Some(roots) = swap::roots(self)? {
            return Ok(roots
                .iter()
                .find(|it| !self.is_labelled(it))
                .map_or(Presence::Whole, Storage::unlabelled));
        }
        let (listed, mut presence) = (self.listed()?, Presence::Whole);
        for root in self.volumes()? {
            let entry = listed.iter().find(|it| it.root == root);
            let is_ours = self.is_labelled(&root)
                || entry.is_some_and(|it| it.birth.is_some() && it.birth == birth(&root.path));
            match self.has_files(&root) {
                Err(error) => return Ok(Storage::missing(&root, error)),
                Ok(_) if !is_ours && entry.is_some() => return Ok(Storage::unlabelled(&root)),
                // it may be new, or one that cannot have a label
                Ok(true) => {}
                Ok(false) if is_ours && layout::unmounted(&root.path).is_none() => {
                    presence = Presence::Emptied(root)
                }
                Ok(false) => return Ok(Storage::missing(&root, "it has none of the server's files")),
            }
        }
        Ok(presence)
    }

    /// The check before a start or a promotion.
    pub fn require_whole(&self) -> io::Result<()> {
        self.presence()?.fault().map_or(Ok(()), |why| Err(io::Error::other(why)))
    }

    /// Labels and lists the new volumes of a whole copy, and forgets those that it no longer has.
    pub fn adopt(&self) -> io::Result<()> {
        if !self.has_links() || swap::is_pending(self) || self.presence()? != Presence::Whole {
            return Ok(());
        }
        let (roots, mut volumes) = (self.roots()?, Vec::new());
        for root in roots.iter().filter(|it| it.kind != RootKind::Data) {
            match layout::place_fault(root, &roots) {
                // the label would be on another file system
                Some(LayoutFault::MountPoint | LayoutFault::Link) => self.unlabel(root)?,
                Some(_) => {}
                None => self.label(root)?,
            }
            volumes.extend(
                self.is_labelled(root).then(|| Listed { root: root.clone(), birth: birth(&root.path) }),
            );
        }
        if volumes == self.listed()? { Ok(()) } else { self.set_list(volumes) }
    }

    /// Creates the directory of a volume that this member does not have yet. The inner error says what an administrator has to do.
    pub fn provide(&self, root: &Root) -> io::Result<Result<(), String>> {
        if let Some(text) = lacks_place(root, &self.user) {
            return Ok(Err(text));
        }
        if !root.path.exists() {
            match fs::DirBuilder::new().mode(0o700).create(&root.path) {
                Ok(()) => notes::sync_parent(&root.path)?,
                Err(_) => data::create_directory(&root.path, &self.user)?,
            }
        }
        if names_in(&root.path)?.is_empty() && layout::place_fault(root, &self.roots()?).is_none() {
            self.label(root)?;
        }
        Ok(Ok(()))
    }

    /// Makes these the member's only volumes. Each counts as missing until it has a label again.
    pub fn expect(&self, volumes: &[Root]) -> io::Result<()> {
        self.set_list(volumes.iter().map(|it| Listed { root: it.clone(), birth: None }).collect())?;
        volumes.iter().try_for_each(|it| self.unlabel(it))
    }

    /// At the end of a membership. The data and the old copies stay.
    pub fn forget(&self) -> io::Result<()> {
        for root in self.volumes()? {
            self.unlabel(&root)?;
            let _ = fs::remove_dir(root.state());
        }
        self.durable.clear(Durable::Volumes)
    }
}

#[cfg(test)]
mod tests;
