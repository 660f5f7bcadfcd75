//! What is due when the link of an address has returned: announcing the address, and another try of a start that has failed
//! without the link.

use std::time::{Duration, Instant};

/// When the address is announced. A switch's port may forward nothing for 30 s after its carrier has come up.
const ANNOUNCEMENTS: [Duration; 5] = [
    Duration::ZERO,
    Duration::from_secs(1),
    Duration::from_secs(3),
    Duration::from_secs(10),
    Duration::from_secs(35),
];

/// When a failed start is cleared. By then, one that began without the link has ended.
const RETRY: Duration = Duration::from_secs(3);

#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Due {
    pub announces: bool,
    pub clears_start: bool,
}

#[derive(Default)]
pub(super) struct Return {
    /// The link has been missing, and not all that follows from its return is done.
    outage: Option<Outage>,
}

struct Outage {
    /// A start that had failed before the outage has another cause.
    earlier_failure: Option<String>,
    ended: Option<Instant>,
    announced: usize,
    was_retried: bool,
}

impl Return {
    /// Whether [`Return::update`] needs to know the failed start.
    pub fn needs_failure(&self, is_usable: bool) -> bool {
        self.outage.as_ref().map_or(!is_usable, |it| it.was_retried != is_usable)
    }

    /// `is_usable`: the link has a carrier and an address in the network. `failure`: the time of the failed start, if there is one.
    pub fn update(&mut self, is_usable: bool, failure: Option<&str>, now: Instant) -> Due {
        if !is_usable {
            let unfinished = self.outage.take().filter(|it| !it.was_retried);
            let earlier_failure = unfinished.map_or(failure.map(str::to_owned), |it| it.earlier_failure);
            self.outage = Some(Outage { earlier_failure, ended: None, announced: 0, was_retried: false });
            return Due::default();
        }
        let Some(outage) = &mut self.outage else { return Due::default() };
        let age = now - *outage.ended.get_or_insert(now);
        let announced = ANNOUNCEMENTS.iter().filter(|it| **it <= age).count();
        let is_retry_due = age >= RETRY && !std::mem::replace(&mut outage.was_retried, true);
        let due = Due {
            announces: std::mem::replace(&mut outage.announced, announced) < announced,
            clears_start: is_retry_due && failure.is_some() && failure != outage.earlier_failure.as_deref(),
        };
        self.outage.take_if(|it| it.announced == ANNOUNCEMENTS.len());
        due
    }

    /// When something is due, if the link stays as it is.
    pub fn deadline(&self) -> Option<Instant> {
        let outage = self.outage.as_ref()?;
        let retry = (!outage.was_retried).then_some(RETRY);
        Some(outage.ended? + ANNOUNCEMENTS.get(outage.announced).copied().into_iter().chain(retry).min()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds at which the address is announced, and at which a start is cleared. The link is away in the seconds of `away`,
    /// and the start fails at those of `fails`.
    fn play(away: &[std::ops::Range<u64>], fails: &[u64]) -> (Vec<u64>, Vec<u64>) {
        let (start, mut state) = (Instant::now(), Return::default());
        let (mut announced, mut cleared, mut failure) = (Vec::new(), Vec::new(), None);
        for second in 0..200 {
            let is_usable = !away.iter().any(|it| it.contains(&second));
            let known = failure.as_deref().filter(|_| state.needs_failure(is_usable));
            let due = state.update(is_usable, known, start + Duration::from_secs(second));
            announced.extend(due.announces.then_some(second));
            cleared.extend(due.clears_start.then_some(second));
            failure =
                fails.contains(&second).then(|| second.to_string()).or(failure.filter(|_| !due.clears_start));
        }
        (announced, cleared)
    }

    #[test]
    fn a_returned_link_is_announced_until_its_port_must_be_forwarding() {
        assert_eq!(play(&[], &[]), (vec![], vec![]));
        assert_eq!(play(&[10..20, 22..30], &[]).0, [20, 21, 30, 31, 33, 40, 65]);
    }

    #[test]
    fn a_start_that_failed_without_the_link_is_tried_once_more() {
        assert_eq!(play(&[0..20, 100..110], &[5]).1, [23]);
        assert_eq!(play(&[10..20, 21..30], &[15]).1, [33], "the link failed again before the retry");
        assert_eq!(play(&[10..20, 100..110], &[20]).1, [23], "the start began without the link");
    }

    #[test]
    fn a_flapping_link_does_not_repeat_a_start_that_fails_for_another_reason() {
        assert_eq!(play(&[10..20, 30..40], &[5]).1, [0; 0]);
        assert_eq!(play(&[10..20, 30..40, 50..60], &[15, 24]).1, [23]);
    }
}
