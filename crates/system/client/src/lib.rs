//! Typed client of a node's HTTP interface on its Unix socket.
//!
//! Blocking, with a runtime of its own: async code must use and drop a client inside `spawn_blocking`.
//! The words are those of [`api`]. A lost answer does not tell whether a change was made, so only changes that are
//! safe to make twice are sent again, and only while a supervisor restarts the daemon.

mod command;
mod connection;
mod events;
pub mod invocation;
mod not_running;
mod restart;
mod stand_in;
mod unstored;

use std::path::{Path, PathBuf};
use std::time::Duration;

use connection::Connection;
use restart::Repeatable;

pub use api::shell_word;
pub use connection::{called, trace};
pub use events::Events;
pub use restart::supervision_mark;
pub use stand_in::{StandIn, pause, stand_in};

/// Where a node's socket is unless told otherwise.
pub const DEFAULT_SOCKET: &str = "/run/systole/api.sock";

/// Environment variable that names the socket.
pub const SOCKET_VARIABLE: &str = "SYSTOLE_SOCKET";

/// Why a request was not answered as hoped.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Nothing listens on the socket.
    #[error("the cluster is not running on this node (nothing is listening on {path}): {hint}")]
    NotRunning {
        /// Socket asked.
        path: PathBuf,
        /// What to do.
        hint: String,
    },
    /// The socket may not be used by this user.
    #[error("no permission to use {path}: run as root or as a member of group haclient")]
    Permission {
        /// Socket asked.
        path: PathBuf,
    },
    /// The node answered with a refusal.
    #[error("{0}")]
    Refused(api::Problem),
    /// No answer in time; whether a change was made is unknown.
    #[error("no response from {path} within {seconds} s (the node may be busy; see `systole events`)")]
    Timeout {
        /// Socket asked.
        path: PathBuf,
        /// Time waited.
        seconds: u64,
    },
    /// The connection broke, or the answer is not understood.
    #[error("{path}: {message}")]
    Broken {
        /// Socket asked.
        path: PathBuf,
        /// What happened.
        message: String,
    },
}

impl Error {
    /// Exit code of the classic tools for this error (102 not connected, 4 permission, 124 timeout, …).
    pub fn exit_code(&self) -> u8 {
        match self {
            Error::NotRunning { .. } => 102,
            Error::Permission { .. } => 4,
            Error::Refused(problem) => problem.exit_code,
            Error::Timeout { .. } => 124,
            Error::Broken { .. } => 76,
        }
    }

    /// Whether the node refuses because it does not know the session, or not any more.
    pub fn is_signed_out(&self) -> bool {
        matches!(self, Error::Refused(problem) if problem.code == "signed-out")
    }
}

/// What a request gives.
pub type Result<T> = std::result::Result<T, Error>;

/// A connection to one node. Requests go one after the other over the same connection.
pub struct Client {
    connection: Connection,
    timeout: Duration,
}

impl Client {
    /// The socket that applies here: `SYSTOLE_SOCKET`, else the system's.
    pub fn default_socket() -> PathBuf {
        std::env::var_os(SOCKET_VARIABLE).map_or_else(|| PathBuf::from(DEFAULT_SOCKET), PathBuf::from)
    }

    /// Connects to the node whose socket is `path`. While its daemon restarts, this and later requests wait for it.
    pub fn connect(path: impl AsRef<Path>) -> Result<Client> {
        let mut client = restart::connect(path.as_ref(), |path| Client::connect_once(path))?;
        client.connection.follows_restarts = true;
        Ok(client)
    }

    /// Connects to the daemon that runs now, and never waits for its successor.
    pub fn connect_once(path: impl AsRef<Path>) -> Result<Client> {
        Ok(Client { connection: Connection::open(path.as_ref())?, timeout: Duration::from_secs(30) })
    }

    /// Asks as the user of a session from now on.
    pub fn set_session(&mut self, key: &str) {
        self.connection.session = Some(key.to_owned());
    }

    /// What the history records for the following changes, instead of this process's command line.
    pub fn set_command(&mut self, command: &str) {
        self.connection.command = command::header(command);
    }

    /// The writes of this client from now on are one entry of the history, also in a server.
    pub fn combine_writes(&mut self) {
        self.connection.invocation = Some(invocation::new_id());
    }

    /// A summary of what this user may do.
    pub fn rights(&mut self) -> Result<api::Rights> {
        self.get("/rights", &[])
    }

    /// Notable events that the node has on disk, oldest first.
    pub fn stored_events(&mut self) -> Result<Vec<api::Event>> {
        self.get("/events/stored", &[])
    }

    /// All events so far, stored ones included, and the sequence number from which [`Client::events`] continues.
    pub fn past_events(mut self) -> Result<(Vec<api::Event>, u64)> {
        // refused for users who may not read everything
        let stored = self.stored_events().unwrap_or_default();
        let recent: Vec<_> =
            self.events(&api::EventQuery { after: Some(0), no_follow: true })?.collect::<Result<_>>()?;
        let last = recent.last().map_or(0, |it| it.sequence);
        Ok((events::merge_events(stored, recent), last))
    }

    /// The stored events of all nodes that answer. If this node cannot or may not ask them, [`Client::past_events`].
    pub fn cluster_events(mut self) -> Result<api::ClusterEvents> {
        let reason = match self.get("/events/cluster", &[]) {
            Err(Error::Refused(problem)) if problem.code == "no-such-object" => {
                "the daemon on this node is of a release before 0.5.0".to_owned()
            }
            Err(Error::Refused(problem)) => problem.message,
            answer => return answer,
        };
        let missing = vec![api::MissingRecord { node: "other nodes".to_owned(), reason }];
        Ok(api::ClusterEvents { events: self.past_events()?.0, missing })
    }

    /// The saved input of a plan, such as `pe-input-7.bz2`, as XML text.
    pub fn plan_input(&mut self, file: &str) -> Result<String> {
        let mut path = "/plans/".to_owned();
        escape(file, &mut path);
        self.get_text(&path, &[])
    }

    /// Starts or stops the cluster services of another node.
    pub fn set_node_running(&mut self, node: &str, running: bool) -> Result<api::Done> {
        self.post("/nodes/services", &serde_json::json!({ "node": node, "running": running }))
    }

    /// Adds an event on this node.
    pub fn record_notice(&mut self, text: &str) -> Result<api::Done> {
        self.post("/notices", &serde_json::json!({ "text": text }))
    }

    /// The text without the cluster's secrets.
    pub fn mask(&mut self, text: &str) -> Result<String> {
        let answer: serde_json::Value = self.post("/mask", &serde_json::json!({ "text": text }))?;
        Ok(answer["text"].as_str().unwrap_or_default().to_owned())
    }

    /// Has the hosts do a step of `systole database`.
    pub fn ask_database(&mut self, order: &serde_json::Value) -> Result<serde_json::Value> {
        self.post_job("/database", order)
    }

    /// Has the hosts do a job of `host::jobs`.
    pub fn ask_hosts(&mut self, order: &serde_json::Value) -> Result<serde_json::Value> {
        self.post_job("/host-jobs", order)
    }

    fn post_job(&mut self, path: &str, order: &serde_json::Value) -> Result<serde_json::Value> {
        // a server may take long to stop or to recover
        let usual = std::mem::replace(&mut self.timeout, Duration::from_secs(35 * 60));
        let replies = self.post(path, order);
        self.timeout = usual;
        replies
    }

    /// Inspects or changes a systemd unit on the hosts.
    pub fn ask_units(&mut self, request: &api::UnitRequest) -> Result<api::UnitReport> {
        // a unit may take long to stop
        let usual = std::mem::replace(&mut self.timeout, Duration::from_secs(300));
        let report = self.post("/units", request);
        self.timeout = usual;
        report
    }

    /// The archive of `crm_report` for a period in epoch seconds. `masks` are patterns of further secret names.
    pub fn report(&mut self, from: i64, to: i64, masks: &[String]) -> Result<Vec<u8>> {
        let body = serde_json::json!({ "from": from, "to": to, "masks": masks });
        self.send("POST", &target("/report", &[]), Some(body.to_string().into_bytes()))
    }

    /// Signs a user in.
    pub fn sign_in(&mut self, who: &api::SignIn) -> Result<api::Session> {
        self.post("/sessions", who)
    }

    /// Ends the session that this client asks in.
    pub fn sign_out(&mut self) -> Result<api::Done> {
        self.post("/sessions/end", &())
    }

    /// Sets how long one request may take (30 s unless told).
    pub fn set_timeout(&mut self, timeout: Duration) {
        self.timeout = timeout;
    }

    /// Whole document or a part of it, as XML text.
    pub fn cib(&mut self, query: &api::CibQuery) -> Result<String> {
        match stand_in::ask(|it| it.cib(query)) {
            Some(answer) => answer,
            None => self.get_text("/cib", &pairs(query)),
        }
    }

    /// Changes the configuration. Returns after the change was applied on the asked node. For DRBD's fence handler
    /// there is no timeout: its constraint waits until each other node has it or is fenced.
    pub fn change_cib(&mut self, change: &api::CibChange) -> Result<api::CibChanged> {
        if let Some(answer) = stand_in::ask(|it| it.change_cib(change)) {
            return answer;
        }
        let usual = self.timeout;
        if invocation::agent().as_deref() == Some(api::DRBD_HANDLER) {
            self.timeout = Duration::MAX;
        }
        let changed = self.change("/cib", change);
        self.timeout = usual;
        changed
    }

    /// Has the agents validate the resources that a change would create or redefine. The results are sorted by resource.
    pub fn validate(&mut self, change: &api::CibChange) -> Result<Vec<api::Validation>> {
        self.post("/cib/validate", change)
    }

    /// The node's warning if the last request made a change that it could not store. The first one of a command is also
    /// printed on standard error.
    pub fn not_stored(&self) -> Option<&str> {
        self.connection.not_stored.as_deref()
    }

    /// State of the node.
    pub fn status(&mut self) -> Result<api::Status> {
        self.get("/status", &[])
    }

    /// The same with the host checks, which the health assessment needs.
    pub fn status_with_checks(&mut self) -> Result<api::Status> {
        self.get("/status", &pairs(&api::StatusQuery { checks: true }))
    }

    /// Returns when the daemon of a cluster node has answered. Daemons before 0.7.0 refuse with `no-such-object`.
    pub fn ping(&mut self, ping: &api::Ping) -> Result<api::Done> {
        self.change("/nodes/ping", ping)
    }

    /// Has all hosts repeat their checks.
    pub fn order_checks(&mut self, order: &api::CheckOrder) -> Result<api::CheckOrdered> {
        self.post("/checks", order)
    }

    /// Who changed the configuration, the oldest change first.
    pub fn changes(&mut self, query: &api::ChangesQuery) -> Result<Vec<api::Change>> {
        self.get("/changes", &pairs(query))
    }

    /// Changes a node attribute.
    pub fn change_attribute(&mut self, change: &api::AttributeChange) -> Result<api::Done> {
        match stand_in::ask(|it| it.change_attribute(change)) {
            Some(answer) => answer,
            None => self.change("/attributes", change),
        }
    }

    /// Transient node attributes.
    pub fn attributes(&mut self, query: &api::AttributeQuery) -> Result<Vec<api::Attribute>> {
        self.get("/attributes", &pairs(query))
    }

    /// An administrative verb.
    pub fn operate(&mut self, operation: &api::Operation) -> Result<api::Done> {
        match stand_in::ask(|it| it.operate(operation)) {
            Some(answer) => answer,
            None => self.change("/operations", operation),
        }
    }

    /// Agent classes, providers or types.
    pub fn agents(&mut self, query: &api::AgentQuery) -> Result<Vec<String>> {
        self.get("/agents", &pairs(query))
    }

    /// Metadata of an agent (`class:provider:type` or `class:type`), as XML text.
    pub fn agent_metadata(&mut self, agent: &str) -> Result<String> {
        self.get_text("/agents/metadata", &[("agent".into(), agent.into())])
    }

    /// The journal as an endless (or, with `no_follow`, finite) iterator. Uses up the client.
    pub fn events(self, query: &api::EventQuery) -> Result<Events> {
        let target = target("/events", &pairs(query));
        let path = self.connection.path.clone();
        let (driver, body) = self.connection.stream(&target, self.timeout)?;
        Ok(Events::new(driver, body, path))
    }

    /// Any path, as text: for `systole api GET PATH` and tests.
    pub fn get_text(&mut self, path: &str, query: &[(String, String)]) -> Result<String> {
        let body = self.send("GET", &target(path, query), None)?;
        String::from_utf8(body).map_err(|_| self.broken("the response is not UTF-8"))
    }

    fn get<T: serde::de::DeserializeOwned>(&mut self, path: &str, query: &[(String, String)]) -> Result<T> {
        let body = self.send("GET", &target(path, query), None)?;
        self.decode(&body)
    }

    fn post<T: serde::de::DeserializeOwned>(
        &mut self,
        path: &str,
        body: &impl serde::Serialize,
    ) -> Result<T> {
        let text = serde_json::to_vec(body).map_err(|error| self.broken(&error.to_string()))?;
        let answer = self.send("POST", &target(path, &[]), Some(text))?;
        self.decode(&answer)
    }

    fn change<T: serde::de::DeserializeOwned>(
        &mut self,
        path: &str,
        change: &(impl serde::Serialize + Repeatable),
    ) -> Result<T> {
        if !change.is_repeatable() {
            return self.post(path, change);
        }
        let text = serde_json::to_vec(change).map_err(|error| self.broken(&error.to_string()))?;
        let answer = self.connection.repeat("POST", &target(path, &[]), Some(text.into()), self.timeout)?;
        self.decode(&answer)
    }

    fn send(&mut self, method: &'static str, target: &str, body: Option<Vec<u8>>) -> Result<Vec<u8>> {
        match body {
            None => self.connection.repeat(method, target, None, self.timeout),
            Some(body) => self.connection.request(method, target, Some(body.into()), self.timeout),
        }
    }

    fn decode<T: serde::de::DeserializeOwned>(&self, body: &[u8]) -> Result<T> {
        serde_json::from_slice(body)
            .map_err(|error| self.broken(&format!("cannot parse the response: {error}")))
    }

    fn broken(&self, message: &str) -> Error {
        Error::Broken { path: self.connection.path.clone(), message: message.to_owned() }
    }
}

/// Path with prefix and query string.
fn target(path: &str, query: &[(String, String)]) -> String {
    let mut text = format!("{}{path}", api::PREFIX);
    for (index, (name, value)) in query.iter().enumerate() {
        text.push(if index == 0 { '?' } else { '&' });
        text.push_str(name);
        text.push('=');
        escape(value, &mut text);
    }
    text
}

/// Percent-encodes everything but unreserved characters.
fn escape(value: &str, into: &mut String) {
    for byte in value.bytes() {
        match byte {
            b'A'..=b'Z' | b'a'..=b'z' | b'0'..=b'9' | b'-' | b'.' | b'_' | b'~' => into.push(byte as char),
            _ => into.push_str(&format!("%{byte:02X}")),
        }
    }
}

/// The fields of a flat query type as name and value.
fn pairs(query: &impl serde::Serialize) -> Vec<(String, String)> {
    let Ok(serde_json::Value::Object(fields)) = serde_json::to_value(query) else { return Vec::new() };
    fields
        .into_iter()
        .filter_map(|(name, value)| match value {
            serde_json::Value::Null => None,
            serde_json::Value::String(text) => Some((name, text)),
            other => Some((name, other.to_string())),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn query_strings_are_escaped() {
        let query = api::CibQuery { xpath: Some("//a[@b='c d']".into()), ..Default::default() };
        assert_eq!(
            target("/cib", &pairs(&query)),
            "/v1/cib?no_children=false&paths_only=false&xpath=%2F%2Fa%5B%40b%3D%27c%20d%27%5D"
        );
    }

    #[test]
    fn a_missing_socket_says_what_to_do() {
        let Err(error) = Client::connect("/nonexistent/api.sock") else { panic!("connected to nothing") };
        assert!(matches!(error, Error::NotRunning { .. }));
        assert!(error.to_string().contains("systole daemon"), "{error}");
        assert_eq!(error.exit_code(), 102);
    }
}
