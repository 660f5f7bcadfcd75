//! `resource restart` and `resource debug-…`: checked here, carried out by `crm_resource`.

use std::process::ExitCode;

use change::Configuration;
use change::clones::clone_around;
use change::configuration::RESOURCE_TAGS;
use commands::outlook::Outlook;
use commands::{Problem, Session, own};
use xml::NodeId;

use super::Context;
use super::words::{Failure, Result};

/// `restart R [NODE]`.
pub(crate) fn restart(context: &Context<'_>, words: &[&str]) -> Result<ExitCode> {
    let (asked, node) = match words {
        [] => return Err("You must specify a resource to restart".into()),
        [id] => (*id, None),
        [id, node] => (*id, Some(*node)),
        _ => return Err(Failure::words()),
    };
    let mut session = context.session()?;
    // on a file nothing would ever stop
    session.client()?;
    let configuration = Configuration::new(session.cib()?);
    let clone = clone_around(&configuration, find(&configuration, asked)?);
    let id = clone.map_or(asked, |clone| configuration.id(clone));
    if id != asked {
        eprintln!(
            "Warning: using {id}... (if a resource is a clone or bundle you must use the clone or bundle name)"
        );
    }
    if node.is_some() && clone.is_none() {
        return Err("can only restart on a specific node for a clone or bundle resource".into());
    }
    let timeout = format!("{}s", context.options.wait.flatten().unwrap_or(3600));
    let mut words = vec!["--restart", "--resource", id, "--timeout", &timeout];
    words.extend(node.into_iter().flat_map(|node| ["--node", node]));
    let ended = own::ask("crm_resource", &words);
    report_new_failures(&configuration, &Outlook::current(&session.cib()?)?, id)?;
    if ended.code != 0 {
        return Err(ended.stderr.trim_end().into());
    }
    eprintln!("{id} successfully restarted");
    Ok(ExitCode::SUCCESS)
}

/// For `crm_resource`, a restart has also succeeded if the resource failed and was recovered elsewhere.
fn report_new_failures(before: &Configuration, now: &Outlook, id: &str) -> Result<()> {
    let (parts, earlier) =
        (before.primitives(find(before, id)?), Outlook::current(&before.document)?.fail_counts);
    let new = now.fail_counts.iter().filter(|it| {
        parts.iter().any(|part| before.id(*part) == cib::base_name(&it.resource))
            && it.count
                > earlier
                    .iter()
                    .find(|old| old.resource == it.resource && old.node == it.node)
                    .map_or(0, |old| old.count)
    });
    let nodes = Vec::from_iter(std::collections::BTreeSet::from_iter(new.map(|it| &*it.node))).join(", ");
    if nodes.is_empty() {
        return Ok(());
    }
    let active = now.active_on(id).join(", ");
    let state =
        if active.is_empty() { "it is stopped".to_owned() } else { format!("it is now active on {active}") };
    Err(format!("the restart of {id} failed on {nodes}, and {state}: 'systole incidents' shows why").into())
}

fn find(configuration: &Configuration, id: &str) -> Result<NodeId> {
    configuration
        .resource(id)
        .ok_or_else(|| format!("unable to find a resource/clone/group/bundle: {id}").into())
}

/// `debug-start R` and the like: runs the agent here, once, outside the cluster's control.
pub(crate) fn debug(context: &Context<'_>, verb: &str, words: &[&str]) -> Result<ExitCode> {
    let action = match verb.trim_start_matches("debug-") {
        "monitor" => "check",
        action @ ("start" | "stop" | "promote" | "demote") => action,
        _ => return Err(Failure::words()),
    };
    let id = match words {
        [] => return Err(format!("You must specify a resource to {verb}").into()),
        [id] => *id,
        _ => return Err(Failure::words()),
    };
    let mut session = context.session()?;
    let configuration = Configuration::new(session.cib()?);
    let element = find(&configuration, id)?;
    if configuration.name(element) != "primitive" {
        return Err(format!("unable to {verb} {}", members_instead(&configuration, element)).into());
    }
    if !context.options.force {
        let outlook = Outlook::current(&configuration.document)?;
        // instances of a clone are meant to run on several nodes
        let exclusive = match (action, clone_around(&configuration, element)) {
            ("start", None) => outlook.active_on(id),
            ("promote", _) => outlook.promoted_on(id),
            _ => Vec::new(),
        };
        refuse_second(&mut session, verb, id, exclusive)?;
    }
    let action = format!("--force-{action}");
    let mut words = vec!["--resource", id, &action, "--force"];
    words.extend(context.options.flag("--full").then_some("-VV"));
    Ok(ExitCode::from(own::run_on(session.file(), "crm_resource", &words)))
}

fn members_instead(configuration: &Configuration, collective: NodeId) -> String {
    let members =
        configuration.document.element(collective).children().filter(|it| RESOURCE_TAGS.contains(&it.name()));
    let members = members.filter_map(|it| it.attr("id")).collect::<Vec<_>>().join(",");
    match configuration.name(collective) {
        "group" => format!("a group, try one of the group's resource(s) ({members})"),
        "bundle" if members.is_empty() => "a bundle".to_owned(),
        "bundle" => format!("a bundle, try the bundle's resource: {members}"),
        _ => format!("a clone, try the clone's resource: {members}"),
    }
}

fn refuse_second(session: &mut Session, verb: &str, id: &str, mut nodes: Vec<String>) -> Result<()> {
    if let Ok(client) = session.client() {
        let here = client.status().map_err(Problem::from)?.node;
        nodes.retain(|node| *node != here);
    }
    if nodes.is_empty() {
        return Ok(());
    }
    let nodes = nodes.join(", ");
    Err(format!("unable to {verb}: '{id}' runs on {nodes}, and would run twice, use --force to override")
        .into())
}
