//! The files that a daemon creates before it starts, and removes at its end.

use std::fs;
use std::path::Path;
use std::time::Duration;

use crate::logging::{Priority, stderr_line};
use crate::{DaemonError, Paths, checkpoint, directories, disk_thread, surroundings};

/// Longest path of a Unix socket.
const MAX_SOCKET_PATH: usize = 107;

/// How long the start and the end wait for a disk without which they can do.
const PATIENCE: Duration = Duration::from_millis(500);

/// Directories, own agents, tools' names, process id.
pub(crate) fn create(paths: &Paths) -> Result<(), DaemonError> {
    if paths.socket.as_os_str().len() > MAX_SOCKET_PATH {
        return Err(DaemonError::SocketPath { path: paths.socket.clone() });
    }
    directories::prepare(paths, true)?;
    write_pid(&paths.pid_file());
    if !paths.shared {
        create_runtime_tools(&paths.runtime_tools());
    }
    if !checkpoint::exists(&paths.running) {
        return create_stored(paths);
    }
    // the predecessor has created them, and the other nodes fence this one unless it is back soon
    let own = paths.clone();
    match disk_thread::run(PATIENCE, move || create_stored(&own)) {
        Some(Ok(())) => {}
        Some(Err(error)) => stderr_line(Priority::Warning, &format!("systole daemon: {error}")),
        None => stderr_line(
            Priority::Warning,
            &format!("systole daemon: not waiting for {}, which is slow", paths.state.display()),
        ),
    }
    Ok(())
}

/// Without them, agents get the links on the disk.
fn create_runtime_tools(directory: &Path) {
    let created = directories::create(directory, platform::Access::OPEN);
    if let Err(error) = created.and_then(|()| surroundings::link_tools(directory)) {
        stderr_line(
            Priority::Warning,
            &format!("systole daemon: cannot set up {}: {error}", directory.display()),
        );
        let _ = fs::remove_dir_all(directory);
    }
}

fn create_stored(paths: &Paths) -> Result<(), DaemonError> {
    directories::prepare(paths, false)?;
    if !paths.shared {
        write_pid(&paths.stored_pid_file());
    }
    let fail = |path: &Path| {
        let path = path.to_path_buf();
        move |source| DaemonError::File { path, source }
    };
    agents::own::unpack(&paths.agents).map_err(fail(&paths.agents))?;
    surroundings::link_tools(&paths.tools).map_err(fail(&paths.tools))
}

/// A full or read-only file system keeps no node out.
fn write_pid(file: &Path) {
    if let Err(error) = fs::write(file, format!("{}\n", std::process::id())) {
        stderr_line(Priority::Warning, &format!("systole daemon: cannot write {}: {error}", file.display()));
    }
}

pub(crate) fn remove(paths: &Paths) {
    let files = [paths.socket.clone(), paths.pid_file(), paths.stored_pid_file()];
    // in this order, since only the last one is on a disk
    let remove = move || files.iter().for_each(|file| drop(fs::remove_file(file)));
    disk_thread::run(PATIENCE, remove);
}
