//! A restart of the daemon that resources do not notice (rules 4.38.6 to 4.38.9).
//!
//! The successor presents its predecessor's history, attributes and operations in its hello, like any member that has never
//! been away. So members of every protocol level take them.

use std::collections::BTreeMap;

use cib::status::{Note, TicketState};
use serde::{Deserialize, Serialize};

use super::Node;
use super::commands::in_flight_key;
use super::joining::Agreement;
use crate::checkpoint::{Checkpoint, LONGEST_GAP, Resource, Shared, Tickets};
use crate::executor::Job;
use crate::fencing::UNFENCING_ATTRIBUTES;
use crate::history::{Migration, ResourceHistory};
use crate::join::Hello;
use crate::message::{Body, Forget, ResultMessage, Task, Work};
use crate::planner::InputEdits;
use crate::protocol::Feature;
use crate::remote::host::is_connection;
use crate::{
    AnyNode, AttributeUpdate, FenceAction, FenceState, NodeId, Op, Outbox, Output, Phase, StartState, View,
};

/// How long a daemon may be away while its host is there, at least, in milliseconds.
const SHORTEST_HOLD: u64 = 3_000;

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Restart {
    /// See [`crate::Restored::is_successor`].
    #[serde(default)]
    is_successor: bool,
    /// What the driver has; `None` before the first update.
    saved: Option<Checkpoint>,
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
    pub fn new(is_successor: bool) -> Restart {
        Restart { is_successor, ..Restart::default() }
    }

    pub fn is_successor(&self) -> bool {
        self.is_successor
    }

    pub fn note_delivery(&mut self) {
        self.may_differ = true;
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

    pub fn inherited_closed(&self) -> Option<interlock::Closed> {
        self.inherited.closed.clone()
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

impl Node {
    /// Takes what the predecessor has left. `away`: milliseconds since it was last known to run.
    pub(super) fn restore(&mut self, checkpoint: Option<Checkpoint>, away: u64, jobs: Vec<Job>) {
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
            self.restart.finished = finished.into_iter().map(|job| job.transition_key).collect();
            self.restart.jobs = pending;
            self.restart.is_recent = away <= LONGEST_GAP;
            if !self.restart.is_recent {
                checkpoint.keep_lasting();
            }
            self.restore_checkpoint(checkpoint);
        } else {
            self.restart.jobs = jobs;
        }
    }

    fn restore_checkpoint(&mut self, checkpoint: Checkpoint) {
        self.config.start_state = StartState::Default;
        self.restart.inherited = checkpoint.shared.clone();
        self.attributes.replace(checkpoint.attributes(&self.config.name));
        self.restart.restored = Some(self.attributes.table().names("", None));
        let is_unknown = |it: &Resource| {
            it.history.container.as_ref().is_some_and(|it| !checkpoint.resources.contains_key(it))
        };
        let guests =
            checkpoint.resources.iter().filter(|(name, it)| it.is_guest_connection(name) && is_unknown(it));
        self.restart.unknown_guests = guests.map(|(name, _)| name.clone()).collect();
        let histories = self.history.nodes.entry(self.config.id.into()).or_default();
        // connections and monitors have ended with the daemon
        for (name, mut it) in
            checkpoint.resources.into_iter().filter(|(_, it)| !is_connection(&it.history.agent))
        {
            it.history.restore(&name);
            self.executor.restore(&name, &it.history, it.parameters);
            histories.insert(name, it.history);
        }
        self.history.find_migrated();
    }

    /// The predecessor's operations are pending again. The driver knows each by its transition key, and does not run it twice.
    pub(super) fn resume_jobs(&mut self, out: &mut Outbox) {
        let own = AnyNode::from(self.config.id);
        for job in std::mem::take(&mut self.restart.jobs) {
            let job = Job { start_delay: 0, ..job };
            let target = job.meta("migrate_target").filter(|_| job.operation == Op::MigrateTo);
            if let Some(target) = target.and_then(|name| self.any_node(name)) {
                self.history.migrations.insert(Migration {
                    resource: job.resource.clone(),
                    source: own.clone(),
                    target,
                });
            }
            self.history
                .in_flight
                .insert(in_flight_key(&own, &job), job.in_flight(self.config.id, self.now.epoch()));
            let finished = self.executor.order(job, self.now, out);
            self.tell_results(finished);
        }
    }

    /// Adds this module's part to a hello, and leaves out what is outdated.
    pub(super) fn with_restart(&self, mut hello: Hello) -> Hello {
        hello.resumes = self.restart.restored.is_some() && self.restart.outdated.is_none();
        hello.resumes_recent = hello.resumes && self.fresh && self.restart.is_recent;
        let is_recent = self.now.epoch_ms.abs_diff(hello.started) <= LONGEST_GAP;
        hello.tickets =
            self.restart.inherited.tickets.clone().filter(|it| is_recent && !it.states.is_empty());
        let Some(outdated) = self.restart.outdated else { return hello };
        if let Some(histories) = hello.history.nodes.get_mut(&self.config.id.into()) {
            histories.retain(|name, it| {
                !it.is_restored || !outdated.is_fenced && (!outdated.missed_start || it.needs_recovery(name))
            });
        }
        let is_outdated = |name: &&String| {
            outdated.is_fenced || outdated.needs_unfencing && UNFENCING_ATTRIBUTES.contains(&name.as_str())
        };
        for name in self.restart.restored.iter().flatten().filter(is_outdated) {
            hello.attributes.update(&AttributeUpdate::delete(&hello.name, name), &hello.name);
        }
        hello
    }

    /// The end of a join round. Returns why another one has to follow, if this node is to ask for it.
    pub(super) fn review_restarts(&mut self, round: &Agreement<'_>) -> Option<String> {
        let Agreement { decision, hellos, .. } = *round;
        self.restart.note_shared_change();
        // the tickets are restored now, or a member that has never been away knows them
        self.restart.inherited.tickets.take_if(|saved| {
            let members = || round.accepted().filter(|hello| saved.members.contains(&hello.id));
            members().count() == saved.members.len() || members().any(|hello| hello.tickets.is_none())
        });
        let was_outdated = self.restart.outdated.take().is_some();
        self.restart.outdated = hellos.get(&self.config.id).and_then(|own| outdated(own, hellos));
        if let Some(outdated) = self.restart.outdated {
            if outdated.is_fenced || outdated.missed_start {
                self.executor.forget_restored();
            }
        } else if was_outdated || self.has_confirmed_quorum(decision) {
            self.restart.restored = None;
        }
        let mut members = decision.members.iter().filter_map(|id| hellos.get(id));
        let late =
            members.find(|it| (self.is_dc() || it.id == self.config.id) && outdated(it, hellos).is_some())?;
        Some(format!("the cluster has acted while the daemon of {} was restarting", late.name))
    }

    /// A DC of an older release resets a guest that has resources and no connection. So what the guest runs is forgotten while
    /// its launcher is being probed; the new connection would do that anyway.
    pub(super) fn forget_unknown_guests(&mut self, out: &mut Outbox) {
        let guests = std::mem::take(&mut self.restart.unknown_guests).into_iter();
        let what = Vec::from_iter(
            guests.map(|guest| Forget { resource: None, ..Forget::planned(String::new(), guest) }),
        );
        if !what.is_empty() && !self.has(Feature::UnnoticedRestarts) {
            self.send(Body::Forget { what, at: self.now.epoch() }, out);
        }
    }

    /// A daemon that has vanished from a host in the ring comes back at once, so nothing is planned until this moment (rule
    /// 4.38.1). The time counts from the first round without it: one that crashes before it joins gets no more.
    pub(super) fn return_hold(&self) -> Option<u64> {
        // the token timeout says for how long a host of this cluster may stall
        let hold = SHORTEST_HOLD.max(self.hearing.times().map_or(0, |times| times.token));
        self.hosts.restarting_since().map(|since| since + hold).filter(|until| *until > self.now.monotonic)
    }

    pub(super) fn note_starts_without_absent(&mut self, work: &[Work]) {
        let starts = |it: &Work| matches!(&it.task, Task::Run(job) if matches!(job.operation, Op::Start | Op::Promote | Op::MigrateFrom));
        if work.iter().any(starts) {
            let absent =
                self.config.peers.iter().map(|peer| peer.id).filter(|id| !self.members.contains(*id));
            self.hosts.note_start_without(absent);
        }
    }

    /// A result has been delivered.
    pub(super) fn note_result_for_restart(&mut self, result: &ResultMessage) {
        let entry = &result.entry;
        if let Some(history) =
            self.history.nodes.get_mut(&result.node).and_then(|all| all.get_mut(&result.resource))
        {
            history.is_restored &= !entry.is_probe();
        }
        if result.node == self.config.id.into()
            && entry.interval == 0
            && !entry.is_probe()
            && entry.call_id >= 0
        {
            self.restart.finished.push(entry.transition_key.clone());
        }
    }

    /// Has a restored history checked, as Pacemaker probes a node after a restart. A probe would hide a failure or a migration.
    pub(super) fn add_restart_probes(&self, edits: &mut InputEdits) {
        if !self.options().enable_startup_probes {
            return;
        }
        for (node, histories) in &self.history.nodes {
            let is_due = |(name, it): &(&String, &ResourceHistory)| {
                it.is_restored
                    && !it.needs_recovery(name)
                    && self.is_discovered(name, node)
                    && self.history.migrations.iter().all(|migration| migration.resource != **name)
                    && !self.history.histories_of(name).any(|(_, other)| other.has_sent(name))
            };
            for (name, _) in histories.iter().filter(is_due) {
                edits.note(Note::Reprobe, node.clone(), name.clone());
            }
        }
    }

    fn is_discovered(&self, resource: &str, node: &AnyNode) -> bool {
        let limits = self.configured_limits();
        let known = limits.resources.get(resource).zip(limits.nodes.get(&node.to_string()));
        known.is_none_or(|(resource, node)| resource.is_probed_on(node))
    }

    /// The end of a step. The update comes before its other outputs, so that what a reply confirms is stored.
    pub(super) fn update_checkpoint(&mut self, out: &mut Outbox) {
        if self.fresh || self.phase == Phase::Ended || !std::mem::take(&mut self.restart.may_differ) {
            return;
        }
        let shared = std::mem::take(&mut self.restart.has_shared_change).then(|| self.shared_state());
        let (is_first, none) = (self.restart.saved.is_none(), BTreeMap::new());
        let saved = self.restart.saved.get_or_insert_default();
        let histories = self.history.nodes.get(&self.config.id.into()).unwrap_or(&none);
        let parameters = |resource: &str| self.executor.start_parameters(resource).cloned();
        let mut update = saved.difference(histories, parameters, self.attributes.table(), &self.config.name);
        update.shared = shared.filter(|it| *it != saved.shared);
        update.finished = std::mem::take(&mut self.restart.finished);
        if is_first || !update.is_empty() {
            saved.apply(&update);
            out.insert(0, Output::Checkpoint(update));
        }
    }

    /// Rule 4.38.12. While a join round is under way, what was saved stays, without the nodes that have come.
    fn shared_state(&mut self) -> Shared {
        self.flush_history();
        let Restart { saved, inherited, .. } = &mut self.restart;
        if self.leaving.is_wanted()
            || self.view.ring == 0
            || !Feature::SavedClusterState.is_in(self.levels.newest)
        {
            *inherited = Shared::default();
            return Shared::default();
        }
        if self.phase != Phase::Joined {
            let mut shared = saved.as_ref().map_or(&*inherited, |it| &it.shared).clone();
            shared.closed.iter_mut().for_each(|it| self.view.members.iter().for_each(|id| it.reopen(id.0)));
            shared.tickets.iter_mut().for_each(|it| it.members.extend(&self.view.members));
            return if shared.ring == self.view.ring { shared } else { Shared::default() };
        }
        let closed = self.interlock.gate().closed(self.config.id.0);
        inherited.closed.take_if(|_| closed.is_some());
        let attributes = |it: &TicketState| {
            it.attributes.iter().map(|(name, it)| (name.to_string(), it.to_string())).collect()
        };
        let states = self
            .replica
            .states()
            .status
            .tickets
            .iter()
            .map(|it| (it.id.to_string(), attributes(it)))
            .collect();
        let tickets = Some(Tickets { states, members: self.members.ids().collect() });
        Shared { ring: self.view.ring, closed: closed.or_else(|| inherited.closed.clone()), tickets }
    }

    /// What a restart of this daemon would interrupt now (rule 4.38.10).
    #[must_use]
    pub fn restart_waits_for(&self) -> Option<String> {
        if self.fresh && !self.leaving.is_wanted() {
            return None;
        }
        if self.phase != Phase::Joined {
            return Some(
                if self.leaving.is_wanted() { "the shutdown of this node" } else { "a join round" }
                    .to_owned(),
            );
        }
        if let Some(record) = self.fencing.records().iter().find(|it| it.state.is_pending()) {
            return Some(format!("the fencing of {}", record.target));
        }
        if self.outgoing.undelivered().any(|body| matches!(body, Body::Asked(_))) {
            return Some("a request of a tool".to_owned());
        }
        let notifying = &self.configured_limits().notifying;
        let pending = self.history.busy_operations().find(|(key, it)| {
            let is_remote = matches!(key.node, AnyNode::Remote(_)) || is_connection(&it.agent);
            notifying.contains(&key.resource) || is_remote && it.executor == self.config.id
        });
        if let Some((key, it)) = pending {
            return Some(format!(
                "the {} of {} on {}",
                it.entry.description(),
                key.resource,
                self.name_of_any(&key.node)
            ));
        }
        let own = AnyNode::from(self.config.id);
        let is_own = |node: &AnyNode| *node == own || self.history.executor_of(node) == Some(self.config.id);
        if let Some(migration) =
            self.history.migrations.iter().find(|it| is_own(&it.source) || is_own(&it.target))
        {
            return Some(format!("the migration of {}", migration.resource));
        }
        let planned = self.dc.iter().flat_map(|dc| dc.busy_resources());
        planned.into_iter().find(|it| notifying.contains(*it)).map(|it| format!("the notifications of {it}"))
    }
}
