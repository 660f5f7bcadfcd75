//! Tools and agents on remote hosts: what they ask comes through the connection and is answered like any client's request
//! (rules 4.74 and 4.96).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Execution;
use crate::attributes::SHUTDOWN;
use crate::context::Context;
use crate::remote::Proxy;
use crate::remote::proxy::Request as Said;
use crate::remote::tools::{self, Form, Server, Wish};
use crate::replica::Version;
use crate::text::Fragment;
use crate::{AttributeUpdate, Body, Client, FenceRecord, NodeId, Output, Reply, Request, RequestId};

/// Requests of tools have numbers from here on; the driver's are below.
const FIRST: u64 = 1 << 62;

/// Most sessions of one remote host.
const MOST_SESSIONS: usize = 256;

/// Who is being served.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Tools {
    /// By remote node and session.
    #[serde(with = "crate::text::pairs")]
    sessions: BTreeMap<(String, String), Server>,
    /// The sessions that watch the CIB, with the version that each knows.
    #[serde(with = "crate::text::pairs")]
    watchers: BTreeMap<(String, String), Version>,
    waiting: BTreeMap<u64, Waiting>,
    last: u64,
}

/// A request of a tool that is under way.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Waiting {
    node: String,
    said: Said,
    form: Form,
}

impl Tools {
    /// Whether this answer is for a tool on a remote host.
    pub fn takes(&self, output: &Output) -> bool {
        matches!(output, Output::Reply { id, .. } if id.0 >= FIRST)
    }

    /// The connection is gone: its host has cut the tools off.
    pub fn forget(&mut self, node: &str) {
        self.sessions.retain(|(of, _), _| of != node);
        self.waiting.retain(|_, one| one.node != node);
        self.watchers.retain(|(of, _), _| of != node);
    }

    pub fn check(&self) {
        assert!(
            self.watchers.keys().all(|key| self.sessions.contains_key(key)),
            "only open sessions watch the CIB"
        );
    }

    fn close(&mut self, node: &str, session: &str) {
        let key = (node.to_owned(), session.to_owned());
        self.sessions.remove(&key);
        self.watchers.remove(&key);
    }
}

/// Access control counts the remote node as the user (rule 4.96.5).
fn client_of(node: &str) -> Client {
    Client { user: Some(node.to_owned()), restricted: true, ..Client::default() }
}

/// A tool's request, as the node takes it from any client.
pub type ToolRequest = (RequestId, Client, Request);

impl Execution {
    /// A tool on a remote host, or its daemon, says something. `fences`: the history of fencing. Returns a request
    /// that the node has to take; its reply comes back through the outbox.
    pub fn on_tool(
        &mut self,
        node: &str,
        proxy: Proxy,
        fences: &[FenceRecord],
        cx: &mut Context,
    ) -> Option<ToolRequest> {
        match proxy {
            Proxy::New { session, server } => {
                let of_node = |(of, _): &&(String, String)| of == node;
                let free = self.tools.sessions.keys().filter(of_node).count() < MOST_SESSIONS;
                match Server::named(&server).filter(|_| free) {
                    Some(server) => drop(self.tools.sessions.insert((node.to_owned(), session), server)),
                    None => self.say_to_tool(node, Proxy::Destroy { session }, cx),
                }
            }
            Proxy::Request(said) => return self.on_tool_request(node, said, fences, cx),
            Proxy::Destroy { session } => self.tools.close(node, &session),
            Proxy::ShutdownRequest => self.on_remote_shutdown(node, cx),
            // only this side says these
            Proxy::Response { .. }
            | Proxy::Event { .. }
            | Proxy::ShutdownAccepted
            | Proxy::ShutdownDeclined => {}
        }
        None
    }

    fn on_tool_request(
        &mut self,
        node: &str,
        said: Said,
        fences: &[FenceRecord],
        cx: &mut Context,
    ) -> Option<ToolRequest> {
        let Some(server) = self.tools.sessions.get(&(node.to_owned(), said.session.clone())).copied() else {
            self.say_to_tool(node, Proxy::Destroy { session: said.session }, cx);
            return None;
        };
        match tools::read(server, &said.message, &said.session, node) {
            Wish::Nothing => {}
            Wish::Answer(answer) => self.answer_tool(node, &said, answer, cx),
            Wish::Ask(request, form) => return Some(self.ask_for_tool(node, said, form, request)),
            Wish::Watch(on) => {
                let key = (node.to_owned(), said.session.clone());
                match on {
                    true => self.tools.watchers.insert(key, cx.replica().version()),
                    false => self.tools.watchers.remove(&key),
                };
                self.answer_tool(node, &said, tools::acknowledged(0), cx);
            }
            Wish::Values { name, node: of } => {
                let found = match &name {
                    Some(name) => cx.store.readable_with_unset(&client_of(node), name, of.as_deref()),
                    None => cx.store.readable_attributes(&client_of(node), None, of.as_deref()),
                };
                self.answer_tool(node, &said, tools::values(name.as_deref(), &found), cx);
            }
            Wish::Controller { task, reference, node: of } => {
                self.answer_tool(node, &said, tools::acknowledged(0), cx);
                if let Some(content) = controller_content(&task, of.as_deref().unwrap_or(node), cx) {
                    let source = if task == "ping" {
                        cx.membership.dc_name().unwrap_or_default()
                    } else {
                        &cx.config().name
                    };
                    let message = tools::controller_answer(&task, &reference, source, &content);
                    self.say_to_tool(node, Proxy::Event { session: said.session, message }, cx);
                } else {
                    // it would wait for ever
                    self.end_session(node, said.session, cx);
                }
            }
            Wish::Fencing(call) => {
                let history = fencing_content(fences);
                self.answer_tool(node, &said, tools::fencing_answer(&call, 0, Some(&history)), cx);
            }
        }
        None
    }

    fn ask_for_tool(&mut self, node: &str, said: Said, form: Form, mut request: Request) -> ToolRequest {
        let Client { program, command, agent, invocation, .. } = match &form {
            Form::Native(client) => Client::clone(client),
            _ => Client { program: "pacemaker-remoted".to_owned(), ..Client::default() },
        };
        if let Request::UpdateAttribute(update) = &mut request {
            update.node.get_or_insert_with(|| node.to_owned());
        }
        let client = Client { program, command, agent, invocation, ..client_of(node) };
        self.tools.last += 1;
        let id = FIRST + self.tools.last;
        self.tools.waiting.insert(id, Waiting { node: node.to_owned(), said, form });
        (RequestId(id), client, request)
    }

    /// An answer for a tool on a remote host is ready.
    pub(super) fn on_tool_reply(&mut self, id: RequestId, mut reply: Reply, cx: &mut Context) {
        let Some(Waiting { node, said, form }) = self.tools.waiting.remove(&id.0) else { return };
        if let Reply::Status(status) = &mut reply {
            // the tool asks about its own node, and registered devices may hold passwords
            (status.id, status.name) = (NodeId(0), node.clone());
            (status.running, status.recurring) = self.remotes.activity(&node, cx.now);
            status.registered.clear();
        }
        let message = form.answer(&reply, &cx.config().name);
        if !matches!(form, Form::Controller { .. }) {
            return self.answer_tool(&node, &said, message, cx);
        }
        self.answer_tool(&node, &said, tools::acknowledged(0), cx);
        let session = said.session;
        match reply {
            // the controller's answers have no place for an error
            Reply::Refused(_) => self.end_session(&node, session, cx),
            _ => self.say_to_tool(&node, Proxy::Event { session, message }, cx),
        }
    }

    /// Notifies the tools that watch the CIB, if it has changed.
    pub(super) fn notify_watchers(&mut self, cx: &mut Context) {
        let mut behind = Vec::new();
        for (key, seen) in &mut self.tools.watchers {
            let version = cx.replica().version();
            if std::mem::replace(seen, version) != version {
                behind.push((key.clone(), tools::change_notice(version)));
            }
        }
        for ((node, session), message) in behind {
            self.say_to_tool(&node, Proxy::Event { session, message }, cx);
        }
    }

    fn end_session(&mut self, node: &str, session: String, cx: &mut Context) {
        self.tools.close(node, &session);
        self.say_to_tool(node, Proxy::Destroy { session }, cx);
    }

    /// Who waits gets a response, others an event (rule 4.96.2).
    fn answer_tool(&mut self, node: &str, said: &Said, message: String, cx: &mut Context) {
        let session = said.session.clone();
        let answer = match said.wants_response() {
            true => Proxy::Response { session, number: said.number.clone(), message },
            false => Proxy::Event { session, message },
        };
        self.say_to_tool(node, answer, cx);
    }

    /// The remote host wants to leave (rule 4.73.7): what runs there is moved, and then the connection is stopped. Where
    /// nothing may be moved, it is told to go at once.
    fn on_remote_shutdown(&mut self, node: &str, cx: &mut Context) {
        if cx.store.is_in_maintenance(node) {
            self.say_to_tool(node, Proxy::ShutdownDeclined, cx);
            return;
        }
        let now = cx.now.epoch().to_string();
        let updates = vec![AttributeUpdate::set(node, SHUTDOWN, &now)];
        cx.send(Body::Attributes { updates });
        self.say_to_tool(node, Proxy::ShutdownAccepted, cx);
    }

    fn say_to_tool(&mut self, node: &str, proxy: Proxy, cx: &mut Context) {
        self.with_connection(node, cx, |connection, now, effects| connection.forward(proxy, now, effects));
    }
}

/// What the controller says of nodes (rule 4.97.5); nothing to what it is not asked on a remote host.
fn controller_content(task: &str, node: &str, cx: &Context) -> Option<String> {
    let mut xml = Fragment::new();
    match task {
        "node-info" => {
            let nodes = cx.replica().all_nodes();
            let known = nodes.iter().find(|(id, name)| name == node || id == node);
            xml.open("node").attribute("have-quorum", cx.view().quorate).attribute("crmd", "member");
            if let Some((id, name)) = known {
                xml.attribute("id", id).attribute("uname", name);
                xml.attribute("remote_node", cx.replica().is_remote(id));
            }
        }
        "ping" => {
            let state = if cx.store.is_idle() { "S_IDLE" } else { "S_TRANSITION_ENGINE" };
            xml.open("ping_response").attribute("crm_subsystem", "dc");
            xml.attribute("crmd_state", state).attribute("result", "ok");
        }
        "list-nodes" => {
            xml.open("nodes");
            for id in cx.members().ids() {
                xml.open("node").attribute("id", id).attribute("uname", cx.name_of(id));
                xml.attribute("in_ccm", "member").close();
            }
        }
        _ => return None,
    }
    Some(xml.finish())
}

fn fencing_content(fences: &[FenceRecord]) -> String {
    let mut xml = Fragment::new();
    xml.open("st_history");
    for record in fences {
        xml.open("st_fence_history_entry");
        xml.attribute("st_remote_op", &record.id).attribute("st_target", &record.target);
        xml.attribute("st_device_action", &record.action).attribute("st_origin", &record.origin);
        xml.attribute("st_delegate", record.executor.as_deref().unwrap_or_default());
        xml.attribute("st_clientname", &record.client).attribute("st_date", record.seconds());
        let state = tools::FENCE_STATES.iter().position(|state| *state == record.state);
        xml.attribute("st_state", state.unwrap_or_default()).close();
    }
    xml.finish()
}
