//! Prepares a user's CIB for the simulation.

use std::collections::BTreeSet;

use cib::Cib;
use cib::iso8601::Clock;
use cib::value::parse_interval;
use scheduler::model::PlanOptions;
use scheduler::state;
use xml::{Document, NodeId};

use super::attributes::{ASSUMED_SCORE, score_name};

/// # Errors
/// It is no whole CIB, or has no nodes.
pub(super) fn parse(text: &str) -> Result<Document, String> {
    let mut document = Document::parse(text).map_err(|error| error.to_string())?;
    let root = document.root();
    if document.name(root) != "cib" {
        return Err(format!("expected a whole <cib>, not <{}>", document.name(root)));
    }
    child(&mut document, root, "status");
    // the cluster validates it when it starts
    let _ = cib::upgrade::upgrade(&mut document);
    if members(&document).is_empty() {
        return Err("the CIB has no nodes: use the output of 'cibadmin --query'".to_owned());
    }
    Ok(document)
}

/// The configuration of `other` with the status of `present`, as if it were loaded now. Nodes that it adds are up.
///
/// # Errors
/// One of them is no whole CIB.
pub fn with_status_of(present: &str, other: &str) -> Result<String, String> {
    let (mut mixed, other) = (parse(present)?, parse(other)?);
    let (root, known) = (mixed.root(), members(&mixed));
    let (kept, added): (Vec<_>, Vec<_>) = members(&other).into_iter().partition(|it| known.contains(it));
    let new = other.child(other.root(), "configuration");
    let Some(new) = new.filter(|_| !kept.is_empty() && has_status(&mixed)) else {
        return Ok(other.to_string());
    };
    let old = child(&mut mixed, root, "configuration");
    mixed.remove(old);
    mixed.import(root, Some(0), &other, new);
    bring_up(&mut mixed, &added);
    Ok(mixed.to_string())
}

/// The names of the nodes that run Corosync.
///
/// # Errors
/// It is no whole CIB.
pub fn cluster_nodes(cib: &str) -> Result<Vec<String>, String> {
    Ok(members(&parse(cib)?).into_iter().map(|(_, name)| name).collect())
}

/// Whether the CIB is of a running cluster.
pub(super) fn has_status(document: &Document) -> bool {
    let (cib, _) = Cib::from_document(document);
    cib.status.nodes.iter().any(|node| node.peer.time() > 0)
}

/// Gives a CIB the status of a cluster whose nodes have all just started.
pub(super) fn start_all(document: &mut Document) {
    elements(document, "node_state").into_iter().for_each(|state| document.remove(state));
    document.set_attribute(document.root(), "have-quorum", "1");
    let all = members(document);
    bring_up(document, &all);
}

fn bring_up(document: &mut Document, nodes: &[(String, String)]) {
    const UP: [(&str, &str); 4] =
        [("in_ccm", "true"), ("crmd", "online"), ("join", "member"), ("expected", "member")];
    let status = child(document, document.root(), "status");
    for (id, name) in nodes {
        append(document, status, "node_state", &[&[("id", &**id), ("uname", &**name)][..], &UP[..]].concat());
    }
}

/// Id and name of each cluster node.
fn members(document: &Document) -> Vec<(String, String)> {
    let member = |node| {
        let it = |name| document.attribute(node, name);
        (it("type") != Some("remote")).then_some((it("id")?.to_owned(), it("uname")?.to_owned()))
    };
    elements(document, "node").into_iter().filter_map(member).collect()
}

/// Sets promotion scores for the clones whose agents have not run yet.
pub(super) fn assume_scores(document: &mut Document, now: Clock) {
    let (cib, _) = Cib::from_document(document);
    let model = state::build(&cib, now, PlanOptions::default());
    let is_new = |top| model.resources[top].promotable && !state::is_active(&model, top, false);
    let new = model.resources.iter().filter(|(id, it)| it.is_primitive() && is_new(model.top_of(*id)));
    for name in new.map(|(_, it)| score_name(it.printable_id())).collect::<BTreeSet<_>>() {
        if !model.nodes.values().any(|node| node.attributes.contains_key(&*name)) {
            for node in model.nodes.values().filter(|node| node.online || node.is_guest()) {
                view::simulation::set_transient(document, &node.name, &name, ASSUMED_SCORE);
            }
        }
    }
}

/// Makes every random fencing delay as long as it can be.
pub(super) fn fix_delays(document: &mut Document) {
    for pair in pairs(document, |name| name == "pcmk_delay_max") {
        let longest = document.attribute(pair, "value").unwrap_or_default().to_owned();
        let Some(set) = document.parent(pair).filter(|_| parse_interval(&longest) > Some(0)) else {
            continue;
        };
        let id = format!("{}-longest", document.attribute(pair, "id").unwrap_or_default());
        let base =
            document.children(set).find(|it| document.attribute(*it, "name") == Some("pcmk_delay_base"));
        let base = base
            .unwrap_or_else(|| append(document, set, "nvpair", &[("id", &id), ("name", "pcmk_delay_base")]));
        document.set_attribute(base, "value", &longest);
    }
}

/// Removes what simulated hosts must not see. Remote hosts are found by name, and promotion scores become transient.
pub(super) fn localize(document: &mut Document) {
    let is_in = |pair, test: &dyn Fn(NodeId) -> bool| document.ancestors(pair).any(test);
    let mut unwanted = pairs(document, |name| matches!(name, "server" | "addr"));
    unwanted.retain(|pair| is_in(*pair, &|it| document.attribute(it, "type") == Some("remote")));
    let scores = pairs(document, super::attributes::is_score).into_iter();
    unwanted.extend(scores.filter(|pair| is_in(*pair, &|it| document.name(it) == "node")));
    unwanted.extend(pairs(document, |name| name == "remote-addr"));
    disable(document, unwanted);
    for section in ["acls", "alerts"] {
        elements(document, section).into_iter().for_each(|it| document.remove(it));
    }
}

pub(super) fn elements(document: &Document, tag: &str) -> Vec<NodeId> {
    document.descendants(document.root()).filter(|it| document.name(*it) == tag).collect()
}

pub(super) fn pairs(document: &Document, is_meant: impl Fn(&str) -> bool) -> Vec<NodeId> {
    let all = elements(document, "nvpair").into_iter();
    all.filter(|it| document.attribute(*it, "name").is_some_and(&is_meant)).collect()
}

/// Renames these pairs, since others may refer to them.
pub(super) fn disable(document: &mut Document, pairs: Vec<NodeId>) {
    for pair in pairs {
        let name = format!("unused-{}", document.attribute(pair, "name").unwrap_or_default());
        document.set_attribute(pair, "name", &name);
    }
}

/// Overrides cluster options.
pub(super) fn set_options(document: &mut Document, id: &str, options: &[(&str, &str)]) {
    let old = pairs(document, |name| options.iter().any(|(option, _)| *option == name));
    disable(document, old);
    let parent = section(document, "crm_config");
    append_set(document, parent, "cluster_property_set", id, options);
}

pub(super) fn append_set(
    document: &mut Document,
    parent: NodeId,
    tag: &str,
    id: &str,
    values: &[(&str, &str)],
) {
    let set = append(document, parent, tag, &[("id", id)]);
    for (name, value) in values {
        append(document, set, "nvpair", &[("id", &format!("{id}-{name}")), ("name", name), ("value", value)]);
    }
}

pub(super) fn append(
    document: &mut Document,
    parent: NodeId,
    tag: &str,
    attributes: &[(&str, &str)],
) -> NodeId {
    let element = document.append_element(parent, tag);
    attributes.iter().for_each(|(name, value)| document.set_attribute(element, name, value));
    element
}

/// A section of the configuration, which is added if it is missing.
pub(super) fn section(document: &mut Document, tag: &str) -> NodeId {
    let configuration = child(document, document.root(), "configuration");
    child(document, configuration, tag)
}

fn child(document: &mut Document, parent: NodeId, tag: &str) -> NodeId {
    document.child(parent, tag).unwrap_or_else(|| document.append_element(parent, tag))
}
