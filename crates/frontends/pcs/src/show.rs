//! How pcs shows a configuration: resources, fence devices, constraints, properties (rules 5d.3.3, 5d.5.5, 5d.9.2).

use change::Configuration;
use xml::NodeId;

use super::listing::{Detail, Expired};
use super::words::{Options, quoted};
use super::{defaults, listing, rule_text};

/// The whole of `pcs config`.
pub fn config(configuration: &Configuration, cluster_name: &str, members: &[String]) -> Vec<String> {
    let mut lines = vec![
        format!("Cluster Name: {cluster_name}"),
        "Corosync Nodes:".to_owned(),
        "Pacemaker Nodes:".to_owned(),
        format!(" {}", member_names(configuration).join(" ")),
    ];
    if !members.is_empty() {
        lines.insert(2, format!(" {}", members.join(" ")));
    }
    lines.push(String::new());
    lines.extend(parts(configuration));
    lines
}

/// The nodes of the cluster itself, sorted.
pub fn member_names(configuration: &Configuration) -> Vec<&str> {
    let section = configuration.section("nodes").map(|nodes| configuration.children(nodes));
    let members = section.unwrap_or_default().into_iter();
    let members = members.filter(|node| configuration.attribute(*node, "type") != "remote");
    let mut names: Vec<&str> = members.map(|node| configuration.attribute(node, "uname")).collect();
    names.sort_unstable();
    names
}

/// What it shows of the configuration itself.
pub fn parts(configuration: &Configuration) -> Vec<String> {
    let flags = ["--full", "--no-expire-check"].map(str::to_owned).to_vec();
    let complete = Options { flags, ..Options::default() };
    let mut lines = Vec::new();
    let part = |lines: &mut Vec<String>, header: &str, body: Vec<String>| {
        lines.push(header.to_owned());
        lines.extend(indented(body));
    };
    part(&mut lines, "Resources:", resources(configuration, &[], false));
    lines.push(String::new());
    part(&mut lines, "Stonith Devices:", resources(configuration, &[], true));
    part(&mut lines, "Fencing Levels:", levels(configuration));
    lines.push(String::new());
    lines.extend(listing::constraints(configuration, None, Detail { ids: true, expired: Expired::Shown }));
    lines.push(String::new());
    lines.extend(listing::alerts(configuration));
    lines.push(String::new());
    part(&mut lines, "Resources Defaults:", defaults::listed(configuration, "rsc_defaults", &complete));
    part(&mut lines, "Operations Defaults:", defaults::listed(configuration, "op_defaults", &complete));
    lines.push(String::new());
    lines.extend(listing::properties(configuration, listing::Properties::Set));
    lines.push(String::new());
    lines.push("Tags:".to_owned());
    lines.extend(tags(configuration).into_iter().map(|line| format!(" {line}")));
    lines
}

fn indented(lines: Vec<String>) -> Vec<String> {
    lines.into_iter().map(|line| format!("  {line}")).collect()
}

fn tags(configuration: &Configuration) -> Vec<String> {
    let tags = configuration.section("tags").map(|section| configuration.children(section));
    let tags = tags.unwrap_or_default();
    let mut lines = Vec::new();
    if tags.is_empty() {
        lines.push("No tags defined".to_owned());
    }
    for tag in tags {
        lines.push(configuration.id(tag).to_owned());
        lines.extend(
            configuration.children(tag).iter().map(|reference| format!("  {}", configuration.id(*reference))),
        );
    }
    lines
}

/// `pcs stonith level config`.
pub fn levels(configuration: &Configuration) -> Vec<String> {
    let Some(section) = configuration.section("fencing-topology") else { return Vec::new() };
    let mut lines: Vec<String> = Vec::new();
    let mut last = String::new();
    // names, patterns and attributes, each sorted
    let target = |level: NodeId| {
        let attribute = |name| configuration.attribute(level, name);
        match (attribute("target"), attribute("target-pattern")) {
            ("", "") => {
                (2, format!("Target: {}={}", attribute("target-attribute"), attribute("target-value")))
            }
            ("", pattern) => (1, format!("Target (regexp): {pattern}")),
            (node, _) => (0, format!("Target: {node}")),
        }
    };
    let mut levels = configuration.children(section);
    levels
        .sort_by_key(|level| (target(*level), configuration.attribute(*level, "index").parse::<u32>().ok()));
    for level in levels {
        let attribute = |name| configuration.attribute(level, name);
        let (_, target) = target(level);
        if target != last {
            lines.push(target.clone());
            last = target;
        }
        lines.push(format!("  Level {} - {}", attribute("index"), attribute("devices")));
    }
    lines
}

/// The fencing levels below a list of devices; nothing if there are none.
pub fn level_section(configuration: &Configuration) -> Vec<String> {
    let levels = levels(configuration);
    if levels.is_empty() {
        return levels;
    }
    let levels = levels.into_iter().map(|line| format!(" {line}"));
    [String::new(), "Fencing Levels:".to_owned()].into_iter().chain(levels).collect()
}

/// `pcs resource config [R…]` and `pcs stonith config [F…]`: primitives, groups, clones, bundles.
pub fn resources(configuration: &Configuration, only: &[String], fence_devices: bool) -> Vec<String> {
    let mut chosen = chosen(configuration, only, fence_devices);
    let rank = |element: &NodeId| match configuration.name(*element) {
        "primitive" => 0,
        "group" => 1,
        "clone" | "master" => 2,
        _ => 3,
    };
    match only.is_empty() {
        true => chosen.sort_by_key(rank),
        false => chosen.sort_by_key(|element| (rank(element), configuration.id(*element))),
    }
    chosen.into_iter().flat_map(|element| resource(configuration, element)).collect()
}

/// The resources of one family, or those that are named, as the configuration has them.
pub(super) fn chosen(configuration: &Configuration, only: &[String], fence_devices: bool) -> Vec<NodeId> {
    let Some(section) = configuration.section("resources") else { return Vec::new() };
    let mut chosen: Vec<NodeId> = if only.is_empty() && fence_devices {
        configuration.primitives(section)
    } else if only.is_empty() {
        configuration.children(section)
    } else {
        only.iter().filter_map(|id| configuration.resource(id)).collect()
    };
    chosen.retain(|element| {
        change::configuration::RESOURCE_TAGS.contains(&configuration.name(*element))
            && configuration.is_fence_device(*element) == fence_devices
    });
    chosen
}

fn resource(configuration: &Configuration, element: NodeId) -> Vec<String> {
    match configuration.name(element) {
        "primitive" => primitive(configuration, element),
        "bundle" => bundle(configuration, element),
        tag => {
            let title = if tag == "group" { "Group" } else { "Clone" };
            let mut lines = vec![format!("{title}: {}", configuration.id(element))];
            lines.extend(description(configuration, element));
            lines.extend(indented(attribute_sets(configuration, element)));
            for child in configuration.children(element) {
                if change::configuration::RESOURCE_TAGS.contains(&configuration.name(child)) {
                    lines.extend(indented(resource(configuration, child)));
                }
            }
            lines
        }
    }
}

fn primitive(configuration: &Configuration, element: NodeId) -> Vec<String> {
    let attribute = |name| configuration.document.attribute(element, name);
    let agent: Vec<String> = ["class", "provider", "type"]
        .into_iter()
        .filter_map(|name| attribute(name).map(|value| format!("{name}={value}")))
        .collect();
    let agent = match attribute("template") {
        Some(template) => format!("template={template}"),
        None => agent.join(" "),
    };
    let mut lines = vec![format!("Resource: {} ({agent})", configuration.id(element))];
    lines.extend(description(configuration, element));
    lines.extend(indented(attribute_sets(configuration, element)));
    let operations: Vec<NodeId> = configuration
        .children(element)
        .into_iter()
        .filter(|child| configuration.name(*child) == "operations")
        .flat_map(|operations| configuration.children(operations))
        .collect();
    if !operations.is_empty() {
        lines.push("  Operations:".into());
        for operation in operations {
            lines.extend(operation_lines(configuration, operation));
        }
    }
    lines
}

/// The order in which attributes of operations and of the parts of bundles are shown.
const ORDER: [&str; 26] = [
    "image",
    "replicas",
    "replicas-per-host",
    "promoted-max",
    "run-command",
    "network",
    "ip-range-start",
    "control-port",
    "host-interface",
    "host-netmask",
    "add-host",
    "port",
    "internal-port",
    "range",
    "source-dir",
    "source-dir-root",
    "target-dir",
    "options",
    "interval",
    "start-delay",
    "interval-origin",
    "timeout",
    "enabled",
    "record-pending",
    "role",
    "on-fail",
];

/// What an operation or a part of a bundle says besides its name and id.
pub(super) fn attributes(configuration: &Configuration, element: NodeId) -> Vec<(String, String)> {
    let all = configuration.document.attributes(element);
    let shown = all.filter(|(name, _)| !matches!(*name, "id" | "name")).map(|(name, value)| {
        let name = if name == "masters" { "promoted-max" } else { name };
        (name.to_owned(), super::words::operation_value(name, value))
    });
    let mut shown: Vec<(String, String)> = shown.collect();
    shown.sort_by_key(|(name, _)| ORDER.iter().position(|known| known == name).unwrap_or(ORDER.len()));
    shown
}

fn shown_attributes(configuration: &Configuration, element: NodeId) -> Vec<String> {
    attributes(configuration, element)
        .iter()
        .map(|(name, value)| format!("{name}={}", quoted(value)))
        .collect()
}

fn description(configuration: &Configuration, element: NodeId) -> Option<String> {
    let text = configuration.document.attribute(element, "description").filter(|text| !text.is_empty());
    text.map(|text| format!("  Description: {text}"))
}

fn operation_lines(configuration: &Configuration, operation: NodeId) -> Vec<String> {
    let options = shown_attributes(configuration, operation);
    let name = configuration.attribute(operation, "name");
    let mut lines = vec![format!("    {name}: {}", configuration.id(operation))];
    lines.extend(options.into_iter().map(|option| format!("      {option}")));
    for set in configuration.children(operation) {
        lines.extend(
            configuration.pairs(set).iter().map(|(name, value)| format!("      {name}={}", quoted(value))),
        );
    }
    lines
}

/// What makes a clone one that can be promoted.
const PROMOTABLE: [&str; 2] = ["promotable", "true"];

fn attribute_sets(configuration: &Configuration, element: NodeId) -> Vec<String> {
    let mut lines = Vec::new();
    // an older kind of clone, which says by its name what others have an option for
    let mut is_master = configuration.name(element) == "master";
    for (tag, title) in [
        ("instance_attributes", "Attributes"),
        ("meta_attributes", "Meta Attributes"),
        ("utilization", "Utilization"),
    ] {
        for set in configuration.children(element) {
            if configuration.name(set) != tag {
                continue;
            }
            let mut pairs = configuration.pairs(set);
            if tag == "meta_attributes" && std::mem::take(&mut is_master) {
                pairs.push(PROMOTABLE.map(str::to_owned).into());
            }
            let rule = configuration.child(set, "rule");
            if pairs.is_empty() && rule.is_none() {
                continue;
            }
            pairs.sort();
            lines.push(format!("{title}: {}", configuration.id(set)));
            lines.extend(pairs.iter().map(|(name, value)| format!("  {name}={}", quoted(value))));
            lines.extend(rule.into_iter().flat_map(|rule| indented(rule_lines(configuration, rule))));
        }
    }
    if is_master {
        lines.extend(["Meta Attributes:".to_owned(), format!("  {}", PROMOTABLE.join("="))]);
    }
    lines
}

fn bundle(configuration: &Configuration, element: NodeId) -> Vec<String> {
    let mut lines = vec![format!("Bundle: {}", configuration.id(element))];
    lines.extend(description(configuration, element));
    let inline = |child: NodeId| shown_attributes(configuration, child).join(" ");
    for child in configuration.children(element) {
        match configuration.name(child) {
            "docker" => lines.push(format!("  Docker: {}", inline(child))),
            "podman" => lines.push(format!("  Podman: {}", inline(child))),
            "rkt" => lines.push(format!("  Rkt: {}", inline(child))),
            "network" => {
                lines.extend(
                    Some(inline(child)).filter(|it| !it.is_empty()).map(|it| format!("  Network: {it}")),
                );
                let ports = configuration.children(child);
                if !ports.is_empty() {
                    lines.push("  Port Mapping:".into());
                    lines.extend(
                        ports
                            .iter()
                            .map(|port| format!("    {} ({})", inline(*port), configuration.id(*port))),
                    );
                }
            }
            "storage" => {
                lines.push("  Storage Mapping:".into());
                lines.extend(
                    configuration
                        .children(child)
                        .iter()
                        .map(|mapping| format!("    {} ({})", inline(*mapping), configuration.id(*mapping))),
                );
            }
            _ => {}
        }
    }
    lines.extend(indented(attribute_sets(configuration, element)));
    let inner = configuration.child(element, "primitive");
    lines.extend(inner.into_iter().flat_map(|inner| indented(resource(configuration, inner))));
    lines
}

fn rule_lines(configuration: &Configuration, rule: NodeId) -> Vec<String> {
    let mut head = "Rule:".to_owned();
    for name in ["boolean-op", "score"] {
        if let Some(value) = configuration.document.attribute(rule, name) {
            head.push_str(&format!(" {name}={value}"));
        }
    }
    let mut lines = vec![head];
    for child in configuration.children(rule) {
        if configuration.name(child) == "rule" {
            lines.extend(indented(rule_lines(configuration, child)));
        } else {
            lines.push(format!("  Expression: {}", rule_text::shown(configuration, child)));
        }
    }
    lines
}
