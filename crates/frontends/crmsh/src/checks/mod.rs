//! What is known of objects beyond their form: agents and their parameters, names that constraints refer to, names of
//! settings (rule 5e.6.2).

mod primitives;
mod references;
mod settings;

use std::collections::BTreeMap;

use change::Configuration;
use change::checks::Checker;
use xml::{Document, NodeId};

use crate::lookup::Installed;
use language::Listed;

pub use primitives::severity;

/// One thing found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    pub kind: Kind,
    pub text: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// Is told, and changes nothing.
    Advice,
    /// Is told as a warning, and keeps the configuration from being committed.
    Clash,
    Error,
}

fn advice(text: String) -> Message {
    Message { kind: Kind::Advice, text }
}

fn error(text: String) -> Message {
    Message { kind: Kind::Error, text }
}

/// The configuration as its checks look at it.
struct Context<'a> {
    document: &'a Document,
    agents: &'a Installed,
    /// Agents need not be installed here.
    lenient: bool,
    /// All elements of objects by their ids.
    by_id: BTreeMap<&'a str, NodeId>,
    /// Names of all nodes.
    nodes: Vec<&'a str>,
}

/// Looks at some objects of a configuration; `all` are all of them.
pub fn check(
    document: &Document,
    all: &[Listed],
    some: &[Listed],
    agents: &Installed,
    lenient: bool,
) -> Vec<Message> {
    let by_id = all.iter().filter(|object| object.kind != "node").map(|object| {
        let id = document.attribute(object.element, "id").unwrap_or_default();
        (id, object.element)
    });
    let nodes = all.iter().filter(|object| object.kind == "node");
    let nodes = nodes.filter_map(|node| document.attribute(node.element, "uname"));
    let context = Context { document, agents, lenient, by_id: by_id.collect(), nodes: nodes.collect() };
    let configuration = Configuration::new(document.clone());
    let checker = Checker::new(&configuration);
    let mut some: Vec<&Listed> = some.iter().collect();
    some.sort_by(|one, other| one.id.cmp(&other.id));
    let found = some.into_iter().flat_map(|object| context.object(&checker, object));
    // clashes come first, each once
    let (mut clashes, others): (Vec<_>, Vec<_>) = found.partition(|it| it.kind == Kind::Clash);
    clashes.sort_by(|one, other| one.text.cmp(&other.text));
    clashes.dedup();
    [clashes, others].concat()
}

impl Context<'_> {
    fn object(&self, checker: &Checker<'_>, object: &Listed) -> Vec<Message> {
        match object.kind.as_str() {
            "primitive" | "rsc_template" => {
                [settings::meta(self, object), primitives::check(self, checker, object)].concat()
            }
            "group" | "clone" | "ms" => settings::meta(self, object),
            "location" => references::location(self, object),
            "colocation" | "order" | "rsc_ticket" => references::resources(self, object),
            "fencing_topology" => references::topology(self, object),
            "property" => settings::properties(self, object),
            "rsc_defaults" | "op_defaults" => settings::defaults(self, object),
            _ => Vec::new(),
        }
    }

    fn attribute(&self, element: NodeId, name: &str) -> Option<&str> {
        self.document.attribute(element, name)
    }

    /// Children with this name.
    fn children(&self, element: NodeId, name: &str) -> Vec<NodeId> {
        self.document.children(element).filter(|child| self.document.name(*child) == name).collect()
    }

    /// A value of the first set of cluster options, or of the defaults of a section.
    fn setting(&self, section: &str, name: &str) -> Option<&str> {
        let configuration = self.document.child(self.document.root(), "configuration")?;
        let section = self.document.child(configuration, section)?;
        let pairs = self.document.subtree(section).filter(|one| self.document.name(*one) == "nvpair");
        let mut named = pairs.filter(|pair| self.attribute(*pair, "name") == Some(name));
        named.next().and_then(|pair| self.attribute(pair, "value"))
    }

    fn is_node(&self, name: &str) -> bool {
        self.nodes.iter().any(|node| node.eq_ignore_ascii_case(name))
    }
}
