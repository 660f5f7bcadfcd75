//! Asks the scheduler whether a service depends on one node, so that a wrong service check cannot keep it down (rule 4.6.13).

use cib::iso8601::Clock;
use scheduler::model::PlanOptions;
use xml::{Document, Element};

use super::service::{instances, will_serve};

/// How the exit reason of an operation begins that has failed only because of the service check.
pub const REASON: &str = "service check failed";

/// A resource on a node, in a CIB with its status.
pub struct Placement {
    pub cib: Document,
    pub clock: Clock,
    /// As the executor names it.
    pub resource: String,
    pub node: String,
}

impl Placement {
    /// Whether another node would run it if its start failed here.
    pub fn has_other_node(mut self) -> bool {
        self.clear_failures();
        let Some(state) = self.node_state().map(Element::id) else { return false };
        let set = ["transient_attributes", "instance_attributes"].into_iter().fold(state, |parent, tag| {
            self.cib.child(parent, tag).unwrap_or_else(|| self.append(parent, tag))
        });
        let (pair, name) = (self.append(set, "nvpair"), format!("fail-count-{}#start_0", self.resource));
        self.cib.set_attribute(pair, "name", &name);
        self.cib.set_attribute(pair, "value", "INFINITY");
        self.hosts().iter().any(|it| *it != self.node)
    }

    /// Whether the cluster manages it on this node, and has no plan to stop it there.
    pub fn is_kept_running(self) -> bool {
        let (cib, _) = cib::Cib::from_document(&self.cib);
        let model = scheduler::state::build(&cib, self.clock, PlanOptions::default());
        let node = scheduler::state::find_node(&model, &self.node).filter(|it| !model.nodes[*it].maintenance);
        let all = instances(&model).remove(cib::base_name(&self.resource)).unwrap_or_default();
        let mut all = all.into_iter().map(|it| &model.resources[it]);
        all.any(|it| it.managed && node.is_some_and(|node| it.active_on.contains(&node)))
            && self.hosts().contains(&self.node)
    }

    /// Whether it runs nowhere, and only the failures of its check keep it from this node.
    pub fn needs_cleanup(mut self) -> bool {
        let is_of_check = |it: Element<'_>| {
            it.attr("exit-reason").is_some_and(|it| it.starts_with(REASON))
                && it.parent().and_then(|it| it.attr("id")) == Some(&self.resource)
        };
        if !self.node_state().is_some_and(|it| it.descendants().any(is_of_check)) || !self.hosts().is_empty()
        {
            return false;
        }
        self.clear_failures();
        self.hosts().contains(&self.node)
    }

    fn append(&mut self, parent: xml::NodeId, tag: &str) -> xml::NodeId {
        let element = self.cib.append_element(parent, tag);
        self.cib.set_attribute(element, "id", &format!("assumed-{tag}"));
        element
    }

    fn node_state(&self) -> Option<Element<'_>> {
        self.cib.root_element().child("status")?.children().find(|it| it.attr("uname") == Some(&self.node))
    }

    fn clear_failures(&mut self) {
        let is_failure = |it: &Element<'_>| it.attr("name").and_then(failed_resource) == Some(&self.resource);
        let pairs = self.node_state().into_iter().flat_map(Element::descendants).filter(is_failure);
        for pair in Vec::from_iter(pairs.map(Element::id)) {
            self.cib.remove(pair);
        }
    }

    /// Where it runs after the next transition.
    fn hosts(&self) -> Vec<String> {
        let (cib, _) = cib::Cib::from_document(&self.cib);
        let model = scheduler::plan(&cib, self.clock, PlanOptions::default()).model;
        let all = instances(&model).remove(cib::base_name(&self.resource)).unwrap_or_default();
        let nodes = all
            .into_iter()
            .filter(|it| will_serve(&model, *it))
            .filter_map(|it| model.resources[it].assigned);
        nodes.map(|it| model.nodes[it].name.to_string()).collect()
    }
}

/// The resource whose failures a node attribute records.
pub fn failed_resource(attribute: &str) -> Option<&str> {
    attribute
        .strip_prefix("fail-count-")
        .or_else(|| attribute.strip_prefix("last-failure-"))?
        .split('#')
        .next()
}
