//! What follows from the result of a fencing operation: everybody draws the consequences alike
//! (rules 4.55, 4.57, 4.58, 4.63).

use std::collections::BTreeMap;

use crate::Incarnation;
use crate::alerts::Occasion;
use crate::event::{Asker, EventKind, Severity};
use crate::fencing::owner::Waiting;
use crate::fencing::{FenceRecord, FenceState, UNFENCING_ATTRIBUTES};
use crate::history::ResourceHistory;
use crate::interface::Outbox;
use crate::join::{Decision, Hello};
use crate::membership::{AnyNode, NodeId};
use crate::message::Body;
use crate::node::Node;
use crate::node::clients::unknown_node;
use crate::node::commands::refused;
use crate::node::edits::delete;
use crate::node::fences::Fencing;
use crate::node::hosts::{Condition, states};
use crate::node::joining::Agreement;
use crate::node::trigger::Trigger;
use crate::operation::{ExecutionStatus, FenceAction};
use crate::replica::node_state_path;
use crate::request::{AttributeUpdate, FenceRequest, RefusalCode, Reply, RequestId};

impl Fencing {
    /// Operations that waited for this one end as it does (rule 4.61.1).
    fn end_merged(&mut self, record: &FenceRecord) -> Vec<FenceRecord> {
        let as_it = |merged| FenceRecord {
            state: record.state,
            status: record.status,
            reason: record.reason.clone(),
            executor: record.executor.clone(),
            devices: record.devices.clone(),
            at: record.at,
            ..merged
        };
        let ended: Vec<FenceRecord> = self.history.merged(&record.id).into_iter().map(as_it).collect();
        for one in &ended {
            self.history.take(one);
        }
        ended
    }

    /// Operations whose owners are in none of these runs any more have failed. `at`: epoch milliseconds.
    fn end_abandoned(&mut self, runs: &[&Incarnation], at: i64) -> Vec<FenceRecord> {
        let failed = |record| FenceRecord {
            state: FenceState::Failed,
            status: ExecutionStatus::Error.number(),
            reason: "the node that managed it is lost".to_owned(),
            at,
            ..record
        };
        let ended: Vec<FenceRecord> = self.history.abandoned(runs).into_iter().map(failed).collect();
        for one in &ended {
            self.history.take(one);
        }
        ended
    }

    /// Drops what this node owns and the others have given up.
    fn drop_given_up(&mut self) -> Vec<FenceRecord> {
        self.owned.drop_given_up(&self.history)
    }

    /// Results for the operations that are this run's to manage, but of which it has only learned from others: the
    /// announcement reached them and not this node. Nobody else would ever end them. `at`: epoch milliseconds.
    fn end_missed(&self, run: &Incarnation, at: i64) -> Vec<FenceRecord> {
        let is_missed = |record: &&FenceRecord| {
            record.owner == *run && record.is_under_way() && !self.owned.contains(&record.id)
        };
        let failed = |record: &FenceRecord| FenceRecord {
            state: FenceState::Failed,
            status: ExecutionStatus::Cancelled.number(),
            reason: "the node that was to manage it was cut off when it was asked for".to_owned(),
            at,
            ..record.clone()
        };
        self.history.records().iter().filter(is_missed).map(failed).collect()
    }

    /// Whether nothing is to be tried again for now: no device, or `most` failures in a row (rules 4.55.1, 4.55.2).
    fn is_hopeless(&self, record: &FenceRecord, most: u32) -> bool {
        let no_device = record.status == ExecutionStatus::NoFenceDevice.number();
        no_device || self.history.failures(&record.target) >= most
    }
}

impl Node {
    /// The one result of a fencing operation. Every member draws the consequences at this point of the order, so they survive
    /// a change of the DC (rule 4.57.2), and before the answer to the client (rule 4.57.1). Every result triggers a new plan
    /// (rule 4.57.3).
    pub(in crate::node) fn on_fence_done(&mut self, record: FenceRecord, out: &mut Outbox) {
        self.clear_idle();
        // a manual confirmation and an early "off" have no order of their own
        let is_unannounced = self.fencing.history.get(&record.id).is_none();
        let news = self.fencing.history.take(&record);
        if is_unannounced {
            self.note_fencing_order(&record.id);
        }
        self.forget_devices_of(&record.id);
        self.end_merged(&record, out);
        let down = self.fencing_scene().proves_end(&record);
        if news {
            self.event(EventKind::FenceDone(record.clone()), None, self.journal.plan(), out);
            // on every node, whoever fenced (rule 4.57.7)
            self.alert(&Occasion::Fencing(&record), out);
        }
        if down && record.target == self.config.name {
            self.on_own_fencing(&record, out);
            return;
        }
        let target = self.member_id(&record.target).filter(|_| news && down);
        let node = self.fencing_scene().node(&record.target);
        let is_out =
            matches!(node, AnyNode::Cluster(id) if self.hosts.condition(id) == Condition::BeingFenced);
        if let (AnyNode::Cluster(id), true) = (node, news && down) {
            self.hosts.note_fenced(id, (target.is_some() || is_out) && self.view.hosts.contains(&id));
        }
        if news && down {
            self.note_node_down(&record.target, record.seconds(), out);
            self.give_up_missing(&record.target);
            self.cut_connection(&record.target, out);
        }
        if news && record.status == ExecutionStatus::NoFenceDevice.number() {
            self.give_up_remote(&record.target);
        }
        if let Some(id) = target {
            // what that run still said before it died is void for everybody from here on
            self.members.remove(id);
            self.await_objection(id, &record);
            self.as_dc(|dc, context| dc.on_member_lost(context.members));
        }
        self.take_proof_of_fencing(&record, down);
        self.restart.note_shared_change();
        self.review_proofs(out);
        self.tell_waiting(&record, out);
        if news && down {
            self.as_dc(|dc, _| dc.on_fenced(&record.target));
        }
        if target.is_some() && target == self.members.dc() {
            self.replace_fenced_dc(out);
        } else if is_out && news && !down && record.takes_down() && self.is_joined() {
            self.join_again(out);
        }
    }

    /// Operations that waited for this one end as it does (rule 4.61.1).
    pub(in crate::node) fn end_merged(&mut self, record: &FenceRecord, out: &mut Outbox) {
        for ended in self.fencing.end_merged(record) {
            self.tell_waiting(&ended, out);
        }
    }

    /// A node may have come back while a member that fences it, or found it off, missed a round with quorum, and all who saw
    /// that may have restarted since (rule 4.22.10). `round` stands for the run that it may be in.
    pub(in crate::node) fn doubt_fences(
        &mut self,
        decision: &Decision,
        hellos: &BTreeMap<NodeId, Hello>,
        round: &Incarnation,
    ) {
        for hello in decision.behind.iter().filter_map(|id| hellos.get(id)) {
            let is_doubtful = |record: &&FenceRecord| {
                record.owner == hello.incarnation && record.state.is_pending() && record.takes_down()
            };
            let found_off = hello.found_off.iter().map(|found| &found.record);
            for record in hello.fencing.iter().filter(is_doubtful).chain(found_off) {
                let node = self.fencing_scene().node(&record.target);
                self.members.begin_run(node, round.to_owned());
            }
        }
    }

    /// What the members know of fencing. Operations of runs that are gone have failed: the DC's next plan sees to
    /// them (rule 4.55.3), since a node stays unclean until it was fenced (rule 4.55.4).
    pub(in crate::node) fn take_fencing(&mut self, round: &Agreement<'_>, out: &mut Outbox) {
        let Agreement { dc, hellos, .. } = *round;
        let told = round.accepted().flat_map(|hello| &hello.fencing);
        let news = told.filter(|record| self.fencing.history.take(record)).count();
        if news > 0 {
            let how = format!(
                "learned of {news} fencing operation{} from other nodes",
                if news == 1 { "" } else { "s" }
            );
            self.event(EventKind::FenceHistoryChanged { how }, None, Vec::new(), out);
        }
        self.fencing.history.end_round();
        self.find_survivors(hellos, out);
        let runs: Vec<&Incarnation> = round.accepted().map(|hello| &hello.incarnation).collect();
        for record in self.fencing.end_abandoned(&runs, dc.now * 1000) {
            self.forget_devices_of(&record.id);
            self.event(EventKind::FenceDone(record.clone()), None, Vec::new(), out);
            self.alert(&Occasion::Fencing(&record), out);
            self.end_merged(&record, out);
            self.tell_waiting(&record, out);
        }
        for record in self.fencing.drop_given_up() {
            self.forget_devices_of(&record.id);
            self.tell_waiting(&record, out);
        }
        for record in self.fencing.history.ended_with_followers() {
            self.end_merged(&record, out);
        }
        for record in self.fencing.end_missed(&self.config.incarnation, self.now.epoch_ms) {
            let is_its_result = |body: &Body| matches!(body, Body::FenceDone(done) if done.id == record.id);
            if !self.outgoing.undelivered().any(is_its_result) {
                self.send(Body::FenceDone(record), out);
            }
        }
    }

    /// Nobody waits any more for what this node's devices were to do for an operation.
    pub(in crate::node) fn forget_devices_of(&mut self, operation: &str) {
        let (fencing, (_, mut host)) = self.fencing_parts();
        fencing.devices.forget(operation, &mut host);
    }

    /// The state of a node that is certainly down (rule 4.57.1), also of one that was never seen (rule 4.57.4) or is
    /// remote (rule 4.57.5). Not even the membership speaks for it until it
    /// is heard again, or plans made before it notices would wait for a node that seems to be starting.
    /// `at`: epoch seconds of its end.
    pub(in crate::node) fn note_node_down(&mut self, target: &str, at: i64, out: &mut Outbox) {
        let known = self.replica.node_named(target);
        let Some((id, name)) = known else { return };
        let path = node_state_path(&id);
        let has_state = self.replica.has(&path);
        let state = states::fenced(&id, &name, self.replica.is_remote(&id).then_some(at), self.state_form());
        // its wish to leave goes too, so the plan that fenced it cannot have connected to it again
        if self.replica.is_remote(&id) && self.replica.has(&format!("{path}/transient_attributes/*/nvpair")) {
            self.trigger(Trigger::AttributesLost(name.clone()), None);
        }
        self.keep_lost_instances(&id, &name);
        self.attributes.forget_node(&name);
        let lost = self.history.forget_node(&AnyNode::from_id(&id));
        let mut changes = Vec::new();
        if has_state {
            changes.push(delete(format!("{path}/lrm")));
            changes.push(delete(format!("{path}/transient_attributes")));
        }
        changes.push(state);
        self.write_status(&changes);
        if !lost.is_empty() {
            self.write_histories(lost.iter().map(|(node, resource)| (node, resource.as_str())));
        }
        self.review_migrations(out);
    }

    /// See [`crate::node::lost_instances`]. Remote and guest nodes are fenced only with their sets.
    fn keep_lost_instances(&mut self, id: &str, name: &str) {
        let AnyNode::Cluster(node) = AnyNode::from_id(id) else { return };
        let notifying = &self.configured_limits().notifying;
        if notifying.is_empty() {
            return;
        }
        let planned = self.dc.as_ref().map(|dc| dc.awaiting_fencing(name)).unwrap_or_default();
        let cib = self.replica.with_histories_of(&|it| it == id);
        let shown = cib.status.node(id).into_iter().flat_map(|state| &state.history);
        let owed =
            shown.filter(|it| notifying.contains(&*it.id) && !planned.contains(cib::base_name(&it.id)));
        let histories = owed.filter_map(|it| Some((it.id.to_string(), ResourceHistory::read(it)?)));
        let active = histories.filter(|(resource, history)| !history.has_ended(resource)).collect();
        self.lost_instances.add(node, active);
    }

    /// Answers everybody on this node who waits for the operation.
    pub(in crate::node) fn tell_waiting(&mut self, record: &FenceRecord, out: &mut Outbox) {
        let success = record.state == FenceState::Done;
        // the plan may count on a device that this unfencing did not know (rule 4.56.3)
        let is_outdated = !record.takes_down()
            && self.fencing.history.get(&record.id).is_none_or(|known| known.devices_changed);
        let counts =
            success && !is_outdated && (!record.takes_down() || self.fencing_scene().proves_end(record));
        let mut planned = false;
        let mut unfenced = None;
        for waiting in self.fencing.waiting.remove(&record.id).unwrap_or_default() {
            match waiting {
                Waiting::Client(id) => {
                    self.reply(id, fence_reply(record), out);
                }
                Waiting::Proof => planned |= !success,
                Waiting::Action(transition, action) => {
                    let awaited =
                        self.dc.as_mut().and_then(|dc| dc.finish_fencing(transition, action, counts));
                    let Some(action) = awaited else { continue };
                    planned = true;
                    if record.action == FenceAction::On && counts {
                        let digest = |name| action.meta(name).map(ToString::to_string);
                        unfenced = digest("digests_all").zip(digest("digests_secure"));
                    }
                }
            }
        }
        if let Some((all, secure)) = unfenced {
            let now = self.now.epoch().to_string();
            let values = UNFENCING_ATTRIBUTES.into_iter().zip([now, all, secure]);
            let updates =
                values.map(|(name, value)| AttributeUpdate::set(&record.target, name, &value)).collect();
            self.send(Body::Attributes { updates }, out);
        }
        if is_outdated {
            self.trigger(Trigger::UnfencingOutdated(record.target.clone()), None);
        } else if !success {
            self.after_failed_fence(record, planned, out);
        } else if !planned || !counts {
            self.trigger(Trigger::Fenced(record.target.clone()), None);
        }
    }

    /// Tried again at once, unless there is no hope for now (rule 4.55.1): nothing else keeps two nodes from fencing
    /// each other again and again (rule 4.55.5). The same for unfencing (rule 4.56.4).
    fn after_failed_fence(&mut self, record: &FenceRecord, planned: bool, out: &mut Outbox) {
        // the return of an absent node triggers a plan
        if self.dc.is_none() || self.fencing_scene().unfences_absent_node(record, &self.fencing.history) {
            return;
        }
        let most = self.options().fencing_max_attempts;
        if self.fencing.is_hopeless(record, most) {
            let text = format!("{} cannot be fenced: {}", record.target, record.reason);
            self.notice(Severity::Error, text, out);
        } else if planned {
            let (node, reason) = (record.target.clone(), record.reason.clone());
            self.trigger(Trigger::FencingFailed { node, reason }, None);
        }
    }

    /// A human says the node is down (rule 4.63).
    pub(in crate::node) fn confirm_fenced(
        &mut self,
        id: RequestId,
        target: &str,
        asker: Asker,
        out: &mut Outbox,
    ) {
        let known = self.replica.node_named(target);
        let Some((_, target)) = known else {
            return self.reply(id, Reply::Refused(unknown_node(target)), out);
        };
        self.notice(Severity::Warning, format!("an administrator confirmed that {target} is down"), out);
        let request = FenceRequest {
            target,
            action: FenceAction::Off,
            timeout: 0,
            delay: None,
            tolerance: 0,
            client: "stonith_admin".to_owned(),
        };
        let (fencing, (scene, _)) = self.fencing_parts();
        let record = FenceRecord {
            executor: Some(crate::fencing::HUMAN.to_owned()),
            state: FenceState::Done,
            ..fencing.new_record(&request, asker.user, &scene)
        };
        fencing.add_waiting(record.id.clone(), Waiting::Client(id));
        self.send_fence_done(record, out);
    }
}

fn fence_reply(record: &FenceRecord) -> Reply {
    if record.state == FenceState::Done {
        return Reply::Fenced(record.clone());
    }
    let code = if record.status == ExecutionStatus::TimedOut.number() {
        RefusalCode::TimedOut
    } else if [ExecutionStatus::NoFenceDevice, ExecutionStatus::NotInstalled]
        .iter()
        .any(|it| it.number() == record.status)
    {
        RefusalCode::NotFound
    } else {
        RefusalCode::Failed
    };
    refused(code, format!("fencing of {} failed: {}", record.target, record.reason))
}
