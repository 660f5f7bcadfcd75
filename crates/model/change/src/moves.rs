//! Location constraints by which a person moves a resource, or keeps it away (rules 4.36.4 and 5a.5.5).

use xml::NodeId;

use crate::clones::{clone_around, is_promotable};
use crate::configuration::RESOURCE_TAGS;
use crate::{Configuration, Finding, Refusal, Review};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Way {
    /// To this node.
    Prefer,
    /// Away from this node.
    Ban,
}

impl Way {
    /// The id of the constraint.
    pub fn id(self, resource: &str, node: &str) -> String {
        match self {
            Way::Prefer => format!("cli-prefer-{resource}"),
            Way::Ban => format!("cli-ban-{resource}-on-{node}"),
        }
    }

    /// The kind of move that made a constraint with this id.
    pub fn of(id: &str) -> Option<Way> {
        id.starts_with("cli-ban-")
            .then_some(Way::Ban)
            .or(id.starts_with("cli-prefer-").then_some(Way::Prefer))
    }
}

/// Where a person wants a resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wish {
    pub way: Way,
    pub resource: String,
    pub node: String,
    /// It is about the promoted role only.
    pub promoted: bool,
    /// When it ends.
    pub until: Option<String>,
}

impl Wish {
    pub fn id(&self) -> String {
        self.way.id(&self.resource, &self.node)
    }

    fn score(&self) -> &'static str {
        match self.way {
            Way::Prefer => "INFINITY",
            Way::Ban => "-INFINITY",
        }
    }

    /// Writes the constraint in place of an older one, and takes out what says the opposite.
    pub fn write(&self, configuration: &mut Configuration) {
        self.remove_earlier(configuration);
        self.write_as(configuration, &self.id());
    }

    fn write_as(&self, configuration: &mut Configuration, id: &str) {
        let role = if self.promoted { "Promoted" } else { "Started" };
        let section = configuration.section_or_new("constraints");
        let common = [("id", id), ("rsc", &*self.resource), ("role", role)];
        match &self.until {
            None => {
                let place = [("node", &*self.node), ("score", self.score())];
                configuration.append(section, "rsc_location", &[&common[..], &place[..]].concat());
            }
            Some(until) => {
                let location = configuration.append(section, "rsc_location", &common);
                self.write_rule(configuration, location, until);
            }
        }
    }

    /// Writes a constraint that the cluster removes when it has settled; returns its id.
    pub fn write_temporary(&self, configuration: &mut Configuration) -> String {
        let way = if self.way == Way::Prefer { "to" } else { "from" };
        let id = format!("{}{}-{way}-{}", cib::temporary::PREFIX, self.resource, self.node);
        let id = configuration.free_id(&crate::configuration::sanitized(&id));
        self.write_as(configuration, &id);
        id
    }

    /// Takes out what earlier moves have left that stands against this one.
    pub fn remove_earlier(&self, configuration: &mut Configuration) {
        remove(configuration, &self.id());
        self.remove_opposite(configuration);
    }

    fn remove_opposite(&self, configuration: &mut Configuration) {
        let other = Wish { way: Way::Ban, ..self.clone() };
        match self.way {
            Way::Prefer => _ = remove(configuration, &other.id()),
            Way::Ban => {
                let prefer = Wish { way: Way::Prefer, ..self.clone() }.id();
                // a preference for another node stays
                if nodes_of(configuration, &prefer).contains(&self.node) {
                    remove(configuration, &prefer);
                }
            }
        }
    }

    fn write_rule(&self, configuration: &mut Configuration, location: NodeId, until: &str) {
        let (id, resource) = (self.id(), &self.resource);
        let [rule_id, node_id, end_id] = match self.way {
            Way::Prefer => {
                ["rule", "expr", "lifetime-end"].map(|part| format!("cli-prefer-{part}-{resource}"))
            }
            Way::Ban => ["rule", "expr", "lifetime"].map(|part| format!("{id}-{part}")),
        };
        let rule = [("id", &*rule_id), ("score", self.score()), ("boolean-op", "and")];
        let rule = configuration.append(location, "rule", &rule);
        let on_node = [
            ("id", &*node_id),
            ("attribute", "#uname"),
            ("operation", "eq"),
            ("value", &self.node),
            ("type", "string"),
        ];
        configuration.append(rule, "expression", &on_node);
        configuration.append(
            rule,
            "date_expression",
            &[("id", &end_id), ("operation", "lt"), ("end", until)],
        );
    }
}

/// Checks that a move or ban can be about this resource.
///
/// # Errors
/// There is no such resource, or the review refuses a finding.
pub fn check(
    configuration: &Configuration,
    id: &str,
    way: Way,
    promoted: bool,
    review: &mut Review,
) -> Result<(), Refusal> {
    let resource = configuration.resource_of_kind(id, &RESOURCE_TAGS, review)?;
    if is_promotable(configuration, resource) {
        return Ok(());
    }
    let (around, id_of) = (clone_around(configuration, resource), |it| configuration.id(it).to_owned());
    if promoted {
        let clone = around.filter(|it| is_promotable(configuration, *it)).map(id_of);
        review.report(id, [Finding::NotPromotable { clone }]);
    } else if way == Way::Prefer {
        review.report(id, around.map(|it| Finding::MoveOfInstances { container: id_of(it) }));
    }
    review.passed()
}

/// The constraints of moves and bans, temporary ones included. Each argument narrows the selection.
pub fn select(
    configuration: &Configuration,
    resource: Option<&str>,
    node: Option<&str>,
    promoted: bool,
) -> Vec<NodeId> {
    let mut all =
        configuration.section("constraints").map(|it| configuration.children(it)).unwrap_or_default();
    all.retain(|it| {
        let id = configuration.id(*it);
        (Way::of(id).is_some() || id.starts_with(cib::temporary::PREFIX))
            && resource.is_none_or(|resource| configuration.attribute(*it, "rsc") == resource)
            && node.is_none_or(|node| nodes_of(configuration, id).iter().any(|it| it == node))
            && (!promoted || matches!(configuration.attribute(*it, "role"), "Promoted" | "Master"))
    });
    all
}

fn constraint(configuration: &Configuration, id: &str) -> Option<NodeId> {
    let section = configuration.section("constraints")?;
    configuration.children(section).into_iter().find(|constraint| configuration.id(*constraint) == id)
}

/// Takes out a constraint, if it is there.
pub fn remove(configuration: &mut Configuration, id: &str) -> bool {
    let found = constraint(configuration, id);
    if let Some(found) = found {
        configuration.document.remove(found);
    }
    found.is_some()
}

/// The nodes that a constraint names, in short form or in a rule.
pub fn nodes_of(configuration: &Configuration, id: &str) -> Vec<String> {
    let Some(constraint) = constraint(configuration, id) else { return Vec::new() };
    let value = |element: &NodeId| match configuration.name(*element) {
        "rsc_location" => configuration.document.attribute(*element, "node"),
        "expression" if configuration.attribute(*element, "attribute") == "#uname" => {
            configuration.document.attribute(*element, "value")
        }
        _ => None,
    };
    configuration.descendants(constraint).iter().filter_map(value).map(str::to_owned).collect()
}

/// The bans and preferences that moves have left, each with its constraint.
pub fn all(configuration: &Configuration) -> Vec<(NodeId, Wish)> {
    let read = |constraint: NodeId| {
        let it = configuration.document.element(constraint);
        let id = it.attr("id")?;
        let wish = Wish {
            way: Way::of(id)?,
            resource: it.attr("rsc")?.to_owned(),
            node: nodes_of(configuration, id).pop()?,
            promoted: matches!(it.attr("role"), Some("Promoted" | "Master")),
            until: it.descendants().find_map(|part| part.attr("end")).map(str::to_owned),
        };
        Some((constraint, wish))
    };
    let section = configuration.section("constraints");
    section.into_iter().flat_map(|section| configuration.children(section)).filter_map(read).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wish(way: Way, node: &str) -> Wish {
        Wish { way, resource: "db".into(), node: node.into(), promoted: false, until: None }
    }

    fn ids(configuration: &Configuration) -> Vec<String> {
        let section = configuration.section("constraints").expect("there");
        configuration.children(section).into_iter().map(|it| configuration.id(it).to_owned()).collect()
    }

    #[test]
    fn the_last_wish_counts() {
        let document = xml::Document::parse("<cib><configuration><constraints/></configuration></cib>");
        let mut configuration = Configuration::new(document.expect("well-formed"));
        wish(Way::Prefer, "n1").write(&mut configuration);
        wish(Way::Ban, "n2").write(&mut configuration);
        assert_eq!(ids(&configuration), ["cli-prefer-db", "cli-ban-db-on-n2"]);
        let until = Some("2026-01-01 00:00:00Z".to_owned());
        Wish { until, ..wish(Way::Prefer, "n2") }.write(&mut configuration);
        assert_eq!(ids(&configuration), ["cli-prefer-db"]);
        assert_eq!(nodes_of(&configuration, "cli-prefer-db"), ["n2"]);
        let location = constraint(&configuration, "cli-prefer-db").expect("there");
        assert_eq!(
            configuration.document.element_to_string(location),
            r##"<rsc_location id="cli-prefer-db" rsc="db" role="Started"><rule id="cli-prefer-rule-db" score="INFINITY" boolean-op="and"><expression id="cli-prefer-expr-db" attribute="#uname" operation="eq" value="n2" type="string"/><date_expression id="cli-prefer-lifetime-end-db" operation="lt" end="2026-01-01 00:00:00Z"/></rule></rsc_location>"##
        );
        wish(Way::Ban, "n2").write(&mut configuration);
        assert_eq!(ids(&configuration), ["cli-ban-db-on-n2"]);
    }
}
