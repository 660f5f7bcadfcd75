//! The text files of SUSE's supportconfig, such as `ha.txt`. Each section has a file or the output of a command:
//!
//! ```text
//! #==[ Log File ]=====================================#
//! # /var/log/messages - Last 500 Lines
//! ```

use std::collections::VecDeque;
use std::io::{self, Read};

use super::text::Lines;

pub(super) fn is_mark(line: &str) -> bool {
    line.starts_with("#==[ ") && line.ends_with("=#")
}

/// Reads up to the end of the current section.
pub(super) struct Sections<'a> {
    lines: Lines<'a>,
    /// Lines that have been read.
    pub number: u64,
    pending: VecDeque<u8>,
    is_at_end: bool,
}

impl<'a> Sections<'a> {
    pub fn new(input: impl Read + 'a) -> io::Result<Sections<'a>> {
        Ok(Sections { lines: Lines::new(input)?, number: 0, pending: VecDeque::new(), is_at_end: false })
    }

    /// Goes to the next section. Returns the name that an sos report has for it: `messages`, `cibadmin_-Q`.
    pub fn advance(&mut self) -> io::Result<Option<String>> {
        io::copy(self, &mut io::sink())?;
        (self.number, self.is_at_end) = (self.number + 1, false);
        Ok(self.lines.read()?.map(|title| {
            let title = title.trim_start_matches("# ").split(" - ").next().unwrap_or_default();
            title.rsplit('/').next().unwrap_or_default().replace(' ', "_")
        }))
    }
}

impl Read for Sections<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.pending.len() < buffer.len() && !self.is_at_end {
            self.number += 1;
            match self.lines.read()?.filter(|it| !is_mark(it)) {
                Some(line) => {
                    self.pending.extend(line.as_bytes());
                    self.pending.push_back(b'\n');
                }
                None => self.is_at_end = true,
            }
        }
        self.pending.read(buffer)
    }
}
