//! Has the agents validate a change of the configuration before it is made (rule 5b.18.10).

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api::{CibChange, HostChecks, Problem, TrialResult, Validation};
use axum::Json;
use cluster::checks::{CheckReply, CheckRequest, ValidationCall};
use cluster::{Client, Reply, Request};
use xml::Document;

use super::caller::Caller;
use super::routes::{Answer, Sent};
use super::{ANSWER, convert};
use crate::checks::VALIDATION_TIMEOUT;

/// Beyond the agents' timeout, for the hosts' reports.
const SLACK: Duration = Duration::from_secs(3);

const POLL: Duration = Duration::from_millis(100);

/// A host runs the agents of one change at the same time.
const MAX_RESOURCES: usize = 32;

/// Runs `validate-all` for the resources that a change would create or redefine, on each node that may run them. It changes
/// nothing, and needs the permissions of the change itself.
#[utoipa::path(post, path = "/v1/cib/validate", request_body = CibChange,
    responses((status = 200, body = Vec<Validation>), (status = 400, body = Problem), (status = 403, body = Problem),
              (status = 409, body = Problem), (status = 422, body = Problem), (status = 503, body = Problem)))]
pub(super) async fn validate(caller: Caller, Sent(change): Sent<CibChange>) -> Answer<Json<Vec<Validation>>> {
    let caller = caller.using(&change.client);
    // agents run as root, so they get only what the node would let this user configure
    let dry_run = Request::Change(convert::cib_change(CibChange { dry_run: true, ..change })?);
    let before = caller.ask(Request::Query(Default::default()), Some(ANSWER)).await?;
    let (Reply::Xml(before), Reply::Xml(after)) = (before, caller.ask(dry_run, Some(ANSWER)).await?) else {
        return Err(Problem::new("failed", 70, "the node returned no CIB").into());
    };
    let calls = crate::blocking::forecast(move |clock| {
        Some(checks::validation::calls(
            &Document::parse(&before).ok()?,
            &Document::parse(&after).ok()?,
            clock,
        ))
    });
    let calls =
        calls.await.flatten().ok_or_else(|| Problem::new("failed", 70, "the change cannot be analysed"))?;
    let (mut all, mut orders) = (Vec::new(), Vec::new());
    for (index, (resource, by_node)) in calls.into_iter().enumerate() {
        for (node, call) in by_node {
            let reason = match index < MAX_RESOURCES {
                true => "the host has not answered in time".to_owned(),
                false => format!("only {MAX_RESOURCES} resources of a change are validated"),
            };
            let call = serde_json::to_string(&(&resource, call)).ok().filter(|_| index < MAX_RESOURCES);
            orders.extend(call.map(|call| ValidationCall { node: node.as_str().into(), call }));
            all.push(Validation { resource: resource.clone(), node, result: TrialResult::Unusable, reason });
        }
    }
    if orders.is_empty() {
        return Ok(Json(all));
    }
    match run(&caller, orders).await {
        Ok(results) => {
            for it in &mut all {
                let own =
                    results.get(&it.node).into_iter().flatten().find(|trial| trial.resource == it.resource);
                own.into_iter()
                    .for_each(|trial| (it.result, it.reason) = (trial.result, trial.reason.clone()));
            }
        }
        Err(reason) => all.iter_mut().for_each(|it| it.reason.clone_from(&reason)),
    }
    Ok(Json(all))
}

/// The results by node, or why there are none.
async fn run(
    caller: &Caller,
    calls: Vec<ValidationCall>,
) -> Result<BTreeMap<String, Vec<api::CheckTrial>>, String> {
    // the calls of such a user lack the hidden parameters, and the output may quote them
    super::rights::check_reads_all(caller).await.map_err(|it| it.0.message)?;
    let nodes = Vec::from_iter(calls.iter().map(|it| it.node.to_string()));
    let order = Request::Checks(CheckRequest::Validate(calls));
    let id = match caller.context.ask(Client::of_cluster(), order, Some(ANSWER)).await {
        Ok(Reply::Checks(CheckReply::Ordered(id))) => id,
        Ok(Reply::Checks(CheckReply::Unavailable(reason))) => return Err(reason),
        Err(failure) if caller.context.engine.is_some() => return Err(failure.0.message),
        _ => return Err("only a cluster node can ask for that".to_owned()),
    };
    let deadline = Instant::now() + VALIDATION_TIMEOUT + SLACK;
    loop {
        tokio::time::sleep(POLL).await;
        let own = |it: HostChecks| (it.node, Vec::from_iter(it.trials.into_iter().filter(|it| it.id == id)));
        let hosts = super::checks::list(caller).await.hosts.into_iter();
        let results = BTreeMap::from_iter(hosts.filter(|it| it.done.contains(&id)).map(own));
        if nodes.iter().all(|it| results.contains_key(it)) || Instant::now() >= deadline {
            return Ok(results);
        }
    }
}
