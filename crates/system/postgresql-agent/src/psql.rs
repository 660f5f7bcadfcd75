//! Connections to servers. Each is a `psql` process, so that libpq does the authentication and TLS.

use std::collections::BTreeSet;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{Child, ChildStdin, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use crate::process;

const SEPARATOR: &str = "\u{1f}";
const END: &str = "-- end of the result --";

/// The processes of the open sessions; `None` once this program is ending.
static OPEN: Mutex<Option<BTreeSet<u32>>> = Mutex::new(Some(BTreeSet::new()));

fn open_sessions() -> MutexGuard<'static, Option<BTreeSet<u32>>> {
    OPEN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Threads may still be waiting for a dead host. The cluster would take their processes for parts of the service.
pub fn end_all() {
    for pid in open_sessions().take().into_iter().flatten() {
        process::signal(pid.cast_signed(), libc::SIGKILL);
        // SAFETY: the status may be null
        unsafe { libc::waitpid(pid.cast_signed(), std::ptr::null_mut(), 0) };
    }
}

pub type Row = Vec<String>;

/// It is useless after its first error.
pub struct Session {
    child: Child,
    input: ChildStdin,
    lines: Receiver<String>,
    errors: Option<JoinHandle<String>>,
    /// For each statement.
    pub timeout: Duration,
}

/// For SQL and for configuration files, where a backslash is an escape too.
pub fn quoted(text: &str) -> String {
    format!("'{}'", text.replace('\\', "\\\\").replace('\'', "''"))
}

/// A connection string.
pub fn conninfo(pairs: &[(&str, &str)]) -> String {
    let pair = |(name, value): &(&str, &str)| match value.contains([' ', '\'', '\\']) {
        true => format!("{name}='{}'", value.replace('\\', "\\\\").replace('\'', "\\'")),
        false => format!("{name}={value}"),
    };
    Vec::from_iter(pairs.iter().map(pair)).join(" ")
}

impl Session {
    pub fn open(bindir: &Path, conninfo: &str, timeout: Duration) -> io::Result<Session> {
        let mut command = process::as_owner(bindir.join("psql"));
        command.args(["-XAtqw", "-v", "ON_ERROR_STOP=1", "-F", SEPARATOR, "-d", conninfo]);
        let mut open = open_sessions();
        let sessions = open.as_mut().ok_or_else(|| io::Error::other("the agent is ending"))?;
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
        let mut child = child
            .map_err(|error| io::Error::new(io::ErrorKind::NotFound, format!("cannot run psql: {error}")))?;
        sessions.insert(child.id());
        drop(open);
        let pipes = child.stdin.take().zip(child.stdout.take()).zip(child.stderr.take());
        let ((input, output), mut errors) = pipes.expect("all three are piped");
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            let mut lines = BufReader::new(output).split(b'\n').map_while(Result::ok);
            lines.try_for_each(|line| sender.send(String::from_utf8_lossy(&line).into_owned()))
        });
        let errors = thread::spawn(move || {
            let mut bytes = Vec::new();
            let _ = errors.read_to_end(&mut bytes);
            String::from_utf8_lossy(&bytes).into_owned()
        });
        let mut session = Session { child, input, lines, errors: Some(errors), timeout };
        session.send("").map(|_| session)
    }

    /// Sends lines of a script.
    pub fn send(&mut self, script: &str) -> io::Result<Vec<Row>> {
        // a closed pipe shows below, with psql's reason
        let _ = self.input.write_all(format!("{script}\n\\echo {END}\n").as_bytes());
        let (deadline, mut rows) = (Instant::now() + self.timeout, Vec::new());
        loop {
            match self.lines.recv_timeout(deadline.saturating_duration_since(Instant::now())) {
                Ok(line) if line == END => return Ok(rows),
                Ok(line) => rows.push(line.split(SEPARATOR).map(str::to_owned).collect()),
                Err(RecvTimeoutError::Timeout) => {
                    let _ = self.child.kill();
                    return Err(io::Error::new(
                        io::ErrorKind::TimedOut,
                        format!("no answer in {:.0?}", self.timeout),
                    ));
                }
                Err(RecvTimeoutError::Disconnected) => {
                    let said = self.errors.take().and_then(|it| it.join().ok()).unwrap_or_default();
                    let line =
                        said.lines().find(|it| !it.starts_with("WARNING") && !it.starts_with("NOTICE"));
                    return Err(io::Error::other(
                        line.unwrap_or("the connection is closed")
                            .trim_start_matches("psql: error: ")
                            .to_owned(),
                    ));
                }
            }
        }
    }

    pub fn rows(&mut self, statement: &str) -> io::Result<Vec<Row>> {
        self.send(&format!("{statement};"))
    }

    pub fn run(&mut self, statement: &str) -> io::Result<()> {
        self.rows(statement).map(drop)
    }

    /// The first row, which must have these columns. NULL is empty.
    pub fn row<const N: usize>(&mut self, statement: &str) -> io::Result<[String; N]> {
        let row = self.rows(statement)?.into_iter().next().and_then(|it| it.try_into().ok());
        row.ok_or_else(|| io::Error::other(format!("unexpected answer to: {statement}")))
    }

    pub fn column(&mut self, statement: &str) -> io::Result<Vec<String>> {
        Ok(self.rows(statement)?.into_iter().filter_map(|it| it.into_iter().next()).collect())
    }

    pub fn setting(&mut self, name: &str) -> io::Result<String> {
        self.row(&format!("SELECT current_setting('{name}', true)")).map(|[value]| value)
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        if !open_sessions().as_mut().is_some_and(|open| open.remove(&self.child.id())) {
            return;
        }
        // the server logs a connection that ends without a goodbye
        let _ = self.input.write_all(b"\\q\n");
        let _ = self.lines.recv_timeout(Duration::from_millis(200));
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn odd_paths_stay_one_value() {
        let text = conninfo(&[("port", "5432"), ("passfile", r"/srv/o'b \x/pgpass")]);
        assert_eq!(text, r"port=5432 passfile='/srv/o\'b \\x/pgpass'");
        assert_eq!(quoted(r"o'b\"), r"'o''b\\'");
    }
}
