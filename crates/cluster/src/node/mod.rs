//! The node: one state, one entry point. This file has the state, the dispatch and the sending; the parts
//! of its work are in the modules below.

mod attributes;
mod checks;
mod cib_file;
mod clients;
mod commands;
mod coordination;
mod coordinator;
mod dc_watch;
mod divergence;
mod edits;
mod fences;
mod forgetting;
mod guards;
pub(crate) mod health;
mod hearing;
mod host_load;
mod hosts;
mod idle;
mod incompatible;
mod interlock;
mod joining;
mod journal;
mod leaving;
mod legacy;
mod losses;
mod lost_instances;
mod members;
mod migrating;
mod outgoing;
mod pretended;
pub(crate) mod problems;
mod quorum;
mod remotes;
mod repeats;
mod restart;
mod tools;
mod trigger;
mod waits;
mod watchdog;
mod watching;
mod writers;

use std::borrow::Cow;

use crate::alerts::{Alerts, Occasion};
use crate::changes::Changes;
use crate::config::{Config, Restored};
use crate::event::{Asker, Event, EventId, EventKind, Severity};
use crate::executor::{Executor, Finished};
use crate::history::History;
use crate::interface::{Input, Outbox, Output};
use crate::load::Load;
use crate::membership::{AnyNode, NodeId, View};
use crate::message::{Body, Message, ResultMessage};
use crate::operation::ExecutionStatus;
use crate::planner::Planner;
use crate::protocol::{Feature, Levels, PROTOCOL};
use crate::replica::Replica;
use crate::request::Phase;
use crate::state_form::StateForm;
use crate::time::Now;
use attributes::NodeAttributes;
use cib_file::CibFile;
use coordinator::Coordinator;
use dc_watch::DcWatch;
use fences::Fencing;
use hearing::Hearing;
use host_load::HostLoad;
use hosts::Hosts;
use idle::Idle;
use incompatible::Incompatible;
use interlock::Interlock;
use joining::Round;
use journal::Journal;
use leaving::Leaving;
use legacy::{Departures, Doubts};
use losses::Losses;
use lost_instances::LostInstances;
use members::Members;
use outgoing::{BATCH_DELAY, Outgoing};
use quorum::Quorum;
use remotes::Remotes;
use repeats::Repeats;
use restart::Restart;
use serde::{Deserialize, Serialize};
use tools::Tools;
use waits::Waits;
use watchdog::Watchdog;
use writers::Writers;

/// Most commands that may wait while a join round is under way; further client requests are refused.
const MOST_WAITING: usize = 1024;

/// A cluster node. See the crate documentation for the calling discipline.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Node {
    config: Config,
    #[serde(skip)]
    planner: Box<dyn Planner>,
    now: Now,
    /// Milliseconds since the epoch of the first step; nothing before it.
    started: Option<i64>,
    phase: Phase,
    /// No join round has been completed yet.
    fresh: bool,
    /// The levels of the protocol that it speaks.
    levels: Levels,
    /// What there is to say about the start.
    notices: Vec<String>,
    /// Why the stored CIB must be left alone, if so.
    unusable: Option<String>,

    view: View,
    round: Round,
    incompatible: Incompatible,
    hosts: Hosts,
    members: Members,
    quorum: Quorum,
    leaving: Leaving,
    outgoing: Outgoing,
    #[serde(default)]
    departures: Departures,
    #[serde(default)]
    doubts: Doubts,
    interlock: Interlock,

    replica: Replica,
    changes: Changes,
    /// They have changed in this step.
    has_unsaved_changes: bool,
    #[serde(default)]
    checked: Vec<guards::Checked>,
    cib_file: CibFile,
    attributes: NodeAttributes,
    history: History,

    executor: Executor,
    fencing: Fencing,
    hearing: Hearing,
    losses: Losses,
    remotes: Remotes,
    tools: Tools,
    load: HostLoad,
    alerts: Alerts,

    /// During a join round it waits to see whether this node stays the DC.
    dc: Option<Coordinator>,
    writers: Writers,
    lost_instances: LostInstances,
    /// Number of the last transition.
    last_transition: u64,
    repeats: Repeats,
    idle: Idle,
    journal: Journal,
    restart: Restart,
    announced: problems::Announced,
    waits: Waits,
    #[serde(default)]
    dc_watch: DcWatch,
    #[serde(default)]
    checks: checks::Checks,
    #[serde(default)]
    watchdog: Watchdog,
}

impl Node {
    /// A node that has not seen a view yet. It does nothing before the first step.
    #[must_use]
    pub fn new(config: Config, restored: Restored, planner: Box<dyn Planner>) -> Node {
        let unusable = restored.cib.as_deref().and_then(Replica::unknown_schema);
        let (replica, mut problems) = Replica::load(restored.cib.as_deref());
        let mut notices = restored.notices;
        notices.append(&mut problems);
        let migrations = legacy::left_over(&restored.leftovers, config.id, &replica);
        let mut node = Node {
            executor: Executor::new(&config.name, restored.leftovers),
            fencing: Fencing::new(config.seed),
            hearing: Hearing::new(restored.silences),
            losses: Losses::default(),
            config,
            planner,
            now: Now::default(),
            started: None,
            phase: Phase::Starting,
            fresh: true,
            levels: Levels::OWN,
            notices,
            unusable,
            view: View::default(),
            round: Round::default(),
            incompatible: Incompatible::default(),
            hosts: Hosts::default(),
            members: Members::default(),
            quorum: Quorum::new(restored.quorum_round),
            leaving: Leaving::default(),
            outgoing: Outgoing::default(),
            departures: Departures::default(),
            doubts: Doubts::default(),
            interlock: Interlock::default(),
            replica,
            changes: restored.changes,
            has_unsaved_changes: false,
            checked: Vec::new(),
            cib_file: CibFile::default(),
            attributes: NodeAttributes::default(),
            history: History { migrations, ..History::default() },
            remotes: Remotes::default(),
            tools: Tools::default(),
            load: HostLoad::default(),
            alerts: Alerts::default(),
            dc: None,
            writers: Writers::default(),
            lost_instances: LostInstances::default(),
            last_transition: 0,
            repeats: Repeats::default(),
            idle: Idle::default(),
            journal: Journal::default(),
            restart: Restart::new(restored.is_successor),
            announced: problems::Announced::default(),
            waits: Waits::default(),
            dc_watch: DcWatch::default(),
            checks: checks::Checks::default(),
            watchdog: Watchdog::new(restored.watchdog),
        };
        node.restore(restored.checkpoint, restored.away, restored.jobs);
        node
    }

    /// A node that speaks other levels of the protocol than this release: for simulations of an upgrade.
    #[must_use]
    pub fn speaking(self, levels: Levels) -> Node {
        Node { levels, ..self }
    }

    /// The level of the protocol that all members know: newer forms of messages are not used. 0 before the first join.
    #[must_use]
    pub fn level(&self) -> u16 {
        self.members.level()
    }

    fn has(&self, feature: Feature) -> bool {
        self.members.has(feature)
    }

    fn state_form(&self) -> StateForm {
        StateForm::of_level(self.level())
    }

    /// Takes one input and appends what is to be done. `now.monotonic` must not decrease from step to step.
    pub fn step(&mut self, now: Now, input: Input, outbox: &mut Outbox) {
        self.step_all(now, [input], outbox);
    }

    /// Takes inputs that were waiting together, in this order, as one step: what follows from all of them
    /// (work to hand out, a new plan) is thought of once.
    pub fn step_all(&mut self, now: Now, inputs: impl IntoIterator<Item = Input>, outbox: &mut Outbox) {
        self.now = now;
        let mut inputs = inputs.into_iter();
        while let Some(input) = inputs.next() {
            if self.phase == Phase::Ended {
                return std::iter::once(input).chain(inputs).for_each(|input| self.linger(input, outbox));
            }
            if self.started.is_none() {
                self.begin(outbox);
            }
            if let Some(reason) = self.unusable.take() {
                self.end(100, &reason, outbox);
                return;
            }
            self.take(input, outbox);
            self.update_watched();
            self.update_watchdog_duty();
        }
        self.check_fencing_configuration(outbox);
        self.check_deadlines(outbox);
        self.wake_checkers(outbox);
        self.serve_connections(outbox);
        self.use_free_devices(outbox);
        self.watch_hosts(outbox);
        self.announce_load(outbox);
        self.flush_batched(outbox);
        self.coordinate(outbox);
        self.watch_dc(outbox);
        self.announce_problems(outbox);
        self.save_changes(outbox);
        self.write_cib(outbox);
        self.update_checkpoint(outbox);
        if cfg!(debug_assertions) {
            self.check();
        }
    }

    /// Asserts what must hold after every step, of each part and between them. Costs nothing in production.
    fn check(&self) {
        if self.phase == Phase::Ended {
            return;
        }
        let (is_joined, is_joining) = (self.is_joined(), self.phase == Phase::Joining);
        self.round.check(&self.view.members, is_joining);
        self.incompatible.check(is_joining);
        self.hosts.check(&self.view.hosts);
        self.members.check(self.config.id, is_joined);
        self.leaving.check();
        self.outgoing.check(is_joined);
        self.departures.check(is_joining);
        self.cib_file.check();
        self.attributes.check();
        self.fencing.check();
        self.idle.check();
        self.journal.check();
        self.history.check();
        if let Some(dc) = &self.dc {
            assert!(is_joining || self.is_dc(), "only the DC plans");
            dc.check();
        }
        let own = self.history.in_flight.values().all(|one| self.members.contains(one.executor));
        assert!(!is_joined || own, "operations under way are carried out by members");
    }

    fn take(&mut self, input: Input, outbox: &mut Outbox) {
        let now = self.now;
        if !leaves_status_alone(&input) {
            self.flush_history();
        }
        match input {
            Input::View(view) => self.on_view(view, outbox),
            Input::Message(message) => self.on_message(message, outbox),
            Input::Unreadable { from, protocol } => self.on_unreadable(from, protocol, outbox),
            Input::Peers(peers) => self.config.peers = peers,
            Input::Ring(event) => self.on_ring(event, outbox),
            Input::Request { id, client, request } => self.on_request(id, client, request, outbox),
            Input::OperationDone(result) => {
                let finished = self.executor.done(result, now, outbox);
                self.tell_results(finished);
            }
            Input::Watch(report) => self.on_watch_report(self.config.id.into(), report, outbox),
            Input::FenceDone(result) => self.on_fence_run_done(result, outbox),
            Input::Metadata { id, metadata } => {
                self.tell_remotes_metadata(id, metadata.as_ref(), outbox);
                let finished = self.executor.metadata(id, metadata, now);
                self.tell_results(finished);
                self.on_fence_metadata(outbox);
            }
            Input::CibWritten { serial, error } => {
                if let Some((severity, text)) = self.cib_file.written(serial, error, now.monotonic) {
                    self.notice(severity, text, outbox);
                }
            }
            Input::Remote { link, event } => self.on_link(link, event, outbox),
            Input::Load(sample) => self.load.measure(sample),
            Input::Deadline => {}
            Input::Shutdown { escalate } => self.on_shutdown(escalate, None, outbox),
            Input::MessagingLost { reason } => self.end(1, &format!("messaging lost: {reason}"), outbox),
        }
    }

    /// The monotonic millisecond at which [`Input::Deadline`] is wanted, if at all.
    #[must_use]
    pub fn next_deadline(&self) -> Option<u64> {
        if self.phase == Phase::Ended {
            return self.lingers_until();
        }
        let dc = self.dc.as_ref().filter(|_| self.may_coordinate());
        [
            self.round.next_deadline(),
            self.dc_watch.next_deadline(),
            self.incompatible.next_deadline(),
            self.leaving.next_deadline(),
            self.outgoing.next_deadline(),
            self.cib_file.next_deadline(),
            self.executor.next_deadline(),
            self.hearing.next_deadline(),
            self.remotes.next_deadline(),
            self.fencing.next_deadline(self.may_fence()),
            dc.and_then(Coordinator::next_deadline),
            // the DC has them written
            self.attributes.next_deadline().filter(|_| dc.is_some()),
        ]
        .into_iter()
        .flatten()
        .min()
    }

    /// Sends stored events to the other members, if all of them know that message.
    pub fn share_events(&mut self, events: String, out: &mut Outbox) {
        if self.has(Feature::PastEvents) {
            self.broadcast(Body::PastEvents { events }, out);
        }
    }

    /// The CIB as this node has it, as XML text: for tests, the simulator and local readers.
    #[must_use]
    pub fn cib_text(&self) -> String {
        self.shown_replica().text()
    }

    /// The same in typed form.
    #[must_use]
    pub fn cib(&self) -> cib::Cib {
        cib::Cib::clone(&self.shown_replica().typed())
    }

    #[must_use]
    pub fn has_resources(&self) -> bool {
        !self.replica.configured().configuration.resources.is_empty()
    }

    /// Version and digest of the replica.
    #[must_use]
    pub fn cib_version(&self) -> (crate::replica::Version, String) {
        (self.replica.version(), self.shown_replica().digest())
    }

    /// Whether it is the DC and has a plan that is not finished.
    pub(crate) fn is_running_plan(&self) -> bool {
        self.dc.as_ref().is_some_and(Coordinator::is_running_plan)
    }

    pub(crate) fn event_count(&self) -> u64 {
        self.journal.count()
    }

    fn shown_replica(&self) -> Cow<'_, Replica> {
        let mut replica = Cow::Borrowed(&self.replica);
        if !replica.is_up_to_date() {
            replica.to_mut().flush_history(&self.history);
        }
        replica
    }

    /// Has the status show all that is known, for whoever is about to look at it.
    fn flush_history(&mut self) {
        self.replica.flush_history(&self.history);
    }

    /// Where this node is in its life.
    #[must_use]
    pub fn phase(&self) -> Phase {
        self.phase
    }

    /// Whether it was asked to leave the cluster.
    #[must_use]
    pub fn is_stopping(&self) -> bool {
        self.leaving.is_wanted()
    }

    /// The name of the DC, if there is one.
    #[must_use]
    pub fn dc(&self) -> Option<&str> {
        self.members.dc().and_then(|dc| self.members.get(dc)).map(members::Member::name)
    }

    /// Whether the last plan was carried out and nothing has happened since.
    #[must_use]
    pub fn is_idle(&self) -> bool {
        self.idle.is_idle()
    }

    fn begin(&mut self, out: &mut Outbox) {
        self.started = Some(self.now.epoch_ms);
        for text in std::mem::take(&mut self.notices) {
            self.notice(Severity::Warning, text, out);
        }
        self.executor.begin(self.now, out);
        self.use_configuration();
        self.resume_jobs(out);
    }

    fn is_joined(&self) -> bool {
        matches!(self.phase, Phase::Joined | Phase::ShuttingDown)
    }

    /// Whether it takes part in fencing: it does so during join rounds too, which a manager that hangs may hold
    /// up (rule 4.50.3), but not before it has been in the cluster once and has its configuration.
    fn may_fence(&self) -> bool {
        self.is_joined()
            || self.phase == Phase::Joining && !self.fresh && self.round.awaited_fencing().is_none()
    }

    fn is_dc(&self) -> bool {
        self.members.dc() == Some(self.config.id)
    }

    /// Name of a member.
    fn name_of(&self, id: NodeId) -> String {
        self.members.name(id)
    }

    /// Name of a node of any kind.
    fn name_of_any(&self, node: &AnyNode) -> String {
        match node {
            AnyNode::Cluster(id) => self.name_of(*id),
            AnyNode::Remote(id) => id.clone(),
        }
    }

    /// A node of any kind by its name.
    fn any_node(&self, name: &str) -> Option<AnyNode> {
        let member = self.member_id(name).map(AnyNode::Cluster);
        member.or_else(|| self.replica.node_id(name).map(AnyNode::from_id))
    }

    /// Id of a member by its name.
    fn member_id(&self, name: &str) -> Option<NodeId> {
        self.members.id(name)
    }

    /// Takes a message unless it is void: of another view or round, or of who is no member (rule 4.20.5).
    fn on_message(&mut self, message: Message, out: &mut Outbox) {
        let is_of_view = message.protocol == PROTOCOL && message.view == self.view.id;
        if is_of_view && self.round.awaited_fencing().is_some() {
            self.on_message_while_out(message.round, &message.body, out);
        }
        // who was fenced may still be in a view or round that the others have left without it
        let is_current = match &message.body {
            Body::FenceSurvived { survivor, .. } => is_of_view || survivor.is_some(),
            _ => is_of_view && message.round == self.round.number(),
        };
        let valid =
            is_current && self.round.awaited_fencing().is_none() && self.view.members.contains(&message.from);
        if !valid {
            return;
        }
        if message.from == self.config.id {
            self.outgoing.delivered(&message.body);
        }
        self.restart.note_delivery();
        if self.members.dc() == Some(message.from) {
            self.dc_watch.hear_dc(self.now.monotonic);
        }
        self.deliver(message.from, message.body, out);
    }

    /// Sends when possible: now, or after the join round.
    fn send(&mut self, body: Body, out: &mut Outbox) {
        if !matches!(body, Body::Execute { .. }) {
            self.flush_results(out);
        }
        if self.is_joined() || self.phase == Phase::Joining && body.goes_on_in_rounds() {
            self.outgoing.send(&body);
            self.broadcast(body, out);
        } else {
            self.outgoing.postpone(body);
        }
    }

    fn broadcast(&mut self, body: Body, out: &mut Outbox) {
        let message = Message {
            protocol: PROTOCOL,
            had_quorum: !self.fresh && self.quorum.was_there(),
            from: self.config.id,
            view: self.view.id,
            round: self.round.number(),
            body,
        };
        out.push(Output::Broadcast(message));
    }

    fn event(
        &mut self,
        kind: EventKind,
        why: Option<String>,
        causes: Vec<EventId>,
        out: &mut Outbox,
    ) -> EventId {
        self.losses.observe(&kind, self.now.monotonic);
        let id = self.journal.next();
        out.push(Output::Event(Event { id, at: self.now.epoch_ms, kind, why, causes }));
        id
    }

    /// Has the alert agents run that want to know of it.
    fn alert(&mut self, occasion: &Occasion<'_>, out: &mut Outbox) {
        let runs = self.alerts.runs(occasion, self.now.epoch_ms);
        out.extend(runs.into_iter().map(Output::Alert));
    }

    fn notice(&mut self, severity: Severity, text: String, out: &mut Outbox) -> EventId {
        self.event(EventKind::Notice { severity, text, topic: None }, None, Vec::new(), out)
    }

    /// Ends this node: code 0 for good, 100 to stay down.
    fn end(&mut self, code: i32, reason: &str, out: &mut Outbox) {
        self.event(EventKind::Ended { reason: reason.to_owned() }, None, Vec::new(), out);
        self.save_changes(out);
        out.push(Output::Leave { code, reason: reason.to_owned() });
        self.phase = Phase::Ended;
        self.dc = None;
    }

    /// Has everybody told what became of operations on this host: at the end of this step, or a little later.
    fn tell_results(&mut self, finished: Vec<Finished>) {
        self.tell_results_of(&AnyNode::Cluster(self.config.id), finished);
    }

    /// The same for operations that this node carried out on this one or another.
    fn tell_results_of(&mut self, node: &AnyNode, finished: Vec<Finished>) {
        for Finished { order, entry, repeated, alarm } in finished {
            let urgent =
                order.awaited || repeated || entry.status != ExecutionStatus::Done || entry.is_failure();
            let until = if urgent { 0 } else { self.now.monotonic + BATCH_DELAY };
            let result = ResultMessage {
                node: node.clone(),
                executor: self.config.id,
                recorded: order.operation.is_recorded()
                    && entry.status != ExecutionStatus::Refused
                    && !(order.is_for_proof && interlock::is_error(&entry))
                    && !self.history.is_confirmed_by(node, &order.resource, &entry),
                on_fail: order.meta("on_fail").map(str::to_owned),
                resource: order.resource.clone(),
                agent: order.agent.clone(),
                container: order.container.clone(),
                shutdown_lock: order.shutdown_lock,
                entry,
                repeated,
                alarm,
            };
            self.outgoing.add_result(result, until);
        }
    }

    /// Sends results that something waits for, or that have waited for others long enough; and all, unless this host goes
    /// on with more operations than it has cores.
    fn flush_batched(&mut self, out: &mut Outbox) {
        if !self.outgoing.has_results() {
            return;
        }
        let operations = self.history.pending_on(&self.config.id.into()).count();
        let cores = self.config.cores as usize;
        let results = self.outgoing.take_due_results(self.now.monotonic, operations, cores);
        if !results.is_empty() {
            self.send(Body::Results(results), out);
        }
    }

    /// Sends all results there are.
    fn flush_results(&mut self, out: &mut Outbox) {
        let results = self.outgoing.take_results();
        if !results.is_empty() {
            self.send(Body::Results(results), out);
        }
    }

    fn check_deadlines(&mut self, out: &mut Outbox) {
        if self.phase == Phase::Ended {
            return;
        }
        let now = self.now.monotonic;
        let finished = self.executor.deadline(self.now, out);
        self.tell_results(finished);
        self.check_remotes(out);
        self.check_fences(out);
        if self.round.take_due(now) {
            self.proceed_without_silent(out);
        }
        if self.round.take_fenced_due(now) {
            self.proceed_without(Vec::from_iter(self.hosts.lingering()), out);
        }
        if self.incompatible.take_due(now) {
            self.resolve_incompatible(out);
        }
        if self.leaving.is_wanted() && self.has_nothing_to_leave() {
            return self.end(0, "shutdown requested before joining", out);
        }
        if self.leaving.is_overdue(now) {
            self.end(0, "the shutdown timed out: leaving with resources running", out);
        }
        if self.dc.is_some() && self.is_joined() {
            let names = self.attributes.take_due(now);
            if !names.is_empty() {
                self.send(Body::FlushAttributes { names }, out);
            }
        }
    }

    /// All learn how busy this host is, as soon as that changes.
    fn announce_load(&mut self, out: &mut Outbox) {
        // during a round its word is void, and its part in the round is said
        if matches!(self.phase, Phase::Joining | Phase::Ended) {
            return;
        }
        let threshold = self.options().load_threshold;
        let Some(load) = self.load.news(self.config.cores, threshold) else { return };
        let text = match load {
            Load::None => "the load on this host is back to normal".to_owned(),
            _ => format!("{load:?} load: fewer operations run in parallel on this host (see load-threshold)"),
        };
        self.notice(Severity::Info, text, out);
        // who is not in the cluster says so when it joins
        if self.is_joined() {
            self.send(Body::Load(load), out);
        }
    }

    /// `asker`: who wants it, if it is not this host.
    fn on_shutdown(&mut self, escalate: bool, asker: Option<Asker>, out: &mut Outbox) {
        if escalate || self.has_nothing_to_leave() {
            let reason =
                if escalate { "immediate shutdown requested" } else { "shutdown requested before joining" };
            self.end(0, reason, out);
            return;
        }
        let (node, at) = (self.config.id, self.now.epoch());
        if self.leaving.begin(at, self.now.monotonic + self.options().shutdown_escalation) {
            if self.phase == Phase::Joined {
                self.phase = Phase::ShuttingDown;
            }
            if self.fresh {
                let text = "the shutdown waits until this node has joined, so that it can leave in order";
                self.notice(Severity::Info, text.to_owned(), out);
            }
            self.restart.note_shared_change();
            self.send(Body::ShutdownRequested { node, asker, at }, out);
        }
    }

    /// No resource was left to this daemon, and no other one can take its hello and expect it to stay (rule 4.34.7).
    fn has_nothing_to_leave(&self) -> bool {
        let is_outside = self.view.members.len() < 2 || self.round.awaited_fencing().is_some();
        self.fresh && !self.restart.is_successor() && is_outside
    }

    /// Asks for the configuration to be made durable if it has changed and no write is under way.
    fn write_cib(&mut self, out: &mut Outbox) {
        if self.phase == Phase::Ended {
            return;
        }
        if let Some(serial) = self.cib_file.begin_write(self.now.monotonic) {
            let (text, digest) = self.replica.file_text();
            out.push(Output::WriteCib { serial, text, digest });
        }
    }

    /// Cluster options in force now.
    fn options(&self) -> &cib::options::ClusterOptions {
        self.replica.options(self.now.local())
    }

    /// The configuration changed: what is kept of it in another form is made anew.
    fn use_configuration(&mut self) {
        self.alerts = self.replica.alerts(std::mem::take(&mut self.alerts), self.now.local());
        self.interlock.configuration_changed();
        self.fencing.configure(self.replica.devices(self.now.local()));
    }
}

/// What comes by the hundred while much is going on, and does not look at the status in the CIB: that may go on
/// showing something older meanwhile.
fn leaves_status_alone(input: &Input) -> bool {
    match input {
        Input::OperationDone(_)
        | Input::Metadata { .. }
        | Input::CibWritten { .. }
        | Input::Watch(_)
        | Input::Load(_)
        | Input::Peers(_)
        | Input::Deadline => true,
        Input::Message(message) => {
            matches!(
                message.body,
                Body::Execute { .. } | Body::Results(_) | Body::Cancelled { .. } | Body::Watching { .. }
            )
        }
        _ => false,
    }
}
