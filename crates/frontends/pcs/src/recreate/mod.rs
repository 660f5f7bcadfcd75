//! Resources as the commands that make them again (rule 5d.3.3).

mod object;
mod part;
mod whole;
mod wordless;

pub use object::object;
pub use part::Part;
pub use whole::{some, whole};

use change::Configuration;
use cib::maintenance;
use client::shell_word;
use xml::NodeId;

use super::show;

/// What is shown, by its kind. What is in a collective belongs to it.
#[derive(Default)]
struct Chosen {
    /// Each with whether it is in a bundle.
    primitives: Vec<(NodeId, bool)>,
    groups: Vec<NodeId>,
    clones: Vec<NodeId>,
    bundles: Vec<NodeId>,
}

impl Chosen {
    fn of(configuration: &Configuration, ids: &[String], fence_devices: bool) -> Chosen {
        let mut chosen = Chosen::default();
        for element in show::chosen(configuration, ids, fence_devices) {
            chosen.add(configuration, element, false);
        }
        if !ids.is_empty() {
            let id = |element: &NodeId| configuration.id(*element).to_owned();
            chosen.primitives.sort_by_key(|(element, _)| id(element));
            for collectives in [&mut chosen.groups, &mut chosen.clones, &mut chosen.bundles] {
                collectives.sort_by_key(id);
            }
        }
        chosen
    }

    fn add(&mut self, configuration: &Configuration, element: NodeId, in_bundle: bool) {
        match configuration.name(element) {
            "primitive" => self.primitives.push((element, in_bundle)),
            "group" => self.groups.push(element),
            "clone" | "master" => self.clones.push(element),
            "bundle" => self.bundles.push(element),
            _ => return,
        }
        let is_bundle = configuration.name(element) == "bundle";
        for child in configuration.children(element) {
            self.add(configuration, child, is_bundle);
        }
    }
}

/// The commands that make the resources again, each of one or more lines.
pub fn commands(configuration: &Configuration, ids: &[String], fence_devices: bool) -> Vec<String> {
    let mut commands = each(configuration, &Chosen::of(configuration, ids, fence_devices), false);
    commands.iter_mut().rev().skip(1).for_each(|command| command.push(';'));
    commands
}

fn each(configuration: &Configuration, chosen: &Chosen, force_clones: bool) -> Vec<String> {
    let writer = Writer { configuration };
    let mut commands: Vec<Vec<String>> = Vec::new();
    for bundle in &chosen.bundles {
        commands.push(writer.bundle(*bundle));
        for child in writer.members(*bundle) {
            let mut command = writer.primitive(child);
            command.push(format!("  bundle {}", shell_word(configuration.id(*bundle))));
            commands.push(command);
            commands.extend(writer.utilization(child));
        }
    }
    for (primitive, _) in chosen.primitives.iter().filter(|(_, in_bundle)| !in_bundle) {
        commands.push(writer.primitive(*primitive));
        commands.extend(writer.utilization(*primitive));
    }
    for group in &chosen.groups {
        let members: Vec<String> =
            writer.members(*group).iter().map(|member| shell_word(configuration.id(*member))).collect();
        let id = shell_word(configuration.id(*group));
        commands.push(vec![format!("pcs resource group add {id}"), format!("  {}", members.join(" "))]);
        let meta = writer.pairs(*group, "meta_attributes");
        if !meta.is_empty() {
            commands.push(vec![format!("pcs resource meta {id}"), format!("  {}", meta.join(" "))]);
        }
    }
    for clone in &chosen.clones {
        let member =
            writer.members(*clone).first().map(|member| configuration.id(*member)).unwrap_or_default();
        let id = shell_word(configuration.id(*clone));
        let force = if force_clones { " --force" } else { "" };
        let mut command = vec![format!("pcs resource clone{force} {} {id}", shell_word(member))];
        let mut meta = writer.pairs(*clone, "meta_attributes");
        if configuration.name(*clone) == "master" {
            meta.push("promotable=true".to_owned());
        }
        if !meta.is_empty() {
            command.push(format!("  meta {}", meta.join(" ")));
        }
        commands.push(command);
    }
    commands.into_iter().map(|lines| lines.join(" \\\n")).collect()
}

struct Writer<'c> {
    configuration: &'c Configuration,
}

impl Writer<'_> {
    fn members(&self, element: NodeId) -> Vec<NodeId> {
        let is_resource =
            |child: &NodeId| change::configuration::RESOURCE_TAGS.contains(&self.configuration.name(*child));
        self.configuration.children(element).into_iter().filter(is_resource).collect()
    }

    /// Names and values of the sets with this tag.
    fn pairs(&self, element: NodeId, tag: &str) -> Vec<String> {
        let sets = self.configuration.children(element).into_iter();
        let sets = sets.filter(|set| self.configuration.name(*set) == tag);
        let lasting = |set: NodeId| {
            let (mut pairs, set) = (self.configuration.pairs(set), self.configuration.document.element(set));
            // without its rule, a timed maintenance would never end
            if set.child("rule").is_some() && maintenance::is_reserved(set) {
                pairs.retain(|(name, _)| ![maintenance::NAME, maintenance::REASON].contains(&name.as_str()));
            }
            pairs
        };
        let mut pairs: Vec<(String, String)> = sets.flat_map(lasting).collect();
        pairs.sort();
        pairs.iter().map(|(name, value)| shell_word(&format!("{name}={value}"))).collect()
    }

    /// The attributes of an operation or a part of a bundle.
    fn attributes(&self, element: NodeId) -> Vec<String> {
        let shown = show::attributes(self.configuration, element);
        shown.iter().map(|(name, value)| shell_word(&format!("{name}={value}"))).collect()
    }

    fn primitive(&self, element: NodeId) -> Vec<String> {
        let configuration = self.configuration;
        let get = |name: &str| configuration.attribute(element, name);
        let is_fence = get("class") == "stonith";
        let agent = match (is_fence, get("template")) {
            (_, template) if !template.is_empty() => format!("@{template}"),
            (true, _) => get("type").to_owned(),
            (false, _) => {
                let parts = ["class", "provider", "type"].map(get);
                parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join(":")
            }
        };
        let family = if is_fence { "stonith" } else { "resource" };
        let mut command = vec![format!(
            "pcs {family} create --no-default-ops --force -- {} {}",
            shell_word(configuration.id(element)),
            shell_word(&agent)
        )];
        let parameters = self.pairs(element, "instance_attributes");
        if !parameters.is_empty() {
            command.push(format!("  {}", parameters.join(" ")));
        }
        let operations = configuration.child(element, "operations").map(|it| configuration.children(it));
        let operations = operations.unwrap_or_default();
        if !operations.is_empty() {
            command.push("  op".to_owned());
            command
                .extend(operations.into_iter().map(|operation| format!("    {}", self.operation(operation))));
        }
        let meta = self.pairs(element, "meta_attributes");
        if !meta.is_empty() {
            command.push(format!("  meta {}", meta.join(" ")));
        }
        command
    }

    fn operation(&self, operation: NodeId) -> String {
        let mut words = self.attributes(operation);
        let id = shell_word(&format!("id={}", self.configuration.id(operation)));
        words.insert(words.iter().take(1).filter(|word| word.starts_with("interval=")).count(), id);
        words.insert(0, shell_word(self.configuration.attribute(operation, "name")));
        words.extend(self.pairs(operation, "instance_attributes"));
        words.join(" ")
    }

    fn utilization(&self, element: NodeId) -> Option<Vec<String>> {
        let pairs = self.pairs(element, "utilization");
        let id = shell_word(self.configuration.id(element));
        (!pairs.is_empty())
            .then(|| vec![format!("pcs resource utilization {id}"), format!("  {}", pairs.join(" "))])
    }

    fn bundle(&self, element: NodeId) -> Vec<String> {
        let configuration = self.configuration;
        let mut command =
            vec![format!("pcs resource bundle create {}", shell_word(configuration.id(element)))];
        let children = configuration.children(element);
        for child in &children {
            let tag = configuration.name(*child);
            let words = self.attributes(*child).join(" ");
            match tag {
                "docker" | "podman" | "rkt" => {
                    command.push(format!("  container {tag}"));
                    command.push(format!("    {words}"));
                }
                "network" => {
                    if !words.is_empty() {
                        command.push(format!("  network {words}"));
                    }
                    for port in configuration.children(*child) {
                        command.push(format!("  port-map {}", self.attributes(port).join(" ")));
                    }
                }
                "storage" => {
                    for mapping in configuration.children(*child) {
                        command.push(format!("  storage-map {}", self.attributes(mapping).join(" ")));
                    }
                }
                _ => {}
            }
        }
        let meta = self.pairs(element, "meta_attributes");
        if !meta.is_empty() {
            command.push(format!("  meta {}", meta.join(" ")));
        }
        command
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn configuration() -> Configuration {
        let text = "<cib><configuration><crm_config/><nodes/><resources>\
             <group id='G'><primitive id='A' class='ocf' provider='heartbeat' type='Dummy'>\
             <instance_attributes id='i'><nvpair id='p' name='fake' value=\"a b'c\"/></instance_attributes>\
             <operations><op id='m' name='monitor' interval='10s' enabled='yes' role='Master'/></operations>\
             </primitive></group><primitive id='F' class='stonith' type='fence_x'/></resources><constraints/>\
             </configuration><status/></cib>";
        Configuration::new(xml::Document::parse(text).unwrap())
    }

    #[test]
    fn commands_make_the_resources_again() {
        assert_eq!(
            commands(&configuration(), &[], false),
            [
                "pcs resource create --no-default-ops --force -- A ocf:heartbeat:Dummy \\\n  'fake=a b'\"'\"'c' \\\n  \
                 op \\\n    monitor interval=10s id=m enabled=1 role=Promoted;",
                "pcs resource group add G \\\n  A"
            ]
        );
        assert_eq!(
            commands(&configuration(), &["F".to_owned()], true),
            ["pcs stonith create --no-default-ops --force -- F fence_x"]
        );
    }

    #[test]
    fn the_object_has_every_kind() {
        let object = object(&configuration(), &[], false);
        assert_eq!(object["groups"][0]["member_ids"][0], "A");
        assert_eq!(object["primitives"][0]["operations"][0]["enabled"], true);
        assert_eq!(object["primitives"][0]["instance_attributes"][0]["nvpairs"][0]["value"], "a b'c");
        assert_eq!(object["clones"], json!([]));
    }
}
