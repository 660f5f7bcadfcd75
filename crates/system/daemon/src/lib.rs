//! The daemon of one node: drives the node's state machine and performs what it wants.
//!
//! ```text
//!   bus thread ──events──▶ node's thread ──orders──▶ main thread: agents, API ──results──▶ node's thread
//!                              │   ▲
//!                              ▼   │ written
//!                         storage thread
//! ```
//!
//! Nothing here decides anything about the cluster. Whatever comes in from a socket, an agent or a disk is
//! checked and bounded; none of it can end the daemon.

mod agent_runs;
mod alerts;
mod api;
mod blocking;
mod changes;
mod checkpoint;
mod checks;
mod client_links;
mod directories;
mod directory;
mod disk_thread;
mod driver;
mod end;
pub mod event_log;
mod failed_starts;
mod handover;
mod journal;
mod load;
mod logging;
mod masking;
mod memory;
mod operations;
pub mod pacemaker;
mod prepare;
mod presence;
mod pulse;
pub mod recording;
mod records;
mod remote;
mod remoted;
mod reserve;
mod saving;
mod sbd;
mod setup;
mod shutdown;
mod silences;
mod staleness;
mod stalls;
pub mod storage;
mod supervisor;
mod surroundings;
mod units;
mod watchdog;
mod watchers;
mod wire;

use std::io::ErrorKind;
use std::path::PathBuf;

pub use crate::api::{openapi, status_of};
pub use cluster::StartState;
pub use end::{cut_power, processes};
pub use journal::{describe, describe_if_stored};
pub use logging::print_error;
pub use messaging::Choice;
pub use platform::Paths;
pub use remoted::{RemoteConfig, run_remote};
pub use setup::run;
pub use supervisor::{Supervision, watch_supervisor};

/// How a daemon is to be run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DaemonConfig {
    /// Where its files are.
    pub paths: Paths,
    /// Which messaging engine; none: Corosync if this host is configured for it.
    pub messaging: Option<Choice>,
    /// What the node does with its own `standby` attribute at its first join.
    pub start_state: StartState,
    /// Where log lines go.
    pub log: Log,
    /// How many operations at once this host is given, whatever the cluster's property says (rule 4.32.2).
    pub action_limit: Option<u32>,
    /// How to bring the host down when the node demands it (rule 4.58.1).
    pub panic: PanicAction,
}

/// A setting of this host, as its service's environment has it: `PCMK_NAME`, else the older `HA_NAME` (rule 4.40.1).
pub fn host_setting(name: &str) -> Option<String> {
    ["PCMK_", "HA_"].into_iter().find_map(|prefix| std::env::var(format!("{prefix}{name}")).ok())
}

/// Where log lines go.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Log {
    /// Standard error.
    Stderr,
    /// Appended to this file.
    File(PathBuf),
    /// The caller has set a subscriber.
    Caller,
}

/// What "bring this host down at once" means.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PanicAction {
    /// Reset the machine.
    Host,
    /// End everything that belongs to this node, and only that: for nodes that share a machine.
    Node,
}

/// Why a daemon could not be started, or how it ended badly.
#[derive(Debug, thiserror::Error)]
pub enum DaemonError {
    /// A file or directory.
    #[error("{path}: {source}{}", advice(source))]
    File {
        /// Which.
        path: PathBuf,
        /// What happened.
        source: std::io::Error,
    },
    /// Somebody looks after this node already.
    #[error("the daemon of this node is already running (process {pid}); stop it first")]
    AlreadyRunning {
        /// The supervisor's process.
        pid: String,
    },
    /// No connection to the other nodes.
    #[error(transparent)]
    Messaging(#[from] messaging::OpenError),
    /// The remote daemon cannot open its port.
    #[error("cannot listen for the cluster: {0}")]
    Listen(String),
    /// The socket's path is too long for the kernel.
    #[error("{path} is too long for a socket (at most 107 bytes): choose a shorter state directory")]
    SocketPath {
        /// Which.
        path: PathBuf,
    },
}

/// What to do about a file that cannot be used, if that is clear.
fn advice(error: &std::io::Error) -> &'static str {
    match error.kind() {
        ErrorKind::PermissionDenied => {
            ": run the daemon as root, or give it a directory of your own with --state-dir"
        }
        _ => "",
    }
}

impl DaemonError {
    /// Exit code of a program that ends with this error.
    #[must_use]
    pub fn exit_code(&self) -> u8 {
        const NO_RIGHTS: u8 = 4;
        match self {
            DaemonError::File { source, .. } if source.kind() == ErrorKind::PermissionDenied => NO_RIGHTS,
            // starting again would not help (rule 4.38.3)
            DaemonError::Messaging(messaging::OpenError::NotConfigured) => 100,
            _ => 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_lacks_the_rights_is_told_what_to_do() {
        let error =
            |kind: ErrorKind| DaemonError::File { path: "/var/lib/systole".into(), source: kind.into() };
        let denied = error(ErrorKind::PermissionDenied);
        assert!(denied.to_string().starts_with("/var/lib/systole: "), "{denied}");
        assert!(denied.to_string().ends_with("as root, or give it a directory of your own with --state-dir"));
        assert_eq!((denied.exit_code(), error(ErrorKind::StorageFull).exit_code()), (4, 1));
    }
}
