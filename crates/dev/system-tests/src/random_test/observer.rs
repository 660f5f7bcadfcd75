//! Records the truth from outside the hosts: it reads their processes and addresses through `/proc`, and runs the clients.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fs, io, thread};

use grader::{Copy, Service, Span, Truth};
use test_support::hosts::Containers;

use super::now;
use crate::live::client::Log;

/// Between two counts of the copies.
const PAUSE: Duration = Duration::from_millis(100);

const WEB_ADDRESS: [u8; 4] = [192, 168, 0, 121];

/// Each service with its family, and its longest monitor interval in seconds.
const SERVICES: [(&str, &str, u64); 4] =
    [("web", "web", 10), ("web-address", "web", 10), ("db", "db", 16), ("db-address", "db", 10)];

/// A service, whether the copy is a replica, and what differs after its restart.
pub type Sighting<'s> = (&'s str, bool, String);

pub struct Observer {
    truth: Mutex<Truth>,
    is_closed: AtomicBool,
    /// When the last complete count began.
    counted: AtomicU64,
}

impl Observer {
    pub fn new(nodes: Vec<String>) -> Observer {
        let service = |(id, family, seconds): (&str, &str, u64)| Service {
            id: id.to_owned(),
            family: family.to_owned(),
            is_promotable: id == "db",
            limit: 1,
            noticed_within: Some(seconds * 1000),
            sees_hangs: id == "db",
            hang_timeout: if id == "db" { 20_000 } else { 0 },
            ..Service::default()
        };
        Observer::of(nodes, SERVICES.map(service).into())
    }

    pub fn of(nodes: Vec<String>, services: Vec<Service>) -> Observer {
        let truth = Truth { nodes, services, faults: Vec::new() };
        Observer { truth: Mutex::new(truth), is_closed: AtomicBool::new(false), counted: AtomicU64::new(0) }
    }

    pub fn truth(&self) -> MutexGuard<'_, Truth> {
        self.truth.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn close(&self) {
        self.is_closed.store(true, Ordering::Relaxed);
    }

    /// Whether it has looked at every host after this time.
    pub fn has_counted_since(&self, time: u64) -> bool {
        self.counted.load(Ordering::Relaxed) > time
    }

    /// Counts copies until it is closed. A copy's span ends at its last sighting, so two that overlap have both run at one moment.
    pub fn watch<'s>(&self, hosts: &Containers, census: impl Fn(&Path) -> Vec<Sighting<'s>>) {
        let nodes = self.truth().nodes.clone();
        // by host and sighting: the copy's position, and when it was seen last
        let mut open: BTreeMap<(&str, Sighting), (usize, u64)> = BTreeMap::new();
        while !self.is_closed.load(Ordering::Relaxed) {
            let began = now();
            for node in &nodes {
                let before = now();
                let seen = hosts
                    .machine(node)
                    .ok()
                    .and_then(|it| it.process_folder())
                    .map(|it| census(&it))
                    .unwrap_or_default();
                let (after, mut truth) = (now(), self.truth());
                for service in &mut truth.services {
                    open.retain(|(host, sighting), (index, last)| {
                        let has_ended = host == node && sighting.0 == service.id && !seen.contains(sighting);
                        if has_ended {
                            let span = &mut service.copies[*index].span;
                            span.until = span.from.max(*last);
                        }
                        !has_ended
                    });
                    for sighting in seen.iter().filter(|it| it.0 == service.id) {
                        let entry = open.entry((node, sighting.clone())).or_insert_with(|| {
                            service.copies.push(Copy {
                                host: node.clone(),
                                span: Span::since(after),
                                is_replica: sighting.1,
                            });
                            (service.copies.len() - 1, before)
                        });
                        entry.1 = before;
                    }
                }
            }
            self.counted.store(began, Ordering::Relaxed);
            thread::sleep(PAUSE);
        }
    }

    /// Adds the gaps in a period between the answers to a family's client. `pace`: a shorter gap is the client's own.
    pub fn add_answers(&self, family: &str, period: Span, answers: impl Iterator<Item = u64>, pace: u64) {
        let gaps = period.without(answers.map(|time| Span::new(time, time)));
        for service in self.truth().services.iter_mut().filter(|it| it.family == family) {
            service.unserved.extend(gaps.iter().filter(|it| it.length() > pace));
        }
    }
}

/// The id in a host's pid file, if a process with this name has it. `first`: the folder in `/proc` of the host's first process.
pub fn process(first: &Path, pid_file: &str, name: &str) -> Option<String> {
    let root = first.join("root");
    let pid = fs::read_to_string(root.join(pid_file)).ok()?.lines().next()?.to_owned();
    let stat = fs::read_to_string(root.join(format!("proc/{pid}/stat"))).ok()?;
    (stat.contains(&format!("({name}) ")) && !stat.contains(") Z ")).then_some(pid)
}

pub fn has_address(first: &Path, address: &str) -> bool {
    fs::read_to_string(first.join("net/fib_trie")).is_ok_and(|it| it.contains(&format!(" {address}\n")))
}

pub fn census(first: &Path) -> Vec<Sighting<'static>> {
    let root = first.join("root");
    let process = |pid_file: &str, name: &str| process(first, pid_file, name);
    let mut seen =
        Vec::from_iter(process("run/apache2/apache2.pid", "apache2").map(|pid| ("web", false, pid)));
    for (service, address) in [("web-address", "192.168.0.121"), ("db-address", "192.168.0.120")] {
        seen.extend(has_address(first, address).then(|| (service, false, String::new())));
    }
    if let Some(pid) = process("var/lib/postgresql/15/main/postmaster.pid", "postgres") {
        // only a primary has this process
        let is_writer = |child: &str| {
            fs::read(root.join(format!("proc/{child}/cmdline")))
                .is_ok_and(|it| String::from_utf8_lossy(&it).contains("walwriter"))
        };
        let children =
            fs::read_to_string(root.join(format!("proc/{pid}/task/{pid}/children"))).unwrap_or_default();
        seen.extend(children.split_whitespace().any(is_writer).then(|| ("db", false, pid.clone())));
        seen.push(("db", true, pid));
    }
    seen
}

/// The client of the web server. It ends when this is dropped.
pub struct Browser {
    child: Child,
    log: PathBuf,
}

impl Browser {
    pub fn start(hosts: &Containers, log: PathBuf) -> io::Result<Browser> {
        Browser::of(&hosts.lan(), (WEB_ADDRESS, 80).into(), log)
    }

    /// In this network namespace.
    pub fn of(network: &str, server: SocketAddr, log: PathBuf) -> io::Result<Browser> {
        fs::write(&log, "")?;
        let mut command = Command::new("ip");
        command.args(["netns", "exec", network]).arg(test_support::program::own());
        let child = command.args(["poll", &server.to_string()]).arg(&log).spawn()?;
        Ok(Browser { child, log })
    }

    /// The times of its answers.
    pub fn answers(&self) -> impl Iterator<Item = u64> + use<> {
        Log::new(&self.log)
            .samples()
            .into_iter()
            .filter(|it| it.is_answered)
            .map(|it| (it.time * 1000.0) as u64)
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
