//! Bounds for others: how often somebody whom this host does not know may fail, as guessing passwords and invitations
//! must not pay, and how many connections one address may hold, so that it shuts out nobody else.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

/// Connections of one address at a time.
const FROM_ONE: usize = 16;

/// Failures within the window after which an address has to wait, and all unknown ones together.
const FOR_ONE: usize = 5;
const FOR_ALL: usize = 50;

/// Milliseconds for which a failure counts.
const WINDOW: i64 = 60_000;

#[derive(Debug, Default)]
pub struct Failures(BTreeMap<IpAddr, Vec<i64>>);

impl Failures {
    /// Seconds until this address may try again; `None` if it may now.
    pub fn wait(&mut self, address: IpAddr, now: i64) -> Option<i64> {
        self.0.retain(|_, times| {
            times.retain(|time| now - time < WINDOW);
            !times.is_empty()
        });
        let own = self.0.get(&address).filter(|times| times.len() >= FOR_ONE);
        let all: usize = self.0.values().map(Vec::len).sum();
        let oldest = own.and_then(|times| times.first()).copied();
        let oldest = oldest.or_else(|| self.0.values().flatten().min().copied().filter(|_| all >= FOR_ALL));
        oldest.map(|time| (WINDOW - (now - time)) / 1000 + 1)
    }

    pub fn note(&mut self, address: IpAddr, now: i64) {
        self.0.entry(address).or_default().push(now);
    }
}

/// How many connections each address has.
#[derive(Debug, Clone, Default)]
pub struct Crowd(Arc<Mutex<BTreeMap<IpAddr, usize>>>);

/// A place in the crowd, free again when this is dropped.
#[derive(Debug)]
pub struct Place {
    crowd: Crowd,
    address: IpAddr,
}

impl Crowd {
    /// A place for one more connection; `None` if the address has enough.
    pub fn enter(&self, address: IpAddr) -> Option<Place> {
        let mut counts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let count = counts.entry(address).or_default();
        *count += 1;
        let fits = *count <= FROM_ONE;
        drop(counts);
        // too many: the place is given back at once
        let place = Place { crowd: self.clone(), address };
        fits.then_some(place)
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let mut counts = self.crowd.0.lock().unwrap_or_else(PoisonError::into_inner);
        let left = counts.get(&self.address).map_or(0, |count| count - 1);
        match left {
            0 => counts.remove(&self.address),
            left => counts.insert(self.address, left),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_fails_too_often_waits_and_nobody_else() {
        let (bad, good): (IpAddr, IpAddr) = ([10, 0, 0, 1].into(), [10, 0, 0, 2].into());
        let mut failures = Failures::default();
        for time in 0..5 {
            assert_eq!(failures.wait(bad, time), None);
            failures.note(bad, time);
        }
        assert_eq!(failures.wait(bad, 1000), Some(60));
        assert_eq!(failures.wait(good, 1000), None);
        assert_eq!(failures.wait(bad, 60_000), None, "the first one no longer counts");
    }

    #[test]
    fn one_address_takes_only_its_share_of_connections() {
        let (crowd, many, other): (Crowd, IpAddr, IpAddr) =
            (Crowd::default(), [10, 0, 0, 1].into(), [10, 0, 0, 2].into());
        let mut places: Vec<Place> = (0..FROM_ONE).filter_map(|_| crowd.enter(many)).collect();
        assert_eq!(places.len(), FROM_ONE);
        assert!(crowd.enter(many).is_none() && crowd.enter(other).is_some());
        places.pop();
        assert!(crowd.enter(many).is_some());
    }

    #[test]
    fn many_addresses_together_are_bounded_as_well() {
        let mut failures = Failures::default();
        (0..50).for_each(|last| failures.note([10, 0, 0, last].into(), 0));
        assert!(failures.wait([10, 0, 1, 1].into(), 1).is_some());
    }
}
