//! Fencing goes on during a join round. What it adds to the hello, and takes from the result (rules 4.22, 4.55.3).

use std::collections::{BTreeMap, BTreeSet};

use super::Fencing;
use super::survivors::unfences;
use crate::alerts::Occasion;
use crate::context::Context;
use crate::dc::Dc;
use crate::execution::Execution;
use crate::fencing::device::Device;
use crate::fencing::executor::switch_on;
use crate::fencing::power::FoundOff;
use crate::fencing::{DC_CLIENT, FenceOrder};
use crate::join::{Decision, Hello};
use crate::members::Agreement;
use crate::{
    Body, EventKind, ExecutionStatus, Feature, FenceAction, FenceRecord, FenceState, Incarnation, NodeId,
};

impl Fencing {
    /// A join round begins: until it is over members may remember different operations.
    pub fn begin_round(&mut self) {
        self.history.begin_round();
    }

    pub fn add_to_hello(&self, hello: &mut Hello, cx: &Context) {
        hello.kept_out = self.kept_out(cx);
        hello.fencing = self.records().to_vec();
        hello.found_off = self.early.found_off();
        hello.power_checks = self.early.power_checks(self.devices.all(), cx);
        hello.irrevocable = self.irrevocable_fencings(cx);
    }

    /// See [`crate::join::Hello::irrevocable`].
    fn irrevocable_fencings(&self, cx: &Context) -> BTreeSet<String> {
        let Fencing { owned, devices, history, .. } = self;
        let is_awaited = |id: &str| {
            let is_for_client = |it: &FenceRecord| it.client != DC_CLIENT || self.scene(cx).dlm_awaits(it);
            history.get(id).is_some_and(is_for_client) || !history.merged(id).is_empty()
        };
        let owned =
            owned.with_devices().filter(|(id, has_acted)| *has_acted || is_awaited(id)).map(|(id, _)| id);
        let done = cx.output.outgoing().undelivered().filter_map(|body| match body {
            Body::FenceExecuted { operation, status: ExecutionStatus::Done, .. } => Some(operation.as_str()),
            Body::FenceDone(record) if record.state == FenceState::Done => Some(&record.id),
            _ => None,
        });
        let counts = |id: &&str| history.get(id).is_some_and(|it| it.is_under_way() && it.takes_down());
        let all = devices.begun().chain(owned).chain(done).filter(counts);
        all.filter(|_| Feature::OutWhileFenced.is_in(cx.membership.levels().newest))
            .map(str::to_owned)
            .collect()
    }

    /// Sends again what concerns fencing; what a lost owner was to manage is this node's now.
    pub fn send_anew(&self, mut body: Body, cx: &mut Context) {
        if let Body::FenceStarted { record, request } = &mut body {
            let owner = self.scene(cx).owner(&request.target);
            record.origin = cx.name_of(owner);
            record.owner = cx.members().run(owner).cloned().unwrap_or_default();
        }
        cx.send(body);
    }

    /// This node stays out of the cluster because of that fencing, and so fences nobody itself.
    pub fn suspend(&mut self, record: &FenceRecord, execution: &mut Execution, cx: &mut Context) {
        self.history.take(record);
        let pending = self.records().iter().filter(|it| it.state.is_pending()).map(|it| it.id.clone());
        Vec::from_iter(pending).iter().for_each(|id| self.forget_devices_of(id, execution, cx));
    }

    /// A node may have come back while a member that fences it, or found it off, missed a round with quorum, and all who saw
    /// that may have restarted since (rule 4.22.10). `round` stands for the run that it may be in.
    pub fn doubt_fences(
        &self,
        decision: &Decision,
        hellos: &BTreeMap<NodeId, Hello>,
        round: &Incarnation,
        cx: &mut Context,
    ) {
        for hello in decision.behind.iter().filter_map(|id| hellos.get(id)) {
            let is_doubtful = |record: &&FenceRecord| {
                record.owner == hello.incarnation && record.state.is_pending() && record.takes_down()
            };
            let found_off = hello.found_off.iter().map(|found| &found.record);
            for record in hello.fencing.iter().filter(is_doubtful).chain(found_off) {
                let node = self.scene(cx).node(&record.target);
                cx.membership.begin_run(node, round.to_owned());
            }
        }
    }

    /// What the members know of fencing. Operations of runs that are gone have failed: the DC's next plan sees to
    /// them (rule 4.55.3), since a node stays unclean until it was fenced (rule 4.55.4).
    pub fn take_round(
        &mut self,
        round: &Agreement<'_>,
        dc: &mut Dc,
        execution: &mut Execution,
        cx: &mut Context,
    ) {
        let told = round.accepted().flat_map(|hello| &hello.fencing);
        let news = told.filter(|record| self.history.take(record)).count();
        if news > 0 {
            let how = format!(
                "learned of {news} fencing operation{} from other nodes",
                if news == 1 { "" } else { "s" }
            );
            cx.event(EventKind::FenceHistoryChanged { how }, None, Vec::new());
        }
        self.history.end_round();
        self.find_survivors(round.hellos, execution, cx);
        let runs: Vec<&Incarnation> = round.accepted().map(|hello| &hello.incarnation).collect();
        for record in self.end_abandoned(&runs, round.dc.now * 1000) {
            self.forget_devices_of(&record.id, execution, cx);
            cx.event(EventKind::FenceDone(record.clone()), None, Vec::new());
            cx.alert(&Occasion::Fencing(&record));
            self.end_merged(&record, dc, cx);
            self.tell_waiting(&record, dc, cx);
        }
        for record in self.owned.drop_given_up(&self.history) {
            self.forget_devices_of(&record.id, execution, cx);
            self.tell_waiting(&record, dc, cx);
        }
        for record in self.history.ended_with_followers() {
            self.end_merged(&record, dc, cx);
        }
        let missed =
            self.waiting.keys().filter_map(|id| self.history.get(id)).filter(|it| !it.state.is_pending());
        for record in Vec::from_iter(missed.cloned()) {
            self.forget_devices_of(&record.id, execution, cx);
            self.tell_waiting_late(&record, dc, cx);
        }
        for record in self.end_missed(&cx.config().incarnation, cx.now.epoch_ms) {
            let is_its_result = |body: &Body| matches!(body, Body::FenceDone(done) if done.id == record.id);
            if !cx.output.outgoing().undelivered().any(is_its_result) {
                cx.send(Body::FenceDone(record));
            }
        }
    }

    /// Operations whose owners are in none of these runs any more have failed. `at`: epoch milliseconds.
    fn end_abandoned(&mut self, runs: &[&Incarnation], at: i64) -> Vec<FenceRecord> {
        let failed = |record| FenceRecord {
            state: FenceState::Failed,
            status: ExecutionStatus::Error.number(),
            reason: cluster_types::fencing::OWNER_LOST.to_owned(),
            at,
            ..record
        };
        let ended: Vec<FenceRecord> = self.history.abandoned(runs).into_iter().map(failed).collect();
        for one in &ended {
            self.history.take(one);
        }
        ended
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

    /// Whether an early "off" counts. Not if the host is down already, or is being fenced: that operation decides whether it stays off.
    pub fn counts_as_fenced(&self, FoundOff { target, record, .. }: &FoundOff, cx: &Context) -> bool {
        let is_under_way = |one: &FenceRecord| one.state.is_pending() && one.target == record.target;
        !cx.members().contains(*target)
            && cx.store.ends(&cx.membership).get(target) == Some(&false)
            && self.scene(cx).proves_end(record)
            && self.early.refutation(*target, self.devices.all(), cx).is_none()
            && !self.records().iter().any(is_under_way)
    }

    /// The orders by which the asker switches a host on that it has found off, as an ordinary reboot would have.
    pub fn finish_reboot(
        &self,
        record: &FenceRecord,
        execution: &Execution,
        cx: &Context,
    ) -> Vec<FenceOrder> {
        if record.action != FenceAction::Reboot || record.owner != cx.config().incarnation {
            return Vec::new();
        }
        let needs_on = |it: &Device| it.word("reboot") != "off" && !unfences(it, execution);
        let devices = record.devices.iter().filter(|id| self.devices().get(id).is_some_and(needs_on));
        let order = |id: &String| {
            switch_on(&record.id, cx.config().id, id, &record.target, cx.options().fencing_timeout)
        };
        devices.map(order).collect()
    }

    /// Takes the members' checks of power devices (rule 4.64.5). Returns the hosts that they have found off, and that the
    /// DC has lost.
    pub fn take_power_checks<'a>(&mut self, round: &Agreement<'a>, cx: &Context) -> Vec<&'a FoundOff> {
        let accepted = round.hellos.values().filter(|hello| cx.members().contains(hello.id));
        self.early.replace_checks(accepted.clone().flat_map(|hello| &hello.power_checks));
        let all = accepted.flat_map(|hello| &hello.found_off);
        all.filter(|found| round.dc.quorate && !round.dc.hosts.contains(&found.target)).collect()
    }

    /// A join round has dealt with what was found of this host.
    pub fn forget_found_off(&mut self, host: NodeId) {
        self.early.forget_found(host);
    }
}
