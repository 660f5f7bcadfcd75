//! The node: one state, one entry point.
//!
//! [`Node`] owns the parts, and keeps the sequences that span several of them. Each part has a folder of its own beside this
//! one, and cannot see the node. This file has the step; the other files have the sequences, by what starts them.

mod attributes;
mod delivery;
mod fences;

use serde::{Deserialize, Serialize};

use crate::admission::Admission;
use crate::checks::Checks;
use crate::context::Context;
use crate::dc::Dc;
use crate::execution::Execution;
use crate::fencing::Fencing;
use crate::legacy::left_over;
use crate::members::Membership;
use crate::output::Outputs;
use crate::requests::Requests;
use crate::restart::Restart;
use crate::status::Status;
use crate::store::{Store, Written};
use crate::watchdog::Watchdog;
use crate::{
    Asker, Body, Config, Feature, Input, Levels, Load, Now, Outbox, Output, Phase, Planner, Restored,
    Severity,
};

pub(crate) mod health;
mod joining;
mod operations;
mod planning;
mod queries;
mod requests;

/// A cluster node. See the crate documentation for the calling discipline.
///
/// The parts stand in their order: each is passed the earlier ones that it needs, and never names a later one.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Node {
    cx: Context,
    dc: Dc,
    execution: Execution,
    fencing: Fencing,
    admission: Admission,
    restart: Restart,
    watchdog: Watchdog,
    checks: Checks,
    status: Status,
    requests: Requests,
}

impl Node {
    /// A node that has not seen a view yet. It does nothing before the first step.
    #[must_use]
    pub fn new(config: Config, restored: Restored, planner: Box<dyn Planner>) -> Node {
        let mut store = Store::new(restored.cib.as_deref(), restored.changes, restored.notices);
        store.open_migrations(left_over(&restored.leftovers, config.id, store.replica()));
        let mut execution = Execution::new(&config.name, restored.leftovers);
        let fencing = Fencing::new(config.seed, restored.silences);
        let mut output = Outputs::default();
        output.journal_mut().begin(&config.incarnation);
        let membership = Membership::new(config, restored.quorum_round);
        let mut cx = Context { now: Now::default(), membership, store, output };
        let mut restart = Restart::new(restored.is_successor, restored.start);
        restart.restore(restored.checkpoint, restored.away, restored.jobs, &mut execution, &mut cx);
        Node {
            cx,
            dc: Dc::new(planner),
            execution,
            fencing,
            admission: Admission::default(),
            restart,
            watchdog: Watchdog::new(restored.watchdog),
            checks: Checks::default(),
            status: Status::default(),
            requests: Requests::default(),
        }
    }

    /// A node that speaks other levels of the protocol than this release: for simulations of an upgrade.
    #[must_use]
    pub fn speaking(mut self, levels: Levels) -> Node {
        self.cx.membership.set_levels(levels);
        self
    }

    /// Takes one input and appends what is to be done. `now.monotonic` must not decrease from step to step.
    pub fn step(&mut self, now: Now, input: Input, outbox: &mut Outbox) {
        self.step_all(now, [input], outbox);
    }

    /// Takes inputs that were waiting together, in this order, as one step: what follows from all of them
    /// (work to hand out, a new plan) is thought of once.
    pub fn step_all(&mut self, now: Now, inputs: impl IntoIterator<Item = Input>, outbox: &mut Outbox) {
        self.cx.now = now;
        std::mem::swap(outbox, self.cx.output.outbox());
        self.run_step(&mut inputs.into_iter());
        std::mem::swap(outbox, self.cx.output.outbox());
        if self.cx.membership.has_ended() {
            self.dc.resign();
        } else if cfg!(debug_assertions) {
            self.check();
        }
    }

    fn run_step(&mut self, inputs: &mut dyn Iterator<Item = Input>) {
        while let Some(input) = inputs.next() {
            if self.cx.membership.has_ended() {
                return std::iter::once(input)
                    .chain(inputs)
                    .for_each(|it| self.fencing.linger(it, &mut self.cx));
            }
            if self.cx.membership.started().is_none() {
                self.begin();
            }
            if let Some(reason) = self.cx.store.take_unusable() {
                return self.cx.end(100, &reason);
            }
            self.take(input);
            self.execution.update_watched(&mut self.cx);
            self.watchdog.update(&self.cx);
        }
        self.fencing.check_configuration(&mut self.cx);
        self.check_deadlines();
        self.watchdog.update(&self.cx);
        let cx = &mut self.cx;
        self.checks.wake_checkers(cx);
        self.requests.serve_waiting(&mut self.admission, cx);
        self.execution.serve_connections(cx);
        self.fencing.use_free_devices(&mut self.execution, cx);
        self.fencing.watch_hosts(&mut self.execution, cx);
        self.announce_load();
        self.cx.output.flush_batched(&self.cx.membership, &self.cx.store, self.cx.now);
        self.coordinate();
        let cx = &mut self.cx;
        self.dc.watch_dc(self.fencing.token_timeout(), cx);
        self.status.announce_problems(&self.dc, cx);
        cx.output.extend(cx.store.take_unsaved_changes());
        if !cx.membership.has_ended() {
            cx.output.extend(cx.store.begin_file_write(cx.now));
        }
        self.restart.update_checkpoint(&self.execution, &self.admission, cx);
    }

    /// Asserts what must hold after every step. Costs nothing in production.
    fn check(&self) {
        let cx = &self.cx;
        cx.membership.check();
        cx.store.check(&cx.membership);
        cx.output.check(&cx.membership);
        self.dc.check(cx);
        self.execution.check(cx);
        self.fencing.check();
        self.admission.check(cx);
        self.restart.check();
        self.watchdog.check(cx);
        self.checks.check();
        self.status.check();
        self.requests.check();
    }

    fn begin(&mut self) {
        let cx = &mut self.cx;
        cx.membership.begin(cx.now);
        if let Some(start) = self.restart.start() {
            cx.event(crate::EventKind::Started(start.clone()), None, Vec::new());
        }
        for text in cx.store.take_notices() {
            cx.notice(Severity::Warning, text);
        }
        self.execution.executor_mut().begin(cx.now, cx.output.outbox());
        self.use_written(Written { has_new_configuration: true });
        self.restart.resume_jobs(&mut self.execution, &mut self.cx);
    }

    fn take(&mut self, input: Input) {
        let cx = &mut self.cx;
        match input {
            Input::View(view) => self.on_view(view),
            Input::Message(message) => self.on_message(message),
            Input::Unreadable { from, protocol } => {
                let notice = cx.membership.on_unreadable(from, &cx.known_name(from), protocol, cx.now);
                self.report(notice);
            }
            Input::Peers(peers) => cx.membership.set_peers(peers),
            Input::Ring(event) => self.fencing.on_ring(event, cx),
            Input::Request { id, client, request } => self.on_request(id, &client, request),
            Input::OperationDone(result) => self.execution.on_done(result, cx),
            Input::Watch(report) => self.execution.on_watch_report(cx.config().id.into(), report, cx),
            Input::FenceDone(result) => self.fencing.on_run_done(result, &mut self.execution, cx),
            Input::Metadata { id, metadata } => {
                self.execution.on_metadata(id, metadata, cx);
                self.fencing.on_metadata(&mut self.execution, cx);
            }
            Input::CibWritten { serial, error } => {
                let notice = cx.store.end_file_write(serial, error, cx.now);
                self.report(notice);
            }
            Input::Remote { link, event } => self.on_link(link, event),
            Input::Load(sample) => cx.membership.measure_load(sample),
            Input::Deadline => {}
            Input::Shutdown { escalate } => self.on_shutdown(escalate, None),
            Input::MessagingLost { reason } => cx.end(1, &format!("messaging lost: {reason}")),
        }
    }

    /// The membership and the store emit no events, and return their notices.
    fn report(&mut self, notice: Option<(Severity, String)>) {
        if let Some((severity, text)) = notice {
            self.cx.notice(severity, text);
        }
    }

    /// Passes a new configuration on to the parts that keep something of it. Returns whether there is one.
    fn use_written(&mut self, written: Written) -> bool {
        if written.has_new_configuration {
            self.cx.output.configure(&self.cx.store, self.cx.now);
            self.fencing.configure(&self.cx);
        }
        written.has_new_configuration
    }

    /// The monotonic millisecond at which [`Input::Deadline`] is wanted, if at all.
    #[must_use]
    pub fn next_deadline(&self) -> Option<u64> {
        if self.cx.membership.has_ended() {
            return self.fencing.lingers_until();
        }
        let may_coordinate = self.may_coordinate();
        let all = [
            self.cx.membership.next_deadline(),
            self.cx.store.next_deadline(may_coordinate && self.dc.coordinator().is_some()),
            self.cx.output.next_deadline(),
            self.dc.next_deadline(may_coordinate),
            self.execution.next_deadline(),
            self.fencing.next_deadline(&self.cx),
            self.requests.next_deadline(),
        ];
        all.into_iter().flatten().min()
    }

    fn check_deadlines(&mut self) {
        let cx = &mut self.cx;
        if cx.membership.has_ended() {
            return;
        }
        self.execution.check_deadlines(cx);
        self.fencing.check_deadlines(&mut self.execution, cx);
        cx.membership.take_overdue(cx.now).into_iter().for_each(|body| cx.broadcast(body));
        if cx.membership.take_incompatible_due(cx.now) {
            self.resolve_incompatible();
        }
        self.stop_awaiting_daemons();
        if self.cx.membership.leaving().is_wanted() && self.has_nothing_to_leave() {
            return self.cx.end(0, "shutdown requested before joining");
        }
        let cx = &mut self.cx;
        if cx.membership.leaving().is_overdue(cx.now.monotonic) {
            cx.end(0, "the shutdown timed out: leaving with resources running");
        }
        if self.dc.coordinator().is_some() && cx.is_joined() {
            let names = cx.store.take_due_attributes(cx.now);
            if !names.is_empty() {
                cx.send(Body::FlushAttributes { names });
            }
        }
    }

    /// All learn how busy this host is, as soon as that changes.
    fn announce_load(&mut self) {
        // during a round its word is void, and its part in the round is said
        if matches!(self.cx.membership.phase(), Phase::Joining | Phase::Ended) {
            return;
        }
        let threshold = self.cx.options().load_threshold;
        let Some(load) = self.cx.membership.take_new_load(threshold) else { return };
        let text = match load {
            Load::None => "the load on this host is back to normal".to_owned(),
            _ => format!("{load:?} load: fewer operations run in parallel on this host (see load-threshold)"),
        };
        self.cx.notice(Severity::Info, text);
        // who is not in the cluster says so when it joins
        if self.cx.is_joined() {
            self.cx.send(Body::Load(load));
        }
    }

    /// `asker`: who wants it, if it is not this host.
    fn on_shutdown(&mut self, escalate: bool, asker: Option<Asker>) {
        if escalate || self.has_nothing_to_leave() {
            let reason =
                if escalate { "immediate shutdown requested" } else { "shutdown requested before joining" };
            self.cx.end(0, reason);
            return;
        }
        let (node, at) = (self.cx.config().id, self.cx.now.epoch());
        let escalate_at = self.cx.now.monotonic + self.cx.options().shutdown_escalation;
        if self.cx.membership.begin_shutdown(at, escalate_at) {
            if self.cx.membership.is_fresh() {
                let text = "the shutdown waits until this node has joined, so that it can leave in order";
                self.cx.notice(Severity::Info, text.to_owned());
            }
            self.restart.note_shared_change();
            self.cx.send(Body::ShutdownRequested { node, asker, at });
        }
    }

    /// No resource was left to this daemon, and no other one can take its hello and expect it to stay (rule 4.34.7).
    fn has_nothing_to_leave(&self) -> bool {
        let is_outside =
            self.cx.view().members.len() < 2 || self.cx.membership.round().awaited_fencing().is_some();
        self.cx.membership.is_fresh() && !self.restart.is_successor() && is_outside
    }

    /// A message about stored events for this member, or the reason why none can be sent.
    pub fn address(
        &self,
        member: crate::NodeId,
        content: crate::message::StoredEvents,
    ) -> Result<crate::Message, &'static str> {
        if !self.cx.view().members.contains(&member) {
            Err("it is not in the cluster now")
        } else if !self.cx.is_joined() {
            Err("the nodes are still joining")
        } else if !self.cx.has(Feature::StoredEvents) {
            Err("some nodes run a release before 0.5.0")
        } else {
            Ok(self.cx.membership.message(Body::StoredEvents(content)))
        }
    }

    /// Sends stored events to the other members, if all of them know that message.
    pub fn share_events(&mut self, events: String, out: &mut Outbox) {
        if self.cx.has(Feature::PastEvents) {
            out.push(Output::Broadcast(self.cx.membership.message(Body::PastEvents { events })));
        }
    }
}
