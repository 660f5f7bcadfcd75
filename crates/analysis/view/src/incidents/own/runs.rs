//! The events of each node, divided into the runs of its daemon, and the starts of these runs.

use std::collections::BTreeMap;

use api::Event;
use api::events::{Data, End, Position, Start, View};

use super::order::{self, Moment, just_after, just_before};
use super::{clocks, legacy};
use crate::incidents::Context;

pub(super) struct Entry<'e> {
    pub event: &'e Event,
    pub data: Data<'e>,
    pub position: Option<Position<'e>>,
    /// Equal for the records of one event.
    pub id: usize,
    /// It lacks a position, and another node seems to have recorded it first.
    pub is_repeat: bool,
    /// When its writer recorded it, and when it happened, on the common clock.
    pub seen_ms: u64,
    pub at: Moment,
}

impl<'e> Entry<'e> {
    fn new(event: &'e Event) -> Entry<'e> {
        let (data, position, seen_ms) = (Data::of(event), Position::of(event), event.time_ms);
        Entry { event, data, position, id: 0, is_repeat: false, seen_ms, at: (seen_ms, 0) }
    }

    /// From its writer's clock to the common one.
    pub fn corrected(&self, time: u64) -> u64 {
        time.saturating_add_signed(self.seen_ms.wrapping_sub(self.event.time_ms).cast_signed())
    }

    /// An excerpt, or a record of 0.4.0, shows a start only in a node's first view.
    pub fn is_start(&self) -> bool {
        match &self.data {
            Data::View(view) => view.came.contains(&&*self.event.node),
            other => matches!(other, Data::Started(_)),
        }
    }
}

/// A view as one member has recorded it, with its times on the common clock.
pub(super) struct Membership<'e> {
    pub at: Moment,
    pub view: View<'e>,
    /// At its end. A quorum device can vote later than the view begins.
    pub has_quorum: bool,
}

/// From the start of a daemon to its end, or the part of that which is on record.
#[derive(Default)]
pub(super) struct Run<'e> {
    pub node: &'e str,
    pub entries: Vec<Entry<'e>>,
    pub views: Vec<Membership<'e>>,
    /// Its first event, and its last sign of life.
    pub from: Moment,
    pub until: u64,
    /// It ends with events that it has sent to others, so the daemon has gone on.
    pub is_excerpt: bool,
    /// It has not ended, according to the latest CIB.
    pub is_running: bool,
    /// Its start is on record.
    pub has_start: bool,
    /// How it ended, if it has recorded that.
    pub exit: Option<End>,
    pub has_lost_corosync: bool,
}

impl<'e> Run<'e> {
    /// Derives the other fields from the entries, once those have their order.
    fn summarize(&mut self) {
        self.from = self.entries.first().map_or((0, 0), |it| it.at);
        for it in &self.entries {
            self.until = it.seen_ms;
            self.has_start |= it.is_start();
            match &it.data {
                Data::View(view) => {
                    let mut view = view.clone();
                    view.lost
                        .iter_mut()
                        .flat_map(|it| &mut it.last_heard_ms)
                        .for_each(|ms| *ms = it.corrected(*ms));
                    // Corosync reports a loss and an arrival as two views
                    let is_brief = |last: &&mut Membership<'_>| it.at.0.abs_diff(last.at.0) < super::MIN_SKEW;
                    if let Some(last) = self.views.last_mut().filter(is_brief) {
                        last.has_quorum |= view.is_quorate && view.lost.is_empty();
                    }
                    self.views.push(Membership { at: it.at, has_quorum: view.is_quorate, view });
                }
                Data::Quorum(has) => self.views.last_mut().into_iter().for_each(|it| it.has_quorum = *has),
                Data::Exiting { end, has_lost_corosync, .. } => {
                    (self.exit, self.has_lost_corosync) = (Some(*end), *has_lost_corosync)
                }
                _ => {}
            }
        }
    }

    /// The view that was current at this moment, if any, and all later ones.
    pub fn views_from(&self, at: Moment) -> &[Membership<'e>] {
        &self.views[self.views.partition_point(|it| it.at <= at).saturating_sub(1)..]
    }

    /// The entries before this moment, and the others.
    pub fn split_at(&self, at: Moment) -> (&[Entry<'e>], &[Entry<'e>]) {
        self.entries.split_at(self.entries.partition_point(|it| it.at < at))
    }
}

/// The start of a daemon, with its times on the common clock.
pub(super) struct Launch {
    pub at: Moment,
    pub start: Start,
    /// Otherwise only other nodes have recorded it.
    pub is_own: bool,
}

#[derive(Default)]
pub(super) struct Runs<'e> {
    /// Oldest first.
    pub of_node: BTreeMap<&'e str, Vec<Run<'e>>>,
    /// By node, oldest first.
    pub launches: BTreeMap<String, Vec<Launch>>,
    /// Messages that belong to no run, such as those of a daemon before it has started.
    pub remarks: Vec<Entry<'e>>,
}

impl<'e> Runs<'e> {
    pub fn new(events: impl IntoIterator<Item = &'e Event>, context: &Context) -> Runs<'e> {
        let mut entries = Vec::from_iter(events.into_iter().map(Entry::new));
        let is_old = entries.iter().any(|it| it.position.is_none() && it.data != Data::Other);
        if is_old {
            legacy::correct_clocks(&mut entries);
        }
        let (placed, unplaced): (Vec<_>, Vec<_>) = entries.into_iter().partition(|it| it.position.is_some());
        let (mut all, mut runs) = (divide(placed), Runs::default());
        match is_old {
            true => all.extend(legacy::divide(unplaced)),
            false => runs.remarks = unplaced,
        }
        let count = order::identify(&mut all);
        clocks::align(&mut all);
        if is_old {
            legacy::convert(&mut all);
        }
        order::arrange(&mut all, count);
        all.iter_mut().for_each(Run::summarize);
        all.sort_by_key(|it| it.from);
        all.into_iter().for_each(|it| runs.of_node.entry(it.node).or_default().push(it));
        runs.launches = runs.recorded_launches();
        for (node, own) in &mut runs.of_node {
            let launches = runs.launches.entry((*node).to_owned()).or_default();
            complete(own, launches);
            if let Some(last) = own.last_mut().filter(|it| it.exit.is_none() && !it.is_excerpt) {
                let has_successor = launches.last().is_some_and(|it| it.at.0 > last.until);
                last.is_running = !has_successor && context.nodes.get(*node) == Some(&true);
            }
        }
        runs
    }

    fn recorded_launches(&self) -> BTreeMap<String, Vec<Launch>> {
        // by the node and its own time of the start
        let mut found: BTreeMap<(&str, u64), Launch> = BTreeMap::new();
        for (run, entry) in self.all().flat_map(|run| run.entries.iter().map(move |it| (run, it))) {
            let Data::Started(start) = &entry.data else { continue };
            let before = self.around(run.node, just_before(run.from)).0.and_then(|it| it.entries.last());
            let corrected = corrected(start, entry, before.unwrap_or(entry));
            let at = (corrected.started_ms, i64::MIN).min(just_before(entry.at));
            found.insert((run.node, start.started_ms), Launch { at, start: corrected, is_own: true });
        }
        for run in self.all() {
            // a daemon has started after its predecessor was lost, and before it came
            let (mut lost, mut came, mut view_at) = (BTreeMap::new(), BTreeMap::new(), None);
            for entry in &run.entries {
                if let Data::View(view) = &entry.data {
                    // an excerpt lacks the joins that its receiver has, so an earlier arrival may be that of an earlier daemon
                    if run.is_excerpt {
                        came.clear();
                    }
                    lost.extend(view.lost.iter().map(|it| (&*it.node, entry.at)));
                    came.extend(view.came.iter().map(|it| (*it, entry.at)));
                    view_at = Some(entry.at);
                }
                let Data::Joined(joined) = &entry.data else { continue };
                for start in &joined.starts {
                    let latest = just_before(came.get(&*start.node).copied().or(view_at).unwrap_or(entry.at));
                    let launch = found.entry((&start.node, start.started_ms)).or_insert_with(|| {
                        let clock = self.clock_of(&start.node, entry);
                        let earliest = lost.get(&*start.node).map_or((0, 0), |it| just_after(*it));
                        let start = corrected(start, clock, clock);
                        Launch { at: earliest.max((start.started_ms, 0)), start, is_own: false }
                    });
                    launch.at = launch.at.min(latest);
                }
                came.retain(|node, _| !joined.members.contains(node));
            }
        }
        let mut all = BTreeMap::<String, Vec<Launch>>::new();
        for ((node, _), mut it) in found {
            it.start.last_alive_ms = it.start.last_alive_ms.map(|time| time.min(it.at.0));
            it.start.booted_ms.take_if(|_| it.start.started_ms.abs_diff(it.at.0) > super::LAG);
            all.entry(node.to_owned()).or_default().push(it);
        }
        all.values_mut().for_each(|it| it.sort_by_key(|it| it.at));
        all
    }

    /// The node's last entry before this one. Without any, its clock is taken to be that of the writer.
    pub fn clock_of<'a>(&'a self, node: &str, entry: &'a Entry<'e>) -> &'a Entry<'e> {
        self.around(node, entry.at).0.and_then(|it| it.split_at(entry.at).0.last()).unwrap_or(entry)
    }

    pub fn all(&self) -> impl Iterator<Item = &Run<'e>> {
        self.of_node.values().flatten()
    }

    /// The runs of a node that had begun at this moment, and the later ones.
    pub fn split_at(&self, node: &str, at: Moment) -> (&[Run<'e>], &[Run<'e>]) {
        let runs = self.of_node.get(node).map_or(&[][..], Vec::as_slice);
        runs.split_at(runs.partition_point(|it| it.from <= at))
    }

    /// The last run of a node that had begun at this moment, and the one after it.
    pub fn around(&self, node: &str, at: Moment) -> (Option<&Run<'e>>, Option<&Run<'e>>) {
        let (before, after) = self.split_at(node, at);
        (before.last(), after.first())
    }

    pub fn alive_at(&self, at: Moment) -> impl Iterator<Item = &Run<'e>> {
        let runs = self.of_node.keys().filter_map(move |node| self.around(node, at).0);
        runs.filter(move |it| it.until >= at.0 || it.is_running)
    }

    /// The first start of a node's daemon after this moment.
    pub fn launch_after(&self, node: &str, at: Moment) -> Option<&Launch> {
        let all = self.launches.get(node)?;
        all.get(all.partition_point(|it| it.at <= at))
    }
}

/// `clock` and `before`: entries with the clocks of the new daemon and of its predecessor.
fn corrected(start: &Start, clock: &Entry<'_>, before: &Entry<'_>) -> Start {
    Start {
        started_ms: clock.corrected(start.started_ms),
        booted_ms: start.booted_ms.map(|it| clock.corrected(it)),
        last_alive_ms: start.last_alive_ms.map(|it| before.corrected(it)),
        ..start.clone()
    }
}

/// One run for each incarnation, or for each range of it that excerpts cover.
fn divide(mut entries: Vec<Entry<'_>>) -> Vec<Run<'_>> {
    fn daemon<'e>(it: &Entry<'e>) -> (&'e str, Option<&'e str>) {
        (&it.event.node, it.position.map(|it| it.incarnation))
    }
    let excerpt = |it: &Entry<'_>| it.position.and_then(|it| it.excerpt);
    entries.sort_by_key(|it| (daemon(it), it.event.sequence, excerpt(it)));
    entries.dedup_by_key(|it| (daemon(it), it.event.sequence));
    let (mut runs, mut reached) = (Vec::<Run<'_>>::new(), 0_u64);
    for entry in entries {
        let (range, sequence) = (excerpt(&entry), entry.event.sequence);
        let (first, last) = range.unwrap_or((sequence, sequence));
        let goes_on = runs.last().is_some_and(|it| {
            let is_covered = range.is_none() && !it.is_excerpt || first <= reached.saturating_add(1);
            daemon(&it.entries[0]) == daemon(&entry) && is_covered
        });
        reached = if goes_on { reached.max(last) } else { last };
        runs.extend((!goes_on).then(|| Run { node: &entry.event.node, ..Run::default() }));
        if let Some(run) = runs.last_mut() {
            run.is_excerpt = range.is_some();
            run.entries.push(entry);
        }
    }
    runs
}

/// Lets the runs of a node and its recorded starts add to each other.
fn complete(runs: &mut [Run<'_>], launches: &mut Vec<Launch>) {
    for index in 1..runs.len() {
        let [before, run] = &mut runs[index - 1..=index] else { continue };
        if !run.has_start || before.is_excerpt || run.is_excerpt {
            continue;
        }
        let first_view = run.views.first().map_or(run.from, |it| it.at);
        let mut next = launches.partition_point(|it| it.at <= first_view);
        if launches[..next].last().is_none_or(|it| it.at <= before.from) {
            let start = Start { node: run.node.to_owned(), started_ms: run.from.0, ..Start::default() };
            launches.insert(next, Launch { at: just_before(run.from), start, is_own: false });
            next += 1;
        }
        let start = &mut launches[next - 1].start;
        before.until = before.until.max(start.last_alive_ms.unwrap_or(0).min(run.from.0));
        start.last_alive_ms = Some(before.until);
        let is_leaving =
            |it: &Entry<'_>| matches!(it.data, Data::ShutdownRequested { node, .. } if node == run.node);
        if start.previous == End::Unknown {
            let assumed = || if before.entries.iter().any(is_leaving) { End::Unknown } else { End::Abrupt };
            start.previous = before.exit.unwrap_or_else(assumed);
        }
    }
}
