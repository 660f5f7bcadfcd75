//! The remote host's end of the protocol, as a state machine (rules 4.93 to 4.96). `systole remote` and the simulator
//! drive it.
//!
//! It runs what connected cluster nodes order and decides nothing. It never stops a resource by itself, not even when
//! the last connection is lost: the cluster reconnects or fences the host.

mod operations;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use super::frame::{Reader, Records};
use super::link::{LinkEvent, LinkId, LinkOrder};
use super::message::{Answer, Command, Notice, RELEASE, Registered, Reply, VERSION, errno};
use super::proxy::Proxy;
use crate::config::Leftover;
use crate::operation::{AgentRun, Op, OperationId, OperationResult};
use crate::time::Now;
use operations::{Operations, Progress};

/// How long the cluster has to answer a shutdown request, in milliseconds (rule 4.95.7).
const SHUTDOWN_ANSWER: u64 = 20_000;

/// What the driver must do.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    Link(LinkId, LinkOrder),
    Run(AgentRun),
    /// Kill the agent; its result is still expected.
    Cancel(OperationId),
    /// A message from the cluster for a tool's session.
    Tool(Proxy),
    /// The link is gone, and with it the tool sessions that used it.
    Disconnected(LinkId),
    /// The cluster relies on this host's watchdog; the value is that of `stonith-watchdog-timeout`.
    CheckWatchdog(String),
    Log(String),
    /// End the daemon, for this reason.
    Exit(&'static str),
}

/// The connection that new tool sessions use (rule 4.95.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Provider {
    pub link: LinkId,
    /// The cluster node runs this release of Systole, so it takes [`super::native`] requests.
    pub is_native: bool,
}

/// The executor of a remote host.
#[derive(Clone, Debug, Default)]
pub struct Server {
    /// Monotonic milliseconds of its start.
    started: u64,
    /// `PCMK_node_start_state`.
    start_state: Option<String>,
    /// Later connections have higher ids.
    peers: BTreeMap<LinkId, Peer>,
    operations: Operations,
    shutdown: Option<Shutdown>,
    sent: u64,
}

#[derive(Clone, Debug, Default)]
struct Peer {
    reader: Reader,
    /// Set once it has registered.
    name: Option<String>,
    provider: Option<Provider>,
    /// A later connection has registered since.
    is_superseded: bool,
}

#[derive(Clone, Copy, Debug)]
struct Shutdown {
    asked: LinkId,
    /// Until the cluster has answered.
    deadline: Option<u64>,
}

impl Server {
    /// `leftovers`: agents that an earlier daemon started. Operations of their resources wait for them.
    #[must_use]
    pub fn new(start_state: Option<String>, leftovers: Vec<Leftover>, now: Now) -> Server {
        let operations = Operations::after(leftovers, now);
        Server { started: now.monotonic, start_state, operations, ..Server::default() }
    }

    /// Takes what happens to a link. [`LinkEvent::Open`] means that the peer is authenticated.
    pub fn link(&mut self, link: LinkId, event: LinkEvent, now: Now, out: &mut Vec<Effect>) {
        match event {
            LinkEvent::Open => {
                self.notify(Notice::NewClient, out);
                self.peers.insert(link, Peer::default());
            }
            LinkEvent::Received(bytes) => self.receive(link, &bytes, now, out),
            LinkEvent::Closed(end) => self.close(link, end.reason(), out),
        }
    }

    /// Takes the result of an [`Effect::Run`] or of a leftover.
    pub fn done(&mut self, result: OperationResult, now: Now, out: &mut Vec<Effect>) {
        self.operate(out, |operations, progress| operations.done(result, now, progress));
    }

    /// Passes a watcher's report to the cluster node, which decides when monitors run.
    pub fn watch_report(&mut self, report: crate::watch::WatchReport, out: &mut Vec<Effect>) {
        self.notify(Notice::Watch(report), out);
    }

    /// Does what is due.
    pub fn deadline(&mut self, now: Now, out: &mut Vec<Effect>) {
        self.operate(out, |operations, progress| operations.deadline(now, progress));
        if self.shutdown.take_if(|one| one.deadline.is_some_and(|at| at <= now.monotonic)).is_some() {
            out.push(Effect::Exit("the cluster did not answer the shutdown request; resources keep running"));
        }
    }

    /// When [`Server::deadline`] is wanted.
    #[must_use]
    pub fn next_deadline(&self) -> Option<u64> {
        self.operations.next_deadline().into_iter().chain(self.shutdown.and_then(|one| one.deadline)).min()
    }

    /// Asks the cluster to move the resources away (rule 4.95.6). The driver accepts no connections from here on.
    pub fn shut_down(&mut self, now: Now, out: &mut Vec<Effect>) {
        if self.shutdown.is_some() {
            return;
        }
        let Some(Provider { link, .. }) = self.provider() else {
            return out.push(Effect::Exit("no cluster is connected"));
        };
        self.shutdown = Some(Shutdown { asked: link, deadline: Some(now.monotonic + SHUTDOWN_ANSWER) });
        out.push(Effect::Log("waiting for the cluster to move this host's resources".to_owned()));
        self.forward(link, Proxy::ShutdownRequest, out);
    }

    #[must_use]
    pub fn provider(&self) -> Option<Provider> {
        self.peers.values().rev().find_map(|peer| peer.provider)
    }

    /// Sends a tool's message to the cluster.
    pub fn forward(&mut self, link: LinkId, proxy: Proxy, out: &mut Vec<Effect>) {
        self.send(link, &Answer::Notice(Notice::Proxy(proxy)), out);
    }

    fn receive(&mut self, link: LinkId, bytes: &[u8], now: Now, out: &mut Vec<Effect>) {
        let Some(peer) = self.peers.get_mut(&link) else { return };
        peer.reader.take(bytes);
        while let Some(peer) = self.peers.get_mut(&link) {
            match peer.reader.next_message() {
                Ok(None) => return,
                Err(error) => self.close(link, &error.to_string(), out),
                Ok(Some(text)) => match Command::read(&text) {
                    Some((number, command)) => self.obey(link, number, command, now, out),
                    // rule 4.92.6
                    None => out.push(Effect::Log("skipped a message that is not a request".to_owned())),
                },
            }
        }
    }

    fn obey(&mut self, link: LinkId, to: u64, command: Command, now: Now, out: &mut Vec<Effect>) {
        let code = |code: i64| Reply { code, ..Reply::default() };
        let is_superseded = self.peers.get(&link).is_some_and(|peer| peer.is_superseded);
        let reply = match command {
            Command::Register { client, version, provider, release } => {
                let provider = provider.then_some(Provider { link, is_native: release == RELEASE });
                self.register(link, client, &version, provider, now, out)
            }
            Command::Info { resource } => match self.operations.agent(&resource) {
                Some(agent) => Reply { agent: Some(agent.clone()), ..Reply::default() },
                None => code(errno::UNKNOWN_RESOURCE),
            },
            Command::RegisterResource { resource, agent } => {
                self.operations.register(resource, agent);
                code(0)
            }
            Command::UnregisterResource { resource } => {
                self.operate(out, |operations, progress| operations.unregister(&resource, progress));
                code(0)
            }
            // a start that was delayed in the network must not follow the probe of the node that took over
            Command::Execute(run) if is_superseded && run.action != Op::Monitor => code(errno::SUPERSEDED),
            Command::Execute(run) => {
                code(self.operate(out, |operations, progress| operations.execute(run, now, progress)))
            }
            Command::Cancel { resource, action, interval } => {
                code(self.operate(out, |operations, progress| {
                    operations.cancel(&resource, &action, interval, progress)
                }))
            }
            Command::Poke => {
                self.send(link, &Answer::Reply { to, reply: code(0) }, out);
                return self.send(link, &Answer::Notice(Notice::Poked), out);
            }
            Command::Check { watchdog } => return out.extend(watchdog.map(Effect::CheckWatchdog)),
            Command::Forward(proxy) => {
                self.send(link, &Answer::Reply { to, reply: code(0) }, out);
                return self.on_proxy(proxy, out);
            }
            Command::Other(_) => code(errno::UNSUPPORTED),
        };
        self.send(link, &Answer::Reply { to, reply }, out);
    }

    fn register(
        &mut self,
        link: LinkId,
        name: String,
        version: &str,
        provider: Option<Provider>,
        now: Now,
        out: &mut Vec<Effect>,
    ) -> Reply {
        let registered = Some(Registered {
            client: format!("connection-{}", link.0),
            version: VERSION.to_owned(),
            uptime: Some(now.monotonic.saturating_sub(self.started) / 1000),
            start_state: self.start_state.clone(),
        });
        if cib::value::compare_versions(version, "1.0").is_lt() {
            out.push(Effect::Log(format!(
                "refused {name}: it speaks protocol {version}, this host {VERSION}"
            )));
            return Reply { code: errno::VERSION, registered, agent: None };
        }
        out.push(Effect::Log(format!("{name} connected")));
        self.peers.range_mut(..link).for_each(|(_, peer)| peer.is_superseded = true);
        if let Some(peer) = self.peers.get_mut(&link) {
            (peer.name, peer.provider) = (Some(name), provider);
        }
        Reply { code: 0, registered, agent: None }
    }

    fn on_proxy(&mut self, proxy: Proxy, out: &mut Vec<Effect>) {
        match (proxy, &mut self.shutdown) {
            (Proxy::ShutdownAccepted, Some(shutdown)) => shutdown.deadline = None,
            (Proxy::ShutdownDeclined, Some(_)) => {
                out.push(Effect::Exit("the node is in maintenance or unmanaged; resources keep running"));
            }
            (proxy, _) => out.push(Effect::Tool(proxy)),
        }
    }

    fn close(&mut self, link: LinkId, reason: &str, out: &mut Vec<Effect>) {
        let Some(peer) = self.peers.remove(&link) else { return };
        let name = peer.name.unwrap_or_else(|| "an unregistered client".to_owned());
        out.push(Effect::Log(format!("{name} disconnected: {reason}")));
        out.extend([Effect::Link(link, LinkOrder::Close), Effect::Disconnected(link)]);
        // rule 4.95.2; connections of dead cluster nodes may linger
        if self.peers.values().all(|peer| peer.is_superseded) {
            self.operate(out, Operations::cancel_recurring);
        }
        if self.shutdown.is_some_and(|shutdown| shutdown.asked == link) {
            out.push(Effect::Exit("the cluster closed the connection after the shutdown request"));
        }
    }

    fn operate<T>(
        &mut self,
        out: &mut Vec<Effect>,
        act: impl FnOnce(&mut Operations, &mut Vec<Progress>) -> T,
    ) -> T {
        let mut progress = Vec::new();
        let value = act(&mut self.operations, &mut progress);
        for step in progress {
            match step {
                Progress::Run(run) => out.push(Effect::Run(run)),
                Progress::Cancel(id) => out.push(Effect::Cancel(id)),
                Progress::Report(result) => self.notify(Notice::Result(result), out),
            }
        }
        value
    }

    /// Sends a notification to every registered connection.
    fn notify(&mut self, notice: Notice, out: &mut Vec<Effect>) {
        let answer = Answer::Notice(notice);
        let registered = self.peers.iter().filter(|(_, peer)| peer.name.is_some());
        for link in registered.map(|(link, _)| *link).collect::<Vec<_>>() {
            self.send(link, &answer, out);
        }
    }

    fn send(&mut self, link: LinkId, answer: &Answer, out: &mut Vec<Effect>) {
        self.sent += 1;
        out.push(Effect::Link(link, LinkOrder::Send(Records::new(self.sent, &answer.to_xml()))));
    }
}
