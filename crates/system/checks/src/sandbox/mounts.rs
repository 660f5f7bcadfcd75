//! A private view of the host's files. All mounts become read-only, and then the permanent ones get an overlay in memory.
//!
//! An overlay or a bind mount would keep a file system mounted after the cluster has unmounted it and moved it to another node. So
//! all other mounts stay in place, where an unmount on the host still reaches them.

use std::collections::BTreeSet;
use std::ffi::CString;
use std::fs::{self, File, Metadata};
use std::io;
use std::os::fd::AsRawFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use libc::{MS_BIND, MS_RDONLY, MS_REC, MS_REMOUNT, MS_SLAVE, c_ulong};
use platform::mounts::unescape;

/// For all that a test writes. A file that it opens for writing is copied there first.
pub(super) const MEMORY: &str = "size=256m";

/// Larger logs appear empty, so that they need not be copied.
const MAX_LOG_BYTES: u64 = 1 << 20;

/// Directories around other mounts are covered one by one, down to this depth and up to this number in each.
const MAX_DEPTH: usize = 3;
const MAX_ENTRIES: usize = 500;

const LOCAL_TYPES: [&str; 7] = ["btrfs", "ext2", "ext3", "ext4", "f2fs", "xfs", "zfs"];

/// A socket does not work through an overlay. These directories have those that resolve users and host names.
const NAME_SERVICES: [&str; 5] =
    ["/run/nscd", "/run/samba/winbindd", "/run/systemd/resolve", "/run/systemd/userdb", "/var/lib/sss/pipes"];

struct Mount {
    path: PathBuf,
    is_permanent: bool,
}

/// The host's mounts when the sandbox was made.
pub(super) struct Mounts {
    /// Parents come first.
    all: Vec<Mount>,
    storage: BTreeSet<PathBuf>,
}

impl Mounts {
    /// Whether the path is on a file system that the cluster or an administrator may unmount.
    pub fn may_move(&self, path: &Path) -> bool {
        let is_on_such = |path: &Path| {
            let is_kernel = ["/dev", "/proc", "/sys"].iter().any(|it| path.starts_with(it));
            let nearest = self.all.iter().rfind(|it| path.starts_with(&it.path));
            self.storage.iter().any(|it| path.starts_with(it))
                || !is_kernel && nearest.is_some_and(|it| !it.is_permanent)
        };
        // a share may hang, so links are resolved only afterwards
        is_on_such(path) || path.ancestors().find_map(resolved).is_some_and(|it| is_on_such(&it))
    }
}

/// Also follows a link whose target is missing, as it is for storage that another node has mounted.
fn resolved(path: &Path) -> Option<PathBuf> {
    path.canonicalize().ok().or_else(|| Some(path.parent()?.join(path.read_link().ok()?)))
}

fn checked(result: libc::c_long) -> io::Result<()> {
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

pub(super) fn mount(source: &str, target: impl AsRef<Path>, flags: c_ulong, options: &str) -> io::Result<()> {
    let target = CString::new(target.as_ref().as_os_str().as_bytes())?;
    let (source, options) = (CString::new(source)?, CString::new(options)?);
    // SAFETY: the strings outlive the call. The source is also the type, which a bind mount ignores.
    checked(
        unsafe {
            libc::mount(source.as_ptr(), target.as_ptr(), source.as_ptr(), flags, options.as_ptr().cast())
        }
        .into(),
    )
}

/// It still reaches the path when a mount has hidden that.
pub(super) fn handle(path: impl AsRef<Path>) -> io::Result<File> {
    File::options().read(true).custom_flags(libc::O_PATH).open(path)
}

pub(super) fn path_of(handle: &File) -> String {
    format!("/proc/self/fd/{}", handle.as_raw_fd())
}

/// Permanent are the root, memory, and the local file systems that are mounted at boot. Parents come first.
fn classify(mounted: &str, fstab: &str, storage: &BTreeSet<PathBuf>) -> Vec<Mount> {
    fn rows(text: &str) -> impl Iterator<Item = (PathBuf, &str, &str)> {
        text.lines().filter(|it| !it.trim_start().starts_with('#')).filter_map(|line| {
            let mut fields = line.split_whitespace().skip(1);
            Some((unescape(fields.next()?).into(), fields.next()?, fields.next().unwrap_or_default()))
        })
    }
    let at_boot =
        BTreeSet::from_iter(rows(fstab).filter(|it| it.2.split(',').all(|it| it != "noauto")).map(|it| it.0));
    let mut all = Vec::from_iter(rows(mounted).map(|(path, kind, _)| {
        let is_local = kind == "tmpfs" || LOCAL_TYPES.contains(&kind) && at_boot.contains(&path);
        let is_permanent =
            path.parent().is_none() || is_local && !storage.iter().any(|it| path.starts_with(it));
        Mount { path, is_permanent }
    }));
    all.sort_by(|one, other| one.path.cmp(&other.path));
    all
}

/// After an error, nothing may be run.
pub(super) fn isolate(storage: &BTreeSet<PathBuf>) -> io::Result<Mounts> {
    // SAFETY: the call has no pointers
    checked(unsafe { libc::unshare(libc::CLONE_NEWNS) }.into())?;
    mount("none", "/", MS_REC | MS_SLAVE, "")?;
    let read = |path| fs::read(path).map(|it| String::from_utf8_lossy(&it).into_owned());
    let mounts =
        classify(&read("/proc/thread-self/mounts")?, &read("/etc/fstab").unwrap_or_default(), storage);
    make_read_only(&mounts)?;
    let sockets = NAME_SERVICES.map(|it| (it, handle(it)));
    // the overlays keep their files in the first one, which the second hides from the test
    mount("tmpfs", "/dev/shm", 0, MEMORY)?;
    std::env::set_current_dir("/dev/shm")?;
    mount("tmpfs", "/dev/shm", 0, MEMORY)?;
    let mut overlays = Overlays { mounts: &mounts, count: 0 };
    overlays.cover_entries(Path::new("/"))?;
    for (path, handle) in sockets {
        // most hosts have few of them
        let _ = handle.and_then(|it| mount(&path_of(&it), path, MS_BIND, ""));
    }
    overlays.empty_logs(Path::new("/var/log"));
    std::env::set_current_dir("/")?;
    Ok(Mounts { all: mounts, storage: storage.clone() })
}

fn make_read_only(mounts: &[Mount]) -> io::Result<()> {
    // `struct mount_attr`, with `MOUNT_ATTR_RDONLY` to set
    let attributes: [u64; 4] = [1, 0, 0, 0];
    // SAFETY: the kernel only reads the path and the attributes
    let all_at_once = checked(unsafe {
        libc::syscall(
            libc::SYS_mount_setattr,
            libc::AT_FDCWD,
            c"/".as_ptr(),
            libc::AT_RECURSIVE,
            attributes.as_ptr(),
            size_of_val(&attributes),
        )
    });
    // before Linux 5.12; this may wait for a share that hangs
    let remount = |it: &Mount| match mount("none", &it.path, MS_REMOUNT | MS_BIND | MS_RDONLY, "") {
        // it is hidden by another mount
        Err(error) if matches!(error.raw_os_error(), Some(libc::ENOENT | libc::EINVAL)) => Ok(()),
        result => result,
    };
    all_at_once.or_else(|_| mounts.iter().try_for_each(remount))
}

fn copy_access(from: &Metadata, to: impl AsRef<Path>) -> io::Result<()> {
    std::os::unix::fs::chown(&to, Some(from.uid()), Some(from.gid()))?;
    fs::set_permissions(to, from.permissions())
}

struct Overlays<'m> {
    mounts: &'m [Mount],
    count: usize,
}

impl Overlays<'_> {
    /// Without the mounts that are not permanent, which may hang.
    fn entries(&self, directory: &Path) -> Vec<fs::DirEntry> {
        let is_left_alone = |path: &Path| self.mounts.iter().any(|it| !it.is_permanent && it.path == path);
        let all = directory.read_dir().into_iter().flatten().flatten().take(MAX_ENTRIES);
        all.filter(|it| it.path() != Path::new("/dev") && !is_left_alone(&it.path())).collect()
    }

    fn cover_entries(&mut self, directory: &Path) -> io::Result<()> {
        let mut all =
            self.entries(directory).into_iter().filter(|it| it.file_type().is_ok_and(|it| it.is_dir()));
        all.try_for_each(|it| self.cover(&it.path()))
    }

    fn cover(&mut self, directory: &Path) -> io::Result<()> {
        let below = self.mounts.iter().filter(|it| it.path.starts_with(directory) && it.path != directory);
        // pid files lie directly in /run, so it is covered whole, which hides such mounts
        if below.clone().any(|it| !it.is_permanent) && directory != Path::new("/run") {
            return if directory.iter().count() <= MAX_DEPTH {
                self.cover_entries(directory)
            } else {
                Ok(())
            };
        }
        let hidden = Vec::from_iter(
            below.filter(|it| it.is_permanent).filter_map(|it| Some((&it.path, handle(&it.path).ok()?))),
        );
        // without an overlay it stays read-only
        if handle(directory).and_then(|it| self.overlay(&it, directory)).is_ok() {
            for (path, handle) in hidden.iter().filter(|it| it.0.exists()) {
                self.overlay(handle, path).or_else(|_| mount(&path_of(handle), path, MS_BIND, ""))?;
            }
        }
        Ok(())
    }

    fn overlay(&mut self, lower: &File, target: &Path) -> io::Result<()> {
        self.count += 1;
        let [upper, work] = ["upper", "work"].map(|it| format!("{it}{}", self.count));
        [&upper, &work].into_iter().try_for_each(fs::create_dir)?;
        copy_access(&lower.metadata()?, &upper)?;
        mount("overlay", target, 0, &format!("lowerdir={},upperdir={upper},workdir={work}", path_of(lower)))
    }

    /// Web servers open their logs in a test.
    fn empty_logs(&self, directory: &Path) {
        for (path, data) in
            self.entries(directory).iter().filter_map(|it| Some((it.path(), it.metadata().ok()?)))
        {
            if data.is_dir() {
                self.empty_logs(&path);
            } else if data.len() > MAX_LOG_BYTES && is_on_overlay(&path) {
                let _ = fs::remove_file(&path)
                    .and_then(|()| File::create_new(&path))
                    .and_then(|_| copy_access(&data, &path));
            }
        }
    }
}

/// A file system that the host has mounted since [`make_read_only`] is writable.
fn is_on_overlay(path: &Path) -> bool {
    const OVERLAYFS_MAGIC: rustix::fs::FsWord = 0x794c_7630;
    rustix::fs::statfs(path).is_ok_and(|it| it.f_type == OVERLAYFS_MAGIC)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn storage_that_may_move_is_never_permanent() {
        let mounted = "a / ext4 rw\nb /my\\040var xfs rw\nc /run tmpfs rw\nd /noauto ext4 rw\ne /share nfs4 rw\nf /resource ext4 rw\ng /old ext4 rw";
        let fstab = "b /my\\040var/ xfs\nd /noauto ext4 rw,noauto\ne /share nfs4 rw\nf /resource ext4 rw\n#g /old ext4 rw";
        let all = classify(mounted, fstab, &["/resource".into()].into());
        let permanent =
            Vec::from_iter(all.iter().filter(|it| it.is_permanent).map(|it| it.path.to_str().unwrap()));
        assert_eq!(permanent, ["/", "/my var", "/run"]);
        let mounts = Mounts { all, storage: ["/resource".into(), "/unmounted".into()].into() };
        for (path, may_move) in [
            ("/my var/a", false),
            ("/dev/log", false),
            ("/share/a", true),
            ("/resource", true),
            ("/unmounted/a", true),
        ] {
            assert_eq!(mounts.may_move(Path::new(path)), may_move, "{path}");
        }
    }
}
