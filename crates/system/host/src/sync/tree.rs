//! Reads and writes files through descriptors of their directories, so that no other user can redirect that with a link.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io::{self, Read, Write};
use std::os::fd::{AsFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use checks::files::MAX_BYTES;
use rustix::fs::{self as at, AtFlags, FileType, Gid, Mode, OFlags, Stat, Timespec, Timestamps, Uid};
use rustix::io::Errno;

use super::xattrs::{self, Inode, Xattrs};
use super::{Attributes, File};
use crate::{Places, Secret, files, program};

const MAX_LINKS: usize = 40;

/// A file that is too large for a copy is still compared up to this size.
const MAX_COMPARED: u64 = 64 << 20;

const DIRECTORY: OFlags =
    OFlags::RDONLY.union(OFlags::DIRECTORY).union(OFlags::NOFOLLOW).union(OFlags::CLOEXEC);

pub(super) struct Tree {
    root: PathBuf,
    /// The answers of `getent`: the name and the id, by the database and the key.
    accounts: RefCell<BTreeMap<(&'static str, String), Option<(String, u32)>>>,
}

/// The directory of a path.
pub(super) struct Parent {
    handle: OwnedFd,
    /// The path, with the links above it resolved.
    pub real: PathBuf,
    /// Only root can change any directory on the way.
    pub is_roots: bool,
}

fn is_roots(stat: &Stat) -> bool {
    stat.st_uid == rustix::process::geteuid().as_raw()
}

fn kind(stat: &Stat) -> FileType {
    FileType::from_raw_mode(stat.st_mode)
}

fn name(path: &Path) -> &OsStr {
    path.file_name().unwrap_or_default()
}

impl Tree {
    pub fn of(places: &Places) -> Tree {
        Tree { root: places.at(""), accounts: RefCell::default() }
    }

    fn account(&self, database: &'static str, key: &str) -> Option<(String, u32)> {
        let ask = || {
            let line = program::output(&["getent", database, "--", key]).ok()?;
            let mut fields = line.split(':');
            Some((fields.next()?.to_owned(), fields.nth(1)?.parse().ok()?))
        };
        self.accounts.borrow_mut().entry((database, key.to_owned())).or_insert_with(ask).clone()
    }

    fn attributes(&self, stat: &Stat, xattrs: &Xattrs) -> Attributes {
        let (mode, mask) = xattrs.permissions(stat.st_mode);
        let name = |database, id: u32| {
            self.account(database, &id.to_string()).map_or_else(|| id.to_string(), |it| it.0)
        };
        Attributes { user: name("passwd", stat.st_uid), group: name("group", stat.st_gid), mode, mask }
    }

    /// # Errors
    /// The user or group does not exist here.
    pub fn ids(&self, it: &Attributes) -> io::Result<(Option<Uid>, Option<Gid>)> {
        let id = |database, title: &str, name: &str| {
            let found = name
                .parse()
                .ok()
                .or_else(|| Some(self.account(database, name)?.1))
                .filter(|it| *it != u32::MAX);
            found.ok_or_else(|| {
                io::Error::other(format!(
                    "belongs to the {title} {}, which does not exist there",
                    name.escape_default()
                ))
            })
        };
        Ok((
            Some(Uid::from_raw(id("passwd", "user", &it.user)?)),
            Some(Gid::from_raw(id("group", "group", &it.group)?)),
        ))
    }

    /// `None` if a directory is missing. With `new`, that is created instead, and added to the list.
    ///
    /// # Errors
    /// A link on the way is not under root's sole control.
    fn walk(
        &self,
        path: &Path,
        mut new: Option<(&BTreeMap<PathBuf, Attributes>, &mut Vec<PathBuf>)>,
    ) -> io::Result<Option<Parent>> {
        let parts = |path: &Path| VecDeque::from_iter(path.iter().map(OsString::from));
        let top = || at::open(&self.root, DIRECTORY.difference(OFlags::NOFOLLOW), Mode::empty());
        let mut rest = parts(path.parent().unwrap_or(path));
        let (mut handle, mut real, mut is_safe, mut links) = (top()?, PathBuf::from("/"), true, 0);
        while let Some(part) = rest.pop_front() {
            if part == "/" || part == ".." && real.parent().is_none() {
                (handle, real) = (top()?, "/".into());
                continue;
            }
            let stat = match (at::statat(&handle, &*part, AtFlags::SYMLINK_NOFOLLOW), &mut new) {
                (Err(Errno::NOENT), None) => return Ok(None),
                (Err(Errno::NOENT), Some((known, created))) => {
                    self.create_directory(&handle, &part, known.get(&real.join(&part)))?;
                    created.push(real.join(&part));
                    at::statat(&handle, &*part, AtFlags::SYMLINK_NOFOLLOW)?
                }
                (stat, _) => stat?,
            };
            if kind(&stat) == FileType::Symlink {
                links += 1;
                if !is_safe || !is_roots(&stat) || links > MAX_LINKS {
                    return Err(io::Error::other(format!(
                        "is behind the link {}, which another user controls",
                        real.join(part).display()
                    )));
                }
                let target = at::readlinkat(&handle, &*part, Vec::new())?;
                parts(Path::new(OsStr::from_bytes(target.as_bytes())))
                    .into_iter()
                    .rev()
                    .for_each(|it| rest.push_front(it));
                continue;
            }
            handle = at::openat(&handle, &*part, DIRECTORY, Mode::empty())?;
            let opened = at::fstat(&handle)?;
            is_safe &= is_roots(&opened) && opened.st_mode & 0o022 == 0;
            if part == ".." {
                real.pop();
            } else if part != "." {
                real.push(part);
            }
        }
        Ok(Some(Parent { handle, real: real.join(name(path)), is_roots: is_safe }))
    }

    fn create_directory(
        &self,
        parent: &OwnedFd,
        name: &OsStr,
        attributes: Option<&Attributes>,
    ) -> io::Result<()> {
        at::mkdirat(parent, name, Mode::RWXU)?;
        let handle = at::openat(parent, name, DIRECTORY, Mode::empty())?;
        let Some(attributes) = attributes else {
            return Ok(at::fchmod(&handle, Mode::from_raw_mode(0o755))?);
        };
        let (user, group) = self.ids(attributes)?;
        at::fchown(&handle, user, group)?;
        xattrs::set_permissions(handle.as_fd(), attributes, None)
    }

    pub fn parent(&self, path: &Path) -> io::Result<Option<Parent>> {
        self.walk(path, None)
    }

    /// Where the path would be once its missing directories exist.
    pub fn real(&self, path: &Path) -> io::Result<PathBuf> {
        for part in path.ancestors() {
            if let Some(parent) = self.parent(part)? {
                // a link that leads nowhere yet
                if part != path && at::statat(&parent.handle, name(part), AtFlags::SYMLINK_NOFOLLOW).is_ok() {
                    return Err(io::Error::other(format!("is behind the broken link {}", part.display())));
                }
                return Ok(PathBuf::from_iter(
                    parent.real.iter().chain(path.iter().skip(part.iter().count())),
                ));
            }
        }
        Ok(path.to_owned())
    }

    /// Of a directory; `None` for anything else.
    pub fn directory(&self, path: &Path) -> Option<Attributes> {
        let flags = DIRECTORY.difference(OFlags::NOFOLLOW);
        let handle = at::openat(self.parent(path).ok()??.handle, name(path), flags, Mode::empty()).ok()?;
        Some(self.attributes(&at::fstat(&handle).ok()?, &Xattrs::read(&Inode::Open(handle.as_fd())).ok()?))
    }

    /// Whether it is known not to exist.
    pub fn lacks(&self, path: &Path) -> bool {
        let is_missing = |it: Parent| {
            matches!(at::statat(it.handle, name(path), AtFlags::SYMLINK_NOFOLLOW), Err(Errno::NOENT))
        };
        self.parent(path).is_ok_and(|it| it.is_none_or(is_missing))
    }

    /// As [`File::digest`]. `None` if it does not exist, or cannot be read.
    pub fn digest(&self, path: &Path) -> Option<String> {
        Some(self.read_up_to(path, MAX_COMPARED).ok()??.digest())
    }

    /// `None` if it does not exist. A link is read, not followed. Errors are the end of a sentence about the path.
    pub fn read(&self, path: &Path) -> io::Result<Option<File>> {
        self.read_up_to(path, MAX_BYTES)
    }

    fn read_up_to(&self, path: &Path, limit: u64) -> io::Result<Option<File>> {
        let Some(Parent { handle, .. }) = self.parent(path)? else { return Ok(None) };
        let mut stat = match at::statat(&handle, name(path), AtFlags::SYMLINK_NOFOLLOW) {
            Err(Errno::NOENT) => return Ok(None),
            stat => stat?,
        };
        let (is_link, mut content) = (kind(&stat) == FileType::Symlink, Vec::new());
        let xattrs = if is_link {
            content = at::readlinkat(&handle, name(path), Vec::new())?.into_bytes();
            Xattrs::read(&Inode::link(handle.as_fd(), name(path)))?
        } else {
            let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
            let irregular = || io::Error::other("is neither a file nor a link");
            (kind(&stat) == FileType::RegularFile).then_some(()).ok_or_else(irregular)?;
            let file = fs::File::from(at::openat(&handle, name(path), flags, Mode::empty())?);
            stat = at::fstat(&file)?;
            (kind(&stat) == FileType::RegularFile).then_some(()).ok_or_else(irregular)?;
            if file.metadata()?.len() > limit
                || (&file).take(limit + 1).read_to_end(&mut content)? as u64 > limit
            {
                return Err(io::Error::other(format!("is larger than {} MiB", limit >> 20)));
            }
            Xattrs::read(&Inode::Open(file.as_fd()))?
        };
        #[allow(clippy::unnecessary_cast, reason = "the types differ between platforms")]
        let modified = (stat.st_mtime as i64, stat.st_mtime_nsec as i64);
        Ok(Some(File {
            attributes: self.attributes(&stat, &xattrs),
            is_link,
            modified,
            content: Some(Secret::from(content)),
            xattrs: Some(xattrs),
        }))
    }

    /// Replaces the path in one step, also if it is a link. `created` gets the directories that were missing.
    pub fn write(
        &self,
        path: &Path,
        file: &File,
        directories: &BTreeMap<PathBuf, Attributes>,
        created: &mut Vec<PathBuf>,
    ) -> io::Result<()> {
        let mut write = || {
            let parent =
                self.walk(path, Some((directories, &mut *created)))?.ok_or(io::ErrorKind::NotFound)?.handle;
            let temporary = format!(".systole-{}.tmp", hex::encode(Secret::random(8)?.bytes()));
            let placed = self
                .create(&parent, &temporary, file)
                .and_then(|()| Ok(at::renameat(&parent, &temporary, &parent, name(path))?));
            if placed.is_err() {
                // it may not have been created
                let _ = at::unlinkat(&parent, &temporary, AtFlags::empty());
            }
            placed.and_then(|()| Ok(at::fsync(&parent)?))
        };
        write().map_err(files::named(path))
    }

    fn create(&self, parent: &OwnedFd, name: &str, file: &File) -> io::Result<()> {
        let (user, group) = self.ids(&file.attributes)?;
        let time = Timespec { tv_sec: file.modified.0, tv_nsec: file.modified.1 as _ };
        let times = Timestamps { last_access: time, last_modification: time };
        if file.is_link {
            at::symlinkat(OsStr::from_bytes(file.bytes()), parent, name)?;
            at::chownat(parent, name, user, group, AtFlags::SYMLINK_NOFOLLOW)?;
            file.xattrs.iter().try_for_each(|it| it.write(&Inode::link(parent.as_fd(), name.as_ref())))?;
            return Ok(at::utimensat(parent, name, &times, AtFlags::SYMLINK_NOFOLLOW)?);
        }
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        let mut new = fs::File::from(at::openat(parent, name, flags, Mode::RUSR | Mode::WUSR)?);
        new.write_all(file.bytes())?;
        at::fchown(&new, user, group)?;
        file.xattrs.iter().try_for_each(|it| it.write(&Inode::Open(new.as_fd())))?;
        xattrs::set_permissions(new.as_fd(), &file.attributes, file.xattrs.as_ref())?;
        at::futimens(&new, &times)?;
        new.sync_all()
    }

    /// A directory must be empty. A missing path is no error.
    pub fn remove(&self, path: &Path, is_directory: bool) -> io::Result<()> {
        let Some(parent) = self.parent(path).map_err(files::named(path))? else { return Ok(()) };
        match at::unlinkat(
            parent.handle,
            name(path),
            if is_directory { AtFlags::REMOVEDIR } else { AtFlags::empty() },
        ) {
            Ok(()) | Err(Errno::NOENT) => Ok(()),
            Err(error) => Err(files::named(path)(error.into())),
        }
    }
}
