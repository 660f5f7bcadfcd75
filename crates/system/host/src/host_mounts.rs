//! `systole-host.service` hides the home directories and has a private `/tmp`. But a configuration test, `sendmail` or a database
//! has to see the same files whether a command runs it on its own host or asks the host service, so these jobs get the host's mounts.

use std::fs::File;
use std::os::fd::AsRawFd;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::{io, thread};

/// The unit sets it to the file of the host's mount namespace.
const VARIABLE: &str = "SYSTOLE_HOST_MOUNTS";

/// Runs the job in a thread that has the host's mounts. The threads and programs that the job starts inherit them.
///
/// # Errors
/// The mounts cannot be entered; the job has not run then.
pub(crate) fn enter<T: Send>(job: impl FnOnce() -> T + Send) -> io::Result<T> {
    let Some(namespace) = std::env::var_os(VARIABLE).filter(|it| !it.is_empty()) else { return Ok(job()) };
    thread::scope(|scope| {
        let worker =
            thread::Builder::new().spawn_scoped(scope, || join(Path::new(&namespace)).map(|()| job()))?;
        worker.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    })
}

/// For this thread alone.
fn join(namespace: &Path) -> io::Result<()> {
    let explain = |error: io::Error| {
        let text = format!("the host service cannot enter {} ({error})", namespace.display());
        io::Error::other(format!("{text}: an empty {VARIABLE} in its unit turns that off"))
    };
    let file = File::open(namespace).map_err(explain)?;
    // systemd leaves the hardening out in containers that cannot have it
    if file.metadata()?.ino() == std::fs::metadata("/proc/thread-self/ns/mnt")?.ino() {
        return Ok(());
    }
    // SAFETY: the calls take no pointers, and the file stays open. The first gives this thread its own root and working
    // directory, which the second needs.
    let has_joined = unsafe {
        libc::unshare(libc::CLONE_FS) == 0 && libc::setns(file.as_raw_fd(), libc::CLONE_NEWNS) == 0
    };
    if has_joined { Ok(()) } else { Err(explain(io::Error::last_os_error())) }
}
