//! Recordings on disk: numbered files of gzip members, one for each batch of lines. Each member has a checksum of its own, so
//! damage costs only what follows it in that file.

use std::fs::{self, DirBuilder, File};
use std::io::{self, BufRead, BufReader, Read, Seek, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::bufread::GzDecoder;
use flate2::write::GzEncoder;

const SUFFIX: &str = ".jsonl.gz";

/// Finished files are kept up to so many bytes together, and up to this number.
const KEPT_BYTES: u64 = 64 << 20;
const KEPT_FILES: usize = 100;

/// A batch that unpacks to more is refused.
const LARGEST_BATCH: u64 = 512 << 20;

/// The recordings of a directory, oldest first.
pub fn list(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let paths = fs::read_dir(directory)?.filter_map(|entry| Some(entry.ok()?.path()));
    let mut paths: Vec<PathBuf> = paths.filter(|path| number(path).is_some()).collect();
    paths.sort_by_key(|path| number(path));
    Ok(paths)
}

fn number(path: &Path) -> Option<u64> {
    path.file_name()?.to_str()?.strip_suffix(SUFFIX)?.parse().ok()
}

/// Makes room, and writes the next file.
pub(super) fn write(directory: &Path, batches: impl IntoIterator<Item = Vec<u8>>) -> io::Result<()> {
    DirBuilder::new().mode(0o700).recursive(true).create(directory)?;
    let earlier = list(directory)?;
    remove_oldest(&earlier)?;
    let next = earlier.last().and_then(|path| number(path)).unwrap_or(0).saturating_add(1);
    let path = directory.join(format!("{next:06}{SUFFIX}"));
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(path)?;
    for lines in batches {
        let mut member = GzEncoder::new(Vec::new(), Compression::fast());
        member.write_all(&lines)?;
        file.write_all(&member.finish()?)?;
    }
    Ok(())
}

fn remove_oldest(files: &[PathBuf]) -> io::Result<()> {
    let (mut count, mut bytes) = (0, 0);
    for path in files.iter().rev() {
        let size = fs::metadata(path)?.len();
        // those that a full disk left empty must not push out what led to it
        (count, bytes) = (count + usize::from(size > 0), bytes + size);
        if size == 0 || count > KEPT_FILES || bytes > KEPT_BYTES {
            fs::remove_file(path)?;
        }
    }
    Ok(())
}

/// Reads a recording batch by batch.
#[derive(Debug)]
pub struct Batches(BufReader<File>);

impl Batches {
    pub fn open(path: &Path) -> io::Result<Batches> {
        Ok(Batches(BufReader::new(File::open(path)?)))
    }

    /// The next whole lines, checked; nothing at the end of the file. The error says where the file is damaged.
    pub fn read(&mut self) -> io::Result<Option<Vec<u8>>> {
        if self.0.fill_buf()?.is_empty() {
            return Ok(None);
        }
        let (at, mut lines) = (self.0.stream_position()?, Vec::new());
        let problem = match GzDecoder::new(&mut self.0).take(LARGEST_BATCH).read_to_end(&mut lines) {
            Ok(size) if (size as u64) < LARGEST_BATCH => return Ok(Some(lines)),
            Ok(_) => format!("more than {} MiB in one block", LARGEST_BATCH >> 20),
            Err(error) => error.to_string(),
        };
        Err(io::Error::other(format!("damaged from byte {at} on ({problem})")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_files_go_when_there_are_too_many_or_they_are_too_large() {
        let directory = tempfile::tempdir().unwrap();
        let directory = directory.path();
        (0..KEPT_FILES + 5).for_each(|_| write(directory, [b"a\n".to_vec()]).unwrap());
        let files = list(directory).unwrap();
        assert_eq!((number(&files[0]), files.len()), (Some(5), KEPT_FILES + 1));
        File::create(&files[KEPT_FILES - 1]).unwrap().set_len(KEPT_BYTES).unwrap();
        write(directory, []).unwrap();
        assert_eq!(list(directory).unwrap().len(), 2);
    }

    #[test]
    fn no_damage_passes_for_other_lines() {
        let directory = tempfile::tempdir().unwrap();
        let written = [b"first\n".to_vec(), b"second\n".to_vec()];
        write(directory.path(), written.clone()).unwrap();
        let path = &list(directory.path()).unwrap()[0];
        let whole = fs::read(path).unwrap();
        for at in 0..whole.len() {
            let mut flipped = whole.clone();
            flipped[at] ^= 0x55;
            for damaged in [&flipped[..], &whole[..at]] {
                fs::write(path, damaged).unwrap();
                let mut batches = Batches::open(path).unwrap();
                let read: Vec<_> = std::iter::from_fn(|| batches.read().ok()?).collect();
                assert!(
                    written.starts_with(&read) && (at <= whole.len() / 2 || !read.is_empty()),
                    "byte {at}"
                );
            }
        }
    }
}
