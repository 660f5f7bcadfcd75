//! Where the copies of each service run now, and whether the replicas are in sync. It takes one run of the scheduler.

use cib::Cib;
use cib::iso8601::Clock;
use cib::value::Role;
use scheduler::model::{Id, ResourceId};
use scheduler::state::{launcher_of_node, operations};

use super::replication::{Condition, Kind, Member, Replication};
use super::service::{self, Service};
use super::subjects::Subjects;
use crate::status::monitor::FailCount;
use crate::why::Facts;
use crate::why::run::Run;

#[derive(Clone, Debug, Default)]
pub struct Survey {
    pub services: Vec<Copies>,
    pub fail_counts: Vec<FailCount>,
}

/// One service. Its readiness to fail over is not assessed.
#[derive(Clone, Debug)]
pub struct Copies {
    pub service: Service,
    /// The instances that work.
    pub running: Vec<Instance>,
    /// How many could, with all nodes in service.
    pub possible: usize,
    /// Its longest monitor interval in milliseconds. An agent rates the replicas at least that often.
    pub interval: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Instance {
    pub node: String,
    /// The node; for a guest node or a container, the one that runs it.
    pub host: String,
    pub promoted: bool,
    pub managed: bool,
    /// See [`super::replication::Member::in_sync`].
    pub in_sync: Option<bool>,
}

impl Copies {
    /// The instances that clients use.
    pub fn serving(&self) -> impl Iterator<Item = &Instance> {
        self.running.iter().filter(|it| it.promoted || !self.service.promotable)
    }
}

impl Survey {
    /// The replicated disks. Only the reports of the hosts say much about them.
    pub fn disks(&self) -> impl Iterator<Item = &Replication> {
        self.services
            .iter()
            .filter_map(|it| it.service.replication.as_ref())
            .filter(|it| it.kind == Kind::Disk)
    }

    /// The replicated databases and disks that have a copy on this node, and no running copy elsewhere that is known to be current.
    pub fn only_known_on(&self, node: &str) -> Vec<&str> {
        // a promotion score is not enough: DRBD's agent gives one to a copy that is merely consistent
        let is_current = |it: &Member| {
            it.node != node
                && (it.condition == Condition::Current
                    || it.is_primary() && it.condition == Condition::Unknown)
        };
        let all = self.services.iter().filter_map(|it| it.service.replication.as_ref());
        all.filter(|it| {
            it.kind != Kind::Other && it.member(node).is_some() && !it.members.iter().any(is_current)
        })
        .map(|it| &*it.id)
        .collect()
    }
}

pub fn survey(cib: &Cib, now: Clock, facts: &Facts) -> Survey {
    let run = Run::new(cib, now, facts);
    let subjects = Subjects::of(&run.model);
    let copies = |(index, service): (usize, Service)| {
        let monitors = operations(&run.model, service.instances[0]).iter().filter(|it| it.is_enabled());
        Copies {
            running: service.instances.iter().filter_map(|it| instance(&run, *it, &service)).collect(),
            possible: service.instances.len().min(subjects.hosts(index).len()),
            interval: monitors.map(|it| it.interval).max().unwrap_or(0),
            service,
        }
    };
    let services = service::all(&run).into_iter().enumerate().map(copies).collect();
    Survey { services, fail_counts: run.fail_counts }
}

fn instance(run: &Run<'_>, id: ResourceId, service: &Service) -> Option<Instance> {
    let (model, (node, role)) = (&run.model, run.working[id.index()]?);
    let launcher = launcher_of_node(model, node).and_then(|it| run.working[it.index()]);
    let promoted = role == Role::Promoted;
    Some(Instance {
        node: model.nodes[node].name.to_string(),
        host: model.nodes[launcher.map_or(node, |it| it.0)].name.to_string(),
        promoted,
        managed: model.resources[id].managed,
        in_sync: service.replication.as_ref().and_then(|it| it.member(&model.nodes[node].name)?.in_sync),
    })
}
