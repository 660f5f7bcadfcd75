//! The agent calls that validate a change of the configuration before it is made.

use std::collections::{BTreeMap, BTreeSet};

use cib::Cib;
use cib::iso8601::Clock;
use scheduler::model::{Model, NodeId, PlanOptions, ResourceId};
use scheduler::state;
use view::health::subjects::{self, Subjects};
use xml::Document;

use crate::needs::{Call, agent_call, parameters};

/// By resource and node. It has the OCF resources that are new in `after`, or have another agent or other parameters, each on the
/// online nodes that its constraints allow. Both CIBs have their status.
pub fn calls(before: &Document, after: &Document, now: Clock) -> BTreeMap<String, BTreeMap<String, Call>> {
    let mut calls: BTreeMap<String, BTreeMap<String, Call>> = BTreeMap::new();
    if sources(before) == sources(after) {
        return calls;
    }
    let cibs = [before, after].map(|it| Cib::from_document(it).0);
    let [mut old, mut new] = cibs.each_ref().map(|it| state::build(it, now, PlanOptions::default()));
    let known = BTreeMap::from_iter(subjects::list(&old).into_iter().map(|it| (it.id, it.checked)));
    scheduler::schedule(&mut new);
    let subjects = Subjects::of(&new);
    for (index, subject) in subjects.all.iter().enumerate() {
        if new.resources[subject.checked].internal
            || !subjects::agent_name(&new, subject.checked).starts_with("ocf:")
        {
            continue;
        }
        let nodes = Vec::from_iter(subjects.hosts(index).iter().copied().filter(|it| new.nodes[*it].online));
        let is_changed = nodes.iter().any(|node| {
            let old_node = state::find_node(&old, &new.nodes[*node].name);
            known.get(&subject.id).map(|it| definition(&mut old, *it, old_node))
                != Some(definition(&mut new, subject.checked, Some(*node)))
        });
        for node in nodes.into_iter().filter(|_| is_changed) {
            let name = new.nodes[node].name.to_string();
            calls
                .entry(subject.id.clone())
                .or_default()
                .insert(name, agent_call(&mut new, subject.checked, node));
        }
    }
    calls
}

fn definition(
    model: &mut Model<'_>,
    id: ResourceId,
    node: Option<NodeId>,
) -> (String, BTreeMap<String, String>) {
    (subjects::agent_name(model, id), parameters(model, id, node))
}

/// The XML that defines agents and parameters. Most changes leave it alone, and need no run of the scheduler.
fn sources(cib: &Document) -> BTreeSet<String> {
    let section = cib.root_element().child("configuration").and_then(|it| it.child("resources"));
    let text = |it: xml::Element<'_>| match it.name() {
        "primitive" | "template" => {
            Some(format!("{:?}", ["id", "class", "provider", "type", "template"].map(|name| it.attr(name))))
        }
        "instance_attributes" => Some(cib.element_to_string(it.id())),
        _ => None,
    };
    section.into_iter().flat_map(|it| it.descendants()).filter_map(text).collect()
}
