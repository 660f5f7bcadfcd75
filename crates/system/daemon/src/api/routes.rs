//! The paths of the interface.

use api::{
    AgentQuery, Attribute, AttributeChange, AttributeQuery, CibChange, CibChanged, CibQuery, Done, MAX_BODY,
    MetadataQuery, Operation, Place, Problem, Status,
};
use axum::Json;
use axum::body::to_bytes;
use axum::extract::{FromRequest, FromRequestParts, Query, Request};
use axum::http::request::Parts;
use cluster::Reply;
use serde::de::DeserializeOwned;

use super::caller::Caller;
use super::unstored::NotStored;
use super::{ANSWER, Failure, PATIENCE, Unreadable, convert, unreadable};

pub(super) type Answer<T> = Result<T, Failure>;

/// XML text as an answer.
pub(super) type Xml = ([(&'static str, &'static str); 1], String);

pub(super) fn xml(text: String) -> Xml {
    ([("content-type", "application/xml")], text)
}

/// A query string.
pub(super) struct Asked<T>(pub T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequestParts<S> for Asked<T> {
    type Rejection = Failure;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Answer<Self> {
        match Query::<T>::from_request_parts(parts, state).await {
            Ok(Query(query)) => Ok(Asked(query)),
            Err(error) => Err(Problem::new("invalid", 64, error.body_text()).into()),
        }
    }
}

/// A JSON body, whole, in time, and not too long.
pub(super) struct Sent<T>(pub T);

impl<T: DeserializeOwned, S: Send + Sync> FromRequest<S> for Sent<T> {
    type Rejection = Unreadable;

    async fn from_request(request: Request, _: &S) -> Result<Self, Unreadable> {
        body(request).await.map(Sent).map_err(unreadable)
    }
}

async fn body<T: DeserializeOwned>(request: Request) -> Result<T, Problem> {
    let too_long = || Problem::new("too-long", 65, format!("the body is longer than {MAX_BODY} bytes"));
    let announced =
        request.headers().get("content-length").and_then(|value| value.to_str().ok()?.parse().ok());
    if announced.is_some_and(|length: u64| length > MAX_BODY as u64) {
        return Err(too_long());
    }
    let body = tokio::time::timeout(PATIENCE, to_bytes(request.into_body(), MAX_BODY));
    let bytes = body
        .await
        .map_err(|_| Problem::new("timeout", 124, "timed out reading the request body"))?
        .map_err(|error| match length_exceeded(&error) {
        true => too_long(),
        false => Problem::new("invalid", 65, format!("the request body is incomplete: {error}")),
    })?;
    serde_json::from_slice(&bytes).map_err(|error| {
        let mut problem = Problem::new("invalid", 65, format!("invalid request body: {error}"));
        let place = |number: usize| u32::try_from(number).unwrap_or(u32::MAX);
        problem.place = Some(Place { line: place(error.line()), column: place(error.column()) });
        problem
    })
}

/// Whether a body ended because it is too long, and not because its connection did.
fn length_exceeded(error: &axum::Error) -> bool {
    std::error::Error::source(error).is_some_and(|source| source.to_string().contains("length limit"))
}

fn unexpected(reply: &Reply) -> Failure {
    tracing::error!(?reply, "unexpected response from the node");
    Problem::new("failed", 70, "unexpected response from the node").into()
}

/// The configuration, or a part of it.
#[utoipa::path(get, path = "/v1/cib", params(CibQuery),
    responses((status = 200, description = "XML", body = String, content_type = "application/xml"),
              (status = 404, description = "No such section or nothing selected", body = Problem)))]
pub(super) async fn cib(caller: Caller, Asked(query): Asked<CibQuery>) -> Answer<Xml> {
    let query = cluster::CibQuery {
        scope: query.section,
        xpath: query.xpath,
        paths_only: query.paths_only,
        no_children: query.no_children,
    };
    match caller.ask(cluster::Request::Query(query), Some(ANSWER)).await? {
        Reply::Xml(text) => Ok(xml(text)),
        other => Err(unexpected(&other)),
    }
}

/// Changes the configuration on all nodes; returns when this node has applied it, and has stored it or failed to.
#[utoipa::path(post, path = "/v1/cib", request_body = CibChange,
    responses((status = 200, body = CibChanged,
               headers(("x-not-stored" = String, description = "Why the change is not on the disk of this node"))),
              (status = 400, body = Problem), (status = 403, body = Problem),
              (status = 404, body = Problem), (status = 409, body = Problem), (status = 422, body = Problem),
              (status = 503, body = Problem)))]
pub(super) async fn change_cib(
    caller: Caller,
    Sent(change): Sent<CibChange>,
) -> Answer<(NotStored, Json<CibChanged>)> {
    let caller = caller.using(&change.client);
    let change = convert::cib_change(change)?;
    let tried = change.dry_run.then(|| change.operation.clone());
    // its constraint may have to wait for a fencing (rule 5c.9.6)
    let limit = (!cib::origin::is_drbd_handler(caller.client.agent.as_deref())).then_some(ANSWER);
    let changed = match caller.ask(cluster::Request::Change(change), limit).await? {
        Reply::Changed { version, configuration, warnings } => {
            CibChanged { version: convert::version(&version), configuration, xml: None, warnings }
        }
        Reply::Xml(text) => {
            let warnings = super::changes::guard_warnings(&caller, tried).await.unwrap_or_default();
            CibChanged { xml: Some(text), warnings, ..CibChanged::default() }
        }
        Reply::Done => CibChanged::default(),
        other => return Err(unexpected(&other)),
    };
    let not_stored = match changed.configuration {
        true => NotStored::of(&caller, changed.version).await,
        false => NotStored::default(),
    };
    Ok((not_stored, Json(changed)))
}

/// The status of this node and its cluster.
#[utoipa::path(get, path = "/v1/status", params(api::StatusQuery), responses((status = 200, body = Status)))]
pub(super) async fn status(caller: Caller, Asked(query): Asked<api::StatusQuery>) -> Answer<Json<Status>> {
    let context = &caller.context;
    let problems = context.problems.iter().cloned().chain(context.evicted.problems());
    let stale = context.engine.as_deref().and_then(crate::staleness::current);
    let problems = stale.iter().map(|it| it.text.clone()).chain(problems);
    let frame = convert::Frame {
        uptime_ms: u64::try_from(context.start.elapsed().as_millis()).unwrap_or(u64::MAX),
        last_event: context.journal.newest(),
        problems: problems.chain(crate::stalls::problems()).collect(),
        stale,
        has_device_vote: context.engine.as_ref().and_then(|engine| engine.has_device_vote()),
        plans: context.journal.plan_times(),
        quorum: context.engine.as_ref().and_then(|engine| engine.quorum()),
        cluster: context.engine.as_ref().and_then(|engine| engine.cluster_name()).map(str::to_owned),
    };
    let mut status = match caller.ask(cluster::Request::Status, Some(ANSWER)).await? {
        Reply::Status(status) => convert::status(*status, frame),
        other => return Err(unexpected(&other)),
    };
    let names_resources =
        !status.pending.is_empty() || status.waiting.iter().any(|it| !it.resources.is_empty());
    if names_resources && super::rights::of(&caller).await?.is_some_and(|it| !it.reads_all()) {
        status.pending.clear();
        status.waiting.retain(|it| it.resources.is_empty());
    }
    if caller.client.restricted {
        for device in &mut status.registered {
            device.parameters.retain(|name, _| name.starts_with("pcmk_"));
        }
    }
    if query.checks {
        status.checks = Some(super::checks::list(&caller).await);
    }
    Ok(Json(status))
}

/// Returns when the daemon of a cluster node has answered a new message.
#[utoipa::path(post, path = "/v1/nodes/ping", request_body = api::Ping,
    responses((status = 200, body = Done),
              (status = 404, description = "A member's release is too old", body = Problem),
              (status = 502, description = "The node is not a member", body = Problem),
              (status = 504, description = "The node has not answered in time", body = Problem)))]
pub(super) async fn ping(caller: Caller, Sent(ping): Sent<api::Ping>) -> Answer<Json<Done>> {
    let limit = std::time::Duration::from_millis(ping.timeout_ms).min(ANSWER);
    let timeout = u64::try_from(limit.as_millis()).unwrap_or(u64::MAX);
    caller.ask(cluster::Request::Ping { node: ping.node, timeout }, Some(limit)).await?;
    Ok(Json(Done::default()))
}

/// Transient node attributes, private ones included.
#[utoipa::path(get, path = "/v1/attributes", params(AttributeQuery),
    responses((status = 200, body = Vec<Attribute>), (status = 404, body = Problem)))]
pub(super) async fn attributes(
    caller: Caller,
    Asked(query): Asked<AttributeQuery>,
) -> Answer<Json<Vec<Attribute>>> {
    let request = match query {
        AttributeQuery { name: Some(name), node, unset: true } => {
            cluster::Request::QueryWithUnset { name, node }
        }
        AttributeQuery { name, node, .. } => cluster::Request::QueryAttribute { name, node },
    };
    match caller.ask(request, Some(ANSWER)).await? {
        Reply::Attributes(list) => Ok(Json(
            list.into_iter()
                .map(|value| Attribute { node: value.node, name: value.name, value: value.value })
                .collect(),
        )),
        other => Err(unexpected(&other)),
    }
}

/// Changes a transient node attribute.
#[utoipa::path(post, path = "/v1/attributes", request_body = AttributeChange,
    responses((status = 200, body = Done), (status = 400, body = Problem), (status = 404, body = Problem)))]
pub(super) async fn change_attribute(
    caller: Caller,
    Sent(change): Sent<AttributeChange>,
) -> Answer<Json<Done>> {
    let request = cluster::Request::UpdateAttribute(convert::attribute(change)?);
    caller.ask(request, Some(ANSWER)).await?;
    Ok(Json(Done::default()))
}

/// Administrative operations. Fencing and `wait_settled` return when they finish.
#[utoipa::path(post, path = "/v1/operations", request_body = Operation,
    responses((status = 200, body = Done,
               headers(("x-not-stored" = String, description = "Why the change is not on the disk of this node"))),
              (status = 400, body = Problem), (status = 403, body = Problem),
              (status = 404, body = Problem), (status = 502, body = Problem)))]
pub(super) async fn operate(
    caller: Caller,
    Sent(operation): Sent<Operation>,
) -> Answer<(NotStored, Json<Done>)> {
    // these take as long as they take; the client has its own patience
    let limit = match operation {
        Operation::WaitSettled | Operation::Fence { .. } => None,
        _ => Some(ANSWER),
    };
    let is_leaving = matches!(operation, Operation::Shutdown { .. });
    let removed = if let Operation::RemoveNode { node } = &operation { Some(node.clone()) } else { None };
    let local = match &caller.context.engine {
        Some(engine) => engine.local().name.to_string(),
        None => match caller.ask(cluster::Request::Status, Some(ANSWER)).await? {
            Reply::Status(status) => status.name,
            other => return Err(unexpected(&other)),
        },
    };
    let request = convert::operation(operation, &local, &caller.client.program);
    let reply = caller.ask(request, limit).await?;
    let version = match &reply {
        Reply::Changed { version, configuration, .. } => configuration.then(|| version.clone()),
        // its reply has no version
        _ if removed.is_some() => match caller.ask(cluster::Request::Status, Some(ANSWER)).await {
            Ok(Reply::Status(status)) => {
                forget_failed_fencing(&caller, removed, &status).await;
                Some(status.cib_version)
            }
            _ => None,
        },
        _ => None,
    };
    let not_stored = match version {
        Some(version) => NotStored::of(&caller, convert::version(&version)).await,
        None => NotStored::default(),
    };
    let messages = match reply {
        Reply::Fenced(record) => {
            let record = convert::fencing(record);
            let by = record.executor.map(|name| format!(" by {name}")).unwrap_or_default();
            vec![format!("{} of {} done{by}", record.action, record.target)]
        }
        _ if is_leaving => vec!["this node is leaving the cluster".to_owned()],
        _ => Vec::new(),
    };
    Ok((not_stored, Json(Done { messages })))
}

/// A host that later joins with the name of a removed node must not inherit its failures.
async fn forget_failed_fencing(caller: &Caller, target: Option<String>, status: &cluster::NodeStatus) {
    let mut own = status.fencing.iter().filter(|it| target.as_deref().is_some_and(|name| it.target == name));
    if own.any(|it| it.state == cluster::fencing::FenceState::Failed) {
        // the node is removed in any case, and 'pcs stonith history cleanup' does the same
        let _ = caller.ask(cluster::Request::ForgetFencing { target }, Some(ANSWER)).await;
    }
}

/// Agent classes, providers or types of this host.
#[utoipa::path(get, path = "/v1/agents", params(AgentQuery), responses((status = 200, body = Vec<String>)))]
pub(super) async fn list_agents(
    caller: Caller,
    Asked(query): Asked<AgentQuery>,
) -> Answer<Json<Vec<String>>> {
    let search = &caller.context.agents.search;
    Ok(Json(match (query.class.as_deref(), query.provider.as_deref()) {
        (None, _) => search.classes(),
        (Some("ocf"), None) => search.providers(),
        (Some(class), provider) => caller.context.agents.types(class, provider).await,
    }))
}

/// An agent's metadata, as XML.
#[utoipa::path(get, path = "/v1/agents/metadata", params(MetadataQuery),
    responses((status = 200, description = "XML", body = String, content_type = "application/xml"),
              (status = 404, body = Problem)))]
pub(super) async fn agent_metadata(caller: Caller, Asked(query): Asked<MetadataQuery>) -> Answer<Xml> {
    let agent: agents::Agent = query
        .agent
        .parse()
        .map_err(|error: agents::NameError| Problem::new("invalid", 64, error.to_string()))?;
    match caller.context.agents.metadata_text(&agent).await {
        Ok(text) => Ok(xml(text)),
        Err(error @ agents::metadata::MetadataError::NotInstalled(_)) => {
            Err(Problem::new("no-such-object", 5, error.to_string()).into())
        }
        Err(error) => Err(Problem::new("failed", 1, error.to_string()).into()),
    }
}
