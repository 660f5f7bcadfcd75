//! The host checks.

use api::{CheckAction, CheckOrder, CheckOrdered, Checks, HostChecks, HostIssue, Impact, IssueKind, Problem};
use axum::Json;
use cluster::checks::{Action, CheckReply, CheckRequest, Listed};
use cluster::{Reply, Request};

use super::ANSWER;
use super::caller::Caller;
use super::routes::{Answer, Sent};

/// Seconds by which clocks may differ. The time that a report takes to arrive counts too.
const CLOCK_TOLERANCE: u64 = 60;

const MAX_SUBJECTS: usize = 10_000;

/// The reports of all hosts, as far as the caller may read them.
pub(super) async fn list(caller: &Caller) -> Checks {
    let unavailable = |reason: String| Checks { unavailable: Some(reason), hosts: Vec::new() };
    match caller.ask(Request::Checks(CheckRequest::List), Some(ANSWER)).await {
        Ok(Reply::Checks(CheckReply::Reports(all))) => {
            Checks { unavailable: None, hosts: all.into_iter().filter_map(host).collect() }
        }
        Ok(Reply::Checks(CheckReply::Unavailable(reason))) => unavailable(reason),
        _ => unavailable("the cluster does not provide them here".to_owned()),
    }
}

fn host(Listed { node, text, versions, clock_offset }: Listed) -> Option<HostChecks> {
    let mut report = HostChecks { node: node.to_string(), ..serde_json::from_str(&text).ok()? };
    let of_resources = report.resources.iter_mut().flat_map(|it| it.items.iter_mut().chain(&mut it.files));
    for item in of_resources.chain(&mut report.scripts) {
        // a host that has just joined repeats its checks with the common key, and 'verify' has to wait for that
        if versions.is_empty() && !item.versions.is_empty() {
            report.done.clear();
        }
        item.versions = item.versions.iter().filter_map(|at| versions.get(*at as usize).copied()).collect();
    }
    if clock_offset.unsigned_abs() > CLOCK_TOLERANCE {
        let minutes = (clock_offset.unsigned_abs() + 30) / 60;
        let text = format!(
            "the clock is {minutes} min {} that of the answering node",
            if clock_offset > 0 { "ahead of" } else { "behind" }
        );
        report.issues.push(HostIssue::new(
            IssueKind::Clock,
            "",
            Impact::Risk,
            text,
            "synchronize the clocks of all hosts, for example with chrony",
        ));
    }
    Some(report)
}

/// Has all hosts repeat their checks. The results appear in `GET /v1/status?checks=true`.
#[utoipa::path(post, path = "/v1/checks", request_body = CheckOrder,
    responses((status = 200, body = CheckOrdered), (status = 403, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn order(caller: Caller, Sent(order): Sent<CheckOrder>) -> Answer<Json<CheckOrdered>> {
    if order.subjects.len() > MAX_SUBJECTS || order.subjects.iter().any(|it| it.len() > 1024) {
        return Err(Problem::new(
            "invalid",
            64,
            format!("at most {MAX_SUBJECTS} ids are allowed as subjects"),
        )
        .into());
    }
    let action = match order.action {
        CheckAction::Passive => Action::Passive,
        CheckAction::Agents => Action::Agents,
        CheckAction::Clear => Action::Clear,
        CheckAction::Alerts => Action::Alerts,
        CheckAction::Service if order.subjects.len() == 2 => Action::Service,
        CheckAction::Service => {
            return Err(Problem::new("invalid", 64, "the subjects must be a unit and a check").into());
        }
    };
    match caller
        .ask(Request::Checks(CheckRequest::Order { action, subjects: order.subjects }), Some(ANSWER))
        .await?
    {
        Reply::Checks(CheckReply::Ordered(id)) => Ok(Json(CheckOrdered { id })),
        Reply::Checks(CheckReply::Unavailable(reason)) => {
            Err(Problem::new("unavailable", 69, format!("the hosts cannot be checked: {reason}")).into())
        }
        _ => Err(Problem::new("failed", 70, "unexpected response from the node").into()),
    }
}
