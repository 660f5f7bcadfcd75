//! Which hosts this node hears, and the statistics of their silences (rules 4.64.1, 4.64.9).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Fencing;
use crate::context::Context;
use crate::event::{Subject, Topic};
use crate::execution::Execution;
use crate::failover::FailoverStatus;
use crate::fencing::power::PowerCheck;
use crate::ring::{RingEvent, RingTimes, seconds};
use crate::silences::{Silence, Silences};
use crate::{NodeId, Output, Severity, View};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Hearing {
    /// `None` on a messaging layer that reports no silences.
    times: Option<RingTimes>,
    /// See [`RingEvent::QuorumDevice`].
    #[serde(default)]
    pub quorum_delay: u64,
    /// Silent hosts, with the moment of their last packet.
    silent: BTreeMap<NodeId, u64>,
    /// Silences that count if their host is still a member at that moment; one that rebooted is not.
    ended: Vec<(u64, NodeId, Silence)>,
    /// When each member came into the view. A silence that began earlier was not that of a running member.
    #[serde(default)]
    arrived: BTreeMap<NodeId, u64>,
    silences: Silences,
    /// This lags by some seconds.
    #[serde(default)]
    pub dlm_runs: bool,
}

impl Hearing {
    pub fn new(silences: Silences) -> Hearing {
        Hearing { silences, ..Hearing::default() }
    }

    pub fn times(&self) -> Option<RingTimes> {
        self.times
    }

    pub fn silent_since(&self, host: NodeId) -> Option<u64> {
        self.silent.get(&host).copied()
    }

    pub fn silences(&self) -> &Silences {
        &self.silences
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.ended.iter().map(|(at, ..)| *at).min()
    }
}

impl Fencing {
    /// Corosync's token timeout, or 0.
    pub fn token_timeout(&self) -> u64 {
        self.hearing.times.map_or(0, |times| times.token)
    }

    /// The moment of the last packet of a host that is silent.
    pub fn silent_since(&self, host: NodeId) -> Option<u64> {
        self.hearing.silent_since(host)
    }

    pub fn on_ring(&mut self, event: RingEvent, cx: &mut Context) {
        let now = cx.now.monotonic;
        match event {
            RingEvent::Times(times) => self.hearing.times = Some(times),
            RingEvent::QuorumDevice { timeout } => self.hearing.quorum_delay = timeout,
            RingEvent::Dlm { runs } => self.hearing.dlm_runs = runs,
            RingEvent::Silent { host, length } => {
                self.hearing.silent.insert(host, now.saturating_sub(length));
                if cx.view().members.contains(&host) {
                    let text = format!("{} has been silent for {}", cx.known_name(host), seconds(length));
                    let subject = Subject { silent_ms: Some(length), ..Subject::node(&cx.known_name(host)) };
                    cx.notice_about(Topic::Silence, subject, Severity::Info, text);
                }
            }
            RingEvent::Heard { host, length } => self.on_heard(host, length, cx),
            RingEvent::NearMiss => {
                self.hearing
                    .silences
                    .add_near_miss(self.hearing.times.map(|times| times.token), cx.now.epoch());
                cx.output.push(Output::KeepSilences(self.hearing.silences.clone()));
                let text = "near miss: Corosync lost its token, but all hosts answered in time";
                cx.notice(Severity::Warning, text.to_owned());
            }
            RingEvent::NotHurried { reason } => {
                cx.notice(Severity::Info, format!("Corosync's timeout was not shortened: {reason}"));
            }
        }
    }

    fn on_heard(&mut self, host: NodeId, length: u64, cx: &mut Context) {
        let was_silent = self.hearing.silent.remove(&host).is_some();
        self.early.end_silence(host, cx.now);
        let Some(times) = self.hearing.times.filter(|_| was_silent && cx.view().members.contains(&host))
        else {
            return;
        };
        let node = cx.known_name(host);
        cx.notice(Severity::Info, format!("{node} is responding again after {}", seconds(length)));
        let silence = Silence { node, milliseconds: length, at: cx.now.epoch() };
        let began = cx.now.epoch_ms.saturating_sub_unsigned(length);
        let was_fenced = (self.history.latest_end(&silence.node))
            .is_some_and(|it| it.state.is_pending() || it.at >= began);
        let has_rejoined = self.hearing.arrived.get(&host).is_some_and(|at| at + length > cx.now.monotonic);
        if !was_fenced && !has_rejoined {
            self.hearing.ended.push((cx.now.monotonic + times.timeout(), host, silence));
        }
    }

    /// Called with a new view while the old one is still in force.
    pub fn before_view(&mut self, view: &View, cx: &mut Context) {
        self.choose_favourite(view, cx);
        let arrived = view.members.iter().filter(|id| !cx.view().members.contains(id));
        self.hearing.arrived.extend(arrived.map(|id| (*id, cx.now.monotonic)));
        let Some(times) = self.hearing.times else { return };
        self.hearing.ended.retain(|(_, host, _)| view.members.contains(host));
        let came: Vec<NodeId> =
            view.hosts.iter().copied().filter(|id| !cx.view().hosts.contains(id)).collect();
        for host in came {
            // the view may come before the next look at the packet counters
            self.hearing.silent.remove(&host);
            self.early.end_silence(host, cx.now);
        }
        let is_lost = |id: &NodeId| cx.members().contains(*id) && !view.hosts.contains(id);
        let lost: Vec<NodeId> = cx.view().members.iter().copied().filter(is_lost).collect();
        lost.iter().for_each(|host| {
            cx.output.begin_loss(
                *host,
                self.hearing.silent_since(*host),
                times,
                &cx.membership,
                &cx.store,
                cx.now,
            )
        });
        self.early.await_missing(&lost, view, times, &self.hearing, cx);
    }

    /// At the end of each step.
    pub fn watch_hosts(&mut self, execution: &mut Execution, cx: &mut Context) {
        let Some(times) = self.hearing.times else { return };
        let Hearing { ended, silences, .. } = &mut self.hearing;
        let mut is_changed = silences.observe(cx.now.epoch());
        for (.., silence) in ended.extract_if(.., |(at, ..)| *at <= cx.now.monotonic) {
            is_changed |= silences.add(silence);
        }
        if is_changed {
            cx.output.push(Output::KeepSilences(silences.clone()));
        }
        self.early.fence_early(
            times,
            &self.hearing,
            self.devices.all(),
            &mut self.counter,
            execution.executor_mut(),
            cx,
        );
        cx.output.report_losses(&cx.membership, &cx.store, cx.now);
    }

    pub fn on_power_checked(&mut self, check: PowerCheck, cx: &mut Context) {
        self.early.on_power_checked(check, self.devices.all(), cx);
    }

    /// A host is certainly down, so it is not waited for.
    pub fn give_up_missing(&mut self, target: &str, cx: &Context) {
        self.early.give_up_missing(target, cx);
    }

    pub fn failover_status(&self, cx: &Context) -> Option<FailoverStatus> {
        self.early.failover_status(&self.hearing, self.devices.all(), cx)
    }
}
