//! What sbd does on this host: its settings, read as it reads them (rules 4.60.2, 4.60.5), its processes and disks.

use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use change::environment::assignments;

/// Files with the settings of sbd: Debian's name, else the other distributions'.
pub const SETTINGS: [&str; 2] = ["/etc/default/sbd", "/etc/sysconfig/sbd"];

/// The sockets on which sbd checks the node's health.
pub const SOCKETS: [&str; 2] = ["cib_ro", "pacemakerd"];

/// Seconds that sbd takes for its watchdog when nothing is set.
const DEFAULT_TIMEOUT: u64 = if cfg!(target_arch = "s390x") { 15 } else { 5 };

/// How long sbd may take to start: where systemd orders the two, it has started long before.
const STARTS_WITHIN: Duration = Duration::from_secs(60);

/// How long a disk may take to answer: what sbd gives it.
const DISK_ANSWERS_WITHIN: Duration = Duration::from_secs(3);

/// A setting of sbd: what the environment of this service has, which is loaded from the same file, else the file. One
/// without a value is none.
///
/// # Errors
/// The file is there and cannot be read.
pub(super) fn setting(name: &str) -> Result<Option<String>, String> {
    let given = match std::env::var(name) {
        Ok(value) => Some(value),
        Err(_) => {
            let set = assignments(&settings_text()?).into_iter().rfind(|(known, _)| known == name);
            set.map(|(_, value)| value)
        }
    };
    Ok(given.filter(|value| !value.trim().is_empty()))
}

/// The watchdog of a diskless sbd that another tool has enabled. The package keeps such an sbd from starting, and the
/// daemon takes its place (rule 6.9.2).
pub(super) fn diskless_device() -> Option<PathBuf> {
    let device = PathBuf::from(std::env::var_os("SBD_WATCHDOG_DEV")?);
    let is_replaced = Path::new("/lib/systemd/system/sbd.service.d/systole.conf").exists();
    let is_diskless = configured_disks(setting).is_ok_and(|disks| disks.is_empty());
    (is_replaced && is_diskless && device.exists() && processes().is_empty() && !is_turned_off())
        .then_some(device)
}

fn settings_text() -> Result<String, String> {
    for path in SETTINGS {
        match std::fs::read_to_string(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => {}
            read => return read.map_err(|error| format!("{path} cannot be read: {error}")),
        }
    }
    Ok(String::new())
}

/// Milliseconds of `SBD_WATCHDOG_TIMEOUT`, which sbd reads as a time with or without a unit, and takes in whole
/// seconds.
///
/// # Errors
/// It is no time.
pub fn watchdog_timeout(text: Option<&str>) -> Result<u64, String> {
    let Some(text) = text else { return Ok(DEFAULT_TIMEOUT * 1000) };
    let milliseconds = cib::value::parse_with_unit(text).and_then(|value| u64::try_from(value).ok());
    match milliseconds.map(|value| value / 1000) {
        Some(seconds @ 1..) => Ok(seconds * 1000),
        _ => Err(format!(
            "SBD_WATCHDOG_TIMEOUT={text} is not a duration of at least one second: set whole seconds"
        )),
    }
}

/// The same if it is set to something that can be read.
pub(super) fn declared_timeout() -> Option<u64> {
    let text = setting("SBD_WATCHDOG_TIMEOUT").ok()??;
    watchdog_timeout(Some(&text)).ok()
}

/// The disks of `SBD_DEVICE`.
pub(super) fn disks(text: Option<&str>) -> Vec<String> {
    let all = text.unwrap_or_default().split(';').map(str::trim);
    all.filter(|disk| !disk.is_empty()).map(str::to_owned).collect()
}

/// The disks of `SBD_DEVICE` and of `-d` in `SBD_OPTS`.
pub(super) fn configured_disks(
    setting: impl Fn(&str) -> Result<Option<String>, String>,
) -> Result<Vec<String>, String> {
    let mut all = disks(setting("SBD_DEVICE")?.as_deref());
    all.extend(option_values(setting("SBD_OPTS")?, " -d"));
    Ok(all)
}

/// The name under which sbd looks for this host in the CIB. It need not be the node's.
pub fn host_name() -> Option<String> {
    let given = option_values(setting("SBD_OPTS").ok()?, " -n").pop();
    given.or_else(|| Some(std::fs::read_to_string("/proc/sys/kernel/hostname").ok()?.trim().to_owned()))
}

fn option_values(options: Option<String>, flag: &str) -> Vec<String> {
    let line = format!(" {}", options.unwrap_or_default());
    line.split(flag).skip(1).filter_map(|rest| rest.split_whitespace().next()).map(str::to_owned).collect()
}

/// Whether this service's own environment names disks. Nodes that share a machine must not answer the machine's sbd.
pub fn has_disks() -> bool {
    configured_disks(|name| Ok(std::env::var(name).ok())).is_ok_and(|disks| !disks.is_empty())
}

/// Whether a program has the libqb socket with this name.
pub fn is_served(name: &str) -> bool {
    let table = std::fs::read("/proc/net/unix").unwrap_or_default();
    let is_named = |line: &str| line.trim_end_matches('@').rsplit(['@', '/']).next() == Some(name);
    String::from_utf8_lossy(&table).lines().any(is_named)
}

/// Milliseconds of the watchdog timeout that the first disk that answers has stored; sbd goes by it, whatever its
/// settings say.
pub(super) fn stored_timeout(disks: &[String]) -> Option<u64> {
    disks.iter().find_map(|disk| {
        let (answer_in, answer) = std::sync::mpsc::channel();
        let path = disk.clone();
        // storage that hangs must not hold up the node: the thread is left to it
        if std::thread::Builder::new().spawn(move || answer_in.send(read_header(&path))).is_err() {
            // no process id is free, and a wrong timeout would be worse than a wait
            return read_header(disk);
        }
        answer.recv_timeout(DISK_ANSWERS_WITHIN).ok()?
    })
}

/// The header of a disk: a magic word, version, slots, padding, then sector size and times as big-endian numbers of 32 bits.
fn read_header(disk: &str) -> Option<u64> {
    let mut header = [0; 512];
    File::open(disk).and_then(|mut file| file.read_exact(&mut header)).ok()?;
    let seconds = u32::from_be_bytes(header[16..20].try_into().ok()?);
    (header.starts_with(b"SBD_SBD_") && seconds > 0).then(|| u64::from(seconds) * 1000)
}

/// Living processes of sbd here: the one that its file names, else all of that name (rule 4.60.2).
pub fn processes() -> Vec<u32> {
    let named = std::fs::read_to_string("/run/sbd.pid").unwrap_or_default();
    let program = std::fs::read_link(format!("/proc/{}/exe", named.trim()));
    let is_sbd = program.is_ok_and(|program| program.file_name().is_some_and(|name| name == "sbd"));
    match named.trim().parse() {
        Ok(pid) if is_sbd => vec![pid],
        _ => living("sbd"),
    }
}

/// Processes with this name, but for those that have ended and that nobody has taken notice of.
pub(super) fn living(name: &str) -> Vec<u32> {
    // one short read for each: every start of a daemon looks at all processes of its host
    let is_called = |pid: &u32| {
        let mut found = [0; 32];
        let length = File::open(format!("/proc/{pid}/comm")).and_then(|mut file| file.read(&mut found));
        length.is_ok_and(|length| found[..length].strip_suffix(b"\n") == Some(name.as_bytes()))
    };
    let lives = |pid: &u32| {
        let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
        let state = crate::process::stat_fields(&stat).and_then(|(_, fields)| fields.first().copied());
        state.is_some_and(|state| !matches!(state, "Z" | "X"))
    };
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    entries
        .filter_map(|entry| entry.file_name().to_str()?.parse().ok())
        .filter(is_called)
        .filter(lives)
        .collect()
}

/// Waits for sbd where nothing may start before it watches the disks (rule 4.60.5). One whose service is turned off is
/// not waited for.
///
/// # Errors
/// It has not come.
pub fn await_start() -> Result<(), String> {
    let disks = configured_disks(setting)?;
    if super::own_device().is_some()
        || disks.is_empty()
        || !is_awaited(setting("SBD_SYNC_RESOURCE_STARTUP")?.as_deref())
        || is_turned_off()
    {
        return Ok(());
    }
    let until = Instant::now() + STARTS_WITHIN;
    wait_for(&disks.join(", "), || !processes().is_empty(), || Instant::now() < until)
}

/// Debian's sbd takes it for granted.
pub(super) fn is_awaited(sync: Option<&str>) -> bool {
    sync.is_none_or(|text| cib::value::is_true(Some(text.trim())))
}

fn is_turned_off() -> bool {
    let asked = std::process::Command::new("systemctl").args(["is-enabled", "sbd.service"]).output();
    asked.is_ok_and(|answer| !answer.status.success())
}

pub(super) fn wait_for(
    disks: &str,
    runs: impl Fn() -> bool,
    may_wait: impl Fn() -> bool,
) -> Result<(), String> {
    let mut said = false;
    while !runs() {
        if !may_wait() {
            return Err(format!(
                "sbd, which must watch {disks}, has not started within {} s, so this host could not be fenced \
                 through them: 'systemctl status sbd' shows why; start the cluster here again after that, or \
                 turn sbd off with 'pcs stonith sbd disable'",
                STARTS_WITHIN.as_secs()
            ));
        }
        if !said {
            tracing::warn!(
                "waiting at most {} s for sbd, which must watch {disks} before anything starts here \
                 (SBD_SYNC_RESOURCE_STARTUP)",
                STARTS_WITHIN.as_secs()
            );
            said = true;
        }
        std::thread::sleep(Duration::from_millis(100));
    }
    Ok(())
}
