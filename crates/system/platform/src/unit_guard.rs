//! The files that let only the cluster start a unit (rule 4.6.10). Units are given by their full names.
//!
//! A *guard* is a drop-in whose condition needs a *permit* in `/run`. The drop-in is a link to a file of the package, so it has no
//! effect once Pacemaker or an older release has replaced that package.

use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::unit::{Unit, show};

/// It sorts last, because a later drop-in could reset the conditions.
pub const FILE: &str = "zz-systole-guard.conf";

/// The directory of the permits, below the root.
pub(crate) const PERMITS: &str = "run/systole/started-by-cluster";

/// The content of an administrator's permit. Those of the cluster are empty.
const LIFTED: &str = "lifted\n";

#[derive(Clone, Debug)]
pub struct Guards {
    units: PathBuf,
    permits: PathBuf,
    package: PathBuf,
}

impl Default for Guards {
    fn default() -> Guards {
        Guards::system()
    }
}

impl Guards {
    pub fn system() -> Guards {
        Guards::below(Path::new("/"))
    }

    pub fn below(root: &Path) -> Guards {
        Guards {
            units: root.join("etc/systemd/system"),
            permits: root.join(PERMITS),
            package: root.join("usr/share/systole"),
        }
    }

    fn directory(&self, unit: &str) -> PathBuf {
        self.units.join(format!("{unit}.d"))
    }

    pub fn is_installed(&self, unit: &str) -> bool {
        self.directory(unit).join(FILE).exists()
    }

    /// Whether the unit has a guard that is not lifted.
    pub fn holds(&self, unit: &str) -> bool {
        self.is_installed(unit) && !self.is_lifted(unit)
    }

    /// The units that have a guard, sorted.
    pub fn installed(&self) -> Vec<String> {
        let entries = fs::read_dir(&self.units).into_iter().flatten().flatten();
        let units = entries.filter_map(|it| Some(it.file_name().to_str()?.strip_suffix(".d")?.to_owned()));
        let mut found = Vec::from_iter(units.filter(|it| self.is_installed(it)));
        found.sort();
        found
    }

    /// The name under which a unit is guarded: that of an alias is asked from systemd.
    pub fn resolve(&self, unit: &str) -> io::Result<String> {
        let id = if self.is_installed(unit) { None } else { show(unit, "Id")?.remove("Id") };
        Ok(id.filter(|it| !it.is_empty()).unwrap_or_else(|| unit.to_owned()))
    }

    /// It takes effect with the next [`reload`].
    pub fn install(&self, unit: &str) -> io::Result<()> {
        let target = self.package.join(if unit.ends_with(".socket") {
            "guard-socket.conf"
        } else if Unit::inspect(unit).is_ok_and(|it| it.is_init_script()) {
            "guard-script.conf"
        } else {
            "guard.conf"
        });
        if !target.exists() {
            return Err(io::Error::other(format!("{} of Systole's package is missing", target.display())));
        }
        let directory = self.directory(unit);
        if !directory.exists() {
            fs::create_dir_all(&directory)?;
            fs::set_permissions(&directory, fs::Permissions::from_mode(0o755))?;
        }
        if !self.is_installed(unit) {
            std::os::unix::fs::symlink(target, directory.join(FILE))?;
        }
        // it has to outlast a fencing
        [&directory, &self.units].into_iter().try_for_each(|it| fs::File::open(it)?.sync_all())
    }

    /// It takes effect with the next [`reload`].
    pub fn remove(&self, unit: &str) -> io::Result<()> {
        fs::remove_file(self.directory(unit).join(FILE))?;
        // it may have other drop-ins
        let _ = fs::remove_dir(self.directory(unit));
        self.restore(unit)
    }

    /// Removes the guard of a unit that the cluster no longer runs, unless something would then start it.
    ///
    /// # Errors
    /// A sentence that says why it stays.
    pub fn release(&self, unit: &str) -> Result<(), String> {
        let reason = match Unit::inspect(unit).and_then(|it| it.starters()) {
            Ok(starters) if starters.is_empty() => match self.remove(unit) {
                Ok(()) => return Ok(()),
                Err(error) => format!("it cannot be removed ({error})"),
            },
            Ok(starters) if starters == [unit] => "it is enabled at boot".to_owned(),
            Ok(starters) => format!("{} would start it", starters.join(", ")),
            Err(error) => format!("it is unknown what would start it ({error})"),
        };
        Err(format!("{unit} keeps its guard, because {reason}"))
    }

    pub fn has_permit(&self, unit: &str) -> bool {
        self.permits.join(unit).exists()
    }

    pub fn is_lifted(&self, unit: &str) -> bool {
        self.permits.join(unit).metadata().is_ok_and(|it| it.len() > 0)
    }

    /// The cluster's permit. It replaces an administrator's.
    pub fn permit(&self, unit: &str) -> io::Result<()> {
        self.create_permit(unit).map(drop)
    }

    /// An administrator's permit.
    pub fn lift(&self, unit: &str) -> io::Result<()> {
        self.create_permit(unit)?.write_all(LIFTED.as_bytes())
    }

    /// Undoes [`Guards::lift`].
    pub fn restore(&self, unit: &str) -> io::Result<()> {
        if self.is_lifted(unit) { self.revoke(unit) } else { Ok(()) }
    }

    pub fn revoke(&self, unit: &str) -> io::Result<()> {
        if self.has_permit(unit) { fs::remove_file(self.permits.join(unit)) } else { Ok(()) }
    }

    fn create_permit(&self, unit: &str) -> io::Result<fs::File> {
        fs::DirBuilder::new().recursive(true).mode(0o755).create(&self.permits)?;
        fs::File::options().write(true).create(true).truncate(true).mode(0o600).open(self.permits.join(unit))
    }
}

/// Has systemd read the drop-ins again.
pub fn reload() -> io::Result<()> {
    let output = Command::new("systemctl").arg("daemon-reload").output()?;
    match output.status.success() {
        true => Ok(()),
        false => Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim().to_owned())),
    }
}

/// The command that removes a guard which [`Guards::release`] has kept.
pub fn removal_command(unit: &str) -> String {
    format!("systole service unguard --permanent {}", unit.replace('\\', "\\\\"))
}
