//! Hosts, agents and a network around the gates. The planner orders anything at any time. Power cuts, restarts, splits and
//! half-heard join rounds have no limit, and agents and devices take any time.

use interlock::{Outcome, Role};

use crate::gates::{Answer, Event, GateId, Gates, Job, Kind};
use crate::setup::{Broken, LAUNCHER, MAX_HOSTS, SERVICE, Setup};

/// A set of hosts.
pub type Set = u8;

fn each(set: Set) -> impl Iterator<Item = u8> {
    (0..MAX_HOSTS as u8).filter(move |host| has(set, *host))
}

fn has(set: Set, host: u8) -> bool {
    set & 1 << host != 0
}

fn need(holds: bool) -> Option<()> {
    holds.then_some(())
}

/// The slot of a start whose result is lost.
const UNREPORTED: u8 = 9;

#[derive(Clone, Copy, Default, PartialEq, Hash)]
pub struct State {
    gates: [GateId; MAX_HOSTS],
    /// The members of each node's round that really still hear each other.
    rings: [Set; MAX_HOSTS],
    /// By resource.
    active: [Set; 2],
    promoted: Set,
    /// By resource and host: a running start, promotion or migration. It outlives its daemon.
    agents: [[Option<Kind>; MAX_HOSTS]; 2],
    /// Jobs whose results are yet to be delivered.
    slots: [Option<(Job, Option<Outcome>)>; 3],
}

impl State {
    /// The nodes that are in some round.
    pub fn hearing(&self) -> Set {
        self.rings.iter().fold(0, |all, ring| all | ring)
    }
}

#[derive(Clone, Copy, Debug)]
pub enum Step {
    PowerCycle(u8),
    DaemonRestarts(u8),
    StopsHearing(u8),
    /// The others hear the order to leave; the node itself may not.
    Leaves(u8),
    HearsAllConfirm(u8),
    /// All members have sent their hellos; only those in `complete` see the round's end.
    Round {
        members: Set,
        complete: Set,
    },
    Ends {
        resource: u8,
        on: u8,
    },
    Agent {
        resource: u8,
        on: u8,
        works: bool,
    },
    Order(Job),
    Happens(u8),
    Reported(u8),
}

impl Kind {
    pub fn is_gated(self) -> bool {
        !matches!(self, Kind::Stop | Kind::Demote | Kind::Probe | Kind::Fence)
    }
}

pub struct World {
    setup: Setup,
    gates: Gates,
}

impl World {
    pub fn new(setup: Setup) -> World {
        World { setup, gates: Gates::new(setup) }
    }

    pub fn steps(&self) -> Vec<Step> {
        let setup = self.setup;
        let mut all = Vec::new();
        for members in 1..1 << setup.nodes {
            let parts = (1..=members).rev().filter(|part| part & !members == 0);
            all.extend(parts.map(|complete| Step::Round { members, complete }));
        }
        for by in 0..setup.nodes {
            all.extend(
                [Step::DaemonRestarts, Step::StopsHearing, Step::Leaves, Step::HearsAllConfirm]
                    .map(|it| it(by)),
            );
            all.extend(setup.hosts().flat_map(|on| self.jobs(by, on)).map(Step::Order));
        }
        for on in setup.hosts() {
            all.push(Step::PowerCycle(on));
            for resource in setup.resources() {
                all.push(Step::Ends { resource, on });
                all.extend([true, false].map(|works| Step::Agent { resource, on, works }));
            }
        }
        all.extend((0..setup.pending).flat_map(|slot| [Step::Happens(slot), Step::Reported(slot)]));
        all
    }

    fn jobs(&self, by: u8, on: u8) -> Vec<Job> {
        let setup = self.setup;
        let mut kinds = Vec::from_iter((on != by && !self.is_guest(on)).then_some(Kind::Fence));
        if on == by || on >= setup.nodes {
            kinds.extend([Kind::Start, Kind::Probe]);
            kinds.extend(setup.all_results.then_some(Kind::Stop));
            kinds.extend([Kind::Promote, Kind::Demote].into_iter().filter(|_| setup.roles));
            for other in setup.hosts().filter(|other| setup.migrate && *other != on) {
                kinds.push(Kind::MigrateTo(other));
                kinds.extend(setup.all_results.then_some(Kind::MigrateFrom(other)));
            }
        }
        let launcher = [Kind::Start, Kind::Probe].into_iter().filter(|_| setup.guest && on == by);
        let all = kinds.into_iter().map(|kind| (SERVICE, kind)).chain(launcher.map(|kind| (LAUNCHER, kind)));
        all.map(|(resource, kind)| Job { by, on, resource, kind }).collect()
    }

    fn is_guest(&self, host: u8) -> bool {
        self.setup.guest && host == self.setup.nodes
    }

    /// `None` if the step is not possible.
    pub fn next(&mut self, before: &State, step: Step) -> Option<State> {
        let mut state = *before;
        let s = &mut state;
        match step {
            Step::PowerCycle(host) => self.cut_power(s, host, true),
            Step::DaemonRestarts(node) => self.restart(s, node),
            Step::StopsHearing(node) => self.end_round(s, node, false),
            Step::Leaves(node) => {
                self.deliver(s, s.rings[node as usize] & !(1 << node), Event::Left(node));
                self.end_round(s, node, self.setup.broken != Broken::LeaverStaysTrusted);
            }
            Step::HearsAllConfirm(node) => {
                need(self.all_answer(s, node) && self.members(s, node).count_ones() >= self.setup.quorum())?;
                self.deliver(s, 1 << node, Event::Confirmed);
            }
            Step::Round { members, complete } => self.round(s, members, complete),
            Step::Ends { resource, on } => s.active[resource as usize] &= !(1 << on),
            Step::Agent { resource, on, works } => end_agent(s, resource, on, works)?,
            Step::Order(job) => self.order(s, job)?,
            Step::Happens(slot) => self.happen(s, slot)?,
            Step::Reported(slot) => {
                let (job, outcome) = s.slots[slot as usize].take()?;
                let ring = s.rings[job.by as usize];
                need(ring != 0)?;
                self.deliver(s, ring, Event::Finished(slot, job, outcome?));
            }
        }
        if self.setup.guest && s.active[LAUNCHER as usize] == 0 {
            self.cut_power(s, self.setup.nodes, false);
        }
        s.promoted &= s.active[SERVICE as usize];
        self.drop_ignored_jobs(s);
        Some(state)
    }

    fn deliver(&mut self, s: &mut State, to: Set, event: Event) {
        each(to).for_each(|node| s.gates[node as usize] = self.gates.apply(s.gates[node as usize], event));
    }

    fn members(&self, s: &State, node: u8) -> Set {
        self.gates.get(s.gates[node as usize]).members().iter().fold(0, |set, member| set | 1 << member)
    }

    fn all_answer(&self, s: &State, node: u8) -> bool {
        self.members(s, node) & !s.rings[node as usize] == 0
    }

    fn end_round(&mut self, s: &mut State, own: u8, is_leaving: bool) {
        s.rings[own as usize] = 0;
        s.rings.iter_mut().for_each(|ring| *ring &= !(1 << own));
        self.deliver(s, 1 << own, Event::EndRound { own, is_leaving });
    }

    fn restart(&mut self, s: &mut State, node: u8) {
        self.end_round(s, node, false);
        s.gates[node as usize] = 0;
    }

    /// Only to save states: drops the jobs whose success their executor's gate would ignore. Power cuts and services that
    /// end are steps anyway.
    fn drop_ignored_jobs(&mut self, s: &mut State) {
        for slot in 0..self.setup.pending {
            let Some((job, _)) = s.slots[slot as usize] else { continue };
            let gate = s.gates[job.by as usize];
            if self.gates.apply(gate, Event::Finished(slot, job, Outcome::Succeeded)) == gate {
                s.slots[slot as usize] = None;
                self.deliver(s, s.hearing(), Event::Finished(slot, job, Outcome::NoAnswer));
            }
        }
    }

    fn cut_power(&mut self, s: &mut State, host: u8, ends_daemon: bool) {
        for resource in self.setup.resources() {
            end_agent(s, resource, host, false);
            s.active[resource as usize] &= !(1 << host);
        }
        if host < self.setup.nodes && ends_daemon {
            self.restart(s, host);
        }
    }

    fn round(&mut self, s: &mut State, members: Set, complete: Set) {
        each(members).for_each(|node| self.end_round(s, node, false));
        let joined =
            self.gates.join(std::array::from_fn(|node| has(members, node as u8).then_some(s.gates[node])));
        each(complete).for_each(|node| (s.gates[node as usize], s.rings[node as usize]) = (joined, complete));
    }

    fn order(&mut self, s: &mut State, job: Job) -> Option<()> {
        let (ring, is_gated) = (s.rings[job.by as usize], job.kind.is_gated());
        need(ring != 0 && !(is_gated && s.agents[job.resource as usize][job.on as usize].is_some()))?;
        let free = (0..self.setup.pending).find(|slot| s.slots[*slot as usize].is_none());
        let slot = if is_gated { free.filter(|_| self.setup.all_results) } else { Some(free?) };
        let begins = match self.gates.judge(s.gates[job.by as usize], job) {
            Answer::Now => true,
            Answer::AfterAcknowledgement => {
                self.all_answer(s, job.by) || self.setup.broken == Broken::NoAcknowledgements
            }
            Answer::No => slot.map(|_| false)?,
        };
        self.deliver(s, ring, Event::Ordered(slot.unwrap_or(UNREPORTED), job));
        match slot {
            Some(slot) => s.slots[slot as usize] = Some((job, (!begins).then_some(Outcome::NotRun))),
            None => self.deliver(s, ring, Event::Finished(UNREPORTED, job, Outcome::NoAnswer)),
        }
        if is_gated && begins {
            s.agents[job.resource as usize][job.on as usize] = Some(job.kind);
        }
        Some(())
    }

    /// A probe, stop, demotion or fencing takes effect.
    fn happen(&mut self, s: &mut State, slot: u8) -> Option<()> {
        let (job, _) =
            s.slots[slot as usize].filter(|(job, outcome)| outcome.is_none() && !job.kind.is_gated())?;
        let is_idle = s.agents[job.resource as usize][job.on as usize].is_none();
        need(is_idle || job.kind == Kind::Fence || self.setup.broken == Broken::ProbeOvertakes)?;
        let mut outcome = Outcome::Succeeded;
        match job.kind {
            Kind::Fence => self.cut_power(s, job.on, self.setup.broken != Broken::FencingSparesDaemon),
            Kind::Stop => s.active[job.resource as usize] &= !(1 << job.on),
            Kind::Demote => s.promoted &= !(1 << job.on),
            _ if has(s.promoted, job.on) => outcome = Outcome::Found(Role::Promoted),
            _ if has(s.active[job.resource as usize], job.on) => outcome = Outcome::Found(Role::Active),
            _ => {}
        }
        s.slots[slot as usize] = Some((job, Some(outcome)));
        Some(())
    }

    pub fn is_safe(&self, s: &State) -> bool {
        let copies = if self.setup.roles { s.promoted } else { s.active[SERVICE as usize] };
        copies.count_ones() <= self.setup.limit && s.active[LAUNCHER as usize].count_ones() <= 1
    }

    /// Once faults end, a start is admitted again, with all nodes and with a bare quorum.
    pub fn recovers(&mut self, s: &State) -> bool {
        [self.setup.nodes.into(), self.setup.quorum()]
            .iter()
            .all(|count| self.recovers_with(*s, (1 << count) - 1))
    }

    /// Two passes of stops on reachable hosts and fencings of absent nodes must be enough, only where the gate asks for them.
    fn recovers_with(&mut self, mut s: State, members: Set) -> bool {
        self.round(&mut s, members, members);
        let mut gate = s.gates[0];
        for on in self.setup.hosts().chain(self.setup.hosts()) {
            if !has(self.gates.worth_checking(gate), on) {
                continue;
            }
            let kind = if on < self.setup.nodes && !has(members, on) { Kind::Fence } else { Kind::Stop };
            let (by, resource) = (if has(members, on) { on } else { 0 }, SERVICE);
            let job = Job { by, on, resource, kind };
            gate = self.gates.apply(gate, Event::Ordered(UNREPORTED, job));
            gate = self.gates.apply(gate, Event::Finished(UNREPORTED, job, Outcome::Succeeded));
        }
        gate = self.gates.apply(gate, Event::Confirmed);
        let kind = if self.setup.roles { Kind::Promote } else { Kind::Start };
        self.gates.judge(gate, Job { by: 0, on: 0, resource: SERVICE, kind }) == Answer::Now
    }
}

/// `migrate_from` starts the service even if nothing has arrived, as simple agents do.
fn end_agent(s: &mut State, resource: u8, on: u8, works: bool) -> Option<()> {
    let kind = s.agents[resource as usize][on as usize].take()?;
    let active = &mut s.active[resource as usize];
    match kind {
        _ if !works => {}
        Kind::MigrateTo(target) => {
            *active = has(*active, on).then_some(*active & !(1 << on) | 1 << target)?
        }
        Kind::Promote => s.promoted |= 1 << on,
        _ => *active |= 1 << on,
    }
    for (_, outcome) in s
        .slots
        .iter_mut()
        .flatten()
        .filter(|(job, _)| (job.resource, job.on, job.kind) == (resource, on, kind))
    {
        outcome.get_or_insert(if works { Outcome::Succeeded } else { Outcome::Failed });
    }
    Some(())
}
