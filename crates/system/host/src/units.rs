//! The services of the cluster on this host, by systemd.

use std::process::Command;
use std::time::{Duration, Instant};

use crate::Places;
use crate::wire::{Job, Reason, Refusal};

/// The cluster manager's unit keeps Pacemaker's name (rule 6.14.1); installed by hand it has its own.
const MANAGERS: [&str; 2] = ["pacemaker.service", "systole.service"];
/// Where units are installed.
const FOLDERS: [&str; 4] = [
    "/etc/systemd/system",
    "/usr/local/lib/systemd/system",
    "/usr/lib/systemd/system",
    "/lib/systemd/system",
];

const COROSYNC: &str = "corosync.service";
pub const REMOTE: &str = "pacemaker_remote.service";
const DEVICE: &str = "corosync-qdevice.service";

/// Processes of the cluster, by the names that the kernel knows.
const PROCESSES: [&str; 5] = ["pacemakerd", "systole", "corosync-qdevic", "corosync", "dlm_controld"];

type Result<T> = std::result::Result<T, Refusal>;

fn failed(text: impl Into<String>) -> Refusal {
    Refusal::new(Reason::Failed, text)
}

/// The manager's unit that is installed here.
pub fn manager() -> &'static str {
    let is_there =
        |unit: &&str| FOLDERS.iter().any(|folder| std::path::Path::new(folder).join(unit).exists());
    MANAGERS.into_iter().find(is_there).unwrap_or(MANAGERS[0])
}

/// Which of the units are running or on the way there.
pub fn active(units: &[&str]) -> Vec<bool> {
    let output = Command::new("systemctl").arg("is-active").args(units).output();
    let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    let states = text.lines().map(|state| matches!(state, "active" | "activating" | "reloading"));
    states.chain(std::iter::repeat(false)).take(units.len()).collect()
}

/// Whether Corosync and the manager run.
pub fn running() -> (bool, bool) {
    let states = active(&[COROSYNC, manager()]);
    (states[0], states[1])
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnitState {
    pub is_active: bool,
    pub is_enabled: bool,
}

/// The cluster's services under the names that pcs has for them; none without systemd. The remote daemon and sbd are
/// listed only if they are in use.
pub fn daemons() -> Vec<(&'static str, UnitState)> {
    let all = [
        ("corosync", COROSYNC, true),
        ("pacemaker", manager(), true),
        ("pacemaker_remote", REMOTE, false),
        ("pcsd", "systole-host.service", true),
        ("sbd", "sbd.service", false),
    ];
    if !std::path::Path::new("/run/systemd/system").exists() {
        return Vec::new();
    }
    let show = ["systemctl", "show", "--property=ActiveState,UnitFileState"];
    let text = crate::program::output(&[&show[..], &all.map(|it| it.1)].concat()).unwrap_or_default();
    let states =
        all.into_iter().zip(text.split_terminator("\n\n")).filter_map(|((name, _, is_basic), block)| {
            let has = |line| block.lines().any(|it| it == line);
            let state =
                UnitState { is_active: has("ActiveState=active"), is_enabled: has("UnitFileState=enabled") };
            (is_basic || state.is_active || state.is_enabled).then_some((name, state))
        });
    states.collect()
}

/// Carries out a job.
pub fn run(places: &Places, job: Job) -> Result<()> {
    let with_device = |units: &[&'static str]| -> Vec<&'static str> {
        units.iter().copied().chain(uses_device(places).then_some(DEVICE)).collect()
    };
    match job {
        Job::Start => start(places, &with_device(&[COROSYNC, manager()])),
        Job::StopManager => systemctl("stop", &[manager()]),
        Job::StopCorosync => systemctl("stop", &with_device(&[COROSYNC])),
        Job::Enable => set_enabled(&with_device(&[COROSYNC, manager()]), true),
        Job::Disable => set_enabled(&with_device(&[COROSYNC, manager()]), false),
        Job::Reload => reload(),
        Job::StartRemote => set_enabled(&[REMOTE], true).and_then(|()| systemctl("start", &[REMOTE])),
        Job::StopRemote => {
            systemctl("stop", &[REMOTE])?;
            set_enabled(&[REMOTE], false)?;
            Ok(crate::files::remove(&places.pacemaker_key())?)
        }
        Job::Kill => kill(),
        Job::StartDevice => {
            set_enabled(&[DEVICE], is_enabled(COROSYNC))?;
            // Debian starts it at installation, where it fails until systemd gives up
            let _ = systemctl("reset-failed", &[DEVICE]);
            if running().0 { systemctl("restart", &[DEVICE]) } else { Ok(()) }
        }
        Job::StopDevice if !crate::program::is_installed("corosync-qdevice") => Ok(()),
        Job::StopDevice => set_enabled(&[DEVICE], false).and_then(|()| systemctl("stop", &[DEVICE])),
    }
}

/// Ends the cluster's processes by their names; resources have other ones.
fn kill() -> Result<()> {
    let processes = std::fs::read_dir("/proc").map_err(|error| failed(format!("/proc: {error}")))?;
    for process in processes.flatten() {
        let number = process.file_name().to_str().and_then(|name| name.parse::<i32>().ok());
        let name = std::fs::read_to_string(process.path().join("comm")).unwrap_or_default();
        let is_own = number == i32::try_from(std::process::id()).ok();
        let is_host_service = std::fs::read(process.path().join("cmdline"))
            .is_ok_and(|words| words.split(|byte| *byte == 0).nth(1) == Some(b"host"));
        if PROCESSES.contains(&name.trim_end()) && !is_own && !is_host_service {
            if let Some(number) = number.and_then(rustix::process::Pid::from_raw) {
                // it may have ended by itself
                let _ = rustix::process::kill_process(number, rustix::process::Signal::KILL);
            }
        }
    }
    Ok(())
}

fn uses_device(places: &Places) -> bool {
    places.read_corosync_conf().is_ok_and(|whole| whole.quorum_device().is_some())
}

fn start(places: &Places, units: &[&str]) -> Result<()> {
    if !places.corosync_conf().exists() {
        return Err(failed("this host is not in a cluster: there is no corosync.conf"));
    }
    let started = systemctl("start", units);
    // what failed too often before must not count against this time
    if started.as_ref().is_err_and(|refusal| refusal.text.contains("reset-failed")) {
        systemctl("reset-failed", units)?;
        return systemctl("start", units);
    }
    started
}

pub fn is_enabled(unit: &str) -> bool {
    crate::program::output(&["systemctl", "is-enabled", unit]).is_ok()
}

/// Whether the remote daemon runs, or starts at boot.
pub fn is_remote_node() -> bool {
    active(&[REMOTE])[0] || is_enabled(REMOTE)
}

/// Starts and enables the host service, unless the package has done so.
///
/// # Errors
/// Why other hosts cannot reach this one.
pub fn ensure_served() -> std::result::Result<(), String> {
    if is_served() {
        return Ok(());
    }
    crate::guard::check("start systole-host.service").map_err(|error| error.to_string())?;
    let started =
        crate::program::output(&["systemctl", "enable", "--quiet", "--now", "systole-host.service"]);
    started
        .map(drop)
        .map_err(|why| format!("other hosts cannot reach this one: {why}; run 'systole host serve'"))
}

/// Whether this host's own service answers, and will do so after the next boot.
fn is_served() -> bool {
    let local = std::net::SocketAddr::from(([127, 0, 0, 1], crate::PORT));
    std::fs::symlink_metadata("/etc/systemd/system/multi-user.target.wants/systole-host.service").is_ok()
        && std::net::TcpStream::connect_timeout(&local, Duration::from_secs(1)).is_ok()
}

/// Only what is not so already: each change also asks the tools of init scripts, which takes seconds.
fn set_enabled(units: &[&str], enabled: bool) -> Result<()> {
    let output = Command::new("systemctl").arg("is-enabled").args(units).output();
    let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    let states: Vec<&str> = text.lines().collect();
    let differs = |at: usize| states.get(at).is_none_or(|state| (*state == "enabled") != enabled);
    let rest: Vec<&str> = (0..units.len()).filter(|at| differs(*at)).map(|at| units[at]).collect();
    match rest.is_empty() {
        true => Ok(()),
        false => systemctl(if enabled { "enable" } else { "disable" }, &rest),
    }
}

/// Corosync refuses while it forms a membership, so this tries for a minute.
fn reload() -> Result<()> {
    let end = Instant::now() + Duration::from_secs(60);
    loop {
        match crate::program::output(&["corosync-cfgtool", "-R"]) {
            Ok(_) => return Ok(()),
            Err(error) if error.to_string().contains("TRY_AGAIN") && Instant::now() < end => {
                std::thread::sleep(Duration::from_millis(200));
            }
            Err(error) => return Err(failed(format!("Corosync rejects the configuration: {error}"))),
        }
    }
}

fn systemctl(verb: &str, units: &[&str]) -> Result<()> {
    let output = Command::new("systemctl").arg(verb).args(units).output();
    let output = output.map_err(|error| failed(format!("systemctl: {error}")))?;
    if output.status.success() {
        return Ok(());
    }
    let said = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    let why = units.iter().filter_map(|unit| last_words(unit)).collect::<Vec<_>>().join("; ");
    Err(failed(format!(
        "systemctl {verb} {}: {said}{}{why}",
        units.join(" "),
        if why.is_empty() { "" } else { ": " }
    )))
}

/// What a unit that failed said last.
fn last_words(unit: &str) -> Option<String> {
    let state = Command::new("systemctl").args(["is-failed", unit]).output().ok()?;
    if !state.stdout.starts_with(b"failed") {
        return None;
    }
    // its last words may still be on the way
    let _ = Command::new("journalctl").arg("--sync").output();
    let output =
        Command::new("journalctl").args(["-u", unit, "-n", "20", "-o", "cat", "--no-pager"]).output().ok()?;
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    let is_own = |line: &&str| !line.contains(unit) && !line.starts_with("Failed to start");
    text.lines().rev().find(is_own).map(|line| format!("{unit}: {line}"))
}
