//! What happened: inputs of plans, the results that are recorded in them, and logs. From this host or from a report.

mod incidents;
mod inputs;
mod log;

use std::path::{Path, PathBuf};
use std::rc::Rc;

pub use incidents::incidents;
pub use inputs::{Deed, Input, deeds, find, inputs, read};
pub use log::lines;

/// Where and when to look.
#[derive(Clone, Debug, Default)]
pub struct Past {
    /// The folder of a report, instead of this host.
    pub report: Option<PathBuf>,
    /// A moment of the report in the zone of its logs. All times are read and shown in that zone.
    pub written: Option<cib::iso8601::DateTime>,
    /// Seconds since 1970.
    pub from: Option<i64>,
    pub to: Option<i64>,
    /// None: all.
    pub nodes: Vec<String>,
    pub excluded: Vec<regex_lite::Regex>,
    pub detailed: bool,
    /// The name under which all this was saved.
    pub session: Option<String>,
    /// The archive that the report is from, and the folder that holds it until the shell ends.
    pub archive: Option<(String, Rc<tempfile::TempDir>)>,
}

impl Past {
    /// Looks at `live`, or at a report: a folder or an archive.
    pub fn open(&mut self, source: &str) -> Result<(), String> {
        (self.report, self.archive) = match Path::new(source) {
            _ if source == "live" => (None, None),
            folder if folder.is_dir() => (Some(folder.to_owned()), None),
            file if file.is_file() => {
                let folder = unpack(file).map_err(|error| format!("{source} cannot be unpacked: {error}"))?;
                (Some(folder.path().to_owned()), Some((source.to_owned(), Rc::new(folder))))
            }
            _ => return Err(format!("source {source} doesn't exist")),
        };
        self.written = self.report.as_deref().and_then(log::written);
        Ok(())
    }

    /// The present, in the zone that is used.
    pub fn now(&self) -> cib::iso8601::DateTime {
        let now = commands::clock::now();
        self.written.map_or(now, |it| now.with_offset(it.offset))
    }

    /// A moment as text, in the zone that is used.
    pub fn time(&self, seconds: i64) -> String {
        self.written.map_or_else(
            || commands::clock::ctime(seconds),
            |it| commands::clock::ctime_at(seconds, it.offset),
        )
    }

    pub fn source(&self) -> String {
        match (&self.archive, &self.report) {
            (Some((name, _)), _) => name.clone(),
            (_, Some(folder)) => folder.display().to_string(),
            _ => "live".to_owned(),
        }
    }

    /// Whether a line names one of the chosen nodes, and is not excluded.
    pub fn shows(&self, line: &str) -> bool {
        let is_named = |node: &String| line.split([' ', ':']).any(|word| word == node);
        (self.nodes.is_empty() || self.nodes.iter().any(is_named))
            && !self.excluded.iter().any(|it| it.is_match(line))
    }

    pub fn covers(&self, seconds: i64) -> bool {
        self.from.is_none_or(|from| seconds >= from) && self.to.is_none_or(|to| seconds <= to)
    }
}

fn unpack(archive: &Path) -> std::io::Result<tempfile::TempDir> {
    let folder = commands::private_directory()?;
    commands::archive::unpack(std::fs::File::open(archive)?, folder.path(), 0)?;
    Ok(folder)
}
