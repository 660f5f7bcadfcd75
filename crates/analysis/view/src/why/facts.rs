//! What the scheduler does not know: votes, fence devices and their history, and what the daemons report.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{Cause, Manager, NodeTrouble, Obstacle, Remedy, Votes};

/// How many words of a complaint a summary quotes.
const QUOTED_WORDS: usize = 12;

/// What is known beside the CIB's resources and their state.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Facts {
    pub manager: Manager,
    /// The cluster nodes whose fencing is not known to work.
    pub untested: Vec<(String, Unproven)>,
    /// By node: the resources whose additional probe has failed.
    pub unprobed: BTreeMap<String, Vec<String>>,
    /// Only while quorum is missing.
    pub votes: Option<Votes>,
    /// `None` without Corosync's figures.
    pub quorum: Option<quorum::Votes>,
    /// A quorum device decides which side of a split may fence.
    pub has_third_vote: bool,
    /// Both of two nodes would fence after a split, and their devices act at the same moment.
    pub devices_tie: bool,
    /// Nodes that `corosync.conf` does not have.
    pub leftovers: Vec<String>,
    /// The reports of the hosts; `None` for a saved CIB.
    pub hosts: Option<api::Checks>,
    /// Members from which no packet comes.
    pub silent: Vec<String>,
    pub being_fenced: Vec<String>,
    /// By node: why the cluster has last fenced it.
    pub fenced: BTreeMap<String, String>,
    /// By node: the sets of devices of which one has to work as a whole.
    pub ways: BTreeMap<String, Vec<Vec<String>>>,
    /// Fence devices by the node that they can fence.
    pub devices: BTreeMap<String, Vec<String>>,
    /// By node.
    pub fencing: BTreeMap<String, FenceTrouble>,
    /// By node.
    pub loops: BTreeMap<String, FencingLoop>,
    /// Who set it so, and when, by object and setting: see [`Cause::set_by`].
    pub authors: BTreeMap<(String, String), String>,
    pub complaints: Vec<Complaint>,
    /// Why the interlock refuses an operation, by resource.
    pub refusals: BTreeMap<String, String>,
    /// What the cluster waits for.
    pub waiting: Vec<ClusterWait>,
    /// The running actions. The CIB does not show notifications.
    pub pending: Vec<cluster_types::PendingOperation>,
    /// The node on which a running roll has stopped the cluster.
    pub rolling: Option<String>,
    pub stopped_roll: Option<Cause>,
    /// A [`Cause::Stale`].
    pub stale: Option<Cause>,
}

/// A wait of the cluster in words.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ClusterWait {
    pub kind: String,
    pub nodes: Vec<String>,
    pub text: String,
    /// Empty if it holds up all recovery.
    pub resources: Vec<String>,
    pub needs_administrator: bool,
    /// Epoch seconds.
    pub since: Option<i64>,
    pub deadline: Option<i64>,
    /// All remedies, in one sentence.
    pub advice: String,
    /// The same one by one.
    #[serde(skip)]
    pub remedies: Vec<String>,
}

impl ClusterWait {
    /// By the name of a primitive or an instance.
    pub fn names(&self, resource: &str) -> bool {
        self.resources.iter().any(|it| cib::base_name(it) == cib::base_name(resource))
    }

    pub fn cause(&self) -> Cause {
        Cause::Waiting { text: self.text.clone(), advice: self.advice.clone() }
    }

    /// With what it blocks, and its deadline. `now`: epoch seconds.
    pub fn sentence(&self, now: i64) -> String {
        let blocked = (!self.resources.is_empty()).then(|| format!("holds up {}", self.resources.join(", ")));
        let left = self.deadline.map(|at| format!("at most {} s more", (at - now).max(0)));
        let details = Vec::from_iter(blocked.into_iter().chain(left)).join("; ");
        if details.is_empty() { self.text.clone() } else { format!("{} ({details})", self.text) }
    }
}

/// Why fencing of a node cannot be relied on.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum FenceTrouble {
    Impossible {
        reason: String,
        /// A device that could fence the node if it were enabled.
        #[serde(skip_serializing_if = "Option::is_none")]
        disabled: Option<String>,
    },
    /// Every way to fence it needs one of these devices, which reported success while it kept running.
    Distrusted { devices: Vec<String> },
    /// The latest attempts failed.
    Failed { times: usize, reason: String },
    /// Only the devices know whether they cover the node, and they have not been tested.
    Unverified,
}

impl FenceTrouble {
    pub fn impossible(reason: impl Into<String>) -> FenceTrouble {
        FenceTrouble::Impossible { reason: reason.into(), disabled: None }
    }

    /// Whether no device would even be tried.
    pub fn is_impossible(&self) -> bool {
        matches!(self, FenceTrouble::Impossible { .. } | FenceTrouble::Distrusted { .. })
    }
}

/// Why the fencing of a node is not known to work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unproven {
    Never,
    DevicesChanged,
    /// A device reported success while the node kept running.
    Failed,
}

/// A node was fenced repeatedly for one reason, each time soon after it joined.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub struct FencingLoop {
    pub times: usize,
    pub reason: String,
    /// It may not join.
    pub kept_out: bool,
}

/// A problem that a daemon reports.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Complaint {
    /// The reporting node.
    pub node: String,
    pub text: String,
    pub subject: Option<api::ProblemSubject>,
}

impl Complaint {
    /// What to do, if a service may run twice.
    pub fn second_copy_advice(&self) -> Option<String> {
        let it = self.subject.as_ref().filter(|it| !it.second_copies.is_empty())?;
        Some(format!("switch {} off now, and check the data of {}", it.node, it.second_copies.join(", ")))
    }

    pub fn short(&self) -> String {
        match self.text.match_indices(' ').nth(QUOTED_WORDS - 1) {
            Some((end, _)) => format!("{} reports \"{} ...\"", self.node, &self.text[..end]),
            None => format!("{} reports \"{}\"", self.node, self.text),
        }
    }
}

impl Facts {
    /// `alice, Tue 14:02`: whose wish the cause is.
    pub fn author(&self, cause: &Cause) -> Option<&str> {
        self.authors.get(&cause.set_by()?).map(String::as_str)
    }

    /// The warning for the start of an offline node that was fenced. `has_replica`: it runs a part of a promotable clone.
    pub fn caution(&self, cause: &Cause, has_replica: bool) -> Option<String> {
        let Cause::Node { node, state: NodeTrouble::Offline } = cause else { return None };
        let reason = self.fenced.get(node)?;
        if reason.starts_with("stop of ") {
            Some(format!(
                "{node} was fenced because the {reason}. Repair that before you start the cluster there, or it is fenced again"
            ))
        } else {
            has_replica.then(|| {
                format!("{node} was fenced. If it was the primary, its replica may need a repair before you start the cluster there")
            })
        }
    }

    /// A resource that waits for an administrator is not "starting", although the scheduler's plan says so.
    pub(crate) fn correct_for_waits(&self, resource: &str, obstacles: &mut Vec<Obstacle>) {
        let waits = self.waiting.iter().filter(|it| it.needs_administrator && it.names(resource));
        let causes = Vec::from_iter(waits.map(|it| Obstacle { through: Vec::new(), cause: it.cause() }));
        if !causes.is_empty() && obstacles.extract_if(.., |it| it.cause.remedy() == Remedy::Wait).count() > 0
        {
            obstacles.extend(causes);
        }
    }

    /// `needed`: the node has to be fenced now.
    pub(crate) fn fencing_cause(&self, node: &str, needed: bool) -> Option<Cause> {
        Some(Cause::Fencing { node: node.to_owned(), trouble: self.fencing.get(node)?.clone(), needed })
    }

    pub(crate) fn loop_cause(&self, node: &str) -> Option<Cause> {
        Some(Cause::FencingLoop { node: node.to_owned(), details: self.loops.get(node)?.clone() })
    }

    /// The state of a node, or what keeps it in that state.
    pub(crate) fn node_cause(&self, node: &str, state: NodeTrouble) -> Cause {
        let deeper = match state {
            NodeTrouble::Unclean | NodeTrouble::Failed => {
                self.fencing_cause(node, true).filter(Cause::is_fault)
            }
            NodeTrouble::Offline | NodeTrouble::Joining => self.loop_cause(node).or_else(|| {
                let node = self.rolling.clone().filter(|it| it == node)?;
                Some(Cause::Node { node, state: NodeTrouble::Rolling })
            }),
            _ => None,
        };
        deeper.unwrap_or_else(|| Cause::Node { node: node.to_owned(), state })
    }
}
