//! The acknowledged writes of all clients, and the checks on them.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

/// A shorter time between two acknowledgements is the client's own pace.
const SHORTEST_GAP: Duration = Duration::from_millis(300);

/// The server wrote the record at some time between `sent` and `acknowledged`.
#[derive(Clone)]
pub struct Write {
    pub number: u64,
    pub client: String,
    pub server: String,
    pub sent: Instant,
    pub acknowledged: Instant,
}

#[derive(Clone, Default)]
pub struct Ledger {
    last_number: u64,
    /// In the order of their acknowledgement.
    writes: Vec<Write>,
    /// Index of the first write since the previous check.
    period: usize,
}

impl Ledger {
    pub fn next_number(&mut self) -> u64 {
        self.last_number += 1;
        self.last_number
    }

    pub fn add(&mut self, write: Write) {
        self.writes.push(write);
    }

    /// Returns the ledger as it is now, and begins a new period.
    pub fn close_period(&mut self) -> Ledger {
        let closed = self.clone();
        self.period = self.writes.len();
        closed
    }

    pub fn has_written_since(&self, client: &str, time: Instant) -> bool {
        self.writes.iter().rfind(|write| write.client == client).is_some_and(|write| write.sent >= time)
    }

    /// The sum of the gaps between acknowledgements to this client that ended in this period.
    pub fn downtime(&self, client: &str) -> Duration {
        let (before, period) = self.writes.split_at(self.period);
        let is_own = |write: &&Write| write.client == client;
        let own: Vec<_> =
            before.iter().rfind(is_own).into_iter().chain(period.iter().filter(is_own)).collect();
        let pauses = own.windows(2).map(|pair| pair[1].acknowledged - pair[0].acknowledged);
        pauses.filter(|pause| *pause >= SHORTEST_GAP).sum()
    }

    pub fn acknowledged(&self) -> Vec<Instant> {
        self.writes.iter().map(|write| write.acknowledged).collect()
    }

    /// The writes of any period that are missing.
    pub fn lost(&self, stored: &BTreeSet<u64>) -> Vec<&Write> {
        self.writes.iter().filter(|write| !stored.contains(&write.number)).collect()
    }

    /// Fails if there are any, or if there was no write.
    pub fn check_stored(&self, stored: &BTreeSet<u64>) -> Result<(), String> {
        let lost = self.lost(stored);
        match lost.first() {
            None if self.writes.is_empty() => Err("no write was acknowledged".to_owned()),
            None => Ok(()),
            Some(Write { number, server, .. }) => Err(format!(
                "{} of {} acknowledged writes are lost, first record {number} on {server}",
                lost.len(),
                self.writes.len()
            )),
        }
    }

    /// Fails if a server wrote both before and after another one in this period. A late acknowledgement does not count.
    pub fn check_one_writer(&self) -> Result<(), String> {
        let period = &self.writes[self.period.saturating_sub(1)..];
        let mut active = BTreeMap::new();
        for write in period {
            let (_, until) = active.entry(&write.server).or_insert((write.acknowledged, write.sent));
            *until = write.sent.max(*until);
        }
        for Write { number, server, sent, acknowledged, .. } in period {
            for (other, (from, until)) in &active {
                if *other != server && from < sent && acknowledged < until {
                    return Err(format!(
                        "two writers: {server} wrote record {number} while {other} was writing"
                    ));
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Writes as server, second sent, second acknowledged. The server `check` closes a period.
    fn ledger(writes: &[(&str, u64, u64)]) -> Ledger {
        let (mut ledger, start) = (Ledger::default(), Instant::now());
        for &(server, sent, acknowledged) in writes {
            if server == "check" {
                ledger.close_period();
                continue;
            }
            let [sent, acknowledged] = [sent, acknowledged].map(|second| start + Duration::from_secs(second));
            let number = ledger.next_number();
            ledger.add(Write { number, client: "c".into(), server: server.into(), sent, acknowledged });
        }
        ledger
    }

    const CHECK: (&str, u64, u64) = ("check", 0, 0);

    #[test]
    fn every_acknowledged_write_must_be_stored() {
        let two = ledger(&[("a", 0, 1), CHECK, ("b", 2, 3)]);
        assert_eq!(two.check_stored(&[1, 2, 9].into()), Ok(()));
        let error = two.check_stored(&[2].into()).unwrap_err();
        assert_eq!(error, "1 of 2 acknowledged writes are lost, first record 1 on a");
        assert!(ledger(&[]).check_stored(&[1].into()).is_err());
    }

    #[test]
    fn only_interleaved_servers_are_two_writers() {
        let passes = |writes: &[_]| ledger(writes).check_one_writer().is_ok();
        assert!(!passes(&[("a", 0, 1), ("b", 2, 3), ("a", 4, 5)]));
        assert!(!passes(&[("a", 0, 1), CHECK, ("b", 2, 3), ("a", 4, 5)]));
        assert!(passes(&[("a", 0, 1), ("b", 2, 3), CHECK, ("a", 4, 5)]), "a move back");
        assert!(passes(&[("a", 0, 1), ("b", 3, 4), ("a", 2, 5), ("b", 6, 7)]), "a late answer");
    }

    #[test]
    fn downtime_is_the_sum_of_the_gaps_of_the_period() {
        let ledger = ledger(&[("a", 0, 1), ("a", 2, 30), CHECK, ("b", 31, 37), ("b", 37, 37), ("b", 38, 39)]);
        assert_eq!(ledger.downtime("c"), Duration::from_secs(9));
    }
}
