//! The node's HTTP interface on its Unix socket (words: [`api`]; description: `/openapi.json`).
//!
//! Who is on the other end is told by the kernel, not by the request; what he may do is the node's to say. Everything
//! is bounded: connections, heads, bodies, and the time for each.

mod caller;
mod changes;
mod checks;
mod convert;
mod edits;
mod events;
mod failover;
mod hosts;
mod peer;
mod places;
mod records;
mod rights;
mod routes;
mod secrets;
mod sessions;
mod stored;
mod unstored;
mod validation;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use api::{MAX_BODY, Problem};
use axum::Router;
use axum::extract::{DefaultBodyLimit, Request};
use axum::http::StatusCode;
use axum::http::header::CONNECTION;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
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
    pub masker: Arc<crate::masking::Masker>,
    pub paths: Arc<platform::Paths>,
    pub start: Instant,
    pub problems: Vec<String>,
    pub evicted: crate::pacemaker::Evicted,
    /// None on a remote host.
    pub engine: Option<Arc<dyn messaging::Engine>>,
    /// None on a remote host, which stores no configuration.
    pub stored: Option<crate::saving::Progress>,
}

impl Context {
    /// Asks the node.
    pub(crate) async fn ask(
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
            Some(_) => "this node's daemon is shutting down",
            None => "this remote node is not connected to a cluster: see 'systole status' on a cluster node",
        };
        Problem::new("unavailable", 102, text)
    }
}

/// An answer outside 2xx.
pub(crate) struct Failure(Problem);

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

/// Makes the router and the description from one list. They are two things, since describing all types would be a tenth of
/// a daemon's start.
macro_rules! interface {
    ($($method:ident $path:literal => $module:ident::$handler:ident,)*) => {
        #[derive(OpenApi)]
        #[openapi(
            info(
                title = "Systole node",
                description = "One node of a Systole cluster: its configuration, state, journal and administrative operations. \
                               Served on a Unix socket; callers are identified by their peer credentials: root, the daemon's \
                               own user and members of group haclient may read and write."
            ),
            paths($($module::$handler),*)
        )]
        struct Description;

        fn router() -> Router<Locked> {
            Router::new()
                $(.route($path, $method($module::$handler)))*
                .route("/openapi.json", get(async || ([("content-type", "application/json")], openapi())))
        }
    };
}

interface! {
    get "/v1/cib" => routes::cib,
    post "/v1/cib" => routes::change_cib,
    post "/v1/cib/validate" => validation::validate,
    get "/v1/status" => routes::status,
    post "/v1/checks" => checks::order,
    get "/v1/changes" => changes::changes,
    post "/v1/changes/undo" => changes::undo,
    get "/v1/events" => events::events,
    get "/v1/events/stored" => stored::stored_events,
    get "/v1/events/cluster" => records::cluster_events,
    get "/v1/plans/{file}" => stored::plan_input,
    get "/v1/rights" => rights::rights,
    get "/v1/attributes" => routes::attributes,
    post "/v1/attributes" => routes::change_attribute,
    post "/v1/operations" => routes::operate,
    post "/v1/nodes/ping" => routes::ping,
    post "/v1/nodes/services" => hosts::node_services,
    post "/v1/mask" => hosts::mask,
    post "/v1/notices" => hosts::notice,
    post "/v1/units" => hosts::units,
    post "/v1/database" => hosts::database,
    post "/v1/host-jobs" => hosts::jobs,
    post "/v1/report" => hosts::report,
    get "/v1/agents" => routes::list_agents,
    get "/v1/agents/metadata" => routes::agent_metadata,
    post "/v1/sessions" => sessions::sign_in,
    post "/v1/sessions/end" => sessions::sign_out,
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

/// What `GET /v1/status` says about a node, without what only a running daemon adds.
pub fn status_of(node: cluster::NodeStatus) -> api::Status {
    convert::status(node, convert::Frame::default())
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
        .fallback(async || Failure(Problem::new("no-such-object", 105, "no such API path")))
        .layer(DefaultBodyLimit::max(MAX_BODY))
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
                    let peer = peer.named().await;
                    let service = service_fn(|request| answer(router.clone(), peer.clone(), request));
                    let mut builder = http1::Builder::new();
                    builder.timer(TokioTimer::new()).header_read_timeout(PATIENCE).max_buf_size(MAX_HEAD);
                    if let Err(error) = builder.serve_connection(TokioIo::new(stream), service).await {
                        log_end(&error);
                    }
                });
            }
            Err(error) => {
                tracing::warn!(%error, "cannot accept an API connection");
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        }
    }
}

/// Hands a request to its route, with who asks.
async fn answer(router: Router, peer: peer::Peer, mut request: Request<Incoming>) -> Result<Response, !> {
    // the connection takes in more than the bound
    if head_length(&request) > MAX_HEAD {
        let text = format!("the request header is longer than {MAX_HEAD} bytes");
        let problem = unreadable(Problem::new("too-long", 65, text));
        return Ok((StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, problem).into_response());
    }
    request.extensions_mut().insert(peer);
    TowerToHyperService::new(router).call(request).await
}

fn head_length(request: &Request<Incoming>) -> usize {
    let line = request.method().as_str().len() + request.uri().to_string().len() + " HTTP/1.1\r\n".len() + 1;
    let fields =
        request.headers().iter().map(|(name, value)| name.as_str().len() + value.len() + ": \r\n".len());
    line + fields.sum::<usize>() + "\r\n".len()
}

/// A client that misbehaves or goes away harms nobody but itself.
fn log_end(error: &hyper::Error) {
    if error.is_parse() || error.is_timeout() {
        tracing::warn!(%error, "an API connection was closed: invalid HTTP or timeout");
    } else {
        tracing::debug!(%error, "an API connection was closed");
    }
}
