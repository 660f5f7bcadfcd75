//! The stop of a unit, with what its service check has found (rules 4.6.12, 4.6.17, 4.6.18).

use agents::systemd::StopHints;
use agents::{Outcome, Run, Status, exit_code};
use change::service_check::Check;
use tokio::time::Instant;

use super::Units;
use super::hang::{Hang, Subject, examine, inspect};
use super::operations::{is_ok, usable_time};
use super::state::State;

fn port_of(check: &str) -> Option<u16> {
    check.parse::<Check>().ok()?.port()
}

impl Units {
    pub(super) async fn stop(&self, run: &Run, operation: impl Future<Output = Outcome>) -> Outcome {
        let (id, unit, began) = (cib::base_name(&run.resource), &run.agent.kind, Instant::now());
        self.upgrades.cancel(id).await;
        self.states.change(id, |it| it.is_monitored = false);
        let hang = self.hang_of(id, unit).await;
        let kill_after = hang.as_ref().map(|it| it.grace.unwrap_or(run.timeout).min(usable_time(run)));
        let port = match &hang {
            Some(hang) => port_of(&hang.check).filter(|_| hang.has_port),
            None => self.own_port(id).await,
        };
        self.systemd.set_stop_hints(unit, StopHints { port, kill_after });
        let hang = match hang {
            None => self.strays(id, run.timeout).await,
            found => found,
        };
        let mut outcome = operation.await;
        if let Some(hang) = hang.filter(|_| is_ok(&outcome)) {
            let kill_at = began + kill_after.unwrap_or(run.timeout);
            match self.await_end(run, &hang, kill_at, began + run.timeout).await {
                Ok(false) => {}
                Ok(true) => {
                    outcome.stderr = "its service had hung, and its stop left processes running".to_owned()
                }
                Err(reason) => {
                    let before = if hang.spares_unit { "runs outside its unit" } else { "had hung" };
                    let reason = format!("{unit} {before}, and may have survived its stop: {reason}");
                    outcome = Outcome::plain(Status::Done, exit_code::ERROR, reason);
                }
            }
        }
        if !is_ok(&outcome) {
            // the hang stays on record, so that a repeated stop needs the same evidence
            self.states.change(id, |it| it.reset(""));
            return Outcome { executed: began.elapsed(), ..outcome };
        }
        if !outcome.stderr.is_empty() {
            self.warn(format!("{id} was killed: {}", outcome.stderr));
        }
        self.states.change(id, |it| *it = State::default());
        let failure = self.end_job(run, began).await;
        Outcome { executed: began.elapsed(), ..failure.unwrap_or(outcome) }
    }

    /// A hang no longer counts if its check has been changed or removed, because that check may have been wrong.
    async fn hang_of(&self, id: &str, unit: &str) -> Option<Hang> {
        let (state, scoped) = (self.states.get(id), self.settings.check_of(id));
        // release 0.6.0, and a monitor that was cancelled at that moment, leave only the grace period
        if let Some(grace) = state.kill_after.filter(|_| state.hang.is_none()) {
            let subject = match scoped.as_ref().filter(|it| it.check == state.check) {
                Some(scoped) => Subject::of(scoped, false),
                None => Subject::single(id, unit, &state.check, grace),
            };
            self.record_hang(subject).await;
        }
        // a deleted resource has no settings, and neither has a stop that is resumed before the first join
        let is_configured = self.settings.of(id).is_some();
        self.states
            .get(id)
            .hang
            .filter(|hang| !is_configured || scoped.is_some_and(|it| it.check == hang.check))
    }

    /// The port of the unit's own check, unless another unit of its group holds it.
    async fn own_port(&self, id: &str) -> Option<u16> {
        let Some(own) = self.settings.of(id) else { return port_of(&self.states.get(id).check) };
        let port = port_of(own.check.as_ref()?)?;
        let mut others = self.settings.units();
        others
            .retain(|it| it.group.is_some() && it.group == own.group && it.resource != id && it.is_service());
        if others.is_empty() {
            return Some(port);
        }
        let is_held =
            move || others.iter().filter_map(|it| inspect(&it.unit)).any(|it| it.service().listens_on(port));
        (examine(is_held).await != Some(true)).then_some(port)
    }
}
