//! A rule on an attribute that an agent maintains. Where the agent does not run, the attribute is missing, and the rule is not the cause.

use std::collections::BTreeMap;

use cib::options::NoQuorumPolicy;
use scheduler::model::{Id, Model, NodeId, ResourceId};
use scheduler::state::parameters;

use super::{Search, here, trouble};
use crate::why::run::planned;
use crate::why::{Cause, Guard, NodeTrouble, Obstacle, Relation};

/// The instances of the known agents, by the attribute that they set.
pub(crate) fn writers(model: &mut Model<'_>) -> BTreeMap<String, Vec<ResourceId>> {
    let mut found: BTreeMap<String, Vec<ResourceId>> = BTreeMap::new();
    for id in Vec::from_iter(model.resources.iter().filter(|(_, it)| !it.removed).map(|(id, _)| id)) {
        let is_ping = match model.resources[id].agent().map(|it| &*it.kind) {
            Some("ping" | "pingd") => true,
            Some("ethmonitor") => false,
            _ => continue,
        };
        let values = parameters(model, id, None);
        let name = match values.get("name") {
            Some(name) => name.to_string(),
            None if is_ping => "pingd".to_owned(),
            None => format!("ethmonitor-{}", values.get("interface").map_or("", |it| it)),
        };
        found.entry(name).or_default().push(id);
    }
    found
}

impl Search<'_, '_> {
    /// What to report in place of this ban; nothing, if the state of the node says it all. `None` if the ban is the cause.
    pub(super) fn behind_rule(
        &mut self,
        leaf: ResourceId,
        node: NodeId,
        ban: &Cause,
    ) -> Option<Vec<Obstacle>> {
        let Cause::Banned { guard: Some(Guard::Attributes { values, reported }), .. } = ban else {
            return None;
        };
        let (run, model) = (self.run, self.model);
        let writers =
            Vec::from_iter(values.keys().filter_map(|name| run.writers.get(name)).flatten().copied());
        let works_here = |it: &ResourceId| run.working[it.index()].is_some_and(|(at, _)| at == node);
        if values.values().any(Option::is_some) || writers.iter().any(works_here) {
            return None;
        }
        if trouble(model, node).is_some_and(|it| it != NodeTrouble::Maintenance) {
            return (!writers.is_empty() || *reported && !model.nodes[node].online).then(Vec::new);
        }
        let first = *writers.first()?;
        if !model.quorate && model.no_quorum_policy != NoQuorumPolicy::Ignore {
            return Some(vec![here(self.no_quorum())]);
        }
        let is_planned_here = |it: &ResourceId| planned(model, *it) == Some(node);
        if writers.iter().any(|it| is_planned_here(it) && super::shortfall(model, *it).is_none()) {
            return Some(vec![here(Cause::Starting { resource: self.name(first) })]);
        }
        let mut found = self.beyond(leaf, Relation::After, model.top_of(first), None);
        found.retain(|it| it.cause.is_fault());
        (!found.is_empty()).then_some(found)
    }
}
