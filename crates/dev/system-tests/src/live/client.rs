//! An HTTP client that polls, as a user of the service would.

use std::fs;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// One answer, or none.
#[derive(Debug, Clone, PartialEq)]
pub struct Sample {
    /// Seconds since 1970.
    pub time: f64,
    pub is_answered: bool,
}

/// What a polling client wrote so far.
pub struct Log {
    path: PathBuf,
}

impl Log {
    pub fn new(path: &Path) -> Log {
        Log { path: path.to_path_buf() }
    }

    pub fn samples(&self) -> Vec<Sample> {
        fs::read_to_string(&self.path)
            .unwrap_or_default()
            .lines()
            .filter_map(|line| {
                let (time, result) = line.split_once('\t')?;
                Some(Sample { time: time.parse().ok()?, is_answered: result == "ok" })
            })
            .collect()
    }
}

pub fn now() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0.0, |elapsed| elapsed.as_secs_f64())
}

/// Polls `address` every 20 ms and writes a line a poll, until it is killed or `limit` has passed.
pub fn poll(address: SocketAddr, path: &Path, limit: Duration) -> io::Result<()> {
    let mut out = fs::File::create(path)?;
    let end = Instant::now() + limit;
    while Instant::now() < end {
        let begun = Instant::now();
        let result = if get(address).is_some() { "ok" } else { "-" };
        out.write_all(format!("{:.4}\t{result}\n", now()).as_bytes())?;
        std::thread::sleep(Duration::from_millis(20).saturating_sub(begun.elapsed()));
    }
    Ok(())
}

fn get(address: SocketAddr) -> Option<String> {
    let mut stream = TcpStream::connect_timeout(&address, Duration::from_millis(100)).ok()?;
    stream.set_read_timeout(Some(Duration::from_millis(500))).ok()?;
    stream.write_all(b"GET / HTTP/1.0\r\nConnection: close\r\n\r\n").ok()?;
    let mut answer = String::new();
    stream.read_to_string(&mut answer).ok()?;
    let (head, body) = answer.split_once("\r\n\r\n")?;
    head.lines().next()?.contains(" 200 ").then(|| body.to_owned())
}
