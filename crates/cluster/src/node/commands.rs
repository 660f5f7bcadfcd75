//! Commands in total order: what every member does alike when one is delivered.
//!
//! # Operations on remote nodes
//!
//! [`Work`] names two nodes: `node`, where the operation takes place, and `executor`, the member that carries it out. They
//! differ for remote, guest and bundle nodes: there the executor is the member that holds the connection, which the
//! scheduler names as the action's router. Everybody notes the operation as under way on `node`
//! ([`InFlightKey::node`]), so a copy of a clone on the remote node is never mistaken for the one on its executor.
//!
//! The executor hands the task to its connection (`perform_remotely`), never to [`crate::executor::Executor`], which has
//! one queue for each resource *of this host*. What became of it goes to all with `tell_results_of`, which takes the node.
//! The last result of a connection resource says who holds the connection ([`crate::history::History::executor_of`]); that
//! member presents the remote node's history in join rounds, and if there is none the CIB's status does.

use cib::live::HistoryChange;
use cib::status::NodeState;
use xml::Document;

use super::Node;
use super::clients::unknown_node;
use super::edits::{delete, modify_status};
use super::hosts::states;
use super::joining::SHUTDOWN;
use super::members::{Member, Members};
use super::pretended::Pretended;
use super::trigger::Trigger;
use crate::NodeName;
use crate::alerts::Occasion;
use crate::attributes::{AttributeChange, Updated};
use crate::changes::Made;
use crate::event::{Asker, EventKind, Severity};
use crate::executor::Job;
use crate::history::{Entry, InFlight, InFlightKey};
use crate::interface::Outbox;
use crate::join::FEATURE_SET;
use crate::membership::{AnyNode, NodeId};
use crate::message::{Body, PlanNotice, ResultMessage, Task, Work};
use crate::operation::{ExecutionStatus, ExitCode, Op};
use crate::protocol::Feature;
use crate::replica::Replica;
use crate::replica::{Version, node_state_path};
use crate::request::{
    AttributeAction, AttributeUpdate, CibChange, Client, Edit, Phase, Refusal, RefusalCode, Reply,
};

impl Node {
    /// Does what a message says. It was sent in this view and round.
    pub(super) fn deliver(&mut self, from: NodeId, body: Body, out: &mut Outbox) {
        match body {
            Body::Hello(hello) => self.on_hello(*hello, out),
            Body::CibCopy { version, digest, text, changes } => {
                self.on_cib_copy(from, version, &digest, &text, changes, out);
            }
            Body::Proceed { without } => self.on_proceed(without, out),
            // the last word of a run that is no member any more because it was fenced
            Body::FenceSurvived { operation, survivor } => {
                self.on_fence_survived(from, &operation, survivor, out)
            }
            Body::Unknown { kind } => self.on_unknown(from, kind, out),
            // senders wait for the end of the round; a member that a round went on without is not heard
            _ if !self.hears(from, &body) => {}
            Body::Rejoin { reason } => self.on_rejoin(from, &reason, out),
            Body::Asked(asked) => self.on_asked(from, *asked, out),
            Body::Change { operation, at } => {
                let change = CibChange { operation, dry_run: false };
                self.on_change(from, &Client::of_cluster(), &change, at, out);
            }
            Body::Attributes { updates } => {
                self.on_attributes(&updates, None, out);
            }
            Body::FlushAttributes { names } => self.flush_attributes(&names, out),
            Body::Execute { plan, work } => self.on_execute(&plan, work, out),
            Body::MigrationExpected { transition, action } => {
                self.on_migration_expected(transition, action, out)
            }
            Body::Results(results) => results.into_iter().for_each(|result| self.on_result(result, out)),
            Body::Cancelled { key } => {
                let history = self.history.resource(&key.node, &key.resource);
                let was_recorded = history.is_some_and(|it| it.entries.contains_key(key.key.as_str()));
                // an earlier DC or an earlier round may have cancelled a monitor that a plan counts on
                if !self.on_cancelled(&key) && was_recorded {
                    self.trigger(Trigger::MonitorCancelled { resource: key.resource }, None);
                }
            }
            Body::Forget { what, at } => self.on_forget(from, &what, at, out),
            Body::ClearFailures { node, resource, operation, interval } => {
                self.on_clear_failures(&node, &resource, operation.as_deref(), interval, out);
            }
            Body::Idle { version, digest } => self.on_announced_idle(from, version, digest, out),
            Body::Differs { version, digest } => self.on_differs(from, version, digest, out),
            Body::ShutdownRequested { node, asker, at } => self.on_shutdown_requested(node, asker, at, out),
            Body::FenceStarted { record, request } => self.on_fence_started(from, record, request, out),
            Body::FenceOffer { operation, devices, complete } => {
                self.on_fence_offer(from, &operation, devices, complete, out);
            }
            Body::FenceExecute(order) => self.on_fence_execute(order, out),
            Body::FenceExecuted { operation, attempt, status, reason } => {
                self.on_fence_executed(&operation, attempt, status, &reason, out);
            }
            Body::FenceWithdrawn { operations } => self.on_fence_withdrawn(&operations, out),
            Body::FenceDone(record) => self.on_fence_done(record, out),
            Body::FenceWasLate { operation } => self.on_late_fencing(from, &operation, out),
            Body::Interlock(message) => self.on_interlock(from, message, out),
            // the daemon stores them
            Body::PastEvents { .. } => {}
            Body::Watching { node, resource, subject } => self.on_watching(&node, &resource, subject),
            Body::Waits(published) => self.on_waits(published),
            Body::Query => self.on_query(from, out),
            Body::Answer => {}
            Body::Checks(message) => self.on_check_message(message, out),
            Body::PowerChecked(check) => self.on_power_checked(check, out),
            Body::Load(load) => {
                self.members.set_load(from, load);
            }
            Body::GuestFenced { name, at } => self.note_node_down(&name, at, out),
            Body::RemoteUp(up) => self.on_remote_up(from, &up, out),
            Body::RemoteDown { name, is_vacated } => self.on_remote_down(&name, is_vacated, out),
            Body::RemoteMaintenance { nodes } => self.on_remote_maintenance(&nodes),
        }
    }

    fn hears(&self, from: NodeId, body: &Body) -> bool {
        match self.phase {
            Phase::Joining => body.goes_on_in_rounds() && !self.hosts.lingers(from),
            // a node that has stayed out during the fencing of its earlier daemon
            _ if matches!(body, Body::Rejoin { .. }) && self.hosts.lingers(from) => {
                self.is_joined() && self.has(Feature::OutWhileFenced)
            }
            _ => self.is_joined() && self.members.contains(from),
        }
    }

    /// Consequences of any change of the replica. `before`: the version before it.
    pub(super) fn after_own_change(&mut self, before: Version) -> bool {
        let after = self.replica.version();
        if after != before {
            self.idle.clear();
        }
        let configuration = (before.admin_epoch, before.epoch) != (after.admin_epoch, after.epoch);
        if configuration {
            self.cib_file.outdate();
            self.use_configuration();
            self.note_change_without_quorum(before);
        }
        configuration
    }

    /// Applies changes of the status that follow from commands. They cannot be refused but by a bug.
    pub(super) fn write_status(&mut self, changes: &[Edit]) {
        self.write_own(changes, 0);
    }

    /// The same for changes that concern the configuration as well. `at`: epoch seconds, from the command.
    pub(super) fn write_own(&mut self, changes: &[Edit], at: i64) {
        if changes.is_empty() {
            return;
        }
        self.flush_history();
        let before = self.replica.version();
        let origin = self.dc().unwrap_or_default().to_owned();
        let outcome = self.replica.apply(changes, &origin, at);
        debug_assert!(outcome.is_ok(), "own change refused: {outcome:?}: {changes:?}");
        self.after_own_change(before);
    }

    /// `client`: whose change it is.
    pub(super) fn on_change(
        &mut self,
        from: NodeId,
        client: &Client,
        change: &CibChange,
        at: i64,
        out: &mut Outbox,
    ) -> Reply {
        let before = self.replica.version();
        self.restart.note_shared_change();
        let origin = self.name_of(from);
        let asked_here = from == self.config.id && !change.dry_run;
        let present = self.now.local();
        let typos = if asked_here { self.replica.typos(client, present) } else { Default::default() };
        // the DC has the oldest (rule 4.21.3)
        let dc = self.members.dc().and_then(|dc| self.members.get(dc));
        let feature_set = dc.map_or(FEATURE_SET, Member::feature_set).to_owned();
        let was = (!change.dry_run).then(|| self.replica.configuration());
        let outcome = self.replica.change(
            change,
            client,
            &origin,
            at,
            &feature_set,
            self.has(Feature::LimitsOnDelivery),
        );
        let mut reply = match outcome {
            Ok(changed) if change.dry_run => Reply::Xml(changed.would_be.unwrap_or_default()),
            Ok(changed) => {
                let mut warnings = changed.warnings;
                if changed.root {
                    self.cib_file.outdate();
                }
                let after = self.replica.version();
                let configuration = self.after_own_change(before);
                if let Some(was) = was.filter(|_| configuration) {
                    self.note_writers_of_permanent(&was, from);
                    self.remember_change(&was, client, &origin, at);
                }
                if after != before {
                    let kind = EventKind::CibChanged {
                        version: after.to_string(),
                        configuration,
                        asker: client.at(&origin),
                    };
                    let event = self.event(kind, None, Vec::new(), out);
                    let what =
                        if configuration { Trigger::ConfigurationChanged } else { Trigger::CibChanged };
                    self.trigger(what, Some(event));
                }
                if asked_here && configuration {
                    warnings.extend(self.replica.typos(client, present).since(&typos));
                    for warning in &warnings {
                        self.notice(Severity::Warning, warning.clone(), out);
                    }
                }
                Reply::Changed { version: after.to_string(), configuration, warnings }
            }
            Err(refusal) => Reply::Refused(refusal),
        };
        if self.replica.version() != before && touches_node_states(&change.operation) {
            // the part of the CIB that the cluster maintains was replaced (rule 4.23.9): a join round restores it
            self.notice(Severity::Info, "node states were replaced: all members join again".to_owned(), out);
            self.join_again(out);
        } else if self.replica.version() != before {
            self.restore_members(&mut reply, asked_here, out);
        }
        reply
    }

    /// A change has removed or renamed the entry of a member, whose resources would then be started again elsewhere. The DC
    /// plans nothing before a join round has restored it (rule 4.24.8).
    fn restore_members(&mut self, reply: &mut Reply, asked_here: bool, out: &mut Outbox) {
        if !asked_here && !self.is_dc() {
            return;
        }
        let nodes = self.replica.cluster_nodes();
        let is_missing = |id: &NodeId| {
            let (name, id) = (self.name_of(*id), id.to_string());
            !nodes.iter().any(|it| it.0 == id && it.1 == name) || !self.replica.has(&node_state_path(&id))
        };
        let missing: Vec<String> = self.members.ids().filter(is_missing).map(|id| self.name_of(id)).collect();
        if missing.is_empty() {
            return;
        }
        let reason = crate::restored_members(&missing);
        if let Reply::Changed { warnings, .. } = reply {
            warnings.push(reason.clone());
        }
        if self.is_dc() {
            self.send(Body::Rejoin { reason }, out);
        }
    }

    fn remember_change(&mut self, before: &Document, client: &Client, node: &str, at: i64) {
        let (after, version) = (self.replica.configuration(), self.replica.version().to_string());
        let made = Made { before, after: &after, client, node, at, version, level: self.level() };
        self.has_unsaved_changes |= self.changes.note(&made);
        self.confirm_configuration();
    }

    /// `asker`: who wants it, if it is not the cluster itself.
    pub(super) fn on_attributes(
        &mut self,
        updates: &[AttributeUpdate],
        asker: Option<&Asker>,
        out: &mut Outbox,
    ) -> Reply {
        let mut reply = Reply::Done;
        for update in updates {
            let node = update.node.clone().unwrap_or_default();
            let is_kept =
                update.allow_unknown_node && !node.is_empty() && self.has(Feature::AttributesOfUnknownNodes);
            let Some(node) = self.attribute_node(&node).or_else(|| is_kept.then(|| node.clone())) else {
                reply = refused(RefusalCode::NotFound, format!("unknown node {node}"));
                continue;
            };
            for one in self.expand_pattern(update, &mut reply) {
                let one = AttributeUpdate { node: Some(node.clone()), ..one };
                let updated = self.attributes.update(&one, &node, self.now.monotonic);
                self.after_update(updated, asker, out);
            }
        }
        reply
    }

    fn after_update(&mut self, updated: Updated, asker: Option<&Asker>, out: &mut Outbox) {
        for change in updated.changes {
            if let Some(sender) = asker.and_then(|asker| self.member_id(&asker.origin)) {
                self.note_writers(&change.name, sender, updated.write.contains(&change.name));
            }
            let what =
                Trigger::AttributeChanged { name: change.name.clone(), node: change.node.as_str().into() };
            let matters = self.may_matter(&change.name);
            let AttributeChange { name, node, value } = change;
            let kind = EventKind::AttributeChanged { name, node, value, asker: asker.cloned() };
            let event = self.event(kind, None, Vec::new(), out);
            if matters && !updated.write.is_empty() {
                self.trigger(what, Some(event));
            }
        }
        self.flush_attributes(&updated.write, out);
    }

    /// The updates an expression stands for (rule 4.27.1).
    pub(super) fn expand_pattern(&self, update: &AttributeUpdate, reply: &mut Reply) -> Vec<AttributeUpdate> {
        if !update.pattern {
            return vec![update.clone()];
        }
        let Some(names) = self.names_like(&update.name) else {
            *reply = refused(RefusalCode::Invalid, format!("{} is not a regular expression", update.name));
            return Vec::new();
        };
        if names.is_empty() && matches!(update.action, AttributeAction::Set(_)) {
            *reply = refused(RefusalCode::NotFound, format!("no attribute matches {}", update.name));
        }
        names.into_iter().map(|name| AttributeUpdate { name, pattern: false, ..update.clone() }).collect()
    }

    /// The attributes that an expression stands for; nothing if it is none.
    pub(super) fn names_like(&self, expression: &str) -> Option<Vec<String>> {
        let pattern = cib::pattern::Pattern::expression(expression).ok()?;
        Some(
            self.attributes
                .table()
                .names("", None)
                .into_iter()
                .filter(|name| pattern.matches(name))
                .collect(),
        )
    }

    /// The node's name as the cluster writes it; nothing for unknown ones.
    pub(super) fn attribute_node(&self, name: &str) -> Option<String> {
        if let Some(member) = self.member_id(name) {
            return Some(self.name_of(member));
        }
        let known = self
            .replica
            .all_nodes()
            .into_iter()
            .find(|(id, known)| known == name || NodeName::same(name, id));
        known.map(|(_, name)| name.to_string())
    }

    pub(super) fn flush_attributes(&mut self, names: &[String], out: &mut Outbox) {
        if names.is_empty() {
            return;
        }
        let mut changes = Vec::new();
        for name in names {
            let flush =
                self.attributes.flush(name, &|node| id_in_status(node, &self.members, &[], &self.replica));
            changes.extend(flush.delete.into_iter().map(delete));
            changes.extend(flush.modify.into_iter().map(modify_status));
            // every node writes them; one of them tells (rule 4.11.5)
            for change in flush.changes.iter().filter(|_| self.is_dc()).collect::<Vec<_>>() {
                let id = id_in_status(&change.node, &self.members, &[], &self.replica);
                let (name, node) = (change.name.as_str(), change.node.as_str());
                let value = change.value.as_deref();
                self.alert(
                    &Occasion::Attribute { name, node, id: id.as_deref().unwrap_or(node), value },
                    out,
                );
            }
        }
        if names.iter().any(|name| self.may_matter(name)) {
            self.write_status(&changes);
            self.trigger(Trigger::AttributesWritten, None);
            if let Some(dc) = &mut self.dc {
                dc.note_attributes(names);
                names.iter().for_each(|name| dc.abort(&self.replica.readers_of(name)));
            }
        } else {
            // a cluster at rest stays so: there is nothing to be done about it
            let was_idle = self.idle.is_idle();
            self.write_status(&changes);
            if was_idle {
                self.on_idle(out);
            }
        }
    }

    /// Whether a node attribute can change a plan: one that the scheduler knows, or that the configuration names.
    pub(super) fn may_matter(&self, attribute: &str) -> bool {
        attribute.starts_with('#')
            || scheduler::knows_attribute(attribute)
            || self.replica.mentions(attribute)
    }

    fn on_execute(&mut self, plan: &PlanNotice, mut work: Vec<Work>, out: &mut Outbox) {
        self.clear_idle();
        // a join round may have discarded the first message, or added this node
        if plan.first || self.journal.plan_of(plan.transition).is_empty() {
            let causes = self.journal.take_reasons(&plan.because);
            let kind = EventKind::Planned {
                transition: plan.transition,
                actions: plan.actions,
                summary: plan.summary.clone(),
            };
            let event = self.event(kind, Some(plan.because.join("; ")), causes, out);
            self.journal.planned(plan.transition, event);
        }
        if plan.first {
            self.review_proofs(out);
        }
        let actions = Vec::from_iter(work.iter().map(|item| item.action));
        if self.has(Feature::NoWorkForFenced) {
            // its executor was fenced while this message was on its way; that has triggered a new plan
            work.retain(|item| self.members.contains(item.executor));
        }
        // rule 4.15.3: before any agent is started
        self.note_pending(plan, &work);
        self.note_starts_without_absent(&work);
        self.as_dc(|dc, context| dc.delivered(plan.transition, &actions, context));
        for item in work {
            self.journal_start(plan.transition, &item, out);
            if matches!(item.task, Task::Shutdown) {
                self.note_leaving(item.executor);
            }
            if !self.admit(&item, out) {
                continue;
            }
            let (transition, own) = (plan.transition, self.config.id);
            match self.receiver_of(&item) {
                Some(receiver) if receiver == own => {
                    self.send(Body::MigrationExpected { transition, action: item.action }, out);
                }
                _ if item.executor != own => {}
                Some(_) => self.departures.hold(transition, item),
                None => self.begin_task(item.node, item.task, out),
            }
        }
        self.ask_for_acknowledgements(out);
    }

    /// Begins work of which this node is the executor.
    pub(super) fn begin_task(&mut self, node: AnyNode, task: Task, out: &mut Outbox) {
        match node {
            AnyNode::Cluster(_) => self.perform(task, out),
            AnyNode::Remote(name) => self.perform_remotely(&name, task, out),
        }
    }

    /// From now on the member is expected to go, which also disarms its watchdog.
    fn note_leaving(&mut self, member: NodeId) {
        self.write_status(&[states::leaving(&member.into())]);
        self.note_departure(&member.into());
        self.hosts.note_leaving(member, self.members.run(member));
        if member == self.config.id {
            self.leaving.note_order();
        }
    }

    /// Everybody writes the pending entries (rule 4.29.6).
    fn note_pending(&mut self, plan: &PlanNotice, work: &[Work]) {
        let mut changed = Vec::new();
        for item in work {
            let Task::Run(order) = &item.task else { continue };
            let key = in_flight_key(&item.node, order);
            let mut operation = order.in_flight(item.executor, plan.at);
            // the CIB is all that tells of a start on a remote node once its connection is lost
            operation.recorded |= matches!(item.node, AnyNode::Remote(_)) && operation.entry.changes_state();
            let (node, resource) = (key.node.clone(), key.resource.clone());
            let recorded = operation.recorded;
            self.note_migration(&key, &operation);
            self.history.in_flight.insert(key, operation);
            if recorded {
                changed.push((node, resource));
            }
        }
        self.show_histories(changed.iter().map(|(node, resource)| (node, resource.as_str())));
    }

    /// Makes the CIB show what is known of these resources on these nodes, as one step, whose text may come later.
    fn show_histories<'a>(&mut self, of: impl Iterator<Item = (&'a AnyNode, &'a str)>) {
        let mut of = of.peekable();
        if of.peek().is_some() {
            self.replica.defer_history(&self.history, of);
            self.idle.clear();
        }
    }

    /// The same at once, and without a step if everything is shown so already.
    pub(super) fn write_histories<'a>(&mut self, of: impl IntoIterator<Item = (&'a AnyNode, &'a str)>) {
        self.flush_history();
        let before = self.replica.version();
        let changes: Vec<HistoryChange<'_>> =
            of.into_iter().map(|(node, resource)| self.history.change(node, resource)).collect();
        self.replica.write_histories(&changes);
        self.after_own_change(before);
    }

    pub(super) fn show_history(&mut self, node: &AnyNode, resource: &str) {
        self.show_histories(std::iter::once((node, resource)));
    }

    fn journal_start(&mut self, transition: u64, item: &Work, out: &mut Outbox) {
        let node = Some(self.name_of_any(&item.node));
        let (operation, resource) = match &item.task {
            Task::Run(order) => (order.operation.to_string(), Some(order.resource.clone())),
            Task::Cancel { resource, key } => (format!("cancel {key}"), Some(resource.clone())),
            Task::Shutdown => ("shutdown".to_owned(), None),
        };
        let probe =
            matches!(&item.task, Task::Run(order) if order.operation == Op::Monitor && order.interval == 0);
        let kind =
            EventKind::ActionStarted { transition, action: item.action, operation, resource, node, probe };
        let event = self.event(kind, item.reason.clone(), self.journal.plan_of(transition), out);
        if let Task::Run(order) = &item.task {
            self.journal.operation_started(in_flight_key(&item.node, order), event);
        }
    }

    fn perform(&mut self, task: Task, out: &mut Outbox) {
        match task {
            // the DC cannot have known yet that this node leaves
            Task::Run(order) if order.operation == Op::Start && self.is_leaving() => {
                let refused = self.executor.refuse(*order, "this node is shutting down", self.now);
                self.tell_results(vec![refused]);
            }
            Task::Run(order) => {
                let finished = self.executor.order(*order, self.now, out);
                self.tell_results(finished);
            }
            Task::Cancel { resource, key } => {
                let finished = self.executor.cancel(&resource, &key, out);
                self.tell_results(finished);
                let key = InFlightKey { node: self.config.id.into(), resource, key };
                self.send(Body::Cancelled { key }, out);
            }
            Task::Shutdown => self.leave_as_planned(out),
        }
    }

    /// All that the plan wanted stopped is; the plan waited for what was under way (rule 4.10.12).
    fn leave_as_planned(&mut self, out: &mut Outbox) {
        let active = self.executor.leave(out);
        if !active.is_empty() {
            let mut text = format!("leaving with resources that stay active: {}", active.join(", "));
            if let Some(warning) = self.watchdog_warning() {
                text = format!("{text}. {warning}");
            }
            self.notice(Severity::Warning, text, out);
        }
        self.end(0, "shut down as planned", out);
    }

    fn on_result(&mut self, result: ResultMessage, out: &mut Outbox) {
        let key = InFlightKey {
            node: result.node.clone(),
            resource: result.resource.clone(),
            key: result.entry.key.clone(),
        };
        let same_order = |operation: &InFlight| operation.entry.transition_key == result.entry.transition_key;
        let in_flight = self.history.in_flight.get(&key).filter(|one| !result.repeated && same_order(one));
        let was_in_flight = in_flight.is_some();
        let was_shown = in_flight.is_some_and(|operation| operation.recorded);
        if was_in_flight {
            self.history.in_flight.remove(&key);
        }
        let known = self.already_recorded(&result);
        if result.recorded
            && result.entry.status != ExecutionStatus::Cancelled
            && !self.is_late(&result, was_in_flight)
        {
            self.record(&result);
            if !known && !self.has_interlock() {
                self.doubt_target(&result);
            }
        } else if was_in_flight && result.entry.exit_code == ExitCode::PENDING && result.entry.changes_state()
        {
            // the connection to its remote node was ended meanwhile
            let history = self.history.resource_mut(&result.node, &result.resource, &result.agent);
            history.record_interrupted(&result.resource, &result.entry);
            self.show_history(&result.node, &result.resource);
        } else if was_shown {
            self.show_history(&result.node, &result.resource);
        }
        self.note_result_for_restart(&result);
        self.take_proof_of_result(&result);
        self.review_migrations(out);
        let event = self.journal_result(&key, &result, out);
        // where it ran, and not for a probe that found what it should (rule 4.11.5)
        let as_expected = result.entry.is_probe() && !result.entry.is_failure();
        let is_result = result.entry.status != ExecutionStatus::Pending;
        if result.executor == self.config.id && !known && !as_expected && is_result {
            self.alert(&Occasion::Resource { resource: &result.resource, entry: &result.entry }, out);
        }
        self.on_result_as_dc(&key, &result, was_in_flight, known, event, out);
        if result.entry.operation == Op::Stop && matches!(&*result.agent.agent_type, "podman" | "docker") {
            // a bundle's connection loses its address with the container, so the next plan clears its failures
            self.trigger(Trigger::ContainerStopped { resource: result.resource }, Some(event));
        }
    }

    fn already_recorded(&self, result: &ResultMessage) -> bool {
        let history = self.history.resource(&result.node, &result.resource);
        history.is_some_and(|history| {
            history.entries.values().any(|entry| {
                entry.call_id == result.entry.call_id && entry.transition_key == result.entry.transition_key
            })
        })
    }

    /// Whether the recurring operation had been ended when its result was on its way: what it watched was forgotten, or
    /// its connection was taken over. Alone it would pass for the whole history, and nobody would watch the resource any more.
    fn is_late(&self, result: &ResultMessage, was_in_flight: bool) -> bool {
        let history = self.history.resource(&result.node, &result.resource);
        let is_left = || !result.entry.is_failure() && self.is_taken_from(&result.node, result.executor);
        // a monitor with role=Stopped also runs where the resource is never probed
        let stands_alone = self.has(Feature::MonitorWithoutProbe)
            && result.entry.expected == ExitCode::NOT_RUNNING
            && (was_in_flight || history.is_some());
        let has_beginning = || stands_alone || history.is_some_and(|it| it.has_beginning(&result.resource));
        result.entry.interval > 0 && (is_left() || !has_beginning())
    }

    fn record(&mut self, result: &ResultMessage) {
        if let AnyNode::Remote(name) = &result.node {
            self.count_remote_call(name, result.entry.call_id);
        }
        let has_interlock = self.has_interlock();
        let last_change = self.history.time_by_migrations(&result.node, &result.resource, &result.entry);
        let history = self.history.resource_mut(&result.node, &result.resource, &result.agent);
        if history.agent != result.agent {
            history.agent = result.agent.clone();
        }
        if result.container.is_some() {
            history.container.clone_from(&result.container);
        }
        if result.entry.keeps_shutdown_lock() {
            history.shutdown_lock = result.shutdown_lock.or(history.shutdown_lock);
        } else if history.shutdown_lock.is_some() {
            history.shutdown_lock = Some(0);
        }
        if last_change == result.entry.last_change {
            history.record(&result.resource, &result.entry);
        } else {
            history.record(&result.resource, &Entry { last_change, ..result.entry.clone() });
        }
        if has_interlock {
            history.forget_abandoned_migration(&result.resource);
        }
        for other in self.history.follow_migrations(&result.node, &result.resource, &result.entry) {
            self.show_history(&other, &result.resource);
        }
        self.show_history(&result.node, &result.resource);
    }

    fn journal_result(
        &mut self,
        key: &InFlightKey,
        result: &ResultMessage,
        out: &mut Outbox,
    ) -> crate::EventId {
        let causes = Vec::from_iter(self.journal.operation_ended(key));
        let entry = &result.entry;
        let kind = EventKind::OperationDone {
            through: matches!(result.node, AnyNode::Remote(_)).then(|| self.name_of(result.executor)),
            node: self.name_of_any(&result.node),
            resource: result.resource.clone(),
            action: entry.action().to_string(),
            interval: entry.interval,
            status: entry.status.text().to_owned(),
            exit_code: entry.exit_code.0,
            expected: (entry.expected != entry.exit_code).then_some(entry.expected.0),
            exit_reason: entry.exit_reason.clone(),
            executed: entry.executed,
            failed: entry.is_failure() && !entry.has_found(),
            detected_after: result.alarm.as_ref().map(|alarm| alarm.age),
        };
        self.event(kind, result.alarm.as_ref().map(|alarm| alarm.cause.clone()), causes, out)
    }

    /// Returns whether a transition of this node was waiting for it.
    pub(super) fn on_cancelled(&mut self, key: &InFlightKey) -> bool {
        self.history.in_flight.remove(key);
        if let Some(history) =
            self.history.nodes.get_mut(&key.node).and_then(|all| all.get_mut(&key.resource))
        {
            history.entries.remove(key.key.as_str());
            self.show_history(&key.node, &key.resource);
        }
        self.dc.as_mut().is_some_and(|dc| dc.on_cancelled(key))
    }

    fn on_clear_failures(
        &mut self,
        node: &str,
        resource: &str,
        operation: Option<&str>,
        interval: u64,
        out: &mut Outbox,
    ) {
        let names = self.failure_attributes(node, resource, operation, Some(interval));
        for name in &names {
            let updated =
                self.attributes.update(&AttributeUpdate::delete(node, name), node, self.now.monotonic);
            self.after_update(updated, None, out);
        }
        if let Some(node) = self.any_node(node) {
            self.forget_failures(&node, resource, out);
            let slot = crate::history::slot(resource, "last_failure");
            let meant = |entry: &Entry| {
                operation
                    .is_none_or(|operation| entry.operation == operation.into() && entry.interval == interval)
            };
            let history = self.history.nodes.get_mut(&node).and_then(|all| all.get_mut(resource));
            if let Some(history) =
                history.filter(|history| history.entries.get(&slot).is_some_and(|one| meant(one)))
            {
                history.entries.remove(&slot);
                self.show_history(&node, resource);
            }
        }
        self.trigger(Trigger::FailuresCleared { resource: resource.to_owned(), node: node.into() }, None);
    }

    /// What goes on failing here, or on a remote node, is told again.
    pub(super) fn forget_failures(&mut self, node: &AnyNode, resource: &str, out: &mut Outbox) {
        match node {
            AnyNode::Cluster(id) if *id == self.config.id => self.executor.forget_failures(resource),
            AnyNode::Cluster(_) => {}
            AnyNode::Remote(name) => self.forget_failures_remotely(name, resource, out),
        }
    }

    fn on_shutdown_requested(&mut self, node: NodeId, asker: Option<Asker>, at: i64, out: &mut Outbox) {
        let name = self.name_of(node);
        let kind = EventKind::ShutdownRequested { node: name.clone(), asker };
        let event = self.event(kind, None, Vec::new(), out);
        let updated = self.attributes.update(
            &AttributeUpdate::set(&name, SHUTDOWN, &at.to_string()),
            &name,
            self.now.monotonic,
        );
        self.after_update(updated, None, out);
        self.trigger(Trigger::ShutdownRequested(name.into()), Some(event));
    }

    /// A pretended failure (rule 4.36.3).
    pub(super) fn on_fail_resource(&mut self, resource: &str, node: &str, out: &mut Outbox) -> Reply {
        let found = self.any_node(node).and_then(|place| {
            let history = self.history.resource(&place, resource)?;
            // this result replaces the one that records the role, and a promoted instance must be demoted before its stop
            let is_promoted = history.last(resource).is_some_and(Entry::leaves_promoted);
            let exit_code = if is_promoted { ExitCode::FAILED_PROMOTED } else { ExitCode::ERROR };
            Some((self.history.executor_of(&place)?, place, history.agent.clone(), exit_code))
        });
        let Some((executor, place, agent, exit_code)) = found else {
            let text = format!(
                "{resource} has no history on {node}: only a resource that was run there can be failed"
            );
            return refused(RefusalCode::NotFound, text);
        };
        if executor == self.config.id {
            let failure = Pretended {
                resource,
                agent,
                operation: Op::AsyncMonitor,
                exit_code,
                reason: "Simulated failure",
            };
            self.pretend(&place, failure, out);
        }
        Reply::Done
    }

    /// Finished fencing operations are forgotten, of one node or of all.
    pub(super) fn forget_fencing(&mut self, target: Option<&str>, out: &mut Outbox) -> Reply {
        self.fencing.forget(target);
        let of = target.map(|name| format!(" of {name}")).unwrap_or_default();
        let how = format!("the fencing history{of} was cleared");
        self.event(EventKind::FenceHistoryChanged { how }, None, Vec::new(), out);
        Reply::Done
    }

    /// A node that is down is forgotten (rule 4.24.5).
    pub(super) fn on_remove_node(&mut self, name: &str, at: i64) -> Reply {
        if self.member_id(name).is_some() {
            let text = format!("{name} is a member: stop the cluster there before removing it");
            return refused(RefusalCode::Invalid, text);
        }
        let known = self.replica.node_named(name);
        // of a deleted remote node only the state is left (rule 4.86.1)
        let deleted =
            self.remote_state(name).filter(|state| state.remote_node).map(|_| (name.to_owned(), name.into()));
        let Some((id, name)) = known.or(deleted) else {
            return Reply::Refused(unknown_node(name));
        };
        if let node @ AnyNode::Remote(_) = AnyNode::from_id(&id) {
            if self.history.executor_of(&node).is_some() {
                return refused(
                    RefusalCode::Invalid,
                    format!("{name} is connected: delete its resource first"),
                );
            }
            self.history.forget_node(&node);
        }
        self.attributes.forget_node(&name);
        self.fencing.forget_failures(&name);
        let changes = [
            delete(format!("/cib/configuration/nodes/node[@id={}]", xml::xpath::literal(&id))),
            delete(node_state_path(&id)),
        ];
        self.write_own(&changes, at);
        self.trigger(Trigger::NodeRemoved(name), None);
        Reply::Done
    }

    /// The DC has nothing more to do (rule 4.23.10). Valid if nothing was delivered since it said so; then the replicas are
    /// compared.
    fn on_announced_idle(
        &mut self,
        from: NodeId,
        version: Version,
        digest: Option<String>,
        out: &mut Outbox,
    ) {
        let own = (self.replica.version(), digest.as_ref().map(|_| self.replica.digest()));
        let is_current = own == (version, digest);
        if let Some(dc) = self.dc.as_mut().filter(|_| from == self.config.id) {
            let others = self.members.ids().filter(|id| *id != from).count();
            dc.idle_work().compare(own.clone(), if is_current { 0 } else { others });
        }
        if is_current {
            if !self.idle.is_idle() {
                // a comparison while idle is no news
                self.event(EventKind::Settled, None, Vec::new(), out);
            }
            self.on_idle(out);
        } else if from != self.config.id {
            // only a difference if the DC's own replica was as it said at this point of the order
            self.send(Body::Differs { version: own.0, digest: own.1 }, out);
        }
    }

    /// There is nothing more to do for now: answers the clients that wait for that.
    pub(super) fn on_idle(&mut self, out: &mut Outbox) {
        if !self.is_dc() && !self.has(Feature::Waits) {
            self.interlock.take_refusals(Vec::new());
        }
        self.lost_instances.retain(|_, _| false);
        self.forget_departures();
        for id in self.idle.set() {
            self.reply(id, Reply::Done, out);
        }
    }

    fn on_differs(&mut self, from: NodeId, version: Version, digest: Option<String>, out: &mut Outbox) {
        if self.dc.as_mut().is_some_and(|dc| dc.idle_work().differs(&(version, digest))) {
            let reason = format!("the CIB of {} differs from the DC's", self.name_of(from));
            self.send(Body::Rejoin { reason }, out);
        }
    }

    /// Refuses new work while leaving or before joining.
    fn is_leaving(&self) -> bool {
        matches!(self.phase, Phase::ShuttingDown | Phase::Ended)
    }
}

pub(super) fn in_flight_key(node: &AnyNode, order: &Job) -> InFlightKey {
    InFlightKey { node: node.clone(), resource: order.resource.clone(), key: order.key.clone() }
}

/// Whether a client's change writes over what the cluster itself maintains.
fn touches_node_states(operation: &Edit) -> bool {
    let covers = |scope: &Option<String>| {
        matches!(scope.as_deref(), None | Some("cib" | "all" | "configuration" | "nodes" | "status"))
    };
    match operation {
        Edit::Replace { scope, xpath: None, .. } => covers(scope),
        Edit::Replace { xpath: Some(path), .. } | Edit::DeleteXpath { xpath: path, .. } => {
            path.contains("status") || path.contains("node_state") || path.contains("lrm")
        }
        Edit::Delete { scope, .. } => scope.as_deref() == Some("status"),
        Edit::Erase => true,
        Edit::Expecting(_, edit) => touches_node_states(edit),
        Edit::Transaction(all) => all.iter().any(touches_node_states),
        _ => false,
    }
}

pub(super) fn refused(code: RefusalCode, message: String) -> Reply {
    Reply::Refused(Refusal { code, message })
}

/// The id under which the status has a node; that of a remote node is its name. Older releases take an unknown node for one.
pub(super) fn id_in_status(
    name: &str,
    members: &Members,
    states: &[NodeState],
    replica: &Replica,
) -> Option<String> {
    let is_named = |state: &&NodeState| NodeName::same(name, state.uname.as_deref().unwrap_or(&state.id));
    let known = || states.iter().find(is_named).map(|state| &*state.id).or_else(|| replica.node_id(name));
    let unknown = (!members.has(Feature::AttributesOfUnknownNodes)).then_some(name);
    members.id(name).map(|id| id.to_string()).or_else(|| known().or(unknown).map(str::to_owned))
}
