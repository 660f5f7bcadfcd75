//! Reads and writes files through descriptors of their directories, so that no other user can redirect that with a link.

use std::cell::RefCell;
use std::collections::{BTreeMap, VecDeque};
use std::ffi::{OsStr, OsString};
use std::fs;
use std::io::{self, Read, Write};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use checks::files::MAX_BYTES;
use rustix::fs::{self as at, AtFlags, FileType, Gid, Mode, OFlags, Stat, Timespec, Timestamps, Uid};
use rustix::io::Errno;

use super::{Attributes, File};
use crate::{Places, Secret, files, program};

const MAX_LINKS: usize = 40;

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

    fn attributes(&self, stat: &Stat) -> Attributes {
        let name = |database, id: u32| {
            self.account(database, &id.to_string()).map_or_else(|| id.to_string(), |it| it.0)
        };
        Attributes {
            user: name("passwd", stat.st_uid),
            group: name("group", stat.st_gid),
            mode: stat.st_mode & 0o7777,
        }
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
        if let Some((user, group)) = attributes.map(|it| self.ids(it)).transpose()? {
            at::fchown(&handle, user, group)?;
        }
        Ok(at::fchmod(&handle, Mode::from_raw_mode(attributes.map_or(0o755, |it| it.mode)))?)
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
        let stat = at::statat(self.parent(path).ok()??.handle, name(path), AtFlags::empty()).ok()?;
        (kind(&stat) == FileType::Directory).then(|| self.attributes(&stat))
    }

    /// `None` if it does not exist. A link is read, not followed. Errors are the end of a sentence about the path.
    pub fn read(&self, path: &Path) -> io::Result<Option<File>> {
        let Some(Parent { handle, .. }) = self.parent(path)? else { return Ok(None) };
        let mut stat = match at::statat(&handle, name(path), AtFlags::SYMLINK_NOFOLLOW) {
            Err(Errno::NOENT) => return Ok(None),
            stat => stat?,
        };
        let (is_link, mut content) = (kind(&stat) == FileType::Symlink, Vec::new());
        if is_link {
            content = at::readlinkat(&handle, name(path), Vec::new())?.into_bytes();
        } else {
            let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
            let irregular = || io::Error::other("is neither a file nor a link");
            (kind(&stat) == FileType::RegularFile).then_some(()).ok_or_else(irregular)?;
            let file = fs::File::from(at::openat(&handle, name(path), flags, Mode::empty())?);
            stat = at::fstat(&file)?;
            (kind(&stat) == FileType::RegularFile).then_some(()).ok_or_else(irregular)?;
            if file.take(MAX_BYTES + 1).read_to_end(&mut content)? as u64 > MAX_BYTES {
                return Err(io::Error::other("is larger than 1 MiB"));
            }
        }
        #[allow(clippy::unnecessary_cast, reason = "the types differ between platforms")]
        let modified = (stat.st_mtime as i64, stat.st_mtime_nsec as i64);
        Ok(Some(File {
            attributes: self.attributes(&stat),
            is_link,
            modified,
            content: Some(Secret::from(content)),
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
            return Ok(at::utimensat(parent, name, &times, AtFlags::SYMLINK_NOFOLLOW)?);
        }
        let flags = OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL | OFlags::CLOEXEC;
        let mut new = fs::File::from(at::openat(parent, name, flags, Mode::RUSR)?);
        new.write_all(file.bytes())?;
        at::fchown(&new, user, group)?;
        at::fchmod(&new, Mode::from_raw_mode(file.attributes.mode))?;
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
