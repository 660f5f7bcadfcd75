//! What a run did, in the document that it began with: the run itself works on an upgraded copy.

use xml::{Document, NodeId};

/// What a run may change of the document's own attributes.
const OWN: [&str; 3] = ["epoch", "num_updates", "have-quorum"];

/// Writes what a run changed into the original: the status, nodes that came up, the watchdog, and the versions. Its
/// schema and all else of its configuration stay.
pub fn carry_back(original: &mut Document, result: &Document) {
    let watchdog = |document: &Document| {
        let is_meant = |pair: &NodeId| {
            document.name(*pair) == "nvpair" && document.attribute(*pair, "name") == Some("have-watchdog")
        };
        let options = section(document, "crm_config")?;
        let pair = document.descendants(options).find(is_meant)?;
        document.attribute(pair, "value").map(str::to_owned)
    };
    if let Some(value) = watchdog(result).filter(|value| watchdog(original).as_ref() != Some(value)) {
        super::inject::set_option(original, "have-watchdog", &value);
    }
    if let (Some(nodes), Some(all)) = (section(original, "nodes"), section(result, "nodes")) {
        let name = |document: &Document, node| document.attribute(node, "uname").map(str::to_owned);
        let known: Vec<_> = original.children(nodes).map(|node| name(original, node)).collect();
        for node in result.children(all).filter(|node| !known.contains(&name(result, *node))) {
            original.import(nodes, None, result, node);
        }
    }
    let root = original.root();
    if let Some(old) = original.child(root, "status") {
        original.remove(old);
    }
    if let Some(status) = result.child(result.root(), "status") {
        original.import(root, None, result, status);
    }
    for name in OWN {
        if let Some(value) = result.attribute(result.root(), name) {
            original.set_attribute(root, name, value);
        }
    }
}

fn section(document: &Document, name: &str) -> Option<NodeId> {
    document.child(document.child(document.root(), "configuration")?, name)
}
