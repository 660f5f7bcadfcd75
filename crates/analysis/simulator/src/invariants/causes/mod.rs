//! Every fencing and every stop needs a cause: a fault that really happened, or a request. A failed stop needs a fencing.

mod failed_stops;
mod fencings;
mod moves;
mod stops;

use cluster::{AgentRun, Body, Event, NodeId};

pub use fencings::FENCING;
pub(crate) use fencings::has_lost_ticket;
pub use stops::STOP;

use crate::world::World;

#[derive(Clone, Debug, Default)]
pub struct Causes {
    pub(super) fencings: fencings::Accounts,
    stops: stops::Ledger,
    failed_stops: failed_stops::FailedStops,
    optional_stops: moves::OptionalStops,
}

/// An injected bug may stop and fence at will; only the copies are counted then.
fn update(world: &mut World, change: impl FnOnce(&mut Causes, &World) -> Option<String>) {
    let Some(mut causes) = world.watch.causes.take_if(|_| world.planted.is_none()) else { return };
    let violation = change(&mut causes, world);
    world.violations.extend(violation);
    world.watch.causes = Some(causes);
}

pub(super) fn after_step(world: &mut World) {
    update(world, |causes, world| {
        causes.fencings.look_for_faults(world);
        None
    });
}

pub(super) fn learn(world: &mut World, id: NodeId, event: &Event) {
    update(world, |causes, world| {
        causes.stops.learn(world, id, &event.kind);
        causes.failed_stops.learn(world, id, &event.kind);
        let needless_stop = causes.optional_stops.learn(world, id, &event.kind);
        causes.fencings.learn(world, id, &event.kind).or(needless_stop)
    });
}

/// A node sends a message.
pub(crate) fn on_message(world: &mut World, body: &Body) {
    if let Body::FenceStarted { record, .. } = body {
        update(world, |causes, world| {
            causes.fencings.note_announcement(world, record);
            None
        });
    }
}

/// An agent begins on a host of any kind.
pub(crate) fn before_agent(world: &mut World, host: &str, run: &AgentRun) {
    update(world, |causes, world| causes.stops.judge(world, host, run));
}

/// The cluster has been idle for a while, so it has dealt with what happened before, except for what is in maintenance.
pub(super) fn when_idle(world: &mut World) {
    update(world, |causes, world| {
        let cib = world.quorate_node()?.cib();
        let model = super::plan(world, &cib).model;
        causes.fencings.when_idle(&model);
        causes.stops.close(&model);
        causes.failed_stops.unanswered(world, &model)
    });
}
