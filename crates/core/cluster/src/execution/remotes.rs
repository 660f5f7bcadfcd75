//! Remote nodes of which this node holds the connection: it does what the connection's resource is told, and has
//! operations carried out behind it (rules 4.71 and 4.73).
//!
//! Each has an executor of its own here, like this host's: queues, intervals and histories are the same everywhere, and
//! the remote host runs single operations.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Execution;
use super::pretended::Pretended;
use super::results::{tell_results, tell_results_of};
use crate::attributes::SHUTDOWN;
use crate::context::Context;
use crate::event::{Subject, Topic};
use crate::executor::{Executor, Finished};
use crate::message::RemoteUp;
use crate::remote::host::{Effect, Host, VACATED};
use crate::remote::message::Registered;
use crate::remote::{LinkEvent, LinkId, Proxy, host};
use crate::{
    AgentMetadata, AgentRun, AnyNode, AttributeUpdate, Body, ExecutionStatus, ExitCode, Job, Now, Op,
    OperationId, OperationResult, Outbox, Output, RunningOperation, Severity,
};

/// What this node has to do with remote hosts.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Remotes {
    /// By the names of their nodes, which are those of the connections.
    all: BTreeMap<String, Remote>,
    /// How many links there have been.
    links: u64,
    /// How many executors.
    executors: u64,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Remote {
    connection: Host,
    executor: Executor,
    /// The last operation of the connection had [`VACATED`].
    is_vacated: bool,
}

impl Remote {
    fn next_deadline(&self) -> Option<u64> {
        self.connection.next_deadline().into_iter().chain(self.executor.next_deadline()).min()
    }
}

impl Remotes {
    /// When something of them is due.
    pub fn next_deadline(&self) -> Option<u64> {
        self.all.values().filter_map(Remote::next_deadline).min()
    }

    /// The executor of a remote node that this node is or was connected to.
    pub fn executor(&mut self, node: &AnyNode) -> Option<&mut Executor> {
        let AnyNode::Remote(name) = node else { return None };
        self.all.get_mut(name).map(|one| &mut one.executor)
    }

    pub fn executors(&mut self) -> impl Iterator<Item = &mut Executor> {
        self.all.values_mut().map(|one| &mut one.executor)
    }

    /// The operations that run on a remote node now, and the number of its recurring ones.
    pub fn activity(&self, name: &str, now: Now) -> (Vec<RunningOperation>, usize) {
        self.all
            .get(name)
            .map(|one| (one.executor.running(now), one.executor.recurring()))
            .unwrap_or_default()
    }

    /// Whether the node can do this itself: an operation of a connection, or the end of one.
    fn takes(&self, output: &Output) -> bool {
        match output {
            Output::Run(operation) => host::is_connection(&operation.agent),
            Output::Cancel(id) => self.all.values().any(|one| one.connection.is_ordered(*id)),
            _ => false,
        }
    }
}

impl Execution {
    /// Does what the executor of this host wants of connections, for which there is no agent to run, and hands answers to
    /// tools on remote hosts.
    pub fn serve_connections(&mut self, cx: &mut Context) {
        self.notify_watchers(cx);
        loop {
            let is_own = |output: &mut Output| self.remotes.takes(output) || self.tools.takes(output);
            let own: Vec<Output> = cx.output.outbox().extract_if(.., is_own).collect();
            if own.is_empty() {
                return;
            }
            for output in own {
                match output {
                    Output::Run(operation) => self.order_connection(operation, cx),
                    Output::Cancel(id) => self.cancel_connection(id, cx),
                    Output::Reply { id, reply } => self.on_tool_reply(id, reply, cx),
                    _ => {}
                }
            }
        }
    }

    fn order_connection(&mut self, operation: AgentRun, cx: &mut Context) {
        let name = operation.resource.clone();
        if !self.remotes.all.contains_key(&name) {
            let connection = Host::new(format!("{} {}", cx.config().name, cx.config().incarnation));
            let executor = Executor::new(&name, Vec::new());
            self.remotes.all.insert(name.clone(), Remote { connection, executor, is_vacated: false });
        }
        let Some(remote) = self.remotes.all.get_mut(&name) else { return };
        let mut effects = Vec::new();
        remote.is_vacated = operation.parameters.contains_key(VACATED);
        remote.connection.order(operation, cx.now.monotonic, &mut self.remotes.links, &mut effects);
        self.take_effects(&name, effects, cx);
    }

    fn cancel_connection(&mut self, id: OperationId, cx: &mut Context) {
        let names: Vec<String> = self.remotes.all.keys().cloned().collect();
        for name in names {
            self.with_connection(&name, cx, |connection, _, effects| connection.cancel(id, effects));
        }
    }

    /// Lets a connection do something, and draws the consequences.
    pub(super) fn with_connection(
        &mut self,
        name: &str,
        cx: &mut Context,
        act: impl FnOnce(&mut Host, u64, &mut Vec<Effect>),
    ) {
        let Some(remote) = self.remotes.all.get_mut(name) else { return };
        let mut effects = Vec::new();
        act(&mut remote.connection, cx.now.monotonic, &mut effects);
        self.take_effects(name, effects, cx);
    }

    /// Something happened to a link. Returns its remote node, and what follows for [`Execution::take_effect`].
    pub fn on_link(&mut self, link: LinkId, event: LinkEvent, now: Now) -> Option<(String, Vec<Effect>)> {
        let (name, remote) = self.remotes.all.iter_mut().find(|(_, one)| one.connection.has_link(link))?;
        let mut effects = Vec::new();
        remote.connection.link(event, now.monotonic, &mut effects);
        Some((name.clone(), effects))
    }

    /// Does what is due.
    pub(super) fn check_remotes(&mut self, cx: &mut Context) {
        let now = cx.now;
        let due = self
            .remotes
            .all
            .iter()
            .filter(|(_, one)| one.next_deadline().is_some_and(|at| at <= now.monotonic));
        let names: Vec<String> = due.map(|(name, _)| name.clone()).collect();
        for name in names {
            let Some(remote) = self.remotes.all.get_mut(&name) else { continue };
            if remote.connection.next_deadline().is_some_and(|at| at <= now.monotonic) {
                let mut effects = Vec::new();
                remote.connection.deadline(now.monotonic, &mut self.remotes.links, &mut effects);
                self.take_effects(&name, effects, cx);
            }
            let due = |one: &Remote| one.executor.next_deadline().is_some_and(|at| at <= now.monotonic);
            if self.remotes.all.get(&name).is_some_and(due) {
                self.with_executor(&name, cx, |executor, outbox| executor.deadline(now, outbox));
            }
        }
    }

    fn take_effects(&mut self, name: &str, effects: Vec<Effect>, cx: &mut Context) {
        for effect in effects {
            let proxy = self.take_effect(name, effect, cx);
            debug_assert!(proxy.is_none(), "only a link brings the messages of tools");
        }
    }

    /// Does what a connection wants. A tool's message is returned, because it may be a request to the whole node.
    pub fn take_effect(&mut self, name: &str, effect: Effect, cx: &mut Context) -> Option<Proxy> {
        match effect {
            Effect::Link(link, order) => cx.output.push(Output::Remote { link, order }),
            Effect::Done(result) => self.on_done(self.hushed(name, result, cx), cx),
            Effect::Up { taken_over, host } => self.connected(name, taken_over, host, cx),
            Effect::Down { handed_over, running } => self.disconnected(name, handed_over, running, cx),
            Effect::Lost { reason, running } => self.lost_remote(name, &reason, running, cx),
            Effect::Remote(result) => {
                let (now, is_refused) = (cx.now, result.status == ExecutionStatus::Refused);
                self.with_executor(name, cx, |executor, outbox| executor.done(result, now, outbox));
                if is_refused && !cx.history().is_connected_by_another(name, cx.config().id) {
                    let reason = "the remote host obeys a later connection, whose cluster node is gone";
                    self.with_connection(name, cx, |connection, _, effects| connection.cut(reason, effects));
                }
            }
            Effect::Watch(report) => self.on_watch_report(AnyNode::Remote(name.to_owned()), report, cx),
            Effect::Proxy(proxy) => return Some(proxy),
        }
        None
    }

    /// Lets the executor of a remote node do something, tells its results, and has done there what it wants.
    pub(super) fn with_executor(
        &mut self,
        name: &str,
        cx: &mut Context,
        act: impl FnOnce(&mut Executor, &mut Outbox) -> Vec<Finished>,
    ) {
        let Some(remote) = self.remotes.all.get_mut(name) else { return };
        let mut wanted = Outbox::new();
        let finished = act(&mut remote.executor, &mut wanted);
        tell_results_of(&AnyNode::Remote(name.to_owned()), finished, cx);
        for output in wanted {
            match output {
                Output::Run(operation) => self.run_remotely(name, operation, cx),
                // single operations end by themselves there; what they end with is ignored
                Output::Cancel(_) => {}
                other => cx.output.push(other),
            }
        }
    }

    fn run_remotely(&mut self, name: &str, operation: AgentRun, cx: &mut Context) {
        let (id, now) = (operation.id, cx.now);
        let mut effects = Vec::new();
        let remote = self.remotes.all.get_mut(name);
        let runs = remote.is_some_and(|one| one.connection.run(operation, now.monotonic, &mut effects));
        self.take_effects(name, effects, cx);
        if !runs {
            let reason = format!("there is no connection to {name}");
            let result = OperationResult::plain(id, ExecutionStatus::Refused, ExitCode::ERROR, &reason);
            self.with_executor(name, cx, |executor, outbox| executor.done(result, now, outbox));
        }
    }

    /// Begins an operation on a remote node.
    pub(super) fn run_on_remote(&mut self, name: &str, job: Job, cx: &mut Context) {
        let now = cx.now;
        if self.remotes.all.get(name).is_some_and(|one| one.connection.is_up()) {
            self.with_executor(name, cx, |executor, outbox| executor.order(job, now, outbox));
        } else {
            let reason = format!("there is no connection to {name}");
            self.refuse(vec![(AnyNode::Remote(name.to_owned()), job)], &reason, cx);
        }
    }

    /// A resource's history on a remote node is forgotten, and with it its recurring operations.
    pub(super) fn forget_remotely(&mut self, name: &str, resource: &str, cx: &mut Context) {
        self.with_executor(name, cx, |executor, outbox| executor.forget(resource, outbox));
        self.with_connection(name, cx, |connection, now, effects| connection.forget(resource, now, effects));
    }

    /// Failures of a resource on a remote node are forgotten: what goes on failing is told again.
    pub(super) fn forget_failures_remotely(&mut self, name: &str, resource: &str, cx: &mut Context) {
        self.with_executor(name, cx, |executor, _| {
            executor.forget_failures(resource);
            Vec::new()
        });
    }

    /// What was under way when the connection was taken over ends with a call that this node's executor has not counted.
    pub fn count_remote_call(&mut self, name: &str, call: i64) {
        if let Some(remote) = self.remotes.all.get_mut(name) {
            remote.executor.number_after(call);
        }
    }

    /// Metadata may be what the executor of a remote node waits for.
    pub(super) fn tell_remotes_metadata(
        &mut self,
        id: OperationId,
        metadata: Option<&AgentMetadata>,
        cx: &mut Context,
    ) {
        let now = cx.now;
        let waits = |(name, one): (&String, &Remote)| one.executor.fetches(id).then(|| name.clone());
        let Some(name) = self.remotes.all.iter().find_map(waits) else { return };
        self.with_executor(&name, cx, |executor, _| executor.metadata(id, metadata.cloned(), now));
    }

    /// A connection stands. Unless another cluster node had it until now, everybody forgets what was known of the remote
    /// node, and all is probed there (rule 4.73.1).
    fn connected(&mut self, name: &str, taken_over: bool, host: Registered, cx: &mut Context) {
        let node = AnyNode::Remote(name.to_owned());
        let known = cx.history().of_node(&node).values();
        let last_call = known.flat_map(|one| one.entries.values()).map(|entry| entry.call_id).max();
        self.remotes.executors += 1;
        let executor = Executor::new(name, Vec::new());
        let executor = executor.numbered(self.remotes.executors, last_call.unwrap_or(0) + 1);
        if let Some(remote) = self.remotes.all.get_mut(name) {
            remote.executor = executor;
            remote.executor.set_watched(self.executor.watched().clone(), cx.now);
        }
        let up = RemoteUp {
            name: name.to_owned(),
            run: cx.config().incarnation.connection(self.remotes.executors),
            taken_over,
            uptime: host.uptime,
            start_state: host.start_state,
            at: cx.now.epoch(),
        };
        cx.send(Body::RemoteUp(up));
    }

    /// The connection was ended. What is still under way there has no result here, and counts as interrupted.
    fn disconnected(&mut self, name: &str, handed_over: bool, running: Vec<OperationId>, cx: &mut Context) {
        let reason = format!("the connection to {name} was ended");
        self.give_up_remotely(name, running, ExecutionStatus::Refused, &reason, cx);
        // a move may have been given up after it was announced
        if !handed_over || !cx.history().is_connected_by_another(name, cx.config().id) {
            let is_vacated = self.remotes.all.get(name).is_some_and(|one| one.is_vacated);
            cx.send(Body::RemoteDown { name: name.to_owned(), is_vacated });
        }
    }

    /// The connection broke (rule 4.73.3). What was under way there has no result: the connection's failure is what
    /// counts, and the remote node is probed when there is a connection again.
    fn lost_remote(&mut self, name: &str, reason: &str, running: Vec<OperationId>, cx: &mut Context) {
        let now = cx.now;
        self.give_up_remotely(name, running, ExecutionStatus::NotConnected, reason, cx);
        if cx.store.is_in_maintenance(name) {
            let text = format!("the connection to {name}, which is in maintenance, was lost: {reason}");
            cx.notice_about(Topic::ConnectionLost, Subject::node(name), Severity::Warning, text);
            self.note_quiet_loss(name, cx);
            return;
        }
        let text = format!("the connection to {name} was lost: {reason}");
        cx.notice_about(Topic::ConnectionLost, Subject::node(name), Severity::Error, text);
        if cx.history().resource(&cx.config().id.into(), name).is_none() {
            // after a refresh no failure can be recorded, and a wish to leave would keep plans from ever looking there
            cx.send(Body::Attributes { updates: vec![AttributeUpdate::delete(name, SHUTDOWN)] });
        }
        if !self.executor.hurry(name, now) {
            self.tell_of_connection(name, (Op::AsyncMonitor, ExitCode::ERROR), reason, cx);
        }
    }

    /// Ends all that this node has under way behind a connection, with this result.
    fn give_up_remotely(
        &mut self,
        name: &str,
        running: Vec<OperationId>,
        status: ExecutionStatus,
        reason: &str,
        cx: &mut Context,
    ) {
        let now = cx.now;
        self.tools.forget(name);
        self.with_executor(name, cx, |executor, outbox| {
            executor.leave(outbox);
            Vec::new()
        });
        let exit_code = if status == ExecutionStatus::Refused { ExitCode::PENDING } else { ExitCode::ERROR };
        for id in running {
            let result = OperationResult::plain(id, status, exit_code, reason);
            self.with_executor(name, cx, |executor, outbox| executor.done(result, now, outbox));
        }
    }

    /// Has everybody know of this node's connection what no operation told.
    fn tell_of_connection(&mut self, name: &str, result: (Op, ExitCode), reason: &str, cx: &mut Context) {
        let own = AnyNode::Cluster(cx.config().id);
        let Some(agent) = cx.history().resource(&own, name).map(|history| history.agent.clone()) else {
            return;
        };
        let (operation, exit_code) = result;
        self.pretend(&own, Pretended { resource: name, agent, operation, exit_code, reason }, cx);
    }

    /// The result of a monitor of the connection: its loss is no failure while the remote node is in maintenance.
    fn hushed(&self, name: &str, result: OperationResult, cx: &Context) -> OperationResult {
        let failed = result.status != ExecutionStatus::Done || result.exit_code != ExitCode::OK;
        let is_monitor = self.executor.is_repeating(name);
        if failed && is_monitor && cx.store.is_in_maintenance(name) {
            return OperationResult::plain(result.id, ExecutionStatus::Done, ExitCode::OK, "");
        }
        result
    }

    /// The connection counts as stopped, and the node as down.
    fn note_quiet_loss(&mut self, name: &str, cx: &mut Context) {
        let finished = self.executor.forget(name, cx.output.outbox());
        tell_results(finished, cx);
        self.tell_of_connection(name, (Op::Stop, ExitCode::OK), "", cx);
        cx.send(Body::RemoteDown { name: name.to_owned(), is_vacated: false });
    }

    /// A remote node was fenced: the connection to it is of no use any more, and is made again (rule 4.57.5).
    pub fn cut_connection(&mut self, name: &str, cx: &mut Context) {
        self.with_connection(name, cx, |connection, _, effects| {
            connection.cut("the remote node was fenced", effects);
        });
    }
}
