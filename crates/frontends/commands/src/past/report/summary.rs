//! How much of each source was understood.

use serde::Serialize;

use super::{Kind, Part};

/// Files that the text names as not read, for each source.
const LISTED: usize = 5;

/// The result of reading a log or a record of events.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Tally {
    /// Without empty ones.
    pub lines: u64,
    /// Their time and origin were recognised.
    pub understood: u64,
    /// Entries that show an event, or are possible evidence.
    pub used: u64,
    /// Why the rest was not read.
    pub error: Option<String>,
    #[serde(skip)]
    pub has_systoles: bool,
}

#[derive(Clone, Debug, Serialize)]
pub struct Counted {
    pub file: String,
    #[serde(flatten)]
    pub tally: Tally,
}

#[derive(Clone, Debug, Serialize)]
pub struct Skipped {
    pub file: String,
    pub reason: String,
}

#[derive(Clone, Debug, Serialize)]
pub struct Summary {
    pub name: String,
    pub logs: Vec<Counted>,
    pub events: Vec<Counted>,
    pub scheduler_inputs: usize,
    pub cibs: usize,
    /// Files with other content.
    pub other_files: usize,
    pub skipped: Vec<Skipped>,
}

impl Summary {
    pub(super) fn of(part: &Part) -> Summary {
        let files = |kind| part.files.iter().filter(move |it| it.kind() == kind);
        let counted = |kind| {
            let read =
                files(kind).filter_map(|it| Some((it.path().display().to_string(), it.tally()?.clone())));
            read.map(|(file, tally)| Counted { file, tally }).collect()
        };
        Summary {
            name: part.name.clone(),
            logs: counted(Kind::Log),
            events: counted(Kind::Events),
            scheduler_inputs: files(Kind::Input).count(),
            cibs: files(Kind::Cib).count(),
            other_files: part.others,
            skipped: part.skipped.clone(),
        }
    }

    /// One line for the source, and one for each file that was not read, or only in part.
    pub fn lines(&self) -> Vec<String> {
        let count = |number: usize, noun: &str| {
            (number > 0).then(|| format!("{number} {noun}{}", if number == 1 { "" } else { "s" }))
        };
        let share = |files: &[Counted], noun: &str| {
            let sum = |of: fn(&Tally) -> u64| files.iter().map(|it| of(&it.tally)).sum::<u64>();
            let (understood, lines, used) = (sum(|it| it.understood), sum(|it| it.lines), sum(|it| it.used));
            Some(format!(
                "{} ({understood} of {lines} lines understood, {used} used)",
                count(files.len(), noun)?
            ))
        };
        let found = [
            share(&self.events, "event file"),
            share(&self.logs, "log"),
            count(self.scheduler_inputs, "scheduler input"),
            count(self.cibs, "CIB"),
        ];
        let found = Vec::from_iter(found.into_iter().flatten()).join(", ");
        let found = if found.is_empty() { "no log, events, scheduler input or CIB" } else { &found };
        let partial = self.logs.iter().chain(&self.events).filter_map(|Counted { file, tally }| {
            let is_log = tally.used > 0 || super::content::sounds_like_log(super::name(file.as_ref()));
            match &tally.error {
                Some(error) => Some(format!("{file} after {} lines: {error}", tally.lines)),
                None => (is_log && self.logs.len() > 1 && tally.understood * 2 < tally.lines).then(|| {
                    format!(
                        "{file}: {} of {} lines have an unknown format",
                        tally.lines - tally.understood,
                        tally.lines
                    )
                }),
            }
        });
        let skipped = self.skipped.iter().map(|it| format!("{}: {}", it.file, it.reason));
        let mut missed = partial.chain(skipped);
        let mut lines = vec![format!("Read {}: {found}", self.name)];
        lines.extend(missed.by_ref().take(LISTED).map(|it| format!("  Not read: {it}")));
        lines.extend(
            count(missed.count(), "more file").map(|it| format!("  Not read: {it}, which --json lists")),
        );
        lines
    }
}
