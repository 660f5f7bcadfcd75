//! `systole fence setup`: from what a machine has to a cluster that can fence it.

use std::process::ExitCode;

use change::Configuration;
use commands::{Problem, Session, exit, itself};
use host::Places;

use super::Overview;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole fence setup                 list this host's fencing methods\n  systole fence setup fence_ipmilan ip=10.0.0.21 username=admin password=secret\n  systole fence setup watchdog        all nodes reset themselves when they lose quorum\n  systole fence setup sbd device=/dev/disk/by-id/scsi-3600a0980\n  systole fence setup none            a test cluster without fencing; the status warns about it"
)]
pub struct Arguments {
    /// A fence agent for this node; or for the whole cluster: watchdog, sbd, none
    method: Option<String>,
    /// Parameters of the agent or of sbd
    #[arg(value_name = "NAME=VALUE")]
    parameters: Vec<String>,
    /// Restart the cluster for watchdog or sbd, although that stops its resources
    #[arg(long)]
    restart: bool,
    /// List the commands without running them
    #[arg(long)]
    dry_run: bool,
}

pub(super) fn run(arguments: &Arguments) -> Result<ExitCode, Problem> {
    let parameters: Vec<&str> = arguments.parameters.iter().map(String::as_str).collect();
    let own: Run = if arguments.dry_run { announce } else { execute };
    match arguments.method.as_deref() {
        None => list(),
        Some("none") if parameters.is_empty() => {
            own("pcs property set stonith-enabled=false", &[])?;
            if arguments.dry_run {
                return Ok(ExitCode::SUCCESS);
            }
            println!(
                "Fencing is off: a lost node may run its resources a second time. 'systole status' will keep warning about it."
            );
        }
        Some(method @ ("watchdog" | "sbd")) => {
            self_fencing(method, &parameters, arguments.restart, own)?;
            if method == "sbd" && !arguments.dry_run {
                break_ties()?;
            }
        }
        Some(agent) if agent.starts_with("fence_") => device(agent, &parameters, arguments.dry_run, own)?,
        Some(_) => {
            return Err(Problem::new(
                exit::USAGE,
                "expected 'watchdog', 'sbd', a fence agent, or 'none' alone",
            ));
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// For a new node: what is missing, and what this machine has for it. Nothing if every node can be fenced.
pub fn offer() {
    let Ok(configuration) = configuration() else { return };
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    if let Some(missing) = Overview::of(&configuration, &cib).warnings().first() {
        println!("\nWARNING: {missing}\n");
        list();
    }
}

fn list() {
    let offers = host::power::offers(has_majority());
    for offer in &offers {
        let but =
            offer.missing.as_ref().map(|missing| format!(", but {missing}. After that")).unwrap_or_default();
        println!("This host has {}{but}:\n    systole fence setup {}", offer.what, offer.setup);
    }
    if offers.is_empty() {
        println!(
            "This host has no BMC (IPMI), known hypervisor, sbd disk or watchdog. With another device ('pcs stonith list'):"
        );
        println!("    systole fence setup AGENT NAME=VALUE...");
    }
    println!("For a test cluster without fencing:\n    systole fence setup none");
}

fn has_majority() -> bool {
    Places::system()
        .read_corosync_conf()
        .is_ok_and(|conf| conf.members().len() + usize::from(conf.quorum_device().is_some()) >= 3)
}

fn configuration() -> Result<Configuration, Problem> {
    Ok(Configuration::new(Session::open(None)?.cib()?))
}

/// A device for this node; it stays only if it answers.
fn device(agent: &str, parameters: &[&str], is_dry_run: bool, own: Run) -> Result<(), Problem> {
    let node = Session::open(None)?.client()?.status()?.node;
    let (id, targets) = (format!("fence-{node}"), format!("pcmk_host_list={node}"));
    own("pcs stonith create", &[&[&*id, agent, &targets], parameters].concat())?;
    if is_dry_run {
        println!(
            "Would ask {id} for the status of {node}, and enable fencing for the whole cluster if it answers."
        );
        return Ok(());
    }
    if let Err(why) = answers(&id, &node) {
        own("pcs stonith delete --force", &[&id])?;
        return Err(Problem::new(
            exit::ERROR,
            format!("{agent} cannot reach {node} with these parameters: {why}"),
        ));
    }
    // its monitor should check the path that a fencing takes
    own(&format!("pcs constraint location {id} rule score=1000 #uname ne {node}"), &[])?;
    break_ties()?;
    own("pcs property set stonith-enabled=true", &[])?;
    println!(
        "{id} reports that {node} is on. To test that it can reset it, on another node: systole fence test {node}"
    );
    println!("Fencing is enabled for the whole cluster (stonith-enabled=true).");
    let configuration = Configuration::new(Session::open(None)?.cib()?);
    let cib = cib::Cib::without_status(&configuration.document);
    let overview = Overview::of(&configuration, &cib);
    overview.warnings().iter().chain(overview.device_warnings()).for_each(|text| println!("WARNING: {text}"));
    Ok(())
}

fn break_ties() -> Result<(), Problem> {
    if super::tie_breaker::enable()? {
        println!(
            "If two nodes without a third vote lose contact, the one that serves survives (fencing-tie-breaker=true)."
        );
    }
    Ok(())
}

fn answers(id: &str, node: &str) -> Result<(), Problem> {
    let fences = commands::fencing::Fences::in_use(&mut Session::open(None)?)?;
    let answer = fences.ask(fences.device(id)?, "status", Some(node))?;
    match answer.success {
        true => Ok(()),
        false => {
            Err(Problem::new(exit::ERROR, format!("exit code {} {}", answer.code, answer.errors.trim())))
        }
    }
}

fn self_fencing(method: &str, parameters: &[&str], restart: bool, own: Run) -> Result<(), Problem> {
    let refuse = |text: &str| Err(Problem::new(exit::ERROR, format!("{text}; nothing was changed")));
    let disks: Vec<&str> = parameters.iter().filter_map(|word| word.strip_prefix("device=")).collect();
    if disks.is_empty() != (method == "watchdog") {
        return refuse("'sbd' needs device=DISK, and 'watchdog' takes none");
    }
    if disks.is_empty() && !has_majority() {
        return refuse("watchdog fencing needs three nodes, or two and a quorum device");
    }
    let configuration = configuration()?;
    if !restart && configuration.resources().into_iter().any(|it| !configuration.is_fence_device(it)) {
        return refuse("this restarts the cluster with all its resources: add --restart");
    }
    let fleet = host::fleet::Fleet::open(&Places::system())
        .map_err(|error| Problem::new(exit::ERROR, error.to_string()))?;
    if host::facts::nodes(&Places::system()).iter().any(|node| fleet.identity().hosts().get(node).is_none()) {
        return refuse("the hosts are not authenticated to each other yet: run 'systole pcs cluster auth'");
    }
    let is_prepared = |disk: &&str| {
        std::process::Command::new("sbd")
            .args(["-d", disk, "dump"])
            .output()
            .is_ok_and(|it| it.status.success())
    };
    if let Some(disk) = disks.iter().find(|disk| !is_prepared(disk)) {
        return refuse(&format!(
            "sbd cannot read {disk}: install sbd, and run 'pcs stonith sbd device setup device={disk}'",
            disk = api::shell_word(disk)
        ));
    }
    if !disks.is_empty() && agents::SearchPath::installed().fence_agent("fence_sbd").is_none() {
        return refuse("fence_sbd is missing: install the package fence-agents on all nodes");
    }
    const TIMEOUT: &str = "SBD_WATCHDOG_TIMEOUT=";
    let given = parameters.iter().find_map(|word| word.strip_prefix(TIMEOUT));
    let seconds = platform::watchdog::sbd::watchdog_timeout(given)
        .map_err(|why| Problem::new(exit::USAGE, why))?
        / 1000;
    own(&format!("pcs stonith sbd enable {TIMEOUT}{seconds}"), parameters)?;
    own("pcs cluster stop --all", &[])?;
    own("pcs cluster start --all --wait=120", &[])?;
    if disks.is_empty() {
        own(&format!("pcs property set stonith-watchdog-timeout={}s", 2 * seconds), &[])?;
    } else if configuration.resource("fence-sbd").is_none() {
        own("pcs stonith create fence-sbd fence_sbd", &[&format!("devices={}", disks.join(","))])?;
    }
    own("pcs property set stonith-enabled=true", &[])?;
    own("fence status", &[])
}

/// Takes a command of this program, and its values.
type Run = fn(&str, &[&str]) -> Result<(), Problem>;

/// Leaves out the values of parameters, which may be secret.
fn announce(command: &str, values: &[&str]) -> Result<(), Problem> {
    let shown = |word: &&str| {
        word.split_once('=').map_or_else(
            || format!(" {}", api::shell_word(word)),
            |(name, _)| format!(" {}=...", api::shell_word(name)),
        )
    };
    println!("Would run: systole {command}{}", String::from_iter(values.iter().map(shown)));
    Ok(())
}

/// Runs a command of this program, which says itself what goes wrong. `values` may be secret.
fn execute(command: &str, values: &[&str]) -> Result<(), Problem> {
    let status = itself::command().and_then(|mut own| {
        client::invocation::share(&mut own);
        own.args(command.split(' ')).args(values).status()
    });
    match status.is_ok_and(|status| status.success()) {
        true => Ok(()),
        false => Err(Problem::new(
            exit::ERROR,
            format!("'{command}' failed; fix that and run the same command again"),
        )),
    }
}
