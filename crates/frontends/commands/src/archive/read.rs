//! Reads untrusted archives, within limits and without leaving the destination.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fs;
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Seek, SeekFrom};
use std::os::unix::fs::DirBuilderExt;
use std::path::{Component, Path, PathBuf};

use tar::{Archive, Entry, EntryType};

use crate::text_file::compression::{Compression, LONGEST_MARK};

/// Limits of the uncompressed size, in bytes.
const MAX_IN_MEMORY: u64 = 256 << 20;
const MAX_ON_DISK: u64 = 16 << 30;

/// The same for an archive that is only searched. `lastlog` has a record for each user id, so it can be 1.2 TiB of zeros.
pub const MAX_SEARCHED: u64 = 2 << 40;

/// Limit of one entry's headers, which are held in memory, in bytes.
const MAX_HEADERS: u64 = 1 << 20;

/// Limit of the padding after the last entry, which `tar --blocking-factor` sets.
const MAX_TRAILER: u64 = 256 << 20;

const MAX_ENTRIES: usize = 500_000;

/// Whether the holes of sparse files count towards a limit.
#[derive(Clone, Copy, PartialEq)]
enum Holes {
    Counted,
    Ignored,
}

/// A regular file in an archive.
pub struct Member {
    pub path: PathBuf,
    /// In epoch seconds.
    pub modified: Option<i64>,
    /// In bytes, with its holes.
    pub size: u64,
    /// Reading it produces zeros that are not in the archive.
    pub is_sparse: bool,
}

/// The regular files of an archive, by their paths.
pub fn files(input: impl Read) -> io::Result<BTreeMap<PathBuf, Vec<u8>>> {
    let mut files = BTreeMap::new();
    for_each(input, MAX_IN_MEMORY, Holes::Counted, |path, entry| {
        if entry.header().entry_type().is_file() {
            let mut content = Vec::new();
            entry.read_to_end(&mut content)?;
            files.insert(path, content);
        }
        Ok(())
    })?;
    Ok(files)
}

/// Visits each regular file. A sparse file can have any size, so the caller must limit how much it reads.
pub fn for_each_file(
    input: impl Read,
    visit: &mut dyn FnMut(Member, &mut dyn Read) -> io::Result<()>,
) -> io::Result<()> {
    for_each(input, MAX_SEARCHED, Holes::Ignored, |path, entry| match entry.header().entry_type() {
        kind @ (EntryType::Regular | EntryType::GNUSparse) => {
            let modified = entry.header().mtime().ok().and_then(|it| it.try_into().ok());
            visit(Member { path, modified, size: entry.size(), is_sparse: kind.is_gnu_sparse() }, entry)
        }
        _ => Ok(()),
    })
}

/// Extracts into `folder`, without the first `strip` components of each path. Files keep their times and permissions
/// (except set-id bits) and belong to the caller. Special files and symbolic links to the outside are left out.
///
/// # Errors
/// The archive is damaged, exceeds a limit, or would write outside `folder`. Earlier entries remain extracted.
pub fn unpack(input: impl Read, folder: &Path, strip: usize) -> io::Result<()> {
    let stripped = |path: PathBuf| path.iter().skip(strip).collect::<PathBuf>();
    for_each(input, MAX_ON_DISK, Holes::Counted, |path, entry| {
        let path = stripped(path);
        let Some(parent) = path.parent() else { return Ok(()) };
        fs::create_dir_all(below(folder, parent)?)?;
        let link = entry.link_name()?.unwrap_or_default().into_owned();
        let destination = folder.join(&path);
        match entry.header().entry_type() {
            EntryType::Directory => {
                let mode = (entry.header().mode()? & 0o777) | 0o700;
                fs::DirBuilder::new().recursive(true).mode(mode).create(destination)
            }
            EntryType::Link => fs::hard_link(below(folder, &stripped(relative(&link)?))?, destination),
            EntryType::Symlink if !stays_inside(parent, &link) => Ok(()),
            EntryType::Symlink | EntryType::Regular | EntryType::GNUSparse => {
                entry.unpack(destination).map(drop).map_err(cut_short)
            }
            _ => Ok(()),
        }
    })
}

/// Whether it begins like a tar archive. A compressed file that is damaged from its start counts as one.
pub fn is_archive(input: impl Read) -> bool {
    let mut header = Vec::new();
    let read = decompressed(input).map(|it| it.take(512).read_to_end(&mut header));
    matches!(read, Ok(Err(_))) || is_tar(&header)
}

/// The same for bytes that are not compressed.
pub fn is_tar(head: &[u8]) -> bool {
    matches!(head.get(257..264), Some(b"ustar\x000" | b"ustar  "))
}

/// Data that is not compressed is passed on as it is.
pub fn decompressed<'a>(mut input: impl Read + 'a) -> io::Result<Box<dyn Read + 'a>> {
    let mut mark = Vec::new();
    input.by_ref().take(LONGEST_MARK).read_to_end(&mut mark)?;
    let (compression, input) = (Compression::of(&mark), BufReader::new(io::Cursor::new(mark).chain(input)));
    Ok(match compression {
        // only archives and reports are read in this format
        Some(Compression::Other("zstd")) => Box::new(super::zstd::Frames::new(input)),
        Some(compression) => compression.reader(input)?,
        None => Box::new(input),
    })
}

/// As [`decompressed`], but a plain file is read only from `length` bytes before its end.
pub fn decompressed_end(mut file: fs::File, length: u64) -> io::Result<Box<dyn Read>> {
    let skipped = file.metadata()?.len().saturating_sub(length);
    if skipped > 0 {
        let mut mark = Vec::new();
        (&file).take(LONGEST_MARK).read_to_end(&mut mark)?;
        if Compression::of(&mark).is_none() {
            file.seek(SeekFrom::Start(skipped))?;
            return Ok(Box::new(file));
        }
        file.rewind()?;
    }
    decompressed(file)
}

fn for_each(
    input: impl Read,
    limit: u64,
    holes: Holes,
    mut visit: impl FnMut(PathBuf, &mut Entry<'_, Metered<'_>>) -> io::Result<()>,
) -> io::Result<()> {
    let mut input = BufReader::new(input);
    if input.fill_buf().map_err(damaged)?.is_empty() {
        return Err(invalid("the archive is empty".to_owned()));
    }
    let (input, allowed) = (decompressed(input)?, Cell::new(MAX_HEADERS));
    let mut archive = Archive::new(Metered { input, allowed: &allowed });
    let mut total = 0_u64;
    for (index, entry) in archive.entries()?.enumerate() {
        let mut entry = entry.map_err(damaged)?;
        let stored = stored_size(&mut entry).map_err(damaged)?;
        let counted = if holes == Holes::Counted { entry.size() } else { stored };
        // headers count too
        total = total.max(entry.raw_file_position()).saturating_add(counted);
        if total > limit || index >= MAX_ENTRIES {
            return Err(invalid(format!(
                "the archive exceeds the limit of {} MiB or {MAX_ENTRIES} entries",
                limit >> 20
            )));
        }
        allowed.set(stored);
        let path = relative(&entry.path()?)?;
        visit(path, &mut entry)?;
        if entry.size() == stored {
            io::copy(&mut entry, &mut io::sink()).map_err(cut_short)?;
        }
        // the library skips the rest of a sparse file without producing its holes
        allowed.set(allowed.get() + MAX_HEADERS);
    }
    allowed.set(MAX_TRAILER);
    // the compression's checksum follows the last entry
    io::copy(&mut archive.into_inner(), &mut io::sink()).map(drop).map_err(damaged)
}

/// The bytes that an entry's content takes in the archive.
fn stored_size(entry: &mut Entry<'_, Metered<'_>>) -> io::Result<u64> {
    if !entry.header().entry_type().is_gnu_sparse() {
        return Ok(entry.size());
    }
    // the library would use that size, and the difference could be spent on a huge header
    if entry.pax_extensions()?.into_iter().flatten().flatten().any(|it| it.key_bytes() == b"size") {
        return Err(invalid("a sparse file has two sizes".to_owned()));
    }
    entry.header().entry_size()
}

/// Fails when more than the allowed number of bytes is read.
struct Metered<'a> {
    input: Box<dyn Read + 'a>,
    allowed: &'a Cell<u64>,
}

impl Read for Metered<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.input.read(buffer)?;
        let left = self.allowed.get().checked_sub(length as u64);
        self.allowed.set(left.ok_or_else(|| invalid("a header or trailer is too long".to_owned()))?);
        Ok(length)
    }
}

/// Drops a leading `/` or `./`, as tar does, and refuses `..`.
fn relative(path: &Path) -> io::Result<PathBuf> {
    if path.components().any(|part| part == Component::ParentDir) {
        return Err(invalid(format!("the path {path:?} contains '..'")));
    }
    Ok(path.components().filter(|part| matches!(part, Component::Normal(_))).collect())
}

/// Joins the paths, unless that would follow a symbolic link.
fn below(folder: &Path, path: &Path) -> io::Result<PathBuf> {
    if path.ancestors().any(|part| part.parent().is_some() && folder.join(part).is_symlink()) {
        return Err(invalid(format!("the path {path:?} leads through a symbolic link")));
    }
    Ok(folder.join(path))
}

/// `..` is accepted only at the start of a link's target: later it could follow another link.
fn stays_inside(parent: &Path, target: &Path) -> bool {
    let up = target.components().take_while(|part| *part == Component::ParentDir).count();
    up <= parent.iter().count()
        && target.components().skip(up).all(|part| matches!(part, Component::Normal(_) | Component::CurDir))
}

/// Leaves errors of the destination, such as a full disk, as they are.
fn cut_short(error: io::Error) -> io::Error {
    match error.kind() {
        ErrorKind::UnexpectedEof | ErrorKind::InvalidInput | ErrorKind::InvalidData | ErrorKind::Other => {
            invalid("the archive is damaged or incomplete: copy it again".to_owned())
        }
        _ => error,
    }
}

fn damaged(error: io::Error) -> io::Error {
    // the library's message may quote the bytes that it took for a header
    let reason: String = error.to_string().chars().take_while(|it| *it != ':' && !it.is_control()).collect();
    invalid(format!("not a tar archive, or a damaged one ({reason})"))
}

fn invalid(message: String) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, message)
}
