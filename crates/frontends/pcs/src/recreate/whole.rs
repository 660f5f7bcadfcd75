//! A whole configuration as the commands that make it again.

use change::Configuration;
use client::shell_word;
use xml::NodeId;

use super::wordless::{has_words, without_references};
use super::{Chosen, each};
use crate::rule_text;

/// Sections in an order in which nothing is named before it is there.
const SECTIONS: [&str; 10] = [
    "crm_config",
    "rsc_defaults",
    "op_defaults",
    "resources",
    "nodes",
    "fencing-topology",
    "tags",
    "constraints",
    "alerts",
    "acls",
];

/// The commands for a whole configuration.
pub fn whole(configuration: &Configuration) -> Vec<String> {
    let mut elements = Vec::new();
    for section in SECTIONS.iter().filter_map(|tag| configuration.section(tag)) {
        // all others keep their order, which decides between nodes that are equally good
        let mut children = configuration.children(section);
        children.sort_by_key(|it| !matches!(configuration.name(*it), "template" | "acl_role"));
        elements.extend(children);
    }
    some(configuration, &elements)
}

/// The commands for some children of sections.
pub fn some(configuration: &Configuration, elements: &[NodeId]) -> Vec<String> {
    let configuration = &without_references(configuration);
    let mut whole = Whole { configuration, commands: Vec::new() };
    elements.iter().for_each(|element| whole.object(*element));
    whole.commands
}

struct Whole<'c> {
    configuration: &'c Configuration,
    commands: Vec<String>,
}

impl Whole<'_> {
    fn add(&mut self, command: &str, words: Vec<String>) {
        let words: Vec<String> = words.iter().map(|word| shell_word(word)).collect();
        self.commands.push(format!("pcs {command} {}", words.join(" ")).trim_end().to_owned());
    }

    fn object(&mut self, element: NodeId) {
        let it = self.configuration.document.element(element);
        let section = it.parent().map_or("", |section| section.name());
        match (section, it.name()) {
            _ if !has_words(self.configuration, it) => self.xml(section, element),
            ("crm_config", _) => self.properties(element),
            ("rsc_defaults", _) => self.defaults(element, "resource defaults"),
            ("op_defaults", _) => self.defaults(element, "resource op defaults"),
            ("resources", _) => self.resource(element),
            ("nodes", _) => self.node(element),
            ("fencing-topology", _) => self.level(element),
            ("tags", _) => self.tag(element),
            ("alerts", _) => self.alert(element),
            ("acls", "acl_role") => self.role(element),
            ("acls", _) => self.target(element),
            (_, "rsc_location") => self.location(element),
            _ if it.child("resource_set").is_some() => self.sets(element),
            (_, "rsc_order") => self.order(element),
            (_, "rsc_colocation") => self.colocation(element),
            _ => self.ticket(element),
        }
    }

    /// For what pcs has no words for. Nodes and their options may be there already.
    fn xml(&mut self, section: &str, element: NodeId) {
        let text = shell_word(&self.configuration.document.element_to_string(element));
        let how = if matches!(section, "resources" | "constraints") {
            "--create"
        } else {
            "--modify --allow-create"
        };
        self.commands.push(format!("cibadmin {how} --scope {section} --xml-text {text}"));
    }

    fn resource(&mut self, element: NodeId) {
        let mut chosen = Chosen::default();
        chosen.add(self.configuration, element, false);
        // its agent need not be installed where the commands are run
        self.commands.extend(each(self.configuration, &chosen, true));
    }

    fn id(&self, element: NodeId) -> String {
        self.configuration.id(element).to_owned()
    }

    fn get(&self, element: NodeId, name: &str) -> Option<String> {
        self.configuration.document.attribute(element, name).map(str::to_owned)
    }

    /// `name=value` of those attributes that are there.
    fn named(&self, element: NodeId, names: &[&str]) -> Vec<String> {
        names.iter().filter_map(|name| Some(format!("{name}={}", self.get(element, name)?))).collect()
    }

    /// `name=value` of all sets with this tag that are without a rule.
    fn pairs(&self, owner: NodeId, tag: &str) -> Vec<String> {
        let sets = self.configuration.children(owner).into_iter();
        let sets = sets.filter(|set| self.configuration.name(*set) == tag);
        let pairs = sets.flat_map(|set| self.configuration.pairs(set));
        pairs.map(|(name, value)| format!("{name}={value}")).collect()
    }

    fn properties(&mut self, set: NodeId) {
        let settable = change::properties::for_users();
        let is_settable = |name: &str| {
            let known = cib::options::find(cib::options::CLUSTER_OPTIONS, name);
            known.is_none_or(|option| settable.contains(&option.name))
        };
        let set = self.configuration.pairs(set);
        let set = set.into_iter().filter(|(name, value)| is_settable(name) && !value.is_empty());
        let words: Vec<String> = set.map(|(name, value)| format!("{name}={value}")).collect();
        if !words.is_empty() {
            self.add("property set --force", words);
        }
    }

    fn node(&mut self, node: NodeId) {
        let name = self.get(node, "uname").unwrap_or_default();
        for (tag, command) in [("instance_attributes", "attribute"), ("utilization", "utilization")] {
            let pairs = self.pairs(node, tag);
            if !pairs.is_empty() {
                let words = std::iter::once(name.clone()).chain(pairs).collect();
                self.add(&format!("node {command}"), words);
            }
        }
    }

    fn defaults(&mut self, set: NodeId, command: &str) {
        let mut words = self.named(set, &["id", "score"]);
        words.push("meta".to_owned());
        let pairs = self.configuration.pairs(set).into_iter();
        words.extend(pairs.map(|(name, value)| format!("{name}={value}")));
        if let Some(rule) = self.configuration.child(set, "rule") {
            words.extend(["rule".to_owned(), rule_text::text(self.configuration, rule)]);
        }
        self.add(&format!("{command} set create"), words);
    }

    fn level(&mut self, level: NodeId) {
        let get = |name: &str| self.get(level, name);
        let target = get("target")
            .or_else(|| get("target-pattern").map(|pattern| format!("regexp%{pattern}")))
            .or_else(|| {
                let (name, value) = (get("target-attribute")?, get("target-value")?);
                Some(format!("attrib%{name}={value}"))
            });
        let devices = get("devices").unwrap_or_default();
        let devices = devices.split(',').map(|device| device.trim().to_owned());
        let words =
            get("index").into_iter().chain(target).chain(devices).chain(self.named(level, &["id"])).collect();
        self.add("stonith level add --force", words);
    }

    fn location(&mut self, constraint: NodeId) {
        let pattern = self.get(constraint, "rsc-pattern").map(|pattern| format!("regexp%{pattern}"));
        let subject = pattern.or_else(|| self.get(constraint, "rsc")).unwrap_or_default();
        let discovery = self.named(constraint, &["resource-discovery"]);
        let rules = self.configuration.children(constraint);
        let mut rules = rules.into_iter().filter(|it| self.configuration.name(*it) == "rule");
        let node = self.get(constraint, "node");
        let role = self.get(constraint, "role").filter(|role| !role.eq_ignore_ascii_case("started"));
        let id = self.id(constraint);
        let score = self.get(constraint, "score").unwrap_or_else(|| "0".to_owned());
        match (rules.next(), node) {
            (Some(first), _) => {
                let mut words = vec![subject, "rule".to_owned(), format!("constraint-id={id}")];
                words.extend(discovery);
                words.extend(self.rule(first));
                self.add("constraint location --force --", words);
                for rule in rules.collect::<Vec<_>>() {
                    let words = std::iter::once(id.clone()).chain(self.rule(rule)).collect();
                    self.add("constraint rule add --force --", words);
                }
            }
            // only a rule can be about a role
            (None, Some(node)) if role.is_some() => {
                let role = crate::words::modern_role(&role.unwrap_or_default()).to_owned();
                let mut words = vec![subject, "rule".to_owned(), format!("constraint-id={id}")];
                words.extend(discovery);
                words.extend([format!("role={role}"), format!("score={score}")]);
                words.extend(["#uname", "eq", "string", &node].map(str::to_owned));
                self.add("constraint location --force --", words);
            }
            (None, Some(node)) => {
                let words = [id, subject, node, score].into_iter().chain(discovery).collect();
                self.add("constraint location add --force --", words);
            }
            (None, None) => {}
        }
    }

    fn rule(&self, rule: NodeId) -> Vec<String> {
        let mut words = self.named(rule, &["id", "score", "score-attribute"]);
        words.extend(self.get(rule, "role").map(|role| format!("role={}", crate::words::modern_role(&role))));
        words.extend(rule_text::words(self.configuration, rule));
        words
    }

    fn order(&mut self, constraint: NodeId) {
        let get = |name: &str| self.get(constraint, name);
        let action = |name: &str| get(name).unwrap_or_else(|| "start".to_owned());
        let first = get("first").unwrap_or_default();
        let first_action = action("first-action");
        // what is said of the first action holds for the second, if nothing is said of that
        let then_action = get("then-action").unwrap_or_else(|| first_action.clone());
        let mut words = vec![first_action, first, "then".to_owned(), then_action];
        words.extend(get("then"));
        words.extend(self.named(constraint, &["id", "symmetrical", "require-all"]));
        words.extend(self.kind(constraint));
        self.add("constraint order --force", words);
    }

    /// Old configurations have a score: zero stands for an order that is only wished for.
    fn kind(&self, constraint: NodeId) -> Option<String> {
        let from_score = |score: String| if score == "0" { "Optional" } else { "Mandatory" }.to_owned();
        let kind = self.get(constraint, "kind").or_else(|| self.get(constraint, "score").map(from_score))?;
        Some(format!("kind={kind}"))
    }

    fn colocation(&mut self, constraint: NodeId) {
        let get = |name: &str| self.get(constraint, name);
        let roles = (get("rsc-role"), get("with-rsc-role"));
        let is_any = roles == (None, None);
        let role = |role: Option<String>| {
            let role = role.unwrap_or_else(|| "Started".to_owned());
            (!is_any).then(|| crate::words::modern_role(&role).to_owned())
        };
        let mut words: Vec<String> = role(roles.0.clone()).into_iter().chain(get("rsc")).collect();
        words.push("with".to_owned());
        words.extend(role(roles.1.clone()).into_iter().chain(get("with-rsc")));
        words.extend(self.named(constraint, &["id", "score", "influence", "node-attribute"]));
        self.add("constraint colocation add --force", words);
    }

    fn ticket(&mut self, constraint: NodeId) {
        let get = |name: &str| self.get(constraint, name);
        let role = get("rsc-role").map(|role| crate::words::modern_role(&role).to_owned());
        let mut words: Vec<String> = get("ticket").into_iter().chain(role).chain(get("rsc")).collect();
        words.extend(self.named(constraint, &["id", "loss-policy"]));
        self.add("constraint ticket add --force", words);
    }

    fn sets(&mut self, constraint: NodeId) {
        let (family, names): (&str, &[&str]) = match self.configuration.name(constraint) {
            "rsc_order" => ("order", &["id", "symmetrical"]),
            "rsc_colocation" => ("colocation", &["id", "score"]),
            "rsc_ticket" => ("ticket", &["id", "ticket", "loss-policy"]),
            _ => return,
        };
        let mut words = Vec::new();
        for set in self.configuration.children(constraint) {
            if !words.is_empty() {
                words.push("set".to_owned());
            }
            words.extend(self.configuration.children(set).into_iter().map(|member| self.id(member)));
            words.extend(self.named(set, &["action", "sequential", "require-all"]));
            words.extend(
                self.get(set, "role").map(|role| format!("role={}", crate::words::modern_role(&role))),
            );
        }
        words.push("setoptions".to_owned());
        words.extend(self.named(constraint, names));
        if family == "order" {
            words.extend(self.kind(constraint));
        }
        self.add(&format!("constraint {family} set --force"), words);
    }

    fn tag(&mut self, tag: NodeId) {
        let members = self.configuration.children(tag).into_iter().map(|member| self.id(member));
        let words = std::iter::once(self.id(tag)).chain(members).collect();
        self.add("tag create", words);
    }

    fn alert(&mut self, alert: NodeId) {
        let words = [self.named(alert, &["id", "path", "description"]), self.settings(alert)].concat();
        self.add("alert create", words);
        for recipient in self.configuration.children(alert) {
            if self.configuration.name(recipient) == "recipient" {
                let mut words = vec![self.id(alert)];
                words.extend(self.named(recipient, &["id", "value", "description"]));
                words.extend(self.settings(recipient));
                self.add("alert recipient add --force", words);
            }
        }
    }

    /// `options …` and `meta …`, if there are any.
    fn settings(&self, owner: NodeId) -> Vec<String> {
        let mut words = Vec::new();
        for (keyword, tag) in [("options", "instance_attributes"), ("meta", "meta_attributes")] {
            let pairs = self.pairs(owner, tag);
            if !pairs.is_empty() {
                words.push(keyword.to_owned());
                words.extend(pairs);
            }
        }
        words
    }

    fn role(&mut self, role: NodeId) {
        let mut words = vec![self.id(role)];
        words.extend(self.named(role, &["description"]));
        for permission in self.configuration.children(role) {
            let scope = self.get(permission, "xpath").map(|xpath| ["xpath".to_owned(), xpath]);
            let id = || self.get(permission, "reference").map(|id| ["id".to_owned(), id]);
            if let (Some(kind), Some(scope)) = (self.get(permission, "kind"), scope.or_else(id)) {
                words.push(kind);
                words.extend(scope);
            }
        }
        self.add("acl role create", words);
    }

    fn target(&mut self, target: NodeId) {
        let kind = if self.configuration.name(target) == "acl_group" { "group" } else { "user" };
        let roles = self.configuration.children(target).into_iter().map(|role| self.id(role));
        let words = std::iter::once(self.id(target)).chain(roles).collect();
        self.add(&format!("acl {kind} create"), words);
    }
}
