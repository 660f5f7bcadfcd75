//! Puts the messages of all logs on one clock, each line once, under the names of the nodes.

mod collector;
mod order;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use view::incidents::Context;

use self::collector::{Collector, Logged, MAX_MESSAGES};
use super::entry::Entry;
use super::skew;
use crate::past::evidence::Evidence;
use crate::past::inputs::Digest;
use crate::past::log::{self, Clocks, Stamp};
use crate::past::messages::Message;
use crate::past::messages::results::{Reported, Witness};
use crate::past::names;
use crate::past::newest::Newest;
use crate::past::report::Report;

pub(super) const MAX_HOSTS: usize = 1024;

/// The times of one line in two files differ by at most so many milliseconds.
const COPY: u64 = 2000;

/// So many inputs of one name, or results of one call, are tried as the time of a line.
const MAX_CANDIDATES: usize = 20;

/// The names and clocks of the hosts.
pub(super) struct Hosts {
    clocks: Clocks,
    nodes: BTreeMap<Rc<str>, Rc<str>>,
    /// By node.
    ahead_ms: BTreeMap<Rc<str>, i64>,
    /// By how much the time of a line may be off.
    pub precision_ms: u64,
}

impl Hosts {
    pub fn node<'h>(&'h self, host: &'h str) -> &'h str {
        self.nodes.get(host).map_or(host, |it| it)
    }

    pub fn time_ms(&self, host: &str, stamp: Stamp) -> u64 {
        self.corrected(self.node(host), self.clocks.time_ms(stamp))
    }

    /// From a node's clock to the common one.
    pub fn corrected(&self, node: &str, time_ms: u64) -> u64 {
        time_ms.saturating_add_signed(-self.ahead_ms.get(node).unwrap_or(&0))
    }
}

/// Oldest first. `saved`: the time of the newest CIB.
pub(super) fn read(
    report: &Report,
    digest: &Digest,
    saved: Option<i64>,
    evidence: &mut Evidence<'_>,
    context: &mut Context,
    unknown: &mut Vec<String>,
) -> (Vec<Entry>, Hosts) {
    let reference = digest.snapshots.iter().rev().find_map(|it| Some(it.input.as_ref()?.time)).or(saved);
    let mut collector = Collector::new();
    let mut clocks = log::read(report, reference, |line| collector.read(line) | evidence.read(line));
    let (kept, hints) = collector.finish();
    hints.apply(context);
    clocks.calibrate(anchors(&kept, digest));
    unknown.extend(clocks.unknown());
    unknown.extend(kept.dropped().map(|it| {
        let day = crate::clock::day(clocks.time_ms(it));
        format!("what the logs say up to {day}: only their newest {MAX_MESSAGES} events are read")
    }));
    let nodes = nodes(&kept, digest, unknown);
    let mut hosts = Hosts { clocks, nodes, ahead_ms: BTreeMap::new(), precision_ms: 0 };
    let mut entries = without_copies(kept, &mut hosts);
    hosts.ahead_ms = skew::ahead(&entries, hosts.precision_ms);
    unknown.extend(hosts.ahead_ms.iter().map(|(node, ahead_ms)| skew::warning(node, *ahead_ms)));
    for entry in &mut entries {
        entry.time_ms = hosts.corrected(&entry.host, entry.time_ms);
        entry.earliest_ms = entry.time_ms;
    }
    order::sort(&mut entries);
    (entries, hosts)
}

fn without_copies(kept: Newest<Logged>, hosts: &mut Hosts) -> Vec<Entry> {
    let key =
        |stamp: Stamp, it: &Logged| (it.hash, hosts.nodes[&it.host].clone(), hosts.clocks.time_ms(stamp));
    let mut best = BTreeMap::new();
    for (stamp, logged) in kept.items() {
        let own = (logged.source, logged.pass);
        let origin = best.entry(key(*stamp, logged)).or_insert(own);
        *origin = own.min(*origin);
    }
    let mut entries = Vec::new();
    for (stamp, logged) in kept.into_items() {
        let (hash, host, time_ms) = key(stamp, &logged);
        let copies = best
            .range((hash, host.clone(), time_ms.saturating_sub(COPY))..=(hash, host.clone(), time_ms + COPY));
        // in one file, a copy has the same time
        let is_better = |(key, origin): (&(_, _, u64), &(_, u32))| {
            origin.0 < logged.source || key.2 == time_ms && *origin < (logged.source, logged.pass)
        };
        if copies.take(MAX_CANDIDATES).any(is_better) {
            continue;
        }
        if !stamp.has_fraction()
            && matches!(logged.message, Message::Result(_) | Message::Began { .. } | Message::Fenced { .. })
        {
            hosts.precision_ms = 1000;
        }
        // summer time may have begun between the two lines
        let boot = logged
            .previous
            .map(|it| Message::Booted { within_ms: time_ms.saturating_sub(hosts.clocks.time_ms(*it)) });
        entries.push(Entry {
            time_ms,
            earliest_ms: time_ms,
            host,
            message: boot.unwrap_or(logged.message),
            is_logged: true,
        });
    }
    entries
}

/// Lines whose time is also known in epoch seconds. They give the year and the zone.
fn anchors(kept: &Newest<Logged>, digest: &Digest) -> Vec<(Stamp, i64)> {
    fn call(it: &Reported) -> (&str, &str, Option<u32>) {
        (&it.operation.resource, &it.operation.node, it.call)
    }
    let saved =
        digest.snapshots.iter().filter_map(|it| it.input.as_ref()).map(|it| ((&*it.name, "", None), it.time));
    let done = digest.operations.values().map(|it| (call(&it.result), it.ended.cast_signed()));
    let (known, mut anchors) = (BTreeSet::from_iter(saved.chain(done)), Vec::new());
    for (stamp, logged) in kept.items() {
        let key = match &logged.message {
            Message::Calculated { input, .. } => (&**input, "", None),
            Message::Result(it) if it.call.is_some() => call(it),
            Message::Attribute { name, value, before: Some(_), .. }
                if name == "shutdown" || name.starts_with("last-failure-") =>
            {
                anchors.extend(value.parse::<u32>().ok().filter(|it| *it > 0).map(|it| (*stamp, it.into())));
                continue;
            }
            _ => continue,
        };
        anchors.extend(
            known.range((key, 1)..=(key, i64::MAX)).rev().take(MAX_CANDIDATES).map(|it| (*stamp, it.1)),
        );
    }
    anchors
}

/// The node of each host: one of a similar name, the one whose results it logs most often, or the only one that is left.
fn nodes(kept: &Newest<Logged>, digest: &Digest, unknown: &mut Vec<String>) -> BTreeMap<Rc<str>, Rc<str>> {
    let configured = || digest.snapshots.last().into_iter().flat_map(|it| &it.nodes);
    let named = kept.items().filter_map(|it| it.1.message.node());
    let known = BTreeSet::from_iter(named.chain(configured().map(|it| it.0.as_str())));
    // by host: how many results of each node it has logged, and the nodes that it has lost
    let mut signs = BTreeMap::<&Rc<str>, (BTreeMap<&str, usize>, BTreeSet<&str>)>::new();
    let mut members = BTreeSet::new();
    for (_, Logged { host, message, .. }) in kept.items() {
        let (votes, others) = signs.entry(host).or_default();
        match (message, message.node()) {
            (Message::Result(it), Some(node)) if it.witness == Witness::Controller => {
                *votes.entry(node).or_default() += 1
            }
            (Message::Gone(_) | Message::PeerGone(_), Some(node)) => _ = others.insert(node),
            _ => {}
        }
        members.extend((!matches!(message, Message::HostAlive | Message::Booted { .. })).then_some(host));
    }
    let mut found = BTreeMap::from_iter(signs.iter().filter_map(|(host, (votes, _))| {
        let most = || votes.iter().max_by_key(|it| it.1).map(|it| *it.0);
        Some((*host, names::node_of(host, &known).or_else(most)?))
    }));
    // otherwise a host may be a node that no line names
    let differ = configured().next().is_some() || found.keys().any(|it| names::node_of(it, &known).is_none());
    members.retain(|it| differ && !it.is_empty() && !found.contains_key(it));
    for host in members.iter().take(MAX_CANDIDATES) {
        let is_remote = |node: &str| configured().any(|it| it.0 == node && it.1.is_remote);
        let is_free = |node: &&str| {
            !found.values().any(|it| it == node) && !signs[host].1.contains(node) && !is_remote(node)
        };
        match Vec::from_iter(known.iter().copied().filter(is_free).take(MAX_CANDIDATES))[..] {
            [] => {}
            [node] if members.len() == 1 => {
                unknown.push(format!("which node the host {host} is: it is taken to be {node}"));
                found.insert(*host, node);
            }
            ref nodes => unknown.push(format!(
                "which node the host {host} is. If it is {}, an incident may be listed under both names",
                nodes.join(" or ")
            )),
        }
    }
    signs
        .keys()
        .map(|host| (Rc::clone(host), found.get(host).map_or_else(|| Rc::clone(host), |it| (*it).into())))
        .collect()
}
