//! QEMU's monitor, for faults of a machine's devices.

use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use super::Vm;

const PROMPT: &str = "(qemu) ";

impl Vm {
    /// Returns the answer to a command such as `drive_del sbd` or `info status`.
    pub fn monitor(&self, command: &str) -> io::Result<String> {
        let stream = UnixStream::connect(self.folder.join("monitor"))?;
        stream.set_read_timeout(Some(Duration::from_secs(60)))?;
        let mut reader = BufReader::new(&stream);
        until_prompt(&mut reader)?;
        writeln!(&stream, "{command}")?;
        // the first line is the echo
        Ok(until_prompt(&mut reader)?.lines().skip(1).collect::<Vec<_>>().join("\n"))
    }
}

fn until_prompt(reader: &mut impl BufRead) -> io::Result<String> {
    let mut bytes = Vec::new();
    while reader.read_until(b' ', &mut bytes)? > 0 {
        if let Some(text) = bytes.strip_suffix(PROMPT.as_bytes()) {
            return Ok(String::from_utf8_lossy(text).into_owned());
        }
    }
    Err(io::Error::other("QEMU has closed its monitor"))
}
