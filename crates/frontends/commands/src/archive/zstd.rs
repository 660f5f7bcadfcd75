//! Reads all frames of a zstd file; the library reads one. `pzstd` writes many, with frames between them that are to be skipped.

use std::io::{self, BufRead, Read};

use ruzstd::decoding::errors::{FrameDecoderError, ReadFrameHeaderError};
use ruzstd::decoding::{BlockDecodingStrategy, FrameDecoder};

use crate::text_file::streams::skip_padding;

pub(super) struct Frames<R> {
    input: R,
    decoder: FrameDecoder,
}

impl<R> Frames<R> {
    pub fn new(input: R) -> Frames<R> {
        Frames { input, decoder: FrameDecoder::new() }
    }
}

impl<R: BufRead> Read for Frames<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.decoder.can_collect() == 0 {
            let step = if !self.decoder.is_finished() {
                self.decoder.decode_blocks(&mut self.input, BlockDecodingStrategy::UptoBlocks(1)).map(drop)
            } else if !skip_padding(&mut self.input)? {
                return Ok(0);
            } else {
                self.decoder.init(&mut self.input)
            };
            match step {
                Err(FrameDecoderError::ReadFrameHeaderError(ReadFrameHeaderError::SkipFrame {
                    length,
                    ..
                })) => {
                    io::copy(&mut self.input.by_ref().take(length.into()), &mut io::sink())?;
                }
                other => other.map_err(io::Error::other)?,
            }
        }
        self.decoder.read(buffer)
    }
}
