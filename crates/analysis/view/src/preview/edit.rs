//! What the cluster itself does to the status when it is asked to.

use std::collections::BTreeSet;

use xml::{Document, NodeId};

use super::Trial;

impl Trial {
    /// Takes a changed CIB. The cluster creates the entry of a running node again (rule 4.24.8).
    pub fn replace(&mut self, mut document: Document) {
        let before = cib::Cib::from_document(&self.document).0;
        let running = before.status.nodes.iter().filter(|it| !it.remote_node && it.peer.time() > 0);
        let section = cib::restore::section(&document, "nodes").map(|it| it.id());
        for (state, section) in running.filter_map(|state| Some((state, section?))) {
            let Some(name) = state.uname.as_deref() else { continue };
            let entry =
                document.children(section).find(|it| document.attribute(*it, "id") == Some(&state.id));
            if entry.is_none_or(|it| document.attribute(it, "uname") != Some(name)) {
                let entry = entry.unwrap_or_else(|| document.append_element(section, "node"));
                document.set_attribute(entry, "id", &state.id);
                document.set_attribute(entry, "uname", name);
                self.course.warnings.insert(cluster_types::restored_members(&[name.to_owned()]));
            }
        }
        self.document = document;
    }

    /// Sets or removes a node attribute that does not outlast the node's restart.
    pub fn set_transient(&mut self, node: &str, name: &str, value: Option<&str>) {
        let document = &mut self.document;
        match value {
            Some(value) => crate::simulation::set_transient(document, node, name, value),
            None => remove_transient(document, Some(node), &|known| known == name),
        }
    }

    /// Forgets failures of a resource (or of all) on a node (or on all).
    pub fn forget_failures(&mut self, resource: Option<&str>, node: Option<&str>) {
        let document = &mut self.document;
        let wanted = resource.map(|id| primitives(document, id));
        let is_meant = |id: &str| wanted.as_ref().is_none_or(|wanted| wanted.contains(cib::base_name(id)));
        remove_transient(document, node, &|name| {
            let rest = name.strip_prefix("fail-count-").or_else(|| name.strip_prefix("last-failure-"));
            rest.is_some_and(|rest| is_meant(rest.split('#').next().unwrap_or(rest)))
        });
        let states = states(document, node);
        let all: Vec<NodeId> = states.into_iter().flat_map(|state| document.subtree(state)).collect();
        let is_history = |it: &NodeId| {
            document.name(*it) == "lrm_resource" && document.attribute(*it, "id").is_some_and(&is_meant)
        };
        let histories = all.into_iter().filter(is_history);
        let failed: Vec<NodeId> = histories
            .flat_map(|history| document.children(history).filter(|it| has_failed(document, *it)))
            .collect();
        failed.into_iter().for_each(|entry| document.remove(entry));
    }

    /// Forgets a node that is down.
    pub fn remove_node(&mut self, name: &str) {
        let document = &mut self.document;
        let is_it = |it: &NodeId| {
            matches!(document.name(*it), "node" | "node_state")
                && document.attribute(*it, "uname").is_some_and(|known| known.eq_ignore_ascii_case(name))
        };
        let found: Vec<NodeId> = document.subtree(document.root()).filter(is_it).collect();
        found.into_iter().for_each(|node| document.remove(node));
    }
}

/// The resource itself, and all that is in it.
fn primitives(document: &Document, id: &str) -> BTreeSet<String> {
    let configuration = document.child(document.root(), "configuration");
    let mut elements = configuration.into_iter().flat_map(|top| document.subtree(top));
    let found = elements.find(|it| document.attribute(*it, "id") == Some(id));
    let inside = found.into_iter().flat_map(|top| document.subtree(top));
    let ids = inside.filter_map(|it| document.attribute(it, "id")).map(str::to_owned);
    ids.chain([id.to_owned()]).collect()
}

/// The status of a node, or of all.
fn states(document: &Document, node: Option<&str>) -> Vec<NodeId> {
    let status = document.child(document.root(), "status");
    let states = status.into_iter().flat_map(|status| document.children(status));
    let is_meant = |it: &NodeId| {
        let name = document.attribute(*it, "uname").unwrap_or_default();
        document.name(*it) == "node_state" && node.is_none_or(|node| name.eq_ignore_ascii_case(node))
    };
    states.filter(is_meant).collect()
}

fn remove_transient(document: &mut Document, node: Option<&str>, is_meant: &dyn Fn(&str) -> bool) {
    let sections =
        states(document, node).into_iter().filter_map(|it| document.child(it, "transient_attributes"));
    let all: Vec<NodeId> = sections.flat_map(|section| document.subtree(section)).collect();
    for pair in all {
        if document.attribute(pair, "name").is_some_and(is_meant) {
            document.remove(pair);
        }
    }
}

/// Whether an operation of the history did not end as it should. That something does not run is no failure of the
/// operation that found it out.
fn has_failed(document: &Document, entry: NodeId) -> bool {
    let value = |name| document.attribute(entry, name).unwrap_or_default();
    let is_pending = value("op-status") == "-1";
    value("id").ends_with("_last_failure_0")
        || !is_pending
            && (value("op-status") != "0" || !["0", "7", "8", "190", "191"].contains(&value("rc-code")))
}
