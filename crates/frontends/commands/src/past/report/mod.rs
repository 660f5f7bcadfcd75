//! The files that show what a cluster did, from any number of files, folders and archives (`docs/operate/incident-sources.md`).

mod cibs;
mod collect;
mod content;
mod file;
mod journal;
mod summary;
mod supportconfig;
#[cfg(test)]
mod tests;
mod text;
mod unpacked;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};

pub(super) use self::cibs::in_parallel;
pub use self::cibs::{Input, accept_hidden_values, date, has_status};
use self::collect::Collector;
pub use self::content::Kind;
pub use self::file::File;
pub use self::summary::{Counted, Skipped, Summary, Tally};
use crate::{Problem, exit, plain};

#[derive(Clone, Debug, Default)]
pub struct Report {
    parts: Arc<Vec<Part>>,
    is_of_host: bool,
    inputs: Arc<OnceLock<Vec<Input>>>,
}

/// What one source has.
#[derive(Clone, Debug, Default)]
struct Part {
    name: String,
    files: Vec<File>,
    skipped: Vec<Skipped>,
    /// Files with other content.
    others: usize,
    /// It has files that an earlier source has too.
    is_repeated: bool,
    /// A file in it is named like a log, CIB or scheduler input. That file may be empty or unreadable.
    has_record_name: bool,
}

impl Part {
    fn skip(&mut self, path: &Path, reason: &dyn std::fmt::Display) {
        self.skipped.push(Skipped { file: path.display().to_string(), reason: reason.to_string() });
    }
}

pub fn name(path: &Path) -> &str {
    path.file_name().and_then(|it| it.to_str()).unwrap_or_default()
}

fn shown(path: &Path) -> &Path {
    if path.as_os_str() == "-" { "standard input".as_ref() } else { path }
}

/// Whether the path is a folder, an archive or a file of supportconfig, and not one CIB.
pub fn is_report(path: &Path) -> bool {
    let has_sections = || File::on_disk(path, Kind::Log).head().lines().take(20).any(supportconfig::is_mark);
    path.is_dir()
        || path.is_file()
            && content::by_name(name(path)).is_none()
            && (std::fs::File::open(path).is_ok_and(crate::archive::is_archive) || has_sections())
}

impl Report {
    /// # Errors
    /// It cannot be read, is damaged, or exceeds a limit.
    pub fn open(path: &Path) -> Result<Report, Problem> {
        Report::open_all(&[path])
    }

    /// `-` is standard input.
    ///
    /// # Errors
    /// One of them cannot be read, is damaged, or exceeds a limit.
    pub fn open_all(paths: &[&Path]) -> Result<Report, Problem> {
        let failed = |path: &Path, error: io::Error| {
            let code = if error.kind() == io::ErrorKind::InvalidData { exit::DATA } else { exit::NO_INPUT };
            Problem::new(code, format!("cannot read {}: {error}", shown(path).display()))
        };
        // a mistyped name is reported before a large archive is read
        for path in paths.iter().filter(|it| it.as_os_str() != "-") {
            path.metadata().map_err(|error| failed(path, error))?;
        }
        let (mut collector, mut parts) = (Collector::new(paths.len()), Vec::new());
        for path in paths {
            parts.push(collector.source(path).map_err(|error| failed(path, error))?);
        }
        parts.retain(|it| !it.is_repeated || !it.files.is_empty());
        Ok(Report { parts: Arc::new(parts), ..Report::default() })
    }

    /// These files and folders of this host, as far as they exist and may be read.
    pub fn of_host(paths: &[PathBuf]) -> Report {
        let part = Some(Collector::default().host(paths))
            .filter(|it| !it.files.is_empty() || !it.skipped.is_empty());
        Report { parts: Arc::new(Vec::from_iter(part)), is_of_host: true, ..Report::default() }
    }

    /// Adds this host's journal from this time on, or else its newest part.
    pub fn with_journal(mut self, since_ms: Option<u64>) -> Report {
        // a demo is not what the journal is about
        if std::env::var_os(client::SOCKET_VARIABLE).is_none() {
            Arc::make_mut(&mut self.parts).extend(journal::export(since_ms.map(|it| it / 1000)));
        }
        self
    }

    pub(super) fn is_of_host(&self) -> bool {
        self.is_of_host
    }

    pub fn files(&self, kind: Kind) -> impl Iterator<Item = &File> {
        self.parts.iter().flat_map(|it| &it.files).filter(move |it| it.kind() == kind)
    }

    /// Why it is of no use, if it has nothing of a cluster, not even an empty log.
    pub fn why_empty(&self) -> Option<String> {
        if [Kind::Log, Kind::Events, Kind::Input, Kind::Cib].iter().any(|it| self.files(*it).next().is_some())
            || self.parts.iter().any(|it| it.has_record_name)
        {
            return None;
        }
        Some(match (self.parts.iter().find_map(|it| it.skipped.first()), &self.parts[..]) {
            (Some(it), _) => format!("cannot read {}: {}", plain(&it.file), plain(&it.reason)),
            (None, [only]) => format!("{} contains no CIB, scheduler input or log", only.name),
            (None, _) => "none of the sources contains a CIB, scheduler input or log".to_owned(),
        })
    }

    /// One for each source. Lines are counted when they are read.
    pub fn summaries(&self) -> Vec<Summary> {
        self.parts.iter().map(Summary::of).collect()
    }

    /// What the sources are known to lack, once their logs have been read.
    pub(super) fn doubts(&self) -> Vec<String> {
        let notes = String::from_iter(self.files(Kind::Notes).map(File::head));
        let missing = notes.lines().filter_map(|it| it.strip_prefix("Note: no data from node "));
        let mut all = Vec::from_iter(missing.map(|it| format!("the record of {it}")));
        let has_systoles = self.files(Kind::Log).filter_map(File::tally).any(|it| it.has_systoles);
        if has_systoles && self.files(Kind::Events).next().is_none() {
            all.push(
                "what Systole did: its log is not enough. Add its events.jsonl, or a report of crm_report"
                    .to_owned(),
            );
        }
        let confs = self.corosync_confs();
        let clusters = std::collections::BTreeSet::from_iter(confs.iter().filter_map(|it| it.cluster_name()));
        if clusters.len() > 1 {
            let names = Vec::from_iter(clusters).join(", ");
            all.push(format!(
                "which cluster each event belongs to: the sources are of {names}. Give one at a time"
            ));
        }
        all
    }

    /// The newest version first. Backups and examples count only if no file has the usual name.
    pub fn corosync_confs(&self) -> Vec<change::corosync::Section> {
        let is_usual = |it: &File| it.name() == "corosync.conf";
        let has_usual = self.files(Kind::CorosyncConf).any(is_usual);
        let files = self.files(Kind::CorosyncConf).filter(|it| is_usual(it) == has_usual);
        let parsed = |it: &File| change::corosync::parse(&text::decode(&it.bytes().ok()?)).ok();
        let mut all = Vec::from_iter(files.filter_map(|it| Some((parsed(it)?, it.modified()))));
        all.sort_by_cached_key(|(conf, time)| {
            let version = conf.values("totem.config_version").first().and_then(|it| it.parse::<u64>().ok());
            std::cmp::Reverse((version, *time))
        });
        all.into_iter().map(|it| it.0).collect()
    }
}
