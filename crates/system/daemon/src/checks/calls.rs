//! The calls of agents that `systole verify` asks for.

use std::sync::Arc;
use std::time::Duration;

use agents::{Class, Control, Outcome, Run, Status, exit_code};
use api::{HostIssue, Impact, IssueKind};
use checks::Call;

use super::record::{is_running, now, reason};
use crate::agent_runs::evidence;
use crate::api::Context;

/// `validate-all`, and a probe.
pub(super) async fn verify(context: &Context, id: &str, call: &Call) -> Vec<HostIssue> {
    let mut found = Vec::new();
    let issue = |kind: IssueKind, outcome: &Outcome| {
        let (impact, note) = match outcome.status {
            Status::TimedOut => (Impact::Unknown, ""),
            _ if call.lacks_storage => {
                (Impact::Elsewhere, ", perhaps because its storage is active elsewhere")
            }
            _ => (Impact::Failed, ""),
        };
        let text = format!("the agent's {kind} of {id} fails ({}){note}", reason(outcome));
        HostIssue::new(kind, "", impact, text, format!("fix that, then run 'systole verify {id}'"))
    };
    let validated = run(context, call, "validate-all").await;
    let is_valid = |it: &Outcome| {
        it.status == Status::Done && [exit_code::OK, exit_code::UNIMPLEMENTED].contains(&it.exit_code)
    };
    found.extend(validated.filter(|it| !is_valid(it)).map(|it| issue(IssueKind::Validation, &it)));
    if let Some(probe) = if call.probe { run(context, call, "monitor").await } else { None } {
        if is_running(&probe) {
            found.push(super::strays::issue(id));
        } else if (probe.status, probe.exit_code) != (Status::Done, exit_code::NOT_RUNNING)
            && found.is_empty()
        {
            found.push(issue(IssueKind::Probe, &probe));
        }
    }
    found
}

/// The service's libraries and configuration tests. A test's output is masked and cut like a line of a log.
pub(super) async fn ask_service(context: &Context, id: &str, call: &Call) -> Vec<HostIssue> {
    let mut found = checks::active::issues(id, call).await;
    for it in &mut found {
        let text = it.text.replacen(" fails: ", " fails:\n", 1).replacen(" skipped: ", " skipped:\n", 1);
        it.text = evidence::published(&context.masker, &text).await.replace('\n', " ");
    }
    found
}

/// `None` if the agent has no such action.
pub(super) async fn run(context: &Context, call: &Call, action: &str) -> Option<Outcome> {
    let agent: agents::Agent = call.agent.parse().ok()?;
    let mut parameters = call.parameters.clone();
    parameters.insert("crm_feature_set".to_owned(), cluster::join::FEATURE_SET.to_owned());
    if action == "validate-all" {
        (agent.class == Class::Ocf).then_some(())?;
        // OCF 1.1: also check this host
        parameters.insert("OCF_CHECK_LEVEL".to_owned(), "10".to_owned());
    }
    let run = Run {
        agent,
        action: action.to_owned(),
        resource: call.instance.clone(),
        parameters,
        timeout: Duration::from_millis(call.timeout_ms),
        interval: Duration::ZERO,
        spare_group: false,
    };
    let outcome = context.agents.run(&run, Control::default()).await;
    Some(context.masker.outcome(outcome, Some((&run.agent, &run.parameters))).await)
}

/// A test event for each recipient of these alerts, or of all.
pub(super) fn test_alerts(cib: &str, node: &str, ids: &[String]) -> Vec<cluster::AlertRun> {
    let Ok(document) = xml::Document::parse(cib) else { return Vec::new() };
    let (mut cib, _) = cib::Cib::from_document(&document);
    let alerts = &mut Arc::make_mut(&mut cib.configuration).alerts;
    alerts.retain(|it| ids.is_empty() || ids.iter().any(|id| **id == *it.id));
    alerts.iter_mut().for_each(|it| it.select = None);
    cluster::alerts::test_runs(&cib, node, now() * 1000)
}
