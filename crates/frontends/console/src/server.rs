//! The console's own HTTP: pages, who may see them, and what browsers may do with them.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use axum::extract::{DefaultBodyLimit, Request, State};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, Version, header};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Extension, Json, Router};
use commands::Problem;
use serde::Deserialize;
use serde_json::json;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;
use tokio_rustls::TlsAcceptor;

use crate::assets::ASSETS;
use crate::certificate::{self, Pair};
use crate::cluster::{Cluster, Source};
use crate::door::Door;
use crate::network::{self, Sender};
use crate::{data, key};

/// Longest request: a configuration that is typed as text.
const MAX_BODY: usize = 4 << 20;

/// What browsers are allowed: only what this server sends, nothing written into pages.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
                      base-uri 'none'; form-action 'self'; frame-ancestors 'none'; \
                      require-trusted-types-for 'script'; trusted-types svelte-trusted-html";

/// Names and passwords that are looked at together. More wait, and take no thread from those who are in.
const AT_THE_DOOR: usize = 8;

/// Where a console answers, and whom.
#[derive(Debug)]
pub enum Settings {
    /// Browsers of this machine that have its link; they see and do what its starter may.
    Link { port: u16, source: Source },
    /// Everybody who signs in, over TLS. `hsts` makes browsers refuse plain HTTP on all ports of this host.
    Network { listen: SocketAddr, sockets: Vec<PathBuf>, pair: Pair, hsts: bool },
}

/// All that the layers around pages work with.
struct Console {
    door: Door,
    at_the_door: Arc<Semaphore>,
    address: SocketAddr,
    certificate: Option<Pair>,
    hsts: bool,
}

type Shared = Arc<Console>;

/// Serves until the process ends. `ready` gets the address that opens the console.
///
/// # Errors
/// The address is in use, or the certificate cannot be read.
pub async fn serve(settings: Settings, ready: impl FnOnce(&str)) -> Result<(), Problem> {
    let cannot = |text: String| Problem::new(1, text);
    let (asked, certificate, hsts) = match &settings {
        Settings::Link { port, .. } => (SocketAddr::from(([127, 0, 0, 1], *port)), None, false),
        Settings::Network { listen, pair, hsts, .. } => (*listen, Some(pair.clone()), *hsts),
    };
    let listener = TcpListener::bind(asked).await.map_err(|error| {
        cannot(format!("cannot listen on {asked}: {error}; choose another port with --port"))
    })?;
    let address = listener.local_addr().map_err(|error| cannot(error.to_string()))?;
    let (door, acceptor, link) = match settings {
        Settings::Link { source, .. } => {
            let key =
                key::random().map_err(|error| cannot(format!("cannot generate a random key: {error}")))?;
            let link = format!("http://{address}/#key={key}");
            // a client cannot connect on a thread of this runtime
            let cluster = tokio::task::spawn_blocking(|| Cluster::open(source))
                .await
                .map_err(|error| cannot(error.to_string()))??;
            (Door::with_link(cluster, key, address.port()), None, link)
        }
        Settings::Network { sockets, pair, .. } => {
            let config = certificate::security(pair).map_err(cannot)?;
            let acceptor = TlsAcceptor::from(Arc::new(config));
            (Door::with_passwords(sockets, address.port()), Some(acceptor), format!("https://{address}/"))
        }
    };
    ready(&link);
    let at_the_door = Arc::new(Semaphore::new(AT_THE_DOOR));
    network::serve(
        listener,
        acceptor,
        router(Arc::new(Console { door, at_the_door, address, certificate, hsts })),
    )
    .await;
    Ok(())
}

fn router(console: Shared) -> Router {
    let data =
        data::routes(console.certificate.clone()).layer(from_fn_with_state(console.clone(), only_visitors));
    let mut pages = Router::new()
        .route("/session", post(open))
        .route("/session/user", post(sign_in))
        .route("/session/end", post(leave))
        .route("/metrics", get(metrics));
    for asset in &ASSETS {
        let answer = move |headers: HeaderMap| async move { asset.response(&headers) };
        pages = pages.route(asset.path, get(answer));
    }
    data.merge(pages)
        .layer(from_fn_with_state(console.clone(), only_own_pages))
        .layer(from_fn_with_state(console.clone(), with_policy))
        .layer(DefaultBodyLimit::max(MAX_BODY))
        .with_state(console)
}

async fn with_policy(State(console): State<Shared>, request: Request, next: Next) -> Response {
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    let fixed = [
        (header::CONTENT_SECURITY_POLICY, POLICY),
        (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (header::REFERRER_POLICY, "no-referrer"),
    ];
    for (name, value) in fixed {
        headers.insert(name, HeaderValue::from_static(value));
    }
    if console.hsts {
        headers.insert(header::STRICT_TRANSPORT_SECURITY, HeaderValue::from_static("max-age=31536000"));
    }
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    response
}

/// Another site that has its name point to this host, or sends a form here, gets nothing.
async fn only_own_pages(State(console): State<Shared>, request: Request, next: Next) -> Response {
    match foreign(&console, &request) {
        Some(refusal) => refusal,
        None => next.run(request).await,
    }
}

fn foreign(console: &Console, request: &Request) -> Option<Response> {
    let text = |name| request.headers().get(name).and_then(|value| value.to_str().ok());
    // HTTP/2 names the host in the address
    let host = match request.version() {
        Version::HTTP_2 => request.uri().authority().map(|host| host.as_str()),
        _ => text(header::HOST),
    };
    let port = console.address.port();
    let (scheme, is_own_host) = match console.door.asks() {
        // the console has many names; a page of another one has none of the keys
        true => ("https://", host.is_some()),
        false => (
            "http://",
            host.is_some_and(|host| {
                host == console.address.to_string() || host == format!("localhost:{port}")
            }),
        ),
    };
    let is_own_origin = text(header::ORIGIN).is_none_or(|origin| origin.strip_prefix(scheme) == host);
    if !is_own_host || !is_own_origin {
        return Some(refuse(StatusCode::FORBIDDEN, "cross-origin requests are not allowed"));
    }
    let is_json = text(header::CONTENT_TYPE) == Some("application/json");
    (request.method() == Method::POST && !is_json)
        .then(|| refuse(StatusCode::UNSUPPORTED_MEDIA_TYPE, "send application/json"))
}

async fn only_visitors(State(console): State<Shared>, mut request: Request, next: Next) -> Response {
    match console.door.account(request.headers()) {
        Some(account) => {
            request.extensions_mut().insert(account);
            next.run(request).await
        }
        None if console.door.asks() => ask_who(),
        None => refuse(StatusCode::UNAUTHORIZED, "open the link that 'systole console' printed"),
    }
}

/// Has the page ask for a name and a password.
pub fn ask_who() -> Response {
    let text = json!({ "message": "Sign in", "host": rustix::system::uname().nodename().to_string_lossy() });
    (StatusCode::UNAUTHORIZED, Json(text)).into_response()
}

pub fn refuse(status: StatusCode, text: &str) -> Response {
    (status, Json(json!({ "message": text }))).into_response()
}

/// Lets a browser in, or says why not.
fn answer(opened: Result<(String, String), Problem>) -> Response {
    match opened {
        Ok((cookie, page)) => ([(header::SET_COOKIE, cookie)], Json(json!({ "key": page }))).into_response(),
        Err(problem) => {
            let status = match problem.code {
                4 => StatusCode::UNAUTHORIZED,
                75 => StatusCode::TOO_MANY_REQUESTS,
                _ => StatusCode::SERVICE_UNAVAILABLE,
            };
            refuse(status, &problem.message)
        }
    }
}

#[derive(Deserialize)]
struct Key {
    key: String,
}

/// Exchanges the link's key for a session.
async fn open(State(console): State<Shared>, Json(given): Json<Key>) -> Response {
    answer(console.door.open(&given.key))
}

#[derive(Deserialize)]
struct Name {
    user: String,
    password: String,
}

async fn sign_in(
    State(console): State<Shared>,
    Extension(Sender(address)): Extension<Sender>,
    Json(given): Json<Name>,
) -> Response {
    let who = api::SignIn { user: given.user, password: given.password, from: Some(address.to_string()) };
    let turn = console.at_the_door.clone().acquire_owned().await;
    let opened = tokio::task::spawn_blocking(move || {
        // held until the answer is there, also if the browser has gone
        let _turn = turn;
        console.door.sign_in(&who)
    })
    .await;
    answer(opened.unwrap_or_else(|_| Err(Problem::new(1, "signing in failed: see the console's log"))))
}

async fn leave(State(console): State<Shared>, headers: HeaderMap) -> Response {
    console.door.leave(&headers);
    Json(json!({})).into_response()
}

/// For Prometheus, which sends name and password each time.
async fn metrics(
    State(console): State<Shared>,
    Extension(Sender(address)): Extension<Sender>,
    headers: HeaderMap,
) -> Response {
    let turn = console.at_the_door.clone().acquire_owned().await;
    let made = tokio::task::spawn_blocking(move || {
        let _turn = turn;
        let account = console.door.program(&headers, address.to_string())?;
        Ok(account.cluster.scene().map_or_else(|_| commands::metrics::unreachable(), |it| it.metrics()))
    });
    match made
        .await
        .unwrap_or_else(|_| Err(Problem::new(1, "cannot collect the metrics: see the console's log")))
    {
        Ok(text) => ([(header::CONTENT_TYPE, "text/plain; version=0.0.4")], text).into_response(),
        // the manager is down, and nobody can be asked who this is
        Err(problem) if problem.code == 102 => commands::metrics::unreachable().into_response(),
        Err(problem) => {
            let refusal = refuse(StatusCode::UNAUTHORIZED, &problem.message);
            ([(header::WWW_AUTHENTICATE, "Basic realm=\"systole\"")], refusal).into_response()
        }
    }
}
