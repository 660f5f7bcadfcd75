//! The console's severity for each finding, and the check of a whole change set.

use change::checks::conflicts::{self, Conflict};
use change::checks::{Fallback, Holder};
use change::{Configuration, Finding, Review, Severity};
use commands::Problem;
use commands::local_agents::read_metadata;

use super::Wish;
use super::edit::Notes;
use crate::cluster::Cluster;

/// The console refuses what pcs refuses. It has no `--force`, so it accepts the cases that a working cluster may need.
pub fn severity(finding: &Finding) -> Severity {
    use Finding::*;
    match finding {
        UnknownParameter { allowed, .. } if allowed.is_empty() => Severity::Ignored,
        UnknownParameter { is_generic: false, .. }
        | MissingParameter { fallback: None, .. }
        | FixedFenceAction
        | NotUnique { .. }
        | UnknownOptions { .. }
        | UnknownAction { is_built_in: false, .. }
        | UnlistedValue { .. }
        | InvalidValue { .. }
        | TwoDelays
        | DuplicateOperation { .. }
        | SimilarOperation { .. }
        | NeedsOcf { .. }
        | NoPromoteAction { is_certain: true, .. }
        | ClonedFenceDevice
        | LastFenceDevice { is_fencing_enabled: true, is_implied: false }
        | NodeNameTaken { .. }
        | SharedAddress { .. }
        | UnreachableInBundle { .. }
        | InOtherGroup { .. }
        | GroupDissolved
        | NotPromotable { .. } => Severity::Error,
        // the agent may be installed only where the resource runs
        AgentUnavailable { .. }
        | DeprecatedParameter { .. }
        | SharedValue { .. }
        | MonitorRunsOnce { .. }
        | RecurringAction { .. }
        | ShortTimeout { .. }
        | NoPromoteAction { .. }
        | GroupedFenceDevice
        | LastFenceDevice { .. } => Severity::Warning,
        // forms send empty fields, and the preview refuses a move that would not arrive
        EmptyParameter { .. }
        | UnknownParameter { .. }
        | MissingParameter {
            fallback: Some(Fallback::Agent | Fallback::OldName | Fallback::Cluster), ..
        }
        | UnknownAction { .. }
        | DeprecatedRole { .. }
        | MoveOfInstances { .. } => Severity::Ignored,
    }
}

/// Checks the result of all wishes, with the node's agents. An undo only gets warnings: it restores an earlier state.
pub fn result(cluster: &Cluster, before: &Configuration, after: &Configuration, wishes: &[Wish]) -> Notes {
    let mut review = Review::with_policy(severity, false);
    if let Ok(mut client) = cluster.client() {
        review = review.with_agents(move |agent| {
            let text = client.agent_metadata(&agent.to_string()).map_err(|error| error.to_string())?;
            Ok(read_metadata(&text, agent.is_fence_agent())?)
        });
    }
    change::checks::changes(before, after, &mut review);
    conflicts::check(Some(before), after, &mut review, |it| match is_binding(it, after, wishes) {
        true => severity(&it.finding),
        false => it.advisory(),
    });
    if !wishes.iter().all(|wish| matches!(wish, Wish::Undo { .. })) {
        review.passed()?;
    }
    Ok(review.notes().iter().map(|(_, note)| note.to_string()).collect())
}

/// Whether a conflict gets the console's severity. Those of nodes and bundles do only if the form for a new resource
/// causes them.
fn is_binding(conflict: &Conflict, after: &Configuration, wishes: &[Wish]) -> bool {
    let is_added = wishes.iter().any(|wish| matches!(wish, Wish::Add(new) if new.id == conflict.resource));
    let new = after.resource(&conflict.resource).filter(|_| is_added);
    let is_guest = || new.is_some_and(|it| after.meta(it, "remote-node").is_some());
    match conflict.finding {
        Finding::NodeNameTaken { by, .. } => is_guest() && by != Holder::ClusterNode,
        Finding::SharedAddress { .. } => {
            is_guest() || new.is_some_and(|it| after.parameter(it, "server").is_some())
        }
        Finding::UnreachableInBundle { .. } => new.is_some(),
        _ => !conflict.is_implied,
    }
}

/// Refuses an edit that would overwrite another one.
pub fn unchanged<T: PartialEq>(id: &str, original: Option<&T>, present: &T) -> Result<(), Problem> {
    if original.is_some_and(|it| it != present) {
        return Err(super::refusal(format!(
            "{id} was changed after this form was opened. Open the form again, so that the other change is not lost."
        )));
    }
    Ok(())
}

/// Checks the constraints, tags and alerts that one wish has written.
pub fn definitions(before: &Configuration, after: &Configuration) -> Result<(), Problem> {
    let mut review = Review::new(false);
    change::definitions::changes(before, after, &mut review);
    Ok(review.passed()?)
}
