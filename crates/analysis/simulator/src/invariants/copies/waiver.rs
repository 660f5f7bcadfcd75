//! The complete list of reasons for which a copy does not count. A waiver covers one copy, never a whole run.

use std::collections::BTreeSet;

use cluster::{NodeId, Phase};

use super::{Copies, Instance, Place};
use crate::invariants::{is_on_node_in_maintenance, plan};
use crate::world::{Host, World};

/// A host is *absent* while some daemon has no contact with it. A copy is *unknown* while some partition has no daemon that
/// can have heard of it. Unless stated otherwise, a waiver ends when its host is back and the cluster is idle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Waiver {
    /// `fencing-enabled=false`, on an absent host.
    FencingOff,
    /// `requires=quorum` or `nothing`, on an absent host.
    FencingNotRequired,
    /// `no-quorum-policy=ignore` with three or more nodes, on an absent host.
    QuorumIgnored,
    /// `startup-fencing=false`: an unknown copy on an absent host.
    StartupFencingOff,
    /// An unknown copy on an absent remote node that no fence device covers.
    RemoteWithoutDevice,
    /// Fencing has cut the host off from its storage, and left its processes running.
    StorageFenced,
    /// A device has only claimed to fence this absent host, and no running daemon has heard it object. Or it has only claimed to
    /// cut this host off from its storage.
    FalselyFenced,
    /// The copy is in a guest whose launcher has a waiver.
    Launcher,
    /// `resource-discovery` or `enable-startup-probes=false`: an unknown copy, until a monitor finds it.
    NotProbed,
    /// An unknown copy of a resource that was deleted while it ran; until a monitor finds it.
    Deleted,
    /// A person started the copy, other than in maintenance on an online node; until a monitor finds it.
    StartedByHand,
    /// A person started the copy on a node in maintenance; until a monitor finds it, or that maintenance has ended.
    NodeInMaintenance,
    /// A person started the copy in maintenance, and a probe of it has failed; until a monitor finds it.
    ProbeFailed,
    /// A monitor has found a copy with one of the last five waivers, and the cluster has yet to react.
    JustFound,
}

impl Waiver {
    fn lasts_until_found(self) -> bool {
        matches!(
            self,
            Waiver::NotProbed
                | Waiver::Deleted
                | Waiver::StartedByHand
                | Waiver::NodeInMaintenance
                | Waiver::ProbeFailed
        )
    }

    /// For a copy that a person starts now. The guarantee covers it if maintenance has taken effect, and the host is online.
    pub fn by_hand(world: &World, resource: &str, host: &str) -> Option<Waiver> {
        let node = world.quorate_node().filter(|_| world.is_settled() && !is_absent(world, host));
        let Some(cib) = node.map(cluster::Node::cib) else { return Some(Waiver::StartedByHand) };
        let model = plan(world, &cib).model;
        let mut own = model.resources.values().filter(|it| *it.configured_id == *resource);
        match model.nodes.values().find(|it| *it.name == *host && it.online && !it.shutdown) {
            Some(_) if own.any(|it| !it.managed && !it.blocked && !is_on_node_in_maintenance(&model, it)) => {
                None
            }
            Some(node) if node.maintenance => Some(Waiver::NodeInMaintenance),
            _ => Some(Waiver::StartedByHand),
        }
    }
}

/// The incarnations of daemons that can have heard of a copy.
#[derive(Clone, Debug, Default)]
pub(super) struct Witnesses(BTreeSet<(NodeId, u32)>);

fn members(world: &World) -> impl Iterator<Item = &Host> {
    let has_joined = |node: &cluster::Node| matches!(node.phase(), Phase::Joined | Phase::ShuttingDown);
    world.hosts.values().filter(move |host| host.node.as_ref().is_some_and(has_joined))
}

/// The cluster nodes through which a host takes orders.
fn executors(world: &World, host: &str) -> Vec<NodeId> {
    match world.remotes.contains_key(host) {
        true => world.connected_to(host).iter().map(|name| world.id(name)).collect(),
        false => vec![world.id(host)],
    }
}

impl Witnesses {
    /// Of a copy that is being started on this host.
    pub fn of(world: &World, host: &str) -> Witnesses {
        let parts: Vec<u32> = executors(world, host).into_iter().map(|id| world.bus.part(id)).collect();
        let near = members(world).filter(|member| parts.contains(&world.bus.part(member.id)));
        Witnesses(near.map(|member| (member.id, member.runs)).collect())
    }

    /// Members learn from the witnesses in their partition. False if one has nobody to learn from.
    fn spread(&mut self, world: &World) -> bool {
        let mut is_known = true;
        for member in members(world) {
            let informs = |other: &Host| {
                other.node.is_some()
                    && world.bus.part(other.id) == world.bus.part(member.id)
                    && self.0.contains(&(other.id, other.runs))
            };
            if world.hosts.values().any(informs) {
                self.0.insert((member.id, member.runs));
            } else {
                is_known = false;
            }
        }
        is_known
    }
}

fn is_absent(world: &World, host: &str) -> bool {
    let is_in_contact = |id: NodeId| {
        let mut daemons = world.hosts.values().filter(|other| other.node.is_some());
        world.hosts[&id].node.is_some()
            && !world.bus.frozen.contains(&id)
            && daemons.all(|other| world.bus.part(other.id) == world.bus.part(id))
    };
    world.remotes.get(host).is_some_and(|remote| remote.cut)
        || !executors(world, host).into_iter().any(is_in_contact)
}

/// Whether each running daemon knows that the host has survived its last fencing.
fn has_objected(world: &World, host: &str) -> bool {
    members(world).filter(|it| it.name != host).all(|member| {
        let mut records = member.node.iter().flat_map(|node| node.status().fencing);
        let last = records.rfind(|it| it.target == host && it.takes_down());
        last.is_some_and(|it| it.survived)
    })
}

impl Copies {
    pub(super) fn update_waivers(&mut self, world: &World) {
        let is_idle = world.is_settled();
        if is_idle {
            self.absent.clear();
        }
        let absent = world.services().map(|(host, ..)| host).filter(|host| is_absent(world, host));
        self.absent.extend(absent.map(str::to_owned));
        let mut instances = std::mem::take(&mut self.instances);
        let waived = instances.iter().filter(|(_, it)| it.waiver.is_some());
        let waived: Vec<String> = waived.map(|(at, _)| at.resource.clone()).collect();
        for (place, instance) in &mut instances {
            if !instance.waiver.is_some_and(Waiver::lasts_until_found) {
                let kept = instance.waiver.filter(|_| !is_idle || self.absent.contains(&place.host));
                instance.waiver = self.waiver(world, place, instance, &waived).or(kept);
            }
        }
        self.instances = instances;
    }

    /// The waiver whose condition holds now. `waived`: resources of which a copy has one.
    fn waiver(
        &self,
        world: &World,
        place: &Place,
        instance: &mut Instance,
        waived: &[String],
    ) -> Option<Waiver> {
        let (policy, host) = (&self.policy, &place.host);
        let resource = policy.of(&place.resource);
        let is_absent = self.absent.contains(host);
        // the others have no contact with a daemon that they take for fenced
        let is_out = is_absent || world.falsely_fenced.contains(host);
        if instance.waiver == Some(Waiver::JustFound) {
            instance.witnesses = Witnesses::of(world, host);
        }
        let mut is_unknown = || !instance.witnesses.spread(world);
        let is_unprobed = !policy.is_probed(&place.resource, host);
        let launcher = world.remotes.get(host).and_then(|remote| remote.launcher.as_ref());
        let conditions = [
            (Waiver::NotProbed, is_unprobed && is_unknown()),
            (Waiver::Deleted, policy.is_deleted(&place.resource) && is_unknown()),
            (Waiver::FencingOff, policy.fencing_off && is_out),
            (Waiver::FencingNotRequired, resource.is_some_and(|it| it.needs_no_fencing) && is_out),
            (Waiver::QuorumIgnored, policy.quorum_ignored && world.hosts.len() > 2 && is_absent),
            (Waiver::StartupFencingOff, policy.startup_fencing_off && is_unknown() && is_absent),
            (Waiver::RemoteWithoutDevice, policy.without_device.contains(host) && is_unknown() && is_absent),
            (Waiver::StorageFenced, world.lacks_storage(host)),
            (
                Waiver::FalselyFenced,
                // with `check copies` alone, a lie shows what that check reports
                world.watch.causes.is_some()
                    && world.falsely_fenced.contains(host)
                    && (world.falsely_cut_off.contains(host) || is_absent && !has_objected(world, host)),
            ),
            (Waiver::Launcher, launcher.is_some_and(|launcher| waived.contains(launcher))),
        ];
        conditions.into_iter().find(|(_, holds)| *holds).map(|(waiver, _)| waiver)
    }

    /// Ends the waivers whose settings are gone.
    pub(super) fn withdraw_waivers(&mut self, world: &World) {
        let Some(cib) = world.quorate_node().map(cluster::Node::cib) else { return };
        let is_in_maintenance =
            |host: &str| plan(world, &cib).model.nodes.values().any(|it| *it.name == *host && it.maintenance);
        let policy = &self.policy;
        for (Place { resource, host, .. }, instance) in &mut self.instances {
            instance.waiver.take_if(|waiver| match waiver {
                Waiver::FencingOff => !policy.fencing_off,
                Waiver::FencingNotRequired => !policy.of(resource).is_some_and(|it| it.needs_no_fencing),
                Waiver::QuorumIgnored => !policy.quorum_ignored,
                Waiver::StartupFencingOff => !policy.startup_fencing_off,
                Waiver::RemoteWithoutDevice => !policy.without_device.contains(host),
                Waiver::NotProbed => policy.is_probed(resource, host),
                Waiver::NodeInMaintenance => !is_in_maintenance(host),
                Waiver::StorageFenced
                | Waiver::FalselyFenced
                | Waiver::Launcher
                | Waiver::Deleted
                | Waiver::StartedByHand
                | Waiver::ProbeFailed
                | Waiver::JustFound => false,
            });
        }
        self.update_waivers(world);
    }

    /// The monitor has not reported "not running".
    pub(super) fn note_monitor(&mut self, resource: &str, host: &str, has_failed: bool) {
        let here = self.instances.iter_mut().filter(|(at, _)| at.resource == resource && at.host == host);
        for (_, instance) in here {
            if has_failed && instance.is_unseen && instance.waiver.is_none_or(Waiver::lasts_until_found) {
                instance.waiver = Some(Waiver::ProbeFailed);
            } else if instance.waiver.is_some_and(Waiver::lasts_until_found) {
                instance.waiver = Some(Waiver::JustFound);
            }
            instance.is_unseen &= has_failed;
        }
    }
}
