//! After an upgrade: ends the old daemon at a moment when that interrupts nothing (rule 4.38.10).
//!
//! The file `upgrade` beside the socket has one line for `replace-daemon`: what the supervisor waits for, or that it has given up.

use std::fs;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use client::Client;
use cluster::{Checkpoint, NodeId, Op};
use platform::Paths;
use rustix::process::Signal;

use super::process::Daemon;
use crate::records::Records;
use crate::watchdog::OldDaemon;
use crate::{checkpoint, handover, logging};

/// After this the old daemon stays.
const LIMIT: Duration = Duration::from_secs(120);

/// The pause between two attempts.
pub(super) const PAUSE: Duration = Duration::from_millis(200);

/// The time for the tools that have connected already.
const LAST_REQUESTS: Duration = Duration::from_millis(200);

/// The time for one answer of an old daemon, and for it to stop.
const ANSWER_TIME: Duration = Duration::from_secs(3);

/// The error is what the upgrade waits for.
type Attempt<T> = Result<T, String>;

pub(super) struct Upgrade<'a> {
    paths: &'a Paths,
    until: Instant,
    obstacle: String,
    watchdog: Option<OldDaemon>,
}

#[derive(PartialEq, Eq)]
pub(super) enum Progress {
    Waiting,
    /// The old daemon is ending.
    Done,
    GivenUp,
}

/// The API's socket while tools have to wait.
fn hidden_socket(paths: &Paths) -> PathBuf {
    paths.socket.with_file_name(".api.old")
}

/// Undoes what an attempt has done to a daemon that goes on, also if an earlier supervisor died during it.
pub(super) fn release(paths: &Paths, daemon: &Daemon) {
    if fs::rename(hidden_socket(paths), &paths.socket).is_ok() {
        daemon.process.signal(Signal::CONT);
    }
}

fn no_answer(error: impl std::fmt::Display) -> String {
    format!("an answer of the old daemon ({error})")
}

impl Upgrade<'_> {
    pub fn begin(paths: &Paths, daemon: u32) -> Upgrade<'_> {
        logging::stderr_line(
            logging::Priority::Notice,
            &format!("systole daemon: handing over to release {}", env!("CARGO_PKG_VERSION")),
        );
        let watchdog = OldDaemon::find(&paths.running, daemon);
        Upgrade { paths, until: Instant::now() + LIMIT, obstacle: String::new(), watchdog }
    }

    pub fn advance(&mut self, daemon: &Daemon) -> Progress {
        let Err(obstacle) = self.attempt(daemon) else {
            let _ = fs::remove_file(self.paths.runtime.join("upgrade"));
            return Progress::Done;
        };
        if Instant::now() >= self.until {
            self.report(
                logging::Priority::Warning,
                &format!(
                    "the old daemon keeps running: the upgrade has waited {} s for {obstacle}",
                    LIMIT.as_secs()
                ),
            );
            return Progress::GivenUp;
        }
        if obstacle != self.obstacle {
            self.report(logging::Priority::Notice, &format!("the upgrade waits for {obstacle}"));
            self.obstacle = obstacle;
        }
        Progress::Waiting
    }

    fn report(&self, priority: logging::Priority, text: &str) {
        logging::stderr_line(priority, &format!("systole daemon: {text}"));
        // without it, the script only has less to say
        let _ = fs::write(self.paths.runtime.join("upgrade"), format!("{text}\n"));
    }

    fn attempt(&mut self, daemon: &Daemon) -> Attempt<()> {
        let socket = &self.paths.socket;
        if UnixStream::connect(socket).is_err() {
            // it still waits for Corosync, so it has done nothing
            daemon.process.signal(Signal::KILL);
            return Ok(());
        }
        self.check_watchdog()?;
        if daemon.is_old {
            idle_status(&mut self.connect(socket)?)?;
        } else {
            self.request(handover::ASK)?;
        }
        super::mark_supervised(self.paths);
        fs::rename(socket, hidden_socket(self.paths))
            .map_err(|error| format!("access to {} ({error})", socket.display()))?;
        std::thread::sleep(LAST_REQUESTS);
        let ended = if daemon.is_old { self.end_old(daemon) } else { self.request(handover::END) };
        match &ended {
            Ok(()) => {
                let _ = fs::remove_file(hidden_socket(self.paths));
                self.watchdog.iter().for_each(|it| it.hand_over(&self.paths.running));
            }
            Err(_) => release(self.paths, daemon),
        }
        ended
    }

    fn check_watchdog(&mut self) -> Attempt<()> {
        if self.watchdog.is_none() {
            return Ok(());
        }
        let now = platform::process::boot_time();
        let is_quorate = self.connect(&self.paths.socket)?.status().map_err(no_answer)?.quorate;
        match self.watchdog.as_mut().is_none_or(|it| it.is_healthy(is_quorate, now)) {
            true => Ok(()),
            false => Err("quorum, or the time of the watchdog".to_owned()),
        }
    }

    fn request(&self, request: u8) -> Attempt<()> {
        handover::request(&self.paths.runtime, request).map_err(no_answer)?.map_or(Ok(()), Err)
    }

    fn connect(&self, socket: &std::path::Path) -> Attempt<Client> {
        let mut client = Client::connect_once(socket).map_err(no_answer)?;
        client.set_timeout(ANSWER_TIME);
        Ok(client)
    }

    /// A release before 0.4.0 keeps no checkpoint, and its agents would die with it.
    fn end_old(&self, daemon: &Daemon) -> Attempt<()> {
        let mut client = self.connect(&hidden_socket(self.paths))?;
        let status = idle_status(&mut client)?;
        let cib = client.cib(&api::CibQuery::default()).map_err(no_answer)?;
        let query = api::AttributeQuery { node: Some(status.node.clone()), ..Default::default() };
        let values = Vec::from_iter(
            client.attributes(&query).map_err(no_answer)?.into_iter().map(|it| (it.name, it.value)),
        );
        let checkpoint = Checkpoint::of_status(&cib, NodeId(status.node_id), &values).map_err(no_answer)?;
        let running = &self.paths.running;
        if status.state != "starting" {
            checkpoint::Stored::create(running, &checkpoint, 0)
                .map_err(|error| format!("room in {} ({error})", running.display()))?;
        }
        let stopped = stop_if_unchanged(&mut client, &status, daemon).and_then(|()| {
            let leftovers = Records::open(running).leftovers();
            let busy = leftovers.into_iter().map(|(it, _)| it).find(|it| it.action != Op::Monitor);
            busy.map_or(Ok(()), |it| Err(format!("the {} of {}", it.action, it.resource)))
        });
        match &stopped {
            Ok(()) => daemon.process.signal(Signal::KILL),
            Err(_) => checkpoint::remove(running),
        }
        stopped
    }
}

fn stop_if_unchanged(client: &mut Client, before: &api::Status, daemon: &Daemon) -> Attempt<()> {
    if idle_status(client)?.version != before.version {
        return Err("a pause between two changes".to_owned());
    }
    daemon.process.signal(Signal::STOP);
    let until = Instant::now() + ANSWER_TIME;
    while !daemon.process.identity.is_stopped() && Instant::now() < until {
        std::thread::sleep(Duration::from_millis(1));
    }
    Ok(())
}

fn idle_status(client: &mut Client) -> Attempt<api::Status> {
    let status = client.status().map_err(no_answer)?;
    if let Some(it) = status.operations.iter().find(|it| it.operation != "monitor") {
        return Err(format!("the {} of {}", it.operation, it.resource));
    }
    if status.settled || status.state == "starting" {
        Ok(status)
    } else {
        Err("the cluster to be idle".to_owned())
    }
}
