//! What a plan does to each resource, and which state forces that. Only events use it.
//!
//! Causes are read from the state and not from the triggers, so a plan that replaces an aborted one gives the same causes.

use std::collections::BTreeSet;

use cib::base_name;
use cib::options::NoQuorumPolicy;
use cib::value::{Role, Score};
use scheduler::Dependencies;
use scheduler::actions::summary::{ResourceChange, Verb};
use scheduler::model::{Model, NodeId};
use scheduler::state::ExtraCopies;
use transition::Graph;

use super::fencing_target;
use crate::event::{Cause, CauseKind, PlannedChange};

/// In one event.
pub(super) const MAX_CHANGES: usize = 200;

/// With more causes in one plan, none is passed on to related resources: each costs a walk through the dependencies.
const MAX_CAUSES: usize = 32;

/// Fencings first, and plain starts last.
pub(super) fn of(
    model: &Model<'_>,
    dependencies: &Dependencies,
    copies: &[ExtraCopies],
) -> Vec<PlannedChange> {
    let summary = &model.actions_extra.summary;
    let name = |node: NodeId| model.nodes[node].name.to_string();
    let describe = |it: &ResourceChange| PlannedChange {
        verb: it.verb.name().to_lowercase(),
        resource: model.resources[it.resource].printable_id().to_string(),
        from: it.origin.map(name),
        to: it.destination.map(name),
        promoted: it.current_role == Role::Promoted,
        blocked: it.blocked,
        reason: it.reason.as_ref().map(ToString::to_string),
        cause: own_cause(model, it, copies),
    };
    let services = summary.resources.iter().filter(|it| !model.resources[it.resource].is_fence_device);
    let mut changes = Vec::from_iter(services.clone().filter(|it| it.verb != Verb::Start).map(describe));
    inherit_causes(&mut changes, dependencies);
    let fencings = summary.nodes.iter().filter(|it| &*it.operation != "on").map(|it| PlannedChange {
        verb: "fence".to_owned(),
        from: Some(name(it.node)),
        reason: Some(it.reason.to_string()),
        ..PlannedChange::default()
    });
    fencings.chain(changes).chain(services.filter(|it| it.verb == Verb::Start).map(describe)).collect()
}

/// Leaves out the changes whose actions were taken out of the graph to wait for a later plan.
pub(super) fn within(changes: Vec<PlannedChange>, graph: &Graph) -> Vec<PlannedChange> {
    let resources =
        BTreeSet::from_iter(graph.actions().filter_map(|it| it.instance.as_deref()).map(base_name));
    let fenced = BTreeSet::from_iter(graph.actions().filter_map(fencing_target));
    let is_planned = |it: &PlannedChange| match it.resource.as_str() {
        "" => it.from.as_deref().is_some_and(|node| fenced.contains(node)),
        id => it.blocked || resources.contains(base_name(id)),
    };
    changes.into_iter().filter(is_planned).take(MAX_CHANGES).collect()
}

fn own_cause(model: &Model<'_>, change: &ResourceChange, copies: &[ExtraCopies]) -> Option<Cause> {
    let (resource, node) = (&model.resources[change.resource], &model.nodes[change.origin?]);
    let of_node = |kind| Some(Cause::new(kind).on(&node.name));
    let of_resource = |kind| Some(Cause::new(kind).of(resource.printable_id()));
    let ends = matches!(change.verb, Verb::Stop | Verb::Demote);
    let needs_quorum = !matches!(model.no_quorum_policy, NoQuorumPolicy::Ignore | NoQuorumPolicy::Freeze);
    if !node.online || node.already_fenced {
        of_node(CauseKind::NodeLost)
    } else if copies.iter().any(|it| *it.resource == *resource.configured_id) {
        of_resource(CauseKind::SecondCopy)
    } else if resource.failed && !node.unclean {
        of_resource(CauseKind::Failure).map(|it| it.on(&node.name))
    } else if node.unclean {
        of_node(CauseKind::Fencing)
    } else if node.shutdown {
        of_node(CauseKind::Shutdown)
    } else if node.standby {
        of_node(CauseKind::Standby)
    } else if ends && !model.quorate && needs_quorum {
        Some(Cause::new(CauseKind::NoQuorum))
    } else if ends && resource.meta.get("target-role").is_some_and(|it| it.eq_ignore_ascii_case("stopped")) {
        of_resource(CauseKind::Disabled)
    } else if model.resources[model.root_of(change.resource)].removed {
        of_resource(CauseKind::Removed)
    } else {
        forcing_constraint(model, change)
    }
}

/// A location constraint that bans the resource from its node, or demands its destination.
fn forcing_constraint(model: &Model<'_>, change: &ResourceChange) -> Option<Cause> {
    let moves = change.destination != change.origin;
    let family = std::iter::successors(Some(change.resource), |it| model.resources[*it].parent);
    let locations = family.flat_map(|it| &model.resources[it].locations).map(|it| &model.locations[*it]);
    locations.filter(|it| it.source.is_some()).find_map(|location| {
        let (leaves, arrives) = match location.role {
            Role::Promoted => (change.verb == Verb::Demote, change.verb == Verb::Promote),
            _ => (moves, moves),
        };
        let (node, _) = location.nodes.iter().find(|(node, score)| {
            leaves && Some(*node) == change.origin && *score == Score::MINUS_INFINITY
                || arrives && Some(*node) == change.destination && *score == Score::INFINITY
        })?;
        let cause = Cause::new(CauseKind::Constraint).of(model.resources[location.resource].printable_id());
        Some(cause.on(&model.nodes[*node].name).named(&location.id))
    })
}

/// A change without a cause gets that of a resource which it depends on, or else which pulls it along. If several causes fit,
/// it gets none.
fn inherit_causes(changes: &mut [PlannedChange], dependencies: &Dependencies) {
    let mut sources: Vec<(Cause, Vec<PlannedChange>)> = Vec::new();
    for change in changes.iter() {
        let Some(cause) = &change.cause else { continue };
        match sources.iter().position(|(known, _)| known == cause) {
            Some(at) => sources[at].1.push(change.clone()),
            None if sources.len() == MAX_CAUSES => return,
            None => sources.push((cause.clone(), vec![change.clone()])),
        }
    }
    let reaches = Vec::from_iter(sources.iter().map(|(cause, own)| Reach::new(cause, own, dependencies)));
    for change in changes.iter_mut().filter(|it| it.cause.is_none()) {
        let (id, from) = (base_name(&change.resource), change.from.as_deref());
        let closest = reaches.iter().filter_map(|it| it.distance(id, from)).min();
        let fitting = reaches.iter().filter(|it| closest.is_some() && it.distance(id, from) == closest);
        if let [only] = Vec::from_iter(fitting)[..] {
            change.cause = Some(only.cause.clone());
        }
    }
}

/// The resources that are related to those which one cause has hit.
struct Reach<'a> {
    cause: &'a Cause,
    nodes: BTreeSet<Option<&'a str>>,
    dependents: BTreeSet<&'a str>,
    needed: BTreeSet<&'a str>,
}

impl<'a> Reach<'a> {
    fn new(cause: &'a Cause, hit: &'a [PlannedChange], dependencies: &'a Dependencies) -> Reach<'a> {
        let ids = hit.iter().map(|it| base_name(&it.resource));
        Reach {
            cause,
            nodes: hit.iter().map(|it| it.from.as_deref()).collect(),
            dependents: dependencies.dependents(ids.clone()),
            needed: dependencies.needed(ids),
        }
    }

    fn distance(&self, resource: &str, node: Option<&str>) -> Option<u8> {
        match (self.dependents.contains(resource), self.nodes.iter().any(|it| *it == node)) {
            (true, true) => Some(0),
            (true, false) => Some(1),
            (false, is_beside) => (is_beside && self.needed.contains(resource)).then_some(2),
        }
    }
}
