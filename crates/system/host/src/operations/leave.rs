//! Leaving a cluster: what made this host a member is put aside, where it can be found again.

use std::fs;
use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use crate::identity::Identity;
use crate::wire::{File, Job, Reply};
use crate::{Places, files, units};

/// Directories of the manager that are no state of a cluster.
const KEPT: [&str; 3] = ["host", "bin", "agents"];

pub fn leave(places: &Places, alone: bool) -> Reply {
    let (corosync, manager) = units::running();
    if manager {
        units::run(places, Job::StopManager)?;
    }
    if corosync {
        units::run(places, Job::StopCorosync)?;
    }
    if alone {
        units::run(places, Job::Disable)?;
    }
    if places.device_certificates().exists() {
        units::run(places, Job::StopDevice)?;
        super::qdevice::remove(places)?;
    }
    files::remove(&places.removed())?;
    files::remove(&places.saved_nodes())?;
    crate::sites::write(places, None)?;
    crate::sync::forget(places)?;
    crate::notify::forget(places)?;
    put_aside(places)?;
    if alone {
        files::remove(&places.invitations())?;
        files::remove(&places.identity())?;
        Identity::load(places)?;
    }
    Ok(super::unit_guards::release(places))
}

/// Moves all files of the cluster into one directory, which has those of one cluster only. `corosync.conf` goes first:
/// without it nothing starts, and if this is interrupted the rest is moved at the next time.
fn put_aside(places: &Places) -> io::Result<()> {
    let _lock = files::lock(&places.state())?;
    let former = places.former();
    if places.corosync_conf().exists() && former.exists() {
        fs::remove_dir_all(&former)?;
    }
    fs::DirBuilder::new().recursive(true).mode(0o700).create(&former)?;
    for file in File::ALL {
        move_into(&file.path(places), &former.join(file.to_string().replace(' ', "-")))?;
    }
    let entries = |folder: &Path| {
        let entries = fs::read_dir(folder).map(|entries| entries.flatten().map(|entry| entry.path()));
        entries.map(|paths| paths.collect::<Vec<_>>()).unwrap_or_default()
    };
    let is_kept = |path: &Path| path.file_name().is_some_and(|name| KEPT.iter().any(|kept| name == *kept));
    for (folder, name) in [(places.cib(), "cib"), (places.manager(), "systole")] {
        for path in entries(&folder).into_iter().filter(|path| !is_kept(path)) {
            if let Some(file) = path.file_name() {
                move_into(&path, &former.join(name).join(file))?;
            }
        }
    }
    Ok(())
}

fn move_into(from: &Path, to: &Path) -> io::Result<()> {
    if let Some(folder) = to.parent() {
        fs::create_dir_all(folder)?;
    }
    let moved = fs::rename(from, to).or_else(|error| match error.kind() {
        io::ErrorKind::CrossesDevices if from.is_file() => {
            fs::copy(from, to).and_then(|_| fs::remove_file(from))
        }
        io::ErrorKind::CrossesDevices => fs::remove_dir_all(from),
        io::ErrorKind::NotFound => Ok(()),
        _ => Err(error),
    });
    moved.map_err(files::named(from))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_made_a_member_is_put_aside_whole() {
        let root = tempfile::tempdir().unwrap();
        let places = Places::below(root.path());
        let write = |path: &Path, text: &str| files::replace(path, text.as_bytes(), 0o644, None).unwrap();
        write(&places.corosync_conf(), "totem {\n}\n");
        write(&places.cib().join("cib.xml"), "<cib/>");
        write(&places.manager().join("quorum-round"), "7");
        write(&places.manager().join("bin/systole"), "");
        put_aside(&places).unwrap();
        put_aside(&places).unwrap();
        let read = |path: &str| fs::read_to_string(places.former().join(path)).unwrap();
        assert_eq!((read("corosync.conf"), read("cib/cib.xml")), ("totem {\n}\n".into(), "<cib/>".into()));
        assert_eq!(read("systole/quorum-round"), "7");
        assert!(!places.corosync_conf().exists() && places.manager().join("bin/systole").exists());
    }
}
