//! What must always hold, whatever happens, one thing a file. None of it knows how the cluster decides, nor which mistakes
//! may be planted in it.

mod attributes;
pub mod bounds;
mod cause;
pub mod causes;
mod changes;
pub mod copies;
pub mod exclusive;
mod fencing;
mod fixed_point;
mod order;
mod overlap;
mod placement;
pub mod progress;
mod promises;
mod quorum;
pub(crate) mod recovery;
mod replay;
mod replicas;
mod rest;
pub mod second_copy;
mod ticket;
pub mod transitions;
mod whereabouts;
mod wishes;

use cluster::{Event, NodeId};
use scheduler::model::{Model, PlanOptions, Resource};

pub use attributes::{Counters, attributes_converge};
pub use changes::{Changes, changes_are_kept};
pub use fixed_point::is_at_fixed_point;
pub use order::Order;
pub use placement::{group_runs_once, promoted_once, runs_everywhere};
pub use promises::Promises;
pub use quorum::quorum_is_shown;
pub use replay::Replays;
pub use replicas::replicas_agree;
pub use rest::stays_at_rest;
pub use ticket::{Ticket, ticket_stays_revoked};
pub use whereabouts::Whereabouts;
pub use wishes::wishes_are_obeyed;

use crate::world::World;

/// What is looked at while a scenario runs; worlds that are stepped by hand have none of it.
#[derive(Clone, Debug, Default)]
pub struct Watch {
    /// With `check constraints`.
    pub is_on: bool,
    /// What runs on one host at most.
    pub exclusive: Vec<String>,
    pub orders: Vec<Order>,
    /// Without quorum nothing starts.
    pub needs_quorum: bool,
    /// Without quorum what runs is still moved, whether or not what it needs may be started there (rule 2.12.5).
    pub freezes: bool,
    pub whereabouts: Whereabouts,
    pub changes: Changes,
    pub counters: Counters,
    pub ticket: Ticket,
    /// Replaces the checks of single starts and promotions, which know no limits or waivers.
    pub copies: Option<copies::Copies>,
    /// With `check all`, which also checks progress.
    pub causes: Option<causes::Causes>,
    /// With `check transitions` or `check all`.
    pub transitions: Option<transitions::Transitions>,
    /// Only in some runs: it takes several times as long.
    pub replays: Option<Replays>,
    /// The run goes on after any violation that does not mean a second copy.
    pub only_second_copies: bool,
}

/// Looks at an agent that is about to be run. `is_instance`: of a clone.
pub fn before_action(world: &mut World, id: NodeId, action: &str, resource: &str, is_instance: bool) {
    let mut broken = Vec::from_iter(overlap::broken_by(world, id, action, resource));
    match action {
        _ if world.watch.copies.is_some() && !world.watch.is_on => {}
        "start" => {
            if !is_instance {
                broken.extend(exclusive::broken_by_start(world, id, resource));
                broken.extend(whereabouts::broken_by_start(world, id, resource));
            }
            broken.extend(order::broken_by_start(world, id, resource));
        }
        "promote" => broken.extend(exclusive::broken_by_promotion(world, id, resource)),
        "stop" | "demote" => broken.extend(order::broken_by_end(world, id, action, resource)),
        _ => {}
    }
    world.violations.extend(broken);
}

/// Looks at what a node says has happened.
pub fn on_event(world: &mut World, id: NodeId, event: &Event) {
    let broken = cause::broken_by(id, event).into_iter().chain(quorum::broken_by(world, id, event));
    let broken: Vec<String> = broken.chain(fencing::broken_by(world, event)).collect();
    world.violations.extend(broken);
    copies::learn(world, id, event);
    causes::learn(world, id, event);
    transitions::learn(world, id, event);
    order::learn(world, event);
    whereabouts::learn(world, event);
}

/// The cluster has been idle for a while.
pub(crate) fn when_idle(world: &mut World) {
    copies::when_idle(world);
    causes::when_idle(world);
    transitions::when_idle(world);
}

/// What the scheduler makes of a CIB now.
pub(crate) fn plan<'a>(world: &World, cib: &'a cib::Cib) -> scheduler::Plan<'a> {
    scheduler::plan(cib, world.now(0).local().into(), PlanOptions::default())
}

/// Whether the cluster must leave this primitive as it is: it is unmanaged, blocked, or locked to a node that has shut down.
fn is_held(model: &Model<'_>, resource: &Resource) -> bool {
    !resource.managed
        || resource.blocked
        || resource.lock_node.is_some()
        || is_on_node_in_maintenance(model, resource)
}

fn is_on_node_in_maintenance(model: &Model<'_>, resource: &Resource) -> bool {
    resource.active_on.iter().any(|node| model.nodes[*node].maintenance)
}

fn has_held(model: &Model<'_>) -> bool {
    model.nodes.values().any(|node| node.maintenance)
        || model.resources.values().any(|it| it.is_primitive() && is_held(model, it))
}
