//! Reads each scheduler input once, on all processors, and keeps only what a timeline needs of it.

use std::collections::{BTreeMap, HashMap};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use api::Event;
use cib::difference::Difference;
use view::incidents::{decisions, event};
use xml::{Document, Element};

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
    pub plan: Vec<String>,
}

#[derive(Default)]
pub(super) struct Digest {
    pub snapshots: Vec<Snapshot>,
    /// Each with the first input that has it, by a hash.
    pub operations: HashMap<u64, (Rank, Event)>,
    /// Between configurations, by their hashes.
    pub differences: BTreeMap<(u64, u64), Vec<Difference>>,
    pub unreadable: Vec<String>,
    previous: Option<Document>,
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
        all.unreadable.extend(part.unreadable);
        for (key, (rank, operation)) in part.operations {
            all.operations.entry(key).and_modify(|it| it.0 = it.0.min(rank)).or_insert((rank, operation));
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
                is_online: it.online || it.pending,
                is_unclean: it.unclean,
                is_expected: it.expected_up,
                is_leaving: it.shutdown,
            };
            (it.name.to_string(), state)
        });
        let nodes = hosts.collect();
        let dc = model.nodes.values().find(|it| it.is_dc).map(|it| it.name.to_string()).unwrap_or_default();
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
        });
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
            Some(known) => known.0 = known.0.min(rank),
            None => self
                .operations
                .extend(operation(element, node, resource).map(|it| (hasher.finish(), (rank, it)))),
        }
    }
}

fn hash(element: Option<Element<'_>>) -> u64 {
    let mut hasher = DefaultHasher::new();
    for it in element.into_iter().flat_map(|it| it.descendants()) {
        it.name().hash(&mut hasher);
        it.attributes().for_each(|pair| pair.hash(&mut hasher));
    }
    hasher.finish()
}

/// The event for an entry of the resource history. Its time is in whole seconds, and 0 if the entry has none.
pub(super) fn operation(element: Element<'_>, node: &str, resource: &str) -> Option<Event> {
    let text = |name| element.attr(name).unwrap_or_default();
    let number = |name| text(name).parse::<u64>().unwrap_or(0).min(u32::MAX.into());
    let (action, code, interval) = (element.attr("operation")?, text("rc-code"), number("interval"));
    let status = match text("op-status") {
        // pending or cancelled
        "-1" | "1" => return None,
        "0" | "" => "Done",
        "2" => "Timed Out",
        _ => "Error",
    };
    let expected = text("transition-key").split(':').nth(2).unwrap_or("0");
    let is_probe = action == "monitor" && interval == 0;
    let is_good =
        code == expected || matches!(code, "190" | "191") || is_probe && matches!(code, "0" | "7" | "8");
    // a probe that lacks its program only shows that the resource is not running
    let has_failed = (status != "Done" || !is_good) && !(is_probe && matches!(code, "2" | "5"));
    // a recurring operation has the time of its result, another that of its beginning
    let ended = number("last-rc-change") + if interval == 0 { number("exec-time") / 1000 } else { 0 };
    let fields = [
        ("node", node),
        ("resource", cib::base_name(resource)),
        ("action", action),
        ("interval", text("interval")),
        ("exit_code", code),
        ("expected", expected),
        ("status", status),
        ("exit_reason", text("exit-reason")),
        ("executed", if number("exec-time") > 0 { text("exec-time") } else { "" }),
        ("call", text("call-id")),
        ("failed", if has_failed { "true" } else { "" }),
    ];
    Some(event(ended * 1000, "operation_done", "", &fields))
}
