//! The cluster's hosts and their services (rules 5e.8.2 and 6.11).

mod bootstrap;
mod remote;
mod ssh;

use std::process::Command as Process;

use commands::Effect::{ChangesHost, ChangesHostByPlan, Reads, ReadsHost};
use commands::options::{NO_SHORT, Table, flag};
use host::plan::{Action, Plan};
use host::wire::{Job, Request};

use super::{Command, command, ended, refused};
use crate::hosts::{Call, DRY_RUN, call, fleet};
use crate::shell::{Done, Given, Shell, Trouble};

pub const COMMANDS: &[Command] = &[
    command(
        "init",
        ChangesHostByPlan,
        &[],
        "[OPTIONS…] [STAGE]",
        0,
        "create a new cluster, with this host as its first node",
        bootstrap::init,
    ),
    command("join", ChangesHostByPlan, &[], "[OPTIONS…]", 0, "add this host to a cluster", bootstrap::join),
    command(
        "remove",
        ChangesHostByPlan,
        &[],
        "[OPTIONS…] [NODE]",
        0,
        "remove a node or the quorum device",
        bootstrap::remove,
    ),
    command(
        "rename",
        ChangesHostByPlan,
        &[],
        "NAME [--dry-run]",
        1,
        "rename the cluster, effective at its next start",
        rename,
    ),
    command(
        "remote",
        ChangesHost,
        &[],
        "add|remove NODE [ADDRESS] [OPTIONS…]",
        2,
        "add or remove a remote node",
        remote::remote,
    ),
    command(
        "guest",
        ChangesHost,
        &[],
        "add|remove NODE [RESOURCE] [OPTIONS…]",
        2,
        "add or remove a guest node",
        remote::guest,
    ),
    command("status", ReadsHost, &[], "[NODE…]", 0, "services and links of this host", status),
    command("start", ChangesHostByPlan, &[], "[--all] [NODE…]", 0, "start the cluster's services", services),
    command("stop", ChangesHostByPlan, &[], "[--all] [NODE…]", 0, "stop the cluster's services", services),
    command(
        "restart",
        ChangesHostByPlan,
        &[],
        "[--all] [NODE…]",
        0,
        "restart the cluster's services",
        services,
    ),
    command(
        "enable",
        ChangesHostByPlan,
        &[],
        "[--all] [NODE…]",
        0,
        "start the cluster's services at boot",
        services,
    ),
    command(
        "disable",
        ChangesHostByPlan,
        &[],
        "[--all] [NODE…]",
        0,
        "do not start the cluster's services at boot",
        services,
    ),
    command("health", Reads, &[], "[sbd] [OPTIONS…]", 0, "check the hosts and the cluster", health),
    command(
        "run",
        ChangesHost,
        &[],
        "COMMAND [NODE…]",
        1,
        "run a shell command on these nodes, or on all, by ssh",
        ssh::run,
    ),
    command(
        "copy",
        ChangesHost,
        &[],
        "FILE [NODE…]",
        1,
        "copy a file to these nodes, or to all, by ssh",
        ssh::copy,
    ),
    command(
        "diff",
        ReadsHost,
        &[],
        "[--checksum] FILE [NODE…]",
        1,
        "compare a file across nodes, by ssh",
        ssh::diff,
    ),
    refused(
        "crash_test",
        "not supported: 'systole survive' simulates each failure, 'systole fence test NODE' resets a node",
    ),
    refused("geo_init", BY_PCS),
    refused("geo_join", BY_PCS),
    refused("geo_init_arbitrator", BY_PCS),
    command("wait_for_startup", Reads, &[], "[NODE…]", 0, "wait until this node is online", wait),
];

const BY_PCS: &str = "not supported: sites are set up with 'pcs booth setup', 'sync' and 'pull'";

const SERVICES: [&str; 2] = ["corosync.service", "pacemaker.service"];

const ON_NODES: Table = Table {
    tool: "crm cluster",
    effect: ChangesHostByPlan,
    about: "the services of this host, or of the named nodes",
    options: &[flag(NO_SHORT, "all", "On all nodes"), DRY_RUN],
    examples: &["crm cluster start --all"],
};

fn services(shell: &mut Shell, given: &Given<'_>) -> Done {
    let (jobs, result): (&[Job], _) = match given.name() {
        "start" => (&[Job::Start], "started"),
        "stop" => (&[Job::StopManager, Job::StopCorosync], "stopped"),
        "restart" => (&[Job::StopManager, Job::StopCorosync, Job::Start], "started"),
        "enable" => (&[Job::Enable], "is enabled"),
        _ => (&[Job::Disable], "is disabled"),
    };
    call(shell, given, &ON_NODES, |call| {
        let (hosts, mut plan) = (chosen(call)?, Plan::default());
        call.with(|command| command.look(&fleet()?, &hosts, Vec::new(), false))?;
        jobs.iter().for_each(|job| plan.then(&hosts, Request::Run(*job)));
        if jobs.contains(&Job::Start) {
            plan.add(&hosts, Action::AwaitOnline { seconds: 120, seen: hosts.clone() });
        }
        call.run(plan)?;
        hosts.iter().for_each(|host| call.done(format!("The cluster stack {result} on {host}")));
        Ok(())
    })
}

fn chosen(call: &Call) -> Result<Vec<String>, Trouble> {
    match (call.given.has("all"), call.given.words.is_empty()) {
        (true, false) => Err(Trouble::new("Should either use --all or specific node(s)")),
        (false, true) => Ok(vec![fleet()?.identity().name.clone()]),
        _ => call.nodes(),
    }
}

fn rename(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &Table { options: &[DRY_RUN], ..ON_NODES }, |call| {
        let [name] = &call.given.words[..] else { return Err(Trouble::new("one name is expected")) };
        call.carry_out(|command| command.rename(name, false))?;
        call.done("To apply the change, run 'crm cluster restart --all' at a convenient time");
        Ok(())
    })
}

fn health(_: &mut Shell, given: &Given<'_>) -> Done {
    let words = given.texts();
    let refusal = match words[..] {
        [] | ["sbd"] => None,
        _ if words.contains(&"hawk2") => Some(
            "Hawk is not supported, because its server needs Pacemaker's libraries: for the web console, run 'systemctl enable --now systole-console'",
        ),
        _ if words.contains(&"sles16") => {
            Some("the check for SLES 16 is about SUSE's packages: run it with SUSE's crmsh")
        }
        _ => {
            Some("it takes only 'sbd', and changes nothing: 'systole doctor' prints the fix for each finding")
        }
    };
    if let Some(reason) = refusal {
        return Err(Trouble::new(reason));
    }
    let hosts = crate::own::run("host", &[]);
    println!();
    ended(hosts.max(crate::own::run("doctor", &[])))
}

fn status(_: &mut Shell, _: &Given<'_>) -> Done {
    if let Some(name) = super::corosync::get("totem.cluster_name").unwrap_or_default().last() {
        println!("Name: {name}\n");
    }
    println!("Services:");
    for service in SERVICES {
        let output = Process::new("systemctl").args(["is-active", service]).output();
        let state = output.map(|output| String::from_utf8_lossy(&output.stdout).trim().to_owned());
        let name = service.trim_end_matches(".service");
        println!(
            "{name:<16} {}",
            state.ok().filter(|state| !state.is_empty()).unwrap_or("unknown".to_owned())
        );
    }
    println!();
    // it says itself what is wrong
    let _ = Process::new("corosync-cfgtool").arg("-s").status();
    Ok(())
}

fn wait(_: &mut Shell, _: &Given<'_>) -> Done {
    match crate::own::run("crm_resource", &["--wait"]) {
        0 => Ok(()),
        _ => Err(Trouble::told()),
    }
}
