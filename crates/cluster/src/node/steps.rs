//! What the DC does for the plan that is being carried out: sends work to its nodes, orders fencing, tells how it ended.

use super::Node;
use super::legacy::OpenMigrations;
use super::runner::{Effect, Steps, Surroundings};
use crate::FenceAction;
use crate::event::{EventKind, Severity};
use crate::fencing::DC_CLIENT;
use crate::fencing::owner::Waiting;
use crate::interface::Outbox;
use crate::message::{Body, Task, Work};
use crate::request::FenceRequest;

impl Node {
    /// Hands out all that may start now in this transition.
    pub(super) fn advance_transition(&mut self, transition: u64, out: &mut Outbox) {
        let options = self.options();
        let (cluster_delay, action_limit) = (options.cluster_delay, options.node_action_limit as usize);
        let is_doubted = |resource: &str| self.doubts.holds_back(resource, &self.history);
        let migrations = OpenMigrations {
            history: &self.history,
            outgoing: &self.outgoing,
            fences: self.fencing.records(),
        };
        let around = Surroundings {
            now: self.now.monotonic,
            own: self.config.id,
            run: &self.config.incarnation,
            members: &self.members,
            history: &self.history,
            repeats: &self.repeats,
            is_doubted: &is_doubted,
            migrations: (!self.has_interlock()).then_some(&migrations),
            cluster_delay,
            action_limit,
        };
        let Some(steps) = self.dc.as_mut().and_then(|dc| dc.advance(transition, &around)) else { return };
        let Steps { problems, guests_fenced, maintenance, work, effects, forgets, doubted } = steps;
        let at = self.now.epoch();
        for problem in problems {
            self.notice(Severity::Error, problem, out);
        }
        for name in guests_fenced {
            self.send(Body::GuestFenced { name, at }, out);
        }
        if !maintenance.is_empty() {
            self.send(Body::RemoteMaintenance { nodes: maintenance }, out);
        }
        let plan = self.runner_mut(transition).and_then(|runner| runner.announce(!work.is_empty(), at));
        if let Some(plan) = plan {
            self.send(Body::Execute { plan: Box::new(plan), work }, out);
        }
        self.end_transition(transition, out);
        let leave = self.runner_mut(transition).and_then(|runner| runner.own_leave(at));
        for effect in effects {
            self.apply_effect(transition, effect, out);
        }
        if !forgets.is_empty() {
            self.send(Body::Forget { what: forgets, at }, out);
        }
        if !doubted.is_empty() {
            self.doubts.settle(&doubted);
            self.look_again(doubted, out);
        }
        if let Some((action, plan)) = leave
            && self.history.in_flight.is_empty()
            && self.outgoing.on_their_way().next().is_none()
        {
            // the others must know that this node leaves as planned
            let own = self.config.id;
            let work =
                vec![Work { node: own.into(), executor: own, action, task: Task::Shutdown, reason: None }];
            self.send(Body::Execute { plan: Box::new(plan), work }, out);
        }
    }

    fn apply_effect(&mut self, transition: u64, effect: Effect, out: &mut Outbox) {
        match effect {
            // limit and delay are the scheduler's and the configuration's (rules 4.53.1, 4.54.3)
            Effect::Fence(action, target) => {
                let number = |name: &str| action.meta(name).and_then(|text| cib::value::parse_interval(text));
                let mut request = FenceRequest {
                    target: target.into(),
                    action: FenceAction::of(&action),
                    timeout: self.options().fencing_timeout,
                    delay: Some(
                        number("priority_fencing_delay").or(number("priority-fencing-delay")).unwrap_or(0),
                    ),
                    tolerance: 0,
                    client: DC_CLIENT.to_owned(),
                };
                if request.takes_down() {
                    request.delay = request.delay.max(Some(self.repetition_delay(&request.target)));
                }
                let reason = action.reason.as_deref().unwrap_or_default().to_owned();
                self.start_fence(request, None, reason, Waiting::Action(transition, action.id), out);
            }
            Effect::Clear { resource, node } => {
                self.send(Body::ClearFailures { node, resource, operation: None, interval: 0 }, out);
            }
        }
    }

    /// Tells that the plan has been carried out as far as it can be.
    fn end_transition(&mut self, transition: u64, out: &mut Outbox) {
        let Some(ending) = self.runner_mut(transition).and_then(|runner| runner.end()) else { return };
        if ending.is_stuck {
            let text = format!(
                "transition {transition} cannot be completed: {} actions can never run",
                ending.incomplete
            );
            self.notice(Severity::Error, text, out);
        }
        let kind = EventKind::TransitionDone {
            transition,
            complete: ending.is_complete,
            incomplete_actions: ending.incomplete,
        };
        let event = self.event(kind, None, self.journal.plan(), out);
        self.continue_series(ending.is_complete, event);
    }
}
