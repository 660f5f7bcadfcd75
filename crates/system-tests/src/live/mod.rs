//! Live tests: the tutorial's cluster with real agents on hosts made on this machine, and units on a machine
//! with its own systemd.

pub(crate) mod adopt;
pub mod agents;
pub mod client;
pub mod clients;
mod cluster;
pub(crate) mod documents;
pub mod systemd;
pub mod tools;
pub mod tutorial;
mod upkeep;
