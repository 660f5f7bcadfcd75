//! Reads text line by line with little memory, whatever its encoding and line ends.

use std::borrow::Cow;
use std::io::{self, BufRead, BufReader, Cursor, Read};

use encoding_rs::{Decoder, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// Bytes of one line that are read.
const MAX_LINE: u64 = 1 << 20;

const BUFFER: usize = 64 << 10;

pub(super) struct Lines<'a> {
    input: Box<dyn BufRead + 'a>,
    end: u8,
    line: Vec<u8>,
}

impl<'a> Lines<'a> {
    pub fn new(mut input: impl Read + 'a) -> io::Result<Lines<'a>> {
        let mut head = Vec::new();
        input.by_ref().take(4096).read_to_end(&mut head)?;
        let end = if head.contains(&b'\r') && !head.contains(&b'\n') { b'\r' } else { b'\n' };
        let wide = match head[..] {
            [0xFF, 0xFE, ..] | [1..=0x7F, 0, 1..=0xFF, 0, ..] => Some(UTF_16LE),
            [0xFE, 0xFF, ..] | [0, 1..=0x7F, 0, 1..=0xFF, ..] => Some(UTF_16BE),
            _ => None,
        };
        let input = BufReader::with_capacity(BUFFER, Cursor::new(head).chain(input));
        let input: Box<dyn BufRead> = match wide {
            Some(it) => {
                Box::new(BufReader::with_capacity(BUFFER, Decoded { input, decoder: it.new_decoder() }))
            }
            None => Box::new(input),
        };
        Ok(Lines { input, end, line: Vec::new() })
    }

    /// Without its end. A line that is not UTF-8 is read as Latin-1.
    pub fn read(&mut self) -> io::Result<Option<Cow<'_, str>>> {
        self.line.clear();
        loop {
            let length = self.input.by_ref().take(MAX_LINE).read_until(self.end, &mut self.line)?;
            if length == 0 && self.line.is_empty() {
                return Ok(None);
            }
            let is_whole = length == 0 || self.line.last() == Some(&self.end);
            // a power cut leaves zeros, and the next boot writes on after them
            if self.line.contains(&0) {
                let is_text = |it: &u8| *it > b' ';
                let end = self.line.iter().rposition(is_text).unwrap_or(0);
                self.line.drain(..self.line[..end].iter().rposition(|it| *it == 0).map_or(0, |it| it + 1));
                if let Some(zero) = self.line.iter().position(|it| *it == 0) {
                    // one stays as a mark, in case text follows
                    self.line.truncate(zero + usize::from(!is_whole));
                }
            } else if !is_whole {
                self.input.skip_until(self.end)?;
                break;
            }
            if is_whole {
                break;
            }
        }
        let line = self.line.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&self.line).trim_ascii_end();
        Ok(Some(
            str::from_utf8(line).map_or_else(|_| WINDOWS_1252.decode_without_bom_handling(line).0, Cow::from),
        ))
    }
}

/// The text of some bytes, with plain line ends.
pub(super) fn decode(bytes: &[u8]) -> String {
    let (mut lines, mut text) = (Lines::new(bytes), String::new());
    while let Ok(Ok(Some(line))) = lines.as_mut().map(Lines::read) {
        text.extend([&*line, "\n"]);
    }
    text
}

/// Converts to UTF-8. It must be read through a buffer, so that a character always fits.
struct Decoded<R> {
    input: R,
    decoder: Decoder,
}

impl<R: BufRead> Read for Decoded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let (_, read, written, _) = self.decoder.decode_to_utf8(self.input.fill_buf()?, buffer, false);
            self.input.consume(read);
            if written > 0 || read == 0 {
                return Ok(written);
            }
        }
    }
}

/// Shows each piece that is read to a function, which may end the reading with an error.
pub(super) struct Watched<R, F: FnMut(&[u8]) -> io::Result<()>>(pub R, pub F);

impl<R: Read, F: FnMut(&[u8]) -> io::Result<()>> Read for Watched<R, F> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let length = self.0.read(buffer)?;
        self.1(&buffer[..length]).map(|()| length)
    }
}
