//! How messages are cut out of the stream of bytes (rule 4.92): a header of 40 bytes, then XML that ends with a NUL.
//!
//! There is no way back into step after a header that makes no sense, so that is the end of the connection.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Length of a header.
const HEADER: usize = 40;

const MAGIC: u32 = 0xBADA_DBBD;

const VERSION: u32 = 1;

/// Largest message that is taken; a whole CIB passes here (rule 4.92.3).
const MOST_BYTES: u32 = 256 << 20;

/// A message as it is to be sent: two records, of which neither may be merged with another (rule 4.92.4).
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Records {
    pub header: Vec<u8>,
    pub payload: Vec<u8>,
}

impl Records {
    /// The message with this text. `serial`: a number that counts up; nobody reads it.
    #[must_use]
    pub fn new(serial: u64, xml: &str) -> Records {
        let payload = [xml.as_bytes(), b"\0"].concat();
        let length = u32::try_from(payload.len()).unwrap_or(u32::MAX);
        let mut header = Vec::with_capacity(HEADER);
        header.extend(MAGIC.to_le_bytes());
        header.extend(VERSION.to_le_bytes());
        header.extend(serial.to_le_bytes());
        header.extend(0_u64.to_le_bytes());
        header.extend((HEADER as u32).saturating_add(length).to_le_bytes());
        header.extend((HEADER as u32).to_le_bytes());
        header.extend(0_u32.to_le_bytes());
        header.extend(length.to_le_bytes());
        Records { header, payload }
    }

    /// How many bytes it has.
    #[must_use]
    pub fn len(&self) -> usize {
        self.header.len() + self.payload.len()
    }

    /// Never: a message has a header.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.header.is_empty()
    }
}

/// Why a stream cannot be followed any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FrameError {
    /// What stands where a header must begin.
    Magic([u8; 4]),
    /// Its sizes contradict each other.
    Sizes,
    /// Bytes that it announces.
    TooLong(u32),
    /// Nobody sends it, and newer releases refuse it (rule 4.92.5).
    Compressed,
}

impl fmt::Display for FrameError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FrameError::Magic(found) => write!(f, "a message begins with {found:02x?}"),
            FrameError::Sizes => write!(f, "the sizes in a message's header contradict each other"),
            FrameError::TooLong(length) => write!(f, "a message of {length} bytes is too long"),
            FrameError::Compressed => write!(f, "a message is compressed"),
        }
    }
}

impl std::error::Error for FrameError {}

/// Puts messages together from bytes as they come.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Reader {
    bytes: Vec<u8>,
    /// What of them has been read.
    read: usize,
}

impl Reader {
    /// Takes what came.
    pub fn take(&mut self, bytes: &[u8]) {
        if self.read > 0 {
            self.bytes.drain(..self.read);
            self.read = 0;
        }
        self.bytes.extend_from_slice(bytes);
    }

    /// The text of the next message, if it is complete. Bytes that are no UTF-8 are replaced: who reads the XML finds out.
    pub fn next_message(&mut self) -> Result<Option<String>, FrameError> {
        let waiting = &self.bytes[self.read..];
        let Some((header, rest)) = waiting.split_first_chunk::<HEADER>() else { return Ok(None) };
        let length = payload_length(header)? as usize;
        let Some(payload) = rest.get(..length) else { return Ok(None) };
        let text = payload.split(|byte| *byte == 0).next().unwrap_or_default();
        let text = String::from_utf8_lossy(text).into_owned();
        self.read += HEADER + length;
        Ok(Some(text))
    }
}

/// The sender's byte order shows in the first field (rule 4.92.2).
fn payload_length(header: &[u8; HEADER]) -> Result<u32, FrameError> {
    let field = |at: usize| [header[at], header[at + 1], header[at + 2], header[at + 3]];
    let number: fn([u8; 4]) -> u32 = match field(0) {
        magic if u32::from_le_bytes(magic) == MAGIC => u32::from_le_bytes,
        magic if u32::from_be_bytes(magic) == MAGIC => u32::from_be_bytes,
        other => return Err(FrameError::Magic(other)),
    };
    let [total, offset, compressed, plain] = [24, 28, 32, 36].map(|at| number(field(at)));
    if compressed != 0 {
        return Err(FrameError::Compressed);
    }
    if plain > MOST_BYTES {
        return Err(FrameError::TooLong(plain));
    }
    let fits = offset == HEADER as u32 && total == offset + plain;
    fits.then_some(plain).ok_or(FrameError::Sizes)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The header of rule 4.92.1.
    #[test]
    fn a_header_is_that_of_the_rules() {
        let records = Records::new(1, &"x".repeat(227));
        let expected = [
            0xbd, 0xdb, 0xda, 0xba, 1, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x0c, 1, 0,
            0, 0x28, 0, 0, 0, 0, 0, 0, 0, 0xe4, 0, 0, 0,
        ];
        assert_eq!((records.header, records.payload.len()), (expected.to_vec(), 228));
    }

    #[test]
    fn a_header_in_the_other_byte_order_is_read() {
        let mut bytes = Vec::new();
        for field in [MAGIC, 1, 0, 7, 0, 0, 45, 40, 0, 5] {
            bytes.extend(field.to_be_bytes());
        }
        let mut reader = Reader::default();
        reader.take(&[&bytes[..], b"<a/>\0"].concat());
        assert_eq!(reader.next_message(), Ok(Some("<a/>".to_owned())));
        assert_eq!(reader.next_message(), Ok(None));
    }

    #[test]
    fn what_makes_no_sense_ends_the_stream() {
        let with = |at: usize, value: u32| {
            let mut header = Records::new(1, "<a/>").header;
            header[at..at + 4].copy_from_slice(&value.to_le_bytes());
            let mut reader = Reader::default();
            reader.take(&header);
            reader.next_message()
        };
        assert_eq!(with(0, 7), Err(FrameError::Magic([7, 0, 0, 0])));
        assert_eq!(with(24, 44), Err(FrameError::Sizes));
        assert_eq!(with(32, 1), Err(FrameError::Compressed));
        assert_eq!(with(36, u32::MAX), Err(FrameError::TooLong(u32::MAX)));
    }

    proptest! {
        #[test]
        fn messages_are_found_however_the_stream_is_cut(
            texts in proptest::collection::vec("[^\0]{0,300}", 0..6),
            cuts in proptest::collection::vec(1_usize..400, 1..40),
        ) {
            let stream: Vec<u8> = (1..)
                .zip(&texts)
                .flat_map(|(serial, text)| {
                    let Records { header, payload } = Records::new(serial, text);
                    [header, payload].concat()
                })
                .collect();
            let (mut reader, mut found, mut rest) = (Reader::default(), Vec::new(), &stream[..]);
            for cut in cuts.iter().cycle() {
                let (part, later) = rest.split_at((*cut).min(rest.len()));
                reader.take(part);
                while let Some(text) = reader.next_message()? {
                    found.push(text);
                }
                rest = later;
                if rest.is_empty() {
                    break;
                }
            }
            prop_assert_eq!(found, texts);
        }
    }
}
