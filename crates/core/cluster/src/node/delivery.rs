//! Messages in total order: what every member does alike when one is delivered.

use super::Node;
use crate::dc::Trigger;
use crate::event::{Subject, Topic};
use crate::message::{InterlockMessage, RemoteUp};
use crate::store::without_quorum;
use crate::{AnyNode, Body, CibChange, Client, Message, NodeId, Severity};

impl Node {
    /// Takes a message unless it is void (rule 4.20.5).
    pub(super) fn on_message(&mut self, message: Message) {
        if self.cx.membership.is_of_view(&message) {
            self.cx.output.journal_mut().count_delivery();
            if self.cx.membership.round().awaited_fencing().is_some() {
                self.on_message_while_out(message.round, &message.body);
            }
        }
        if !self.cx.membership.accepts(&message) {
            return;
        }
        if message.from == self.cx.config().id {
            self.cx.output.note_delivered(&message.body);
        }
        self.restart.note_delivery(&message.body);
        self.dc.hear(message.from, &self.cx);
        if self.cx.is_joined() && message.body.follows_round() {
            self.admission.note_heard(message.from);
        }
        self.deliver(message.from, message.body);
    }

    /// Does what a message says. It was sent in this view and round.
    fn deliver(&mut self, from: NodeId, body: Body) {
        let cx = &mut self.cx;
        match body {
            Body::Hello(hello) => self.on_hello(*hello),
            Body::CibCopy { version, digest, text, changes } => {
                self.on_cib_copy(from, version, &digest, &text, changes);
            }
            Body::Proceed { without } => self.on_proceed(without),
            // the last word of a run that is no member any more because it was fenced
            Body::FenceSurvived { operation, survivor } => self.on_fence_survived(from, &operation, survivor),
            Body::Unknown { kind } => {
                let notice = cx.membership.on_unknown(from, &cx.known_name(from), kind, cx.now);
                self.report(notice);
            }
            // senders wait for the end of the round; a member that a round went on without is not heard
            _ if !cx.membership.hears(from, &body) => {}
            Body::Rejoin { reason } => self.on_rejoin(from, &reason),
            Body::Asked(asked) => self.on_asked(from, *asked),
            Body::Change { operation, at } => {
                self.on_change(from, &Client::of_cluster(), &CibChange { operation, dry_run: false }, at);
            }
            Body::Attributes { updates } => _ = self.on_attributes(&updates, None),
            Body::FlushAttributes { names } => self.flush_attributes(&names),
            Body::Execute { plan, work } => self.on_execute(&plan, work),
            Body::MigrationExpected { transition, action } => {
                self.execution.on_migration_expected(transition, action, cx);
            }
            Body::Results(results) => results.into_iter().for_each(|result| self.on_result(result)),
            Body::Cancelled { key } => {
                let history = cx.history().resource(&key.node, &key.resource);
                let was_recorded = history.is_some_and(|it| it.entries.contains_key(key.key.as_str()));
                // an earlier DC or an earlier round may have cancelled a monitor that a plan counts on
                if !self.on_cancelled(&key) && was_recorded {
                    self.dc.trigger(Trigger::MonitorCancelled { resource: key.resource }, None, &mut self.cx);
                }
            }
            Body::Forget { what, at } => self.on_forget(from, &what, at),
            Body::ClearFailures { node, resource, operation, interval } => {
                self.on_clear_failures(&node, &resource, operation.as_deref(), interval);
            }
            Body::Idle { version, digest } => {
                if self.dc.on_announced_idle(from, version, digest, cx) {
                    self.on_idle();
                }
            }
            Body::Differs { version, digest } => self.dc.on_differs(from, version, digest, cx),
            Body::ShutdownRequested { node, asker, at } => self.on_shutdown_requested(node, asker, at),
            Body::FenceStarted { record, request } => self.on_fence_started(from, record, request),
            Body::FenceOffer { operation, devices, complete } => {
                self.admission.note_offer(&operation, from);
                self.fencing.on_offer(from, &operation, devices, complete, cx);
            }
            Body::FenceExecute(order) => self.on_fence_execute(order),
            Body::FenceExecuted { operation, attempt, status, reason } => {
                self.fencing.on_executed(&operation, attempt, status, &reason, cx);
            }
            Body::FenceWithdrawn { operations } => {
                operations.iter().for_each(|id| self.fencing.on_withdrawn(id, &mut self.execution, cx));
            }
            Body::FenceDone(record) => self.on_fence_done(record),
            Body::FenceWasLate { operation } => self.on_late_fencing(from, &operation),
            Body::Interlock(message) => self.on_interlock(from, message),
            // the daemon stores them
            Body::PastEvents { .. } | Body::StoredEvents(_) => {}
            Body::Watching { node, resource, subject } => cx.store.note_watching(&node, &resource, subject),
            Body::Waits(published) => self.status.on_waits(published, &mut self.admission, cx),
            Body::Query => self.dc.on_query(from, cx),
            Body::Answer => {}
            Body::Checks(message) => self.checks.on_message(message, cx),
            Body::PowerChecked(check) => self.fencing.on_power_checked(check, cx),
            Body::Load(load) => cx.membership.set_load(from, load),
            Body::GuestFenced { name, at } => self.note_node_down(&name, at),
            Body::RemoteUp(up) => self.on_remote_up(from, &up),
            Body::RemoteDown { name, is_vacated } => self.on_remote_down(&name, is_vacated),
            Body::RemoteMaintenance { nodes } => cx.store.write_remote_maintenance(&nodes, &cx.membership),
        }
    }

    fn on_interlock(&mut self, from: NodeId, message: InterlockMessage) {
        if self.admission.on_message(
            from,
            message,
            &mut self.dc,
            &mut self.execution,
            &self.fencing,
            &mut self.cx,
        ) {
            self.status.outdate_waits();
        }
    }

    /// Everybody learns that a remote node can run resources.
    fn on_remote_up(&mut self, from: NodeId, up: &RemoteUp) {
        let (name, cx) = (&up.name, &mut self.cx);
        cx.membership.begin_run(AnyNode::Remote(name.clone()), up.run.clone());
        self.admission.on_remote_up(name, cx);
        let written = cx.store.write_remote_up(from, up, &cx.membership, cx.now);
        self.use_written(written);
        if !self.cx.replica().states().root.have_quorum {
            self.on_attributes(&[without_quorum(name, true)], None);
        }
        let text = format!("{name} is connected through {}", self.cx.name_of(from));
        let event = self.cx.notice_about(Topic::Connected, Subject::node(name), Severity::Info, text);
        self.dc.trigger(Trigger::Connected(name.as_str().into()), Some(event), &mut self.cx);
    }

    /// Everybody learns that a remote node's connection was ended (rule 4.73.2).
    fn on_remote_down(&mut self, name: &str, is_vacated: bool) {
        let cx = &mut self.cx;
        cx.store.forget_remote_attributes(name, &cx.membership);
        self.admission.note_departure(&AnyNode::Remote(name.to_owned()), &self.fencing, cx);
        if cx.store.write_remote_down(name, is_vacated, &cx.membership) {
            let text = format!("{name} is not connected any more");
            let event = cx.notice_about(Topic::Disconnected, Subject::node(name), Severity::Info, text);
            self.dc.trigger(Trigger::Disconnected(name.into()), Some(event), cx);
        }
    }
}
