//! Follows storage from the resource that provides it to the resources that use it (rule 5b.17.6).
//!
//! [`agents`] reads what each resource provides and needs, and [`origins`] matches the two. [`ties`] shows what the constraints
//! guarantee. Only where they guarantee too little does [`parting`] run the scheduler again.

mod agents;
mod exclusive;
mod following;
mod names;
mod origins;
mod parting;
mod ties;

use std::collections::BTreeSet;

use cib::iso8601::Clock;
use scheduler::model::{Model, NodeId, ResourceId};

use self::agents::{Usage, Values};
use self::parting::Planner;
use self::ties::{Reach, Ties};
use super::Advice;
use crate::health::subjects::Subjects;

/// Which experiments are worth their time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Depth {
    /// Only those that can show a [`super::Harm`].
    Failover,
    Everything,
}

/// A configured primitive that provides or uses storage.
struct Part {
    name: String,
    instances: Vec<ResourceId>,
    /// The nodes that its permanent constraints allow.
    hosts: BTreeSet<NodeId>,
    /// The nodes that all constraints allow now, also those of the resources that it runs with.
    allowed: BTreeSet<NodeId>,
    usage: Usage,
    reach: Reach,
}

impl Part {
    fn id(&self) -> ResourceId {
        self.instances[0]
    }

    fn follows(&self, provider: &Part) -> bool {
        self.reach.is_with(&provider.reach) && self.reach.is_after(&provider.reach)
    }

    fn can_meet(&self, other: &Part) -> bool {
        !self.allowed.is_disjoint(&other.allowed)
    }

    /// Whether the two can only ever run on the same node.
    fn is_bound_with(&self, other: &Part) -> bool {
        self.hosts.len() == 1 && self.hosts == other.hosts
    }
}

pub(super) fn has_storage(model: &Model<'_>) -> bool {
    model.resources.values().filter_map(|it| it.agent()).any(|it| agents::reader(&it.kind).is_some())
}

/// `model` is scheduled.
pub(super) fn advice(model: &mut Model<'_>, subjects: &Subjects, now: Clock, depth: Depth) -> Vec<Advice> {
    let parts = parts(model, subjects);
    let mut planner = Planner::new(model, &parts, now, depth);
    let mut found = exclusive::advice(model, &parts, &planner);
    found.extend(following::advice(model, &parts, &mut planner));
    found
}

fn parts(model: &mut Model<'_>, subjects: &Subjects) -> Vec<Part> {
    let usages = Vec::from_iter(
        subjects
            .all
            .iter()
            .enumerate()
            .filter_map(|(index, it)| Some((index, usage(model, it.instances[0])?))),
    );
    if usages.is_empty() {
        return Vec::new();
    }
    let ties = Ties::of(model);
    let part = |(index, usage): (usize, Usage)| {
        let subject = &subjects.all[index];
        Part {
            name: subject.id.clone(),
            instances: subject.instances.clone(),
            hosts: subjects.lasting_hosts(index).clone(),
            allowed: subjects.hosts(index).clone(),
            reach: ties.reach(subject.instances[0], usage.when_promoted),
            usage,
        }
    };
    usages.into_iter().map(part).collect()
}

/// `None` also inside a container, which has other devices, and for a promotable agent whose roles are not known.
fn usage(model: &mut Model<'_>, id: ResourceId) -> Option<Usage> {
    let agent = model.resources[id].agent().filter(|it| it.class.eq_ignore_ascii_case("ocf"))?;
    let read = agents::reader(&agent.kind).filter(|_| model.bundle_of(id).is_none())?;
    let usage = read(&Values(&scheduler::state::parameters(model, id, None)))?;
    (usage.when_promoted == model.resources[model.top_of(id)].promotable).then_some(usage)
}
