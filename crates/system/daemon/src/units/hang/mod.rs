//! A service that was found hung counts as stopped only when it is shown to have ended (rule 4.6.17).
//!
//! [`observe`] records where the service runs while it still hangs. After each stop that systemd has reported as done, by whichever
//! path, [`verdict::judge`] compares that record with what is left. Without a hang, only a server that has left its unit is
//! recorded, just before the stop (rule 4.6.18).

mod observe;
mod verdict;

use std::net::SocketAddr;
use std::time::Duration;

use agents::{Run, worker};
use change::check_scope::ScopedCheck;
use platform::process::Identity;
use platform::unit::{Sockets, Unit, processes_in};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, timeout};

use super::client;
use super::{PATIENCE, Units};
pub(super) use observe::Subject;
use verdict::{Evidence, Verdict};

/// Between two looks at what is left after a stop.
const POLL: Duration = Duration::from_millis(200);

/// A stop command may return just before its service has ended. Processes outside the unit get at least so long.
const LINGER: Duration = Duration::from_secs(10);

/// What is known about one unit of a hung service. The next daemon reads it too: only add fields, with defaults.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Hang {
    /// The check that got no answer.
    pub check: String,
    /// Its processes are killed when it has been stopping for so long. Without it, the unit has its whole stop timeout.
    pub grace: Option<Duration>,
    control_group: String,
    /// The service has not hung, so the processes in its unit are left to systemd.
    #[serde(skip)]
    pub spares_unit: bool,
    /// The id and start time of each process that is known to be the service.
    processes: Vec<(u32, u64)>,
    /// Where a server outside the unit has listened.
    socket: Option<SocketAddr>,
    /// Nothing else can show its end, so the check must be refused after the stop.
    needs_refusal: bool,
    /// Only its stop command can end it, and the check cannot reach it once the other units have stopped.
    needs_clean_stop: bool,
    /// The server on the check's port is in this unit, or outside of all units that the check judges.
    pub has_port: bool,
}

impl Hang {
    /// Adds a later observation. The server may have closed its port since the first one.
    fn merge(&mut self, later: Hang) {
        self.processes.retain(|&(pid, started)| Identity { pid, started }.is_alive());
        self.processes.extend(later.processes);
        self.processes.sort_unstable();
        self.processes.dedup();
        self.socket = self.socket.or(later.socket);
        self.grace = later.grace;
    }

    fn look(&self) -> Evidence {
        let known = self.processes.iter().map(|&(pid, started)| Identity { pid, started });
        let is_open = |socket| Sockets::of_host().map_or(true, |all| all.has(socket));
        Evidence {
            in_unit: match self.spares_unit {
                true => Ok(Vec::new()),
                false => processes_in(&self.control_group).map_err(|error| error.to_string()),
            },
            survivors: known.filter(|it| it.is_alive()).collect(),
            open_socket: self.socket.filter(|it| is_open(*it)),
            answer: None,
            is_clean_stop: None,
        }
    }
}

/// A call that may hang on systemd or on a process.
pub(super) async fn examine<T: Send + 'static>(call: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    timeout(PATIENCE, worker::run(call)).await.ok()
}

/// With its type, which a resource may omit.
pub(super) fn inspect(kind: &str) -> Option<Unit> {
    Unit::inspect(agents::systemd::units::Unit::of(kind)?.name()).ok()
}

impl Units {
    /// Records for each unit of the subject that it may hang, and where it runs.
    pub(super) async fn record_hang(&self, subject: Subject) {
        let target = client::target(&subject.check, subject.timeout).await;
        let observed = subject.clone();
        let hangs = examine(move || observed.observe(target)).await.unwrap_or_else(|| subject.unobserved());
        for (member, hang) in subject.members.iter().zip(hangs) {
            self.states.change(&member.resource, |state| match &mut state.hang {
                Some(known) if known.check == hang.check => known.merge(hang),
                other => *other = Some(hang),
            });
        }
    }

    /// What the last stop of a service that has not hung must end: the servers that its units have started outside of themselves.
    /// They have `limit` for that, because an orderly shutdown can be slow.
    pub(super) async fn strays(&self, resource: &str, limit: Duration) -> Option<Hang> {
        let scoped = self.settings.check_of(resource)?;
        let subject = Subject::of(&scoped, true);
        subject.members.first().filter(|it| it.resource == resource)?;
        let target = client::target(&subject.check, subject.timeout).await?;
        let found = examine(move || subject.find_strays(Some(target))).await.filter(|it| !it.is_empty())?;
        let processes = found.iter().map(|it| (it.pid, it.started)).collect();
        Some(Hang { processes, grace: Some(limit), spares_unit: true, ..Hang::default() })
    }

    /// A check that passes ends the hang. After another answer nothing is killed early, but the end must still be shown.
    pub(super) fn note_answer(&self, scoped: &ScopedCheck, has_passed: bool) {
        for member in &scoped.members {
            self.states.change(&member.resource, |state| {
                state.hang = state.hang.take().filter(|_| !has_passed).map(|it| Hang { grace: None, ..it });
            });
        }
    }

    /// Call it when systemd has stopped the unit. Kills what is left in the unit from `kill_at` on, and returns whether it has.
    ///
    /// # Errors
    /// Why the service may still be running.
    pub(super) async fn await_end(
        &self,
        run: &Run,
        hang: &Hang,
        kill_at: Instant,
        deadline: Instant,
    ) -> Result<bool, String> {
        let linger = hang.grace.unwrap_or_default().max(LINGER);
        let (mut has_killed, mut empty_since) = (false, Instant::now());
        loop {
            match verdict::judge(hang, &self.gather(run, hang).await) {
                Verdict::Ended => return Ok(has_killed),
                Verdict::InUnit(left) if Instant::now() >= deadline => {
                    return Err(format!("process {} is still running", left[0].pid));
                }
                Verdict::InUnit(left) => {
                    for process in left.iter().filter(|it| Instant::now() >= kill_at && it.is_alive()) {
                        agents::process::kill(process.pid, false);
                        has_killed = true;
                    }
                    empty_since = Instant::now();
                }
                Verdict::NotShown(reason) if Instant::now() >= deadline.min(empty_since + linger) => {
                    return Err(reason);
                }
                Verdict::NotShown(_) => {}
            }
            sleep(POLL).await;
        }
    }

    async fn gather(&self, run: &Run, hang: &Hang) -> Evidence {
        let known = hang.clone();
        let Some(mut evidence) = examine(move || known.look()).await else {
            return Evidence { in_unit: Err("the lookup has timed out".to_owned()), ..Evidence::default() };
        };
        if hang.needs_refusal {
            let owner = self.settings.check_of(&run.resource).map(|it| it.owner.clone());
            let unit = owner.as_ref().map_or(&run.agent.kind, |it| &it.unit);
            let limit = owner.as_ref().map(|it| it.times).unwrap_or_default().timeout;
            evidence.answer = Some(client::ask(&self.masker, &hang.check, unit, limit).await);
        }
        if hang.needs_clean_stop {
            let unit = run.agent.kind.clone();
            evidence.is_clean_stop =
                examine(move || inspect(&unit)).await.flatten().map(|it| it.get("ActiveState") != "failed");
        }
        evidence
    }
}
