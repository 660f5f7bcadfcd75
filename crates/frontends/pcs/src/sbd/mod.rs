//! `pcs stonith sbd …` on this host (rules 4.60, 5d.4): sbd with disks, or the daemon's own watchdog without.
//!
//! Both read the same settings file.

mod disks;
mod hosts;
mod settings;
mod waiting;
mod wanted;
mod watchdogs;

use std::path::Path;
use std::process::{Command, ExitCode};

use ::host::wire::THIS_HOST;
use commands::replace_file;
use platform::watchdog::{DiskLossRisk, OWN_DEVICE};

use crate::words::{Options, Result};
pub use disks::Setup;
use settings::{changed, read, value_of};
pub use waiting::check_property;
use waiting::others_wait;
use wanted::Wanted;
use watchdogs::{only_watchdog, test_watchdog, watchdogs};

const PROGRAM: &str = "/usr/sbin/sbd";
const WATCHDOG: &str = "/dev/watchdog";
const MOST_DEVICES: usize = 3;

/// Settings that follow from others.
const CLOSED: [&str; 4] = ["SBD_WATCHDOG_DEV", "SBD_OPTS", "SBD_PACEMAKER", "SBD_DEVICE"];

const STATUS_HEADER: &str = "SBD STATUS\n<node name>: <installed> | <enabled> | <running>\n";

const RESTART: &str = "Warning: Cluster restart is required in order to apply these changes.";

/// Sends a command to all hosts of the cluster if they know each other, else runs `here`.
fn on_all_hosts(words: &[&str], options: &Options, here: impl FnOnce() -> Result<()>) -> Result<ExitCode> {
    match hosts::all(options) {
        Some((fleet, all)) => hosts::run(&fleet, &all, words, options),
        None => here().map(|()| ExitCode::SUCCESS),
    }
}

pub fn set_enabled(enabled: bool, settings: &[&str], options: &Options) -> Result<ExitCode> {
    let verb = if enabled { "enable" } else { "disable" };
    on_all_hosts(&[&[verb], settings].concat(), options, || {
        let wanted = enabled.then(|| Wanted::read(settings, &host(), options.force)).transpose()?;
        if !options.flag("--dry-run") {
            return wanted.as_ref().map_or_else(disable, enable);
        }
        if let Some(wanted) = &wanted {
            check(wanted, options)?;
        }
        if std::env::var_os(THIS_HOST).is_none() {
            println!("Nothing was done. {} would be changed.", read()?.0.display());
        }
        Ok(())
    })
}

pub fn config(options: &Options) -> Result<ExitCode> {
    on_all_hosts(&["config"], options, || read().map(|(_, text)| print!("{}", shown(&text, &host()))))
}

pub fn show_status(options: &Options) -> Result<ExitCode> {
    if std::env::var_os(THIS_HOST).is_none() {
        print!("{STATUS_HEADER}");
    }
    on_all_hosts(&["status"], options, || status(options.flag("--full")))
}

pub fn message(device: &str, node: &str, message: &str) -> Result<ExitCode> {
    ::host::guard::check(format_args!("write to {device}"))?;
    sbd(&["-d", device, "message", node, message])
}

pub fn list_watchdogs() -> Result<ExitCode> {
    println!("Available watchdog(s):");
    watchdogs().iter().for_each(|path| println!("  {path}"));
    Ok(ExitCode::SUCCESS)
}

pub fn test(watchdog: Option<&str>, options: &Options) -> Result<()> {
    match watchdog {
        Some(path) => test_watchdog(path, options),
        None => test_watchdog(only_watchdog(&watchdogs())?, options),
    }
}

/// Whether this host has what the settings name.
fn check(wanted: &Wanted, options: &Options) -> Result<()> {
    if !wanted.devices.is_empty() && !Path::new(PROGRAM).exists() {
        return Err("SBD is not installed: install the package sbd".into());
    }
    if let Some(disk) = wanted.devices.iter().find(|disk| !Path::new(disk).exists()) {
        return Err(format!("device '{disk}' not found").into());
    }
    let watchdog = wanted.watchdog.as_deref().unwrap_or(WATCHDOG);
    if !Path::new(watchdog).exists() && !options.flag("--no-watchdog-validation") {
        return Err(format!("watchdog '{watchdog}' does not exist: load its driver, or 'softdog'").into());
    }
    Ok(())
}

fn enable(wanted: &Wanted) -> Result<()> {
    let (path, text) = read()?;
    let host = host();
    replace_file(path, &changed(&text, &wanted.changes()))?;
    println!("{host}: SBD config saved");
    let watchdog = wanted.watchdog.as_deref().unwrap_or(WATCHDOG);
    if !Path::new(watchdog).exists() {
        eprintln!(
            "Warning: there is no {watchdog} on {host}: load the driver of its watchdog, or 'softdog' where the hardware \
             has none"
        );
    }
    if wanted.devices.is_empty() {
        turn_off()?;
        println!(
            "{host}: without devices Systole feeds the watchdog itself; sbd is not needed, and does not start"
        );
    } else {
        unit("enable")?;
        println!("{host}: sbd enabled");
    }
    tell_scope(&host);
    Ok(())
}

/// What is left to do, unless all hosts were asked at once.
fn tell_scope(host: &str) {
    if std::env::var_os(THIS_HOST).is_none() {
        eprintln!("{RESTART}");
        eprintln!("Warning: this changed {host} only; run the same on every other node");
    }
}

fn disable() -> Result<()> {
    let (path, text) = read()?;
    let host = host();
    replace_file(path, &changed(&text, &[(OWN_DEVICE.to_owned(), None)]))?;
    turn_off()?;
    println!("{host}: sbd disabled");
    if others_wait() {
        eprintln!(
            "Warning: stonith-watchdog-timeout is set: without a watchdog this host leaves the cluster at its \
             next start; run 'pcs property set stonith-watchdog-timeout=0' before that"
        );
    }
    tell_scope(&host);
    Ok(())
}

/// Its package has it start with the host, and corosync does not start without it where it is turned on.
fn turn_off() -> Result<()> {
    match Path::new(PROGRAM).exists() {
        true => unit("disable"),
        false => Ok(()),
    }
}

fn status(full: bool) -> Result<()> {
    let yes = |yes: bool| if yes { "YES" } else { " NO" };
    let enabled = Command::new("systemctl").args(["is-enabled", "--quiet", "sbd.service"]).status();
    let (installed, running) =
        (Path::new(PROGRAM).exists(), !platform::watchdog::sbd::processes().is_empty());
    let enabled = enabled.is_ok_and(|status| status.success());
    println!("{}: {} | {} | {}", host(), yes(installed), yes(enabled), yes(running));
    if let Some(risk) = DiskLossRisk::of_host(::host::Places::system().read_corosync_conf().ok().as_ref()) {
        println!("\nWarning: losing the disk resets {}: {}; {}", host(), risk.reason(), risk.remedy());
    }
    if let Some(device) = value_of(&read()?.1, OWN_DEVICE) {
        println!("\nSystole feeds {device} itself");
    }
    for device in
        value_of(&read()?.1, "SBD_DEVICE").unwrap_or_default().split(';').filter(|text| !text.is_empty())
    {
        println!("\nMessages list on device '{device}':");
        let list = Command::new(PROGRAM).args(["-d", device, "list"]).output();
        match list.ok().filter(|output| output.status.success()) {
            Some(output) => println!("{}", String::from_utf8_lossy(&output.stdout).trim_end()),
            None => println!("<unknown>"),
        }
        if full {
            println!("\nSBD header on device '{device}':");
            _ = sbd(&["-d", device, "dump"])?;
        }
    }
    Ok(())
}

/// The settings as the reference's pcs shows them.
fn shown(text: &str, host: &str) -> String {
    let mut out = String::new();
    for (name, value) in change::environment::assignments(text) {
        if !CLOSED.contains(&name.as_str()) {
            out.push_str(&format!("{name}={value}\n"));
        }
    }
    let told = |name: &str| value_of(text, name).unwrap_or_else(|| "<unknown>".to_owned());
    out.push_str(&format!("\nWatchdogs:\n  {host}: {}\n", told("SBD_WATCHDOG_DEV")));
    if value_of(text, "SBD_DEVICE").is_some() {
        out.push_str(&format!("\nDevices:\n  {host}: {}\n", told("SBD_DEVICE")));
    }
    out
}

fn unit(verb: &str) -> Result<()> {
    ::host::guard::check(format_args!("{verb} sbd.service"))?;
    let failed = |why: String| format!("unable to {verb} sbd.service: systemctl{why}").into();
    match Command::new("systemctl").args([verb, "sbd.service"]).output() {
        Ok(ended) if ended.status.success() => Ok(()),
        // it tells each link that it makes as well
        Ok(ended) => {
            let said = String::from_utf8_lossy(&ended.stderr).trim().to_owned();
            Err(failed(format!(" exited with {}: {said}", ended.status)))
        }
        Err(error) => Err(failed(format!(": {error}"))),
    }
}

fn sbd(words: &[&str]) -> Result<ExitCode> {
    let status = Command::new(PROGRAM).args(words).status();
    match status.map_err(|error| format!("{PROGRAM}: {error}; is the package sbd installed?"))? {
        status if status.success() => Ok(ExitCode::SUCCESS),
        status => Err(format!("{PROGRAM} {}: {status}", words.join(" ")).into()),
    }
}

fn host() -> String {
    std::env::var(THIS_HOST).unwrap_or_else(|_| ::host::identity::host_name())
}
