//! Draining a node, and putting it back. The work is that of `systole drain`, and goes on without the browser.

use std::sync::Arc;

use change::Configuration;
use commands::drain::judge::{self, Hosts};
use commands::drain::mark::Mark;
use commands::drain::{no_roll, steps};
use commands::watch::{Snapshot, Watch};
use commands::{Problem, Session, exit};
use view::preview::Trial;

use super::{LONGEST_JOB, refusal};
use crate::account::Account;
use crate::picture::Scene;

/// The change of the configuration, for the preview.
pub(super) fn edit(configuration: &mut Configuration, node: &str, on: bool) -> Result<(), Problem> {
    match Mark::of(configuration, node) {
        mark if on => mark.unwrap_or_default().write(configuration, node),
        Some(mark) => mark.remove(configuration, node),
        None => Err(refusal(format!("{node} is not drained."))),
    }
}

/// Notes for the preview, from the hosts' last reports.
///
/// # Errors
/// It would not be safe.
pub(super) fn review(scene: &Scene, trial: Trial, node: &str, on: bool) -> Result<Vec<String>, Problem> {
    no_roll(&scene.configuration)?;
    let Some((live, table)) = scene.live.clone().zip(scene.health.hosts.as_ref()).filter(|_| on) else {
        return Ok(vec![format!("{node} is checked first, and nothing changes if it is not fit.")]);
    };
    let now = Snapshot::with(live, scene.configuration.clone());
    let verdict = judge::drain(&now, trial, Hosts { table, allow_differences: false }, node)?;
    let course = format!("The other nodes are checked first. If a service fails there, {node} is put back.");
    Ok(verdict.warnings.iter().map(|text| format!("Warning: {text}.")).chain([course]).collect())
}

/// # Errors
/// The user may change nothing.
pub(super) fn start(
    account: &Arc<Account>,
    scene: &Scene,
    client: client::Client,
    node: String,
    on: bool,
) -> Result<(), Problem> {
    if !(scene.rights.write_some && scene.rights.read_all) {
        return Err(Problem::new(
            exit::DENIED,
            "This needs permission to read the whole CIB, and to put nodes in standby.",
        ));
    }
    let mask = scene.mask.clone();
    account.start_job(move || {
        let session = &mut Session::of(client).strict();
        let watch = &mut Watch { session, timeout: LONGEST_JOB, say: &|_| {}, guard: &no_roll };
        let outcome =
            if on { steps::drain(watch, &node, false, |_| {}) } else { steps::undrain(watch, &node, false) };
        outcome.map_err(|it| Problem::new(it.code, mask.text(&it.message)))
    });
    Ok(())
}
