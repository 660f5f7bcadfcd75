//! Brings a configuration to what a file says, and changes nothing that says the same already.

mod parts;
mod resources;
mod settings;

use std::collections::BTreeMap;

use cib::maintenance;
use xml::{Document, Element, NodeId};

use self::parts::{Editor, Others};
pub use self::settings::overridden;
use crate::Configuration;
use crate::configuration::RESOURCE_TAGS;

/// Sections that hold sets of values.
const SETTINGS: [&str; 3] = ["crm_config", "rsc_defaults", "op_defaults"];

/// Sections whose elements have ids of their own.
const OBJECTS: [&str; 6] = ["resources", "constraints", "fencing-topology", "acls", "tags", "alerts"];

/// Describes a file for which [`is_blank`] holds.
pub const BLANK: &str = "the file defines no resources, constraints or options";

/// Whether a CIB configures nothing but nodes. A failed or truncated export looks like that.
pub fn is_blank(cib: &Document) -> bool {
    sections(cib).all(|section| match section.name() {
        name if OBJECTS.contains(&name) => section.children().next().is_none(),
        name if SETTINGS.contains(&name) => section.descendants().all(|it| it.name() != "nvpair"),
        _ => true,
    })
}

/// Makes all that `wanted` has. With `prune`, what it does not have is removed, except for nodes and their attributes.
/// Follow it with [`crate::preserve::Preserve::restore`].
///
/// # Errors
/// The file has an unknown section, or attributes of an unknown node.
pub fn reach(configuration: &mut Configuration, wanted: &Document, prune: bool) -> Result<(), String> {
    let mut given = BTreeMap::new();
    for section in sections(wanted).filter(|it| it.children().next().is_some()) {
        let name = section.name();
        let is_known = name == "nodes" || OBJECTS.contains(&name) || SETTINGS.contains(&name);
        if !is_known || given.insert(name, section).is_some() {
            return Err(format!("line {}: the section <{name}> is unknown or repeated", section.line()));
        }
        configuration.section_or_new(name);
    }
    let present: Vec<NodeId> = sections(&configuration.document).map(Element::id).collect();
    let mut editor = Editor::new(&mut configuration.document, wanted);
    let objects = sections(wanted).filter(|it| it.name() != "fencing-topology").flat_map(Element::children);
    let members = sections(wanted).flat_map(Element::descendants).filter(|it| is_resource(*it));
    objects.chain(members).for_each(|it| editor.reserve(id(it)));
    let others = if prune { Others::Remove } else { Others::Keep };
    for section in present {
        let empty = Document::new(editor.document.name(section));
        let wanted = given.get(editor.document.name(section)).copied().unwrap_or(empty.root_element());
        match wanted.name() {
            "nodes" => wanted.children().try_for_each(|node| reach_node(&mut editor, section, node))?,
            "resources" => resources::reach(&mut editor, section, wanted, prune),
            "fencing-topology" => editor.update_parts(section, wanted, others),
            name if SETTINGS.contains(&name) => settings::reach(&mut editor, section, wanted, others),
            _ => reach_objects(&mut editor, section, wanted, prune),
        }
    }
    Ok(())
}

fn sections(cib: &Document) -> impl Iterator<Item = Element<'_>> {
    cib.root_element().children_named("configuration").flat_map(Element::children)
}

fn id(element: Element<'_>) -> &str {
    element.attr("id").unwrap_or_default()
}

fn is_resource(element: Element<'_>) -> bool {
    RESOURCE_TAGS.contains(&element.name()) || element.name() == "template"
}

fn reach_node(editor: &mut Editor<'_>, section: NodeId, new: Element<'_>) -> Result<(), String> {
    let name = new.attr("uname").unwrap_or_default();
    let nodes = editor.document.element(section).children();
    let named = nodes.filter(|it| it.attr("uname").is_some_and(|it| it.eq_ignore_ascii_case(name)));
    match named.min_by_key(|it| id(*it) != id(new)).map(Element::id) {
        Some(old) => update_node(editor, old, new),
        // cluster nodes appear when they join
        None if new.children().next().is_none() => {}
        None if new.attr("type") == Some("remote") => _ = editor.add(section, None, new),
        None => return Err(format!("the file has attributes of the node '{name}', which does not exist")),
    }
    Ok(())
}

fn update_node(editor: &mut Editor<'_>, old: NodeId, new: Element<'_>) {
    fn switch(node: Element<'_>) -> Option<&str> {
        let sets = node.children().filter(|set| !maintenance::is_reserved(*set));
        sets.flat_map(Element::children).find(|it| it.attr("name") == Some(maintenance::NAME))?.attr("value")
    }
    // a maintenance session would override the new value
    if switch(new).is_some() && switch(new) != switch(editor.document.element(old)) {
        maintenance::release(editor.document, old, maintenance::NAME);
    }
    for (name, value) in new.attributes().filter(|(name, _)| matches!(*name, "description" | "score")) {
        editor.document.set_attribute(old, name, value);
    }
    editor.update_parts(old, new, Others::Keep);
}

fn reach_objects(editor: &mut Editor<'_>, section: NodeId, wanted: Element<'_>, prune: bool) {
    // a user may have the name of a role
    let key = |it: Element<'_>| (it.name() == "acl_target", id(it).to_owned());
    let mut known: BTreeMap<_, _> =
        editor.document.element(section).children().map(|it| (key(it), it.id())).collect();
    for new in wanted.children() {
        match known.remove(&key(new)) {
            Some(old) => {
                editor.document.set_name(old, new.name());
                editor.update(old, new, Others::Remove);
            }
            None => _ = editor.add(section, None, new),
        }
    }
    known.into_values().filter(|_| prune).for_each(|it| editor.document.remove(it));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cib(resources: &str, options: &str) -> Document {
        let text = format!(
            "<cib><configuration><crm_config><cluster_property_set id='cib-bootstrap-options'>{options}\
             </cluster_property_set></crm_config><nodes><node id='1' uname='n1'/></nodes><resources>{resources}\
             </resources><constraints/></configuration></cib>"
        );
        Document::parse(&text).expect("well-formed")
    }

    fn reached(now: &Document, wanted: &Document, prune: bool) -> String {
        let mut configuration = Configuration::new(now.clone());
        reach(&mut configuration, wanted, prune).expect("all nodes are there");
        crate::preserve::Preserve { cluster: true, ..Default::default() }
            .restore(now, &mut configuration.document);
        configuration.document.to_string()
    }

    const OLD: &str = "<primitive id='old'/>";
    const VERSION: &str = "<nvpair id='v' name='dc-version' value='1'/>";

    fn db(ids: &str, role: &str) -> String {
        format!(
            "<primitive id='db'><meta_attributes id='{ids}'><nvpair id='{ids}-1' name='target-role' value='{role}'/>\
             </meta_attributes></primitive>"
        )
    }

    #[test]
    fn what_says_the_same_stays_as_it_is() {
        let now = cib(&(db("a", "Started") + OLD), VERSION);
        assert_eq!(reached(&now, &cib(&db("b", "Started"), ""), false), now.to_string());
        assert_eq!(
            reached(&now, &cib(&db("b", "Started"), ""), true),
            cib(&db("a", "Started"), VERSION).to_string()
        );
    }

    #[test]
    fn what_differs_is_changed_where_it_is() {
        let now = cib(&(db("a", "Started") + OLD), VERSION);
        let wanted = cib(&db("b", "Stopped"), "");
        assert_eq!(reached(&now, &wanted, false), cib(&(db("a", "Stopped") + OLD), VERSION).to_string());
    }

    #[test]
    fn a_resource_goes_into_its_group() {
        let now = cib(&(db("a", "Started") + OLD), "");
        let group = format!("<group id='g'>{}</group>", db("a", "Started"));
        assert_eq!(reached(&now, &cib(&group, ""), false), cib(&format!("{OLD}{group}"), "").to_string());
    }

    #[test]
    fn only_pruning_deletes_a_member_or_takes_it_out_of_its_group() {
        let group = |members: String| format!("<group id='g'>{members}</group>");
        let now = cib(&group(db("a", "Started") + OLD), "");
        let smaller = group(db("a", "Started"));
        assert_eq!(reached(&now, &cib(&smaller, ""), false), cib(&(smaller.clone() + OLD), "").to_string());
        assert_eq!(reached(&now, &cib(&smaller, ""), true), cib(&smaller, "").to_string());
        let alone = cib(&db("a", "Stopped"), "");
        assert_eq!(reached(&now, &alone, false), cib(&group(db("a", "Stopped") + OLD), "").to_string());
        assert_eq!(reached(&now, &alone, true), alone.to_string());
    }

    #[test]
    fn options_are_set_by_name() {
        let option = |id: &str, value: &str| format!("<nvpair id='{id}' name='x' value='{value}'/>");
        let now = cib("", &(VERSION.to_owned() + &option("a", "1")));
        assert_eq!(reached(&now, &cib("", &option("b", "1")), true), now.to_string());
        assert!(
            reached(&now, &cib("", &option("b", "2")), false).contains(&option("a", "2").replace('\'', "\""))
        );
        assert!(!reached(&now, &cib("", ""), true).contains("name=\"x\""));
    }
}
