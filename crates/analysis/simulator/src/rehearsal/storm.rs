//! Storms: failures of a user's cluster at random moments, overlapping each other and the cluster's recovery. Each is repaired
//! after a while, so at the end every service should be back without an administrator.

use std::fmt;

use cluster::Input;

use super::{Failure, Outcome, Part, Rehearsal, SLICE, Verdict, Watch};
use crate::scenario::Narrator;
use crate::shrink::shrink;
use random::Random;

/// Faults of one storm.
const FAULTS: usize = 6;

/// Milliseconds until a fenced host has booted.
const BOOT: u64 = 60_000;

/// Something that goes wrong for a while.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// Milliseconds since the storm began.
    at: u64,
    /// Milliseconds until it is repaired.
    lasts: u64,
    kind: Kind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Kind {
    Failure(Failure),
    /// The daemon is killed, and its supervisor starts it again.
    Crash(String),
    /// An administrator stops the cluster on a host, and starts it again.
    Restart(String),
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let seconds = self.lasts / 1000;
        match &self.kind {
            Kind::Failure(failure @ Failure::Service(_)) => write!(f, "{failure}"),
            Kind::Failure(failure) => write!(f, "{failure} for {seconds} s"),
            Kind::Crash(host) => write!(f, "Systole is killed on {host}"),
            Kind::Restart(host) => write!(f, "the cluster is stopped on {host} for {seconds} s"),
        }
    }
}

/// A line of a storm's timeline.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moment {
    /// Milliseconds since the storm began.
    pub at: u64,
    /// It happens to the cluster; all else is what the cluster does.
    pub is_fault: bool,
    pub text: String,
}

/// How a storm ended.
#[derive(Clone, Debug)]
pub struct Aftermath {
    pub outcome: Outcome,
    pub timeline: Vec<Moment>,
}

impl Aftermath {
    /// Nothing ran twice, and every service is back.
    #[must_use]
    pub fn is_survived(&self) -> bool {
        self.outcome.verdict == Verdict::Survives
    }
}

impl Rehearsal {
    /// The faults of a seed for this cluster.
    #[must_use]
    pub fn storm(&self, seed: u64) -> Vec<Fault> {
        let random = &mut Random::new(seed);
        let hosts: Vec<&String> = self.members().map(|host| &host.name).collect();
        // hosts fail as often as services, however many of those there are
        let repairable = self.failures().into_iter().filter(|it| !matches!(it, Failure::Carrier(_)));
        let (services, others): (Vec<_>, Vec<_>) =
            repairable.partition(|failure| matches!(failure, Failure::Service(_)));
        let mut at = 0;
        let mut draw = || {
            let host = String::clone(random.pick(&hosts)?);
            let (kind, lasts) = match (random.between(0, 9), random.between(5, 120) * 1000) {
                (0, _) => (Kind::Crash(host), SLICE),
                (1, lasts) => (Kind::Restart(host), lasts),
                (2..=4, _) => (Kind::Failure(random.pick(&services)?.clone()), 0),
                (_, lasts) => {
                    (Kind::Failure(random.pick(&others)?.clone()), lasts + self.base.conditions.noticed_after)
                }
            };
            let fault = Fault { at, lasts, kind };
            let longest = if random.chance(40) { 15 } else { 180 };
            at += random.between(1, longest) * 1000;
            Some(fault)
        };
        (0..FAULTS).filter_map(|_| draw()).collect()
    }

    /// The fewest of these faults that the cluster does not survive.
    #[must_use]
    pub fn minimise(&self, faults: &[Fault]) -> Vec<Fault> {
        shrink(faults, |fewer| !self.weather(fewer).is_survived())
    }

    /// Plays faults on a copy of the cluster.
    #[must_use]
    pub fn weather(&self, faults: &[Fault]) -> Aftermath {
        let mut cluster = self.clone();
        (cluster.world.is_silent, cluster.world.reboot_after) = (false, Some(BOOT));
        let mut storm = Storm::begin(cluster);
        let mut agenda = Vec::new();
        for fault in faults {
            agenda.extend([(fault.at, Turn::Begin, fault), (fault.at + fault.lasts, Turn::End, fault)]);
            if matches!(fault.kind, Kind::Failure(Failure::Cut(_) | Failure::Link(_))) {
                agenda.push((fault.at + self.base.conditions.noticed_after, Turn::Noticed, fault));
            }
        }
        agenda.sort_by_key(|(at, ..)| *at);
        for (at, turn, fault) in agenda {
            if !storm.run_until(at) {
                break;
            }
            match turn {
                Turn::Begin => storm.strike(fault),
                Turn::Noticed => storm.cluster.split(),
                Turn::End => storm.repair(&fault.kind),
            }
            storm.watch.look(&storm.cluster);
        }
        storm.end()
    }
}

enum Turn {
    Begin,
    /// The membership has noticed that a host is cut off.
    Noticed,
    End,
}

/// A storm under way.
struct Storm {
    cluster: Rehearsal,
    begun: u64,
    watch: Watch,
    narrator: Narrator,
    timeline: Vec<Moment>,
}

impl Storm {
    fn begin(cluster: Rehearsal) -> Storm {
        let (begun, watch) = (cluster.world.time, Watch::begin(&cluster));
        Storm { cluster, begun, watch, narrator: Narrator::default(), timeline: Vec::new() }
    }

    /// False if something has happened that never may.
    fn run_until(&mut self, at: u64) -> bool {
        let time = at.saturating_sub(self.now());
        self.cluster.run(&mut self.watch, time);
        self.cluster.can_continue()
    }

    fn now(&self) -> u64 {
        self.cluster.world.time - self.begun
    }

    fn strike(&mut self, fault: &Fault) {
        self.note(fault.to_string());
        let world = &mut self.cluster.world;
        match &fault.kind {
            Kind::Failure(failure) => self.cluster.strike(failure),
            Kind::Crash(host) => world.crash(host),
            Kind::Restart(host) => world.step(world.id(host), Input::Shutdown { escalate: false }),
        }
    }

    fn repair(&mut self, kind: &Kind) {
        match kind {
            Kind::Failure(Failure::Service(_)) => {}
            Kind::Failure(failure) => {
                self.note(format!("{} is repaired", failure.name()));
                self.cluster.undo(failure);
            }
            Kind::Crash(host) | Kind::Restart(host) => self.cluster.world.start(host),
        }
    }

    /// Hosts that are still off are switched on, and the cluster has its time.
    fn end(mut self) -> Aftermath {
        // a fencing that is under way may take down a host that has just come back
        for _ in 0..3 {
            if !self.run_until(self.now() + BOOT) {
                break;
            }
            for host in self.cluster.stopped_hosts() {
                self.repair(&Kind::Failure(Failure::Power(host)));
            }
        }
        let base = &self.cluster.base;
        let patience = base.patience + base.catalog.parts.values().map(Part::interval).max().unwrap_or(0);
        self.cluster.settle(&mut self.watch, patience);
        self.narrate();
        let mut outcome = self.cluster.judge(&self.watch);
        if let Some(doubt) = self.cluster.quorum_doubt(&outcome) {
            outcome.make_unknown(doubt);
        }
        Aftermath { outcome, timeline: self.timeline }
    }

    fn note(&mut self, text: String) {
        self.narrate();
        self.timeline.push(Moment { at: self.now(), is_fault: true, text });
    }

    fn narrate(&mut self) {
        let news = self.narrator.news(&self.cluster.world).into_iter();
        self.timeline.extend(news.map(|(at, text)| Moment { at: at - self.begun, is_fault: false, text }));
    }
}
