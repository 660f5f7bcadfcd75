//! Finds the files in a report of `crm_report`, `crm report` or `sos report`, or in any folder.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::UNIX_EPOCH;

use xml::Document;

/// Levels of folders that are searched. `sos report` needs six.
const DEPTH: usize = 8;

const MAX_FILES: usize = 500_000;

/// A folder, or an archive that is unpacked for as long as this exists.
#[derive(Clone, Debug)]
pub struct Report {
    pub folder: PathBuf,
    pub unpacked: Option<Arc<tempfile::TempDir>>,
    /// Regular files only: a link may lead anywhere, and a pipe would block.
    files: Arc<Vec<PathBuf>>,
    inputs: Arc<OnceLock<Vec<Input>>>,
}

/// One saved input of the scheduler.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Input {
    /// In epoch seconds.
    pub time: i64,
    /// Such as `pe-input-12`.
    pub name: String,
    pub path: PathBuf,
}

impl Input {
    pub fn number(&self) -> Option<u64> {
        self.name.rsplit('-').next()?.parse().ok()
    }

    pub fn read(&self) -> Result<Document, String> {
        read(&self.path)
    }
}

pub(super) fn read(path: &Path) -> Result<Document, String> {
    let named = |error: &dyn std::fmt::Display| format!("{}: {error}", path.display());
    Document::parse_owned(crate::text_file::read(path).map_err(|it| named(&it))?).map_err(|it| named(&it))
}

pub fn name(path: &Path) -> &str {
    path.file_name().and_then(|it| it.to_str()).unwrap_or_default()
}

pub(super) fn modified(path: &Path) -> i64 {
    let since =
        path.metadata().and_then(|it| it.modified()).ok().and_then(|it| it.duration_since(UNIX_EPOCH).ok());
    since.and_then(|it| i64::try_from(it.as_secs()).ok()).unwrap_or_default()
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
pub(super) fn in_parallel<T: Default + Send>(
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

/// Whether the path is a folder or an archive, and not one CIB.
pub fn is_report(path: &Path) -> bool {
    path.is_dir()
        || path.is_file()
            && !name(path).starts_with("pe-")
            && std::fs::File::open(path).is_ok_and(crate::archive::is_archive)
}

impl Report {
    /// # Errors
    /// It cannot be read, is damaged, or exceeds a limit.
    pub fn open(path: &Path) -> io::Result<Report> {
        if path.is_dir() {
            std::fs::read_dir(path)?;
            return Report::of(path.to_owned(), None);
        }
        let folder = crate::private_directory()?;
        crate::archive::unpack(std::fs::File::open(path)?, folder.path(), 0)?;
        Report::of(folder.path().to_owned(), Some(Arc::new(folder)))
    }

    /// These files and folders of this host, as far as they exist and may be read.
    pub fn of_host(paths: &[PathBuf]) -> Report {
        let mut files = Vec::new();
        for path in paths {
            files.extend(path.is_file().then(|| path.clone()));
            // the limit is far above what a host keeps
            let _ = collect(path, 0, &mut files);
        }
        Report { folder: PathBuf::from("/"), unpacked: None, files: Arc::new(files), inputs: Arc::default() }
    }

    /// One scheduler input or CIB.
    ///
    /// # Errors
    /// It is neither.
    pub fn of_input(path: &Path) -> Result<Report, crate::Problem> {
        let text = crate::files::read_file(path)?;
        let copy = || {
            let folder = crate::private_directory()?;
            std::fs::write(folder.path().join("pe-input-0.xml"), &text)?;
            Report::of(folder.path().to_owned(), Some(Arc::new(folder)))
        };
        let report =
            copy().map_err(|error| crate::Problem::new(crate::exit::CANNOT_CREATE, error.to_string()))?;
        let other = || {
            crate::Problem::new(
                crate::exit::DATA,
                format!("{} is no report, folder or scheduler input", path.display()),
            )
        };
        report.latest_cib().map(|_| report).ok_or_else(other)
    }

    /// Whether it has nothing of a cluster.
    pub fn is_empty(&self) -> bool {
        let is_record =
            |name: &str| name.starts_with("pe-") || name.starts_with("cib") || name.ends_with(".jsonl");
        self.files(is_record).chain(super::log::files(self)).next().is_none()
    }

    fn of(folder: PathBuf, unpacked: Option<Arc<tempfile::TempDir>>) -> io::Result<Report> {
        let mut files = Vec::new();
        collect(&folder, DEPTH, &mut files)?;
        files.sort();
        Ok(Report { folder, unpacked, files: Arc::new(files), inputs: Arc::default() })
    }

    pub fn files(&self, is_wanted: impl Fn(&str) -> bool) -> impl Iterator<Item = &PathBuf> {
        self.files.iter().filter(move |it| is_wanted(name(it)))
    }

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
    pub(super) fn undated_inputs(&self) -> Vec<Input> {
        let is_input = |name: &str| {
            name.starts_with("pe-") && [".bz2", ".raw", ".xml", ".gz"].iter().any(|it| name.ends_with(it))
        };
        let input = |path: &PathBuf| Input {
            time: modified(path),
            name: name(path).split('.').next().unwrap_or_default().to_owned(),
            path: path.clone(),
        };
        let mut all = Vec::from_iter(self.files(is_input).map(input));
        all.sort_by_key(|it| (it.time, it.number()));
        all
    }

    /// The latest CIB, with its time. One with a status is preferred.
    pub fn latest_cib(&self) -> Option<(Document, i64)> {
        let inputs = self.undated_inputs();
        let saved = self
            .files(|name| matches!(name, "cib.xml" | "cib.xml.live" | "cibadmin_-Q" | "cibadmin_--query"));
        let all = saved.chain(inputs.iter().rev().take(20).map(|it| &it.path));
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
        let dated = all
            .filter_map(|path| read(path).ok().map(|it| (date(&it).unwrap_or_else(|| modified(path)), it)));
        dated.map(|(time, it)| (it, time)).filter(|it| it.0.root_element().name() == "cib").max_by_key(rank)
    }
}

fn collect(folder: &Path, depth: usize, found: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in std::fs::read_dir(folder).into_iter().flatten().flatten() {
        match entry.file_type() {
            _ if found.len() >= MAX_FILES => {
                return Err(io::Error::other(format!("it has more than {MAX_FILES} files")));
            }
            Ok(kind) if kind.is_dir() && depth > 0 => collect(&entry.path(), depth - 1, found)?,
            Ok(kind) if kind.is_file() => found.push(entry.path()),
            _ => {}
        }
    }
    Ok(())
}
