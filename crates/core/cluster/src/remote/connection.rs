//! The cluster's end of a connection to a remote host, from the moment at which TLS stands.
//!
//! It sends without waiting, finds replies by their numbers and results by the marks of its operations (rule 4.94.5). It
//! reads no clock: who drives it says when it is, and calls it at [`Connection::next_deadline`].

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::frame::{Reader, Records};
use super::message::{Answer, Command, Notice, RELEASE, Registered, Reply, Run, RunResult, VERSION, errno};
use super::proxy::Proxy;
use crate::operation::{AgentName, AgentRun, ExecutionStatus, ExitCode, OperationId, OperationResult};

/// How long a remote host may take for a reply, in milliseconds (rule 4.94.4).
const REPLY: u64 = 10_000;

/// What a connection has to tell.
#[derive(Clone, Debug, PartialEq)]
pub enum News {
    /// The remote host takes orders now.
    Ready(Registered),
    Done(OperationResult),
    Watch(crate::watch::WatchReport),
    /// The remote host has answered [`Connection::poke`].
    Alive,
    /// Somebody else has connected to the remote host.
    Rival,
    /// A tool there, or its daemon, wants something.
    Proxy(Proxy),
    /// The connection is of no use any more: nothing else comes of it, and it is to be closed.
    Broken(Broken),
}

/// Why a connection is of no use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Broken {
    /// It speaks another version of the protocol.
    Version(String),
    /// It did not answer in time.
    Silent,
    /// What came was not understood.
    Garbled(String),
}

impl std::fmt::Display for Broken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Broken::Version(version) => write!(
                f,
                "its executor speaks protocol {version}, this node {VERSION}: install compatible versions"
            ),
            Broken::Silent => write!(f, "its executor did not answer in time"),
            Broken::Garbled(what) => write!(f, "what its executor sent was not understood: {what}"),
        }
    }
}

/// What is sent, and what is told, in order.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Outcome {
    pub send: Vec<Records>,
    pub news: Vec<News>,
}

/// A connection that stands.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Connection {
    /// Tells the operations of this connection from others on the same host.
    name: String,
    reader: Reader,
    last_request: u64,
    /// Requests without a reply: what for, and until when it must be there.
    waiting: BTreeMap<u64, (Awaited, u64)>,
    /// Operations under way.
    running: BTreeMap<OperationId, AgentRun>,
    /// When all of them should have ended. From then on the host is poked: the connection may have no monitor.
    results_due: u64,
    /// The resources that the remote host knows, by their agents.
    resources: BTreeMap<String, AgentName>,
    /// Until when a poke must be answered.
    poked_until: Option<u64>,
    broken: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Awaited {
    Registration,
    /// The operation's number of its call; its result comes by itself.
    Run(OperationId),
    Nothing,
}

impl Connection {
    /// Begins to talk. `name`: as the remote host's log calls this connection; no other has it.
    #[must_use]
    pub fn new(name: &str, now: u64) -> (Connection, Outcome) {
        let mut connection = Connection {
            name: name.to_owned(),
            reader: Reader::default(),
            last_request: 0,
            waiting: BTreeMap::new(),
            running: BTreeMap::new(),
            resources: BTreeMap::new(),
            results_due: 0,
            poked_until: None,
            broken: false,
        };
        let mut out = Outcome::default();
        let register = Command::Register {
            client: name.to_owned(),
            version: VERSION.to_owned(),
            provider: true,
            release: RELEASE.to_owned(),
        };
        connection.request(&register, Some(Awaited::Registration), now, &mut out);
        (connection, out)
    }

    /// Has an operation carried out, once. [`News::Done`] tells how it ended.
    pub fn run(&mut self, operation: AgentRun, now: u64, out: &mut Outcome) {
        let id = operation.id;
        if self.resources.get(&operation.resource) != Some(&operation.agent) {
            let (resource, agent) = (operation.resource.clone(), operation.agent.clone());
            self.resources.insert(resource.clone(), agent.clone());
            let register = Command::RegisterResource { resource, agent };
            self.request(&register, Some(Awaited::Nothing), now, out);
        }
        let run = Run {
            resource: operation.resource.clone(),
            action: operation.action.clone(),
            // this node repeats it
            interval: 0,
            timeout: operation.timeout,
            start_delay: 0,
            mark: self.mark(id),
            parameters: operation.parameters.clone(),
        };
        self.results_due = self.results_due.max(now.saturating_add(operation.timeout).saturating_add(REPLY));
        self.running.insert(id, operation);
        self.request(&Command::Execute(run), Some(Awaited::Run(id)), now, out);
    }

    /// Asks whether the remote host is there; [`News::Alive`], or within `timeout` milliseconds [`Broken::Silent`].
    pub fn poke(&mut self, timeout: u64, now: u64, out: &mut Outcome) {
        self.request(&Command::Poke, Some(Awaited::Nothing), now, out);
        self.poked_until.get_or_insert(now.saturating_add(timeout));
    }

    /// Tells a tool on the remote host, or its daemon, something.
    pub fn forward(&mut self, proxy: Proxy, now: u64, out: &mut Outcome) {
        self.request(&Command::Forward(proxy), Some(Awaited::Nothing), now, out);
    }

    /// The resource is not looked after any more.
    pub fn forget(&mut self, resource: &str, now: u64, out: &mut Outcome) {
        if self.resources.remove(resource).is_some() {
            let command = Command::UnregisterResource { resource: resource.to_owned() };
            self.request(&command, Some(Awaited::Nothing), now, out);
        }
    }

    /// Takes bytes that came.
    pub fn received(&mut self, bytes: &[u8], now: u64, out: &mut Outcome) {
        self.reader.take(bytes);
        while !self.broken {
            match self.reader.next_message() {
                Ok(Some(text)) => self.heard(&text, now, out),
                Ok(None) => return,
                Err(error) => self.fail(Broken::Garbled(error.to_string()), out),
            }
        }
    }

    /// Looks whether something that was to come has not.
    pub fn deadline(&mut self, now: u64, out: &mut Outcome) {
        if !self.running.is_empty() && self.results_due <= now {
            self.results_due = now + REPLY;
            self.poke(REPLY, now, out);
        }
        if self.next_deadline().is_some_and(|at| at <= now) {
            self.fail(Broken::Silent, out);
        }
    }

    /// When [`Connection::deadline`] is wanted.
    #[must_use]
    pub fn next_deadline(&self) -> Option<u64> {
        let replies = self.waiting.values().map(|(_, until)| *until);
        let results = (!self.running.is_empty()).then_some(self.results_due);
        replies.chain(results).chain(self.poked_until).min().filter(|_| !self.broken)
    }

    /// The operations that were under way, when the connection is gone: nobody will say what became of them.
    #[must_use]
    pub fn into_running(self) -> Vec<OperationId> {
        self.running.into_keys().collect()
    }

    fn request(&mut self, command: &Command, awaited: Option<Awaited>, now: u64, out: &mut Outcome) {
        self.last_request += 1;
        if let Some(awaited) = awaited {
            self.waiting.insert(self.last_request, (awaited, now.saturating_add(REPLY)));
        }
        out.send.push(Records::new(self.last_request, &command.to_xml(self.last_request)));
    }

    fn heard(&mut self, text: &str, now: u64, out: &mut Outcome) {
        match Answer::read(text) {
            Some(Answer::Reply { to, reply }) => self.replied(to, reply, now, out),
            Some(Answer::Notice(Notice::Result(result))) => self.finished(result, out),
            Some(Answer::Notice(Notice::Poked)) => {
                self.poked_until = None;
                out.news.push(News::Alive);
            }
            Some(Answer::Notice(Notice::Watch(report))) => out.news.push(News::Watch(report)),
            Some(Answer::Notice(Notice::NewClient)) => out.news.push(News::Rival),
            Some(Answer::Notice(Notice::Proxy(proxy))) => out.news.push(News::Proxy(proxy)),
            // a broken message in a good frame is skipped (rule 4.92.6)
            Some(Answer::Notice(Notice::Other(_))) | None => {}
        }
    }

    fn replied(&mut self, to: u64, reply: Reply, now: u64, out: &mut Outcome) {
        let Some((awaited, _)) = self.waiting.remove(&to) else { return };
        match awaited {
            Awaited::Registration => match reply.registered {
                Some(registered) if reply.code == 0 => out.news.push(News::Ready(registered)),
                other => {
                    let version = other.map(|registered| registered.version).filter(|text| !text.is_empty());
                    self.fail(Broken::Version(version.unwrap_or_else(|| "of another kind".to_owned())), out);
                }
            },
            Awaited::Run(id) if reply.code < 0 => self.refused(id, reply.code, now, out),
            Awaited::Run(_) | Awaited::Nothing => {}
        }
    }

    /// The remote host did not take an operation. One whose resource it does not know, since another cluster node has
    /// unregistered it, is ordered again with its resource.
    fn refused(&mut self, id: OperationId, code: i64, now: u64, out: &mut Outcome) {
        let Some(operation) = self.running.remove(&id) else { return };
        if code == errno::UNKNOWN_RESOURCE && self.resources.remove(&operation.resource).is_some() {
            return self.run(operation, now, out);
        }
        let reason = format!("the remote executor refused the operation (error {})", -code);
        let is_superseded = code == errno::SUPERSEDED;
        let status = if is_superseded { ExecutionStatus::Refused } else { ExecutionStatus::Error };
        out.news.push(News::Done(OperationResult::plain(id, status, ExitCode::ERROR, &reason)));
        // of two that connect at the same moment, the earlier may have got no notice of the later
        if is_superseded {
            out.news.push(News::Rival);
        }
    }

    fn finished(&mut self, result: RunResult, out: &mut Outcome) {
        let own = result.run.mark.strip_prefix(&self.name).and_then(|rest| rest.strip_prefix(' '));
        let id = own.and_then(|number| number.parse().ok()).map(OperationId);
        let Some(id) = id.filter(|id| self.running.remove(id).is_some()) else { return };
        out.news.push(News::Done(OperationResult {
            is_unknown: false,
            id,
            status: ExecutionStatus::from_number(result.status.into()).unwrap_or(ExecutionStatus::Error),
            exit_code: result.exit_code,
            exit_reason: result.exit_reason,
            stdout: String::new(),
            stderr: result.output,
            queued: result.queued,
            executed: result.executed,
        }));
    }

    fn mark(&self, id: OperationId) -> String {
        format!("{} {}", self.name, id.0)
    }

    fn fail(&mut self, why: Broken, out: &mut Outcome) {
        self.broken = true;
        out.news.push(News::Broken(why));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn operation(id: u64, resource: &str, action: &str) -> AgentRun {
        AgentRun {
            id: OperationId(id),
            resource: resource.to_owned(),
            agent: AgentName {
                class: "ocf".into(),
                provider: Some("pacemaker".into()),
                agent_type: "Dummy".into(),
            },
            action: action.into(),
            parameters: BTreeMap::from([("state".to_owned(), "/run/x".to_owned())]),
            timeout: 20_000,
            interval: 10_000,
            spare_group: false,
            job: None,
        }
    }

    /// The requests that were sent, as the other end reads them.
    fn requests(out: &Outcome) -> Vec<(u64, Command)> {
        let mut reader = Reader::default();
        for records in &out.send {
            reader.take(&records.header);
            reader.take(&records.payload);
        }
        std::iter::from_fn(|| reader.next_message().expect("whole frames"))
            .filter_map(|text| Command::read(&text))
            .collect()
    }

    fn bytes(answers: &[Answer]) -> Vec<u8> {
        let one = |answer: &Answer| {
            let Records { header, payload } = Records::new(1, &answer.to_xml());
            [header, payload].concat()
        };
        answers.iter().flat_map(one).collect()
    }

    fn reply(to: u64, code: i64) -> Answer {
        Answer::Reply { to, reply: Reply { code, ..Reply::default() } }
    }

    fn ready() -> Connection {
        let (mut connection, out) = Connection::new("c", 0);
        assert!(matches!(requests(&out)[..], [(1, Command::Register { provider: true, .. })]));
        let registered = Registered { client: "x".into(), version: "1.1".into(), ..Registered::default() };
        let answer = Reply { registered: Some(registered.clone()), ..Reply::default() };
        let mut out = Outcome::default();
        connection.received(&bytes(&[Answer::Reply { to: 1, reply: answer }]), 5, &mut out);
        assert_eq!(out.news, [News::Ready(registered)]);
        connection
    }

    #[test]
    fn an_operation_is_ordered_with_its_resource_and_ends_with_its_result() {
        let mut connection = ready();
        let mut out = Outcome::default();
        connection.run(operation(7, "web", "start"), 10, &mut out);
        connection.run(operation(8, "web", "monitor"), 10, &mut out);
        let sent = requests(&out);
        let [(2, Command::RegisterResource { .. }), (3, Command::Execute(start)), (4, Command::Execute(_))] =
            &sent[..]
        else {
            panic!("{sent:?}")
        };
        // the result of another connection's operation, and this one's before the reply
        let result = |mark: &str| {
            let run = Run { mark: mark.to_owned(), ..start.clone() };
            Answer::Notice(Notice::Result(RunResult { run, ..RunResult::default() }))
        };
        let mut out = Outcome::default();
        connection.received(
            &bytes(&[result("d 7"), result(&start.mark), reply(3, 1), reply(2, 0)]),
            20,
            &mut out,
        );
        let done = OperationResult::plain(OperationId(7), ExecutionStatus::Done, ExitCode::OK, "");
        assert_eq!(out.news, [News::Done(done)]);
        assert_eq!(connection.into_running(), [OperationId(8)]);
    }

    #[test]
    fn a_resource_that_somebody_unregistered_is_registered_again_once() {
        let mut connection = ready();
        connection.run(operation(7, "web", "start"), 10, &mut Outcome::default());
        let mut out = Outcome::default();
        connection.received(&bytes(&[reply(2, 0), reply(3, -19)]), 20, &mut out);
        assert!(matches!(
            requests(&out)[..],
            [(4, Command::RegisterResource { .. }), (5, Command::Execute(_))]
        ));
        let mut out = Outcome::default();
        connection.received(&bytes(&[reply(4, 0), reply(5, -22)]), 20, &mut out);
        assert!(matches!(&out.news[..], [News::Done(result)] if result.exit_reason.contains("error 22")));
    }

    #[test]
    fn silence_breaks_the_connection() {
        let mut connection = ready();
        assert_eq!(connection.next_deadline(), None);
        let mut out = Outcome::default();
        connection.poke(4000, 100, &mut out);
        assert_eq!(connection.next_deadline(), Some(4100));
        connection.received(&bytes(&[reply(2, 0), Answer::Notice(Notice::Poked)]), 200, &mut out);
        assert_eq!((connection.next_deadline(), &out.news[..]), (None, &[News::Alive][..]));
        connection.run(operation(9, "web", "stop"), 1000, &mut out);
        let mut out = Outcome::default();
        connection.deadline(10_999, &mut out);
        assert_eq!(out, Outcome::default());
        connection.deadline(11_000, &mut out);
        assert_eq!((&out.news[..], connection.next_deadline()), (&[News::Broken(Broken::Silent)][..], None));
    }

    #[test]
    fn another_protocol_and_garbage_are_told() {
        let (mut connection, _) = Connection::new("c", 0);
        let mut out = Outcome::default();
        connection.received(&bytes(&[reply(1, -71)]), 5, &mut out);
        assert!(matches!(out.news[..], [News::Broken(Broken::Version(_))]));
        let mut connection = ready();
        let mut out = Outcome::default();
        connection.received(&[b'x'; 100], 5, &mut out);
        connection.received(&[b'x'; 100], 5, &mut out);
        assert!(matches!(out.news[..], [News::Broken(Broken::Garbled(_))]));
    }
}
