//! Turns the lines of one log into entries. An entry may have several lines: in some formats of the journal, and in a mail.

use std::borrow::Cow;

use super::entry::Entry;
use super::fields::Fields;
use super::time;

/// Mail programs wrap lines within this range of columns.
const WRAPPED: std::ops::RangeInclusive<usize> = 50..=100;

/// Lines that are joined into one entry.
const MAX_WRAPPED: u64 = 10;

pub(super) struct Found<'a> {
    pub entry: Entry<'a>,
    pub text: &'a str,
    /// Of its first line.
    pub number: u64,
    pub follows_boot: bool,
}

/// An entry that the next line may continue.
enum Open {
    Fields(Fields),
    Wrapped { text: String, last_width: usize },
}

#[derive(Default)]
pub(super) struct Scanner {
    /// The column at which the lines were wrapped.
    width: Option<usize>,
    /// With the number of its first line, and how many it has.
    open: Option<(Open, u64, u64)>,
    boot: String,
    follows_boot: bool,
    /// Without empty ones.
    pub lines: u64,
    pub understood: u64,
    /// When the journal ended according to its heading, roughly, in epoch seconds.
    pub journal_end: Option<i64>,
}

impl Scanner {
    /// `head`: the beginning of the log.
    pub fn new(head: &str) -> Scanner {
        let (mut stamped, mut continued, mut width, mut follows_stamp) = (0, 0, 0, false);
        for line in head.lines().filter(|it| !it.starts_with("-- ")).take(200) {
            let has_stamp = time::find(line).is_some();
            if has_stamp {
                (stamped, width) = (stamped + 1, width.max(line.len()));
            } else if follows_stamp && unquoted(line).contains(char::is_alphanumeric) {
                continued += 1;
            }
            follows_stamp = has_stamp;
        }
        let is_wrapped = continued >= 2 && continued * 3 > stamped && WRAPPED.contains(&width);
        Scanner { width: is_wrapped.then_some(width), ..Scanner::default() }
    }

    pub fn add(&mut self, number: u64, line: &str, visit: &mut dyn FnMut(Found<'_>)) {
        let line = &*plain(line);
        if unquoted(line).is_empty() {
            return self.finish(visit);
        }
        self.lines += 1;
        let (begun, remark) = (Fields::begin(line), unquoted(line).strip_prefix("-- "));
        if begun.is_none() && remark.is_none() && self.continue_with(line).is_some() {
            return;
        }
        self.finish(visit);
        if let Some(fields) = begun {
            self.open = Some((Open::Fields(fields), number, 1));
        } else if let Some(remark) = remark {
            self.note(remark);
        } else if self.width.is_some() && time::find(line).is_some() {
            self.open = Some((Open::Wrapped { text: line.to_owned(), last_width: line.len() }, number, 1));
        } else if let Some(entry) = Entry::parse(line) {
            visit(self.found(entry, line, number, 1));
        }
    }

    /// Ends the entry that is open.
    pub fn finish(&mut self, visit: &mut dyn FnMut(Found<'_>)) {
        let Some((open, number, lines)) = self.open.take() else { return };
        let (entry, text) = match &open {
            Open::Fields(fields) => {
                if !fields.boot.is_empty() && fields.boot != self.boot {
                    self.follows_boot |= !std::mem::replace(&mut self.boot, fields.boot.clone()).is_empty();
                }
                (fields.entry(), &fields.message)
            }
            Open::Wrapped { text, .. } => (Entry::parse(text), text),
        };
        if let Some(entry) = entry {
            visit(self.found(entry, text, number, lines));
        }
    }

    fn found<'a>(&mut self, entry: Entry<'a>, text: &'a str, number: u64, lines: u64) -> Found<'a> {
        self.understood += lines;
        Found { entry, text, number, follows_boot: std::mem::take(&mut self.follows_boot) }
    }

    fn continue_with(&mut self, line: &str) -> Option<()> {
        let (open, _, lines) = self.open.as_mut()?;
        match open {
            Open::Fields(fields) => fields.add(line)?,
            Open::Wrapped { text, last_width } => {
                let rest = unquoted(line);
                // there may have been several blanks at the break
                let had_room = *last_width + 8 + rest.split(' ').next()?.len() < self.width?;
                if had_room || *lines >= MAX_WRAPPED || rest.contains("...") || time::find(line).is_some() {
                    return None;
                }
                text.extend([" ", rest]);
                *last_width = line.len();
            }
        }
        *lines += 1;
        Some(())
    }

    /// A line that `journalctl` has added.
    fn note(&mut self, remark: &str) {
        self.understood += 1;
        self.follows_boot |=
            remark.ends_with(" --") && (remark.starts_with("Boot ") || remark.starts_with("Reboot"));
        let end = remark.split_once(", end").and_then(|it| time::find(it.1));
        self.journal_end = end.and_then(|(_, it, _)| Some(it.in_year(it.year?))).or(self.journal_end);
    }
}

fn unquoted(line: &str) -> &str {
    line.trim_start_matches(['>', ' ', '\t'])
}

/// Without the colours of a terminal, the hard blanks of a web page, and syslog's code for a tab.
fn plain(line: &str) -> Cow<'_, str> {
    if line.is_ascii() && !line.as_bytes().contains(&0x1b) && !line.as_bytes().contains(&b'#') {
        return line.into();
    }
    let mut pieces = line.split("\x1b[");
    let mut text = pieces.next().unwrap_or_default().to_owned();
    text.extend(pieces.map(|it| it.split_once(|it: char| it.is_ascii_alphabetic()).map_or("", |it| it.1)));
    text.replace("#011", " ").replace('\u{a0}', " ").into()
}
