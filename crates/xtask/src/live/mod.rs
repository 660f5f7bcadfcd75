//! Live tests: the tutorial's cluster with real agents on hosts made on this machine, and units on a machine
//! with its own systemd.

mod adopt;
mod agents;
pub mod client;
mod clients;
mod cluster;
mod container;
pub mod corosync;
mod documents;
pub mod fence_agent;
pub mod hosts;
mod machines;
mod remote;
mod script;
mod setup;
mod systemd;
mod tools;
mod trees;
mod tutorial;
mod upkeep;

use std::path::Path;
use std::process::{Command, Stdio};

use crate::report::Report;

/// Debian packages that the real parts come from.
const PACKAGES: [&str; 16] = [
    "resource-agents",
    "apache2",
    "iproute2",
    "procps",
    "curl",
    "util-linux",
    "corosync",
    "corosync-qdevice",
    "corosync-qnetd",
    "systemd-container",
    "debootstrap",
    "crmsh",
    "pcs",
    "redis-server",
    "kmod",
    "iptables",
];

/// Debian packages of the reference stack, for who plays on it as well.
pub const REFERENCE: [&str; 2] = ["pacemaker", "pacemaker-resource-agents"];

type Scenario = fn(&Path, &mut Report);

/// Scenarios on hosts where `systole install-links` made the field's names; `LIVE_ONLY` runs one of them alone.
const SCENARIOS: [(&str, Scenario); 4] =
    [("agents", agents::run), ("tools", tools::run), ("crmsh", clients::crmsh), ("pcs", clients::pcs)];

/// The names of all rows. Those that are no part of every run are for `cargo xtask soak NAME`.
pub fn rows() -> Vec<&'static str> {
    let (own, machines) = (SCENARIOS.map(|row| row.0), setup::ROWS.map(|row| row.0));
    [&["tutorial", "systemd"][..], &own, &machines, &remote::ROWS.map(|row| row.0)].concat()
}

/// Plays one row.
pub fn play(row: &str, root: &Path, binary: &Path, report: &mut Report) {
    if let Some((_, scenario)) = SCENARIOS.iter().find(|(name, _)| *name == row) {
        return scenario(binary, report);
    }
    match row {
        "tutorial" => tutorial::run(binary, report),
        "systemd" => systemd::run(root, binary, report),
        row if setup::has_row(row) => setup::run(row, root, binary, report),
        row if remote::has_row(row) => remote::run(row, binary, report),
        _ => report.fail(format!("no live row {row:?}; there are: {}", rows().join(", ")), 1),
    }
}

/// Runs every live scenario, or says why it cannot.
pub fn run(root: &Path, report: &mut Report) {
    match prepare(root, &[]) {
        Ok(binary) => match std::env::var("LIVE_ONLY").ok().filter(|row| !row.is_empty()) {
            Some(row) => play(&row, root, &binary, report),
            None => everything(root, &binary, report),
        },
        Err(Unready::Skip(why)) => report.skip("live tests", why),
        Err(Unready::Fail(why)) => report.fail(format!("live: {why}"), 1),
    }
}

/// All scenarios, in three lanes side by side: they wait most of the time, and each has hosts of its own.
fn everything(root: &Path, binary: &Path, report: &mut Report) {
    let rows = |rows: &[&str]| {
        let mut report = Report::default();
        rows.iter().for_each(|row| play(row, root, binary, &mut report));
        report
    };
    std::thread::scope(|scope| {
        let containers = scope.spawn(|| rows(&["systemd", "setup"]));
        let clients =
            scope.spawn(|| rows(&[&["tutorial", "remote"][..], &SCENARIOS.map(|row| row.0)].concat()));
        crate::lab::play(binary, &crate::lab::Options::short(), report);
        engines(root, report);
        for lane in [containers, clients] {
            match lane.join() {
                Ok(lane) => report.add(lane),
                Err(_) => report.fail("live: a lane of scenarios broke off", 1),
            }
        }
    });
}

/// Why hosts cannot be used here.
pub enum Unready {
    Skip(String),
    Fail(String),
}

/// Installs and builds what the hosts need, with `more` packages; gives the program.
pub fn prepare(root: &Path, more: &[&'static str]) -> Result<std::path::PathBuf, Unready> {
    ready(more)?;
    crate::program::binary(root).map_err(Unready::Fail)
}

/// The same for a program that is built already.
pub fn ready(more: &[&'static str]) -> Result<(), Unready> {
    if !is_root() {
        return Err(Unready::Skip("they need root, to make hosts from namespaces".to_owned()));
    }
    install(more).map_err(Unready::Skip)
}

/// The engines' common suite once more, with the Corosync part, which needs hosts.
fn engines(root: &Path, report: &mut Report) {
    // of the workspace, as the unit tests are: a package alone has other features and is built anew
    let arguments = ["test", "--quiet", "--workspace", "--test", "engines", "--", "--test-threads", "2"];
    let status = crate::program::cargo(root, &arguments).env("SYSTOLE_LIVE", "1").status();
    match status {
        Ok(status) if status.success() => report.pass(1),
        Ok(status) => report.fail(format!("engines on live hosts: {status}"), 1),
        Err(error) => report.fail(format!("engines on live hosts: {error}"), 1),
    }
}

pub fn is_root() -> bool {
    Command::new("id").arg("-u").output().is_ok_and(|output| output.stdout.starts_with(b"0"))
}

/// Installs what is missing; asks the package tools for nothing if all is there.
pub fn install(more: &[&'static str]) -> Result<(), String> {
    install_only(&[&PACKAGES[..], more].concat())
}

/// The same without the packages of the live tests.
pub fn install_only(wanted: &[&str]) -> Result<(), String> {
    let missing: Vec<&str> = wanted.iter().copied().filter(|package| !installed(package)).collect();
    if missing.is_empty() {
        return Ok(());
    }
    println!("installing {}", missing.join(" "));
    let apt = |arguments: &[&str]| -> Result<(), String> {
        let output = Command::new("apt-get")
            .args(arguments)
            .env("DEBIAN_FRONTEND", "noninteractive")
            .env("RUNLEVEL", "1")
            .stdin(Stdio::null())
            .output()
            .map_err(|error| error.to_string())?;
        if output.status.success() {
            return Ok(());
        }
        Err(String::from_utf8_lossy(&output.stderr).lines().last().unwrap_or("apt-get failed").to_owned())
    };
    let arguments = [&["install", "-y", "-q", "--no-install-recommends"], &missing[..]].concat();
    apt(&["update", "-q"])
        .and_then(|()| apt(&arguments))
        .map_err(|error| format!("{} cannot be installed: {error}", missing.join(", ")))
}

fn installed(package: &str) -> bool {
    Command::new("dpkg-query")
        .args(["-W", "-f", "${Status}", package])
        .output()
        .is_ok_and(|output| output.stdout.ends_with(b"ok installed"))
}
