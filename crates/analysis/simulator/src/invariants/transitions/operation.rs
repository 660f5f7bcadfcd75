//! An operation, from its dispatch to its result.

use std::fmt;
use std::sync::Arc;

use cluster::executor::Job;
use cluster::{AgentRun, NodeId};

use super::presence::{Daemon, Presence};
use super::transition::Transition;
use crate::world::World;

#[derive(Clone, Debug)]
pub(super) struct Operation {
    pub transition: Arc<Transition>,
    pub job: Arc<Job>,
    /// For a remote or guest node, the holder of its connection.
    pub executor: Daemon,
    /// `World::happened` at its dispatch.
    pub since: usize,
    /// When the DC gives up on it, in milliseconds.
    pub deadline: u64,
    pub has_begun: bool,
}

impl Operation {
    pub fn new(world: &World, transition: &Arc<Transition>, executor: NodeId, job: &Job) -> Operation {
        Operation {
            transition: transition.clone(),
            job: Arc::new(job.clone()),
            executor: Daemon::on(world, executor),
            since: world.happened,
            deadline: world.time + job.start_delay + job.timeout + transition.options.cluster_delay,
            has_begun: false,
        }
    }

    pub fn action(&self) -> &str {
        self.job.operation.as_str()
    }

    /// The ID of its top-level resource.
    pub fn top(&self) -> &str {
        self.transition.top_of(&self.job.resource)
    }

    pub fn executor_name<'a>(&self, world: &'a World) -> &'a str {
        &world.hosts[&self.executor.id].name
    }

    pub fn is_run_by(&self, host: &str, run: &AgentRun) -> bool {
        let job = &self.job;
        let is_same = |name: &&str| job.parameters.get(*name) == run.parameters.get(*name);
        (&*job.on_node, &job.resource, job.interval) == (host, &run.resource, run.interval)
            && (job.operation == run.action
                || [self.action(), run.action.as_str()].iter().all(|it| it.starts_with("reload")))
            && ["CRM_meta_notify_type", "CRM_meta_notify_key_operation"].iter().all(is_same)
    }

    pub fn is_running(&self, world: &World) -> bool {
        let own = (&*self.job.on_node, &*self.job.resource);
        self.has_begun && world.running_agents().any(|(host, resource, _)| (host, resource) == own)
    }

    /// Whether a DC has to wait for it. It does not wait for a monitor with a start delay, beyond the deadline, or for an
    /// agent that has outlived its daemon or its connection.
    pub fn counts(&self, world: &World, presence: &Presence) -> bool {
        let host = &self.job.on_node;
        (self.job.interval == 0 || self.job.start_delay == 0)
            && world.time < self.deadline
            && self.executor.node(world).is_some_and(|it| it.phase() != cluster::Phase::Ended)
            && !world.lacks_storage(host)
            && (!world.remotes.contains_key(host)
                || presence.has_stayed(world, self.executor, host, self.since))
    }
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Job { operation, resource, on_node, .. } = &*self.job;
        write!(f, "{operation} of {resource} on {on_node} (transition {})", self.transition.number)
    }
}
