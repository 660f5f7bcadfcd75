//! Each fencing answers a fault of its target, and each fault is answered once.
//!
//! The exceptions are those of `docs/fencing/guarantees.md`: a host of whose end the DC cannot have heard, and a host that left
//! while services ran there.

use std::collections::{BTreeMap, BTreeSet};

use cib::config::Constraint;
use cib::options::NoQuorumPolicy;
use cib::rule::RuleInput;
use cib::{Cib, base_name};
use cluster::{EventKind, ExecutionStatus, FenceRecord, FenceState, NodeId};
use scheduler::model::{Model, Resource};

use crate::invariants::copies::{pairs, primitives};
use crate::invariants::{has_held, is_held, plan};
use crate::world::{Host, World};

/// How each violation of this invariant begins.
pub const FENCING: &str = "a fencing without a cause";

/// The client of the fencings that the DC requests.
const CLUSTER: &str = "systole";

/// Milliseconds after which a device that has reported success is no longer merely late, with the shortest timeout.
const LATEST_RESET: u64 = 10_000;

#[derive(Clone, Debug, Default)]
pub(in crate::invariants) struct Accounts {
    hosts: BTreeMap<String, Account>,
    /// All members report a fencing; these have been judged, and these have succeeded.
    started: BTreeSet<String>,
    done: BTreeSet<String>,
    /// Those whose targets had a fault when the DC sent them. If another result answers that fault before they are delivered,
    /// they have to be withdrawn; until then, this has the violation.
    crossed: BTreeMap<String, Option<String>>,
    /// A ticket with `loss-policy=fence` was lost since the cluster was last idle.
    was_ticket_lost: bool,
}

#[derive(Clone, Debug, Default)]
struct Account {
    /// No fencing has answered it yet.
    has_fault: bool,
    /// The incarnation whose request to shut down has reached the cluster.
    leaving: Option<u32>,
    /// Until the host is back.
    end: Option<End>,
    /// The same from then on, until it has joined.
    former_end: Option<End>,
    /// Of a remote node: the cluster node that connected last.
    holder: Option<String>,
    /// Those to which that may be handing the connection over.
    next_holders: Vec<String>,
    /// Its pending fencing will not count if it only cuts off storage: an unfencing may have undone it.
    is_overtaken: bool,
    /// Since when it has been running after a device has reported its end.
    survives_since: Option<u64>,
    /// It has once done that for [`LATEST_RESET`].
    has_useless_device: bool,
    /// The ids of its pending fencings.
    pending: BTreeSet<String>,
}

#[derive(Clone, Debug)]
struct End {
    how: How,
    /// Of a cluster node: the incarnation that ended.
    run: u32,
    /// The incarnations of daemons that can have heard of it.
    witnesses: BTreeSet<(NodeId, u32)>,
    /// What ran there then, or did so as far as the cluster knew.
    services: BTreeSet<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum How {
    Left,
    /// Services may still run there.
    LeftInMaintenance,
    Fenced,
    Confirmed,
    /// Its daemon has heard of the fencing or confirmation and has ended, and services still ran there with their storage.
    Survived,
}

impl End {
    fn new(how: How, world: &World, host: &str, witnesses: impl IntoIterator<Item = NodeId>) -> End {
        let run = world.hosts.get(&world.id(host)).map_or(0, |host| host.runs);
        let witnesses = BTreeSet::from_iter(witnesses.into_iter().map(|id| incarnation(world, id)));
        End { how, run, witnesses, services: BTreeSet::new() }
    }

    fn of_leave(world: &World, host: &str, witnesses: Vec<NodeId>) -> End {
        let mut services = services_on(world, host);
        // without monitors, the history may show a service that has ended
        if let Some(cib) = witnesses.first().and_then(|id| Some(world.hosts[id].node.as_ref()?.cib())) {
            let model = plan(world, &cib).model;
            let is_there = |it: &&Resource| it.active_on.iter().any(|node| *model.nodes[*node].name == *host);
            let shown = model.resources.values().filter(|it| it.is_primitive()).filter(is_there);
            services.extend(shown.filter(|_| has_held(&model)).map(|it| it.configured_id.to_string()));
        }
        let how = if services.is_empty() { How::Left } else { How::LeftInMaintenance };
        End { services, ..End::new(how, world, host, witnesses) }
    }
}

/// With those of its guests.
fn services_on(world: &World, host: &str) -> BTreeSet<String> {
    let own = Vec::from_iter(world.services().filter(|it| it.0 == host).flat_map(|it| it.1));
    let guests = world.remotes.values().filter(|it| it.launcher.as_ref().is_some_and(|it| own.contains(&it)));
    guests.flat_map(|it| &it.active).chain(own.iter().copied()).map(|it| base_name(it).to_owned()).collect()
}

fn incarnation(world: &World, id: NodeId) -> (NodeId, u32) {
    (id, world.hosts.get(&id).map_or(0, |host| host.runs))
}

fn daemons(world: &World) -> impl Iterator<Item = &Host> {
    world.hosts.values().filter(|host| host.node.is_some())
}

/// Whether a running daemon hangs, or is cut off from another one.
fn is_out_of_contact(world: &World, id: NodeId) -> bool {
    world.bus.frozen.contains(&id)
        || daemons(world).any(|other| world.bus.part(other.id) != world.bus.part(id))
}

impl Accounts {
    fn of(&mut self, host: &str) -> &mut Account {
        self.hosts.entry(host.to_owned()).or_default()
    }

    fn how(&self, host: &str) -> Option<How> {
        Some(self.hosts.get(host)?.end.as_ref()?.how)
    }

    /// An administrator has confirmed that the host is off, it has not been back since, and a running daemon has heard that.
    pub fn is_confirmed(&self, world: &World, host: &str) -> bool {
        let is_known =
            |end: &End| daemons(world).any(|it| end.witnesses.contains(&incarnation(world, it.id)));
        self.hosts
            .get(host)
            .and_then(|it| it.end.as_ref())
            .is_some_and(|it| it.how == How::Confirmed && is_known(it))
    }

    /// Whether the service runs on the host, or did when that left the cluster.
    pub fn was_left_on(&self, world: &World, resource: &str, host: &str) -> bool {
        let end = self.hosts.get(host).and_then(|it| it.end.as_ref());
        services_on(world, host)
            .iter()
            .chain(end.iter().flat_map(|it| &it.services))
            .any(|it| it == base_name(resource))
    }

    pub fn has_useless_device(&self, host: &str) -> bool {
        self.hosts.get(host).is_some_and(|it| it.has_useless_device)
    }

    pub fn has_survived(&self, host: &str) -> bool {
        self.how(host) == Some(How::Survived)
    }

    pub(super) fn look_for_faults(&mut self, world: &World) {
        let mut gone = Vec::new();
        for host in world.hosts.values() {
            let account = self.of(&host.name);
            account.has_useless_device |=
                account.survives_since.is_some_and(|it| it + LATEST_RESET <= world.time);
            account.survives_since = world
                .falsely_fenced
                .contains(&host.name)
                .then(|| account.survives_since.unwrap_or(world.time));
            account.former_end =
                account.end.take_if(|end| end.run != host.runs).or(account.former_end.take());
            let has_left =
                account.leaving == Some(host.runs) && host.ended.as_ref().is_some_and(|(code, _)| *code == 0);
            if account.end.is_none() && has_left {
                let near = daemons(world).filter(|it| world.bus.part(it.id) == world.bus.part(host.id));
                account.end = Some(End::of_leave(world, &host.name, near.map(|it| it.id).collect()));
            }
            let is_faulty =
                if host.node.is_some() { is_out_of_contact(world, host.id) } else { account.end.is_none() };
            account.has_fault |= is_faulty;
            gone.extend((is_faulty || host.node.is_none()).then_some(&host.name));
        }
        for (name, host) in &world.remotes {
            let account = self.of(name);
            // its connection may have nowhere else to go
            let is_orphaned = account.holder.iter().chain(&account.next_holders).any(|it| gone.contains(&it));
            account.has_fault |= account.end.is_none() && (is_orphaned || host.cut || !host.has_daemon());
        }
    }

    pub(super) fn learn(&mut self, world: &World, id: NodeId, event: &EventKind) -> Option<String> {
        match event {
            EventKind::FenceStarted(record) if record.takes_down() && !self.done.contains(&record.id) => {
                self.of(&record.target).pending.insert(record.id.clone());
            }
            EventKind::FenceDone(record) => _ = self.of(&record.target).pending.remove(&record.id),
            _ => {}
        }
        match event {
            EventKind::ShutdownRequested { node, .. } => {
                self.of(node).leaving = Some(incarnation(world, world.id(node)).1)
            }
            EventKind::Ended { .. } => {
                let host = &world.hosts[&id];
                let has_services =
                    host.powered && !host.active.is_empty() && !world.lacks_storage(&host.name);
                let is_fenced =
                    |end: &&mut End| matches!(end.how, How::Fenced | How::Confirmed) && has_services;
                self.of(&host.name).end.iter_mut().filter(is_fenced).for_each(|end| {
                    (end.how, end.services) = (How::Survived, services_on(world, &host.name))
                });
            }
            EventKind::CibChanged { .. } => {
                self.was_ticket_lost |=
                    world.hosts[&id].node.as_ref().is_some_and(|it| has_lost_ticket(&it.cib()));
            }
            EventKind::Joined { members, .. } => {
                // a daemon outlives storage fencing, and may come back
                if members.len() > 1 && world.hosts[&id].node.is_some() {
                    let account = self.of(&world.hosts[&id].name);
                    (account.end, account.former_end) = (None, None);
                }
                for member in members {
                    let account = self.of(member);
                    account.is_overtaken |= !account.pending.is_empty();
                }
                let members = || members.iter().map(|name| incarnation(world, world.id(name)));
                for end in self.hosts.values_mut().filter_map(|account| account.end.as_mut()) {
                    if members().any(|member| end.witnesses.contains(&member)) {
                        end.witnesses.insert(incarnation(world, id));
                    }
                }
            }
            EventKind::ActionStarted { operation, resource: Some(resource), node, .. } => {
                if world.remotes.contains_key(resource) && operation == "migrate_to" {
                    let others =
                        daemons(world).map(|it| it.name.clone()).filter(|it| Some(it) != node.as_ref());
                    self.of(resource).next_holders = others.collect();
                } else if world.remotes.contains_key(resource) && operation == "migrate_from" {
                    self.of(resource).next_holders = Vec::from_iter(node.clone());
                }
            }
            EventKind::OperationDone { node, resource, action, failed, .. } => {
                if world.remotes.contains_key(resource) {
                    self.note_connection(world, id, (resource, node), action, *failed);
                }
                if *failed && (action == "stop" || fences_on_failure(world, id, resource)) {
                    self.of(node).has_fault = true;
                }
            }
            EventKind::FenceStarted(record) if record.takes_down() && record.client == CLUSTER => {
                self.look_for_faults(world);
                let violation =
                    self.started.insert(record.id.clone()).then(|| self.judge(world, id, record))??;
                let Some(crossed) = self.crossed.get_mut(&record.id) else { return Some(violation) };
                *crossed = Some(violation);
            }
            EventKind::FenceDone(record) if self.crossed.get(&record.id).is_some_and(Option::is_some) => {
                let is_withdrawn = record.state == FenceState::Failed
                    && record.status == ExecutionStatus::Cancelled.number();
                // one that ends with its owner has used no device either
                let is_unused = record.state == FenceState::Failed && record.devices.is_empty();
                return self.crossed.remove(&record.id)?.filter(|_| !is_withdrawn && !is_unused);
            }
            EventKind::FenceDone(record) if record.takes_down() && record.state == FenceState::Done => {
                self.note_success(world, id, record);
            }
            EventKind::FenceDone(record) if record.state == FenceState::Done => {
                self.note_unfencing(world, id)
            }
            _ => {}
        }
        None
    }

    pub(super) fn note_announcement(&mut self, world: &World, record: &FenceRecord) {
        self.look_for_faults(world);
        // a confirmation can arrive between the plan and its announcement
        if self.of(&record.target).has_fault || self.how(&record.target) == Some(How::Confirmed) {
            self.crossed.entry(record.id.clone()).or_default();
        }
    }

    /// A result of the connection to `remote` on the cluster node `node`, as the daemon `id` reports it.
    fn note_connection(
        &mut self,
        world: &World,
        id: NodeId,
        (remote, node): (&str, &str),
        action: &str,
        failed: bool,
    ) {
        let account = self.of(remote);
        account.next_holders.retain(|_| !matches!(action, "start" | "migrate_from"));
        match action {
            _ if failed => account.has_fault = true,
            "start" | "migrate_from" => (account.end, account.holder) = (None, Some(node.to_owned())),
            "stop" if account.holder.as_deref() == Some(node) => {
                account.holder = None;
                account.end.get_or_insert_with(|| End::of_leave(world, remote, vec![id]));
            }
            "stop" => account.end.iter_mut().for_each(|end| _ = end.witnesses.insert(incarnation(world, id))),
            _ => {}
        }
    }

    /// Without a majority, an absent host may have done the same, so its storage fencing has to be repeated.
    /// If these members have quorum all the same, that holds for a host that has left too.
    fn note_unfencing(&mut self, world: &World, id: NodeId) {
        let is_near = |host: &&Host| host.node.is_some() && world.bus.part(host.id) == world.bus.part(id);
        if world.hosts.values().filter(is_near).count() * 2 <= world.hosts.len() {
            let has_quorum = world.hosts[&id].without_quorum_since.is_none();
            for host in world.hosts.values().filter(|it| !is_near(it)) {
                let account = self.of(&host.name);
                account.has_fault |= world.lacks_storage(&host.name) || has_quorum && account.end.is_some();
                account.is_overtaken |= !account.pending.is_empty();
            }
        }
    }

    fn note_success(&mut self, world: &World, id: NodeId, record: &FenceRecord) {
        let is_news = self.done.insert(record.id.clone());
        let account = self.of(&record.target);
        // a host may be back before the device has answered
        let is_current = world.hosts.get(&world.id(&record.target)).is_none_or(|host| {
            record.is_about(Some(&host.incarnation().into())) || record.is_about(None) && host.node.is_none()
        });
        if is_news && is_current {
            let how =
                if record.executor.as_deref() == Some("a human") { How::Confirmed } else { How::Fenced };
            let is_undone = std::mem::take(&mut account.is_overtaken) && world.lacks_storage(&record.target);
            (account.has_fault, account.end) = (is_undone, Some(End::new(how, world, &record.target, [id])));
        } else if let Some(end) = &mut account.end {
            end.witnesses.insert(incarnation(world, id));
        }
    }

    fn judge(&mut self, world: &World, reporter: NodeId, record: &FenceRecord) -> Option<String> {
        let daemon = &world.hosts[&reporter];
        let node = daemon.node.as_ref()?;
        let (target, requester, cib) = (&*record.target, world.id(node.dc()?), node.cib());
        let was_ticket_lost = self.was_ticket_lost || has_lost_ticket(&cib);
        let options = cib.cluster_options(&RuleInput::at(world.now(0).local())).options;
        let (view, id) = (node.status().view, world.id(target));
        let is_pending = view.hosts.contains(&id) && !view.members.contains(&id);
        if options.no_quorum_policy == NoQuorumPolicy::Fence && daemon.without_quorum_since.is_some()
            || options.node_pending_timeout > 0 && is_pending
        {
            return None;
        }
        let is_unknown = |end: &End| !end.witnesses.contains(&incarnation(world, requester));
        let account = self.of(target);
        let problem = match &account.end {
            _ if account.has_fault => return None,
            // a false fencing has not answered its fault; that ends when the host has joined again
            end if (end.is_some() || account.former_end.is_some())
                && world.falsely_fenced.contains(target) =>
            {
                return None;
            }
            None if world.remotes.contains_key(target) && account.holder.is_none() => return None,
            None if was_ticket_lost => return None,
            // it is starting, but the DC has heard neither of that nor of its end
            None if account.former_end.as_ref().is_some_and(is_unknown) => return None,
            None if account.former_end.as_ref().is_some_and(|it| it.how == How::LeftInMaintenance) => {
                return None;
            }
            // `on-fail=fence` was set after the failure
            None if failed_resources(&cib, target).any(|it| fences_on_failure(world, reporter, it)) => {
                return None;
            }
            None => "has no fault",
            Some(end) if is_unknown(end) => return None,
            Some(End { how: How::LeftInMaintenance | How::Survived, .. }) => return None,
            Some(End { how: How::Left, .. }) => "has left cleanly",
            Some(End { how: How::Fenced | How::Confirmed, .. }) => "was fenced already",
        };
        let kind = if world.remotes.contains_key(target) { "remote" } else { "cluster" };
        Some(format!("{FENCING}, of a {kind} node that {problem}: {target}"))
    }

    /// A fault that the cluster has got over is not a cause for later fencings.
    pub(super) fn when_idle(&mut self, model: &Model<'_>) {
        let held = || model.resources.values().filter(|it| it.is_primitive() && is_held(model, it));
        self.was_ticket_lost &= has_lost_ticket(model.cib);
        // the failure of an unmanaged resource or connection is answered once it is managed again
        let is_postponed =
            |id, name: &str| held().any(|it| it.failed && it.active_on.contains(&id) || *it.id == *name);
        for (_, node) in
            model.nodes.iter().filter(|(id, it)| it.online && !it.unclean && !is_postponed(*id, &it.name))
        {
            let account = self.of(&node.name);
            (account.has_fault, account.is_overtaken) = (false, false);
            account.next_holders.clear();
        }
    }
}

fn failed_resources<'a>(cib: &'a Cib, host: &'a str) -> impl Iterator<Item = &'a str> {
    let states = cib.status.nodes.iter().filter(move |it| it.uname.as_deref().unwrap_or(&it.id) == host);
    let histories = states.flat_map(|it| &it.history);
    histories
        .filter(|it| it.entries.iter().any(|it| !matches!(it.rc_code, Some(0 | 7 | 8))))
        .map(|it| &*it.id)
}

fn fences_on_failure(world: &World, id: NodeId, resource: &str) -> bool {
    let Some(cib) = world.hosts[&id].node.as_ref().map(cluster::Node::cib) else { return false };
    let all = primitives(&cib.configuration);
    let own = all.iter().filter(|(_, lineage)| *lineage[0].id == *base_name(resource));
    let mut operations = own.flat_map(|(primitive, _)| primitive.operations.iter().flatten());
    operations.any(|it| it.attributes.get("on-fail") == Some("fence"))
        || pairs(&cib.configuration.op_defaults).any(|pair| pair == ("on-fail", "fence"))
}

/// One that was never granted counts too.
pub(crate) fn has_lost_ticket(cib: &Cib) -> bool {
    let is_held = |id| cib.status.tickets.iter().any(|it| Some(&*it.id) == id && it.granted && !it.standby);
    cib.configuration.constraints.iter().any(|constraint| {
        matches!(constraint, Constraint::Ticket(it) if it.loss_policy.as_deref() == Some("fence") && !is_held(it.ticket.as_deref()))
    })
}
