//! Brings a configuration to what a file says, and changes nothing that says the same already.

use std::collections::{BTreeMap, BTreeSet};

use cib::difference::says_the_same;
use xml::{Document, NodeId};

use crate::configuration::RESOURCE_TAGS;
use crate::properties::is_of_cluster;
use crate::{Configuration, Pair};

/// Sections that are settings by name.
const SETTINGS: [(&str, &str, &str); 3] = [
    ("crm_config", "cluster_property_set", "cib-bootstrap-options"),
    ("rsc_defaults", "meta_attributes", "rsc_defaults-meta_attributes"),
    ("op_defaults", "meta_attributes", "op_defaults-meta_attributes"),
];

/// Sections whose elements have ids of their own.
const OBJECTS: [&str; 6] = ["resources", "constraints", "fencing-topology", "acls", "tags", "alerts"];

/// Elements whose ids are made up, or mean nothing to people.
const PARTS: [&str; 6] =
    ["fencing-level", "instance_attributes", "meta_attributes", "utilization", "nvpair", "op"];

/// Describes a file for which [`is_blank`] holds.
pub const BLANK: &str = "the file defines no resources, constraints or options";

/// Whether a CIB configures nothing but nodes. A failed or truncated export looks like that.
pub fn is_blank(cib: &Document) -> bool {
    let mut sections = cib.root_element().children_named("configuration").flat_map(xml::Element::children);
    sections.all(|section| match section.name() {
        name if OBJECTS.contains(&name) => section.children().next().is_none(),
        name if SETTINGS.iter().any(|it| it.0 == name) => {
            section.descendants().all(|it| it.name() != "nvpair")
        }
        _ => true,
    })
}

/// Makes all that `wanted` has; with `prune` what it does not have goes, but for nodes and what the cluster itself writes.
///
/// # Errors
/// The file names nodes that are not there.
pub fn reach(configuration: &mut Configuration, wanted: &Document, prune: bool) -> Result<(), String> {
    let mut wanted = Configuration::new(wanted.clone());
    avoid_taken_ids(&mut wanted.document, &configuration.document);
    reach_nodes(configuration, &wanted)?;
    for section in OBJECTS {
        reach_objects(configuration, &wanted, section, prune);
    }
    for (section, set, id) in SETTINGS {
        reach_settings(configuration, &wanted, (section, set, id), prune);
    }
    Ok(())
}

/// A part whose id names another kind of element in the cluster gets a number, the same one each time.
fn avoid_taken_ids(wanted: &mut Document, cluster: &Document) {
    let values = |document: &Document, name: &str| -> Vec<(String, NodeId)> {
        let all = document.root_element().descendants();
        all.filter_map(|it| Some((it.attr(name)?.to_owned(), it.id()))).collect()
    };
    let tags: BTreeMap<String, &str> =
        values(cluster, "id").into_iter().map(|(id, it)| (id, cluster.name(it))).collect();
    let referred: BTreeSet<String> = values(wanted, "id-ref").into_iter().map(|(id, _)| id).collect();
    let elements = values(wanted, "id");
    let mut own: BTreeSet<String> = elements.iter().map(|(id, _)| id.clone()).collect();
    for (id, element) in elements {
        let tag = wanted.name(element);
        let is_taken = |id: &String| tags.get(id).is_some_and(|other| *other != tag);
        if !PARTS.contains(&tag) || !is_taken(&id) || referred.contains(&id) {
            continue;
        }
        let mut numbered = (1..=tags.len() + own.len()).map(|number| format!("{id}-{number}"));
        if let Some(free) = numbered.find(|it| !is_taken(it) && !own.contains(it)) {
            wanted.set_attribute(element, "id", &free);
            own.insert(free);
        }
    }
}

fn reach_nodes(configuration: &mut Configuration, wanted: &Configuration) -> Result<(), String> {
    let nodes = wanted.section("nodes").map(|section| wanted.children(section)).unwrap_or_default();
    for node in nodes {
        let name = wanted.attribute(node, "uname");
        let sets = wanted.children(node);
        let Some(found) = configuration.node(name) else {
            // nodes come by themselves; only what is said about one needs it
            match sets.is_empty() {
                true => continue,
                false => {
                    return Err(format!("the file has attributes of the node '{name}', which is not there"));
                }
            }
        };
        for set in sets.into_iter().filter(|set| wanted.child(*set, "rule").is_none()) {
            let (tag, id) = (wanted.name(set).to_owned(), wanted.id(set).to_owned());
            let pairs = changed(configuration, found, &tag, wanted.pairs(set));
            configuration.set_values(found, &tag, &id, &pairs);
        }
    }
    Ok(())
}

/// The pairs that the first set with this tag does not have like that.
fn changed(configuration: &Configuration, owner: NodeId, tag: &str, pairs: Vec<Pair>) -> Vec<Pair> {
    let known = configuration.child(owner, tag).map(|set| configuration.pairs(set)).unwrap_or_default();
    pairs.into_iter().filter(|pair| !known.contains(pair)).collect()
}

fn reach_objects(configuration: &mut Configuration, wanted: &Configuration, section: &str, prune: bool) {
    let objects = wanted.section(section).map(|it| wanted.children(it)).unwrap_or_default();
    put_objects(configuration, wanted, section, &objects, prune);
    let Some(there) = configuration.section(section).filter(|_| prune) else { return };
    let ids: BTreeSet<&str> = objects.iter().map(|object| wanted.id(*object)).collect();
    for old in configuration.children(there) {
        if !ids.contains(configuration.id(old)) {
            configuration.document.remove(old);
        }
    }
}

/// Each object takes the place of the one with its id; resources in it leave where they were. Without `prune` the file may be
/// a part of the configuration, so a resource that it names alone stays in its group or clone.
fn put_objects(
    configuration: &mut Configuration,
    wanted: &Configuration,
    section: &str,
    objects: &[NodeId],
    prune: bool,
) {
    if objects.is_empty() {
        return;
    }
    let there = configuration.section_or_new(section);
    let resources = if section == "resources" { configuration.resources() } else { Vec::new() };
    let known = configuration.children(there).into_iter().chain(resources);
    let known: BTreeMap<String, NodeId> = known.map(|it| (configuration.id(it).to_owned(), it)).collect();
    let find = |document: &Document, id: &str| known.get(id).copied().filter(|it| document.contains(*it));
    for &object in objects {
        let document = &configuration.document;
        let old =
            find(document, wanted.id(object)).filter(|old| !prune || document.parent(*old) == Some(there));
        if old.is_some_and(|old| says_the_same(document, old, &wanted.document, object)) {
            continue;
        }
        let parent = old.and_then(|old| document.parent(old)).unwrap_or(there);
        let position = old.and_then(|old| document.children(parent).position(|it| it == old));
        let inner =
            wanted.descendants(object).into_iter().filter(|it| RESOURCE_TAGS.contains(&wanted.name(*it)));
        let taken: BTreeSet<&str> = inner.map(|it| wanted.id(it)).collect();
        if let Some(old) = old {
            remove_keeping_members(configuration, old, there, &taken);
        }
        for id in &taken {
            if let Some(elsewhere) = find(&configuration.document, id) {
                remove_keeping_members(configuration, elsewhere, there, &taken);
            }
        }
        let parent = if configuration.document.contains(parent) { parent } else { there };
        let position = position.map(|it| configuration.document.children(parent).take(it).count());
        configuration.document.import(parent, position, &wanted.document, object);
    }
}

/// Members that are not `taken` go to the top of `section`: only pruning deletes a resource.
fn remove_keeping_members(
    configuration: &mut Configuration,
    old: NodeId,
    section: NodeId,
    taken: &BTreeSet<&str>,
) {
    for member in configuration.children(old) {
        if !RESOURCE_TAGS.contains(&configuration.name(member)) {
            continue;
        }
        if taken.contains(configuration.id(member)) {
            remove_keeping_members(configuration, member, section, taken);
        } else {
            configuration.document.move_to(member, section, None);
        }
    }
    configuration.document.remove(old);
}

fn reach_settings(
    configuration: &mut Configuration,
    wanted: &Configuration,
    (section, tag, id): (&str, &str, &str),
    prune: bool,
) {
    let sets = wanted.section(section).map(|it| wanted.children(it)).unwrap_or_default();
    let (ruled, plain): (Vec<NodeId>, Vec<NodeId>) =
        sets.into_iter().partition(|set| wanted.child(*set, "rule").is_some());
    put_objects(configuration, wanted, section, &ruled, prune);
    let pairs: Vec<Pair> = plain.into_iter().flat_map(|set| wanted.pairs(set)).collect();
    let Some(owner) = configuration
        .section(section)
        .or_else(|| (!pairs.is_empty()).then(|| configuration.section_or_new(section)))
    else {
        return;
    };
    let is_ours = |name: &str| section != "crm_config" || !is_of_cluster(name);
    let known = configuration.child(owner, tag).map(|set| configuration.pairs(set)).unwrap_or_default();
    let gone = known.iter().filter(|(name, _)| prune && !pairs.iter().any(|(other, _)| other == name));
    let gone = gone.map(|(name, _)| (name.clone(), String::new()));
    let changes: Vec<Pair> =
        changed(configuration, owner, tag, pairs.clone()).into_iter().chain(gone).collect();
    let changes: Vec<Pair> = changes.into_iter().filter(|(name, _)| is_ours(name)).collect();
    if !changes.is_empty() {
        configuration.set_values(owner, tag, id, &changes);
    }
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
    fn what_differs_is_replaced_where_it_is() {
        let now = cib(&(db("a", "Started") + OLD), VERSION);
        let wanted = cib(&db("b", "Stopped"), "");
        assert_eq!(reached(&now, &wanted, false), cib(&(db("b", "Stopped") + OLD), VERSION).to_string());
    }

    #[test]
    fn a_resource_goes_into_its_group() {
        let now = cib(&(db("a", "Started") + OLD), "");
        let group = format!("<group id='g'>{}</group>", db("b", "Started"));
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
