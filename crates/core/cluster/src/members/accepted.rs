//! Who is in the cluster, as the last join round decided, and how much each host can be given at once.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::join::{Decision, Hello, agreed_runs, latest_runs};
use crate::{AnyNode, Feature, Incarnation, Levels, Load, NodeId, NodeName};

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Members {
    accepted: BTreeMap<NodeId, Member>,
    /// The latest known run of each node's daemon, lost ones included.
    runs: BTreeMap<NodeId, Incarnation>,
    /// The same of remote nodes, by their names in lower case. Each connection begins a run (rule 4.73.13).
    remote_runs: BTreeMap<NodeName, Incarnation>,
    dc: Option<NodeId>,
    level: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    name: NodeName,
    feature_set: String,
    levels: Levels,
    action_limit: usize,
    own_action_limit: bool,
    load: Load,
}

impl Member {
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn feature_set(&self) -> &str {
        &self.feature_set
    }

    pub fn load(&self) -> Load {
        self.load
    }

    /// How many operations it may be given at once (rule 4.32.2). `configured`: for all nodes, if not 0; `slow`: operations
    /// under way there that do not count while it is busy.
    pub fn limit(&self, configured: usize, slow: usize) -> usize {
        let is_configured = configured > 0 && !self.own_action_limit;
        let full = if is_configured { configured } else { self.action_limit };
        full.min(self.load.operations(full) + slow)
    }
}

impl Members {
    /// What a join round led to. `round`: a name for it that is never used twice.
    pub fn new(decision: &Decision, hellos: &BTreeMap<NodeId, Hello>, round: &Incarnation) -> Members {
        let accepted = || decision.members.iter().filter_map(|id| hellos.get(id));
        let member = |hello: &Hello| Member {
            name: hello.name.clone(),
            feature_set: hello.feature_set.clone(),
            levels: hello.levels,
            action_limit: hello.action_limit,
            own_action_limit: hello.own_action_limit,
            load: hello.load,
        };
        Members {
            accepted: accepted().map(|hello| (hello.id, member(hello))).collect(),
            runs: latest_runs(accepted(), round),
            remote_runs: agreed_runs(accepted().flat_map(|hello| &hello.remote_runs), round),
            dc: Some(decision.dc),
            level: accepted().map(|hello| hello.levels.newest).min().unwrap_or(0),
        }
    }

    pub fn ids(&self) -> impl Iterator<Item = NodeId> {
        self.accepted.keys().copied()
    }

    pub fn all(&self) -> impl Iterator<Item = &Member> + Clone {
        self.accepted.values()
    }

    pub fn get(&self, id: NodeId) -> Option<&Member> {
        self.accepted.get(&id)
    }

    pub fn contains(&self, id: NodeId) -> bool {
        self.accepted.contains_key(&id)
    }

    /// The newest level of the protocol that all members speak. It changes only with a join round.
    pub fn level(&self) -> u16 {
        self.level
    }

    pub fn has(&self, feature: Feature) -> bool {
        feature.is_in(self.level)
    }

    /// Names of the members of an older release, if there are members of a newer one.
    pub fn of_older_release(&self) -> Vec<&str> {
        let level = self.level();
        let (older, newer): (Vec<&Member>, Vec<&Member>) =
            self.all().partition(|member| member.levels.newest == level);
        if newer.is_empty() { Vec::new() } else { older.into_iter().map(Member::name).collect() }
    }

    /// Name of a member; its number if it is none.
    pub fn name(&self, id: NodeId) -> String {
        self.get(id).map_or_else(|| id.to_string(), |member| member.name.to_string())
    }

    /// Name of a node of any kind.
    pub fn name_of_any(&self, node: &AnyNode) -> String {
        match node {
            AnyNode::Cluster(id) => self.name(*id),
            AnyNode::Remote(id) => id.clone(),
        }
    }

    /// Id of a member by its name.
    pub fn id(&self, name: &str) -> Option<NodeId> {
        self.accepted.iter().find(|(_, member)| member.name == name).map(|(id, _)| *id)
    }

    pub fn dc(&self) -> Option<NodeId> {
        self.dc
    }

    /// The latest known run of a node's daemon.
    pub fn run(&self, id: NodeId) -> Option<&Incarnation> {
        self.runs.get(&id)
    }

    pub fn runs(&self) -> &BTreeMap<NodeId, Incarnation> {
        &self.runs
    }

    pub fn remote_runs(&self) -> &BTreeMap<NodeName, Incarnation> {
        &self.remote_runs
    }

    /// The latest known run of a node of any kind.
    pub fn latest_run(&self, node: &AnyNode) -> Option<&Incarnation> {
        match node {
            AnyNode::Cluster(id) => self.run(*id),
            AnyNode::Remote(name) => self.remote_runs.get(&name.as_str().into()),
        }
    }

    /// A node is in this run from now on, unless it is a member: those have told theirs.
    pub fn begin_run(&mut self, node: AnyNode, run: Incarnation) {
        match node {
            AnyNode::Cluster(id) if self.contains(id) => {}
            AnyNode::Cluster(id) => drop(self.runs.insert(id, run)),
            AnyNode::Remote(name) => drop(self.remote_runs.insert(NodeName::from(name).lowercase(), run)),
        }
    }

    /// The same, where nothing was heard from the node: the run's name only gets another ending, the time and call of an
    /// operation that shows it to be alive.
    pub fn renew_run(&mut self, node: AnyNode, (time, call): (i64, i64)) {
        let run = self.latest_run(&node).cloned().unwrap_or_default().renewed(time, call);
        self.begin_run(node, run);
    }

    /// Whether another member than this one has made the latest connection to a remote node.
    pub fn is_taken_from(&self, node: &AnyNode, executor: NodeId) -> bool {
        let run = self.latest_run(node).filter(|_| matches!(node, AnyNode::Remote(_)));
        let has_made =
            |id: NodeId| run.zip(self.run(id)).is_some_and(|(run, daemon)| run.is_connection_of(daemon));
        self.ids().any(|id| id != executor && has_made(id))
    }

    /// Whether a member is in this run.
    pub fn has_run(&self, run: &Incarnation) -> bool {
        self.ids().any(|id| self.runs.get(&id).is_some_and(|known| known == run))
    }

    /// A member was fenced: nothing that its run still said counts.
    pub fn remove(&mut self, id: NodeId) {
        self.accepted.remove(&id);
    }

    pub fn set_load(&mut self, id: NodeId, load: Load) {
        if let Some(member) = self.accepted.get_mut(&id) {
            member.load = load;
        }
    }

    /// `is_joined`: no join round is under way.
    pub fn check(&self, own: NodeId, is_joined: bool) {
        assert!(self.ids().all(|id| self.runs.contains_key(&id)), "the run of every member is known");
        if is_joined {
            assert!(self.contains(own), "this node is a member");
            assert!(self.dc.is_some_and(|dc| self.contains(dc)), "the DC is a member");
        }
    }
}
