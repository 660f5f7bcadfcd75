//! The CIBs and scheduler inputs of a report.

use std::sync::atomic::{AtomicUsize, Ordering};

use xml::Document;

use super::{File, Kind, Report};

/// The names under which reports have the current CIB. Others may be backups or drafts.
const CURRENT: [&str; 4] = ["cib.xml", "cib.xml.live", "cibadmin_-Q", "cibadmin_--query"];

/// So many of the newest files are read to find the latest CIB.
const NEWEST: usize = 20;

/// One saved input of the scheduler.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Input {
    /// In epoch seconds.
    pub time: i64,
    /// Such as `pe-input-12`.
    pub name: String,
    pub file: File,
}

impl Input {
    pub fn number(&self) -> Option<u64> {
        self.name.rsplit('-').next()?.parse().ok()
    }

    pub fn read(&self) -> Result<Document, String> {
        read(&self.file)
    }
}

fn read(file: &File) -> Result<Document, String> {
    let named = |error: &dyn std::fmt::Display| format!("{}: {error}", file.path().display());
    let text = file.bytes().and_then(crate::text_file::text_of).map_err(|it| named(&it))?;
    Document::parse_owned(text).map_err(|it| named(&it))
}

/// When the scheduler got this input.
pub fn date(document: &Document) -> Option<i64> {
    document.attribute(document.root(), "execution-date")?.parse::<u32>().ok().map(i64::from)
}

/// Pacemaker's tools hide passwords and leave their digests, so each such resource would seem to need a restart. This gives its
/// history the digests that the scheduler expects.
pub fn accept_hidden_values(document: &mut Document) {
    let is_hidden = |it: xml::Element<'_>| it.attr("value").is_some_and(|it| it.starts_with("****"));
    let primitives = document
        .root_element()
        .descendants()
        .filter(|it| it.name() == "primitive" && it.descendants().any(is_hidden));
    let ids = std::collections::BTreeSet::from_iter(primitives.filter_map(|it| it.attr("id")));
    if ids.is_empty() {
        return;
    }
    let (cib, _) = cib::Cib::from_document(document);
    let mut model =
        scheduler::state::build(&cib, crate::clock::now().into(), scheduler::model::PlanOptions::default());
    let expected = scheduler::model::book::expected_digests(&mut model, |id| ids.contains(id));
    let mut edits = Vec::new();
    for entry in document.root_element().descendants().filter(|it| it.name() == "lrm_rsc_op") {
        let node = std::iter::successors(Some(entry), |it| it.parent()).find_map(|it| it.attr("uname"));
        let known =
            node.zip(entry.attr("id")).and_then(|(node, id)| expected.get(&(node.to_owned(), id.to_owned())));
        edits.extend(known.map(|it| (entry.id(), it.clone())));
    }
    for (entry, digest) in edits {
        document.set_attribute(entry, "op-digest", &digest);
        document.remove_attribute(entry, "op-restart-digest");
    }
}

pub fn has_status(document: &Document) -> bool {
    document.root_element().child("status").is_some_and(|it| it.child("node_state").is_some())
}

/// Gives each processor runs of neighbouring inputs, and a state of its own.
pub(in crate::past) fn in_parallel<T: Default + Send>(
    inputs: &[Input],
    add: impl Fn(&mut T, &Input) + Sync,
) -> Vec<T> {
    const RUN: usize = 25;
    const MAX_WORKERS: usize = 8;
    let (next, progress) = (AtomicUsize::new(0), crate::progress::Progress::default());
    let work = || {
        let mut own = T::default();
        for first in std::iter::repeat_with(|| next.fetch_add(RUN, Ordering::Relaxed))
            .take_while(|it| *it < inputs.len())
        {
            progress.show(&format!("Reading scheduler input {} of {}", first + 1, inputs.len()));
            inputs[first..].iter().take(RUN).for_each(|input| add(&mut own, input));
        }
        own
    };
    let workers = std::thread::available_parallelism().map_or(1, usize::from).min(MAX_WORKERS);
    std::thread::scope(|scope| {
        let builder = || std::thread::Builder::new().stack_size(8 << 20);
        let others = Vec::from_iter((1..workers).filter_map(|_| builder().spawn_scoped(scope, work).ok()));
        let joined =
            others.into_iter().map(|it| it.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        [work()].into_iter().chain(joined).collect()
    })
}

impl Report {
    /// Oldest first, each once. They are read for their times, since `crm_report` does not keep those of the files.
    pub fn inputs(&self) -> &[Input] {
        self.inputs.get_or_init(|| {
            let dated = |all: &mut Vec<Input>, it: &Input| {
                all.push(Input {
                    time: it.read().ok().and_then(|it| date(&it)).unwrap_or(it.time),
                    ..it.clone()
                });
            };
            let mut all = in_parallel(&self.undated_inputs(), dated).concat();
            all.sort_by_cached_key(|it| (it.time, it.number(), it.name.clone()));
            all.dedup_by(|one, other| (one.time, &one.name) == (other.time, &other.name));
            all
        })
    }

    /// With the times of their files.
    pub(in crate::past) fn undated_inputs(&self) -> Vec<Input> {
        let input = |file: &File| {
            // users put the node's name before it
            let name = &file.name()[file.name().rfind("pe-").unwrap_or(0)..];
            Input {
                time: file.modified(),
                name: name.split('.').next().unwrap_or_default().to_owned(),
                file: file.clone(),
            }
        };
        let mut all = Vec::from_iter(self.files(Kind::Input).map(input));
        all.sort_by_key(|it| (it.time, it.number()));
        all
    }

    /// The latest CIB, with its time. One with a status is preferred.
    pub fn latest_cib(&self) -> Option<(Document, i64)> {
        let inputs = self.undated_inputs();
        let (mut usual, mut others): (Vec<_>, Vec<_>) =
            self.files(Kind::Cib).partition(|it| CURRENT.contains(&it.name()));
        usual.extend(inputs.iter().rev().take(NEWEST).map(|it| &it.file));
        others.retain(|it| !it.name().starts_with("shadow."));
        others.sort_by_key(|it| std::cmp::Reverse(it.modified()));
        others.truncate(NEWEST);
        match latest(&usual) {
            Some(found) if has_status(&found.0) => Some(found),
            found => latest(&others).filter(|it| has_status(&it.0) || found.is_none()).or(found),
        }
    }
}

fn latest(files: &[&File]) -> Option<(Document, i64)> {
    let rank = |(document, time): &(Document, i64)| {
        let (has_quorum, version) = (
            cib::value::is_true(document.attribute(document.root(), "have-quorum")),
            cib::Version::of(document),
        );
        // a node without quorum may be on the other side of a split, unless it has the latest word
        (
            has_status(document),
            version.admin_epoch,
            version.epoch,
            time.saturating_add(if has_quorum { 120 } else { 0 }),
            version,
        )
    };
    let dated =
        files.iter().filter_map(|file| read(file).ok().map(|it| (date(&it).unwrap_or(file.modified()), it)));
    dated.map(|(time, it)| (it, time)).filter(|it| it.0.root_element().name() == "cib").max_by_key(rank)
}
