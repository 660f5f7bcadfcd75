//! Which hosts this node hears, and the statistics of their silences (rules 4.64.1, 4.64.9).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Node;
use crate::event::Severity;
use crate::interface::{Outbox, Output};
use crate::membership::{NodeId, View};
use crate::ring::{RingEvent, RingTimes, seconds};
use crate::silences::{Silence, Silences};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Hearing {
    /// `None` on a messaging layer that reports no silences.
    times: Option<RingTimes>,
    /// See [`RingEvent::QuorumDevice`].
    #[serde(default)]
    pub quorum_delay: u64,
    /// Silent hosts, with the moment of their last packet.
    silent: BTreeMap<NodeId, u64>,
    /// Silences that count if their host is still a member at that moment; one that rebooted is not.
    ended: Vec<(u64, NodeId, Silence)>,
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

impl Node {
    pub(super) fn on_ring(&mut self, event: RingEvent, out: &mut Outbox) {
        let now = self.now.monotonic;
        match event {
            RingEvent::Times(times) => self.hearing.times = Some(times),
            RingEvent::QuorumDevice { timeout } => self.hearing.quorum_delay = timeout,
            RingEvent::Dlm { runs } => self.hearing.dlm_runs = runs,
            RingEvent::Silent { host, length } => {
                self.hearing.silent.insert(host, now.saturating_sub(length));
                if self.view.members.contains(&host) {
                    let text = format!("{} has been silent for {}", self.known_name(host), seconds(length));
                    self.notice(Severity::Info, text, out);
                }
            }
            RingEvent::Heard { host, length } => self.on_heard(host, length, out),
            RingEvent::NearMiss => {
                self.hearing
                    .silences
                    .add_near_miss(self.hearing.times.map(|times| times.token), self.now.epoch());
                out.push(Output::KeepSilences(self.hearing.silences.clone()));
                let text = "near miss: Corosync lost its token, but all hosts answered in time";
                self.notice(Severity::Warning, text.to_owned(), out);
            }
            RingEvent::NotHurried { reason } => {
                self.notice(Severity::Info, format!("Corosync's timeout was not shortened: {reason}"), out);
            }
        }
    }

    fn on_heard(&mut self, host: NodeId, length: u64, out: &mut Outbox) {
        let was_silent = self.hearing.silent.remove(&host).is_some();
        self.end_silence(host);
        let Some(times) = self.hearing.times.filter(|_| was_silent && self.view.members.contains(&host))
        else {
            return;
        };
        let node = self.known_name(host);
        self.notice(Severity::Info, format!("{node} is responding again after {}", seconds(length)), out);
        let silence = Silence { node, milliseconds: length, at: self.now.epoch() };
        self.hearing.ended.push((self.now.monotonic + times.timeout(), host, silence));
    }

    /// Called with a new view while the old one is still in force.
    pub(super) fn before_view(&mut self, view: &View) {
        let Some(times) = self.hearing.times else { return };
        self.hearing.ended.retain(|(_, host, _)| view.members.contains(host));
        let came: Vec<NodeId> =
            view.hosts.iter().copied().filter(|id| !self.view.hosts.contains(id)).collect();
        for host in came {
            // the view may come before the next look at the packet counters
            self.hearing.silent.remove(&host);
            self.end_silence(host);
        }
        let is_lost = |id: &NodeId| self.members.contains(*id) && !view.hosts.contains(id);
        let lost: Vec<NodeId> = self.view.members.iter().copied().filter(is_lost).collect();
        lost.iter().for_each(|host| self.begin_loss(*host, times));
        self.await_missing(&lost, view, times);
    }

    /// At the end of each step.
    pub(super) fn watch_hosts(&mut self, out: &mut Outbox) {
        let Some(times) = self.hearing.times else { return };
        let Hearing { ended, silences, .. } = &mut self.hearing;
        let mut is_changed = silences.observe(self.now.epoch());
        for (.., silence) in ended.extract_if(.., |(at, ..)| *at <= self.now.monotonic) {
            is_changed |= silences.add(silence);
        }
        if is_changed {
            out.push(Output::KeepSilences(silences.clone()));
        }
        self.fence_early(times, out);
        self.report_losses(out);
    }
}
