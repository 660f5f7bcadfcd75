//! Reading from a Pacemaker that runs on this host (`docs/pacemaker/beside-pacemaker.md`).

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use xml::Document;

use crate::{Problem, exit};

/// Where it keeps scheduler inputs and logs, by distribution.
const RECORDS: [&str; 7] = [
    "/var/lib/pacemaker/pengine",
    "/var/log/pacemaker",
    "/var/log/cluster",
    "/var/log/corosync",
    "/var/log/pacemaker.log",
    "/var/log/messages",
    "/var/log/syslog",
];

/// For one of its tools.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Only meaningful if Systole's daemon does not answer: it serves the same socket for Pacemaker's clients.
pub fn is_running() -> bool {
    let is_listening = |line: &str| line.trim_end_matches('@').ends_with("cib_ro");
    std::env::var_os(client::SOCKET_VARIABLE).is_none()
        && std::fs::read("/proc/net/unix")
            .is_ok_and(|it| String::from_utf8_lossy(&it).lines().any(is_listening))
}

pub fn records() -> [PathBuf; 7] {
    RECORDS.map(PathBuf::from)
}

/// # Errors
/// `cibadmin` is missing, refuses this user, or hangs.
pub fn cib() -> Result<String, Problem> {
    ask("cibadmin", "--query")
}

/// # Errors
/// As for [`cib`].
pub fn node_name() -> Result<String, Problem> {
    Ok(ask("crm_node", "--name")?.trim().to_owned())
}

fn ask(tool: &str, option: &str) -> Result<String, Problem> {
    let failed = |code: u8, why: &dyn std::fmt::Display| {
        Problem::new(code, format!("Pacemaker runs on this host, but '{tool} {option}' has failed: {why}"))
    };
    let run = || {
        let (output, errors) = (tempfile::NamedTempFile::new()?, tempfile::NamedTempFile::new()?);
        // users other than root often lack the last two
        let path = format!("{}:/usr/sbin:/sbin", std::env::var("PATH").unwrap_or_default());
        let mut command = Command::new(tool);
        command.arg(option).env("PATH", path).env_remove(crate::copies::VARIABLE).stdin(Stdio::null());
        let mut child = command.stdout(output.reopen()?).stderr(errors.reopen()?).spawn()?;
        let began = Instant::now();
        while child.try_wait()?.is_none() {
            if began.elapsed() > TIMEOUT {
                child.kill()?;
                return Err(std::io::Error::other(format!("no answer within {} s", TIMEOUT.as_secs())));
            }
            std::thread::sleep(Duration::from_millis(2));
        }
        Ok((child.wait()?, std::fs::read_to_string(output)?, std::fs::read_to_string(errors)?))
    };
    match run().map_err(|error| failed(exit::ERROR, &error))? {
        (status, text, _) if status.success() => Ok(text),
        (status, _, errors) => {
            let code = status.code().and_then(|it| u8::try_from(it).ok()).unwrap_or(exit::ERROR);
            Err(failed(code, &errors.trim())
                .followed_by("This needs root, or a member of the group haclient."))
        }
    }
}

/// `None` with a quorum device, whose vote is unknown.
pub fn votes(cib: &cib::Cib, conf: &change::corosync::Section) -> Option<quorum::Votes> {
    let settings = Some(host::votes::settings(conf))
        .filter(|it| it.device_votes.is_none() && it.unsupported.is_empty())?;
    let members = cib.status.nodes.iter().filter(|it| !it.remote_node && it.member.time(1) > 0);
    let present = Vec::from_iter(members.filter_map(|it| it.uname.as_deref()));
    let weight = |name: &str| settings.votes.get(name).copied().unwrap_or(1);
    let expected =
        Some(conf.members().iter().map(|it| weight(&it.name)).sum::<u32>()).filter(|it| *it > 0)?;
    let count = quorum::Count {
        present: present.iter().map(|name| weight(name)).sum(),
        needed: if settings.two_node { 1 } else { expected / 2 + 1 },
        expected,
        has_tie_breaker: settings.tie_breaker.is_some(),
        has_device: false,
    };
    Some(quorum::Votes::counted(present, count, Some(&settings)))
}

/// Whether a CIB was written under Pacemaker.
pub fn has_written(cib: &Document) -> bool {
    let mut pairs = cib.root_element().descendants().filter(|it| it.attr("name") == Some("dc-version"));
    pairs.next().and_then(|it| it.attr("value")).is_some_and(|it| !it.contains("systole"))
}

/// Removes the settings that Pacemaker ignores.
pub fn remove_own_settings(document: &mut Document) {
    let is_own = |it: &xml::Element<'_>| {
        matches!(
            it.attr("name"),
            Some(
                "fast-detection"
                    | "unit-guard"
                    | "service-check"
                    | "early-fencing"
                    | "early-fencing-hurry"
                    | "fencing-tie-breaker"
                    | "interlock"
            )
        )
    };
    for pair in Vec::from_iter(document.root_element().descendants().filter(is_own).map(|it| it.id())) {
        document.remove(pair);
    }
}

/// Pacemaker starts services without a proof.
pub fn turn_off_interlock(configuration: &mut change::Configuration) {
    let warn = change::Change::SetProperties { values: vec![("interlock".to_owned(), "warn".to_owned())] };
    // a CIB that cannot take it cannot be simulated either
    let _ = change::apply(configuration, &warn, true);
}
