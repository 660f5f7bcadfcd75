//! The background process that does all that is slow, and publishes the report and the score. The monitor starts it. It ends with the
//! next action, or when the monitors stop, as they do in maintenance.

mod access;
mod backlog;
mod checks;
mod copy;
mod logins;
mod logs;
mod primary;
mod repair;
mod retention;
mod senders;
mod standby;
mod volumes;

use std::fs::{File, TryLockError};
use std::io;
use std::os::unix::fs::FileExt;
use std::process::Stdio;
use std::thread;
use std::time::{Duration, Instant};

use postgresql_types::{Database, Report, State};

use crate::instance::{Instance, Role};
use crate::notes::Volatile;
use crate::process::{self, seconds, wait_for};
use crate::query::{Access, Server, Status};
use crate::{monitor, server};

pub use volumes::{explains_exit, takes_over_standby};

/// Has the database and the member's name, as JSON.
const VARIABLE: &str = "SYSTOLE_POSTGRESQL_JOB";

/// Without a monitor for this long, the job ends.
const UNMONITORED: Duration = seconds(15);

/// For a question to another member.
const ASK: Duration = seconds(2);

const QUICK: Duration = Duration::from_millis(100);
const SLOW: Duration = seconds(1);

/// How often the archiver and the subscriptions are examined.
const RISKS: Duration = seconds(2);

/// Whether [`RISKS`] has passed since `last`, which then becomes the present time.
fn is_time_for_risks(last: &mut Option<Instant>) -> bool {
    let is_due = last.is_none_or(|it| it.elapsed() >= RISKS);
    if is_due {
        *last = Some(Instant::now());
    }
    is_due
}

/// What a pass has found.
enum Pace {
    Steady,
    Changing,
}

/// Failures in a row, kept in a note: their number, and the text of the last one.
pub struct Backoff {
    pub count: u32,
    pub text: String,
    pub is_over: bool,
}

impl Backoff {
    /// The pause doubles from 5 s to about 20 minutes.
    pub fn read(instance: &Instance, note: Volatile) -> Option<Backoff> {
        let content = instance.volatile.get(note)?;
        let (count, text) = content.split_once(' ')?;
        let count: u32 = count.parse().ok()?;
        let is_over = instance.volatile.age(note)? > seconds(5 << count.saturating_sub(1).min(8));
        Some(Backoff { count, text: text.to_owned(), is_over })
    }

    pub fn note(instance: &Instance, note: Volatile, text: &str) -> io::Result<()> {
        instance
            .volatile
            .set(note, &format!("{} {text}", Backoff::read(instance, note).map_or(0, |it| it.count) + 1))
    }
}

/// The lock is held as long as the job or one of its repair programs lives.
fn try_lock(file: &File) -> io::Result<bool> {
    match file.try_lock() {
        Ok(()) => Ok(true),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

pub fn keep_running(instance: &Instance) -> io::Result<()> {
    instance.volatile.set(Volatile::Monitored, "")?;
    if !try_lock(&instance.job_lock)? {
        return Ok(());
    }
    let mut command = process::as_root(std::env::current_exe()?);
    // with these, the cluster would take the job for a process of the server
    for (name, _) in std::env::vars_os().filter(|it| it.0.to_string_lossy().starts_with("OCF_")) {
        command.env_remove(name);
    }
    command.arg("job").env(VARIABLE, serde_json::to_string(&(&instance.database, &instance.name))?);
    command.stdin(instance.job_lock.try_clone()?).stdout(Stdio::null()).stderr(Stdio::null());
    let pid = process::in_new_session(&mut command).spawn()?.id();
    instance.job_lock.write_all_at(&pid.to_le_bytes(), 0)
}

pub fn end(instance: &Instance) -> io::Result<()> {
    pause(instance).and_then(|()| instance.job_lock.unlock())
}

/// Kills the job with its programs, and keeps a new one from starting until this process ends. Each step of the job is safe to be
/// interrupted.
pub fn pause(instance: &Instance) -> io::Result<()> {
    let kill = || {
        if try_lock(&instance.job_lock)? {
            return Ok(Some(()));
        }
        let mut pid = [0; 4];
        instance.job_lock.read_at(&mut pid, 0)?;
        process::signal(-i32::from_le_bytes(pid), libc::SIGKILL);
        Ok(None)
    };
    wait_for(seconds(60), kill)?.ok_or_else(|| io::Error::other("the agent's job has survived SIGKILL"))?;
    instance.job_lock.set_len(0)
}

/// The session with the local server.
struct Local(Option<Server>);

impl Local {
    fn ask(&mut self, instance: &Instance) -> io::Result<(&mut Server, Status)> {
        // the session may be one with an earlier server
        let kept = self.0.take().and_then(|mut it| Some((it.status().ok()?, it)));
        let (status, server) = match kept {
            Some(kept) => kept,
            None => instance
                .connect(&instance.name, Access::Plain, seconds(10))
                .and_then(|mut it| Ok((it.status()?, it)))?,
        };
        instance.volatile.set(Volatile::Answered, "")?;
        Ok((self.0.insert(server), status))
    }
}

pub fn run() -> io::Result<()> {
    let (database, name): (Database, String) =
        serde_json::from_str(&std::env::var(VARIABLE).map_err(io::Error::other)?)?;
    let instance = Instance::open(database, Some(name))?;
    let _retention = retention::Retention::start(&instance);
    crate::conflicts::watch(&instance);
    for check in [checks::run, logins::run] {
        let instance = instance.clone();
        thread::spawn(move || check(&instance));
    }
    let (mut local, mut standby, mut primary) =
        (Local(None), standby::Standby::default(), primary::Primary::default());
    let (mut changing_since, mut last_error) = (Instant::now(), String::new());
    // after an upgrade of the package, the next monitor starts the new program
    let is_current = || std::env::current_exe().is_ok_and(|it| it.exists());
    while instance.volatile.age(Volatile::Monitored).is_some_and(|it| it < UNMONITORED) && is_current() {
        let Some(role) = instance.role() else { break };
        let is_ready = server::postmaster(&instance.layout().datadir).is_some_and(|it| it.status == "ready");
        let passed = match (role, is_ready.then(|| local.ask(&instance))) {
            (Role::Primary, Some(Ok((server, status)))) => primary.pass(&instance, server, &status),
            (_, Some(Ok((server, status)))) => standby.pass(&instance, server, &status),
            (_, Some(Err(error))) if monitor::is_locked_out(&error) => {
                let (state, score) = if role == Role::Primary {
                    (State::Primary, Some(postgresql_types::PRIMARY_SCORE))
                } else {
                    (State::Waiting, None)
                };
                instance.publish(&monitor::locked_out(state, &error), score);
                Ok(Pace::Steady)
            }
            (Role::Starting | Role::Repair, None) => standby.pass_without_answer(&instance),
            // the monitor decides whether the server has failed
            (Role::Standby, _) => {
                instance.publish(&Report { votes: false, ..Report::new(State::Waiting) }, None);
                Ok(Pace::Changing)
            }
            _ => Ok(Pace::Changing),
        };
        match passed {
            Ok(Pace::Steady) => {
                thread::sleep(SLOW);
                changing_since = Instant::now();
                continue;
            }
            Ok(Pace::Changing) => {}
            Err(error) if error.to_string() == last_error => {}
            Err(error) => {
                last_error = error.to_string();
                instance.log(&last_error);
            }
        }
        thread::sleep((changing_since.elapsed() / 10).clamp(QUICK, SLOW));
    }
    Ok(())
}
