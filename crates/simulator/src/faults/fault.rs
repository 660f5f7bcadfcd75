//! What goes wrong, and what people do, as data: a run can be told, repeated and shrunk.

use std::collections::BTreeMap;

use cluster::NodeId;

use super::remote::RemoteFault;
use super::wish::Wish;
use crate::bus::Loss;
use crate::configuration::Configuration;
use crate::demo;
use crate::world::{Damage, Quirk};
use random::Random;

/// Which kinds of faults and configurations are drawn. New kinds come with a new edition, so that a seed that found a bug
/// keeps its meaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Edition {
    /// The demonstration's cluster with kills, splits and failing agents.
    Demo,
    /// Drawn clusters; daemons that die in the middle of a step, full disks, maintenance.
    Clusters,
    /// Pauses, clocks, damaged disks, moves, tickets.
    Hosts,
    /// Remote and guest nodes, agents and devices that lie, rolling upgrades.
    Remotes,
    /// Slow agents, services that migrate, and wishes that change while they are carried out.
    Wishes,
    /// Members that come and go before the cluster has dealt with the last of them, and devices that answer late.
    Members,
    /// Services that migrate to and from hosts of all kinds while members come and go.
    Machines,
}

impl Edition {
    /// The highest number of a kind of fault.
    fn kinds(self) -> u64 {
        match self {
            Edition::Demo => 18,
            Edition::Clusters => 31,
            Edition::Hosts => 49,
            Edition::Remotes | Edition::Wishes | Edition::Members | Edition::Machines => 64,
        }
    }
}

/// One thing that happens to a host, or is asked for there.
#[derive(Clone, Debug, PartialEq)]
pub enum Fault {
    Kill,
    Start,
    /// Power is away for a moment; the daemon does not start by itself.
    PowerCycle,
    PowerCycleOf(Vec<String>),
    /// The same hosts come back by themselves, after so many milliseconds.
    Outage(Vec<String>, u64),
    Isolate,
    Split(BTreeMap<NodeId, u32>, Random),
    Heal,
    Break(&'static str),
    BreakAll,
    Agents {
        hangs: u64,
        fence_fails: u64,
        fails: u64,
    },
    Standby {
        on: bool,
        until_restart: bool,
    },
    Shutdown {
        escalate: bool,
    },
    Restart,
    Prefer {
        host: u64,
        score: u64,
    },
    Hang,
    GoOn,
    Fence {
        target: String,
        action: &'static str,
    },
    Attribute {
        dampening: u64,
        value: u64,
        preference: u64,
    },
    CleanUp {
        only_failed: bool,
    },
    /// The daemon dies in the middle of what it is about to do, so many points later.
    DieWithin(u64),
    /// The supervisor starts the daemon again after so many milliseconds.
    Crash(u64),
    Messages {
        loss: Loss,
        delay: u64,
    },
    DiskFull(bool),
    Maintenance(bool),
    TargetRole(&'static str),
    FenceDevices {
        fail: u64,
    },
    /// An administrator who has looked says that a host is off.
    ConfirmDown,
    /// Cut off for so many milliseconds.
    Blink(u64),
    HangFor(u64),
    /// The whole host stands still for so many milliseconds, agents and all.
    Pause(u64),
    /// The clock jumps by so many milliseconds.
    Clock(i64),
    /// Power is lost, and the disk comes back damaged.
    Disk(Damage),
    /// A mark is put into the configuration.
    Mark,
    /// The site is moved to a host, until somebody takes that back.
    Move(u64),
    MoveDone,
    Ticket(bool),
    /// The host's agents misbehave until the next fault of this kind.
    Quirk(Quirk),
    /// The daemon leaves in an orderly way, and that of the next release is started.
    Upgrade,
    /// A node attribute is counted up so many times in a row.
    Count(u64),
    Remote(&'static str, RemoteFault),
    Wish(Wish),
    /// The daemons of these hosts are killed and started again.
    RestartOf(Vec<String>),
    /// Fence devices take so many milliseconds to tell what they have done.
    FenceLag(u64),
}

impl Fault {
    /// Draws one of an edition. What is drawn for a kind, and in which order, never changes.
    pub fn draw(edition: Edition, names: &[String], random: &mut Random) -> Fault {
        let kind = random.between(0, edition.kinds());
        Fault::draw_kind(kind, names, random)
    }

    /// Draws one that changes who is a member, or how that is dealt with.
    pub fn draw_of_members(names: &[String], random: &mut Random) -> Fault {
        // as `draw_kind` numbers them: kills and starts, splits and their end, stops, fencing, losses of power
        const KINDS: [u64; 20] = [0, 2, 2, 5, 5, 6, 6, 7, 7, 7, 11, 12, 15, 15, 19, 28, 29, 30, 31, 47];
        match random.between(0, 5) {
            0 if random.chance(50) => Fault::RestartOf(some(names, 50, random)),
            0 => Fault::FenceLag(if random.chance(50) { random.between(0, 50_000) } else { 0 }),
            _ => Fault::draw_kind(random.pick(&KINDS).copied().unwrap_or(0), names, random),
        }
    }

    /// Draws one that has a service migrate, or that may meet a migration.
    pub fn draw_of_machines(configuration: &Configuration, names: &[String], random: &mut Random) -> Fault {
        match random.between(0, 9) {
            0..=4 => Fault::Wish(Wish::draw_migration(configuration, random)),
            5 => Fault::RestartOf(some(names, 85, random)),
            6 => Fault::Wish(Wish::draw(configuration, random)),
            _ => Fault::draw_of_members(names, random),
        }
    }

    fn draw_kind(kind: u64, names: &[String], random: &mut Random) -> Fault {
        match kind {
            0 | 1 => Fault::Kill,
            2 | 3 => Fault::Start,
            4 => Fault::PowerCycle,
            5 => Fault::Isolate,
            6 => {
                let parts = (1..).map(NodeId).zip(names).map(|(id, _)| (id, u32::from(random.chance(50))));
                Fault::Split(parts.collect(), random.clone())
            }
            7 => Fault::Heal,
            8 => Fault::Break(random.pick(&demo::RESOURCES).copied().unwrap_or("WEB")),
            9 => {
                let (hangs, fence_fails) = (random.between(0, 3), random.between(0, 40));
                Fault::Agents { hangs, fence_fails, fails: random.between(0, 5) }
            }
            10 => {
                let on = random.chance(50);
                Fault::Standby { on, until_restart: random.chance(30) }
            }
            11 => Fault::Shutdown { escalate: random.chance(10) },
            12 => Fault::Restart,
            13 => {
                let score = random.between(0, 200);
                Fault::Prefer { host: random.between(1, 3), score }
            }
            14 if random.chance(30) => Fault::GoOn,
            14 => Fault::Hang,
            15 => {
                let target = random.pick(names).cloned().unwrap_or_default();
                Fault::Fence { target, action: if random.chance(50) { "off" } else { "reboot" } }
            }
            16 => {
                let (dampening, value) = (random.between(0, 3000), random.between(0, 100));
                Fault::Attribute { dampening, value, preference: random.between(1, 20) }
            }
            17 | 18 => Fault::CleanUp { only_failed: random.chance(50) },
            later => Fault::draw_second(later, names, random),
        }
    }

    /// Kinds that came later.
    fn draw_second(kind: u64, names: &[String], random: &mut Random) -> Fault {
        match kind {
            19 | 20 => Fault::DieWithin(random.between(1, 200)),
            21 => Fault::PowerCycleOf(some(names, 50, random)),
            22 | 23 => Fault::Crash(random.between(0, 5000)),
            24 => {
                let losses = [Loss::Some, Loss::All, Loss::Nothing];
                let loss = random.pick(&losses).copied().unwrap_or_default();
                Fault::Messages { loss, delay: random.between(1, 500) }
            }
            25 => Fault::DiskFull(random.chance(50)),
            26 => Fault::Maintenance(random.chance(50)),
            27 => Fault::TargetRole(if random.chance(50) { "Stopped" } else { "Started" }),
            28 => Fault::FenceDevices { fail: if random.chance(50) { 100 } else { 0 } },
            29 => Fault::ConfirmDown,
            30 => Fault::Blink(random.between(0, 3000)),
            31 => Fault::HangFor(random.between(0, 10_000)),
            later => Fault::draw_third(later, names, random),
        }
    }

    /// Kinds that came last.
    fn draw_third(kind: u64, names: &[String], random: &mut Random) -> Fault {
        match kind {
            32 | 33 => Fault::Pause(random.between(100, 40_000)),
            34 => {
                let jump = random.between(500, 7_200_000) as i64;
                Fault::Clock(if random.chance(50) { -jump } else { jump })
            }
            35 | 36 => Fault::Disk(Damage::LastWriteLost),
            37 => Fault::Disk(Damage::Torn),
            38 => Fault::Disk(Damage::Old(random.between(2, 5) as usize)),
            39..=42 => Fault::Mark,
            43 | 44 => Fault::Move(random.between(1, names.len() as u64)),
            45 => Fault::MoveDone,
            46 => Fault::BreakAll,
            47 | 48 => Fault::Outage(some(names, 60, random), random.between(1000, 30_000)),
            49..=52 => Fault::Ticket(random.chance(50)),
            53..=59 => Fault::Quirk(random.pick(&Quirk::ALL).copied().unwrap_or_default()),
            60 => Fault::Upgrade,
            _ => Fault::Count(random.between(1, 5)),
        }
    }
}

fn some(names: &[String], percent: u64, random: &mut Random) -> Vec<String> {
    names.iter().filter(|_| random.chance(percent)).cloned().collect()
}
