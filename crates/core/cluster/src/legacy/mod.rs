//! Protection of migrations while a member has no interlock (protocol levels 1 and 2, rule 1.14.12).
//!
//! Such a member waits for these messages and makes the same changes to its replica, so the code is frozen. A cluster at
//! level 3 runs none of it. Delete this module when those levels are no longer supported.

mod lost_migrations;
mod second_look;

pub(crate) use lost_migrations::{Departures, OpenMigrations, doubt_target, is_lost, left_over, receiver_of};
pub(crate) use second_look::Doubts;
