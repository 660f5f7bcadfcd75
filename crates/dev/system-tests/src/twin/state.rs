//! The state of a cluster, from the output of the function `snapshot`.

use std::collections::{BTreeMap, BTreeSet};

use xml::{Document, Element};

use super::calls::Fields;
use super::facts::without_times;

const NODE_FLAGS: [&str; 8] =
    ["online", "standby", "standby_onfail", "maintenance", "pending", "unclean", "shutdown", "expected_up"];
const RESOURCE_FLAGS: [&str; 4] = ["orphaned", "blocked", "failed", "failure_ignored"];

pub struct Snapshot(Document);

impl Snapshot {
    pub fn parse(text: &str) -> Option<Snapshot> {
        Document::parse(text).ok().map(Snapshot)
    }

    /// The DC has nothing to do, and no action is pending.
    pub fn is_idle(&self) -> bool {
        let is_pending = |element: Element<'_>| element.attr("pending").is_some_and(|value| value != "false");
        self.0.root_element().attr("idle") == Some("true")
            && !self.status("resources", "resource").any(is_pending)
    }

    /// The cluster nodes that are online.
    pub fn online(&self) -> BTreeSet<String> {
        let nodes = self.status("nodes", "node").filter(|node| node.attr("type") == Some("member"));
        nodes
            .filter(|node| node.attr("online") == Some("true"))
            .map(|node| value(node, "name").to_owned())
            .collect()
    }

    pub fn has_quorum(&self) -> bool {
        self.status("summary", "current_dc").any(|dc| dc.attr("with_quorum") == Some("true"))
    }

    /// What tells the last start, stop or change of role of a resource on a node from the next.
    pub fn last_action(&self, resource: &str, node: &str) -> Option<String> {
        let history = self.cib("node_state").find(|state| value(*state, "uname") == node)?;
        let last = history.descendants().find(|entry| value(*entry, "id") == format!("{resource}_last_0"))?;
        Some(values(last, &["transition-key", "call-id"]))
    }

    /// The output of `crm_mon`.
    pub fn status_element(&self) -> Option<Element<'_>> {
        self.0.root_element().child("pacemaker-result")
    }

    pub fn cib_document(&self) -> Document {
        let cib = self.0.root_element().child("cib");
        cib.map_or_else(|| Document::new("cib"), |cib| self.0.extract(cib.id()))
    }

    pub fn facts(&self) -> Fields {
        let mut found: BTreeMap<String, Vec<String>> = BTreeMap::new();
        let mut add = |key: String, value: String| found.entry(key).or_default().push(value);
        add("idle".to_owned(), self.is_idle().to_string());
        for node in self.status("nodes", "node") {
            add(format!("node {}", value(node, "name")), flags(node, &NODE_FLAGS).join(","));
        }
        // whether a clone lists a stopped instance beyond clone-max depends on the order of the nodes in the status section
        let is_spare = |one: &Element<'_>| instance(*one).starts_with("Stopped orphaned");
        for resource in self.status("resources", "resource").filter(|one| !is_spare(one)) {
            add(format!("resource {}", value(resource, "id")), instance(resource));
        }
        for failure in self.status("failures", "failure") {
            add("failures".to_owned(), values(failure, &["op_key", "node", "exitcode", "exitreason"]));
        }
        for constraint in self.cib("constraints").flat_map(Element::children) {
            add("constraints".to_owned(), value(constraint, "id").to_owned());
        }
        for (node, kind) in self
            .cib("node_state")
            .map(|node| (node, "attribute"))
            .chain(self.cib("node").map(|node| (node, "setting")))
        {
            for pair in
                node.descendants().filter(|pair| pair.name() == "nvpair" && pair.attr("value").is_some())
            {
                let (name, text) = (value(pair, "name"), value(pair, "value"));
                if name != "#feature-set" && (name, text) != ("shutdown", "0") {
                    add(format!("{kind} {} {name}", value(node, "uname")), without_times(text));
                }
            }
        }
        let join = |(key, mut values): (String, Vec<String>)| {
            values.sort();
            (format!("state {key}"), values.join("; "))
        };
        found.into_iter().map(join).collect()
    }

    fn status<'a>(&'a self, section: &'a str, name: &'a str) -> impl Iterator<Item = Element<'a>> {
        let section = self.status_element().and_then(|status| status.child(section));
        section.into_iter().flat_map(Element::descendants).filter(move |element| element.name() == name)
    }

    fn cib<'a>(&'a self, name: &'a str) -> impl Iterator<Item = Element<'a>> {
        let cib = self.0.root_element().child("cib");
        cib.into_iter().flat_map(Element::descendants).filter(move |element| element.name() == name)
    }
}

/// Such as `Promoted@node1 failed`.
fn instance(resource: Element<'_>) -> String {
    let mut nodes: Vec<&str> = resource.children().map(|node| value(node, "name")).collect();
    nodes.sort_unstable();
    let mut words =
        vec![[value(resource, "role"), &nodes.join("+")].join("@").trim_end_matches('@').to_owned()];
    words.extend(flags(resource, &RESOURCE_FLAGS));
    words.extend((resource.attr("managed") == Some("false")).then(|| "unmanaged".to_owned()));
    words.extend(resource.attr("locked_to").map(|node| format!("locked:{node}")));
    words.join(" ")
}

fn value<'a>(element: Element<'a>, name: &str) -> &'a str {
    element.attr(name).unwrap_or_default()
}

fn values(element: Element<'_>, names: &[&str]) -> String {
    names.iter().map(|name| value(element, name)).collect::<Vec<_>>().join(" ").trim_end().to_owned()
}

fn flags(element: Element<'_>, names: &[&str]) -> Vec<String> {
    names.iter().filter(|name| element.attr(name) == Some("true")).map(|name| (*name).to_owned()).collect()
}
