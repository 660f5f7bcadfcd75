//! What a run is made of, drawn from its seed before it begins.

use std::fmt;

use super::fault::{Edition, Fault};
use super::remote::RemoteFault;
use super::wish::Wish;
use crate::configuration::Configuration;
use crate::sabotage::Sabotage;
use random::Random;

/// Seeds from this one on mean long runs, with 64 to 320 faults.
const LONG_FROM: u64 = 1_000_000_000;

/// A run.
#[derive(Clone, Debug)]
pub struct Plan {
    pub hosts: u32,
    pub configuration: Configuration,
    /// A host that loses power keeps the others from hearing each other until the membership has noticed.
    pub rings_stand_still: bool,
    pub surroundings: Surroundings,
    /// Pauses between the starts of the hosts, in milliseconds.
    pub starts: Vec<u64>,
    pub steps: Vec<Step>,
    /// A decision that is made wrongly on purpose.
    pub planted: Option<Sabotage>,
    /// The only protocol level that the daemons speak, whatever their release.
    pub level: Option<u16>,
    /// Each node is recorded and replayed beside itself.
    pub is_replayed: bool,
}

/// How fast everything is, in milliseconds.
#[derive(Clone, Debug, Default)]
pub struct Surroundings {
    pub reboot_after: u64,
    pub losses_noticed_after: u64,
    pub delay: u64,
    pub fence_lag: u64,
    pub longest_agent: u64,
}

/// A fault, and how long nothing happens after it.
#[derive(Clone, Debug)]
pub struct Step {
    pub host: String,
    pub fault: Fault,
    pub pause: u64,
}

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {:?}, then {} ms", self.host, self.fault, self.pause)
    }
}

impl Plan {
    /// Any cluster of two to seven hosts, with any of the configurations and all kinds of faults. The last four
    /// editions take turns.
    #[must_use]
    pub fn draw(seed: u64) -> Plan {
        let edition =
            [Edition::Remotes, Edition::Wishes, Edition::Members, Edition::Machines][(seed % 4) as usize];
        Plan { is_replayed: matches!(seed % 512, 32 | 161 | 290 | 419), ..Plan::of_edition(edition, seed) }
    }

    /// What a seed means in an edition.
    #[must_use]
    pub fn of_edition(edition: Edition, seed: u64) -> Plan {
        if edition == Edition::Demo {
            let hosts = if seed.is_multiple_of(5) { 5 } else { 3 };
            let configuration = Configuration::demo(seed.is_multiple_of(3));
            return Plan::new(hosts, configuration).with_faults(seed, 15, 8000, edition);
        }
        let mut random = Random::new(seed ^ 0x91a4);
        let hosts = random.pick(&[2, 3, 3, 3, 3, 4, 5, 5, 6, 7]).copied().unwrap_or(3);
        let faults = random.pick(&[8, 15, 15, 25, 40]).copied().unwrap_or(15);
        let pause = random.pick(&[1000, 4000, 8000, 8000, 30_000]).copied().unwrap_or(8000);
        let (faults, pause) = if seed >= LONG_FROM { (8 * faults, 2 * pause) } else { (faults, pause) };
        let configuration = Configuration::draw(edition, hosts, &mut random);
        let mut plan = Plan::new(hosts, configuration);
        plan.rings_stand_still = random.chance(50);
        plan.with_faults(seed, faults, pause, edition)
    }

    /// Five hosts with fifty resources for some four hours, with a fault every ten minutes on average.
    #[must_use]
    pub fn large(seed: u64) -> Plan {
        Plan::new(5, Configuration::large()).with_faults(seed, 24, 1_200_000, Edition::Hosts)
    }

    fn new(hosts: u32, configuration: Configuration) -> Plan {
        Plan {
            hosts,
            configuration,
            rings_stand_still: false,
            surroundings: Surroundings::default(),
            starts: Vec::new(),
            steps: Vec::new(),
            planted: None,
            level: None,
            is_replayed: false,
        }
    }

    /// So many faults of an edition, with pauses of at most so many milliseconds.
    fn with_faults(mut self, seed: u64, faults: u32, pause: u64, edition: Edition) -> Plan {
        let random = &mut Random::new(seed ^ 0x5eed);
        self.surroundings = Surroundings::draw(random);
        if matches!(edition, Edition::Wishes | Edition::Machines) {
            self.surroundings.longest_agent *= 3;
        }
        self.starts = (0..self.hosts).map(|_| random.between(0, 500)).collect();
        let names: Vec<String> = (1..=self.hosts).map(|id| format!("node{id}")).collect();
        let step = |_| Step {
            host: random.pick(&names).cloned().unwrap_or_default(),
            fault: match random.pick(&self.configuration.remotes) {
                _ if edition == Edition::Wishes && random.chance(70) => {
                    Fault::Wish(Wish::draw(&self.configuration, random))
                }
                Some(remote) if random.chance(30) => Fault::Remote(remote.name, RemoteFault::draw(random)),
                _ if edition == Edition::Machines => {
                    Fault::draw_of_machines(&self.configuration, &names, random)
                }
                _ if edition == Edition::Members && random.chance(70) => {
                    Fault::draw_of_members(&names, random)
                }
                _ if edition == Edition::Members => Fault::Wish(Wish::draw(&self.configuration, random)),
                _ => Fault::draw(edition, &names, random),
            },
            pause: match edition >= Edition::Members && random.chance(50) {
                // within a join round, or between an order and its answer
                true => random.between(0, 3 * self.surroundings.delay),
                false => random.between(0, pause),
            },
        };
        self.steps = (0..faults).map(step).collect();
        self
    }

    /// With a mistake in the cluster.
    #[must_use]
    pub fn planting(self, planted: Sabotage) -> Plan {
        Plan { planted: Some(planted), is_replayed: false, ..self }
    }

    /// A seed from the lists of regressions and injected bugs. The interlock's messages would shift its random delays, and it
    /// would no longer hit the same race, so it runs at the protocol level before them.
    #[must_use]
    pub fn of_listed_seed(edition: Edition, seed: u64) -> Plan {
        Plan { level: Some(2), ..Plan::of_edition(edition, seed) }
    }

    /// The fewest faults with which it still fails, as far as leaving out some at a time can tell.
    #[must_use]
    pub fn shrink(&self, fails: impl Fn(&Plan) -> bool) -> Plan {
        let with = |steps: &[Step]| Plan { steps: steps.to_vec(), ..self.clone() };
        with(&shrink(&self.steps, |steps| fails(&with(steps))))
    }
}

/// Leaves out halves, quarters, … and at last single steps, as long as the rest still fails.
pub(crate) fn shrink<T: Clone>(steps: &[T], fails: impl Fn(&[T]) -> bool) -> Vec<T> {
    let mut best = steps.to_vec();
    let mut size = best.len().div_ceil(2);
    while size > 0 {
        let mut at = 0;
        while at < best.len() {
            let mut fewer = best.clone();
            fewer.drain(at..(at + size).min(best.len()));
            if fails(&fewer) { best = fewer } else { at += size }
        }
        size /= 2;
    }
    best
}

impl Surroundings {
    fn draw(random: &mut Random) -> Surroundings {
        Surroundings {
            reboot_after: random.between(2000, 20_000),
            losses_noticed_after: if random.chance(50) { random.between(0, 10_000) } else { 0 },
            delay: random.between(1, 40),
            fence_lag: if random.chance(50) { random.between(0, 15_000) } else { 0 },
            longest_agent: random.between(20, 3000),
        }
    }
}
