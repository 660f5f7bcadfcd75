//! Meta attributes as people mean them: of a cloned resource the clone's, of a tag all that it names (rule 5e.7).

use xml::{Document, NodeId};

use crate::settings::ManageChildren;
use crate::shell::{Done, Shell, Trouble};
use language::Listed;

const CONTAINERS: [&str; 4] = ["group", "clone", "master", "bundle"];

/// Sets a meta attribute of what `id` names, with `*` and `?`.
pub fn set(document: &mut Document, shell: &Shell, id: &str, name: &str, value: &str) -> Done {
    let owners = owners(document, id);
    if owners.is_empty() {
        shell.say.error(format!("Resource not found: {id}"));
        return Err(Trouble::told());
    }
    for owner in owners {
        make_room(document, shell, owner, name);
        cib::maintenance::release(document, owner, name);
        remove_empty_sets(document, owner);
        write(document, owner, name, value);
    }
    Ok(())
}

/// The elements whose setting counts: a member of a group is meant itself, else what is outermost.
fn owners(document: &Document, id: &str) -> Vec<NodeId> {
    let all = language::objects(document);
    let is_resource =
        |object: &&Listed| object.kind == "primitive" || CONTAINERS.contains(&document.name(object.element));
    let mut names: Vec<String> = vec![id.to_owned()];
    for tag in all.iter().filter(|object| object.kind == "tag" && object.is_called(id)) {
        let members = document.children(tag.element);
        names.extend(members.filter_map(|member| document.attribute(member, "id").map(str::to_owned)));
    }
    let meant =
        all.iter().filter(is_resource).filter(|object| names.iter().any(|name| object.is_called(name)));
    let mut found: Vec<NodeId> = meant.map(|object| outermost(document, object.element)).collect();
    found.dedup();
    found
}

fn outermost(document: &Document, resource: NodeId) -> NodeId {
    let mut resource = resource;
    while let Some(parent) = document.parent(resource) {
        let holder = document.name(parent);
        if !CONTAINERS.contains(&holder) || (holder == "group" && document.name(resource) == "primitive") {
            break;
        }
        resource = parent;
    }
    resource
}

/// Settings of members that would go before the one that is about to be made, and those that contradict it.
fn make_room(document: &mut Document, shell: &Shell, owner: NodeId, name: &str) {
    let against = match name {
        "maintenance" => Some("is-managed"),
        "is-managed" => Some("maintenance"),
        _ => None,
    };
    let id = |document: &Document, element| document.attribute(element, "id").unwrap_or_default().to_owned();
    let is_cloned = matches!(document.name(owner), "clone" | "master");
    let members: Vec<NodeId> = document
        .descendants(owner)
        .skip(1)
        .filter(|one| document.name(*one) == "primitive" || document.name(*one) == "group")
        .collect();
    for member in members {
        let in_group = document.parent(member).is_some_and(|parent| document.name(parent) == "group");
        for pair in pairs(document, member, name) {
            // what a clone is told holds for all that it has
            let question =
                format!("Do you want to override '{name}' for child resource {}", id(document, member));
            if (is_cloned && !in_group) || is_to_go(shell, &question) {
                document.remove(pair);
            }
        }
        for pair in against.into_iter().flat_map(|other| pairs(document, member, other)).collect::<Vec<_>>() {
            let (other, member) = (against.unwrap_or_default(), id(document, member));
            let conflict = format!("'{name}' conflicts with '{other}' attribute");
            if is_to_go(shell, &format!("{conflict}. Remove '{other}' for child resource {member}")) {
                document.remove(pair);
            }
        }
    }
    for pair in against.into_iter().flat_map(|other| pairs(document, owner, other)).collect::<Vec<_>>() {
        let (other, owner) = (against.unwrap_or_default(), id(document, owner));
        let conflict = format!("'{name}' conflicts with '{other}' attribute");
        if shell.ask(&format!("{conflict}. Remove '{other}' for resource {owner}")) {
            document.remove(pair);
        }
    }
}

/// Offers to remove the settings that compete with the maintenance of a node. Returns the ids of the pairs to remove.
pub fn conflicts_with_node(document: &Document, shell: &Shell, node: &str) -> Result<Vec<String>, Trouble> {
    let outlook = commands::outlook::Outlook::current(document)?;
    let mut going = Vec::new();
    for object in language::objects(document) {
        let pairs = match object.kind.as_str() {
            "node" if object.is_named(node) => competing(document, shell, &object, &["is-managed"]),
            "node" => continue,
            _ if outlook.active_on(&object.id).iter().any(|it| it != node) => continue,
            _ => competing(document, shell, &object, &COMPETING),
        };
        going.extend(pairs.into_iter().filter_map(|it| document.attribute(it, "id")).map(str::to_owned));
    }
    Ok(going)
}

/// Offers to remove the settings of nodes and resources that compete with `maintenance-mode`, and removes them.
pub fn make_room_for_mode(document: &mut Document, shell: &Shell) {
    let mut objects = language::objects(document);
    objects.retain(|it| matches!(it.kind.as_str(), "primitive" | "group" | "clone" | "node"));
    objects.sort_by_key(|it| it.kind == "node");
    for object in objects {
        for pair in competing(document, shell, &object, &COMPETING) {
            document.remove(pair);
            remove_empty_sets(document, object.element);
        }
    }
}

const COMPETING: [&str; 2] = ["maintenance", "is-managed"];

/// The pairs of an object that have one of these names, and that the user agrees to remove.
fn competing(document: &Document, shell: &Shell, object: &Listed, names: &[&str]) -> Vec<NodeId> {
    let element = document.element(object.element);
    let (tag, owner) = match element.attr("uname") {
        Some(name) => ("instance_attributes", name),
        None => ("meta_attributes", &*object.id),
    };
    let agrees = |pair: &xml::Element<'_>| {
        let conflict = match pair.attr("name").filter(|it| names.contains(it)) {
            Some("maintenance") => "'maintenance' attribute already exists",
            Some(_) => "'is-managed' conflicts with 'maintenance'",
            None => return false,
        };
        is_to_go(shell, &format!("{conflict} in {owner}. Remove it"))
    };
    let sets = element.children_named(tag).filter(|it| !cib::maintenance::is_reserved(*it));
    sets.flat_map(xml::Element::children).filter(agrees).map(|it| it.id()).collect()
}

fn remove_empty_sets(document: &mut Document, owner: NodeId) {
    let sets = document.element(owner).descendants().filter(|it| it.name().ends_with("_attributes"));
    let empty = sets.filter(|set| set.attr("id-ref").is_none() && set.children().next().is_none());
    // an empty set in front of a maintenance set keeps other programs from writing into that one
    let empty = empty.filter(|set| set.parent().is_none_or(|it| cib::maintenance::sessions(it).is_empty()));
    empty.map(|set| set.id()).collect::<Vec<_>>().into_iter().for_each(|set| document.remove(set));
}

fn is_to_go(shell: &Shell, question: &str) -> bool {
    match shell.settings.manage_children() {
        ManageChildren::Always => true,
        ManageChildren::Never => false,
        ManageChildren::Ask => shell.ask(question),
    }
}

fn sets(document: &Document, owner: NodeId) -> Vec<NodeId> {
    document.children(owner).filter(|child| document.name(*child) == "meta_attributes").collect()
}

fn pairs(document: &Document, owner: NodeId, name: &str) -> Vec<NodeId> {
    let pairs = sets(document, owner).into_iter().flat_map(|set| document.children(set).collect::<Vec<_>>());
    pairs.filter(|pair| document.attribute(*pair, "name") == Some(name)).collect()
}

fn write(document: &mut Document, owner: NodeId, name: &str, value: &str) {
    let is_ordinary = |set: NodeId| !cib::maintenance::is_reserved(document.element(set));
    let (mut known, mut sets) = (pairs(document, owner, name), sets(document, owner));
    known.retain(|pair| document.parent(*pair).is_some_and(is_ordinary));
    sets.retain(|set| is_ordinary(*set));
    if !known.is_empty() {
        known.into_iter().for_each(|pair| document.set_attribute(pair, "value", value));
        return;
    }
    if sets.is_empty() {
        let id = format!("{}-meta_attributes", document.attribute(owner, "id").unwrap_or_default());
        let id = language::free_id(document, &id);
        let set = match document.name(owner) {
            "primitive" => document.append_element(owner, "meta_attributes"),
            _ => document.insert_element(owner, 0, "meta_attributes"),
        };
        document.set_attribute(set, "id", &id);
        sets.push(set);
    }
    for set in sets {
        let id = format!("{}-{name}", document.attribute(set, "id").unwrap_or_default());
        let id = language::free_id(document, &id);
        let pair = document.append_element(set, "nvpair");
        for (name, value) in [("id", id.as_str()), ("name", name), ("value", value)] {
            document.set_attribute(pair, name, value);
        }
    }
}
