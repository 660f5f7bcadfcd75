//! Makes the plans that the [`Coordinator`] asks for, and has it execute them.

use std::collections::BTreeSet;

use cib::base_name;

use super::coordinator::Place;
use super::coordinator::{Coordinator, Effect, Facts};
use super::trigger::Trigger;
use super::{Dc, send_change};
use crate::context::Context;
use crate::legacy::OpenMigrations;
use crate::message::Forget;
use crate::planner::{InputEdits, Planned, contain_panic};
use crate::replica::Version;
use crate::{
    AnyNode, Body, Edit, EventKind, Feature, FenceRecord, FenceState, NodeId, NodeName, Op, Remedy, Wait,
    WaitKind,
};

/// What keeps actions back, as far as the later parts know it.
#[derive(Clone, Copy)]
pub struct Holds<'a> {
    /// See [`Facts::awaits_confirmations`].
    pub awaits_confirmations: bool,
    pub fences: &'a [FenceRecord],
    pub gate: &'a interlock::Gate,
}

impl Holds<'_> {
    fn is_fenced_remote(&self, name: &str, cx: &Context) -> bool {
        let run = cx.members().latest_run(&AnyNode::Remote(name.to_owned()));
        let last = self.fences.iter().rfind(|it| it.target == name && it.merged_into.is_none());
        self.gate.is_closed(&interlock::Host::Remote(name.into()))
            // the failure of its connection is still to be reported; a new connection would have reopened the record
            && (!cx.history().is_connected(name) || cx.has(Feature::RememberedEnds))
            && last.is_some_and(|it| it.state == FenceState::Done && it.takes_down() && it.is_about(run))
    }
}

impl Dc {
    /// Calls the coordinator, if this node is the DC.
    fn with_facts<T>(
        &mut self,
        holds: Holds<'_>,
        cx: &Context,
        call: impl FnOnce(&mut Coordinator, &Facts<'_>) -> T,
    ) -> Option<T> {
        let migrations =
            OpenMigrations { history: cx.history(), outgoing: cx.output.outgoing(), fences: holds.fences };
        let facts = Facts {
            cx,
            repeats: &self.repeats,
            is_doubted: &|resource| self.doubts.holds_back(resource, cx.history()),
            awaits_confirmations: holds.awaits_confirmations,
            is_fenced_remote: &|name| holds.is_fenced_remote(name, cx),
            migrations: (!cx.has(Feature::Interlock)).then_some(&migrations),
        };
        self.coordinator.as_mut().map(|dc| call(dc, &facts))
    }

    /// Everything that the transitions may dispatch now.
    pub fn advance(&mut self, holds: Holds<'_>, cx: &mut Context) -> Vec<Effect> {
        let effects = self.with_facts(holds, cx, Coordinator::advance);
        if self.coordinator().is_some_and(|dc| !dc.is_idle()) {
            cx.store.clear_idle();
        }
        effects.unwrap_or_default()
    }

    /// Stores which fence devices and watchdogs cannot be relied on. No plan is made before that is delivered. Returns whether
    /// the change was sent: one that fails is not repeated.
    pub fn store_distrust(&mut self, change: Option<Edit>, cx: &mut Context) -> bool {
        let change =
            self.coordinator_mut().and_then(|dc| dc.idle_work().store_distrust(cx.replica(), change));
        send_change(change, cx)
    }

    pub fn is_plan_due(&self, cx: &Context) -> bool {
        self.coordinator().is_some_and(|dc| dc.is_plan_due(cx.now.monotonic, cx.output.outgoing()))
    }

    /// Removes expired maintenance; whether there was any. This comes before planning, which would otherwise miss values
    /// such as a `target-role` that were written into the expired set. A partition without quorum leaves it: its
    /// configuration must not become the newer one.
    pub fn end_maintenance(&mut self, cx: &mut Context) -> bool {
        let dc = self.coordinator.as_mut().filter(|_| cx.view().quorate);
        let change = dc.and_then(|dc| dc.idle_work().end_maintenance(cx.replica(), cx.now.epoch()));
        send_change(change, cx)
    }

    /// What the next plan's input has beside the CIB, before the later parts add to it.
    pub fn input_edits(&self, cx: &Context) -> InputEdits {
        let no_quorum_panic = cx.membership.quorum().all_had() && !cx.view().quorate;
        InputEdits::new(cx.history(), self.lost_instances.all(), no_quorum_panic)
    }

    /// Runs the scheduler. Also returns the waits for the resources that it holds in place; or the effects of its crash.
    pub fn plan(
        &mut self,
        edits: &mut InputEdits,
        cx: &Context,
    ) -> Result<(Planned, Vec<Wait>), Vec<Effect>> {
        let refreshed = self.coordinator.iter().flat_map(Coordinator::refreshed);
        let is_seen = |node: &AnyNode| !cx.store.is_out_of_sight(node, &cx.membership);
        refreshed.filter(|(node, _)| is_seen(node)).for_each(|it| edits.hide(it.clone()));
        match contain_panic(|| self.plan_without_undoing(edits, cx)) {
            Ok((planned, held)) => Ok((planned, held.iter().map(|place| held_move(place, cx)).collect())),
            Err(message) => {
                let (reason, last) = (format!("the scheduler has crashed ({message})"), self.last_transition);
                Err(self
                    .coordinator_mut()
                    .map(|dc| dc.fail_plan(&reason, 0, edits, last, cx))
                    .unwrap_or_default())
            }
        }
    }

    /// Also returns the places where a resource is held.
    fn plan_without_undoing(&mut self, edits: &mut InputEdits, cx: &Context) -> (Planned, BTreeSet<Place>) {
        let mut pinned = BTreeSet::new();
        loop {
            let mut cib = cx.replica().with_histories_of(&|_| true);
            edits.apply(&mut cib);
            let planned = self.planner.plan(&cib, cx.now.local());
            let undone =
                self.coordinator.as_ref().map(|dc| dc.moves().undone_by(&planned.graph)).unwrap_or_default();
            if undone.is_subset(&pinned) {
                return (planned, &pinned - &undone);
            }
            undone.iter().for_each(|it| edits.note(it.note(), it.node.clone(), it.resource.clone()));
            pinned.extend(undone);
        }
    }

    /// Begins a transition with the part of the plan that need not wait. `for_proofs`: the nodes that the interlock fences.
    pub fn begin(
        &mut self,
        planned: Planned,
        edits: &InputEdits,
        for_proofs: Vec<NodeName>,
        holds: Holds<'_>,
        cx: &Context,
    ) -> Option<Vec<Effect>> {
        if !cx.has(Feature::Interlock) {
            self.doubts.note_plan(&planned.migratable, cx.history());
        }
        let (writers, mut last) = (self.writers.all().clone(), self.last_transition);
        let (deferred, effects) = self.with_facts(holds, cx, |dc, facts| {
            dc.begin(planned, edits, &writers, for_proofs, &mut last, facts)
        })?;
        self.last_transition = last;
        // an unmanaged instance among them may have blocked other resources
        if self.lost_instances.retain(|_, resource| deferred.resources.contains(base_name(resource))) {
            self.coordinator.iter_mut().for_each(Coordinator::follow_up);
        }
        Some(effects)
    }

    /// The end of the DC's turn, if it has nothing more to do. `is_fencing`: a node may still go down.
    pub fn announce_idle(&mut self, is_fencing: bool, cx: &mut Context) -> Option<Effect> {
        let is_busy = cx.history().has_operations()
            || cx.output.outgoing().on_their_way().next().is_some()
            || is_fencing;
        let dc = self.coordinator.as_mut().filter(|dc| dc.is_idle() && !is_busy)?;
        // that needs quorum, like the end of a maintenance
        let change = cx.view().quorate.then(|| dc.idle_work().end_moves(cx.replica())).flatten();
        if send_change(change, cx) {
            return None;
        }
        let doubted = self.doubts.take_at_rest(cx.history());
        if !doubted.is_empty() {
            self.look_again(doubted, cx);
            return None;
        }
        dc.idle_work().announce(cx.replica(), cx.store.is_idle(), cx.now.monotonic)
    }

    /// The DC has said that it is idle, with this replica (rule 4.23.10). That holds if nothing was delivered since; the
    /// replicas are then compared.
    pub fn on_announced_idle(
        &mut self,
        from: NodeId,
        version: Version,
        digest: Option<String>,
        cx: &mut Context,
    ) -> bool {
        let own = (cx.replica().version(), digest.as_ref().map(|_| cx.replica().digest()));
        let (is_current, is_own) = (own == (version, digest), from == cx.config().id);
        if let Some(dc) = self.coordinator_mut().filter(|_| is_own) {
            let others = cx.members().ids().filter(|id| *id != from).count();
            dc.idle_work().compare(own.clone(), if is_current { 0 } else { others });
        }
        if is_current && !cx.store.is_idle() {
            // a comparison while idle is no news
            cx.event(EventKind::Settled, None, Vec::new());
        } else if !is_current && !is_own {
            // only a difference if the DC's own replica was as it said at this point of the order
            cx.send(Body::Differs { version: own.0, digest: own.1 });
        }
        is_current
    }

    pub fn on_differs(&mut self, from: NodeId, version: Version, digest: Option<String>, cx: &mut Context) {
        if self.coordinator.as_mut().is_some_and(|dc| dc.idle_work().differs(&(version, digest))) {
            let reason = format!("the CIB of {} differs from the DC's", cx.name_of(from));
            cx.send(Body::Rejoin { reason });
        }
    }

    /// The starts of these resources wait for another probe.
    pub fn probe_again(&mut self, resources: Vec<String>, cx: &mut Context) {
        self.doubts.settle(&resources);
        self.look_again(resources, cx);
    }

    /// Has the probes of these resources forgotten, so that the next plan has them again.
    fn look_again(&mut self, resources: Vec<String>, cx: &mut Context) {
        self.abort(&crate::Scope::of(resources.iter().map(String::as_str)));
        let what =
            resources.into_iter().map(|it| Forget { node: None, ..Forget::planned(it, String::new()) });
        cx.send(Body::Forget { what: what.collect(), at: cx.now.epoch() });
        self.trigger(Trigger::Reprobe, None, cx);
    }
}

fn held_move(place: &Place, cx: &Context) -> Wait {
    let (node, resource) = (NodeName::from(cx.name_of_any(&place.node)), &place.resource);
    let what = if place.is_role { format!("{resource} stays promoted") } else { format!("{resource} stays") };
    let text = format!(
        "{what} on {node} until the next event: the scheduler would undo its last move without a new reason"
    );
    // the container of a bundle has no settings of its own
    let has_settings = cx.replica().has(&format!("//primitive[@id='{}']", base_name(resource)));
    let sticks = (!place.is_role && has_settings).then(|| Remedy::Stickiness(base_name(resource).to_owned()));
    let remedies = sticks.into_iter().chain([Remedy::Release(base_name(resource).to_owned())]);
    let wait = Wait::new(WaitKind::HeldMove, &node, text, remedies.collect());
    wait.blocking(if place.is_role { Op::Demote } else { Op::Stop }, resource)
}
