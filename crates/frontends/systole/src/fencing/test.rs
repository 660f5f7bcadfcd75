//! `systole fence test NODE`: the only proof that fencing works is a node that went down by it.

use std::io::Write;
use std::process::ExitCode;
use std::time::Instant;

use cluster::NodeName;
use cluster::fencing::distrust::{TEST_CLIENT, explanation};
use cluster::fencing::mixup::mixups;
use cluster::fencing::outlook::{Way, outlook};
use commands::fencing::Fences;
use commands::fencing::observer::{Observer, VANISHES_WITHIN};
use commands::fencing::record::{self, CHECKED, Proof};
use commands::{Problem, Session};

use super::evacuation::with_empty_node;

#[derive(Debug, clap::Args)]
#[command(
    after_help = "Examples:\n  systole fence test node2                  moves its services, fences node2, and checks that it goes down\n  systole fence test node2 --status-only    only queries its devices from this host\n  systole fence test node2 --dry-run        shows what the fencing would interrupt\n\nThe result is kept as a node attribute (fence-proven, fence-checked); 'systole fence status' shows it.\nExit codes: 0 passed, 1 failed or refused, 105 no such node, 124 timeout."
)]
pub struct Arguments {
    /// The node to be fenced
    node: String,
    /// Only query its fence devices from this host
    #[arg(long)]
    status_only: bool,
    /// Fence action: reboot or off
    #[arg(long, default_value = "reboot", value_parser = ["reboot", "off"])]
    action: String,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    /// Test although a device of the node points at the same machine as another node's
    #[arg(long)]
    force: bool,
}

pub(super) fn run(arguments: &Arguments) -> Result<ExitCode, Problem> {
    let mut session = Session::open(None)?;
    let document = session.cib()?;
    let nodes = change::Configuration::new(document.clone()).node_names();
    let known = nodes.iter().find(|name| name.eq_ignore_ascii_case(&arguments.node));
    let Some(node) = known.cloned() else {
        let near = cib::options::closest(nodes.iter().map(String::as_str), &arguments.node)
            .map(|name| format!(" (did you mean '{name}'?)"))
            .unwrap_or_default();
        return Err(Problem::new(105, format!("unknown node '{}'{near}", arguments.node)));
    };
    let fences = Fences::in_use(&mut session)?;
    let ways = ways(&fences, &document, &nodes, &node)?;
    refuse_mixups(&fences, &ways, &node, arguments.force)?;
    if arguments.status_only {
        return check(&mut session, &fences, &ways, &node);
    }
    if commands::copies::are_used() {
        Observer::begin(&mut session, &node)?;
        commands::fencing::fence_now(session.client()?, &node, &arguments.action, TEST_CLIENT)?;
        return Ok(ExitCode::SUCCESS);
    }
    warn(&session.client()?.status()?, &fences, &node);
    if !arguments.yes && !asked(&node, &arguments.action)? {
        return Err(Problem::new(1, "not confirmed: nothing was done"));
    }
    Observer::begin(&mut session, &node)?;
    with_empty_node(&mut session, &node, |session| prove(session, &node, &arguments.action))?;
    super::early::offer(&mut session, !arguments.yes).map(|()| ExitCode::SUCCESS)
}

/// A device that points at another node's machine would reset that host, with its services, and report success. The configuration
/// does not say which of the two nodes has the wrong address, so this holds for both.
fn refuse_mixups(fences: &Fences, ways: &[Way], node: &str, is_forced: bool) -> Result<(), Problem> {
    let is_used =
        |(target, id): &(NodeName, String)| *target == node && ways.iter().any(|it| it.devices.contains(id));
    let all = mixups(&fences.devices.devices).into_iter();
    let found = Vec::from_iter(all.filter(|it| it.nodes.iter().any(is_used)).map(|it| it.to_string()));
    if is_forced || found.is_empty() {
        found.iter().for_each(|text| eprintln!("WARNING: {text}."));
        return Ok(());
    }
    let advice = "Correct the device with 'pcs stonith update', or add --force to test it as it is";
    Err(Problem::new(1, format!("{node} was not tested, because {}. {advice}", found.join("; "))))
}

/// Says what this test risks besides the node itself.
fn warn(status: &api::Status, fences: &Fences, node: &str) {
    let is_member = status.members.iter().any(|one| one.member && one.name.eq_ignore_ascii_case(node));
    let outlook = host::votes::of_status(status).after_losing([node]);
    if is_member && status.quorate && outlook != quorum::Outlook::Kept {
        let offline: Vec<&str> =
            status.members.iter().filter(|one| !one.member).map(|one| &*one.name).collect();
        let advice = match offline.is_empty() {
            true => String::new(),
            false => format!(" Wait until {} has joined again.", offline.join(" and ")),
        };
        let verb = if outlook == quorum::Outlook::Lost { "loses" } else { "may lose" };
        eprintln!(
            "WARNING: without {node} the cluster {verb} quorum, which by default stops all services.{advice}"
        );
    }
    for id in fences.devices.distrusted(node) {
        eprintln!("WARNING: this uses {id} again, which has reported success while {node} kept running.");
    }
}

fn asked(node: &str, action: &str) -> Result<bool, Problem> {
    eprint!(
        "This {} {node} for real. Its services are moved first; those that cannot move are stopped.\nIf its fence device has a wrong address or plug, another host goes down instead.\nType the node's name to continue: ",
        if action == "off" { "switches off" } else { "resets" }
    );
    let _ = std::io::stderr().flush();
    let mut answer = String::new();
    std::io::stdin()
        .read_line(&mut answer)
        .map_err(|error| Problem::new(1, format!("no answer: {error}")))?;
    Ok(answer.trim() == node)
}

/// How the node could be fenced; an error if nothing is there that could.
fn ways(
    fences: &Fences,
    document: &xml::Document,
    nodes: &[String],
    node: &str,
) -> Result<Vec<Way>, Problem> {
    let now = cib::rule::RuleInput::at(commands::clock::now());
    let options = cib::Cib::from_document(document).0.cluster_options(&now).options;
    let all = outlook(&fences.devices.clone().for_test(), nodes, options.fencing_watchdog_timeout != 0);
    let (ways, missing) = all
        .into_iter()
        .find(|one| one.node == node)
        .map(|one| (one.ways, one.missing.join("; ")))
        .unwrap_or_default();
    match ways.is_empty() {
        true => Err(Problem::new(1, format!("{node} cannot be fenced: {missing}"))),
        false => Ok(ways),
    }
}

/// Asks each device on this host whether it works and knows the node.
fn check(session: &mut Session, fences: &Fences, ways: &[Way], node: &str) -> Result<ExitCode, Problem> {
    let mut good = Vec::new();
    for way in ways {
        let mut works = true;
        for id in &way.devices {
            works &= check_device(fences, id, node)?;
        }
        if works {
            good.push(way.devices.join("+"));
        }
    }
    if good.is_empty() {
        return Err(Problem::new(1, format!("no device that responds on this host can fence {node}")));
    }
    let here = session.client()?.status()?.node;
    let how = format!("{} answered on {here}", good.join(", "));
    record::write(session, node, CHECKED, &Proof { at: now(), how })?;
    println!("{node} can be fenced according to its devices; only a full test confirms it.");
    for id in fences.devices.distrusted(node) {
        println!("WARNING: {}", explanation(node, &id));
    }
    Ok(ExitCode::SUCCESS)
}

fn check_device(fences: &Fences, id: &str, node: &str) -> Result<bool, Problem> {
    if id == cluster::fencing::WATCHDOG_DEVICE {
        println!("  {id}: nothing to query; the node fences itself");
        return Ok(true);
    }
    let device = fences.device(id)?;
    let monitor = fences.ask(device, "monitor", None)?;
    if !monitor.success {
        println!("  {id}: its monitor failed: {}", monitor.errors);
        return Ok(false);
    }
    let knows = fences.fences(device, node)?;
    println!("  {id}: works, and {} {node}", if knows { "knows" } else { "does not list" });
    Ok(knows)
}

/// Fences the node and watches it vanish.
fn prove(session: &mut Session, node: &str, action: &str) -> Result<(), Problem> {
    let observer = Observer::begin(session, node)?;
    let client = session.client()?;
    let begun = Instant::now();
    commands::fencing::fence_now(client, node, action, TEST_CLIENT)?;
    println!(
        "The devices report that {node} is down, after {:.1} s. Verifying …",
        begun.elapsed().as_secs_f64()
    );
    let proof = observer.keep_proof(session, VANISHES_WITHIN)?;
    println!("Test passed: {node} was fenced ({}).", proof.how);
    println!("Wait until {node} has joined again before you test another node.");
    Ok(())
}

fn now() -> i64 {
    jiff::Timestamp::now().as_second()
}
