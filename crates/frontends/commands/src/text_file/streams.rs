//! Reads all streams of a compressed file. Zeros may follow each: tapes, `dd` and `bsdtar` pad their output to whole blocks.

use std::io::{self, BufRead, ErrorKind, Read};

/// Limit of the zeros after one stream, in bytes.
const MAX_PADDING: usize = 256 << 20;

/// Skips zeros, and returns whether other data follows.
pub(crate) fn skip_padding(input: &mut impl BufRead) -> io::Result<bool> {
    let mut skipped = 0;
    while skipped <= MAX_PADDING {
        let piece = match input.fill_buf() {
            Err(error) if error.kind() == ErrorKind::Interrupted => continue,
            other => other?,
        };
        let zeros = piece.iter().take_while(|it| **it == 0).count();
        if zeros == 0 {
            return Ok(!piece.is_empty());
        }
        input.consume(zeros);
        skipped += zeros;
    }
    Err(io::Error::new(
        ErrorKind::InvalidData,
        format!("its padding is longer than {} MiB", MAX_PADDING >> 20),
    ))
}

pub(super) struct Streams<R, D> {
    state: State<D>,
    open: fn(R) -> D,
    close: fn(D) -> R,
}

enum State<D> {
    Reading(D),
    Ended,
    /// The error is repeated. A decoder reports its end after a wrong checksum, and the next stream would hide the damage.
    Failed(ErrorKind, String),
}

impl<R: BufRead, D: Read> Streams<R, D> {
    /// `open` makes a decoder that consumes exactly one stream, and `close` returns the rest of its input.
    pub fn new(input: R, open: fn(R) -> D, close: fn(D) -> R) -> Self {
        Streams { state: State::Reading(open(input)), open, close }
    }

    fn advance(&mut self) -> io::Result<()> {
        if let State::Reading(decoder) = std::mem::replace(&mut self.state, State::Ended) {
            let mut input = (self.close)(decoder);
            if skip_padding(&mut input)? {
                self.state = State::Reading((self.open)(input));
            }
        }
        Ok(())
    }
}

impl<R: BufRead, D: Read> Read for Streams<R, D> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let read = match &mut self.state {
                State::Reading(decoder) if !buffer.is_empty() => decoder.read(buffer),
                State::Reading(_) | State::Ended => return Ok(0),
                State::Failed(kind, text) => return Err(io::Error::new(*kind, text.clone())),
            };
            let step = match read {
                Ok(0) => self.advance(),
                Err(error) if error.kind() != ErrorKind::Interrupted => Err(error),
                other => return other,
            };
            if let Err(error) = step {
                self.state = State::Failed(error.kind(), error.to_string());
            }
        }
    }
}
