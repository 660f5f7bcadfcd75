//! Hosts that trust each other, before there is a cluster and beside it: `systole host` on every machine, and the
//! commands that set clusters up across them.
//!
//! ```text
//!  command ── plan ── fleet ══ TLS 1.3, both sides known ══ service ── operations ── files, units
//! ```
//!
//! What a host can be asked for is a closed list ([`wire::Request`]); nobody chooses a program, and only a member's [`sync`] names paths. Every command
//! across hosts first looks at all of them ([`facts`]), then makes a [`plan`] of what is still missing: repeated after
//! an interruption, it does the rest. Secrets are kept in files for root only, and never appear in a log.

pub mod booth;
mod certificates;
pub mod cluster;
pub mod database;
pub mod disk;
pub mod enrol;
pub mod facts;
mod files;
pub mod fleet;
pub mod guard;
mod host_mounts;
pub mod hosts;
pub mod identity;
pub mod invitation;
pub mod jobs;
pub mod limits;
pub mod login;
mod membership;
pub mod node_names;
pub mod notify;
mod online;
mod operations;
pub mod pam;
pub mod pcsd_hosts;
pub mod places;
pub mod plan;
pub mod power;
mod program;
pub mod roll;
pub mod saved_nodes;
mod secret;
pub mod secrets;
pub mod self_fencing;
pub mod service;
pub mod sites;
pub mod sync;
mod tls;
mod units;
pub mod user_units;
pub mod votes;
pub mod wire;

pub use files::{PRIVATE, replace as replace_file, save as save_private};
pub use places::Places;
pub use secret::Secret;
pub use tls::provider as tls_provider;
pub use units::{UnitState, daemons, ensure_served, running};

/// The port of the service, TCP.
pub const PORT: u16 = 2225;

/// Milliseconds since 1970-01-01 UTC.
fn now() -> i64 {
    jiff::Timestamp::now().as_millisecond()
}
