//! What keeps a resource from being as it should be: plain data. Sentences are made from it in [`super::words`], and
//! what mends it is [`Cause::remedy`].

use serde::Serialize;

use super::copy_trouble::CopyTrouble;
use super::facts::{FenceTrouble, FencingLoop};
use super::guard::Guard;
use super::remedy::Remedy;

/// One thing that has to change before a resource is as wished.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Obstacle {
    /// How the resource that was asked about depends on the one that has the trouble; empty if that is itself.
    pub through: Vec<Link>,
    #[serde(flatten)]
    pub cause: Cause,
}

impl Obstacle {
    /// Whether the node has an instance already that is like this one.
    pub fn is_surplus(&self) -> bool {
        matches!(self.cause, Cause::Full { unique: false, .. })
    }
}

/// One resource needs another one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Link {
    pub resource: String,
    pub relation: Relation,
    /// What it needs.
    pub needs: String,
    /// The constraint that says so; none for parts of one whole.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub constraint: Option<String>,
}

/// How one resource needs another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Relation {
    /// It has to be where the other one is.
    With,
    /// It comes after the other one.
    After,
    /// It runs inside the other one, or is a part of it.
    Inside,
}

/// The end of the chain: what is wrong, and of which object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(tag = "cause", rename_all = "kebab-case", rename_all_fields = "kebab-case")]
pub enum Cause {
    /// Fencing is enabled, and there is no device: the cluster starts nothing. `option` is the name that says so.
    NoFenceDevice { option: String },
    /// `maintenance-mode` of the cluster.
    ClusterMaintenance,
    /// `stop-all-resources`.
    StopAll,
    /// This part of the cluster has no quorum.
    NoQuorum {
        /// Nodes that are not there.
        missing: Vec<String>,
        votes: Option<Votes>,
    },
    /// A ticket is not granted, or rests.
    Ticket {
        ticket: String,
        standby: bool,
        /// Booth says that another site holds it.
        #[serde(skip_serializing_if = "std::ops::Not::not")]
        elsewhere: bool,
    },
    /// `target-role` of `on`, which is the resource or something around it.
    TargetRole {
        on: String,
        role: String,
        /// It comes from a template or the defaults, so `on` has nothing to delete.
        #[serde(skip)]
        is_default: bool,
    },
    /// `is-managed` or `maintenance` of `on`.
    Unmanaged {
        on: String,
        setting: String,
        /// It comes from a template or the defaults, so `on` has nothing to delete.
        #[serde(skip)]
        is_default: bool,
    },
    /// Fencing of the node cannot be relied on. `needed`: it has to be fenced now.
    Fencing { node: String, trouble: FenceTrouble, needed: bool },
    /// The node is fenced whenever it joins.
    FencingLoop {
        node: String,
        #[serde(flatten)]
        details: FencingLoop,
    },
    /// After a split, both of two nodes would fence at the same moment.
    FenceRace,
    /// The state of a node.
    Node { node: String, state: NodeTrouble },
    /// The node must be fenced first; `devices` could do it.
    FencingAwaited { node: String, devices: Vec<String> },
    /// An operation failed, and what the configuration says about that keeps the resource from running.
    Failed { resource: String, node: String, operation: String, result: String, blocked: bool },
    /// It is active on several nodes, and `multiple-active` says to leave it so.
    SeveralTimes { resource: String, nodes: Vec<String> },
    /// It was found active on several nodes, and `multiple-active=stop_only` keeps it stopped.
    WasMultiplyActive { resource: String, nodes: Vec<String> },
    /// It failed as often as `migration-threshold` allows.
    Threshold {
        resource: String,
        node: String,
        /// What failed last, if the history still tells.
        operation: Option<String>,
        /// The agent's exit reason, else the meaning of its exit code.
        result: String,
        failures: i32,
        threshold: i32,
        /// When the failures are forgotten.
        ends: Option<Moment>,
    },
    /// The agent, or what it controls, is not installed on the node.
    AgentMissing {
        resource: String,
        node: String,
        agent: String,
        /// The agent's exit reason.
        #[serde(skip_serializing_if = "String::is_empty")]
        result: String,
    },
    /// The node has too little of something.
    Capacity { resource: String, node: String, attribute: String, need: i32, offer: i32 },
    /// A location constraint keeps the resource (`promoted`: its promoted role) off the node.
    Banned {
        resource: String,
        node: String,
        constraint: String,
        /// Of a constraint with several rules: the one that applies.
        #[serde(skip_serializing_if = "Option::is_none")]
        rule: Option<String>,
        promoted: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        guard: Option<Guard>,
    },
    /// Nothing allows the resource on the node.
    NotAllowed { resource: String, node: String, exclusive: bool },
    /// The node is not healthy.
    Health { node: String, attributes: Vec<String> },
    /// It (`promoted`: its promoted role) must not be where the other one is.
    Apart { resource: String, other: String, node: String, constraint: String, promoted: bool },
    /// It has to be where the other one is, which is not on this node.
    Tied { resource: String, other: String, node: String, constraint: String },
    /// The agent has not said how fit the instance is to be promoted, or that it is not.
    NoPromotionScore { resource: String, node: String, attribute: String, score: Option<i32> },
    /// The resource is locked to a node that was shut down.
    Locked { resource: String, node: String },
    /// All nodes that are there for it have as many instances as `setting` allows. Of a clone whose instances are
    /// all alike (not `unique`) nothing is missing then.
    Full { resource: String, setting: String, value: i32, unique: bool },
    /// The next plan starts `resource`, which has to be up first.
    Starting { resource: String },
    /// An operation failed, and the recovery has not finished.
    Recovering {
        resource: String,
        node: String,
        operation: String,
        result: String,
        /// The fail count, if it is high and no `migration-threshold` will move the resource.
        #[serde(skip_serializing_if = "Option::is_none")]
        unlimited_failures: Option<i32>,
    },
    /// A start or promotion is planned or running.
    Pending { node: String, promote: bool },
    /// Quorum would be lost with one more node.
    LastVote { missing: Vec<String> },
    /// Whether quorum survives the loss of a node depends on settings of Corosync that are not known here.
    QuorumUnknown,
    /// A group is placed on the guest node that one of its own members provides.
    InsideOwnGuest { resource: String, node: String },
    /// An order constraint waits for an action of several instances (`clone-min`, `require-all`), and too few can do it.
    UnmetOrder { resource: String, constraint: String },
    /// The actions of `resources` wait for each other, because the order `constraints` contradict each other or a `group`.
    OrderCycle {
        constraints: Vec<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        group: Option<String>,
        resources: Vec<String>,
    },
    /// A critical finding of `doctor` that would defeat a failover. `finding`: its number.
    Misconfigured {
        finding: u32,
        /// It damages data without any failure.
        #[serde(skip)]
        is_damaging: bool,
        #[serde(skip)]
        text: String,
        #[serde(skip)]
        fix: String,
    },
    /// No node satisfies all that the resource needs. `reasons`: the scheduler's, each with the nodes that it excludes.
    NoNode { resource: String, reasons: Vec<String> },
    /// The scheduler has planned `action`, which cannot run. `unpromotable`: the clone whose promotion it waits for, which lacks
    /// `promotable=true`.
    Unrunnable {
        action: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        waits_for: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        constraint: Option<String>,
        #[serde(skip_serializing_if = "Option::is_none")]
        unpromotable: Option<String>,
    },
    /// The database has a primary but no standby that replicates, and its agent leaves synchronous commits waiting for one.
    NoStandby { resource: String },
    /// What the PostgreSQL agent reports about the copy on a node, or what follows from its reports.
    Database {
        resource: String,
        node: String,
        trouble: DatabaseTrouble,
        #[serde(skip)]
        text: String,
        #[serde(skip)]
        fix: String,
    },
    /// No other node could run it.
    NoOtherNode,
    /// The cluster is too large to assess the loss of every host.
    NotAssessed,
    /// The CIB was written by a newer version, so the scheduler ignores it.
    Unsupported { feature_set: String },
    /// The search for a cause found none.
    Unexplained { resource: String },
    /// The running cluster has no further step of its own.
    Waiting { text: String, advice: String },
    /// Something else has started or promoted a further copy.
    RunsTwice { resource: String, nodes: Vec<String>, promoted: bool },
    /// Permanent constraints allow the resource on this node only.
    Bound { resource: String, node: String },
    /// The host's own checks have found something.
    Host {
        node: String,
        #[serde(flatten)]
        issue: api::HostIssue,
    },
    /// There are no current checks of the host.
    Unchecked { node: String, reason: String },
    /// The scheduler would choose this node, whose checks fail. Another one passes them.
    Detour { node: String },
    /// The node has yet to answer probes.
    Probing { node: String },
    /// No packet comes from a member.
    Silent { node: String },
    /// The asked node no longer receives the cluster's messages.
    Stale { node: String, seconds: u64 },
    /// A fencing of a node that counts as healthy is pending.
    BeingFenced { node: String },
    /// A copy of a replicated disk lacks current data.
    StaleCopy {
        resource: String,
        node: String,
        trouble: CopyTrouble,
        #[serde(skip)]
        text: String,
        /// What follows `text` in a whole sentence.
        #[serde(skip)]
        details: String,
        #[serde(skip)]
        fix: String,
    },
    /// The primary of a replicated disk confirms no write.
    FrozenWrites {
        resource: String,
        node: String,
        #[serde(skip)]
        text: String,
        #[serde(skip)]
        fix: String,
    },
    /// `systole disk add` or `remove` keeps the service on one node, or with `is_stopped` off all nodes, until it has finished.
    Unfinished { service: String, command: String, is_stopped: bool },
    /// After a failover the resource would be started first, and only then does its agent choose one to promote.
    PromotedLater { resource: String },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum DatabaseTrouble {
    /// Too few copies answer for a promotion.
    NoMajority,
    /// Commits wait for a standby.
    Blocked,
    /// No standby would be promoted if the primary were lost.
    NoTakeover,
    /// The agent is bringing the copy back.
    Repair,
    /// It cannot, or has found something else.
    Fault,
    /// It does not report.
    Unknown,
    /// The server does not archive its WAL.
    Archiver,
    /// A repair of a copy would be impossible, or need a whole copy without cause.
    Storage,
    /// A replication slot keeps WAL on a standby, or an outside standby does not follow.
    Consumer,
    /// The archive may have a higher timeline than the primary's.
    Timeline,
    /// A failover can lose rows of a logical subscription.
    Subscription,
    /// `systole database remove` has begun, and has not finished.
    Removal,
    /// Its address has become a part of another service, and is stopped.
    Address,
}

/// A moment as people see it on this host's clock; programs get the seconds since the epoch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(into = "i64")]
pub struct Moment {
    pub seconds: i64,
    /// Seconds east of UTC.
    pub offset: i32,
}

impl From<Moment> for i64 {
    fn from(moment: Moment) -> i64 {
        moment.seconds
    }
}

/// What is wrong with a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum NodeTrouble {
    Offline,
    Joining,
    Leaving,
    /// Offline for the script or reboot of a roll.
    #[serde(rename = "offline")]
    Rolling,
    Standby,
    /// In standby because something failed there.
    StandbyOnFail,
    Maintenance,
    /// It has to be fenced, and nobody can do that.
    Unclean,
    /// The same for one that is online.
    #[serde(rename = "unclean")]
    Failed,
}

/// What quorum is made of, as far as that is known.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Votes {
    pub present: u32,
    pub needed: u32,
    pub expected: u32,
    /// The votes would do, but all nodes must have been seen once.
    pub wait_for_all: bool,
    /// There is a quorum device, and it does not vote for the asked node.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lacks_device: bool,
}

impl Cause {
    /// The cause for a CIB that the scheduler ignores.
    pub fn of_unsupported(cib: &cib::Cib) -> Option<Cause> {
        let feature_set = cib.root.feature_set.as_deref().filter(|_| scheduler::state::is_too_new(cib))?;
        Some(Cause::Unsupported { feature_set: feature_set.to_owned() })
    }

    /// The object and its setting by which somebody made it so; no setting if it is the object itself, no object for
    /// options of the cluster.
    pub fn set_by(&self) -> Option<(String, String)> {
        let (object, setting) = match self {
            Cause::ClusterMaintenance => ("", "maintenance-mode"),
            Cause::StopAll => ("", "stop-all-resources"),
            Cause::TargetRole { on, .. } => (on.as_str(), "target-role"),
            Cause::Unmanaged { on, setting, .. } => (on.as_str(), setting.as_str()),
            Cause::Node { node, state: NodeTrouble::Standby } => (node.as_str(), "standby"),
            Cause::Node { node, state: NodeTrouble::Maintenance } => (node.as_str(), "maintenance"),
            Cause::Banned { constraint, guard: None | Some(Guard::Replica), .. }
            | Cause::Apart { constraint, .. }
            | Cause::Tied { constraint, .. } => (constraint.as_str(), ""),
            _ => return None,
        };
        Some((object.to_owned(), setting.to_owned()))
    }

    /// The change that ends it. Users are shown [`Cause::advice`], because not every such change is safe to make by hand.
    pub fn remedy(&self) -> Remedy {
        match self.clone() {
            Cause::NoFenceDevice { .. } => Remedy::AddFenceDevice,
            Cause::FenceRace => Remedy::TieBreaker,
            Cause::ClusterMaintenance => Remedy::option("maintenance-mode", "false"),
            Cause::StopAll => Remedy::option("stop-all-resources", "false"),
            Cause::NoQuorum { missing, votes } => {
                Remedy::Quorum { missing, unblock: votes.is_some_and(|votes| votes.wait_for_all) }
            }
            Cause::Ticket { ticket, standby, .. } => Remedy::Ticket { ticket, standby },
            Cause::TargetRole { on, role, is_default: true } if role == "Stopped" => {
                Remedy::Meta(on, "target-role", "Started".to_owned())
            }
            Cause::TargetRole { on, role, .. } => Remedy::Enable { resource: on, promote: role != "Stopped" },
            Cause::Unmanaged { on, setting, is_default: true } => match &*setting {
                "is-managed" => Remedy::Meta(on, "is-managed", "true".to_owned()),
                _ => Remedy::Meta(on, "maintenance", "false".to_owned()),
            },
            Cause::Unmanaged { on, setting, .. } => Remedy::Manage { resource: on, setting },
            Cause::Node { node, state } => Remedy::Node { node, state },
            Cause::FencingAwaited { node, .. } | Cause::Fencing { node, needed: true, .. } => {
                Remedy::ConfirmFenced { node }
            }
            Cause::Failed { resource, .. }
            | Cause::WasMultiplyActive { resource, .. }
            | Cause::Threshold { resource, .. }
            | Cause::AgentMissing { resource, .. } => Remedy::Cleanup { resource, nodes: Vec::new() },
            Cause::SeveralTimes { resource, nodes } => Remedy::Cleanup { resource, nodes },
            Cause::Capacity { node, attribute, need, offer, .. } => {
                Remedy::Capacity { node, attribute, more: need.saturating_sub(offer) }
            }
            Cause::Banned { rule: Some(rule), .. } => Remedy::RemoveRule(rule),
            Cause::Unrunnable { unpromotable: Some(clone), .. } => {
                Remedy::Meta(clone, "promotable", "true".to_owned())
            }
            Cause::Banned { resource, node, constraint, .. } => {
                Remedy::RemoveConstraint { constraint, ban: Some((resource, node)) }
            }
            Cause::Apart { constraint, .. }
            | Cause::Tied { constraint, .. }
            | Cause::Unrunnable { constraint: Some(constraint), .. }
            | Cause::UnmetOrder { constraint, .. } => Remedy::RemoveConstraint { constraint, ban: None },
            Cause::OrderCycle { mut constraints, .. } => constraints
                .pop()
                .map_or(Remedy::Manual, |constraint| Remedy::RemoveConstraint { constraint, ban: None }),
            Cause::NotAllowed { resource, node, exclusive } => Remedy::Allow { resource, node, exclusive },
            Cause::Health { node, attributes } => Remedy::Health { node, attributes },
            Cause::NoPromotionScore { resource, node, attribute, .. } => {
                Remedy::PromotionScore { resource, node, attribute }
            }
            Cause::InsideOwnGuest { resource, node } => Remedy::Avoid { resource, node },
            Cause::Locked { resource, node } => Remedy::Unlock { resource, node },
            Cause::Full { resource, setting, value, .. } => {
                Remedy::More { resource, setting, value: value + 1 }
            }
            Cause::LastVote { missing } => Remedy::Quorum { missing, unblock: false },
            Cause::Recovering { unlimited_failures: Some(_), .. } => Remedy::Manual,
            Cause::Starting { .. }
            | Cause::Recovering { .. }
            | Cause::Pending { .. }
            | Cause::Probing { .. }
            | Cause::BeingFenced { .. } => Remedy::Wait,
            Cause::Fencing { .. }
            | Cause::FencingLoop { .. }
            | Cause::QuorumUnknown
            | Cause::NoStandby { .. }
            | Cause::Database { .. }
            | Cause::NoOtherNode
            | Cause::NotAssessed
            | Cause::Unsupported { .. }
            | Cause::Waiting { .. }
            | Cause::RunsTwice { .. }
            | Cause::Bound { .. }
            | Cause::Host { .. }
            | Cause::Unchecked { .. }
            | Cause::Detour { .. }
            | Cause::Silent { .. }
            | Cause::Stale { .. }
            | Cause::StaleCopy { .. }
            | Cause::FrozenWrites { .. }
            | Cause::Unfinished { .. }
            | Cause::PromotedLater { .. }
            | Cause::Misconfigured { .. }
            | Cause::NoNode { .. }
            | Cause::Unrunnable { .. }
            | Cause::Unexplained { .. } => Remedy::Manual,
        }
    }
}
