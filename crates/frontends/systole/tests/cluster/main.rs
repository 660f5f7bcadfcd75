//! Commands on a running cluster of one node, as people call them: what they do with bad input, and what a kill in
//! the middle leaves behind.

#![allow(clippy::unwrap_used)]

mod adopt;
mod agents;
mod by_hand;
mod changes;
mod demo;
mod disks;
mod fast_detection;
mod fencing;
mod front_ends;
mod history;
mod host;
mod kills;
mod leftovers;
mod maintenance;
mod masks;
mod mistakes;
mod monitoring;
mod notices;
mod own_agents;
mod remedies;
mod remote_cib;
mod replay;
mod restore;
mod secrets;
mod services;
mod sources;
mod ssh;
mod storage;
mod waits;
mod writes;
