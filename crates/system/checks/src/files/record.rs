//! What a host remembers of the last `service sync` of each file: which of the lines that name a host differed between the hosts.
//!
//! A place at which the hosts' files differ is a *slot*. It has the same name on all hosts that took part in the sync, and
//! gets a new name when its line changes. So two lines with the same slot are known to stand for each other, whichever
//! host sends, and a host that has missed a change does not have the new slot.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::lines::{self, Line};

/// The state directory of the host service.
pub(super) const DIRECTORY: &str = "/var/lib/systole/host";

/// Its name in the state directory of the host service. The number is the version of its format. A field with a default
/// can be added without a new version.
pub const FILE: &str = "sync-record-1.json";

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Record {
    /// By their paths, with all links resolved.
    pub files: BTreeMap<PathBuf, FileRecord>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FileRecord {
    /// The lines that named a host, in their order.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    lines: Vec<RecordedLine>,
    /// The slots in which only other hosts have a line.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) empty_slots: BTreeSet<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct RecordedLine {
    /// The text may have a password.
    digest: String,
    /// `None` if all hosts had this line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    slot: Option<String>,
}

/// What the record says about a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mark<'a> {
    Unrecorded,
    /// All hosts had it.
    Shared,
    /// It is this host's own line in this slot.
    Own(&'a str),
}

impl<'a> Mark<'a> {
    pub fn slot(self) -> Option<&'a str> {
        if let Mark::Own(slot) = self { Some(slot) } else { None }
    }
}

impl Record {
    /// This host's record, for the host checks. A damaged one counts as empty here, and `service sync` reports it.
    pub(crate) fn of_host() -> Record {
        let content = std::fs::read(Path::new(DIRECTORY).join(FILE)).unwrap_or_default();
        serde_json::from_slice(&content).unwrap_or_default()
    }
}

impl FileRecord {
    pub fn has_slots(&self) -> bool {
        !self.empty_slots.is_empty() || self.lines.iter().any(|it| it.slot.is_some())
    }
}

/// A mark for each line of the file as it is now.
pub(crate) fn marks<'a>(record: Option<&'a FileRecord>, lines: &[Line<'_>]) -> Vec<Mark<'a>> {
    let Some(record) = record.filter(|it| !it.lines.is_empty()) else {
        return vec![Mark::Unrecorded; lines.len()];
    };
    let mut recorded: BTreeMap<&str, VecDeque<Mark<'a>>> = BTreeMap::new();
    for line in &record.lines {
        let mark = line.slot.as_deref().map_or(Mark::Shared, Mark::Own);
        recorded.entry(&line.digest).or_default().push_back(mark);
    }
    let digests = Vec::from_iter(lines.iter().map(Line::digest));
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    digests.iter().for_each(|it| *counts.entry(it).or_default() += 1);
    // if one of several equal lines was added or deleted, the slots of the others are unknown
    recorded.retain(|digest, marks| {
        counts.get(digest) == Some(&marks.len()) || marks.iter().all(|it| *it == Mark::Shared)
    });
    let mark = |digest: &String| recorded.get_mut(digest.as_str()).and_then(VecDeque::pop_front);
    digests.iter().map(mark).map(|it| it.unwrap_or(Mark::Unrecorded)).collect()
}

/// The lines that name a host in one host's file after a sync.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Layout(pub(super) Vec<Placed>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Placed {
    pub digest: String,
    pub origin: Origin,
}

/// The numbers count the sender's lines from 0.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Origin {
    Copied(usize),
    /// The receiver's own line in the place of that one.
    Kept(usize),
    /// The receiver's own line, for which the sender has none; with its slot if it has one.
    Added(Option<String>),
}

/// The lines of the sender's file that name a host.
#[derive(Debug, Default)]
pub struct Sent {
    /// By their numbers, with their former slots.
    lines: BTreeMap<usize, RecordedLine>,
    empty_slots: BTreeSet<String>,
}

impl Sent {
    /// `hosts` is from [`lines::host_words`]. The lines of `ignored` settings need no record.
    pub fn of(
        content: &[u8],
        record: Option<&FileRecord>,
        hosts: &BTreeSet<String>,
        ignored: &[String],
    ) -> Sent {
        let all = if lines::is_text(content) && lines::may_name_host(content, record, hosts) {
            lines::split(content)
        } else {
            Vec::new()
        };
        let mut found = BTreeMap::new();
        for (at, (line, mark)) in all.iter().zip(marks(record, &all)).enumerate() {
            let names_host = mark != Mark::Unrecorded || !lines::named(&line.text, hosts).is_empty();
            if names_host && !line.is_ignored(ignored) {
                found
                    .insert(at, RecordedLine { digest: line.digest(), slot: mark.slot().map(str::to_owned) });
            }
        }
        Sent { lines: found, empty_slots: record.map(|it| it.empty_slots.clone()).unwrap_or_default() }
    }

    pub fn is_empty(&self) -> bool {
        self.lines.is_empty()
    }

    /// That of a host whose file has the same bytes.
    pub fn exact_copy(&self) -> Layout {
        let placed = |(at, line): (&usize, &RecordedLine)| Placed {
            digest: line.digest.clone(),
            origin: Origin::Copied(*at),
        };
        Layout(self.lines.iter().map(placed).collect())
    }

    /// The new record for each of the `layouts`, which include the sender's. New slots are named after the sync's `id`.
    /// Unless all hosts have taken part, which `is_complete` says, a slot stays even if these hosts agree on its line.
    pub fn records(&self, layouts: &[Layout], is_complete: bool, id: &str) -> Vec<FileRecord> {
        let mut copies: BTreeMap<usize, usize> = BTreeMap::new();
        for placed in layouts.iter().flat_map(|it| &it.0) {
            if let Origin::Copied(at) = placed.origin {
                *copies.entry(at).or_default() += 1;
            }
        }
        let slot_at = |at: usize| {
            let former = self.lines.get(&at).and_then(|it| it.slot.clone());
            match copies.get(&at) == Some(&layouts.len()) {
                true => former.filter(|_| !is_complete),
                false => former.or_else(|| Some(format!("{id}:{at}"))),
            }
        };
        let lines_of = |(host, layout): (usize, &Layout)| {
            Vec::from_iter(layout.0.iter().enumerate().map(|(number, placed)| RecordedLine {
                digest: placed.digest.clone(),
                slot: match &placed.origin {
                    Origin::Copied(at) | Origin::Kept(at) => slot_at(*at),
                    Origin::Added(slot) => slot.clone().or_else(|| Some(format!("{id}:{host}:{number}"))),
                },
            }))
        };
        let all = Vec::from_iter(layouts.iter().enumerate().map(lines_of));
        let slots_of =
            |lines: &[RecordedLine]| BTreeSet::from_iter(lines.iter().filter_map(|it| it.slot.clone()));
        let mut slots = BTreeSet::from_iter(all.iter().flat_map(|it| slots_of(it)));
        slots.extend(self.empty_slots.iter().filter(|_| !is_complete).cloned());
        all.into_iter().map(|lines| FileRecord { empty_slots: &slots - &slots_of(&lines), lines }).collect()
    }
}
