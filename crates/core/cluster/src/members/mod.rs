//! Who is in the cluster, and where this node is in its life.
//!
//! [`Membership`] owns the node's own settings, the view of the messaging layer, the join round, its result, and what is
//! known of each host and of quorum. It takes views and hellos, and gives decisions. It sends nothing.

mod accepted;
mod agreement;
mod hosts;
mod incompatible;
pub mod join;
mod joining;
mod leaving;
mod load;
mod quorum;
mod round;
mod starting;

use serde::{Deserialize, Serialize};

use crate::load::Sample;
use crate::message::{Task, Work};
use crate::state_form::StateForm;
use crate::{
    AnyNode, Body, Config, Feature, Incarnation, Levels, Load, Message, NodeId, Now, Op, PROTOCOL, Peer,
    Phase, StartState, View,
};
pub(crate) use accepted::{Member, Members};
pub(crate) use agreement::Agreement;
pub(crate) use hosts::{Condition, Hosts};
use incompatible::Incompatible;
pub(crate) use incompatible::{Resolution, incompatibility};
use leaving::Leaving;
use load::HostLoad;
use quorum::Quorum;
use round::Round;
use starting::Starting;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Membership {
    config: Config,
    /// The levels of the protocol that this node speaks.
    levels: Levels,
    /// Milliseconds since the epoch of the first step; nothing before it.
    started: Option<i64>,
    phase: Phase,
    /// No join round has been completed yet.
    fresh: bool,
    view: View,
    round: Round,
    incompatible: Incompatible,
    hosts: Hosts,
    members: Members,
    quorum: Quorum,
    #[serde(default)]
    starting: Starting,
    leaving: Leaving,
    load: HostLoad,
}

impl Membership {
    /// `quorum_round`: the number that an earlier run has kept.
    pub fn new(config: Config, quorum_round: u64) -> Membership {
        Membership {
            config,
            levels: Levels::OWN,
            started: None,
            phase: Phase::Starting,
            fresh: true,
            view: View::default(),
            round: Round::default(),
            incompatible: Incompatible::default(),
            hosts: Hosts::default(),
            members: Members::default(),
            quorum: Quorum::new(quorum_round),
            starting: Starting::Nobody,
            leaving: Leaving::default(),
            load: HostLoad::default(),
        }
    }

    pub fn config(&self) -> &Config {
        &self.config
    }

    pub fn set_peers(&mut self, peers: Vec<Peer>) {
        self.config.peers = peers;
    }

    /// A daemon that takes over from another leaves the node's `standby` as it is.
    pub fn ignore_start_state(&mut self) {
        self.config.start_state = StartState::Default;
    }

    pub fn levels(&self) -> Levels {
        self.levels
    }

    pub fn set_levels(&mut self, levels: Levels) {
        self.levels = levels;
    }

    /// Whether all members know this feature of the protocol.
    pub fn has(&self, feature: Feature) -> bool {
        self.members.has(feature)
    }

    pub fn state_form(&self) -> StateForm {
        StateForm::of_level(self.members.level())
    }

    pub fn started(&self) -> Option<i64> {
        self.started
    }

    /// The first step.
    pub fn begin(&mut self, now: Now) {
        self.started = Some(now.epoch_ms);
    }

    pub fn phase(&self) -> Phase {
        self.phase
    }

    pub fn is_fresh(&self) -> bool {
        self.fresh
    }

    pub fn is_joined(&self) -> bool {
        matches!(self.phase, Phase::Joined | Phase::ShuttingDown)
    }

    pub fn has_ended(&self) -> bool {
        self.phase == Phase::Ended
    }

    pub fn end(&mut self) {
        self.phase = Phase::Ended;
    }

    /// Whether it takes part in fencing: it does so during join rounds too, which a manager that hangs may hold
    /// up (rule 4.50.3), but not before it has been in the cluster once and has its configuration.
    pub fn may_fence(&self) -> bool {
        self.is_joined()
            || self.phase == Phase::Joining && !self.fresh && self.round.awaited_fencing().is_none()
    }

    /// Whether the node refuses to start resources.
    pub fn is_leaving(&self) -> bool {
        matches!(self.phase, Phase::ShuttingDown | Phase::Ended)
    }

    pub fn is_dc(&self) -> bool {
        self.members.dc() == Some(self.config.id)
    }

    pub fn dc_name(&self) -> Option<&str> {
        self.members.dc().and_then(|dc| self.members.get(dc)).map(Member::name)
    }

    pub fn view(&self) -> &View {
        &self.view
    }

    pub fn round(&self) -> &Round {
        &self.round
    }

    pub fn members(&self) -> &Members {
        &self.members
    }

    pub fn hosts(&self) -> &Hosts {
        &self.hosts
    }

    pub fn quorum(&self) -> &Quorum {
        &self.quorum
    }

    pub fn leaving(&self) -> &Leaving {
        &self.leaving
    }

    /// A message of this node in the present view and round.
    pub fn message(&self, body: Body) -> Message {
        Message {
            protocol: PROTOCOL,
            had_quorum: !self.fresh && self.quorum.was_there(),
            from: self.config.id,
            view: self.view.id,
            round: self.round.number(),
            body,
        }
    }

    pub fn is_of_view(&self, message: &Message) -> bool {
        message.protocol == PROTOCOL && message.view == self.view.id
    }

    /// False if the message is void: of another view or round, or of a node that is not in the view (rule 4.20.5).
    pub fn accepts(&self, message: &Message) -> bool {
        // who was fenced may still be in a view or round that the others have left without it
        let is_current = match &message.body {
            Body::FenceSurvived { survivor, .. } => self.is_of_view(message) || survivor.is_some(),
            _ => self.is_of_view(message) && message.round == self.round.number(),
        };
        is_current && self.round.awaited_fencing().is_none() && self.view.members.contains(&message.from)
    }

    pub fn hears(&self, from: NodeId, body: &Body) -> bool {
        match self.phase {
            Phase::Joining => body.goes_on_in_rounds() && !self.hosts.lingers(from),
            // a node that has stayed out during the fencing of its earlier daemon
            _ if matches!(body, Body::Rejoin { .. }) && self.hosts.lingers(from) => {
                self.is_joined() && self.has(Feature::OutWhileFenced)
            }
            _ => self.is_joined() && self.members.contains(from),
        }
    }

    /// A host is certainly down. `lingers`: the view still has it.
    pub fn note_fenced(&mut self, id: NodeId, lingers: bool) {
        self.hosts.note_fenced(id, lingers);
    }

    /// See [`Members::remove`].
    pub fn remove_member(&mut self, id: NodeId) {
        self.members.remove(id);
    }

    /// See [`Members::begin_run`].
    pub fn begin_run(&mut self, node: AnyNode, run: Incarnation) {
        self.members.begin_run(node, run);
    }

    /// See [`Members::renew_run`].
    pub fn renew_run(&mut self, node: AnyNode, time_and_call: (i64, i64)) {
        self.members.renew_run(node, time_and_call);
    }

    pub fn note_starts_without_absent(&mut self, work: &[Work]) {
        let starts = |it: &Work| matches!(&it.task, Task::Run(job) if matches!(job.operation, Op::Start | Op::Promote | Op::MigrateFrom));
        if work.iter().any(starts) {
            let absent =
                self.config.peers.iter().map(|peer| peer.id).filter(|id| !self.members.contains(*id));
            self.hosts.note_start_without(absent);
        }
    }

    /// This node wants to leave. False if it has wanted that before.
    pub fn begin_shutdown(&mut self, at: i64, escalate_at: u64) -> bool {
        let is_new = self.leaving.begin(at, escalate_at);
        if is_new && self.phase == Phase::Joined {
            self.phase = Phase::ShuttingDown;
        }
        is_new
    }

    /// The DC has ordered a member to leave.
    pub fn note_leaving(&mut self, member: NodeId) {
        self.hosts.note_leaving(member, self.members.run(member));
        if member == self.config.id {
            self.leaving.note_order();
        }
    }

    pub fn measure_load(&mut self, sample: Sample) {
        self.load.measure(sample);
    }

    /// This host's load, if it is another than was announced. `threshold`: the option `load-threshold`.
    pub fn take_new_load(&mut self, threshold: u32) -> Option<Load> {
        self.load.news(self.config.cores, threshold)
    }

    pub fn set_load(&mut self, member: NodeId, load: Load) {
        self.members.set_load(member, load);
    }

    pub fn next_deadline(&self) -> Option<u64> {
        let all = [
            self.round.next_deadline(),
            self.incompatible.next_deadline(),
            self.leaving.next_deadline(),
            self.awaits_daemons_until(),
        ];
        all.into_iter().flatten().min()
    }

    pub fn check(&self) {
        let is_joining = self.phase == Phase::Joining;
        self.round.check(&self.view.members, is_joining);
        self.incompatible.check(is_joining);
        self.hosts.check(&self.view.hosts);
        self.members.check(self.config.id, self.is_joined());
        self.leaving.check();
    }
}
