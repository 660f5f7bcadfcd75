//! A login can take longer than its timeout on an overloaded host, or while a server waits for a name server. Each retry would then
//! fail too, so such a member gets more time. A host that does not answer at all keeps its short timeout.

use std::collections::BTreeMap;
use std::io;
use std::net::{TcpStream, ToSocketAddrs};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use crate::process::seconds;

const MAX_TIMEOUT: Duration = seconds(30);

/// The shortest timeout for each address.
fn minimums() -> MutexGuard<'static, BTreeMap<String, Duration>> {
    static ALL: Mutex<BTreeMap<String, Duration>> = Mutex::new(BTreeMap::new());
    ALL.lock().unwrap_or_else(PoisonError::into_inner)
}

fn is_listening(host: &str, port: u16) -> bool {
    let mut addresses = (host, port).to_socket_addrs().into_iter().flatten();
    addresses.any(|it| TcpStream::connect_timeout(&it, seconds(2)).is_ok())
}

/// Calls `login` with this timeout, or with three times as long as the last attempt took.
pub fn with_timeout<T>(
    host: &str,
    port: u16,
    timeout: Duration,
    login: impl FnOnce(Duration) -> io::Result<T>,
) -> io::Result<T> {
    let (minimum, began) = (minimums().remove(host).unwrap_or_default(), Instant::now());
    let outcome = login(timeout.max(minimum));
    let (host, next) = (host.to_owned(), (began.elapsed() * 3).min(MAX_TIMEOUT));
    match &outcome {
        Ok(_) => _ = minimums().insert(host, next),
        Err(error) if error.kind() == io::ErrorKind::TimedOut => {
            // in the background, so that a dead host costs no more time
            thread::spawn(move || is_listening(&host, port).then(|| minimums().insert(host, next)));
        }
        Err(_) => {}
    }
    outcome
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_server_that_listens_gets_more_time() {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let (port, short) = (listener.local_addr().unwrap().port(), Duration::from_millis(10));
        let login = |timeout| {
            thread::sleep(timeout);
            if timeout > short { Ok(()) } else { Err(io::ErrorKind::TimedOut.into()) }
        };
        assert!((0..5).all(|_| with_timeout("127.0.0.2", port, short, login).is_err()));
        assert!((0..5000).any(|_| with_timeout("127.0.0.1", port, short, login).is_ok()));
    }
}
