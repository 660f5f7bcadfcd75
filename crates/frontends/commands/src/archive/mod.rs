//! Tar archives: backups, reports and secrets. Reading detects the compression and treats the archive as untrusted.

mod read;
#[cfg(test)]
mod tests;
mod zstd;

use std::fs::{self, File};
use std::io::{self, Write};
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::UNIX_EPOCH;

use platform::users::Users;
use tar::{Builder, EntryType, Header};

use crate::text_file::compression::Compression;
pub use read::{
    MAX_SEARCHED, Member, decompressed, decompressed_end, files, for_each_file, is_archive, is_tar, unpack,
};

/// A `.tar.bz2` of files, given by name and content, that belong to root.
pub fn bzip2_of(files: &[(&str, &[u8])]) -> io::Result<Vec<u8>> {
    let mut header = Header::new_gnu();
    header.set_entry_type(EntryType::Regular);
    header.set_mode(0o644);
    header.set_uid(0);
    header.set_gid(0);
    header.set_username("root")?;
    header.set_groupname("root")?;
    header.set_mtime(UNIX_EPOCH.elapsed().unwrap_or_default().as_secs());
    let mut archive = Builder::new(Vec::new());
    for (name, content) in files {
        header.set_size(content.len() as u64);
        archive.append_data(&mut header.clone(), name, *content)?;
    }
    Compression::Bzip2.pack(&archive.into_inner()?)
}

/// Writes the named files and directories of `folder` as a `.tar`, with their modes, owners and times.
pub fn pack(folder: &Path, names: &[&str], output: impl Write) -> io::Result<()> {
    let (mut archive, users) = (Builder::new(output), Users::now());
    for name in names {
        append(&mut archive, folder, Path::new(name), &users)?;
    }
    archive.into_inner()?.flush()
}

/// Like [`pack`], as a `.tar.gz`.
pub fn pack_gzip(folder: &Path, names: &[&str], output: impl Write) -> io::Result<()> {
    let mut output = flate2::write::GzEncoder::new(output, flate2::Compression::default());
    pack(folder, names, &mut output)?;
    output.try_finish()
}

fn append(archive: &mut Builder<impl Write>, folder: &Path, name: &Path, users: &Users) -> io::Result<()> {
    let path = folder.join(name);
    let metadata = fs::symlink_metadata(&path)?;
    let mut header = Header::new_gnu();
    header.set_metadata(&metadata);
    // ids differ between hosts, so tar prefers names; it falls back to the id if a name is too long to store
    let _ = header.set_username(users.name(metadata.uid()).unwrap_or_default());
    let _ = header.set_groupname(users.groups(None, &[metadata.gid()]).first().map_or("", String::as_str));
    match header.entry_type() {
        EntryType::Regular => archive.append_data(&mut header, name, File::open(path)?),
        EntryType::Symlink => archive.append_link(&mut header, name, fs::read_link(path)?),
        EntryType::Directory => {
            archive.append_data(&mut header, name.join(""), io::empty())?;
            fs::read_dir(path)?
                .try_for_each(|entry| append(archive, folder, &name.join(entry?.file_name()), users))
        }
        _ => Err(io::Error::other(format!("{} is not a file, link or directory", path.display()))),
    }
}
