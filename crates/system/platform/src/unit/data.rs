//! Where a unit keeps data that stays behind when it moves.

use std::collections::{BTreeSet, VecDeque};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use super::Unit;
use crate::users::Users;

const STATE: [&str; 2] = ["/var/lib", "/var/spool"];

const NOT_STATE: [&str; 12] = [
    "/dev",
    "/etc",
    "/proc",
    "/run",
    "/sys",
    "/tmp",
    "/usr",
    "/var/cache",
    "/var/lock",
    "/var/log",
    "/var/run",
    "/var/tmp",
];

const SHARED_FILE_SYSTEMS: [&str; 14] = [
    "9p",
    "autofs",
    "beegfs",
    "ceph",
    "cifs",
    "fuse.ceph-fuse",
    "fuse.glusterfs",
    "gfs2",
    "gpfs",
    "lustre",
    "nfs",
    "nfs4",
    "ocfs2",
    "virtiofs",
];

/// The search for a file ends after so many directory entries.
const MAX_ENTRIES: usize = 2000;

impl Unit {
    /// Its data directories on local disks: those that it declares, or else those in the usual places that have content; and
    /// those in which it has a file open for writing. Paths for which `moves` is true are not touched.
    pub fn local_data(&self, moves: &dyn Fn(&Path) -> bool) -> Vec<PathBuf> {
        if !self.name().ends_with(".service") {
            return Vec::new();
        }
        let mounts = std::fs::read_to_string("/proc/self/mounts").unwrap_or_default();
        let is_local = |path: &Path| {
            !moves(path)
                && !is_shared(&mounts, path)
                && !path.canonicalize().is_ok_and(|it| is_shared(&mounts, &it))
        };
        let mut found = self.declared_data();
        if found.is_empty() {
            let user = Users::now().ids(self.get("User")).map(|it| it.0).filter(|it| *it != 0);
            let is_own =
                |path: &Path| is_state(path) || path.metadata().is_ok_and(|it| Some(it.uid()) == user);
            found.extend(
                self.possible_data().filter(|it| is_local(it) && is_own(it) && has_content(it, &is_local)),
            );
        }
        found.extend(self.open_data().into_iter().filter(|it| is_local(it) && has_content(it, &is_local)));
        let is_outermost = |path: &Path| !path.ancestors().skip(1).any(|it| found.contains(it));
        found.iter().filter(|it| is_outermost(it) && is_local(it)).cloned().collect()
    }

    /// The files that its processes have open for writing. Only `/proc` is read.
    pub fn written_files(&self) -> BTreeSet<PathBuf> {
        super::processes::written_files(&self.service().processes().unwrap_or_default())
    }

    /// The directories of those that are neither logs nor locks.
    pub fn open_data(&self) -> BTreeSet<PathBuf> {
        self.written_files().iter().filter_map(|it| data_directory(it)).collect()
    }

    pub(super) fn declared_data(&self) -> BTreeSet<PathBuf> {
        let paths = |property| {
            self.list(property).into_iter().map(|it| PathBuf::from(it.trim_start_matches(['-', '+'])))
        };
        let state = paths("StateDirectory").map(|it| Path::new(STATE[0]).join(it));
        let mounted = paths("RequiresMountsFor").filter(|it| is_state(it));
        state.chain(mounted).chain(paths("ReadWritePaths")).filter(|it| may_be_data(it)).collect()
    }

    fn possible_data(&self) -> impl Iterator<Item = PathBuf> {
        // these are often named after the package: smbd has /run/samba/smbd.pid
        let package = self.get("PIDFile").rsplit('/').nth(1).unwrap_or_default();
        let names = [self.stem(), self.stem().trim_end_matches("-server"), self.get("User"), package];
        let usual = names.into_iter().flat_map(|name| STATE.map(|it| Path::new(it).join(name)));
        let named =
            self.mentioned_paths().into_iter().chain([self.get("WorkingDirectory").replacen('!', "", 1)]);
        usual.chain(named.map(PathBuf::from)).filter(|it| may_be_data(it))
    }
}

fn data_directory(file: &Path) -> Option<PathBuf> {
    let is_minor = |name: &str| {
        let last = name.rsplit(['.', '_', '-']).next().unwrap_or_default();
        matches!(last, "log" | "logs" | "out" | "err" | "pid" | "lock")
    };
    let named = || file.iter().rev().take(2).filter_map(|it| it.to_str());
    let depth = if is_state(file) { 4 } else { file.iter().count() - 1 };
    let directory = PathBuf::from_iter(file.iter().take(depth));
    (directory != file && may_be_data(&directory) && !named().any(is_minor)).then_some(directory)
}

fn is_state(path: &Path) -> bool {
    STATE.iter().any(|it| path.starts_with(it))
}

fn may_be_data(path: &Path) -> bool {
    path.is_absolute()
        && !NOT_STATE.iter().any(|it| path.starts_with(it))
        && !STATE.iter().any(|it| Path::new(it).starts_with(path))
}

/// Whether the path is on a network or cluster file system. `mounts` is the text of `/proc/self/mounts`.
pub fn is_shared(mounts: &str, path: &Path) -> bool {
    let mounts = mounts.lines().filter_map(|line| {
        let mut fields = line.split(' ').skip(1);
        Some((crate::mounts::unescape(fields.next()?), fields.next()?))
    });
    let innermost = mounts.filter(|it| path.starts_with(&it.0)).max_by_key(|it| it.0.len());
    innermost.is_some_and(|it| SHARED_FILE_SYSTEMS.contains(&it.1))
}

/// Web servers and proxies keep only empty files and directories in `/var/lib`.
pub(super) fn has_content(top: &Path, is_local: &dyn Fn(&Path) -> bool) -> bool {
    let (mut open, mut budget) = (VecDeque::from([top.to_owned()]), 0..MAX_ENTRIES);
    while let Some(directory) = open.pop_front() {
        for (entry, _) in directory.read_dir().into_iter().flatten().flatten().zip(&mut budget) {
            match entry.file_type() {
                Ok(it) if it.is_dir() && is_local(&entry.path()) => open.push_back(entry.path()),
                Ok(it) if it.is_file() && entry.metadata().is_ok_and(|it| it.len() > 0) => return true,
                _ => {}
            }
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_open_file_shows_a_data_directory_unless_it_is_a_log_or_lock() {
        for (file, directory) in [
            ("/var/lib/ldap/data.mdb", Some("/var/lib/ldap")),
            ("/var/lib/db/15/main/base/1", Some("/var/lib/db")),
            ("/srv/shop/orders.sqlite", Some("/srv/shop")),
            ("/opt/shop/logs/today", None),
            ("/srv/shop/access_log", None),
            ("/var/lib/postfix/master.lock", None),
            ("/var/log/a/b", None),
            ("/dev/null", None),
        ] {
            assert_eq!(data_directory(Path::new(file)), directory.map(PathBuf::from), "{file}");
        }
    }
}
