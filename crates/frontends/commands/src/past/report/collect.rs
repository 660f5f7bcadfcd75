//! Searches folders and archives. Of an archive or a pipe, only the files that will be read are kept.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Cursor, ErrorKind, Read};
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use super::content::{self, Content, HEAD, Kind};
use super::file::{File, Label, MAX_LOG, Stored};
use super::supportconfig::Sections;
use super::text::Watched;
use super::unpacked::{MAX_UNPACKED, Unpacked};
use super::{Part, name};
use crate::archive::{self, decompressed};
use crate::progress::Progress;

/// Levels of folders that are searched. `sos report` needs six.
const MAX_FOLDERS: usize = 16;

/// Levels of archives. `sos collect` has two, and may have a report of `crm_report` in them.
const MAX_NESTING: usize = 5;

/// Of one source, with all that is nested in it.
const MAX_FILES: usize = 500_000;

/// Bytes that are looked at in a file that the user has named.
const LONG_HEAD: u64 = 1 << 20;

/// Compressed bytes that may be needed for that.
const MAX_PACKED_HEAD: u64 = 16 << 20;

/// Where a file was found.
#[derive(Clone, Copy, Default)]
struct Place {
    is_named: bool,
    /// It can be opened again by its path.
    is_on_disk: bool,
    nesting: usize,
    /// The size that its archive states, in bytes.
    size: Option<u64>,
}

#[derive(Default)]
pub(super) struct Collector {
    /// Several sources may have members of the same name.
    has_several: bool,
    part: Part,
    count: usize,
    unpacked: Rc<Unpacked>,
    /// The error concerns the whole source, and not one of its files.
    is_aborted: bool,
    /// Devices and inodes.
    seen: BTreeSet<(u64, u64)>,
    spool: Option<Arc<fs::File>>,
    spooled: u64,
    progress: Rc<Progress>,
}

impl Collector {
    pub fn new(sources: usize) -> Collector {
        Collector { has_several: sources > 1, ..Collector::default() }
    }

    /// A file, folder, archive or pipe; `-` is standard input.
    pub fn source(&mut self, path: &Path) -> io::Result<Part> {
        let named = Place { is_named: true, ..Place::default() };
        let shown = super::shown(path);
        (self.count, self.unpacked) = (0, Rc::default());
        if path.as_os_str() == "-" {
            self.add(Label::new(shown.into(), None), &mut io::stdin(), named)?;
        } else if path.is_dir() {
            self.folder(path, MAX_FOLDERS)?;
        } else {
            self.file(path, named)?;
        }
        Ok(self.take(shown.display().to_string()))
    }

    /// These files, and those in these folders, as far as they exist. Archives in them are not this host's record.
    pub fn host(&mut self, paths: &[PathBuf]) -> Part {
        let place = Place { nesting: MAX_NESTING, ..Place::default() };
        for path in paths.iter().filter(|it| !matches!(it.try_exists(), Ok(false))) {
            let files = if path.is_dir() { entries(path) } else { Ok(vec![path.clone()]) };
            for file in files.inspect_err(|error| self.part.skip(path, error)).unwrap_or_default() {
                if file.metadata().map_or(true, |it| it.is_file()) {
                    self.file(&file, place).unwrap_or_else(|error| self.part.skip(&file, &error));
                }
            }
        }
        self.take("this host".to_owned())
    }

    fn take(&mut self, name: String) -> Part {
        self.part.files.sort_by(|one, other| one.path().cmp(other.path()));
        Part { name, ..std::mem::take(&mut self.part) }
    }

    /// Regular files only: a link may lead anywhere, and a pipe would block.
    fn folder(&mut self, folder: &Path, levels: usize) -> io::Result<()> {
        for path in entries(folder)? {
            self.count_file()?;
            let added = path.symlink_metadata().and_then(|it| match levels {
                _ if it.is_file() => {
                    self.part.has_record_name |= content::is_record_name(name(&path));
                    self.file(&path, Place::default())
                }
                _ if !it.is_dir() => Ok(()),
                0 => Err(io::Error::other(format!("it is more than {MAX_FOLDERS} folders deep"))),
                _ => self.folder(&path, levels - 1),
            });
            self.tolerate(&path, added)?;
        }
        Ok(())
    }

    fn file(&mut self, path: &Path, place: Place) -> io::Result<()> {
        let mut file = fs::File::open(path)?;
        let metadata = file.metadata()?;
        if !self.seen.insert((metadata.dev(), metadata.ino())) {
            self.part.is_repeated = true;
            return Ok(());
        }
        let label = Label::new(path.to_owned(), metadata.is_file().then(|| metadata.mtime()));
        self.add(label, &mut file, Place { is_on_disk: metadata.is_file(), ..place })
    }

    /// A file that cannot be read does not spoil the others.
    fn tolerate(&mut self, path: &Path, result: io::Result<()>) -> io::Result<()> {
        if let Some(limit) = self.unpacked.exceeded_limit() {
            return Err(self.exceeded(&format!("{} GiB when unpacked", limit >> 30)));
        }
        match result {
            Err(error) if self.is_aborted => return Err(error),
            Err(error) => self.part.skip(path, &error),
            Ok(()) => {}
        }
        Ok(())
    }

    fn exceeded(&mut self, limit: &str) -> io::Error {
        self.is_aborted = true;
        io::Error::new(
            ErrorKind::InvalidData,
            format!("it exceeds the limit of {limit}: give only a part of it"),
        )
    }

    fn count_file(&mut self) -> io::Result<()> {
        self.count += 1;
        if self.count.is_multiple_of(200) {
            self.progress.show(&format!("Looking at file {}", self.count));
        }
        if self.count > MAX_FILES { Err(self.exceeded(&format!("{MAX_FILES} files"))) } else { Ok(()) }
    }

    fn add(&mut self, label: Label, input: &mut dyn Read, place: Place) -> io::Result<()> {
        if let Some(kind) = content::by_name(&label.name) {
            return self.keep(label, kind, input, place);
        }
        let (mut raw, mut head) = (Vec::new(), Vec::new());
        let recorded = Watched((&mut *input).take(MAX_PACKED_HEAD), |piece: &[u8]| {
            raw.extend_from_slice(piece);
            Ok(())
        });
        let length = if place.is_named { LONG_HEAD } else { HEAD };
        let read = decompressed(recorded).map(|it| it.take(length).read_to_end(&mut head));
        let mut input = Cursor::new(raw).chain(input);
        match content::recognise(&label.name, &head, place.is_named) {
            // the decision on a single CIB is all that there is to show
            Content::File(Kind::Cib) if place.is_named && !self.has_several => {
                self.keep(label, Kind::Input, &mut input, place)
            }
            Content::File(kind) => self.keep(label, kind, &mut input, place),
            Content::Archive | Content::Sections if place.nesting < MAX_NESTING || !place.is_on_disk => {
                self.open(&label, archive::is_tar(&head), &mut input, place)
            }
            Content::Unusable(why) => {
                self.part.skip(&label.path, &why);
                Ok(())
            }
            _ => {
                read?.map_err(|it| {
                    io::Error::new(ErrorKind::InvalidData, format!("it is damaged or incomplete ({it})"))
                })?;
                self.part.others += 1;
                Ok(())
            }
        }
    }

    /// A tar archive, or else a file with sections.
    fn open(&mut self, label: &Label, is_tar: bool, input: &mut dyn Read, place: Place) -> io::Result<()> {
        if place.nesting >= MAX_NESTING {
            return Err(io::Error::other(format!("it is more than {MAX_NESTING} archives deep")));
        }
        let inside = Place { nesting: place.nesting + 1, ..Place::default() };
        let (unpacked, progress) = (self.unpacked.clone(), self.progress.clone());
        let input = Watched(decompressed(input)?, |piece: &[u8]| {
            if is_tar { unpacked.count_tar(piece, &progress) } else { unpacked.count(piece, &progress) }
        });
        let result = match is_tar {
            true => archive::for_each_file(input, &mut |member, content| {
                // an archive is usually named after its top folder
                let top = member.path.parent().and_then(|it| it.iter().next()?.to_str());
                let is_unique = place.is_named && !self.has_several
                    || top
                        .is_some_and(|it| it.len() > 16 && name(&label.path).starts_with(&format!("{it}.")));
                let path = if is_unique { member.path } else { label.path.join(member.path) };
                // holes are not in the input, so they are counted as far as they are read
                let mut content = Watched(content, |piece: &[u8]| {
                    if member.is_sparse { unpacked.count(piece, &progress) } else { Ok(()) }
                });
                let place = Place { size: Some(member.size), ..inside };
                self.member(Label::new(path, member.modified), &mut content, place)
            }),
            false => Sections::new(input).and_then(|mut sections| {
                while let Some(name) = sections.advance()? {
                    let label = Label { name, lines_before: sections.number, ..label.clone() };
                    self.member(label, &mut sections, inside)?;
                }
                Ok(())
            }),
        };
        self.tolerate(&label.path, Ok(())).and(result)
    }

    fn member(&mut self, label: Label, content: &mut dyn Read, place: Place) -> io::Result<()> {
        self.count_file()?;
        self.part.has_record_name |= content::is_record_name(&label.name);
        let path = label.path.clone();
        let added = self.add(label, content, place);
        self.tolerate(&path, added)
    }

    fn keep(&mut self, label: Label, kind: Kind, input: &mut dyn Read, place: Place) -> io::Result<()> {
        if kind == Kind::Log && place.size.is_some_and(|it| it > MAX_LOG) {
            return Err(log_too_long());
        }
        let stored = if place.is_on_disk { None } else { Some(self.store(&mut input.take(MAX_LOG + 1))?) };
        let file = File::new(label, kind, stored);
        if kind == Kind::Log && file.raw()?.1 > MAX_LOG {
            return Err(log_too_long());
        }
        self.part.files.push(file);
        Ok(())
    }

    fn store(&mut self, input: &mut dyn Read) -> io::Result<Stored> {
        let spool = self.spool.clone().map_or_else(|| temporary().map(Arc::new), Ok);
        let spool = spool.map_err(|error| self.cannot_store(&error))?;
        self.spool = Some(spool.clone());
        let (start, mut piece) = (self.spooled, Vec::new());
        while input.take(1 << 20).read_to_end(&mut piece)? > 0 {
            spool.write_all_at(&piece, self.spooled).map_err(|error| self.cannot_store(&error))?;
            self.spooled += piece.len() as u64;
            if self.spooled > MAX_UNPACKED {
                return Err(self.exceeded(&format!("{} GiB of temporary space", MAX_UNPACKED >> 30)));
            }
            if self.unpacked.is_empty() {
                self.progress.show(&format!("Receiving: {} MiB", (self.spooled - start) >> 20));
            }
            piece.clear();
        }
        Ok(Stored(spool, start..self.spooled))
    }

    fn cannot_store(&mut self, error: &io::Error) -> io::Error {
        self.is_aborted = true;
        io::Error::other(format!(
            "cannot write a temporary file: {error}. Set TMPDIR to a folder with free space"
        ))
    }
}

fn log_too_long() -> io::Error {
    let why = format!("it exceeds the limit of {} GiB for a log: give only a part of it", MAX_LOG >> 30);
    io::Error::new(ErrorKind::InvalidData, why)
}

/// A file without a name. `/tmp` is often in memory, which the services of a node need.
pub(super) fn temporary() -> io::Result<fs::File> {
    match std::env::var_os("TMPDIR") {
        Some(_) => tempfile::tempfile(),
        None => tempfile::tempfile_in("/var/tmp").or_else(|_| tempfile::tempfile()),
    }
}

fn entries(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut all = Vec::from_iter(fs::read_dir(folder)?.flatten().take(MAX_FILES + 1).map(|it| it.path()));
    all.sort();
    Ok(all)
}
