//! The parts of a configuration beside resources that can be listed as commands, and their JSON as pcs 0.12 has it.

use change::Configuration;
use serde_json::{Value, json};
use xml::{Element, NodeId};

use super::object::Reader;
use crate::listing::{self, Family};
use crate::words::modern_role;

#[derive(Clone, Copy)]
pub enum Part<'a> {
    Constraints(Option<Family>),
    /// By the name of their section.
    Defaults(&'a str),
    Properties,
    Levels,
    /// These, or all.
    Tags(&'a [&'a str]),
    Alerts,
    /// With the tag of the sets that are meant.
    Nodes(&'a str),
}

impl Part<'_> {
    /// What is listed.
    pub fn elements(self, configuration: &Configuration, with_expired: bool) -> Vec<NodeId> {
        let section = configuration.section(match self {
            Part::Constraints(_) => "constraints",
            Part::Defaults(section) => section,
            Part::Properties => "crm_config",
            Part::Levels => "fencing-topology",
            Part::Tags(_) => "tags",
            Part::Alerts => "alerts",
            Part::Nodes(_) => "nodes",
        });
        let is_meant = |it: &Element<'_>| match self {
            Part::Constraints(Some(family)) => it.name() == family.tag(),
            Part::Tags(ids) => ids.is_empty() || ids.contains(&configuration.id(it.id())),
            _ => true,
        };
        let is_expired = |it: &Element<'_>| {
            let is_over = |rule: Element<'_>| listing::time_mark(configuration, rule.id()) == listing::OVER;
            it.child("rule").is_some() && it.children_named("rule").all(is_over)
        };
        let all = section.into_iter().flat_map(|section| configuration.document.element(section).children());
        let mut listed: Vec<NodeId> =
            all.filter(is_meant).filter(|it| with_expired || !is_expired(it)).map(Element::id).collect();
        // fencing levels, in the order in which they are tried
        listed.sort_by_key(|it| configuration.attribute(*it, "index").parse::<u32>().ok());
        listed
    }

    /// The commands that recreate these elements.
    pub fn commands(self, configuration: &Configuration, elements: &[NodeId]) -> Vec<String> {
        let Part::Nodes(tag) = self else { return super::some(configuration, elements) };
        let mut reduced = configuration.clone();
        for set in elements.iter().flat_map(|node| configuration.children(*node)) {
            if configuration.name(set) != tag {
                reduced.document.remove(set);
            }
        }
        super::some(&reduced, elements)
    }

    /// These elements of it as one object.
    pub fn object(self, configuration: &Configuration, elements: &[NodeId]) -> Value {
        let reader = Reader { configuration };
        let lists = match self {
            Part::Constraints(_) => {
                "location location_set colocation colocation_set order order_set ticket ticket_set"
            }
            Part::Defaults(_) => "instance_attributes meta_attributes",
            Part::Properties => "nvsets",
            Part::Levels => "target_node target_regex target_attribute",
            Part::Tags(_) => "tags",
            Part::Alerts => "alerts",
            Part::Nodes(_) => "nodes",
        };
        let mut object: Value = lists.split(' ').map(|name| (name, json!([]))).collect();
        for it in elements.iter().map(|element| configuration.document.element(*element)) {
            let (list, value) = match self {
                Part::Constraints(_) => reader.constraint(it),
                Part::Defaults(_) => (it.name().to_owned(), reader.set(it.id())),
                Part::Properties => (lists.to_owned(), reader.set(it.id())),
                Part::Levels => reader.level(it),
                Part::Tags(_) => (lists.to_owned(), json!({"id": it.attr("id"), "idref_list": ids(it)})),
                Part::Alerts => (lists.to_owned(), reader.alert(it)),
                Part::Nodes(_) => (lists.to_owned(), reader.node(it)),
            };
            if let Some(list) = object.get_mut(list).and_then(Value::as_array_mut) {
                list.push(value);
            }
        }
        object
    }
}

fn ids(parent: Element<'_>) -> Vec<&str> {
    parent.children().filter_map(|child| child.attr("id")).collect()
}

impl Reader<'_> {
    /// Attributes as an object. Each field is `KEY=ATTRIBUTE`, or an attribute whose key has `_` for `-`.
    fn fields(&self, it: Element<'_>, fields: &str) -> Value {
        let field = |field: &str| {
            let (key, name) = field.split_once('=').unwrap_or((field, field));
            let value = match name {
                "symmetrical" | "require-all" | "sequential" => self.truth(it.id(), name),
                _ if name == "index" || name.ends_with("-instance") => self.number(it.id(), name),
                _ if name.ends_with("role") => json!(it.attr(name).map(modern_role)),
                _ => self.text(it.id(), name),
            };
            (key.replace('-', "_"), value)
        };
        fields.split(' ').map(field).collect()
    }

    fn rules(&self, owner: Option<Element<'_>>) -> Value {
        owner.into_iter().flat_map(|it| it.children_named("rule")).map(|rule| self.rule(rule.id())).collect()
    }

    /// With the name of its list.
    fn constraint(&self, it: Element<'_>) -> (String, Value) {
        let family = it.name().trim_start_matches("rsc_");
        let (plain, common) = match family {
            "location" => {
                ("resource_id=rsc resource_pattern=rsc-pattern role", "score node resource-discovery")
            }
            "colocation" => (
                "resource_id=rsc with_resource_id=with-rsc node-attribute resource_role=rsc-role \
                 with_resource_role=with-rsc-role resource_instance=rsc-instance with_resource_instance=with-rsc-instance",
                "score influence",
            ),
            "order" => (
                "first_resource_id=first then_resource_id=then first-action then-action \
                 first_resource_instance=first-instance then_resource_instance=then-instance",
                "symmetrical require-all score kind",
            ),
            _ => ("resource_id=rsc role=rsc-role", "ticket loss-policy"),
        };
        let mut attributes = self.fields(it, &format!("constraint_id=id {common}"));
        if family == "location" {
            attributes["rules"] = self.rules(Some(it));
        }
        if matches!(family, "location" | "colocation") {
            attributes["lifetime"] = self.rules(it.child("lifetime"));
        }
        let sets: Vec<Value> = it.children_named("resource_set").map(|set| self.resource_set(set)).collect();
        let (list, mut value) = match sets.is_empty() {
            true => (family.to_owned(), self.fields(it, plain)),
            false => (format!("{family}_set"), json!({"resource_sets": sets})),
        };
        value["attributes"] = attributes;
        (list, value)
    }

    fn resource_set(&self, set: Element<'_>) -> Value {
        let mut value = self.fields(set, "set_id=id sequential require-all ordering action role score kind");
        value["resources_ids"] = json!(ids(set));
        value
    }

    /// With the name of its list.
    fn level(&self, it: Element<'_>) -> (String, Value) {
        let (list, target) = match (it.attr("target"), it.attr("target-pattern")) {
            (Some(_), _) => ("target_node", "target"),
            (_, Some(_)) => ("target_regex", "target-pattern"),
            _ => ("target_attribute", "target-attribute target-value"),
        };
        let mut value = self.fields(it, &format!("id {target} index"));
        value["devices"] = it.attr("devices").unwrap_or_default().split(',').collect();
        (list.to_owned(), value)
    }

    fn node(&self, it: Element<'_>) -> Value {
        let mut value = self.fields(it, "id uname description score type");
        for tag in ["instance_attributes", "utilization"] {
            value[tag] = json!(self.sets(it.id(), tag));
        }
        value
    }

    fn alert(&self, it: Element<'_>) -> Value {
        let with_sets = |it: Element<'_>, fields| {
            let mut value = self.fields(it, fields);
            for tag in ["meta_attributes", "instance_attributes"] {
                value[tag] = json!(self.sets(it.id(), tag));
            }
            value
        };
        let mut value = with_sets(it, "id path description");
        value["recipients"] =
            it.children_named("recipient").map(|it| with_sets(it, "id value description")).collect();
        value["select"] = json!(it.child("select").map(|select| {
            let kind = |kind| select.child(&format!("select_{kind}"));
            let kinds = ["nodes", "fencing", "resources", "attributes"].into_iter();
            let mut value: Value = kinds.map(|name| (name, kind(name).is_some())).collect();
            let names = kind("attributes").into_iter().flat_map(Element::children);
            value["attributes_select"] = names.map(|it| self.fields(it, "id name")).collect();
            value
        }));
        value
    }
}
