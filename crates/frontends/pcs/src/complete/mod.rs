//! Completion in the shell. The usage says what may come next; placeholders are filled from the cluster and the agents.

mod grammar;

use std::cell::LazyCell;

use change::Configuration;
use change::catalog::{AgentName, Catalog};
use cib::options::{CLUSTER_OPTIONS, RESOURCE_META_ATTRIBUTES};
use commands::Session;
use commands::local_agents::LocalAgents;

use super::{listing, strs, table, words};
use grammar::AGENT;

/// What a placeholder mentions, and the elements whose ids can stand there.
const IDS: [(&str, &[&str]); 12] = [
    ("resource", &change::configuration::RESOURCE_TAGS),
    ("group id", &["group"]),
    ("bundle id", &["bundle"]),
    ("tag id", &["tag"]),
    ("operation id", &["op"]),
    ("constraint id", &["rsc_location", "rsc_colocation", "rsc_order", "rsc_ticket"]),
    ("rule id", &["rule"]),
    ("alert id", &["alert"]),
    ("recipient id", &["recipient"]),
    ("role id", &["acl_role"]),
    ("permission id", &["acl_permission"]),
    ("username", &["acl_target"]),
];

/// What can follow these words (without `pcs`). The caller keeps those that start with the word that is `begun`.
pub fn candidates(typed: &[String], begun: &str) -> Vec<String> {
    let Ok((options, words)) = words::split(typed) else { return Vec::new() };
    if begun.starts_with('-') {
        let options = table::find(&words).into_iter().flat_map(|call| call.command.options());
        return options.chain(["--help"]).map(str::to_owned).collect();
    }
    let words = strs(&words);
    let Some((group, rest)) = words.split_first() else {
        return table::GROUPS.iter().map(|group| group.name.to_owned()).collect();
    };
    let configuration = LazyCell::new(|| {
        let cib = Session::open(options.file.as_deref()).and_then(|mut session| session.cib());
        Configuration::new(cib.unwrap_or_else(|_| xml::Document::new("cib")))
    });
    let fill = |word: &str| match word.split_once('=') {
        Some(("node", _)) => {
            configuration.all_node_names().iter().map(|node| format!("node={node}")).collect()
        }
        Some((name, _)) if !name.contains('<') => vec![format!("{name}=")],
        None if !word.contains('<') => word.split('|').map(str::to_owned).collect(),
        // a new name
        _ if rest.last() == Some(&"create") => Vec::new(),
        _ => values(word, &words, &configuration),
    };
    let entries = table::Group::named(group).into_iter().flat_map(table::Group::entries);
    entries.flat_map(|entry| grammar::expected(entry.syntax, rest)).flat_map(fill).collect()
}

fn values(placeholder: &str, words: &[&str], configuration: &Configuration) -> Vec<String> {
    let agents = |fencing: bool| {
        LocalAgents::default().list().into_iter().filter(move |it| (it.class == "stonith") == fencing)
    };
    let assigned = if placeholder.contains('=') { "=" } else { "" };
    let all = |names: &[&str]| names.iter().map(|name| format!("{name}{assigned}")).collect();
    match placeholder.split('=').next().unwrap_or_default() {
        AGENT => agents(false).map(|agent| agent.to_string()).collect(),
        "<stonith agent>" | "<stonith device type>" => agents(true).map(|agent| agent.kind).collect(),
        "<parameter>" => parameters(words, configuration).unwrap_or_default(),
        "<property>" => all(&CLUSTER_OPTIONS.iter().map(listing::property_name).collect::<Vec<_>>()),
        "<name>" if words.contains(&"meta") => {
            all(&RESOURCE_META_ATTRIBUTES.iter().map(|it| it.name).collect::<Vec<_>>())
        }
        "<action>" if words.contains(&"order") => all(&["start", "stop", "promote", "demote"]),
        "<action>" => all(&["monitor", "start", "stop", "promote", "demote"]),
        "<option>" if words.contains(&"op") => all(&["interval", "timeout", "on-fail", "role", "enabled"]),
        "<role>" => all(&["Promoted", "Unpromoted"]),
        "<stonith id>" => {
            let devices =
                configuration.resources().into_iter().filter(|it| configuration.is_fence_device(*it));
            devices.map(|device| configuration.id(device).to_owned()).collect()
        }
        name if name.contains("node") || name == "<target>" => configuration.all_node_names(),
        name => {
            let is_meant =
                |tag| IDS.iter().any(|(mention, tags)| name.contains(mention) && tags.contains(&tag));
            let elements =
                configuration.document.root_element().descendants().filter(|it| is_meant(it.name()));
            elements.filter_map(|it| it.attr("id")).map(str::to_owned).collect()
        }
    }
}

/// `NAME=` for each parameter of the agent that the command is about.
fn parameters(words: &[&str], configuration: &Configuration) -> Option<Vec<String>> {
    let catalog = LocalAgents::default();
    let agent = match words {
        ["stonith", "create", _, kind, ..] => AgentName::parse(&format!("stonith:{kind}"))?,
        [_, "create", _, name, ..] => AgentName::parse(name).or_else(|| catalog.find(name).pop())?,
        [_, _, id, ..] => configuration.agent(configuration.resource(id)?),
        _ => return None,
    };
    let parameters = catalog.metadata(&agent).ok()?.parameters.into_iter().filter(|it| !it.deprecated);
    Some(parameters.map(|parameter| format!("{}=", parameter.name)).collect())
}
