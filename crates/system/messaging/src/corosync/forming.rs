//! Notices that Corosync begins to form memberships, and none leads to a view. Nothing is delivered meanwhile.

use std::time::Instant;

#[derive(Default)]
pub(super) struct Forming {
    views: u64,
    /// The first reading of the counter since the last view.
    first: Option<u64>,
    was_read: bool,
    since: Option<Instant>,
}

impl Forming {
    /// `begun` is Corosync's count of the memberships that it has begun. Reading it may fail meanwhile.
    pub fn sample(&mut self, views: u64, begun: Option<u64>, now: Instant) {
        if std::mem::replace(&mut self.views, views) != views {
            (self.first, self.since) = (None, None);
        }
        self.was_read |= begun.is_some();
        self.first = self.first.or(begun);
        let is_forming = self.was_read && (begun.is_none() || begun != self.first);
        self.since = is_forming.then(|| self.since.unwrap_or(now));
    }

    /// When it was first seen forming.
    pub fn since(&self) -> Option<Instant> {
        self.since
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// The seconds at which it has stalled, of samples with their second, views and counter.
    fn stalled(samples: &[(u64, u64, Option<u64>)]) -> Vec<u64> {
        let (mut forming, start) = (Forming::default(), Instant::now());
        let mut is_stalled = |&(second, views, begun): &(u64, u64, Option<u64>)| {
            let now = start + Duration::from_secs(second);
            forming.sample(views, begun, now);
            forming.since().is_some_and(|since| now - since > Duration::from_secs(10))
        };
        samples.iter().filter(|it| is_stalled(it)).map(|it| it.0).collect()
    }

    #[test]
    fn a_membership_has_stalled_until_it_leads_to_a_view() {
        let begins = [(0, 2, Some(5)), (20, 3, Some(7)), (40, 3, Some(8)), (45, 3, None)];
        let goes_on = [(51, 3, None), (60, 3, Some(12)), (61, 4, Some(12)), (99, 4, Some(12))];
        assert_eq!(stalled(&[begins, goes_on].concat()), [51, 60]);
    }

    #[test]
    fn a_missing_counter_or_one_failed_reading_is_no_stall() {
        assert_eq!(stalled(&[(0, 1, None), (50, 1, None)]), [0; 0]);
        assert_eq!(stalled(&[(0, 1, Some(3)), (20, 1, None), (50, 1, Some(3))]), [0; 0]);
    }
}
