//! Builds the root directory in which the test of a hardened unit runs.
//!
//! It is made of the sandbox's own mounts, so writes are discarded there too. A file system that may move to another node is
//! neither bound nor mounted on, because that would keep it mounted after the cluster has unmounted it.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::{PermissionsExt, chroot, symlink};
use std::path::{Path, PathBuf};

use libc::{MS_BIND, MS_REC, MS_UNBINDABLE};

use super::hardening::{Content, Layout, Root};
use super::mounts::{MEMORY, Mounts, handle, mount, path_of};

/// In the sandbox's private memory.
const WORKSPACE: &str = "/dev/shm/.unit";
pub(super) const ROOT: &str = "/dev/shm/.unit/root";
const INACCESSIBLE_FILE: &str = "/dev/shm/.inaccessible";

/// Where the host's files are if the unit needs a new entry in `/`.
const HOST: &str = ".host";

/// Why a test does not run.
pub(super) enum Refusal {
    /// The unit would not start either, because it mounts this path.
    Missing(PathBuf),
    Sandbox(io::Error),
}

impl From<io::Error> for Refusal {
    fn from(error: io::Error) -> Refusal {
        Refusal::Sandbox(error)
    }
}

fn movable(path: &Path) -> Refusal {
    let text = format!("the unit's mounts use {}, which is on storage that may move", path.display());
    io::Error::other(text).into()
}

fn open(source: &Path, host: &Mounts) -> Result<File, Refusal> {
    if host.may_move(source) {
        return Err(movable(source));
    }
    handle(source).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => Refusal::Missing(source.to_owned()),
        _ => error.into(),
    })
}

/// Creates [`ROOT`].
pub(super) fn build(layout: &Layout, host: &Mounts) -> Result<(), Refusal> {
    let base = match &layout.root {
        Root::Directory(directory) => directory.as_path(),
        Root::Host | Root::Empty => Path::new("/"),
    };
    let base_handle = open(base, host)?;
    File::create_new(INACCESSIBLE_FILE)?.set_permissions(fs::Permissions::from_mode(0o000))?;
    let mut steps = Vec::new();
    for (target, content) in &layout.mounts {
        let on_host = base.join(target.strip_prefix("/").unwrap_or(target));
        if layout.root != Root::Empty && host.may_move(&on_host) {
            match content {
                Content::Inaccessible => continue,
                _ => return Err(movable(&on_host)),
            }
        }
        let source = match content {
            Content::Empty => None,
            Content::Inaccessible => Some(handle(INACCESSIBLE_FILE)?),
            Content::Bind { source, is_optional } => match open(source, host) {
                Err(Refusal::Missing(_)) if *is_optional => continue,
                result => Some(result?),
            },
        };
        steps.push((target, content, source));
    }
    fs::create_dir(WORKSPACE)?;
    mount("tmpfs", WORKSPACE, 0, &format!("{MEMORY},mode=755"))?;
    // so that a recursive bind of /dev does not copy it
    mount("none", WORKSPACE, MS_UNBINDABLE, "")?;
    fs::create_dir(ROOT)?;
    let is_new = |target: &Path| !PathBuf::from_iter(target.iter().take(2)).exists();
    match layout.root {
        Root::Empty => {}
        Root::Host if steps.iter().any(|(target, ..)| is_new(target)) => link_to_host()?,
        _ => mount(&path_of(&base_handle), ROOT, MS_BIND | MS_REC, "")?,
    }
    // links in the targets have to be resolved inside the new root, while the sources are reached from the working directory
    std::env::set_current_dir("/")?;
    chroot(ROOT)?;
    for (target, content, source) in steps {
        let failed = |error| io::Error::other(format!("{} cannot be mounted: {error}", target.display()));
        attach(target, content, source.as_ref()).map_err(failed)?;
    }
    Ok(chroot(".")?)
}

/// The host's `/` is read-only and has no overlay, so a directory with links to its entries stands in for it.
fn link_to_host() -> io::Result<()> {
    let root = Path::new(ROOT);
    fs::create_dir(root.join(HOST))?;
    mount("/", root.join(HOST), MS_BIND | MS_REC, "")?;
    for entry in fs::read_dir("/")? {
        let name = entry?.file_name();
        symlink(Path::new(HOST).join(&name), root.join(&name))?;
    }
    Ok(())
}

fn attach(target: &Path, content: &Content, source: Option<&File>) -> io::Result<()> {
    let Some(source) = source else {
        fs::create_dir_all(target)?;
        return mount("tmpfs", target, 0, &format!("{MEMORY},mode=755"));
    };
    match content {
        Content::Inaccessible if !target.exists() => return Ok(()),
        Content::Inaccessible if target.is_dir() => return mount("tmpfs", target, 0, "size=4k,mode=000"),
        _ if target.exists() => {}
        _ if source.metadata()?.is_dir() => fs::create_dir_all(target)?,
        _ => {
            fs::create_dir_all(target.parent().unwrap_or(target))?;
            File::create(target)?;
        }
    }
    mount(&format!(".{}", path_of(source)), target, MS_BIND | MS_REC, "")
}
