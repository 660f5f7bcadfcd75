//! Names that constraints and the fencing topology refer to.

use xml::NodeId;

use super::{Context, Message, advice};
use language::Listed;

pub(super) fn location(context: &Context<'_>, object: &Listed) -> Vec<Message> {
    let element = object.element;
    let expressions = context.children(element, "rule").into_iter();
    let expressions = expressions.flat_map(|rule| context.children(rule, "expression"));
    let compared = expressions.filter(|one| context.attribute(*one, "attribute") == Some("#uname"));
    let nodes = compared.filter_map(|one| context.attribute(one, "value"));
    let nodes = context.attribute(element, "node").into_iter().chain(nodes);
    let missing = nodes.filter(|node| !context.is_node(node));
    let text = |node: &str| format!("{}: referenced node {node} does not exist", object.id);
    let mut found: Vec<Message> = missing.map(|node| advice(text(node))).collect();
    found.extend(resources(context, object));
    found
}

/// The resources that a constraint names: they exist, and nothing is said of what a container decides.
pub(super) fn resources(context: &Context<'_>, object: &Listed) -> Vec<Message> {
    let names = ["rsc", "with-rsc", "first", "then"];
    let own = names.iter().filter_map(|name| context.attribute(object.element, name));
    let members = context.document.descendants(object.element);
    let members = members.filter(|one| context.document.name(*one) == "resource_ref");
    let all = own.chain(members.filter_map(|one| context.attribute(one, "id")));
    all.filter_map(|id| resource(context, object, id)).collect()
}

fn resource(context: &Context<'_>, object: &Listed, id: &str) -> Option<Message> {
    let Some(element) = context.by_id.get(id) else {
        return Some(advice(format!("{}: resource {id} does not exist", object.id)));
    };
    let parent = context.document.parent(*element)?;
    let text = match context.document.name(parent) {
        "group" if object.kind == "colocation" => "is grouped, constraints should apply to the group",
        "clone" | "master" | "bundle" => "ambiguous, apply constraints to container",
        _ => return None,
    };
    Some(advice(format!("{}: resource {id} {text}", object.id)))
}

pub(super) fn topology(context: &Context<'_>, object: &Listed) -> Vec<Message> {
    let levels = context.children(object.element, "fencing-level");
    let targets = levels.iter().filter_map(|level| context.attribute(*level, "target"));
    let strangers = targets.filter(|target| !context.is_node(target));
    let mut found: Vec<Message> =
        strangers.map(|target| advice(format!("{}: target {target} not a node", object.id))).collect();
    let devices = levels.iter().filter_map(|level| context.attribute(*level, "devices"));
    for device in devices.flat_map(|devices| devices.split(',')) {
        match context.by_id.get(device) {
            None => found.push(advice(format!("{}: resource {device} does not exist", object.id))),
            Some(element) if !is_fence_device(context, *element) => {
                found.push(advice(format!("{}: {device} not a stonith resource", object.id)));
            }
            Some(_) => {}
        }
    }
    found
}

fn is_fence_device(context: &Context<'_>, element: NodeId) -> bool {
    let template = context.attribute(element, "template").and_then(|template| context.by_id.get(template));
    let class = context.attribute(*template.unwrap_or(&element), "class");
    class == Some("stonith")
}
