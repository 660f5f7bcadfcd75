//! Early fencing (rule 4.64): the power devices of a silent host are asked while Corosync still waits for it.
//!
//! Nothing is switched off here. No message can be delivered until the new ring, so an "off" travels in the asker's
//! hello, and all members take it at the end of that join round.

mod forecast;
mod hurry;
mod watch;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::asking::Counter;
use super::hearing::Hearing;
use super::scene::Scene;
use crate::context::Context;
use crate::executor::Executor;
use crate::fencing::FenceOrder;
use crate::fencing::devices::Devices;
use crate::fencing::power::{EARLY_CLIENT, FoundOff, Power, PowerCheck, PowerLevel};
use crate::ring::RingTimes;
use crate::{
    Body, FenceRecord, FenceRequest, FenceState, NodeId, Now, OperationId, OperationResult, Severity,
};
use hurry::Hurry;
use watch::Answer;
use watch::Watch;

/// How many nodes ask about a host.
const ASKERS: usize = 2;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Early {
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

    /// The end of a join round: every member takes the same checks (rule 4.64.5).
    pub(super) fn replace_checks<'a>(&mut self, checks: impl Iterator<Item = &'a PowerCheck>) {
        self.outdate();
        self.checks.clear();
        checks.for_each(|check| self.take_check(check.clone()));
    }

    pub(super) fn forget_found(&mut self, host: NodeId) {
        self.watches.entry(host).and_modify(|watch| watch.found = None);
    }

    /// Asks, takes answers and hurries the ring, as far as each is due.
    pub(super) fn fence_early(
        &mut self,
        times: RingTimes,
        hearing: &Hearing,
        devices: &Devices,
        counter: &mut Counter,
        executor: &mut Executor,
        cx: &mut Context,
    ) {
        self.hurry.expire(cx.now.monotonic);
        self.deadline = None;
        if early_obstacle(times, cx).is_some() || !cx.membership.may_fence() {
            self.watches.clear();
            self.outdate();
            return;
        }
        self.renew_watches(devices, cx);
        let mut watches = std::mem::take(&mut self.watches);
        // silent hosts first: they may share a device with the others
        let mut ordered: Vec<_> = watches.iter_mut().collect();
        ordered.sort_by_key(|(id, _)| hearing.silent_since(**id).is_none());
        let deadlines = ordered
            .into_iter()
            .filter_map(|(id, watch)| self.advance_watch(*id, watch, times, hearing, counter, executor, cx));
        self.deadline = deadlines.min();
        self.watches = watches;
        self.hurry_ring(hearing, cx);
    }

    /// What was learnt about another run, or with other devices, is dropped.
    fn renew_watches(&mut self, devices: &Devices, cx: &Context) {
        if std::mem::replace(&mut self.is_current, true) {
            return;
        }
        let mut old = std::mem::take(&mut self.watches);
        for (id, run) in cx.members().runs().iter().filter(|(id, _)| **id != cx.config().id) {
            let name = cx.known_name(*id);
            let Ok(level) = PowerLevel::of(&name, devices) else { continue };
            let same = old.remove(id).filter(|watch| watch.run == *run && watch.level == level);
            let watch = same.unwrap_or_else(|| Watch::new(name, run.clone(), level, cx.now.monotonic));
            self.watches.insert(*id, watch);
        }
    }

    /// Returns when the watch has something to do without an input.
    fn advance_watch(
        &mut self,
        id: NodeId,
        watch: &mut Watch,
        times: RingTimes,
        hearing: &Hearing,
        counter: &mut Counter,
        executor: &mut Executor,
        cx: &mut Context,
    ) -> Option<u64> {
        let is_member = cx.members().contains(id) && cx.view().members.contains(&id);
        if !is_member || self.is_refuted(id, &watch.level) {
            return None;
        }
        let (now, silent_since) = (cx.now.monotonic, hearing.silent_since(id));
        if let Some(at) = watch.refuted_at(times).filter(|_| silent_since.is_none() && cx.is_joined()) {
            if at > now {
                return Some(at);
            }
            self.announce_check(id, watch, Power::Off, 0, cx);
            return None;
        }
        loop {
            self.runs.extend(watch.run_agents(executor, cx.now, cx.output.outbox()));
            match watch.take_answer(silent_since.is_some(), now) {
                Some(Answer::Checked(power, took)) => self.announce_check(id, watch, power, took, cx),
                Some(Answer::Silent(power)) => on_power_of_silent(id, watch, power, hearing, counter, cx),
                None => {}
            }
            let rank = askers(id, &watch.level, hearing, cx).position(|asker| asker == cx.config().id);
            let rank = rank.filter(|_| cx.view().quorate);
            match rank.and_then(|rank| watch.due(rank as u64, silent_since, times, now)) {
                Some(at) if at <= now => watch.ask(silent_since, times, now),
                due => return due.or(watch.refuted_at(times).filter(|at| *at > now)),
            }
        }
    }

    fn announce_check(&mut self, target: NodeId, watch: &Watch, power: Power, took: u64, cx: &mut Context) {
        let check = PowerCheck {
            target,
            run: watch.run.clone(),
            asker: cx.config().id,
            proof: watch.level.proof.clone(),
            power,
            took,
        };
        self.take_check(check.clone());
        cx.send(Body::PowerChecked(check));
    }

    pub fn on_power_checked(&mut self, check: PowerCheck, devices: &Devices, cx: &mut Context) {
        let (target, power) = (check.target, check.power);
        self.take_check(check);
        if let Some(text) = self.refutation(target, devices, cx).filter(|_| power == Power::Off) {
            cx.notice(Severity::Error, text);
        }
    }

    /// False if the run was no question of this part.
    pub(super) fn take_power(&mut self, result: &OperationResult, executor: &mut Executor) -> bool {
        let Some(device) = self.runs.remove(&result.id) else { return false };
        executor.release_device(&device);
        let power = Power::of(result);
        self.watches.values_mut().for_each(|watch| watch.take_result(result.id, power));
        true
    }

    pub(super) fn end_silence(&mut self, host: NodeId, now: Now) {
        if let Some(watch) = self.watches.get_mut(&host) {
            watch.end_silence(now.monotonic);
        }
    }

    /// For this node's hello.
    pub(super) fn found_off(&self) -> Vec<FoundOff> {
        self.watches.values().filter_map(|watch| watch.found.clone()).collect()
    }

    /// For this node's hello: its own checks, and all refutations, which outlive their askers that way.
    pub(super) fn power_checks(&self, devices: &Devices, cx: &Context) -> Vec<PowerCheck> {
        let is_told = |one: &&PowerCheck| match one.power {
            Power::Off => self.refutation(one.target, devices, cx).is_some(),
            _ => one.asker == cx.config().id,
        };
        self.checks.values().filter(is_told).cloned().collect()
    }
}

/// Why no host is asked about, if so.
fn early_obstacle(times: RingTimes, cx: &Context) -> Option<&'static str> {
    let options = cx.options();
    let obstacles = [
        (!options.fencing_enabled, "fencing is off"),
        (!options.early_fencing, "early-fencing is off"),
        (options.maintenance_mode, "the cluster is in maintenance"),
        (times.silence.is_none(), "early fencing needs Corosync's transport knet"),
    ];
    obstacles.into_iter().find_map(|(holds, text)| holds.then_some(text))
}

/// The nodes that ask about a host, in their order (rule 4.64.3).
fn askers(
    target: NodeId,
    level: &PowerLevel,
    hearing: &Hearing,
    cx: &Context,
) -> impl Iterator<Item = NodeId> {
    let may_ask = move |id: &NodeId| {
        let may_use = cx.members().get(*id).is_some_and(|member| level.usable_by(member.name()));
        *id != target && may_use && hearing.silent_since(*id).is_none()
    };
    cx.view().members.iter().copied().filter(may_ask).take(ASKERS)
}

fn on_power_of_silent(
    id: NodeId,
    watch: &mut Watch,
    power: Power,
    hearing: &Hearing,
    counter: &mut Counter,
    cx: &mut Context,
) {
    let (target, devices) = (&watch.target, watch.level.ids().join("+"));
    let text = match power {
        Power::Off => format!("{devices} reports that {target} is off"),
        Power::On => format!("{devices} reports that {target} is on: waiting for Corosync"),
        Power::Unknown => format!("{devices} gave no clear answer about {target}: waiting for Corosync"),
    };
    cx.notice(Severity::Info, text);
    if power == Power::Off {
        let after = hearing.silent_since(id).map_or(0, |since| cx.now.monotonic - since);
        watch.found =
            Some(FoundOff { target: id, record: record_of_off(watch, hearing, counter, cx), after });
    }
}

fn record_of_off(watch: &Watch, hearing: &Hearing, counter: &mut Counter, cx: &Context) -> FenceRecord {
    let request = FenceRequest {
        target: watch.target.clone().into(),
        action: cx.options().fencing_action.name().into(),
        timeout: 0,
        delay: None,
        tolerance: 0,
        client: EARLY_CLIENT.to_owned(),
    };
    let scene = Scene::new(hearing, cx);
    FenceRecord {
        executor: Some(scene.config.name.to_string()),
        devices: watch.level.ids(),
        state: FenceState::Done,
        target_incarnation: Some(watch.run.clone()),
        ..counter.new_record(&request, None, &scene)
    }
}

/// Whether a reboot may be done as `off` and `on` (rule 4.64.8). A host cannot switch itself on.
pub(super) fn may_split(order: &FenceOrder, devices: &Devices, cx: &Context) -> bool {
    let is_proven = |level: PowerLevel| level.ids().contains(&order.device);
    cx.options().early_fencing
        && order.target != cx.config().name
        && PowerLevel::of(&order.target, devices).is_ok_and(is_proven)
}
