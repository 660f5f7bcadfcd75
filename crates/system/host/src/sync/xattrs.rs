//! Extended attributes, which include a file's ACL and its SELinux label. They never leave their host.
//!
//! If a file has an ACL, the group's bits in its `st_mode` are the ACL's mask, and the group's permission is an entry of
//! the ACL. [`Attributes`] has the two apart, so that one never becomes the other.

use std::ffi::OsStr;
use std::io;
use std::os::fd::{AsRawFd, BorrowedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

use rustix::fs::{self as at, Mode, XattrFlags};
use rustix::io::Errno;
use serde::{Deserialize, Serialize};

use super::Attributes;
use crate::Secret;

const ACL: &str = "system.posix_acl_access";

/// The tags of its entries for the owning group, the mask and other users.
const GROUP: u16 = 0x04;
const MASK: u16 = 0x10;
const OTHERS: u16 = 0x20;

/// They vouch for the old content, and the kernel computes them again.
const OF_CONTENT: [&[u8]; 2] = [b"security.evm", b"security.ima"];

/// The kernel's limit for a value, and for the list of names.
const MAX_BYTES: usize = 64 << 10;

/// Names with their values, sorted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Xattrs(Vec<(Secret, Secret)>);

pub(super) enum Inode<'a> {
    Open(BorrowedFd<'a>),
    /// A symbolic link cannot be opened.
    Link(PathBuf),
}

impl Inode<'_> {
    pub fn link(directory: BorrowedFd<'_>, name: &OsStr) -> Inode<'static> {
        Inode::Link(Path::new("/proc/self/fd").join(directory.as_raw_fd().to_string()).join(name))
    }

    fn names(&self) -> io::Result<Vec<u8>> {
        let names = filled(|buffer| match self {
            Inode::Open(file) => at::flistxattr(file, buffer),
            Inode::Link(path) => at::llistxattr(path, buffer),
        });
        Ok(names?.unwrap_or_default())
    }

    fn get(&self, name: &[u8]) -> io::Result<Option<Vec<u8>>> {
        filled(|buffer| match self {
            Inode::Open(file) => at::fgetxattr(file, OsStr::from_bytes(name), buffer),
            Inode::Link(path) => at::lgetxattr(path, OsStr::from_bytes(name), buffer),
        })
    }

    fn set(&self, name: &[u8], value: &[u8]) -> io::Result<()> {
        let name = OsStr::from_bytes(name);
        let result = match self {
            Inode::Open(file) => at::fsetxattr(file, name, value, XattrFlags::empty()),
            Inode::Link(path) => at::lsetxattr(path, name, value, XattrFlags::empty()),
        };
        result.map_err(|error| {
            io::Error::other(format!("cannot keep its attribute {}: {error}", name.display()))
        })
    }
}

/// `None` if there is no such attribute, or the file system has none at all.
fn filled(call: impl FnOnce(&mut [u8]) -> Result<usize, Errno>) -> io::Result<Option<Vec<u8>>> {
    let mut buffer = vec![0; MAX_BYTES];
    match call(&mut buffer) {
        Ok(length) => Ok(Some(buffer[..length].to_vec())),
        Err(Errno::NODATA | Errno::NOTSUP) => Ok(None),
        Err(error) => Err(error.into()),
    }
}

impl Xattrs {
    pub fn read(inode: &Inode<'_>) -> io::Result<Xattrs> {
        let list = inode.names()?;
        let mut names =
            Vec::from_iter(list.split(|it| *it == 0).filter(|it| !it.is_empty() && !OF_CONTENT.contains(it)));
        names.sort();
        let mut all = Vec::new();
        for name in names {
            all.extend(inode.get(name)?.map(|value| (name.into(), value.into())));
        }
        Ok(Xattrs(all))
    }

    fn acl(&self) -> Option<&[u8]> {
        self.0.iter().find(|(name, _)| name.bytes() == ACL.as_bytes()).map(|(_, value)| value.bytes())
    }

    /// The [mode and the mask](Attributes) of a file with these attributes.
    pub fn permissions(&self, st_mode: u32) -> (u32, Option<u32>) {
        let mode = st_mode & 0o7777;
        match self.acl().and_then(|acl| Some(acl[entry(acl, GROUP)?])) {
            Some(group) => (with_group(mode, u32::from(group) & group_of(mode)), Some(group_of(mode))),
            None => (mode, None),
        }
    }

    /// Gives them to a new file, except the ACL. Call it after `chown`, which deletes capabilities.
    pub fn write(&self, inode: &Inode<'_>) -> io::Result<()> {
        for (name, value) in self.0.iter().filter(|(name, _)| name.bytes() != ACL.as_bytes()) {
            // a label is usually right already, and the policy may not allow setting it
            if inode.get(name.bytes())?.as_deref() != Some(value.bytes()) {
                inode.set(name.bytes(), value.bytes())?;
            }
        }
        Ok(())
    }
}

/// Sets the mode and the ACL of a new file or directory. With `former`, it gets the ACL that those have, or none.
/// Otherwise it keeps what it has inherited from its directory's default ACL.
pub(super) fn set_permissions(
    file: BorrowedFd<'_>,
    attributes: &Attributes,
    former: Option<&Xattrs>,
) -> io::Result<()> {
    let inode = Inode::Open(file);
    let inherited = inode.get(ACL.as_bytes())?;
    let Some(mut acl) = former.map_or(inherited.as_deref(), Xattrs::acl).map(<[u8]>::to_vec) else {
        if inherited.is_some() {
            at::fremovexattr(file, ACL)?;
        }
        return Ok(at::fchmod(file, Mode::from_raw_mode(attributes.mode))?);
    };
    let group = group_of(attributes.mode);
    let mask = attributes.mask.unwrap_or(group);
    let has_group = entry(&acl, GROUP).is_some_and(|at| u32::from(acl[at]) & mask == group);
    // the mode would set the last two as well, but the content must not be readable in between
    let wanted = [(GROUP, group), (MASK, mask), (OTHERS, attributes.mode & 0o7)];
    for (tag, permission) in wanted.into_iter().skip(usize::from(has_group)) {
        if let Some(at) = entry(&acl, tag) {
            acl[at] = permission.to_le_bytes()[0];
        }
    }
    inode.set(ACL.as_bytes(), &acl)?;
    Ok(at::fchmod(file, Mode::from_raw_mode(with_group(attributes.mode, mask)))?)
}

pub(super) fn group_of(mode: u32) -> u32 {
    (mode >> 3) & 0o7
}

pub(super) fn with_group(mode: u32, group: u32) -> u32 {
    (mode & !0o070) | (group << 3)
}

/// The position of an entry's permission. After a version of 4 bytes, each entry has a tag and a permission of
/// 2 bytes and an id of 4, all little-endian (`linux/posix_acl_xattr.h`).
fn entry(acl: &[u8], tag: u16) -> Option<usize> {
    let number = acl.get(4..)?.as_chunks::<8>().0.iter().position(|it| it.starts_with(&tag.to_le_bytes()))?;
    Some(4 + number * 8 + 2)
}
