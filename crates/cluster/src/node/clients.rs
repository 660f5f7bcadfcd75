//! Requests of clients: where they are asked, and at their places in the order of all.

use cib::mask::{is_masked, sounds_secret, stands_for};

use super::commands::refused;
use super::coordinator::Coordinator;
use super::edits::{modify_scope, set_property};
use super::{MOST_WAITING, Node, incompatible, members::Member};
use crate::event::{Asker, EventKind};
use crate::history::{InFlight, InFlightKey};
use crate::interface::{Outbox, Output};
use crate::limits;
use crate::membership::NodeId;
use crate::message::{Asked, Body, Forget};
use crate::protocol::Feature;
use crate::request::PendingOperation;
use crate::request::{
    AttributeAction, AttributeUpdate, AttributeValue, CibChange, Client, Edit, NodeStatus, PeerStatus,
    Refusal, RefusalCode, Reply, Request, RequestId,
};
use crate::state_form::StateForm;
use crate::text::{Fragment, as_id};

impl Node {
    pub(super) fn on_request(
        &mut self,
        id: RequestId,
        client: Client,
        mut request: Request,
        out: &mut Outbox,
    ) {
        if let Request::UpdateAttribute(AttributeUpdate { node: node @ None, .. }) = &mut request {
            *node = Some(self.config.name.to_string());
        }
        // users leave some of the room to root and the agents
        let most = if client.restricted { MOST_WAITING / 2 } else { MOST_WAITING };
        let waiting = match request {
            Request::WaitSettled => self.idle.waiting(),
            _ => self.outgoing.postponed(),
        };
        if waiting >= most {
            let text = "too many requests are pending: try again in a moment".to_owned();
            self.reply(id, refused(RefusalCode::Busy, text), out);
        } else if let Err(refusal) = limits::check_names(&request) {
            self.reply(id, Reply::Refused(refusal), out);
        } else if request.is_for_all() {
            // rights count where it is carried out
            let resolved =
                self.resolve(id, &client, request).and_then(|it| self.check_limits_early(&client, it));
            if let Ok(request) = &resolved {
                self.prepare(&client, request, out);
            }
            self.ask_all(id, client, resolved, out);
        } else {
            match self.permit(&client, &request) {
                Ok(()) => self.answer(id, &client, request, out),
                Err(refusal) => self.reply(id, Reply::Refused(refusal), out),
            }
        }
    }

    /// Members of older releases would apply the request whatever it leads to.
    fn check_limits_early(&self, client: &Client, request: Request) -> Result<Request, Refusal> {
        match &request {
            _ if self.has(Feature::LimitsOnDelivery) => {}
            Request::Change(change) => self.replica.check_limits(&change.operation, client)?,
            Request::UpdateAttribute(update) => self.check_attribute_limits(update)?,
            _ => {}
        }
        Ok(request)
    }

    fn check_attribute_limits(&self, update: &AttributeUpdate) -> Result<(), Refusal> {
        let named = update.node.as_deref().unwrap_or_default();
        let node = self.attribute_node(named).unwrap_or_else(|| named.to_owned());
        limits::check_attributes(
            self.attributes.table(),
            &node,
            &self.expand_pattern(update, &mut Reply::Done),
        )
    }

    /// Broadcasts the steps that must precede a request, and that members do not take by themselves.
    fn prepare(&mut self, client: &Client, request: &Request, out: &mut Outbox) {
        match request {
            Request::Cleanup { .. } if self.permit(client, request).is_ok() => {
                self.flush_history();
                self.refresh_degraded(request, out);
            }
            // the old value is written, and the new one waits (rule 4.27.4)
            Request::UpdateAttribute(update @ AttributeUpdate { action: AttributeAction::Set(_), .. })
                if self.attributes.table().ends_wait(update) && self.permit(client, request).is_ok() =>
            {
                let updates = vec![AttributeUpdate { action: AttributeAction::Dampening, ..update.clone() }];
                self.send(Body::Attributes { updates }, out);
            }
            _ => {}
        }
    }

    /// Broadcasts a resolved request, or refuses it.
    pub(super) fn ask_all(
        &mut self,
        id: RequestId,
        client: Client,
        resolved: Result<Request, Refusal>,
        out: &mut Outbox,
    ) {
        let at = self.now.epoch();
        match resolved {
            Ok(request) => self.send(Body::Asked(Box::new(Asked { id, client, request, at })), out),
            Err(refusal) => self.reply(id, Reply::Refused(refusal), out),
        }
    }

    /// Replaces masks with stored values (rule 5c.9.4) before the broadcast: members of every release then apply the same.
    fn resolve(&mut self, id: RequestId, client: &Client, request: Request) -> Result<Request, Refusal> {
        match request {
            Request::Change(change) => self.check_change(id, client, change, 0).map(Request::Change),
            Request::UpdateAttribute(update) => {
                let masked = match &update.action {
                    AttributeAction::Set(value) if is_masked(value) => value,
                    _ => return Ok(Request::UpdateAttribute(update)),
                };
                let node = update.node.as_deref().unwrap_or_default();
                let stored = self.readable_attributes(client, Some(&update.name), Some(node)).pop();
                let stored = stored.filter(|it| !update.pattern && stands_for(masked, &it.value));
                let stored = stored.ok_or_else(|| Refusal {
                    code: RefusalCode::MaskedValue,
                    message: cib::unmask::no_stored_value(&update.name, node, masked),
                })?;
                Ok(Request::UpdateAttribute(AttributeUpdate {
                    action: AttributeAction::Set(stored.value),
                    ..update
                }))
            }
            other => Ok(other),
        }
    }

    pub(super) fn readable_attributes(
        &self,
        client: &Client,
        name: Option<&str>,
        node: Option<&str>,
    ) -> Vec<AttributeValue> {
        self.readable(client, self.attributes.table().select(name, node))
    }

    /// The answer of `attrd_updater --query` (rule 4.26.4).
    pub(super) fn readable_with_unset(
        &self,
        client: &Client,
        name: &str,
        node: Option<&str>,
    ) -> Vec<AttributeValue> {
        self.readable(client, self.attributes.select_with_unset(name, node))
    }

    /// Private attributes are not in the CIB, so access control covers them only if their names sound secret.
    fn readable(&self, client: &Client, mut found: Vec<AttributeValue>) -> Vec<AttributeValue> {
        let table = self.attributes.table();
        let is_exempt = |name: &str| table.is_private(name) == Some(true) && !sounds_secret(name);
        self.replica.hide_attributes(client, &mut found, is_exempt);
        found
    }

    pub(super) fn reply(&mut self, id: RequestId, reply: Reply, out: &mut Outbox) {
        out.push(Output::Reply { id, reply });
    }

    /// Does what concerns this node alone.
    fn answer(&mut self, id: RequestId, client: &Client, request: Request, out: &mut Outbox) {
        let asker = client.at(&self.config.name);
        self.note_request(&request, &asker, out);
        match request {
            Request::Query(query) => {
                let answer = match self.state_form() {
                    StateForm::Words => self.replica.query(&query, client),
                    StateForm::Times => self.replica.in_words().query(&query, client),
                };
                self.reply(id, answer.map_or_else(Reply::Refused, Reply::Xml), out);
            }
            Request::QueryAttribute { name, node } => {
                let found = self.readable_attributes(client, name.as_deref(), node.as_deref());
                self.reply(id, Reply::Attributes(found), out);
            }
            Request::QueryWithUnset { name, node } => {
                let found = self.readable_with_unset(client, &name, node.as_deref());
                self.reply(id, Reply::Attributes(found), out);
            }
            Request::Status => {
                let status = Box::new(self.status());
                self.reply(id, Reply::Status(status), out);
            }
            Request::Changes { after } => {
                let changes = self.changes.after(after).cloned().collect();
                self.reply(id, Reply::Changes(changes), out);
            }
            Request::WaitSettled if self.idle.is_idle() => self.reply(id, Reply::Done, out),
            Request::WaitSettled => self.idle.wait(id),
            Request::Checks(request) => self.on_check_request(id, client, request, out),
            Request::Fence(request) => self.on_fence_request(id, request, asker, out),
            Request::ConfirmFenced { target } => self.confirm_fenced(id, &target, asker, out),
            Request::Register(change) => self.on_registration(id, change, out),
            Request::Shutdown { now } => {
                self.reply(id, Reply::Done, out);
                self.on_shutdown(now, Some(asker), out);
            }
            // see Request::is_for_all
            _ => {}
        }
    }

    /// A client's request at its place in the order of all: every member checks it and carries it out alike.
    pub(super) fn on_asked(&mut self, from: NodeId, asked: Asked, out: &mut Outbox) {
        let Asked { id, client, request, at } = asked;
        let reply = match self.permit(&client, &request) {
            Ok(()) => self.carry_out(from, &client, request, at, out),
            Err(refusal) => Reply::Refused(refusal),
        };
        if from == self.config.id {
            self.conclude(id, client, reply, out);
        }
    }

    fn carry_out(
        &mut self,
        from: NodeId,
        client: &Client,
        request: Request,
        at: i64,
        out: &mut Outbox,
    ) -> Reply {
        let asker = client.at(&self.name_of(from));
        self.note_request(&request, &asker, out);
        let operation = match request {
            Request::Change(change) => return self.on_change(from, client, &change, at, out),
            Request::UpdateAttribute(update) => {
                if self.has(Feature::LimitsOnDelivery)
                    && let Err(refusal) = self.check_attribute_limits(&update)
                {
                    return Reply::Refused(refusal);
                }
                return self.on_attributes(&[update], Some(&asker), out);
            }
            Request::Cleanup { resource, node, operation, interval, only_failed } => {
                let what =
                    Forget { resource, node, operation, interval, only_failed, by_administrator: true };
                self.on_forget(from, &[what], at, out);
                return Reply::Done;
            }
            Request::FailResource { resource, node } => return self.on_fail_resource(&resource, &node, out),
            Request::Standby { node, on, until_restart: true } => {
                let update = match on {
                    true => AttributeUpdate::set(&node, "standby", "on"),
                    false => AttributeUpdate::delete(&node, "standby"),
                };
                return self.on_attributes(&[update], Some(&asker), out);
            }
            Request::Standby { node, on, until_restart: false } => {
                self.permanent_attribute(&node, "standby", on.then_some("on"))
            }
            Request::Maintenance { node: Some(node), on } => {
                self.permanent_attribute(&node, "maintenance", on.then_some("true"))
            }
            Request::Maintenance { node: None, on } => Ok(set_property("maintenance-mode", &on.to_string())),
            Request::Ticket { ticket, granted, standby } => Ok(ticket_change(&ticket, granted, standby, at)),
            Request::ForgetFencing { target } => return self.forget_fencing(target.as_deref(), out),
            Request::RemoveNode { name } => return self.on_remove_node(&name, at),
            // answered where they are asked
            _ => return Reply::Done,
        };
        match operation {
            Ok(operation) => self.on_change(from, client, &CibChange { operation, dry_run: false }, at, out),
            Err(refusal) => Reply::Refused(refusal),
        }
    }

    /// The journal names who asked, where the events that follow do not.
    fn note_request(&mut self, request: &Request, asker: &Asker, out: &mut Outbox) {
        if let Some(request) = request.words() {
            self.event(EventKind::Requested { request, asker: asker.clone() }, None, Vec::new(), out);
        }
    }

    /// Refuses what the client may not do; [`crate::rights`] has the table.
    fn permit(&self, client: &Client, request: &Request) -> Result<(), Refusal> {
        let Request::UpdateAttribute(update) = request else { return self.replica.permit(client, request) };
        if !client.restricted {
            return Ok(());
        }
        let mut names = self.names_like(&update.name).filter(|_| update.pattern).unwrap_or_default();
        if names.is_empty() {
            names.push(update.name.clone());
        }
        names.into_iter().try_for_each(|name| {
            // what plans depend on is no private matter
            let private = self.attributes.table().is_private(&name).unwrap_or(update.private)
                && !self.may_matter(&name);
            let one = AttributeUpdate { name, private, ..update.clone() };
            self.replica.permit(client, &Request::UpdateAttribute(one))
        })
    }

    /// The change that sets or deletes an attribute in `nodes`.
    pub(super) fn permanent_attribute(
        &self,
        node: &str,
        name: &str,
        value: Option<&str>,
    ) -> Result<Edit, Refusal> {
        let nodes = self.replica.all_nodes();
        let known = nodes.iter().find(|(id, known)| known == node || id == node);
        let Some((id, uname)) = known else { return Err(unknown_node(node)) };
        Ok(match value {
            Some(value) => {
                let mut out = Fragment::new();
                out.open("nodes").open("node").attribute("id", id).attribute("uname", uname);
                if self.replica.is_remote(id) {
                    out.attribute("type", "remote");
                }
                out.open("instance_attributes").attribute("id", as_id(&format!("nodes-{id}")));
                out.open("nvpair").attribute("id", as_id(&format!("nodes-{id}-{name}")));
                out.attribute("name", name).attribute("value", value);
                modify_scope("nodes", out.finish())
            }
            None => Edit::DeleteXpath {
                xpath: format!(
                    "/cib/configuration/nodes/node[@id={}]/instance_attributes/nvpair[@name='{name}']",
                    xml::xpath::literal(id)
                ),
                all: true,
            },
        })
    }

    /// What this node knows of itself and the cluster.
    #[must_use]
    pub fn status(&self) -> NodeStatus {
        let mut ids: Vec<_> = self.config.peers.iter().map(|peer| peer.id).collect();
        ids.extend(self.members.ids());
        ids.sort_unstable();
        ids.dedup();
        let peers = ids.into_iter().map(|id| PeerStatus {
            id,
            name: self.known_name(id),
            member: self.view.hosts.contains(&id),
            online: self.view.members.contains(&id) && !self.incompatible_now().contains_key(&id),
            joined: self.is_joined() && self.members.contains(id),
            incarnation: self.members.run(id).map(ToString::to_string),
            problem: (self.incompatible(id))
                .map(|protocol| incompatible::problem(&[&self.known_name(id)], protocol)),
            feature_set: self.members.get(id).map(Member::feature_set).map(str::to_owned),
        });
        let mut problems = self.repeats.problems(self.now.monotonic, |key| self.name_of_any(&key.node));
        let waits = self.waits();
        problems.extend(self.interlock.refusals().iter().map(|it| it.with_advice(&waits)));
        problems.extend(self.problems_of_survivors());
        problems.extend(self.problems_of_nodes());
        problems.extend(self.members.ids().filter_map(|id| self.refutation(id)));
        let pending = |(key, operation): (&InFlightKey, &InFlight)| PendingOperation {
            resource: key.resource.clone(),
            node: self.name_of_any(&key.node),
            action: operation.entry.description(),
            readers: self.writers.all().get(cib::base_name(&key.resource)).cloned().unwrap_or_default(),
        };
        NodeStatus {
            id: self.config.id,
            name: self.config.name.to_string(),
            phase: self.phase,
            view: self.view.clone(),
            dc: if self.is_joined() { self.dc().map(str::to_owned) } else { None },
            feature_set: crate::join::FEATURE_SET.to_owned(),
            cib_version: self.replica.version().to_string(),
            peers: peers.collect(),
            transition: self.dc.as_ref().filter(|_| self.is_joined()).and_then(Coordinator::status),
            pending: self.history.busy_operations().map(pending).collect(),
            settled: self.idle.is_idle(),
            fencing: self.fencing.records().to_vec(),
            failover: self.failover_status(),
            fencing_loops: self.fencing_loops(),
            registered: self.fencing.registered(),
            running: self.executor.running(self.now),
            recurring: self.executor.recurring(),
            problems,
            waits,
            refusals: self.interlock.refusals().to_vec(),
        }
    }
}

pub(super) fn unknown_node(node: &str) -> Refusal {
    Refusal { code: RefusalCode::NotFound, message: format!("unknown node {node}") }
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
