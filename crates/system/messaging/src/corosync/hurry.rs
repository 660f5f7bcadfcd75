//! Decides when `runtime.force_gather` may be written (rule 4.64.6). Times are milliseconds.
//!
//! The key does what the token's timer does. On a standing ring it makes all hosts gather. While they gather, it throws out
//! every host whose answer is not in yet, living or not. So it is never written by the clock, only on evidence from
//! Corosync's counters. It resets itself: there is nothing to put back after a crash.

/// In so many samples each survivor must have been heard since the gathering last began anew.
const ANSWERS: u64 = 2;

/// Corosync's counters.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Sample {
    pub at: u64,
    /// How often a gathering has ended in agreement.
    pub commits: u64,
    /// How often one has begun, which voids the answers so far.
    pub gathers: u64,
    pub joins_sent: u64,
    /// This host's own included.
    pub joins_received: u64,
    /// Packets of Corosync itself, not pings, from each other survivor.
    pub packets: Vec<u64>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Wait,
    /// Write the key to make the hosts gather.
    Gather,
    /// Write the key to end the gathering.
    Conclude,
    /// A ring is forming without help.
    Over,
}

#[derive(Debug)]
pub(super) struct Hurry {
    /// Corosync's `join`: how often a gathering host repeats its answer.
    join: u64,
    /// From then on the token's own timer may fire just before the key, which would then end the gathering at once.
    gather_before: u64,
    /// The first sample since the gathering last began.
    base: Sample,
    last: Sample,
    answers: Vec<u64>,
}

impl Hurry {
    pub fn new(first: Sample, join: u64, gather_before: u64) -> Hurry {
        Hurry { join, gather_before, answers: vec![0; first.packets.len()], base: first.clone(), last: first }
    }

    pub fn step(&mut self, now: Sample) -> Step {
        if now.commits != self.base.commits {
            return Step::Over;
        }
        if now.gathers != self.base.gathers {
            *self = Hurry::new(now, self.join, 0);
            return Step::Wait;
        }
        for ((answers, before), count) in self.answers.iter_mut().zip(&self.last.packets).zip(&now.packets) {
            *answers += u64::from(count > before);
        }
        self.last = now;
        let (base, now) = (&self.base, &self.last);
        if now.at < base.at + self.join * 3 / 2 {
            return Step::Wait;
        }
        if now.joins_sent == base.joins_sent {
            let is_safe = now.at < std::mem::take(&mut self.gather_before);
            return if is_safe { Step::Gather } else { Step::Wait };
        }
        let joins = ANSWERS * (self.answers.len() as u64 + 1);
        let have_answered = self.answers.iter().all(|count| *count >= ANSWERS);
        if have_answered && now.joins_received >= base.joins_received + joins {
            Step::Conclude
        } else {
            Step::Wait
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Step::{Conclude, Gather, Over, Wait};
    use super::*;

    /// Samples 50 ms apart: gatherings begun, own joins, joins of the one other survivor.
    fn steps(gather_before: u64, samples: &[(u64, u64, u64)]) -> Vec<Step> {
        let sample = |at, (gathers, own, other)| Sample {
            at,
            commits: 0,
            gathers,
            joins_sent: own,
            joins_received: own + other,
            packets: vec![other],
        };
        let mut hurry = Hurry::new(sample(0, (0, 0, 0)), 50, gather_before);
        (1..).zip(samples).map(|(number, counts)| hurry.step(sample(number * 50, *counts))).collect()
    }

    #[test]
    fn the_wait_ends_when_the_survivors_have_answered() {
        let samples = [(0, 0, 0), (0, 0, 0), (1, 1, 1), (1, 2, 2), (1, 3, 3)];
        assert_eq!(steps(500, &samples), [Wait, Gather, Wait, Wait, Conclude]);
        assert_eq!(
            steps(90, &samples),
            [Wait, Wait, Wait, Wait, Conclude],
            "the token's timer is about to fire"
        );
    }

    #[test]
    fn a_survivor_that_stands_still_is_waited_for() {
        let samples = [(0, 1, 0), (0, 5, 0), (0, 9, 0), (0, 10, 1), (0, 11, 2)];
        assert_eq!(steps(500, &samples), [Wait, Wait, Wait, Wait, Conclude]);
    }

    #[test]
    fn a_new_gathering_voids_the_answers() {
        assert_eq!(steps(500, &[(0, 1, 1), (1, 2, 2), (1, 3, 3), (1, 4, 4)]), [Wait, Wait, Wait, Conclude]);
    }

    #[test]
    fn a_ring_that_is_forming_is_left_alone() {
        let mut hurry = Hurry::new(Sample::default(), 50, 500);
        assert_eq!(hurry.step(Sample { at: 100, commits: 1, ..Sample::default() }), Over);
    }
}
