//! What happened: inputs of plans, the results that are recorded in them, and logs. From this host or from a report.

mod incidents;
mod inputs;
mod log;

use std::path::Path;

pub use commands::past::report::Input;
use commands::past::report::Report;
pub use incidents::incidents;
pub use inputs::{Deed, deeds, find, inputs};
pub use log::lines;

/// Where and when to look.
#[derive(Clone, Debug, Default)]
pub struct Past {
    /// Instead of this host.
    pub report: Option<Report>,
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
    /// The folder or archive that the report is from.
    pub path: Option<String>,
}

impl Past {
    /// Looks at `live`, or at a report: a folder or an archive.
    pub fn open(&mut self, source: &str) -> Result<(), String> {
        let path = (source != "live").then_some(Path::new(source));
        if path.is_some_and(|it| !it.exists()) {
            return Err(format!("source {source} doesn't exist"));
        }
        let report = path.map(Report::open).transpose().map_err(|problem| problem.message)?;
        let is_report = path.is_some_and(commands::past::report::is_report);
        if let Some(why) = report.as_ref().filter(|_| !is_report).and_then(Report::why_empty) {
            return Err(why);
        }
        self.report = report;
        self.path = path.map(|_| source.to_owned());
        self.written = self.report.as_ref().and_then(commands::past::log::written);
        Ok(())
    }

    /// A path for other programs. An input of an archive is copied to the user's cache.
    pub fn lasting_path(&self, input: &Input) -> std::io::Result<std::path::PathBuf> {
        if input.file.is_on_disk() {
            return Ok(input.file.path().to_owned());
        }
        let inside =
            input.file.path().components().filter(|it| matches!(it, std::path::Component::Normal(_)));
        let home = std::env::var_os("HOME").map(|it| Path::new(&it).join(".cache"));
        let cache = std::env::var_os("XDG_CACHE_HOME")
            .map(Into::into)
            .or(home)
            .ok_or_else(|| std::io::Error::other("HOME is not set"))?;
        let copy = cache.join("systole/history").join(std::path::PathBuf::from_iter(inside));
        let mut folder = std::fs::DirBuilder::new();
        std::os::unix::fs::DirBuilderExt::mode(&mut folder, 0o700)
            .recursive(true)
            .create(copy.parent().unwrap_or(&cache))?;
        std::io::copy(&mut input.file.raw()?.0, &mut std::fs::File::create(&copy)?).map(|_| copy)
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
        self.path.clone().unwrap_or_else(|| "live".to_owned())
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
