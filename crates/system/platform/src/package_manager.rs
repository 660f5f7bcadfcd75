//! Whether a package manager is changing this host. All front ends of dpkg and rpm use their locks and databases.

use std::fs::File;
use std::path::Path;
use std::time::Duration;

use rustix::process::{FlockType, fcntl_getlk};

struct Manager {
    name: &'static str,
    directory: &'static str,
    /// It holds a write lock on one of these while it works.
    locks: &'static [&'static str],
    databases: &'static [&'static str],
}

const fn rpm(directory: &'static str) -> Manager {
    let databases = &["rpmdb.sqlite", "Packages", "Packages.db"];
    Manager { name: "rpm", directory, locks: &[".rpm.lock"], databases }
}

const MANAGERS: [Manager; 3] = [
    // apt keeps the first lock between its calls of dpkg
    Manager {
        name: "dpkg",
        directory: "var/lib/dpkg",
        locks: &["lock-frontend", "lock"],
        databases: &["status"],
    },
    rpm("var/lib/rpm"),
    rpm("usr/lib/sysimage/rpm"),
];

/// The name of the package manager that is working below `root`, or has changed its database within `recently`.
/// It takes no lock, and blocks on the disk.
pub fn active(root: &Path, recently: Duration) -> Option<&'static str> {
    let is_active = |it: &&Manager| {
        let directory = root.join(it.directory);
        it.locks.iter().any(|name| is_locked(&directory.join(name)))
            || it.databases.iter().filter_map(|name| age(&directory.join(name))).any(|age| age < recently)
    };
    MANAGERS.iter().find(is_active).map(|it| it.name)
}

fn is_locked(path: &Path) -> bool {
    File::open(path).is_ok_and(|file| matches!(fcntl_getlk(&file, &FlockType::ReadLock.into()), Ok(Some(_))))
}

fn age(path: &Path) -> Option<Duration> {
    path.metadata().ok()?.modified().ok()?.elapsed().ok()
}
