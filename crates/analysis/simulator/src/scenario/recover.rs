//! The event `recover`: all faults end, and the cluster must bring its services back.

use cluster::{Node, Phase, Request};
use language::Place;

use super::play::{LONGEST, Player};
use crate::invariants::{copies, recovery};
use crate::world::AgentRules;

/// How often hosts are started again: fencing and shutdowns that were pending still take them down.
const MOST_RESTARTS: usize = 6;

/// The default `cluster-recheck-interval`, in milliseconds.
const RECHECK: u64 = 900_000;

impl Player {
    /// `down`: nodes that lose their power and stay off.
    pub(super) fn recover(&mut self, down: &[String], place: Place) {
        self.repair_agents();
        if self.world.bus.voting.device.as_ref().is_some_and(|it| !it.works) {
            self.world.bus.set_quorum_device(true, self.world.time);
        }
        self.reset_falsely_fenced();
        self.world.stay_off = down.iter().map(|name| self.world.id(name)).collect();
        for name in down {
            if self.world.host(name).powered {
                self.world.power_off(name);
            }
        }
        // that may have been the last daemon
        copies::after_step(&mut self.world);
        self.heal();
        let mut outcome = self.check_recovery();
        if outcome.is_err() && recovery::waits_for_unmanaged_remote(&self.world) {
            outcome = self.manage_everything(place).and_then(|()| self.check_recovery());
        }
        if outcome.is_err() && self.fence_remotes_by_hand() {
            outcome = self.check_recovery();
        }
        if outcome.is_err() && self.confirm_survivors(down) {
            outcome = self.check_recovery();
        }
        self.world.stay_off.clear();
        // an injected bug may keep services down; only safety is checked then
        if let Err(problem) = outcome
            && self.violations().is_empty()
            && self.checks_recovery
        {
            self.world.violations.push(format!("{}, {problem}", recovery::NO_RECOVERY));
            self.tell();
        }
    }

    /// The administrator does what a lying device has not done.
    fn reset_falsely_fenced(&mut self) {
        for host in self.world.falsely_fenced.clone() {
            match self.world.remotes.contains_key(&host) {
                true => self.world.power_off_remote(&host),
                false => self.world.power_off(&host),
            }
        }
    }

    /// Fence devices too.
    pub(super) fn repair_agents(&mut self) {
        self.world.sbd.without_disk.clear();
        self.world.set_fence_network(&Vec::from_iter(self.world.hosts.keys().copied()), true);
        let AgentRules { shortest, longest, supplies, writes, .. } = std::mem::take(&mut self.world.agents);
        self.world.agents = AgentRules { shortest, longest, supplies, writes, ..AgentRules::default() };
    }

    /// What the manual tells an administrator to do if the interlock waits for an unmanaged connection.
    pub(super) fn manage_everything(&mut self, place: Place) -> Result<(), String> {
        self.say(self.world.time, "all resources are managed again");
        let changed = self.change(place, |cib| {
            let is_meant = |it: &_| {
                matches!(cib.attribute(*it, "name"), Some("is-managed" | "maintenance" | "maintenance-mode"))
            };
            for setting in cib.descendants(cib.root()).filter(is_meant).collect::<Vec<_>>() {
                let is_managed = cib.attribute(setting, "name") == Some("is-managed");
                cib.set_attribute(setting, "value", &is_managed.to_string());
            }
            Ok(())
        });
        changed.map_err(|fault| fault.to_string())
    }

    /// What the manual tells an administrator to do for remote nodes without a fence device. False if none waits for that.
    fn fence_remotes_by_hand(&mut self) -> bool {
        let Some((contact, targets)) = recovery::remotes_without_device(&self.world) else { return false };
        for target in &targets {
            self.say(self.world.time, &format!("{target} is switched off by hand"));
            self.world.power_off_remote(target);
            self.world.request(&contact, Request::ConfirmFenced { target: target.clone() });
            self.run(1000);
        }
        !targets.is_empty()
    }

    /// The same for the hosts that have survived their fencing, and are now `down`.
    fn confirm_survivors(&mut self, down: &[String]) -> bool {
        let Some((contact, mut targets)) = recovery::awaited_survivors(&self.world) else { return false };
        targets.retain(|it| down.contains(it));
        for target in &targets {
            self.world.request(&contact, Request::ConfirmFenced { target: target.clone() });
            self.run(1000);
        }
        !targets.is_empty()
    }

    fn check_recovery(&mut self) -> Result<(), String> {
        self.keep_up()?;
        // an unmanaged resource can hold up a shutdown until `shutdown-escalation`
        let mut nodes = self.world.hosts.values().filter_map(|host| host.node.as_ref());
        if nodes.any(|node| node.phase() == Phase::ShuttingDown) || recovery::waits_for_fencing(&self.world) {
            self.run(RECHECK);
            self.keep_up()?;
        }
        // a cleanup must not be what brings the services back
        self.check_progress();
        self.check_next_start();
        let first = self
            .world
            .hosts
            .values()
            .find_map(|host| Some((host.name.clone(), host.node.as_ref().map(Node::cib)?)));
        let Some((contact, cib)) = first.filter(|_| self.violations().is_empty()) else { return Ok(()) };
        let only_failed = recovery::notices_failures(&cib);
        if !only_failed || recovery::has_failures(&cib) {
            self.say(self.world.time, if only_failed { "cleanup" } else { "refresh" });
            let (resource, node, operation, interval) = (None, None, None, None);
            self.world
                .request(&contact, Request::Cleanup { resource, node, operation, interval, only_failed });
            self.keep_up()?;
        }
        if recovery::waits_for_fencing(&self.world) {
            return Err("fencing keeps failing".to_owned());
        }
        recovery::is_idle(&self.world)?;
        recovery::services_run(&self.world)
    }

    /// Starts the hosts that are down until all stay up.
    fn keep_up(&mut self) -> Result<(), String> {
        self.start_hosts();
        for _ in 0..MOST_RESTARTS {
            self.is_at_rest = false;
            let begun = self.world.time;
            self.rest();
            if let Some(violation) = self.violations().first() {
                return Err(violation.clone());
            }
            // a cluster may keep trying to reach a remote node that is off
            if !self.start_hosts() {
                let is_idle = self.world.time < begun + LONGEST;
                return if is_idle { Ok(()) } else { Err("the cluster keeps acting".to_owned()) };
            }
        }
        Err("hosts keep going down".to_owned())
    }

    /// False if all were running.
    fn start_hosts(&mut self) -> bool {
        let world = &mut self.world;
        let nodes = world.hosts.values().filter(|host| !world.stay_off.contains(&host.id));
        let nodes = nodes.filter(|host| host.node.is_none() || world.bus.frozen.contains(&host.id));
        let nodes: Vec<String> = nodes.map(|host| host.name.clone()).collect();
        let remotes =
            world.remotes.iter().filter(|(_, host)| !host.has_daemon() && (host.powered || !host.is_guest()));
        let remotes: Vec<String> = remotes.map(|(name, _)| name.clone()).collect();
        // storage fencing leaves services running: such a host is rebooted before it rejoins
        for name in &nodes {
            if world.lacks_storage(name) {
                world.power_off(name);
            }
        }
        world.notice_losses();
        for name in &nodes {
            world.thaw(name);
            world.power_on(name);
            world.start(name);
        }
        remotes.iter().for_each(|name| world.power_on_remote(name));
        !nodes.is_empty() || !remotes.is_empty()
    }
}
