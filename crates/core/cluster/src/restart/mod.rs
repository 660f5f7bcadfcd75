//! A restart of the daemon that resources do not notice (rules 4.38.6 to 4.38.9).
//!
//! [`Restart`] owns what the predecessor has left, and the copy of the [`checkpoint`] that the driver has. It takes results and
//! join rounds, and gives updates of the checkpoint.
//!
//! The successor presents its predecessor's history, attributes and operations in its hello, like any member that has never
//! been away. So members of every protocol level take them.

pub mod checkpoint;

use std::collections::BTreeMap;

use cib::status::{Note, TicketState};
use interlock::Host;
use serde::{Deserialize, Serialize};

use crate::admission::Admission;
use crate::context::Context;
use crate::dc::Dc;
use crate::event::Start;
use crate::execution::Execution;
use crate::fencing::{Fencing, UNFENCING_ATTRIBUTES};
use crate::history::{ResourceHistory, Revision};
use crate::join::Hello;
use crate::members::Agreement;
use crate::message::{Forget, InterlockMessage, ResultMessage, Task, Work};
use crate::planner::InputEdits;
use crate::remote::host::is_connection;
use crate::{
    AnyNode, AttributeUpdate, Body, Feature, FenceAction, FenceState, Job, NodeId, Op, Output, Phase, View,
};
use checkpoint::{Checkpoint, LONGEST_GAP, Resource, SavedStatus, Shared};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Restart {
    /// See [`crate::Restored::is_successor`].
    is_successor: bool,
    #[serde(default)]
    start: Option<Start>,
    /// What the driver has; `None` before the first update.
    saved: Option<Checkpoint>,
    /// Of this node's history, when it was last compared with that.
    #[serde(skip)]
    compared: Option<Revision>,
    /// A message was delivered since.
    may_differ: bool,
    finished: Vec<String>,
    /// The predecessor's operations, until the first step.
    jobs: Vec<Job>,
    /// The names of the restored attributes, until a round with quorum has shown that they still hold.
    restored: Option<Vec<String>>,
    /// The predecessor ran less than [`LONGEST_GAP`] ago.
    is_recent: bool,
    /// The guests whose launchers have no restored history.
    unknown_guests: Vec<String>,
    /// Why the next hello leaves out what was restored.
    outdated: Option<Outdated>,
    /// What the predecessor knew of the whole cluster, while that holds and no member knows better.
    inherited: Shared,
    /// That may have changed in this step.
    has_shared_change: bool,
}

/// What the cluster has done while a daemon was away.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Outdated {
    /// It has fenced the host, so nothing holds any more.
    is_fenced: bool,
    /// It has started something, so the host's resources may run elsewhere.
    missed_start: bool,
    /// It has tried to fence the host, and may have cut it off from its storage. The cause of that fencing still holds.
    needs_unfencing: bool,
}

impl Restart {
    pub fn new(is_successor: bool, start: Option<Start>) -> Restart {
        Restart { is_successor, start, ..Restart::default() }
    }

    pub fn start(&self) -> Option<&Start> {
        self.start.as_ref()
    }

    pub fn is_successor(&self) -> bool {
        self.is_successor
    }

    pub fn note_delivery(&mut self, body: &Body) {
        self.may_differ = true;
        self.has_shared_change |= match body {
            Body::Interlock(message) => {
                !matches!(message, InterlockMessage::Ask { .. } | InterlockMessage::Acknowledge { .. })
            }
            Body::RemoteUp(_)
            | Body::RemoteDown { .. }
            | Body::RemoteMaintenance { .. }
            | Body::GuestFenced { .. }
            | Body::Forget { .. }
            | Body::ClearFailures { .. } => true,
            _ => false,
        };
    }

    /// The checkpoint loses a remote host's proof before this node acknowledges a start there.
    pub fn note_work(&mut self, work: &[Work]) {
        let closed = self.saved.as_ref().and_then(|it| it.shared.closed.as_ref());
        if closed.is_some_and(interlock::Closed::has_remotes) {
            let may_arrive = |it: &Work| matches!(&it.task, Task::Run(job) if job.operation == Op::MigrateTo || matches!(it.node, AnyNode::Remote(_)));
            self.has_shared_change |= work.iter().any(may_arrive);
        }
    }

    pub fn note_shared_change(&mut self) {
        (self.may_differ, self.has_shared_change) = (true, true);
    }

    /// Comes before this node's hello, which may lead the view's members to start something.
    pub fn enter_view(&mut self, view: &View, own: NodeId) {
        self.note_shared_change();
        if view.ring == 0 || view.ring != self.inherited.ring {
            self.inherited = Shared::default();
        }
        if let Some(closed) = &mut self.inherited.closed {
            view.members.iter().chain([&own]).for_each(|id| closed.reopen(id.0));
        }
    }

    pub fn inherited(&self) -> &Shared {
        &self.inherited
    }

    pub fn check(&self) {
        assert!(self.jobs.is_empty(), "the predecessor's operations are resumed in the first step");
        assert!(self.may_differ || !self.has_shared_change, "a shared change leads to an update");
    }

    /// Takes what the predecessor has left. `away`: milliseconds since it was last known to run.
    pub fn restore(
        &mut self,
        checkpoint: Option<Checkpoint>,
        away: u64,
        jobs: Vec<Job>,
        execution: &mut Execution,
        cx: &mut Context,
    ) {
        if let Some(mut checkpoint) = checkpoint {
            // a result may have been stored just before its record could be removed
            let has_result = |job: &Job| {
                let mut entries = checkpoint
                    .resources
                    .get(&job.resource)
                    .into_iter()
                    .flat_map(|it| it.history.entries.values());
                entries.any(|entry| entry.transition_key == job.transition_key && entry.call_id >= 0)
            };
            let (finished, pending): (Vec<Job>, _) = jobs.into_iter().partition(has_result);
            self.finished = finished.into_iter().map(|job| job.transition_key).collect();
            self.jobs = pending;
            self.is_recent = away <= LONGEST_GAP;
            if !self.is_recent {
                checkpoint.keep_lasting();
            }
            self.restore_checkpoint(checkpoint, execution, cx);
        } else {
            self.jobs = jobs;
        }
    }

    fn restore_checkpoint(&mut self, checkpoint: Checkpoint, execution: &mut Execution, cx: &mut Context) {
        cx.membership.ignore_start_state();
        self.inherited = checkpoint.shared.clone();
        let attributes = checkpoint.attributes(&cx.config().name);
        self.restored = Some(attributes.names("", None));
        let is_unknown = |it: &Resource| {
            it.history.container.as_ref().is_some_and(|it| !checkpoint.resources.contains_key(it))
        };
        let guests =
            checkpoint.resources.iter().filter(|(name, it)| it.is_guest_connection(name) && is_unknown(it));
        self.unknown_guests = guests.map(|(name, _)| name.clone()).collect();
        let mut histories = BTreeMap::new();
        // connections and monitors have ended with the daemon
        for (name, mut it) in
            checkpoint.resources.into_iter().filter(|(_, it)| !is_connection(&it.history.agent))
        {
            it.history.restore(&name);
            execution.executor_mut().restore(&name, &it.history, it.parameters);
            histories.insert(name, it.history);
        }
        cx.store.restore(cx.membership.config().id, attributes, histories);
    }

    /// The predecessor's operations are pending again. The driver knows each by its transition key, and does not run it twice.
    pub fn resume_jobs(&mut self, execution: &mut Execution, cx: &mut Context) {
        let own = AnyNode::from(cx.config().id);
        for job in std::mem::take(&mut self.jobs) {
            let job = Job { start_delay: 0, ..job };
            cx.store.resume(&job, &cx.membership, cx.now);
            execution.run(&own, job, cx);
        }
    }

    /// Adds what the predecessor has left to a hello, and leaves out what is outdated.
    pub fn add_to_hello(&self, hello: &mut Hello, cx: &Context) {
        hello.start = self.start.clone();
        hello.resumes = self.restored.is_some() && self.outdated.is_none();
        hello.resumes_recent = hello.resumes && cx.membership.is_fresh() && self.is_recent;
        let is_recent = cx.now.epoch_ms.abs_diff(hello.started) <= LONGEST_GAP;
        let has_any = |it: &SavedStatus| !it.tickets.is_empty() || !it.nodes.is_empty();
        hello.saved_status = self.inherited.status.clone().filter(|it| is_recent && has_any(it));
        let Some(outdated) = self.outdated else { return };
        hello.history.retain_resources(&cx.config().id.into(), |name, it| {
            !it.is_restored || !outdated.is_fenced && (!outdated.missed_start || it.needs_recovery(name))
        });
        let is_outdated = |name: &&String| {
            outdated.is_fenced || outdated.needs_unfencing && UNFENCING_ATTRIBUTES.contains(&name.as_str())
        };
        for name in self.restored.iter().flatten().filter(is_outdated) {
            hello.attributes.update(&AttributeUpdate::delete(&hello.name, name), &hello.name);
        }
    }

    /// The end of a join round. Returns why another one has to follow, if this node is to ask for it.
    pub fn take_round(
        &mut self,
        round: &Agreement<'_>,
        execution: &mut Execution,
        cx: &Context,
    ) -> Option<String> {
        let Agreement { decision, hellos, .. } = *round;
        self.note_shared_change();
        // it is restored now, or a member that has never been away knows it
        self.inherited.status.take_if(|saved| {
            let members = || round.accepted().filter(|hello| saved.members.contains(&hello.id));
            members().count() == saved.members.len() || members().any(|hello| hello.saved_status.is_none())
        });
        let was_outdated = self.outdated.take().is_some();
        self.outdated = hellos.get(&cx.config().id).and_then(|own| outdated(own, hellos));
        if let Some(outdated) = self.outdated {
            if outdated.is_fenced || outdated.missed_start {
                execution.executor_mut().forget_restored();
            }
        } else if was_outdated || cx.membership.has_confirmed_quorum(decision) {
            self.restored = None;
        }
        let mut members = decision.members.iter().filter_map(|id| hellos.get(id));
        let late =
            members.find(|it| (cx.is_dc() || it.id == cx.config().id) && outdated(it, hellos).is_some())?;
        Some(format!("the cluster has acted while the daemon of {} was restarting", late.name))
    }

    /// A DC of an older release resets a guest that has resources and no connection. So what the guest runs is forgotten while
    /// its launcher is being probed; the new connection would do that anyway.
    pub fn forget_unknown_guests(&mut self, cx: &mut Context) {
        let guests = std::mem::take(&mut self.unknown_guests).into_iter();
        let what = Vec::from_iter(
            guests.map(|guest| Forget { resource: None, ..Forget::planned(String::new(), guest) }),
        );
        if !what.is_empty() && !cx.has(Feature::UnnoticedRestarts) {
            cx.send(Body::Forget { what, at: cx.now.epoch() });
        }
    }

    /// A result has been delivered.
    pub fn note_result(&mut self, result: &ResultMessage, cx: &Context) {
        let entry = &result.entry;
        if let AnyNode::Remote(name) = &result.node {
            let saved = self.saved.as_ref().and_then(|it| it.shared.status.as_ref()?.nodes.get(name));
            self.has_shared_change |= entry.is_failure()
                || result.shutdown_lock.is_some()
                || saved.is_some_and(|it| it.histories.contains_key(&result.resource))
                || cx.limits().nodes.get(name).is_some_and(|it| it.is_unmanaged);
        }
        if result.node == cx.config().id.into()
            && entry.interval == 0
            && !entry.is_probe()
            && entry.call_id >= 0
        {
            self.finished.push(entry.transition_key.clone());
        }
    }

    /// The end of a step. The update comes before its other outputs, so that what a reply confirms is stored.
    pub fn update_checkpoint(&mut self, execution: &Execution, admission: &Admission, cx: &mut Context) {
        if cx.membership.is_fresh() || cx.membership.has_ended() || !std::mem::take(&mut self.may_differ) {
            return;
        }
        let shared = std::mem::take(&mut self.has_shared_change).then(|| self.shared_state(admission, cx));
        let is_first = self.saved.is_none();
        let saved = self.saved.get_or_insert_default();
        let own = cx.config().id.into();
        let is_changed = self.compared.replace(cx.history().revision(&own)) != self.compared;
        let parameters = |resource: &str| execution.executor().start_parameters(resource).cloned();
        let mut update = saved.attribute_difference(cx.store.attributes(), &cx.config().name);
        if is_changed {
            update.extend(saved.history_difference(cx.history().of_node(&own), parameters));
        }
        update.shared = shared.filter(|it| *it != saved.shared);
        update.finished = std::mem::take(&mut self.finished);
        if is_first || !update.is_empty() {
            saved.apply(&update);
            cx.output.outbox().insert(0, Output::Checkpoint(update));
        }
    }

    /// Rule 4.38.12. While a join round is under way, what was saved stays, without the nodes that have come.
    fn shared_state(&mut self, admission: &Admission, cx: &Context) -> Shared {
        let Restart { saved, inherited, .. } = self;
        if cx.membership.leaving().is_wanted()
            || cx.view().ring == 0
            || !Feature::SavedClusterState.is_in(cx.membership.levels().newest)
        {
            *inherited = Shared::default();
            return Shared::default();
        }
        if cx.membership.phase() != Phase::Joined {
            let mut shared = saved.as_ref().map_or(&*inherited, |it| &it.shared).clone();
            shared.closed.iter_mut().for_each(|it| cx.view().members.iter().for_each(|id| it.reopen(id.0)));
            shared.status.iter_mut().for_each(|it| it.members.extend(&cx.view().members));
            return if shared.ring == cx.view().ring { shared } else { Shared::default() };
        }
        let saves_remotes = Feature::LastingRemoteStates.is_in(cx.membership.levels().newest);
        // any other remote host is probed when it is connected again
        let is_saved = |host: &Host| {
            let node = cx.limits().nodes.get(&String::from(host.clone())).filter(|it| it.launcher.is_none());
            saves_remotes && node.is_some_and(|it| it.is_unmanaged || admission.gate().is_closed(host))
        };
        let closed = admission.gate().closed(cx.config().id.0, is_saved);
        if closed.is_some() {
            (inherited.closed, inherited.unmanaged) = (None, None);
        }
        let unmanaged = closed.as_ref().filter(|it| it.has_remotes()).map(|_| admission.unmanaged().clone());
        let attributes = |it: &TicketState| {
            it.attributes.iter().map(|(name, it)| (name.to_string(), it.to_string())).collect()
        };
        let tickets = cx
            .replica()
            .states()
            .status
            .tickets
            .iter()
            .map(|it| (it.id.to_string(), attributes(it)))
            .collect();
        let nodes =
            if saves_remotes { cx.store.saved_nodes(&cx.membership, cx.now) } else { BTreeMap::new() };
        Shared {
            ring: cx.view().ring,
            closed: closed.or_else(|| inherited.closed.clone()),
            status: Some(SavedStatus { tickets, nodes, members: cx.members().ids().collect() }),
            unmanaged: unmanaged.or_else(|| inherited.unmanaged.clone()),
        }
    }
}

fn outdated(hello: &Hello, hellos: &BTreeMap<NodeId, Hello>) -> Option<Outdated> {
    let witnesses = || hellos.values().filter(|it| hello.resumes && it.quorum_round >= hello.quorum_round);
    let has_tried = |witness: &Hello| {
        let mut records =
            witness.fencing.iter().filter(|it| it.target == hello.name && it.action != FenceAction::On);
        let is_recent = |at: i64| witness.now.saturating_mul(1000).abs_diff(at) <= LONGEST_GAP;
        records.any(|it| it.state.is_pending() || it.state == FenceState::Failed && is_recent(it.at))
    };
    let outdated = Outdated {
        is_fenced: witnesses().any(|it| it.ends.get(&hello.id) == Some(&true)),
        missed_start: witnesses().any(|it| it.started_without.contains(&hello.id)),
        needs_unfencing: witnesses().any(has_tried),
    };
    (outdated != Outdated::default()).then_some(outdated)
}

/// Has a restored history checked, as Pacemaker probes a node after a restart. A probe would hide a failure or a migration.
pub fn add_restart_probes(edits: &mut InputEdits, cx: &Context) {
    if !cx.options().enable_startup_probes {
        return;
    }
    for (node, histories) in cx.history().nodes() {
        let is_due = |(name, it): &(&String, &ResourceHistory)| {
            it.is_restored
                && !it.needs_recovery(name)
                && is_discovered(name, node, cx)
                && cx.history().migrations().all(|migration| migration.resource != **name)
                && !cx.history().histories_of(name).any(|(_, other)| other.has_sent(name))
        };
        for (name, _) in histories.iter().filter(is_due) {
            edits.note(Note::Reprobe, node.clone(), name.clone());
        }
    }
}

fn is_discovered(resource: &str, node: &AnyNode, cx: &Context) -> bool {
    let limits = cx.limits();
    let known = limits.resources.get(resource).zip(limits.nodes.get(&node.to_string()));
    known.is_none_or(|(resource, node)| resource.is_probed_on(node))
}

/// What a restart of this daemon would interrupt now (rule 4.38.10).
pub fn restart_waits_for(dc: &Dc, fencing: &Fencing, cx: &Context) -> Option<String> {
    if cx.membership.is_fresh() && !cx.membership.leaving().is_wanted() {
        return None;
    }
    if cx.membership.phase() != Phase::Joined {
        return Some(
            if cx.membership.leaving().is_wanted() { "the shutdown of this node" } else { "a join round" }
                .to_owned(),
        );
    }
    if let Some(record) = fencing.records().iter().find(|it| it.state.is_pending()) {
        return Some(format!("the fencing of {}", record.target));
    }
    if cx.output.outgoing().undelivered().any(|body| matches!(body, Body::Asked(_))) {
        return Some("a request of a tool".to_owned());
    }
    let notifying = &cx.limits().notifying;
    let pending = cx.history().busy_operations().find(|(key, it)| {
        let is_remote = matches!(key.node, AnyNode::Remote(_)) || is_connection(&it.agent);
        notifying.contains(&key.resource) || is_remote && it.executor == cx.config().id
    });
    if let Some((key, it)) = pending {
        return Some(format!(
            "the {} of {} on {}",
            it.entry.description(),
            key.resource,
            cx.name_of_any(&key.node)
        ));
    }
    let own = AnyNode::from(cx.config().id);
    let is_own = |node: &AnyNode| *node == own || cx.history().executor_of(node) == Some(cx.config().id);
    if let Some(migration) = cx.history().migrations().find(|it| is_own(&it.source) || is_own(&it.target)) {
        return Some(format!("the migration of {}", migration.resource));
    }
    let planned = dc.coordinator().into_iter().flat_map(|dc| dc.busy_resources());
    planned.into_iter().find(|it| notifying.contains(*it)).map(|it| format!("the notifications of {it}"))
}
