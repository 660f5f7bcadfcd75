//! Corosync's timing on top of the bus: hosts fall silent, their ring stands still until it times out or is hurried, and
//! power switches answer questions. It is in force while time passes by [`World::run_ring`].

use std::collections::{BTreeMap, BTreeSet};

use cluster::ring::{RingEvent, RingTimes};
use cluster::{FenceRun, Input, NodeId};

use super::World;
use super::agents::Process;

/// Milliseconds between two looks at the hosts.
const TICK: u64 = 50;

/// Milliseconds from the order to hurry until the new ring.
const HURRY: u64 = 200;

/// What a test sets, and what it can look at.
#[derive(Clone, Debug, Default)]
pub struct Ring {
    times: Option<RingTimes>,
    /// Hosts whose cables are cut; they still reach each other.
    pub cut_off: BTreeSet<NodeId>,
    /// Hosts about which `status` says "off" whatever is true.
    pub said_off: BTreeSet<NodeId>,
    /// A hurried ring does not wait for survivors that stand still, which on Corosync takes a rare race.
    pub is_hasty: bool,
    /// Orders to hurry: when, by whom, without whom.
    pub hurried: Vec<(u64, NodeId, Vec<NodeId>)>,
    /// Uses of power switches but `status`: when, action, target, and whether it had power.
    pub switched: Vec<(u64, String, NodeId, bool)>,
    /// How many of `hurried` are dealt with.
    served: usize,
    /// When paused hosts go on.
    paused: BTreeMap<NodeId, u64>,
    /// The run of each daemon that knows the times.
    informed: BTreeMap<NodeId, u32>,
    /// By listener and host: since when nothing is heard, and whether the listener knows.
    silences: BTreeMap<(NodeId, NodeId), (u64, bool)>,
    /// Rings that stand still, by their part of the network, and when they time out.
    timeouts: BTreeMap<u32, u64>,
    last_part: u32,
}

impl World {
    /// From now on only [`World::run_ring`] notices lost hosts. `token`: as in force, in milliseconds.
    pub fn use_ring(&mut self, token: u64) -> RingTimes {
        self.losses_noticed_after = u64::MAX / 4;
        self.rings_stand_still = true;
        *self.ring.times.insert(RingTimes {
            token,
            consensus: token * 6 / 5,
            hold: token / 5,
            silence: Some(450),
        })
    }

    /// Lets so many milliseconds pass.
    pub fn run_ring(&mut self, milliseconds: u64) {
        let times = self.ring.times.expect("use_ring comes first");
        let end = self.time + milliseconds;
        while self.time < end && self.violations.is_empty() {
            self.wake_hosts();
            self.report_silences(times);
            self.serve_hurry(times);
            self.form_rings(times);
            self.run(TICK.min(end - self.time));
        }
    }

    /// Stops all of a host for a while, and returns at once.
    pub fn begin_pause(&mut self, name: &str, milliseconds: u64) {
        let id = self.id(name);
        let Some(host) = self.hosts.get_mut(&id).filter(|host| host.powered && host.paused_at.is_none())
        else {
            return;
        };
        host.paused_at = Some(self.time);
        self.bus.frozen.insert(id);
        self.ring.paused.insert(id, self.time + milliseconds);
        self.note(name, "host stands still");
    }

    fn wake_hosts(&mut self) {
        for (id, until) in std::mem::take(&mut self.ring.paused) {
            if until <= self.time {
                self.go_on(&self.hosts[&id].name.clone());
            } else {
                self.ring.paused.insert(id, until);
            }
        }
    }

    fn is_awake(&self, id: NodeId) -> bool {
        self.hosts[&id].powered && self.hosts[&id].paused_at.is_none()
    }

    fn hears(&self, listener: NodeId, host: NodeId) -> bool {
        self.is_awake(host) && self.ring.cut_off.contains(&listener) == self.ring.cut_off.contains(&host)
    }

    fn awake_hosts(&self) -> Vec<NodeId> {
        self.hosts.keys().copied().filter(|id| self.is_awake(*id)).collect()
    }

    fn report_silences(&mut self, times: RingTimes) {
        let all: Vec<NodeId> = self.hosts.keys().copied().collect();
        for listener in self.awake_hosts() {
            let run = self.hosts[&listener].runs;
            if self.ring.informed.insert(listener, run) != Some(run) {
                self.ring.silences.retain(|(known, _), _| *known != listener);
                self.step(listener, Input::Ring(RingEvent::Times(times)));
            }
            for host in &all {
                if let Some(event) = self.listen(listener, *host, times) {
                    self.step(listener, Input::Ring(event));
                }
            }
        }
    }

    fn listen(&mut self, listener: NodeId, host: NodeId, times: RingTimes) -> Option<RingEvent> {
        if self.hears(listener, host) {
            let (since, is_known) = self.ring.silences.remove(&(listener, host))?;
            return is_known.then_some(RingEvent::Heard { host, length: self.time - since });
        }
        let (since, is_known) = self.ring.silences.entry((listener, host)).or_insert((self.time, false));
        let length = self.time - *since;
        let is_news = length >= times.silence? && !std::mem::replace(is_known, true);
        is_news.then_some(RingEvent::Silent { host, length })
    }

    pub(super) fn hurry_ring(&mut self, id: NodeId, without: Vec<NodeId>) {
        self.note(&self.hosts[&id].name.clone(), "hurries the ring");
        self.ring.hurried.push((self.time, id, without));
    }

    /// The first write of the key leaves `consensus` to wait; the second needs the daemon and all survivors.
    fn serve_hurry(&mut self, times: RingTimes) {
        let order = self.ring.hurried.get(self.ring.served).filter(|(at, ..)| at + HURRY <= self.time);
        let Some((_, id, without)) = order.cloned() else { return };
        self.ring.served += 1;
        let (lost, survivors): (Vec<NodeId>, Vec<NodeId>) =
            self.ring_of(id).into_iter().partition(|host| without.contains(host));
        let keeps_quorum = survivors.len() * 2 > self.hosts.len() || self.bus.two_node;
        if lost != without || !keeps_quorum || lost.iter().any(|host| self.hears(id, *host)) {
            return;
        }
        let have_answered = self.ring.is_hasty || survivors.iter().all(|host| self.hears(id, *host));
        let wait = if have_answered && self.hosts[&id].node.is_some() { 0 } else { times.consensus };
        if let Some(timeout) = self.ring.timeouts.get_mut(&self.bus.part(id)) {
            *timeout = (*timeout).min(self.time + wait);
        }
    }

    fn ring_of(&self, id: NodeId) -> Vec<NodeId> {
        self.hosts.keys().copied().filter(|host| self.bus.part(*host) == self.bus.part(id)).collect()
    }

    /// A ring with a host that is not heard stands still; the others take in all hosts that they hear.
    fn form_rings(&mut self, times: RingTimes) {
        let mut ready = Vec::new();
        for id in self.awake_hosts() {
            let part = self.bus.part(id);
            if self.ring_of(id).iter().all(|host| self.hears(id, *host)) {
                self.ring.timeouts.remove(&part);
                self.bus.turn_again(id, self.time, &mut self.random);
            } else if *self.ring.timeouts.entry(part).or_insert(self.time + times.timeout()) > self.time {
                self.bus.stand_still(id);
                continue;
            }
            ready.push(id);
        }
        let mut parts = self.bus.parts().clone();
        for id in &ready {
            let heard: Vec<NodeId> = ready.iter().copied().filter(|host| self.hears(*id, *host)).collect();
            if heard[0] == *id && heard != self.ring_of(*id) {
                self.ring.last_part += 1;
                parts.extend(heard.iter().map(|host| (*host, self.ring.last_part)));
            }
        }
        self.bus.split(parts, self.time, &mut self.random);
        let is_out = |id: &NodeId| self.ring_of(*id).iter().all(|host| !self.is_awake(*host));
        let gone = self.hosts.values().filter(|host| host.lost_at.is_some() && is_out(&host.id));
        for name in gone.map(|host| host.name.clone()).collect::<Vec<_>>() {
            self.notice_loss(&name);
        }
    }

    /// What a power switch does beyond other devices: `status`, and `on` after `off`. True if the run is answered.
    pub(super) fn use_power_switch(&mut self, id: NodeId, process: &Process, run: &FenceRun) -> bool {
        if self.ring.times.is_none() && run.action != "status" {
            return false;
        }
        let target = run.target.as_deref().filter(|_| process.code == 0 && !process.timed_out);
        let Some(host) = target.and_then(|name| self.hosts.get(&self.id(name))) else { return false };
        let (target, powered) = (host.id, host.powered);
        if run.action == "status" {
            let is_off = !powered
                || self.ring.said_off.contains(&target)
                || host.supplies_off.contains_key(&run.device);
            let (code, text) = if is_off { (2, "Status: OFF") } else { (0, "Status: ON") };
            self.report(id, process, code, text.to_owned());
            return true;
        }
        let was_switched_off = run.action == "on" && !powered && host.returns_at.is_none();
        self.ring.switched.push((self.time, run.action.clone(), target, powered));
        if was_switched_off && !self.agents.supplies.contains(&run.device) {
            self.return_host(target, self.reboot_after.map(|wait| self.time + wait));
        }
        false
    }
}
