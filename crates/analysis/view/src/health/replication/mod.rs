//! One description of replicated data, whichever agent keeps it.
//!
//! A reader for each agent fills a [`Replication`] from node attributes, promotion scores and the reports of the hosts. The
//! code that decides about failovers, drains and messages reads only that. A new agent needs a file here, and a line in [`READERS`].

mod drbd;
mod postgresql;
mod scores;

pub use postgresql::{Takeover, is_refusal};
pub use scores::{needs_peers, waits_for_standby};

use std::collections::BTreeMap;

use cib::value::Role;
use scheduler::model::{Id, NodeId, ResourceId};
use serde_json::{Value, json};

use super::service::{Service, State};
use super::subjects::Subjects;
use crate::why::Cause;
use crate::why::run::Run;
use crate::why::search::here;

/// Takes the instances of one primitive, and gives `None` for another agent.
type Reader = fn(&Run<'_>, &[ResourceId]) -> Option<Replication>;

/// The first one that answers counts.
const READERS: [Reader; 3] = [postgresql::read, drbd::read, scores::read];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Kind {
    /// Its agent reports each copy, and repairs one that has fallen behind.
    Database,
    /// A block device, whose copies the hosts report.
    Disk,
    /// Only the promotion scores or an attribute say something about the copies.
    #[default]
    Other,
}

/// The copies of a promotable resource.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Replication {
    /// Of the primitive.
    pub id: String,
    pub kind: Kind,
    pub members: Vec<Member>,
    /// How many current copies have to stay in service, if it has more than that.
    pub needed: usize,
    /// Why writes wait, which takes down all that runs with it.
    pub frozen: Option<Cause>,
    /// Whether that is known.
    pub is_primary_reported: bool,
    /// Writes may wait, because the primary has no standby.
    pub no_standby: Option<Cause>,
    /// What keeps it degraded or down.
    pub faults: Vec<Cause>,
    /// What speaks against a failover from the primary, or leaves it open. That also holds for all that runs with it.
    pub against_failover: Vec<Cause>,
}

/// How a copy is doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Condition {
    /// It has all data.
    Current,
    /// It is being brought up to date.
    CatchingUp,
    /// It runs, lacks data, and is not catching up.
    Behind,
    /// Its node is offline, or its instance is stopped.
    Absent,
    #[default]
    Unknown,
}

/// The copy on one node.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Member {
    pub node: String,
    /// Of its instance, if that runs.
    pub role: Option<Role>,
    pub condition: Condition,
    /// One word for JSON and metrics, such as `streaming` or `resyncing`.
    pub state: &'static str,
    /// The same for people, without lag and progress. It follows "is".
    pub text: String,
    /// Whether a drain may count on it. Without a report, this is what the promotion score says.
    pub in_sync: Option<bool>,
    /// It is at least so many bytes behind.
    pub lag: Option<u64>,
    /// Of a copy or resynchronisation, in percent.
    pub progress: Option<u8>,
    /// What is wrong with it, and the remedy.
    pub problem: Option<Cause>,
    /// Why its agent gives it no promotion score.
    pub unfit: Option<Cause>,
    /// Its agent says why it does not start.
    pub explains_failure: bool,
    /// The last failure on record is a promotion that the agent has refused.
    pub has_refused: bool,
    /// The promotion score that its agent gives to its present role, if that depends on nothing else.
    pub score_of_role: Option<i32>,
}

impl Member {
    pub fn is_primary(&self) -> bool {
        self.role == Some(Role::Promoted)
    }

    /// Such as `resynchronising, 40 %`.
    pub fn describe(&self) -> String {
        let lag =
            self.lag.filter(|it| *it > 0).map(|it| format!(", over {} behind", postgresql_types::size(it)));
        format!("{}{}", self.text, self.progress.map(|it| format!(", {it} %")).or(lag).unwrap_or_default())
    }
}

impl Replication {
    pub(super) fn of(run: &Run<'_>, instances: &[ResourceId]) -> Option<Replication> {
        READERS.iter().find_map(|read| read(run, instances))
    }

    /// For any instance of a clone.
    pub(crate) fn of_leaf(run: &Run<'_>, leaf: ResourceId) -> Option<Replication> {
        let parent = run.model.resources[leaf].parent?;
        Replication::of(run, &run.model.resources[parent].children)
    }

    pub fn member(&self, node: &str) -> Option<&Member> {
        self.members.iter().find(|it| it.node == node)
    }

    pub fn primary(&self) -> Option<&Member> {
        self.members.iter().find(|it| it.is_primary())
    }

    /// Whether a former primary comes back as a standby without an administrator's help.
    pub fn repairs_itself(&self) -> bool {
        self.kind == Kind::Database
    }

    /// How many copies have all data. `None` if that is unknown of one.
    pub fn current_copies(&self) -> Option<usize> {
        let count = |condition| self.members.iter().filter(|it| it.condition == condition).count();
        (count(Condition::Unknown) == 0).then(|| count(Condition::Current))
    }

    /// The copies of a disk that are being resynchronised. That ends by itself, so it is worth waiting for.
    pub fn resyncing(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().filter(|it| self.kind == Kind::Disk && it.condition == Condition::CatchingUp)
    }

    /// Says that a disk is in use while all its other copies are away.
    pub fn lone_copy(&self) -> Option<String> {
        let primary = self.primary().filter(|_| self.kind == Kind::Disk)?;
        let mut others = self.members.iter().filter(|it| it.node != primary.node);
        others
            .all(|it| it.condition == Condition::Absent)
            .then(|| format!("{} has only one copy, on {}", self.id, primary.node))
    }

    /// A line for each copy that is reported.
    pub fn lines(&self) -> impl Iterator<Item = String> {
        let reported = self.members.iter().filter(|_| self.kind != Kind::Other);
        let lines = reported.map(|it| format!("its copy on {} is {}", it.node, it.describe()));
        lines.chain(self.lone_copy())
    }

    pub fn json(&self) -> Value {
        let member = |it: &Member| {
            json!({
                "node": it.node,
                "role": it.role.map(|role| if role == Role::Promoted { "primary" } else { "standby" }),
                "condition": it.condition,
                "state": it.state,
                "lag_at_least_bytes": it.lag,
                "progress": it.progress,
            })
        };
        json!({
            "kind": match self.kind {
                Kind::Database => "database",
                Kind::Disk => "disk",
                Kind::Other => "other",
            },
            "primary": self.primary().map(|it| &it.node),
            "current_copies": self.current_copies(),
            "writes_frozen": self.is_primary_reported.then_some(self.frozen.is_some()),
            "members": Vec::from_iter(self.members.iter().map(member)),
        })
    }
}

/// The instances that work, each with its node and role.
fn working<'r>(
    run: &'r Run<'_>,
    instances: &'r [ResourceId],
) -> impl Iterator<Item = (ResourceId, NodeId, Role)> {
    instances.iter().filter_map(|it| run.working[it.index()].map(|(node, role)| (*it, node, role)))
}

/// Data with a fault is degraded. Frozen writes take down all that runs with the data.
pub(super) fn note(run: &Run<'_>, services: &mut [Service]) {
    let mut outages = Vec::new();
    for (index, service) in services.iter_mut().enumerate().filter(|it| it.1.should_run()) {
        let Some(data) = &service.replication else { continue };
        outages.extend(data.frozen.clone().map(|cause| (index, cause)));
        if service.state == State::Down {
            outages.extend(data.faults.iter().map(|cause| (index, cause.clone())));
        } else if service.is_up() && !data.faults.is_empty() {
            service.state = State::Degraded;
            service.obstacles.extend(data.faults.iter().cloned().map(here));
        }
    }
    if outages.is_empty() {
        return;
    }
    let subjects = Subjects::of(&run.model);
    for (index, cause) in outages {
        let is_frozen =
            services[index].replication.as_ref().is_some_and(|it| it.frozen.as_ref() == Some(&cause));
        let obstacle = here(cause);
        for dependent in subjects.with_dependents([index]) {
            let Some(service) = services.get_mut(dependent) else { continue };
            if is_frozen && service.is_up() {
                service.state = State::Down;
            }
            if service.state == State::Down && !service.obstacles.contains(&obstacle) {
                service.obstacles.push(obstacle.clone());
            }
        }
    }
}

/// By subject: [`Replication::against_failover`] of itself, and of all that it has to run with.
pub(super) fn against_failovers(run: &Run<'_>, subjects: &Subjects) -> BTreeMap<usize, Vec<Cause>> {
    let mut all: BTreeMap<usize, Vec<Cause>> = BTreeMap::new();
    for (index, subject) in subjects.all.iter().enumerate() {
        let data = Replication::of(run, &subject.instances);
        let Some(causes) = data.map(|it| it.against_failover).filter(|it| !it.is_empty()) else { continue };
        for dependent in subjects.with_dependents([index]) {
            all.entry(dependent).or_default().extend(causes.iter().cloned());
        }
    }
    all
}
