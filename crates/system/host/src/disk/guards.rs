//! The drop-ins that keep a unit from starting on the bare mount point. They are in `/etc`, and need no program of Systole.

use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::{fs, io};

use super::Disk;
use crate::{Places, files};

const FILE: &str = "systole-disk.conf";

fn folder(places: &Places, unit: &str) -> PathBuf {
    places.at("etc/systemd/system").join(format!("{unit}.d"))
}

pub(super) fn install(places: &Places, disk: &Disk) -> io::Result<()> {
    let text = format!(
        "# Written by 'systole disk add {}': the data is on a disk that the cluster mounts.\n[Unit]\nAssertPathIsMountPoint={}\n",
        disk.service,
        disk.directory.display()
    );
    for unit in &disk.units {
        let folder = folder(places, unit);
        fs::DirBuilder::new().recursive(true).mode(0o755).create(&folder)?;
        files::replace(&folder.join(FILE), text.as_bytes(), 0o644, None)?;
        fs::File::open(places.at("etc/systemd/system"))?.sync_all()?;
    }
    platform::unit_guard::reload()
}

pub(super) fn remove(places: &Places, disk: &Disk) -> io::Result<()> {
    for folder in disk.units.iter().map(|unit| folder(places, unit)).filter(|it| it.exists()) {
        files::remove(&folder.join(FILE))?;
        fs::File::open(&folder)?.sync_all()?;
        // it may have other drop-ins
        let _ = fs::remove_dir(folder);
    }
    platform::unit_guard::reload()
}
