//! Location constraints by which a person moves a resource, or keeps it away (rules 4.36.4 and 5a.5.5).

use xml::NodeId;

use crate::Configuration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Way {
    /// To this node.
    Prefer,
    /// Away from this node.
    Ban,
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
        match self.way {
            Way::Prefer => format!("cli-prefer-{}", self.resource),
            Way::Ban => format!("cli-ban-{}-on-{}", self.resource, self.node),
        }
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
                add(configuration, section, "rsc_location", &[&common[..], &place[..]].concat());
            }
            Some(until) => {
                let location = add(configuration, section, "rsc_location", &common);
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
        let rule = add(configuration, location, "rule", &rule);
        let on_node = [
            ("id", &*node_id),
            ("attribute", "#uname"),
            ("operation", "eq"),
            ("value", &self.node),
            ("type", "string"),
        ];
        add(configuration, rule, "expression", &on_node);
        add(configuration, rule, "date_expression", &[("id", &end_id), ("operation", "lt"), ("end", until)]);
    }
}

fn add(configuration: &mut Configuration, parent: NodeId, tag: &str, attributes: &[(&str, &str)]) -> NodeId {
    let new = configuration.document.append_element(parent, tag);
    for (name, value) in attributes {
        configuration.document.set_attribute(new, name, value);
    }
    new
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
        let (_, way) = [("cli-ban-", Way::Ban), ("cli-prefer-", Way::Prefer)]
            .into_iter()
            .find(|(start, _)| id.starts_with(start))?;
        let wish = Wish {
            way,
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
