//! Runs a configuration test with its service's identity, and discards what it writes (`systole internal run-test`).

mod identity;
mod mounts;

use std::collections::BTreeSet;
use std::convert::Infallible;
use std::io;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use platform::unit::{Unit, has_systemd};
use serde::{Deserialize, Serialize};

use crate::active::Test;
use identity::Identity;

/// Begins the error of a test that was not run.
pub(crate) const PREFIX: &str = "sandbox: ";

/// The test cannot signal the running service, and none of its processes outlives it. The shell stays root, because a change of
/// the user would cancel `--kill-child`.
const NAMESPACES: [&str; 11] = [
    "--ipc",
    "--uts",
    "--pid",
    "--fork",
    "--kill-child",
    "--mount-proc",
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
}

/// Replaces this process with the test. It returns only with the reason why the test cannot be run.
pub fn run(job: &Job) -> io::Error {
    let Err(error) = enter(job);
    io::Error::other(format!("{PREFIX}{error}"))
}

fn enter(job: &Job) -> io::Result<Infallible> {
    let unit =
        job.unit.as_deref().filter(|_| has_systemd()).map(Unit::inspect).transpose()?.unwrap_or_default();
    let identity = Identity::of(&job.test, &unit)?;
    mounts::isolate(&job.storage)
        .map_err(|it| io::Error::other(format!("its writes cannot be discarded: {it}")))?;
    identity.create_directories(&unit);
    let error = Command::new("unshare")
        .args(NAMESPACES)
        .args(identity.command())
        .arg(&job.test.program)
        .args(&job.test.arguments)
        .stdin(Stdio::null())
        .exec();
    Err(io::Error::other(format!("unshare: {error}")))
}
