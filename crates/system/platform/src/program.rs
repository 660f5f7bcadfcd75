//! Where this program is, for starting it again and for agents that call it: an upgrade may put another file in its
//! place at any time, and stops nothing.

use std::io;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use crate::mark::FileMark;

/// The program's name when it starts itself: its file may be called like a classic tool.
const OWN_NAME: &str = "systole";

/// What the kernel puts behind the path of a program whose file was replaced or removed.
const REPLACED: &str = " (deleted)";

/// Path of this program, as it was when it was first asked for: after an upgrade the new program is there.
pub fn path() -> io::Result<PathBuf> {
    static PATH: OnceLock<PathBuf> = OnceLock::new();
    if PATH.get().is_none() {
        // of two that ask at once both find the same
        let _ = PATH.set(place_of(std::env::current_exe()?));
    }
    Ok(PATH.get().cloned().unwrap_or_default())
}

/// The RPMs' copies of the program for the daemons. SELinux does not let DLM, DRBD or booth execute them.
const DAEMON_FILES: [&str; 2] = ["/usr/libexec/systole/systole", "/usr/sbin/pacemaker-remoted"];

/// The file that agents are given as the tools.
pub fn tools() -> io::Result<PathBuf> {
    let (own, installed) = (path()?, Path::new("/usr/bin/systole"));
    let is_daemon_file = DAEMON_FILES.iter().any(|file| own == Path::new(file));
    Ok(if is_daemon_file && installed.exists() { installed.to_owned() } else { own })
}

/// Where a file is or was, of which the kernel may say that it is deleted.
fn place_of(path: PathBuf) -> PathBuf {
    let place = path.to_str().and_then(|text| text.strip_suffix(REPLACED));
    place.filter(|_| !path.exists()).map(PathBuf::from).unwrap_or(path)
}

/// The file that this process runs, also when it has no name any more.
pub const RUNNING: &str = "/proc/self/exe";

/// A command of the program that runs, under its own name. After an upgrade that is not the file in its place: the new
/// one may not get on with managers of other hosts that are still to be upgraded, and comes with the next start of the
/// service.
pub fn again() -> io::Result<Command> {
    let path = path()?;
    let is_in_place = FileMark::of(&path) == FileMark::of(Path::new(RUNNING));
    let mut command = Command::new(if is_in_place { &path } else { Path::new(RUNNING) });
    command.arg0(OWN_NAME);
    Ok(command)
}

/// Has this process called by the program's name in lists of processes. The kernel calls it by the file that it was
/// started from, and [`RUNNING`] says nothing.
pub fn take_name() {
    const COMM: &str = "/proc/self/comm";
    if std::fs::read_to_string(COMM).is_ok_and(|name| name.trim_end() == "exe") {
        // a name is all that would be missing
        let _ = std::fs::write(COMM, OWN_NAME);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replaced_program_is_where_it_was() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("systole");
        let told = directory.path().join("systole (deleted)");
        assert_eq!((place_of(path.clone()), place_of(told.clone())), (path.clone(), path));
        // a strange name, but its own
        std::fs::write(&told, "").unwrap();
        assert_eq!(place_of(told.clone()), told);
    }
}
