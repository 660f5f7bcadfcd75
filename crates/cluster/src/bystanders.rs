//! Services that the first plan after the loss of a remote node leaves out, so that it is quick (rule 4.73.12).
//!
//! A bystander is a primitive or group that is known on one other remote node and nowhere else, and that nothing but its own
//! locations refers to. Nothing else is decided otherwise for its sake, as long as the plan leaves its node alone.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::Cib;
use cib::config::{Configuration, Constraint, Resource, ResourceKind};
use cib::text::Text;

use crate::planner::Planned;

/// With fewer, the whole plan is as quick.
const FEWEST: usize = 100;

/// The remote nodes whose bystanders were left out, by id.
#[derive(Debug)]
pub struct LeftOut(BTreeSet<Text>);

impl LeftOut {
    /// The plan, unless it is empty, unsound, or does something on one of these nodes or to its connection.
    pub fn accept(&self, mut planned: Planned) -> Option<Planned> {
        let touches = |action: &transition::Action| {
            action.node.as_ref().is_some_and(|node| self.0.contains(&*node.id))
                || action.primitive.as_ref().is_some_and(|primitive| self.0.contains(&*primitive.id))
        };
        if planned.graph.is_empty() || !planned.violations.is_empty() || planned.graph.actions().any(touches)
        {
            return None;
        }
        planned.remotes_in_reach.retain(|node| !self.0.contains(node.as_str()));
        Some(planned)
    }
}

/// Takes the bystanders out of a CIB. Nothing, and the CIB is as it was, if there are too few.
pub fn leave_out(cib: &mut Cib, lost: &str) -> Option<LeftOut> {
    let mut only_nodes: BTreeMap<&str, Option<&Text>> = BTreeMap::new();
    for state in &cib.status.nodes {
        let node = (state.remote_node && *state.id != *lost).then_some(&state.id);
        for history in &state.history {
            only_nodes.entry(&history.id).and_modify(|only| *only = None).or_insert(node);
        }
    }
    let whole = cib.configuration.clone();
    let referred = referred_to(&whole);
    let (mut ids, mut nodes) = (BTreeSet::new(), BTreeSet::new());
    for resource in &whole.resources {
        let primitives = match &resource.kind {
            ResourceKind::Group(members) => &members[..],
            _ => std::slice::from_ref(resource),
        };
        let parts = || primitives.iter().chain([resource]);
        let places: Option<Vec<&Text>> = primitives.iter().map(|it| *only_nodes.get(&*it.id)?).collect();
        if let Some(places) = places.filter(|_| parts().all(|it| is_plain(it) && !referred.contains(&*it.id)))
        {
            ids.extend(parts().map(|it| &*it.id));
            nodes.extend(places.into_iter().cloned());
        }
    }
    if ids.len() < FEWEST {
        return None;
    }
    for state in &mut cib.status.nodes {
        state.history.retain(|history| !ids.contains(&*history.id));
    }
    cib.configuration = Arc::new(without(&whole, &ids));
    Some(LeftOut(nodes))
}

/// No clone, bundle or guest, and not made of a template, which constraints may name.
fn is_plain(resource: &Resource) -> bool {
    let is_simple = match &resource.kind {
        ResourceKind::Primitive(primitive) => primitive.template.is_none(),
        kind => matches!(kind, ResourceKind::Group(_)),
    };
    let mut meta = resource.meta.iter().flat_map(|block| &block.pairs);
    is_simple && !meta.any(|pair| ["remote-node", "container"].contains(&&*pair.name))
}

/// The ids that tags, containers and all constraints but simple locations name.
fn referred_to(configuration: &Configuration) -> BTreeSet<&str> {
    fn containers<'c>(resource: &'c Resource, ids: &mut BTreeSet<&'c str>) {
        let meta = resource.meta.iter().flat_map(|block| &block.pairs);
        ids.extend(meta.filter(|pair| &*pair.name == "container").map(|pair| &*pair.value));
        match &resource.kind {
            ResourceKind::Group(members) => members.iter().for_each(|member| containers(member, ids)),
            ResourceKind::Clone(inner) => inner.iter().for_each(|inner| containers(inner, ids)),
            ResourceKind::Primitive(_) | ResourceKind::Bundle(_) => {}
        }
    }
    let mut ids: BTreeSet<&str> =
        configuration.tags.iter().flat_map(|tag| &tag.members).map(|id| &**id).collect();
    for constraint in &configuration.constraints {
        let (named, sets) = match constraint {
            Constraint::Location(it) => ([&None, &None], &it.sets),
            Constraint::Colocation(it) => ([&it.rsc, &it.with_rsc], &it.sets),
            Constraint::Order(it) => ([&it.first, &it.then], &it.sets),
            Constraint::Ticket(it) => ([&it.rsc, &None], &it.sets),
        };
        ids.extend(
            named.into_iter().flatten().chain(sets.iter().flat_map(|set| &set.members)).map(|id| &**id),
        );
    }
    configuration.resources.iter().chain(&configuration.templates).for_each(|it| containers(it, &mut ids));
    ids
}

fn without(whole: &Configuration, ids: &BTreeSet<&str>) -> Configuration {
    let is_theirs = |constraint: &Constraint| matches!(constraint, Constraint::Location(it) if it.rsc.as_deref().is_some_and(|id| ids.contains(id)));
    Configuration {
        resources: whole.resources.iter().filter(|it| !ids.contains(&*it.id)).cloned().collect(),
        constraints: whole.constraints.iter().filter(|it| !is_theirs(it)).cloned().collect(),
        cluster_properties: whole.cluster_properties.clone(),
        nodes: whole.nodes.clone(),
        templates: whole.templates.clone(),
        rsc_defaults: whole.rsc_defaults.clone(),
        op_defaults: whole.op_defaults.clone(),
        fencing_levels: whole.fencing_levels.clone(),
        tags: whole.tags.clone(),
        alerts: whole.alerts.clone(),
        acls: whole.acls.clone(),
        unfencing_in_use: whole.unfencing_in_use,
    }
}
