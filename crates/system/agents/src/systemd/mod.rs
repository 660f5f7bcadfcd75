//! systemd units as resources (rules 4.6.1 to 4.6.7): what an action asks of systemd over D-Bus, and what its
//! answers mean. A start or stop is over when systemd announces the end of its job, a unit between two states
//! is looked at again when systemd announces a change: only a call that did not reach systemd is repeated.
//!
//! Everything is asynchronous and bounded by the operation's time limit, so a bus that hangs holds up nothing
//! but the operation that waits for it.

mod activity;
mod bus;
mod deadlock;
mod fallback;
pub mod logind;
mod overrides;
mod permits;
mod private_socket;
mod sender;
#[cfg(test)]
mod sender_tests;
mod snapshot;
mod stop;
#[cfg(test)]
mod tests;
pub mod units;
mod watch;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use platform::unit_guard::Guards;
use tokio::sync::oneshot;

use crate::process::wait_for;
use crate::run::readable;
use crate::{Outcome, Status, exit_code};
pub use activity::Activity;
use bus::{Bus, BusError, Signal, Signals, UnitState};
pub use fallback::Contact;
use overrides::Overrides;
pub use stop::StopHints;
use units::Unit;

/// What systemd gets beyond an operation's own time limit to end a job and say so (rule 4.6.4).
const SLACK: Duration = Duration::from_secs(5);

/// Pause between attempts to reach systemd while it or the bus restarts.
const RECONNECT: Duration = Duration::from_millis(250);

/// Time for a last look at a unit whose operation has failed, and for taking back its job.
const LAST_LOOK: Duration = Duration::from_secs(1);

/// Pacemaker 2 checks a starting unit at this interval, or at a tenth of the timeout if that is shorter.
const START_CHECK_INTERVAL: Duration = Duration::from_secs(2);

/// Time limit for what tools ask.
const QUESTION: Duration = Duration::from_secs(10);

/// The systemd of this host. Connects when it is first needed and again when the connection was lost.
#[derive(Clone, Default)]
pub struct Systemd(Arc<Inner>);

#[derive(Default)]
struct Inner {
    /// Address of the bus; none: the system's.
    address: Option<String>,
    /// In place of systemd's own.
    private_socket: Option<std::path::PathBuf>,
    bus: tokio::sync::Mutex<Option<Arc<Bus>>>,
    was_reached: AtomicBool,
    overrides: Overrides,
    guards: Guards,
    /// By the full name of the unit.
    stop_hints: Mutex<BTreeMap<String, StopHints>>,
}

impl std::fmt::Debug for Systemd {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Systemd").field("address", &self.0.address).finish_non_exhaustive()
    }
}

/// What an action is to systemd.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Task {
    Job(Verb),
    Monitor,
}

/// Kinds of jobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Verb {
    Start,
    Stop,
    Restart,
    Reload,
}

impl Task {
    fn of(action: &str) -> Option<Task> {
        Some(match action {
            "start" => Task::Job(Verb::Start),
            "stop" => Task::Job(Verb::Stop),
            "restart" => Task::Job(Verb::Restart),
            "reload" => Task::Job(Verb::Reload),
            "monitor" | "status" => Task::Monitor,
            _ => return None,
        })
    }
}

impl Verb {
    fn word(self) -> &'static str {
        match self {
            Verb::Start => "start",
            Verb::Stop => "stop",
            Verb::Restart => "restart",
            Verb::Reload => "reload",
        }
    }
}

/// The job that an operation waits for, for whoever gives up waiting.
type Waiting = Mutex<Option<String>>;

/// Result of a job that failed in nothing.
const DONE: &str = "done";

/// How a job ended.
enum JobEnd {
    /// systemd said so.
    Removed(String),
    /// Unseen; this is what a monitor of its unit finds now.
    Unseen(Outcome),
}

impl Systemd {
    /// Another bus and another directory for drop-ins than the system's.
    #[cfg(test)]
    fn at(address: &str, drop_ins: &std::path::Path) -> Systemd {
        Systemd(Arc::new(Inner {
            address: Some(address.to_owned()),
            private_socket: Some(drop_ins.with_file_name("private")),
            overrides: Overrides::below(drop_ins),
            guards: Guards::below(drop_ins),
            ..Inner::default()
        }))
    }

    /// Carries out one action of a resource. A start that follows one whose caller has died waits for that one's job, or
    /// reports its result, and does not start the unit again.
    pub async fn run(
        &self,
        kind: &str,
        action: &str,
        timeout: Duration,
        mut cancelled: Option<oneshot::Receiver<()>>,
    ) -> Outcome {
        let Some(task) = Task::of(action) else {
            let reason = format!("systemd units have no action {action}");
            return Outcome::plain(Status::Unsupported, exit_code::UNIMPLEMENTED, reason);
        };
        let Some(unit) = Unit::of(kind) else { return missing(kind, task) };
        let limit = if task == Task::Monitor { timeout } else { timeout.saturating_add(SLACK) };
        let (began, waiting) = (Instant::now(), Waiting::default());
        let mut outcome = tokio::select! {
            outcome = self.perform(&unit, task, timeout, &waiting) => outcome,
            () = tokio::time::sleep(limit) => self.late(&unit, action, timeout).await,
            Ok(()) = wait_for(&mut cancelled) => {
                self.take_back(&waiting).await;
                Outcome::plain(Status::Cancelled, exit_code::ERROR, "")
            }
        };
        self.0.overrides.forget_start(&unit);
        outcome.executed = began.elapsed();
        outcome
    }

    /// Names of the unit files that can be resources (rule 4.1.3); those of this host's directories if systemd
    /// cannot be asked.
    pub async fn list(&self) -> Vec<String> {
        let asked = async { self.bus().await?.unit_files().await };
        match tokio::time::timeout(QUESTION, asked).await {
            Ok(Ok(files)) => units::types(files),
            _ => units::types(units::files()),
        }
    }

    /// Whether there is such a unit (rule 4.6.2). False on a host without systemd. True while systemd is away: the action
    /// waits for it, and then finds out.
    pub async fn knows(&self, kind: &str) -> bool {
        self.describe(kind).await.map_or_else(|error| self.will_pass(&error), |found| found.is_some())
    }

    /// The description of a unit, none if there is no such unit. If systemd cannot be asked, what the unit's
    /// file says.
    pub async fn description(&self, kind: &str) -> Result<Option<String>, String> {
        match self.describe(kind).await {
            Ok(description) => Ok(description),
            Err(error) => match Unit::of(kind).and_then(|unit| units::description_in_file(&unit)) {
                Some(description) => Ok(Some(description)),
                None => Err(error.to_string()),
            },
        }
    }

    async fn describe(&self, kind: &str) -> Result<Option<String>, BusError> {
        let Some(unit) = Unit::of(kind) else { return Ok(None) };
        let asked = async {
            let bus = self.bus().await?;
            let path = bus.load(unit.example()).await?;
            let state = bus.state(&path).await?;
            let exists = matches!(state.load.as_str(), "loaded" | "masked");
            Ok(if exists { Some(bus.unit_text(&path, "Description").await?) } else { None })
        };
        let late = || BusError::Unavailable("it does not answer".to_owned());
        match tokio::time::timeout(QUESTION, asked).await.unwrap_or_else(|_| Err(late())) {
            Err(BusError::Refused { name, .. }) if is_missing(&name) => Ok(None),
            other => other,
        }
    }

    /// The connection, made if there is none.
    async fn bus(&self) -> Result<Arc<Bus>, BusError> {
        let mut known = self.0.bus.lock().await;
        if let Some(bus) = known.as_ref().filter(|bus| bus.is_open()) {
            return Ok(bus.clone());
        }
        let bus = Arc::new(self.connect().await?);
        *known = Some(bus.clone());
        self.0.was_reached.store(true, Ordering::Relaxed);
        Ok(bus)
    }

    /// Whether waiting may help: not on a host without systemd or D-Bus.
    fn will_pass(&self, error: &BusError) -> bool {
        let is_there = || self.0.address.is_none() && units::host_has_bus();
        error.is_transient() && (self.0.was_reached.load(Ordering::Relaxed) || is_there())
    }

    /// Repeats calls until systemd answers them (rule 4.6.8). The caller limits the time.
    async fn retry<T, F>(&self, calls: impl Fn(Arc<Bus>) -> F) -> Result<T, BusError>
    where
        F: Future<Output = Result<T, BusError>>,
    {
        loop {
            match async { calls(self.bus().await?).await }.await {
                Err(error) if self.will_pass(&error) => tracing::debug!(%error, "waiting for systemd"),
                answered => return answered,
            }
            tokio::time::sleep(RECONNECT).await;
        }
    }

    async fn perform(&self, unit: &Unit, task: Task, timeout: Duration, waiting: &Waiting) -> Outcome {
        let done = match task {
            Task::Monitor => self.monitor(unit).await,
            Task::Job(Verb::Stop) if unit.is_service() => self.stop_service(unit, timeout).await,
            Task::Job(verb) => self.change(unit, verb, timeout, waiting).await,
        };
        done.unwrap_or_else(|error| refused(unit, task, error))
    }

    /// The state of a unit, when it has one: a unit that is starting or stopping is waited for (rule 4.6.5).
    async fn monitor(&self, unit: &Unit) -> Result<Outcome, BusError> {
        self.retry(|bus| async move { settled(&bus, unit).await }).await
    }

    /// Has a job done and waits for its end (rule 4.6.4).
    async fn change(
        &self,
        unit: &Unit,
        verb: Verb,
        timeout: Duration,
        waiting: &Waiting,
    ) -> Result<Outcome, BusError> {
        let began = Instant::now();
        let (job, signals) = match self.0.overrides.interrupted_start(unit).filter(|_| verb == Verb::Start) {
            Some(job) => (job, None),
            None => {
                if let Some(refusal) = self.prepare(unit, verb).await? {
                    return Ok(refusal);
                }
                // if only the answer was lost, systemd merges the second job with the first
                let queue = |bus: Arc<Bus>| async move {
                    let signals = bus.signals();
                    Ok((bus.queue(verb.word(), unit.name()).await?, Some(signals)))
                };
                self.retry(queue).await?
            }
        };
        let queued = Instant::now();
        if verb == Verb::Start {
            self.0.overrides.note_start(unit, &job);
        }
        // a stop that was begun is better than one taken back
        if verb != Verb::Stop {
            *lock(waiting) = Some(job.clone());
        }
        let end = tokio::select! {
            end = self.end_of(&job, unit, signals) => end?,
            never = self.prevent_deadlock(unit, &job), if verb != Verb::Stop => match never {},
        };
        let is_stopped = verb == Verb::Stop && matches!(&end, JobEnd::Removed(result) if result == DONE);
        let mut outcome = job_outcome(unit, verb, end);
        if is_stopped {
            return self.after_stop(unit).await;
        }
        if !matches!(verb, Verb::Start | Verb::Restart) {
            return Ok(outcome);
        }
        if outcome.exit_code == exit_code::OK {
            let left = timeout.saturating_sub(began.elapsed());
            return self.after_start(unit, settling_time(queued.elapsed(), timeout).min(left)).await;
        }
        // after other results, such as a failed dependency, the exit status is that of an earlier run
        if outcome.exit_reason.ends_with("'failed'") {
            outcome.exit_reason.extend(self.exit_of(unit).await.map(|how| format!(": it {how}")));
        }
        Ok(outcome)
    }

    /// Sets or removes the drop-in and the permit before a job. Gives the outcome if there is to be no job.
    async fn prepare(&self, unit: &Unit, verb: Verb) -> Result<Option<Outcome>, BusError> {
        let look = |bus: Arc<Bus>| async move {
            let path = bus.load(unit.name()).await?;
            let name = permits::own_name(&bus, unit, &path).await?;
            Ok((name, bus.unit_text(&path, "LoadState").await?, bus.unit_text(&path, "Description").await?))
        };
        let ((name, load, description), overrides) = (self.retry(look).await?, &self.0.overrides);
        let change = match (verb, load.as_str()) {
            (Verb::Start | Verb::Restart, "not-found") => {
                return Ok(Some(missing(unit.kind(), Task::Job(verb))));
            }
            (Verb::Start | Verb::Restart, "masked") => return Ok(Some(masked(unit))),
            (Verb::Start | Verb::Restart, _) => overrides.set(unit),
            (Verb::Stop, _) => overrides.remove(unit, &description),
            (Verb::Reload, _) => None,
        };
        self.update_permit(&name, verb);
        if let Some(change) = change {
            self.retry(|bus| async move { overrides.publish(change, &bus).await }).await?;
        }
        Ok(None)
    }

    /// A start job is also done if a condition kept the unit from starting, and for most services as soon as their process
    /// exists. So the start has succeeded only if the unit is active now, and a service still is after `settling`.
    async fn after_start(&self, unit: &Unit, settling: Duration) -> Result<Outcome, BusError> {
        let mut found = self.monitor(unit).await?;
        let was_active = found.exit_code == exit_code::OK;
        if was_active && unit.is_service() {
            let _ = tokio::time::timeout(settling, self.until_down(unit)).await;
            found = self.monitor(unit).await?;
        }
        if found.exit_code != exit_code::NOT_RUNNING {
            return Ok(found);
        }
        let name = unit.name();
        let conditions_are_met =
            |bus: Arc<Bus>| async move { bus.conditions_are_met(&bus.load(name).await?).await };
        let kind = |bus: Arc<Bus>| async move { bus.service_text(&bus.load(name).await?, "Type").await };
        let why = match self.exit_of(unit).await {
            // systemd forgets both the conditions and the exit status of a unit that has ended well
            how if was_active || self.retry(conditions_are_met).await? => {
                format!("{} right after its start", how.as_deref().unwrap_or("ended by itself"))
            }
            _ if self.retry(kind).await.is_ok_and(|it| it == "oneshot") => {
                "is a job that has ended (Type=oneshot), or a condition in its unit file is not met"
                    .to_owned()
            }
            _ => "was not started, since a condition in its unit file is not met".to_owned(),
        };
        let reason = format!("{name} {why} (see 'systemctl status {}')", api::shell_word(name));
        Ok(Outcome::plain(Status::Done, exit_code::ERROR, reason))
    }

    async fn exit_of(&self, unit: &Unit) -> Option<String> {
        exit_of(&*self.bus().await.ok()?, unit).await
    }

    /// A stop is done as well when something has started the unit again at once, as a socket does that somebody uses.
    async fn after_stop(&self, unit: &Unit) -> Result<Outcome, BusError> {
        if self.monitor(unit).await?.exit_code != exit_code::OK {
            return Ok(Outcome::plain(Status::Done, exit_code::OK, ""));
        }
        let name = unit.name();
        let reason = format!(
            "{name} is active again after its stop: something else starts it, see 'TriggeredBy' in 'systemctl status {word}'",
            word = api::shell_word(name)
        );
        Ok(Outcome::plain(Status::Done, exit_code::ERROR, reason))
    }

    /// Waits until a job has gone. Where its end may have gone unseen, the job is looked for, and if it is not
    /// there any more the unit itself is. `signals`: all since before it was queued, if this process has queued it.
    async fn end_of(&self, job: &str, unit: &Unit, mut signals: Option<Signals>) -> Result<JobEnd, BusError> {
        let look = |bus: Arc<Bus>| async move {
            let signals = bus.signals();
            Ok((bus.job_of(&bus.load(unit.name()).await?).await? == job).then_some(signals))
        };
        loop {
            if let Some(signals) = &mut signals
                && let Some(result) = result_of(job, signals).await
            {
                return Ok(JobEnd::Removed(result));
            }
            signals = self.retry(look).await?;
            if signals.is_none() {
                return self.monitor(unit).await.map(JobEnd::Unseen);
            }
        }
    }

    /// Nobody waits for a job any more: it is not to happen.
    async fn take_back(&self, waiting: &Waiting) {
        let Some(job) = lock(waiting).take() else { return };
        let job = job.as_str();
        // a job that has ended meanwhile cannot be taken back
        let _ = tokio::time::timeout(LAST_LOOK, self.retry(|bus| async move { bus.cancel(job).await })).await;
    }

    /// The operation's time is up; what the unit is now helps to see why.
    async fn late(&self, unit: &Unit, action: &str, timeout: Duration) -> Outcome {
        let look = async {
            let bus = self.bus().await?;
            let path = bus.load(unit.name()).await?;
            bus.state(&path).await
        };
        let state = match tokio::time::timeout(LAST_LOOK, look).await {
            Ok(Ok(state)) => format!("systemd unit {} is {}", unit.kind(), state.active),
            Ok(Err(error)) if error.is_transient() => format!("No DBus connection: {error}"),
            _ => "systemd does not answer".to_owned(),
        };
        let reason = format!("{action} did not complete within {}: {state}", readable(timeout));
        Outcome::plain(Status::TimedOut, exit_code::ERROR, reason)
    }
}

/// Looks at a unit until it is in a state that means something.
async fn settled(bus: &Bus, unit: &Unit) -> Result<Outcome, BusError> {
    let mut signals = bus.signals();
    let mut watch = None;
    loop {
        let path = bus.load(unit.name()).await?;
        let state = bus.state(&path).await?;
        if let Some(mut outcome) = meaning(&state) {
            if state.active == "failed" && outcome.exit_code == exit_code::NOT_RUNNING {
                outcome.exit_reason.extend(exit_of(bus, unit).await.map(|how| format!(": it {how}")));
            }
            return Ok(outcome);
        }
        match &watch {
            // and look again: it may have changed in this moment
            None => watch = Some(bus.watch(&path).await?),
            Some(_) => signals.change_of(&path).await?,
        }
    }
}

/// How long a service is watched after a start job that took `elapsed`: until Pacemaker's next check (rule 4.6.4).
fn settling_time(elapsed: Duration, timeout: Duration) -> Duration {
    let interval = START_CHECK_INTERVAL.min(timeout / 10);
    let into_interval = elapsed.as_nanos().checked_rem(interval.as_nanos()).unwrap_or(0);
    interval - Duration::from_nanos(u64::try_from(into_interval).unwrap_or(0))
}

/// How the main process of a service has ended, such as "exited with status 3", if systemd still knows.
async fn exit_of(bus: &Bus, unit: &Unit) -> Option<String> {
    if !unit.is_service() {
        return None;
    }
    match bus.main_exit(&bus.load(unit.name()).await.ok()?).await.ok()? {
        (libc::CLD_EXITED, status) => Some(format!("exited with status {status}")),
        (libc::CLD_KILLED | libc::CLD_DUMPED, signal) => Some(format!("was killed by signal {signal}")),
        _ => None,
    }
}

/// Waits for the result of a job; none as soon as a signal may have been missed.
async fn result_of(job: &str, signals: &mut Signals) -> Option<String> {
    loop {
        match signals.next().await.ok()? {
            Signal::JobRemoved { path, result } if path == job => return Some(result),
            Signal::Restarted => return None,
            _ => {}
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Rule 4.6.3; none for a unit between two states. The unit's file does not matter: it may be gone while the unit
/// runs, or appear between the probe and the start.
fn meaning(state: &UnitState) -> Option<Outcome> {
    Some(match state.active.as_str() {
        "active" | "reloading" | "refreshing" => Outcome::plain(Status::Done, exit_code::OK, ""),
        "activating" | "deactivating" => return None,
        other => Outcome::plain(Status::Done, exit_code::NOT_RUNNING, other),
    })
}

/// Rule 4.6.4.
fn job_outcome(unit: &Unit, verb: Verb, end: JobEnd) -> Outcome {
    let ok = Outcome::plain(Status::Done, exit_code::OK, "");
    let (kind, word) = (unit.kind(), verb.word());
    let failed = |status, reason: String| Outcome::plain(status, exit_code::ERROR, reason);
    match end {
        JobEnd::Removed(result) if result == DONE => ok,
        JobEnd::Removed(result) => {
            let status = if result == "timeout" { Status::TimedOut } else { Status::Error };
            failed(status, format!("systemd job to {word} unit {kind} ended with result '{result}'"))
        }
        JobEnd::Unseen(found) if (found.exit_code == exit_code::OK) == (verb != Verb::Stop) => ok,
        JobEnd::Unseen(found) => {
            let state = if verb == Verb::Stop { "active" } else { &found.exit_reason };
            failed(Status::Error, format!("after the systemd job to {word} unit {kind}, the unit is {state}"))
        }
    }
}

/// Rule 4.6.6.
fn refused(unit: &Unit, task: Task, error: BusError) -> Outcome {
    let reason = match error {
        BusError::Refused { name, .. } if is_missing(&name) => return missing(unit.kind(), task),
        BusError::Refused { name, .. } if name.ends_with(".UnitMasked") => return masked(unit),
        BusError::Refused { name, text } if name.ends_with(".JobTypeNotApplicable") => {
            return Outcome::plain(Status::Unsupported, exit_code::UNIMPLEMENTED, text);
        }
        BusError::Refused { text, .. } => text,
        unreachable => format!("No DBus connection: {unreachable}"),
    };
    Outcome::plain(Status::Error, exit_code::ERROR, reason)
}

/// Errors that tell that there is no such unit; the last is systemd's answer to a name that cannot be one.
fn is_missing(error: &str) -> bool {
    [".NoSuchUnit", ".LoadFailed", ".InvalidName", ".InvalidArgs"].iter().any(|end| error.ends_with(end))
}

/// What is not there is stopped.
fn missing(kind: &str, task: Task) -> Outcome {
    if task == Task::Job(Verb::Stop) {
        return Outcome::plain(Status::Done, exit_code::OK, "");
    }
    Outcome::plain(Status::NotInstalled, exit_code::INSTALLED, format!("systemd unit {kind} not found"))
}

fn masked(unit: &Unit) -> Outcome {
    let reason =
        format!("systemd unit {} is masked: systemctl unmask {}", unit.kind(), api::shell_word(unit.name()));
    Outcome::plain(Status::NotInstalled, exit_code::INSTALLED, reason)
}
