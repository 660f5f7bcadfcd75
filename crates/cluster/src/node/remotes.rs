//! Remote nodes of which this node holds the connection: it does what the connection's resource is told, and has
//! operations carried out behind it (rules 4.71 and 4.73).
//!
//! Each has an executor of its own here, like this host's: queues, intervals and histories are the same everywhere, and
//! the remote host runs single operations.

use std::collections::BTreeMap;

use cib::status::{MemberState, NodeState};
use serde::{Deserialize, Serialize};

use super::Node;
use super::edits::{delete, modify_scope, modify_status};
use super::joining::{SHUTDOWN, without_quorum};
use super::pretended::Pretended;
use super::trigger::Trigger;
use crate::event::Severity;
use crate::executor::Executor;
use crate::history::InFlightKey;
use crate::interface::{Outbox, Output};
use crate::membership::{AnyNode, NodeId};
use crate::message::{Body, RemoteUp, Task};
use crate::operation::{AgentRun, ExecutionStatus, ExitCode, Op, OperationId, OperationResult};
use crate::protocol::Feature;
use crate::remote::host::{self, Effect, Host};
use crate::remote::message::Registered;
use crate::remote::{LinkEvent, LinkId};
use crate::replica::node_state_path;
use crate::request::{AttributeUpdate, Edit, RunningOperation};
use crate::state_form::StateForm;
use crate::text::{Fragment, as_id};
use crate::time::Now;

/// By how much moments of two hosts may differ that are one, in seconds (rule 4.73.6).
const TOLERANCE: i64 = 20;

/// Parameter of a connection's stop after which its plan has nothing more to do about the remote node.
pub(super) const VACATED: &str = "CRM_meta_vacated";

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

impl Node {
    /// Does what the executor of this host wants of connections, for which there is no agent to run, and hands answers to
    /// tools on remote hosts.
    pub(super) fn serve_connections(&mut self, out: &mut Outbox) {
        self.notify_watchers(out);
        loop {
            let is_own = |output: &mut Output| self.remotes.takes(output) || self.tools.takes(output);
            let own: Vec<Output> = out.extract_if(.., is_own).collect();
            if own.is_empty() {
                return;
            }
            for output in own {
                match output {
                    Output::Run(operation) => self.order_connection(operation, out),
                    Output::Cancel(id) => self.cancel_connection(id, out),
                    Output::Reply { id, reply } => self.on_tool_reply(id, reply, out),
                    _ => {}
                }
            }
        }
    }

    fn order_connection(&mut self, operation: AgentRun, out: &mut Outbox) {
        let name = operation.resource.clone();
        if !self.remotes.all.contains_key(&name) {
            let connection = Host::new(format!("{} {}", self.config.name, self.config.incarnation));
            let executor = Executor::new(&name, Vec::new());
            self.remotes.all.insert(name.clone(), Remote { connection, executor, is_vacated: false });
        }
        let Some(remote) = self.remotes.all.get_mut(&name) else { return };
        let mut effects = Vec::new();
        remote.is_vacated = operation.parameters.contains_key(VACATED);
        remote.connection.order(operation, self.now.monotonic, &mut self.remotes.links, &mut effects);
        self.take_effects(&name, effects, out);
    }

    fn cancel_connection(&mut self, id: OperationId, out: &mut Outbox) {
        let names: Vec<String> = self.remotes.all.keys().cloned().collect();
        for name in names {
            self.with_connection(&name, out, |connection, _, effects| connection.cancel(id, effects));
        }
    }

    /// Lets a connection do something, and draws the consequences.
    pub(super) fn with_connection(
        &mut self,
        name: &str,
        out: &mut Outbox,
        act: impl FnOnce(&mut Host, u64, &mut Vec<Effect>),
    ) {
        let Some(remote) = self.remotes.all.get_mut(name) else { return };
        let mut effects = Vec::new();
        act(&mut remote.connection, self.now.monotonic, &mut effects);
        self.take_effects(name, effects, out);
    }

    /// Something happened to a link.
    pub(super) fn on_link(&mut self, link: LinkId, event: LinkEvent, out: &mut Outbox) {
        let now = self.now.monotonic;
        let mut effects = Vec::new();
        let owner = self.remotes.all.iter_mut().find(|(_, one)| one.connection.has_link(link));
        let Some((name, remote)) = owner else { return };
        let name = name.clone();
        remote.connection.link(event, now, &mut effects);
        self.take_effects(&name, effects, out);
    }

    /// Does what is due.
    pub(super) fn check_remotes(&mut self, out: &mut Outbox) {
        let now = self.now;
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
                self.take_effects(&name, effects, out);
            }
            let due = |one: &Remote| one.executor.next_deadline().is_some_and(|at| at <= now.monotonic);
            if self.remotes.all.get(&name).is_some_and(due) {
                self.with_executor(&name, out, |executor, outbox| executor.deadline(now, outbox));
            }
        }
    }

    fn take_effects(&mut self, name: &str, effects: Vec<Effect>, out: &mut Outbox) {
        for effect in effects {
            match effect {
                Effect::Link(link, order) => out.push(Output::Remote { link, order }),
                Effect::Done(result) => {
                    let result = self.hushed(name, result);
                    let finished = self.executor.done(result, self.now, out);
                    self.tell_results(finished);
                }
                Effect::Up { taken_over, host } => self.connected(name, taken_over, host, out),
                Effect::Down { handed_over, running } => self.disconnected(name, handed_over, running, out),
                Effect::Lost { reason, running } => self.lost_remote(name, &reason, running, out),
                Effect::Remote(result) => {
                    let (now, is_refused) = (self.now, result.status == ExecutionStatus::Refused);
                    self.with_executor(name, out, |executor, outbox| executor.done(result, now, outbox));
                    if is_refused && !self.history.is_connected_by_another(name, self.config.id) {
                        let reason = "the remote host obeys a later connection, whose cluster node is gone";
                        self.with_connection(name, out, |connection, _, effects| {
                            connection.cut(reason, effects)
                        });
                    }
                }
                Effect::Watch(report) => self.on_watch_report(AnyNode::Remote(name.to_owned()), report, out),
                Effect::Proxy(proxy) => self.on_tool(name, proxy, out),
            }
        }
    }

    /// Lets the executor of a remote node do something, tells its results, and has done there what it wants.
    fn with_executor(
        &mut self,
        name: &str,
        out: &mut Outbox,
        act: impl FnOnce(&mut Executor, &mut Outbox) -> Vec<crate::executor::Finished>,
    ) {
        let Some(remote) = self.remotes.all.get_mut(name) else { return };
        let mut wanted = Outbox::new();
        let finished = act(&mut remote.executor, &mut wanted);
        self.tell_results_of(&AnyNode::Remote(name.to_owned()), finished);
        for output in wanted {
            match output {
                Output::Run(operation) => self.run_remotely(name, operation, out),
                // single operations end by themselves there; what they end with is ignored
                Output::Cancel(_) => {}
                other => out.push(other),
            }
        }
    }

    fn run_remotely(&mut self, name: &str, operation: AgentRun, out: &mut Outbox) {
        let (id, now) = (operation.id, self.now);
        let mut effects = Vec::new();
        let remote = self.remotes.all.get_mut(name);
        let runs = remote.is_some_and(|one| one.connection.run(operation, now.monotonic, &mut effects));
        self.take_effects(name, effects, out);
        if !runs {
            let reason = format!("there is no connection to {name}");
            let result = OperationResult::plain(id, ExecutionStatus::Refused, ExitCode::ERROR, &reason);
            self.with_executor(name, out, |executor, outbox| executor.done(result, now, outbox));
        }
    }

    /// Has something done on a remote node.
    pub(super) fn perform_remotely(&mut self, name: &str, task: Task, out: &mut Outbox) {
        let node = AnyNode::Remote(name.to_owned());
        let now = self.now;
        let is_up = self.remotes.all.get(name).is_some_and(|one| one.connection.is_up());
        match task {
            Task::Run(order) if is_up => {
                self.with_executor(name, out, |executor, outbox| executor.order(*order, now, outbox));
            }
            Task::Run(order) => {
                let refused = self.executor.refuse(*order, &format!("there is no connection to {name}"), now);
                self.tell_results_of(&node, vec![refused]);
            }
            Task::Cancel { resource, key } => {
                self.with_executor(name, out, |executor, outbox| executor.cancel(&resource, &key, outbox));
                self.send(Body::Cancelled { key: InFlightKey { node, resource, key } }, out);
            }
            // a remote node leaves when its connection is stopped
            Task::Shutdown => {}
        }
    }

    /// A resource's history on a remote node is forgotten, and with it its recurring operations.
    pub(super) fn forget_remotely(&mut self, name: &str, resource: &str, out: &mut Outbox) {
        self.with_executor(name, out, |executor, outbox| executor.forget(resource, outbox));
        self.with_connection(name, out, |connection, now, effects| connection.forget(resource, now, effects));
    }

    /// Failures of a resource on a remote node are forgotten: what goes on failing is told again.
    pub(super) fn forget_failures_remotely(&mut self, name: &str, resource: &str, out: &mut Outbox) {
        self.with_executor(name, out, |executor, _| {
            executor.forget_failures(resource);
            Vec::new()
        });
    }

    /// Whether another member than this one has made the latest connection to a remote node.
    pub(super) fn is_taken_from(&self, node: &AnyNode, executor: NodeId) -> bool {
        let run = self.members.latest_run(node).filter(|_| matches!(node, AnyNode::Remote(_)));
        let has_made = |id: NodeId| {
            run.zip(self.members.run(id)).is_some_and(|(run, daemon)| run.is_connection_of(daemon))
        };
        self.members.ids().any(|id| id != executor && has_made(id))
    }

    /// What was under way when the connection was taken over ends with a call that this node's executor has not counted.
    pub(super) fn count_remote_call(&mut self, name: &str, call: i64) {
        if let Some(remote) = self.remotes.all.get_mut(name) {
            remote.executor.number_after(call);
        }
    }

    /// Metadata may be what the executor of a remote node waits for.
    pub(super) fn tell_remotes_metadata(
        &mut self,
        id: OperationId,
        metadata: Option<&crate::AgentMetadata>,
        out: &mut Outbox,
    ) {
        let now = self.now;
        let waits = |(name, one): (&String, &Remote)| one.executor.fetches(id).then(|| name.clone());
        let Some(name) = self.remotes.all.iter().find_map(waits) else { return };
        self.with_executor(&name, out, |executor, _| executor.metadata(id, metadata.cloned(), now));
    }

    /// A connection stands. Unless another cluster node had it until now, everybody forgets what was known of the remote
    /// node, and all is probed there (rule 4.73.1).
    fn connected(&mut self, name: &str, taken_over: bool, host: Registered, out: &mut Outbox) {
        let node = AnyNode::Remote(name.to_owned());
        let known = self.history.nodes.get(&node).into_iter().flat_map(BTreeMap::values);
        let last_call = known.flat_map(|one| one.entries.values()).map(|entry| entry.call_id).max();
        self.remotes.executors += 1;
        let executor = Executor::new(name, Vec::new());
        let executor = executor.numbered(self.remotes.executors, last_call.unwrap_or(0) + 1);
        if let Some(remote) = self.remotes.all.get_mut(name) {
            remote.executor = executor;
            remote.executor.set_watched(self.executor.watched().clone(), self.now);
        }
        let up = RemoteUp {
            name: name.to_owned(),
            run: self.config.incarnation.connection(self.remotes.executors),
            taken_over,
            uptime: host.uptime,
            start_state: host.start_state,
            at: self.now.epoch(),
        };
        self.send(Body::RemoteUp(up), out);
    }

    /// The connection was ended. What is still under way there has no result here, and counts as interrupted.
    fn disconnected(&mut self, name: &str, handed_over: bool, running: Vec<OperationId>, out: &mut Outbox) {
        let reason = format!("the connection to {name} was ended");
        self.give_up_remotely(name, running, ExecutionStatus::Refused, &reason, out);
        // a move may have been given up after it was announced
        if !handed_over || !self.history.is_connected_by_another(name, self.config.id) {
            let is_vacated = self.remotes.all.get(name).is_some_and(|one| one.is_vacated);
            self.send(Body::RemoteDown { name: name.to_owned(), is_vacated }, out);
        }
    }

    /// The connection broke (rule 4.73.3). What was under way there has no result: the connection's failure is what
    /// counts, and the remote node is probed when there is a connection again.
    fn lost_remote(&mut self, name: &str, reason: &str, running: Vec<OperationId>, out: &mut Outbox) {
        let now = self.now;
        self.give_up_remotely(name, running, ExecutionStatus::NotConnected, reason, out);
        if self.is_in_maintenance(name) {
            let text = format!("the connection to {name}, which is in maintenance, was lost: {reason}");
            self.notice(Severity::Warning, text, out);
            self.note_quiet_loss(name, out);
            return;
        }
        self.notice(Severity::Error, format!("the connection to {name} was lost: {reason}"), out);
        if self.history.resource(&self.config.id.into(), name).is_none() {
            // after a refresh no failure can be recorded, and a wish to leave would keep plans from ever looking there
            self.send(Body::Attributes { updates: vec![AttributeUpdate::delete(name, SHUTDOWN)] }, out);
        }
        if !self.executor.hurry(name, now) {
            self.tell_of_connection(name, (Op::AsyncMonitor, ExitCode::ERROR), reason, out);
        }
    }

    /// Ends all that this node has under way behind a connection, with this result.
    fn give_up_remotely(
        &mut self,
        name: &str,
        running: Vec<OperationId>,
        status: ExecutionStatus,
        reason: &str,
        out: &mut Outbox,
    ) {
        let now = self.now;
        self.tools.forget(name);
        self.with_executor(name, out, |executor, outbox| {
            executor.leave(outbox);
            Vec::new()
        });
        let exit_code = if status == ExecutionStatus::Refused { ExitCode::PENDING } else { ExitCode::ERROR };
        for id in running {
            let result = OperationResult::plain(id, status, exit_code, reason);
            self.with_executor(name, out, |executor, outbox| executor.done(result, now, outbox));
        }
    }

    /// Has everybody know of this node's connection what no operation told.
    fn tell_of_connection(&mut self, name: &str, result: (Op, ExitCode), reason: &str, out: &mut Outbox) {
        let own = AnyNode::Cluster(self.config.id);
        let Some(agent) = self.history.resource(&own, name).map(|history| history.agent.clone()) else {
            return;
        };
        let (operation, exit_code) = result;
        self.pretend(&own, Pretended { resource: name, agent, operation, exit_code, reason }, out);
    }

    /// Whether the loss of the connection is to be quiet (rule 4.73.5): as the DC has told.
    pub(super) fn is_in_maintenance(&mut self, name: &str) -> bool {
        self.flush_history();
        self.remote_state(name).is_some_and(|state| state.was_in_maintenance)
    }

    pub(super) fn remote_state(&self, name: &str) -> Option<NodeState> {
        self.replica.states().status.node(name).cloned()
    }

    /// The result of a monitor of the connection: its loss is no failure while the remote node is in maintenance.
    fn hushed(&mut self, name: &str, result: OperationResult) -> OperationResult {
        let failed = result.status != ExecutionStatus::Done || result.exit_code != ExitCode::OK;
        let is_monitor = self.executor.is_repeating(name);
        if failed && is_monitor && self.is_in_maintenance(name) {
            return OperationResult::plain(result.id, ExecutionStatus::Done, ExitCode::OK, "");
        }
        result
    }

    /// The connection counts as stopped, and the node as down.
    fn note_quiet_loss(&mut self, name: &str, out: &mut Outbox) {
        let finished = self.executor.forget(name, out);
        self.tell_results(finished);
        self.tell_of_connection(name, (Op::Stop, ExitCode::OK), "", out);
        self.send(Body::RemoteDown { name: name.to_owned(), is_vacated: false }, out);
    }

    /// A remote node was fenced: the connection to it is of no use any more, and is made again (rule 4.57.5).
    pub(super) fn cut_connection(&mut self, name: &str, out: &mut Outbox) {
        self.with_connection(name, out, |connection, _, effects| {
            connection.cut("the remote node was fenced", effects);
        });
    }

    /// Everybody learns that a remote node can run resources.
    pub(super) fn on_remote_up(&mut self, from: NodeId, up: &RemoteUp, out: &mut Outbox) {
        let name = &up.name;
        self.members.begin_run(AnyNode::Remote(name.clone()), up.run.clone());
        self.interlock.forget_checks(&AnyNode::Remote(name.clone()));
        self.reopen_remote(name);
        let state = self.remote_state(name);
        // of what a lost member had under way there nobody will hear
        if up.taken_over && self.history.is_connected_by_another(name, from) {
            self.forget_remote_monitors(name);
            // another connection that was stopped meanwhile has said that the node is down
            if state.is_none_or(|state| state.member.time(up.at) <= 0) {
                self.write_status(&[connected_state(name, up.at, self.state_form())]);
            }
        } else {
            let member = state.map(|state| self.state_form().member(&state));
            self.forget_remote(name, member.is_some_and(|member| has_run_since(member, up)));
            self.write_status(&[connected_state(name, up.at, self.state_form())]);
            self.set_start_state(up);
        }
        if !self.replica.states().root.have_quorum {
            self.on_attributes(&[without_quorum(name, true)], None, out);
        }
        let event =
            self.notice(Severity::Info, format!("{name} is connected through {}", self.name_of(from)), out);
        self.trigger(Trigger::Connected(name.as_str().into()), Some(event));
    }

    /// Forgets what ran on a remote node, but for what is locked to it, and its attributes unless it keeps them.
    fn forget_remote(&mut self, name: &str, keeps_attributes: bool) {
        let node = AnyNode::Remote(name.to_owned());
        self.history.in_flight.retain(|key, _| key.node != node);
        if let Some(all) = self.history.nodes.get_mut(&node) {
            all.retain(|_, history| history.shutdown_lock.is_some_and(|lock| lock != 0));
            all.values_mut().for_each(|history| history.entries.clear());
        }
        let shown = self.replica.histories().into_iter().find(|(id, ..)| id == name);
        let shown = shown.map(|(.., resources)| resources).unwrap_or_default();
        self.write_histories(shown.iter().map(|resource| (&node, resource.as_str())));
        if !keeps_attributes {
            self.forget_remote_attributes(name);
        }
    }

    /// Recurring operations ended with the connection that was taken over: the next plan has them again.
    fn forget_remote_monitors(&mut self, name: &str) {
        let node = AnyNode::Remote(name.to_owned());
        let Some(all) = self.history.nodes.get_mut(&node) else { return };
        all.values_mut().for_each(crate::history::ResourceHistory::forget_recurring);
        let resources: Vec<String> = all.keys().cloned().collect();
        self.write_histories(resources.iter().map(|resource| (&node, resource.as_str())));
    }

    fn forget_remote_attributes(&mut self, name: &str) {
        self.attributes.forget_node(name);
        let path = format!("{}/transient_attributes", node_state_path(name));
        if self.replica.has(&path) {
            self.write_status(&[delete(path)]);
        }
    }

    /// What the remote host wants of its own `standby` attribute.
    fn set_start_state(&mut self, up: &RemoteUp) {
        let standby = match up.start_state.as_deref() {
            Some("standby") => true,
            Some("online") => false,
            _ => return,
        };
        let name = &up.name;
        let mut out = Fragment::new();
        out.open("nodes")
            .open("node")
            .attribute("id", name)
            .attribute("uname", name)
            .attribute("type", "remote");
        out.open("instance_attributes").attribute("id", as_id(&format!("nodes-{name}")));
        out.open("nvpair").attribute("id", as_id(&format!("nodes-{name}-standby")));
        out.attribute("name", "standby").attribute("value", standby);
        self.write_own(&[modify_scope("nodes", out.finish())], up.at);
    }

    /// Everybody learns that a remote node's connection was ended (rule 4.73.2): what ran there stays known.
    /// It is expected to be down only if nothing can run there that no history shows (rule 4.73.10).
    pub(super) fn on_remote_down(&mut self, name: &str, is_vacated: bool, out: &mut Outbox) {
        self.forget_remote_attributes(name);
        self.note_departure(&AnyNode::Remote(name.to_owned()));
        let was_down =
            |state: NodeState| state.was_in_maintenance || state.expected.as_deref() == Some("down");
        let was_connected = self.history.is_connected(name)
            || self.has(Feature::LeaveDuringMove) && self.history.is_connected_after_move(name);
        let is_down = is_vacated && was_connected || self.remote_state(name).is_some_and(was_down);
        let (expected, before) = (if is_down { "down" } else { "member" }, self.remote_state(name));
        self.write_status(&[membership(name, 0, &[("expected", expected)], self.state_form())]);
        // a plan may want the same stop again, which is no event
        if was_connected || self.remote_state(name) != before {
            let event = self.notice(Severity::Info, format!("{name} is not connected any more"), out);
            self.trigger(Trigger::Disconnected(name.into()), Some(event));
        }
    }

    /// Converts what was written before a rolling upgrade. A join round rewrites the states of cluster nodes anyway.
    pub(super) fn remote_states_in_words(&self) -> Vec<Edit> {
        if self.state_form() != StateForm::Words {
            return Vec::new();
        }
        let convert = |known: &NodeState| membership(&known.id, known.member.time(0), &[], StateForm::Words);
        let may_be_number = |state: &&NodeState| {
            state.remote_node && matches!(state.member, MemberState::Since(_) | MemberState::NotMember)
        };
        self.replica.states().status.nodes.iter().filter(may_be_number).map(convert).collect()
    }

    /// The states of remote nodes to which a member is connected, where the CIB that won a join round does not say so.
    pub(super) fn states_of_connected(&self, at: i64) -> Vec<Edit> {
        let is_shown = |state: NodeState| state.remote_node && state.expected.as_deref() == Some("member");
        let names = self.replica.all_nodes().into_iter().map(|(id, _)| id);
        let connected = names.filter(|id| self.replica.is_remote(id) && self.history.is_connected(id));
        let unknown = connected.filter(|name| !self.remote_state(name).is_some_and(is_shown));
        unknown.map(|name| connected_state(&name, at, self.state_form())).collect()
    }

    /// A remote node's wish to leave ends with its connection: it would keep plans from ever looking there (rule 4.73.14).
    pub(super) fn drop_stale_wishes(&mut self, out: &mut Outbox) {
        for (name, _) in self.replica.all_nodes() {
            if self.history.executor_of(&AnyNode::from_id(&name)).is_some() {
                continue;
            }
            if self.attributes.table().get(SHUTDOWN, &name).is_some() {
                self.on_attributes(&[AttributeUpdate::delete(&name, SHUTDOWN)], None, out);
            }
            let path =
                format!("{}/transient_attributes/*/nvpair[@name='{SHUTDOWN}']", node_state_path(&name));
            if self.replica.has(&path) {
                self.write_status(&[delete(path)]);
            }
        }
    }

    /// No device can fence this node. If it is a remote one, only its history counts from now on: a connection with a wrong
    /// address must not hold up the whole cluster (rule 4.73.10).
    pub(super) fn give_up_remote(&mut self, name: &str) {
        if self.replica.is_remote(name) {
            let before = self.replica.version();
            self.write_status(&[state_change(name, &[("expected", "down")])]);
            if self.replica.version() != before {
                self.trigger(Trigger::NoFenceDevice(name.into()), None);
            }
        }
    }

    /// Everybody learns which remote nodes are in maintenance (rule 3.43.10).
    pub(super) fn on_remote_maintenance(&mut self, nodes: &[(String, bool)]) {
        let change = |(name, on): &(String, bool)| {
            state_change(name, &[("node_in_maintenance", if *on { "1" } else { "0" })])
        };
        self.write_status(&nodes.iter().map(change).collect::<Vec<_>>());
    }
}

/// The start tag of a remote node's state.
fn open_state(name: &str) -> Fragment {
    let mut state = Fragment::new();
    state.open("node_state").attribute("id", name).attribute("uname", name).attribute("remote_node", true);
    state
}

/// Sets attributes of a remote node's state.
fn state_change(name: &str, attributes: &[(&str, &str)]) -> Edit {
    let mut state = open_state(name);
    for (name, value) in attributes {
        state.attribute(name, value);
    }
    modify_status(state.finish())
}

/// Says since when a remote node is connected (0: it is not), and sets further attributes.
fn membership(name: &str, since: i64, others: &[(&str, &str)], form: StateForm) -> Edit {
    let mut state = open_state(name);
    form.write(&mut state, since, None, others);
    modify_status(state.finish())
}

fn connected_state(name: &str, at: i64, form: StateForm) -> Edit {
    membership(
        name,
        at,
        &[("node_fenced", "0"), ("expected", "member"), ("crm-debug-origin", "remote")],
        form,
    )
}

/// Whether the remote host's daemon has run since before the last connection to it, and so nothing of the host was lost
/// when the cluster node that held it was (rule 4.73.6).
fn has_run_since(member: MemberState, up: &RemoteUp) -> bool {
    let since = member.time(0);
    let uptime = up.uptime.and_then(|uptime| i64::try_from(uptime).ok());
    since > 1 && uptime.is_some_and(|uptime| up.at - uptime <= since + TOLERANCE)
}
