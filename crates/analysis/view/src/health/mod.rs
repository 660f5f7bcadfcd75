//! The health assessment behind `status`, `doctor`, `why`, `watch`, the metrics and the console (rule 5b.18).
//!
//! It answers two questions for each [`Service`]: is it up, and could it fail over now? The first takes one run of the
//! scheduler, the second one more for each host that runs a service.

mod addresses;
pub(crate) mod client_links;
mod consumers;
pub mod copies;
pub mod database;
mod database_flaws;
mod differences;
pub mod disks;
pub mod effects;
mod evidence;
mod excess;
mod failover;
pub mod files;
mod findings;
mod hazards;
pub mod hosts;
pub mod last_copy;
mod pending;
pub mod replication;
mod service;
mod stalls;
pub(crate) mod storage;
pub mod subjects;
pub mod untried;
mod verdict;
mod vitals;

pub use excess::Excess;
pub(crate) use failover::WORK_LIMIT;
pub use findings::Finding;
pub use service::{Service, State};
pub use storage::uses_locks;
pub use verdict::{Level, abridged};

use std::collections::{BTreeMap, BTreeSet};

use change::services::Services;
use cib::Cib;
use cib::iso8601::Clock;

use self::evidence::Evidence;
use crate::status::Status;
use crate::status::monitor::FailCount;
use crate::why::run::Run;
use crate::why::{self, Cause, Facts, Readiness, Shortcoming, Why};

/// The state of a cluster. Each list has a cause only once.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Health {
    /// Sorted by id.
    pub services: Vec<Service>,
    /// The services as people know them. Each of [`Health::services`] is a part of one.
    pub named: Services,
    /// The floating addresses, by [`Service::top`].
    pub addresses: BTreeMap<String, BTreeSet<String>>,
    /// The file systems that the cluster mounts.
    pub disks: Vec<disks::Disk>,
    /// What is wrong now, and nobody asked for.
    pub problems: Vec<Finding>,
    /// What an administrator asked for: disabled resources, standby, maintenance.
    pub wished: Vec<Finding>,
    /// Ordinary starts and promotions that have not finished.
    pub pending: Vec<Finding>,
    /// By resource, the running action that it waits for.
    pub waits: BTreeMap<String, why::Wait>,
    /// What keeps running services from failing over.
    pub failover_blocked: Vec<Finding>,
    /// Why it is unknown whether they could.
    pub failover_unknown: Vec<Finding>,
    /// What the hosts have found that interrupts nothing yet, a silent host, a pending fencing, and a stopped roll.
    pub risks: Vec<Finding>,
    /// `None` for a saved CIB.
    pub hosts: Option<hosts::Table>,
    /// The services that no standby has started with their present configuration. They do not affect the level.
    pub untried: Vec<String>,
    /// By resource id, with instance number.
    pub shortcomings: BTreeMap<String, Shortcoming>,
    pub fail_counts: Vec<FailCount>,
    pub facts: Facts,
    /// Online nodes, and all nodes.
    nodes: (usize, usize),
    is_fencing_off: bool,
}

impl Health {
    /// The name to show for a resource; see [`Services::name`].
    pub fn name<'a>(&'a self, id: &'a str) -> &'a str {
        self.named.name(id)
    }

    /// The states of the parts of a service that serve clients, which are all but the ping of its gateway.
    pub fn parts(&self, service: &change::services::Service) -> Vec<&Service> {
        let serving = service.parts.iter().filter(|it| it.kind != change::services::Kind::Gateway);
        serving.filter_map(|it| self.service(&it.id)).collect()
    }

    /// Whether a summary mentions it. The ping of a gateway lacks an instance whenever a node is away, so it only counts when it is down.
    pub fn is_noteworthy(&self, part: &Service) -> bool {
        part.is_down() || !self.named.is_gateway(&part.id)
    }

    /// By the name of a primitive or an instance.
    pub fn service(&self, id: &str) -> Option<&Service> {
        self.services
            .binary_search_by(|it| (*it.id).cmp(cib::base_name(id)))
            .ok()
            .map(|at| &self.services[at])
    }

    /// Whether a fenced node may have been the primary of data that does not repair itself.
    pub fn has_fragile_replica(&self) -> bool {
        self.services.iter().filter_map(|it| it.replication.as_ref()).any(|it| !it.repairs_itself())
    }

    /// A line for each replicated disk that is in use while its other copies are away.
    pub fn lone_copies(&self) -> Vec<String> {
        let all = self.services.iter().filter(|_| self.facts.stale.is_none());
        all.filter_map(|it| it.replication.as_ref()?.lone_copy()).collect()
    }

    /// The copy of a primitive's data on a node.
    pub fn copy(&self, id: &str, node: &str) -> Option<&replication::Member> {
        self.service(id)?.replication.as_ref()?.member(node)
    }

    /// A problem of the service that only a host knows, such as a restart loop.
    pub fn outage(&self, service: &Service) -> Option<&Cause> {
        let mut reported = self.problems.iter().filter(|it| it.cause.issue().is_some());
        reported.find(|it| it.resources.contains(&service.id)).map(|it| &it.cause)
    }

    /// The command that tries the untried services, if there are any.
    pub fn test_command(&self) -> Option<String> {
        let name = if let [only] = &self.untried[..] { only.as_str() } else { "NAME" };
        (!self.untried.is_empty()).then(|| format!("systole service test {name}"))
    }

    /// The waits that are not listed as problems already.
    pub fn other_waits(&self) -> impl Iterator<Item = &why::ClusterWait> {
        self.facts.waiting.iter().filter(|wait| self.problems.iter().all(|it| it.cause != wait.cause()))
    }
}

/// Assesses the whole cluster.
pub fn assess(cib: &Cib, now: Clock, facts: &Facts) -> Health {
    of_run(Run::new(cib, now, facts))
}

/// The same, with the status (without its bans) from the same reading of the CIB.
pub fn assess_with_status(cib: &Cib, now: Clock, facts: &Facts) -> (Health, Status) {
    let mut model = Run::state(cib, now);
    let mut status = Status::of(&model);
    status.pings = crate::status::pings(&mut model);
    (of_run(Run::from_state(model, now, facts)), status)
}

/// Whether each service is up, and why not. Failover is not assessed.
pub fn services(cib: &Cib, now: Clock, facts: &Facts) -> Vec<Service> {
    service::all(&Run::new(cib, now, facts))
}

/// The services that belong to one host on purpose.
pub fn bound(cib: &Cib, now: Clock) -> Vec<String> {
    if cib.configuration.constraints.iter().all(|it| !matches!(it, cib::config::Constraint::Location(_))) {
        return Vec::new();
    }
    let facts = Facts::default();
    let run = Run::new(cib, now, &facts);
    let subjects = subjects::Subjects::of(&run.model);
    let is_bound = |(index, it): &(usize, &subjects::Subject)| {
        subjects.bound_to(*index).is_some() || subjects::accepts(&run.model, it.instances[0], "bound")
    };
    subjects.all.iter().enumerate().filter(is_bound).map(|(_, it)| it.id.clone()).collect()
}

/// The services that are up, and would be stopped for good by a remedy.
pub fn stopped_by_remedy(cib: &Cib, now: Clock, remedy: &why::Remedy) -> Vec<String> {
    let (facts, mut changed) = (Facts::default(), cib.clone());
    remedy.apply(&mut changed);
    let staying = |cib| {
        let run = Run::new(cib, now, &facts);
        let all = service::instances(&run.model).into_iter();
        let staying =
            all.filter(|(_, instances)| instances.iter().any(|it| service::will_serve(&run.model, *it)));
        BTreeSet::from_iter(staying.map(|(id, _)| id.to_owned()))
    };
    Vec::from_iter(&staying(cib) - &staying(&changed))
}

/// [`why::why_live`], with the failures that are being recovered and the readiness to fail over.
pub fn explain(cib: &Cib, now: Clock, id: &str, node: Option<&str>, facts: &Facts) -> Option<Why> {
    let mut run = Run::new(cib, now, facts);
    let mut why = why::answer(&mut run, id, node)?;
    let evidence = Evidence::of(&mut run);
    let has =
        |service: &Service, id: &str| service.instances.iter().any(|it| *run.model.resources[*it].id == *id);
    let mut services = service::all(&run);
    services.retain(|service| why.parts.iter().any(|part| has(service, &part.id)));
    let found = evidence.findings(&run, &service::all(&run));
    failover::assess(&run, &evidence, &mut services, usize::MAX);
    for service in services {
        let parts = why.parts.iter_mut().filter(|part| has(&service, &part.id));
        let Some(part) = parts.min_by_key(|part| std::cmp::Reverse((part.role, part.next_role))) else {
            continue;
        };
        let failures = service.obstacles.iter().filter(|it| {
            matches!(it.cause, Cause::Recovering { .. } | Cause::NoStandby { .. } | Cause::Database { .. })
        });
        part.remarks.extend(service.replication.iter().flat_map(replication::Replication::lines));
        part.remarks.extend(failures.map(why::Obstacle::sentence));
        let is_news = |cause: &Cause| service.failover.obstacles().iter().all(|it| it.cause != *cause);
        let of_hosts = found.iter().filter(|(cause, id)| *id == Some(&service.id) && is_news(cause));
        let has_fix = |it: &&Cause| match it {
            Cause::StaleCopy { .. } => is_news(it),
            _ => matches!(it, Cause::RunsTwice { .. } | Cause::FrozenWrites { .. }),
        };
        let of_data = service.obstacles.iter().map(|it| &it.cause).filter(has_fix);
        part.remarks.extend(
            of_hosts
                .map(|it| &it.0)
                .chain(of_data)
                .map(|it| format!("{}. Fix: {}", it.sentence(), it.advice(facts.manager))),
        );
        part.remarks.extend(
            service
                .bound_to
                .iter()
                .map(|node| format!("it is bound to {node}, and is not meant to fail over")),
        );
        part.remarks.extend(
            service
                .is_locked
                .then(|| format!("it is blocked until the lost node is fenced: {}", service.reason())),
        );
        // the outlook is about scores, and knows nothing of fencing, quorum or promotion
        if service.promotable || matches!(service.failover, Readiness::Blocked(_)) {
            part.outlook.clear();
        }
        part.failover = service.failover;
        if let Some(stale) = &facts.stale {
            part.remarks.insert(0, format!("{}. Fix: {}", stale.sentence(), stale.advice(facts.manager)));
            part.failover = Readiness::Unknown(vec![why::search::here(stale.clone())]);
        }
    }
    Some(why)
}

fn of_run(mut run: Run<'_>) -> Health {
    let mut shortcomings = why::all_shortcomings(&run);
    shortcomings.iter_mut().for_each(|it| run.facts.correct_for_waits(&it.id, &mut it.obstacles));
    let mut services = service::all(&run);
    let evidence = Evidence::of(&mut run);
    failover::assess(&run, &evidence, &mut services, failover::WORK_LIMIT);
    let (outages, mut risks) = findings::of_hosts(evidence.findings(&run, &services));
    risks.extend(run.facts.stopped_roll.clone().map(|cause| Finding { cause, resources: Vec::new() }));
    risks.extend(findings::fence_race(&run));
    risks.extend(database::risks(&services));
    let named = Services::of_typed(&run.model.cib.configuration);
    risks.extend(addresses::stopped_elsewhere(&services, &named));
    risks.extend(disks::risks(run.cib));
    let found = findings::present(&run, &shortcomings, &services);
    let (wished, mut problems) = found.into_iter().partition(|it| it.cause.is_requested());
    let pending = pending::take(&mut run.model, &mut problems);
    services.iter_mut().for_each(|it| it.note_failed_checks(&outages));
    excess::note_reported(&run, &outages, &mut services);
    let mut table = evidence.table;
    table.iter_mut().for_each(|it| excess::mark(it, &services));
    // a lost link is known from the node's attributes too
    let news =
        Vec::from_iter(outages.into_iter().filter(|it| problems.iter().all(|known| known.cause != it.cause)));
    problems.extend(news);
    problems.extend(evidence.hazards.damage);
    problems.sort_by_key(|it| !it.cause.is_second_copy());
    let addresses = addresses::all(&mut run.model);
    let hosts = || run.model.nodes.values().filter(|node| !node.is_guest());
    // a refusal that a problem explains is not a second problem
    let mut facts = run.facts.clone();
    let is_explained = |resource: &str| {
        let mut waits = run.facts.waiting.iter().filter(|wait| wait.names(resource));
        waits.any(|wait| problems.iter().any(|it| it.cause == wait.cause()))
    };
    facts
        .complaints
        .retain(|it| !run.facts.refusals.iter().any(|(name, text)| *text == it.text && is_explained(name)));
    let now = run.model.now;
    let mut health = Health {
        problems,
        wished,
        pending,
        risks,
        untried: table.as_ref().map(|it| untried::all(&run.model, &services, it)).unwrap_or_default(),
        hosts: table,
        named,
        addresses,
        disks: disks::all(&run, &evidence.subjects, &services),
        waits: why::waits::all(&run),
        failover_blocked: findings::of_failover(&services, |it| matches!(it, Readiness::Blocked(_))),
        failover_unknown: findings::of_failover(&services, |it| matches!(it, Readiness::Unknown(_))),
        services,
        shortcomings: shortcomings.into_iter().map(|it| (it.id.clone(), it)).collect(),
        nodes: (hosts().filter(|node| node.online).count(), hosts().count()),
        is_fencing_off: !run.model.options.fencing_enabled,
        facts,
        fail_counts: run.fail_counts,
    };
    stalls::note(&mut health, now);
    health
}
