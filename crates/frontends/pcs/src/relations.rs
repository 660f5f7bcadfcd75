//! `resource relations`: what a resource depends on and what depends on it, as a tree (rule 5d.3).

use std::collections::{BTreeSet, VecDeque};

use change::Configuration;
use change::configuration::RESOURCE_TAGS;
use xml::NodeId;

use super::words::Result;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Resource,
    /// What is in a group, clone or bundle.
    Inner,
    /// What a resource is in.
    Outer,
    Order,
}

/// A resource or a relation; `element` is the resource, or the constraint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Object {
    kind: Kind,
    element: NodeId,
}

struct Node {
    object: Object,
    parent: Option<usize>,
    members: Vec<usize>,
    /// What belongs to it is shown where it comes first.
    is_shown_elsewhere: bool,
}

/// The lines of the tree; `full` has ids and agents.
///
/// # Errors
/// There is no such resource.
pub fn lines(configuration: &Configuration, id: &str, full: bool) -> Result<Vec<String>> {
    let root = configuration
        .resource(id)
        .ok_or_else(|| super::given::not_found(configuration, id, "resource", &RESOURCE_TAGS, "resources"))?;
    let objects = Objects { configuration };
    let nodes = objects.tree(Object { kind: Kind::Resource, element: root });
    let mut lines = Vec::new();
    objects.print(&nodes, 0, full, ("", ""), &mut lines);
    Ok(lines)
}

struct Objects<'c> {
    configuration: &'c Configuration,
}

impl Objects<'_> {
    /// Breadth first, so that everything stands as near to the root as it can.
    fn tree(&self, root: Object) -> Vec<Node> {
        let mut nodes =
            vec![Node { object: root, parent: None, members: Vec::new(), is_shown_elsewhere: false }];
        let mut seen: Vec<Object> = Vec::new();
        let mut waiting = VecDeque::from([0]);
        while let Some(at) = waiting.pop_front() {
            let object = nodes[at].object;
            if seen.contains(&object) {
                nodes[at].is_shown_elsewhere = true;
                continue;
            }
            seen.push(object);
            for member in self.members(object) {
                if self.leads_back(&nodes, at, member) {
                    continue;
                }
                let new = nodes.len();
                nodes.push(Node {
                    object: member,
                    parent: Some(at),
                    members: Vec::new(),
                    is_shown_elsewhere: false,
                });
                nodes[at].members.push(new);
                waiting.push_back(new);
            }
        }
        nodes
    }

    /// Whether this is where the branch came from.
    fn leads_back(&self, nodes: &[Node], at: usize, member: Object) -> bool {
        let mut above =
            std::iter::successors(Some(at), |node| nodes[*node].parent).map(|node| nodes[node].object);
        above.any(|object| object == member || self.is_opposite(object, member))
    }

    /// `inner` of a container that was reached from its only resource says nothing new, nor does `outer` of what was
    /// reached through it.
    fn is_opposite(&self, above: Object, member: Object) -> bool {
        match (above.kind, member.kind) {
            (Kind::Inner, Kind::Outer) => self.configuration.container(member.element) == Some(above.element),
            (Kind::Outer, Kind::Inner) => {
                self.configuration.container(above.element) == Some(member.element)
                    && self.inside(member.element).len() == 1
            }
            _ => false,
        }
    }

    fn inside(&self, element: NodeId) -> Vec<NodeId> {
        let children = self.configuration.children(element).into_iter();
        children.filter(|child| RESOURCE_TAGS.contains(&self.configuration.name(*child))).collect()
    }

    fn members(&self, object: Object) -> Vec<Object> {
        let resource = |element| Object { kind: Kind::Resource, element };
        match object.kind {
            Kind::Inner => self.inside(object.element).into_iter().map(resource).collect(),
            Kind::Outer => self.configuration.container(object.element).into_iter().map(resource).collect(),
            Kind::Order => {
                let ids = self.ordered(object.element);
                ids.iter().filter_map(|id| self.configuration.resource(id)).map(resource).collect()
            }
            Kind::Resource => self.relations(object.element),
        }
    }

    fn relations(&self, resource: NodeId) -> Vec<Object> {
        let mut relations = Vec::new();
        if self.configuration.name(resource) != "primitive" {
            relations.push(Object { kind: Kind::Inner, element: resource });
        }
        let id = self.configuration.id(resource);
        let section = self.configuration.section("constraints");
        let constraints = section.map(|section| self.configuration.children(section)).unwrap_or_default();
        let naming = constraints.into_iter().filter(|constraint| {
            self.configuration.name(*constraint) == "rsc_order" && self.ordered(*constraint).contains(id)
        });
        relations.extend(naming.map(|element| Object { kind: Kind::Order, element }));
        if self.configuration.container(resource).is_some() {
            relations.push(Object { kind: Kind::Outer, element: resource });
        }
        relations
    }

    /// The resources of an order constraint.
    fn ordered(&self, constraint: NodeId) -> BTreeSet<String> {
        let configuration = self.configuration;
        let direct = ["first", "then"]
            .into_iter()
            .filter_map(|name| configuration.document.attribute(constraint, name));
        let below = configuration.descendants(constraint).into_iter();
        let in_sets =
            below.filter(|it| configuration.name(*it) == "resource_ref").map(|it| configuration.id(it));
        direct.chain(in_sets).map(str::to_owned).collect()
    }

    fn title(&self, object: Object, full: bool) -> String {
        let configuration = self.configuration;
        let id = configuration.id(object.element);
        let (title, more) = match object.kind {
            Kind::Resource if configuration.name(object.element) == "primitive" => {
                (id, format!("resource: {}", configuration.agent(object.element)))
            }
            Kind::Resource => (id, format!("resource: {}", configuration.name(object.element))),
            Kind::Inner => ("inner resource(s)", id.to_owned()),
            Kind::Outer => {
                let container = configuration.container(object.element);
                ("outer resource", container.map(|it| configuration.id(it)).unwrap_or(id).to_owned())
            }
            Kind::Order if self.is_set(object.element) => ("order set", id.to_owned()),
            Kind::Order => ("order", id.to_owned()),
        };
        if full { format!("{title} ({more})") } else { title.to_owned() }
    }

    fn is_set(&self, constraint: NodeId) -> bool {
        self.configuration.child(constraint, "resource_set").is_some()
    }

    /// What a relation says.
    fn details(&self, object: Object) -> Vec<String> {
        let configuration = self.configuration;
        let names = |elements: &[NodeId]| {
            elements.iter().map(|it| configuration.id(*it)).collect::<Vec<_>>().join(" ")
        };
        let settings = |element: NodeId, known: &[&str]| {
            let set = known.iter().filter_map(|name| {
                Some(format!("{name}={}", configuration.document.attribute(element, name)?))
            });
            Some(set.collect::<Vec<_>>().join(" ")).filter(|text| !text.is_empty())
        };
        let options = settings(object.element, &["kind", "require-all", "score", "symmetrical"]);
        match object.kind {
            Kind::Resource | Kind::Outer => Vec::new(),
            Kind::Inner if self.inside(object.element).len() < 2 => Vec::new(),
            Kind::Inner => vec![format!("members: {}", names(&self.inside(object.element)))],
            Kind::Order if self.is_set(object.element) => {
                let sets = configuration.children(object.element).into_iter();
                let line = |set| {
                    let own = settings(
                        set,
                        &["action", "kind", "ordering", "require-all", "role", "score", "sequential"],
                    );
                    format!(
                        "   set {}{}",
                        names(&configuration.children(set)),
                        own.map(|it| format!(" ({it})")).unwrap_or_default()
                    )
                };
                options.into_iter().chain(sets.map(line)).collect()
            }
            Kind::Order => {
                let of = |name: &str, usual: &'static str| {
                    configuration.document.attribute(object.element, name).unwrap_or(usual).to_owned()
                };
                let (first, then) = (of("first-action", "start"), of("then-action", "start"));
                let mut lines = vec![format!("{first} {} then {then} {}", of("first", ""), of("then", ""))];
                lines.extend(options);
                lines
            }
        }
    }

    /// Prints a node and what is below it; `indent` has what stands before its own line and before those that follow.
    fn print(&self, nodes: &[Node], at: usize, full: bool, indent: (&str, &str), lines: &mut Vec<String>) {
        let node = &nodes[at];
        let elsewhere = if node.is_shown_elsewhere { " [displayed elsewhere]" } else { "" };
        lines.push(format!("{}{}{elsewhere}", indent.0, self.title(node.object, full)));
        if node.is_shown_elsewhere {
            return;
        }
        let bar = if node.members.is_empty() { "   " } else { "|  " };
        lines
            .extend(self.details(node.object).into_iter().map(|detail| format!("{}{bar}{detail}", indent.1)));
        for (index, member) in node.members.iter().enumerate() {
            let (own, rest) = if index + 1 == node.members.len() { ("`- ", "   ") } else { ("|- ", "|  ") };
            let below = (format!("{}{own}", indent.1), format!("{}{rest}", indent.1));
            self.print(nodes, *member, full, (&below.0, &below.1), lines);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CIB: &str = "<cib><configuration><resources><primitive id='disk' class='ocf' provider='x' type='d'/>\
        <group id='web'><primitive id='addr' class='ocf' provider='x' type='a'/>\
        <primitive id='site' class='ocf' provider='x' type='s'/></group></resources><constraints>\
        <rsc_order id='o' first='disk' then='web'/></constraints></configuration></cib>";

    #[test]
    fn a_member_leads_to_its_group_and_on() {
        let configuration = Configuration::new(xml::Document::parse(CIB).unwrap());
        let shown =
            lines(&configuration, "addr", false).unwrap_or_else(|failure| panic!("{}", failure.message));
        let expected = "addr\n`- outer resource\n   `- web\n      |- inner resource(s)\n      |  |  members: addr site\n      |  `- site\n      `- order\n         |  start disk then start web\n         `- disk";
        assert_eq!(shown.join("\n"), expected);
        assert!(lines(&configuration, "nothing", true).is_err());
    }
}
