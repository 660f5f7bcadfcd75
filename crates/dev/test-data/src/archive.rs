//! The files in `generated/`: many texts in one xz stream, each below a line `==> NAME`.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use lzma_rust2::{XzOptions, XzReader, XzWriter};

/// Texts by name.
pub type Files = BTreeMap<String, String>;

const HEADING: &str = "\n==> ";

fn path(archive: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("generated/{archive}.xz"))
}

/// The texts of an archive.
///
/// # Panics
/// It is missing or damaged.
pub fn read(archive: &str) -> Files {
    let path = path(archive);
    let text = fs::read(&path).and_then(|bytes| io::read_to_string(XzReader::new(&bytes[..], false)));
    let text = text.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let files = text.split(HEADING).filter_map(|file| file.split_once('\n'));
    files.map(|(name, text)| (name.to_owned(), text.to_owned())).collect()
}

/// Replaces an archive.
pub fn write(archive: &str, files: &Files) -> io::Result<()> {
    let mut writer = XzWriter::new(Vec::new(), XzOptions::with_preset(6))?;
    for (name, text) in files {
        write!(writer, "{HEADING}{name}\n{text}")?;
    }
    fs::write(path(archive), writer.finish()?)
}
