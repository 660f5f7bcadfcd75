//! The threads of the host service that watch the cluster, exchange the ledger, and deliver. Each peer and each receiver has its
//! own, and the disk has one too, so that none that hangs holds up another.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::incidents::{Condition, History, Nodes, Observed, Tracker, Trouble};
use super::{Job, Ledger, Message, Receivers, decode, delivery, ledger, seconds};
use crate::fleet::Fleet;
use crate::wire::Request;
use crate::{Places, facts, files};

const TICK: Duration = Duration::from_secs(1);

/// Between two assessments. After a slow one, the pause is `REST` times as long as it took.
const PERIOD: Duration = Duration::from_secs(2);
const REST: u32 = 5;
const MAX_PERIOD: Duration = Duration::from_secs(30);

/// The leader reports to each peer so often, and counts as lost after `LEASE`. The others report once in `IDLE`.
const HEARTBEAT: Duration = Duration::from_secs(3);
const LEASE: Duration = Duration::from_secs(10);
const IDLE: Duration = Duration::from_secs(60);

/// Another host tries to deliver a message after this time, once for each host before it.
const HANDOVER: Duration = Duration::from_secs(15);

/// The pauses between two attempts.
const RETRIES: std::ops::Range<Duration> = Duration::from_secs(10)..Duration::from_secs(300);

/// How much a node knows. The best one leads.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Quality {
    /// The cluster was stopped here on purpose, or is starting.
    #[default]
    Stopped,
    /// The daemon does not answer, or its view is stale.
    Blind,
    NoQuorum,
    Full,
}

/// The cluster, as this node sees it.
#[derive(Debug, Default)]
pub struct View {
    pub services: Vec<Observed>,
    pub nodes: Nodes,
}

/// The assessment of `status`, which only the commands have. Each call must end within seconds.
pub trait Observer: History {
    fn quality(&mut self) -> Quality;
    /// `None` if the daemon does not answer.
    fn view(&mut self) -> Option<View>;
}

/// What two hosts tell each other.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Exchange {
    host: String,
    /// Its quality, if it leads.
    leads: Option<Quality>,
    receivers: Receivers,
    ledger: Ledger,
}

#[derive(Default)]
struct Shared {
    fleet: Option<Fleet>,
    cluster: String,
    /// The hosts of the other nodes.
    peers: Vec<String>,
    receivers: Receivers,
    ledger: Ledger,
    quality: Quality,
    leads: bool,
    /// When the host service started.
    began: Option<Instant>,
    /// When the watching thread last came round.
    watched: Option<Instant>,
    /// The receivers at the time of the last assessment.
    served: Receivers,
    /// The peers that lead, and when they last said so.
    leaders: BTreeMap<String, (Quality, Instant)>,
    /// The receivers that a peer has reached.
    reached: BTreeSet<String>,
}

fn shared() -> MutexGuard<'static, Shared> {
    static SHARED: LazyLock<Mutex<Shared>> = LazyLock::new(Mutex::default);
    SHARED.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    fn host(&self) -> &str {
        self.fleet.as_ref().map_or("", |it| &it.identity().name)
    }

    fn is_needed(&self) -> bool {
        self.fleet.is_some() && self.receivers.all().next().is_some()
    }

    fn exchange(&self) -> Exchange {
        let is_alive = self.watched.is_some_and(|it| it.elapsed() < MAX_PERIOD * 2);
        let leads = (self.leads && is_alive).then_some(self.quality);
        Exchange {
            host: self.host().to_owned(),
            leads,
            receivers: self.receivers.clone(),
            ledger: self.ledger.clone(),
        }
    }

    fn take(&mut self, theirs: Exchange) {
        self.receivers.merge(&theirs.receivers);
        let reached = self.ledger.merge(&theirs.ledger, seconds());
        self.reached.extend(reached);
        if self.quality == Quality::Full || theirs.leads == Some(Quality::Full) {
            self.ledger.withdraw_doubts();
        }
        match theirs.leads {
            Some(quality) => self.leaders.insert(theirs.host, (quality, Instant::now())),
            None => self.leaders.remove(&theirs.host),
        };
    }

    /// A leader stays until one with a better view appears. Of two equal ones, the first by name stays.
    fn elect(&mut self, quality: Quality) -> bool {
        let mut others = self.leaders.iter().filter(|it| it.1.1.elapsed() < LEASE);
        let yields = others.any(|(host, (theirs, _))| {
            *theirs > quality || *theirs == quality && (!self.leads || **host < *self.host())
        });
        // after a boot, the ledger is old until the peers have answered, and would repeat their messages
        let is_new = self.began.is_some_and(|it| it.elapsed() < LEASE);
        (self.quality, self.leads, self.watched) =
            (quality, quality > Quality::Stopped && !yields && !is_new, Some(Instant::now()));
        self.leads
    }
}

pub(super) fn answer(theirs: Exchange) -> Exchange {
    let mut shared = shared();
    shared.take(theirs);
    shared.exchange()
}

/// The receivers that get a message if something happens now. Empty unless this host watches.
pub(super) fn served() -> Receivers {
    let shared = shared();
    if shared.leads { shared.served.clone() } else { Receivers::default() }
}

/// Runs as long as the host service. Without a receiver, it only looks for one.
pub fn watch(places: &Places, mut observer: impl Observer) {
    let stored = files::load(&ledger::path(places)).ok().flatten().unwrap_or_default();
    shared().ledger.merge(&stored, seconds());
    shared().began = Some(Instant::now());
    let (mut threads, mut tracker) = (BTreeMap::<String, JoinHandle<()>>::new(), Tracker::default());
    loop {
        threads.retain(|_, it| !it.is_finished());
        start_threads(places, &mut threads);
        let (began, is_needed) = (Instant::now(), shared().is_needed());
        let quality = if is_needed { observer.quality() } else { Quality::Stopped };
        if shared().elect(quality) {
            assess(&mut observer, &mut tracker, quality);
        } else {
            tracker = Tracker::default();
        }
        thread::sleep(if quality == Quality::Full {
            (began.elapsed() * REST).clamp(PERIOD, MAX_PERIOD)
        } else {
            PERIOD
        });
    }
}

fn start_threads(places: &Places, threads: &mut BTreeMap<String, JoinHandle<()>>) {
    let (peers, receivers) = {
        let shared = shared();
        let peers = shared.peers.iter().filter(|_| shared.receivers != Receivers::default());
        (Vec::from_iter(peers.cloned()), Vec::from_iter(shared.receivers.all().map(|it| it.0.clone())))
    };
    let mut start = |kind: &str, name: String, work: fn(&Places, &str)| {
        let (key, places) = (format!("{kind} {name}"), places.clone());
        if !threads.contains_key(&key)
            && let Ok(thread) = thread::Builder::new().spawn(move || work(&places, &name))
        {
            threads.insert(key, thread);
        }
    };
    start("disk", String::new(), |places, _| store(places));
    peers.into_iter().for_each(|it| start("peer", it, |_, host| exchange(host)));
    receivers.into_iter().for_each(|it| start("receiver", it, deliver));
}

fn assess(observer: &mut impl Observer, tracker: &mut Tracker, quality: Quality) {
    let view = if quality == Quality::Blind { Some(blind_view()) } else { observer.view() };
    let (Some(view), now) = (view, seconds()) else { return };
    // reading the history takes time, so it holds no lock
    let mut records = shared().ledger.records.clone();
    let entries = tracker.step(&mut records, &view.services, &view.nodes, observer, now);
    let mut shared = shared();
    shared.ledger.merge(&Ledger { records, messages: Vec::new() }, now);
    shared.served = shared.receivers.clone();
    if !entries.is_empty() {
        let (node, cluster) = (shared.host().to_owned(), shared.cluster.clone());
        let pending = shared.receivers.all().map(|it| it.0.clone()).collect();
        let message =
            Message { id: format!("{node}-{}", crate::now()), at: now, cluster, node, entries, pending };
        tracing::info!("notification: {}", message.subject());
        shared.ledger.messages.push(message);
        shared.ledger.prune(now);
    }
}

fn blind_view() -> View {
    let shared = shared();
    let text = format!(
        "the cluster manager on {} has no current view of the cluster, and no other node has reported one",
        shared.host()
    );
    let trouble =
        Trouble { key: "blind".to_owned(), text, advice: "run 'systole status' on each node".to_owned() };
    let service = |name: &String| Observed {
        name: name.clone(),
        condition: Condition::Unknown,
        trouble: Some(trouble.clone()),
        ..Observed::default()
    };
    View {
        services: shared
            .ledger
            .records
            .iter()
            .filter(|(name, record)| !record.is_removed && !super::incidents::is_task(name))
            .map(|it| service(it.0))
            .collect(),
        ..View::default()
    }
}

/// Keeps the files and the shared state the same.
fn store(places: &Places) {
    let (mut on_disk, mut stored, mut looked) = (Receivers::default(), Ledger::default(), None::<Instant>);
    loop {
        if let Ok(read) = Receivers::load(places) {
            let has_left = read == Receivers::default() && on_disk != read;
            let mut shared = shared();
            if has_left {
                *shared = Shared::default();
            }
            shared.receivers.merge(&read);
            on_disk = read;
        }
        let (receivers, ledger) = {
            let shared = shared();
            (shared.receivers.clone(), shared.ledger.clone())
        };
        if receivers != Receivers::default() && looked.is_none_or(|it| it.elapsed() > LEASE) {
            looked = Some(Instant::now());
            find_peers(places);
        }
        // a disk that is full or read-only is a finding of its own
        if receivers != on_disk {
            on_disk = Receivers::change(places, |it| it.merge(&receivers)).unwrap_or(on_disk);
        }
        if ledger != stored && files::save(&ledger::path(places), &ledger).is_ok() {
            stored = ledger;
        }
        let reached = std::mem::take(&mut shared().reached);
        delivery::note(places, |it| reached.contains(it) || receivers.get(it).is_none(), None);
        thread::sleep(TICK);
    }
}

fn find_peers(places: &Places) {
    let (Ok(fleet), Ok(conf)) = (Fleet::open(places), places.read_corosync_conf()) else { return };
    let hosts = facts::nodes(places).into_iter().filter_map(|it| fleet.host_of(&it));
    let peers = hosts.filter(|it| *it != fleet.identity().name).collect();
    let mut shared = shared();
    (shared.fleet, shared.peers, shared.cluster) =
        (Some(fleet), peers, conf.cluster_name().unwrap_or_default().to_owned());
}

/// Ends when the host is no peer any more.
fn exchange(host: &str) {
    let (mut last, mut theirs) = (None::<Instant>, None::<Exchange>);
    loop {
        let Some((fleet, own)) = ({
            let shared = shared();
            shared
                .fleet
                .clone()
                .filter(|_| shared.peers.iter().any(|it| it == host))
                .map(|it| (it, shared.exchange()))
        }) else {
            return;
        };
        let has_news =
            theirs.as_ref().is_some_and(|it| it.ledger != own.ledger || it.receivers != own.receivers);
        let pause = if has_news {
            TICK
        } else if own.leads.is_some() {
            HEARTBEAT
        } else {
            IDLE
        };
        if last.is_none_or(|it| it.elapsed() >= pause) {
            last = Some(Instant::now());
            theirs = fleet
                .ask(host, &Request::Notify(Job::Exchange(Box::new(own))))
                .and_then(|it| decode(&it))
                .ok();
            theirs.iter().for_each(|it| shared().take(it.clone()));
        }
        thread::sleep(TICK / 4);
    }
}

/// Ends when the receiver is removed. Its messages go out in their order.
fn deliver(places: &Places, name: &str) {
    let (mut first_seen, mut retry) = (BTreeMap::<String, Instant>::new(), None::<(Instant, Duration)>);
    let mut tried = None;
    loop {
        thread::sleep(TICK / 2);
        let state = shared();
        let Some(target) = state.receivers.get(name).cloned() else { return };
        let pending = Vec::from_iter(state.ledger.messages.iter().filter(|it| it.pending.contains(name)));
        first_seen.retain(|id, _| pending.iter().any(|it| it.id == *id));
        pending.iter().for_each(|it| _ = first_seen.entry(it.id.clone()).or_insert_with(Instant::now));
        let is_mine = |message: &Message| {
            let earlier =
                state.peers.iter().filter(|it| ***it < *state.host() && **it != message.node).count();
            message.node == state.host()
                || first_seen[&message.id].elapsed() >= HANDOVER * (earlier as u32 + 1)
        };
        let due = Vec::from_iter(pending.iter().copied().take_while(|it| is_mine(it)).cloned());
        drop(state);
        // a new message, or a change of the receiver, is worth a new attempt
        retry.take_if(|_| due.is_empty());
        let attempt = (due.last().map(|it| it.id.clone()), target.clone());
        if due.is_empty()
            || retry.is_some_and(|(at, pause)| at.elapsed() < pause) && tried.as_ref() == Some(&attempt)
        {
            continue;
        }
        tried = Some(attempt);
        let send = |message: &Message| {
            delivery::send(places, name, &target, message).inspect_err(
                |error| tracing::warn!(receiver = name, %error, "a notification could not be delivered"),
            )
        };
        let finish = |done: &[Message]| {
            for it in
                shared().ledger.messages.iter_mut().filter(|it| done.iter().any(|done| done.id == it.id))
            {
                it.pending.remove(name);
            }
        };
        let pause = retry.map_or(RETRIES.start, |it| (it.1 * 2).min(RETRIES.end));
        retry = (!delivery::in_order(&due, send, finish)).then(|| (Instant::now(), pause));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_node_with_the_best_view_leads() {
        let leads = |own, other, silent_for| {
            let heard = Instant::now().checked_sub(silent_for).unwrap();
            Shared { leaders: [("peer".to_owned(), (other, heard))].into(), ..Shared::default() }.elect(own)
        };
        assert!(
            !leads(Quality::Full, Quality::Full, Duration::ZERO)
                && !leads(Quality::NoQuorum, Quality::Full, Duration::ZERO)
        );
        assert!(
            leads(Quality::Full, Quality::NoQuorum, Duration::ZERO)
                && leads(Quality::NoQuorum, Quality::Full, LEASE)
        );
        assert!(!leads(Quality::Stopped, Quality::Full, LEASE));
    }

    #[test]
    fn a_host_that_has_just_started_waits_for_its_peers() {
        let leads =
            |age| Shared { began: Instant::now().checked_sub(age), ..Shared::default() }.elect(Quality::Full);
        assert!(!leads(Duration::ZERO) && leads(LEASE));
    }
}
