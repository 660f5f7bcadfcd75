//! A daemon is killed, and its supervisor starts it again.

use std::collections::BTreeMap;

use cluster::remote::host::is_connection;
use cluster::{Op, Reply, Request};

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
        if self.is_interrupting(nodes) || self.loses_attributes(nodes) {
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
        let is_remote =
            |it: &cluster::PendingOperation| self.is_remote(&it.node) || self.is_remote(&it.resource);
        let mut daemons = self.world.hosts.values().filter_map(|host| host.node.as_ref());
        daemons.any(|node| node.status().pending.iter().any(is_remote))
            || nodes.iter().map(|name| self.world.node(name)).any(|node| {
                let has_remotes = !self.world.remotes.is_empty();
                node.is_stopping()
                    || has_remotes
                        && node.restart_waits_for().is_some_and(|it| it.starts_with("the migration"))
                    || node.status().fencing.iter().any(|it| it.state.is_pending())
            })
    }

    /// If all daemons restart, only each node's own attributes survive, as far as it has heard of them.
    fn loses_attributes(&self, nodes: &[String]) -> bool {
        if nodes.len() < self.world.hosts.len() {
            return false;
        }
        let mut world = self.world.clone();
        let mut known = |daemon: &str, node: &str| {
            let request =
                world.request(daemon, Request::QueryAttribute { name: None, node: Some(node.to_owned()) });
            let Some(Reply::Attributes(all)) = world.replies.remove(&request) else { return Vec::new() };
            all.into_iter().filter(|it| !it.name.starts_with('#')).map(|it| (it.name, it.value)).collect()
        };
        nodes.iter().any(|daemon| {
            self.world.remotes.keys().any(|remote| !known(daemon, remote).is_empty())
                || nodes.iter().any(|node| known(daemon, node) != known(node, node))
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
