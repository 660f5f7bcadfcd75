//! Holds a move that would undo an earlier one without new input (rule 4.33.8). The scheduler can want that for ever, and
//! unlike Pacemaker the DC plans again after every transition.

use std::collections::{BTreeMap, BTreeSet};

use cib::status::Note;
use serde::{Deserialize, Serialize};
use transition::Graph;

use crate::context::Context;
use crate::dc::Trigger;
use crate::planner::in_flight_key;
use crate::{AnyNode, Op};

/// A resource, or its promoted role, on a node.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    pub resource: String,
    pub is_role: bool,
    pub node: AnyNode,
}

impl Place {
    pub fn note(&self) -> Note {
        if self.is_role { Note::PinnedRole } else { Note::Pinned }
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Moves {
    /// The places that planned moves have left since the last input.
    left: BTreeSet<Place>,
    /// Where a plan has started the resource of a guest again, because its move was aborted after the stop.
    #[serde(default)]
    restarted: BTreeSet<Place>,
}

/// The places that the graph's moves leave, and those that they reach, for each resource and role.
pub fn moves(graph: &Graph) -> impl Iterator<Item = (BTreeSet<Place>, BTreeSet<Place>)> + use<> {
    let mut all: BTreeMap<(String, bool), [BTreeSet<Place>; 2]> = BTreeMap::new();
    let ends = graph.actions().any(|it| matches!(&*it.operation, "stop" | "demote"));
    for action in graph.actions().filter(|_| ends) {
        let (is_role, arrives) = match Op::of(action) {
            Op::Stop | Op::MigrateTo => (false, false),
            Op::Start | Op::MigrateFrom => (false, true),
            Op::Demote => (true, false),
            Op::Promote => (true, true),
            _ => continue,
        };
        let Some(key) = in_flight_key(action) else { continue };
        let places = all.entry((key.resource.clone(), is_role)).or_default();
        places[usize::from(arrives)].insert(Place { resource: key.resource, is_role, node: key.node });
    }
    let moves = all.into_values().map(|[from, to]| (&from - &to, &to - &from));
    moves.filter(|(from, to)| !from.is_empty() && !to.is_empty())
}

/// The resources that run guests.
fn launchers(cx: &Context) -> BTreeSet<&str> {
    cx.limits().nodes.values().filter_map(|it| it.launcher.as_deref()).collect()
}

impl Moves {
    /// New input. A promotion score counts only for roles: agents write one whenever they start.
    pub fn forget(&mut self, only_roles: bool) {
        self.left.retain(|place| only_roles && !place.is_role);
    }

    /// What the restart of a guest causes is no input for the resource that runs it. Nor is the passing of time.
    pub fn on_trigger(&mut self, what: &Trigger, cx: &Context) {
        let is_of_guest = match what {
            Trigger::Connected(node) | Trigger::Disconnected(node) | Trigger::AttributesLost(node) => {
                cx.limits().nodes.get(&**node).is_some_and(|it| it.launcher.is_some())
            }
            _ => matches!(what, Trigger::ContainerStopped { .. }),
        };
        if is_of_guest {
            let launchers = launchers(cx);
            self.left.retain(|place| launchers.contains(place.resource.as_str()));
        } else if what.is_input() {
            self.forget(false);
            self.restarted.retain(|_| *what == Trigger::Recheck);
        }
    }

    /// A promotion that undoes nothing is new input for the resources that follow the role.
    fn has_new_promotion(&self, graph: &Graph) -> bool {
        let mut promoted = graph.actions().filter(|it| Op::of(it) == Op::Promote).filter_map(in_flight_key);
        promoted
            .any(|key| !self.left.contains(&Place { resource: key.resource, is_role: true, node: key.node }))
    }

    pub(super) fn note(&mut self, graph: &Graph, cx: &Context) {
        let places = |operation: Op| {
            let all = graph.actions().filter(|it| Op::of(it) == operation).filter_map(in_flight_key);
            BTreeSet::from_iter(all.map(|key| Place {
                resource: key.resource,
                is_role: false,
                node: key.node,
            }))
        };
        if !self.left.is_empty() {
            let launchers = launchers(cx);
            let returns = &(&places(Op::Start) - &places(Op::Stop)) & &self.left;
            self.restarted.extend(returns.into_iter().filter(|it| launchers.contains(it.resource.as_str())));
        }
        if self.has_new_promotion(graph) {
            self.left.retain(|place| place.is_role);
        }
        self.left.extend(moves(graph).flat_map(|(from, _)| from));
    }

    /// The places that this graph would leave for one that was left before, or for the second time.
    pub fn undone_by(&self, graph: &Graph) -> BTreeSet<Place> {
        if self.left.is_empty() && self.restarted.is_empty() {
            return BTreeSet::new();
        }
        let only_roles = self.has_new_promotion(graph);
        let is_held = |place: &Place, to: &BTreeSet<Place>| {
            self.restarted.contains(place) || !to.is_disjoint(&self.left) && (place.is_role || !only_roles)
        };
        moves(graph).flat_map(|(from, to)| from.into_iter().filter(move |it| is_held(it, &to))).collect()
    }
}
