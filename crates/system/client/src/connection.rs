//! One HTTP/1.1 connection over a Unix socket.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::pin::{Pin, pin};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use api::Problem;
use http_body_util::{BodyExt, Full};
use hyper::Request;
use hyper::body::{Body, Bytes, Incoming};
use hyper::client::conn::http1::{self, SendRequest};
use hyper_util::rt::TokioIo;
use tokio::net::UnixStream;
use tokio::runtime::{Builder, Runtime};

use crate::{Error, Result, restart};

/// Largest answer that is read into memory, in bytes.
const MAX_ANSWER: usize = 256 << 20;

/// What a node does to those who come when it has no place even for telling them so.
const UNANSWERED: &str = "the node closed the connection without a response: it is shutting down, or this user has too many connections \
                          open; try again";

/// What moves the bytes of a connection while somebody waits.
pub(crate) struct Driver {
    /// Nothing once the connection has ended.
    http: Option<http1::Connection<TokioIo<UnixStream>, Full<Bytes>>>,
    runtime: Runtime,
}

impl Driver {
    /// Nothing if the deadline comes first.
    pub(crate) fn wait<T>(
        &mut self,
        deadline: Option<Instant>,
        future: impl Future<Output = T>,
    ) -> Option<T> {
        let mut future = pin!(future);
        let work = std::future::poll_fn(|context| {
            // how it ended is told to whoever waits for an answer
            self.http.take_if(|http| Pin::new(http).poll(context).is_ready());
            future.as_mut().poll(context)
        });
        self.runtime.block_on(async {
            match deadline {
                Some(deadline) => tokio::time::timeout_at(deadline.into(), work).await.ok(),
                None => Some(work.await),
            }
        })
    }
}

/// The time that a request has.
#[derive(Clone, Copy)]
struct Limit {
    whole: Duration,
    deadline: Option<Instant>,
}

impl Limit {
    fn from_now(whole: Duration) -> Limit {
        Limit { whole, deadline: Instant::now().checked_add(whole) }
    }

    fn wait<T>(self, driver: &mut Driver, path: &Path, future: impl Future<Output = T>) -> Result<T> {
        let too_late = || Error::Timeout { path: path.to_path_buf(), seconds: self.whole.as_secs() };
        driver.wait(self.deadline, future).ok_or_else(too_late)
    }
}

pub(crate) struct Connection {
    driver: Driver,
    sender: SendRequest<Full<Bytes>>,
    pub(crate) path: PathBuf,
    /// Key of the session whose user asks.
    pub(crate) session: Option<String>,
    /// What the history records instead of the command line, encoded.
    pub(crate) command: Option<String>,
    pub(crate) invocation: Option<String>,
    /// See [`crate::Client::not_stored`].
    pub(crate) not_stored: Option<String>,
    /// It waits for the next daemon if this one restarts.
    pub(crate) follows_restarts: bool,
}

impl Connection {
    pub(crate) fn open(path: &Path) -> Result<Connection> {
        let runtime =
            Builder::new_current_thread().enable_all().build().map_err(|error| broken(path, error))?;
        let socket = runtime.block_on(UnixStream::connect(path)).map_err(|error| refused(path, &error))?;
        let handshake = runtime.block_on(http1::handshake(TokioIo::new(socket)));
        let (sender, http) = handshake.map_err(|error| broken(path, error))?;
        let driver = Driver { http: Some(http), runtime };
        Ok(Connection {
            driver,
            sender,
            path: path.to_path_buf(),
            session: None,
            command: None,
            invocation: None,
            not_stored: None,
            follows_restarts: false,
        })
    }

    fn reopen(&mut self) -> Result<()> {
        let new = match self.follows_restarts {
            true => restart::connect(&self.path, Connection::open)?,
            false => Connection::open(&self.path)?,
        };
        (self.driver, self.sender) = (new.driver, new.sender);
        Ok(())
    }

    /// A [`Connection::request`] that is safe to send twice.
    pub(crate) fn repeat(
        &mut self,
        method: &str,
        target: &str,
        body: Option<Bytes>,
        timeout: Duration,
    ) -> Result<Vec<u8>> {
        if !self.follows_restarts {
            return self.request(method, target, body, timeout);
        }
        restart::repeat(&self.path.clone(), body.is_some(), |again| {
            if again {
                self.reopen()?;
            }
            self.request(method, target, body.clone(), timeout)
        })
    }

    /// One exchange; the whole answer, or the problem that the node sent.
    pub(crate) fn request(
        &mut self,
        method: &str,
        target: &str,
        body: Option<Bytes>,
        timeout: Duration,
    ) -> Result<Vec<u8>> {
        let limit = Limit::from_now(timeout);
        let answer = self.exchange(method, target, body, limit)?;
        self.not_stored = crate::unstored::warn(answer.headers());
        let status = answer.status();
        let bytes = self.read(answer.into_body(), limit)?;
        if status.is_success() { Ok(bytes) } else { Err(self.problem(status, &bytes)) }
    }

    /// One exchange whose answer is read bit by bit.
    pub(crate) fn stream(mut self, target: &str, timeout: Duration) -> Result<(Driver, Incoming)> {
        let limit = Limit::from_now(timeout);
        let answer = self.exchange("GET", target, None, limit)?;
        let status = answer.status();
        if status.is_success() {
            return Ok((self.driver, answer.into_body()));
        }
        let bytes = self.read(answer.into_body(), limit)?;
        Err(self.problem(status, &bytes))
    }

    fn exchange(
        &mut self,
        method: &str,
        target: &str,
        body: Option<Bytes>,
        limit: Limit,
    ) -> Result<hyper::Response<Incoming>> {
        // lets the runtime notice if the node has closed the connection since the last request
        self.driver.runtime.block_on(tokio::task::yield_now());
        if limit.wait(&mut self.driver, &self.path, self.sender.ready())?.is_err() {
            self.reopen()?;
        }
        let mut request = Request::builder().method(method).uri(target).header("host", "localhost");
        // for the journal, which names who asks
        if let Some(program) = program() {
            request = request.header("user-agent", program);
        }
        // as the field's tools do it for a user whose program root runs
        if let Some(user) = std::env::var("CIB_user").ok().filter(|user| !user.is_empty()) {
            request = request.header(api::USER_HEADER, user);
        }
        if let Some(session) = &self.session {
            request = request.header(api::SESSION_HEADER, session);
        }
        if body.is_some() {
            request = request.header("content-type", "application/json");
            // for the history of changes
            if let Some(command) = self.command.clone().or_else(crate::command::line) {
                request = request.header(api::COMMAND_HEADER, command);
            }
            if let Some((name, value)) = crate::invocation::header(self.invocation.clone()) {
                request = request.header(name, value);
            }
            if let Some(login) = crate::command::login() {
                request = request.header(api::LOGIN_HEADER, login);
            }
        }
        let is_traced = TRACE.load(Ordering::Relaxed);
        if is_traced {
            eprintln!(
                "Sending: {method} {target} {}",
                String::from_utf8_lossy(body.as_deref().unwrap_or_default())
            );
        }
        let request =
            request.body(Full::new(body.unwrap_or_default())).map_err(|error| broken(&self.path, error))?;
        let response = limit.wait(&mut self.driver, &self.path, self.sender.send_request(request))?;
        if let Some(response) = response.as_ref().ok().filter(|_| is_traced) {
            eprintln!("Answer: {}", response.status());
        }
        response.map_err(|error| match error.is_parse() || error.is_user() {
            true => broken(&self.path, error),
            false => broken(&self.path, UNANSWERED),
        })
    }

    fn read(&mut self, mut body: Incoming, limit: Limit) -> Result<Vec<u8>> {
        let told = body.size_hint().exact().and_then(|length| usize::try_from(length).ok());
        let mut bytes = Vec::with_capacity(told.unwrap_or(0).min(MAX_ANSWER));
        while let Some(frame) = limit.wait(&mut self.driver, &self.path, body.frame())? {
            let frame = frame.map_err(|error| broken(&self.path, error))?;
            if let Some(data) = frame.data_ref() {
                if bytes.len() + data.len() > MAX_ANSWER {
                    return Err(broken(&self.path, "the response is longer than 256 MiB"));
                }
                bytes.extend_from_slice(data);
            }
        }
        Ok(bytes)
    }

    fn problem(&self, status: hyper::StatusCode, body: &[u8]) -> Error {
        match serde_json::from_slice::<Problem>(body) {
            Ok(problem) => Error::Refused(problem),
            Err(_) => {
                broken(&self.path, format!("the node answered {status}: {}", String::from_utf8_lossy(body)))
            }
        }
    }
}

/// The tool that this process is, if its file has another name.
static TOOL: OnceLock<String> = OnceLock::new();

/// Tells the journal which tool this is, as for `systole crm_attribute …`.
pub fn called(tool: &str) {
    // a process is one tool
    let _ = TOOL.set(tool.to_owned());
}

static TRACE: AtomicBool = AtomicBool::new(false);

/// From now on each request of this process, and the status of its answer, go to standard error.
pub fn trace() {
    TRACE.store(true, Ordering::Relaxed);
}

/// The name by which this program was called.
fn program() -> Option<String> {
    if let Some(tool) = TOOL.get() {
        return Some(tool.clone());
    }
    let called = std::env::args_os().next()?;
    let name = Path::new(&called).file_name()?.to_str()?;
    name.bytes().all(|byte| byte.is_ascii_graphic()).then(|| name.to_owned())
}

fn refused(path: &Path, error: &std::io::Error) -> Error {
    match error.kind() {
        ErrorKind::PermissionDenied => Error::Permission { path: path.to_path_buf() },
        // reset: the daemon ended while this connection was in its backlog, and nothing has been sent yet
        ErrorKind::NotFound | ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset => {
            Error::NotRunning { path: path.to_path_buf(), hint: crate::not_running::advice(path).to_owned() }
        }
        _ => broken(path, error),
    }
}

fn broken(path: &Path, message: impl ToString) -> Error {
    Error::Broken { path: path.to_path_buf(), message: message.to_string() }
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::{UnixListener, UnixStream};

    use super::*;

    #[test]
    fn a_daemon_that_ends_before_it_accepts_is_not_running() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("api.sock");
        let daemon = UnixListener::bind(&path).unwrap();
        let mut stream = UnixStream::connect(&path).unwrap();
        drop(daemon);
        let error = std::io::Read::read(&mut stream, &mut [0]).unwrap_err();
        assert!(matches!(refused(&path, &error), Error::NotRunning { .. }), "{error}");
    }
}
