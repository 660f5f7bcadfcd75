//! The log file. Its thread also opens it, because that blocks on a frozen file system.

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;

use super::queue::Queue;
use super::{Priority, stderr_line};
use crate::stalls;

/// How long the start waits to learn whether the file can be opened.
const OPENING: Duration = Duration::from_millis(500);

pub(super) static QUEUE: Queue = Queue::new();

pub(super) type Open = fn(&Path) -> io::Result<File>;

/// Starts the thread. After an error it opens the file again for each line.
///
/// # Errors
/// There is no thread, or the first attempt to open the file has failed at once.
pub(super) fn start(path: PathBuf, open: Open) -> io::Result<()> {
    let (opened_in, opened) = mpsc::channel();
    let work = move || {
        let mut file = None;
        // the start may have gone on
        let _ = opened_in.send(stalls::watch(&path, || open(&path)).map(|it| file = Some(it)));
        QUEUE.serve(|line| {
            stalls::watch(&path, || {
                let mut opened = file.take().map_or_else(|| open(&path), Ok)?;
                opened.write_all(line.for_file().as_bytes())?;
                file = Some(opened);
                Ok(())
            })
        })
    };
    crate::disk_thread::spawn("log-file", work)?;
    opened.recv_timeout(OPENING).unwrap_or(Ok(()))
}

pub(super) fn open_log(path: &Path) -> io::Result<File> {
    File::options().create(true).append(true).mode(0o660).open(path)
}

/// A new log gets the owner and mode that Pacemaker gives it: alert agents and logrotate write to it as `hacluster`.
pub(super) fn open_host_log(path: &Path) -> io::Result<File> {
    let is_new = !path.exists();
    let file = open_log(path)?;
    if is_new
        && let Err(error) = platform::users::give_to_cluster_user(path)
            .and_then(|()| file.set_permissions(fs::Permissions::from_mode(0o660)))
    {
        stderr_line(
            Priority::Warning,
            &format!("systole daemon: cannot set the permissions of {}: {error}", path.display()),
        );
    }
    Ok(file)
}
