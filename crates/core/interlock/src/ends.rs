//! K10: the ends of cluster nodes that a daemon remembers, whether or not it is trusted.
//!
//! A closed node starts nothing before it has been in a round with quorum. Such a round raises the stored number of each of its
//! members. So the end still holds if a majority has the numbers that were known with it. A confirmation needs no majority:
//! the administrator keeps that host off.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::record::{Presence, Record, Standing};
use crate::table::{Fencing, Table};
use crate::{Host, Summary};

/// By node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Ends(BTreeMap<Host, End>);

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
struct End {
    /// `None` while the node is only being fenced.
    record: Option<Record>,
    /// This daemon's pending fencings of it, by id.
    fencings: BTreeMap<String, Fencing>,
    /// A number that each node had while the end held.
    numbers: BTreeMap<Host, u64>,
    /// The members of this daemon's last round that had been in no round with the node since its end.
    witnesses: BTreeSet<u32>,
}

/// What the members of a join round remember of one absent node.
#[derive(Default)]
pub(crate) struct Recalled {
    /// Only if enough members bear it out.
    pub record: Option<Record>,
    pub fencings: BTreeMap<String, Fencing>,
}

impl Ends {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes over what the table of the member `own` says at the end of a round. `number`: see [`crate::Gate::end_round`].
    pub fn remember(&mut self, table: &Table, own: u32, number: u64) {
        let nodes = || table.hosts.iter().filter(|(host, _)| !host.is_remote());
        for (host, record) in
            nodes().filter(|(host, it)| **host != Host::Node(own) && (number > 0 || it.is_confirmed))
        {
            let is_closed = record.standing == Standing::Closed && table.sources().all(|it| it.0 != host);
            let mut fencings = table.fencings.clone();
            fencings.retain(|_, it| it.owner == own && it.target == *host);
            if is_closed || !fencings.is_empty() {
                let end = End {
                    record: is_closed.then(|| record.without_pending()),
                    fencings,
                    numbers: nodes().map(|(host, it)| (host.clone(), it.number)).collect(),
                    witnesses: [own].into(),
                };
                self.0.insert(host.clone(), end);
            } else if record.standing != Standing::Unseen {
                self.0.remove(host);
            }
        }
        if number > 0 {
            self.note_number(own, number);
        }
    }

    pub fn record_mut(&mut self, host: &Host) -> Option<&mut Record> {
        self.0.get_mut(host)?.record.as_mut()
    }

    /// A member has this number, and has been in no other round since it joined.
    pub fn note_number(&mut self, member: u32, number: u64) {
        for end in self.0.values_mut().filter(|it| it.witnesses.contains(&member)) {
            end.numbers.insert(Host::Node(member), number);
        }
    }

    pub fn fencings(&mut self) -> impl Iterator<Item = (&String, &mut Fencing)> {
        self.0.values_mut().flat_map(|it| &mut it.fencings)
    }

    pub fn may_have_cut_off(&self, node: &Host) -> bool {
        let end = self.0.get(node);
        end.is_some_and(|it| !it.fencings.is_empty() || it.record.as_ref().is_some_and(|it| it.is_cut_off))
    }

    pub fn forget(&mut self, is_meant: impl Fn(&Record) -> bool) {
        self.0.retain(|_, it| !it.record.as_ref().is_some_and(&is_meant));
    }

    /// The result of a fencing whose table is gone.
    pub fn finish_fencing(&mut self, id: &str, succeeded: bool) {
        for end in self.0.values_mut() {
            if let Some(fencing) = end.fencings.remove(id).filter(|it| succeeded && it.counts()) {
                let mut table = Table::default();
                table.hosts.insert(fencing.target.clone(), Record::new(Standing::Open, Presence::UNKNOWN));
                table.fenced(&fencing);
                end.record = table.hosts.remove(&fencing.target);
            }
        }
        self.0.retain(|_, it| it.record.is_some() || !it.fencings.is_empty());
    }

    /// Returns what holds of the absent nodes, and the ends that a later round may still bear out. `nodes`: the size of the cluster.
    pub fn recall(summaries: &BTreeMap<u32, &Summary>, nodes: usize) -> (BTreeMap<Host, Recalled>, Ends) {
        let (mut recalled, mut kept) = (BTreeMap::<Host, Recalled>::new(), Ends::default());
        for (holder, summary) in summaries {
            for (host, end) in &summary.ends.0 {
                if matches!(host, Host::Node(id) if summaries.contains_key(id))
                    || end.is_refuted(host, summaries)
                {
                    continue;
                }
                let witnesses = end.witnesses_among(host, summaries);
                let is_confirmed = end.record.as_ref().is_some_and(|it| it.is_confirmed);
                // with two nodes, no third one can have the holder closed, so the other would have to fence it first
                if is_confirmed || witnesses.len() * 2 > nodes || nodes == 2 && witnesses.contains(holder) {
                    let all = recalled.entry(host.clone()).or_default();
                    all.fencings.extend(end.fencings.clone());
                    match (&mut all.record, &end.record) {
                        (Some(known), Some(record)) => known.merge(record, Presence::weakest),
                        (known, record) => *known = known.take().or(record.clone()),
                    }
                } else if end.record.is_some()
                    && kept.0.get(host).is_none_or(|it| it.witnesses.len() < witnesses.len())
                {
                    kept.0.insert(host.clone(), End { fencings: BTreeMap::new(), witnesses, ..end.clone() });
                }
            }
        }
        (recalled, kept)
    }
}

impl End {
    /// A round with the ended node has a higher number than that node had. A member without a number has lost its disk.
    fn witnesses_among(&self, ended: &Host, summaries: &BTreeMap<u32, &Summary>) -> BTreeSet<u32> {
        let known = |host: &Host| self.numbers.get(host).copied().unwrap_or(0);
        let is_unchanged = |id: u32, number| (1..=known(&Host::Node(id)).max(known(ended))).contains(&number);
        summaries.iter().filter(|(id, it)| is_unchanged(**id, it.number)).map(|(id, _)| *id).collect()
    }

    /// A member has seen the node after another boot, or has found something there that this end does not know.
    fn is_refuted(&self, ended: &Host, summaries: &BTreeMap<u32, &Summary>) -> bool {
        let Some(record) = &self.record else { return false };
        summaries.values().filter_map(|it| it.table.hosts.get(ended)).any(|other| match other.standing {
            // a confirmation needs no boot id: see `Summary::doubt_confirmation`
            Standing::Open => other.boot != record.boot && !record.is_confirmed,
            _ => other.claimed().any(|it| record.get(it) == Presence::ABSENT),
        })
    }
}
