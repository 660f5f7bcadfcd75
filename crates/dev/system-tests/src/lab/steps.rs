//! What measuring needs beyond the shell library: commands and waits that give their moment.

use std::fs;
use std::io::{self, Read, Write};
use std::thread::sleep;
use std::time::{Duration, Instant};

use test_support::hosts::{Hosts, Namespaces};

use super::watcher::running;
use crate::cluster::Cluster;

/// Everything is awaited for at most this long.
const PATIENCE: Duration = Duration::from_secs(120);

/// Runs a tool of the stack that has to succeed. Gives the moment when it was started: getting into the host is none of its time.
pub fn timed(cluster: &Cluster<Namespaces>, host: &str, line: &str) -> io::Result<Instant> {
    let (tool, arguments) = line.split_once(' ').unwrap_or((line, ""));
    let mut command = cluster.hosts.waiting_command(host, &format!("/usr/sbin/{tool}"))?;
    let mut child = command.args(arguments.split_whitespace()).spawn()?;
    if let Some(output) = &mut child.stdout {
        output.read_exact(&mut [0])?;
    }
    let begun = Instant::now();
    if let Some(mut input) = child.stdin.take() {
        input.write_all(b"\n")?;
    }
    let output = child.wait_with_output()?;
    match output.status.success() {
        true => Ok(begun),
        false => {
            Err(io::Error::other(format!("{host}: {line}: {}", String::from_utf8_lossy(&output.stderr))))
        }
    }
}

/// Replaces a section of the configuration. Gives the moment when the command was started.
pub fn replace(cluster: &Cluster<Namespaces>, section: &str, content: &str) -> io::Result<Instant> {
    // a command line has room for a few hundred resources only
    let file = cluster.hosts.shared().join("change.xml");
    fs::write(&file, format!("<{section}>{content}</{section}>"))?;
    timed(cluster, "node1", &format!("cibadmin --replace -o {section} --xml-file {}", file.display()))
}

/// Until the cluster has nothing left to do.
pub fn settle(cluster: &Cluster<Namespaces>) -> io::Result<()> {
    cluster.run("node1", "settle").map(drop)
}

/// Ends all resources and takes them out of the configuration.
pub fn clear(cluster: &Cluster<Namespaces>) -> io::Result<()> {
    cluster.run("node1", "crm_attribute -n stonith-enabled -v false")?;
    replace(cluster, "constraints", "")?;
    replace(cluster, "resources", "")?;
    wait_running(cluster, 0)?;
    settle(cluster)
}

/// Powers a host off and on, and starts its node.
pub fn restart(cluster: &Cluster<Namespaces>, host: &str) -> io::Result<()> {
    cluster.hosts.power_off(host)?;
    cluster.hosts.power_on(host)?;
    cluster.run(host, "rejoin_lab").map(drop)
}

/// When a test agent first recorded this action after `since`. Both are seconds since 1970.
pub fn recorded(cluster: &Cluster<Namespaces>, action: &str, since: f64) -> Option<f64> {
    let record = fs::read_to_string(cluster.hosts.shared().join("record")).unwrap_or_default();
    let time = |line: &str| match line.split(' ').collect::<Vec<_>>()[..] {
        [milliseconds, _, done, ..] if done == action => Some(milliseconds.parse::<f64>().ok()? / 1e3),
        _ => None,
    };
    record.lines().filter_map(time).filter(|time| *time > since).min_by(f64::total_cmp)
}

/// Until so many Dummies run. While many are missing it looks less often: none starts or stops in less than a millisecond,
/// and looking takes processor time from what is measured.
pub fn wait_running(cluster: &Cluster<Namespaces>, count: usize) -> io::Result<Instant> {
    let begun = Instant::now();
    while begun.elapsed() < PATIENCE {
        match running(&cluster.hosts).len().abs_diff(count) {
            0 => return Ok(Instant::now()),
            missing => sleep(Duration::from_micros(500 * (missing as u64 + 1))),
        }
    }
    Err(io::Error::other(format!("waited in vain for {count} running")))
}

/// Waits for something; gives when it was seen.
pub fn wait(what: &str, condition: impl FnMut() -> bool) -> io::Result<Instant> {
    wait_up_to(PATIENCE, what, condition)
}

pub fn wait_up_to(limit: Duration, what: &str, mut condition: impl FnMut() -> bool) -> io::Result<Instant> {
    let begun = Instant::now();
    while begun.elapsed() < limit {
        if condition() {
            return Ok(Instant::now());
        }
        sleep(Duration::from_millis(3));
    }
    Err(io::Error::other(format!("waited in vain for {what}")))
}
