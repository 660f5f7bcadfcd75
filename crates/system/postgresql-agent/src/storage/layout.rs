//! Whether a repair could put another directory in the place of each root, and has the room for it.

use std::collections::BTreeMap;
use std::ffi::CString;
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};

use postgresql_types::{LayoutFault, Root, RootKind};

use super::swap::TOKEN;
use crate::data;
use crate::notes::names_in;

/// The entries of a WAL directory begin with one of these, or with the number of a timeline.
const IN_WAL: [&str; 5] = ["archive_status", "summaries", "xlogtemp", "RECOVERY", ".systole-"];

/// Whether it is a directory of the data's owner, and no link.
pub fn is_own_directory(path: &Path) -> bool {
    // SAFETY: no pointers
    let owner = unsafe { libc::geteuid() };
    fs::symlink_metadata(path).is_ok_and(|it| it.is_dir() && it.uid() == owner)
}

/// Whether the data's owner has this access, such as `libc::R_OK`.
pub fn has_access(path: &Path, access: libc::c_int) -> bool {
    let Ok(path) = CString::new(path.as_os_str().as_bytes()) else { return false };
    // SAFETY: the path ends with NUL
    unsafe { libc::faccessat(libc::AT_FDCWD, path.as_ptr(), access, libc::AT_EACCESS) == 0 }
}

pub fn shell_word(path: &Path) -> String {
    let text = path.to_string_lossy();
    let is_plain = text.chars().all(|it| it.is_ascii_alphanumeric() || "/._-".contains(it));
    if is_plain { text.into_owned() } else { format!("'{}'", text.replace('\'', r"'\''")) }
}

/// The paths in one column of a table of mounts.
fn column(table: &str, number: usize) -> Vec<PathBuf> {
    let lines = table.lines().filter(|it| !it.trim_start().starts_with('#'));
    let words = lines.filter_map(|it| it.split_whitespace().nth(number));
    words.map(|it| it.replace("\\040", " ").replace("\\134", "\\").into()).collect()
}

pub fn mount_points() -> Vec<PathBuf> {
    column(&String::from_utf8_lossy(&fs::read("/proc/self/mountinfo").unwrap_or_default()), 4)
}

/// The directory above it, or the first one further up that exists.
fn nearest(path: &Path) -> &Path {
    path.ancestors().skip(1).find(|it| it.exists()).unwrap_or(Path::new("/"))
}

/// Without links in the directories above it.
fn resolved(path: &Path) -> PathBuf {
    let above = nearest(path);
    let rest = path.strip_prefix(above).ok();
    above.canonicalize().ok().zip(rest).map_or_else(|| path.to_owned(), |(above, rest)| above.join(rest))
}

/// The file system that `/etc/fstab` has for this path, if that is not mounted.
pub fn unmounted(path: &Path) -> Option<PathBuf> {
    let table = String::from_utf8_lossy(&fs::read("/etc/fstab").unwrap_or_default()).into_owned();
    unmounted_of(&resolved(path), &table, &mount_points())
}

fn unmounted_of(path: &Path, fstab: &str, mounted: &[PathBuf]) -> Option<PathBuf> {
    let wanted = column(fstab, 1).into_iter().filter(|it| it.is_absolute() && it.parent().is_some());
    let mut wanted = wanted.map(|it| it.canonicalize().unwrap_or(it));
    wanted.find(|it| path.starts_with(it) && !mounted.contains(it))
}

/// A fault of its place, whatever it contains. `all`: the roots of the same copy.
pub fn place_fault(root: &Root, all: &[Root]) -> Option<LayoutFault> {
    let (path, real, mounts) = (&root.path, resolved(&root.path), mount_points());
    let is_plain = path.is_absolute()
        && path.file_name().is_some()
        && path.components().skip(1).all(|it| matches!(it, Component::Normal(_)))
        && path.to_str().is_some_and(|it| !it.contains(char::is_control));
    let device = |path: &Path| fs::metadata(path).ok().map(|it| it.dev());
    let is_apart = device(path).is_some_and(|own| path.parent().and_then(device) != Some(own));
    let contains = |other: &Root| {
        [resolved(&other.path), resolved(&other.state())].iter().any(|it| real.starts_with(it))
    };
    let above = nearest(path);
    [
        (!is_plain, LayoutFault::OddPath),
        (path.is_symlink(), LayoutFault::Link),
        (is_apart || mounts.contains(&real), LayoutFault::MountPoint),
        (mounts.iter().any(|it| it.starts_with(&real)), LayoutFault::ContainsMount),
        (all.iter().any(|it| it != root && contains(it)), LayoutFault::Nested),
        (!has_access(above, libc::W_OK) && !data::is_roots(above), LayoutFault::NoAccess),
    ]
    .into_iter()
    .find_map(|(is_so, fault)| is_so.then_some(fault))
}

/// Whether it has files that a repair would delete, and that may be an archive or the tablespace of another server.
pub fn is_shared(root: &Root) -> bool {
    let mut names = names_in(&root.path).unwrap_or_default();
    names.retain(|it| it != TOKEN && !it.starts_with(".systole-"));
    let is_wal = |name: &String| {
        name.get(..8).is_some_and(|it| it.bytes().all(|it| it.is_ascii_hexdigit()))
            || IN_WAL.iter().any(|it| name.starts_with(it))
    };
    match root.kind {
        RootKind::Data => false,
        RootKind::Wal => !names.iter().all(is_wal),
        RootKind::Tablespace => names.len() > 1 || names.iter().any(|it| !it.starts_with("PG_")),
    }
}

pub fn faults(all: &[Root]) -> Vec<(Root, LayoutFault)> {
    let fault =
        |root: &Root| place_fault(root, all).or_else(|| is_shared(root).then_some(LayoutFault::Shared));
    all.iter().filter_map(|it| Some((it.clone(), fault(it)?))).collect()
}

/// A file system without the room for a copy. The sizes are in bytes.
pub struct Shortage {
    pub directory: PathBuf,
    pub device: u64,
    pub needed: u64,
    pub free: u64,
}

/// `sizes`: the bytes that a copy has in each root. Several roots may share a file system.
pub fn shortage(sizes: &[(Root, u64)]) -> io::Result<Option<Shortage>> {
    let mut by_device = BTreeMap::new();
    for (root, bytes) in sizes {
        let directory = nearest(&root.path);
        by_device.entry(fs::metadata(directory)?.dev()).or_insert((directory, 0)).1 += bytes;
    }
    for (device, (directory, bytes)) in by_device {
        let (free, needed) = (data::free_space(directory)?, data::room_for(bytes));
        if free < needed {
            return Ok(Some(Shortage { directory: directory.to_owned(), device, needed, free }));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_file_system_of_the_path_counts_as_unmounted() {
        let fstab = "# /dev/x /no/such/wal\nUUID=1 / ext4\n/dev/y none swap\n/dev/z /no/such\\040disk/ xfs\n/dev/w /no/up xfs";
        let of = |path: &str| unmounted_of(Path::new(path), fstab, &["/no/up".into()]);
        assert_eq!(of("/no/such disk/wal"), Some("/no/such disk".into()));
        assert_eq!(["/no/such/wal/a", "/no/such disk2/wal", "/no/up/wal"].map(of), [None, None, None]);
    }

    #[test]
    fn each_fault_is_found() {
        let folder = tempfile::tempdir().unwrap();
        let root = |kind, name: &str| Root { kind, path: folder.path().join(name) };
        for directory in
            ["data/inner", "wal/archive_status", "mixed/archive", "two/PG_14_1", "two/PG_15_1", "one/PG_15_1"]
        {
            fs::create_dir_all(folder.path().join(directory)).unwrap();
        }
        for (link, target) in [("link", "one"), ("alias", "data")] {
            std::os::unix::fs::symlink(target, folder.path().join(link)).unwrap();
        }
        let of = |kind, name| faults(&[root(RootKind::Data, "data"), root(kind, name)]).pop().map(|it| it.1);
        assert_eq!(
            [of(RootKind::Wal, "wal"), of(RootKind::Tablespace, "one"), of(RootKind::Wal, "later")],
            [None; 3]
        );
        for (kind, name, fault) in [
            (RootKind::Wal, "data/../wal", LayoutFault::OddPath),
            (RootKind::Wal, "mixed", LayoutFault::Shared),
            (RootKind::Tablespace, "two", LayoutFault::Shared),
            (RootKind::Tablespace, "link", LayoutFault::Link),
            (RootKind::Tablespace, "data/inner", LayoutFault::Nested),
            (RootKind::Tablespace, "alias/inner", LayoutFault::Nested),
            (RootKind::Tablespace, "data.systole/old", LayoutFault::Nested),
            (RootKind::Tablespace, "/proc", LayoutFault::MountPoint),
        ] {
            assert_eq!(of(kind, name), Some(fault), "{name}");
        }
    }
}
