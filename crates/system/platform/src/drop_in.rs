//! The drop-in that a systemd unit has while the cluster controls it (rule 4.6.7): at shutdown systemd stops the cluster
//! first, which then stops the unit, and systemd never restarts it by itself.

use std::fs;
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::Path;

/// It lasts until the next boot.
pub const DIRECTORY: &str = "/run/systemd/system";

/// Pacemaker's name for it.
pub const FILE: &str = "50-pacemaker.conf";

/// How the description begins that it gives a unit.
pub const DESCRIPTION: &str = "Cluster Controlled";

/// Units that run a cluster's manager.
pub const MANAGERS: [&str; 3] = ["systole.service", "pacemaker.service", "pacemaker_remote.service"];

/// Whether the unit with this full name has it.
pub fn exists(unit: &str) -> bool {
    Path::new(DIRECTORY).join(format!("{unit}.d")).join(FILE).exists()
}

/// `unit` is a full name, such as `web.service`. systemd has to reload afterwards.
pub fn write(directory: &Path, unit: &str) -> io::Result<()> {
    write_with(directory, unit, &format!("Before={}\n", MANAGERS.join(" ")))
}

/// The same without the order, for a start while the manager stops.
pub fn write_unordered(directory: &Path, unit: &str) -> io::Result<()> {
    write_with(directory, unit, "")
}

fn write_with(directory: &Path, unit: &str, order: &str) -> io::Result<()> {
    let directory = directory.join(format!("{unit}.d"));
    fs::DirBuilder::new().recursive(true).mode(0o755).create(&directory)?;
    let service = if unit.ends_with(".service") { "\n[Service]\nRestart=no\n" } else { "" };
    let file = directory.join(FILE);
    fs::write(&file, format!("[Unit]\nDescription={DESCRIPTION} {unit}\n{order}{service}"))?;
    fs::set_permissions(&file, fs::Permissions::from_mode(0o644))
}
