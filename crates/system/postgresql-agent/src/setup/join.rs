//! Makes this host a member without data. The agent's job then copies the primary's.

use std::fs;
use std::io;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Component, Path};

use postgresql_types::jobs::{Bundle, ConfigFile, Content, Replaces};
use postgresql_types::{Layout, Report, State};

use super::check::{has_user_data, instances};
use super::volumes::{self, Joining};
use crate::data::{self, create_directory};
use crate::instance::{Instance, Role};
use crate::notes::{self, Durable, Volatile, named, names_in};
use crate::process::seconds;
use crate::{job, server, unit};

/// Of the configuration directory, in bytes. Each file counts with 100 more.
const MAX_CONFIG: u64 = 1 << 20;

/// `None` if it is in the data directory, and is copied with that.
fn config_directory(layout: &Layout) -> Option<&Path> {
    layout.config.parent().filter(|it| !it.starts_with(&layout.datadir))
}

fn read_files(root: &Path, below: &Path, room: &mut u64, files: &mut Vec<ConfigFile>) -> io::Result<()> {
    for name in names_in(&root.join(below))? {
        let (path, whole) = (below.join(&name), root.join(below).join(&name));
        let found = fs::symlink_metadata(&whole)?;
        let too_large = || {
            io::Error::other(format!("{} has more than 1 MiB: move other files out of it", root.display()))
        };
        *room =
            room.checked_sub(100 + if found.is_file() { found.len() } else { 0 }).ok_or_else(too_large)?;
        let content = match found.file_type() {
            kind if kind.is_dir() => Content::Directory,
            kind if kind.is_symlink() => Content::Link(fs::read_link(&whole)?),
            // the server cannot use what its user cannot read
            kind => match kind.is_file().then(|| fs::read(&whole)) {
                Some(Ok(bytes)) => Content::Hex(hex::encode(bytes)),
                _ => continue,
            },
        };
        files.push(ConfigFile { path: path.clone(), mode: found.permissions().mode() & 0o777, content });
        if found.is_dir() {
            read_files(root, &path, room, files)?;
        }
    }
    Ok(())
}

pub fn config_files(layout: &Layout) -> io::Result<Vec<ConfigFile>> {
    let mut files = Vec::new();
    config_directory(layout)
        .map_or(Ok(()), |root| read_files(root, Path::new(""), &mut { MAX_CONFIG }, &mut files))?;
    Ok(files)
}

fn write_files(root: &Path, files: &[ConfigFile]) -> io::Result<()> {
    for file in files {
        if !file.path.components().all(|it| matches!(it, Component::Normal(_))) {
            return Err(io::Error::other(format!(
                "{:?} is not below the configuration directory",
                file.path
            )));
        }
        let path = root.join(&file.path);
        match &file.content {
            Content::Directory => fs::create_dir_all(&path).map_err(named(&path))?,
            Content::Hex(text) => notes::write(&path, &hex::decode(text).map_err(io::Error::other)?, true)?,
            Content::Link(target) => {
                notes::remove(&path).and_then(|_| symlink(target, &path))?;
                continue;
            }
        }
        fs::set_permissions(&path, fs::Permissions::from_mode(file.mode & 0o777)).map_err(named(&path))?;
    }
    Ok(())
}

pub fn export(instance: &Instance) -> io::Result<Bundle> {
    let found = instance.membership().zip(instance.durable.get(Durable::Password));
    let (membership, password_file) =
        found.ok_or_else(|| io::Error::other("this host is not a member of the database"))?;
    let next_password_file = instance.durable.get(Durable::NextPassword);
    let (files, volumes) = (config_files(instance.layout())?, instance.storage().volumes()?);
    Ok(Bundle { system_id: membership.system_id, password_file, next_password_file, files, volumes })
}

pub fn join(instance: &Instance, replaces: Replaces, bundle: &Bundle) -> io::Result<Vec<String>> {
    let (layout, is_member) = (instance.layout(), instance.membership().is_some());
    if is_member && replaces != Replaces::Anything {
        return Ok(Vec::new());
    }
    if instance.role() == Some(Role::Primary) || is_member && instance.durable.has(Durable::Original) {
        return Err(io::Error::other("this copy is the primary"));
    }
    let found = if is_member { Vec::new() } else { instances(layout) };
    for datadir in found.iter().filter(|_| replaces == Replaces::Empty) {
        if has_user_data(datadir)? {
            return Err(io::Error::other(format!("{} has user data", datadir.display())));
        }
    }
    let joining = Joining::of(instance, &bundle.volumes)?;
    let obstacles = volumes::obstacles(
        layout,
        &joining.wanted,
        &[&found[..], std::slice::from_ref(&layout.datadir)].concat(),
    );
    if !obstacles.is_empty() {
        return Err(io::Error::other(obstacles.join("; ")));
    }
    if let Some(root) =
        volumes::with_user_data(&joining.wanted, &found)?.filter(|_| replaces == Replaces::Empty)
    {
        return Err(io::Error::other(format!("{} has user data", root.path.display())));
    }
    job::pause(instance)?;
    if instance.role().is_some() {
        instance.set_role(Role::Repair)?;
    }
    unit::take_over(layout)?;
    found.iter().chain([&layout.datadir]).try_for_each(|it| server::stop(it, seconds(120)))?;
    crate::stray::remember(instance);
    joining.begin(instance)?;
    let mut said = set_aside(instance, is_member, &bundle.files, &joining)?;
    said.extend(
        found
            .iter()
            .filter(|it| **it != layout.datadir)
            .map(|it| format!("{} is no longer used, and stays", it.display())),
    );
    create_directory(&layout.datadir, &layout.user)?;
    let old = [
        Durable::Swap,
        Durable::EarlierSwap,
        Durable::Original,
        Durable::Signal,
        Durable::Broken,
        Durable::Unproven,
        Durable::Archived,
    ];
    old.into_iter().try_for_each(|it| instance.durable.clear(it))?;
    super::access::NOTES.into_iter().try_for_each(|it| instance.durable.clear(it))?;
    joining.complete(instance)?;
    instance.volatile.clear(Volatile::Repairs)?;
    if is_member || instance.volatile.has(Volatile::Report) {
        instance.publish(
            &Report::new(if instance.role().is_some() { State::Unusable } else { State::Stopped }),
            None,
        );
    }
    instance.durable.set(Durable::Password, &bundle.password_file)?;
    instance.set_membership(&bundle.system_id).map(|()| said)
}

/// Into a new directory beside the data, which no repair touches. A member keeps its configuration.
fn set_aside(
    instance: &Instance,
    is_member: bool,
    config: &[ConfigFile],
    joining: &Joining,
) -> io::Result<Vec<String>> {
    let layout = instance.layout();
    let root = config_directory(layout).filter(|_| !is_member || !layout.config.exists());
    let (has_data, old) = (
        !names_in(&layout.datadir)?.is_empty(),
        root.map(|_| config_files(layout)).transpose()?.unwrap_or_default(),
    );
    let time = jiff::ZonedDateTime::now().strftime("%Y%m%d-%H%M%S").to_string();
    let mut suffixes =
        (1..).map(|it| if it > 1 { format!("saved-{time}-{it}") } else { format!("saved-{time}") });
    let is_free =
        |suffix: &String| joining.roots().chain([&layout.root()]).all(|it| !it.beside(suffix).exists());
    let suffix = suffixes.find(is_free).unwrap_or_default();
    let saved = layout.beside(&suffix);
    if has_data || !old.is_empty() {
        create_directory(&saved, &layout.user)?;
    }
    if has_data {
        data::rename(&layout.datadir, &saved.join("data"), &layout.root())?;
    }
    let volumes = joining.set_aside(instance, &suffix)?;
    if let Some(root) = root {
        if !old.is_empty() {
            fs::create_dir(saved.join("config")).and_then(|()| write_files(&saved.join("config"), &old))?;
        }
        for directory in Vec::from_iter(root.ancestors().take_while(|it| !it.exists())).into_iter().rev() {
            create_directory(directory, &layout.user)?;
            fs::set_permissions(directory, fs::Permissions::from_mode(0o755))?;
        }
        write_files(root, config)?;
        let is_stale = |it: &&ConfigFile| {
            !matches!(it.content, Content::Directory) && config.iter().all(|new| new.path != it.path)
        };
        old.iter().filter(is_stale).try_for_each(|it| notes::remove(&root.join(&it.path)).map(drop))?;
    }
    let what = if has_data || !volumes.is_empty() { "data" } else { "configuration" };
    let places = saved.exists().then_some(&saved).into_iter().chain(&volumes);
    let places = Vec::from_iter(places.map(|it| it.display().to_string())).join(", ");
    Ok(Vec::from_iter((!places.is_empty()).then(|| format!("its earlier {what} is in {places}"))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_configuration_is_copied_with_its_modes_and_links() {
        let [from, to] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        fs::create_dir(from.path().join("conf.d")).unwrap();
        fs::write(from.path().join("conf.d/key"), b"\xff").unwrap();
        fs::set_permissions(from.path().join("conf.d/key"), fs::Permissions::from_mode(0o640)).unwrap();
        symlink("/nowhere", from.path().join("server.crt")).unwrap();
        let layout = Layout {
            config: from.path().join("postgresql.conf"),
            datadir: "/data".into(),
            ..Layout::default()
        };
        let mut files = config_files(&layout).unwrap();
        write_files(to.path(), &files).unwrap();
        assert_eq!(fs::read(to.path().join("conf.d/key")).unwrap(), b"\xff");
        assert_eq!(fs::metadata(to.path().join("conf.d/key")).unwrap().permissions().mode() & 0o777, 0o640);
        assert_eq!(fs::read_link(to.path().join("server.crt")).unwrap(), Path::new("/nowhere"));
        files[0].path = "../outside".into();
        assert!(write_files(to.path(), &files).is_err());
        fs::write(from.path().join("dump.sql"), vec![0; 2 << 20]).unwrap();
        assert!(config_files(&layout).is_err());
    }
}
