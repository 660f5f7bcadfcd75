//! Checks the agents' calls against the transitions that they belong to.
//!
//! Agents do not see transition keys, so each call is matched with the message that dispatched it.

mod limits;
mod notifications;
mod operation;
mod orders;
mod overlap;
mod presence;
mod transition;

use std::collections::BTreeMap;
use std::sync::Arc;

use cluster::message::{ResultMessage, Task, Work};
use cluster::{AgentRun, Body, Event, EventKind, ExecutionStatus, NodeId};

use self::notifications::Notifications;
use self::operation::Operation;
use self::presence::{Daemon, Presence};
use self::transition::Transition;
use crate::world::World;

#[derive(Clone, Debug, Default)]
pub struct Transitions {
    /// By DC and number, since the cluster was last idle.
    transitions: BTreeMap<(Daemon, u64), Arc<Transition>>,
    /// Operations without a result, in the order of their dispatch.
    pending: Vec<Operation>,
    presence: Presence,
    notifications: Notifications,
}

/// An injected bug may dispatch anything.
fn update(world: &mut World, change: impl FnOnce(&mut Transitions, &World) -> Option<String>) {
    let Some(mut transitions) = world.watch.transitions.take_if(|_| world.planted.is_none()) else { return };
    let violation = change(&mut transitions, world);
    world.violations.extend(violation);
    world.watch.transitions = Some(transitions);
}

/// A node sends a message.
pub(crate) fn on_message(world: &mut World, id: NodeId, body: &Body) {
    update(world, |all, world| {
        match body {
            Body::Execute { plan, work } => return all.dispatch(world, id, plan.transition, work),
            Body::Results(results) => results.iter().for_each(|result| all.report(world, result)),
            Body::RemoteDown { name, .. } => all.presence.disconnect(world, name),
            _ => {}
        }
        None
    });
}

pub(super) fn learn(world: &mut World, id: NodeId, event: &Event) {
    update(world, |all, world| {
        all.presence.learn(world, Daemon::on(world, id), &event.kind);
        // the repetition of an older monitor is not the first run of one whose order the round has discarded
        if let EventKind::Joined { .. } = &event.kind {
            all.pending.retain(|it| it.executor.id != id || it.job.interval == 0 || it.has_begun);
        }
        // these cancel the recurring monitors of what they name
        if let EventKind::Requested { request, .. } = &event.kind
            && ["refresh of", "cleanup of"].iter().any(|it| request.starts_with(it))
        {
            all.pending.retain(|it| it.job.interval == 0);
        }
        None
    });
}

/// An agent begins on a host of any kind.
pub(crate) fn before_agent(world: &mut World, host: &str, run: &AgentRun) {
    update(world, |all, world| all.begin(world, host, run));
}

pub(super) fn when_idle(world: &mut World) {
    update(world, |all, world| {
        all.transitions.clear();
        all.notifications.close_all(world, &all.presence)
    });
}

impl Transitions {
    fn dispatch(&mut self, world: &World, id: NodeId, number: u64, work: &[Work]) -> Option<String> {
        let (dc, node) = (Daemon::on(world, id), world.hosts[&id].node.as_ref()?);
        let new = || Arc::new(Transition::new(world, dc, number, node.cib()));
        let transition = self.transitions.entry((dc, number)).or_insert_with(new).clone();
        self.pending.retain(|it| world.time <= it.deadline);
        let mut violation = None;
        for work in work {
            let Task::Run(job) = &work.task else { continue };
            if job.interval == 0 && job.operation != cluster::Op::Monitor {
                self.presence.disconnect(world, &job.resource);
            }
            let operation = Operation::new(world, &transition, work.executor, job);
            // a join round has discarded the first message
            self.pending.retain(|it| it.job.transition_key != job.transition_key);
            violation = violation.or(self.notifications.dispatch(world, &self.presence, &operation));
            self.pending.push(operation);
        }
        violation
    }

    /// If the agent is still running, the cluster has given up on it.
    fn report(&mut self, world: &World, result: &ResultMessage) {
        let entry = &result.entry;
        if entry.status == ExecutionStatus::Pending {
            return;
        }
        let is_ok = entry.status == ExecutionStatus::Done && entry.exit_code == cluster::ExitCode::OK;
        if !is_ok && !entry.is_probe() {
            self.presence.disconnect(world, &result.resource);
        }
        self.pending.retain(|it| it.job.transition_key != entry.transition_key);
        self.notifications.report(&entry.transition_key, is_ok);
    }

    fn begin(&mut self, world: &World, host: &str, run: &AgentRun) -> Option<String> {
        // a host runs one agent of a resource at a time
        self.pending
            .retain(|it| !(it.has_begun && it.job.on_node == host && it.job.resource == run.resource));
        // the repetitions of a monitor have no operation
        let at = self.pending.iter().rposition(|it| it.is_run_by(host, run))?;
        self.pending[at].has_begun = true;
        let new = &self.pending[at];
        self.notifications.begin(new);
        if !new.counts(world, &self.presence) {
            return None;
        }
        let is_known = |earlier: &Operation, later: &Operation| {
            self.presence.has_stayed(world, later.transition.dc, earlier.executor_name(world), earlier.since)
        };
        let beside = self.pending.iter().enumerate().filter(|(index, it)| {
            *index != at
                && it.is_running(world)
                && it.counts(world, &self.presence)
                && if *index < at { is_known(it, new) } else { is_known(new, it) }
        });
        let beside: Vec<&Operation> = beside.map(|(_, it)| it).collect();
        (self.notifications.missing_pre(world, &self.presence, new, &beside))
            .or_else(|| orders::broken_by(new, &beside))
            .or_else(|| limits::broken_by(world, new, &beside))
            .or_else(|| overlap::broken_by(new, &beside))
    }
}
