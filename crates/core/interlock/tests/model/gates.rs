//! The production code behind small numbers. The search meets the same state of a daemon in many worlds, so each of its
//! transitions is computed once.

use std::collections::BTreeMap;
use std::hash::Hash;

use interlock::{
    Action, Admission, Closed, Decision, Gate, Host, Inventory, Order, Outcome, Policy, Role, Waiver,
};
use rustc_hash::FxHashMap;

use crate::setup::{Broken, LAUNCHER, MAX_HOSTS, Setup};
use crate::world::{Set, each};

const RESOURCES: [&str; 2] = ["service", "launcher"];

/// 0 is the gate of a daemon that has just started.
pub type GateId = u32;

/// 0 is nothing.
pub type SavedId = u16;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    Start,
    Promote,
    MigrateTo(u8),
    MigrateFrom(u8),
    Stop,
    Demote,
    Probe,
    Fence,
    Confirm,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Job {
    pub by: u8,
    pub on: u8,
    pub resource: u8,
    pub kind: Kind,
}

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Event {
    EndRound {
        is_leaving: bool,
        number: u8,
    },
    Heard(u8),
    Unfenced(u8),
    /// The number of hosts whose votes it counts beside those of the members.
    ConsidersRound {
        other_votes: u32,
    },
    Confirmed {
        member: u8,
        count: u8,
    },
    Acknowledged(u8),
    Left(u8),
    Seen(Set),
    MaintenanceEnded,
    InheritedProof(u8),
    Ordered(u8, Job),
    Finished(u8, Job, Outcome),
}

/// What a daemon does after an event.
#[derive(Clone, Default)]
pub struct Reaction {
    pub decision: Option<Decision>,
    /// It confirms the round with so many members.
    pub confirms: Option<u8>,
    /// Jobs that wait no longer, each with whether it begins.
    pub released: Vec<(Job, bool)>,
}

/// What a member brings to a round.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Hello {
    pub gate: GateId,
    pub boot: bool,
    pub saved: SavedId,
    pub number: u8,
}

impl Policy for Setup {
    fn limit(&self, resource: &str, role: Role) -> Option<usize> {
        let limit = if resource == RESOURCES[0] { self.limit } else { 1 };
        (self.roles == (role == Role::Promoted)).then_some(limit as usize)
    }

    fn requires_fencing(&self, _: &str) -> bool {
        true
    }

    fn waiver(&self, resource: Option<&str>, host: &Host) -> Waiver {
        match host {
            Host::Remote(_) if resource == Some(RESOURCES[1]) => Waiver::All,
            Host::Node(id) if resource.is_some() && self.is_quorum_node(*id as u8) => Waiver::Unknown,
            _ => Waiver::None,
        }
    }
}

/// Equal values get one number, and the default gets 0.
struct Numbered<T>(Vec<T>, FxHashMap<T, u32>);

impl<T: Clone + Default + Eq + Hash> Numbered<T> {
    fn new() -> Numbered<T> {
        Numbered(vec![T::default()], FxHashMap::from_iter([(T::default(), 0)]))
    }

    fn number(&mut self, value: T) -> u32 {
        *self.1.entry(value).or_insert_with_key(|value| {
            self.0.push(value.clone());
            self.0.len() as u32 - 1
        })
    }
}

pub struct Gates {
    setup: Setup,
    all: Numbered<Admission<Job>>,
    saved: Numbered<Option<Closed>>,
    steps: FxHashMap<(u8, GateId, Event), (GateId, Reaction)>,
    joins: FxHashMap<(u8, [Option<Hello>; MAX_HOSTS], Set, u8), GateId>,
    checks: FxHashMap<GateId, Set>,
}

impl Gates {
    pub fn new(setup: Setup) -> Gates {
        let (steps, joins, checks) = Default::default();
        Gates { setup, all: Numbered::new(), saved: Numbered::new(), steps, joins, checks }
    }

    pub fn get(&self, id: GateId) -> &Gate {
        self.all.0[id as usize].gate()
    }

    /// Returns the jobs that never begin.
    fn check_guest(&self, daemon: &mut Admission<Job>) -> Vec<Job> {
        let (guest, launcher) = (self.host(self.setup.nodes), RESOURCES[LAUNCHER as usize]);
        if self.setup.guest { daemon.check_guest(&guest, launcher, &self.setup) } else { Vec::new() }
    }

    fn host(&self, number: u8) -> Host {
        if number < self.setup.nodes { Host::Node(number.into()) } else { format!("remote{number}").into() }
    }

    fn order<'a>(&self, id: &'a str, job: Job) -> Option<Order<'a>> {
        let action = match job.kind {
            Kind::Start => Action::Start,
            Kind::Promote => Action::Promote,
            Kind::MigrateTo(target) => Action::MigrateTo(self.host(target)),
            Kind::MigrateFrom(source) => Action::MigrateFrom(self.host(source)),
            Kind::Stop => Action::Stop,
            Kind::Demote => Action::Demote,
            Kind::Probe => Action::Probe,
            Kind::Fence | Kind::Confirm => return None,
        };
        let resource = RESOURCES[job.resource as usize];
        Some(Order { id, resource, host: self.host(job.on), executor: job.by.into(), action })
    }

    /// The hosts that the DC would probe or fence for the service.
    pub fn worth_checking(&mut self, id: GateId) -> Set {
        if let Some(hosts) = self.checks.get(&id) {
            return *hosts;
        }
        let (gate, policy) = (self.get(id), &self.setup);
        let role = if policy.roles { Role::Promoted } else { Role::Active };
        let named = gate.worth_checking(RESOURCES[0], role, policy).into_iter().map(|(host, _)| host);
        let named: Vec<_> = named.chain(gate.unfenced(policy)).collect();
        let hosts = policy.hosts().filter(|on| named.contains(&&self.host(*on))).map(|on| 1 << on).sum();
        self.checks.insert(id, hosts);
        hosts
    }

    /// What the daemon `own` saves now, if it may.
    pub fn save(&mut self, own: u8, id: GateId) -> Option<SavedId> {
        let closed = self.get(id).closed(own.into(), |_| true)?;
        Some(self.saved.number(Some(closed)) as SavedId)
    }

    pub fn reopen(&mut self, id: SavedId, nodes: Set) -> SavedId {
        let mut saved = self.saved.0[id as usize].clone();
        saved.iter_mut().for_each(|closed| each(nodes).for_each(|node| closed.reopen(node.into())));
        self.saved.number(saved) as SavedId
    }

    pub fn apply(&mut self, own: u8, id: GateId, event: Event) -> (GateId, Reaction) {
        if let Some(known) = self.steps.get(&(own, id, event)) {
            return known.clone();
        }
        let mut daemon = self.all.0[id as usize].clone();
        let reaction = self.react(own, &mut daemon, event);
        let next = (self.all.number(daemon), reaction);
        self.steps.insert((own, id, event), next.clone());
        next
    }

    fn react(&self, own: u8, daemon: &mut Admission<Job>, event: Event) -> Reaction {
        let (policy, mut reaction) = (&self.setup, Reaction::default());
        let name = |slot: u8, job: Job| format!("{}.{slot}", job.by);
        let mut dropped = Vec::new();
        match event {
            Event::EndRound { is_leaving, number } => {
                dropped = daemon.end_round(own.into(), is_leaving, number.into(), policy).1;
            }
            Event::Heard(member) => daemon.gate_mut().note_heard(member.into()),
            Event::Unfenced(member) => {
                daemon.note_unfencing(member.into(), policy.nodes.into(), policy.quorum() == 1)
            }
            Event::ConsidersRound { other_votes } => {
                let has_quorum = |count: usize| count as u32 + other_votes >= policy.quorum();
                reaction.confirms = daemon.confirmation_due(has_quorum, policy).map(|count| count as u8);
            }
            Event::Confirmed { member, count } => daemon.gate_mut().confirm(member.into(), count.into()),
            Event::Acknowledged(member) => {
                daemon.acknowledge(member.into(), 0);
                reaction.released = daemon.take_acknowledged(own.into(), true, policy);
            }
            Event::Seen(nodes) => each(nodes).for_each(|it| daemon.gate_mut().note_seen(it.into())),
            Event::MaintenanceEnded => {
                let mut hosts = Vec::from_iter(policy.hosts().map(|it| self.host(it)));
                hosts.retain(|it| !daemon.gate().is_closed(it));
                daemon.revoke(RESOURCES[0], &Vec::from_iter(&hosts), Role::Promoted);
            }
            Event::InheritedProof(node) => {
                daemon.gate_mut().inherit_proof(RESOURCES[0], &self.host(node), policy)
            }
            Event::Left(node) => {
                daemon.gate_mut().note_heard(node.into());
                daemon
                    .gate_mut()
                    .left(&self.host(node), RESOURCES.into_iter().take(policy.resources().len()));
            }
            Event::Ordered(slot, job) => match self.order(&name(slot, job), job) {
                Some(order) => {
                    let mut decision = daemon.admit(own.into(), &order, true, policy).0;
                    if decision == Decision::Wait && policy.broken == Broken::NoAcknowledgements {
                        decision = Decision::Begin;
                    } else if decision == Decision::Wait {
                        daemon.queue(order.id, order.resource, order.host, 0, job);
                    }
                    reaction.decision = Some(decision);
                }
                None if daemon.gate().members().is_empty() => {
                    let (id, target) = (name(slot, job), self.host(job.on));
                    daemon.gate_mut().fencing_ordered_between_rounds(&id, own.into(), &target, policy);
                }
                None => {
                    dropped =
                        daemon.fencing_ordered(&name(slot, job), job.by.into(), &self.host(job.on), policy);
                    if job.kind == Kind::Confirm {
                        daemon.gate_mut().note_confirmation(&name(slot, job));
                    }
                }
            },
            Event::Finished(slot, job, outcome) => match self.order(&name(slot, job), job) {
                Some(order) => {
                    daemon.gate_mut().finished(order.id, order.resource, &order.host, outcome);
                    daemon.gate_mut().keep_proof(order.resource, &order.host);
                }
                None => {
                    if policy.storage {
                        daemon.gate_mut().note_survivors(&name(slot, job), &self.host(job.on));
                    }
                    daemon.gate_mut().fencing_finished(&name(slot, job), outcome == Outcome::Succeeded);
                    if job.kind == Kind::Confirm && policy.lasting {
                        daemon.gate_mut().keep_confirmation(&self.host(job.on));
                    }
                }
            },
        }
        dropped.extend(self.check_guest(daemon));
        reaction.released.extend(dropped.into_iter().map(|job| (job, false)));
        reaction
    }

    /// The daemon `own` after a round. `bare`: the hosts that are in the membership without a daemon.
    pub fn join(&mut self, own: u8, hellos: [Option<Hello>; MAX_HOSTS], bare: Set, number: u8) -> GateId {
        if let Some(joined) = self.joins.get(&(own, hellos, bare, number)) {
            return *joined;
        }
        let summary = |(node, hello): (u32, Option<Hello>)| {
            let mut summary = self.get(hello?.gate).clone().end_round(node, false, hello?.number.into());
            summary.boot = self.setup.boots.then_some(hello?.boot).map(|it| it.to_string());
            summary.closed.clone_from(&self.saved.0[hello?.saved as usize]);
            Some((node, summary))
        };
        let summaries: BTreeMap<_, _> = (0..).zip(hellos).filter_map(summary).collect();
        let migrates = self.setup.migrate && self.setup.broken != Broken::MigratableNotListed;
        let inventory = Inventory {
            hosts: self.setup.hosts().map(|host| self.host(host)).collect(),
            resources: self.setup.resources().map(|it| RESOURCES[it as usize].to_owned()).collect(),
            migratable: Vec::from_iter(migrates.then(|| RESOURCES[0].to_owned())),
            without_daemon: each(bare).map(u32::from).collect(),
            nodes: self.setup.nodes.into(),
            // K11 needs the level that has numbers, but not the remembered ends, which multiply the states
            number: Some(number.max(self.setup.storage.into()).into()),
        };
        let summaries = summaries.iter().map(|(node, summary)| (*node, summary)).collect();
        let mut daemon = self.all.0[hellos[own as usize].map_or(0, |it| it.gate) as usize].clone();
        *daemon.gate_mut() = Gate::join(&summaries, &inventory, &self.setup);
        self.check_guest(&mut daemon);
        let joined = self.all.number(daemon);
        self.joins.insert((own, hellos, bare, number), joined);
        joined
    }
}
