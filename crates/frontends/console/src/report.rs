//! Archives of `crm_report` that users have created or uploaded. They are only held in memory.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, Weak};

use cib::mask::Mask;
use commands::Problem;
use serde::Serialize;

use crate::account::Account;
use crate::lock;

/// Reports that are open, of all users together. Another one closes the oldest.
const MAX_OPEN: usize = 2;

/// Lines of a file on one page, and characters of a line.
const PAGE_LINES: usize = 500;
const MAX_LINE: usize = 4000;

static OPEN: Mutex<Vec<(Weak<Account>, Arc<Report>)>> = Mutex::new(Vec::new());

pub struct Report {
    pub archive: Vec<u8>,
    /// By their paths below the report's directory.
    files: BTreeMap<String, Vec<u8>>,
}

#[derive(Default, Serialize)]
pub struct Contents {
    /// The period, the nodes, and what could not be collected.
    summary: String,
    files: Vec<String>,
}

#[derive(Serialize)]
pub struct Excerpt {
    text: String,
    /// Matching lines before these.
    earlier: usize,
}

impl Report {
    /// Replaces the user's report.
    pub fn open(account: &Arc<Account>, archive: Vec<u8>) -> Result<(), Problem> {
        let files = commands::archive::files(&archive[..]).map_err(|error| {
            Problem::new(1, format!("Cannot read this file as an archive of crm_report: {error}"))
        })?;
        let files = files.into_iter().filter(|(_, content)| !content.is_empty());
        let files: BTreeMap<_, _> =
            files.filter_map(|(path, it)| Some((path.to_str()?.split_once('/')?.1.to_owned(), it))).collect();
        if files.is_empty() {
            return Err(Problem::new(1, "This file contains no report. Choose an archive of crm_report."));
        }
        Report::close(account);
        let mut open = lock(&OPEN);
        open.insert(0, (Arc::downgrade(account), Arc::new(Report { archive, files })));
        open.truncate(MAX_OPEN);
        Ok(())
    }

    pub fn close(account: &Account) {
        lock(&OPEN).retain(|(owner, _)| !std::ptr::eq(owner.as_ptr(), account));
    }

    pub fn of(account: &Account) -> Result<Arc<Report>, Problem> {
        let own = lock(&OPEN).iter().find(|it| std::ptr::eq(it.0.as_ptr(), account)).map(|it| it.1.clone());
        own.ok_or_else(|| Problem::new(105, "The report is no longer open. Create or open it again."))
    }

    pub fn contents(&self) -> Contents {
        let summary = self.excerpt("report.summary", "", 0, &Mask::default()).map(|it| it.text);
        Contents { summary: summary.unwrap_or_default(), files: self.files.keys().cloned().collect() }
    }

    fn file(&self, name: &str) -> Result<&Vec<u8>, Problem> {
        self.files.get(name).ok_or_else(|| Problem::new(105, format!("The report has no file '{name}'.")))
    }

    /// A CIB or scheduler input, which may be compressed.
    pub fn document(&self, name: &str) -> Result<xml::Document, Problem> {
        let text = commands::text_file::text_of(self.file(name)?.clone());
        commands::files::parse(text.map_err(|error| Problem::new(1, format!("Cannot read {name}: {error}")))?)
    }

    /// The lines that contain `filter`. Page 0 has the last ones.
    pub fn excerpt(&self, name: &str, filter: &str, page: usize, mask: &Mask) -> Result<Excerpt, Problem> {
        let (text, filter) = (String::from_utf8_lossy(self.file(name)?), filter.to_lowercase());
        let matching = text.lines().rev().filter(|line| line.to_lowercase().contains(&filter));
        let mut rest = matching.skip(page.saturating_mul(PAGE_LINES));
        let shown =
            rest.by_ref().take(PAGE_LINES).map(|line| mask.text(line).chars().take(MAX_LINE).collect());
        let mut lines: Vec<String> = shown.collect();
        lines.reverse();
        Ok(Excerpt { text: lines.join("\n"), earlier: rest.count() })
    }
}
