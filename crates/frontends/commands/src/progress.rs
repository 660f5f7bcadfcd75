//! Progress of a long command, on standard error: one changing line on a terminal, else a line every few seconds.

use std::io::IsTerminal as _;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

/// Seconds between two lines of progress in a log.
const LOG_INTERVAL: u64 = 5;

pub struct Progress {
    is_terminal: bool,
    begun: Instant,
    intervals_logged: AtomicU64,
}

impl Default for Progress {
    fn default() -> Progress {
        Progress {
            is_terminal: std::io::stderr().is_terminal(),
            begun: Instant::now(),
            intervals_logged: 0.into(),
        }
    }
}

impl Progress {
    pub fn show(&self, text: &str) {
        let intervals = self.begun.elapsed().as_secs() / LOG_INTERVAL;
        if self.is_terminal {
            eprint!("\r{text}\x1b[K");
        } else if self.intervals_logged.fetch_max(intervals, Ordering::Relaxed) < intervals {
            eprintln!("{text}");
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.is_terminal {
            eprint!("\r\x1b[K");
        }
    }
}
