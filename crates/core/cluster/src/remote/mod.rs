//! Remote nodes: hosts that run resources for the cluster and are no members of it (specification 4d and 4e).
//!
//! What travels between a cluster node and a remote host's executor is in [`frame`] (bytes) and [`message`] (XML), for
//! both ends. [`connection`] is the cluster's end as a state machine: bytes and moments in, bytes and news out.
//! [`server`] is the remote host's end.

pub mod calls;
pub mod connection;
pub mod frame;
pub mod host;
pub mod link;
pub mod message;
pub mod native;
pub mod proxy;
pub mod server;
pub mod tools;

pub use connection::{Connection, News};
pub use frame::{FrameError, Records};
pub use link::{LinkEnd, LinkEvent, LinkId, LinkOrder};
pub use message::{Command, Notice, Reply, Run, RunResult};
pub use proxy::Proxy;
