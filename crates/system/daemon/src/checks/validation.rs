//! This host's part in the validation of a change that has not been made yet.

use std::time::Duration;

use agents::{Status, exit_code};
use api::{CheckTrial, TrialResult};
use checks::Call;
use cluster::checks::Order;

use super::record::reason;
use crate::api::Context;

/// For each agent. An administrator is waiting.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(5);

pub(super) async fn run(context: &Context, order: &Order) -> Vec<CheckTrial> {
    let mut running = tokio::task::JoinSet::new();
    for (resource, mut call) in
        order.validations.iter().filter_map(|it| serde_json::from_str::<(String, Call)>(&it.call).ok())
    {
        let (context, id) = (context.clone(), order.id);
        call.timeout_ms = crate::agent_runs::milliseconds(TIMEOUT);
        call.parameters.insert("CRM_meta_timeout".to_owned(), call.timeout_ms.to_string());
        running.spawn(async move {
            let (result, reason) = validate(&context, &call).await;
            CheckTrial { id, resource, result, reason }
        });
    }
    let mut trials = Vec::new();
    while let Some(trial) = running.join_next().await {
        trials.extend(trial.ok());
    }
    trials
}

async fn validate(context: &Context, call: &Call) -> (TrialResult, String) {
    let passed = (TrialResult::Passed, String::new());
    let Some(outcome) = super::calls::run(context, call, "validate-all").await else { return passed };
    match (outcome.status, outcome.exit_code) {
        (Status::Done, exit_code::OK | exit_code::UNIMPLEMENTED) => passed,
        // some agents answer an unknown action with a general error
        (Status::Done, 1 | 2) if !has_action(context, call).await => passed,
        (Status::Done | Status::NotInstalled, _) => (TrialResult::Failed, reason(&outcome)),
        (Status::TimedOut, _) => {
            (TrialResult::Unusable, format!("the agent has not finished within {} s", TIMEOUT.as_secs()))
        }
        _ => (TrialResult::Unusable, reason(&outcome)),
    }
}

async fn has_action(context: &Context, call: &Call) -> bool {
    let Ok(agent) = call.agent.parse() else { return true };
    let metadata = tokio::time::timeout(TIMEOUT, context.agents.metadata(&agent)).await;
    !matches!(metadata, Ok(Ok(it)) if it.actions.iter().all(|action| action.name != "validate-all"))
}
