//! Early fencing (rule 4.64): the power devices of a silent host are asked while Corosync still waits for it.
//!
//! Nothing is switched off here. No message can be delivered until the new ring, so an "off" travels in the asker's
//! hello, and all members take it at the end of that join round.

mod forecast;
mod hurry;
mod watch;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::event::Severity;
use crate::fencing::executor::{has_automatic_on, switch_on};
use crate::fencing::inquiry::agent;
use crate::fencing::power::{EARLY_CLIENT, FoundOff, Power, PowerCheck, PowerLevel};
use crate::fencing::{FenceOrder, FenceRecord, FenceState};
use crate::interface::Outbox;
use crate::join::Hello;
use crate::membership::NodeId;
use crate::message::Body;
use crate::node::Node;
use crate::operation::{FenceAction, OperationId, OperationResult};
use crate::request::FenceRequest;
use crate::ring::RingTimes;
use hurry::Hurry;
use watch::{Answer, Watch};

/// How many nodes ask about a host.
const ASKERS: usize = 2;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Early {
    /// The other nodes that have a proven power level.
    watches: BTreeMap<NodeId, Watch>,
    /// The watches match the configuration and the members.
    is_current: bool,
    /// Agents that run, with their devices; they may outlive their watch.
    runs: BTreeMap<OperationId, String>,
    /// The latest checks of all members, by target and asker.
    #[serde(with = "crate::text::pairs")]
    checks: BTreeMap<(NodeId, NodeId), PowerCheck>,
    hurry: Hurry,
    deadline: Option<u64>,
}

impl Early {
    pub fn outdate(&mut self) {
        self.is_current = false;
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.deadline.into_iter().chain(self.hurry.next_deadline()).min()
    }

    fn is_refuted(&self, target: NodeId, level: &PowerLevel) -> bool {
        let refutes =
            |one: &PowerCheck| one.target == target && one.power == Power::Off && one.proof == level.proof;
        self.checks.values().any(refutes)
    }

    /// A refutation stays until there is another proof.
    fn take_check(&mut self, check: PowerCheck) {
        let key = (check.target, check.asker);
        if self.checks.get(&key).is_none_or(|known| known.power != Power::Off || known.proof != check.proof) {
            self.checks.insert(key, check);
        }
    }
}

impl Node {
    /// Why no host is asked about, if so.
    fn early_obstacle(&self, times: RingTimes) -> Option<&'static str> {
        let options = self.options();
        let obstacles = [
            (!options.fencing_enabled, "fencing is off"),
            (!options.early_fencing, "early-fencing is off"),
            (options.maintenance_mode, "the cluster is in maintenance"),
            (times.silence.is_none(), "early fencing needs Corosync's transport knet"),
        ];
        obstacles.into_iter().find_map(|(holds, text)| holds.then_some(text))
    }

    /// The nodes that ask about a host, in their order (rule 4.64.3).
    fn askers(&self, target: NodeId, level: &PowerLevel) -> impl Iterator<Item = NodeId> {
        let may_ask = move |id: &NodeId| {
            let may_use = self.members.get(*id).is_some_and(|member| level.usable_by(member.name()));
            *id != target && may_use && self.hearing.silent_since(*id).is_none()
        };
        self.view.members.iter().copied().filter(may_ask).take(ASKERS)
    }

    /// Asks, takes answers and hurries the ring, as far as each is due.
    pub(in crate::node) fn fence_early(&mut self, times: RingTimes, out: &mut Outbox) {
        self.fencing.early.hurry.expire(self.now.monotonic);
        self.fencing.early.deadline = None;
        if self.early_obstacle(times).is_some() || !self.may_fence() {
            self.fencing.early.watches.clear();
            self.fencing.early.outdate();
            return;
        }
        self.renew_watches();
        let mut watches = std::mem::take(&mut self.fencing.early.watches);
        // silent hosts first: they may share a device with the others
        let mut ordered: Vec<_> = watches.iter_mut().collect();
        ordered.sort_by_key(|(id, _)| self.hearing.silent_since(**id).is_none());
        let deadlines =
            ordered.into_iter().filter_map(|(id, watch)| self.advance_watch(*id, watch, times, out));
        self.fencing.early.deadline = deadlines.min();
        self.fencing.early.watches = watches;
        self.hurry_ring(out);
    }

    /// What was learnt about another run, or with other devices, is dropped.
    fn renew_watches(&mut self) {
        if std::mem::replace(&mut self.fencing.early.is_current, true) {
            return;
        }
        let mut old = std::mem::take(&mut self.fencing.early.watches);
        for (id, run) in self.members.runs().iter().filter(|(id, _)| **id != self.config.id) {
            let name = self.known_name(*id);
            let Ok(level) = PowerLevel::of(&name, self.fencing.devices()) else { continue };
            let same = old.remove(id).filter(|watch| watch.run == *run && watch.level == level);
            let watch = same.unwrap_or_else(|| Watch::new(name, run.clone(), level, self.now.monotonic));
            self.fencing.early.watches.insert(*id, watch);
        }
    }

    /// Returns when the watch has something to do without an input.
    fn advance_watch(
        &mut self,
        id: NodeId,
        watch: &mut Watch,
        times: RingTimes,
        out: &mut Outbox,
    ) -> Option<u64> {
        let is_member = self.members.contains(id) && self.view.members.contains(&id);
        if !is_member || self.fencing.early.is_refuted(id, &watch.level) {
            return None;
        }
        let (now, silent_since) = (self.now.monotonic, self.hearing.silent_since(id));
        if let Some(at) = watch.refuted_at(times).filter(|_| silent_since.is_none() && self.is_joined()) {
            if at > now {
                return Some(at);
            }
            self.announce_check(id, watch, Power::Off, 0, out);
            return None;
        }
        loop {
            self.fencing.early.runs.extend(watch.run_agents(&mut self.executor, self.now, out));
            match watch.take_answer(silent_since.is_some(), now) {
                Some(Answer::Checked(power, took)) => self.announce_check(id, watch, power, took, out),
                Some(Answer::Silent(power)) => self.on_power_of_silent(id, watch, power, out),
                None => {}
            }
            let rank = self.askers(id, &watch.level).position(|asker| asker == self.config.id);
            let rank = rank.filter(|_| self.view.quorate);
            match rank.and_then(|rank| watch.due(rank as u64, silent_since, times, now)) {
                Some(at) if at <= now => watch.ask(silent_since, times, now),
                due => return due.or(watch.refuted_at(times).filter(|at| *at > now)),
            }
        }
    }

    fn announce_check(&mut self, target: NodeId, watch: &Watch, power: Power, took: u64, out: &mut Outbox) {
        let check = PowerCheck {
            target,
            run: watch.run.clone(),
            asker: self.config.id,
            proof: watch.level.proof.clone(),
            power,
            took,
        };
        self.fencing.early.take_check(check.clone());
        self.send(Body::PowerChecked(check), out);
    }

    pub(in crate::node) fn on_power_checked(&mut self, check: PowerCheck, out: &mut Outbox) {
        let (target, power) = (check.target, check.power);
        self.fencing.early.take_check(check);
        if let Some(text) = self.refutation(target).filter(|_| power == Power::Off) {
            self.notice(Severity::Error, text, out);
        }
    }

    fn on_power_of_silent(&mut self, id: NodeId, watch: &mut Watch, power: Power, out: &mut Outbox) {
        let (target, devices) = (&watch.target, watch.level.ids().join("+"));
        let text = match power {
            Power::Off => format!("{devices} reports that {target} is off"),
            Power::On => format!("{devices} reports that {target} is on: waiting for Corosync"),
            Power::Unknown => format!("{devices} gave no clear answer about {target}: waiting for Corosync"),
        };
        self.notice(Severity::Info, text, out);
        if power == Power::Off {
            let after = self.hearing.silent_since(id).map_or(0, |since| self.now.monotonic - since);
            watch.found = Some(FoundOff { target: id, record: self.record_of_off(watch), after });
        }
    }

    fn record_of_off(&mut self, watch: &Watch) -> FenceRecord {
        let request = FenceRequest {
            target: watch.target.clone().into(),
            action: self.options().fencing_action.name().into(),
            timeout: 0,
            delay: None,
            tolerance: 0,
            client: EARLY_CLIENT.to_owned(),
        };
        let (fencing, (scene, _)) = self.fencing_parts();
        FenceRecord {
            executor: Some(scene.config.name.to_string()),
            devices: watch.level.ids(),
            state: FenceState::Done,
            target_incarnation: Some(watch.run.clone()),
            ..fencing.new_record(&request, None, &scene)
        }
    }

    /// False if the run was no question of this part.
    pub(super) fn take_power(&mut self, result: &OperationResult) -> bool {
        let Some(device) = self.fencing.early.runs.remove(&result.id) else { return false };
        self.executor.release_device(&device);
        let power = Power::of(result);
        self.fencing.early.watches.values_mut().for_each(|watch| watch.take_result(result.id, power));
        true
    }

    pub(in crate::node) fn end_silence(&mut self, host: NodeId) {
        if let Some(watch) = self.fencing.early.watches.get_mut(&host) {
            watch.end_silence(self.now.monotonic);
        }
    }

    /// For this node's hello.
    pub(in crate::node) fn found_off(&self) -> Vec<FoundOff> {
        self.fencing.early.watches.values().filter_map(|watch| watch.found.clone()).collect()
    }

    /// For this node's hello: its own checks, and all refutations, which outlive their askers that way.
    pub(in crate::node) fn power_checks(&self) -> Vec<PowerCheck> {
        let is_told = |one: &&PowerCheck| match one.power {
            Power::Off => self.refutation(one.target).is_some(),
            _ => one.asker == self.config.id,
        };
        self.fencing.early.checks.values().filter(is_told).cloned().collect()
    }

    /// The end of a join round: every member does the same with the same hellos (rule 4.64.5).
    pub(in crate::node) fn take_found_off(
        &mut self,
        dc: &Hello,
        hellos: &BTreeMap<NodeId, Hello>,
        out: &mut Outbox,
    ) {
        let accepted: Vec<&Hello> = hellos.values().filter(|hello| self.members.contains(hello.id)).collect();
        let early = &mut self.fencing.early;
        early.outdate();
        early.checks.clear();
        let checks = accepted.iter().flat_map(|hello| &hello.power_checks);
        checks.for_each(|check| early.take_check(check.clone()));
        let all = accepted.iter().flat_map(|hello| &hello.found_off);
        for found in all.filter(|found| dc.quorate && !dc.hosts.contains(&found.target)) {
            if self.counts_as_fenced(found) {
                self.losses.answered(found.target, found.after);
                self.on_fence_done(found.record.clone(), out);
                self.finish_reboot(&found.record, out);
            }
            if let Some(watch) = self.fencing.early.watches.get_mut(&found.target) {
                watch.found = None;
            }
        }
    }

    /// Not if the host is down already, or is being fenced: that operation decides whether it stays off.
    fn counts_as_fenced(&self, FoundOff { target, record, .. }: &FoundOff) -> bool {
        let is_under_way = |one: &FenceRecord| one.state.is_pending() && one.target == record.target;
        !self.members.contains(*target)
            && self.ends().get(target) == Some(&false)
            && self.fencing_scene().proves_end(record)
            && self.refutation(*target).is_none()
            && !self.fencing.records().iter().any(is_under_way)
    }

    /// Whether a reboot may be done as `off` and `on` (rule 4.64.8). A host cannot switch itself on.
    pub(super) fn may_split(&self, order: &FenceOrder) -> bool {
        let is_proven = |level: PowerLevel| level.ids().contains(&order.device);
        self.options().early_fencing
            && order.target != self.config.name
            && PowerLevel::of(&order.target, self.fencing.devices()).is_ok_and(is_proven)
    }

    /// The asker switches the host on, as an ordinary reboot would have.
    fn finish_reboot(&mut self, record: &FenceRecord, out: &mut Outbox) {
        if record.action != FenceAction::Reboot || record.owner != self.config.incarnation {
            return;
        }
        for id in &record.devices {
            let Some(device) = self.fencing.devices().get(id) else { continue };
            if device.word("reboot") != "off"
                && !has_automatic_on(self.executor.agent_metadata(&agent(device)))
            {
                let timeout = self.options().fencing_timeout;
                self.on_fence_execute(
                    switch_on(&record.id, self.config.id, id, &record.target, timeout),
                    out,
                );
            }
        }
    }
}
