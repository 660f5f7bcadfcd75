//! Fencing as it concerns the other parts: proofs, members, node states and transitions (rules 4.55, 4.57, 4.58, 4.63).

use super::Node;
use crate::alerts::Occasion;
use crate::dc::Trigger;
use crate::fencing::FenceOrder;
use crate::members::{Agreement, Condition};
use crate::message::Survivor;
use crate::replica::node_state_path;
use crate::{AnyNode, EventKind, ExecutionStatus, FenceRecord, FenceRequest, NodeId, Severity};

impl Node {
    pub(super) fn on_fence_started(&mut self, from: NodeId, record: FenceRecord, request: FenceRequest) {
        if let Some(record) = self.fencing.on_announced(from, record, &mut self.cx) {
            self.admission.note_fencing_order(&record.id, &self.execution, &self.fencing, &mut self.cx);
            self.fencing.begin(&record, request, &mut self.execution, &mut self.cx);
        }
    }

    /// A device is used: everybody notes by whom, and who is meant does it.
    pub(super) fn on_fence_execute(&mut self, order: FenceOrder) {
        self.fencing.note_order(&order, &self.cx);
        if !order.has_begun && order.action.takes_down() {
            self.admission.note_fencing_order(&order.operation, &self.execution, &self.fencing, &mut self.cx);
        }
        self.fencing.execute(order, &mut self.execution, &mut self.cx);
    }

    /// The one result of a fencing operation. Every member draws the consequences at this point of the order, so they survive
    /// a change of the DC (rule 4.57.2), and before the answer to the client (rule 4.57.1). Every result triggers a new plan
    /// (rule 4.57.3).
    pub(super) fn on_fence_done(&mut self, record: FenceRecord) {
        let record = self.fencing.with_confirmed_run(record, &self.cx);
        self.dc.clear_idle(&mut self.cx);
        // a manual confirmation and an early "off" have no order of their own
        let is_unannounced = self.fencing.record(&record.id).is_none();
        let news = self.fencing.take_result(&record);
        if is_unannounced {
            self.admission.note_fencing_order(&record.id, &self.execution, &self.fencing, &mut self.cx);
        }
        self.fencing.forget_devices_of(&record.id, &mut self.execution, &mut self.cx);
        self.fencing.end_merged(&record, &mut self.dc, &mut self.cx);
        let down = self.fencing.scene(&self.cx).proves_end(&record);
        if news {
            self.cx.event(EventKind::FenceDone(record.clone()), None, self.cx.output.journal().plan());
            // on every node, whoever fenced (rule 4.57.7)
            self.cx.alert(&Occasion::Fencing(&record));
        }
        if down && record.target == self.cx.config().name {
            return self.on_own_fencing(&record);
        }
        let target = self.cx.members().id(&record.target).filter(|_| news && down);
        let node = self.fencing.scene(&self.cx).node(&record.target);
        let is_out =
            matches!(node, AnyNode::Cluster(id) if self.cx.hosts().condition(id) == Condition::BeingFenced);
        if let (AnyNode::Cluster(id), true) = (node, news && down) {
            let lingers = (target.is_some() || is_out) && self.cx.view().hosts.contains(&id);
            self.cx.membership.note_fenced(id, lingers);
        }
        if news && down {
            self.note_node_down(&record.target, record.seconds());
            self.fencing.give_up_missing(&record.target, &self.cx);
            self.execution.cut_connection(&record.target, &mut self.cx);
        }
        if news
            && record.status == ExecutionStatus::NoFenceDevice.number()
            && self.cx.store.give_up_remote(&record.target, &self.cx.membership)
        {
            self.dc.trigger(Trigger::NoFenceDevice(record.target.clone()), None, &mut self.cx);
        }
        if news && self.fencing.is_left_to_interlock(&record, self.admission.gate(), &self.cx) {
            self.note_node_down(&record.target, record.seconds());
            self.dc.trigger(Trigger::NoFenceDevice(record.target.clone()), None, &mut self.cx);
        }
        if let Some(id) = target {
            // what that run still said before it died is void for everybody from here on
            self.cx.membership.remove_member(id);
            self.fencing.await_objection(id, &record, &self.execution, &self.cx);
            self.dc.coordinator_mut().into_iter().for_each(|dc| dc.on_member_lost(self.cx.members()));
        }
        self.admission.take_proof_of_fencing(
            &record,
            down,
            &mut self.dc,
            &self.execution,
            &self.fencing,
            &mut self.cx,
        );
        self.restart.note_shared_change();
        self.review_proofs();
        self.fencing.tell_waiting(&record, &mut self.dc, &mut self.cx);
        // no plan follows that would name this wait
        if let Some(wait) =
            self.fencing.wait_after_last_attempt(&record, &self.cx).filter(|_| self.cx.is_dc())
        {
            self.status.publish_also(wait, &self.admission, &mut self.cx);
        }
        if news && down {
            self.dc.coordinator_mut().into_iter().for_each(|dc| dc.on_fenced(&record.target));
        }
        if target.is_some() && target == self.cx.members().dc() {
            // the others choose another DC, though the membership still counts this one (rule 4.57.2)
            self.cx.notice(Severity::Info, "the DC was fenced: all members join again".to_owned());
            self.join_again();
        } else if is_out && news && !down && record.takes_down() && self.cx.is_joined() {
            self.join_again();
        }
    }

    /// A node is certainly down. `at`: epoch seconds of its end.
    pub(super) fn note_node_down(&mut self, target: &str, at: i64) {
        let cx = &mut self.cx;
        let Some((id, name)) = cx.replica().node_named(target) else { return };
        // its wish to leave goes too, so the plan that fenced it cannot have connected to it again
        let attributes = format!("{}/transient_attributes/*/nvpair", node_state_path(&id));
        if cx.replica().is_remote(&id) && cx.replica().has(&attributes) {
            self.dc.trigger(Trigger::AttributesLost(name.clone()), None, cx);
        }
        self.dc.keep_lost_instances(&id, &name, cx);
        cx.store.write_node_down(&id, &name, at, &cx.membership);
        self.review_migrations();
    }

    /// Others say this node was fenced, and yet it runs.
    pub(super) fn on_own_fencing(&mut self, record: &FenceRecord) {
        let remains = self.admission.own_remains(&self.cx);
        self.fencing.on_own_fencing(record, remains, &self.execution, &mut self.cx);
    }

    /// A node that was announced as fenced is heard.
    pub(super) fn on_fence_survived(&mut self, from: NodeId, operation: &str, survivor: Option<Survivor>) {
        if let Some(remains) =
            self.fencing.on_survived(from, operation, survivor, &self.execution, &mut self.cx)
        {
            self.admission.cancel_proof_of_fencing(from, remains, &self.fencing, &mut self.cx);
            self.restart.note_shared_change();
        }
    }

    /// The member `witness` has seen such a node go down after all.
    pub(super) fn on_late_fencing(&mut self, witness: NodeId, operation: &str) {
        let cx = &mut self.cx;
        let Some(record) = self.fencing.on_late(operation, cx) else { return };
        self.dc.clear_idle(cx);
        self.admission.await_proof_of_fencing(&record.id, witness, &self.execution, &self.fencing, cx);
        self.admission.take_proof_of_fencing(&record, true, &mut self.dc, &self.execution, &self.fencing, cx);
        self.restart.note_shared_change();
        self.review_proofs();
    }

    /// The end of a join round: every member takes the same early results from the same hellos (rule 4.64.5).
    pub(super) fn take_found_off(&mut self, round: &Agreement<'_>) {
        for found in self.fencing.take_power_checks(round, &self.cx) {
            if self.fencing.counts_as_fenced(found, &self.cx) {
                self.cx.output.note_answered(found.target, found.after);
                self.on_fence_done(found.record.clone());
                let orders = self.fencing.finish_reboot(&found.record, &self.execution, &self.cx);
                orders.into_iter().for_each(|order| self.on_fence_execute(order));
            }
            self.fencing.forget_found_off(found.target);
        }
    }

    pub(super) fn review_proofs(&mut self) {
        self.admission.review_proofs(&mut self.dc, &mut self.execution, &self.fencing, &mut self.cx);
    }
}
