//! A daemon is killed, and its supervisor starts it again.

use std::collections::BTreeMap;

use cluster::Op;
use cluster::remote::host::is_connection;

use super::Player;

/// Milliseconds without a daemon.
const GAP: u64 = 200;

impl Player {
    pub(super) fn restart(&mut self, nodes: &[String]) {
        nodes.iter().for_each(|node| self.world.crash(node));
        self.run(GAP);
        nodes.iter().for_each(|node| self.world.start(node));
    }

    /// Plays two copies of the world until they are idle. The restart must add no action but probes, monitors, notifications
    /// and reconnections.
    pub(super) fn check_restart(&mut self, nodes: &[String]) {
        if self.is_interrupting(nodes) {
            return;
        }
        let [without, with] = [false, true].map(|restarts| {
            let mut copy = self.clone();
            (copy.world.calls, copy.is_at_rest) = (Some(Vec::new()), false);
            if restarts {
                copy.restart(nodes);
            }
            copy.rest();
            copy.actions_since(self.world.time)
        });
        let added = with.iter().find(|(action, count)| without.get(*action) < Some(count));
        self.world
            .violations
            .extend(added.map(|(action, _)| format!("a restart of the daemon adds an action: {action}")));
    }

    /// Fencings, operations and migrations on remote nodes, and a wish to leave end with their daemon.
    fn is_interrupting(&self, nodes: &[String]) -> bool {
        nodes.iter().map(|name| self.world.node(name)).any(|node| {
            let status = node.status();
            let is_remote =
                |it: &cluster::PendingOperation| self.is_remote(&it.node) || self.is_remote(&it.resource);
            let has_remotes = !self.world.remotes.is_empty();
            node.is_stopping()
                || has_remotes && node.restart_waits_for().is_some_and(|it| it.starts_with("the migration"))
                || status.fencing.iter().any(|it| it.state.is_pending())
                || status.pending.iter().any(is_remote)
        })
    }

    fn actions_since(&self, time: u64) -> BTreeMap<String, usize> {
        let world = &self.world;
        let calls = world.calls.iter().flatten();
        let changes = calls.filter(|(.., run)| {
            !matches!(run.action, Op::Monitor | Op::Notify) && !is_connection(&run.agent)
        });
        let actions = changes.map(|(_, host, run)| format!("{} of {} on {host}", run.action, run.resource));
        let nodes = world.hosts.values().map(|host| (&host.name, host.off_at));
        let hosts = nodes.chain(world.remotes.iter().map(|(name, host)| (name, host.off_at)));
        let resets = hosts.filter(|(_, at)| *at > Some(time)).map(|(name, _)| format!("reset of {name}"));
        let mut counts = BTreeMap::new();
        actions.chain(resets).for_each(|action| *counts.entry(action).or_default() += 1);
        counts
    }
}
