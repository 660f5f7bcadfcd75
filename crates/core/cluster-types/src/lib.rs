//! What the node and its clients both know: names, membership, results of agents, and fence devices.
//!
//! It is apart from `cluster`, so that a change to the node compiles no client again.

#![warn(clippy::iter_over_hash_type)]

pub mod fencing;
pub mod membership;
mod node_name;
pub mod operation;
pub mod ring;
mod scope;

pub use fencing::device::RegisteredDevice;
pub use fencing::watchdog::Timing as WatchdogTiming;
pub use membership::{AnyNode, restored_members};
pub use node_name::NodeName;
pub use operation::{
    AgentAction, AgentMetadata, AgentParameter, ExecutionStatus, ExitCode, OperationId, PendingOperation,
};
pub use scope::Scope;

/// The command that shows what the cluster does next.
pub const FOLLOW: &str = "systole events --follow";

/// Calls the scheduler. Every member has the same input, so a panic there would end all daemons in turn (rule 4.25.5).
/// The error is the panic's message.
pub fn contain_panic<T>(call: impl FnOnce() -> T) -> Result<T, String> {
    std::panic::catch_unwind(std::panic::AssertUnwindSafe(call)).map_err(|panic| {
        let text =
            panic.downcast_ref::<String>().map(String::as_str).or(panic.downcast_ref::<&str>().copied());
        text.and_then(|it| it.lines().next()).unwrap_or("no message").chars().take(200).collect()
    })
}
