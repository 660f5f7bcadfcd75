//! Live tests: the tutorial's cluster with real agents on hosts made on this machine, and units on a machine
//! with its own systemd.

mod adopt;
pub mod agents;
pub mod client;
pub mod clients;
mod cluster;
mod documents;
pub mod remote;
pub mod script;
pub mod setup;
pub mod systemd;
pub mod tools;
pub mod tutorial;
mod upkeep;
pub mod vms;
