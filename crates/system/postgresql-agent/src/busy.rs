//! Tells a server that has no room for another connection from one that has failed.
//!
//! Connections that have not logged in count too, so a burst of them can keep the agent out. A server that hangs fills up in the same
//! way. A full server therefore passes its monitor only while it answers in the session that the job has kept.

use std::io::{self, Read, Write};
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use crate::instance::Instance;
use crate::notes::Volatile;
use crate::process::seconds;
use crate::query::{Access, ROLE, Status};
use crate::server;

/// The job's last answer may be this old.
const RECENT: Duration = seconds(3);

/// PostgreSQL drops a connection that has not logged in after a minute. A server that is full for much longer has logins that hang.
const LIMIT: Duration = seconds(300);

/// A server that has room again gets so many more logins, since a burst may come and go between two attempts.
const RETRIES: u32 = 3;

#[derive(Debug, PartialEq, Eq)]
enum Greeting {
    Full,
    /// It asks for a password.
    HasRoom,
    Other,
}

/// The status of the local server, or `None` if it is busy and alive. An error of the kind `TimedOut` means that it hangs.
pub fn status(instance: &Instance, timeout: Duration) -> io::Result<Option<Status>> {
    let (began, mut retries) = (Instant::now(), 0);
    loop {
        let left = timeout.saturating_sub(began.elapsed()).max(seconds(1));
        let error = match instance.connect(&instance.name, Access::Plain, left).and_then(|mut it| it.status())
        {
            Ok(status) => return instance.volatile.clear(Volatile::Busy).map(|()| Some(status)),
            Err(error)
                if error.kind() == io::ErrorKind::TimedOut || crate::monitor::is_locked_out(&error) =>
            {
                return instance.volatile.clear(Volatile::Busy).and(Err(error));
            }
            Err(error) => error,
        };
        match if says_full(&error.to_string()) { Greeting::Full } else { greeting(instance) } {
            Greeting::Full if is_alive(instance)? => return Ok(None),
            Greeting::Full if began.elapsed() < timeout => thread::sleep(Duration::from_millis(500)),
            Greeting::Full => {
                return Err(io::Error::new(io::ErrorKind::TimedOut, format!("it stays full: {error}")));
            }
            Greeting::HasRoom if retries < RETRIES => retries += 1,
            _ => return Err(error),
        }
    }
}

fn is_alive(instance: &Instance) -> io::Result<bool> {
    if !instance.volatile.has(Volatile::Busy) {
        instance.log("the server has no room for another connection");
        instance.volatile.set(Volatile::Busy, "")?;
    }
    let is_within = |note, time| instance.volatile.age(note).is_some_and(|it| it < time);
    Ok(is_within(Volatile::Answered, RECENT) && is_within(Volatile::Busy, LIMIT))
}

/// The server's own message may be in another language. The second one is libpq's, for a full queue of the socket.
fn says_full(error: &str) -> bool {
    ["too many clients already", "Resource temporarily unavailable"].iter().any(|it| error.contains(it))
}

/// psql does not show the error code of a refused connection, so this begins a login of its own.
fn greeting(instance: &Instance) -> Greeting {
    let Ok(directory) = server::socket(instance) else { return Greeting::Other };
    let path = Path::new(&directory).join(format!(".s.PGSQL.{}", instance.layout().port));
    let (sender, answer) = mpsc::channel();
    // connecting has no timeout
    thread::spawn(move || sender.send(first_answer(&path)));
    answer.recv_timeout(seconds(2)).ok().and_then(Result::ok).map_or(Greeting::Other, |it| classify(&it))
}

fn first_answer(socket: &Path) -> io::Result<Vec<u8>> {
    // version 3.0 of the protocol
    let body = format!("\0\x03\0\0user\0{ROLE}\0database\0postgres\0replication\0database\0\0");
    let length = u32::try_from(body.len() + 4).map_err(io::Error::other)?;
    let (mut stream, mut answer) = (UnixStream::connect(socket)?, vec![0; 1024]);
    // the server may have answered and closed already
    let _ = stream.write_all(&[&length.to_be_bytes(), body.as_bytes()].concat());
    let count = stream.read(&mut answer)?;
    answer.truncate(count);
    Ok(answer)
}

fn classify(answer: &[u8]) -> Greeting {
    let mut fields = answer.get(5..).unwrap_or_default().split(|it| *it == 0);
    match answer.first() {
        Some(b'R') => Greeting::HasRoom,
        // too_many_connections
        Some(b'E') if fields.any(|it| it == b"C53300") => Greeting::Full,
        _ => Greeting::Other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_code_for_too_many_connections_means_full() {
        let error =
            |code: &str| format!("E\0\0\0\x40SFATAL\0VFATAL\0C{code}\0Mzu viele C53300\0\0").into_bytes();
        assert_eq!(classify(&error("53300")), Greeting::Full);
        assert_eq!(classify(b"R\0\0\0\x17\0\0\0\x0aSCRAM-SHA-256\0\0"), Greeting::HasRoom);
        // shutting down, an I/O error, a full disk
        for other in [error("57P03"), error("58030"), error("53100"), b"E".to_vec(), Vec::new()] {
            assert_eq!(classify(&other), Greeting::Other);
        }
    }
}
