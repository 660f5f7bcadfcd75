//! At a terminal, has the agents validate new and changed resources, and asks before it commits one that can run nowhere.

use std::collections::BTreeMap;
use std::io::IsTerminal;
use std::sync::atomic::{AtomicBool, Ordering};

use api::{CibChange, TrialResult, Validation};
use client::Client;

use crate::{Problem, copies, exit, hint, plain};

/// Passes the setting to a tool that a dialect runs.
const VARIABLE: &str = "SYSTOLE_VALIDATION";

static IS_ENABLED: AtomicBool = AtomicBool::new(false);

/// Sets whether the following changes are validated. A command turns it on unless it is forced.
pub fn enable(is_enabled: bool) {
    IS_ENABLED.store(is_enabled, Ordering::Relaxed);
}

pub(crate) fn share(child: &mut std::process::Command) {
    child.envs(IS_ENABLED.load(Ordering::Relaxed).then_some((VARIABLE, "yes")));
}

pub(crate) fn is_wanted() -> bool {
    (IS_ENABLED.load(Ordering::Relaxed) || std::env::var_os(VARIABLE).is_some())
        && std::io::stdin().is_terminal()
        && std::io::stderr().is_terminal()
        && !copies::are_used()
}

/// Warns of each failed validation.
///
/// # Errors
/// A resource has failed and has passed on no node, and the user does not want to go on.
pub(crate) fn confirm(client: &mut Client, change: &CibChange) -> Result<(), Problem> {
    if !is_wanted() || change.dry_run {
        return Ok(());
    }
    // the change itself reports a refusal, and a daemon before 0.6.0 lacks the request
    let all = client.validate(change).unwrap_or_default();
    let mut runs_nowhere = false;
    for results in all.chunk_by(|one, next| one.resource == next.resource) {
        let has = |result| results.iter().any(|it| it.result == result);
        runs_nowhere |= has(TrialResult::Failed) && !has(TrialResult::Passed);
        warnings(results).iter().for_each(|text| eprintln!("Warning: {}", plain(text)));
    }
    if !runs_nowhere {
        return Ok(());
    }
    eprintln!(
        "No node has accepted these parameters. The start is likely to fail, and if the stop fails too, the node is fenced."
    );
    match hint::agrees("Commit the change anyway?") {
        true => Ok(()),
        false => Err(Problem::new(exit::ERROR, "nothing was changed; --force skips the validation")),
    }
}

/// For the results of one resource. Nodes with the same reason share a line.
fn warnings(results: &[Validation]) -> Vec<String> {
    let mut nodes: BTreeMap<(bool, &str, &str), Vec<&str>> = BTreeMap::new();
    for it in results.iter().filter(|it| it.result != TrialResult::Passed) {
        nodes.entry((it.result != TrialResult::Failed, &it.resource, &it.reason)).or_default().push(&it.node);
    }
    let lines = nodes.into_iter().map(|((is_unknown, resource, reason), nodes)| match is_unknown {
        true => format!("{resource} was not validated on {}: {reason}", nodes.join(", ")),
        false => format!("the agent's validation of {resource} fails on {}: {reason}", nodes.join(", ")),
    });
    lines.collect()
}
