//! Planning and dispatch: what the DC does, and what every member keeps so that it can become the DC.
//!
//! [`Dc`] owns the [`Coordinator`] while this node is the DC, the scheduler, the backoff, the writers of attributes, the
//! instances lost by a fencing, and the watch on another DC. It takes triggers and results, and gives [`Effect`]s.

mod changes;
mod coordinator;
mod loops;
mod lost_instances;
pub mod planner;
mod planning;
mod repeats;
mod results;
mod trigger;
mod watch;
mod writers;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::context::Context;
use crate::join::{Decision, Hello};
use crate::legacy::Doubts;
use crate::store::modify;
use crate::text::Fragment;
use crate::{Body, Edit, EventId, NodeId, Phase, Planner, Scope};
pub(crate) use coordinator::{Coordinator, Effect, Place, fencing_target, moves};
use loops::Loops;
use lost_instances::LostInstances;
pub(crate) use planning::Holds;
use repeats::Repeats;
pub(crate) use trigger::Trigger;
use watch::DcWatch;
use writers::Writers;

/// How long a gain of quorum waits for more nodes, in milliseconds (rule 4.20.4).
const QUORUM_DELAY: u64 = 5000;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Dc {
    #[serde(skip)]
    planner: Box<dyn Planner>,
    /// During a join round it waits to see whether this node stays the DC.
    coordinator: Option<Coordinator>,
    /// Number of the last transition.
    last_transition: u64,
    writers: Writers,
    lost_instances: LostInstances,
    repeats: Repeats,
    #[serde(default)]
    loops: Loops,
    doubts: Doubts,
    watch: DcWatch,
}

impl Dc {
    pub fn new(planner: Box<dyn Planner>) -> Dc {
        Dc {
            planner,
            coordinator: None,
            last_transition: 0,
            writers: Writers::default(),
            lost_instances: LostInstances::default(),
            repeats: Repeats::default(),
            loops: Loops::default(),
            doubts: Doubts::default(),
            watch: DcWatch::default(),
        }
    }

    /// `None` unless this node is the DC, or was when the present join round began.
    pub fn coordinator(&self) -> Option<&Coordinator> {
        self.coordinator.as_ref()
    }

    pub fn coordinator_mut(&mut self) -> Option<&mut Coordinator> {
        self.coordinator.as_mut()
    }

    pub fn repeats(&self) -> &Repeats {
        &self.repeats
    }

    pub fn loops(&self) -> &Loops {
        &self.loops
    }

    /// The first message of a transition was delivered.
    pub fn note_transition(&mut self) {
        self.loops.note_transition();
    }

    /// The cluster is idle.
    pub fn forget_loops(&mut self) {
        self.loops = Loops::default();
    }

    pub fn writers(&self) -> &Writers {
        &self.writers
    }

    pub fn watch(&self) -> &DcWatch {
        &self.watch
    }

    /// This node has ended, or stays out of the cluster.
    pub fn resign(&mut self) {
        self.coordinator = None;
    }

    /// Something happened that may change what should be done (rule 4.33.2).
    pub fn trigger(&mut self, what: Trigger, cause: Option<EventId>, cx: &mut Context) {
        if let Some(event) = cause {
            cx.output.journal_mut().note_reason(&what, event);
        }
        if let Some(dc) = &mut self.coordinator {
            dc.trigger(what, cx);
            cx.store.clear_idle();
        }
    }

    /// Aborts more than the trigger says.
    pub fn abort(&mut self, scope: &Scope) {
        self.coordinator.iter_mut().for_each(|dc| dc.abort(scope));
    }

    /// An event that may not change the CIB: idle must be announced again.
    pub fn clear_idle(&mut self, cx: &mut Context) {
        cx.store.clear_idle();
        self.coordinator.iter_mut().for_each(|dc| dc.idle_work().outdate());
    }

    /// Whether a join round has found nothing new but the loss of nodes that this DC is fencing, or has fenced. As in Pacemaker,
    /// that aborts no transition (rule 4.33.2).
    pub fn is_expected_round(
        &self,
        decision: &Decision,
        hellos: &BTreeMap<NodeId, Hello>,
        cx: &Context,
    ) -> bool {
        let Some(dc) = self.coordinator.as_ref().filter(|dc| !dc.is_idle()) else { return false };
        let has_stayed = |id: &NodeId| {
            cx.members().contains(*id) && cx.members().run(*id) == hellos.get(id).map(|it| &it.incarnation)
        };
        let mut lost = cx.members().ids().filter(|id| !decision.members.contains(id));
        decision.members.iter().all(has_stayed)
            && lost.all(|id| dc.is_fencing(&cx.name_of(id)))
            && cx.view().quorate == cx.replica().states().root.have_quorum
            && decision.status_from.is_some()
            && !decision.copy_needed
            && !cx.membership.round().is_outdated()
    }

    /// Takes the members and the pending operations that a join round has found. `is_expected`: see
    /// [`Dc::is_expected_round`].
    pub fn take_round(&mut self, is_expected: bool, cx: &Context) {
        self.lost_instances.retain(|node, _| !cx.members().contains(node));
        self.coordinator = cx.is_dc().then(|| self.coordinator.take().unwrap_or_default());
        self.coordinator.iter_mut().for_each(|dc| dc.after_round(is_expected, cx));
    }

    /// A join round has ended. `token`: Corosync's token timeout.
    pub fn begin_term(&mut self, token: u64, cx: &mut Context) {
        self.watch.begin_term(cx.now.monotonic);
        if let Some(dc) = &mut self.coordinator {
            dc.begin_term(start_hold(cx).max(return_hold(token, cx)));
            self.doubts = Doubts::default();
            self.trigger(Trigger::MembershipChanged, None, cx);
        }
    }

    /// Quorum changed without a change of members.
    pub fn on_quorum(&mut self, gained: bool, lost: bool, cx: &mut Context) {
        if !cx.is_dc() {
            return;
        }
        let mut text = Fragment::new();
        text.open("cib")
            .attribute("have-quorum", u8::from(cx.view().quorate))
            .attribute("dc-uuid", cx.config().id);
        send_change(Some(modify(text.finish())), cx);
        if gained {
            self.coordinator.iter_mut().for_each(|dc| dc.hold(cx.now.monotonic + QUORUM_DELAY));
        }
        if gained || lost {
            self.trigger(if gained { Trigger::QuorumGained } else { Trigger::QuorumLost }, None, cx);
        }
    }

    /// `may_coordinate`: nothing keeps the DC from its work now.
    pub fn next_deadline(&self, may_coordinate: bool) -> Option<u64> {
        let own = self.coordinator().filter(|_| may_coordinate).and_then(Coordinator::next_deadline);
        own.into_iter().chain(self.watch.next_deadline()).min()
    }

    pub fn check(&self, cx: &Context) {
        if let Some(dc) = &self.coordinator {
            assert!(cx.membership.phase() == Phase::Joining || cx.is_dc(), "only the DC plans");
            dc.check();
        }
    }
}

/// Returns whether there was a change to send.
fn send_change(change: Option<Edit>, cx: &mut Context) -> bool {
    let Some(operation) = change else { return false };
    cx.send(Body::Change { operation, at: cx.now.epoch() });
    true
}

/// Nodes that were never seen may still be starting (rules 4.21.2 and 4.41.1).
fn start_hold(cx: &Context) -> Option<u64> {
    let cib = cx.replica().states();
    let seen = |id: &str| cib.status.nodes.iter().any(|state| *state.id == *id);
    let is_starting = cx.hosts().pending().iter().any(|id| cx.view().hosts.contains(id));
    let missing = is_starting || cx.replica().cluster_nodes().iter().any(|(id, _)| !seen(id));
    let age =
        u64::try_from(cx.now.epoch_ms - cx.membership.started().unwrap_or(cx.now.epoch_ms)).unwrap_or(0);
    let wait = cx.options().dc_deadtime.saturating_sub(age);
    (missing && wait > 0).then_some(cx.now.monotonic + wait)
}

/// How long a daemon may be away while its host is there, at least, in milliseconds.
const SHORTEST_HOLD: u64 = 3_000;

/// A daemon that has vanished from a host in the ring comes back at once, so nothing is planned until this moment (rule
/// 4.38.1). The time counts from the first round without it: one that crashes before it joins gets no more.
fn return_hold(token: u64, cx: &Context) -> Option<u64> {
    // the token timeout says for how long a host of this cluster may stall
    let hold = SHORTEST_HOLD.max(token);
    cx.hosts().restarting_since().map(|since| since + hold).filter(|until| *until > cx.now.monotonic)
}
