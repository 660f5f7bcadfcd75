//! Creates the daemon's directories, and corrects their permissions. The result depends neither on the umask nor on which
//! program came first.

use std::fs;
use std::io;
use std::os::unix::fs::{DirBuilderExt, PermissionsExt};
use std::path::Path;

use platform::Access;
use rustix::fs::Mode;
use rustix::process::umask;

use crate::{DaemonError, Paths};

/// Keeps other users from writing to the files that this process creates, such as the one with its process id.
pub(crate) fn restrict_umask() {
    let inherited = umask(Mode::RWXG | Mode::RWXO);
    umask(inherited | Mode::WGRP | Mode::WOTH);
}

/// Creates either the runtime directories of a node or the others. Existing ones are corrected, except below a `--state-dir`,
/// which is the user's own.
pub(crate) fn prepare(paths: &Paths, is_runtime: bool) -> Result<(), DaemonError> {
    restrict_umask();
    // a problem that only affects other users does not keep the node out of the cluster
    let warn = |directory: &Path, result: io::Result<()>| {
        if let Err(error) = result {
            crate::logging::stderr_line(
                crate::logging::Priority::Warning,
                &format!("systole daemon: cannot set up {}: {error}", directory.display()),
            );
        }
    };
    for directory in paths.expected_by_agents().into_iter().filter(|it| paths.is_runtime(it) == is_runtime) {
        let access = Access::ClusterUser;
        warn(directory, create(directory, access).and_then(|()| correct(directory, access)));
    }
    for (directory, access) in
        paths.directories().into_iter().filter(|(it, _)| paths.is_runtime(it) == is_runtime)
    {
        create(directory, access).map_err(|source| DaemonError::File { path: directory.into(), source })?;
        if !paths.shared {
            warn(directory, correct(directory, access));
        }
    }
    Ok(())
}

/// Creates a directory with its mode, unless it exists. Missing parents are open to all.
pub(crate) fn create(directory: &Path, access: Access) -> io::Result<()> {
    if directory.as_os_str().is_empty() || directory.is_dir() {
        return Ok(());
    }
    if let Some(parent) = directory.parent() {
        create(parent, Access::OPEN)?;
    }
    let mode = match access {
        Access::Exactly(mode) | Access::AtLeast(mode) => mode,
        Access::ClusterUser => 0o750,
    };
    // `recursive`, because another process may create it at the same time
    fs::DirBuilder::new().recursive(true).mode(mode).create(directory)?;
    fs::set_permissions(directory, fs::Permissions::from_mode(mode))
}

fn correct(directory: &Path, access: Access) -> io::Result<()> {
    let mode = match access {
        Access::Exactly(mode) => mode,
        Access::AtLeast(mode) => mode | (fs::metadata(directory)?.permissions().mode() & 0o7777),
        Access::ClusterUser => return platform::users::give_to_cluster_user(directory),
    };
    fs::set_permissions(directory, fs::Permissions::from_mode(mode))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn mode(path: &Path) -> u32 {
        fs::metadata(path).unwrap().permissions().mode() & 0o7777
    }

    #[test]
    fn the_parent_of_a_private_directory_is_open() {
        let run = tempfile::tempdir().unwrap();
        let running = run.path().join("systole/running");
        create(&running, Access::Exactly(0o750)).unwrap();
        assert_eq!((mode(&run.path().join("systole")), mode(&running)), (0o755, 0o750));
    }

    #[test]
    fn rule_4_3_3_an_existing_directory_is_corrected_and_keeps_its_content() {
        let parent = tempfile::tempdir().unwrap();
        let directory = parent.path().join("resource-agents");
        // more than any usual umask lets through
        create(&directory, Access::AtLeast(0o777)).unwrap();
        assert_eq!(mode(&directory), 0o777);
        fs::write(directory.join("it.state"), "").unwrap();
        for (old, access, new) in [
            (0o1777, Access::AtLeast(0o755), 0o1777),
            (0o700, Access::AtLeast(0o755), 0o755),
            (0o750, Access::OPEN, 0o755),
            (0o777, Access::OPEN, 0o755),
        ] {
            fs::set_permissions(&directory, fs::Permissions::from_mode(old)).unwrap();
            correct(&directory, access).unwrap();
            assert_eq!(mode(&directory), new);
        }
        assert!(directory.join("it.state").exists());
    }
}
