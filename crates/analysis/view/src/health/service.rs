//! Whether a service is up, and why not.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use api::IssueKind;
use cib::value::Role;
use scheduler::model::{Id, Model, NodeId, ResourceId};

use super::replication::{self, Replication};
use crate::why::run::{Run, planned};
use crate::why::search::{Search, here, promotable_around, shortfall};
use crate::why::{Cause, Obstacle, Readiness};

/// A configured primitive with all its instances, or a bundle without one: a part of a [service as people know
/// it](change::services). Fence devices and connections are left out.
#[derive(Clone, Debug, PartialEq)]
pub struct Service {
    pub id: String,
    /// The outermost group, clone or bundle; else its own id.
    pub top: String,
    /// The service that it was added with.
    pub(super) part_of: Option<String>,
    pub state: State,
    /// It is up only with a promoted instance.
    pub promotable: bool,
    /// Where it is up. For a guest node, this is the host of the guest.
    pub hosts: Vec<String>,
    /// Why its state is not [`State::Up`].
    pub obstacles: Vec<Obstacle>,
    pub failover: Readiness,
    /// The host to which it belongs on purpose.
    pub bound_to: Option<String>,
    /// It runs, but waits for the locks of a lost node.
    pub is_locked: bool,
    /// It was up when its maintenance began, and no monitor has run since.
    pub is_unmonitored: bool,
    /// It has more copies or primaries than allowed, which is always critical.
    pub excess: Option<super::Excess>,
    /// The copies of its data, if it is promotable.
    pub replication: Option<Replication>,
    /// All that the PostgreSQL agent reports, for the commands and metrics of databases.
    pub database: Option<super::database::Database>,
    pub(super) instances: Vec<ResourceId>,
}

/// The state of a service, as far as the cluster has seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    Up,
    /// It is up, but an instance is missing or has failed, or it has to stop.
    Degraded,
    /// It is down, and the cluster is bringing it up.
    Starting,
    Down,
    /// It is not meant to run.
    Disabled,
    /// The asked node's view is stale.
    Unknown,
}

impl State {
    pub fn name(self) -> &'static str {
        match self {
            State::Up => "up",
            State::Degraded => "degraded",
            State::Starting => "starting",
            State::Down => "down",
            State::Disabled => "disabled",
            State::Unknown => "unknown",
        }
    }
}

impl Service {
    pub fn should_run(&self) -> bool {
        self.state != State::Disabled
    }

    pub fn is_up(&self) -> bool {
        matches!(self.state, State::Up | State::Degraded)
    }

    /// It should run, and does not.
    pub fn is_down(&self) -> bool {
        matches!(self.state, State::Starting | State::Down)
    }

    /// A copy that fails its service check does not serve, even though it is kept running. Nor does one that is
    /// stopped for a package upgrade.
    pub(super) fn note_failed_checks(&mut self, outages: &[super::Finding]) {
        let own = outages.iter().filter(|it| it.resources.contains(&self.id)).map(|it| &it.cause);
        let failed = Vec::from_iter(
            own.filter(|it| matches!(it.issue_kind(), Some(IssueKind::Check | IssueKind::PackageUpgrade))),
        );
        if self.is_up() && !failed.is_empty() {
            self.state = if failed.len() < self.hosts.len() { State::Degraded } else { State::Down };
            self.obstacles.extend(failed.into_iter().cloned().map(here));
        }
    }

    /// Its obstacles in a few words.
    pub fn reason(&self) -> String {
        Vec::from_iter(self.obstacles.iter().map(Obstacle::short).collect::<BTreeSet<_>>()).join(", ")
    }
}

pub(super) fn all(run: &Run<'_>) -> Vec<Service> {
    let mut all =
        Vec::from_iter(instances(&run.model).into_iter().map(|(id, instances)| assess(run, id, instances)));
    super::client_links::note(run, &mut all);
    super::database::note(run, &mut all);
    replication::note(run, &mut all);
    super::excess::note_known(run, &mut all);
    all
}

/// The primitives of each service.
pub(super) fn instances<'m>(model: &'m Model) -> BTreeMap<&'m str, Vec<ResourceId>> {
    let mut found: BTreeMap<&str, Vec<ResourceId>> = BTreeMap::new();
    for (id, it) in model.resources.iter().filter(|(_, it)| !it.removed) {
        let is_helper = it.is_fence_device || it.is_remote_connection || it.internal;
        if let Some(bundle) = it.bundle() {
            for replica in &bundle.replicas {
                let owner = &model.resources[replica.child.unwrap_or(id)];
                found
                    .entry(&owner.configured_id)
                    .or_default()
                    .push(replica.child.unwrap_or(replica.container));
            }
        } else if it.is_primitive() && !is_helper && model.bundle_of(id).is_none() {
            found.entry(&it.configured_id).or_default().push(id);
        }
    }
    found
}

fn assess(run: &Run<'_>, id: &str, instances: Vec<ResourceId>) -> Service {
    let (model, first) = (&run.model, instances[0]);
    let hosts: BTreeSet<NodeId> = instances.iter().filter_map(|it| serves_on(run, *it)).collect();
    let locks = if hosts.is_empty() { Vec::new() } else { super::storage::lock_holders(run, &instances) };
    let is_locked = !locks.is_empty();
    let replication = Replication::of(run, &instances);
    let (state, mut obstacles) = match hosts.is_empty() {
        true => when_down(run, &instances),
        false if is_locked => (State::Down, locks.into_iter().map(here).collect()),
        false => when_up(run, &instances, replication.as_ref()),
    };
    run.facts.correct_for_waits(id, &mut obstacles);
    obstacles.sort();
    obstacles.dedup();
    if obstacles.is_empty() && state != State::Up {
        obstacles.push(here(Cause::Unexplained { resource: id.to_owned() }));
    }
    Service {
        id: id.to_owned(),
        top: model.resources[model.root_of(first)].configured_id.to_string(),
        part_of: model.resources[first].meta.get(change::unit_settings::PART_OF).map(ToString::to_string),
        state,
        promotable: needs_promotion(model, first),
        hosts: hosts.into_iter().map(|node| model.nodes[node].name.to_string()).collect(),
        obstacles,
        failover: Readiness::NotApplicable,
        bound_to: None,
        is_locked,
        is_unmonitored: matches!(state, State::Up | State::Degraded)
            && instances
                .iter()
                .filter(|it| serves_on(run, **it).is_some())
                .all(|it| in_maintenance(run, *it)),
        excess: None,
        replication,
        database: super::database::Database::of_instances(run, &instances),
        instances,
    }
}

fn in_maintenance(run: &Run<'_>, instance: ResourceId) -> bool {
    run.model.resources[instance].maintenance
        || run.working[instance.index()].is_some_and(|(node, _)| run.model.nodes[node].maintenance)
}

pub(super) fn needs_promotion(model: &Model, instance: ResourceId) -> bool {
    let settings = promotable_around(model, instance).and_then(|it| model.resources[it].clone_settings());
    settings.is_some_and(|it| it.promoted_max > 0)
}

/// The host on which the instance provides the service now.
pub(super) fn serves_on(run: &Run<'_>, instance: ResourceId) -> Option<NodeId> {
    let (node, role) = run.working[instance.index()]?;
    if needs_promotion(&run.model, instance) && role != Role::Promoted {
        return None;
    }
    match scheduler::state::launcher_of_node(&run.model, node) {
        Some(launcher) => run.working[launcher.index()].map(|(host, _)| host),
        None => Some(node),
    }
}

/// Whether the instance provides the service after the next transition.
pub(super) fn will_serve(model: &Model, instance: ResourceId) -> bool {
    shortfall(model, instance).is_none()
        && (!needs_promotion(model, instance) || model.resources[instance].next_role == Role::Promoted)
}

fn when_up(run: &Run<'_>, instances: &[ResourceId], data: Option<&Replication>) -> (State, Vec<Obstacle>) {
    let missing = instances.iter().filter(|it| run.falls_short(**it)).map(|it| run.obstacles(*it));
    let mut obstacles: Vec<Obstacle> = missing.filter(|it| !is_disabled(it)).flatten().collect();
    obstacles.retain(|it| !it.cause.is_requested());
    let is_recovering =
        |it: &&ResourceId| run.working[it.index()].is_none() && shortfall(&run.model, **it).is_none();
    let failed = instances.iter().filter(is_recovering);
    obstacles.extend(failed.flat_map(|it| Search::new(run).recovery(*it)).map(here));
    // standbys that were all stopped on purpose only affect the readiness to fail over
    if !obstacles.is_empty() || instances.iter().filter(|it| run.working[it.index()].is_some()).count() > 1 {
        obstacles.extend(data.and_then(|it| it.no_standby.clone()).map(here));
    }
    (if obstacles.is_empty() { State::Up } else { State::Degraded }, obstacles)
}

fn when_down(run: &Run<'_>, instances: &[ResourceId]) -> (State, Vec<Obstacle>) {
    let model = &run.model;
    if let Some(next) = instances.iter().find(|it| model.resources[**it].managed && will_serve(model, **it)) {
        let mut causes = Search::new(run).recovery(*next);
        if let Some(node) = planned(model, *next).filter(|_| causes.is_empty()) {
            let node = model.nodes[node].name.to_string();
            causes.push(Cause::Pending { node, promote: needs_promotion(model, *next) });
        }
        return (State::Starting, causes.into_iter().map(here).collect());
    }
    let unmanaged = instances.iter().filter_map(|it| Search::new(run).unmanaged_failure(*it));
    let failures: Vec<Obstacle> = unmanaged.map(here).collect();
    let mut found = obstacles(run, instances);
    let needed = instances.iter().map(|it| run.obstacles(*it));
    let mut needed = needed.filter(|it| !it.iter().any(Obstacle::is_surplus));
    if failures.is_empty() && is_disabled(&found) && needed.all(|it| is_disabled(&it) || is_planned(&it)) {
        found.retain(|it| it.cause.disables());
        return (State::Disabled, found);
    }
    (State::Down, [failures, found].concat())
}

pub(super) fn is_disabled(obstacles: &[Obstacle]) -> bool {
    obstacles.iter().any(|it| it.cause.disables())
}

fn is_planned(obstacles: &[Obstacle]) -> bool {
    !obstacles.iter().any(|it| it.cause.is_fault())
}

/// The obstacles on the most promising node; from the other nodes, faults and obstacles of the same kind.
pub(super) fn obstacles(run: &Run<'_>, instances: &[ResourceId]) -> Vec<Obstacle> {
    let mut found: BTreeSet<Obstacle> = instances.iter().flat_map(|it| run.obstacles(*it)).collect();
    found.retain(|it| !it.is_surplus());
    let kinds: Vec<_> = found.iter().map(|it| discriminant(&it.cause)).collect();
    let matters = |it: &Obstacle| it.cause.is_fault() || kinds.contains(&discriminant(&it.cause));
    let unplaced = instances.iter().find(|it| run.model.resources[**it].assigned.is_none());
    let others = unplaced.into_iter().flat_map(|it| Search::new(run).elsewhere(*it));
    // removing one of two deliberate obstacles would not start it there
    let is_promising =
        |all: &[Obstacle]| all.iter().filter(|it| !it.cause.is_fault()).count() <= kinds.len().max(1);
    found.extend(
        others
            .filter(|it| it.obstacles.iter().all(matters) && is_promising(&it.obstacles))
            .flat_map(|it| it.obstacles),
    );
    Vec::from_iter(found)
}
