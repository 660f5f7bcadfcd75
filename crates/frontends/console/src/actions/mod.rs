//! Changes that users ask for. Each is tried on a copy of the cluster first and then carried out by the same code, and
//! only if the preview that the user accepted is still true.

mod checks;
mod command;
mod constraints;
mod definition;
mod drain;
mod edit;
mod moves;
mod pending;
mod preview;
mod resources;
mod target;
#[cfg(test)]
mod tests;
pub mod text;
mod wish;

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use api::Operation;
use commands::fencing::observer::{Observer, VANISHES_WITHIN};
use commands::service::Plan;
use commands::service::remove::Removal;
use commands::watch::Watch;
use commands::{Problem, Session};

pub use definition::Definition;
pub use pending::Pending;
pub use preview::{loss, preview};
pub use wish::{Owner, Wish};

use crate::account::Account;
use crate::cluster::Cluster;
use crate::picture::Scene;
use target::Target;

/// The name under which the cluster records changes.
const CLIENT: &str = "console";

/// Code of the refusal of a preview that is no longer true: that of an old version in the classic tools.
pub const OUTDATED: u8 = 103;

/// Longest wait for a move or for fencing.
pub const LONGEST_JOB: Duration = Duration::from_secs(3600);

/// Longest wait for the address of a service that is running already.
const ADDRESS_START: Duration = Duration::from_secs(60);

fn refusal(text: impl Into<String>) -> Problem {
    Problem::new(1, text)
}

/// Carries out wishes whose preview had this `promise`. Returns the node's warning if it could not store the change.
///
/// # Errors
/// The preview would be different now, or the cluster refuses.
pub fn apply(
    account: &Arc<Account>,
    wishes: &[Wish],
    promise: &str,
    from: IpAddr,
) -> Result<Option<String>, Problem> {
    let cluster = &account.cluster;
    let mut client = client_for(cluster, wishes)?;
    let scene = cluster.scene()?;
    if let Some(reason) = obstacle(&scene, wishes) {
        return Err(refusal(reason));
    }
    let preview = preview(cluster, &scene, wishes)?;
    if preview.promise != promise {
        return Err(Problem::new(
            OUTDATED,
            "The cluster has changed since this preview. Nothing was applied.",
        ));
    }
    let has_job = wishes.iter().any(|wish| {
        matches!(
            wish,
            Wish::Move { stay: false, .. }
                | Wish::Restart { .. }
                | Wish::TestFencing { .. }
                | Wish::Drain { .. }
        )
    });
    if has_job && !account.has_room_for_job() {
        return Err(refusal(
            "Too many of your moves and restarts are in progress. Try again when they are done.",
        ));
    }
    let observer = match wishes {
        [Wish::TestFencing { node }] => Some(Observer::of(&client.status()?, scene.devices.clone(), node)?),
        _ => None,
    };
    let command = format!("{} # console at {from}, preview accepted", preview.commands.join("; "));
    tracing::info!(user = account.user, command, "a change is requested");
    client.set_command(&command);
    if let [Wish::Drain { node, on }] = wishes {
        return drain::start(account, &scene, client, node.clone(), *on).map(|()| None);
    }
    if let Some(plan) = work_on_hosts(&scene, wishes, &mut client)? {
        return with_watch(client, ADDRESS_START, |watch| {
            let warnings = plan.try_out(watch)?;
            plan.steps(CLIENT).carry_out(watch).map(|()| warnings)
        });
    }
    let edit = |it: &mut change::Configuration| edit_all(it, wishes, cluster);
    let removal = Removal::of(&scene.configuration, edit)?;
    let warning = if removal.needs_stop || removal.has_guard() && matches!(wishes, [Wish::Undo { .. }]) {
        let warning = with_watch(client, LONGEST_JOB, |watch| {
            removal.carry_out(watch, CLIENT, edit)?;
            let not_stored = watch.session.client()?.not_stored().map(str::to_owned);
            Ok(not_stored.into_iter().chain(removal.leftovers(watch)).collect())
        })?;
        client = client_for(cluster, wishes)?;
        client.set_command(&command);
        warning
    } else {
        configure(cluster, &scene, wishes, &mut client)?;
        client.not_stored().map(str::to_owned)
    };
    client.set_timeout(LONGEST_JOB);
    let operated = operate(&scene, wishes, &mut client);
    if has_job {
        let (wishes, is_fenced) = (wishes.to_vec(), operated.is_ok());
        account.start_job(move || match observer {
            Some(observer) if is_fenced => {
                observer.keep_proof(&mut Session::of(client), VANISHES_WITHIN).map(drop)
            }
            _ => moves::finish(&wishes, &mut client),
        });
    }
    operated.map(|()| warning)
}

/// For work that waits for the cluster between its steps. Gives its warnings as one text.
fn with_watch(
    client: client::Client,
    timeout: Duration,
    work: impl FnOnce(&mut Watch<'_>) -> Result<Vec<String>, Problem>,
) -> Result<Option<String>, Problem> {
    let warnings =
        work(&mut Watch { session: &mut Session::of(client), timeout, say: &|_| {}, guard: &|_| Ok(()) })?;
    Ok((!warnings.is_empty()).then(|| warnings.join("\n")))
}

/// The plan of a new service, if it needs more than a change of the configuration.
fn work_on_hosts(
    scene: &Scene,
    wishes: &[Wish],
    client: &mut client::Client,
) -> Result<Option<Plan>, Problem> {
    for wish in wishes {
        let Wish::Wizard { name, answers } = wish else { continue };
        let plan = (name == wizards::SERVICE.name)
            .then(|| commands::service::plan(Some(client), &scene.configuration, answers));
        match plan.transpose()?.filter(|it| !it.host_steps().is_empty()) {
            Some(plan) if wishes.len() == 1 => return Ok(Some(plan)),
            Some(plan) => {
                return Err(refusal(format!(
                    "Adding {} changes the hosts, so it cannot be part of a change set.",
                    plan.id
                )));
            }
            None => {}
        }
    }
    Ok(None)
}

fn client_for(cluster: &Cluster, wishes: &[Wish]) -> Result<client::Client, Problem> {
    match wishes {
        [Wish::Fence { node, .. } | Wish::TestFencing { node } | Wish::SetRunning { node, .. }] => {
            cluster.way().client_apart_from(node).map_or_else(|| cluster.client(), Ok)
        }
        _ => cluster.client(),
    }
}

/// Why these wishes can be previewed but not carried out. Rights are not looked at: the daemon decides on them.
fn obstacle(scene: &Scene, wishes: &[Wish]) -> Option<&'static str> {
    if wishes.iter().any(|wish| matches!(wish, Wish::Lose { .. } | Wish::Fail { .. })) {
        return Some("This is a simulation. Nothing is changed.");
    }
    let is_allowed =
        scene.takes_changes() || matches!(wishes, [Wish::ConfirmFenced { .. } | Wish::SetRunning { .. }]);
    (!is_allowed).then_some(
        "This node has no quorum: a change here could be lost, or overwrite one on the other nodes. Use the console of a \
         node that has quorum.",
    )
}

/// Makes all changes of the configuration as one, and gives the notes about them.
fn configure(
    cluster: &Cluster,
    scene: &Scene,
    wishes: &[Wish],
    target: &mut dyn Target,
) -> Result<Vec<String>, Problem> {
    let before = &scene.configuration.document;
    let mut after = change::Configuration::new(before.clone());
    let mut notes = edit_all(&mut after, wishes, cluster)?;
    let found = checks::result(cluster, &scene.configuration, &after, wishes)?;
    notes.retain(|note| !found.contains(note));
    notes.extend(found);
    let expect = target.is_shared().then(|| scene.live.as_ref().map(|live| live.version)).flatten();
    notes.extend(target.patch(before, &after.document, expect)?);
    Ok(notes)
}

fn edit_all(after: &mut change::Configuration, wishes: &[Wish], cluster: &Cluster) -> edit::Notes {
    let mut notes = Vec::new();
    for wish in wishes {
        // each wish builds on the finished result of those before it, as its form showed it
        let previous = after.clone();
        notes.extend(edit::edit(after, wish, cluster)?);
        commands::cib_file::unmask(&previous.document, &mut after.document)?;
        notes.extend(cib::fit::fit(&previous.document, &mut after.document));
        if matches!(wish, Wish::Define { .. } | Wish::Write { .. } | Wish::Chain(_) | Wish::Add(_)) {
            checks::definitions(&previous, after)?;
        }
    }
    Ok(notes)
}

fn operate(scene: &Scene, wishes: &[Wish], target: &mut dyn Target) -> Result<(), Problem> {
    if let [Wish::SetRunning { node, on }] = wishes {
        return target.set_running(node, *on);
    }
    wishes
        .iter()
        .filter_map(|wish| operation(scene, wish))
        .try_for_each(|operation| target.operate(&operation))
}

/// The part of a wish that is not a change of the configuration.
fn operation(scene: &Scene, wish: &Wish) -> Option<Operation> {
    let fence = |node, action: &str, client: &str| Operation::Fence {
        node,
        action: action.to_owned(),
        timeout_ms: None,
        delay_ms: None,
        tolerance_s: 0,
        client: client.to_owned(),
    };
    Some(match wish.clone() {
        Wish::ForgetFailures { resource, node } => {
            Operation::Cleanup { resource, node, action: None, interval_ms: None }
        }
        Wish::LookAgain { resource, node } => Operation::Refresh { resource, node },
        Wish::Standby { node, on: false } if has_transient_standby(scene, &node) => {
            Operation::Standby { node: Some(node), on: false, until_restart: true }
        }
        Wish::Fence { node, off } => fence(node, if off { "off" } else { "reboot" }, CLIENT),
        Wish::TestFencing { node } => fence(node, "reboot", cluster_types::fencing::distrust::TEST_CLIENT),
        Wish::ConfirmFenced { node } => Operation::ConfirmFenced { node },
        Wish::Ticket { ticket, granted } => {
            Operation::Ticket { ticket, granted: Some(granted), standby: None }
        }
        Wish::Fail { resource, node } => Operation::Fail { resource, node },
        _ => return None,
    })
}

fn has_transient_standby(scene: &Scene, node: &str) -> bool {
    let status = scene.configuration.document.root_element().child("status");
    let state = status.and_then(|status| status.children().find(|it| it.attr("uname") == Some(node)));
    let attributes = state.and_then(|state| state.child("transient_attributes"));
    attributes.is_some_and(|all| all.descendants().any(|pair| pair.attr("name") == Some("standby")))
}
