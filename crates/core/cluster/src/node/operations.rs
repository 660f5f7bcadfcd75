//! Operations: their dispatch, their results, and what is forgotten of them.
//!
//! # Operations on remote nodes
//!
//! [`Work`] names two nodes: `node`, where the operation takes place, and `executor`, the member that carries it out. They
//! differ for remote, guest and bundle nodes: there the executor is the member that holds the connection, which the
//! scheduler names as the action's router. Everybody notes the operation as under way on `node`
//! ([`InFlightKey::node`]), so a copy of a clone on the remote node is never mistaken for the one on its executor.
//!
//! The last result of a connection resource says who holds the connection ([`crate::history::History::executor_of`]); that
//! member presents the remote node's history in join rounds, and if there is none the CIB's status does.

use std::collections::BTreeSet;

use super::Node;
use crate::alerts::Occasion;
use crate::dc::Trigger;
use crate::history::{InFlightKey, Migration, ResourceHistory};
use crate::legacy::{doubt_target, is_lost, receiver_of};
use crate::message::{Forget, PlanNotice, ResultMessage, Task, Work};
use crate::store::{Histories, set_property, states};
use crate::{AnyNode, AttributeUpdate, Body, ExecutionStatus, Feature, NodeId, Op, Severity};

impl Node {
    pub(super) fn on_execute(&mut self, plan: &PlanNotice, mut work: Vec<Work>) {
        self.dc.clear_idle(&mut self.cx);
        self.cx.output.journal_plan(plan, self.cx.now);
        if plan.first {
            self.dc.note_transition();
            self.review_proofs();
        }
        self.restart.note_work(&work);
        let actions = Vec::from_iter(work.iter().map(|item| item.action));
        if self.cx.has(Feature::NoWorkForFenced) {
            // its executor was fenced while this message was on its way; that has triggered a new plan
            work.retain(|item| self.cx.members().contains(item.executor));
        }
        // rule 4.15.3: before any agent is started
        self.cx.store.note_pending(plan, &work, &self.cx.membership);
        self.cx.membership.note_starts_without_absent(&work);
        if let Some(dc) = self.dc.coordinator_mut() {
            dc.delivered(plan.transition, &actions, &self.cx);
        }
        for item in work {
            self.cx.output.journal_start(plan.transition, &item, &self.cx.membership, self.cx.now);
            if matches!(item.task, Task::Shutdown) {
                self.note_leaving(item.executor);
            }
            if !self.admission.admit(&item, &self.execution, &self.fencing, &mut self.cx) {
                continue;
            }
            let (transition, own) = (plan.transition, self.cx.config().id);
            match receiver_of(&item, &self.cx) {
                Some(receiver) if receiver == own => {
                    self.cx.send(Body::MigrationExpected { transition, action: item.action });
                }
                _ if item.executor != own => {}
                Some(_) => self.execution.hold(transition, item),
                None => self.begin_task(item.node, item.task),
            }
        }
        self.admission.ask_for_acknowledgements(&mut self.cx);
    }

    /// Begins work of which this node is the executor.
    fn begin_task(&mut self, node: AnyNode, task: Task) {
        match task {
            Task::Run(job) => self.execution.run(&node, *job, &mut self.cx),
            Task::Cancel { resource, key } => {
                self.execution.cancel(InFlightKey { node, resource, key }, &mut self.cx)
            }
            // a remote node leaves when its connection is stopped
            Task::Shutdown if matches!(node, AnyNode::Remote(_)) => {}
            Task::Shutdown => self.leave_as_planned(),
        }
    }

    /// From now on the member is expected to go, which also disarms its watchdog.
    fn note_leaving(&mut self, member: NodeId) {
        self.cx.write_status(&[states::leaving(&member.into())]);
        self.admission.note_heard(member);
        self.admission.note_departure(&member.into(), &self.fencing, &mut self.cx);
        self.cx.membership.note_leaving(member);
    }

    /// All that the plan wanted stopped is; the plan waited for what was under way (rule 4.10.12).
    fn leave_as_planned(&mut self) {
        let active = self.execution.executor_mut().leave(self.cx.output.outbox());
        if !active.is_empty() {
            let mut text = format!("leaving with resources that stay active: {}", active.join(", "));
            if let Some(warning) = self.watchdog.warning(&self.fencing, &self.cx) {
                text = format!("{text}. {warning}");
            }
            self.cx.notice(Severity::Warning, text);
        }
        self.cx.end(0, "shut down as planned");
    }

    pub(super) fn on_result(&mut self, result: ResultMessage) {
        let (ResultMessage { node, resource, entry, .. }, cx) = (&result, &mut self.cx);
        let key = InFlightKey { node: node.clone(), resource: resource.clone(), key: entry.key.clone() };
        let timeout = cx.history().operation(&key).map(|it| it.timeout);
        let taken = cx.store.take_result(&key, &result, &cx.membership);
        if let (AnyNode::Remote(name), true) = (node, taken.is_recorded) {
            self.execution.count_remote_call(name, entry.call_id);
        }
        if taken.is_recorded
            && !taken.is_known
            && !cx.has(Feature::Interlock)
            && let Some(node) = doubt_target(&result, cx)
        {
            self.dc.trigger(Trigger::MigratedToAbsentNode { resource: resource.clone(), node }, None, cx);
        }
        self.restart.note_result(&result, cx);
        self.admission.take_proof_of_result(&result, &mut self.dc, &self.execution, &self.fencing, cx);
        self.review_migrations();
        let cx = &mut self.cx;
        let event = cx.output.journal_result(&key, &result, timeout, &cx.membership, cx.now);
        // where it ran, and not for a probe that found what it should (rule 4.11.5)
        let as_expected = entry.is_probe() && !entry.is_failure();
        let is_result = entry.status != ExecutionStatus::Pending;
        if result.executor == cx.config().id && !taken.is_known && !as_expected && is_result {
            cx.alert(&Occasion::Resource { resource, entry });
        }
        if !taken.is_known {
            let is_refused = self.admission.refusals().iter().any(|it| it.resource == *resource);
            self.dc.count_repeat(&key, &result, taken.was_in_flight, is_refused, cx);
        }
        self.dc.on_result(&key, &result, &taken, event, cx);
        if entry.operation == Op::Stop && matches!(&*result.agent.agent_type, "podman" | "docker") {
            // a bundle's connection loses its address with the container, so the next plan clears its failures
            self.dc.trigger(Trigger::ContainerStopped { resource: result.resource }, Some(event), cx);
        }
    }

    /// Returns whether a transition of this node was waiting for it.
    pub(super) fn on_cancelled(&mut self, key: &InFlightKey) -> bool {
        self.cx.store.cancel(key);
        self.dc.coordinator_mut().is_some_and(|dc| dc.on_cancelled(key))
    }

    /// Leaves migrations with an unknown outcome to the interlock, which has no proof for either end and obtains them.
    pub(super) fn review_migrations(&mut self) {
        if self.cx.has(Feature::Interlock) {
            self.cx.store.close_abandoned_migrations();
        } else {
            self.look_into_lost_migrations();
        }
    }

    /// Has the targets of lost migrations probed (see [`crate::legacy`]), once nothing can arrive there any more.
    fn look_into_lost_migrations(&mut self) {
        let lost: Vec<Migration> =
            self.cx.history().migrations().filter(|it| is_lost(it, &self.cx)).cloned().collect();
        for migration in lost {
            self.cx.store.close_migration(&migration);
            let Migration { resource, target, .. } = &migration;
            if self.cx.history().resource(target, resource).is_some_and(|history| history.has_ended(resource))
            {
                self.forget_history(target, resource);
                self.cx.store.show_history(target, resource);
                self.dc.trigger(Trigger::MayHaveMigrated { resource: resource.clone() }, None, &mut self.cx);
            }
        }
    }

    pub(super) fn on_forget(&mut self, from: NodeId, all: &[Forget], at: i64) {
        let mut forgotten = BTreeSet::new();
        let mut names = Vec::new();
        let mut known = self.cx.store.shown_histories();
        if all.iter().any(|what| what.by_administrator) {
            // before anything is forgotten: connections to remote nodes are resources too
            known.iter_mut().for_each(|of| {
                of.is_out_of_sight = self.cx.store.is_out_of_sight(&of.node, &self.cx.membership)
            });
        }
        for what in all {
            self.forget_what(what, &known, &mut forgotten, &mut names);
        }
        self.cx.store.write_histories(forgotten.iter().map(|(node, resource)| (node, resource.as_str())));
        // what the plan itself forgets is what it expects
        let told = !forgotten.is_empty() && all.iter().any(|what| what.by_administrator);
        if told {
            let change = set_property("last-lrm-refresh", &at.to_string());
            let written = self.cx.store.write_own(&[change], at, &self.cx.membership);
            self.use_written(written);
        }
        self.flush_attributes(&names);
        let retries = all.iter().any(|what| what.by_administrator)
            && (self.admission.retry_checks() || self.status.has_published_waits());
        if told || retries {
            self.dc.trigger(Trigger::CleanedUp, None, &mut self.cx);
        } else if forgotten.iter().any(|(_, name)| known.iter().any(|of| of.name == *name)) {
            // a removed remote node exists for the scheduler as long as its connection has a history
            self.dc.trigger(Trigger::RemoteRemoved, None, &mut self.cx);
        }
        // a plan forgets what is no longer configured
        let members: Option<Vec<Vec<String>>> = all
            .iter()
            .map(|what| what.resource.as_deref().map(|id| self.cx.replica().executor_ids(id)))
            .collect();
        self.dc.end_backoff(members.as_ref().map(|ids| ids.iter().flatten().map(String::as_str).collect()));
        let Some(dc) = self.dc.coordinator_mut().filter(|_| from == self.cx.config().id) else { return };
        let planned = all.iter().filter(|what| !what.by_administrator);
        for (resource, node) in planned.filter_map(|what| what.resource.as_ref().zip(what.node.as_ref())) {
            dc.on_forgotten(resource, node);
        }
    }

    /// Forgets histories and failure counts but in the status. `known`: what there was. `forgotten`: node and
    /// name of each resource; `names`: of the counts.
    fn forget_what(
        &mut self,
        what: &Forget,
        known: &[Histories],
        forgotten: &mut BTreeSet<(AnyNode, String)>,
        names: &mut Vec<String>,
    ) {
        // what people type may be a collective, or stand for all instances; a plan means what it says
        let wanted = what.resource.as_deref().map(|id| match what.by_administrator {
            true => self.cx.replica().executor_ids(id),
            false => vec![id.to_owned()],
        });
        for of in known.iter().filter(|of| of.is_on(what.node.as_deref())) {
            for resource in of.meant_by(wanted.as_deref(), what.by_administrator) {
                let counters = self.cx.store.failure_attributes(
                    &of.name,
                    resource,
                    what.operation.as_deref(),
                    what.interval,
                );
                let known = self.cx.history().resource(&of.node, resource);
                let failed = known.is_some_and(ResourceHistory::has_failure);
                if what.only_failed && counters.is_empty() && !(failed && what.operation.is_none()) {
                    continue;
                }
                for counter in counters {
                    self.cx.store.update_attribute(
                        &AttributeUpdate::delete(&of.name, &counter),
                        &of.name,
                        self.cx.now,
                    );
                    names.push(counter);
                }
                // its history is all that tells, as after a stop of the cluster there in maintenance
                if what.by_administrator
                    && of.is_out_of_sight
                    && self.cx.store.may_be_active(&of.node, resource)
                {
                    let text = format!(
                        "{resource} may be active on {}, which cannot be probed now: its history is kept until the node is back or confirmed to be off",
                        of.name
                    );
                    self.cx.notice(Severity::Info, text);
                    continue;
                }
                if what.by_administrator
                    && self.cx.store.may_be_active(&of.node, resource)
                    && (self.cx.store.is_being_stopped(&of.node, resource)
                        || !self.cx.store.is_looked_for(resource, &of.name, self.cx.now))
                {
                    self.cx.store.forget_failures_only(&of.node, resource);
                    self.execution.forget_failures(&of.node, resource, &mut self.cx);
                } else {
                    self.forget_history(&of.node, resource);
                }
                // the history of a migration also tells of its other end
                let is_changing = (self.cx.history().pending(&of.node, resource))
                    .any(|(_, it)| it.entry.changes_state() && it.entry.migration.is_none());
                if what.by_administrator
                    && is_changing
                    && self.cx.store.is_looked_for(resource, &of.name, self.cx.now)
                {
                    self.dc
                        .coordinator_mut()
                        .into_iter()
                        .for_each(|dc| dc.on_refreshed_during_action(&of.node, resource));
                }
                forgotten.insert((of.node.clone(), resource.to_owned()));
            }
        }
    }

    /// Forgets a resource's confirmed history on a node.
    fn forget_history(&mut self, node: &AnyNode, resource: &str) {
        let recurring = self.cx.store.forget_resource(node, resource);
        self.admission.forget_proof_if_deleted(node, resource, &self.fencing, &mut self.cx);
        // the executor ends them too; a plan that counted on them would not look for the resource
        recurring.iter().for_each(|key| _ = self.on_cancelled(key));
        self.execution.forget(node, resource, &mut self.cx);
    }
}
