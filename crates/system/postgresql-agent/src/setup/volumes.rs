//! The WAL directory and the tablespaces, when a database is added or a copy is rebuilt.

use std::io;
use std::path::{Path, PathBuf};

use postgresql_types::jobs::{Checked, Origin};
use postgresql_types::{Layout, LayoutFault, Root, RootKind, size};

use super::discover::postmasters;
use crate::data::{self, create_directory};
use crate::instance::Instance;
use crate::notes::names_in;
use crate::psql::Session;
use crate::storage::layout::{self, is_own_directory, shell_word};
use crate::storage::{lacks_place, links, relink, swap, volumes_of};

/// The commands that move the files of a mount point into its new subdirectory `data`.
fn into_subdirectory(mount: &Path, user: &str) -> String {
    let (top, inner) = (shell_word(mount), shell_word(&mount.join("data")));
    format!(
        "mkdir -m 700 {inner} && find {top} -mindepth 1 -maxdepth 1 ! -name data ! -name lost+found -exec mv -t {inner} {{}} + && \
         chown {user}: {top} {inner}"
    )
}

/// For the original server. `link` leads to the root from the data directory.
fn advice(layout: &Layout, root: &Root, link: Option<&Path>, fault: LayoutFault) -> String {
    let (user, inner, wal) =
        (&layout.user, shell_word(&root.path.join("data")), layout.datadir.join("pg_wal"));
    let is_wal_mounted = root.kind == RootKind::Data && layout::mount_points().contains(&wal);
    match (fault, link.map(shell_word)) {
        (LayoutFault::MountPoint, Some(link)) => {
            format!(
                "Stop the server, and run: {} && ln -sfn {inner} {link}",
                into_subdirectory(&root.path, user)
            )
        }
        (LayoutFault::MountPoint, None) => format!(
            "Stop the server, set its data_directory or PGDATA to {inner}, and run: {}",
            into_subdirectory(&root.path, user)
        ),
        (LayoutFault::ContainsMount, _) if is_wal_mounted => format!(
            "Stop the server, mount the file system of {0} on /srv/wal instead, and run: {1} && rmdir {0} && ln -s /srv/wal/data {0}",
            shell_word(&wal),
            into_subdirectory(Path::new("/srv/wal"), user)
        ),
        (LayoutFault::ContainsMount, _) => "Mount that file system elsewhere".to_owned(),
        (LayoutFault::OddPath | LayoutFault::Link, Some(link)) => {
            let real = root.path.canonicalize().unwrap_or_default();
            format!("Stop the server, and run: ln -sfn {} {link}", shell_word(&real))
        }
        (LayoutFault::OddPath | LayoutFault::Link | LayoutFault::Nested, link) => {
            format!(
                "Stop the server, and move it to a directory of its own{}",
                link.map(|it| format!(", with the link {it}")).unwrap_or_default()
            )
        }
        (LayoutFault::Shared, _) => "Move the other files out of it".to_owned(),
        (LayoutFault::NoAccess, _) => {
            format!("Run: chown {user} {}", shell_word(root.path.parent().unwrap_or(&root.path)))
        }
    }
}

/// Of the original server.
pub fn describe(session: &mut Session, origin: &mut Origin) -> io::Result<()> {
    let (layout, links) = (origin.layout.clone(), links(&origin.layout.datadir)?);
    let roots = Vec::from_iter([layout.root()].into_iter().chain(links.iter().map(|it| it.1.clone())));
    for (root, fault) in layout::faults(&roots) {
        let link = links.iter().find(|it| it.1 == root).map(|it| &*it.0);
        origin.errors.push(format!("{}. {}", fault.text(&root), advice(&layout, &root, link, fault)));
    }
    for root in &roots {
        match data::free_space(&root.path) {
            Ok(data::LOW_SPACE..) => {}
            Ok(_) => origin.errors.push(format!("the file system of {} is nearly full", root.path.display())),
            Err(error) => origin.errors.push(format!("{} is missing: {error}", root.name())),
        }
    }
    for (link, root) in links {
        let oid = link.file_name().and_then(|it| it.to_str()?.parse::<u32>().ok());
        let query =
            oid.map(|it| format!("SELECT pg_tablespace_size(oid) FROM pg_tablespace WHERE oid = {it}"));
        let bytes = query.map(|it| session.column(&it)).transpose()?.and_then(|it| it.first()?.parse().ok());
        origin.volumes.push((root, bytes.unwrap_or(0)));
    }
    Ok(())
}

/// Why this host cannot have these volumes. `replaced`: the data directories whose servers are to be stopped.
pub fn obstacles(layout: &Layout, volumes: &[Root], replaced: &[PathBuf]) -> Vec<String> {
    let roots = [&[layout.root()], volumes].concat();
    let mut all = Vec::from_iter(volumes.iter().filter_map(|it| lacks_place(it, &layout.user)));
    let is_placed = |root: &Root| root.kind == RootKind::Data || lacks_place(root, &layout.user).is_none();
    for (root, fault) in layout::faults(&roots).iter().filter(|it| is_placed(&it.0)) {
        let advice = match fault {
            LayoutFault::Shared | LayoutFault::NoAccess => advice(layout, root, None, *fault),
            _ => "Mount the file system on the directory above it".to_owned(),
        };
        all.push(format!("{}. {advice}", fault.text(root)));
    }
    let is_same =
        |one: &Path, other: &Path| one.canonicalize().is_ok_and(|it| other.canonicalize().ok() == Some(it));
    for (_, datadir) in postmasters().iter().filter(|it| replaced.iter().all(|own| !is_same(own, &it.1))) {
        let theirs = volumes_of(datadir).unwrap_or_default();
        let shared = volumes.iter().filter(|it| theirs.iter().any(|other| is_same(&it.path, &other.path)));
        all.extend(
            shared.map(|it| format!("{} is in use by the server in {}", it.name(), datadir.display())),
        );
    }
    all
}

/// The first volume with files that belong to none of these data directories.
pub fn with_user_data<'a>(volumes: &'a [Root], replaced: &[PathBuf]) -> io::Result<Option<&'a Root>> {
    let linked = replaced.iter().map(|it| volumes_of(it)).collect::<io::Result<Vec<_>>>()?.concat();
    let has_files = |it: &&Root| names_in(&it.path).is_ok_and(|it| !it.is_empty());
    Ok(volumes.iter().filter(|it| !linked.contains(it)).find(has_files))
}

/// On a new standby.
pub fn check(origin: &Origin, replaced: &[PathBuf], checked: &mut Checked) -> io::Result<()> {
    let volumes = Vec::from_iter(origin.volumes.iter().map(|it| it.0.clone()));
    checked.errors.extend(obstacles(&origin.layout, &volumes, replaced));
    if let Some(root) = with_user_data(&volumes, replaced)?.filter(|_| !checked.has_user_data) {
        (checked.instance, checked.has_user_data) = (Some(root.path.clone()), true);
    }
    let rest = origin.bytes.saturating_sub(origin.volumes.iter().map(|it| it.1).sum());
    let sizes = [&[(origin.layout.root(), rest)], &origin.volumes[..]].concat();
    checked.errors.extend(layout::shortage(&sizes)?.map(|it| {
        format!(
            "the copy needs {} in {}, and {} are free",
            size(it.needed),
            it.directory.display(),
            size(it.free)
        )
    }));
    Ok(())
}

/// The volumes of a member that joins.
pub struct Joining {
    /// Those that its new copy gets.
    pub wanted: Vec<Root>,
    /// These too are set aside, if they are there.
    former: Vec<Root>,
}

impl Joining {
    /// A member keeps its WAL where it is. `theirs`: the volumes of the primary.
    pub fn of(instance: &Instance, theirs: &[Root]) -> io::Result<Joining> {
        let (is_member, is_wal) = (instance.membership().is_some(), |it: &&Root| it.kind == RootKind::Wal);
        let own = if is_member { instance.storage().volumes()? } else { Vec::new() };
        let wal = if is_member { own.iter().find(is_wal) } else { theirs.iter().find(is_wal) };
        let wanted = Vec::from_iter(wal.into_iter().chain(theirs.iter().filter(|it| !is_wal(it))).cloned());
        let all = [vec![instance.layout().root()], own.clone()].concat();
        let is_movable = |it: &Root| {
            is_own_directory(&it.path) && layout::place_fault(it, &all).is_none() && !layout::is_shared(it)
        };
        let former = own.into_iter().filter(|it| !wanted.contains(it) && is_movable(it)).collect();
        Ok(Joining { wanted, former })
    }

    pub fn roots(&self) -> impl Iterator<Item = &Root> {
        self.wanted.iter().chain(&self.former)
    }

    /// Until [`Joining::complete`], the agent takes the volumes for missing, and leaves them alone.
    pub fn begin(&self, instance: &Instance) -> io::Result<()> {
        create_directory(&instance.durable.directory, &instance.layout().user)?;
        for root in self.wanted.iter().filter(|it| it.path.exists()) {
            // it shows that the owner has had this directory
            create_directory(&root.state(), &instance.layout().user)?;
        }
        instance.storage().expect(&self.wanted)
    }

    /// Into `ROOT.SUFFIX/data`, where the links of the saved data directory then lead. Gives those directories.
    pub fn set_aside(&self, instance: &Instance, suffix: &str) -> io::Result<Vec<PathBuf>> {
        let mut moved = Vec::new();
        for root in self.roots() {
            if !names_in(&root.path)?.is_empty() {
                moved.push(root);
            }
        }
        let place = |root: &Root| root.beside(suffix).join("data");
        relink(&place(&instance.layout().root()), |it| moved.contains(&it).then(|| place(it)))?;
        for root in &moved {
            create_directory(&root.beside(suffix), &instance.layout().user)?;
            data::rename(&root.path, &place(root), root)?;
        }
        Ok(moved.iter().map(|it| it.beside(suffix)).collect())
    }

    pub fn complete(&self, instance: &Instance) -> io::Result<()> {
        let storage = instance.storage();
        for root in &self.wanted {
            storage.provide(root)?.map_err(io::Error::other)?;
            storage.label(root)?;
        }
        swap::clean(&storage, &[storage.roots()?, self.former.clone()].concat())
    }
}
