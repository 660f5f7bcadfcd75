//! The simulated world: hosts with power, disk, agents and a node each; a bus between them; virtual time.

mod agents;
mod digest;
mod disk;
mod fence_network;
mod host;
mod quirk;
mod records;
mod ring;
mod sbd;
mod services;
mod timeline;
mod watchers;
mod wiring;
mod writes;

use std::collections::{BTreeMap, BTreeSet};

use cluster::{
    AgentRun, AlertRun, Client, Event, Input, Node, NodeId, Now, Output, PROTOCOL, PeerProtocol, Phase,
    Planner, Reply, Request, RequestId,
};

pub use agents::{AgentRules, Habit};
pub use digest::Digest;
pub use disk::{Damage, Disk};
pub use host::Host;
pub use quirk::Quirk;
pub use ring::Ring;
pub(crate) use watchers::ALARM_DELAY;

use crate::bus::{Bus, Delivery};
use crate::invariants::{self, Watch};
use crate::next_release;
use crate::remote::RemoteHost;
use crate::sabotage::Sabotage;
use random::Random;

/// The epoch second at which every simulation starts.
pub const START: i64 = 1_800_000_000;

/// More steps than this without time passing are a livelock.
const MOST_STEPS_AT_ONCE: usize = 50_000;

/// Most deliveries that a node takes in one step.
const MOST_AT_ONCE: usize = 4;

/// Makes the planner of each node.
pub type MakePlanner = fn() -> Box<dyn Planner>;

/// Everything.
#[derive(Clone, Debug)]
pub struct World {
    pub time: u64,
    /// Seconds east of UTC of the zone in which all hosts are.
    pub offset: i32,
    pub hosts: BTreeMap<NodeId, Host>,
    /// Hosts that are no members, by name.
    pub remotes: BTreeMap<String, RemoteHost>,
    pub bus: Bus,
    pub random: Random,
    pub agents: AgentRules,
    /// Milliseconds after which a fenced host comes back (with the action `reboot`); never without.
    pub reboot_after: Option<u64>,
    /// Milliseconds within which each host's watchdog resets it when its node is not healthy; nothing plays
    /// the watchdog but the scenario.
    pub watchdog_bound: Option<u64>,
    pub(crate) sbd: sbd::Sbd,
    /// How many operations at once each host is given by its own setting.
    pub action_limit: Option<u32>,
    /// Milliseconds after which the membership notices that a host has lost power.
    pub losses_noticed_after: u64,
    /// Until then the survivors hear nothing of each other either, as on Corosync.
    pub rings_stand_still: bool,
    /// A host that comes back makes the membership notice all losses, as a new ring of Corosync does. Otherwise dead hosts
    /// stay in the new view and count for its quorum: that must be safe, but need not come to rest.
    pub boots_reveal_losses: bool,
    /// Corosync's timers, for [`World::run_ring`].
    pub ring: Ring,
    pub(crate) wiring: wiring::Wiring,
    fence_network: fence_network::FenceNetwork,
    /// By how many versions of the protocol a host's daemon is newer than the others.
    pub newer_by: BTreeMap<NodeId, u16>,
    /// Hosts whose daemons are of the next release, which speaks this one's protocol and more.
    pub next_release: BTreeSet<NodeId>,
    /// Hosts whose daemons speak only the oldest supported level.
    pub oldest_release: BTreeSet<NodeId>,
    /// All messages that are sent, if they are wanted.
    pub recorded: Option<Vec<Vec<u8>>>,
    /// Of all steps so far, if it is wanted.
    pub digest: Option<Digest>,
    /// All calls of resource agents with their times and hosts, if they are wanted.
    pub calls: Option<Vec<(u64, String, AgentRun)>>,
    /// Called with each plan input that a DC saves.
    pub on_plan_input: fn(&cluster::PlanInput),
    /// Hosts whose daemons send nothing but rubbish.
    pub garbled: BTreeSet<NodeId>,
    /// What happened beside the events of nodes: the moment, who, what, and how many events there had been.
    notes: Vec<(u64, String, String, usize)>,
    /// Events of nodes, with the moment and the node.
    pub events: Vec<(u64, NodeId, Event)>,
    /// They are not kept, but for their number: they take more memory than the cluster.
    pub is_silent: bool,
    /// How many there were.
    pub happened: usize,
    pub replies: BTreeMap<RequestId, Reply>,
    /// What storage switches did, in order: the target, and `DEVICE ACTION`.
    pub ports_switched: Vec<(String, String)>,
    /// The hosts that a device has only claimed to take down, and that have had power ever since.
    pub(crate) falsely_fenced: BTreeSet<String>,
    /// Those of them whose device only cuts off storage. Such a host is expected to live on, so nobody can notice the lie.
    pub(crate) falsely_cut_off: BTreeSet<String>,
    /// Alert agents that nodes had run.
    pub alerts: Vec<(NodeId, AlertRun)>,
    /// What must never happen, and did.
    pub violations: Vec<String>,
    pub started: usize,
    /// Points in the life of each node's daemon: each input that it gets and each effect that it has is one.
    pub points: BTreeMap<NodeId, u64>,
    /// The daemon of this node is killed at this point: what comes after it in the same step never happens.
    pub dies_at: Option<(NodeId, u64)>,
    /// What is checked while it runs.
    pub watch: Watch,
    /// A decision that is made wrongly on purpose.
    pub planted: Option<Sabotage>,
    /// The only protocol level that the daemons speak, whatever their release.
    pub level: Option<u16>,
    /// A daemon knows only which of its predecessor's agents still run, as before 0.4.0.
    pub loses_checkpoints: bool,
    /// Hosts that do not come back after a reboot.
    pub(crate) stay_off: BTreeSet<NodeId>,
    /// Cleared by the next message, view or packet, which is delivered alone.
    pub(crate) awaits_delivery: bool,
    planner: MakePlanner,
    next_request: u64,
    steps_at_once: usize,
}

impl World {
    /// Hosts without power, named `node1`… with ids from 1, and their whole network.
    #[must_use]
    pub fn new(hosts: u32, seed: u64, planner: MakePlanner) -> World {
        let ids: Vec<NodeId> = (1..=hosts).map(NodeId).collect();
        World {
            time: 1000,
            offset: 0,
            hosts: ids.iter().map(|id| (*id, Host::new(*id))).collect(),
            remotes: BTreeMap::new(),
            bus: Bus::new(&ids),
            random: Random::new(seed),
            agents: AgentRules { longest: 50, ..AgentRules::default() },
            reboot_after: None,
            watchdog_bound: None,
            sbd: Default::default(),
            action_limit: None,
            losses_noticed_after: 0,
            rings_stand_still: false,
            boots_reveal_losses: false,
            ring: Ring::default(),
            wiring: wiring::Wiring::default(),
            fence_network: fence_network::FenceNetwork::default(),
            newer_by: BTreeMap::new(),
            next_release: BTreeSet::new(),
            oldest_release: BTreeSet::new(),
            ports_switched: Vec::new(),
            falsely_fenced: BTreeSet::new(),
            falsely_cut_off: BTreeSet::new(),
            recorded: None,
            digest: None,
            calls: None,
            on_plan_input: |_| {},
            garbled: BTreeSet::new(),
            notes: Vec::new(),
            events: Vec::new(),
            is_silent: false,
            happened: 0,
            replies: BTreeMap::new(),
            alerts: Vec::new(),
            violations: Vec::new(),
            started: 0,
            points: BTreeMap::new(),
            dies_at: None,
            watch: Watch::default(),
            planted: None,
            level: None,
            loses_checkpoints: false,
            stay_off: BTreeSet::new(),
            awaits_delivery: false,
            planner,
            next_request: 0,
            steps_at_once: 0,
        }
    }

    /// Id of the host with this name.
    #[must_use]
    pub fn id(&self, name: &str) -> NodeId {
        self.hosts.values().find(|host| host.name == name).map_or(NodeId(0), |host| host.id)
    }

    /// A host by its name.
    #[must_use]
    pub fn host(&self, name: &str) -> &Host {
        &self.hosts[&self.id(name)]
    }

    /// The node on a host; it must be running.
    #[must_use]
    pub fn node(&self, name: &str) -> &Node {
        self.host(name).node.as_ref().expect("the node runs")
    }

    /// Lets a client that may do everything ask a node.
    pub fn request(&mut self, name: &str, request: Request) -> RequestId {
        self.request_as(Client::default(), name, request)
    }

    /// Lets this client ask a node.
    pub fn request_as(&mut self, client: Client, name: &str, request: Request) -> RequestId {
        self.next_request += 1;
        let id = RequestId(self.next_request);
        self.step(self.id(name), Input::Request { id, client, request });
        id
    }

    /// Gives an input to a node and does what it wants.
    pub fn step(&mut self, id: NodeId, input: Input) {
        self.step_all(id, vec![input]);
    }

    /// The time on a host whose clock is wrong by so many milliseconds.
    pub(crate) fn now(&self, error: i64) -> Now {
        Now { monotonic: self.time, epoch_ms: START * 1000 + self.time as i64 + error, offset: self.offset }
    }

    /// Gives inputs that came together to a node.
    fn step_all(&mut self, id: NodeId, mut inputs: Vec<Input>) {
        if self.dies_here(id) {
            return;
        }
        let now = self.now(self.hosts.get(&id).map_or(0, |host| host.clock));
        let Some(host) = self.hosts.get_mut(&id) else { return };
        let Some(node) = &mut host.node else { return };
        if self.bus.frozen.contains(&id) {
            let (time, run) = (self.time, host.runs);
            host.inbox.extend(inputs.into_iter().map(|input| (time, run, input)));
            return;
        }
        for input in &mut inputs {
            let had_quorum = host.has_view && host.without_quorum_since.is_none();
            if let Input::View(view) = &input {
                host.has_view = true;
                let since = host.without_quorum_since.unwrap_or(self.time);
                host.without_quorum_since = (!view.quorate).then_some(since);
            }
            if let Some(planted) = self.planted {
                planted.mishear(had_quorum, input);
            }
        }
        let mut outbox = Vec::new();
        match &mut self.watch.replays {
            Some(replays) => {
                self.violations.extend(replays.step((id, host.runs), node, now, inputs, &mut outbox).err())
            }
            None => node.step_all(now, inputs, &mut outbox),
        }
        self.digest.iter_mut().for_each(|digest| digest.add_step(id, now.monotonic, &outbox, node));
        host.deadline = node.next_deadline();
        host.watchdog = host.watchdog.map(|_| node.watchdog_duty());
        invariants::bounds::after_step(&outbox, self.bus.longest_queue(), &mut self.violations);
        for output in outbox {
            if self.dies_here(id) {
                return;
            }
            self.perform(id, output);
        }
    }

    /// Counts a point in the life of a daemon, and kills it if its time has come.
    fn dies_here(&mut self, id: NodeId) -> bool {
        let Some(host) = self.hosts.get(&id).filter(|host| host.node.is_some()) else { return false };
        let point = self.points.entry(id).or_default();
        *point += 1;
        let dies = self.dies_at == Some((id, *point));
        if dies {
            let name = host.name.clone();
            self.kill(&name);
        }
        dies
    }

    /// The moment of the next thing to happen.
    #[must_use]
    pub fn next_time(&self) -> Option<u64> {
        let of_host = |host: &Host| {
            let hangs = self.bus.frozen.contains(&host.id);
            let deadline = host.deadline.filter(|_| host.node.is_some() && !hangs);
            let inbox = host.inbox.iter().map(|(at, _, _)| *at).min().filter(|_| !hangs);
            let process = host.processes.iter().map(|process| process.ends_at).min();
            let process = process.filter(|_| host.paused_at.is_none());
            [deadline, inbox, process, host.returns_at, host.lost_at].into_iter().flatten().min()
        };
        let hosts = self.hosts.values().filter_map(of_host).min();
        [hosts, self.bus.next_due(), self.next_on_remotes()].into_iter().flatten().min()
    }

    /// Lets everything happen until the given moment.
    pub fn run_until(&mut self, end: u64) {
        while let Some(next) = self.next_time().filter(|next| *next <= end) {
            self.advance(next);
            if !self.violations.is_empty() {
                return;
            }
        }
        self.time = self.time.max(end);
    }

    /// Lets so many milliseconds pass.
    pub fn run(&mut self, milliseconds: u64) {
        self.run_until(self.time + milliseconds);
    }

    /// Runs until the condition holds, at most so many milliseconds. True if it does.
    pub fn run_while(&mut self, most: u64, until: impl Fn(&World) -> bool) -> bool {
        let end = self.time + most;
        while !until(self) {
            match self.next_time().filter(|next| *next <= end) {
                Some(next) => self.advance(next),
                None => {
                    self.time = end;
                    return until(self);
                }
            }
            if !self.violations.is_empty() {
                return false;
            }
        }
        true
    }

    /// Runs until one more message, view or packet has reached a host, at most so many milliseconds. True if it has.
    pub fn run_to_delivery(&mut self, most: u64) -> bool {
        self.awaits_delivery = true;
        self.run_while(most, |world| !world.awaits_delivery);
        !std::mem::take(&mut self.awaits_delivery)
    }

    /// Lets the next thing happen.
    fn advance(&mut self, next: u64) {
        self.take_next(next);
        invariants::copies::after_step(self);
        invariants::second_copy::forget_other_violations(self);
    }

    fn take_next(&mut self, next: u64) {
        if next > self.time {
            self.time = next;
            self.steps_at_once = 0;
        }
        self.steps_at_once += 1;
        if self.steps_at_once > MOST_STEPS_AT_ONCE {
            self.violations.push(invariants::second_copy::STALLED.to_owned());
            return;
        }
        // nodes that are busy take several deliveries in one step
        let most = if self.awaits_delivery { 1 } else { 1 + self.steps_at_once % MOST_AT_ONCE };
        if let Some((id, deliveries)) = self.bus.take_all_due(self.time, most) {
            self.awaits_delivery = false;
            let inputs = deliveries.into_iter().map(|delivery| self.heard(id, delivery)).collect();
            self.step_all(id, inputs);
            return;
        }
        let ids: Vec<NodeId> = self.hosts.keys().copied().collect();
        for id in ids {
            if self.advance_host(id) {
                return;
            }
        }
        self.advance_remotes();
    }

    /// Lets the next thing of a host happen, if it is due.
    fn advance_host(&mut self, id: NodeId) -> bool {
        let now = self.time;
        let Some(host) = self.hosts.get_mut(&id) else { return false };
        if self.stay_off.contains(&id) {
            host.returns_at = None;
        }
        if host.returns_at.is_some_and(|at| at <= now) {
            let name = host.name.clone();
            if self.boots_reveal_losses {
                self.notice_losses();
            }
            self.power_on(&name);
            self.start(&name);
            return true;
        }
        if host.lost_at.is_some_and(|at| at <= now) {
            let name = host.name.clone();
            self.notice_loss(&name);
            return true;
        }
        let ended = host.processes.iter().position(|process| process.ends_at <= now);
        if let Some(at) = ended.filter(|_| host.paused_at.is_none()) {
            let process = host.processes.remove(at);
            self.end_process(id, process);
            self.end_guests();
            return true;
        }
        if self.bus.frozen.contains(&id) {
            return false;
        }
        if let Some(at) = host.inbox.iter().position(|(at, _, _)| *at <= now) {
            let (_, run, input) = host.inbox.remove(at);
            if run == host.runs {
                self.step(id, input);
            }
            return true;
        }
        let due = host.node.is_some() && host.deadline.is_some_and(|at| at <= now);
        if due {
            self.step(id, Input::Deadline);
        }
        due
    }

    /// What a host's daemon makes of what reaches it. Every daemon takes its own protocol for [`PROTOCOL`].
    fn heard(&self, id: NodeId, delivery: Delivery) -> Input {
        let message = match delivery {
            Delivery::View(view) => return Input::View(view),
            Delivery::Message(message) => message,
        };
        let newer = |id: NodeId| self.newer_by.get(&id).copied().unwrap_or(0);
        let (from, own) = (message.from, newer(id));
        if from != id && self.garbled.contains(&from) {
            return Input::Unreadable { from, protocol: PeerProtocol::Garbage };
        }
        if newer(from) == own {
            return Input::Message(message);
        }
        let number = PROTOCOL + newer(from) - own;
        let protocol = PeerProtocol::Other { number, had_quorum: message.had_quorum };
        Input::Unreadable { from, protocol }
    }

    fn perform(&mut self, id: NodeId, output: Output) {
        match output {
            Output::Broadcast(mut message) => {
                if let Some(planted) = self.planted {
                    planted.misspeak(&mut message);
                }
                if cfg!(debug_assertions) {
                    let bytes = message.encode();
                    let is_next = self.next_release.contains(&id);
                    let sent = if is_next { next_release::written(&bytes) } else { bytes };
                    let again = cluster::Message::decode(&sent);
                    assert_eq!(again.as_ref(), Ok(&message), "messages survive the wire");
                    if let Some(recorded) = &mut self.recorded {
                        recorded.push(sent);
                    }
                }
                invariants::transitions::on_message(self, id, &message.body);
                invariants::causes::on_message(self, &message.body);
                self.bus.broadcast(&message, self.time, &mut self.random);
            }
            Output::Run(operation) if self.resume(id, &operation) => {}
            Output::Run(operation) => self.run_agent(id, operation),
            Output::Checkpoint(update) => {
                self.hosts.get_mut(&id).into_iter().for_each(|host| host.records.update(&update))
            }
            Output::KeepDiscarded { text, .. } => {
                self.hosts.get_mut(&id).into_iter().for_each(|host| host.disk.discarded.push(text.clone()));
            }
            Output::Remote { link, order } => self.order_link(id, link, order),
            Output::Cancel(operation) => self.cancel(id, operation),
            Output::Fence(run) => self.run_fence_agent(id, run),
            Output::FetchMetadata { id: operation, agent } => {
                let metadata = Some(agents::metadata(&agent, self.hosts.len() == 2));
                self.later(id, 5, Input::Metadata { id: operation, metadata });
            }
            Output::WriteCib { serial, text, .. } => {
                let error = self.store(id, text).err();
                self.later(id, 10, Input::CibWritten { serial, error });
            }
            Output::KeepQuorumRound(number) => {
                if let Some(host) = self.hosts.get_mut(&id) {
                    (host.quorum_round, host.quorate_run) = (number, Some(host.runs));
                }
            }
            Output::KeepChanges(changes) => {
                if let Some(host) = self.hosts.get_mut(&id).filter(|host| !host.disk.is_full) {
                    host.changes = changes;
                }
            }
            Output::Reply { id: request, reply } => {
                self.replies.insert(request, reply);
            }
            Output::Event(event) => self.take_event(id, event),
            Output::KeepSilences(_) => {}
            Output::HurryRing { without, .. } => self.hurry_ring(id, without),
            Output::Alert(run) => self.alerts.push((id, run)),
            Output::SavePlanInput { input, .. } => input.iter().for_each(self.on_plan_input),
            Output::Leave { code, reason } => self.take_end(id, code, reason),
            Output::Panic { reason } => {
                let name = self.hosts.get(&id).map_or_else(String::new, |host| host.name.clone());
                self.note(&name, &format!("panic: {reason}"));
                self.power_off(&name);
            }
        }
    }

    fn take_end(&mut self, id: NodeId, code: i32, reason: String) {
        let Some(host) = self.hosts.get_mut(&id) else { return };
        if host.node.take().is_some_and(|node| node.may_disarm_watchdog(code)) {
            host.watchdog = None;
        }
        host.inbox.clear();
        host.records.end_daemon(self.time);
        host.is_unfinished = !matches!(code, 0 | 100);
        host.records.checkpoint.take_if(|_| !host.is_unfinished);
        host.alive_at = self.time;
        host.ended = Some((code, reason.clone()));
        let name = host.name.clone();
        self.note(&name, &format!("daemon ended with {code}: {reason}"));
        self.bus.sign_off(id, self.time, &mut self.random);
    }

    fn later(&mut self, id: NodeId, wait: u64, input: Input) {
        let wait = self.random.between(0, wait);
        self.after(id, wait, input);
    }

    /// Gives an input to the daemon that runs on a host now, after exactly so many milliseconds.
    pub(crate) fn after(&mut self, id: NodeId, wait: u64, input: Input) {
        let at = self.time + wait;
        if let Some(host) = self.hosts.get_mut(&id) {
            host.inbox.push((at, host.runs, input));
        }
    }

    fn take_event(&mut self, id: NodeId, event: Event) {
        invariants::on_event(self, id, &event);
        self.happened += 1;
        if !self.is_silent {
            self.events.push((self.time, id, event));
        }
    }

    /// Where a resource is really active.
    #[must_use]
    pub fn active_on(&self, resource: &str) -> Vec<String> {
        let active = |host: &&Host| host.active.iter().any(|one| one == resource);
        self.hosts.values().filter(active).map(|host| host.name.clone()).collect()
    }

    /// All nodes run, in one membership, and are idle.
    pub(crate) fn is_whole(&self) -> bool {
        let sees_all = |node: &Node| node.status().view.members.len() == self.hosts.len();
        self.bus.frozen.is_empty()
            && self.hosts.values().all(|host| host.node.as_ref().is_some_and(sees_all))
            && self.is_settled()
    }

    /// All running nodes are joined, agree that there is nothing more to do, and there is one.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        let awake = self.hosts.values().filter(|host| !self.bus.frozen.contains(&host.id));
        let mut nodes = awake.filter_map(|host| host.node.as_ref()).peekable();
        self.bus.is_idle()
            && nodes.peek().is_some()
            && nodes.all(|node| node.phase() == Phase::Joined && node.is_idle())
    }
}
