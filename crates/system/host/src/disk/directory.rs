//! The data directory: which one may become a mount point, what it has, who uses it, and its renaming.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Component, Path, PathBuf};

use super::owners::{self, Owner};
use super::record::Store;
use super::{Record, refusal};
use crate::Places;
use crate::files::named;

/// A data directory may neither contain one of these, nor be in one.
const SYSTEM: &str = "/bin /boot /dev /etc /lib /lib64 /proc /root /run /sbin /sys /tmp /usr/bin /usr/lib /usr/lib64 /usr/libexec \
    /usr/sbin /usr/local/bin /usr/share/doc /var/cache/apt /var/tmp /var/log/journal /var/log/pacemaker /var/lib/apt /var/lib/corosync \
    /var/lib/dpkg /var/lib/drbd /var/lib/pacemaker /var/lib/rpm /var/lib/systemd /var/lib/systole /var/lib/systole-disks";

const ACLS: [&str; 2] = ["system.posix_acl_access", "system.posix_acl_default"];

/// The agent `Filesystem` and systemd would misread other characters.
pub(super) fn check_name(path: &Path) -> io::Result<()> {
    let text = path.to_string_lossy();
    let is_plain = |it: char| it.is_ascii_alphanumeric() || "/-_.@".contains(it);
    if !path.is_absolute()
        || !text.chars().all(is_plain)
        || path.components().any(|it| it == Component::ParentDir)
    {
        return Err(refusal(format!(
            "'{}' cannot be a mount point: it has to be an absolute path of letters, digits and - _ . @",
            text.escape_default()
        )));
    }
    match SYSTEM.split(' ').any(|it| path.starts_with(it) || Path::new(it).starts_with(path)) {
        true => Err(refusal(format!("{text} belongs to the system, so it cannot move with a service"))),
        false => Ok(()),
    }
}

/// Fails unless the directory can be renamed, and replaced by a mount point. It need not exist.
///
/// # Errors
/// Why it cannot.
pub fn check(places: &Places, path: &Path) -> io::Result<()> {
    check_name(path)?;
    let name = path.display();
    let existing = path.ancestors().find(|it| it.symlink_metadata().is_ok()).unwrap_or(path);
    if !existing.is_dir() || existing.canonicalize()? != existing {
        return Err(refusal(format!(
            "{} is not a directory, or is reached through a link",
            existing.display()
        )));
    }
    if let Some(mount) = mount_points(&fs::read("/proc/thread-self/mounts")?).find(|it| it.starts_with(path))
    {
        return Err(refusal(match mount == path {
            true => format!("{name} is a mount point already"),
            false => format!("{name} contains the mount {}", mount.display()),
        }));
    }
    match mount_points(&fs::read(places.at("etc/fstab")).unwrap_or_default()).find(|it| it.starts_with(path))
    {
        Some(mount) => Err(refusal(format!("/etc/fstab mounts something on {}", mount.display()))),
        None => Ok(()),
    }
}

/// Of a file in the format of fstab.
fn mount_points(table: &[u8]) -> impl Iterator<Item = PathBuf> + use<> {
    let text = String::from_utf8_lossy(table);
    let lines = text.lines().filter(|it| !it.trim_start().starts_with('#'));
    Vec::from_iter(
        lines
            .filter_map(|it| it.split_whitespace().nth(1))
            .map(|it| PathBuf::from(platform::mounts::unescape(it))),
    )
    .into_iter()
}

/// What a directory has, with all below it.
#[derive(Debug, Default)]
pub struct Inventory {
    /// On a file system with blocks of 4 KiB.
    pub bytes: u64,
    pub files: u64,
    pub owners: Vec<Owner>,
}

/// Files may come and go meanwhile.
///
/// # Errors
/// A directory cannot be read.
pub fn inventory(top: &Path) -> io::Result<Inventory> {
    let mut found = Inventory::default();
    let (mut users, mut groups, mut linked) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    let mut open = vec![top.to_owned()];
    let mut count = |path: &Path, metadata: &fs::Metadata| {
        if metadata.is_file() && metadata.nlink() > 1 && !linked.insert(metadata.ino()) {
            return;
        }
        found.files += 1;
        found.bytes += (metadata.blocks() * 512).next_multiple_of(4096);
        users.insert(metadata.uid());
        groups.insert(metadata.gid());
        for (is_group, number) in acl_entries(path, metadata.is_dir()) {
            if is_group { &mut groups } else { &mut users }.insert(number);
        }
    };
    let metadata = top.symlink_metadata().map_err(named(top))?;
    count(top, &metadata);
    while let Some(folder) = open.pop() {
        let entries = match fs::read_dir(&folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
            entries => entries.map_err(named(&folder))?,
        };
        for entry in entries {
            let entry = entry.map_err(named(&folder))?;
            let Ok(own) = entry.metadata() else { continue };
            count(&entry.path(), &own);
            open.extend((own.is_dir() && own.dev() == metadata.dev()).then(|| entry.path()));
        }
    }
    found.owners = [owners::named(false, users)?, owners::named(true, groups)?].concat();
    Ok(found)
}

/// The numbers that a file's ACLs name, each with whether it is a group.
fn acl_entries(path: &Path, is_directory: bool) -> Vec<(bool, u32)> {
    const USER: u8 = 2;
    const GROUP: u8 = 8;
    let mut all = Vec::new();
    for name in &ACLS[..if is_directory { 2 } else { 1 }] {
        let Ok(length) = rustix::fs::lgetxattr(path, *name, &mut [0u8; 0][..]) else { continue };
        let mut value = vec![0; length];
        let Ok(length) = rustix::fs::lgetxattr(path, *name, &mut value[..]) else { continue };
        // a version is followed by entries of a tag, the permissions and the number
        let entries = value.get(4..length).unwrap_or_default().as_chunks::<8>().0.iter();
        let named = entries.filter(|it| matches!(it[0], USER | GROUP));
        all.extend(named.map(|it| (it[0] == GROUP, u32::from_le_bytes([it[4], it[5], it[6], it[7]]))));
    }
    all
}

/// A process that has something in the directory open, or works in it.
#[derive(Debug)]
pub struct User {
    pub pid: u32,
    pub name: String,
    /// It belongs to a terminal, so the stop of a service will not end it.
    pub has_terminal: bool,
}

/// They are recognised by their paths, so a process that sees the directory under another name is missed.
pub fn users(directory: &Path) -> Vec<User> {
    let user = |entry: fs::DirEntry| {
        let pid = entry.file_name().to_str()?.parse().ok()?;
        let process = entry.path();
        let listed = ["fd", "map_files"]
            .into_iter()
            .flat_map(|it| fs::read_dir(process.join(it)).into_iter().flatten());
        let mut links =
            listed.flatten().map(|it| it.path()).chain(["cwd", "exe", "root"].map(|it| process.join(it)));
        links.find(|link| fs::read_link(link).is_ok_and(|it| it.starts_with(directory)))?;
        let stat = fs::read_to_string(process.join("stat")).ok()?;
        let (name, rest) = stat.split_once('(')?.1.rsplit_once(')')?;
        Some(User { pid, name: name.to_owned(), has_terminal: rest.split_whitespace().nth(4) != Some("0") })
    };
    fs::read_dir("/proc").into_iter().flatten().flatten().filter_map(user).collect()
}

/// # Errors
/// There are some.
pub fn refuse_users(directory: &Path, users: &[User]) -> io::Result<()> {
    if users.is_empty() {
        return Ok(());
    }
    let names = Vec::from_iter(
        users.iter().take(5).map(|it| format!("{} (process {})", it.name.escape_default(), it.pid)),
    );
    Err(refusal(format!(
        "{} is in use by {}: end that, or leave the directory",
        directory.display(),
        names.join(", ")
    )))
}

/// For the time before the service stops, while its own processes still use the directory.
///
/// # Errors
/// This command, or a process at a terminal, uses it.
pub fn refuse_interactive_users(directory: &Path) -> io::Result<()> {
    let mut all = users(directory);
    all.retain(|it| it.has_terminal || it.pid == std::process::id());
    refuse_users(directory, &all)
}

fn sibling(directory: &Path, suffix: &str) -> PathBuf {
    let mut name = directory.as_os_str().to_owned();
    name.push(suffix);
    name.into()
}

/// Where `systole disk remove` copies the data to.
pub(super) fn returning(disk: &super::Disk) -> PathBuf {
    sibling(&disk.directory, &format!(".from-disk-{}", &disk.id[..8]))
}

fn sync_parent(directory: &Path) -> io::Result<()> {
    File::open(directory.parent().unwrap_or(directory))?.sync_all()
}

/// Frees the name. An empty directory is removed, and any other is renamed. Says what was kept.
fn vacate(directory: &Path) -> io::Result<Option<String>> {
    if !directory.exists() || fs::remove_dir(directory).is_ok() {
        return Ok(None);
    }
    let time = jiff::ZonedDateTime::now().strftime("%Y%m%d-%H%M%S").to_string();
    let mut names = (0..).map(|number| sibling(directory, &format!(".saved-{time}{}", "+".repeat(number))));
    let saved = names.find(|it| it.symlink_metadata().is_err()).unwrap_or_default();
    fs::rename(directory, &saved).map_err(named(directory))?;
    Ok(Some(format!("the old directory is kept as {}", saved.display())))
}

pub(super) fn set_aside(store: &Store, record: &mut Record) -> io::Result<Option<String>> {
    let directory = record.disk.directory.clone();
    let note = if record.is_set_aside { None } else { vacate(&directory)? };
    fs::DirBuilder::new().recursive(true).mode(0o755).create(&directory).map_err(named(&directory))?;
    sync_parent(&directory)?;
    record.is_set_aside = true;
    store.save(record)?;
    Ok(note)
}

pub(super) fn restore(record: &Record) -> io::Result<Option<String>> {
    let (directory, copy) = (&record.disk.directory, returning(&record.disk));
    if !record.is_returned {
        return Err(refusal("the data has not been copied back"));
    }
    if super::filesystem::is_mounted_on(&record.disk, directory) {
        return Err(refusal(format!("{} is still mounted", directory.display())));
    }
    if !copy.exists() {
        return Ok(None);
    }
    let note = vacate(directory)?;
    fs::rename(&copy, directory).map_err(named(&copy))?;
    sync_parent(directory).map(|()| note)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_system_keeps_its_directories() {
        for bad in [
            "/",
            "/var",
            "/var/lib",
            "/var/log",
            "/usr",
            "/etc/nginx",
            "/var/lib/dpkg/x",
            "srv",
            "/srv/a b",
            "/srv/../etc",
        ] {
            assert!(check_name(Path::new(bad)).is_err(), "{bad}");
        }
        for good in
            ["/srv", "/home", "/var/lib/mysql", "/var/lib/systole-like", "/usr/share/nginx/html", "/var/www"]
        {
            assert!(check_name(Path::new(good)).is_ok(), "{good}");
        }
    }

    #[test]
    fn a_directory_is_set_aside_once_and_nothing_is_deleted() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::new(&Places::below(root.path()), "shop").unwrap();
        let mut record = Record { is_set_aside: false, ..super::super::record::tests::sample() };
        let data = root.path().join("srv/data");
        record.disk.directory.clone_from(&data);
        fs::create_dir_all(&data).unwrap();
        fs::write(data.join("a"), "original").unwrap();
        assert!(set_aside(&store, &mut record).unwrap().is_some());
        fs::write(data.join("b"), "written to the bare mount point").unwrap();
        assert!(set_aside(&store, &mut record).unwrap().is_none());

        fs::create_dir(returning(&record.disk)).unwrap();
        fs::write(returning(&record.disk).join("c"), "from the disk").unwrap();
        assert!(restore(&record).is_err());
        record.is_returned = true;
        assert!(restore(&record).unwrap().is_some() && restore(&record).unwrap().is_none());
        assert!(data.join("c").exists());
        let found = inventory(&root.path().join("srv")).unwrap();
        assert_eq!(found.files, 1 + 3 + 3, "the top, and three directories with a file each");
    }

    #[test]
    fn an_open_file_makes_a_user() {
        let root = tempfile::tempdir().unwrap();
        let directory = root.path().canonicalize().unwrap();
        let file = File::create(directory.join("a")).unwrap();
        assert!(users(&directory).iter().any(|it| it.pid == std::process::id()));
        drop(file);
        assert!(users(&directory).iter().all(|it| it.pid != std::process::id()));
    }
}
