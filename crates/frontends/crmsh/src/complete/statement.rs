//! What may come next in a statement of the configure language.

use change::catalog::{AgentMetadata, Catalog};
use cib::options::{CLUSTER_OPTIONS, OPERATION_ATTRIBUTES, OptionInfo, RESOURCE_META_ATTRIBUTES, find};

use super::Known;
use crate::lookup::Installed;

const PARTS: [&str; 5] = ["params", "meta", "utilization", "op", "operations"];

/// `NAME=` for each option.
fn assignments(options: &[OptionInfo]) -> Vec<String> {
    options.iter().filter(|option| !option.generated).map(|option| format!("{}=", option.name)).collect()
}

pub(super) fn names(options: &[OptionInfo]) -> Vec<String> {
    options.iter().map(|option| option.name.to_owned()).collect()
}

/// Types as people write them, and full names where these say less.
pub(super) fn agents(agents: &Installed) -> Vec<String> {
    let all = agents.catalog().list().into_iter();
    let is_usual = |agent: &change::catalog::AgentName| agent.provider.as_deref() == Some("heartbeat");
    all.flat_map(|agent| {
        let short = is_usual(&agent).then(|| agent.kind.clone());
        short.into_iter().chain([agent.to_string()])
    })
    .collect()
}

/// Values that an option takes, behind its name.
fn values(options: &'static [OptionInfo], begun: &str) -> Option<Vec<String>> {
    let (name, _) = begun.split_once('=')?;
    let option = find(options, name)?;
    let words: Vec<&str> = match option.kind {
        cib::options::OptionKind::Boolean => vec!["true", "false"],
        kind => kind.words().to_vec(),
    };
    Some(words.into_iter().map(|word| format!("{name}={word}")).collect())
}

fn settings(options: &'static [OptionInfo], begun: &str) -> Vec<String> {
    values(options, begun).unwrap_or_else(|| assignments(options))
}

fn words(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}

/// `given` are the words behind the statement's own.
pub(super) fn next(
    known: &Known,
    installed: &Installed,
    statement: &str,
    given: &[&str],
    begun: &str,
) -> Vec<String> {
    match (statement, given.len()) {
        ("property", _) => settings(CLUSTER_OPTIONS, begun),
        ("rsc_defaults", _) => settings(RESOURCE_META_ATTRIBUTES, begun),
        ("op_defaults", _) => settings(OPERATION_ATTRIBUTES, begun),
        ("node", 0) => known.nodes.clone(),
        ("node", _) => words(&["attributes", "utilization"]),
        ("monitor", 0) => known.ids(|kind| kind == "primitive"),
        ("fencing_topology", _) => {
            let nodes = known.nodes.iter().map(|node| format!("{node}:"));
            nodes.chain(fence_devices(known)).collect()
        }
        (_, 0) => Vec::new(),
        ("primitive" | "rsc_template", 1) => {
            let templates = known.ids(|kind| kind == "rsc_template").into_iter().map(|id| format!("@{id}"));
            templates.chain(agents(installed)).collect()
        }
        ("primitive" | "rsc_template", _) => body(known, installed, given, begun),
        ("group", _) | ("clone" | "ms", 1) => {
            let free = known.ids(|kind| kind == "primitive" || (kind == "group" && statement != "group"));
            free.into_iter().chain(words(&["meta"])).collect()
        }
        ("clone" | "ms", _) => [words(&["meta"]), settings(RESOURCE_META_ATTRIBUTES, begun)].concat(),
        ("bundle", 1) => words(&["podman", "docker"]),
        ("bundle", _) => {
            words(&["network", "storage", "port-mapping", "storage-mapping", "meta", "primitive"])
        }
        ("location", 1) | ("tag", _) => known.resources(),
        ("location", 2) => words(&["rule", "inf:", "-inf:", "100:", "resource-discovery="]),
        ("location", _) if given.last().is_some_and(|word| word.ends_with(':')) => known.nodes.clone(),
        ("location", _) => words(&["and", "or", "eq", "ne", "lt", "gt", "defined", "not_defined", "#uname"]),
        ("colocation", 1) => words(&["inf:", "-inf:"]),
        ("order", 1) => words(&["Mandatory:", "Optional:", "Serialize:"]),
        ("order" | "colocation" | "rsc_ticket", _) => constrained(known, statement, begun),
        ("acl_target", _) => known.ids(|kind| kind == "role"),
        ("role", _) => {
            words(&["read", "write", "deny", "xpath:", "ref:", "type:", "status", "cib", "property"])
        }
        ("alert", _) => words(&["attributes", "meta", "select", "to"]),
        _ => Vec::new(),
    }
}

fn fence_devices(known: &Known) -> Vec<String> {
    let is_device =
        |object: &&language::Listed| known.document.attribute(object.element, "class") == Some("stonith");
    known.objects.iter().filter(is_device).map(|object| object.id.clone()).collect()
}

/// Resources, with their roles or actions once the colon is there.
fn constrained(known: &Known, statement: &str, begun: &str) -> Vec<String> {
    let details: &[&str] = if statement == "order" {
        &["start", "stop", "promote", "demote"]
    } else {
        &["Promoted", "Unpromoted", "Started"]
    };
    match begun.split_once(':') {
        Some((resource, _)) => details.iter().map(|detail| format!("{resource}:{detail}")).collect(),
        None => known.resources(),
    }
}

/// Behind a primitive's agent.
fn body(known: &Known, installed: &Installed, given: &[&str], begun: &str) -> Vec<String> {
    let part = given.iter().rposition(|word| PARTS.contains(word));
    let metadata = metadata(known, installed, given[1]);
    let parameters = || {
        let names =
            metadata.iter().flat_map(|metadata| &metadata.parameters).map(|one| format!("{}=", one.name));
        names.filter(|name| !given.iter().any(|word| word.starts_with(name))).collect::<Vec<_>>()
    };
    let found = match part.map(|at| (given[at], given.len() - at)) {
        None | Some(("params", _)) => parameters(),
        Some(("meta", _)) => settings(RESOURCE_META_ATTRIBUTES, begun),
        Some(("op", 1)) => {
            let actions = metadata.iter().flat_map(|metadata| &metadata.actions);
            return actions.map(|action| action.name.clone()).collect();
        }
        Some(("op", _)) => settings(OPERATION_ATTRIBUTES, begun),
        _ => Vec::new(),
    };
    [found, words(&PARTS)].concat()
}

fn metadata(known: &Known, installed: &Installed, agent: &str) -> Option<AgentMetadata> {
    let described =
        agent.strip_prefix('@').and_then(|id| known.objects.iter().find(|object| object.id == id));
    let name = match described {
        Some(template) => {
            let attribute = |name: &str| known.document.attribute(template.element, name);
            let parts = ["class", "provider", "type"].iter().filter_map(|name| attribute(name));
            parts.collect::<Vec<_>>().join(":")
        }
        None => agent.to_owned(),
    };
    installed.metadata(&installed.named(&name)?).ok()
}
