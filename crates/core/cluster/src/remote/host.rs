//! The connection to one remote host as the resource that it is for the cluster (rules 4.71 and 4.73): what its
//! operations do, and what its loss means.
//!
//! Nobody outside runs an agent for them. Links, moments and operations come in, orders for links and results go out.

use serde::{Deserialize, Serialize};

use super::connection::{Broken, Connection, News, Outcome};
use super::link::{LinkEnd, LinkEvent, LinkId, LinkOrder};
use super::message::Registered;
use super::proxy::Proxy;
use crate::operation::{AgentName, AgentRun, ExecutionStatus, ExitCode, Op, OperationId, OperationResult};

/// The port that a remote host listens on.
pub const PORT: u16 = 3121;

/// Between two attempts to connect, in milliseconds (rule 4.71.2).
const PAUSE: u64 = 1000;

/// With less left of a start's time no further attempt is made, in milliseconds.
const LEAST_LEFT: u64 = 3000;

/// Parameter of a connection's stop after which its plan has nothing more to do about the remote node.
pub(crate) const VACATED: &str = "CRM_meta_vacated";

/// Whether operations of this agent are done by the cluster manager itself.
#[must_use]
pub fn is_connection(agent: &AgentName) -> bool {
    let is = |word: &str, other: &str| word.eq_ignore_ascii_case(other);
    is(&agent.class, "ocf")
        && agent.provider.as_deref().is_some_and(|provider| is(provider, "pacemaker"))
        && is(&agent.agent_type, "remote")
}

/// What comes of an input.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    Link(LinkId, LinkOrder),
    /// An operation of the connection ended.
    Done(OperationResult),
    /// Resources can be run there now. `taken_over`: from another cluster node, which did so until now.
    Up {
        taken_over: bool,
        host: Registered,
    },
    /// The connection was ended as ordered. `handed_over`: another cluster node has it now.
    /// `running`: what is still under way there.
    Down {
        handed_over: bool,
        running: Vec<OperationId>,
    },
    /// The connection broke; what was under way there has no result.
    Lost {
        reason: String,
        running: Vec<OperationId>,
    },
    /// An operation behind the connection ended.
    Remote(OperationResult),
    Watch(crate::watch::WatchReport),
    Proxy(Proxy),
}

/// The connection to a remote host, made or not.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Host {
    /// Tells this connection from others to the same host.
    client: String,
    state: State,
    /// The operation of the connection that is under way.
    order: Option<Ordered>,
    /// Why it broke, until it is stopped or started again.
    lost: Option<String>,
    /// Another cluster node is about to take over.
    announced: bool,
    /// It has.
    taken: bool,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
enum State {
    Down,
    /// To be tried again then.
    Pausing(u64),
    Connecting(LinkId),
    /// Registering, or up.
    Talking {
        link: LinkId,
        connection: Box<Connection>,
        is_up: bool,
    },
}

/// An operation and when its time is up.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Ordered {
    operation: AgentRun,
    until: u64,
}

impl Host {
    /// Not connected. `client`: as the remote host's log shall call this cluster node.
    #[must_use]
    pub fn new(client: String) -> Host {
        Host { client, state: State::Down, order: None, lost: None, announced: false, taken: false }
    }

    /// Whether operations can be run there.
    #[must_use]
    pub fn is_up(&self) -> bool {
        matches!(self.state, State::Talking { is_up: true, .. })
    }

    /// Whether this operation of the connection is under way.
    #[must_use]
    pub fn is_ordered(&self, id: OperationId) -> bool {
        self.order.as_ref().is_some_and(|order| order.operation.id == id)
    }

    /// Carries out an operation of the connection. `links` counts the links of this node.
    pub fn order(&mut self, operation: AgentRun, now: u64, links: &mut u64, out: &mut Vec<Effect>) {
        let id = operation.id;
        let done = |out: &mut Vec<Effect>| out.push(Effect::Done(success(id)));
        match operation.action {
            Op::Start | Op::MigrateFrom => self.start(operation, now, links, out),
            Op::Stop if self.announced && !self.taken => {
                // the other one needs it until it has its own (rule 4.71.2)
                let until = now + operation.timeout / 2;
                self.order = Some(Ordered { operation, until });
            }
            Op::Stop => self.stop(id, out),
            Op::Monitor => self.check(operation, now, out),
            Op::MigrateTo => {
                self.announced = true;
                done(out);
            }
            Op::Reload | Op::ReloadAgent => done(out),
            other => {
                let reason = format!("a connection to a remote node has no action {other}");
                out.push(Effect::Done(OperationResult::plain(
                    id,
                    ExecutionStatus::Unsupported,
                    ExitCode(3),
                    &reason,
                )));
            }
        }
    }

    /// Nobody wants the operation any more.
    pub fn cancel(&mut self, id: OperationId, out: &mut Vec<Effect>) {
        if self.order.take_if(|order| order.operation.id == id).is_some() {
            out.push(Effect::Done(OperationResult::plain(id, ExecutionStatus::Cancelled, ExitCode::OK, "")));
        }
    }

    /// Runs an operation behind the connection; [`Effect::Remote`] tells how it ended. False if there is none.
    pub fn run(&mut self, operation: AgentRun, now: u64, out: &mut Vec<Effect>) -> bool {
        self.is_up() && self.talk(now, out, |connection, now, said| connection.run(operation, now, said))
    }

    /// A resource is not looked after there any more.
    pub fn forget(&mut self, resource: &str, now: u64, out: &mut Vec<Effect>) {
        self.talk(now, out, |connection, now, said| connection.forget(resource, now, said));
    }

    /// Says something to a tool there, or to its daemon.
    pub fn forward(&mut self, proxy: Proxy, now: u64, out: &mut Vec<Effect>) {
        self.talk(now, out, |connection, now, said| connection.forward(proxy, now, said));
    }

    /// The remote host was switched off.
    pub fn cut(&mut self, reason: &str, out: &mut Vec<Effect>) {
        if self.is_up() {
            self.lose(reason.to_owned(), out);
        }
    }

    /// Whether this is the link that is used now.
    #[must_use]
    pub fn has_link(&self, link: LinkId) -> bool {
        match &self.state {
            State::Connecting(own) | State::Talking { link: own, .. } => *own == link,
            State::Down | State::Pausing(_) => false,
        }
    }

    /// Takes what happens to the link that is used now.
    pub fn link(&mut self, event: LinkEvent, now: u64, out: &mut Vec<Effect>) {
        match event {
            LinkEvent::Open => {
                let State::Connecting(link) = self.state else { return };
                let (connection, said) = Connection::new(&self.client, now);
                self.state = State::Talking { link, connection: Box::new(connection), is_up: false };
                self.take(said, out);
            }
            LinkEvent::Received(bytes) => {
                self.talk(now, out, |connection, now, said| connection.received(&bytes, now, said));
            }
            LinkEvent::Closed(end) if self.is_up() => self.lose(end.reason().to_owned(), out),
            LinkEvent::Closed(end) => self.missed(&end, now, out),
        }
    }

    /// Does what is due.
    pub fn deadline(&mut self, now: u64, links: &mut u64, out: &mut Vec<Effect>) {
        if let Some(Ordered { operation, .. }) = self.order.take_if(|order| order.until <= now) {
            self.overdue(operation, out);
        }
        self.talk(now, out, Connection::deadline);
        if matches!(self.state, State::Pausing(until) if until <= now) {
            self.connect(links, out);
        }
    }

    /// When [`Host::deadline`] is wanted.
    #[must_use]
    pub fn next_deadline(&self) -> Option<u64> {
        let state = match &self.state {
            State::Pausing(until) => Some(*until),
            State::Talking { connection, .. } => connection.next_deadline(),
            State::Down | State::Connecting(_) => None,
        };
        state.into_iter().chain(self.order.as_ref().map(|order| order.until)).min()
    }

    fn start(&mut self, operation: AgentRun, now: u64, links: &mut u64, out: &mut Vec<Effect>) {
        if self.is_up() {
            out.push(Effect::Done(success(operation.id)));
            return;
        }
        (self.lost, self.announced, self.taken) = (None, false, false);
        self.order = Some(Ordered { until: now.saturating_add(operation.timeout), operation });
        self.close(out);
        self.connect(links, out);
    }

    fn connect(&mut self, links: &mut u64, out: &mut Vec<Effect>) {
        let Some(Ordered { operation, .. }) = &self.order else {
            self.state = State::Down;
            return;
        };
        *links += 1;
        let link = LinkId(*links);
        let (host, port) = address(operation);
        self.state = State::Connecting(link);
        out.push(Effect::Link(link, LinkOrder::Open { host, port }));
    }

    /// An attempt failed: another one follows while there is time (rules 4.71.2 and 4.95.10).
    fn missed(&mut self, end: &LinkEnd, now: u64, out: &mut Vec<Effect>) {
        self.state = State::Down;
        let Some(order) = &self.order else { return };
        let (id, left) = (order.operation.id, order.until.saturating_sub(now));
        let (status, code) = match end {
            LinkEnd::Lost(_) if left > LEAST_LEFT => {
                self.state = State::Pausing(now + PAUSE);
                return;
            }
            LinkEnd::Lost(_) => (ExecutionStatus::TimedOut, 1),
            LinkEnd::Refused(_) => (ExecutionStatus::Error, 2),
            LinkEnd::NotInstalled(_) => (ExecutionStatus::NotInstalled, 5),
        };
        self.order = None;
        out.push(Effect::Done(OperationResult::plain(id, status, ExitCode(code), end.reason())));
    }

    fn stop(&mut self, id: OperationId, out: &mut Vec<Effect>) {
        self.end(out);
        out.push(Effect::Done(success(id)));
    }

    fn end(&mut self, out: &mut Vec<Effect>) {
        let handed_over = self.announced;
        let running = self.close(out).map(Connection::into_running).unwrap_or_default();
        (self.order, self.lost, self.announced, self.taken) = (None, None, false, false);
        out.push(Effect::Down { handed_over, running });
    }

    fn check(&mut self, operation: AgentRun, now: u64, out: &mut Vec<Effect>) {
        let id = operation.id;
        let result = match &self.lost {
            // the history that would have had it stopped is gone, and the remote host obeys only the successor
            _ if self.taken && operation.interval == 0 => {
                self.end(out);
                OperationResult::plain(id, ExecutionStatus::Done, ExitCode::NOT_RUNNING, "")
            }
            _ if self.is_up() && operation.interval > 0 => {
                let timeout = operation.timeout;
                self.order = Some(Ordered { operation, until: now.saturating_add(timeout) });
                self.talk(now, out, |connection, now, said| connection.poke(timeout, now, said));
                return;
            }
            _ if self.is_up() => success(id),
            Some(reason) if operation.interval > 0 => {
                OperationResult::plain(id, ExecutionStatus::Error, ExitCode::ERROR, reason)
            }
            _ => OperationResult::plain(id, ExecutionStatus::Done, ExitCode::NOT_RUNNING, ""),
        };
        out.push(Effect::Done(result));
    }

    /// The time of an operation is up.
    fn overdue(&mut self, operation: AgentRun, out: &mut Vec<Effect>) {
        match operation.action {
            Op::Stop => self.stop(operation.id, out),
            Op::Monitor => {
                let reason = "the remote host did not answer in time";
                out.push(Effect::Done(OperationResult::plain(
                    operation.id,
                    ExecutionStatus::TimedOut,
                    ExitCode::ERROR,
                    reason,
                )));
                self.cut(reason, out);
            }
            _ => {
                self.close(out);
                let reason = "no connection to the remote host came about in time";
                out.push(Effect::Done(OperationResult::plain(
                    operation.id,
                    ExecutionStatus::TimedOut,
                    ExitCode::ERROR,
                    reason,
                )));
            }
        }
    }

    /// Lets the connection say something; false if there is none.
    fn talk(
        &mut self,
        now: u64,
        out: &mut Vec<Effect>,
        say: impl FnOnce(&mut Connection, u64, &mut Outcome),
    ) -> bool {
        let State::Talking { connection, .. } = &mut self.state else { return false };
        let mut said = Outcome::default();
        say(connection, now, &mut said);
        self.take(said, out);
        true
    }

    fn take(&mut self, said: Outcome, out: &mut Vec<Effect>) {
        if let State::Talking { link, .. } = &self.state {
            out.extend(said.send.into_iter().map(|records| Effect::Link(*link, LinkOrder::Send(records))));
        }
        for news in said.news {
            self.heard(news, out);
        }
    }

    fn heard(&mut self, news: News, out: &mut Vec<Effect>) {
        match news {
            News::Ready(host) => {
                if let State::Talking { is_up, .. } = &mut self.state {
                    *is_up = true;
                }
                let Some(Ordered { operation, .. }) = self.order.take() else { return };
                out.push(Effect::Up { taken_over: operation.action == Op::MigrateFrom, host });
                out.push(Effect::Done(success(operation.id)));
            }
            News::Done(result) => out.push(Effect::Remote(result)),
            News::Alive => {
                if let Some(order) = self.order.take_if(|order| order.operation.action == Op::Monitor) {
                    out.push(Effect::Done(success(order.operation.id)));
                }
            }
            News::Rival if self.announced => {
                self.taken = true;
                if let Some(order) = self.order.take_if(|order| order.operation.action == Op::Stop) {
                    self.stop(order.operation.id, out);
                }
            }
            News::Rival => {
                let reason = "somebody else has connected to the remote host: another node at the same moment, another \
                              cluster with the same key, or a test program";
                self.lose(reason.to_owned(), out);
            }
            News::Watch(report) => out.push(Effect::Watch(report)),
            News::Proxy(proxy) => out.push(Effect::Proxy(proxy)),
            News::Broken(why) if self.is_up() => self.lose(why.to_string(), out),
            News::Broken(why) => self.broken_at_start(&why, out),
        }
    }

    /// The remote host let this node in, and does not do as it should.
    fn broken_at_start(&mut self, why: &Broken, out: &mut Vec<Effect>) {
        self.close(out);
        if let Some(order) = self.order.take() {
            let status =
                if *why == Broken::Silent { ExecutionStatus::TimedOut } else { ExecutionStatus::Error };
            out.push(Effect::Done(OperationResult::plain(
                order.operation.id,
                status,
                ExitCode::ERROR,
                &why.to_string(),
            )));
        }
    }

    fn lose(&mut self, reason: String, out: &mut Vec<Effect>) {
        let running = self.close(out).map(Connection::into_running).unwrap_or_default();
        if let Some(order) = self.order.take() {
            let id = order.operation.id;
            let result = match order.operation.action {
                Op::Stop => success(id),
                _ => OperationResult::plain(id, ExecutionStatus::Error, ExitCode::ERROR, &reason),
            };
            out.push(Effect::Done(result));
        }
        self.lost = Some(reason.clone());
        out.push(Effect::Lost { reason, running });
    }

    /// Ends the link, if there is one.
    fn close(&mut self, out: &mut Vec<Effect>) -> Option<Connection> {
        match std::mem::replace(&mut self.state, State::Down) {
            State::Connecting(link) => {
                out.push(Effect::Link(link, LinkOrder::Close));
                None
            }
            State::Talking { link, connection, .. } => {
                out.push(Effect::Link(link, LinkOrder::Close));
                Some(*connection)
            }
            State::Down | State::Pausing(_) => None,
        }
    }
}

fn success(id: OperationId) -> OperationResult {
    OperationResult::plain(id, ExecutionStatus::Done, ExitCode::OK, "")
}

/// Where the remote host is (rule 4.70.2).
fn address(operation: &AgentRun) -> (String, Option<u16>) {
    let parameter = |name: &str| operation.parameters.get(name).filter(|value| !value.is_empty());
    let host = parameter("addr").or_else(|| parameter("server")).unwrap_or(&operation.resource);
    let port = parameter("port").and_then(|text| text.parse().ok());
    (host.clone(), port)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::super::frame::Records;
    use super::super::message::{Answer, Notice, Reply, VERSION};
    use super::*;

    /// A host with what is done to it, and what came of the last input.
    struct Play {
        host: Host,
        links: u64,
        out: Vec<Effect>,
    }

    impl Play {
        fn new() -> Play {
            Play { host: Host::new("node1".to_owned()), links: 0, out: Vec::new() }
        }

        fn order(&mut self, id: u64, action: &str, interval: u64, now: u64) -> &mut Play {
            let agent = AgentName {
                class: "ocf".into(),
                provider: Some("pacemaker".into()),
                agent_type: "remote".into(),
            };
            assert!(is_connection(&agent));
            let operation = AgentRun {
                id: OperationId(id),
                resource: "far".to_owned(),
                agent,
                action: action.into(),
                parameters: BTreeMap::from([("addr".to_owned(), "10.0.0.9".to_owned())]),
                timeout: 20_000,
                interval,
                spare_group: false,
                job: None,
            };
            self.out.clear();
            self.host.order(operation, now, &mut self.links, &mut self.out);
            self
        }

        fn link(&mut self, event: LinkEvent, now: u64) -> &mut Play {
            self.out.clear();
            assert!(self.host.has_link(LinkId(self.links)));
            self.host.link(event, now, &mut self.out);
            self
        }

        fn say(&mut self, answer: &Answer, now: u64) -> &mut Play {
            let Records { header, payload } = Records::new(1, &answer.to_xml());
            self.link(LinkEvent::Received([header, payload].concat()), now)
        }

        fn deadline(&mut self, now: u64) -> &mut Play {
            self.out.clear();
            self.host.deadline(now, &mut self.links, &mut self.out);
            self
        }

        fn up(id: u64) -> Play {
            let mut play = Play::new();
            play.order(id, "start", 0, 0).link(LinkEvent::Open, 5);
            let registered = Registered { version: VERSION.to_owned(), ..Registered::default() };
            let reply = Reply { registered: Some(registered), ..Reply::default() };
            play.say(&Answer::Reply { to: 1, reply }, 10);
            assert!(play.host.is_up());
            play
        }

        /// Result codes of the connection's operations that ended: number, status, exit code.
        fn done(&self) -> Vec<(u64, ExecutionStatus, i32)> {
            let done = self.out.iter().filter_map(|effect| match effect {
                Effect::Done(result) => Some((result.id.0, result.status, result.exit_code.0)),
                _ => None,
            });
            done.collect()
        }
    }

    fn lost() -> LinkEvent {
        LinkEvent::Closed(LinkEnd::Lost("refused".to_owned()))
    }

    #[test]
    fn rule_4_71_2_a_start_is_tried_again_while_there_is_time() {
        let mut play = Play::new();
        play.order(1, "start", 0, 0);
        let open = LinkOrder::Open { host: "10.0.0.9".to_owned(), port: None };
        assert_eq!(play.out, [Effect::Link(LinkId(1), open.clone())]);
        play.link(lost(), 100);
        assert_eq!((play.host.next_deadline(), play.done()), (Some(1100), vec![]));
        play.deadline(1100);
        assert_eq!(play.out, [Effect::Link(LinkId(2), open)]);
        play.link(lost(), 17_500);
        assert_eq!(play.done(), [(1, ExecutionStatus::TimedOut, 1)]);
        assert_eq!(play.host.next_deadline(), None);
    }

    #[test]
    fn a_wrong_key_is_not_tried_again() {
        let mut play = Play::new();
        play.order(1, "start", 0, 0).link(LinkEvent::Closed(LinkEnd::Refused("key".to_owned())), 100);
        assert_eq!(play.done(), [(1, ExecutionStatus::Error, 2)]);
        assert_eq!(play.order(2, "monitor", 0, 200).done(), [(2, ExecutionStatus::Done, 7)]);
    }

    #[test]
    fn a_monitor_is_a_round_trip_and_silence_ends_the_connection() {
        let mut play = Play::up(1);
        assert_eq!(play.order(2, "monitor", 0, 20).done(), [(2, ExecutionStatus::Done, 0)]);
        assert_eq!(play.order(3, "monitor", 30_000, 30).done(), []);
        assert_eq!(play.say(&Answer::Notice(Notice::Poked), 40).done(), [(3, ExecutionStatus::Done, 0)]);
        play.say(&Answer::Reply { to: 2, reply: Reply::default() }, 45);
        play.order(4, "monitor", 30_000, 50);
        play.say(&Answer::Reply { to: 3, reply: Reply::default() }, 55).deadline(20_050);
        assert_eq!(play.done(), [(4, ExecutionStatus::TimedOut, 1)]);
        assert!(play.out.iter().any(|effect| matches!(effect, Effect::Lost { .. })), "{:?}", play.out);
        assert_eq!(play.order(5, "monitor", 30_000, 60_000).done(), [(5, ExecutionStatus::Error, 1)]);
        assert_eq!(play.order(6, "stop", 0, 60_001).done(), [(6, ExecutionStatus::Done, 0)]);
        assert_eq!(play.order(7, "monitor", 30_000, 60_002).done(), [(7, ExecutionStatus::Done, 7)]);
    }

    #[test]
    fn what_runs_there_when_the_connection_breaks_is_told() {
        let mut play = Play::up(1);
        let operation = AgentRun {
            id: OperationId(9),
            resource: "web".to_owned(),
            agent: AgentName { class: "systemd".into(), provider: None, agent_type: "web".into() },
            action: Op::Start,
            parameters: BTreeMap::new(),
            timeout: 1000,
            interval: 0,
            spare_group: false,
            job: None,
        };
        assert!(play.host.run(operation.clone(), 20, &mut play.out));
        play.link(lost(), 30);
        let expected = Effect::Lost { reason: "refused".to_owned(), running: vec![OperationId(9)] };
        assert_eq!(play.out.last(), Some(&expected));
        assert!(!play.host.run(operation, 40, &mut play.out));
    }

    #[test]
    fn rule_4_71_2_who_is_succeeded_waits_for_the_successor() {
        let mut play = Play::up(1);
        play.order(2, "migrate_to", 0, 20).order(3, "stop", 0, 30);
        assert_eq!((play.done(), play.host.next_deadline()), (vec![], Some(10_030)));
        play.say(&Answer::Notice(Notice::NewClient), 40);
        assert!(play.out.contains(&Effect::Down { handed_over: true, running: Vec::new() }));
        assert_eq!(play.done(), [(3, ExecutionStatus::Done, 0)]);
        // one that nobody announced
        let mut play = Play::up(1);
        play.say(&Answer::Notice(Notice::NewClient), 40);
        assert!(matches!(&play.out[..], [Effect::Link(_, LinkOrder::Close), Effect::Lost { .. }]));
    }
}
