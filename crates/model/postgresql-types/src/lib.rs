//! What the PostgreSQL agent shares with `systole database` and the status: its parameters, its reports, and the jobs that it does on a host.

#![warn(clippy::iter_over_hash_type)]

mod database;
mod flaws;
pub mod jobs;
mod notices;
mod report;
mod risks;
mod storage;

pub use database::{Database, Layout, Member};
pub use flaws::{Flaw, FlawKind};
pub use notices::{Notice, Notices};
pub use report::{Commits, Problem, Report, State};
pub use risks::{StuckArchiver, Subscription, Subscriptions};
pub use storage::{LayoutFault, Root, RootKind, StorageRisk};

/// The agent's provider and type, in the class `ocf`.
pub const PROVIDER: &str = "systole";
pub const TYPE: &str = "postgresql";

/// The agent's package, and its command.
pub const PACKAGE: &str = "systole-postgresql";

/// How the exit reason of a promotion begins that the agent has refused, to keep all commits.
pub const REFUSED: &str = "promotion refused: ";

/// The clone's meta attribute that names the kept node, once `systole database remove` has begun.
pub const KEEPS: &str = "systole-keeps";

/// The promotion scores of the primary, and of a standby that can be promoted.
pub const PRIMARY_SCORE: i32 = 1000;
pub const STANDBY_SCORE: i32 = 100;

/// The node attribute with the [`Report`] of a resource.
pub fn attribute(resource: &str) -> String {
    format!("postgresql-{resource}")
}

/// A size for people.
pub fn size(bytes: u64) -> String {
    match bytes >> 20 {
        mebibytes @ ..1024 => format!("{mebibytes} MiB"),
        mebibytes => format!("{:.1} GiB", mebibytes as f64 / 1024.0),
    }
}
