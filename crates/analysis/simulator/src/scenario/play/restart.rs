//! A daemon is killed, and its supervisor starts it again.

use std::collections::{BTreeMap, BTreeSet};

use cib::base_name;
use cluster::remote::host::is_connection;
use cluster::{Node, Op, Reply, Request};
use scheduler::Dependencies;
use scheduler::model::Resource;

use super::Player;
use crate::invariants::plan;

/// Milliseconds without a daemon.
const GAP: u64 = 200;

impl Player {
    pub(super) fn restart(&mut self, nodes: &[String]) {
        nodes.iter().for_each(|node| self.world.crash(node));
        self.run(GAP);
        nodes.iter().for_each(|node| self.world.start(node));
    }

    /// Plays two copies of the world until they are idle. The restart must add no action but probes, monitors, notifications
    /// and reconnections, must cancel no fencing, and must leave as many copies running and promoted.
    pub(super) fn check_restart(&mut self, nodes: &[String]) {
        // the supervisor, which scenarios lack, renews a wish to leave
        if nodes.iter().any(|name| self.world.node(name).is_stopping()) {
            return;
        }
        let [without, with] = [false, true].map(|restarts| {
            let mut copy = self.clone();
            (copy.world.calls, copy.is_at_rest) = (Some(Vec::new()), false);
            if restarts {
                copy.restart(nodes);
            }
            copy.rest();
            copy.outcome_since(self.world.time)
        });
        // a change that no node has heard of is lost with the daemon that was asked, and its client gets an error
        let is_change_lost = with.epochs == self.epochs() && without.epochs != with.epochs;
        let exempt = self.exempt(nodes);
        let surplus = |one: &Counts, other: &Counts| {
            let is_more = |(key, count): &(&(String, String), &usize)| {
                !exempt.contains(&key.0) && other.get(key) < Some(count)
            };
            one.iter().find(is_more).map(|((_, what), _)| what.clone())
        };
        let added = surplus(&with.actions, &without.actions).map(|it| format!("adds an action: {it}"));
        let lost = || {
            let lost = surplus(&without.results, &with.results).filter(|_| !is_change_lost);
            lost.map(|it| format!("changes the result: no {it}"))
        };
        self.world.violations.extend(added.or_else(lost).map(|it| format!("a restart of the daemon {it}")));
    }

    /// The resources and hosts that may notice the restart, with the resources that are related to them.
    fn exempt(&self, nodes: &[String]) -> BTreeSet<String> {
        let mut exempt = self.with_unsaved_attributes(nodes);
        for node in self.world.hosts.values().filter_map(|host| host.node.as_ref()) {
            let status = node.status();
            // an operation on a remote node ends with its connection
            for it in
                status.pending.iter().filter(|it| self.is_remote(&it.node) || self.is_remote(&it.resource))
            {
                exempt.insert(base_name(&it.resource).to_owned());
            }
            if nodes.contains(&status.name) {
                // a fencing ends with its owner, and is requested again
                let pending = status.fencing.iter().filter(|it| it.state.is_pending());
                exempt.extend(pending.map(|it| it.target.to_string()));
                let waits_for = node.restart_waits_for().filter(|_| !self.world.remotes.is_empty());
                exempt
                    .extend(waits_for.and_then(|it| Some(it.strip_prefix("the migration of ")?.to_owned())));
            }
        }
        let Some(cib) = self.world.quorate_node().filter(|_| !exempt.is_empty()).map(Node::cib) else {
            return exempt;
        };
        let model = plan(&self.world, &cib).model;
        let is_on_exempt_host =
            |it: &&Resource| it.active_on.iter().any(|on| exempt.contains(&*model.nodes[*on].name));
        let hosted = Vec::from_iter(
            model.resources.values().filter(is_on_exempt_host).map(|it| it.configured_id.to_string()),
        );
        exempt.extend(hosted);
        let dependencies = Dependencies::of(&model);
        let related = dependencies.dependents(dependencies.needed(exempt.iter().map(String::as_str)));
        let related = Vec::from_iter(related.into_iter().map(str::to_owned));
        exempt.extend(related);
        exempt
    }

    /// If all daemons restart, an attribute is lost unless those that save it have heard of its value. Returns its host.
    fn with_unsaved_attributes(&self, nodes: &[String]) -> BTreeSet<String> {
        if nodes.len() < self.world.hosts.len() {
            return BTreeSet::new();
        }
        let mut world = self.world.clone();
        let mut known = |daemon: &str, node: &str| {
            let request =
                world.request(daemon, Request::QueryAttribute { name: None, node: Some(node.to_owned()) });
            let Some(Reply::Attributes(all)) = world.replies.remove(&request) else { return Vec::new() };
            all.into_iter().filter(|it| !it.name.starts_with('#')).map(|it| (it.name, it.value)).collect()
        };
        let hosts = nodes.iter().chain(self.world.remotes.keys());
        hosts
            .filter(|host| nodes.iter().any(|daemon| known(daemon, host) != known(&nodes[0], host)))
            .cloned()
            .collect()
    }

    /// Of the running daemons' configurations.
    fn epochs(&self) -> BTreeSet<u64> {
        self.world.hosts.values().filter_map(|host| Some(host.node.as_ref()?.cib().root.epoch)).collect()
    }

    fn outcome_since(&self, time: u64) -> Outcome {
        let (world, mut outcome) = (&self.world, Outcome { epochs: self.epochs(), ..Outcome::default() });
        let count = |all: &mut Counts, subject: &str, what: String| {
            *all.entry((base_name(subject).to_owned(), what)).or_default() += 1;
        };
        for (_, host, run) in world.calls.iter().flatten() {
            if !matches!(run.action, Op::Monitor | Op::Notify) && !is_connection(&run.agent) {
                count(
                    &mut outcome.actions,
                    &run.resource,
                    format!("{} of {} on {host}", run.action, run.resource),
                );
            }
        }
        let nodes = world.hosts.values().map(|host| (&host.name, host.off_at));
        let hosts = nodes.chain(world.remotes.iter().map(|(name, host)| (name, host.off_at)));
        for (name, _) in hosts.filter(|(_, at)| *at > Some(time)) {
            count(&mut outcome.actions, name, format!("reset of {name}"));
            if world.remotes.get(name).is_none_or(|it| !it.is_guest()) {
                count(&mut outcome.results, name, format!("reset of {name}"));
            }
        }
        for (_, active, promoted) in world.services() {
            for (copies, role) in [(active, "running"), (promoted, "promoted")] {
                copies.iter().for_each(|it| {
                    count(&mut outcome.results, it, format!("{role} copy of {}", base_name(it)))
                });
            }
        }
        outcome
    }
}

/// By resource or host, and description.
type Counts = BTreeMap<(String, String), usize>;

#[derive(Default)]
struct Outcome {
    /// A restart must not add any.
    actions: Counts,
    /// A restart must not lose any.
    results: Counts,
    epochs: BTreeSet<u64>,
}
