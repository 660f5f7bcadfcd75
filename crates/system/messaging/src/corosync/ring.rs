//! The thread that reads Corosync's counters for [`super::pings`] and [`super::hurry`]. Times are milliseconds.

use std::collections::BTreeMap;
use std::sync::PoisonError;
use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::thread::sleep;
use std::time::{Duration, Instant};

use cluster::NodeId;
use cluster::ring::{DEFAULT_QUORUM_DEVICE_TIMEOUT, RingEvent, RingTimes};

use super::ffi::{self, Code};
use super::hurry::{Hurry, Sample, Step};
use super::keys::Keys;
use super::pings::{Pace, Pings};
use super::{Shared, dlm};

/// How often the timeouts are read again.
const REREAD: Duration = Duration::from_secs(20);

/// Between two samples while the ring is hurried.
const SAMPLE: Duration = Duration::from_millis(15);

/// knet's limit.
const LINKS: u8 = 8;

/// The node's order to hurry the ring of `hosts`.
pub(super) struct Order {
    pub hosts: Vec<NodeId>,
    pub without: Vec<NodeId>,
}

struct Settings {
    times: RingTimes,
    join: u64,
    quorum_delay: u64,
    links: Vec<u8>,
    pace: Pace,
    has_dlm: bool,
    read_at: Instant,
}

pub(super) struct RingWatch {
    keys: Keys,
    /// Corosync 2 has neither these nor knet.
    statistics: Option<Keys>,
    local: NodeId,
    hosts: BTreeMap<NodeId, Pings>,
    looked_at: Instant,
}

impl RingWatch {
    pub fn open(cmap: &'static ffi::Cmap, local: NodeId) -> Result<RingWatch, Code> {
        let (keys, statistics) = (Keys::open(cmap)?, Keys::statistics(cmap)?);
        Ok(RingWatch { keys, statistics, local, hosts: BTreeMap::new(), looked_at: Instant::now() })
    }

    pub fn token(&self) -> Option<u64> {
        self.keys.number("runtime.config.totem.token")
    }

    /// Runs until the engine is closed. The other threads report the loss of Corosync.
    pub fn run(mut self, shared: &Shared, orders: &Receiver<Order>, tell: impl Fn(RingEvent)) {
        let mut known: Option<Settings> = None;
        while !shared.wakers[0].is_closed() {
            let is_due = known.as_ref().is_none_or(|known| known.read_at.elapsed() > REREAD);
            if is_due && let Some(settings) = self.settings() {
                if known.as_ref().is_none_or(|known| known.times != settings.times) {
                    shared.token.store(settings.times.token, Ordering::Relaxed);
                    tell(RingEvent::Times(settings.times));
                }
                if known.as_ref().map_or(0, |known| known.quorum_delay) != settings.quorum_delay {
                    tell(RingEvent::QuorumDevice { timeout: settings.quorum_delay });
                }
                if settings.has_dlm != known.is_some_and(|known| known.has_dlm) {
                    tell(RingEvent::Dlm { runs: settings.has_dlm });
                }
                *shared.dead_links.lock().unwrap_or_else(PoisonError::into_inner) =
                    self.dead_links(&settings.links);
                shared.echo.set_times(settings.times, settings.quorum_delay);
                shared.has_quorum_device.store(settings.quorum_delay > 0, Ordering::Relaxed);
                known = Some(settings);
            }
            let Some(settings) = known.as_ref().filter(|known| !known.links.is_empty()) else {
                sleep(super::SIGN_OF_LIFE);
                continue;
            };
            let pauses = self.hosts.values().map(|pings| pings.pause(settings.pace));
            let pause = pauses.min().unwrap_or(settings.pace.period);
            match orders.recv_timeout(Duration::from_millis(pause).saturating_sub(self.looked_at.elapsed())) {
                Ok(order) => {
                    if let Err(reason) = self.hurry(&order, settings, shared, &tell) {
                        tell(RingEvent::NotHurried { reason: reason.to_owned() });
                    }
                }
                Err(RecvTimeoutError::Timeout) => self.look(pause, settings, shared, &tell),
                Err(RecvTimeoutError::Disconnected) => return,
            }
        }
    }

    fn settings(&self) -> Option<Settings> {
        let totem = |name: &str| self.keys.number(&format!("runtime.config.totem.{name}"));
        let is_knet = self.statistics.is_some()
            && self.keys.text("totem.transport").is_none_or(|transport| transport == "knet");
        let interval = |link| {
            // the interval of a link stays behind when the link is removed
            self.keys.text(&format!("nodelist.node.0.ring{link}_addr"))?;
            Some((link, totem(&format!("interface.{link}.knet_ping_interval"))?))
        };
        let (links, intervals): (Vec<u8>, Vec<u64>) =
            (0..LINKS).filter(|_| is_knet).filter_map(interval).unzip();
        let pace = Pace::of(intervals.into_iter().max().unwrap_or(0), links.len());
        let silence = (!links.is_empty()).then_some(pace.silence);
        let times =
            RingTimes { token: self.token()?, consensus: totem("consensus")?, hold: totem("hold")?, silence };
        let quorum_delay = self.keys.text("quorum.device.model").map_or(0, |_| {
            self.keys.number("quorum.device.sync_timeout").unwrap_or(DEFAULT_QUORUM_DEVICE_TIMEOUT)
        });
        let has_dlm = dlm::is_seen_here();
        Some(Settings {
            times,
            quorum_delay,
            join: totem("join")?,
            links,
            pace,
            has_dlm,
            read_at: Instant::now(),
        })
    }

    fn dead_links(&self, links: &[u8]) -> Vec<(NodeId, u8)> {
        let Some(statistics) = self.statistics.as_ref().filter(|_| links.len() > 1) else {
            return Vec::new();
        };
        let mut found = Vec::new();
        for host in self.hosts.keys() {
            let is_dead = |link: &&u8| {
                statistics.number(&format!("stats.knet.node{host}.link{link}.connected")) == Some(0)
            };
            let dead = Vec::from_iter(links.iter().filter(is_dead).map(|link| (*host, *link)));
            if dead.len() < links.len() {
                found.extend(dead);
            }
        }
        found
    }

    fn look(&mut self, waited: u64, settings: &Settings, shared: &Shared, tell: &impl Fn(RingEvent)) {
        let peers: Vec<NodeId> =
            shared.peers().iter().map(|peer| peer.id).filter(|id| *id != self.local).collect();
        self.hosts.retain(|host, _| peers.contains(host));
        for host in peers {
            let pings = self.hosts.entry(host).or_default();
            pings.use_links(&settings.links);
            let read = |link| packets(self.statistics.as_ref()?, host, link, "total");
            pings.look(host, waited, settings.pace, read).into_iter().for_each(tell);
        }
        self.looked_at = Instant::now();
    }

    fn hurry(
        &mut self,
        order: &Order,
        settings: &Settings,
        shared: &Shared,
        tell: &impl Fn(RingEvent),
    ) -> Result<(), &'static str> {
        const UNREADABLE: &str = "Corosync's counters cannot be read";
        if dlm::runs().map_err(|_| "Corosync does not say whether DLM runs")? {
            return Err("DLM runs");
        }
        let begun = Instant::now();
        let first = self.sample(order, settings, begun).ok_or(UNREADABLE)?;
        self.check(order, shared)?;
        let RingTimes { token, hold, .. } = settings.times;
        let quiet = order.without.iter().filter_map(|host| self.hosts.get(host)).map(Pings::quiet).max();
        let token_age = quiet.unwrap_or(0) + elapsed(self.looked_at) + settings.pace.rest + hold;
        let mut hurry = Hurry::new(first, settings.join, token.saturating_sub(token_age));
        while elapsed(begun) < settings.times.timeout() && !shared.wakers[0].is_closed() {
            sleep(SAMPLE);
            self.look(elapsed(self.looked_at).min(settings.pace.period), settings, shared, tell);
            if !order.without.iter().all(|host| self.hosts.get(host).is_some_and(Pings::is_silent)) {
                return Err("the host is responding again");
            }
            match hurry.step(self.sample(order, settings, begun).ok_or(UNREADABLE)?) {
                Step::Wait => {}
                Step::Gather => self.force_gather()?,
                Step::Conclude => return self.force_gather(),
                Step::Over => return Ok(()),
            }
        }
        Err("another host does not answer")
    }

    /// The ring must still be the one that the node means, and keep quorum.
    fn check(&self, order: &Order, shared: &Shared) -> Result<(), &'static str> {
        let status = |host: &NodeId| self.keys.text(&format!("runtime.members.{host}.status"));
        let is_as_meant = |host| (status(host).as_deref() == Some("joined")) == order.hosts.contains(host);
        if !self.hosts.keys().all(is_as_meant) {
            return Err("the membership has changed already");
        }
        let entry = |index: usize, name: &str| self.keys.number(&format!("nodelist.node.{index}.{name}"));
        let is_lost = |id: u64| order.without.iter().any(|host| u64::from(host.0) == id);
        let lost =
            (0..).map_while(|index| Some((index, entry(index, "nodeid")?))).filter(|(_, id)| is_lost(*id));
        let votes: u64 = lost.map(|(index, _)| entry(index, "quorum_votes").unwrap_or(1)).sum();
        let quorum = shared.board.details().ok_or("the votes are not known")?;
        let stays = u64::from(quorum.total_votes) >= u64::from(quorum.needed_votes) + votes;
        stays.then_some(()).ok_or("the other hosts have too few votes for quorum")
    }

    /// The state's counters are read last, as close to a write as can be.
    fn sample(&self, order: &Order, settings: &Settings, begun: Instant) -> Option<Sample> {
        let statistics = self.statistics.as_ref()?;
        let counter = |name: &str| statistics.number(&format!("stats.srp.{name}"));
        let survivors =
            order.hosts.iter().filter(|host| **host != self.local && !order.without.contains(host));
        let sum = |host: &NodeId| -> Option<u64> {
            settings.links.iter().map(|link| packets(statistics, *host, *link, "data")).sum()
        };
        Some(Sample {
            packets: survivors.map(sum).collect::<Option<_>>()?,
            joins_received: counter("memb_join_rx")?,
            joins_sent: counter("memb_join_tx")?,
            commits: counter("commit_entered")?,
            gathers: counter("gather_entered")?,
            at: elapsed(begun),
        })
    }

    fn force_gather(&self) -> Result<(), &'static str> {
        self.keys.set(c"runtime.force_gather", c"yes").map_err(|_| "Corosync refuses runtime.force_gather")
    }
}

fn packets(statistics: &Keys, host: NodeId, link: u8, kind: &str) -> Option<u64> {
    statistics.number(&format!("stats.knet.node{host}.link{link}.rx_{kind}_packets"))
}

fn elapsed(since: Instant) -> u64 {
    u64::try_from(since.elapsed().as_millis()).unwrap_or(u64::MAX)
}
