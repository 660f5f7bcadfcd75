//! `pcs resource …`: create and change resources (rules 5d.2 and 5d.3).

mod agent;
mod clones;
mod create;
mod edit;
mod family;
mod groups;
mod op;
mod outcome;
mod update;

pub use agent::{agent_named, with_tracing, without_metadata};
pub use clones::{clone, unclone};
pub use create::{Typed, create, create_connection};
pub use edit::{Command, Edit};
pub use family::{ACCEPTS_DEVICE, Family};
pub use groups::{group_add, group_list, group_remove};
pub use op::operation;
pub use outcome::Origin;
pub use update::{delete, meta, set_enabled, set_managed, update};
