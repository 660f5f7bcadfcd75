//! The cluster node as a pure state machine: membership, join and DC choice, the replicated CIB, node
//! attributes, transition runner, fencing and executor book-keeping.
//!
//! [`Node::step`] takes the moment and one [`Input`] (or several that wait) and appends [`Output`]s; [`Node::next_deadline`] says
//! when it wants to be woken. The driver (the daemon, or the simulator) performs the outputs in order.
//! Nothing here reads a clock, a file, a socket or a random number, and nothing depends on the order of a
//! hash table: the same inputs give the same outputs, on every machine.

#![warn(clippy::iter_over_hash_type)]

mod admission;
pub mod checks;
pub mod config;
mod context;
mod dc;
pub mod event;
mod execution;
pub mod failover;
pub mod fencing;
mod incarnation;
pub mod interface;
mod legacy;
pub mod load;
mod members;
pub mod message;
mod node;
pub mod operation;
mod output;
pub mod protocol;
pub mod recording;
pub mod remote;
pub mod request;
mod requests;
mod restart;
pub mod rights;
pub mod sight;
pub mod silences;
mod state_form;
mod status;
mod store;
pub mod text;
pub mod time;
mod unproven;
pub mod wait;
pub mod watch;
mod watchdog;

// the types in these modules are shared: they are in messages and files, and any part may use them
pub use dc::planner;
pub use execution::executor;
pub use members::join;
pub use output::alerts;
pub use restart::checkpoint;
pub use store::{attributes, changes, history, replica};

pub use alerts::AlertRun;
pub use changes::{Changes, ConfigurationChange};
pub use checkpoint::Checkpoint;
pub use cluster_types::{NodeName, Scope, membership, ring};
pub use config::{Config, Leftover, Peer, Restored, StartState, WatchdogDuty};
pub use event::{Asker, Event, EventId, EventKind, Severity};
pub use executor::Job;
pub use fencing::watchdog::Timing as WatchdogTiming;
pub use fencing::{FenceRecord, FenceState, RegisteredDevice, RegistryChange};
pub use incarnation::Incarnation;
pub use interface::{CibWriteError, Input, Outbox, Output, PeerProtocol};
pub use load::{Load, Sample as LoadSample};
pub use membership::{AnyNode, NodeId, View, ViewId, restored_members};
pub use message::{Body, Message};
pub use node::Node;
pub use node::health::{Health, HealthCheck};
pub use operation::{
    AgentAction, AgentMetadata, AgentName, AgentParameter, AgentRun, ExecutionStatus, ExitCode, FenceAction,
    FenceRun, Op, OperationId, OperationKey, OperationResult,
};
pub use planner::{Planner, SchedulerPlanner};
pub use protocol::{Feature, Levels, MessageError, PROTOCOL};
pub use replica::PlanInput;
pub use request::{
    AttributeAction, AttributeUpdate, AttributeValue, CibChange, CibQuery, Client, Edit, FenceRequest,
    NodeStatus, PeerStatus, PendingOperation, Phase, ProblemSubject, Refusal, RefusalCode, Reply, Request,
    RequestId, RunningOperation, TransitionStatus,
};
pub use sight::Sight;
pub use time::Now;
pub use unproven::Unproven;
pub use wait::{Remedy, Wait, WaitKind};
