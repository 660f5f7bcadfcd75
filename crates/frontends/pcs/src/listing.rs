//! Lists of constraints, properties, alerts and settings of nodes, in the layout that scripts read (rules 5d.11.1 and
//! 5d.11.2).

use change::Configuration;
use cib::rule::RuleStatus;
use xml::NodeId;

use super::rule_text;
use super::words::modern_role;
use super::words::{Result, quoted};

/// Which constraints are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Family {
    Location,
    Order,
    Colocation,
    Ticket,
}

const ALL: [Family; 4] = [Family::Location, Family::Order, Family::Colocation, Family::Ticket];

impl Family {
    /// The family by its word in a command.
    pub fn named(word: &str) -> Option<Family> {
        Some(match word {
            "location" => Family::Location,
            "order" => Family::Order,
            "colocation" => Family::Colocation,
            "ticket" => Family::Ticket,
            _ => return None,
        })
    }

    pub fn tag(self) -> &'static str {
        match self {
            Family::Location => "rsc_location",
            Family::Order => "rsc_order",
            Family::Colocation => "rsc_colocation",
            Family::Ticket => "rsc_ticket",
        }
    }

    fn header(self) -> &'static str {
        match self {
            Family::Location => "Location Constraints:",
            Family::Order => "Ordering Constraints:",
            Family::Colocation => "Colocation Constraints:",
            Family::Ticket => "Ticket Constraints:",
        }
    }
}

/// What is told of constraints beyond what they say.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Detail {
    pub ids: bool,
    pub expired: Expired,
}

/// What becomes of rules that are over, and of what has no others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Expired {
    #[default]
    Hidden,
    Shown,
    /// Constraints and their rules are marked if they are over.
    Over,
    /// Every rule is marked that does not hold at this time.
    Marked,
}

/// The mark of a rule that will never hold again.
pub const OVER: &str = " (expired)";

/// What stands behind the name of a rule that does not hold at this time; nothing where its dates give no answer.
pub fn time_mark(configuration: &Configuration, rule: NodeId) -> &'static str {
    let rule = cib::rule::find(&configuration.document, configuration.id(rule));
    match rule.map(|rule| rule.status(&commands::clock::now().into())) {
        Some(RuleStatus::Expired) => OVER,
        Some(RuleStatus::NotYet) => " (not yet in effect)",
        _ => "",
    }
}

impl Expired {
    /// With `--all`, or without it.
    pub fn asked(all: bool) -> Expired {
        if all { Expired::Over } else { Expired::Hidden }
    }
}

struct Listing<'a> {
    configuration: &'a Configuration,
    detail: Detail,
}

/// `constraint [config] [--full] [--all]`: every family with its header, or only one.
pub fn constraints(configuration: &Configuration, only: Option<Family>, detail: Detail) -> Vec<String> {
    let listing = Listing { configuration, detail };
    let families = ALL.into_iter().filter(|family| only.is_none_or(|only| only == *family));
    families.flat_map(|family| listing.family(family)).collect()
}

/// `constraint location config resources|nodes [NAME…]`.
pub fn locations(
    configuration: &Configuration,
    by_node: bool,
    names: &[&str],
    detail: Detail,
) -> Vec<String> {
    let listing = Listing { configuration, detail };
    let mut lines = vec![Family::Location.header().to_owned()];
    if by_node {
        lines.extend(listing.by_node(names));
        lines.extend(listing.by_resource(&[], true));
    } else {
        lines.extend(listing.by_resource(names, false));
    }
    lines
}

/// A constraint between two resources, or on a ticket, as one line with its id.
pub fn line(configuration: &Configuration, id: &str) -> String {
    let listing = Listing { configuration, detail: Detail { ids: true, expired: Expired::Shown } };
    let Some(element) = configuration.by_id(id) else { return String::new() };
    let line = match configuration.name(element) {
        _ if configuration.child(element, "resource_set").is_some() => listing.sets(element),
        "rsc_colocation" => listing.colocation(element),
        "rsc_ticket" => listing.ticket(element),
        _ => listing.order(element),
    };
    line.trim_start().to_owned()
}

impl Listing<'_> {
    fn attribute(&self, element: NodeId, name: &str) -> Option<&str> {
        self.configuration.document.attribute(element, name)
    }

    fn all(&self, tag: &str) -> Vec<NodeId> {
        let section = self.configuration.section("constraints");
        let mut found = section.map(|section| self.configuration.children(section)).unwrap_or_default();
        found.retain(|element| self.configuration.name(*element) == tag);
        found
    }

    /// ` (id:…)` where ids are told.
    fn id(&self, element: NodeId) -> String {
        if self.detail.ids { format!(" (id:{})", self.configuration.id(element)) } else { String::new() }
    }

    /// Whether all rules of a constraint are over.
    fn is_over(&self, constraint: NodeId) -> bool {
        let mut rules = self.configuration.children(constraint);
        rules.retain(|child| self.configuration.name(*child) == "rule");
        !rules.is_empty() && rules.into_iter().all(|rule| self.is_rule_over(rule))
    }

    fn is_rule_over(&self, rule: NodeId) -> bool {
        time_mark(self.configuration, rule) == OVER
    }

    /// Whether it is a part of another rule.
    fn is_inner(&self, rule: NodeId) -> bool {
        let parent = self.configuration.document.parent(rule);
        parent.is_some_and(|parent| self.configuration.name(parent) == "rule")
    }

    /// ` (NAME:VALUE)` for each of these attributes that is there.
    fn told(&self, element: NodeId, names: &[&str]) -> String {
        let told = names.iter().filter_map(|name| {
            let value = modern_role(self.attribute(element, name)?);
            Some(format!(" ({name}:{value})"))
        });
        told.collect()
    }

    fn discovery(&self, element: NodeId) -> String {
        let mode = self.attribute(element, "resource-discovery");
        mode.map(|mode| format!(" (resource-discovery={mode})")).unwrap_or_default()
    }

    fn subject(&self, element: NodeId) -> String {
        match self.attribute(element, "rsc-pattern") {
            Some(pattern) => format!("Resource pattern: {pattern}"),
            None => format!("Resource: {}", self.attribute(element, "rsc").unwrap_or_default()),
        }
    }

    fn family(&self, family: Family) -> Vec<String> {
        let mut lines = vec![family.header().to_owned()];
        if family == Family::Location {
            lines.extend(self.by_resource(&[], false));
            return lines;
        }
        let has_sets = |element: &NodeId| self.configuration.child(*element, "resource_set").is_some();
        let (sets, plain): (Vec<NodeId>, Vec<NodeId>) =
            self.all(family.tag()).into_iter().partition(has_sets);
        lines.extend(plain.into_iter().map(|element| match family {
            Family::Order => self.order(element),
            Family::Colocation => self.colocation(element),
            _ => self.ticket(element),
        }));
        if !sets.is_empty() {
            lines.push("  Resource Sets:".to_owned());
            lines.extend(sets.into_iter().map(|element| self.sets(element)));
        }
        lines
    }

    /// Location constraints below the resources that they are about.
    fn by_resource(&self, names: &[&str], only_rules: bool) -> Vec<String> {
        let subject = |element: NodeId| self.subject(element);
        let is_named = |element: &NodeId| {
            let named = |name: &&str| match name.strip_prefix("regexp%") {
                Some(pattern) => self.attribute(*element, "rsc-pattern") == Some(pattern),
                None => self.attribute(*element, "rsc") == Some(name.rsplit('%').next().unwrap_or(name)),
            };
            names.is_empty() || names.iter().any(named)
        };
        let is_shown = |element: &NodeId| self.detail.expired != Expired::Hidden || !self.is_over(*element);
        let all: Vec<NodeId> =
            self.all("rsc_location").into_iter().filter(is_named).filter(is_shown).collect();
        let mut subjects: Vec<String> = all.iter().map(|element| subject(*element)).collect();
        subjects.sort();
        subjects.dedup();
        let mut lines = Vec::new();
        for name in subjects {
            let of_subject: Vec<NodeId> =
                all.iter().copied().filter(|element| subject(*element) == name).collect();
            let mut below = Vec::new();
            for (title, wanted) in [("    Enabled on:", false), ("    Disabled on:", true)] {
                let nodes = of_subject.iter().filter(|element| {
                    let score = self.attribute(**element, "score").unwrap_or_default();
                    self.attribute(**element, "node").is_some() && score.starts_with('-') == wanted
                });
                let nodes: Vec<String> = nodes.map(|element| self.node(*element)).collect();
                if !nodes.is_empty() && !only_rules {
                    below.push(title.to_owned());
                    below.extend(nodes);
                }
            }
            let has_rule = |it: &NodeId| self.configuration.child(*it, "rule").is_some();
            let mut with_rules: Vec<NodeId> = of_subject.into_iter().filter(has_rule).collect();
            with_rules.sort_by_key(|element| self.configuration.id(*element));
            for element in with_rules {
                let over =
                    if self.detail.expired == Expired::Over && self.is_over(element) { OVER } else { "" };
                let (id, discovery) = (self.configuration.id(element), self.discovery(element));
                below.push(format!("    Constraint{over}: {id}{discovery}"));
                for rule in self.configuration.children(element) {
                    below.extend(self.rule(rule, 6));
                }
            }
            if !below.is_empty() {
                lines.push(format!("  {name}"));
                lines.extend(below);
            }
        }
        lines
    }

    fn node(&self, element: NodeId) -> String {
        let attribute = |name| self.attribute(element, name).unwrap_or_default();
        let (role, discovery) = (self.told(element, &["role"]), self.discovery(element));
        let (node, score) = (attribute("node"), attribute("score"));
        format!("      Node: {node} (score:{score}){role}{discovery}{}", self.id(element))
    }

    /// Location constraints below the nodes that they are about.
    fn by_node(&self, names: &[&str]) -> Vec<String> {
        let node = |element: NodeId| self.attribute(element, "node").unwrap_or_default();
        let all = self.all("rsc_location");
        let mut nodes: Vec<&str> = all.iter().map(|element| node(*element)).collect();
        nodes.sort_unstable();
        nodes.dedup();
        nodes.retain(|name| names.is_empty() || names.contains(name));
        let mut lines = Vec::new();
        for name in nodes {
            lines.push(format!("  Node: {name}"));
            for (title, wanted) in [("    Allowed to run:", false), ("    Not allowed to run:", true)] {
                let score = |element: NodeId| self.attribute(element, "score").unwrap_or("0");
                let here =
                    all.iter().filter(|it| node(**it) == name && score(**it).starts_with('-') == wanted);
                let here: Vec<String> = here
                    .map(|element| {
                        let (role, discovery) = (self.told(*element, &["role"]), self.discovery(*element));
                        let (subject, id) = (self.subject(*element), self.id(*element));
                        format!("      {subject} (score:{}){role}{discovery}{id}", score(*element))
                    })
                    .collect();
                if !here.is_empty() {
                    lines.push(title.to_owned());
                    lines.extend(here);
                }
            }
        }
        lines
    }

    fn rule(&self, rule: NodeId, indent: usize) -> Vec<String> {
        let told = ["boolean-op", "role", "score", "score-attribute"].into_iter();
        let told =
            told.filter_map(|name| Some(format!(" {name}={}", modern_role(self.attribute(rule, name)?))));
        let space = " ".repeat(indent);
        let over = match self.detail.expired {
            Expired::Marked => time_mark(self.configuration, rule),
            Expired::Over if !self.is_inner(rule) && self.is_rule_over(rule) => OVER,
            _ => "",
        };
        let mut lines = vec![format!("{space}Rule{over}:{}{}", told.collect::<String>(), self.id(rule))];
        for child in self.configuration.children(rule) {
            match self.configuration.name(child) {
                "rule" => lines.extend(self.rule(child, indent + 2)),
                "date_expression" => lines.extend(self.date(child, &space)),
                _ => {
                    let value = self.attribute(child, "value").unwrap_or_default();
                    let text = rule_text::shown(self.configuration, child).replace(&quoted(value), value);
                    lines.push(format!("{space}  Expression: {text}{}", self.id(child)));
                }
            }
        }
        lines
    }

    /// What a duration or the fields of a date say stands on a line of its own.
    fn date(&self, element: NodeId, space: &str) -> Vec<String> {
        let part = |tag| self.configuration.child(element, tag);
        let (begin, title, part) = match (part("date_spec"), part("duration")) {
            (Some(fields), _) => (String::new(), "Date Spec", fields),
            (None, Some(duration)) => {
                let start = self.attribute(element, "start").unwrap_or_default();
                (format!(" date in_range {start} to duration"), "Duration", duration)
            }
            _ => {
                let text = rule_text::shown(self.configuration, element);
                return vec![format!("{space}  Expression: {text}{}", self.id(element))];
            }
        };
        let mut fields: Vec<String> = (self.configuration.document.attributes(part))
            .filter(|(name, _)| *name != "id")
            .map(|(name, value)| format!("{name}={value}"))
            .collect();
        fields.sort();
        vec![
            format!("{space}  Expression:{begin}{}", self.id(element)),
            format!("{space}    {title}: {}{}", fields.join(" "), self.id(part)),
        ]
    }

    fn order(&self, element: NodeId) -> String {
        let attribute = |name| self.attribute(element, name);
        let action = |name| attribute(name).map(|action| format!("{action} ")).unwrap_or_default();
        let mut line = format!(
            "  {}{} then {}{}",
            action("first-action"),
            attribute("first").unwrap_or_default(),
            action("then-action"),
            attribute("then").unwrap_or_default()
        );
        match (attribute("kind"), attribute("score")) {
            (None, Some(score)) => line.push_str(&format!(" (score:{score})")),
            (kind, _) => line.push_str(&format!(" (kind:{})", kind.unwrap_or("Mandatory"))),
        }
        if attribute("symmetrical") == Some("false") {
            line.push_str(" (non-symmetrical)");
        }
        if let Some(all) = attribute("require-all") {
            line.push_str(&format!(" (Options: require-all={all})"));
        }
        line + &self.id(element)
    }

    fn colocation(&self, element: NodeId) -> String {
        let attribute = |name| self.attribute(element, name);
        let ends = [attribute("rsc").unwrap_or_default(), attribute("with-rsc").unwrap_or_default()];
        let told = ["score", "influence", "node-attribute", "rsc-role", "with-rsc-role"];
        format!("  {} with {}{}{}", ends[0], ends[1], self.told(element, &told), self.id(element))
    }

    fn ticket(&self, element: NodeId) -> String {
        let attribute = |name| self.attribute(element, name);
        let role = attribute("rsc-role").map(|role| format!("{} ", modern_role(role))).unwrap_or_default();
        let mut line = format!("  {role}{}", attribute("rsc").unwrap_or_default());
        for name in ["loss-policy", "ticket"] {
            line.extend(attribute(name).map(|value| format!(" {name}={value}")));
        }
        line + &self.id(element)
    }

    fn sets(&self, element: NodeId) -> String {
        let named = |element: NodeId, names: &[&str]| -> String {
            let told = names
                .iter()
                .filter_map(|name| Some(format!(" {name}={}", modern_role(self.attribute(element, name)?))));
            told.collect()
        };
        let mut words = Vec::new();
        for set in self.configuration.children(element) {
            let references = self.configuration.children(set);
            let members: Vec<&str> = references.iter().map(|one| self.configuration.id(*one)).collect();
            let options = named(set, &["action", "require-all", "role", "sequential"]);
            words.push(format!("set {}{options}{}", members.join(" "), self.id(set)));
        }
        let options = named(element, &["kind", "loss-policy", "score", "symmetrical", "ticket"]);
        let options = if options.is_empty() { options } else { format!(" setoptions{options}") };
        format!("    {}{options}{}", words.join(" "), self.id(element))
    }
}

/// A rule with its expressions below it.
pub fn rule_lines(configuration: &Configuration, rule: NodeId, detail: Detail, indent: &str) -> Vec<String> {
    Listing { configuration, detail }.rule(rule, indent.len())
}

/// Which properties are listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Properties<'a> {
    Set,
    Named(&'a [&'a str]),
    All,
    Defaults,
}

/// The properties of all sets; one that stands in several counts as the first has it.
fn configured(configuration: &Configuration) -> Vec<(String, String)> {
    let sets = configuration.section("crm_config").map(|section| configuration.children(section));
    let mut found: Vec<(String, String)> = Vec::new();
    for (name, value) in sets.unwrap_or_default().into_iter().flat_map(|set| configuration.pairs(set)) {
        if !found.iter().any(|(known, _)| *known == name) {
            found.push((name, value));
        }
    }
    found
}

/// `property config`: a property that is not set is shown with its default.
pub fn properties(configuration: &Configuration, wanted: Properties<'_>) -> Vec<String> {
    let set = configured(configuration);
    let defaults = || {
        let all = cib::options::CLUSTER_OPTIONS.iter();
        all.filter(|option| change::properties::for_users().contains(&option.name))
            .map(|option| (property_name(option).to_owned(), option.default.unwrap_or("").to_owned()))
    };
    let is_set = |(name, _): &(String, String)| set.iter().any(|(known, _)| known == name);
    // it may be set by another of its names
    let in_force = |name: &str| {
        let option = cib::options::find(cib::options::CLUSTER_OPTIONS, name);
        let default = || defaults().find(|(known, _)| option.is_some_and(|it| property_name(it) == known));
        let value = change::properties::value_in(&set, name).map(str::to_owned);
        Some((name.to_owned(), value.or_else(|| Some(default()?.1))?))
    };
    let mut pairs: Vec<(String, String)> = match wanted {
        Properties::Set => set.clone(),
        Properties::Defaults => defaults().collect(),
        Properties::All => {
            let others = defaults().filter(|pair| !is_set(pair)).filter_map(|(name, _)| in_force(&name));
            others.chain(set.clone()).collect()
        }
        Properties::Named(names) => names.iter().filter_map(|name| in_force(name)).collect(),
    };
    pairs.sort();
    let lines = pairs.into_iter().map(|(name, value)| format!(" {name}: {value}"));
    ["Cluster Properties:".to_owned()].into_iter().chain(lines).collect()
}

/// A cluster property, with the name by which it is shown.
type Property = (String, &'static cib::options::OptionInfo);

/// The properties with these names; without names the common ones, or all if `with_advanced`.
///
/// # Errors
/// There is no such property.
pub fn known_properties(names: &[&str], with_advanced: bool) -> Result<Vec<Property>> {
    let all = cib::options::CLUSTER_OPTIONS;
    let named = |name: &&str| match cib::options::find(all, name) {
        Some(option) => Ok(((*name).to_owned(), option)),
        None => {
            let near = cib::options::did_you_mean(all, name);
            let near = near.map(|near| format!(" (did you mean '{near}'?)")).unwrap_or_default();
            Err(format!("there is no cluster property '{name}'{near}").into())
        }
    };
    let mut found: Vec<Property> = names.iter().map(named).collect::<Result<_>>()?;
    if names.is_empty() {
        let shown = all.iter().filter(|option| with_advanced || !option.advanced);
        found.extend(shown.map(|option| (property_name(option).to_owned(), option)));
    }
    found.sort_by(|a, b| a.0.cmp(&b.0));
    Ok(found)
}

/// Its name in the release that pcs answers for: the names of the daemons were gone by then.
pub fn property_name(option: &cib::options::OptionInfo) -> &'static str {
    option.legacy.iter().find(|name| !name.starts_with("crmd-")).unwrap_or(&option.name)
}

/// `property defaults`.
pub fn property_defaults(properties: &[Property]) -> Vec<String> {
    properties.iter().filter_map(|(name, option)| Some(format!("{name}={}", option.default?))).collect()
}

/// `property describe`.
pub fn described(properties: &[Property]) -> Vec<String> {
    let describe = |(name, option): &Property| {
        let kind = match option.kind.words() {
            [] => format!("Type: {}", option.kind.name()),
            words => format!("Allowed values: {}", words.join(", ")),
        };
        let default = option.default.unwrap_or("");
        [
            name.clone(),
            format!("  Description: {}", option.description),
            format!("  {kind}"),
            format!("  Default: {default}"),
        ]
    };
    properties.iter().flat_map(describe).collect()
}

/// `alert [config]`.
pub fn alerts(configuration: &Configuration) -> Vec<String> {
    let alerts = configuration.section("alerts").map(|section| configuration.children(section));
    let alerts = alerts.unwrap_or_default();
    let mut lines = vec!["Alerts:".to_owned()];
    if alerts.is_empty() {
        lines.push(" No alerts defined".to_owned());
    }
    for alert in alerts {
        let path = configuration.attribute(alert, "path");
        lines.push(format!(" Alert: {} (path={path})", configuration.id(alert)));
        lines.extend(details(configuration, alert, "  "));
        let mut recipients = configuration.children(alert);
        recipients.retain(|child| configuration.name(*child) == "recipient");
        if !recipients.is_empty() {
            lines.push("  Recipients:".to_owned());
        }
        for recipient in recipients {
            let value = configuration.attribute(recipient, "value");
            lines.push(format!("   Recipient: {} (value={value})", configuration.id(recipient)));
            lines.extend(details(configuration, recipient, "    "));
        }
    }
    lines
}

fn details(configuration: &Configuration, element: NodeId, indent: &str) -> Vec<String> {
    let description = configuration.attribute(element, "description");
    let mut lines = Vec::new();
    if !description.is_empty() {
        lines.push(format!("{indent}Description: {description}"));
    }
    for (tag, title) in [("instance_attributes", "Options"), ("meta_attributes", "Meta options")] {
        let words = words(configuration, element, tag, None, &quoted);
        if !words.is_empty() {
            lines.push(format!("{indent}{title}: {words}"));
        }
    }
    lines
}

/// The pairs of all sets with this tag, sorted, on one line.
fn words(
    configuration: &Configuration,
    element: NodeId,
    tag: &str,
    only: Option<&str>,
    shown: &dyn Fn(&str) -> String,
) -> String {
    let sets = commands::lifetime::current_sets(configuration.document.element(element), tag).into_iter();
    let mut pairs: Vec<(String, String)> = sets.flat_map(|set| configuration.pairs(set.id())).collect();
    pairs.retain(|(name, _)| only.is_none_or(|only| only == name));
    pairs.sort();
    let words: Vec<String> = pairs.iter().map(|(name, value)| format!("{name}={}", shown(value))).collect();
    words.join(" ")
}

/// `node attribute` and `node utilization` without values: the sets with this tag, of all nodes or of one.
///
/// # Errors
/// The node that is named is not there.
pub fn nodes(
    configuration: &Configuration,
    tag: &str,
    node: Option<&str>,
    name: Option<&str>,
) -> Result<Vec<String>> {
    let section = configuration.section("nodes");
    let mut nodes = section.map(|section| configuration.children(section)).unwrap_or_default();
    if let Some(only) = node {
        nodes.retain(|node| configuration.attribute(*node, "uname") == only);
        if nodes.is_empty() && tag == "utilization" {
            return Err(format!("Unable to find a node: {only}").into());
        }
    }
    let title = if tag == "utilization" { "Node Utilization:" } else { "Node Attributes:" };
    let mut lines = vec![title.to_owned()];
    nodes.sort_by_key(|node| configuration.attribute(*node, "uname"));
    for node in nodes {
        let words = words(configuration, node, tag, name, &str::to_owned);
        if !words.is_empty() {
            lines.push(format!(" {}: {words}", configuration.attribute(node, "uname")));
        }
    }
    Ok(lines)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn constraints_as_scripts_read_them() {
        let text = "<cib><configuration><constraints>\
            <rsc_location id='l1' rsc='A' node='n1' score='5'/><rsc_location id='l2' rsc='A' node='n2' score='-INFINITY'/>\
            <rsc_location id='l3' rsc='A'><rule id='r' score='3'>\
            <expression id='e' attribute='#uname' operation='eq' value='n1'/></rule></rsc_location>\
            <rsc_order id='o' first='A' then='B'/>\
            <rsc_colocation id='c' score='10'><resource_set id='s' role='Started'><resource_ref id='A'/>\
            <resource_ref id='B'/></resource_set></rsc_colocation>\
            </constraints></configuration></cib>";
        let configuration = Configuration::new(xml::Document::parse(text).unwrap());
        assert_eq!(
            constraints(&configuration, None, Detail { ids: true, ..Detail::default() }),
            [
                "Location Constraints:",
                "  Resource: A",
                "    Enabled on:",
                "      Node: n1 (score:5) (id:l1)",
                "    Disabled on:",
                "      Node: n2 (score:-INFINITY) (id:l2)",
                "    Constraint: l3",
                "      Rule: score=3 (id:r)",
                "        Expression: #uname eq n1 (id:e)",
                "Ordering Constraints:",
                "  A then B (kind:Mandatory) (id:o)",
                "Colocation Constraints:",
                "  Resource Sets:",
                "    set A B role=Started (id:s) setoptions score=10 (id:c)",
                "Ticket Constraints:",
            ]
        );
    }
}
