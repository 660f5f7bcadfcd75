//! Reads each scheduler input once, on all processors, and keeps only what a timeline needs of it.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use cib::difference::Difference;
use view::incidents::decisions;
use view::incidents::record::{Change, Placement, What};
use xml::{Document, Element};

use super::messages::results::{self, Reported};
use super::report::{self, Input};
use crate::clock;

/// Inputs are in order by their time, their version, and the number of their file.
pub(super) type Rank = (i64, cib::Version, Option<u64>);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct NodeState {
    pub is_online: bool,
    pub is_unclean: bool,
    pub is_expected: bool,
    pub is_leaving: bool,
    pub is_remote: bool,
}

impl NodeState {
    /// It is a member, and is neither shutting down nor to be fenced.
    pub fn is_staying(&self) -> bool {
        self.is_online && !self.is_leaving && !self.is_unclean
    }
}

pub(super) struct Snapshot {
    /// `None` for the CIB at the end of the source.
    pub input: Option<Input>,
    pub rank: Rank,
    pub dc: String,
    pub is_quorate: bool,
    pub nodes: BTreeMap<String, NodeState>,
    /// By node and name.
    pub attributes: Arc<BTreeMap<(String, String), String>>,
    /// A hash.
    pub configuration: u64,
    /// User, program and node of the last change of the configuration.
    pub author: [String; 3],
    pub plan: Vec<Change>,
    /// Where services run, and the second copies.
    pub seen: Vec<What>,
}

/// An entry of the resource history.
pub(super) struct Recorded {
    /// The first input that has it.
    pub rank: Rank,
    pub result: Reported,
    /// In epoch seconds; 0 if the entry has no time.
    pub ended: u64,
    pub length_ms: u64,
}

#[derive(Default)]
pub(super) struct Digest {
    pub snapshots: Vec<Snapshot>,
    /// By a hash.
    pub operations: HashMap<u64, Recorded>,
    /// Between configurations, by their hashes.
    pub differences: BTreeMap<(u64, u64), Vec<Difference>>,
    /// The names and values of the secret parameters in any configuration.
    pub secrets: BTreeSet<(String, String)>,
    pub unreadable: Vec<String>,
    previous: Option<Document>,
    placements: BTreeSet<Arc<Placement>>,
}

/// `last`: a CIB that no plan was made of, with its time.
pub(super) fn read(inputs: &[Input], last: Option<(&Document, i64)>) -> Digest {
    let parts = report::in_parallel(inputs, |digest: &mut Digest, input| {
        let added = input.read().and_then(|document| {
            let time = report::date(&document).unwrap_or(input.time);
            let added = cluster_types::contain_panic(|| {
                digest.add(&document, Some(Input { time, ..input.clone() }), time)
            });
            digest.previous = Some(document);
            added.map_err(|panic| format!("{}: {panic}", input.name))
        });
        digest.unreadable.extend(added.err());
    });
    let mut all = Digest::default();
    for part in parts {
        all.snapshots.extend(part.snapshots);
        all.differences.extend(part.differences);
        all.secrets.extend(part.secrets);
        all.unreadable.extend(part.unreadable);
        for (key, operation) in part.operations {
            let rank = operation.rank;
            all.operations.entry(key).and_modify(|it| it.rank = it.rank.min(rank)).or_insert(operation);
        }
    }
    all.snapshots.sort_by_key(|it| it.rank);
    all.snapshots.dedup_by(|one, other| one.rank == other.rank && one.dc == other.dc);
    let newest = all.snapshots.last().map(|it| it.rank);
    let is_newer =
        |it: &(&Document, i64)| newest.is_none_or(|rank| rank.1 != cib::Version::of(it.0) && rank.0 <= it.1);
    if let Some((document, time)) = last.filter(|it| report::has_status(it.0)).filter(is_newer) {
        let added = cluster_types::contain_panic(|| all.add(document, None, time));
        all.unreadable.extend(added.err());
    }
    all
}

impl Digest {
    fn add(&mut self, document: &Document, input: Option<Input>, time: i64) {
        let (root, (cib, _)) = (document.root_element(), cib::Cib::from_document(document));
        let rank = (time, cib::Version::of(document), input.as_ref().map_or(Some(u64::MAX), Input::number));
        let mut model = decisions::model(&cib, clock::LOCAL.at(time).into());
        let hosts = model.nodes.values().filter(|it| !it.is_guest()).map(|it| {
            let state = NodeState {
                // a host on which only Corosync runs is pending too
                is_online: if it.pending { it.expected_up } else { it.online },
                is_unclean: it.unclean,
                is_expected: it.expected_up,
                is_leaving: it.shutdown,
                is_remote: it.is_remote(),
            };
            (it.name.to_string(), state)
        });
        let nodes = hosts.collect();
        let dc = model.nodes.values().find(|it| it.is_dc).map(|it| it.name.to_string()).unwrap_or_default();
        let seen = self.shared(view::incidents::seen(&model));
        scheduler::schedule(&mut model);
        let mut attributes = BTreeMap::new();
        for state in root.child("status").into_iter().flat_map(|it| it.children_named("node_state")) {
            let node = state.attr("uname").unwrap_or_default();
            let pairs = state.children_named("transient_attributes").flat_map(|it| it.descendants());
            let pairs = pairs
                .filter_map(|it| it.attr("name").zip(it.attr("value")))
                .filter(|it| !it.0.starts_with("last-failure-"));
            attributes
                .extend(pairs.map(|(name, value)| ((node.to_owned(), name.to_owned()), value.to_owned())));
            for resource in
                state.children_named("lrm").flat_map(|it| it.children()).flat_map(|it| it.children())
            {
                resource.children().for_each(|it| {
                    self.add_operation(it, node, resource.attr("id").unwrap_or_default(), rank)
                });
            }
        }
        let (before, configuration) = (self.snapshots.last(), hash(root.child("configuration")));
        if let Some((before, old)) =
            before.zip(self.previous.as_ref()).filter(|it| it.0.configuration != configuration)
        {
            self.differences
                .entry((before.configuration, configuration))
                .or_insert_with(|| cib::difference::differences(old, document));
        }
        if before.is_none_or(|it| it.configuration != configuration) {
            self.secrets.extend(secrets(document));
        }
        let same = before.map(|it| &it.attributes).filter(|it| ***it == attributes).cloned();
        self.snapshots.push(Snapshot {
            input,
            rank,
            dc,
            is_quorate: cib::value::is_true(root.attr("have-quorum")),
            nodes,
            attributes: same.unwrap_or_else(|| Arc::new(attributes)),
            configuration,
            author: ["update-user", "update-client", "update-origin"]
                .map(|it| root.attr(it).unwrap_or_default().to_owned()),
            plan: decisions::in_brief(&model),
            seen,
        });
    }

    /// Replaces each placement by an equal one of an earlier input, to save memory.
    fn shared(&mut self, mut seen: Vec<What>) -> Vec<What> {
        for what in &mut seen {
            let What::Seen(placements) = what else { continue };
            for placement in placements {
                match self.placements.get(placement) {
                    Some(known) => placement.clone_from(known),
                    None => _ = self.placements.insert(placement.clone()),
                }
            }
        }
        seen.shrink_to_fit();
        seen
    }

    fn add_operation(&mut self, element: Element<'_>, node: &str, resource: &str, rank: Rank) {
        let mut hasher = DefaultHasher::new();
        (
            node,
            resource,
            ["operation_key", "call-id", "transition-magic", "last-rc-change"].map(|it| element.attr(it)),
        )
            .hash(&mut hasher);
        match self.operations.get_mut(&hasher.finish()) {
            Some(known) => known.rank = known.rank.min(rank),
            None => self
                .operations
                .extend(recorded(element, node, resource, rank).map(|it| (hasher.finish(), it))),
        }
    }
}

fn secrets(document: &Document) -> impl Iterator<Item = (String, String)> {
    let mut mask = cib::mask::Mask::default();
    mask.add_recorded_private(document);
    let elements = document.root_element().child("configuration").into_iter().flat_map(|it| it.descendants());
    let pairs = elements.filter_map(|it| it.attr("name").zip(it.attr("value")));
    pairs
        .filter(move |(name, value)| mask.value(name, value) != *value)
        .map(|it| (it.0.to_owned(), it.1.to_owned()))
}

fn hash(element: Option<Element<'_>>) -> u64 {
    let mut hasher = DefaultHasher::new();
    for it in element.into_iter().flat_map(|it| it.descendants()) {
        it.name().hash(&mut hasher);
        it.attributes().for_each(|pair| pair.hash(&mut hasher));
    }
    hasher.finish()
}

fn recorded(entry: Element<'_>, node: &str, resource: &str, rank: Rank) -> Option<Recorded> {
    let number = |name| entry.attr(name).and_then(|it| it.parse::<u32>().ok()).map_or(0, u64::from);
    let (time, length_ms) = (number("last-rc-change"), number("exec-time"));
    // for a unit or a recurring operation that is the time of the result, otherwise that of the beginning
    let is_unit = matches!(entry.parent()?.attr("class"), Some("systemd" | "service"));
    let ended = if is_unit || number("interval") > 0 || time == 0 { time } else { time + length_ms / 1000 };
    Some(Recorded { rank, result: results::recorded(entry, node, resource)?, ended, length_ms })
}
