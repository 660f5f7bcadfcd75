//! Compares configurations, ignoring generated IDs and defaults that only one dialect writes out.

use xml::{Document, NodeId};

/// Elements whose IDs the user chooses in both dialects.
const NAMED: [&str; 8] =
    ["primitive", "group", "clone", "template", "tag", "alert", "resource_ref", "obj_ref"];

/// Elements whose children's order has no meaning.
const UNORDERED: [&str; 7] =
    ["configuration", "primitive", "clone", "alert", "operations", "meta_attributes", "instance_attributes"];

/// Element, attribute and default value.
const DEFAULTS: [(&str, &str, &str); 8] = [
    ("op", "interval", "0"),
    ("op", "interval", "0s"),
    ("op", "timeout", "20s"),
    ("rsc_order", "kind", "Mandatory"),
    ("rsc_order", "first-action", "start"),
    ("rsc_order", "then-action", "start"),
    ("rsc_colocation", "rsc-role", "Started"),
    ("rule", "boolean-op", "and"),
];

/// The configuration of a CIB as text that is equal for equivalent configurations.
pub fn normalized(cib: &str) -> String {
    let cib = Document::parse(cib).unwrap();
    element(&cib, cib.child(cib.root(), "configuration").unwrap(), 0)
}

fn element(cib: &Document, id: NodeId, depth: usize) -> String {
    let name = cib.name(id);
    let mut attributes: Vec<(&str, &str)> = cib.attributes(id).collect();
    attributes.retain(|&(key, value)| {
        (key != "id" || NAMED.contains(&name)) && !DEFAULTS.contains(&(name, key, value))
    });
    attributes.sort();
    let mut children: Vec<String> = cib.children(id).map(|child| element(cib, child, depth + 1)).collect();
    if UNORDERED.contains(&name) {
        children.sort();
    }
    match (name, attributes.as_slice(), children.concat().as_str()) {
        ("op", [("name", _)], "")
        | (
            "nvpair",
            [("name", "target-role"), ("value", "Started")] | [("name", "standby"), ("value", "off")],
            "",
        )
        | ("meta_attributes" | "instance_attributes", [], "") => String::new(),
        (.., children) => format!("{}{name} {attributes:?}\n{children}", "  ".repeat(depth)),
    }
}
