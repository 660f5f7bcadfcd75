//! Rewinds and new copies. Each leaves the server stopped, for the next pass to start it.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::os::fd::AsFd;
use std::process::{Command, Stdio};

use postgresql_rule::{Answer, CopyStep, Rule};
use postgresql_types::{LayoutFault, Problem, Report, State};

use super::copy::{self, Plan};
use super::{Backoff, logs, volumes};
use crate::data::{self, Condition};
use crate::instance::{Instance, Role};
use crate::notes::{self, Durable, Volatile};
use crate::process::seconds;
use crate::promote::Obstacle;
use crate::query::{Access, Server};
use crate::server;
use crate::storage::{layout, swap};

/// After so many complete copies of one primary that have not led to streaming, the cause is not in the data.
const USELESS_COPIES: u32 = 2;

pub struct Upstream {
    pub server: Server,
    pub answer: Answer,
}

#[derive(Default)]
pub struct Repairs {
    /// The primary's timeline, to which the following belong.
    timeline: u32,
    has_rewound: bool,
    copies: u32,
    /// A session whose temporary slot keeps the primary's WAL, until the new copy streams.
    holder: Option<Server>,
}

/// Runs a repair program, which holds the job's lock too. `on_progress` gets each of its percentages.
pub(super) fn run(
    instance: &Instance,
    command: &mut Command,
    mut on_progress: impl FnMut(u8),
) -> io::Result<()> {
    let lock = File::from(io::stdin().as_fd().try_clone_to_owned()?);
    let mut child = command.stdin(lock).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()?;
    let mut error = None;
    for line in
        child.stderr.take().into_iter().flat_map(|it| BufReader::new(it).split(b'\n').map_while(Result::ok))
    {
        let line = String::from_utf8_lossy(&line);
        match line.split_once("%)").and_then(|it| it.0.rsplit_once('(')?.1.parse().ok()) {
            Some(percent) => on_progress(percent),
            None => instance.log(&line),
        }
        error = error.or_else(|| line.contains("error: ").then(|| line.into_owned()));
    }
    let status = child.wait()?;
    if status.success() { Ok(()) } else { Err(io::Error::other(error.unwrap_or_else(|| status.to_string()))) }
}

fn stop_server(instance: &Instance, state: State) -> io::Result<()> {
    instance.set_role(Role::Repair)?;
    server::stop(&instance.layout().datadir, seconds(600))?;
    instance.publish(&Report::new(state), None);
    Ok(())
}

pub(super) fn source(instance: &Instance, primary: &Upstream) -> String {
    let more = [("dbname", "postgres"), ("target_session_attrs", "primary"), ("connect_timeout", "10")];
    instance.conninfo(&primary.answer.name, "systole-repair", &more)
}

impl Repairs {
    pub fn succeeded(&mut self, instance: &Instance) -> io::Result<()> {
        *self = Repairs::default();
        instance.durable.clear(Durable::Unproven)?;
        [Volatile::Repairs, Volatile::Failed].into_iter().try_for_each(|it| instance.volatile.clear(it))
    }

    /// A copy that makes no progress must not fill the primary's disk.
    pub fn release_wal(&mut self) {
        self.holder = None;
    }

    pub fn with_failure(&self, instance: &Instance, report: Report) -> Report {
        let failure = Backoff::read(instance, Volatile::Repairs);
        failure.into_iter().fold(report, |report, it| report.with_problem(Problem::RepairFailed, it.text))
    }

    /// Whether a repair may begin. Otherwise `report` is published, with the reason.
    fn may_begin(&mut self, instance: &Instance, primary: &Upstream, report: &Report) -> io::Result<bool> {
        let timeline = primary.answer.history.timeline;
        if self.timeline != timeline {
            // failures with an earlier primary say nothing about this one
            if self.timeline != 0 {
                instance.volatile.clear(Volatile::Repairs)?;
            }
            *self = Repairs { timeline, ..Repairs::default() };
        }
        let is_due = Backoff::read(instance, Volatile::Repairs).is_none_or(|it| it.is_over);
        let obstacle = match instance.condition()? {
            Condition::Foreign(why) => report.clone().with_problem(Problem::Foreign, why),
            Condition::Missing(why) => report.clone().with_problem(Problem::MissingVolume, why),
            _ if !is_due || !instance.is_managed() => self.with_failure(instance, report.clone()),
            _ => return Ok(true),
        };
        instance.publish(&obstacle, None);
        Ok(false)
    }

    pub fn rewind(&mut self, instance: &Instance, primary: &mut Upstream, report: Report) -> io::Result<()> {
        if self.has_rewound && self.timeline == primary.answer.history.timeline {
            return self.copy(instance, primary, report, "a rewind has not helped").map(drop);
        }
        if !self.may_begin(instance, primary, &report)? {
            return Ok(());
        }
        if let Some((problem, text)) = against_rewind(instance, primary)? {
            instance.publish(&report.with_problem(problem, text), None);
            return Ok(());
        }
        instance.log(format!("rewinding from {}", primary.answer.name));
        let [timeline] = primary.server.session.row("SELECT timeline_id FROM pg_control_checkpoint()")?;
        if timeline != primary.answer.history.timeline.to_string() {
            primary.server.checkpoint(seconds(3600))?;
        }
        // the second one records how far this copy has replayed, which is as far as pg_rewind looks
        if let Ok(mut own) = instance.connect(&instance.name, Access::Plain, seconds(10)) {
            own.checkpoint(seconds(3600)).and_then(|()| own.checkpoint(seconds(3600)))?;
        }
        stop_server(instance, State::Rewinding)?;
        self.has_rewound = true;
        if let Err(error) = rewind(instance, primary) {
            instance.log(format!("cannot rewind: {error}"));
        }
        Ok(())
    }

    /// Gives whether there is a new copy.
    pub fn copy(
        &mut self,
        instance: &Instance,
        primary: &mut Upstream,
        report: Report,
        why: &str,
    ) -> io::Result<bool> {
        if !self.may_begin(instance, primary, &report)? {
            return Ok(false);
        }
        let useless = (Problem::RepairStopped, format!("{why}, also after {USELESS_COPIES} new copies"));
        let plan =
            match if self.copies < USELESS_COPIES { Plan::make(instance, primary) } else { Ok(Err(useless)) }
            {
                Ok(Err((problem, text))) => {
                    instance.publish(&report.with_problem(problem, text), None);
                    return Ok(false);
                }
                Ok(Ok(plan)) => Ok(plan),
                Err(error) => Err(error),
            };
        instance.log(format!("copying from {}: {why}", primary.answer.name));
        let copied = plan.and_then(|plan| {
            plan.make_room(instance, primary).and_then(|()| self.replace_data(instance, primary, &plan))
        });
        match copied {
            Ok(()) => {
                self.copies += 1;
                instance.volatile.clear(Volatile::Repairs).map(|()| true)
            }
            Err(error) => {
                Backoff::note(instance, Volatile::Repairs, &format!("the new copy has failed: {error}"))
                    .map(|()| false)
            }
        }
    }

    fn replace_data(&mut self, instance: &Instance, primary: &Upstream, plan: &Plan) -> io::Result<()> {
        for step in Rule::COMPLETE.copy_steps() {
            match step {
                CopyStep::StopServer => stop_server(instance, State::Copying)?,
                CopyStep::Fetch => {
                    plan.fetch(instance, primary)?;
                    self.holder = hold_wal(instance, primary).ok();
                }
                CopyStep::SetAside => swap::set_aside(&instance.storage(), &mut data::rename)?,
                CopyStep::Install => swap::install(&instance.storage(), &mut data::rename)?,
            }
        }
        Ok(())
    }

    /// After a crash during a transaction with many subtransactions, no standby accepts connections until it sees a shutdown
    /// checkpoint. Only the server that has led this timeline has all of it, and may add one.
    pub fn recover_alone(&mut self, instance: &Instance) -> io::Result<()> {
        if Backoff::read(instance, Volatile::Repairs).is_some_and(|it| !it.is_over) {
            return Ok(());
        }
        instance.log(
            "finishing the crash recovery in single-user mode, because the standby accepts no connections",
        );
        stop_server(instance, State::Recovering)?;
        instance.durable.set(Durable::Signal, "")?;
        notes::remove(&instance.data("standby.signal"))?;
        let mut single = instance.postgres(&["--single"]);
        let (log, _) = instance.log_file()?;
        let status = single.arg("template1").stdout(Stdio::null()).stderr(log).status()?;
        instance.restore_signal()?;
        if status.success() {
            Ok(())
        } else {
            Backoff::note(instance, Volatile::Repairs, "the recovery in single-user mode has failed")
        }
    }
}

/// `pg_rewind` deletes all files in a volume that the primary lacks, and creates no directory for a tablespace.
fn against_rewind(instance: &Instance, primary: &mut Upstream) -> io::Result<Option<Obstacle>> {
    let (own, awaited) = (instance.storage().volumes()?, volumes::awaited(instance, &mut primary.server)?);
    if let Some(obstacle) = volumes::provide(instance, &awaited) {
        return Ok(Some(obstacle));
    }
    for root in awaited.iter().filter(|it| !own.contains(it)) {
        if let Some(obstacle) = copy::occupied(instance, root)? {
            return Ok(Some(obstacle));
        }
    }
    let shared = own.iter().find(|it| layout::is_shared(it));
    Ok(shared.map(|it| (Problem::RepairStopped, LayoutFault::Shared.text(it))))
}

fn rewind(instance: &Instance, primary: &Upstream) -> io::Result<()> {
    let (control, own) = (instance.control()?, instance.stored_timeline()?);
    let is_15 = fs::read_to_string(instance.data("PG_VERSION"))?.trim() == "15";
    // pg_rewind would overlook the changes after that position, or take the wrong timeline
    let is_recorded = control.state == "shut down in recovery"
        && control.consistent.timeline == own
        && !primary.answer.history.contains(control.consistent)
        && (!is_15 || control.checkpoint_timeline == own);
    if !is_recorded {
        return Err(io::Error::other("the control file does not show how far this copy has diverged"));
    }
    instance.storage().require_whole()?;
    instance.durable.set(Durable::Broken, "")?;
    let mut command = instance.program("pg_rewind");
    command
        .args(["--no-ensure-shutdown", "--source-server", &source(instance, primary), "-D"])
        .arg(&instance.layout().datadir);
    logs::keep_through(instance, || run(instance, &mut command, |_| {}))?;
    if !instance.data("backup_label").exists() {
        instance.durable.clear(Durable::Broken)?;
        return Err(io::Error::other("pg_rewind has found nothing to do"));
    }
    instance.durable.set(Durable::Unproven, "")?;
    instance.restore_signal()?;
    instance.durable.clear(Durable::Broken)
}

/// A large copy first replays the WAL of its own making, while the primary may write more than it keeps.
fn hold_wal(instance: &Instance, primary: &Upstream) -> io::Result<Server> {
    let mut holder = instance.connect(&primary.answer.name, Access::Plain, seconds(10))?;
    // the slot must not outlast a host that loses power
    holder
        .session
        .run("SET tcp_keepalives_idle = 10; SET tcp_keepalives_interval = 5; SET tcp_keepalives_count = 4")?;
    holder
        .session
        .run("SELECT pg_create_physical_replication_slot('systole_copy_' || pg_backend_pid(), true, true)")?;
    Ok(holder)
}
