//! Turns the changes of a carrier into the value of its attribute, so that neither a blip nor a flapping link moves a service
//! back and forth.
//!
//! The node that has the address reports a loss later than the others, and a return sooner. So it never looks worse than they do
//! when a switch takes all links down at once. Its hold-down only lets a move finish that has begun.

use std::time::{Duration, Instant};

use cib::client_link::{DOWN, LOSS_DELAY, RETURNING};

/// A shorter interruption is a blip.
const LOSS: Duration = Duration::from_millis(LOSS_DELAY);

/// When a node without the address reports a loss.
const STANDBY_LOSS: Duration = Duration::from_millis(300);

/// How long the carrier has to be stable after the first loss, the second, and each further one.
const HOLD_DOWN: [Duration; 3] = [Duration::from_secs(5), Duration::from_secs(30), Duration::from_secs(60)];

/// How much sooner the hold-down ends on the node that has the address.
const LEAD: Duration = Duration::from_secs(5);

/// Earlier losses are forgotten when the carrier has been stable for so long.
const FORGET: Duration = Duration::from_secs(120);

/// This node's part in the service of an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Role {
    /// It has the address.
    Active,
    /// It has the address, and the cluster is idle: no move is pending.
    Staying,
    Standby,
    /// A standby, while no other node has a healthy link and one has lost its carrier.
    LastResort,
}

pub(super) struct Damping {
    has_carrier: bool,
    since: Instant,
    losses: usize,
    /// Zero once it has passed.
    hold_down: Duration,
    value: Option<&'static str>,
}

impl Damping {
    pub fn new(has_carrier: bool, now: Instant) -> Damping {
        Damping {
            has_carrier,
            since: now,
            losses: 0,
            hold_down: Duration::ZERO,
            value: (!has_carrier).then_some(DOWN),
        }
    }

    /// `None` for a healthy link.
    pub fn value(&self) -> Option<&'static str> {
        self.value
    }

    /// Returns when it has to be called again, if nothing changes.
    pub fn update(&mut self, has_carrier: bool, role: Role, now: Instant) -> Option<Instant> {
        if has_carrier != self.has_carrier {
            let lasted = now - self.since;
            if has_carrier && lasted >= LOSS {
                self.hold_down = HOLD_DOWN[self.losses.min(HOLD_DOWN.len() - 1)];
                self.losses += 1;
            } else if !has_carrier && lasted >= FORGET {
                self.losses = 0;
            }
            (self.has_carrier, self.since) = (has_carrier, now);
        }
        let delay = match (has_carrier, role) {
            (true, Role::Active) => self.hold_down.saturating_sub(LEAD),
            (true, Role::Staying) => Duration::ZERO,
            (true, Role::Standby) => self.hold_down,
            (true, Role::LastResort) => self.hold_down.min(HOLD_DOWN[0]),
            (false, _) if self.value.is_some() => Duration::ZERO,
            (false, Role::Active | Role::Staying) => LOSS,
            (false, Role::Standby | Role::LastResort) => STANDBY_LOSS,
        };
        let deadline = Some(self.since + delay).filter(|it| *it > now);
        self.value = match (has_carrier, deadline) {
            (true, Some(_)) => Some(RETURNING),
            (false, None) => Some(DOWN),
            _ => None,
        };
        if has_carrier && deadline.is_none() {
            self.hold_down = Duration::ZERO;
        }
        deadline
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The changes of the value, when the carrier toggles at these milliseconds. It is called only then and at its own deadlines.
    fn changes(role: Role, toggles: &[u64]) -> Vec<(u128, &'static str)> {
        let start = Instant::now();
        let (mut damping, mut has_carrier, mut found) = (Damping::new(true, start), true, Vec::new());
        let mut toggles = toggles.iter().map(|it| start + Duration::from_millis(*it)).peekable();
        let mut deadline = None;
        while let Some(now) = toggles.peek().copied().into_iter().chain(deadline).min() {
            has_carrier ^= toggles.next_if_eq(&now).is_some();
            let before = damping.value();
            deadline = damping.update(has_carrier, role, now);
            if damping.value() != before {
                found.push(((now - start).as_millis(), damping.value().unwrap_or("up")));
            }
        }
        found
    }

    #[test]
    fn blips_are_not_reported_by_the_active_node() {
        assert_eq!(changes(Role::Active, &[0, 1000, 2000, 3400]), []);
        assert_eq!(changes(Role::Standby, &[0, 1000]), [(300, DOWN), (1000, "up")]);
    }

    #[test]
    fn the_active_node_never_looks_worse_when_all_links_fail_together() {
        let toggles = [0, 10_000, 20_000, 30_000];
        assert_eq!(
            changes(Role::Active, &toggles),
            [(1500, DOWN), (10_000, "up"), (21_500, DOWN), (30_000, RETURNING), (55_000, "up")]
        );
        assert_eq!(
            changes(Role::Standby, &toggles),
            [
                (300, DOWN),
                (10_000, RETURNING),
                (15_000, "up"),
                (20_300, DOWN),
                (30_000, RETURNING),
                (60_000, "up")
            ]
        );
    }

    #[test]
    fn a_flapping_link_stays_out_until_it_is_stable() {
        let toggles = Vec::from_iter((0..10).map(|it| it * 3000));
        for (role, time) in [(Role::Standby, 87_000), (Role::LastResort, 32_000)] {
            let mut found = changes(role, &toggles);
            found.retain(|it| it.1 == "up");
            assert_eq!(found, [(time, "up")]);
        }
    }

    #[test]
    fn the_hold_down_neither_starts_a_move_nor_prolongs_an_outage() {
        let back = |role| changes(role, &[0, 2000, 20_000, 22_000]).last().map(|it| it.0);
        let roles = [Role::Active, Role::Staying, Role::Standby, Role::LastResort];
        assert_eq!(roles.map(back), [47_000, 22_000, 52_000, 27_000].map(Some));
    }

    #[test]
    fn old_losses_are_forgotten() {
        assert_eq!(changes(Role::Standby, &[0, 2000, 200_000, 202_000]).last(), Some(&(207_000, "up")));
    }
}
