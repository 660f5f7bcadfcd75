//! An object takes its place in the configuration: new, or instead of the one with its id.

use std::collections::BTreeSet;

use xml::{Document, NodeId};

use super::ids::{self, Ids, inherit, set_first};
use super::index::{Index, namespace};
use super::parse::{Object, Target};
use super::{Fault, Place, Word, constraints, removed_forms, roles};

/// Something that was changed beside the object itself, in the words of the field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note(pub String);

/// Whether an object may take the place of one with the same id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Existing {
    Refuse,
    /// Settings are added to those that are there; all others take the old one's place.
    Merge,
    Replace,
}

/// Puts the object into the CIB. After a fault the document is not to be used any more.
pub fn put(document: &mut Document, object: Object, existing: Existing) -> Result<Vec<Note>, Fault> {
    put_all(document, vec![object], existing)
}

fn put_one(
    document: &mut Document,
    index: &mut Index,
    mut object: Object,
    existing: Existing,
) -> Result<Vec<Note>, Fault> {
    let mut notes: Vec<Note> = object.notes.iter().cloned().map(Note).collect();
    roles::settle(document, &mut object.element, &mut notes);
    references(document, index, &mut object.element);
    match object.target {
        Target::Settings => settings(document, &mut index.ids, &object, existing),
        Target::Section => topology(document, &mut index.ids, &object, existing)?,
        Target::Operation => operation(document, index, &object)?,
        Target::Object => place(document, index, &object, existing, &mut notes)?,
    }
    Ok(notes)
}

/// Puts objects into the CIB, those first that others are made of.
pub fn put_all(
    document: &mut Document,
    mut objects: Vec<Object>,
    existing: Existing,
) -> Result<Vec<Note>, Fault> {
    if roles::schema(document) >= Some((4, 0)) {
        objects.iter_mut().try_for_each(removed_forms::drop_bare_names)?;
        objects = objects.into_iter().flat_map(removed_forms::convert).collect();
    }
    let mut index = Index::of(document);
    // a generated id must not take one that a later statement names
    objects.iter().for_each(|it| index.ids.take(&it.element, it.element.root()));
    if existing != Existing::Refuse {
        objects.iter().for_each(|object| release(document, &index, object));
    }
    objects.sort_by_key(rank);
    let mut notes = Vec::new();
    let mut sets = BTreeSet::new();
    for object in objects {
        let continues_set = object.target == Target::Settings && !sets.insert(object.id().map(str::to_owned));
        let existing = if continues_set { Existing::Merge } else { existing };
        notes.extend(put_one(document, &mut index, object, existing)?);
    }
    Ok(notes)
}

/// Refuses a text that defines an object twice. Several statements may add to one set of properties or defaults.
pub fn refuse_repeated(objects: &[Object]) -> Result<(), Fault> {
    let mut known = BTreeSet::new();
    for object in objects.iter().filter(|it| it.target != Target::Settings) {
        let namespace = namespace(object.element.root_element().name());
        if let Some(id) = object.id().filter(|id| !known.insert((namespace, *id))) {
            return Err(Fault::new(object.place, format!("{id} is defined twice")));
        }
    }
    Ok(())
}

/// A CIB with only these objects and the nodes of `cluster`. `is_part`: they may have members that only `cluster` defines.
pub fn standalone(cluster: &Document, mut objects: Vec<Object>, is_part: bool) -> Result<Document, Fault> {
    refuse_repeated(&objects)?;
    let mut document = surroundings(cluster, if is_part { &objects } else { &[] });
    // a set without a name must not end up in a named one that happens to come first
    let mut ruled = 0;
    for object in objects.iter_mut().filter(|it| it.target == Target::Settings) {
        let set = object.element.root_element();
        if set.attr("id").or(set.attr("id-ref")).is_none() {
            let mut id = object.id().unwrap_or_default().to_owned();
            if set.child("rule").is_some() {
                ruled += 1;
                id = format!("{id}-{ruled}");
            }
            object.element.set_attribute(object.element.root(), "id", &id);
        }
    }
    put_all(&mut document, objects, Existing::Merge)?;
    Ok(document)
}

/// A CIB into which objects can be put apart from a cluster's own: with the names of its nodes, and with those of its
/// resources that the objects have as members and do not define.
fn surroundings(cluster: &Document, objects: &[Object]) -> Document {
    let mut document = Document::new("cib");
    // older schemas accept the old forms
    if roles::schema(cluster) >= Some((4, 0)) {
        document.set_attribute(document.root(), "validate-with", "pacemaker-4.0");
    }
    let [_, nodes, resources, _] =
        ["crm_config", "nodes", "resources", "constraints"].map(|name| section(&mut document, name));
    for name in configured_nodes(cluster) {
        let node = document.append_element(nodes, "node");
        document.set_attribute(node, "uname", &name);
    }
    let defined: BTreeSet<&str> = objects.iter().filter_map(Object::id).collect();
    let members = objects.iter().flat_map(|object| &object.members).map(|word| word.text.as_str());
    let (known, mut copied) = (Index::of(cluster), Index::of(&document));
    for id in members.filter(|id| !defined.contains(id)) {
        if let Some(member) = known.resource(cluster, id).filter(|_| copied.resource(&document, id).is_none())
        {
            let copy = document.import(resources, None, cluster, member);
            copied.add(&document, copy);
        }
    }
    document
}

/// `$id-ref=` may name an object: its own set of that kind is meant.
fn references(document: &Document, index: &Index, element: &mut Document) {
    let referring: Vec<NodeId> =
        element.subtree(element.root()).filter(|one| element.attribute(*one, "id-ref").is_some()).collect();
    for one in referring {
        let id = element.attribute(one, "id-ref").unwrap_or_default();
        let Some(named) = ["node", "primitive", "rsc_location", "alert"]
            .iter()
            .find_map(|tag| index.find(document, tag, id))
        else {
            continue;
        };
        let meant = document.descendants(named).find(|part| document.name(*part) == element.name(one));
        if let Some(meant) = meant.and_then(|meant| document.attribute(meant, "id")).map(str::to_owned) {
            element.set_attribute(one, "id-ref", &meant);
        }
    }
}

fn configuration(document: &mut Document) -> NodeId {
    let root = document.root();
    document.child(root, "configuration").unwrap_or_else(|| document.append_element(root, "configuration"))
}

pub(super) fn section(document: &mut Document, name: &str) -> NodeId {
    let configuration = configuration(document);
    if let Some(section) = document.child(configuration, name) {
        return section;
    }
    document.append_element(configuration, name)
}

/// The object of a section with this id.
fn find(document: &Document, index: &Index, section: &str, object: &Document) -> Option<NodeId> {
    let id = object.attribute(object.root(), "id");
    if let Some(tag) =
        Some(object.name(object.root())).filter(|tag| *tag != "node" && namespace(tag).is_some())
    {
        return index.find(document, tag, id?);
    }
    let configuration = document.child(document.root(), "configuration")?;
    let section = document.child(configuration, section)?;
    let name = object.attribute(object.root(), "uname");
    document.children(section).find(|element| {
        let same_id = id.is_some() && document.attribute(*element, "id") == id;
        same_id || (name.is_some() && document.attribute(*element, "uname") == name)
    })
}

fn place(
    document: &mut Document,
    index: &mut Index,
    object: &Object,
    existing: Existing,
    notes: &mut Vec<Note>,
) -> Result<(), Fault> {
    let id = object.element.attribute(object.element.root(), "id").unwrap_or_default().to_owned();
    let old = find(document, index, object.section, &object.element);
    let of_other_kind =
        || ids::owner(document, &id).filter(|_| ids::is_unique(object.element.root_element().name()));
    if existing == Existing::Refuse
        && object.section != "nodes"
        && let Some(old) = old.or_else(of_other_kind)
    {
        let (new, old) =
            (statement_of(object.element.name(object.element.root())), statement_of(document.name(old)));
        let message = format!("Cannot create {new} with ID '{id}': Found existing {old} with same ID.");
        return Err(Fault::new(object.place, message));
    }
    let members = members(document, index, object, old)?;
    let section = section(document, object.section);
    if let Some(node) = old.filter(|_| existing == Existing::Refuse) {
        merge(document, node, &object.element);
        index.ids.fill(document, node);
        return Ok(());
    }
    displace(document, index, old, &object.element);
    old.into_iter().for_each(|old| index.ids.release(document, old));
    let element = match old {
        Some(old) => replace(document, old, object, &members),
        None => document.import(section, None, &object.element, object.element.root()),
    };
    if document.name(element) == "node" && document.attribute(element, "id").is_none() {
        let name = document.attribute(element, "uname").unwrap_or_default().to_owned();
        set_first(document, element, "id", &name);
    }
    for (index, comment) in object.comments.iter().enumerate() {
        document.insert_comment(element, index, comment);
    }
    for member in &members {
        document.move_to(*member, element, None);
    }
    index.ids.fill(document, element);
    index.add(document, element);
    if old.is_none() && !members.is_empty() {
        let ids = members.iter().filter_map(|member| document.attribute(*member, "id").map(str::to_owned));
        let ids: Vec<String> = ids.collect();
        constraints::point_to_container(document, &id, &ids, notes);
    }
    Ok(())
}

/// An object that was written as XML holds its members itself; they are not there twice.
fn displace(document: &mut Document, index: &Index, old: Option<NodeId>, new: &Document) {
    let is_resource = |one: &NodeId| matches!(new.name(*one), "primitive" | "group");
    let inner = new.descendants(new.root()).skip(1).filter(is_resource);
    for id in inner.filter_map(|one| new.attribute(one, "id")) {
        let twin = index
            .resource(document, id)
            .filter(|twin| old.is_none_or(|old| !document.ancestors(*twin).any(|above| above == old)));
        if let Some(twin) = twin {
            document.remove(twin);
        }
    }
}

/// The resources that shall stand inside the object.
fn members(
    document: &Document,
    index: &Index,
    object: &Object,
    old: Option<NodeId>,
) -> Result<Vec<NodeId>, Fault> {
    let root = object.element.root();
    let (kind, id) = (object.element.name(root), object.element.attribute(root, "id").unwrap_or_default());
    let mut found = Vec::new();
    for word in &object.members {
        let refused = |message: String| Err(Fault::new(word.place, message));
        let Some(member) = index.resource(document, &word.text) else {
            return refused(format!("{id} refers to missing object {}", word.text));
        };
        let tag = document.name(member);
        let fits = match kind {
            "group" | "bundle" => tag == "primitive",
            _ => matches!(tag, "primitive" | "group"),
        };
        if !fits {
            let only =
                if matches!(kind, "group" | "bundle") { "primitives" } else { "a primitive or a group" };
            return refused(format!("a {kind} may contain only {only}; {} is {tag}", word.text));
        }
        let holder = document.parent(member).filter(|parent| document.name(*parent) != "resources");
        if let Some(holder) = holder.filter(|holder| Some(*holder) != old) {
            let held =
                format!("{}:{}", document.name(holder), document.attribute(holder, "id").unwrap_or_default());
            return refused(format!(
                "Cannot create {kind}:{id}: Child {tag}:{} already in {held}",
                word.text
            ));
        }
        found.push(member);
    }
    Ok(found)
}

/// Members that a container of the same id will not have any more are free for others.
fn release(document: &mut Document, index: &Index, new: &Object) {
    let Some(old) = find(document, index, new.section, &new.element) else { return };
    let stays = |id: &str| new.members.iter().any(|member| member.text == id);
    let gone = document.children(old).filter(|child| {
        matches!(document.name(*child), "primitive" | "group")
            && !document.attribute(*child, "id").is_some_and(stays)
    });
    let gone: Vec<NodeId> = gone.collect();
    let resources = section(document, "resources");
    for member in gone {
        document.move_to(member, resources, None);
    }
}

/// In which order objects are put: what others are made of comes first.
fn rank(object: &Object) -> usize {
    const ORDER: [&str; 7] = ["node", "template", "primitive", "bundle", "group", "master", "clone"];
    let name = object.element.name(object.element.root());
    ORDER.iter().position(|known| *known == name).unwrap_or(ORDER.len())
}

/// A node that is there already gets what the statement says; the rest of it stays.
fn merge(document: &mut Document, node: NodeId, new: &Document) {
    for set in new.children(new.root()) {
        match document.child(node, new.name(set)) {
            Some(old) => merge_pairs(document, old, new, set),
            None => {
                document.import(node, None, new, set);
            }
        }
    }
}

fn merge_pairs(document: &mut Document, old: NodeId, new: &Document, set: NodeId) {
    for pair in new.children(set) {
        let name = new.attribute(pair, "name").unwrap_or_default();
        let same = document.children(old).find(|old| document.attribute(*old, "name") == Some(name));
        match (same, new.attribute(pair, "value")) {
            (Some(same), Some(value)) => document.set_attribute(same, "value", value),
            (Some(_), None) => {}
            (None, _) => {
                document.import(old, None, new, pair);
            }
        }
    }
}

/// Writes the object where the old one stands. What stood inside and does not belong there any more stands behind all
/// other resources.
fn replace(document: &mut Document, old: NodeId, object: &Object, members: &[NodeId]) -> NodeId {
    let parent = document.parent(old).unwrap_or_else(|| document.root());
    let new = document.import_before(parent, Some(old), &object.element, object.element.root());
    inherit(document, new, old);
    let inside: Vec<NodeId> = document
        .children(old)
        .filter(|child| matches!(document.name(*child), "primitive" | "group") && !members.contains(child))
        .collect();
    let resources = section(document, "resources");
    for member in inside {
        document.move_to(member, resources, None);
    }
    for member in members {
        document.move_to(*member, new, None);
    }
    document.remove(old);
    new
}

/// The statement that makes such an element.
pub(super) fn statement_of(element: &str) -> &str {
    match element {
        "rsc_location" => "location",
        "rsc_colocation" => "colocation",
        "rsc_order" => "order",
        "template" => "rsc_template",
        "master" => "ms",
        "acl_role" => "role",
        "acl_user" => "user",
        "cluster_property_set" => "property",
        "fencing-topology" => "fencing_topology",
        other => other,
    }
}

/// Merges pairs into the set that is meant: the named one, else the customary or the first one without a rule, else a new one with the customary id.
fn settings(document: &mut Document, ids: &mut Ids, object: &Object, existing: Existing) {
    let source = &object.element;
    let root = source.root();
    let section = section(document, object.section);
    let id = source.attribute(root, "id");
    let sets: Vec<NodeId> = document.children(section).collect();
    let named = |set: &&NodeId| document.attribute(**set, "id") == object.id();
    let plain = || sets.iter().filter(|set| document.child(**set, "rule").is_none());
    let has_rule = source.child(root, "rule").is_some();
    let old = if id.is_some() {
        sets.iter().find(named)
    } else {
        plain().find(named).or_else(|| plain().next()).filter(|_| !has_rule)
    }
    .copied();
    let comment = |document: &mut Document, set: NodeId| {
        for (index, comment) in object.comments.iter().enumerate() {
            document.insert_comment(set, index, comment);
        }
    };
    let Some(set) = old.filter(|_| !has_rule) else {
        let set = document.import_before(section, old, source, root);
        if let Some(old) = old {
            ids.release(document, old);
            inherit(document, set, old);
            document.remove(old);
        }
        if id.is_none() {
            let usual = match object.section {
                "crm_config" => "cib-bootstrap-options",
                "rsc_defaults" => "rsc-options",
                _ => "op-options",
            };
            let taken = sets.iter().any(|set| document.attribute(*set, "id") == Some(usual));
            let free = if taken { format!("{usual}-{}", sets.len()) } else { usual.to_owned() };
            let free = if ids::owner(document, &free).is_some() { ids.free(&free) } else { free };
            document.set_attribute(set, "id", &free);
        }
        comment(document, set);
        return ids.fill(document, set);
    };
    if existing == Existing::Replace {
        ids.release(document, set);
        document.clear_children(set);
    }
    comment(document, set);
    merge_pairs(document, set, source, root);
    ids.fill(document, set);
}

/// The whole topology; levels without a target are written for every node.
fn topology(
    document: &mut Document,
    ids: &mut Ids,
    object: &Object,
    existing: Existing,
) -> Result<(), Fault> {
    let section = section(document, "fencing-topology");
    if existing == Existing::Refuse && document.children(section).next().is_some() {
        let message = "Cannot create fencing_topology with ID 'fencing_topology': Found existing fencing_topology with same ID.";
        return Err(Fault::new(object.place, message));
    }
    ids.release(document, section);
    document.clear_children(section);
    let source = &object.element;
    let nodes: Vec<String> = configured_nodes(document);
    let levels: Vec<NodeId> = source.children(source.root()).collect();
    let has_target = |level: &NodeId| {
        ["target", "target-pattern", "target-attribute"]
            .iter()
            .any(|name| source.attribute(*level, name).is_some())
    };
    for level in levels.iter().filter(|level| has_target(level)) {
        document.import(section, None, source, *level);
    }
    for node in &nodes {
        for level in levels.iter().filter(|level| !has_target(level)) {
            let copy = document.import(section, None, source, *level);
            set_first(document, copy, "target", node);
        }
    }
    for (index, comment) in object.comments.iter().enumerate() {
        document.insert_comment(section, index, comment);
    }
    ids.fill(document, section);
    Ok(())
}

pub(super) fn configured_nodes(document: &Document) -> Vec<String> {
    let nodes = document.child(document.root(), "configuration").and_then(|all| document.child(all, "nodes"));
    let nodes = nodes.into_iter().flat_map(|nodes| document.children(nodes));
    nodes.filter_map(|node| document.attribute(node, "uname").map(str::to_owned)).collect()
}

/// One more monitor of a resource.
fn operation(document: &mut Document, index: &mut Index, object: &Object) -> Result<(), Fault> {
    let nowhere = Place { line: 1, column: 1 };
    let word = object.members.first().cloned().unwrap_or(Word {
        text: String::new(),
        place: nowhere,
        quoted: false,
    });
    let Some(resource) =
        index.resource(document, &word.text).filter(|found| document.name(*found) == "primitive")
    else {
        return Err(Fault::new(word.place, format!("object {} does not exist", word.text)));
    };
    let operations = document
        .child(resource, "operations")
        .unwrap_or_else(|| document.append_element(resource, "operations"));
    let interval = |document: &Document, one: NodeId| {
        document.attribute(one, "interval").and_then(cib::value::parse_interval)
    };
    let new = interval(&object.element, object.element.root());
    let is_twin = |one: &NodeId| {
        document.attribute(*one, "name") == Some("monitor")
            && new.is_some()
            && interval(document, *one) == new
    };
    if document.children(operations).any(|one| is_twin(&one)) {
        let given = object.element.attribute(object.element.root(), "interval").unwrap_or_default();
        let message = format!("{} already has a monitor op with interval {given}", word.text);
        return Err(Fault::new(word.place, message));
    }
    // its id is made from the resource's, also where the list has one
    let new = document.import(resource, None, &object.element, object.element.root());
    index.ids.fill(document, resource);
    document.move_to(new, operations, None);
    Ok(())
}
