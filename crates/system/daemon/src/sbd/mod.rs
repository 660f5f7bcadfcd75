//! Tells sbd whether this node is healthy, so that the host survives the loss of its sbd disks (rule 4.60.9).
//!
//! sbd asks over Pacemaker's local IPC. A separate thread answers from the last report of the node's thread, so neither
//! waits for the other. sbd gets a summary and not the real CIB: the answer then does not depend on the size of the
//! cluster, or on what sbd's libraries understand of its configuration.

mod frame;
mod libqb;
mod schema;
mod session;
mod sockets;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::time::{Duration, Instant};

use cluster::{Health, HealthCheck, Node, Now, Peer};
use platform::watchdog::sbd::SOCKETS;

use session::{Report, Session};
use sockets::{ConnectionId, Incoming, Sockets};

/// The longest pause between two reports of an idle node.
pub(crate) const REPORT_INTERVAL: Duration = Duration::from_millis(500);

/// After this a healthy node counts as unknown: its thread may hang.
const STALE: Duration = Duration::from_secs(2);

/// The longest delay of a change notice.
const TICK: Duration = Duration::from_millis(200);

/// How long sbd gets to notice a clean shutdown. It asks once a second.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// The last report and its time.
#[derive(Clone)]
struct Latest(Arc<Mutex<(Report, Instant)>>);

impl Latest {
    fn lock(&self) -> MutexGuard<'_, (Report, Instant)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn get(&self) -> Report {
        let (report, at) = *self.lock();
        let is_stale = report.health == Health::Healthy && at.elapsed() > STALE;
        if is_stale { Report { health: Health::Unknown, ..report } } else { report }
    }
}

/// The part on the node's thread.
pub(crate) struct Reporter {
    latest: Latest,
    check: HealthCheck,
}

impl Reporter {
    pub(crate) fn report(&mut self, node: &Node, now: Now) {
        let health = self.check.of(node, now.monotonic);
        *self.latest.lock() = (Report { health, last_good: now.epoch(), has_left: false }, Instant::now());
    }
}

pub(crate) struct Server {
    latest: Latest,
    /// Disconnected when the thread ends.
    ended: mpsc::Receiver<()>,
}

impl Server {
    /// `None` on a host without sbd disks.
    pub(crate) fn start(mut node: Peer) -> Option<Server> {
        if !platform::watchdog::sbd::has_disks() || !rustix::process::geteuid().is_root() {
            return None;
        }
        if let Some(name) = platform::watchdog::sbd::host_name() {
            node.name = name.into();
        }
        let report = Report { health: Health::Unknown, last_good: 0, has_left: false };
        let latest = Latest(Arc::new(Mutex::new((report, Instant::now()))));
        let (running, ended) = mpsc::channel();
        let server = Server { latest: latest.clone(), ended };
        let spawned = std::thread::Builder::new().name("sbd-ipc".to_owned()).spawn(move || {
            if let Some(sockets) = listen(&latest) {
                serve(&sockets, &node, &latest);
            }
            drop(running);
        });
        spawned.inspect_err(|error| log_failure(&error.to_string())).ok().map(|_| server)
    }

    pub(crate) fn reporter(&self) -> Reporter {
        Reporter { latest: self.latest.clone(), check: HealthCheck::default() }
    }

    /// Waits until sbd has read that the node shut down cleanly (rule 4.60.5).
    pub(crate) fn announce_shutdown(self) {
        let report = Report { health: Health::Unknown, has_left: true, ..self.latest.get() };
        self.latest.lock().0 = report;
        if self.ended.recv_timeout(SHUTDOWN_TIMEOUT) == Err(mpsc::RecvTimeoutError::Timeout) {
            tracing::warn!("sbd has not acknowledged the shutdown");
        }
    }
}

fn log_failure(reason: &str) {
    tracing::error!("sbd cannot check this node's health, so losing its disks resets the host: {reason}");
}

/// Keeps trying, because the previous daemon may still have the sockets.
fn listen(latest: &Latest) -> Option<Sockets> {
    let mut logged = None;
    while !latest.get().has_left {
        match Sockets::listen(&SOCKETS) {
            Ok(sockets) => return Some(sockets),
            Err(reason) if logged.as_ref() != Some(&reason) => log_failure(logged.insert(reason)),
            Err(_) => std::thread::sleep(Duration::from_secs(1)),
        }
    }
    None
}

/// Returns when the node has left and sbd has disconnected.
fn serve(sockets: &Sockets, node: &Peer, latest: &Latest) {
    let mut sessions: BTreeMap<ConnectionId, Session> = BTreeMap::new();
    while !(sessions.is_empty() && latest.get().has_left) {
        let received = sockets.receive(TICK);
        let report = latest.get();
        for (id, incoming) in received {
            let Incoming::Request(bytes) = incoming else {
                sessions.remove(&id);
                continue;
            };
            let new =
                || Session::new(sockets.process(id).map_or(schema::NONE, |it| schema::for_process(&it)));
            match sessions.entry(id).or_insert_with(new).answer(&bytes, node, report) {
                Ok(answers) => answers.iter().for_each(|answer| sockets.send(id, answer)),
                Err(refusal) => {
                    tracing::warn!("a client of sbd's sockets was disconnected: {refusal}");
                    sockets.close(id);
                }
            }
        }
        for (id, session) in &mut sessions {
            session.notice(report.health).iter().for_each(|notice| sockets.send(*id, notice));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hung_node_is_not_healthy() {
        let after_silence = |health| {
            let report = Report { health, last_good: 1, has_left: false };
            Latest(Arc::new(Mutex::new((report, Instant::now() - 2 * STALE)))).get().health
        };
        assert_eq!(
            [Health::Healthy, Health::NoQuorum].map(after_silence),
            [Health::Unknown, Health::NoQuorum]
        );
    }
}
