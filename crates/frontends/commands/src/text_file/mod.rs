//! Files as people have them: compressed or not, in the encoding that they begin with or declare. Every command reads
//! its files here; what parses them gets text.

pub(crate) mod compression;
mod encoding;
pub(crate) mod streams;

use std::io::{self, Read};
use std::path::Path;

use crate::{Problem, exit, replace_file};
use compression::Compression;

/// Longest text that a file may have, in bytes: that of the longest document.
const MAX_TEXT: u64 = 512 << 20;

/// The text of a file; `-` is standard input.
///
/// # Errors
/// It cannot be read, or its compression or encoding is not known or not kept to.
pub fn read(path: &Path) -> io::Result<String> {
    text_of(bytes_of(path)?)
}

/// As [`read`], for what other programs take as bytes: what is in no known encoding may stand in comments.
pub fn read_with_comments(path: &Path) -> io::Result<String> {
    encoding::decode_with_comments(unpacked(bytes_of(path)?)?)
}

/// The text of what came as bytes.
pub fn text_of(bytes: Vec<u8>) -> io::Result<String> {
    encoding::decode(unpacked(bytes)?)
}

/// Writes a document over a file as one step, compressed as the file is.
pub fn replace(path: &Path, text: &str) -> Result<(), Problem> {
    let bytes = packed_like(path, text).map_err(|error| {
        Problem::new(exit::CANNOT_CREATE, format!("cannot write {}: {error}", path.display()))
    })?;
    replace_file(path, &bytes)
}

/// A text, compressed as the file at `path` is.
pub fn packed_like(path: &Path, text: &str) -> io::Result<Vec<u8>> {
    let mut beginning = Vec::new();
    // a file that is not there yet is plain
    if let Ok(file) = std::fs::File::open(path) {
        if file.metadata()?.is_file() {
            file.take(compression::LONGEST_MARK).read_to_end(&mut beginning)?;
        }
    }
    match Compression::of(&beginning) {
        Some(compression) => compression.pack(text.as_bytes()),
        None => Ok(text.as_bytes().to_vec()),
    }
}

fn bytes_of(path: &Path) -> io::Result<Vec<u8>> {
    if path.as_os_str() != "-" {
        return std::fs::read(path);
    }
    let mut bytes = Vec::new();
    io::stdin().read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn unpacked(bytes: Vec<u8>) -> io::Result<Vec<u8>> {
    match Compression::of(&bytes) {
        Some(compression) => compression.unpack(&bytes, MAX_TEXT),
        None => Ok(bytes),
    }
}

fn unusable(reason: impl Into<String>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, reason.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    const TEXT: &str = "<cib note=\"München\"/>\n";

    /// Rule 4.39.1: inputs of plans are compressed, those of other clusters too.
    #[test]
    fn what_replaces_a_file_is_compressed_as_it_was() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("cib.xml");
        assert_eq!(packed_like(&path, TEXT).unwrap(), TEXT.as_bytes());
        for compression in [Compression::Bzip2, Compression::Gzip, Compression::Xz] {
            std::fs::write(&path, compression.pack(b"<cib/>").unwrap()).unwrap();
            assert_eq!(read(&path).unwrap(), "<cib/>");
            let packed = packed_like(&path, TEXT).unwrap();
            assert_eq!(Compression::of(&packed), Some(compression));
            std::fs::write(&path, packed).unwrap();
            assert_eq!(read(&path).unwrap(), TEXT);
        }
    }

    #[test]
    fn encodings_are_known_below_a_compression() {
        let utf_16: Vec<u8> =
            [0xFEFF].into_iter().chain(TEXT.encode_utf16()).flat_map(u16::to_le_bytes).collect();
        assert_eq!(text_of(Compression::Gzip.pack(&utf_16).unwrap()).unwrap(), TEXT);
    }
}
