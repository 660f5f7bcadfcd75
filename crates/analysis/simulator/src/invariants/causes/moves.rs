//! Without quorum, a healthy service is not stopped for a move whose start is then refused.

use std::collections::BTreeSet;

use cib::status::Note;
use cluster::{EventKind, NodeId, Op};

use super::STOP;
use crate::invariants::plan;
use crate::invariants::progress::operations;
use crate::invariants::quorum::knows_of_its_loss;
use crate::world::World;

/// The services that were stopped although they could have stayed, each with the node that has heard of it.
#[derive(Clone, Debug, Default)]
pub(super) struct OptionalStops(BTreeSet<(NodeId, String)>);

impl OptionalStops {
    pub fn learn(&mut self, world: &World, id: NodeId, event: &EventKind) -> Option<String> {
        match event {
            EventKind::Joined { .. } => self.0.retain(|(node, _)| *node != id),
            EventKind::ActionStarted { operation, resource: Some(resource), node: Some(host), .. }
                if operation == "stop" && knows_of_its_loss(world, id) =>
            {
                let stop = (id, resource.clone());
                self.0.remove(&stop);
                self.0.extend(could_stay(world, id, resource, host).then_some(stop));
            }
            EventKind::Interlock(it) if it.refused && it.operation == Op::Start => {
                let resource = &it.resource;
                let was_optional = self.0.contains(&(id, resource.clone()));
                return was_optional.then(|| format!("{STOP}, for a start that is refused: {resource}"));
            }
            _ => {}
        }
        None
    }
}

/// Whether the scheduler keeps the service running there if it is asked to.
fn could_stay(world: &World, id: NodeId, resource: &str, host: &str) -> bool {
    let Some(mut cib) = world.hosts[&id].node.as_ref().map(cluster::Node::cib) else { return false };
    let is_stopped = |cib: &cib::Cib| operations(&plan(world, cib), resource, "stop").next().is_some();
    let is_planned = is_stopped(&cib);
    for state in cib.status.nodes.iter_mut().filter(|it| it.uname.as_deref() == Some(host)) {
        state.notes = [(Note::Pinned, resource.into())].into_iter().collect();
    }
    is_planned && !is_stopped(&cib)
}
