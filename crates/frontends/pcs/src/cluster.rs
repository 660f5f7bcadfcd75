//! `pcs cluster …`, as far as it is about this host and its cluster.

use std::process::ExitCode;

use change::Configuration;
use commands::outlook::Outlook;
use commands::place::Place;
use commands::{Problem, Session};

use super::wording::Told;
use super::words::{Options, Result};

/// `cluster start [--all | N…]` with the demonstration: the daemons of its nodes.
pub fn start_demo(demo: &Place, options: &Options, nodes: &[&str]) -> Result<ExitCode> {
    let names = if options.flag("--all") {
        demo.node_names()
    } else if nodes.is_empty() {
        demo.local_node().into_iter().collect()
    } else {
        nodes.iter().map(|node| (*node).to_owned()).collect()
    };
    for name in names {
        println!("{name}: Starting Cluster...");
        demo.start(&name)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Warns of nodes that rely on their watchdog and are about to stop with unmanaged resources running (rule 4.59.9).
pub fn warn_of_disarmed_watchdogs(options: &Options, names: &[&str]) -> Result<()> {
    let mut session = Session::open(None)?;
    let (here, document) = (session.client()?.status().map_err(Problem::from)?.node, session.cib()?);
    let is_named =
        |name: &str| options.flag("--all") || names.contains(&name) || names.is_empty() && name == here;
    for warning in commands::fencing::disarming_warnings(&document, is_named) {
        eprintln!("Warning: {warning}");
    }
    Ok(())
}

/// `cluster stop [--all | N…]` where no systemd looks after the daemons: resources are stopped in order, then the daemon ends.
pub fn stop(session: &mut Session, options: &Options, nodes: &[&str]) -> Result<ExitCode> {
    let client = session.client()?;
    let status = client.status().map_err(Problem::from)?;
    let members: Vec<&api::Member> = status.members.iter().filter(|member| member.member).collect();
    let names: Vec<String> = if options.flag("--all") {
        // this node last: its daemon carries the requests
        let mut names: Vec<String> = members.iter().map(|member| member.name.clone()).collect();
        names.sort_by_key(|name| *name == status.node);
        names
    } else if nodes.is_empty() {
        vec![status.node.clone()]
    } else {
        nodes.iter().map(|node| (*node).to_owned()).collect()
    };
    if status.quorate
        && !options.force
        && host::votes::stop_loses_quorum(&host::votes::of_status(&status), &names)
    {
        return Err("Stopping the node will cause a loss of the quorum, use --force to override".into());
    }
    for name in names {
        println!("{name}: Stopping Cluster (systole)...");
        let shutdown = api::Operation::Shutdown { now: false };
        if name == status.node {
            session.client()?.operate(&shutdown).map_err(Problem::from)?;
        } else {
            let demo = Place::of_environment().ok_or(
                "the daemon here was started by hand; run 'pcs cluster stop' on each of the other hosts",
            )?;
            demo.client(&name)?.operate(&shutdown).map_err(Problem::from)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// `cluster verify [--full]`: also that the cluster could do something with it as it is.
pub fn verify(session: &mut Session, full: bool) -> Result<ExitCode> {
    let document = session.cib()?;
    let conflicts = commands::conflicts::warnings(None, &Configuration::new(document.clone()));
    conflicts.iter().for_each(|text| eprintln!("Warning: {text}"));
    let findings = change::findings::findings(&document, commands::clock::now());
    let mut found: Vec<String> = (findings.iter())
        .map(|finding| format!("{}: {}", if finding.is_error { "error" } else { "warning" }, finding.text))
        .collect();
    found.extend(helpless(&document)?);
    if found.is_empty() {
        return Ok(ExitCode::SUCCESS);
    }
    if findings.iter().all(|finding| !finding.is_error) && !full {
        found = vec![
            "Warnings found during check: config may not be valid\n\nUse --full for more details.".into(),
        ];
    }
    Err(Told::default().refuse(format!("invalid cib:\n{}", found.join("\n"))))
}

/// A cluster that has nodes to fence and may not: it does nothing at all.
fn helpless(document: &xml::Document) -> Result<Option<String>> {
    let has_quorum = document.attribute(document.root(), "have-quorum").is_some_and(|value| value == "1");
    let mut outlook = Outlook::of(document)?;
    outlook.status.nodes.retain(|node| node.unclean);
    let lost = commands::status::node_lines(&outlook);
    let is_used = !Configuration::new(document.clone()).resources().is_empty();
    let text = "warning: without quorum nothing is fenced or started, and these nodes are unclean";
    Ok((!has_quorum && is_used && !lost.is_empty()).then(|| format!("{text}:\n{}", lost.join("\n"))))
}
