//! Finds silent hosts by knet's packet counters (rule 4.64.1). knet pings from threads of its own, so the counters also
//! move while the ring stands still. Times are milliseconds.

use cluster::NodeId;
use cluster::ring::RingEvent;

/// knet looks whether a ping is due this often.
const KNET_TICK: u64 = 200;

/// A host with one link is silent when a ping is so much overdue.
const OVERDUE: u64 = 150;

/// The second look at a counter that stood still comes at least this much later: knet may have stood still too.
const SECOND_LOOK: u64 = 20;

/// How often counters are read.
#[derive(Debug, Clone, Copy)]
pub(super) struct Pace {
    /// A living host sends at least one packet in this time.
    pub period: u64,
    /// After how long a host counts as silent.
    pub silence: u64,
    /// Between two looks at a host that is heard. Each wakes this process and Corosync, so it is as long as can be.
    pub rest: u64,
}

impl Pace {
    pub fn of(ping_interval: u64, links: usize) -> Pace {
        let period = ping_interval.max(1).next_multiple_of(KNET_TICK) + KNET_TICK / 2;
        if links > 1 {
            // further links get a whole period from their first reading
            return Pace { period, silence: 2 * period, rest: period };
        }
        Pace { period, silence: period + OVERDUE, rest: period + OVERDUE - SECOND_LOOK }
    }
}

/// One other host.
#[derive(Debug, Default)]
pub(super) struct Pings {
    /// Links with their counters, the one that moved last first: usually no other has to be read.
    links: Vec<(u8, u64)>,
    /// Time since a counter moved, without the time in which this host stood still itself.
    quiet: u64,
    is_silent: bool,
}

impl Pings {
    pub fn use_links(&mut self, links: &[u8]) {
        if self.links.len() != links.len() || self.links.iter().any(|(link, _)| !links.contains(link)) {
            self.links = links.iter().map(|link| (*link, 0)).collect();
        }
    }

    /// Reads counters `waited` after the last look. A counter that cannot be read proves no silence.
    pub fn look(
        &mut self,
        host: NodeId,
        waited: u64,
        pace: Pace,
        read: impl Fn(u8) -> Option<u64>,
    ) -> Option<RingEvent> {
        for at in 0..self.links.len() {
            let count = read(self.links[at].0)?;
            let before = std::mem::replace(&mut self.links[at].1, count);
            // a link that was not read last time may have moved long ago
            if before != count && (at == 0 || self.quiet > 0) {
                self.links.swap(0, at);
                let length = std::mem::take(&mut self.quiet) + waited;
                return std::mem::take(&mut self.is_silent).then_some(RingEvent::Heard { host, length });
            }
        }
        self.quiet += waited;
        let is_news = !self.is_silent && self.quiet >= pace.silence;
        self.is_silent |= is_news;
        is_news.then_some(RingEvent::Silent { host, length: self.quiet })
    }

    /// Time until the next look.
    pub fn pause(&self, pace: Pace) -> u64 {
        let left = pace.silence.saturating_sub(self.quiet);
        if self.is_silent { pace.period } else { left.clamp(SECOND_LOOK, pace.rest) }
    }

    pub fn is_silent(&self) -> bool {
        self.is_silent
    }

    pub fn quiet(&self) -> u64 {
        self.quiet
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOST: NodeId = NodeId(2);

    fn events<const LINKS: usize>(readings: &[[u64; LINKS]]) -> Vec<RingEvent> {
        let (pace, mut pings) = (Pace::of(200, LINKS), Pings::default());
        pings.use_links(&[0, 1][..LINKS]);
        let look = |counts: &[u64; LINKS]| {
            pings.look(HOST, pings.pause(pace), pace, |link| Some(counts[usize::from(link)]))
        };
        readings.iter().filter_map(look).collect()
    }

    #[test]
    fn two_looks_without_a_packet_are_a_silence() {
        assert_eq!(events(&[[1], [1], [2], [2], [3]]), []);
        let (silent, heard) =
            (RingEvent::Silent { host: HOST, length: 450 }, RingEvent::Heard { host: HOST, length: 1050 });
        assert_eq!(events(&[[1], [1], [1], [1], [2]]), [silent, heard]);
    }

    #[test]
    fn a_host_is_silent_only_on_all_links() {
        assert_eq!(events(&[[1, 1], [1, 2], [1, 3], [1, 4], [1, 5]]), []);
        assert_eq!(
            events(&[[1, 1], [2, 2], [2, 2], [2, 2]]),
            [RingEvent::Silent { host: HOST, length: 600 }]
        );
    }
}
