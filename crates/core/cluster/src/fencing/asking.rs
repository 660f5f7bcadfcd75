//! Asking for a fencing operation, on behalf of a client or a plan, and taking it back (rules 4.50, 4.55.6, 4.61, 4.63).

use serde::{Deserialize, Serialize};

use super::Fencing;
use super::scene::Scene;
use crate::context::Context;
use crate::fencing::DC_CLIENT;
use crate::fencing::owner::Waiting;
use crate::request::{refused, unknown_node};
use crate::{
    Asker, Body, FenceAction, FenceRecord, FenceRequest, FenceState, Incarnation, NodeName, RefusalCode,
    Reply, RequestId, Severity,
};

/// How many operations this node has asked for.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Counter(u64);

impl Counter {
    /// The record of a new operation that this node asks for.
    pub fn new_record(
        &mut self,
        request: &FenceRequest,
        user: Option<String>,
        scene: &Scene<'_>,
    ) -> FenceRecord {
        self.0 += 1;
        FenceRecord {
            id: format!("{}-{}", scene.config.incarnation, self.0),
            target: request.target.clone(),
            action: request.action.clone(),
            client: request.client.clone(),
            user,
            origin: scene.config.name.to_string(),
            owner: scene.config.incarnation.clone(),
            executor: None,
            devices: Vec::new(),
            state: FenceState::Querying,
            at: scene.now.epoch_ms,
            reason: String::new(),
            status: 0,
            merged_into: None,
            target_incarnation: scene.latest_run(&request.target),
            survived: false,
            survival: None,
            may_have_reset: false,
            devices_changed: false,
            target_was_online: scene.is_online(&request.target),
            cause: None,
        }
    }
}

impl Fencing {
    /// A client wants a node to be fenced (rule 4.50.1). That takes neither quorum (rule 4.50.4) nor a DC (rule 4.50.3). A node
    /// that is shutting down asks too: its stop may be waiting for that very fencing.
    pub fn on_request(&mut self, id: RequestId, mut request: FenceRequest, asker: Asker, cx: &mut Context) {
        if let Some(name) = self.scene(cx).name_by_number(&request.target) {
            request.target = name;
        }
        let now = cx.now.epoch();
        let FenceRequest { target, action, tolerance, .. } = &request;
        let recent = self.history.recent_success(target, action, *tolerance, now).cloned();
        if let Some(record) = recent {
            cx.reply(id, Reply::Fenced(record));
        } else if cx.membership.may_fence() {
            let reason = format!("requested by {}", request.client);
            self.start_fence(request, asker.user, reason, Waiting::Client(id), cx);
        } else {
            let text = "this node is not in the cluster now: use another node".to_owned();
            cx.reply(id, refused(RefusalCode::Busy, text));
        }
    }

    /// Timeout and delay are the scheduler's and the configuration's (rules 4.53.1, 4.54.3).
    pub fn fence_for_plan(&mut self, transition: u64, action: &transition::Action, cx: &mut Context) {
        let number = |name: &str| action.meta(name).and_then(|text| cib::value::parse_interval(text));
        let delay = number("priority_fencing_delay").or(number("priority-fencing-delay")).unwrap_or(0);
        let target = action.node.as_ref().map_or("", |node| &node.name).into();
        let reason = action.reason.as_deref().unwrap_or_default().to_owned();
        self.fence_as_dc(
            target,
            FenceAction::of(action),
            delay,
            reason,
            Waiting::Action(transition, action.id),
            cx,
        );
    }

    pub fn fence_as_dc(
        &mut self,
        target: NodeName,
        action: FenceAction,
        delay: u64,
        reason: String,
        waiting: Waiting,
        cx: &mut Context,
    ) {
        let (timeout, client) = (cx.options().fencing_timeout, DC_CLIENT.to_owned());
        let mut request = FenceRequest { target, action, timeout, delay: Some(delay), tolerance: 0, client };
        if request.takes_down() {
            let delay = self.tie_breaker_delay(&request.target, cx).unwrap_or(delay);
            request.delay = Some(delay.max(self.repetition_delay(&request.target, cx)));
        }
        self.start_fence(request, None, reason, waiting, cx);
    }

    /// Asks for a fencing operation. `user`: who wants it, if it is a user; `reason`: why.
    fn start_fence(
        &mut self,
        request: FenceRequest,
        user: Option<String>,
        reason: String,
        waiting: Waiting,
        cx: &mut Context,
    ) {
        if let (Waiting::Action(..) | Waiting::Proof, Some(id)) =
            (&waiting, self.fence_under_way(&request, cx))
        {
            // the same plan again: nothing new has to be said
            self.add_waiting(id, waiting);
            return;
        }
        let cause =
            self.fence_cause(&request, &reason, cx).filter(|_| matches!(waiting, Waiting::Action(..)));
        let scene = Scene::new(&self.hearing, cx);
        let owner = scene.owner(&request.target);
        let record = FenceRecord {
            origin: scene.members.name(owner),
            owner: scene.members.run(owner).cloned().unwrap_or_default(),
            reason,
            cause,
            ..self.counter.new_record(&request, user, &scene)
        };
        self.add_waiting(record.id.clone(), waiting);
        cx.send(Body::FenceStarted { record, request });
    }

    fn add_waiting(&mut self, operation: String, waiting: Waiting) {
        let all = self.waiting.entry(operation).or_default();
        all.extend((!all.contains(&waiting)).then_some(waiting));
    }

    /// An operation that is under way, or has been asked for, and does what the plan wants.
    fn fence_under_way(&self, request: &FenceRequest, cx: &Context) -> Option<String> {
        let run = self.scene(cx).latest_run(&request.target);
        let asked = cx.output.outgoing().undelivered().find_map(|body| match body {
            Body::FenceStarted { record, .. } if serves(record, request, run.as_ref()) => Some(record),
            _ => None,
        });
        let is_open = |record: &&FenceRecord| record.state.is_pending() && record.merged_into.is_none();
        let mut open = self.records().iter().filter(is_open);
        let found = asked.or_else(|| open.find(|record| serves(record, request, run.as_ref())));
        found.map(|record| record.id.clone())
    }

    /// A human says the node is down (rule 4.63).
    pub fn confirm_fenced(&mut self, id: RequestId, target: &str, asker: Asker, cx: &mut Context) {
        let known = cx.replica().node_named(target);
        let Some((_, target)) = known else {
            return cx.reply(id, Reply::Refused(unknown_node(target)));
        };
        cx.notice(Severity::Warning, format!("an administrator confirmed that {target} is down"));
        let request = FenceRequest {
            target,
            action: FenceAction::Off,
            timeout: 0,
            delay: None,
            tolerance: 0,
            client: "stonith_admin".to_owned(),
        };
        let record = FenceRecord {
            executor: Some(crate::fencing::HUMAN.to_owned()),
            state: FenceState::Done,
            ..self.counter.new_record(&request, asker.user, &Scene::new(&self.hearing, cx))
        };
        self.add_waiting(record.id.clone(), Waiting::Client(id));
        self.send_fence_done(record, cx);
    }

    /// Takes back what plans wanted fenced and `is_wanted` says of no target any more, as far as no device has begun (rule
    /// 4.55.6); and always what has come back since as another run: a device that is used only now would hit the run that
    /// has joined, and if that one is lost again, this proves nothing of it. A target that has returned and waits outside the
    /// cluster is not wanted either: the running agent decides, and is not repeated if it fails (rule 4.22.11).
    pub fn withdraw_unwanted(&self, is_wanted: impl Fn(&str) -> bool, cx: &mut Context) {
        if !cx.is_dc() {
            return;
        }
        let scene = self.scene(cx);
        let is_unwanted = |record: &&FenceRecord| {
            let is_needed = is_wanted(&record.target) && !scene.has_returned(record);
            !(scene.is_about_latest_run(record) && (is_needed || scene.dlm_awaits(record)))
        };
        // a confirmation can overtake an announcement
        let announced = cx.output.outgoing().undelivered().filter_map(|body| match body {
            Body::FenceStarted { record, .. } if record.client == DC_CLIENT && record.takes_down() => {
                Some(record)
            }
            _ => None,
        });
        let all = self.history.taking_down(DC_CLIENT).chain(announced);
        let operations = Vec::from_iter(all.filter(is_unwanted).map(|it| it.id.clone()));
        if !operations.is_empty() {
            cx.send(Body::FenceWithdrawn { operations });
        }
    }
}

/// Whether an operation does what a plan wants (rule 4.61.1): an equal one, and where the node is to go down any that
/// takes it down. A reboot on top of an administrator's `off` would switch the node on again.
fn serves(record: &FenceRecord, request: &FenceRequest, latest_run: Option<&Incarnation>) -> bool {
    let on_itself = record.executor.as_ref().is_some_and(|name| record.target == name);
    let both_down = record.takes_down() && request.takes_down() && !on_itself;
    record.target == request.target
        && (record.action == request.action || both_down)
        && record.is_about(latest_run)
}
