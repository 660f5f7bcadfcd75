//! The part of the service check in a unit's start and monitor (rules 4.6.11, 4.6.16).

use std::sync::Arc;
use std::time::Duration;

use agents::systemd::Activity;
use agents::{Class, Outcome, Run, Status, exit_code};
use api::Severity;
use change::check_scope::ScopedCheck;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep_until, timeout_at};
use view::health::last_copy::REASON;

use super::Units;
use super::client::{self, Failure};
use super::hang::Subject;
use super::state::State;
use crate::agent_runs::lock;

/// From one attempt of a monitor to the next. The third thus begins after a pause of the service of less than 8 s has ended.
const RETRY: Duration = Duration::from_secs(4);

/// Between the attempts of a start.
const START_RETRY: Duration = Duration::from_millis(500);

/// The end of an operation's timeout that is kept for its last step, unless that is more than half of it.
const RESERVE: Duration = Duration::from_secs(10);

pub(super) fn is_ok(outcome: &Outcome) -> bool {
    (outcome.status, outcome.exit_code) == (Status::Done, exit_code::OK)
}

pub(super) fn usable_time(run: &Run) -> Duration {
    run.timeout - RESERVE.min(run.timeout / 2)
}

fn on_fail(run: &Run) -> String {
    run.parameters.get("CRM_meta_on_fail").map(|it| it.to_ascii_lowercase()).unwrap_or_default()
}

fn failed(check: &str, failure: &Failure) -> Outcome {
    Outcome::plain(Status::Done, exit_code::ERROR, format!("{REASON}: {failure} ({})", api::mask_urls(check)))
}

impl Units {
    /// Wraps an operation other than a monitor.
    pub async fn change(&self, run: &Run, operation: impl Future<Output = Outcome>) -> Outcome {
        if run.agent.class != Class::Systemd || !matches!(&*run.action, "start" | "stop") {
            return operation.await;
        }
        let id = cib::base_name(&run.resource);
        lock(&self.changing).insert(id.to_owned());
        let outcome = if run.action == "stop" {
            self.stop(run, operation).await
        } else {
            self.start(run, operation).await
        };
        lock(&self.changing).remove(id);
        outcome
    }

    async fn start(&self, run: &Run, operation: impl Future<Output = Outcome>) -> Outcome {
        let (id, began) = (cib::base_name(&run.resource), Instant::now());
        // this tells the next daemon that a start which it resumes has to wait for the configuration
        let known =
            self.checks_after(id).first().map_or_else(|| self.states.get(id).check, |it| it.check.clone());
        let awaits_join = !known.is_empty();
        self.states.change(id, |it| {
            *it = State::default();
            it.reset(&known);
        });
        let starting = self.starts.read().await;
        let outcome = operation.await;
        drop(starting);
        if !is_ok(&outcome) {
            return outcome;
        }
        self.refresh_settings(run.timeout.saturating_sub(began.elapsed()), awaits_join).await;
        // the earlier results are about another copy of this unit
        for scoped in self.settings.checks().iter().filter(|it| it.needed.iter().any(|it| it.resource == id))
        {
            self.states.change(&scoped.first().resource, |it| it.reset(&scoped.check));
        }
        let await_all = async {
            for scoped in self.checks_after(id) {
                let failure = self.await_service(run, &scoped.owner.resource, began + usable_time(run)).await;
                if failure.is_some() {
                    return failure;
                }
            }
            None
        };
        let failure = timeout_at(began + run.timeout, await_all).await;
        Outcome { executed: began.elapsed(), ..failure.ok().flatten().unwrap_or(outcome) }
    }

    /// The checks that the start of this resource waits for.
    fn checks_after(&self, resource: &str) -> Vec<Arc<ScopedCheck>> {
        let mut all = self.settings.checks();
        all.retain(|it| it.last().resource == cib::base_name(resource));
        all
    }

    /// The resources that the check needs besides `own`, and that do not run. `None` while one of them starts or stops.
    async fn missing(&self, scoped: &ScopedCheck, own: &str) -> Option<Vec<String>> {
        let mut missing = Vec::new();
        for other in scoped.needed.iter().filter(|it| it.resource != cib::base_name(own)) {
            match self.systemd.activity(&other.unit).await? {
                _ if lock(&self.changing).contains(&other.resource) => return None,
                Activity::Changing => return None,
                Activity::Stopped | Activity::Failed => missing.push(other.resource.clone()),
                Activity::Active(_) => {}
            }
        }
        Some(missing)
    }

    /// Whether all units that the check needs besides `own` have started.
    pub(super) async fn is_complete(&self, scoped: &ScopedCheck, own: &str) -> bool {
        self.missing(scoped, own).await.is_some_and(|it| it.is_empty())
    }

    /// A monitor or probe of class `systemd`.
    pub async fn monitor(self: &Arc<Self>, run: &Run, cancelled: oneshot::Receiver<()>) -> Outcome {
        let began = Instant::now();
        let outcome = tokio::select! {
            outcome = self.examine(run, began + run.timeout) => outcome,
            Ok(()) = cancelled => Outcome::plain(Status::Cancelled, exit_code::ERROR, ""),
        };
        Outcome { executed: began.elapsed(), ..outcome }
    }

    async fn examine(self: &Arc<Self>, run: &Run, deadline: Instant) -> Outcome {
        let (unit, is_probe) = (&run.agent.kind, run.interval.is_zero());
        let outcome = self.systemd.run(unit, &run.action, run.timeout, None).await;
        if self.holds_recovery(run, &outcome).await {
            return Outcome::plain(Status::Done, exit_code::OK, "");
        }
        if outcome.exit_code == exit_code::NOT_RUNNING {
            // a hung service may have outlived its unit
            self.states.change(cib::base_name(&run.resource), |it| {
                it.reset("");
                it.is_monitored = false;
            });
        } else if is_ok(&outcome) {
            self.upgrades.note_active(&run.resource);
        }
        // after a recurring monitor, a stop takes the permit; an unmanaged unit keeps it
        if self.owns_host && (is_ok(&outcome) || is_probe && outcome.exit_code == exit_code::NOT_RUNNING) {
            self.systemd.adopt(unit, is_ok(&outcome)).await;
        }
        if is_probe || !is_ok(&outcome) {
            return outcome;
        }
        self.states.change(cib::base_name(&run.resource), |it| it.is_monitored = true);
        // the count of failures goes on in the next monitor
        match timeout_at(deadline, self.check_service(run)).await.ok().flatten() {
            Some(failure) if !self.holds_recovery(run, &failure).await => failure,
            _ => outcome,
        }
    }

    /// Gives the failure of the monitor, if there is one.
    async fn check_service(&self, run: &Run) -> Option<Outcome> {
        let id = cib::base_name(&run.resource);
        loop {
            let scoped = self.settings.check_of(id).filter(|it| it.first().resource == id)?;
            let next = Instant::now() + RETRY;
            if scoped.owner.times.timeout >= run.timeout {
                let reason = "the monitor's timeout must be longer than service-check-timeout";
                self.note(&scoped, &Err(Failure::Unusable(reason.to_owned())));
                return None;
            }
            let result = self.attempt(&scoped).await;
            let state = result.as_ref().map_or_else(|| self.states.get(id), |it| self.note(&scoped, it));
            // it lasts while the later units stop: a success now would cancel the recovery of this one
            if let Some(failure) = state.failure().filter(|_| state.check == scoped.check) {
                if matches!(result, Some(Err(Failure::Unanswered(_)))) {
                    self.record_hang(Subject::of(&scoped, false)).await;
                }
                // that would be for good
                return (on_fail(run) != "stop").then(|| failed(&scoped.check, failure));
            }
            result?.err().filter(|it| state.has_passed && !matches!(it, Failure::Unusable(_)))?;
            if let Some(outcome) = self.watch_until(run, next).await {
                return Some(outcome);
            }
        }
    }

    /// Runs the check for a monitor. `None` if the result says nothing, because a unit of the service is away or starting.
    async fn attempt(&self, scoped: &ScopedCheck) -> Option<Result<(), Failure>> {
        let (id, owner) = (&scoped.first().resource, &scoped.owner);
        let missing = self.missing(scoped, id).await?;
        let state = self.states.get(id);
        if state.check != scoped.check || state.missing != missing {
            if state.check == scoped.check && state.has_failed() {
                return None;
            }
            // the check counts without a disabled unit only once it has passed without it
            self.states.change(id, |it| {
                it.reset(&scoped.check);
                it.missing.clone_from(&missing);
            });
        }
        let result = client::ask(&self.masker, &scoped.check, &owner.unit, owner.times.timeout).await;
        if result.is_err() {
            let is_expected = !missing.is_empty() && !self.states.get(id).has_passed;
            if is_expected || self.missing(scoped, id).await? != missing {
                return None;
            }
            for unit in &scoped.needed {
                if self.is_starting_after_upgrade(unit, owner.times.wait).await {
                    return None;
                }
            }
        }
        Some(result)
    }

    /// Waits between two attempts, and beyond that while the unit restarts. Gives a monitor's result as soon as it is down.
    async fn watch_until(&self, run: &Run, next: Instant) -> Option<Outcome> {
        tokio::select! {
            () = sleep_until(next) => {}
            Some(_) = self.systemd.wait_until_down(&run.agent.kind, || ()) => {}
        }
        Some(self.systemd.run(&run.agent.kind, "monitor", run.timeout, None).await).filter(|it| !is_ok(it))
    }

    /// Gives the failure of the start, if there is one. A check that is corrected or removed meanwhile ends the wait.
    async fn await_service(&self, run: &Run, owner: &str, deadline: Instant) -> Option<Outcome> {
        let began = Instant::now();
        loop {
            let scoped =
                self.checks_after(&run.resource).into_iter().find(|it| it.owner.resource == owner)?;
            let (check, times) = (&scoped.check, scoped.owner.times);
            let result = client::ask(&self.masker, check, &scoped.owner.unit, times.timeout).await;
            let Err(failure @ (Failure::Rejected(_) | Failure::Unanswered(_))) = &result else {
                self.note(&scoped, &result);
                return None;
            };
            if self.watch_until(run, Instant::now() + START_RETRY).await.is_some() {
                let reason = format!("{} ended before it had passed its service check", run.agent.kind);
                return Some(Outcome::plain(Status::Done, exit_code::ERROR, reason));
            }
            // an earlier unit has crashed, and its recovery waits for this start
            if self.missing(&scoped, &run.resource).await.is_some_and(|it| !it.is_empty()) {
                return None;
            }
            if began.elapsed() < times.wait && Instant::now() + times.timeout < deadline {
                continue;
            }
            let moves = matches!(&*on_fail(run), "" | "restart");
            if moves && self.cluster.get()?.try_elsewhere(&run.resource, check).await == Some(true) {
                if matches!(failure, Failure::Unanswered(_)) {
                    self.record_hang(Subject::of(&scoped, true)).await;
                }
                return Some(failed(check, failure));
            }
            self.note(&scoped, &result);
            return None;
        }
    }

    /// Records a result, and reports what is new. Gives the state after it.
    pub(super) fn note(&self, scoped: &ScopedCheck, result: &Result<(), Failure>) -> State {
        let (id, first, check) = (&scoped.owner.resource, &scoped.first().resource, &*scoped.check);
        if result.is_ok() {
            scoped.needed.iter().for_each(|it| self.upgrades.note_passed_check(&it.resource));
        }
        if !matches!(result, Err(Failure::Unanswered(_))) {
            self.note_answer(scoped, result.is_ok());
        }
        let before = self.states.get(first);
        self.states.change(first, |it| it.note(check, result, scoped.owner.times.grace));
        let state = self.states.get(first);
        let issue = state.issue(id, check);
        if before.issue(id, check).map(|it| it.kind) != issue.clone().map(|it| it.kind) {
            self.changed.notify_one();
            issue.into_iter().for_each(|it| self.warn(it.text));
        }
        if let Some(cluster) = self.cluster.get().filter(|_| state.has_passed && !before.has_passed) {
            tokio::spawn(cluster.clone().forget_attempts(scoped.last().resource.clone()));
        }
        state
    }

    pub(super) fn warn(&self, text: String) {
        self.log(Severity::Warning, text);
    }
}
