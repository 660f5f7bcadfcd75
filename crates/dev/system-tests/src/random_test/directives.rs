//! The observer in a script. Each directive but the first grades the time since the one before, and fails for a second copy or
//! a fencing.
//!
//! | `observer ...` | effect, or further condition |
//! | --- | --- |
//! | `watch FILE` | watches the daemons that a shared file lists by the names of their processes. Each has to run on all hosts |
//! | `undisturbed` | each runs once, and none has stopped |
//! | `once` | each runs once |
//! | `replaced` | each runs once, as a new process |
//! | `gone` | none runs |

use std::any::Any;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};
use std::{fs, io};

use grader::{Grader, Service, Span, Tolerance};

use super::now;
use super::observer::{Observer, Sighting};
use crate::cluster::Cluster;
use crate::script::unknown;

/// How long the observer may take to see the present state.
const PATIENCE: Duration = Duration::from_secs(10);

#[derive(Default)]
pub struct Observation(Mutex<Option<Running>>);

struct Running {
    observer: Arc<Observer>,
    thread: Option<JoinHandle<()>>,
    graded_until: u64,
}

impl Observation {
    pub fn run(&self, words: &[&str], cluster: &Cluster) -> io::Result<()> {
        let mut running = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        match (words, &mut *running) {
            (["watch", file], _) => Running::start(cluster, file).map(|it| *running = Some(it)),
            ([state @ ("undisturbed" | "once" | "replaced" | "gone")], Some(it)) => it.grade(state, cluster),
            _ => Err(unknown(words)),
        }
    }
}

impl Running {
    fn start(cluster: &Cluster, file: &str) -> io::Result<Running> {
        let names = fs::read_to_string(cluster.hosts.shared().join(file))?;
        if names.is_empty() {
            return Err(io::Error::other(format!("{file} names no process")));
        }
        let service = |name: &str| Service {
            id: name.to_owned(),
            family: name.to_owned(),
            limit: 1,
            ..Service::default()
        };
        let observer = Arc::new(Observer::of(cluster.hosts.names(), names.lines().map(service).collect()));
        let (own, hosts) = (observer.clone(), cluster.hosts.clone());
        let thread = thread::spawn(move || {
            if let Some(hosts) = (&*hosts as &dyn Any).downcast_ref() {
                own.watch(hosts, |first| daemons(first, &names));
            }
        });
        let mut running = Running { observer, thread: Some(thread), graded_until: 0 };
        // a package starts its service on each host
        running.await_all("running on all hosts", |it| {
            it.hosts_at(now()).len() >= cluster.hosts.names().len()
        })?;
        running.graded_until = now() + 1;
        Ok(running)
    }

    fn await_all(&self, state: &str, holds: impl Fn(&Service) -> bool) -> io::Result<()> {
        let began = Instant::now();
        loop {
            let Some(it) = self.observer.truth().services.iter().find(|it| !holds(it)).cloned() else {
                return Ok(());
            };
            if began.elapsed() > PATIENCE {
                return Err(io::Error::other(format!("{} is not '{state}': {:?}", it.id, it.copies)));
            }
            thread::sleep(PATIENCE / 100);
        }
    }

    fn grade(&mut self, state: &str, cluster: &Cluster) -> io::Result<()> {
        let reached =
            self.await_all(
                state,
                |it| match Vec::from_iter(it.serving().filter(|it| it.span.is_open()))[..] {
                    [] => state == "gone",
                    [copy] if state == "replaced" => copy.span.from >= self.graded_until,
                    [_] => state != "gone",
                    _ => false,
                },
            );
        let (truth, period) = (self.observer.truth(), Span::new(self.graded_until, now()));
        self.graded_until = period.until;
        let mut grader =
            Grader::new(&truth, Tolerance { timing: 0, shortest_loss: 0, restarts_disturb: false }, period);
        grader.copies();
        if state == "undisturbed" {
            grader.stops();
        }
        let fenced = cluster.take_fenced().into_iter().map(|host| format!("{host} was fenced"));
        let faults = Vec::from_iter(grader.grades.findings.iter().map(|it| it.text.clone()).chain(fenced));
        if faults.is_empty() { reached } else { Err(io::Error::other(faults.join("; "))) }
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.observer.close();
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

/// The children of a host's first process that have one of these names. Workers and configuration tests have other parents.
fn daemons<'s>(first: &Path, names: &'s str) -> Vec<Sighting<'s>> {
    let processes = fs::read_dir(first.join("root/proc")).into_iter().flatten().flatten();
    let daemon = |process: fs::DirEntry| {
        let pid: u32 = process.file_name().to_str()?.parse().ok()?;
        let stat = fs::read_to_string(process.path().join("stat")).ok()?;
        let (name, rest) = stat.split_once('(')?.1.rsplit_once(") ")?;
        let is_daemon = !rest.starts_with('Z') && rest.split(' ').nth(1) == Some("1");
        Some((names.lines().find(|it| is_daemon && *it == name)?, false, pid.to_string()))
    };
    processes.filter_map(daemon).collect()
}
