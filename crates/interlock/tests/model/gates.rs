//! The production gate behind small numbers. The search meets the same gate in many worlds, so each of its transitions is
//! computed once.

use std::collections::BTreeMap;

use interlock::{Action, Gate, Host, Inventory, Order, Outcome, Policy, Role, Verdict, Waiver};
use rustc_hash::FxHashMap;

use crate::setup::{Broken, LAUNCHER, MAX_HOSTS, Setup};
use crate::world::Set;

const RESOURCES: [&str; 2] = ["service", "launcher"];

/// 0 is the gate of a daemon that has just started.
pub type GateId = u32;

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
    EndRound { own: u8, is_leaving: bool },
    Confirmed,
    Left(u8),
    Ordered(u8, Job),
    Finished(u8, Job, Outcome),
}

#[derive(Clone, Copy, PartialEq)]
pub enum Answer {
    Now,
    AfterAcknowledgement,
    No,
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
        if resource == Some(RESOURCES[1]) && host.is_remote() { Waiver::All } else { Waiver::None }
    }
}

pub struct Gates {
    setup: Setup,
    all: Vec<Gate>,
    ids: FxHashMap<Gate, GateId>,
    steps: FxHashMap<(GateId, Event), GateId>,
    joins: FxHashMap<[Option<GateId>; MAX_HOSTS], GateId>,
    answers: FxHashMap<(GateId, Job), Answer>,
    checks: FxHashMap<GateId, Set>,
}

impl Gates {
    pub fn new(setup: Setup) -> Gates {
        let (all, ids, steps, joins, answers, checks) = Default::default();
        let mut gates = Gates { setup, all, ids, steps, joins, answers, checks };
        gates.id(Gate::default());
        gates
    }

    pub fn get(&self, id: GateId) -> &Gate {
        &self.all[id as usize]
    }

    fn id(&mut self, mut gate: Gate) -> GateId {
        if self.setup.guest {
            gate.check_guest(&self.host(self.setup.nodes), RESOURCES[LAUNCHER as usize], &self.setup);
        }
        *self.ids.entry(gate).or_insert_with_key(|gate| {
            self.all.push(gate.clone());
            self.all.len() as GateId - 1
        })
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
            Kind::Fence => return None,
        };
        let resource = RESOURCES[job.resource as usize];
        Some(Order { id, resource, host: self.host(job.on), executor: job.by.into(), action })
    }

    pub fn judge(&mut self, id: GateId, job: Job) -> Answer {
        if let Some(answer) = self.answers.get(&(id, job)) {
            return *answer;
        }
        let answer = match self.order("", job).map(|order| self.get(id).judge(&order, &self.setup)) {
            None | Some(Verdict::Admitted) => Answer::Now,
            Some(Verdict::AfterAcknowledgement) => Answer::AfterAcknowledgement,
            Some(Verdict::Refused(_)) => Answer::No,
        };
        self.answers.insert((id, job), answer);
        answer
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

    pub fn apply(&mut self, id: GateId, event: Event) -> GateId {
        if let Some(next) = self.steps.get(&(id, event)) {
            return *next;
        }
        let (mut gate, policy) = (self.get(id).clone(), &self.setup);
        let name = |slot: u8, job: Job| format!("{}.{slot}", job.by);
        match event {
            Event::EndRound { own, is_leaving } => drop(gate.end_round(own.into(), is_leaving)),
            Event::Confirmed => {
                let members = gate.members().clone();
                if gate.needs_confirmation(policy) {
                    members.iter().for_each(|member| gate.confirm(*member, members.len()));
                }
            }
            Event::Left(node) => {
                gate.left(&self.host(node), RESOURCES.into_iter().take(policy.resources().len()))
            }
            Event::Ordered(slot, job) => match self.order(&name(slot, job), job) {
                Some(order) => gate.ordered(&order, policy),
                None => gate.fencing_ordered(&name(slot, job), job.by.into(), &self.host(job.on), policy),
            },
            Event::Finished(slot, job, outcome) => match self.order(&name(slot, job), job) {
                Some(order) => gate.finished(order.id, order.resource, &order.host, outcome),
                None => gate.fencing_finished(&name(slot, job), outcome == Outcome::Succeeded),
            },
        }
        let next = self.id(gate);
        self.steps.insert((id, event), next);
        next
    }

    pub fn join(&mut self, members: [Option<GateId>; MAX_HOSTS]) -> GateId {
        if let Some(joined) = self.joins.get(&members) {
            return *joined;
        }
        let summary =
            |(node, id): (u32, Option<GateId>)| Some((node, self.get(id?).clone().end_round(node, false)));
        let summaries: BTreeMap<_, _> = (0..).zip(members).filter_map(summary).collect();
        let migrates = self.setup.migrate && self.setup.broken != Broken::MigratableNotListed;
        let inventory = Inventory {
            hosts: self.setup.hosts().map(|host| self.host(host)).collect(),
            migratable: Vec::from_iter(migrates.then(|| RESOURCES[0].to_owned())),
        };
        let summaries = summaries.iter().map(|(node, summary)| (*node, summary)).collect();
        let joined = self.id(Gate::join(&summaries, &inventory, &self.setup));
        self.joins.insert(members, joined);
        joined
    }
}
