//! An agent can keep any cluster busy for ever. Once a wait names such a loop, the administrator repairs that agent. A loop
//! that no wait names, or whose wait blames another agent, goes on and fails the checks.

use cib::base_name;
use cluster::{Op, Remedy, WaitKind};

use super::play::Player;
use crate::invariants::causes::has_lost_ticket;
use crate::remote::RemoteHost;
use crate::world::Habit;

/// Milliseconds between two looks at the waits; odd, so that a backoff is seen in all its phases.
pub(super) const LOOK: u64 = 7300;

/// After so many storage fencings of one host, a person notices the loop.
const MOST_FENCINGS: usize = 5;

impl Player {
    pub(super) fn repair_looping_agents(&mut self) {
        if self.world.watch.causes.is_none() || self.world.planted.is_some() {
            return;
        }
        self.reboot_hosts_without_ticket();
        let waits = self.world.quorate_node().filter(|it| !it.is_idle()).map(|it| it.status().waits);
        for wait in waits.into_iter().flatten() {
            match (wait.kind, wait.remedies.first(), wait.blocked.first()) {
                (WaitKind::AgentLoop, Some(Remedy::EndLoop { attribute, resources }), _) => {
                    self.check_remedies();
                    self.end_writes(attribute, resources);
                }
                (WaitKind::Backoff, _, Some((Op::Promote, resource))) => {
                    self.end_lie(resource, &wait.nodes[0])
                }
                _ => {}
            }
        }
    }

    /// Storage fencing cannot end a service that has lost its ticket, so `loss-policy=fence` repeats it, as in Pacemaker. The
    /// manual says to reboot the host.
    fn reboot_hosts_without_ticket(&mut self) {
        let world = &self.world;
        let is_looping = |(name, host): &(&String, &RemoteHost)| {
            let switched =
                world.ports_switched.iter().filter(|(it, action)| it == *name && !action.ends_with(" on"));
            switched.count() > MOST_FENCINGS && !host.active.is_empty() && !host.is_guest()
        };
        let Some((name, _)) = world.remotes.iter().find(is_looping) else { return };
        if world.quorate_node().is_some_and(|it| has_lost_ticket(&it.cib())) {
            let name = name.clone();
            self.say(self.world.time, &format!("{name} is rebooted by hand"));
            self.world.power_off_remote(&name);
            self.world.power_on_remote(&name);
        }
    }

    /// A promotion score stays at its first value, since the service needs one.
    fn end_writes(&mut self, attribute: &str, resources: &[String]) {
        let is_meant = |rule: &str| resources.iter().any(|it| rule.split(':').next() == Some(it));
        let rules = self.world.agents.writes.rules.iter_mut().filter(|(rule, _)| is_meant(rule));
        let mut is_repaired = false;
        for (rule, values) in rules {
            let is_kept = attribute.starts_with("master-") && rule.ends_with(":start");
            is_repaired |= !is_kept && values.remove(attribute).is_some();
        }
        if is_repaired {
            self.say(
                self.world.time,
                &format!("a wait names the loop, and the agent stops changing {attribute}"),
            );
        }
    }

    /// The agent reports success for the promotion of a dead service.
    fn end_lie(&mut self, resource: &str, host: &str) {
        let runs =
            self.world.services().any(|(it, active, _)| it == host && active.iter().any(|it| it == resource));
        if !runs && self.world.agents.habit(resource, "promote", host).is_none() {
            self.world.agents.habits.insert(format!("{}:promote", base_name(resource)), Habit::Verifies);
            self.say(
                self.world.time,
                &format!("a wait names the loop, and the agent of {resource} stops lying"),
            );
        }
    }
}
