//! Notices that Corosync delivers no messages to this host, whatever the reason.
//!
//! A thread sends a probe to a process group that only this host joins. Corosync orders the messages of all groups together, so a
//! probe returns only after all earlier messages of the cluster. Other daemons never see it, and a busy node does not delay it.

use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use cluster::ring::RingTimes;

use super::calls::{Waker, wait};
use super::ffi::{self, Code};
use super::group::Connection;

/// Between two probes.
const INTERVAL: Duration = Duration::from_secs(5);

/// Pause after Corosync has refused a call, as it does while it synchronizes a membership.
const RETRY: Duration = Duration::from_millis(200);

/// A probe that returns sooner is never late.
const SHORTEST_LIMIT: Duration = Duration::from_secs(15);

/// Most probes that are sent without a return.
const MAX_PENDING: usize = 64;

#[derive(Default)]
pub(super) struct Echo(Mutex<Probes>);

#[derive(Default)]
struct Probes {
    count: u64,
    /// The number of each one that has not returned, and when it was due.
    pending: VecDeque<(u64, Instant)>,
    limit: Duration,
}

impl Echo {
    fn probes(&self) -> MutexGuard<'_, Probes> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Nothing is delivered during an ordinary change of the membership either. `quorum_delay`: how many milliseconds that may
    /// wait for a quorum device.
    pub fn set_times(&self, times: RingTimes, quorum_delay: u64) {
        self.probes().limit = Duration::from_millis((3 * times.token).max(times.timeout() + quorum_delay));
    }

    /// The age of the oldest pending probe, if that is late.
    pub fn missing_for(&self, now: Instant) -> Option<Duration> {
        let probes = self.probes();
        Some(now - probes.pending.front()?.1).filter(|age| *age > probes.limit.max(SHORTEST_LIMIT))
    }

    fn begin(&self, now: Instant) -> Option<u64> {
        let mut probes = self.probes();
        let number = probes.count + 1;
        (probes.pending.len() < MAX_PENDING).then(|| {
            probes.count = number;
            probes.pending.push_back((number, now));
            number
        })
    }

    fn end(&self, number: u64) {
        self.probes().pending.retain(|it| it.0 > number);
    }

    /// Runs until the engine is closed. The other threads report the loss of Corosync.
    pub fn run(&self, cpg: &'static ffi::Cpg, waker: &Waker) {
        let Ok(connection) = retry(waker, || Connection::open(cpg)) else { return };
        let group = format!("systole-echo-{}", connection.local);
        let _ = retry(waker, || connection.join(&group)).and_then(|()| self.probe(&connection, waker));
        self.probes().pending.clear();
        connection.close(&group);
    }

    fn probe(&self, connection: &Connection, waker: &Waker) -> Result<(), Code> {
        while !waker.is_closed() {
            let began = Instant::now();
            if let Some(number) = self.begin(began) {
                retry(waker, || connection.send(&number.to_le_bytes()))?;
            }
            loop {
                wait(&[connection.descriptor], waker, INTERVAL.saturating_sub(began.elapsed()));
                let returned = connection.own_messages()?.into_iter().filter_map(|it| it.try_into().ok());
                returned.for_each(|bytes| self.end(u64::from_le_bytes(bytes)));
                if began.elapsed() >= INTERVAL || waker.is_closed() {
                    break;
                }
            }
        }
        Ok(())
    }
}

fn retry<T>(waker: &Waker, call: impl Fn() -> Result<T, Code>) -> Result<T, Code> {
    loop {
        match call() {
            Err(code) if code.is_passing() && !waker.is_closed() => wait(&[], waker, RETRY),
            result => return result,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_oldest_pending_probe_counts() {
        let (echo, start) = (Echo::default(), Instant::now());
        let at = |second| start + Duration::from_secs(second);
        let missing = |second| echo.missing_for(at(second)).map(|it| it.as_secs());
        assert_eq!(missing(999), None, "an idle ring");
        let [first, _, third] = [0, 5, 10].map(|second| echo.begin(at(second)).unwrap());
        assert_eq!([missing(15), missing(16)], [None, Some(16)]);
        echo.end(first);
        assert_eq!([missing(16), missing(30)], [None, Some(25)], "a ring that lags");
        echo.end(third);
        assert_eq!(missing(999), None, "a lost probe");
    }

    #[test]
    fn an_ordinary_change_of_the_membership_is_not_late() {
        for (token, quorum_delay, limit) in [(1000, 0, 15), (10_000, 0, 30), (5000, 30_000, 41)] {
            let (echo, start) = (Echo::default(), Instant::now());
            echo.set_times(
                RingTimes { token, consensus: token * 6 / 5, hold: 0, silence: None },
                quorum_delay,
            );
            echo.begin(start);
            let is_late = |second| echo.missing_for(start + Duration::from_secs(second)).is_some();
            assert_eq!([is_late(limit), is_late(limit + 1)], [false, true]);
        }
    }
}
