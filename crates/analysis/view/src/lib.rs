//! Answers for people as plain data. See ARCHITECTURE.md.

#![warn(clippy::iter_over_hash_type)]

pub mod board;
pub mod checkup;
pub mod findings;
pub mod health;
pub mod incidents;
pub mod markup;
pub mod overview;
pub mod plain;
pub mod preview;
pub mod removal;
pub mod simulation;
pub mod status;
pub mod summary;
pub mod why;
