//! Taking constraints away, by their ids or by what they are about (rule 5d.5.7).

use change::Configuration;
use xml::NodeId;

use crate::wording::Told;
use crate::words::Result;

fn all(configuration: &Configuration) -> Vec<NodeId> {
    let section = configuration.section("constraints");
    section.map(|section| configuration.children(section)).unwrap_or_default()
}

/// `constraint delete ID…`; also ids of rules. Each that is not there is told, and nothing is changed then.
pub fn delete(configuration: &mut Configuration, ids: &[String]) -> Result<Told> {
    let mut missing = Vec::new();
    for id in ids {
        let change = change::Change::DeleteConstraints { ids: vec![id.clone()] };
        if change::apply(configuration, &change, false).is_err() {
            missing.push(format!("Unable to find constraint - '{id}'"));
        }
    }
    if missing.is_empty() { Ok(Told::default()) } else { Err(missing.join("\nError: ").into()) }
}

/// `order delete A…`: the orders of these resources; from sets only the resources go.
pub fn remove_from_orders(configuration: &mut Configuration, resources: &[String]) -> Result<Told> {
    let mut found = false;
    for constraint in all(configuration) {
        let names = |name: &str| resources.iter().any(|id| configuration.attribute(constraint, name) == id);
        if configuration.name(constraint) == "rsc_order" && (names("first") || names("then")) {
            configuration.document.remove(constraint);
            found = true;
        } else {
            found |= remove_references(configuration, constraint, resources);
        }
    }
    finish(found)
}

fn finish(found: bool) -> Result<Told> {
    if found { Ok(Told::default()) } else { Err("No matching resources found in ordering list".into()) }
}

/// `colocation delete A B`, whichever stands first.
pub fn remove_colocation(configuration: &mut Configuration, one: &str, other: &str) -> Result<Told> {
    let is_meant = |constraint: &NodeId| {
        let ends = ["rsc", "with-rsc"].map(|name| configuration.attribute(*constraint, name));
        configuration.name(*constraint) == "rsc_colocation" && (ends == [one, other] || ends == [other, one])
    };
    let meant: Vec<NodeId> = all(configuration).into_iter().filter(is_meant).collect();
    let found = !meant.is_empty();
    meant.into_iter().for_each(|constraint| configuration.document.remove(constraint));
    finish(found)
}

/// `ticket delete T R`: the resource no longer needs the ticket.
pub fn ticket_remove(configuration: &mut Configuration, ticket: &str, resource: &str) -> Result<Told> {
    let mut found = false;
    for constraint in all(configuration) {
        let is = |name: &str, value: &str| configuration.attribute(constraint, name) == value;
        if configuration.name(constraint) != "rsc_ticket" || !is("ticket", ticket) {
            continue;
        }
        if is("rsc", resource) {
            configuration.document.remove(constraint);
            found = true;
        } else {
            found |= remove_references(configuration, constraint, &[resource.to_owned()]);
        }
    }
    if found { Ok(Told::default()) } else { Err("no matching ticket constraint found".into()) }
}

/// A set goes with its last resource, a constraint with its last set.
fn remove_references(configuration: &mut Configuration, constraint: NodeId, resources: &[String]) -> bool {
    let mut found = false;
    for set in configuration.children(constraint) {
        if configuration.name(set) != "resource_set" {
            continue;
        }
        for reference in configuration.children(set) {
            if resources.iter().any(|resource| configuration.id(reference) == resource) {
                configuration.document.remove(reference);
                found = true;
            }
        }
        if configuration.children(set).is_empty() {
            configuration.document.remove(set);
        }
    }
    if found && configuration.children(constraint).is_empty() {
        configuration.document.remove(constraint);
    }
    found
}
