//! Runs a configuration test with its service's identity and mounts, and discards what it writes (`systole internal run-test`).

mod hardening;
mod identity;
mod mounts;
mod root;

use std::collections::BTreeSet;
use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use platform::unit::{Unit, has_systemd};
use serde::{Deserialize, Serialize};

use crate::active::Test;
use hardening::Layout;
use identity::Identity;
use root::Refusal;

/// Begins the error of a test that was not run.
pub(crate) const PREFIX: &str = "sandbox: ";

/// The test cannot signal the running service, and none of its processes outlives it. The shell stays root, because a change of
/// the user would cancel `--kill-child`.
const NAMESPACES: [&str; 10] = [
    "--ipc",
    "--uts",
    "--pid",
    "--fork",
    "--kill-child",
    "--propagation=unchanged",
    "/bin/sh",
    "-c",
    "\"$@\"; exit",
    "sh",
];

/// What to run.
#[derive(Serialize, Deserialize)]
pub struct Job {
    pub(crate) test: Test,
    /// The full name of the service's unit.
    pub(crate) unit: Option<String>,
    /// Directories in which the cluster mounts storage.
    pub(crate) storage: BTreeSet<PathBuf>,
    /// The test has not passed as the unit's user, and its row names no user.
    pub(crate) is_retry_as_root: bool,
}

/// Replaces this process with the test. It returns only with the reason why the test cannot be run, or has to fail.
pub fn run(job: &Job) -> io::Error {
    let Err(refusal) = enter(job);
    io::Error::other(match refusal {
        Refusal::Missing(path) => format!("the unit mounts {}, which is missing", path.display()),
        Refusal::Sandbox(error) => format!("{PREFIX}{error}"),
    })
}

/// `None` if the test sees the host's files.
fn layout(job: &Job, unit: &Unit) -> io::Result<Option<Layout>> {
    if !hardening::is_hardened(unit) {
        return Ok(None);
    }
    if job.is_retry_as_root {
        return Err(io::Error::other("root cannot stand in for a hardened unit"));
    }
    let is_outside =
        identity::other_user(&job.test, unit).is_some() || identity::has_flag(unit, "privileged");
    (!is_outside).then(|| Layout::of(unit)).transpose()
}

fn enter(job: &Job) -> Result<!, Refusal> {
    let unit =
        job.unit.as_deref().filter(|_| has_systemd()).map(Unit::inspect).transpose()?.unwrap_or_default();
    let layout = layout(job, &unit)?;
    let mut identity = Identity::of(&job.test, &unit)?;
    let host = mounts::isolate(&job.storage)
        .map_err(|it| io::Error::other(format!("its writes cannot be discarded: {it}")))?;
    // the test's user has to reach what is created from here on
    rustix::process::umask(rustix::fs::Mode::from_raw_mode(0o022));
    identity.prepare(&unit)?;
    let mut new_root = "";
    if let Some(layout) = &layout {
        root::build(layout, &host)?;
        identity.allow_chroot();
        new_root = root::ROOT;
    }
    let error = Command::new("unshare")
        .arg(format!("--mount-proc={new_root}/proc"))
        .args(NAMESPACES)
        .args(identity.command())
        .args(layout.iter().flat_map(|_| ["chroot", new_root]))
        .arg(&job.test.program)
        .args(&job.test.arguments)
        .stdin(Stdio::null())
        .exec();
    Err(io::Error::other(format!("unshare: {error}")).into())
}
