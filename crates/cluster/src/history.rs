//! Operation history: what each node's executor remembers, as it is written into the CIB's status
//! (rules 4.29) and as the scheduler reads it.
//!
//! Every node keeps the table of all nodes, by the node that an operation takes place on, not by the member that
//! carries it out: a remote node has a place of its own. The table changes only by messages in total order and by join
//! rounds, so it is the same everywhere. Pending operations are kept apart from confirmed results: tools
//! see them in the CIB, the planner decides about them (see [`crate::planner`]).

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cib::live::{Attributes, HistoryChange, HistoryElement};
use cib::status::{self, HistoryText};
use serde::{Deserialize, Serialize};

use crate::NodeName;
use crate::membership::{AnyNode, NodeId};
use crate::operation::{AgentMetadata, AgentName, ExecutionStatus, ExitCode, Op, OperationKey};
use crate::text::printable;

/// The UUID of operations that no transition ordered (rule 4.29.2).
pub const NO_TRANSITION: &str = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx";

/// The id under which a one-time result is kept, such as `web_last_0` (rule 4.29.3).
pub(crate) fn slot(resource: &str, kind: &str) -> String {
    [resource, "_", kind, "_0"].concat()
}

/// One `lrm_rsc_op`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// `operation_key`: `RSC_OP_INTERVAL`.
    pub key: OperationKey,
    /// Operation name after the reload mapping (rule 4.3.10).
    pub operation: Op,
    pub feature_set: String,
    pub transition_key: String,
    pub exit_reason: String,
    /// Name of the node that ran it.
    pub on_node: String,
    pub call_id: i64,
    pub exit_code: ExitCode,
    pub status: ExecutionStatus,
    /// The exit code that counts as success.
    pub expected: ExitCode,
    /// Milliseconds.
    pub interval: u64,
    /// Epoch seconds.
    pub last_change: i64,
    /// Milliseconds.
    pub executed: u64,
    /// Milliseconds.
    pub queued: u64,
    pub digests: Digests,
    /// Source and target, for migrations.
    pub migration: Option<(NodeName, NodeName)>,
}

/// Digests of the parameters of an operation (rule 4.29.4).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Digests {
    pub all: String,
    /// Names (each between spaces) and digest, if the agent supports reload.
    pub restart: Option<(String, String)>,
    /// Private names and digest of the rest, if there are private ones.
    pub secure: Option<(String, String)>,
}

impl Entry {
    /// Whether the operation does something to the resource.
    #[must_use]
    pub fn changes_state(&self) -> bool {
        self.interval == 0 && !matches!(self.operation, Op::Monitor | Op::Notify)
    }

    /// Orders the results of a resource. What the DC says on behalf of a node has no number, and is the latest.
    fn turn(&self) -> (bool, i64) {
        (self.call_id < 0, self.call_id)
    }

    /// Whether the result counts as a failure (rule 4.29.5).
    #[must_use]
    pub fn is_failure(&self) -> bool {
        use ExecutionStatus as S;
        match self.status {
            S::Pending | S::Cancelled => false,
            S::TimedOut
            | S::Unsupported
            | S::Error
            | S::NotConnected
            | S::Refused
            | S::NoFenceDevice
            | S::NoSecrets => true,
            S::Done | S::HardError | S::FatalError | S::NotInstalled => {
                self.exit_code.plain() != self.expected
            }
        }
    }

    /// A one-time monitor.
    #[must_use]
    pub fn is_probe(&self) -> bool {
        self.operation == Op::Monitor && self.interval == 0
    }

    /// A probe that finds its resource running or promoted. No plan expects that, and yet nothing has failed.
    #[must_use]
    pub fn has_found(&self) -> bool {
        self.is_probe() && self.status == ExecutionStatus::Done && self.exit_code.is_active()
    }

    /// A probe that reports a missing agent, or software or parameters that this node lacks. It counts as "not running".
    #[must_use]
    pub fn cannot_run(&self) -> bool {
        let is_local_problem =
            matches!(self.exit_code, ExitCode::NOT_INSTALLED | ExitCode::INVALID_PARAMETER);
        self.is_probe()
            && (self.status == ExecutionStatus::NotInstalled
                || self.status == ExecutionStatus::Done && is_local_problem)
    }

    /// Whether a resource stays locked to its node after this: a stop that worked, or a probe that found it
    /// inactive (rule 4.35.5). A lock after a failed stop would have the scheduler forget the failure.
    #[must_use]
    pub fn keeps_shutdown_lock(&self) -> bool {
        let code = if self.operation == Op::Stop {
            Some(ExitCode::OK)
        } else {
            self.is_probe().then_some(ExitCode::NOT_RUNNING)
        };
        self.status == ExecutionStatus::Done && code == Some(self.exit_code)
    }

    fn magic(&self) -> String {
        format!("{}:{};{}", self.status.number(), self.exit_code, self.transition_key)
    }

    /// The slots it is written to (rule 4.29.3).
    #[must_use]
    pub fn slots(&self, resource: &str) -> Vec<String> {
        let last = || slot(resource, "last");
        if matches!(self.operation, Op::MigrateTo | Op::MigrateFrom) {
            vec![self.key.to_string()]
        } else if self.is_failure() {
            let failure = slot(resource, "last_failure");
            if self.interval == 0 { vec![failure, last()] } else { vec![failure] }
        } else if self.interval > 0 {
            vec![self.key.to_string()]
        } else {
            vec![last()]
        }
    }

    fn attributes<'a>(&'a self, slot: Cow<'a, str>) -> Attributes<'a> {
        let number = |number: i64| Cow::Owned(number.to_string());
        let unsigned = |number: u64| Cow::Owned(number.to_string());
        let mut all = Vec::with_capacity(21);
        all.extend([
            ("id", printable(slot)),
            ("operation_key", printable(self.key.as_str())),
            ("operation", printable(self.operation.as_str())),
            ("crm-debug-origin", Cow::Borrowed("executor")),
            ("crm_feature_set", printable(&self.feature_set)),
            ("transition-key", printable(&self.transition_key)),
            ("transition-magic", printable(self.magic())),
            ("exit-reason", printable(&self.exit_reason)),
            ("on_node", printable(&self.on_node)),
            ("call-id", number(self.call_id)),
            ("rc-code", number(self.exit_code.0.into())),
            ("op-status", number(self.status.number().into())),
            ("interval", unsigned(self.interval)),
            ("last-rc-change", number(self.last_change)),
            ("exec-time", unsigned(self.executed)),
            ("queue-time", unsigned(self.queued)),
            ("op-digest", printable(&self.digests.all)),
        ]);
        if let Some((names, digest)) = &self.digests.restart {
            all.extend([("op-force-restart", printable(names)), ("op-restart-digest", printable(digest))]);
        }
        if let Some((names, digest)) = &self.digests.secure {
            all.extend([("op-secure-params", printable(names)), ("op-secure-digest", printable(digest))]);
        }
        if let Some((source, target)) = &self.migration {
            all.extend([
                ("migrate_source", printable(source.as_str())),
                ("migrate_target", printable(target.as_str())),
            ]);
        }
        all
    }

    /// The entry that the CIB shows: the reverse of [`Entry::typed`].
    fn read(shown: &status::HistoryEntry) -> Option<Entry> {
        let text = |which| shown.text(which).unwrap_or_default().to_owned();
        let pair = |first, second| Some((shown.text(first)?.to_owned(), shown.text(second)?.to_owned()));
        let time = |value: Option<i64>| value.and_then(|value| u64::try_from(value).ok()).unwrap_or(0);
        Some(Entry {
            key: shown.operation_key()?.into(),
            operation: shown.operation()?.into(),
            feature_set: text(HistoryText::FeatureSet),
            transition_key: text(HistoryText::TransitionKey),
            exit_reason: text(HistoryText::ExitReason),
            on_node: text(HistoryText::OnNode),
            call_id: shown.call_id?,
            exit_code: ExitCode(i32::try_from(shown.rc_code?).ok()?),
            status: ExecutionStatus::from_number(shown.op_status?)?,
            expected: ExitCode(shown.expected_rc()),
            interval: u64::from(shown.interval),
            last_change: shown.last_rc_change.unwrap_or(0),
            executed: time(shown.exec_time),
            queued: time(shown.queue_time),
            digests: Digests {
                all: text(HistoryText::OpDigest),
                restart: pair(HistoryText::OpForceRestart, HistoryText::OpRestartDigest),
                secure: pair(HistoryText::OpSecureParams, HistoryText::OpSecureDigest),
            },
            migration: pair(HistoryText::MigrateSource, HistoryText::MigrateTarget)
                .map(|(source, target)| (source.into(), target.into())),
        })
    }

    /// As the scheduler reads it.
    #[must_use]
    pub fn typed(&self, slot: &str) -> status::HistoryEntry {
        let magic = self.magic();
        let mut texts = vec![
            (HistoryText::Id, slot),
            (HistoryText::OperationKey, self.key.as_str()),
            (HistoryText::Operation, self.operation.as_str()),
            (HistoryText::DebugOrigin, "executor"),
            (HistoryText::FeatureSet, &*self.feature_set),
            (HistoryText::TransitionKey, &*self.transition_key),
            (HistoryText::TransitionMagic, &*magic),
            (HistoryText::ExitReason, &*self.exit_reason),
            (HistoryText::OnNode, &*self.on_node),
            (HistoryText::OpDigest, &*self.digests.all),
        ];
        if let Some((names, digest)) = &self.digests.restart {
            texts
                .extend([(HistoryText::OpForceRestart, &**names), (HistoryText::OpRestartDigest, &**digest)]);
        }
        if let Some((names, digest)) = &self.digests.secure {
            texts.extend([(HistoryText::OpSecureParams, &**names), (HistoryText::OpSecureDigest, &**digest)]);
        }
        if let Some((source, target)) = &self.migration {
            texts.extend([(HistoryText::MigrateSource, &**source), (HistoryText::MigrateTarget, &**target)]);
        }
        let mut entry = status::HistoryEntry::new(texts);
        entry.call_id = Some(self.call_id);
        entry.rc_code = Some(i64::from(self.exit_code.0));
        entry.op_status = Some(i64::from(self.status.number()));
        entry.interval = u32::try_from(self.interval).unwrap_or(u32::MAX);
        entry.last_rc_change = Some(self.last_change);
        entry.exec_time = Some(i64::try_from(self.executed).unwrap_or(i64::MAX));
        entry.queue_time = Some(i64::try_from(self.queued).unwrap_or(i64::MAX));
        entry
    }
}

impl AgentName {
    /// The agent of a resource whose history the CIB shows.
    #[must_use]
    pub fn read(shown: &status::ResourceHistory) -> Option<AgentName> {
        Some(AgentName {
            class: shown.class.as_ref()?.to_string(),
            provider: shown.provider.as_ref().map(ToString::to_string),
            agent_type: shown.agent_type.as_ref()?.to_string(),
        })
    }
}

/// What is remembered of one resource on one node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceHistory {
    pub agent: AgentName,
    pub container: Option<String>,
    /// Epoch seconds of the shutdown that locked it here.
    pub shutdown_lock: Option<i64>,
    /// Confirmed results by slot. Not inline: the map has room for eleven, and most have one or two.
    pub entries: BTreeMap<String, Arc<Entry>>,
}

impl ResourceHistory {
    /// Nothing known yet.
    #[must_use]
    pub fn new(agent: AgentName) -> ResourceHistory {
        ResourceHistory { agent, container: None, shutdown_lock: None, entries: BTreeMap::new() }
    }

    /// Recurring operations have ended. A failure of one stays in its own slot.
    pub fn forget_recurring(&mut self) {
        self.entries.retain(|slot, entry| entry.interval == 0 || slot != entry.key.as_str());
    }

    /// Takes a result in. A one-time operation other than a monitor drops the recurring results (rule 4.29.8).
    pub fn record(&mut self, resource: &str, entry: &Entry) {
        if entry.interval == 0 && entry.operation != Op::Monitor {
            self.forget_recurring();
        }
        if entry.changes_state() && entry.call_id > 0 {
            // what the DC said on behalf of the node would count as the latest result for ever
            let unnumbered = self.entries.values_mut().filter(|earlier| earlier.call_id < 0);
            unnumbered.for_each(|earlier| Arc::make_mut(earlier).call_id = entry.call_id - 1);
        }
        if entry.changes_state() {
            self.keep_last_active(resource, entry);
        }
        let shared = Arc::new(entry.clone());
        self.entries.extend(entry.slots(resource).into_iter().map(|slot| (slot, shared.clone())));
    }

    /// A demotion tells neither that an earlier failure is over nor with which parameters the instance runs, so the result
    /// before it, which does, stays beside it (rule 4.29.9).
    fn keep_last_active(&mut self, resource: &str, next: &Entry) {
        let kept = slot(resource, "last_active");
        let tells = |last: &&Arc<Entry>| {
            let is_found = last.is_probe() && last.exit_code.is_active();
            let is_begun = matches!(last.operation, Op::Start | Op::Promote) && !last.is_failure();
            last.status == ExecutionStatus::Done && (is_found || is_begun)
        };
        if next.operation != Op::Demote {
            self.entries.remove(&kept);
        } else if let Some(last) = self.entries.get(&slot(resource, "last")).filter(tells) {
            self.entries.insert(kept, last.clone());
        }
    }

    /// Whether any entry is a failure that an administrator would clean up: a probe that found the resource
    /// active is none.
    #[must_use]
    pub fn has_failure(&self) -> bool {
        let found = |entry: &Entry| entry.is_probe() && entry.exit_code.is_state();
        self.entries.values().any(|entry| entry.is_failure() && !found(entry))
    }

    /// What was done or found out last, recurring operations left aside. A migration to this node has a slot of its own
    /// (rule 4.29.3); after one away from it a stop follows.
    fn last(&self, resource: &str) -> Option<&Entry> {
        let slots = ["last", "migrate_from"].map(|kind| slot(resource, kind));
        let entries = slots.iter().filter_map(|slot| self.entries.get(slot));
        entries.map(Arc::as_ref).max_by_key(|entry| entry.turn())
    }

    /// Whether it is known how the resource came to be as it is: recurring operations come after that. A migration away from the
    /// node is all that is known of it if the history was forgotten meanwhile.
    #[must_use]
    pub fn has_beginning(&self, resource: &str) -> bool {
        self.last(resource).is_some() || self.has_sent(resource)
    }

    /// Whether the last thing that was done or found out is that the resource is active.
    #[must_use]
    pub fn is_active(&self, resource: &str) -> bool {
        let last = self.last(resource);
        last.is_some_and(|entry| entry.operation != Op::Stop && entry.exit_code.is_active())
    }

    /// Whether the resource is active, and nothing has failed since it was started or found.
    #[must_use]
    pub fn works(&self, resource: &str) -> bool {
        let failure = self.entries.get(&slot(resource, "last_failure"));
        let has_failed = failure.zip(self.last(resource)).is_some_and(|(one, last)| one.turn() > last.turn());
        self.is_active(resource) && !has_failed
    }

    /// Forgets failures but not that the resource may be active, as if it had been found so: for a place where nobody would
    /// look for it.
    pub fn forget_failures_only(&mut self, resource: &str) {
        let Some(last) = self.last(resource).cloned() else { return };
        self.entries.retain(|_, entry| !entry.is_failure());
        if self.is_active(resource) {
            return;
        }
        let is_promoted = matches!(last.operation, Op::Promote | Op::Demote)
            || matches!(last.exit_code.plain(), ExitCode::PROMOTED | ExitCode::FAILED_PROMOTED);
        let exit_code = if is_promoted { ExitCode::PROMOTED } else { ExitCode::OK };
        let found = Entry {
            key: OperationKey::new(resource, &Op::Monitor, 0),
            operation: Op::Monitor,
            transition_key: format!("0:-1:{exit_code}:{NO_TRANSITION}"),
            exit_reason: String::new(),
            status: ExecutionStatus::Done,
            exit_code,
            expected: exit_code,
            migration: None,
            ..last
        };
        self.entries.insert(slot(resource, "last"), found.into());
    }

    /// Whether the last thing that was done or found out is that the resource is not active.
    #[must_use]
    pub fn has_ended(&self, resource: &str) -> bool {
        self.last(resource).is_some_and(|entry| {
            entry.status == ExecutionStatus::Done
                && matches!(
                    (&entry.operation, entry.exit_code),
                    (Op::Stop, ExitCode::OK) | (Op::Monitor, ExitCode::NOT_RUNNING)
                )
        })
    }

    /// The highest role that the resource may have according to this history.
    #[must_use]
    pub fn highest_role(&self, resource: &str) -> Option<interlock::Role> {
        let last = self.last(resource).filter(|last| !self.has_ended(resource) && !last.cannot_run())?;
        let is_unpromoted =
            self.works(resource) && last.operation != Op::Promote && last.exit_code.plain() == ExitCode::OK;
        Some(if is_unpromoted { interlock::Role::Active } else { interlock::Role::Promoted })
    }

    /// Whether all that is known is that a probe found nothing.
    #[must_use]
    pub fn has_only_probe(&self, resource: &str) -> bool {
        self.has_ended(resource)
            && self.shutdown_lock.is_none()
            && self.entries.values().all(|it| it.is_probe())
    }

    /// Whether all that is known is that a probe found nothing or failed, and the stop for that.
    #[must_use]
    pub fn has_seen_nothing(&self) -> bool {
        let is_in_vain = |it: &Arc<Entry>| it.is_probe() && !it.has_found();
        self.shutdown_lock.is_none()
            && self.entries.values().any(is_in_vain)
            && self.entries.values().all(|it| is_in_vain(it) || it.operation == Op::Stop)
    }

    /// Takes in an operation on a remote node whose result will never arrive, though the agent goes on there. Until the
    /// resource is probed, stopped or started again, it counts as being started (or promoted): it may be active, and
    /// nothing relies on that.
    pub fn record_interrupted(&mut self, resource: &str, interrupted: &Entry) {
        let operation = match interrupted.operation {
            _ if !interrupted.changes_state() => return,
            Op::Promote | Op::Demote => Op::Promote,
            _ => Op::Start,
        };
        let entry = Entry {
            key: OperationKey::new(resource, &operation, 0),
            operation,
            call_id: 0,
            status: ExecutionStatus::Pending,
            exit_code: ExitCode::PENDING,
            exit_reason: String::new(),
            migration: None,
            ..interrupted.clone()
        };
        self.entries = BTreeMap::from([(slot(resource, "last"), entry.into())]);
    }

    /// The history of a resource that the CIB shows, if it says anything. Pending operations count as interrupted.
    #[must_use]
    pub fn read(shown: &status::ResourceHistory) -> Option<ResourceHistory> {
        let entries = shown
            .entries
            .iter()
            .filter_map(|entry| Some((entry.id()?.to_owned(), Arc::new(Entry::read(entry)?))));
        let (pending, entries): (BTreeMap<_, _>, _) =
            entries.partition(|(_, entry)| entry.status == ExecutionStatus::Pending);
        let mut history = ResourceHistory {
            agent: AgentName::read(shown)?,
            container: shown.container.as_ref().map(ToString::to_string),
            shutdown_lock: shown.shutdown_lock,
            entries,
        };
        pending.values().for_each(|entry| history.record_interrupted(&shown.id, entry));
        (pending.is_empty() || !history.entries.is_empty()).then_some(history)
    }

    /// As a document shows it, confirmed entries only.
    pub(crate) fn element<'a>(&'a self, resource: &'a str) -> HistoryElement<'a> {
        let attributes = resource_attributes(resource, &self.agent, Some(self));
        HistoryElement { attributes, entries: entries(resource, Some(self), &[]) }
    }

    /// As the scheduler reads it, confirmed entries only.
    #[must_use]
    pub fn typed(&self, resource: &str) -> status::ResourceHistory {
        status::ResourceHistory {
            id: resource.into(),
            class: Some(self.agent.class.as_str().into()),
            provider: self.agent.provider.as_deref().map(Into::into),
            agent_type: Some(self.agent.agent_type.as_str().into()),
            container: self.container.as_deref().map(Into::into),
            shutdown_lock: self.shutdown_lock.filter(|lock| *lock != 0),
            is_stopping: false,
            other_attributes: Vec::new(),
            entries: self.entries.iter().map(|(slot, entry)| entry.typed(slot)).collect(),
            line: 0,
        }
    }
}

/// Names an operation that is under way: on which node, of which resource, which key.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct InFlightKey {
    pub node: AnyNode,
    pub resource: String,
    /// `RSC_OP_INTERVAL`.
    pub key: OperationKey,
}

impl InFlightKey {
    /// Whether the operation has an interval.
    #[must_use]
    pub fn recurs(&self) -> bool {
        self.key.recurs()
    }
}

/// An operation that was ordered and has no result yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InFlight {
    /// The member that carries it out.
    pub executor: NodeId,
    pub agent: AgentName,
    /// The pending entry.
    pub entry: Entry,
    /// Whether it is written into the CIB (`record-pending`, and not for notifications). No decision may depend on this.
    pub recorded: bool,
    /// Parameter digest as ordered: whether a new plan means the same.
    pub digest: String,
    /// The instance is interchangeable with others on other nodes (anonymous clone).
    pub anonymous: bool,
}

/// History and operations under way of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct History {
    #[serde(with = "crate::text::pairs")]
    pub nodes: BTreeMap<AnyNode, BTreeMap<String, ResourceHistory>>,
    #[serde(with = "crate::text::pairs")]
    pub in_flight: BTreeMap<InFlightKey, InFlight>,
    /// Every member remembers them, since the source's history can be lost before the target's tells.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub migrations: BTreeSet<Migration>,
    /// At least the resources that have a `migrate_to` in some history: for the others no result needs a look at all nodes.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub migrated: BTreeSet<String>,
}

/// A migration that was ordered, of which the target's history may not tell yet.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Migration {
    pub resource: String,
    pub source: AnyNode,
    pub target: AnyNode,
}

impl History {
    /// What a member sends in a join round: of its own node and of the remote nodes to which it is connected, and what
    /// else it carries out.
    #[must_use]
    pub fn known_by(&self, member: NodeId) -> History {
        let is_known = |node: &AnyNode| self.executor_of(node) == Some(member);
        let nodes = self.nodes.iter().filter(|(node, _)| is_known(node));
        let in_flight = self.in_flight.iter().filter(|(_, one)| one.executor == member);
        History {
            migrations: self.migrations.clone(),
            migrated: BTreeSet::new(),
            nodes: nodes.map(|(node, all)| (node.clone(), all.clone())).collect(),
            in_flight: in_flight.map(|(key, one)| (key.clone(), one.clone())).collect(),
        }
    }

    /// The member that carries out operations on a node: the node itself, or whoever is connected to a remote one. The
    /// connection is a resource with the name of the remote node.
    #[must_use]
    pub fn executor_of(&self, node: &AnyNode) -> Option<NodeId> {
        match node {
            AnyNode::Cluster(id) => Some(*id),
            AnyNode::Remote(name) => self.connections(name).map(|(id, _)| id).next(),
        }
    }

    /// Whether a remote node has one connection, and that works.
    #[must_use]
    pub fn is_connected(&self, name: &str) -> bool {
        let mut all = self.connections(name);
        all.next().is_some_and(|(_, one)| one.works(name)) && all.next().is_none()
    }

    /// Whether another member than this one has a connection to a remote node, or is making one.
    #[must_use]
    pub fn is_connected_by_another(&self, name: &str, member: NodeId) -> bool {
        let connects = |(key, one): (&InFlightKey, &InFlight)| {
            key.resource == name
                && one.executor != member
                && matches!(one.entry.operation, Op::Start | Op::MigrateFrom)
        };
        self.connections(name).any(|(id, _)| id != member) || self.in_flight.iter().any(connects)
    }

    /// The members on which the connection to a remote node is active: after a split there may be several.
    fn connections(&self, name: &str) -> impl Iterator<Item = (NodeId, &ResourceHistory)> {
        let members = self.nodes.iter().filter_map(move |(node, all)| match node {
            AnyNode::Cluster(id) => Some((*id, all.get(name)?)),
            AnyNode::Remote(_) => None,
        });
        members.filter(move |(_, history)| history.is_active(name))
    }

    /// Forgets all of a node that is down. What it carried out on remote nodes is interrupted. Returns those
    /// resources with their nodes.
    pub fn forget_node(&mut self, node: &AnyNode) -> Vec<(AnyNode, String)> {
        self.nodes.remove(node);
        let mut lost = Vec::new();
        self.in_flight.retain(|key, one| {
            let is_lost = AnyNode::Cluster(one.executor) == *node;
            if is_lost && key.node != *node {
                lost.push((key.clone(), one.clone()));
            }
            !is_lost && key.node != *node
        });
        for (key, one) in lost.iter().filter(|(_, one)| one.entry.changes_state()) {
            self.resource_mut(&key.node, &key.resource, &one.agent)
                .record_interrupted(&key.resource, &one.entry);
        }
        lost.into_iter().map(|(key, _)| (key.node, key.resource)).collect()
    }

    /// The resource's confirmed history on a node.
    #[must_use]
    pub fn resource(&self, node: &AnyNode, resource: &str) -> Option<&ResourceHistory> {
        self.nodes.get(node)?.get(resource)
    }

    /// The same for changing; made if missing.
    pub fn resource_mut(
        &mut self,
        node: &AnyNode,
        resource: &str,
        agent: &AgentName,
    ) -> &mut ResourceHistory {
        let resources = self.nodes.entry(node.clone()).or_default();
        resources.entry(resource.to_owned()).or_insert_with(|| ResourceHistory::new(agent.clone()))
    }

    /// Operations under way on a node.
    pub fn pending_on(&self, node: &AnyNode) -> impl Iterator<Item = (&InFlightKey, &InFlight)> {
        let from = InFlightKey { node: node.clone(), resource: String::new(), key: OperationKey::default() };
        self.in_flight.range(from..).take_while(move |(key, _)| key.node == *node)
    }

    /// Operations under way of a resource on a node.
    pub fn pending(&self, node: &AnyNode, resource: &str) -> impl Iterator<Item = (&InFlightKey, &InFlight)> {
        let from =
            InFlightKey { node: node.clone(), resource: resource.to_owned(), key: OperationKey::default() };
        self.in_flight.range(from..).take_while(move |(key, _)| key.node == *node && key.resource == resource)
    }

    /// Whether the CIB has anything to show of a resource on a node.
    #[must_use]
    pub fn shows(&self, node: &AnyNode, resource: &str) -> bool {
        self.resource(node, resource).is_some()
            || self.pending(node, resource).any(|(_, operation)| operation.recorded)
    }

    /// What the CIB has to show of a resource on a node: what is confirmed, with what is pending on top of it.
    #[must_use]
    pub fn change<'a>(&'a self, node: &AnyNode, resource: &'a str) -> HistoryChange<'a> {
        let (confirmed, pending) = (self.resource(node, resource), self.recorded_pending(node, resource));
        let agent = confirmed.map(|history| &history.agent).or(pending.first().map(|one| &one.agent));
        let element = agent.map(|agent| HistoryElement {
            attributes: resource_attributes(resource, agent, confirmed),
            entries: entries(resource, confirmed, &pending),
        });
        HistoryChange { node: Cow::Owned(node.to_string()), resource: printable(resource), element }
    }

    fn recorded_pending(&self, node: &AnyNode, resource: &str) -> Vec<&InFlight> {
        self.pending(node, resource).map(|(_, operation)| operation).filter(|one| one.recorded).collect()
    }

    /// The resources of which something is known on a node, or is under way there.
    #[must_use]
    pub fn resources_of(&self, node: &AnyNode) -> Vec<String> {
        let confirmed = self.nodes.get(node).into_iter().flat_map(BTreeMap::keys).cloned();
        let pending = self.pending_on(node).map(|(key, _)| key.resource.clone());
        let mut names: Vec<String> = confirmed.chain(pending).collect();
        names.sort();
        names.dedup();
        names
    }
}

/// The attributes of an `lrm_resource` (rule 4.29.1).
fn resource_attributes<'a>(
    resource: &'a str,
    agent: &'a AgentName,
    confirmed: Option<&'a ResourceHistory>,
) -> Attributes<'a> {
    let mut all = vec![("id", printable(resource)), ("class", printable(&agent.class))];
    all.extend(agent.provider.as_deref().map(|provider| ("provider", printable(provider))));
    all.push(("type", printable(&agent.agent_type)));
    let container = confirmed.and_then(|history| history.container.as_deref());
    all.extend(container.map(|container| ("container", printable(container))));
    let lock = confirmed.and_then(|history| history.shutdown_lock);
    all.extend(lock.map(|lock| ("shutdown-lock", Cow::Owned(lock.to_string()))));
    all
}

/// The attributes of each `lrm_rsc_op`, by slot.
fn entries<'a>(
    resource: &str,
    confirmed: Option<&'a ResourceHistory>,
    pending: &[&'a InFlight],
) -> Vec<Attributes<'a>> {
    let confirmed = confirmed.into_iter().flat_map(|history| &history.entries);
    let mut slots: BTreeMap<Cow<'a, str>, &'a Entry> =
        confirmed.map(|(slot, entry)| (Cow::Borrowed(slot.as_str()), &**entry)).collect();
    for operation in pending {
        let of = operation.entry.slots(resource).into_iter();
        slots.extend(of.map(|slot| (Cow::Owned(slot), &operation.entry)));
    }
    slots.into_iter().map(|(slot, entry)| entry.attributes(slot)).collect()
}

/// Digests of an operation's parameters with what the agent's metadata say of them (rule 4.29.4).
#[must_use]
pub fn digests(
    parameters: &BTreeMap<String, String>,
    interval: u64,
    metadata: Option<&AgentMetadata>,
) -> Digests {
    let own: BTreeMap<&str, &str> = (parameters.iter())
        .map(|(name, value)| (name.as_str(), value.as_str()))
        .filter(|(name, _)| counts(name, interval))
        .collect();
    let all = cib::digest::parameters(own.iter().map(|(name, value)| (*name, *value)));
    let Some(metadata) = metadata else { return Digests { all, ..Digests::default() } };
    let restart = (interval == 0).then(|| restart_names(metadata)).flatten().map(|names| {
        let kept = own.iter().filter(|(name, _)| names.contains(*name)).map(|(name, value)| (*name, *value));
        (between_spaces(&names), cib::digest::parameters(kept))
    });
    let private = private_names(metadata);
    let secure = (!private.is_empty()).then(|| {
        let kept =
            own.iter().filter(|(name, _)| !private.contains(*name)).map(|(name, value)| (*name, *value));
        (between_spaces(&private), cib::digest::parameters(kept))
    });
    Digests { all, restart, secure }
}

fn counts(name: &str, interval: u64) -> bool {
    if name.starts_with("CRM_meta_") {
        return interval > 0 && name == "CRM_meta_timeout";
    }
    !matches!(name, "id" | "crm_feature_set" | "op-digest" | "on_node" | "on_node_uuid" | "pcmk_external_ip")
}

/// The action by which the agent takes changed parameters without a restart, if it has one: it depends on the OCF
/// version that the agent announces (rule 4.3.10).
#[must_use]
pub fn reload_action(metadata: &AgentMetadata) -> Option<Op> {
    let offers = |name: &str| metadata.actions.iter().any(|action| action.name == name);
    let new = metadata.ocf_version.as_deref().is_some_and(|version| {
        cib::value::compare_versions(version.trim(), "1.1") != std::cmp::Ordering::Less
    });
    let action = if new { Op::ReloadAgent } else { Op::Reload };
    offers(action.as_str()).then_some(action)
}

/// The parameters a change of which needs a restart, if the agent can reload at all (rule 4.3.10).
fn restart_names(metadata: &AgentMetadata) -> Option<Vec<&str>> {
    let keeps = |parameter: &crate::AgentParameter, action: &Op| match action {
        Op::ReloadAgent => !parameter.reloadable,
        _ => parameter.unique,
    };
    let action = reload_action(metadata)?;
    let kept = metadata.parameters.iter().filter(|parameter| keeps(parameter, &action));
    Some(kept.map(|parameter| parameter.name.as_str()).collect())
}

/// The private parameters (rule 4.4.1).
fn private_names(metadata: &AgentMetadata) -> Vec<&str> {
    let marked: Vec<&str> =
        metadata.parameters.iter().filter(|one| one.private).map(|one| one.name.as_str()).collect();
    if !marked.is_empty() {
        return marked;
    }
    let usual = |name: &&str| matches!(*name, "password" | "passwd" | "user");
    metadata.parameters.iter().map(|one| one.name.as_str()).filter(usual).collect()
}

fn between_spaces(names: &[&str]) -> String {
    if names.is_empty() { String::new() } else { format!(" {} ", names.join(" ")) }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) fn entry(operation: &str, interval: u64, exit_code: ExitCode) -> Entry {
        Entry {
            key: format!("web_{operation}_{interval}").into(),
            operation: operation.into(),
            feature_set: "3.20.5".to_owned(),
            transition_key: "1:2:0:uuid".to_owned(),
            exit_reason: String::new(),
            on_node: "node1".to_owned(),
            call_id: 1,
            exit_code,
            status: ExecutionStatus::Done,
            expected: ExitCode::OK,
            interval,
            last_change: 0,
            executed: 0,
            queued: 0,
            digests: Digests::default(),
            migration: None,
        }
    }

    #[test]
    fn results_go_to_their_slots() {
        assert_eq!(entry(Op::Start.as_str(), 0, ExitCode::OK).slots("web"), ["web_last_0"]);
        assert_eq!(
            entry(Op::Start.as_str(), 0, ExitCode::ERROR).slots("web"),
            ["web_last_failure_0", "web_last_0"]
        );
        assert_eq!(entry(Op::Monitor.as_str(), 10_000, ExitCode::OK).slots("web"), ["web_monitor_10000"]);
        assert_eq!(
            entry(Op::Monitor.as_str(), 10_000, ExitCode::NOT_RUNNING).slots("web"),
            ["web_last_failure_0"]
        );
        assert_eq!(entry(Op::MigrateTo.as_str(), 0, ExitCode::ERROR).slots("web"), ["web_migrate_to_0"]);
    }

    #[test]
    fn a_stop_drops_the_recurring_results_but_not_the_failure() {
        let agent = AgentName { class: "ocf".into(), provider: Some("x".into()), agent_type: "y".into() };
        let mut history = ResourceHistory::new(agent);
        for result in [
            entry(Op::Start.as_str(), 0, ExitCode::OK),
            entry(Op::Monitor.as_str(), 10_000, ExitCode::OK),
            entry(Op::Monitor.as_str(), 10_000, ExitCode::NOT_RUNNING),
        ] {
            history.record("web", &result);
        }
        history.record("web", &entry(Op::Stop.as_str(), 0, ExitCode::OK));
        let slots: Vec<&str> = history.entries.keys().map(String::as_str).collect();
        assert_eq!(slots, ["web_last_0", "web_last_failure_0"]);
    }

    #[test]
    fn the_latest_result_says_whether_a_resource_is_active_also_after_a_migration() {
        let agent = AgentName { class: "ocf".into(), provider: Some("x".into()), agent_type: "y".into() };
        let mut history = ResourceHistory::new(agent);
        let results = [
            (entry(Op::Monitor.as_str(), 0, ExitCode::NOT_RUNNING), "ended"),
            (entry(Op::MigrateFrom.as_str(), 0, ExitCode::OK), "works"),
            (entry(Op::Monitor.as_str(), 10_000, ExitCode::NOT_RUNNING), "active"),
            (entry(Op::Stop.as_str(), 0, ExitCode::OK), "ended"),
            (entry(Op::Start.as_str(), 0, ExitCode::OK), "works"),
            (entry(Op::MigrateTo.as_str(), 0, ExitCode::OK), "works"),
            (entry(Op::Stop.as_str(), 0, ExitCode::ERROR), "unknown"),
        ];
        for (call_id, (result, expected)) in (1..).zip(results) {
            history.record("web", &Entry { call_id, ..result });
            let state = match (history.is_active("web"), history.works("web"), history.has_ended("web")) {
                (true, true, false) => "works",
                (true, false, false) => "active",
                (false, false, true) => "ended",
                _ => "unknown",
            };
            assert_eq!(state, expected, "after result {call_id}");
        }
    }

    #[test]
    fn a_monitor_that_the_dc_gave_up_has_failed_after_the_start() {
        let agent = AgentName { class: "ocf".into(), provider: Some("x".into()), agent_type: "y".into() };
        let mut history = ResourceHistory::new(agent);
        history.record("web", &Entry { call_id: 3, ..entry(Op::Start.as_str(), 0, ExitCode::OK) });
        assert!(history.works("web"));
        history.record("web", &Entry { call_id: -1, ..entry(Op::Monitor.as_str(), 10_000, ExitCode::ERROR) });
        assert!(!history.works("web"));
    }

    /// Two copies of a clone, on a host and on a remote node behind it.
    #[test]
    fn a_remote_node_has_a_place_of_its_own() {
        let (host, far) = (AnyNode::Cluster(NodeId(1)), AnyNode::from_id("far"));
        let agent = AgentName { class: "ocf".into(), provider: Some("x".into()), agent_type: "y".into() };
        let mut history = History::default();
        history.resource_mut(&far, "web", &agent).record("web", &entry(Op::Start.as_str(), 0, ExitCode::OK));
        assert_eq!(history.executor_of(&far), None);
        assert!(history.known_by(NodeId(1)).nodes.is_empty());
        history
            .resource_mut(&host, "web", &agent)
            .record("web", &entry(Op::Start.as_str(), 0, ExitCode::ERROR));
        history.resource_mut(&host, "far", &agent).record("far", &entry(Op::Start.as_str(), 0, ExitCode::OK));
        assert_eq!(history.executor_of(&far), Some(NodeId(1)));
        assert_eq!(history.known_by(NodeId(1)), history);
        history.forget_node(&host);
        assert!(history.resource(&far, "web").is_some_and(|web| !web.has_failure()));
    }

    #[test]
    fn what_the_cib_shows_is_read_as_it_was() {
        let agent = AgentName { class: "ocf".into(), provider: None, agent_type: "y".into() };
        let mut history = ResourceHistory::new(agent);
        let mut start = entry(Op::Start.as_str(), 0, ExitCode::OK);
        start.digests.restart = Some((" a ".into(), "1".into()));
        start.migration = Some(("node1".into(), "node2".into()));
        history.record("web", &start);
        history.record("web", &entry(Op::Monitor.as_str(), 10_000, ExitCode::NOT_RUNNING));
        assert_eq!(ResourceHistory::read(&history.typed("web")), Some(history.clone()));
        let pending =
            Entry { status: ExecutionStatus::Pending, ..entry(Op::Stop.as_str(), 0, ExitCode::PENDING) };
        history.record("web", &pending);
        let read = ResourceHistory::read(&history.typed("web")).unwrap();
        assert!(read.has_beginning("web") && !read.has_ended("web") && !read.works("web"));
    }

    #[test]
    fn digests_are_those_of_the_rules() {
        let parameters = |pairs: &[(&str, &str)]| {
            pairs
                .iter()
                .map(|(name, value)| (String::from(*name), String::from(*value)))
                .collect::<BTreeMap<_, _>>()
        };
        let one =
            parameters(&[("ip", "127.0.0.10"), ("CRM_meta_timeout", "20000"), ("crm_feature_set", "3")]);
        assert_eq!(digests(&one, 0, None).all, "21ccbd2b8e65014ca7b36a2070642a2e");
        assert_eq!(digests(&one, 5000, None).all, "517d7b3575d97d408fbe19f3cfcc69fe");
        assert_eq!(digests(&parameters(&[]), 0, None).all, "f2317cad3d54cec5d7d7aa7d0bf35cf8");
    }
}
