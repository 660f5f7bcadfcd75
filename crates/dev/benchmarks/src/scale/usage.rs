//! CPU time and memory of the managers' processes. Reading them costs those processes nothing.

use std::collections::BTreeMap;

use test_support::hosts::{Hosts, Namespaces};

/// The CPU seconds of each process at one moment.
pub struct Reading(BTreeMap<u32, f64>);

impl Reading {
    pub fn take(hosts: &Namespaces) -> Reading {
        let pids = hosts.names().into_iter().flat_map(|host| manager(hosts, &host));
        Reading(pids.filter_map(|pid| Some((pid, cpu_seconds(pid)?))).collect())
    }

    /// CPU seconds since this reading, of all processes that run now.
    pub fn used_since(&self, hosts: &Namespaces) -> f64 {
        Reading::take(hosts).0.iter().map(|(pid, now)| now - self.0.get(pid).unwrap_or(&0.0)).sum()
    }
}

/// PSS in MiB.
pub fn memory(hosts: &Namespaces, host: &str) -> f64 {
    manager(hosts, host).into_iter().map(system_tests::figures::memory).sum()
}

fn manager(hosts: &Namespaces, host: &str) -> Vec<u32> {
    let is_manager = |name: &str| name == "systole" || name.starts_with("pacemaker");
    hosts.processes(host).into_iter().filter(|it| is_manager(&it.1)).map(|it| it.0).collect()
}

/// To the nanosecond, and without children. Unlike `schedstat`, the clock includes threads that have ended.
fn cpu_seconds(pid: u32) -> Option<f64> {
    let (mut clock, mut time) = (0, libc::timespec { tv_sec: 0, tv_nsec: 0 });
    // SAFETY: each call only writes to the local variable that it is given.
    let is_read = unsafe {
        libc::clock_getcpuclockid(pid.try_into().ok()?, &mut clock) == 0
            && libc::clock_gettime(clock, &mut time) == 0
    };
    is_read.then(|| time.tv_sec as f64 + time.tv_nsec as f64 / 1e9)
}
