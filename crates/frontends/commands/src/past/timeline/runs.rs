//! When each node ran, and how each run ended, according to its own log.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::rc::Rc;

use super::entry::Entry;
use crate::past::messages::Message;

/// Lines of one start may be out of order by so many milliseconds, because some files have whole seconds.
const DISORDER: u64 = 2000;

/// A new `pacemakerd` finds the running daemons within so many milliseconds.
const TAKEOVER: u64 = 5000;

/// They start in this order, so the start of a layer that is already up begins a new run.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Layer {
    #[default]
    Host,
    Corosync,
    Pacemaker,
}

#[derive(Default)]
pub(super) struct Run {
    pub first_ms: u64,
    /// The last sign of life.
    pub last_ms: u64,
    /// When the next run began.
    pub next_ms: Option<u64>,
    /// Otherwise the log begins in the middle of it.
    pub has_start: bool,
    pub has_booted: bool,
    is_leaving: bool,
    /// When its shutdown was complete.
    pub shutdown_ms: Option<u64>,
    /// The highest layer that came up, and since when it is on record.
    layer: (Layer, u64),
}

impl Run {
    /// Whether the cluster was running on the node, and started again without a shutdown.
    pub fn has_crashed(&self) -> bool {
        self.next_ms.is_some() && self.layer.0 > Layer::Host && !self.is_leaving && self.shutdown_ms.is_none()
    }

    fn is_ended_by(&self, layer: Layer, entry: &Entry) -> bool {
        match entry.message {
            // several lines show one boot
            Message::Booted { .. } if self.has_booted && self.layer.0 == Layer::Host => false,
            Message::Booted { within_ms } => {
                !self.has_start || self.first_ms + within_ms.max(DISORDER) <= entry.time_ms
            }
            _ => layer <= self.layer.0 && self.layer.1 + DISORDER < entry.time_ms,
        }
    }
}

#[derive(Default)]
pub(super) struct Runs {
    all: BTreeMap<Rc<str>, Vec<Run>>,
    /// From the first line of Pacemaker to the last line of the host.
    spans: BTreeMap<Rc<str>, RangeInclusive<u64>>,
}

impl Runs {
    pub fn of(entries: &[Entry]) -> Runs {
        let mut runs = Runs::default();
        for (position, entry) in entries.iter().enumerate() {
            let is_resumed = || {
                let mut later = super::entry::near(entries, position, 0, TAKEOVER).iter();
                later.any(|it| it.message == Message::Resumed && it.host == entry.host)
            };
            if entry.message != Message::Started || !is_resumed() {
                runs.add(entry);
            }
        }
        runs
    }

    fn add(&mut self, entry: &Entry) {
        let ((layer, is_start), now) = (layer(&entry.message), entry.time_ms);
        let own = self.all.entry(entry.host.clone()).or_default();
        if own.last().is_none_or(|it| is_start && it.is_ended_by(layer, entry)) {
            own.last_mut().into_iter().for_each(|it| it.next_ms = Some(now));
            own.push(Run { first_ms: now, has_start: is_start, ..Run::default() });
        }
        let Some(run) = own.last_mut() else { return };
        run.last_ms = now;
        run.has_booted |= matches!(entry.message, Message::Booted { .. });
        if layer > run.layer.0 {
            run.layer = (layer, now);
        }
        run.is_leaving |= entry.message.is_shutdown_request() && entry.node() == &*entry.host;
        if matches!(entry.message, Message::Stopped | Message::CorosyncStopped) {
            run.shutdown_ms.get_or_insert(now);
        }
        if let Some(first) =
            self.spans.get(&entry.host).map(|it| *it.start()).or((layer == Layer::Pacemaker).then_some(now))
        {
            self.spans.insert(entry.host.clone(), first..=now);
        }
    }

    /// The nodes with a log of Pacemaker.
    pub fn nodes(&self) -> impl Iterator<Item = &str> {
        self.spans.keys().map(|it| &**it)
    }

    pub fn span(&self, node: &str) -> Option<&RangeInclusive<u64>> {
        self.spans.get(node)
    }

    pub fn covers(&self, node: &str, time_ms: u64) -> bool {
        self.span(node).is_some_and(|it| it.contains(&time_ms))
    }

    /// The last run that had begun by then.
    pub fn at(&self, node: &str, time_ms: u64) -> Option<&Run> {
        let own = self.all.get(node)?;
        own[..own.partition_point(|it| it.first_ms <= time_ms)].last()
    }

    pub fn before(&self, node: &str, run: &Run) -> Option<&Run> {
        self.at(node, run.first_ms.checked_sub(1)?)
    }
}

/// The layer that a message shows to be up, and whether it is its start.
fn layer(message: &Message) -> (Layer, bool) {
    use Message::*;
    let layer = match message {
        HostAlive | Booted { .. } => Layer::Host,
        CorosyncStarted
        | CorosyncStopped
        | CorosyncDied
        | Paused { .. }
        | TokenLost { .. }
        | Ring { .. }
        | TokenLate { .. }
        | Announced
        | Unannounced => Layer::Corosync,
        _ => Layer::Pacemaker,
    };
    (layer, matches!(message, Booted { .. } | CorosyncStarted | Started))
}
