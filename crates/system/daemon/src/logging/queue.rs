//! The lines that wait for one destination. Logging never blocks: lines are dropped while the queue is full.

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use super::line::{Line, Priority};

/// No further line is taken while so many bytes wait.
const MOST_BYTES: usize = 2 << 20;

/// How long [`Queue::flush`] waits.
const FLUSH: Duration = Duration::from_secs(1);

pub(super) struct Queue {
    state: Mutex<State>,
    filled: Condvar,
    emptied: Condvar,
}

struct State {
    /// Each with the number of lines that were dropped just before it.
    lines: VecDeque<(u64, Arc<Line>)>,
    bytes: usize,
    /// Lines dropped since the last one that was taken.
    dropped: u64,
    writing_since: Option<Instant>,
}

impl Queue {
    pub const fn new() -> Queue {
        let state = State { lines: VecDeque::new(), bytes: 0, dropped: 0, writing_since: None };
        Queue { state: Mutex::new(state), filled: Condvar::new(), emptied: Condvar::new() }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn push(&self, line: Arc<Line>) {
        let mut state = self.lock();
        if state.bytes >= MOST_BYTES {
            state.dropped += 1;
            return;
        }
        let dropped = std::mem::take(&mut state.dropped);
        state.bytes += line.size();
        state.lines.push_back((dropped, line));
        drop(state);
        self.filled.notify_one();
    }

    /// The work of the destination's thread. A line that `write` refuses counts as dropped.
    pub fn serve(&self, mut write: impl FnMut(&Line) -> io::Result<()>) -> ! {
        let mut lost = 0;
        loop {
            let (dropped, line) = self.next();
            lost += dropped;
            if lost > 0 && write(&notice(lost)).is_ok() {
                lost = 0;
            }
            if line.is_some_and(|line| lost > 0 || write(&line).is_err()) {
                lost += 1;
            }
        }
    }

    /// There is no line if only the number of dropped ones is left to report.
    fn next(&self) -> (u64, Option<Arc<Line>>) {
        let mut state = self.lock();
        state.writing_since = None;
        while state.lines.is_empty() && state.dropped == 0 {
            self.emptied.notify_all();
            state = self.filled.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
        state.writing_since = Some(Instant::now());
        let Some((dropped, line)) = state.lines.pop_front() else {
            return (std::mem::take(&mut state.dropped), None);
        };
        state.bytes -= line.size();
        (dropped, Some(line))
    }

    /// Waits until all lines are written: at most until [`FLUSH`] after `start`, and not at all for a destination that has
    /// been hanging for that long.
    pub fn flush(&self, start: Instant) {
        let state = self.lock();
        let deadline = state.writing_since.map_or(start, |since| since.min(start)) + FLUSH;
        let is_busy = |it: &mut State| !it.lines.is_empty() || it.dropped > 0 || it.writing_since.is_some();
        drop(self.emptied.wait_timeout_while(
            state,
            deadline.saturating_duration_since(Instant::now()),
            is_busy,
        ));
    }
}

fn notice(lost: u64) -> Line {
    Line::new(
        Priority::Warning,
        format!("{lost} log lines were dropped: this log was blocked or not writable"),
    )
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead, BufReader, Write};
    use std::sync::mpsc;

    use super::*;

    #[test]
    fn a_destination_that_hangs_costs_lines_and_their_number_is_logged() {
        static QUEUE: Queue = Queue::new();
        let (reader, mut writer) = io::pipe().unwrap();
        std::thread::spawn(move || QUEUE.serve(|line| writer.write_all(line.for_file().as_bytes())));
        let (line, total) = (Arc::new(Line::new(Priority::Info, "x".repeat(1024))), 3 * MOST_BYTES / 1024);
        (0..total).for_each(|_| QUEUE.push(line.clone()));
        QUEUE.flush(Instant::now());
        assert!(QUEUE.lock().bytes < MOST_BYTES + line.size());
        let (mut lines, mut written, mut dropped) = (BufReader::new(reader).lines(), 0, 0);
        while written + dropped < total {
            match lines.next().unwrap().unwrap().split_once("warning: ") {
                Some((_, text)) => dropped += text.split(' ').next().unwrap().parse::<usize>().unwrap(),
                None => written += 1,
            }
        }
        assert!(dropped > 0 && written + dropped == total, "{written} and {dropped}");
    }

    #[test]
    fn refused_lines_are_counted_too() {
        static QUEUE: Queue = Queue::new();
        let ((sender, written), mut attempts) = (mpsc::channel(), 0);
        let write = move |line: &Line| {
            attempts += 1;
            if attempts <= 2 {
                return Err(io::ErrorKind::StorageFull.into());
            }
            sender.send(line.text.clone()).map_err(io::Error::other)
        };
        std::thread::spawn(move || QUEUE.serve(write));
        ["a", "b", "c"].into_iter().for_each(|text| QUEUE.push(Line::new(Priority::Info, text).into()));
        assert!(written.recv().unwrap().starts_with("2 log lines were dropped"));
        assert_eq!(written.recv().unwrap(), "c");
    }
}
