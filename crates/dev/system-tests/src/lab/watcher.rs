//! Looks at the hosts from outside the cluster: nothing exclusive may be active on two of them at once.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;
use std::{fs, io};

use test_support::hosts::{Hosts, Namespaces};

/// Addresses of services: on one host at a time.
const FLOATING: [&str; 2] = ["10.77.0.100", "10.77.0.101"];

/// The hosts that are on, with their root directories: those of their first processes in `/proc`.
fn roots(hosts: &Namespaces) -> impl Iterator<Item = (String, PathBuf)> {
    hosts.names().into_iter().filter_map(|host| hosts.inside(&host, "/").ok().map(|root| (host, root)))
}

/// The hosts on which a Dummy runs.
pub fn places(hosts: &Namespaces, resource: &str) -> Vec<String> {
    let file = format!("run/Dummy-{resource}.state");
    roots(hosts).filter_map(|(host, root)| root.join(&file).exists().then_some(host)).collect()
}

/// The Dummies that run, with how often.
pub fn running(hosts: &Namespaces) -> BTreeMap<String, usize> {
    let mut running = BTreeMap::new();
    let files = roots(hosts).flat_map(|(_, root)| fs::read_dir(root.join("run")).into_iter().flatten());
    for file in files.filter_map(|file| file.ok()?.file_name().into_string().ok()) {
        if let Some(name) = file.strip_prefix("Dummy-").and_then(|rest| rest.strip_suffix(".state")) {
            *running.entry(name.to_owned()).or_default() += 1;
        }
    }
    running
}

/// The routing table of each host.
fn routes(hosts: &Namespaces) -> Vec<(String, String)> {
    let table = |root: &Path| fs::read_to_string(root.parent()?.join("net/fib_trie")).ok();
    roots(hosts).map(|(host, root)| (host, table(&root).unwrap_or_default())).collect()
}

fn holders(routes: &[(String, String)], address: &str) -> Vec<String> {
    routes.iter().filter(|(_, table)| is_local(address, table)).map(|(host, _)| host.clone()).collect()
}

/// Whether a host with such routes has this address.
fn is_local(address: &str, table: &str) -> bool {
    let entry = format!("|-- {address}\n");
    let mut after = table.match_indices(&entry).map(|(at, _)| table[at + entry.len()..].trim_start());
    after.any(|next| next.starts_with("/32 host LOCAL"))
}

/// The watching thread.
pub struct Watcher {
    stop: Arc<AtomicBool>,
    found: Arc<Mutex<BTreeSet<String>>>,
    thread: Option<JoinHandle<()>>,
}

impl Watcher {
    pub fn start(hosts: Arc<Namespaces>, pause: Duration) -> Watcher {
        let (stop, found) = (Arc::<AtomicBool>::default(), Arc::<Mutex<BTreeSet<String>>>::default());
        let (ended, list) = (stop.clone(), found.clone());
        let thread = thread::spawn(move || {
            while !ended.load(Ordering::SeqCst) {
                let seen = look(&hosts);
                list.lock().unwrap_or_else(PoisonError::into_inner).extend(seen);
                thread::sleep(pause);
            }
        });
        Watcher { stop, found, thread: Some(thread) }
    }

    /// Fails if something has ever been seen on two hosts at once.
    pub fn check(&self) -> io::Result<()> {
        let found = self.found.lock().unwrap_or_else(PoisonError::into_inner);
        match found.is_empty() {
            true => Ok(()),
            false => Err(io::Error::other(found.iter().cloned().collect::<Vec<_>>().join("; "))),
        }
    }
}

fn look(hosts: &Namespaces) -> Vec<String> {
    let dummies = running(hosts).into_iter().filter(|(_, count)| *count > 1);
    let dummies = dummies.filter_map(|(name, _)| look_twice(&name, || places(hosts, &name)));
    let tables = routes(hosts);
    let addresses = FLOATING.into_iter().filter(|address| holders(&tables, address).len() > 1);
    let addresses = addresses.filter_map(|address| look_twice(address, || holders(&routes(hosts), address)));
    dummies.chain(addresses).collect()
}

/// What moves while we look may be seen at both places: the first is looked at once more.
fn look_twice(what: &str, places: impl Fn() -> Vec<String>) -> Option<String> {
    let (mut both, still) = (places(), places());
    both.retain(|host| still.contains(host));
    (both.len() > 1).then(|| format!("{what} on {} at once", both.join(" and ")))
}

impl Drop for Watcher {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::SeqCst);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_local_address_is_told_from_a_route() {
        let table = "Main:\n  +-- 0.0.0.0/0 3 0 5\n     |-- 10.77.0.100\n        /32 link UNICAST\nLocal:\n     |-- 10.77.0.10\n        \
                     /32 host LOCAL\n     |-- 10.77.0.101\n        /32 host LOCAL\n";
        assert!(!is_local("10.77.0.100", table) && !is_local("10.77.0.1", table));
        assert!(is_local("10.77.0.101", table) && is_local("10.77.0.10", table));
    }
}
