//! The node's HTTP interface on its Unix socket (words: [`api`]; description: `/openapi.json`).
//!
//! Who is on the other end is told by the kernel, not by the request; what he may do is the node's to say. Everything
//! is bounded: connections, heads, bodies, and the time for each.

mod caller;
mod changes;
mod convert;
mod events;
mod failover;
mod peer;
mod places;
mod rights;
mod routes;
mod sessions;
mod stored;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::{MAX_BODY, Problem};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Request};
use axum::http::StatusCode;
use axum::http::header::CONNECTION;
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::UnixListener;
use tokio::sync::{mpsc, oneshot};
use utoipa::OpenApi;

use caller::Locked;
use places::Places;

use crate::driver::Command;
use crate::journal::Journal;

/// Time for a request's head, and for its body.
const PATIENCE: Duration = Duration::from_secs(30);

/// Time for the node to answer. Fencing and waiting for a settled cluster have limits of their own.
const ANSWER: Duration = Duration::from_secs(120);

/// Longest request head, in bytes; connections take in up to twice as much before they give up.
const MAX_HEAD: usize = 64 << 10;

/// What the handlers work with.
#[derive(Clone)]
pub(crate) struct Context {
    pub commands: mpsc::Sender<Command>,
    pub journal: Arc<Journal>,
    pub agents: Arc<agents::Agents>,
    pub paths: Arc<crate::paths::Paths>,
    pub start: Instant,
    pub problems: Vec<String>,
    pub evicted: crate::pacemaker::Evicted,
    /// None on a remote host.
    pub engine: Option<Arc<dyn messaging::Engine>>,
}

impl Context {
    /// Asks the node.
    async fn ask(
        &self,
        client: cluster::Client,
        request: cluster::Request,
        limit: Option<Duration>,
    ) -> Result<cluster::Reply, Failure> {
        let (reply, answer) = oneshot::channel();
        self.commands
            .send(Command::Request { client, request, reply })
            .await
            .map_err(|_| self.unavailable())?;
        let answer = match limit {
            Some(limit) => tokio::time::timeout(limit, answer).await.map_err(|_| {
                Problem::new(
                    "timeout",
                    124,
                    "the cluster did not answer in time; the request may still take effect",
                )
            })?,
            None => answer.await,
        };
        match answer.map_err(|_| self.unavailable())? {
            cluster::Reply::Refused(refusal) => Err(convert::refusal(refusal).into()),
            reply => Ok(reply),
        }
    }

    fn unavailable(&self) -> Problem {
        let text = match self.engine {
            Some(_) => "this node's daemon is ending",
            None => "this remote node is not connected to a cluster: see 'systole status' on a cluster node",
        };
        Problem::new("unavailable", 102, text)
    }
}

/// An answer outside 2xx.
struct Failure(Problem);

impl From<Problem> for Failure {
    fn from(problem: Problem) -> Self {
        Failure(problem)
    }
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let status = match self.0.code.as_str() {
            "signed-out" => StatusCode::UNAUTHORIZED,
            "wait" => StatusCode::TOO_MANY_REQUESTS,
            "permission-denied" => StatusCode::FORBIDDEN,
            "no-such-object" => StatusCode::NOT_FOUND,
            "exists" | "old-version" | "patch-failed" | "digest-mismatch" => StatusCode::CONFLICT,
            "schema" => StatusCode::UNPROCESSABLE_ENTITY,
            "too-long" => StatusCode::PAYLOAD_TOO_LARGE,
            "busy" | "unavailable" => StatusCode::SERVICE_UNAVAILABLE,
            "timeout" => StatusCode::GATEWAY_TIMEOUT,
            "failed" => StatusCode::BAD_GATEWAY,
            _ => StatusCode::BAD_REQUEST,
        };
        (status, axum::Json(self.0)).into_response()
    }
}

/// Refuses a body that cannot be taken: who sends one is not understood any further.
fn unreadable(problem: Problem) -> Unreadable {
    tracing::warn!(problem = problem.message, "an API request was refused and its connection closed");
    Unreadable(problem)
}

/// An answer after which the connection is closed.
struct Unreadable(Problem);

impl IntoResponse for Unreadable {
    fn into_response(self) -> Response {
        ([(CONNECTION, "close")], Failure(self.0)).into_response()
    }
}

/// Apart from [`router`], since describing all types would be a tenth of a daemon's start.
#[derive(OpenApi)]
#[openapi(
    info(
        title = "Systole node",
        description = "One node of a Systole cluster: its configuration, state, journal and administrative verbs. \
                       Served on a Unix socket; the kernel tells the node who asks: root, the daemon's own user and \
                       members of group haclient may read and write."
    ),
    paths(
        routes::cib,
        routes::change_cib,
        routes::status,
        changes::changes,
        changes::undo,
        events::events,
        stored::stored_events,
        stored::plan_input,
        rights::rights,
        routes::attributes,
        routes::change_attribute,
        routes::operate,
        routes::list_agents,
        routes::agent_metadata,
        sessions::sign_in,
        sessions::sign_out,
    )
)]
struct Description;

fn router() -> Router<Locked> {
    Router::new()
        .route("/v1/cib", get(routes::cib).post(routes::change_cib))
        .route("/v1/status", get(routes::status))
        .route("/v1/changes", get(changes::changes))
        .route("/v1/changes/undo", post(changes::undo))
        .route("/v1/events", get(events::events))
        .route("/v1/events/stored", get(stored::stored_events))
        .route("/v1/plans/{file}", get(stored::plan_input))
        .route("/v1/rights", get(rights::rights))
        .route("/v1/attributes", get(routes::attributes).post(routes::change_attribute))
        .route("/v1/operations", post(routes::operate))
        .route("/v1/agents", get(routes::list_agents))
        .route("/v1/agents/metadata", get(routes::agent_metadata))
        .route("/v1/sessions", post(sessions::sign_in))
        .route("/v1/sessions/end", post(sessions::sign_out))
        .route("/openapi.json", get(async || ([("content-type", "application/json")], openapi())))
}

/// The description of the interface, OpenAPI 3.1 as JSON.
pub fn openapi() -> String {
    let mut description = Description::openapi();
    // the derive would name each operation's module
    for item in description.paths.paths.values_mut() {
        [&mut item.get, &mut item.post].into_iter().flatten().for_each(|operation| operation.tags = None);
    }
    description.to_pretty_json().unwrap_or_default()
}

/// Listens on a socket that is there at once and replaces a dead daemon's.
pub(crate) fn listen(path: &PathBuf) -> io::Result<UnixListener> {
    let temporary = temporary(path);
    let _ = std::fs::remove_file(&temporary);
    let listener = UnixListener::bind(&temporary)?;
    crate::setup::open_to_all(&temporary)?;
    std::fs::rename(&temporary, path)?;
    Ok(listener)
}

/// Not longer than the socket's own name, because the kernel bounds it.
fn temporary(path: &Path) -> PathBuf {
    path.with_file_name(".api.new")
}

/// Serves until the runtime ends.
pub(crate) async fn serve(listener: UnixListener, context: Context) {
    let router = router()
        .fallback(async || Failure(Problem::new("no-such-object", 105, "there is nothing under this path")))
        .layer(DefaultBodyLimit::max(MAX_BODY))
        .layer(axum::middleware::from_fn(bound_head))
        .with_state(Locked::new(context));
    let mut places = Places::new();
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                let mut peer = peer::Peer::of(&stream);
                let Some(place) = places.of(&mut peer).await else { continue };
                let router = router.clone();
                tokio::spawn(async move {
                    let _place = place;
                    let service = of_peer(&router, peer.named().await);
                    let mut builder = http1::Builder::new();
                    builder.timer(TokioTimer::new()).header_read_timeout(PATIENCE).max_buf_size(MAX_HEAD);
                    if let Err(error) = builder.serve_connection(TokioIo::new(stream), service).await {
                        log_end(&error);
                    }
                });
            }
            Err(error) => {
                tracing::warn!(%error, "no API connection could be accepted");
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

/// Refuses a head that is longer than the bound though the connection took it in.
async fn bound_head(request: Request, next: Next) -> Response {
    let line = request.method().as_str().len() + request.uri().to_string().len() + " HTTP/1.1\r\n".len() + 1;
    let fields =
        request.headers().iter().map(|(name, value)| name.as_str().len() + value.len() + ": \r\n".len());
    if line + fields.sum::<usize>() + "\r\n".len() <= MAX_HEAD {
        return next.run(request).await;
    }
    let text = format!("the request's head is longer than {MAX_HEAD} bytes");
    (StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, unreadable(Problem::new("too-long", 65, text)))
        .into_response()
}

/// A client that misbehaves or goes away harms nobody but itself.
fn log_end(error: &hyper::Error) {
    if error.is_parse() || error.is_timeout() {
        tracing::warn!(%error, "an API connection was closed: it did not speak HTTP, or not in time");
    } else {
        tracing::debug!(%error, "an API connection was closed");
    }
}

fn of_peer(router: &Router, peer: peer::Peer) -> TowerToHyperService<Router> {
    TowerToHyperService::new(router.clone().layer(axum::Extension(peer)))
}
