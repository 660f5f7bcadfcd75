//! The interlock: a start, promotion or migration needs proof that the resource is absent everywhere else.
//!
//! Each daemon has one [`Gate`], in memory, and changes it only on delivered messages. The gate keeps proofs of absence
//! rather than a list of what runs, so lost knowledge forbids a start instead of allowing one. It sees neither the CIB nor
//! plans. Comments cite the rules K1 to K12 of `docs/internals/interlock.md`; `tests/model` checks them on this code.

#![warn(clippy::iter_over_hash_type)]

mod admission;
mod closed;
mod ends;
mod gate;
mod host;
mod policy;
mod record;
mod table;

pub use admission::{Admission, Decision};
pub use closed::Closed;
pub use gate::{Gate, Inventory, Remains, Summary, Verdict};
pub use host::Host;
pub use policy::{Policy, Waiver};

use serde::{Deserialize, Serialize};

/// What is limited: copies that run at all, or promoted ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Role {
    Active,
    Promoted,
}

/// An operation that gives or removes a proof.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Action {
    Start,
    Promote,
    MigrateTo(Host),
    MigrateFrom(Host),
    Stop,
    Demote,
    Probe,
}

impl Action {
    /// The role that it may give the resource. Actions without one are never refused.
    #[must_use]
    pub fn claims(&self) -> Option<Role> {
        match self {
            Action::Start | Action::MigrateTo(_) | Action::MigrateFrom(_) => Some(Role::Active),
            Action::Promote => Some(Role::Promoted),
            Action::Stop | Action::Demote | Action::Probe => None,
        }
    }
}

/// An operation that the DC has dispatched.
#[derive(Clone, Debug)]
pub struct Order<'a> {
    /// Connects it with its result.
    pub id: &'a str,
    pub resource: &'a str,
    /// Where the agent runs.
    pub host: Host,
    /// The member that runs it: that host, or the one that is connected to a remote host.
    pub executor: u32,
    pub action: Action,
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Outcome {
    /// For a probe: it found nothing.
    Succeeded,
    /// A monitor found the resource in this role.
    Found(Role),
    /// A probe reported that the resource cannot run on that host.
    NotInstalled,
    /// The agent reported a failure.
    Failed,
    /// The executor never began it.
    NotRun,
    /// A timeout or a lost connection: the operation may still take effect.
    NoAnswer,
}

/// Why there is no proof for a host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Gap {
    /// It is absent, and has neither been fenced nor left cleanly.
    NotFenced,
    /// The resource was started or found there.
    Claimed,
    /// No probe of it counts.
    Unknown,
    /// It is the executor, and has not yet been in a whole cluster with quorum.
    Untrusted,
    /// It is the target of a migration, but not a member.
    NotMember,
}
