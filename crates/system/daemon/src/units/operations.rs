//! The part of the service check in a unit's start, monitor and stop (rules 4.6.11, 4.6.12).

use std::sync::Arc;
use std::time::Duration;

use agents::systemd::StopHints;
use agents::{Class, Outcome, Run, Status, exit_code};
use api::Severity;
use change::service_check::Check;
use change::unit_settings::UnitSettings;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep_until, timeout_at};
use view::health::last_copy::REASON;

use super::Units;
use super::client::{self, Failure};
use super::state::State;

/// From one attempt of a monitor to the next. The third thus begins after a pause of the service of less than 8 s has ended.
const RETRY: Duration = Duration::from_secs(4);

/// Between the attempts of a start.
const START_RETRY: Duration = Duration::from_millis(500);

/// The end of an operation's timeout that is kept for its last step, unless that is more than half of it.
const RESERVE: Duration = Duration::from_secs(10);

pub(super) fn is_ok(outcome: &Outcome) -> bool {
    (outcome.status, outcome.exit_code) == (Status::Done, exit_code::OK)
}

fn usable_time(run: &Run) -> Duration {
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
        let began = Instant::now();
        match (run.agent.class, &*run.action) {
            (Class::Systemd, "stop") => self.stop(run, operation).await,
            (Class::Systemd, "start") => {
                self.forget(run);
                let starting = self.starts.read().await;
                let outcome = operation.await;
                drop(starting);
                if !is_ok(&outcome) {
                    return outcome;
                }
                let failure =
                    timeout_at(began + run.timeout, self.await_service(run, began + usable_time(run))).await;
                let outcome = failure.ok().flatten().unwrap_or(outcome);
                Outcome { executed: began.elapsed(), ..outcome }
            }
            _ => operation.await,
        }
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
            self.forget(run);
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
        loop {
            let settings = self.settings_of(&run.resource)?;
            let (check, next) = (settings.check.as_ref()?, Instant::now() + RETRY);
            if settings.times.timeout >= run.timeout {
                let reason = "the monitor's timeout must be longer than service-check-timeout";
                self.note(&settings, &Err(Failure::Unusable(reason.to_owned())));
                return None;
            }
            let result = client::ask(&self.masker, check, &run.agent.kind, settings.times.timeout).await;
            if result.is_err() && self.is_starting_after_upgrade(&settings).await {
                return None;
            }
            let state = self.note(&settings, &result);
            let failure =
                result.err().filter(|it| state.has_passed && !matches!(it, Failure::Unusable(_)))?;
            if state.has_failed() {
                // that would be for good
                return (on_fail(run) != "stop").then(|| failed(check, &failure));
            }
            if let Some(outcome) = self.watch_until(run, next).await {
                return Some(outcome);
            }
        }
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
    async fn await_service(&self, run: &Run, deadline: Instant) -> Option<Outcome> {
        let began = Instant::now();
        if self.settings_of(&run.resource).is_none() {
            self.read_settings(self.cluster.get()?).await;
        }
        loop {
            let settings = self.settings_of(&run.resource)?;
            let check = settings.check.as_ref()?;
            let result = client::ask(&self.masker, check, &run.agent.kind, settings.times.timeout).await;
            let Err(failure @ (Failure::Rejected(_) | Failure::Unanswered(_))) = &result else {
                self.note(&settings, &result);
                return None;
            };
            if self.watch_until(run, Instant::now() + START_RETRY).await.is_some() {
                let reason = format!("{} ended before it had passed its service check", run.agent.kind);
                return Some(Outcome::plain(Status::Done, exit_code::ERROR, reason));
            }
            if began.elapsed() < settings.times.wait && Instant::now() + settings.times.timeout < deadline {
                continue;
            }
            let moves = matches!(&*on_fail(run), "" | "restart");
            if moves && self.cluster.get()?.try_elsewhere(&run.resource, check).await == Some(true) {
                return Some(failed(check, failure));
            }
            self.note(&settings, &result);
            return None;
        }
    }

    async fn stop(&self, run: &Run, operation: impl Future<Output = Outcome>) -> Outcome {
        let (id, began) = (cib::base_name(&run.resource), Instant::now());
        self.upgrades.cancel(id).await;
        self.states.change(id, |it| it.is_monitored = false);
        let state = self.states.get(id);
        let check = self.settings_of(id).map_or(Some(state.check.clone()), |it| it.check).unwrap_or_default();
        let hints = StopHints {
            port: check.parse::<Check>().ok().and_then(|it| it.port()),
            kill_after: state.kill_after.filter(|_| check == state.check).map(|it| it.min(usable_time(run))),
        };
        self.systemd.set_stop_hints(&run.agent.kind, hints);
        let outcome = operation.await;
        if is_ok(&outcome) && !outcome.stderr.is_empty() {
            self.warn(format!("{id} was killed: {}", outcome.stderr));
        }
        self.forget(run);
        let failure = if is_ok(&outcome) { self.end_job(run, began).await } else { None };
        Outcome { executed: began.elapsed(), ..failure.unwrap_or(outcome) }
    }

    fn forget(&self, run: &Run) {
        self.states.change(cib::base_name(&run.resource), |it| *it = State::default());
    }

    /// Records a result, and reports what is new. Gives the state after it.
    pub(super) fn note(&self, settings: &UnitSettings, result: &Result<(), Failure>) -> State {
        let (id, check) = (&settings.resource, settings.check.as_deref().unwrap_or_default());
        if result.is_ok() {
            self.upgrades.note_passed_check(id);
        }
        let before = self.states.get(id);
        self.states.change(id, |it| it.note(check, result, settings.times.grace));
        let state = self.states.get(id);
        let issue = state.issue(id, check);
        if before.issue(id, check).map(|it| it.kind) != issue.clone().map(|it| it.kind) {
            self.changed.notify_one();
            issue.into_iter().for_each(|it| self.warn(it.text));
        }
        if let Some(cluster) = self.cluster.get().filter(|_| state.has_passed && !before.has_passed) {
            tokio::spawn(cluster.clone().forget_attempts(id.clone()));
        }
        state
    }

    fn warn(&self, text: String) {
        self.log(Severity::Warning, text);
    }
}
