//! Hosts, agents and a network around the gates. The planner orders anything at any time. Power cuts, restarts, splits and
//! half-heard join rounds have no limit, and agents and devices take any time.

use interlock::{Decision, Outcome, Role};

use crate::gates::{Event, GateId, Gates, Hello, Job, Kind, Reaction, SavedId};
use crate::setup::{Broken, LAUNCHER, MAX_HOSTS, SERVICE, Setup};

/// A set of hosts.
pub type Set = u8;

pub fn each(set: Set) -> impl Iterator<Item = u8> {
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
    /// By resource: the hosts where that agent has not begun, because its executor waits for acknowledgements.
    queued: [Set; 2],
    /// The hosts whose boot id has changed an odd number of times.
    boots: Set,
    /// By host: the daemons that remember that the service was started there.
    witnesses: [Set; MAX_HOSTS],
    /// The hosts that an administrator keeps off until they join again, or are connected.
    off: Set,
    /// The hosts of each node's membership, with or without a daemon; empty once that has changed.
    hosts: [Set; MAX_HOSTS],
    saved: [SavedId; MAX_HOSTS],
    /// On each node's disk: the number of its last round with quorum.
    numbers: [u8; MAX_HOSTS],
    /// The hosts that are cut off from the storage.
    cut_off: Set,
    /// The nodes whose checkpoints say that the service was stopped or not found, and that nothing is pending.
    stopped: Set,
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
    Confirms(u8),
    /// The others hear any message of this member.
    Speaks(u8),
    Unfences(u8),
    Acknowledges {
        member: u8,
        asker: u8,
    },
    /// All members have sent their hellos; only those in `complete` see the round's end.
    Round {
        members: Set,
        complete: Set,
        /// Hosts that are in the membership without a daemon.
        bare: Set,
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
    /// A probe or a fencing has no effect, and reports an error.
    Fails(u8),
    MaintenanceEnds(u8),
}

impl Kind {
    pub fn is_gated(self) -> bool {
        !matches!(self, Kind::Stop | Kind::Demote | Kind::Probe | Kind::Fence | Kind::Confirm)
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
            let others = if setup.restarts { 0..1 << setup.nodes } else { 0..1 };
            for bare in others.filter(|bare| bare & members == 0) {
                let parts = (1..=members).rev().filter(|part| part & !members == 0);
                all.extend(parts.map(|complete| Step::Round { members, complete, bare }));
            }
        }
        for by in 0..setup.nodes {
            all.extend(
                [Step::DaemonRestarts, Step::StopsHearing, Step::Leaves, Step::Confirms].map(|it| it(by)),
            );
            all.extend(setup.numbers.then_some(Step::Speaks(by)));
            all.extend(setup.failures.then_some(Step::MaintenanceEnds(by)));
            all.extend(setup.storage.then_some(Step::Unfences(by)));
            all.extend((0..setup.nodes).map(|member| Step::Acknowledges { member, asker: by }));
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
        all.extend((0..setup.pending).filter(|_| setup.failures).map(Step::Fails));
        all
    }

    fn jobs(&self, by: u8, on: u8) -> Vec<Job> {
        let setup = self.setup;
        let mut kinds = Vec::from_iter((on != by && !self.is_guest(on)).then_some(Kind::Fence));
        kinds.extend(kinds.first().filter(|_| setup.confirmations).map(|_| Kind::Confirm));
        if on == by && !setup.is_quorum_node(on) || on >= setup.nodes {
            kinds.extend([Kind::Start, Kind::Probe]);
            kinds.extend(setup.all_results.then_some(Kind::Stop));
            kinds.extend([Kind::Promote, Kind::Demote].into_iter().filter(|_| setup.roles));
            for other in
                setup.hosts().filter(|other| setup.migrate && *other != on && !setup.is_quorum_node(*other))
            {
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
                s.saved[node as usize] = 0;
            }
            Step::Confirms(node) => self.confirm(s, node)?,
            Step::Speaks(node) => self.deliver(s, s.rings[node as usize], Event::Heard(node)),
            Step::Unfences(node) => {
                let is_idle = s.agents[SERVICE as usize][node as usize].is_none();
                // the order and its result reach all members, or a new round comes first
                let ring = s.rings[node as usize];
                need(
                    ring != 0
                        && self.members(s, node) & !ring == 0
                        && is_idle
                        && !has(s.active[SERVICE as usize], node),
                )?;
                s.cut_off &= !(1 << node);
                if self.setup.broken != Broken::UnfencingIgnored {
                    self.deliver(s, ring, Event::Unfenced(node));
                }
            }
            Step::Acknowledges { member, asker } => {
                need(has(s.rings[asker as usize], member) && s.queued != [0, 0])?;
                // it has confirmed the round before, if it does so at all
                self.confirm(s, member);
                self.deliver(s, 1 << asker, Event::Acknowledged(member));
            }
            Step::Round { members, complete, bare } => self.round(s, members, complete, bare)?,
            Step::Ends { resource, on } => s.active[resource as usize] &= !(1 << on),
            Step::Agent { resource, on, works } => {
                need(!has(s.queued[resource as usize], on))?;
                end_agent(s, resource, on, works)?;
            }
            Step::Order(job) => self.order(s, job)?,
            Step::Happens(slot) => self.happen(s, slot)?,
            Step::Fails(slot) => {
                let (job, outcome) = s.slots[slot as usize].as_mut()?;
                let is_idle = s.agents[job.resource as usize][job.on as usize].is_none();
                need(outcome.is_none() && (job.kind == Kind::Fence || job.kind == Kind::Probe && is_idle))?;
                *outcome = Some(Outcome::Failed);
            }
            Step::MaintenanceEnds(node) => self.deliver(s, s.rings[node as usize], Event::MaintenanceEnded),
            Step::Reported(slot) => {
                let (job, outcome) = s.slots[slot as usize].take()?;
                let ring = s.rings[job.by as usize];
                need(ring != 0)?;
                self.deliver(s, ring, Event::Finished(slot, job, outcome?));
                // a daemon ends when it hears of its own fencing
                if self.setup.storage && job.kind == Kind::Fence && has(ring, job.on) {
                    self.restart(s, job.on);
                }
            }
        }
        if self.setup.guest && s.active[LAUNCHER as usize] == 0 {
            self.cut_power(s, self.setup.nodes, false);
        }
        s.active.iter_mut().for_each(|active| *active &= !s.off);
        s.promoted &= s.active[SERVICE as usize];
        self.drop_ignored_jobs(s);
        for node in (0..self.setup.nodes).filter(|_| self.setup.restarts) {
            let saved = self.gates.save(node, s.gates[node as usize]).filter(|_| s.hosts[node as usize] != 0);
            s.saved[node as usize] = saved.unwrap_or(s.saved[node as usize]);
        }
        Some(state)
    }

    fn deliver(&mut self, s: &mut State, to: Set, event: Event) {
        each(to).for_each(|node| drop(self.react(s, node, event)));
    }

    fn react(&mut self, s: &mut State, node: u8, event: Event) -> Reaction {
        let (gate, reaction) = self.gates.apply(node, s.gates[node as usize], event);
        s.gates[node as usize] = gate;
        for (job, begins) in &reaction.released {
            s.queued[job.resource as usize] &= !(1 << job.on);
            if !begins {
                s.agents[job.resource as usize][job.on as usize] = None;
                let own = s.slots.iter_mut().flatten().filter(|(it, _)| it == job);
                own.for_each(|(_, outcome)| _ = outcome.get_or_insert(Outcome::NotRun));
            }
        }
        reaction
    }

    fn members(&self, s: &State, node: u8) -> Set {
        self.gates.get(s.gates[node as usize]).members().iter().fold(0, |set, member| set | 1 << member)
    }

    fn confirm(&mut self, s: &mut State, member: u8) -> Option<()> {
        let ring = s.rings[member as usize];
        need(ring != 0)?;
        let other_votes = (s.hosts[member as usize] & !self.members(s, member)).count_ones();
        let count = self.react(s, member, Event::ConsidersRound { other_votes }).confirms?;
        self.deliver(s, ring, Event::Confirmed { member, count });
        Some(())
    }

    fn end_round(&mut self, s: &mut State, own: u8, is_leaving: bool) {
        s.rings[own as usize] = 0;
        s.rings.iter_mut().for_each(|ring| *ring &= !(1 << own));
        self.deliver(s, 1 << own, Event::EndRound { is_leaving, number: s.numbers[own as usize] });
        if !self.gates.get(s.gates[own as usize]).is_trusted(own.into()) {
            let others = s.witnesses.iter_mut().enumerate().filter(|(host, _)| *host != own as usize);
            others.for_each(|(_, witnesses)| *witnesses &= !(1 << own));
        }
    }

    fn restart(&mut self, s: &mut State, node: u8) {
        self.end_round(s, node, false);
        s.gates[node as usize] = 0;
        s.witnesses.iter_mut().for_each(|witnesses| *witnesses &= !(1 << node));
    }

    /// These hosts are now in the membership `hosts`, or in none.
    fn change_membership(&self, s: &mut State, moved: Set, hosts: Set) {
        for node in (0..self.setup.nodes as usize).filter(|_| self.setup.restarts) {
            if s.hosts[node] & moved != 0 && s.hosts[node] != hosts {
                s.hosts[node] = 0;
                s.saved[node] *= SavedId::from(self.setup.broken == Broken::RingChangeIgnored);
            }
        }
        each(hosts).filter(|_| self.setup.restarts).for_each(|node| s.hosts[node as usize] = hosts);
    }

    /// Only to save states: drops the jobs whose success their executor's gate would ignore. Power cuts and services that
    /// end are steps anyway.
    fn drop_ignored_jobs(&mut self, s: &mut State) {
        for slot in 0..self.setup.pending {
            let Some((job, _)) = s.slots[slot as usize] else { continue };
            let gate = s.gates[job.by as usize];
            if self.gates.apply(job.by, gate, Event::Finished(slot, job, Outcome::Succeeded)).0 == gate {
                s.slots[slot as usize] = None;
                self.deliver(s, s.hearing(), Event::Finished(slot, job, Outcome::NoAnswer));
            }
        }
    }

    fn cut_power(&mut self, s: &mut State, host: u8, ends_daemon: bool) {
        for resource in self.setup.resources() {
            if !has(s.queued[resource as usize], host) {
                end_agent(s, resource, host, false);
            }
            s.active[resource as usize] &= !(1 << host);
        }
        if host < self.setup.nodes && ends_daemon {
            self.restart(s, host);
            self.change_membership(s, 1 << host, 0);
            s.saved[host as usize] = 0;
            s.stopped &= !(1 << host);
            s.boots ^= Set::from(self.setup.boots) << host;
        }
    }

    fn round(&mut self, s: &mut State, members: Set, complete: Set, bare: Set) -> Option<()> {
        need(each(bare).all(|node| s.gates[node as usize] == 0) && bare & s.off == 0)?;
        let is_whole = (0..self.setup.nodes).all(|node| has(members, node) || s.gates[node as usize] == 0);
        need(!self.setup.lasting || members & s.off == 0 || is_whole)?;
        s.off &= !members;
        let number = self.number_of_round(s, members, bare)?;
        self.change_membership(s, members | bare, members | bare);
        if self.setup.lasting {
            self.deliver(s, members, Event::Seen(members | bare));
        }
        for node in each(members) {
            self.end_round(s, node, false);
            s.saved[node as usize] = self.gates.reopen(s.saved[node as usize], members);
        }
        let hellos = std::array::from_fn(|node| {
            let (gate, boot) = (s.gates[node], has(s.boots, node as u8));
            let hello = Hello { gate, boot, saved: s.saved[node], number: s.numbers[node] };
            has(members, node as u8).then_some(hello)
        });
        for node in each(complete) {
            (s.gates[node as usize], s.rings[node as usize]) =
                (self.gates.join(node, hellos, bare, number), complete);
            s.numbers[node as usize] = number;
        }
        let stopped =
            if self.setup.broken == Broken::ProofIsInvented { members } else { members & s.stopped };
        each(stopped).for_each(|node| self.deliver(s, complete, Event::InheritedProof(node)));
        s.witnesses.iter_mut().filter(|it| **it & members != 0).for_each(|it| *it |= complete);
        Some(())
    }

    /// `None` once the numbers are used up.
    fn number_of_round(&self, s: &State, members: Set, bare: Set) -> Option<u8> {
        if !self.setup.numbers || self.setup.nodes == 2 || self.setup.broken == Broken::NumberIsNotStored {
            return Some(self.setup.numbers.into());
        }
        let last = each(members).map(|node| s.numbers[node as usize]).max()?;
        last.checked_add(((members | bare).count_ones() >= self.setup.quorum()).into())
    }

    fn order(&mut self, s: &mut State, job: Job) -> Option<()> {
        let (ring, is_gated) = (s.rings[job.by as usize], job.kind.is_gated());
        // only in random runs, which have no limit of states
        let is_between_rounds = job.kind == Kind::Fence && self.setup.pending > 1 && !self.setup.storage;
        need(
            (ring != 0 || is_between_rounds)
                && !(is_gated && s.agents[job.resource as usize][job.on as usize].is_some()),
        )?;
        let free = (0..self.setup.pending).find(|slot| s.slots[*slot as usize].is_none());
        let slot = if is_gated { free.filter(|_| self.setup.all_results) } else { Some(free?) };
        let ordered = Event::Ordered(slot.unwrap_or(UNREPORTED), job);
        let decision = self.react(s, job.by, ordered).decision;
        let is_refused = decision == Some(Decision::Refuse);
        need(!is_refused || slot.is_some())?;
        self.deliver(s, ring & !(1 << job.by), ordered);
        match slot {
            Some(slot) => s.slots[slot as usize] = Some((job, is_refused.then_some(Outcome::NotRun))),
            None => self.deliver(s, ring, Event::Finished(UNREPORTED, job, Outcome::NoAnswer)),
        }
        if is_gated && !is_refused {
            s.stopped &= !(1 << job.on);
            s.agents[job.resource as usize][job.on as usize] = Some(job.kind);
            s.queued[job.resource as usize] |= Set::from(decision == Some(Decision::Wait)) << job.on;
            let target = if let Kind::MigrateTo(target) = job.kind { target } else { job.on };
            s.witnesses[target as usize] = if self.setup.boots { ring } else { 0 };
        }
        if job.kind == Kind::Confirm {
            // unlike a device, the administrator has acted before
            self.cut_power(s, job.on, true);
            s.off |= Set::from(self.setup.broken != Broken::ConfirmedHostReturns) << job.on;
            s.slots[slot? as usize] = None;
            self.deliver(s, s.rings[job.by as usize], Event::Finished(slot?, job, Outcome::Succeeded));
        } else if job.kind != Kind::Fence {
            s.off &= !(1 << job.on);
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
            Kind::Fence if self.setup.storage => s.cut_off |= 1 << job.on,
            Kind::Fence => self.cut_power(s, job.on, self.setup.broken != Broken::FencingSparesDaemon),
            Kind::Stop => s.active[job.resource as usize] &= !(1 << job.on),
            Kind::Demote => s.promoted &= !(1 << job.on),
            _ if has(s.witnesses[job.on as usize], job.by) && has(s.boots, job.on) => {
                outcome = Outcome::NotInstalled
            }
            _ if has(s.promoted, job.on) => outcome = Outcome::Found(Role::Promoted),
            _ if has(s.active[job.resource as usize], job.on) => outcome = Outcome::Found(Role::Active),
            _ => {}
        }
        if self.setup.failures && job.resource == SERVICE && matches!(job.kind, Kind::Stop | Kind::Probe) {
            s.stopped = s.stopped & !(1 << job.on) | Set::from(outcome == Outcome::Succeeded) << job.on;
        }
        s.slots[slot as usize] = Some((job, Some(outcome)));
        Some(())
    }

    pub fn is_safe(&self, s: &State) -> bool {
        let copies = if self.setup.roles { s.promoted } else { s.active[SERVICE as usize] };
        (copies & !s.cut_off).count_ones() <= self.setup.limit
            && s.active[LAUNCHER as usize].count_ones() <= 1
    }

    /// Once faults end, a start is admitted again, with all nodes and with a bare quorum.
    pub fn recovers(&mut self, s: &State) -> bool {
        [self.setup.nodes.into(), self.setup.quorum()]
            .iter()
            .all(|count| self.recovers_with(*s, (1 << count) - 1))
    }

    /// Two passes of stops on reachable hosts and fencings of absent nodes must be enough, only where the gate asks for them.
    fn recovers_with(&mut self, mut s: State, members: Set) -> bool {
        s.numbers.iter_mut().for_each(|it| *it = (*it).min(u8::MAX - 1));
        s.off = 0;
        self.round(&mut s, members, members, 0);
        let (mut gate, count) = (s.gates[0], members.count_ones() as u8);
        for on in self.setup.hosts().chain(self.setup.hosts()) {
            if !has(self.gates.worth_checking(gate), on) {
                continue;
            }
            let kind = if on < self.setup.nodes && !has(members, on) { Kind::Fence } else { Kind::Stop };
            let (by, resource) = (if has(members, on) { on } else { 0 }, SERVICE);
            let job = Job { by, on, resource, kind };
            gate = self.gates.apply(0, gate, Event::Ordered(UNREPORTED, job)).0;
            gate = self.gates.apply(0, gate, Event::Finished(UNREPORTED, job, Outcome::Succeeded)).0;
        }
        if self.gates.apply(0, gate, Event::ConsidersRound { other_votes: 0 }).1.confirms.is_some() {
            each(members)
                .for_each(|member| gate = self.gates.apply(0, gate, Event::Confirmed { member, count }).0);
        }
        let kind = if self.setup.roles { Kind::Promote } else { Kind::Start };
        let start = Event::Ordered(UNREPORTED, Job { by: 0, on: 0, resource: SERVICE, kind });
        self.gates.apply(0, gate, start).1.decision == Some(Decision::Begin)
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
