//! The level `sbd` of crmsh 5.

use change::Configuration;
use commands::Effect::{ChangesHostByPlan, ReadsHost};
use commands::Session;
use commands::options::{Table, flag};

use super::{Command, command, ended, refused};
use crate::hosts::{DRY_RUN, call, step};
use crate::own;
use crate::shell::{Done, Given, Shell, Trouble};

pub const COMMANDS: &[Command] = &[
    command("status", ReadsHost, &[], "", 0, "the state of sbd on all nodes", status),
    command(
        "configure",
        ReadsHost,
        &[],
        "show [disk_metadata|sysconfig|property]…",
        1,
        "show the settings of sbd",
        configure,
    ),
    refused(
        "device",
        "not supported, because fence_sbd and all nodes must change disks together: see 'Changing disks or timeouts' in docs/guides/sbd.md, which uses 'pcs stonith sbd enable device=DISK...'",
    ),
    command("purge", ChangesHostByPlan, &[], "[OPTIONS…]", 0, "stop using sbd", purge),
];

const NO_CHANGE: &str = "only 'show' is supported, because a node that still has the old timeouts could outlive its fencing. \
    Without disks, run 'pcs property set stonith-watchdog-timeout=0', then \
    'systole fence setup watchdog SBD_WATCHDOG_TIMEOUT=SECONDS watchdog=DEVICE --restart'; \
    with disks, see 'Changing disks or timeouts' in docs/guides/sbd.md";

const PURGE: Table = Table {
    tool: "crm sbd purge",
    effect: ChangesHostByPlan,
    about: "delete the sbd fence devices, and disable sbd from the cluster's next start",
    options: &[flag('F', "force", "Even if no other way to fence remains"), DRY_RUN],
    examples: &["crm sbd purge"],
};

fn status(_: &mut Shell, _: &Given<'_>) -> Done {
    ended(own::run("pcs", &["stonith", "sbd", "status"]))
}

fn configure(_: &mut Shell, given: &Given<'_>) -> Done {
    match &given.texts()[..] {
        ["show"] => ["disk_metadata", "sysconfig", "property"].into_iter().try_for_each(show),
        ["show", parts @ ..] => parts.iter().copied().try_for_each(show),
        _ => Err(Trouble::new(NO_CHANGE)),
    }
}

fn show(part: &str) -> Done {
    let pairs = match part {
        "disk_metadata" => return dump_disks(),
        "sysconfig" => settings()?,
        "property" => {
            let mut all = change::properties::of_all_sets(&configuration()?);
            all.retain(|(name, _)| ["stonith", "fencing", "watchdog"].iter().any(|it| name.contains(it)));
            all
        }
        _ => {
            return Err(Trouble::new(format!(
                "unknown argument '{part}': use disk_metadata, sysconfig or property"
            )));
        }
    };
    pairs.iter().for_each(|(name, value)| println!("{}", commands::plain(&format!("{name}={value}"))));
    Ok(())
}

fn settings() -> Result<Vec<(String, String)>, Trouble> {
    let path = host::Places::system().sbd_settings().into_iter().find(|it| it.exists());
    let path = path.ok_or_else(|| Trouble::new("sbd is not configured: see 'crm cluster init --help'"))?;
    let text = std::fs::read(&path).map_err(|error| Trouble::new(format!("{}: {error}", path.display())))?;
    Ok(change::environment::assignments(&String::from_utf8_lossy(&text)))
}

fn dump_disks() -> Done {
    let (_, disks) = settings()?.into_iter().rfind(|(name, _)| name == "SBD_DEVICE").unwrap_or_default();
    disks.split(';').map(str::trim).filter(|it| !it.is_empty()).try_for_each(|disk| {
        let status = std::process::Command::new("sbd").args(["-d", disk, "dump"]).status();
        ended(u8::from(!status.map_err(|error| Trouble::new(format!("sbd: {error}")))?.success()))
    })
}

fn configuration() -> Result<Configuration, Trouble> {
    let cib = Session::open(None).and_then(|mut session| session.cib());
    cib.map(Configuration::new).map_err(|problem| Trouble::new(problem.message))
}

fn purge(shell: &mut Shell, given: &Given<'_>) -> Done {
    call(shell, given, &PURGE, |call| {
        if !call.given.words.is_empty() {
            return Err(Trouble::new(
                "it takes no argument: to end crash dumps, edit SBD_TIMEOUT_ACTION and SBD_OPTS in sbd's settings on each node",
            ));
        }
        let force = if call.given.has("force") || call.shell.settings.force() { " --force" } else { "" };
        let (nodes, cib) = (call.nodes()?, configuration()?);
        call.with(|command| command.look(&crate::hosts::fleet()?, &nodes, Vec::new(), false))?;
        let is_sbd = |it: &xml::NodeId| matches!(cib.attribute(*it, "type"), "fence_sbd" | "external/sbd");
        let devices: Vec<&str> = cib.resources().into_iter().filter(is_sbd).map(|it| cib.id(it)).collect();
        // first, or a device would report the fencing of a node that no longer reads its disk
        if !devices.is_empty() {
            step(call, &format!("pcs stonith delete{force}"), &devices)?;
        }
        step(call, &format!("pcs stonith sbd disable{force}"), &[])
    })
}
