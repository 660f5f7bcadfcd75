//! Carries out the lines about the hosts themselves.

use cluster::{Input, Node, Phase};
use random::Random;

use super::Player;
use crate::scenario::line::{Condition, HostEvent, Release};
use crate::world::Damage;

/// Milliseconds until a host with a damaged disk is back.
const DISK_OUTAGE: u64 = 2000;

impl Player {
    pub(super) fn set(&mut self, condition: &Condition) {
        let world = &mut self.world;
        match condition {
            Condition::Seed(seed) => world.random = Random::new(*seed),
            Condition::AgentTimes { shortest, longest } => {
                (world.agents.shortest, world.agents.longest) = (*shortest, *longest);
            }
            Condition::AgentsHang(percent) => world.agents.hangs = *percent,
            Condition::AgentsFail(percent) => world.agents.fails = *percent,
            Condition::Quirk(node, quirk) => _ = world.agents.quirks.insert(world.id(node), *quirk),
            Condition::DevicesFail(percent) => world.agents.fence_fails = *percent,
            Condition::CheckpointsLost => world.loses_checkpoints = true,
            Condition::DevicesLag(time) => world.agents.fence_lag = *time,
            Condition::Supplies(devices) => world.agents.supplies = devices.iter().cloned().collect(),
            Condition::Detection { time, stalls } => {
                (world.losses_noticed_after, world.rings_stand_still) = (*time, *stalls);
            }
            Condition::Release(node, release) => {
                let id = world.id(node);
                world.oldest_release.remove(&id);
                world.next_release.remove(&id);
                world.oldest_release.extend((*release == Release::Oldest).then_some(id));
                world.next_release.extend((*release == Release::Next).then_some(id));
            }
            Condition::PacketDelay(remote, time) => {
                world.remotes.get_mut(remote).into_iter().for_each(|host| host.delay = *time);
            }
        }
    }

    /// The error says why the event is impossible at this moment.
    pub(super) fn strike(&mut self, event: &HostEvent) -> Result<(), String> {
        if let HostEvent::Pause(node, _)
        | HostEvent::Escalate(node)
        | HostEvent::Count(node)
        | HostEvent::SbdDisk { node, works: false } = event
        {
            self.must_run(node)?;
        }
        let world = &mut self.world;
        match event {
            HostEvent::Clock(node, error) => {
                let id = world.id(node);
                world.hosts.get_mut(&id).into_iter().for_each(|host| host.clock = *error);
            }
            HostEvent::QuorumDevice { works } => {
                world.bus.voting.device.as_ref().ok_or("'quorum device' must come before 'start'")?;
                world.bus.set_quorum_device(*works, world.time);
            }
            HostEvent::FenceNetwork { node, works } => {
                let is_meant = |id: &_| node.as_ref().is_none_or(|name| world.id(name) == *id);
                let hosts = Vec::from_iter(world.hosts.keys().copied().filter(is_meant));
                world.set_fence_network(&hosts, *works);
            }
            HostEvent::SbdDisk { node, works } => {
                world.sbd.timeout.ok_or("'sbd TIME' must come before 'start'")?;
                let id = world.id(node);
                match works {
                    true => _ = world.sbd.without_disk.remove(&id),
                    false => {
                        _ = world.sbd.without_disk.entry(id).or_insert((
                            world.time,
                            world.time,
                            Default::default(),
                        ))
                    }
                }
            }
            HostEvent::DiskFull(node, is_full) => world.set_disk_full(node, *is_full),
            HostEvent::Damage(node, damage) => self.damage(node, *damage)?,
            HostEvent::PowerCycle(nodes) => {
                for node in nodes {
                    world.power_off(node);
                    world.power_on(node);
                }
            }
            HostEvent::Outage(nodes, time) => {
                for node in nodes {
                    world.power_off(node);
                    world.power_on_after(node, *time);
                }
            }
            HostEvent::Pause(node, time) => self.pause(node, *time),
            HostEvent::Interrupt(node, steps) => world.die_within(node, *steps),
            HostEvent::Restart { nodes, is_checked } => {
                nodes.iter().try_for_each(|node| self.must_run(node))?;
                if *is_checked {
                    self.check_restart(nodes);
                }
                self.restart(nodes);
            }
            HostEvent::Corosync(node) if world.host(node).node.is_some() || !world.host(node).powered => {
                return Err(format!("{node} must have power, and run no daemon"));
            }
            HostEvent::Corosync(node) => world.set_unmanned(node, true),
            HostEvent::Escalate(node) => world.step(world.id(node), Input::Shutdown { escalate: true }),
            HostEvent::ServicesFail(name) => match world.remotes.get_mut(name) {
                Some(host) => (host.active, host.promoted) = Default::default(),
                None => world.break_all(name),
            },
            HostEvent::Tool { host, server, message } => self.run_tool(host, server, message.clone())?,
            HostEvent::ToolStatus(host) => self.ask_from(host, cluster::Request::Status)?,
            HostEvent::Checker(host, step) => self.run_checker(host, *step)?,
            HostEvent::Claim(remote) => world.claim_remote(remote),
            HostEvent::Repair(remote) => {
                world
                    .remotes
                    .get_mut(remote)
                    .into_iter()
                    .for_each(|host| (host.delay, host.cut) = (0, false));
                world.power_on_remote(remote);
            }
            HostEvent::Count(node) => world.count_attribute(node),
        }
        Ok(())
    }

    /// No cluster survives the loss of its last stored configuration, so all other nodes must have one.
    fn damage(&mut self, node: &str, damage: Damage) -> Result<(), String> {
        let is_member = |node: &Node| node.phase() == Phase::Joined && node.status().view.quorate;
        let mut others = self.world.hosts.values().filter(|host| host.name != node);
        if !others.all(|host| host.node.as_ref().is_some_and(is_member) && host.disk.has_resources()) {
            return Err("all other nodes must be members with a stored configuration".to_owned());
        }
        self.has_damaged_disk = true;
        self.world.power_off(node);
        self.world.damage(node, damage);
        self.world.power_on_after(node, DISK_OUTAGE);
        Ok(())
    }

    /// The other nodes go on without the host if it stalls for longer than the token timeout.
    fn pause(&mut self, node: &str, time: u64) {
        let id = self.world.id(node);
        self.world.stall(node);
        self.run(time.min(super::TOKEN));
        if time > super::TOKEN {
            let part = self.world.bus.part(id);
            self.world.bus.move_to_part(id, u32::MAX - id.0, self.world.time, &mut self.world.random);
            self.run(time - super::TOKEN);
            self.world.bus.move_to_part(id, part, self.world.time, &mut self.world.random);
        }
        self.world.go_on(node);
    }

    /// Corrects all clocks, and ends the faults of disks, daemons and remote networks.
    pub(super) fn repair_hosts(&mut self) {
        for host in self.world.hosts.values_mut() {
            (host.clock, host.disk.is_full) = (0, false);
        }
        self.world.remotes.values_mut().for_each(|host| host.delay = 0);
        self.world.dies_at = None;
        // otherwise dead hosts can give quorum to each new membership, and nodes fence each other without end
        self.world.boots_reveal_losses |= self.world.losses_noticed_after > super::TOKEN;
    }
}
