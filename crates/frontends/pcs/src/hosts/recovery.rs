//! `pcs dr`: two clusters know each other as primary and recovery site, and show each other's status. Nothing fails over by it.

use std::process::ExitCode;

use host::Places;
use host::fleet::Fleet;
use host::plan::Plan;
use host::sites::{self, Sites};
use host::wire::{Answer, Request};

use super::{fleet, with_command};
use crate::wording::Told;
use crate::words::{Options, Result};

pub fn configured() -> Result<Sites> {
    let sites = if local_nodes().is_empty() { None } else { sites::read(&Places::system())? };
    sites.ok_or_else(|| Told::default().refuse("Disaster-recovery is not configured"))
}

fn local_nodes() -> Vec<String> {
    host::facts::nodes(&Places::system())
}

fn role(is_primary: bool) -> &'static str {
    if is_primary { "Primary" } else { "Recovery" }
}

pub fn show(sites: &Sites) {
    println!(
        "Local site:\n  Role: {}\nRemote site:\n  Role: {}\n  Nodes:",
        role(sites.is_primary),
        role(!sites.is_primary)
    );
    sites.remote.iter().for_each(|node| println!("    {node}"));
}

pub fn set(options: &Options, node: &str) -> Result<()> {
    if sites::read(&Places::system())?.is_some() {
        return Err("Disaster-recovery already configured".into());
    }
    let named = [node.to_owned()];
    if local_nodes().contains(&named[0]) {
        return Err(format!("Node '{node}' is part of local cluster").into());
    }
    let fleet = fleet()?;
    let looked = with_command(options, |command| command.look(&fleet, &named, Vec::new(), false))?;
    let cluster =
        looked.get(node).and_then(|facts| facts.cluster.as_ref()).filter(|cluster| !cluster.is_example);
    store(
        options,
        &cluster.ok_or_else(|| format!("{node} is not in a cluster: set the recovery site up first"))?.nodes,
        true,
    )
}

/// Links the nodes of both sites, or lets them forget each other. This site comes last, so that the command can be repeated.
pub fn store(options: &Options, remote: &[String], are_linked: bool) -> Result<()> {
    let fleet = fleet()?;
    with_command(options, |command| {
        let (local, mut plan) = (command.nodes()?, Plan::default());
        for (nodes, others, is_primary) in [(remote, &local[..], false), (&local[..], remote, true)] {
            let looked = command.look(&fleet, nodes, Vec::new(), command.skip_offline)?;
            let sites = are_linked.then(|| Sites { is_primary, remote: others.to_vec() });
            plan.then(&Vec::from_iter(looked.into_keys()), Request::PutSites(sites));
        }
        command.carry_out(&fleet, &plan)
    })
}

pub fn status(options: &Options, sites: &Sites) -> Result<ExitCode> {
    let (fleet, mut is_whole) = (fleet()?, true);
    let request =
        Request::Status { full: options.flag("--full"), hide_inactive: options.flag("--hide-inactive") };
    for (title, is_primary, nodes) in [
        ("--- Local", sites.is_primary, &local_nodes()),
        ("\n\n--- Remote", !sites.is_primary, &sites.remote),
    ] {
        println!("{title} cluster - {} site ---", role(is_primary));
        let text = nodes.iter().find_map(|node| status_of(&fleet, node, &request));
        println!(
            "{}",
            text.as_deref().map_or("Error: Unable to get status of the cluster from any node", str::trim)
        );
        is_whole &= text.is_some();
    }
    if is_whole { Ok(ExitCode::SUCCESS) } else { Err("Unable to get status of all sites".into()) }
}

fn status_of(fleet: &Fleet, node: &str, request: &Request) -> Option<String> {
    match fleet.ask(node, request).inspect_err(|trouble| eprintln!("Warning: {node}: {trouble}")) {
        Ok(Answer::Note(text)) => Some(text),
        _ => None,
    }
}
