//! Protection of migrations while the interlock is not enforced: with `warn`, and at protocol levels 1 and 2 (rule 1.14.12).
//!
//! A member of those levels waits for these messages and makes the same changes to its replica, so the code is frozen.

mod lost_migrations;
mod second_look;

pub(super) use lost_migrations::{Departures, OpenMigrations, left_over};
pub(super) use second_look::Doubts;
