//! Elements of the CIB as statements, such that reading them again makes the same elements (rule 5e.5).

mod constraints;
mod others;
mod resources;
mod same;
mod text;

use std::collections::BTreeSet;

use xml::{Document, NodeId};

use super::parse::{Agents, section_of};
use super::put::statement_of;
use super::select::fits;
use text::Statement;

/// What the printer of one element may look at.
struct Shown<'a> {
    document: &'a Document,
    /// Ids that something refers to: they must be written down.
    referred: &'a BTreeSet<String>,
    /// Names of values that are not for everybody's eyes, with `*` and `?`.
    hidden: &'a [String],
}

/// The groups of the listing; inside a group objects stand by their ids (rule 5e.5.1).
const GROUPS: [&[&str]; 16] = [
    &["node"],
    &["template"],
    &["primitive"],
    &["bundle"],
    &["group"],
    &["master"],
    &["clone"],
    &["tag"],
    &["rsc_location", "rsc_colocation", "rsc_order"],
    &["rsc_ticket", "fencing-topology"],
    &["cluster_property_set"],
    &["rsc_defaults"],
    &["op_defaults"],
    &["acl_role"],
    &["acl_target", "acl_group", "acl_user"],
    &["alert"],
];

/// An object of the configuration.
#[derive(Clone, Debug)]
pub struct Listed {
    pub element: NodeId,
    /// Its id, as `show`, `delete` and others take it.
    pub id: String,
    /// A node's name, by which it is called as well.
    pub name: Option<String>,
    /// The word of its statement.
    pub kind: String,
    /// Its place among the kinds of the listing.
    pub group: usize,
}

impl Listed {
    /// Whether a word is its id, or its name.
    pub fn is_named(&self, word: &str) -> bool {
        self.id == word || self.name.as_deref() == Some(word)
    }

    /// Whether a word with `*` and `?` names it.
    pub fn is_called(&self, pattern: &str) -> bool {
        fits(pattern, &self.id) || self.name.as_deref().is_some_and(|name| fits(pattern, name))
    }
}

/// The statements of some objects. Values whose names fit a pattern of `hidden` are shown as stars.
pub fn show(document: &Document, objects: &[Listed], hidden: &[String], agents: &dyn Agents) -> String {
    let referred = referred(document);
    let shown = Shown { document, referred: &referred, hidden: &[] };
    let mut text = String::new();
    for object in objects {
        text.push_str(&statement(&shown, object.element, hidden, agents));
        text.push('\n');
    }
    text
}

/// All objects of the configuration in the order of the listing.
pub fn objects(document: &Document) -> Vec<Listed> {
    let mut found = Vec::new();
    let configuration = document.child(document.root(), "configuration");
    for section in configuration.into_iter().flat_map(|all| document.children(all)) {
        match document.name(section) {
            "fencing-topology" if document.children(section).next().is_some() => {
                found.extend(listed(document, section, Some("fencing_topology")));
            }
            "rsc_defaults" | "op_defaults" => {
                for set in document.children(section) {
                    found.extend(listed(document, set, None));
                }
            }
            _ => {
                let objects = document.subtree(section).skip(1);
                let objects = objects.filter(|element| section_of(document.name(*element)).is_some());
                found.extend(objects.filter_map(|element| listed(document, element, None)));
            }
        }
    }
    found.sort_by(|one, other| (one.group, &one.id).cmp(&(other.group, &other.id)));
    found
}

fn listed(document: &Document, element: NodeId, id: Option<&str>) -> Option<Listed> {
    let name = match document.name(element) {
        "meta_attributes" => document.parent(element).map(|section| document.name(section))?,
        name => name,
    };
    let group = GROUPS.iter().position(|names| names.contains(&name))?;
    let name_of_node = document.attribute(element, "uname").filter(|_| name == "node");
    let id = id.or_else(|| document.attribute(element, "id")).or(name_of_node).unwrap_or_default().to_owned();
    let kind = statement_of(name).to_owned();
    Some(Listed { element, id, name: name_of_node.map(str::to_owned), kind, group })
}

/// One object's statement; as `xml` where the language has no words for it.
fn statement(shown: &Shown<'_>, element: NodeId, hidden: &[String], agents: &dyn Agents) -> String {
    let document = shown.document;
    let plain = words(shown, element).map(|statement| statement.to_string());
    match plain.filter(|text| same::reads_back(document, element, text, agents)) {
        Some(text) if hidden.is_empty() => same::comments(document, element) + &text,
        Some(_) => {
            let starred = Shown { hidden, ..*shown };
            let text = words(&starred, element).map(|statement| statement.to_string()).unwrap_or_default();
            same::comments(document, element) + &text
        }
        None => raw(document, element),
    }
}

fn words(shown: &Shown<'_>, element: NodeId) -> Option<Statement> {
    Some(match shown.document.name(element) {
        "node" => others::node(shown, element),
        "primitive" | "template" => resources::primitive(shown, element),
        "group" | "clone" | "master" => resources::container(shown, element),
        "bundle" => resources::bundle(shown, element),
        "tag" => others::tag(shown, element),
        "rsc_location" => constraints::location(shown, element),
        "rsc_colocation" => constraints::colocation(shown, element),
        "rsc_order" => constraints::order(shown, element),
        "rsc_ticket" => constraints::ticket(shown, element),
        "fencing-topology" => others::topology(shown, element),
        "cluster_property_set" | "meta_attributes" => others::settings(shown, element),
        "acl_role" => others::role(shown, element),
        "acl_target" | "acl_group" => others::target(shown, element),
        "alert" => others::alert(shown, element),
        _ => return None,
    })
}

fn raw(document: &Document, element: NodeId) -> String {
    let text = document.element_to_pretty(element);
    let text = match document.parent(element).map(|parent| document.name(parent)) {
        // a set does not say itself whose defaults it holds
        Some(section @ ("rsc_defaults" | "op_defaults")) => format!("<{section}>\n{text}</{section}>"),
        _ => text,
    };
    format!("xml {}", text.trim_end().replace('\n', " \\\n"))
}

/// All ids that something refers to.
fn referred(document: &Document) -> BTreeSet<String> {
    let elements = document.subtree(document.root());
    elements.filter_map(|element| document.attribute(element, "id-ref").map(str::to_owned)).collect()
}
