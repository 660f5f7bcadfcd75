//! What nodes say to each other. How that may change from release to release stands in [`crate::protocol`].

use serde::{Deserialize, Serialize};

use crate::Incarnation;
use crate::event::Asker;
use crate::executor::Job;
use crate::fencing::{FenceOrder, FenceRecord, Offer};
use crate::history::{Entry, InFlightKey};
use crate::join::Hello;
use crate::load::Load;
use crate::membership::{AnyNode, NodeId, ViewId};
use crate::operation::{AgentName, ExecutionStatus, Op, OperationKey};
use crate::replica::Version;
use crate::request::{AttributeUpdate, Client, Edit, FenceRequest, Request, RequestId};
use crate::wait::Published;

/// A message in its envelope. One that was sent in another view or join round than the receiver's current one is void
/// for all receivers alike; its sender repeats what still matters after the next join round.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Message {
    /// Version of the protocol; others are refused ([`crate::PROTOCOL`]).
    pub protocol: u16,
    /// The sender was in a cluster with quorum before this round.
    pub had_quorum: bool,
    pub from: NodeId,
    pub view: ViewId,
    /// Join round within the view.
    pub round: u32,
    pub body: Body,
}

/// What is said. Only the node state machine looks inside.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Body {
    /// A member presents itself: one from each in every join round.
    Hello(Box<Hello>),
    /// The CIB that won a round, with its history, from the one who holds it.
    CibCopy {
        version: Version,
        digest: String,
        text: String,
        /// None from releases that have no history.
        #[serde(default)]
        changes: Option<crate::changes::Changes>,
    },
    /// A round goes on without members that stay silent.
    Proceed {
        without: Vec<NodeId>,
    },
    /// All members go through a join round again.
    Rejoin {
        reason: String,
    },
    /// A client asked the sender for this.
    Asked(Box<Asked>),
    /// A change of the CIB by the cluster itself. `at`: epoch seconds.
    Change {
        operation: Edit,
        at: i64,
    },
    /// Changes of node attributes by the cluster itself.
    Attributes {
        updates: Vec<AttributeUpdate>,
    },
    /// Dampened attributes are written now.
    FlushAttributes {
        names: Vec<String>,
    },
    /// The DC says what is to be done, in this order.
    Execute {
        plan: Box<PlanNotice>,
        work: Vec<Work>,
    },
    /// The sender knows that this action takes a service to it, or to a remote node (rule 1.14.11).
    MigrationExpected {
        transition: u64,
        action: u32,
    },
    /// Operations ended, in this order.
    Results(Vec<ResultMessage>),
    /// A recurring operation ended on request.
    Cancelled {
        key: InFlightKey,
    },
    /// Histories of removed resources are forgotten.
    Forget {
        what: Vec<Forget>,
        at: i64,
    },
    /// Failures of a resource on a node are forgotten (rule 4.30.3).
    ClearFailures {
        node: String,
        resource: String,
        operation: Option<String>,
        interval: u64,
    },
    /// The DC has nothing more to do; what its replica is. The digest is left out when replicas were compared
    /// by it a moment ago.
    Idle {
        version: Version,
        digest: Option<String>,
    },
    /// The sender's replica was not what `Idle` said, at the same point of the order.
    Differs {
        version: Version,
        digest: Option<String>,
    },
    /// A node wants to leave. `at`: epoch seconds.
    ShutdownRequested {
        node: NodeId,
        asker: Option<Asker>,
        at: i64,
    },
    /// Somebody asks for fencing: the record says who owns the operation.
    FenceStarted {
        record: FenceRecord,
        request: FenceRequest,
    },
    /// The sender could use these devices for it; `complete`: nothing more will come from it.
    FenceOffer {
        operation: String,
        devices: Vec<Offer>,
        complete: bool,
    },
    /// The owner has a device used.
    FenceExecute(FenceOrder),
    /// What became of that.
    FenceExecuted {
        operation: String,
        attempt: u32,
        status: ExecutionStatus,
        reason: String,
    },
    /// The DC's plan does not want these fencing operations any more: what no device has begun is left.
    FenceWithdrawn {
        operations: Vec<String>,
    },
    /// The one result of a fencing operation.
    FenceDone(FenceRecord),
    /// The sender was announced as fenced, and yet it runs.
    FenceSurvived {
        operation: String,
        /// Unless the device is meant to leave it running.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        survivor: Option<Survivor>,
    },
    /// The target that had survived this fencing was seen to go down shortly afterwards (rule 4.58.6).
    FenceWasLate {
        operation: String,
    },
    /// The sender asked the power devices of a living host (rule 4.64.4).
    PowerChecked(crate::fencing::power::PowerCheck),
    /// The sender is as busy as this from now on (rule 4.32.3).
    Load(Load),
    /// A guest node is down: the DC's plan stops what launches it (rule 4.57.5). `at`: epoch seconds.
    GuestFenced {
        name: String,
        at: i64,
    },
    /// Something that this release does not know. Never sent.
    Unknown {
        kind: String,
    },
    /// The sender is connected to a remote node from now on.
    RemoteUp(RemoteUp),
    /// The sender has ended its connection to a remote node as it was told. `is_vacated`: the plan had stopped all
    /// that ran there.
    RemoteDown {
        name: String,
        is_vacated: bool,
    },
    /// Remote nodes are in maintenance from now on, or not any more.
    RemoteMaintenance {
        nodes: Vec<(String, bool)>,
    },
    /// From level 3 on.
    Interlock(InterlockMessage),
    /// From level 3 on: a JSON list of stored events, for the nodes that were away. They change no node's state.
    PastEvents {
        events: String,
    },
    /// From level 5 on. The daemons exchange these; they change no node's state.
    StoredEvents(StoredEvents),
    /// From level 3 on: what `fast-detection` watches of a resource.
    Watching {
        node: AnyNode,
        resource: String,
        subject: String,
    },
    /// What the DC's last plan waits for.
    Waits(Published),
    /// The sender has work for the DC, and has not heard from it for a while.
    Query,
    /// The DC runs.
    Answer,
    Checks(crate::checks::CheckMessage),
}

/// None of these outlives its round.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum InterlockMessage {
    /// The sender has quorum with so many members, and all other nodes are fenced or have left.
    Whole {
        members: usize,
    },
    /// Every member is to acknowledge that it has received all orders up to here.
    Ask {
        number: u64,
    },
    Acknowledge {
        asker: NodeId,
        number: u64,
    },
    /// The sender was ordered to do something for which it has no proof.
    Unproven(crate::Unproven),
    /// What is in maintenance now. The proofs of what no longer is are void.
    Unmanaged(crate::planner::Unmanaged),
    /// These hosts are about to leave. Their proofs of what is in maintenance are void.
    Leaving(Vec<interlock::Host>),
    /// The sender has seen the end of the round.
    Present,
}

/// A connection that stands.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoteUp {
    pub name: String,
    /// Tells this connection from all others. Even one that is taken over may be to a host that has restarted unnoticed.
    pub run: Incarnation,
    /// From another cluster node, without a gap.
    pub taken_over: bool,
    /// Seconds since the remote host's executor was started, if it tells.
    pub uptime: Option<u64>,
    /// What the remote host wants of its `standby` attribute, as its settings have it.
    pub start_state: Option<String>,
    /// Epoch seconds.
    pub at: i64,
}

/// A request on its way to all members, with whose it is: rights are looked at where it is carried out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Asked {
    /// The sender's number of it.
    pub id: RequestId,
    pub client: Client,
    pub request: Request,
    /// Epoch seconds.
    pub at: i64,
}

/// One daemon fetches the stored events of another.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum StoredEvents {
    Ask {
        to: NodeId,
        id: u64,
    },
    /// `packed`: lines of JSON, compressed with zlib, in Base64.
    Answer {
        to: NodeId,
        id: u64,
        packed: String,
    },
}

/// The plan to which work belongs, for everybody's journal.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PlanNotice {
    pub transition: u64,
    /// The first message of this plan.
    pub first: bool,
    pub actions: usize,
    /// What it does, a line each.
    pub summary: Vec<String>,
    /// What led to it.
    pub because: Vec<String>,
    /// In the first message: the two as data.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changes: Option<Vec<crate::event::PlannedChange>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub triggers: Vec<crate::event::Cause>,
    /// Epoch seconds of the hand-out: the `last-rc-change` of pending entries.
    pub at: i64,
}

/// One action for one node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Work {
    /// Where it takes place.
    pub node: AnyNode,
    /// Who carries it out: the node itself, or the member that is connected to a remote one.
    pub executor: NodeId,
    /// Number of the action in its transition.
    pub action: u32,
    pub task: Task,
    /// The scheduler's reason.
    pub reason: Option<String>,
}

/// What is to be done.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Task {
    Run(Box<Job>),
    Cancel {
        resource: String,
        key: OperationKey,
    },
    /// Stop the cluster services.
    Shutdown,
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ResultMessage {
    /// Where it ran.
    pub node: AnyNode,
    /// Who carried it out.
    pub executor: NodeId,
    pub resource: String,
    pub agent: AgentName,
    pub container: Option<String>,
    pub shutdown_lock: Option<i64>,
    pub entry: Entry,
    /// Written into the CIB.
    pub recorded: bool,
    /// Not the first result of a recurring operation.
    pub repeated: bool,
    /// `on-fail` as the operation was told.
    pub on_fail: Option<String>,
    /// From level 3 on: what made the monitor run early.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub alarm: Option<crate::watch::Alarm>,
    /// When the executor saw the result, in epoch milliseconds by its clock. Only events use it, so it is sent at every level.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended_ms: Option<i64>,
}

impl ResultMessage {
    /// Whether a failure is recorded in the node's attributes (rules 4.30.1, 4.30.2).
    pub(crate) fn is_counted(&self) -> bool {
        let entry = &self.entry;
        let is_uncounted = entry.is_probe()
            || entry.status == ExecutionStatus::Refused
            // what failed is the connection
            || entry.status == ExecutionStatus::NotConnected && matches!(self.node, AnyNode::Remote(_))
            || matches!(entry.operation, Op::MigrateTo | Op::MigrateFrom | Op::Notify)
            || entry.operation.is_reload();
        !is_uncounted
    }

    /// `on-fail=ignore` exempts only the first result of an operation (rule 4.30.2).
    pub(crate) fn raises_fail_count(&self) -> bool {
        self.is_counted() && (self.repeated || !self.is_ignored())
    }

    pub(crate) fn is_ignored(&self) -> bool {
        self.on_fail.as_deref() == Some("ignore")
    }
}

/// Whose history is forgotten.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Forget {
    /// All resources without one.
    pub resource: Option<String>,
    /// All nodes without one.
    pub node: Option<String>,
    /// Only failures of this operation and interval.
    pub operation: Option<String>,
    pub interval: Option<u64>,
    /// Only resources that failed there.
    pub only_failed: bool,
    /// On behalf of an administrator: the configuration notes it (rule 4.36.6).
    pub by_administrator: bool,
}

impl Forget {
    /// The history of a resource on a node, as a plan has it forgotten.
    #[must_use]
    pub fn planned(resource: String, node: String) -> Forget {
        Forget {
            resource: Some(resource),
            node: Some(node),
            operation: None,
            interval: None,
            only_failed: false,
            by_administrator: false,
        }
    }
}

/// From a daemon whose fencing was false.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Survivor {
    pub remains: interlock::Remains,
    /// The kernel's boot id.
    pub boot: Option<String>,
    /// It stays in the view for a moment, in case the device acts late, and says the same again before it ends.
    pub lingers: bool,
    /// It has stayed for all of that time.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_outlasted: bool,
    /// It has a watchdog, so its end does not clear the device.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub resets_itself: bool,
}

impl Body {
    /// Sent while a join round is under way as well: how a fencing operation goes (rule 4.50.3). Its result, which
    /// changes the CIB, waits for the end of the round.
    pub(crate) fn goes_on_in_rounds(&self) -> bool {
        matches!(
            self,
            Body::FenceStarted { .. }
                | Body::FenceOffer { .. }
                | Body::FenceExecute(_)
                | Body::FenceExecuted { .. }
        )
    }

    /// Shows that its sender has seen the end of the round. Others can be sent while it is under way.
    pub(crate) fn follows_round(&self) -> bool {
        matches!(self, Body::Results(_) | Body::Execute { .. } | Body::Interlock(_) | Body::Idle { .. })
    }

    /// Still matters after a join round, if it was not delivered before.
    pub(crate) fn outlives_round(&self) -> bool {
        !matches!(
            self,
            Body::Execute { .. }
                | Body::MigrationExpected { .. }
                // whether there is quorum: the round itself writes that
                | Body::Change { .. }
                | Body::FlushAttributes { .. }
                | Body::ClearFailures { .. }
                | Body::Idle { .. }
                | Body::Differs { .. }
                | Body::Interlock(_) | Body::Watching { .. } | Body::Rejoin { .. }
                | Body::Load(_) | Body::Waits(_) | Body::Query | Body::Answer
                | Body::FenceWithdrawn { .. }
                | Body::Hello(_)
                | Body::CibCopy { .. }
                | Body::Proceed { .. }
        )
    }
}
