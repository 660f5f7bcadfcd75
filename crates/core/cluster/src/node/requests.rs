//! Requests of clients: where they are asked, and at their places in the order of all.

use super::Node;
use crate::dc::Trigger;
use crate::message::{Asked, Forget};
use crate::remote::{LinkEvent, LinkId};
use crate::replica::node_state_path;
use crate::requests::constraints_before;
use crate::state_form::StateForm;
use crate::store::{modify_scope, set_property};
use crate::text::Fragment;
use crate::{
    Asker, AttributeUpdate, Body, CibChange, Client, Edit, EventKind, Feature, NodeId, Reply, Request,
    RequestId, Severity,
};

impl Node {
    pub(super) fn on_request(&mut self, id: RequestId, client: &Client, request: Request) {
        if let Some(request) = self.requests.take(id, client, request, &mut self.cx) {
            self.answer(id, client, request);
        }
    }

    /// Something happened to the link to a remote host, whose tools are clients too.
    pub(super) fn on_link(&mut self, link: LinkId, event: LinkEvent) {
        let Some((name, effects)) = self.execution.on_link(link, event, self.cx.now) else { return };
        for effect in effects {
            if let Some(proxy) = self.execution.take_effect(&name, effect, &mut self.cx)
                && let Some((id, client, request)) =
                    self.execution.on_tool(&name, proxy, self.fencing.records(), &mut self.cx)
            {
                self.on_request(id, &client, request);
            }
        }
    }

    /// Does what concerns this node alone.
    fn answer(&mut self, id: RequestId, client: &Client, request: Request) {
        let asker = client.at(&self.cx.config().name);
        self.note_request(&request, &asker);
        match request {
            Request::Query(query) => {
                let answer = match self.cx.membership.state_form() {
                    StateForm::Words => self.cx.replica().query(&query, client),
                    StateForm::Times => self.cx.replica().in_words().query(&query, client),
                };
                self.cx.reply(id, answer.map_or_else(Reply::Refused, Reply::Xml));
            }
            Request::QueryAttribute { name, node } => {
                let found = self.cx.store.readable_attributes(client, name.as_deref(), node.as_deref());
                self.cx.reply(id, Reply::Attributes(found));
            }
            Request::QueryWithUnset { name, node } => {
                let found = self.cx.store.readable_with_unset(client, &name, node.as_deref());
                self.cx.reply(id, Reply::Attributes(found));
            }
            Request::Status => {
                let status = Box::new(self.status());
                self.cx.reply(id, Reply::Status(status));
            }
            Request::Changes { after } => {
                let changes = self.cx.store.changes().after(after).cloned().collect();
                self.cx.reply(id, Reply::Changes(changes));
            }
            Request::WaitSettled if self.cx.store.is_idle() => self.cx.reply(id, Reply::Done),
            Request::WaitSettled => self.cx.store.idle_mut().wait(id),
            Request::Ping { node, timeout } => self.requests.ping(id, node, timeout, &mut self.cx),
            Request::Checks(request) => self.checks.on_request(id, client, request, &mut self.cx),
            Request::Fence(request) => self.fencing.on_request(id, request, asker, &mut self.cx),
            Request::ConfirmFenced { target } => {
                self.fencing.confirm_fenced(id, &target, asker, &mut self.cx)
            }
            Request::Register(change) => self.fencing.on_registration(id, change, &mut self.cx),
            Request::Shutdown { now } => {
                self.cx.reply(id, Reply::Done);
                self.on_shutdown(now, Some(asker));
            }
            // see Request::is_for_all
            _ => {}
        }
    }

    /// A client's request at its place in the order of all: every member checks it and carries it out alike.
    pub(super) fn on_asked(&mut self, from: NodeId, asked: Asked) {
        let Asked { id, client, request, at } = asked;
        let is_asked_here = from == self.cx.config().id;
        let before = is_asked_here.then(|| constraints_before(&client, &request, &self.cx)).flatten();
        let reply = match self.cx.store.permit(&client, &request) {
            Ok(()) => self.carry_out(from, &client, request, at),
            Err(refusal) => Reply::Refused(refusal),
        };
        if is_asked_here {
            self.requests.conclude(id, client, reply, before, &mut self.cx);
        }
    }

    fn carry_out(&mut self, from: NodeId, client: &Client, request: Request, at: i64) -> Reply {
        let asker = client.at(&self.cx.name_of(from));
        self.note_request(&request, &asker);
        let operation = match request {
            Request::Change(change) => return self.on_change(from, client, &change, at),
            Request::UpdateAttribute(update) => {
                if self.cx.has(Feature::LimitsOnDelivery)
                    && let Err(refusal) = self.cx.store.check_attribute_limits(&update, &self.cx.membership)
                {
                    return Reply::Refused(refusal);
                }
                return self.on_attributes(&[update], Some(&asker));
            }
            Request::Cleanup { resource, node, operation, interval, only_failed } => {
                // the daemon's own cleanups repair nothing
                if operation.is_none() && *client != Client::of_cluster() {
                    self.checks.note_cleanup(resource.as_deref(), node.as_deref(), &self.cx);
                }
                let what =
                    Forget { resource, node, operation, interval, only_failed, by_administrator: true };
                self.on_forget(from, &[what], at);
                return Reply::Done;
            }
            Request::FailResource { resource, node } => {
                return self.execution.on_fail_resource(&resource, &node, &mut self.cx);
            }
            Request::Standby { node, on, until_restart: true } => {
                let update = match on {
                    true => AttributeUpdate::set(&node, "standby", "on"),
                    false => AttributeUpdate::delete(&node, "standby"),
                };
                return self.on_attributes(&[update], Some(&asker));
            }
            Request::Standby { node, on, until_restart: false } => {
                self.cx.store.permanent_attribute(&node, "standby", on.then_some("on"))
            }
            Request::Maintenance { node: Some(node), on } => {
                self.cx.store.permanent_attribute(&node, "maintenance", on.then_some("true"))
            }
            Request::Maintenance { node: None, on } => Ok(set_property("maintenance-mode", &on.to_string())),
            Request::Ticket { ticket, granted, standby } => Ok(ticket_change(&ticket, granted, standby, at)),
            Request::ForgetFencing { target } => return self.fencing.forget(target.as_deref(), &mut self.cx),
            Request::RemoveNode { name } => return self.on_remove_node(&name, at),
            // answered where they are asked
            _ => return Reply::Done,
        };
        match operation {
            Ok(operation) => self.on_change(from, client, &CibChange { operation, dry_run: false }, at),
            Err(refusal) => Reply::Refused(refusal),
        }
    }

    /// The journal names who asked, where the events that follow do not.
    fn note_request(&mut self, request: &Request, asker: &Asker) {
        if let Some(request) = request.words() {
            self.cx.event(EventKind::Requested { request, asker: asker.clone() }, None, Vec::new());
        }
    }

    /// `client`: whose change it is.
    pub(super) fn on_change(&mut self, from: NodeId, client: &Client, change: &CibChange, at: i64) -> Reply {
        let before = self.cx.replica().version();
        self.restart.note_shared_change();
        let origin = self.cx.name_of(from);
        let asked_here = from == self.cx.config().id && !change.dry_run;
        let present = self.cx.now.local();
        let typos = if asked_here { self.cx.replica().typos(client, present) } else { Default::default() };
        let was = (!change.dry_run).then(|| self.cx.replica().configuration());
        let replaces_states = !change.dry_run
            && touches_node_states(
                &change.operation,
                &|path| match self.cx.has(Feature::RejoinByXpathMatch) {
                    true => self.cx.replica().selects_status(path),
                    false => ["status", "node_state", "lrm"].iter().any(|word| path.contains(word)),
                },
            );
        let outcome = self.cx.store.change(change, client, &origin, at, &self.cx.membership);
        let mut reply = match outcome {
            Ok((changed, _)) if change.dry_run => Reply::Xml(changed.would_be.unwrap_or_default()),
            Ok((changed, written)) => {
                let mut warnings = changed.warnings;
                let after = self.cx.replica().version();
                let configuration = self.use_written(written);
                if let Some(was) = was.as_ref().filter(|_| after != before) {
                    self.dc.note_writers_of_change(was, from, client, &self.cx);
                }
                let mut touched = None;
                if let Some(was) = was.filter(|_| configuration) {
                    touched = self.cx.replica().touched_since(&was);
                    self.cx.store.remember_change(&was, client, &origin, at, &self.cx.membership);
                }
                if after != before {
                    let kind = EventKind::CibChanged {
                        version: after.to_string(),
                        configuration,
                        touched,
                        maintenance: configuration.then(|| self.cx.replica().is_in_maintenance(present)),
                        asker: client.at(&origin),
                    };
                    let event = self.cx.event(kind, None, Vec::new());
                    let what =
                        if configuration { Trigger::ConfigurationChanged } else { Trigger::CibChanged };
                    self.dc.trigger(what, Some(event), &mut self.cx);
                }
                if asked_here && configuration {
                    warnings.extend(self.cx.replica().typos(client, present).since(&typos));
                    for warning in &warnings {
                        self.cx.notice(Severity::Warning, warning.clone());
                    }
                }
                Reply::Changed { version: after.to_string(), configuration, warnings }
            }
            Err(refusal) => Reply::Refused(refusal),
        };
        if self.cx.replica().version() != before && replaces_states {
            // the part of the CIB that the cluster maintains was replaced (rule 4.23.9): a join round restores it
            self.cx.notice(Severity::Info, "node states were replaced: all members join again".to_owned());
            self.join_again();
        } else if self.cx.replica().version() != before {
            self.restore_members(&mut reply, asked_here);
        }
        reply
    }

    /// A change has removed or renamed the entry of a member, whose resources would then be started again elsewhere. The DC
    /// plans nothing before a join round has restored it (rule 4.24.8).
    fn restore_members(&mut self, reply: &mut Reply, asked_here: bool) {
        if !asked_here && !self.cx.is_dc() {
            return;
        }
        let nodes = self.cx.replica().cluster_nodes();
        let is_missing = |id: &NodeId| {
            let (name, id) = (self.cx.name_of(*id), id.to_string());
            !nodes.iter().any(|it| it.0 == id && it.1 == name)
                || !self.cx.replica().has(&node_state_path(&id))
        };
        let missing: Vec<String> =
            self.cx.members().ids().filter(is_missing).map(|id| self.cx.name_of(id)).collect();
        if missing.is_empty() {
            return;
        }
        let reason = crate::restored_members(&missing);
        if let Reply::Changed { warnings, .. } = reply {
            warnings.push(reason.clone());
        }
        if self.cx.is_dc() {
            self.cx.send(Body::Rejoin { reason });
        }
    }

    fn on_remove_node(&mut self, name: &str, at: i64) -> Reply {
        match self.cx.store.remove_node(name, at, &self.cx.membership) {
            Ok((name, written)) => {
                self.fencing.forget_failures(&name);
                self.use_written(written);
                self.dc.trigger(Trigger::NodeRemoved(name), None, &mut self.cx);
                Reply::Done
            }
            Err(refusal) => Reply::Refused(refusal),
        }
    }
}

/// Grants, revokes or puts in standby a ticket.
fn ticket_change(ticket: &str, granted: Option<bool>, standby: Option<bool>, at: i64) -> Edit {
    let mut out = Fragment::new();
    out.open("status").open("tickets").open("ticket_state").attribute("id", ticket);
    if let Some(granted) = granted {
        out.attribute("granted", granted);
        if granted {
            out.attribute("last-granted", at);
        }
    }
    if let Some(standby) = standby {
        out.attribute("standby", standby);
    }
    modify_scope("status", out.finish())
}

/// Whether a client's change writes over what the cluster itself maintains.
fn touches_node_states(operation: &Edit, selects_status: &dyn Fn(&str) -> bool) -> bool {
    let covers = |scope: &Option<String>| {
        matches!(scope.as_deref(), None | Some("cib" | "all" | "configuration" | "nodes" | "status"))
    };
    match operation {
        Edit::Replace { scope, xpath: None, .. } => covers(scope),
        Edit::Replace { xpath: Some(path), .. } | Edit::DeleteXpath { xpath: path, .. } => {
            selects_status(path)
        }
        Edit::Delete { scope, .. } => scope.as_deref() == Some("status"),
        Edit::Erase => true,
        Edit::Expecting(_, edit) => touches_node_states(edit, selects_status),
        Edit::Transaction(all) => all.iter().any(|edit| touches_node_states(edit, selects_status)),
        _ => false,
    }
}
