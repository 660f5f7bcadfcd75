//! Shared code for tests and tools: test hosts, builds of the program, and the report of a run.
//!
//! | [`hosts::Hosts`] | a host is | use it for |
//! | --- | --- | --- |
//! | [`hosts::Processes`] | a folder, and processes on the embedded bus | the daemon without root |
//! | [`hosts::Namespaces`] | namespaces around this machine's programs | Corosync, agents, network faults |
//! | [`hosts::Containers`] | a Debian [`container`] with systemd | packages and services |
//! | [`vms::Vms`] | an emulated machine with its own kernel | disks, watchdogs, reboots |
//!
//! All but the first need root. Their networks have no uplink, and they are removed however the test ends.

pub mod container;
pub mod daemons;
pub mod guard;
#[cfg(feature = "harness")]
pub mod harness;
pub mod hosts;
pub mod packages;
pub mod program;
pub mod report;
pub mod trees;
pub mod vms;

use std::path::{Path, PathBuf};

/// Tests may start hosts and install packages only if this environment variable is `1`.
pub const LIVE: &str = "SYSTOLE_LIVE";

/// The reason with which they are ignored otherwise.
pub const NOT_LIVE: &str = "needs SYSTOLE_LIVE=1 and root: it starts hosts and installs packages";

/// An environment variable: a folder with the Debian packages of the tested program. Without it, each test builds its own.
pub const BUILT_PACKAGES: &str = "SYSTOLE_TEST_PACKAGES";

pub fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// The folder of the workspace's Cargo.toml.
pub fn workspace_root() -> PathBuf {
    let manifest = PathBuf::from(env!("CARGO_MANIFEST_DIR"));
    manifest.ancestors().nth(3).map(Path::to_path_buf).unwrap_or(manifest)
}
