//! Brings a simulated cluster into the state of a real one.
//!
//! A node cannot be given a status: it has to see results itself. So the simulated hosts begin with their services running, under
//! a staging configuration that only probes them. What no probe finds (fence devices, connections, the contents of guests) is pinned to
//! its node and started. Then the offline nodes leave, and the real configuration, attributes and tickets are loaded at once.

use cib::value::Role;
use cluster::ring::RingEvent;
use cluster::{AttributeUpdate, CibChange, Edit, Input, Planner, Reply, Request, SchedulerPlanner};
use scheduler::model::{Model, Node, NodeId, ResourceId};
use scheduler::state;
use xml::Document;

use super::attributes::{self, ASSUMED_SCORE, score_name};
use super::input::{self, append, append_set, elements, section};
use super::{Conditions, LONGEST};
use crate::scenario::Beginning;
use crate::world::{START, World};

/// High enough not to matter, and within the simulator's limits for one step.
pub(super) const UNLIMITED: [(&str, &str); 2] = [("node-action-limit", "1000"), ("batch-limit", "1000")];

/// sbd's default, in milliseconds.
const WATCHDOG_TIMEOUT: u64 = 5_000;

/// The simulated cluster right after it has got its real configuration, and that configuration.
///
/// # Errors
/// The cluster refuses the configuration.
pub(super) fn stage(
    mut document: Document,
    model: &mut Model<'_>,
    conditions: &Conditions,
) -> Result<(World, Document), String> {
    input::localize(&mut document);
    for entry in elements(&document, "node") {
        let node = document.attribute(entry, "uname").and_then(|name| state::find_node(model, name));
        if node.is_some_and(|node| model.nodes[node].is_pacemaker_remote()) {
            document.set_attribute(entry, "type", "remote");
        }
    }
    let mut beginning = Beginning::of_cib(document, Vec::new())?;
    let real = Document::parse(&beginning.cib).map_err(|error| error.to_string())?;
    beginning.cib = staging_configuration(real.clone(), model).to_string();
    let mut world = beginning.world(planner);
    equip(&mut world, model, conditions);
    model.nodes.ids().for_each(|node| add_remote_host(&mut world, model, node));
    launch_services(&mut world, model);
    beginning.nodes.iter().for_each(|name| world.start(name));
    rest(&mut world);
    let timeout = conditions.quorum.as_ref().map_or(0, |it| it.device_timeout);
    for name in &beginning.nodes {
        world.step(world.id(name), Input::Ring(RingEvent::QuorumDevice { timeout }));
    }
    let is_up = |name: &&String| state::find_node(model, name).is_some_and(|it| model.nodes[it].online);
    let contact = beginning.nodes.iter().find(is_up).ok_or("all nodes are down or shutting down")?;
    promote_in_bundles(&mut world, model, contact);
    for node in model.nodes.values().filter(|it| !it.online && !it.unclean && !it.is_pacemaker_remote()) {
        world.step(world.id(&node.name), Input::Shutdown { escalate: false });
        rest(&mut world);
        world.power_off(&node.name);
    }
    match_quorum(&mut world, model);
    load_status(&mut world, model, contact);
    replace(&mut world, contact, &real, "configuration")?;
    model.nodes.values().filter(|it| is_lost(it)).for_each(|node| world.power_off(&node.name));
    Ok((world, real))
}

fn is_lost(node: &Node) -> bool {
    !node.online && node.unclean
}

fn planner() -> Box<dyn Planner> {
    Box::new(SchedulerPlanner)
}

pub(super) fn rest(world: &mut World) {
    world.run(1);
    world.run_while(LONGEST, World::is_settled);
}

/// Replaces a part of the simulated cluster's CIB by that of `document`.
pub(super) fn replace(
    world: &mut World,
    contact: &str,
    document: &Document,
    tag: &str,
) -> Result<(), String> {
    let xml = elements(document, tag).first().map(|it| document.extract(*it).to_string()).unwrap_or_default();
    let operation = Edit::Replace { scope: Some(tag.to_owned()), xpath: None, xml };
    let request = world.request(contact, Request::Change(CibChange { operation, dry_run: false }));
    world.run_while(LONGEST, |world| world.replies.contains_key(&request));
    match std::mem::take(&mut world.replies).remove(&request) {
        Some(Reply::Refused(refusal)) => {
            Err(format!("the cluster would refuse the configuration: {}", refusal.message))
        }
        _ => Ok(()),
    }
}

fn equip(world: &mut World, model: &Model<'_>, conditions: &Conditions) {
    world.is_silent = true;
    world.agents.never_time_out = true;
    world.offset = conditions.now.offset;
    world.hosts.values_mut().for_each(|host| host.clock = (model.now - START) * 1000);
    let wait = u64::try_from(model.options.fencing_watchdog_timeout).ok().filter(|wait| *wait > 0);
    world.watchdog_bound =
        model.options.have_watchdog.then(|| wait.map_or(WATCHDOG_TIMEOUT, |wait| wait / 2));
    if let Some(quorum) = &conditions.quorum {
        super::conditions::apply_quorum(quorum, world);
    }
}

fn add_remote_host(world: &mut World, model: &mut Model<'_>, node: NodeId) {
    let name = model.nodes[node].name.to_string();
    let Some(connection) = model.nodes[node].connection else { return };
    let Some(launcher) = state::launcher_of_node(model, node) else {
        world.add_remote(&name);
        if !model.nodes[node].online {
            world.power_off_remote(&name);
        }
        return;
    };
    world.add_guest(&name, &model.resources[launcher].id);
    if model.bundle_of(launcher).is_some() {
        let (parameters, host) =
            (state::parameters(model, connection, None), world.remotes.entry(name).or_default());
        host.address = parameters.get("addr").map(ToString::to_string);
        host.port = parameters.get("port").and_then(|port| port.parse().ok());
    }
}

fn launch_services(world: &mut World, model: &Model<'_>) {
    let services = model.resources.values().filter(|it| !it.is_fence_device && !it.is_remote_connection);
    for it in services.filter(|it| it.is_primitive()) {
        for node in it.active_on.iter().map(|node| &model.nodes[*node]).filter(|it| !it.is_guest()) {
            let id = world.id(&node.name);
            let (active, promoted) = match (world.hosts.get_mut(&id), world.remotes.get_mut(&*node.name)) {
                (Some(host), _) => (&mut host.active, &mut host.promoted),
                (_, Some(host)) if host.powered => (&mut host.active, &mut host.promoted),
                _ => continue,
            };
            active.push(it.printable_id().to_string());
            promoted.extend((it.current_role == Role::Promoted).then(|| it.printable_id().to_string()));
        }
    }
}

fn promote_in_bundles(world: &mut World, model: &Model<'_>, contact: &str) {
    for it in model.resources.values().filter(|it| it.is_primitive() && it.current_role == Role::Promoted) {
        for guest in it.active_on.iter().map(|node| &model.nodes[*node]).filter(|node| node.is_guest()) {
            // `container-attribute-target` decides which of the two counts
            for node in [guest.name.to_string(), world.machine_of(&guest.name).to_owned()] {
                let update = AttributeUpdate::set(&node, &score_name(it.printable_id()), ASSUMED_SCORE);
                world.request(contact, Request::UpdateAttribute(update));
            }
        }
    }
    rest(world);
}

/// The CIB knows better than a count of votes: there is `wait_for_all`, and expected votes can be changed at run time.
fn match_quorum(world: &mut World, model: &Model<'_>) {
    let online = model.nodes.values().filter(|it| it.online && !it.is_pacemaker_remote());
    let online: Vec<_> = online.map(|node| world.id(&node.name)).collect();
    if model.quorate != (world.bus.two_node || world.bus.has_votes(&online)) {
        world.bus.two_node = false;
        world.bus.voting.expected = Some(if model.quorate { online.len() as u32 } else { u32::MAX });
        world.bus.recount(world.time);
        rest(world);
    }
}

fn load_status(world: &mut World, model: &Model<'_>, contact: &str) {
    for update in attributes::present(model) {
        world.request(contact, Request::UpdateAttribute(update));
        world.run(0);
    }
    for it in &model.cib.status.tickets {
        let (ticket, granted, standby) = (it.id.to_string(), Some(it.granted), Some(it.standby));
        world.request(contact, Request::Ticket { ticket, granted, standby });
    }
    // until the DC has written the attributes
    world.run(1);
}

fn staging_configuration(mut document: Document, model: &Model<'_>) -> Document {
    const OVERRIDDEN: [&str; 9] = [
        "target-role",
        "is-managed",
        "maintenance",
        "standby",
        "resource-stickiness",
        "requires",
        "ordered",
        "collocated",
        "resource-discovery-enabled",
    ];
    let mut overridden = input::pairs(&document, |name| OVERRIDDEN.contains(&name));
    // a changed parameter would restart its resource
    overridden.retain(|pair| {
        document.ancestors(*pair).any(|it| matches!(document.name(it), "meta_attributes" | "node"))
    });
    input::disable(&mut document, overridden);
    elements(&document, "tags").into_iter().for_each(|tags| document.remove(tags));
    for tag in ["crm_config", "constraints"] {
        let section = section(&mut document, tag);
        document.clear_children(section);
    }
    // without the delay, each probe that finds something would cause a plan of its own
    let options = [("stonith-enabled", "false"), ("no-quorum-policy", "ignore"), ("transition-delay", "1s")];
    input::set_options(&mut document, "staging", &[&options[..], &UNLIMITED].concat());
    let defaults = section(&mut document, "rsc_defaults");
    append_set(
        &mut document,
        defaults,
        "meta_attributes",
        "staging-defaults",
        &[("resource-stickiness", "INFINITY")],
    );
    for element in ["primitive", "group", "bundle"].map(|tag| elements(&document, tag)).concat() {
        hold(&mut document, element, model);
    }
    document
}

/// Keeps one resource where it is.
fn hold(document: &mut Document, element: xml::NodeId, model: &Model<'_>) {
    let id = document.attribute(element, "id").unwrap_or_default().to_owned();
    let is_bundled = document.parent(element).is_some_and(|it| document.name(it) == "bundle");
    let pinned = state::resource_by_id(model, &id).and_then(|it| pinned_to(model, it));
    let meta: &[_] = match pinned {
        Some(hosts) => {
            let constraints = section(document, "constraints");
            for (number, (node, it)) in model.nodes.iter().enumerate() {
                let is_bundle_node = it.connection.is_some_and(|it| model.bundle_of(it).is_some());
                if !hosts.contains(&node) && !is_bundle_node {
                    let ban = format!("staging-ban-{number}-{id}");
                    let ban: [(&str, &str); 4] =
                        [("id", &*ban), ("rsc", &id), ("node", &it.name), ("score", "-INFINITY")];
                    append(document, constraints, "rsc_location", &ban);
                }
            }
            return;
        }
        None if is_bundled => return,
        None if document.name(element) == "group" => &[("ordered", "false"), ("collocated", "false")],
        None => &[("is-managed", "false")],
    };
    append_set(document, element, "meta_attributes", &format!("staging-meta-{id}"), meta);
}

/// The hosts of a resource that has to be managed during staging.
fn pinned_to(model: &Model<'_>, id: ResourceId) -> Option<Vec<NodeId>> {
    let it = &model.resources[id];
    if let Some(bundle) = it.bundle() {
        return Some(
            bundle.replicas.iter().filter_map(|it| state::current_node(model, it.container)).collect(),
        );
    }
    let is_in_guest = it.active_on.iter().any(|node| model.nodes[*node].is_guest());
    let is_managed = it.is_fence_device || it.is_remote_connection || !it.launched.is_empty() || is_in_guest;
    (it.is_primitive() && is_managed).then(|| it.active_on.clone())
}
