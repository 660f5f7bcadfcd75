//! The journal as an iterator over server-sent events.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use http_body_util::BodyExt;
use hyper::body::Incoming;

use crate::connection::Driver;
use crate::{Error, Result};

/// Longest single event that is accepted, in bytes.
const MAX_EVENT: usize = 1 << 20;

/// Entries of a node's journal as they come. Ends when the node closes the stream.
pub struct Events {
    driver: Driver,
    body: Incoming,
    path: PathBuf,
    buffer: Vec<u8>,
    ended: bool,
}

impl Events {
    pub(crate) fn new(driver: Driver, body: Incoming, path: PathBuf) -> Self {
        Events { driver, body, path, buffer: Vec::new(), ended: false }
    }

    /// The next entry; `Ok(None)` if none came within `limit`, or at the end of the stream (see
    /// [`Events::ended`]).
    pub fn next_within(&mut self, limit: Duration) -> Result<Option<api::Event>> {
        self.next_before(Instant::now().checked_add(limit))
    }

    /// Whether the node has closed the stream.
    pub fn ended(&self) -> bool {
        self.ended
    }

    fn next_before(&mut self, deadline: Option<Instant>) -> Result<Option<api::Event>> {
        loop {
            if let Some(event) = self.take()? {
                return Ok(Some(event));
            }
            let Some(frame) = self.driver.wait(deadline, self.body.frame()) else { return Ok(None) };
            self.ended = frame.is_none();
            let Some(frame) = frame else { return Ok(None) };
            self.feed(frame)?;
        }
    }

    fn feed(
        &mut self,
        frame: std::result::Result<hyper::body::Frame<hyper::body::Bytes>, hyper::Error>,
    ) -> Result<()> {
        let frame = frame
            .map_err(|_| self.broken("connection lost: the node's daemon may have exited".to_owned()))?;
        if let Some(data) = frame.data_ref() {
            self.buffer.extend_from_slice(data);
        }
        if self.buffer.len() > MAX_EVENT {
            return Err(self.broken("an event is longer than 1 MiB".to_owned()));
        }
        Ok(())
    }

    /// Takes one complete event out of the buffer; comments and keep-alives give nothing.
    fn take(&mut self) -> Result<Option<api::Event>> {
        while let Some(end) = self.buffer.windows(2).position(|pair| pair == b"\n\n") {
            let block: Vec<u8> = self.buffer.drain(..end + 2).collect();
            let text = String::from_utf8_lossy(&block);
            let data: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("data:")).collect();
            if data.is_empty() {
                continue;
            }
            return serde_json::from_str(&data.join("\n"))
                .map(Some)
                .map_err(|error| self.broken(format!("cannot parse an event: {error}")));
        }
        Ok(None)
    }

    fn broken(&self, message: String) -> Error {
        Error::Broken { path: self.path.clone(), message }
    }
}

impl Iterator for Events {
    type Item = Result<api::Event>;

    fn next(&mut self) -> Option<Self::Item> {
        self.next_before(None).transpose()
    }
}

/// The stored events together with those of the running daemon, oldest first, each once.
pub(crate) fn merge_events(mut stored: Vec<api::Event>, recent: Vec<api::Event>) -> Vec<api::Event> {
    let known: std::collections::BTreeSet<_> =
        recent.iter().map(|it| (it.time_ms, it.sequence, &it.node)).collect();
    stored.retain(|it| !known.contains(&(it.time_ms, it.sequence, &it.node)));
    // the daemon's own order holds even if the clock was set back
    let (mut stored, mut all) = (stored.into_iter().peekable(), Vec::new());
    for event in recent {
        all.extend(std::iter::from_fn(|| stored.next_if(|it| it.time_ms <= event.time_ms)));
        all.push(event);
    }
    all.extend(stored);
    all
}
