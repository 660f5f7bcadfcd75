//! The web console: a process of its own that serves pages and is a client of one node, as the command line is.
//!
//! It decides nothing and has no rights of its own. What its pages show is computed here by the same pure crates that the
//! cluster uses, so that browsers cost the cluster's manager next to nothing; what they change goes to the node's
//! interface, where the rights of the user count. It also opens a saved CIB, read-only.

mod account;
mod actions;
mod assets;
mod certificate;
mod cluster;
mod data;
mod door;
mod follow;
mod journal;
mod key;
mod network;
mod pages;
mod picture;
mod report;
mod saved;
mod secrets;
mod server;

pub use certificate::Pair;
pub use cluster::Source;
pub use server::{Settings, serve};

/// Port of the console unless told otherwise: the one that the field's consoles have always had.
pub const PORT: u16 = 7630;

/// A request that panicked leaves at worst an older picture behind, so a poisoned lock is used on.
fn lock<T>(mutex: &std::sync::Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}
