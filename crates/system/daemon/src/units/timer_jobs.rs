//! The stop of a timer covers its job (rule 4.6.15), which would otherwise go on while the timer starts on another host.

use std::time::Duration;

use agents::{Outcome, Run, Status, exit_code};
use api::Severity;
use platform::unit::{Location, Unit};
use tokio::time::{Instant, sleep, timeout, timeout_at};

use super::operations::is_ok;
use super::{PATIENCE, Units};

/// Between two looks at the job.
const POLL: Duration = Duration::from_millis(500);

/// The end of the operation's timeout that is kept for stopping the job, and the end of that for killing it. Each is at most half.
const FOR_STOP: Duration = Duration::from_secs(120);
const FOR_KILL: Duration = Duration::from_secs(20);

async fn inspect(name: &str) -> Option<Unit> {
    let name = name.to_owned();
    timeout(PATIENCE, agents::worker::run(move || Unit::inspect(&name))).await.ok()?.ok()
}

/// A job with `RemainAfterExit=yes` stays active after its work.
fn is_working(job: &Unit) -> bool {
    job.is_active() && job.get("SubState") != "exited"
}

impl Units {
    /// Call it after the timer has stopped. Gives the failure of the operation, if the job may still run.
    pub(super) async fn end_job(&self, run: &Run, began: Instant) -> Option<Outcome> {
        let timer = &run.agent.kind;
        if !timer.ends_with(".timer") && !timer.ends_with(".path") {
            return None;
        }
        // only the known settings cover a resource that has just been deleted
        let known = self.settings.of(&run.resource);
        self.refresh_settings(run.timeout, true).await;
        let wait = self.settings.of(&run.resource).or(known)?.job_wait?;
        let (deadline, for_stop) = (began + run.timeout, FOR_STOP.min(run.timeout / 2));
        let end = async {
            let job = loop {
                match inspect(timer).await {
                    Some(unit) => break unit.job(),
                    None => sleep(POLL).await,
                }
            };
            let Some(job) = job else { return true };
            self.await_job(&job, (began + wait).min(deadline - for_stop)).await;
            // the end of a container's client says nothing about the container
            let is_outside = inspect(&job)
                .await
                .filter(is_working)
                .is_some_and(|it| matches!(it.service().locate(None), Location::Outside(_)));
            let kill_at = deadline - FOR_KILL.min(for_stop / 2);
            // also for an idle job: that cancels a start which is still queued
            let stop =
                self.systemd.run(&job, "stop", kill_at.saturating_duration_since(Instant::now()), None);
            if timeout_at(kill_at, stop).await.is_ok_and(|it| is_ok(&it)) {
                return true;
            }
            self.kill_job(&job).await;
            !is_outside
        };
        let reason = format!("the job of {timer} may still be running");
        let has_ended = timeout_at(deadline, end).await.unwrap_or(false);
        (!has_ended).then(|| Outcome::plain(Status::Done, exit_code::ERROR, reason))
    }

    async fn await_job(&self, job: &str, until: Instant) {
        let mut is_announced = false;
        while inspect(job).await.is_none_or(|it| is_working(&it)) {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return self.log(
                    Severity::Warning,
                    format!("{job} has not finished in time, and is stopped with its timer"),
                );
            }
            if !std::mem::replace(&mut is_announced, true) {
                self.log(
                    Severity::Notice,
                    format!("the stop of its timer waits up to {} s for {job}", left.as_secs()),
                );
            }
            sleep(POLL.min(left)).await;
        }
    }

    /// Returns when none of its processes is left.
    async fn kill_job(&self, job: &str) {
        loop {
            match inspect(job).await.map(|it| it.service().processes()) {
                Some(Ok(all)) if all.is_empty() => return,
                Some(Ok(all)) => {
                    all.iter().filter(|it| it.is_alive()).for_each(|it| agents::process::kill(it.pid, false))
                }
                _ => {}
            }
            sleep(POLL).await;
        }
    }
}
