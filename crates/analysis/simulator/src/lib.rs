//! Whole clusters in one process under virtual time: the production node on a simulated bus, with simulated
//! agents, disks and power, and with faults.
//!
//! Everything follows from a seed: the same seed gives the same run on every machine. [`World`] is for
//! tests that step it by hand, [`scenario`] plays what people write as text, [`rehearsal`] has each part of a
//! cluster fail, [`invariants`] says what must always hold.
//! [`wide`] generates scenarios from all options and kinds of faults.

#![warn(clippy::iter_over_hash_type)]

pub mod bus;
pub mod demo;
pub mod invariants;
pub mod next_release;
pub mod rehearsal;
pub mod remote;
pub mod sabotage;
pub mod scenario;
mod shrink;
pub mod wide;
pub mod world;

pub use random::Random;
pub use world::{Host, World};
