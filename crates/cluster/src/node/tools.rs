//! Tools and agents on remote hosts: what they ask comes through the connection and is answered like any client's request
//! (rules 4.74 and 4.96).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::Node;
use crate::interface::{Outbox, Output};
use crate::membership::NodeId;
use crate::message::Body;
use crate::remote::Proxy;
use crate::remote::proxy::Request as Said;
use crate::remote::tools::{self, Form, Server, Wish};
use crate::replica::Version;
use crate::request::{AttributeUpdate, Client, Reply, Request, RequestId};
use crate::text::Fragment;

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

impl Node {
    /// A tool on a remote host, or its daemon, says something.
    pub(super) fn on_tool(&mut self, node: &str, proxy: Proxy, out: &mut Outbox) {
        match proxy {
            Proxy::New { session, server } => {
                let of_node = |(of, _): &&(String, String)| of == node;
                let free = self.tools.sessions.keys().filter(of_node).count() < MOST_SESSIONS;
                match Server::named(&server).filter(|_| free) {
                    Some(server) => drop(self.tools.sessions.insert((node.to_owned(), session), server)),
                    None => self.say_to_tool(node, Proxy::Destroy { session }, out),
                }
            }
            Proxy::Request(said) => self.on_tool_request(node, said, out),
            Proxy::Destroy { session } => self.tools.close(node, &session),
            Proxy::ShutdownRequest => self.on_remote_shutdown(node, out),
            // only this side says these
            Proxy::Response { .. }
            | Proxy::Event { .. }
            | Proxy::ShutdownAccepted
            | Proxy::ShutdownDeclined => {}
        }
    }

    fn on_tool_request(&mut self, node: &str, said: Said, out: &mut Outbox) {
        let Some(server) = self.tools.sessions.get(&(node.to_owned(), said.session.clone())).copied() else {
            return self.say_to_tool(node, Proxy::Destroy { session: said.session }, out);
        };
        match tools::read(server, &said.message, &said.session, node) {
            Wish::Nothing => {}
            Wish::Answer(answer) => self.answer_tool(node, &said, answer, out),
            Wish::Ask(request, form) => self.ask_for_tool(node, said, form, request, out),
            Wish::Watch(on) => {
                let key = (node.to_owned(), said.session.clone());
                match on {
                    true => self.tools.watchers.insert(key, self.replica.version()),
                    false => self.tools.watchers.remove(&key),
                };
                self.answer_tool(node, &said, tools::acknowledged(0), out);
            }
            Wish::Values { name, node: of } => {
                self.flush_history();
                let found = match &name {
                    Some(name) => self.readable_with_unset(&client_of(node), name, of.as_deref()),
                    None => self.readable_attributes(&client_of(node), None, of.as_deref()),
                };
                self.answer_tool(node, &said, tools::values(name.as_deref(), &found), out);
            }
            Wish::Controller { task, reference, node: of } => {
                self.answer_tool(node, &said, tools::acknowledged(0), out);
                if let Some(content) = self.controller_content(&task, of.as_deref().unwrap_or(node)) {
                    let source =
                        if task == "ping" { self.dc().unwrap_or_default() } else { &self.config.name };
                    let message = tools::controller_answer(&task, &reference, source, &content);
                    self.say_to_tool(node, Proxy::Event { session: said.session, message }, out);
                } else {
                    // it would wait for ever
                    self.end_session(node, said.session, out);
                }
            }
            Wish::Fencing(call) => {
                let history = self.fencing_content();
                self.answer_tool(node, &said, tools::fencing_answer(&call, 0, Some(&history)), out);
            }
        }
    }

    fn ask_for_tool(&mut self, node: &str, said: Said, form: Form, mut request: Request, out: &mut Outbox) {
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
        self.flush_history();
        self.on_request(RequestId(id), client, request, out);
    }

    /// An answer for a tool on a remote host is ready.
    pub(super) fn on_tool_reply(&mut self, id: RequestId, mut reply: Reply, out: &mut Outbox) {
        let Some(Waiting { node, said, form }) = self.tools.waiting.remove(&id.0) else { return };
        if let Reply::Status(status) = &mut reply {
            // the tool asks about its own node, and registered devices may hold passwords
            (status.id, status.name) = (NodeId(0), node.clone());
            (status.running, status.recurring) = self.remotes.activity(&node, self.now);
            status.registered.clear();
        }
        let message = form.answer(&reply, &self.config.name);
        if !matches!(form, Form::Controller { .. }) {
            return self.answer_tool(&node, &said, message, out);
        }
        self.answer_tool(&node, &said, tools::acknowledged(0), out);
        let session = said.session;
        match reply {
            // the controller's answers have no place for an error
            Reply::Refused(_) => self.end_session(&node, session, out),
            _ => self.say_to_tool(&node, Proxy::Event { session, message }, out),
        }
    }

    /// Notifies the tools that watch the CIB, if it has changed.
    pub(super) fn notify_watchers(&mut self, out: &mut Outbox) {
        let mut behind = Vec::new();
        for (key, seen) in &mut self.tools.watchers {
            let version = self.replica.version();
            if std::mem::replace(seen, version) != version {
                behind.push((key.clone(), tools::change_notice(version)));
            }
        }
        for ((node, session), message) in behind {
            self.say_to_tool(&node, Proxy::Event { session, message }, out);
        }
    }

    fn end_session(&mut self, node: &str, session: String, out: &mut Outbox) {
        self.tools.close(node, &session);
        self.say_to_tool(node, Proxy::Destroy { session }, out);
    }

    /// Who waits gets a response, others an event (rule 4.96.2).
    fn answer_tool(&mut self, node: &str, said: &Said, message: String, out: &mut Outbox) {
        let session = said.session.clone();
        let answer = match said.wants_response() {
            true => Proxy::Response { session, number: said.number.clone(), message },
            false => Proxy::Event { session, message },
        };
        self.say_to_tool(node, answer, out);
    }

    /// What the controller says of nodes (rule 4.97.5); nothing to what it is not asked on a remote host.
    fn controller_content(&self, task: &str, node: &str) -> Option<String> {
        let mut xml = Fragment::new();
        match task {
            "node-info" => {
                let nodes = self.replica.all_nodes();
                let known = nodes.iter().find(|(id, name)| name == node || id == node);
                xml.open("node").attribute("have-quorum", self.view.quorate).attribute("crmd", "member");
                if let Some((id, name)) = known {
                    xml.attribute("id", id).attribute("uname", name);
                    xml.attribute("remote_node", self.replica.is_remote(id));
                }
            }
            "ping" => {
                let state = if self.idle.is_idle() { "S_IDLE" } else { "S_TRANSITION_ENGINE" };
                xml.open("ping_response").attribute("crm_subsystem", "dc");
                xml.attribute("crmd_state", state).attribute("result", "ok");
            }
            "list-nodes" => {
                xml.open("nodes");
                for id in self.members.ids() {
                    xml.open("node").attribute("id", id).attribute("uname", self.name_of(id));
                    xml.attribute("in_ccm", "member").close();
                }
            }
            _ => return None,
        }
        Some(xml.finish())
    }

    fn fencing_content(&self) -> String {
        let mut xml = Fragment::new();
        xml.open("st_history");
        for record in self.fencing.records() {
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

    /// The remote host wants to leave (rule 4.73.7): what runs there is moved, and then the connection is stopped. Where
    /// nothing may be moved, it is told to go at once.
    fn on_remote_shutdown(&mut self, node: &str, out: &mut Outbox) {
        if self.is_in_maintenance(node) {
            self.say_to_tool(node, Proxy::ShutdownDeclined, out);
            return;
        }
        let now = self.now.epoch().to_string();
        let updates = vec![AttributeUpdate::set(node, super::joining::SHUTDOWN, &now)];
        self.send(Body::Attributes { updates }, out);
        self.say_to_tool(node, Proxy::ShutdownAccepted, out);
    }

    fn say_to_tool(&mut self, node: &str, proxy: Proxy, out: &mut Outbox) {
        self.with_connection(node, out, |connection, now, effects| connection.forward(proxy, now, effects));
    }
}
