//! What goes into a node and what comes out of it. Closed enums, so that a run can be recorded and replayed.

use serde::{Deserialize, Serialize};

use crate::alerts::AlertRun;
use crate::config::Peer;
use crate::event::Event;
use crate::load::Sample;
use crate::membership::{NodeId, View};
use crate::message::Message;
use crate::operation::{AgentMetadata, AgentName, AgentRun, FenceRun, OperationId, OperationResult};
use crate::remote::{LinkEvent, LinkId, LinkOrder};
use crate::replica::PlanInput;
use crate::request::{Client, Reply, Request, RequestId};

/// Everything that can happen to a node.
#[allow(clippy::large_enum_variant, reason = "a handful are alive at a time")]
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Input {
    /// The messaging layer installed a new view, or its quorum changed (then members and id are unchanged).
    View(View),
    /// A message, in total order with views; the sender's own messages included.
    Message(Message),
    /// A message in whose place stands what could be learnt of it, for it is not one of this protocol.
    Unreadable { from: NodeId, protocol: PeerProtocol },
    /// The messaging configuration names these nodes from now on, this one included.
    Peers(Vec<Peer>),
    /// The messaging layer observed something about the ring or a host.
    Ring(crate::ring::RingEvent),
    /// A local client asks.
    Request { id: RequestId, client: Client, request: Request },
    /// An [`Output::Run`] or a leftover ended (also after [`Output::Cancel`], as `Cancelled`).
    OperationDone(OperationResult),
    /// From the watcher of a resource on this host.
    Watch(crate::watch::WatchReport),
    /// An [`Output::Fence`] ended. `Done` with exit code 0 is success.
    FenceDone(OperationResult),
    /// Answer to [`Output::FetchMetadata`]; `None` if the agent gave none.
    Metadata { id: OperationId, metadata: Option<AgentMetadata> },
    /// Answer to [`Output::WriteCib`].
    CibWritten { serial: u64, error: Option<CibWriteError> },
    /// Something happened to a link to a remote host.
    Remote { link: LinkId, event: LinkEvent },
    /// How busy this host is; measured every 30 s (rule 4.32.3).
    Load(Sample),
    /// The time of [`crate::Node::next_deadline`] has come (early or late calls do no harm).
    Deadline,
    /// Leave in an orderly way; `escalate`: at once, resources running or not (rule 4.34).
    Shutdown { escalate: bool },
    /// The messaging layer is gone: the node must not go on alone (rule 4.20.6).
    MessagingLost { reason: String },
}

/// What a message that cannot be read tells of its sender.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PeerProtocol {
    /// Another protocol of this program. `had_quorum`: the sender was in a cluster with quorum before.
    Other { number: u16, had_quorum: bool },
    /// Nothing that any version of this program says.
    Garbage,
}

/// Why the configuration was not written.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CibWriteError {
    /// Somebody edited the file: it must not be overwritten (rule 4.23.8).
    Edited(String),
    /// The world: the disk is full, say. It may be better later.
    Failed(String),
}

/// Everything a node can ask of its driver, to be carried out in this order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Output {
    /// Send to all members, this node included, in total order.
    Broadcast(Message),
    /// Run an agent once; answered by [`Input::OperationDone`].
    Run(AgentRun),
    /// End the run (kill its group); answered by [`Input::OperationDone`] in any case.
    Cancel(OperationId),
    /// Run a fence agent once; answered by [`Input::FenceDone`].
    Fence(FenceRun),
    /// Get an agent's metadata; answered by [`Input::Metadata`].
    FetchMetadata { id: OperationId, agent: AgentName },
    /// Reach a remote host, or say something to it.
    Remote { link: LinkId, order: LinkOrder },
    /// Make the configuration durable: `text` (no status, `num_updates="0"`, one trailing newline) and its
    /// file digest (rules 4.23.5, 4.23.6). At most one is outstanding; answered by [`Input::CibWritten`].
    WriteCib { serial: u64, text: String, digest: String },
    /// Keep this number over restarts of daemon and host, in place of the one before. Nobody waits for it.
    KeepQuorumRound(u64),
    /// Keep the history of the configuration over restarts, in place of the one before. Nobody waits for it.
    KeepChanges(crate::changes::Changes),
    /// Apply this to the checkpoint, before any reply that follows. The first one of a run replaces the predecessor's.
    Checkpoint(crate::checkpoint::Update),
    /// Keep a configuration that has lost a join round, in a file of this name beside the CIB.
    KeepDiscarded { file: String, text: String },
    /// Keep the statistics of silences over restarts. Nobody waits for it.
    KeepSilences(crate::silences::Silences),
    /// Of the ring of these `hosts`, those in `without` are off: the messaging layer need not wait for them (rule 4.64.6).
    HurryRing { hosts: Vec<NodeId>, without: Vec<NodeId> },
    /// Answer a client.
    Reply { id: RequestId, reply: Reply },
    /// Tell subscribers.
    Event(Event),
    /// Run an alert agent (rule 4.11); nobody waits for it.
    Alert(AlertRun),
    /// Save the input of a plan (rule 4.39). `most`: how many of its severity are kept; negative: all. Without `input` none
    /// are.
    SavePlanInput { transition: u64, severity: crate::event::Severity, input: Option<PlanInput>, most: i32 },
    /// Leave the group and end the process with this code (0, or 100: stay down, rule 4.38.3).
    Leave { code: i32, reason: String },
    /// Bring the host down at once (rule 4.58.1).
    Panic { reason: String },
}

/// Collects the outputs of a step, in order.
pub type Outbox = Vec<Output>;
