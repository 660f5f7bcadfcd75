//! Clusters that start and stop, on this host and on others (rules 5d.8.3 and 6.5).

use std::process::ExitCode;

use commands::Session;
use commands::place::Place;
use host::facts::Facts;
use host::fleet::{Answers, Fleet};
use host::plan::{Action, Plan};
use host::wire::{Answer, Job, Request};

use super::voice::Lines;
use crate::words::{Options, Result};

/// Seconds that nodes have to start, where `--wait` names none.
const START_PATIENCE: u64 = 15 * 60;

/// `cluster start [--all | N…] [--wait[=n]]`.
pub fn start(options: &Options, names: &[&str]) -> Result<ExitCode> {
    if options.flag("--dry-run") {
        return show(options, names, &[Job::Start]);
    }
    if let Some(demo) = Place::of_environment() {
        return crate::cluster::start_demo(&demo, options, names);
    }
    let hosts = super::chosen(options, names)?;
    let fleet = super::fleet()?;
    let (told, hosts) = addressed(&fleet, hosts);
    for host in &hosts {
        println!("{}Starting Cluster...", if told { format!("{host}: ") } else { String::new() });
    }
    let code = tell(fleet.ask_all(&hosts, &Request::Run(Job::Start)), None);
    if let Some(limit) = options.wait.filter(|_| code == ExitCode::SUCCESS) {
        let mut plan = Plan::default();
        let seconds = limit.unwrap_or(START_PATIENCE);
        plan.add(&hosts, Action::AwaitOnline { seconds, seen: hosts.clone() });
        plan.run(&fleet, &mut Lines).map_err(host::cluster::Failure::Stopped)?;
    }
    Ok(code)
}

fn show(options: &Options, names: &[&str], jobs: &[Job]) -> Result<ExitCode> {
    let named = Some(super::chosen(options, names)?).filter(|hosts| !hosts.is_empty());
    super::show(
        &named.unwrap_or_else(|| vec![host::identity::host_name()]),
        jobs.iter().copied().map(Request::Run),
    )
}

/// The named hosts, or this one; and whether they were named.
fn addressed(fleet: &Fleet, hosts: Vec<String>) -> (bool, Vec<String>) {
    match hosts.is_empty() {
        true => (false, vec![fleet.identity().name.clone()]),
        false => (true, hosts),
    }
}

/// Prints what went wrong, and what is done where it is said.
fn tell(answers: Answers, done: Option<&str>) -> ExitCode {
    let mut code = ExitCode::SUCCESS;
    for (host, answer) in answers {
        if let Ok(Answer::Note(text)) = &answer {
            text.lines().for_each(|line| eprintln!("{host}: {line}"));
        }
        match (answer, done) {
            (Ok(_), Some(done)) => println!("{host}: {done}"),
            (Ok(_), None) => {}
            (Err(trouble), _) => {
                eprintln!("Error: {host}: {trouble}");
                code = ExitCode::FAILURE;
            }
        }
    }
    code
}

/// `cluster stop [--all | N…] [--force]`: first the managers of all named nodes, which stop or move their resources;
/// then Corosync.
pub fn stop(options: &Options, names: &[&str]) -> Result<ExitCode> {
    let mut parts = vec![(Job::StopManager, "pacemaker"), (Job::StopCorosync, "corosync")];
    if options.flag("--pacemaker") || options.flag("--corosync") {
        parts.retain(|(_, part)| options.flag(&format!("--{part}")));
    }
    if options.flag("--dry-run") {
        return show(options, names, &parts.iter().map(|(job, _)| *job).collect::<Vec<_>>());
    }
    // without a local daemon there is only the warning in the node's log
    let _ = crate::cluster::warn_of_disarmed_watchdogs(options, names);
    if Place::of_environment().is_some() || runs_by_hand() {
        return crate::cluster::stop(&mut Session::open(None)?, options, names);
    }
    let fleet = super::fleet()?;
    let (told, hosts) = addressed(&fleet, super::chosen(options, names)?);
    if !options.force
        && parts.iter().any(|(job, _)| *job == Job::StopCorosync)
        && loses_quorum(&fleet.ask_all(&hosts, &Request::Check { addresses: Vec::new() }), &hosts)
    {
        return Err("Stopping the node will cause a loss of the quorum, use --force to override".into());
    }
    let mut code = ExitCode::SUCCESS;
    for (job, part) in parts {
        for host in &hosts {
            let host = if told { format!("{host}: ") } else { String::new() };
            println!("{host}Stopping Cluster ({part})...");
        }
        if tell(fleet.ask_all(&hosts, &Request::Run(job)), None) != ExitCode::SUCCESS {
            code = ExitCode::FAILURE;
        }
    }
    Ok(code)
}

/// A daemon that was started without systemd is told over its own socket.
fn runs_by_hand() -> bool {
    let (_, manager) = host::running();
    !manager && client_answers()
}

fn client_answers() -> bool {
    Session::open(None).is_ok_and(|mut session| session.client().is_ok())
}

/// Whether nodes go on without these, and too few of them.
fn loses_quorum(answers: &Answers, stopping: &[String]) -> bool {
    answers.values().any(|answer| match answer {
        Ok(Answer::Facts(facts)) => {
            facts.node.as_ref().is_some_and(|node| node.loses_quorum_without(stopping))
        }
        _ => false,
    })
}

/// `cluster enable|disable [--all | N…]`.
pub fn set_enabled(options: &Options, names: &[&str], enabled: bool) -> Result<ExitCode> {
    let fleet = super::fleet()?;
    let (told, hosts) = addressed(&fleet, super::chosen(options, names)?);
    let (job, done) =
        if enabled { (Job::Enable, "Cluster Enabled") } else { (Job::Disable, "Cluster Disabled") };
    if options.flag("--dry-run") {
        return show(options, names, &[job]);
    }
    Ok(tell(fleet.ask_all(&hosts, &Request::Run(job)), told.then_some(done)))
}

/// `cluster kill`.
pub fn kill() -> Result<ExitCode> {
    let fleet = super::fleet()?;
    Ok(tell(fleet.ask_all(std::slice::from_ref(&fleet.identity().name), &Request::Run(Job::Kill)), None))
}

/// `cluster destroy [--all]`.
pub fn destroy(options: &Options) -> Result<ExitCode> {
    let fleet = super::fleet()?;
    let hosts = match options.flag("--all") {
        true => super::chosen(options, &[])?,
        false => vec![fleet.identity().name.clone()],
    };
    if options.flag("--dry-run") {
        return super::show(
            &hosts,
            [Request::Run(Job::StopManager), Request::Run(Job::Disable), Request::Leave { alone: false }],
        );
    }
    options.confirm(&format!("This will destroy the cluster configuration on: {}", hosts.join(", ")))?;
    println!("Shutting down pacemaker/corosync services...");
    // with all managers gone first, nobody moves resources to hosts that are about to go as well
    let managed: Vec<String> = fleet
        .ask_all(&hosts, &Request::Check { addresses: Vec::new() })
        .into_iter()
        .filter(|(_, answer)| matches!(answer, Ok(Answer::Facts(facts)) if runs(facts)))
        .map(|(host, _)| host)
        .collect();
    // failures are printed, but only the last request decides the exit code
    _ = tell(fleet.ask_all(&managed, &Request::Run(Job::StopManager)), None);
    _ = tell(fleet.ask_all(&hosts, &Request::Run(Job::Disable)), None);
    println!("Removing all cluster configuration files...");
    let done = options.flag("--all").then_some("Successfully destroyed cluster");
    Ok(tell(fleet.ask_all(&hosts, &Request::Leave { alone: false }), done))
}

fn runs(facts: &Facts) -> bool {
    facts.manager_runs
}
