//! Runs operations, on this host and on the remote hosts that it is connected to.
//!
//! [`Execution`] owns this host's [`Executor`], the connections with an executor each, and the sessions of the tools on
//! remote hosts. It takes jobs and what happens to links, and gives agent runs and results.

pub mod executor;
mod pretended;
mod remotes;
mod results;
mod tools;
mod watching;

use serde::{Deserialize, Serialize};

use crate::context::Context;
use crate::executor::Executor;
use crate::history::InFlightKey;
use crate::legacy::Departures;
use crate::message::{Task, Work};
use crate::{AgentMetadata, AnyNode, Body, Job, Leftover, Op, OperationId, OperationResult, Phase};
use remotes::Remotes;
pub(crate) use results::outcome;
use results::{tell_results, tell_results_of};
use tools::Tools;

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Execution {
    executor: Executor,
    remotes: Remotes,
    tools: Tools,
    departures: Departures,
}

impl Execution {
    /// `leftovers`: the agents of an earlier daemon that still run.
    pub fn new(name: &str, leftovers: Vec<Leftover>) -> Execution {
        Execution {
            executor: Executor::new(name, leftovers),
            remotes: Remotes::default(),
            tools: Tools::default(),
            departures: Departures::default(),
        }
    }

    pub fn executor(&self) -> &Executor {
        &self.executor
    }

    /// Fence agents share the devices and the metadata with the monitors of those devices.
    pub fn executor_mut(&mut self) -> &mut Executor {
        &mut self.executor
    }

    /// Begins an operation of which this node is the executor.
    pub fn run(&mut self, node: &AnyNode, job: Job, cx: &mut Context) {
        let finished = match node {
            AnyNode::Remote(name) => return self.run_on_remote(name, job, cx),
            // the DC cannot have known yet that this node leaves
            _ if job.operation == Op::Start && cx.membership.is_leaving() => {
                vec![self.executor.refuse(job, "this node is shutting down", cx.now)]
            }
            _ => self.executor.order(job, cx.now, cx.output.outbox()),
        };
        tell_results(finished, cx);
    }

    /// Ends a recurring operation of which this node is the executor.
    pub fn cancel(&mut self, key: InFlightKey, cx: &mut Context) {
        match &key.node {
            AnyNode::Cluster(_) => {
                tell_results(self.executor.cancel(&key.resource, &key.key, cx.output.outbox()), cx)
            }
            AnyNode::Remote(name) => {
                self.with_executor(name, cx, |executor, outbox| {
                    executor.cancel(&key.resource, &key.key, outbox)
                });
            }
        }
        cx.send(Body::Cancelled { key });
    }

    /// Ends operations without running them. The results leave no trace in the history.
    pub fn refuse(&self, jobs: Vec<(AnyNode, Job)>, reason: &str, cx: &mut Context) {
        for (node, job) in jobs {
            tell_results_of(&node, vec![self.executor.refuse(job, reason, cx.now)], cx);
        }
    }

    /// An agent on this host has ended.
    pub fn on_done(&mut self, result: OperationResult, cx: &mut Context) {
        tell_results(self.executor.done(result, cx.now, cx.output.outbox()), cx);
    }

    pub fn on_metadata(&mut self, id: OperationId, metadata: Option<AgentMetadata>, cx: &mut Context) {
        self.tell_remotes_metadata(id, metadata.as_ref(), cx);
        tell_results(self.executor.metadata(id, metadata, cx.now), cx);
    }

    /// The monitors that have waited for this fence device go on.
    pub fn on_device_free(&mut self, device: &str, cx: &mut Context) {
        tell_results(self.executor.device_free(device, cx.now, cx.output.outbox()), cx);
    }

    /// A resource's history on a node is forgotten, and with it its recurring operations.
    pub fn forget(&mut self, node: &AnyNode, resource: &str, cx: &mut Context) {
        match node {
            AnyNode::Cluster(id) if *id == cx.config().id => {
                tell_results(self.executor.forget(resource, cx.output.outbox()), cx);
            }
            AnyNode::Cluster(_) => {}
            AnyNode::Remote(name) => self.forget_remotely(name, resource, cx),
        }
    }

    /// What goes on failing here, or on a remote node, is told again.
    pub fn forget_failures(&mut self, node: &AnyNode, resource: &str, cx: &mut Context) {
        match node {
            AnyNode::Cluster(id) if *id == cx.config().id => self.executor.forget_failures(resource),
            AnyNode::Cluster(_) => {}
            AnyNode::Remote(name) => self.forget_failures_remotely(name, resource, cx),
        }
    }

    /// Keeps a migration back until its receiver knows of it (see [`crate::legacy`]).
    pub fn hold(&mut self, transition: u64, item: Work) {
        self.departures.hold(transition, item);
    }

    /// The receiver knows of a migration: it begins, if it is this node's and has not been given up meanwhile.
    pub fn on_migration_expected(&mut self, transition: u64, action: u32, cx: &mut Context) {
        let Some((key, item)) = self.departures.take(transition, action) else { return };
        if let Task::Run(job) = item.task
            && cx.history().is_pending(&key)
        {
            self.run(&item.node, *job, cx);
        }
    }

    pub fn begin_round(&mut self, cx: &mut Context) {
        self.departures.begin_round(&mut cx.store);
    }

    /// Does what is due.
    pub fn check_deadlines(&mut self, cx: &mut Context) {
        tell_results(self.executor.deadline(cx.now, cx.output.outbox()), cx);
        self.check_remotes(cx);
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.executor.next_deadline().into_iter().chain(self.remotes.next_deadline()).min()
    }

    pub fn check(&self, cx: &Context) {
        self.departures.check(cx.membership.phase() == Phase::Joining);
        self.tools.check();
    }
}
