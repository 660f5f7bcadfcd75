//! Which objects the commands of pcs can make exactly. All others are made from their XML.

use std::collections::BTreeSet;

use change::Configuration;
use xml::Element;

use crate::rule::{self, Keyword};
use crate::rule_text;

/// Elements, with the attributes beside `id` and the children that commands can give them. A child with `?` can be there once.
const SAYABLE: &[(&str, &str, &str)] = &[
    ("primitive", "class provider type", "instance_attributes? meta_attributes? utilization? operations?"),
    ("operations", "", "op"),
    (
        "op",
        "name interval description start-delay interval-origin timeout enabled record-pending role on-fail",
        "",
    ),
    ("group", "", "primitive meta_attributes?"),
    ("clone", "", "primitive group meta_attributes?"),
    ("bundle", "", "docker podman network storage primitive meta_attributes?"),
    ("docker", CONTAINER, ""),
    ("podman", CONTAINER, ""),
    ("network", "ip-range-start control-port host-interface host-netmask", "port-mapping"),
    ("port-mapping", "port internal-port range", ""),
    ("storage", "", "storage-mapping"),
    ("storage-mapping", "source-dir source-dir-root target-dir options", ""),
    ("instance_attributes", "", "nvpair"),
    ("meta_attributes", "score", "nvpair rule"),
    ("utilization", "", "nvpair"),
    ("cluster_property_set", "", "nvpair"),
    ("nvpair", "name value", ""),
    ("node", "uname type", "instance_attributes? utilization?"),
    ("rsc_location", "rsc rsc-pattern node score role resource-discovery", "rule"),
    ("rsc_colocation", "rsc with-rsc rsc-role with-rsc-role score influence node-attribute", "resource_set"),
    ("rsc_order", "first then first-action then-action kind score symmetrical require-all", "resource_set"),
    ("rsc_ticket", "rsc rsc-role ticket loss-policy", "resource_set"),
    ("resource_set", "action sequential require-all role", "resource_ref"),
    ("resource_ref", "", ""),
    (
        "rule",
        "score score-attribute role boolean-op",
        "rule expression date_expression rsc_expression op_expression",
    ),
    ("expression", "attribute operation value type", ""),
    ("date_expression", "operation start end", "date_spec"),
    ("date_spec", "hours monthdays weekdays months weeks years weekyears", ""),
    ("rsc_expression", "class provider type", ""),
    ("op_expression", "name interval", ""),
    ("fencing-level", "index devices target target-pattern target-attribute target-value", ""),
    ("tag", "", "obj_ref"),
    ("obj_ref", "", ""),
    ("alert", "path description", "recipient instance_attributes? meta_attributes?"),
    ("recipient", "value description", "instance_attributes? meta_attributes?"),
    ("acl_role", "description", "acl_permission"),
    ("acl_permission", "kind xpath reference", ""),
    ("acl_target", "", "role"),
    ("acl_group", "", "role"),
    ("role", "", ""),
];

const CONTAINER: &str = "image replicas replicas-per-host promoted-max run-command network options";

/// Whether commands of pcs make this element and all that is in it.
pub fn has_words(configuration: &Configuration, it: Element<'_>) -> bool {
    let Some((_, attributes, children)) = SAYABLE.iter().find(|(tag, ..)| *tag == it.name()) else {
        return false;
    };
    // an empty value removes
    let is_known = |(name, value): (&str, &str)| {
        !value.is_empty() && (name == "id" || attributes.split(' ').any(|it| it == name))
    };
    let has_place = |child: Element<'_>| {
        children.split(' ').any(|tag| match tag.strip_suffix('?') {
            Some(tag) => tag == child.name() && it.children_named(tag).count() == 1,
            None => tag == child.name(),
        })
    };
    it.attributes().all(is_known)
        && it.children().all(|child| has_place(child) && has_words(configuration, child))
        && is_accepted(configuration, it)
}

/// Whether pcs would neither refuse the element nor complete it.
fn is_accepted(configuration: &Configuration, it: Element<'_>) -> bool {
    let parent = it.parent().map_or("", Element::name);
    let has = |name| it.attr(name).is_some();
    let is_resource = |id: &str| configuration.resource(id).is_some();
    match it.name() {
        // it would get a monitor
        "primitive" => it.descendants().any(|op| op.name() == "op" && op.attr("name") == Some("monitor")),
        "operations" => are_distinct(
            it.children()
                .map(|op| (op.attr("name"), op.attr("interval").and_then(cib::value::parse_interval))),
        ),
        "group" => it.child("primitive").is_some(),
        "clone" => it.descendants().filter_map(|it| it.attr("class")).all(|class| class == "ocf"),
        "meta_attributes"
            if !parent.ends_with("_defaults") && (has("score") || it.child("rule").is_some()) =>
        {
            false
        }
        "cluster_property_set" if it.parent().is_some_and(|section| section.children().count() > 1) => false,
        "meta_attributes" | "instance_attributes" | "utilization" | "cluster_property_set" => {
            are_distinct(it.children().map(|pair| pair.attr("name")))
        }
        "nvpair" => has("value"),
        "node" => it.attr("type") != Some("remote"),
        "rule" if parent == "rsc_location" => rule::typed(&rule_text::words(configuration, it.id())).is_ok(),
        "rule" if parent == "meta_attributes" => {
            let is_of_operations =
                it.parent().and_then(Element::parent).is_some_and(|section| section.name() == "op_defaults");
            let all = [Keyword::Resource, Keyword::Operation, Keyword::Attribute];
            let allowed = if is_of_operations { &all[..] } else { &all[..1] };
            rule::parse(&rule_text::text(configuration, it.id()))
                .is_ok_and(|rule| rule.problems(allowed).is_empty())
        }
        "rule" => it.children().next().is_some(),
        "expression" => it.attr("value").is_none_or(|value| !value.contains([' ', '(', ')', '"'])),
        "date_expression" => it.attr("operation") != Some("in_range") || (has("start") && has("end")),
        "obj_ref" | "resource_ref" => it.attr("id").is_some_and(is_resource),
        "rsc_location"
            if it.child("rule").is_some() && it.attr("role").is_some_and(|role| role != "Started") =>
        {
            false
        }
        "rsc_colocation" if !has("score") || (has("influence") && !has("rsc")) => false,
        "rsc_order" if is_within_group(configuration, it) || (has("require-all") && !has("first")) => false,
        _ => named(it).all(is_resource),
    }
}

/// The resources of a constraint.
fn named(constraint: Element<'_>) -> impl Iterator<Item = &str> {
    let plain =
        ["rsc", "with-rsc", "first", "then"].into_iter().filter_map(move |name| constraint.attr(name));
    let sets = constraint.children_named("resource_set").flat_map(Element::children);
    plain.chain(sets.filter_map(|member| member.attr("id")))
}

fn is_within_group(configuration: &Configuration, order: Element<'_>) -> bool {
    let containers = named(order).filter_map(|id| configuration.container(configuration.resource(id)?));
    !are_distinct(containers.map(|container| configuration.id(container)))
}

fn are_distinct<T: Ord>(mut all: impl Iterator<Item = T>) -> bool {
    let mut seen = BTreeSet::new();
    all.all(|one| seen.insert(one))
}

/// A copy in which each `id-ref` is replaced by what it refers to, so that objects can be made one at a time.
pub fn without_references(original: &Configuration) -> Configuration {
    let mut copy = original.clone();
    // what is copied may hold references itself; a circle of them never ends
    for _ in 0..4 {
        let root = copy.configuration();
        for reference in copy.descendants(root) {
            let source = copy.document.attribute(reference, "id-ref").and_then(|id| original.by_id(id));
            let Some((source, parent)) = source.zip(copy.document.parent(reference)) else { continue };
            let position = copy.document.position(reference);
            let new = copy.document.import(parent, Some(position), &original.document, source);
            if let Some(name) = copy.document.attribute(reference, "name").map(str::to_owned) {
                copy.document.set_attribute(new, "name", &name);
            }
            copy.document.remove(reference);
            for element in copy.descendants(new) {
                if !copy.id(element).is_empty() && copy.name(element) != "resource_ref" {
                    let id = copy.free_id(copy.id(element));
                    copy.document.set_attribute(element, "id", &id);
                }
            }
        }
    }
    copy
}
