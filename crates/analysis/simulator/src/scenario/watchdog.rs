//! Watchdogs reset a host whose daemon has died, hangs, or reports that it is not healthy.

use std::collections::BTreeMap;

use cluster::NodeId;

use crate::world::World;

/// For each armed watchdog, when it was last fed. Any healthy daemon of the host feeds it, also a restarted one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Watchdogs(BTreeMap<NodeId, u64>);

impl Watchdogs {
    /// Resets the hosts whose time is up, and returns their names.
    pub fn fire(&mut self, world: &mut World) -> Vec<String> {
        let mut expired = world.starved_by_sbd();
        for (host, timeout) in world.hosts.values().filter_map(|host| Some((host, world.watchdog_bound?))) {
            let was_reset = self.0.get(&host.id).is_some_and(|fed| host.off_at >= Some(*fed));
            if was_reset || host.watchdog.is_none() {
                self.0.remove(&host.id);
            }
            if let Some(node) = &host.node {
                let fed = self.0.entry(host.id).or_insert(world.time);
                if node.is_healthy() && !world.bus.frozen.contains(&host.id) {
                    *fed = world.time;
                }
            }
            if self.0.get(&host.id).is_some_and(|fed| fed + timeout <= world.time) {
                expired.push(host.name.clone());
            }
        }
        for name in &expired {
            world.power_off(name);
            if let Some(boot) = world.reboot_after {
                world.power_on_after(name, boot);
            }
        }
        expired
    }
}
