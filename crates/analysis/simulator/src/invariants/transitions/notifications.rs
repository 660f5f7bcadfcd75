//! Each start, stop, promotion and demotion in a clone with `notify=true` lies between the `pre-` and `post-` notifications of
//! its transition.
//!
//! The agents' variables say which instances are due a notification. An instance is excused if its host has lost contact
//! since the transition began, or if the scheduler would not notify it, as when it is unmanaged.

use std::collections::BTreeSet;

use cib::base_name;
use cluster::Op;
use cluster::executor::Job;
use scheduler::model::PlanOptions;
use transition::Action;

use super::operation::Operation;
use super::presence::Presence;
use crate::world::World;

/// The name of an instance, such as `db:0`, and its host.
type Instance<'a> = (&'a str, &'a str);

#[derive(Clone, Debug, Default)]
pub(super) struct Notifications {
    rounds: Vec<Round>,
    /// The probes and `pre-` notifications that were dispatched.
    preparations: Vec<Operation>,
}

/// The actions of one kind in one clone and transition, with their notifications. It is never empty.
#[derive(Clone, Debug)]
pub(super) struct Round(Vec<Step>);

#[derive(Clone, Debug)]
struct Step {
    operation: Operation,
    /// Whether it succeeded, once that is reported.
    result: Option<bool>,
}

/// The action that a job carries out or notifies of.
fn change(job: &Job) -> Option<&str> {
    match job.operation {
        Op::Notify => job.meta("notify_operation"),
        Op::Start | Op::Stop | Op::Promote | Op::Demote if cib::value::is_true(job.meta("notify")) => {
            Some(job.operation.as_str())
        }
        _ => None,
    }
}

fn is_preparation(action: &str, interval: u64, moment: Option<&str>) -> bool {
    matches!((action, interval, moment), ("monitor", 0, _) | ("notify", _, Some("pre")))
}

/// The instances in a pair of variables, such as `notify_start_resource` and `notify_start_uname`.
fn listed<'a>(job: &'a Job, list: &str) -> BTreeSet<Instance<'a>> {
    let words = |part| job.meta(&format!("notify_{list}_{part}")).unwrap_or_default().split_whitespace();
    words("resource").zip(words("uname")).collect()
}

/// Rule 3.9.5. `moment` is `pre` or `post`.
fn recipients<'a>(job: &'a Job, moment: &str) -> BTreeSet<Instance<'a>> {
    let (active, starting) = (listed(job, "active"), listed(job, "start"));
    let staying = &active - &listed(job, "stop");
    match (moment, change(job)) {
        ("pre", Some("stop")) | (_, Some("demote")) => active,
        ("pre", Some("start")) => &staying - &starting,
        (_, Some("stop")) => staying,
        _ => &staying | &starting,
    }
}

impl Step {
    /// `moment` is `None` for the action itself.
    fn is_for(&self, moment: Option<&str>, (instance, host): Instance<'_>) -> bool {
        let job = &self.operation.job;
        job.on_node == host
            && job.meta("notify_type").filter(|_| job.operation == Op::Notify) == moment
            && instance == format!("{}:{}", base_name(&job.resource), job.meta("clone").unwrap_or_default())
    }

    /// False if a join round may have discarded it.
    fn was_attempted(&self, world: &World, presence: &Presence) -> bool {
        let it = &self.operation;
        it.has_begun
            || self.result.is_some()
            || !presence.has_stayed(world, it.transition.dc, it.executor_name(world), it.since)
    }
}

impl Round {
    fn first(&self) -> &Operation {
        &self.0[0].operation
    }

    fn has(&self, operation: &Operation) -> bool {
        let first = self.first();
        first.transition == operation.transition
            && first.top() == operation.top()
            && change(&first.job) == change(&operation.job)
    }

    /// Whether this is only about lost instances, and a later transition announces the same for their hosts.
    fn is_repeated_by(&self, new: &Operation) -> bool {
        let first = self.first();
        let hosts = |job| {
            BTreeSet::from_iter(listed(job, change(job).unwrap_or_default()).into_iter().map(|it| it.1))
        };
        self.0.iter().all(|it| it.operation.job.operation == Op::Notify)
            && (first.transition.dc, first.top()) == (new.transition.dc, new.top())
            && first.transition.number < new.transition.number
            && change(&first.job) == change(&new.job)
            && hosts(&first.job).is_subset(&hosts(&new.job))
    }

    /// Whether the scheduler would send this notification, with no real action directly before it.
    fn is_scheduled(&self, moment: &str, (instance, host): Instance<'_>) -> bool {
        let Operation { transition, job, .. } = self.first();
        let plan = scheduler::plan(&transition.cib, transition.now.local().into(), PlanOptions::default());
        plan.graph.synapses.iter().any(|synapse| {
            let (action, meta) = (&synapse.action, |name| synapse.action.meta(name).map(|value| &**value));
            action.node.as_ref().is_some_and(|node| *node.name == *host)
                && action
                    .primitive
                    .as_ref()
                    .is_some_and(|it| [instance, base_name(instance)].contains(&&*it.id))
                && (meta("notify_type"), meta("notify_operation")) == (Some(moment), change(job))
                && synapse.triggers.iter().all(|trigger| trigger.is_pseudo())
        })
    }

    /// Whether something keeps the clone as a whole from this change. As in Pacemaker, its instances then wait for no `pre-`.
    fn is_blocked(&self) -> bool {
        let Operation { transition, job, .. } = self.first();
        let plan = scheduler::plan(&transition.cib, transition.now.local().into(), PlanOptions::default());
        let key = format!("{}_{}_0", self.first().top(), change(job).unwrap_or_default());
        let is_clone =
            plan.model.resources.values().any(|it| *it.id == *self.first().top() && !it.is_bundle());
        is_clone && plan.graph.actions().all(|it| *it.key != *key)
    }

    /// Whether the `post-` notifications wait for a probe or a `pre-` notification that an abort has kept from being dispatched.
    fn was_cut_short(&self, dispatched: &[Operation]) -> bool {
        let Operation { transition, job, .. } = self.first();
        let graph =
            scheduler::plan(&transition.cib, transition.now.local().into(), PlanOptions::default()).graph;
        let meta = |action: &Action, name| action.meta(name).map(ToString::to_string);
        let is_skipped = |action: &Action| {
            let Some((node, primitive)) = action.node.as_ref().zip(action.primitive.as_ref()) else {
                return false;
            };
            let is_same = |it: &Operation| {
                it.transition == *transition
                    && (&*it.job.on_node, &*it.job.resource, it.action())
                        == (&*node.name, &*primitive.id, &*action.operation)
                    && it.job.meta("notify_operation") == meta(action, "notify_operation").as_deref()
            };
            is_preparation(
                &action.operation,
                action.interval().into(),
                meta(action, "notify_type").as_deref(),
            ) && !dispatched.iter().any(is_same)
        };
        let held = graph.with_followers(is_skipped);
        graph.actions().any(|it| {
            held.contains(&it.id)
                && (meta(it, "notify_type").as_deref(), meta(it, "notify_operation").as_deref())
                    == (Some("post"), change(job))
                && it.primitive.as_ref().is_some_and(|it| transition.top_of(&it.id) == self.first().top())
        })
    }

    /// An instance that lacks its notification. `is_done` accepts one that was dispatched.
    fn uninformed(
        &self,
        world: &World,
        presence: &Presence,
        moment: &str,
        is_done: impl Fn(&Step) -> bool,
    ) -> Option<String> {
        let Operation { transition, job, .. } = self.first();
        let (instance, host) = recipients(job, moment).into_iter().find(|instance| {
            !self.0.iter().any(|step| step.is_for(Some(moment), *instance) && is_done(step))
                && presence.has_stayed(world, transition.dc, instance.1, transition.since)
                && self.is_scheduled(moment, *instance)
        })?;
        Some(format!("{instance} on {host} gets no {moment}-{}", change(job)?))
    }

    /// As in Pacemaker, `post-` follows only if the DC stays and all actions were attempted, or implied by a fencing.
    fn owes_post(&self, world: &World, presence: &Presence) -> bool {
        let first = self.first();
        let (transition, change) = (&first.transition, change(&first.job).unwrap_or_default());
        let actions = || self.0.iter().filter(|step| step.operation.job.operation != Op::Notify);
        // an abort can hold back an implied action through a discarded `pre-`, or through the action of another resource
        let is_released = || {
            actions().next().is_some()
                || !transition.relations().any(|pair| pair.contains(&first.top()))
                    && self
                        .uninformed(world, presence, "pre", |it| it.was_attempted(world, presence))
                        .is_none()
        };
        let is_over = |instance: &Instance<'_>| {
            actions().any(|step| step.is_for(None, *instance) && step.was_attempted(world, presence))
                || matches!(change, "stop" | "demote")
                    && !presence.has_stayed(world, transition.dc, instance.1, transition.since)
                    && presence.was_fenced(transition.dc, instance.1, transition.since)
                    && is_released()
        };
        // the pseudo-action that ends a group's action does not outlast a failure, unlike the clone's
        let is_group = transition.lineage(&first.job.resource).len() > 2;
        let changed = listed(&first.job, change);
        presence.has_stayed_dc(world, transition.dc, transition.since)
            && !changed.is_empty()
            && changed.iter().all(is_over)
            && (!is_group || actions().all(|step| step.result == Some(true)))
    }

    fn missing_post(&self, world: &World, presence: &Presence, dispatched: &[Operation]) -> Option<String> {
        if !self.owes_post(world, presence) {
            return None;
        }
        let problem = self.uninformed(world, presence, "post", |it| it.was_attempted(world, presence))?;
        if self.was_cut_short(dispatched) {
            return None;
        }
        Some(format!(
            "a post- notification is missing: {problem} in transition {}",
            self.first().transition.number
        ))
    }
}

impl Notifications {
    fn steps(&mut self, key: &str) -> impl Iterator<Item = &mut Step> {
        let all = self.rounds.iter_mut().flat_map(|round| &mut round.0);
        all.filter(move |step| step.operation.job.transition_key == key)
    }

    /// A clone's notifications are due before its DC begins another change in it.
    pub fn dispatch(&mut self, world: &World, presence: &Presence, new: &Operation) -> Option<String> {
        if is_preparation(new.action(), new.job.interval, new.job.meta("notify_type")) {
            self.preparations.push(new.clone());
        }
        change(&new.job)?;
        // `notify=true` has no effect outside a clone
        new.job.meta("notify_active_resource")?;
        let step = Step { operation: new.clone(), result: None };
        match self.rounds.iter_mut().find(|round| round.has(new)) {
            Some(round) => round.0.push(step),
            None => self.rounds.push(Round(vec![step])),
        }
        self.rounds.retain(|round| !round.is_repeated_by(new));
        self.close(world, presence, |old| {
            old.top() == new.top()
                && old.transition.dc == new.transition.dc
                && old.transition.number < new.transition.number
        })
    }

    pub fn begin(&mut self, new: &Operation) {
        self.steps(&new.job.transition_key).for_each(|step| step.operation.has_begun = true);
    }

    pub fn report(&mut self, transition_key: &str, is_ok: bool) {
        self.steps(transition_key).for_each(|step| step.result = Some(is_ok));
    }

    /// `beside`: the operations that are running as `new` begins.
    pub fn missing_pre(
        &self,
        world: &World,
        presence: &Presence,
        new: &Operation,
        beside: &[&Operation],
    ) -> Option<String> {
        let round = self.rounds.iter().find(|round| new.job.operation != Op::Notify && round.has(new))?;
        let is_done = |step: &Step| {
            let job = &step.operation.job;
            let hosts = job.meta(&format!("notify_{}_uname", new.action())).unwrap_or_default();
            let is_named = hosts.split(' ').any(|host| host == new.job.on_node);
            // the variables name one host for each instance, also if it is active on several
            let is_second_copy = matches!(new.action(), "stop" | "demote")
                && !listed(&new.job, new.action()).iter().any(|it| it.1 == new.job.on_node);
            (is_named || is_second_copy)
                && (step.was_attempted(world, presence) || !step.operation.counts(world, presence))
                && beside.iter().all(|it| it.job.transition_key != job.transition_key)
        };
        let problem = round.uninformed(world, presence, "pre", is_done).filter(|_| !round.is_blocked())?;
        Some(format!("a pre- notification is missing: {problem} before {new}"))
    }

    /// Checks and forgets the rounds whose first operation is `over`.
    fn close(
        &mut self,
        world: &World,
        presence: &Presence,
        over: impl Fn(&Operation) -> bool,
    ) -> Option<String> {
        let closed: Vec<Round> = self.rounds.extract_if(.., |round| over(round.first())).collect();
        closed.iter().find_map(|round| round.missing_post(world, presence, &self.preparations))
    }

    /// The cluster is idle.
    pub fn close_all(&mut self, world: &World, presence: &Presence) -> Option<String> {
        let violation = self.close(world, presence, |_| true);
        self.preparations.clear();
        violation
    }
}
