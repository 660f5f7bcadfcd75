//! The stop of a service (rule 4.6.12). systemd reports a stop job as done also if it has given up, so a stop that was cut short
//! succeeds only if the service is shown to have ended. For a hung service, the caller asks for more evidence after any stop (rule 4.6.17).

use std::time::Duration;

use platform::process::Identity;
use platform::unit::{Location, Service};
use tokio::time::{Instant, sleep};

use super::bus::BusError;
use super::snapshot::Snapshot;
use super::units::Unit;
use super::{RECONNECT, Systemd, Verb, Waiting, lock};
use crate::{Outcome, Status, exit_code, process, worker};

/// Between two looks at the processes that are left after a stop.
const POLL: Duration = Duration::from_millis(100);

/// What the service check knows about a service that is about to be stopped.
#[derive(Clone, Copy, Debug, Default)]
pub struct StopHints {
    /// The TCP port that it asks.
    pub port: Option<u16>,
    /// The service hangs, and is killed if it has been stopping for so long.
    pub kill_after: Option<Duration>,
}

fn kill(processes: &[Identity]) -> bool {
    let alive = Vec::from_iter(processes.iter().filter(|it| it.is_alive()));
    alive.iter().for_each(|it| process::kill(it.pid, false));
    !alive.is_empty()
}

/// Waits until the control group is empty. Returns whether it has killed a process, or else what is left at the deadline.
async fn empty_group(service: &Service, may_kill: bool, deadline: Instant) -> Result<bool, String> {
    let mut has_killed = false;
    loop {
        let left = match service.processes() {
            Ok(all) if all.is_empty() => return Ok(has_killed),
            Ok(all) => {
                has_killed |= may_kill && kill(&all);
                format!("process {} is still running", all[0].pid)
            }
            Err(error) => format!("its control group cannot be read: {error}"),
        };
        if Instant::now() >= deadline {
            return Err(left);
        }
        sleep(POLL).await;
    }
}

/// For a service that may live outside the control group.
fn may_have_survived(before: &Service, after: &Snapshot, location: &Location) -> bool {
    // a client that had to be killed was still waiting for its service, whatever the stop command has returned
    let is_vouched_for = after.has_finished_commands && *location == Location::Unknown;
    // a job of Type=oneshot works before its unit is active
    let has_run = after.was_active || before.is_executing && matches!(location, Location::Outside(_));
    after.is_cut_short && has_run && !is_vouched_for
}

impl Systemd {
    /// They apply to the next stop of this unit.
    pub fn set_stop_hints(&self, kind: &str, hints: StopHints) {
        lock(&self.0.stop_hints).extend(Unit::of(kind).map(|it| (it.name().to_owned(), hints)));
    }

    /// After a success, the standard error says why processes were killed, if any were.
    pub(super) async fn stop_service(&self, unit: &Unit, timeout: Duration) -> Result<Outcome, BusError> {
        let deadline = Instant::now() + timeout;
        let hints = lock(&self.0.stop_hints).remove(unit.name()).unwrap_or_default();
        // it may have stopped already, and the reload before the job discards the results of its commands
        let before = match self.snapshot(unit).await {
            // such an error can look like that for a missing unit, which counts as stopped
            Err(BusError::Refused { .. }) => {
                return self.change(unit, Verb::Stop, timeout, &Waiting::default()).await;
            }
            other => other?,
        };
        let service = before.service.clone();
        let location = worker::run(move || service.locate(hints.port)).await;
        let (mut has_killed, waiting) = (false, Waiting::default());
        let outcome = tokio::select! {
            biased;
            never = self.kill_if_hung(unit, &before, &location, hints, &mut has_killed) => match never {},
            outcome = self.change(unit, Verb::Stop, timeout, &waiting) => outcome?,
        };
        if outcome.exit_code != exit_code::OK {
            return Ok(outcome);
        }
        let service = before.service.clone();
        let after = if before.stage == "failed" { before } else { self.snapshot(unit).await? };
        let failed = |text: String| {
            Outcome::plain(
                Status::Done,
                exit_code::ERROR,
                format!("the stop of {} was cut short, and {text}", unit.name()),
            )
        };
        if let Some(doubt) = location.doubt().filter(|_| may_have_survived(&service, &after, &location)) {
            return Ok(failed(format!("its service may still be running: the unit {doubt}")));
        }
        let is_broken = hints.kill_after.is_some() || after.stage == "failed";
        let still_serves = || is_broken && hints.port.is_some_and(|it| service.listens_on(it));
        if has_killed || after.is_cut_short || !service.spares_children || still_serves() {
            match empty_group(&service, service.kill_ban.is_none() || hints.kill_after.is_some(), deadline)
                .await
            {
                Ok(more) => has_killed |= more,
                Err(left) => return Ok(failed(left)),
            }
        }
        if after.is_cut_short {
            // a repeated stop could no longer see where the service has lived
            let _ = self.retry(|bus| async move { bus.reset_failed(unit.name()).await }).await;
        }
        let stderr = match hints.kill_after {
            _ if !has_killed => "",
            Some(_) => "it did not answer its check, and did not stop in time",
            None => "systemd had left some of its processes running",
        };
        Ok(Outcome { stderr: stderr.to_owned(), ..outcome })
    }

    async fn snapshot(&self, unit: &Unit) -> Result<Snapshot, BusError> {
        self.retry(|bus| async move { Snapshot::take(&bus, unit.name()).await }).await
    }

    /// A stop command may be the only way to end the service, so it is spared unless the service is known to be in the unit.
    async fn kill_if_hung(
        &self,
        unit: &Unit,
        before: &Snapshot,
        location: &Location,
        hints: StopHints,
        has_killed: &mut bool,
    ) -> ! {
        let Some(grace) = hints.kill_after.filter(|_| !matches!(location, Location::Outside(_))) else {
            std::future::pending::<!>().await
        };
        let all = || before.service.processes().unwrap_or_default();
        let servers = if before.runs_command { Vec::new() } else { all() };
        let stage = async || {
            let ask = self
                .retry(|bus| async move { bus.unit_text(&bus.load(unit.name()).await?, "SubState").await });
            ask.await.unwrap_or_default()
        };
        while !matches!(&*stage().await, "stop" | "stop-sigterm" | "final-sigterm") {
            sleep(RECONNECT).await;
        }
        sleep(grace).await;
        loop {
            // listed first, so that it has no command of a later stage
            let processes = all();
            *has_killed |= match &*stage().await {
                "stop" if *location != Location::Confirmed => kill(&servers),
                // not `stop-post`: the service has ended by then, and its cleanup runs
                "stop" | "stop-sigterm" | "final-sigterm" => kill(&processes),
                _ => false,
            };
            sleep(RECONNECT).await;
        }
    }
}
