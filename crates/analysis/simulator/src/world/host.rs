//! Hosts: power, daemon, clock and place in the network.

use std::collections::{BTreeMap, BTreeSet};

use cluster::event::{DaemonEnd, Start};
use cluster::{Config, Input, Leftover, Levels, Node, NodeId, OperationId, Restored};

use super::World;
use super::agents::Process;
use super::disk::Disk;
use super::records::Records;
use crate::next_release;
use crate::sabotage::Sabotage;

/// A host.
#[derive(Clone, Debug)]
pub struct Host {
    pub id: NodeId,
    pub name: String,
    pub powered: bool,
    /// The daemon, while it runs.
    pub node: Option<Node>,
    /// When the daemon wants to go on without any news; only its steps change that.
    pub(super) deadline: Option<u64>,
    /// How often it was started.
    pub runs: u32,
    /// How often it has lost its power.
    pub(crate) boots: u32,
    /// The boot in which its last daemon started, and when.
    started: Option<(u32, u64)>,
    /// The last sign of life that a daemon has left on the disk.
    pub(super) alive_at: u64,
    pub disk: Disk,
    pub records: Records,
    /// What was kept of the history of the configuration.
    pub changes: cluster::Changes,
    /// What was kept of the last round with quorum; it needs no new place on the disk.
    pub quorum_round: u64,
    /// The incarnation that has stored that.
    pub(crate) quorate_run: Option<u32>,
    /// Resources that are really active here.
    pub active: Vec<String>,
    /// Those of them that are promoted.
    pub promoted: Vec<String>,
    /// Resources that have ended without an order since they were started last.
    pub ended_by_itself: BTreeSet<String>,
    /// Resources that the cluster has found active here since it forgot their histories.
    pub known_active: BTreeSet<String>,
    pub(super) processes: Vec<Process>,
    pub(super) inbox: Vec<(u64, u32, Input)>,
    /// How the daemon ended, if it did so by itself.
    pub ended: Option<(i32, String)>,
    /// A daemon has started since the boot, and has not left the cluster.
    pub(super) is_unfinished: bool,
    /// Set while its watchdog is armed: what the last daemon has recorded for a successor.
    pub watchdog: Option<cluster::WatchdogDuty>,
    /// When power comes back by itself, and when the daemon is started then.
    pub returns_at: Option<u64>,
    /// When the membership notices that it is gone.
    pub(crate) lost_at: Option<u64>,
    /// When its power went last.
    pub off_at: Option<u64>,
    /// Since when all of it stands still.
    pub(super) paused_at: Option<u64>,
    /// When its daemon last went on after it had hung.
    pub thawed_at: Option<u64>,
    /// By how many milliseconds its clock is wrong.
    pub clock: i64,
    /// Since when its daemon has known that there is no quorum.
    pub without_quorum_since: Option<u64>,
    /// Its daemon has had a membership view.
    pub(super) has_view: bool,
    /// Fence devices that have switched off its power supplies, and the hosts that used them.
    pub(super) supplies_off: BTreeMap<String, NodeId>,
}

impl Host {
    /// One with power, on which nothing was ever started.
    pub(super) fn new(id: NodeId) -> Host {
        Host {
            id,
            name: format!("node{id}"),
            powered: true,
            node: None,
            deadline: None,
            runs: 0,
            boots: 0,
            started: None,
            alive_at: 0,
            disk: Disk::default(),
            records: Records::default(),
            changes: cluster::Changes::default(),
            quorum_round: 0,
            quorate_run: None,
            active: Vec::new(),
            promoted: Vec::new(),
            ended_by_itself: BTreeSet::new(),
            known_active: BTreeSet::new(),
            processes: Vec::new(),
            inbox: Vec::new(),
            ended: None,
            is_unfinished: false,
            watchdog: None,
            returns_at: None,
            lost_at: None,
            off_at: None,
            paused_at: None,
            thawed_at: None,
            clock: 0,
            without_quorum_since: None,
            has_view: false,
            supplies_off: BTreeMap::new(),
        }
    }

    /// The name of the latest run of its daemon.
    #[must_use]
    pub fn incarnation(&self) -> String {
        format!("00000000-0000-4000-{:04x}-{:012x}", self.runs, self.id.0)
    }

    /// Whether an agent carries out this action for the resource here.
    #[must_use]
    pub fn is_doing(&self, action: &str, resource: &str) -> bool {
        self.processes.iter().any(|process| process.resource == resource && process.action == action)
    }

    /// Whether a fence agent is about to act on a host, or has and has not said so yet.
    #[must_use]
    pub fn is_fencing(&self) -> bool {
        let result = |(_, _, input): &(u64, u32, Input)| matches!(input, Input::FenceDone(_));
        self.processes.iter().any(Process::is_fencing) || self.inbox.iter().any(result)
    }

    /// What earlier runs of the daemon left behind becomes the new run's.
    fn take_leftovers(&mut self, time: u64) -> Vec<Leftover> {
        let mut leftovers = Vec::new();
        for (index, process) in self.processes.iter_mut().filter(|it| it.record.is_none()).enumerate() {
            process.id = OperationId(index as u64 + 1);
            process.run = self.runs;
            leftovers.push(Leftover {
                id: process.id,
                resource: process.resource.clone(),
                action: process.action.clone().into(),
                remaining: process.timeout_at.saturating_sub(time),
            });
        }
        leftovers
    }

    /// All that runs here ends.
    pub(super) fn lose_all(&mut self) {
        self.ended_by_itself.extend(self.active.drain(..));
        self.promoted.clear();
    }
}

impl Host {
    /// What a new daemon finds out about its predecessor.
    fn note_start(&mut self, time: u64) -> Start {
        let epoch = |at: u64| (super::START * 1000 + self.clock).unsigned_abs() + at;
        let before = self.started.replace((self.boots, time));
        let previous = match (&self.ended, before) {
            (_, None) => DaemonEnd::Unknown,
            (None, _) => DaemonEnd::Abrupt,
            (Some((0, _)), _) => DaemonEnd::Left,
            (Some(_), _) => DaemonEnd::Failed,
        };
        Start {
            started_ms: epoch(time),
            boot: Some(self.boots.to_string()),
            booted_ms: None,
            rebooted: before.map(|(boot, _)| boot != self.boots),
            previous,
            last_alive_ms: before.map(|_| epoch(self.alive_at)),
        }
    }

    /// Like the real daemon, it has left a sign of life every 10 s.
    fn end_abruptly(&mut self, time: u64) {
        if let (Some(_), Some((_, started))) = (self.node.take(), self.started) {
            let last = self.paused_at.unwrap_or(time).max(started);
            self.alive_at = last - (last - started) % 10_000;
        }
    }
}

impl World {
    /// Starts the daemon of a host, with what an earlier run left behind.
    pub fn start(&mut self, name: &str) {
        let id = self.id(name);
        let peers: Vec<(u32, String)> =
            self.hosts.values().map(|host| (host.id.0, host.name.clone())).collect();
        let peers: Vec<(u32, &str)> = peers.iter().map(|(id, name)| (*id, name.as_str())).collect();
        let time = self.time;
        let Some(host) = self.hosts.get_mut(&id) else { return };
        if host.node.is_some() || !host.powered {
            return;
        }
        let start = Some(host.note_start(time));
        host.runs += 1;
        host.ended = None;
        host.known_active.clear();
        host.without_quorum_since = None;
        host.has_view = false;
        let mut config = Config::plain(id.0, name, &peers);
        config.incarnation = host.incarnation().into();
        config.boot = Some(host.boots.to_string());
        config.have_watchdog = self.watchdog_bound.or(self.sbd.timeout).is_some();
        config.watchdog_bound = self.watchdog_bound;
        config.action_limit = self.action_limit;
        if self.loses_checkpoints {
            host.records = Records::default();
            host.processes.iter_mut().for_each(|it| it.record = None);
        }
        let mut leftovers = host.take_leftovers(time);
        let (mut jobs, away) = host.records.inherit(time);
        let checkpoint = host.records.checkpoint.clone();
        host.records.checkpoint.iter_mut().for_each(|it| it.apply(&cluster::checkpoint::Update::on_taking()));
        self.watch.counters.restore((id, host.runs), name, checkpoint.as_ref());
        let mut planner = (self.planner)();
        if let Some(planted) = self.planted {
            leftovers.retain(|_| planted != Sabotage::LeftoversAreForgotten);
            jobs.retain(|_| planted != Sabotage::LeftoversAreForgotten);
            planner = planted.planner(planner);
        }
        let (cib, changes, quorum_round) = (host.disk.cib.clone(), host.changes.clone(), host.quorum_round);
        let restored = Restored {
            cib,
            leftovers,
            jobs,
            checkpoint,
            away,
            changes,
            quorum_round,
            is_successor: std::mem::replace(&mut host.is_unfinished, true),
            watchdog: host.watchdog,
            start,
            ..Restored::default()
        };
        let levels = if let Some(level) = self.level {
            Levels { oldest: level, newest: level }
        } else if self.next_release.contains(&id) {
            next_release::LEVELS
        } else if self.oldest_release.contains(&id) {
            Levels { newest: Levels::OWN.oldest, ..Levels::OWN }
        } else {
            Levels::OWN
        };
        let node = Node::new(config, restored, planner).speaking(levels);
        host.deadline = node.next_deadline();
        host.watchdog = self.watchdog_bound.map(|_| node.watchdog_duty());
        host.node = Some(node);
        host.lost_at = None;
        self.bus.frozen.remove(&id);
        self.note(name, "daemon started");
        self.bus.join(id, time, &mut self.random);
    }

    /// Kills the daemon, and the membership loses the host; agents and resources go on.
    pub fn kill(&mut self, name: &str) {
        if self.end_daemon(name) {
            self.notice_loss(name);
        }
    }

    /// Kills the daemon of a host that the membership goes on counting.
    pub fn crash(&mut self, name: &str) {
        if self.end_daemon(name) {
            let id = self.id(name);
            self.bus.frozen.remove(&id);
            self.bus.set_unmanned(id, true, self.time);
            self.bus.leave(id, self.time, &mut self.random);
        }
    }

    fn end_daemon(&mut self, name: &str) -> bool {
        let id = self.id(name);
        let Some(host) = self.hosts.get_mut(&id).filter(|host| host.node.is_some()) else { return false };
        host.end_abruptly(self.time);
        host.records.end_daemon(self.time);
        host.inbox.clear();
        self.note(name, "daemon killed");
        true
    }

    /// Kills the daemon of a host so many points later in its life, whatever it is doing then.
    pub fn die_within(&mut self, name: &str, points: u64) {
        let id = self.id(name);
        let lived = self.points.get(&id).copied().unwrap_or(0);
        self.dies_at = Some((id, lived + points));
    }

    /// Cuts the power of a host.
    pub fn power_off(&mut self, name: &str) {
        let id = self.id(name);
        let Some(host) = self.hosts.get_mut(&id) else { return };
        host.powered = false;
        host.boots += 1;
        host.end_abruptly(self.time);
        host.lost_at = Some(self.time + self.losses_noticed_after);
        host.off_at = Some(self.time);
        host.paused_at = None;
        host.inbox.clear();
        host.lose_all();
        host.processes.clear();
        host.records = Records::default();
        (host.is_unfinished, host.watchdog) = (false, None);
        self.sbd.without_disk.remove(&host.id);
        self.falsely_fenced.remove(name);
        self.falsely_cut_off.remove(name);
        self.note(name, "power off");
        if self.losses_noticed_after == 0 {
            self.notice_loss(name);
        } else if self.rings_stand_still {
            self.bus.stand_still(id);
        }
    }

    /// The membership notices that a host is gone.
    pub fn notice_loss(&mut self, name: &str) {
        let id = self.id(name);
        if let Some(host) = self.hosts.get_mut(&id) {
            host.lost_at = None;
        }
        self.bus.frozen.remove(&id);
        self.bus.set_unmanned(id, false, self.time);
        self.bus.leave(id, self.time, &mut self.random);
    }

    /// The same for all that are gone.
    pub(crate) fn notice_losses(&mut self) {
        let lost = self.hosts.values().filter(|host| host.lost_at.is_some());
        for name in lost.map(|host| host.name.clone()).collect::<Vec<_>>() {
            self.notice_loss(&name);
        }
    }

    /// The membership counts a host, or not, on which no daemon runs.
    pub fn set_unmanned(&mut self, name: &str, is_member: bool) {
        self.note(name, if is_member { "host without daemon comes" } else { "host without daemon goes" });
        self.bus.set_unmanned(self.id(name), is_member, self.time);
    }

    /// Lets a daemon hang: it stays a member, and does nothing more until [`World::thaw`].
    pub fn freeze(&mut self, name: &str) {
        self.note(name, "daemon hangs");
        self.bus.frozen.insert(self.id(name));
    }

    /// Lets a hanging daemon go on with what came for it meanwhile.
    pub fn thaw(&mut self, name: &str) {
        let id = self.id(name);
        if let Some(host) = self.hosts.get_mut(&id).filter(|_| self.bus.frozen.remove(&id)) {
            host.thawed_at = Some(self.time);
            self.note(name, "daemon goes on");
        }
    }

    /// Stalls all of a host, agents included, as a virtual machine that is moved, until [`World::go_on`].
    pub(crate) fn stall(&mut self, name: &str) {
        let (id, since) = (self.id(name), self.time);
        self.hosts.get_mut(&id).into_iter().for_each(|host| host.paused_at = Some(since));
        self.bus.frozen.insert(id);
        self.note(name, "host stands still");
    }

    /// What was paused goes on as if no time had passed.
    pub(crate) fn go_on(&mut self, name: &str) {
        let (id, time) = (self.id(name), self.time);
        let Some(host) = self.hosts.get_mut(&id) else { return };
        let Some(since) = host.paused_at.take() else { return };
        for process in &mut host.processes {
            process.ends_at += time - since;
            process.timeout_at += time - since;
        }
        self.bus.frozen.remove(&id);
        self.note(name, "host goes on");
    }

    /// Gives a host its power back; the daemon is not started.
    pub fn power_on(&mut self, name: &str) {
        let id = self.id(name);
        if let Some(host) = self.hosts.get_mut(&id) {
            host.powered = true;
            host.returns_at = None;
            host.supplies_off.clear();
            self.note(name, "power on");
        }
    }

    /// Starts the cluster on a host in any state. Storage fencing leaves services running, so such a host is rebooted first.
    pub(crate) fn bring_back(&mut self, name: &str) {
        if self.lacks_storage(name) {
            self.power_off(name);
        }
        self.notice_losses();
        self.thaw(name);
        self.power_on(name);
        self.start(name);
    }

    /// An administrator ends a service on a host of any kind.
    pub(crate) fn stop_by_hand(&mut self, resource: &str, name: &str) {
        let id = self.id(name);
        let remote = self.remotes.get_mut(name).map(|it| [&mut it.active, &mut it.promoted]);
        let lists = remote.or_else(|| self.hosts.get_mut(&id).map(|it| [&mut it.active, &mut it.promoted]));
        lists.into_iter().flatten().for_each(|list| list.retain(|it| it != resource));
    }

    /// Gives a host its power back after so many milliseconds, and starts its daemon then.
    pub fn power_on_after(&mut self, name: &str, milliseconds: u64) {
        let (id, at) = (self.id(name), self.time + milliseconds);
        self.return_host(id, Some(at));
    }

    pub(super) fn return_host(&mut self, id: NodeId, at: Option<u64>) {
        if let Some(host) = self.hosts.get_mut(&id) {
            host.returns_at = at;
        }
    }

    /// Splits the network into these groups; hosts that are not named stay together.
    pub fn split(&mut self, groups: &[&[&str]]) {
        let mut parts: BTreeMap<NodeId, u32> = self.hosts.keys().map(|id| (*id, 0)).collect();
        for (number, group) in groups.iter().enumerate() {
            for name in *group {
                parts.insert(self.id(name), number as u32 + 1);
            }
        }
        self.note("net", &format!("split {groups:?}"));
        self.bus.split(parts, self.time, &mut self.random);
    }

    /// Makes the network whole.
    pub fn heal(&mut self) {
        self.split(&[]);
    }
}
