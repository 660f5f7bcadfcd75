//! Turns the lines of one log into entries. An entry may have several lines: in some formats of the journal, in a mail, and in a
//! copy from a terminal.

use std::borrow::Cow;
use std::collections::BTreeSet;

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
    /// A terminal has broken them exactly there, also within words.
    is_exact: bool,
    /// In a quoted-printable mail: the lines since the last one without a soft break, and the number of the first.
    encoded: Option<(String, u64)>,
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
        let is_soft_break = |it: &&str| it.ends_with('=') && (70..=76).contains(&it.len());
        if head.lines().filter(is_soft_break).filter(|it| time::find(it).is_some()).count() >= 2 {
            let decoded = Scanner::of_text(&unescaped(&head.replace("=\n", "")));
            return Scanner { encoded: Some(Default::default()), ..decoded };
        }
        Scanner::of_text(head)
    }

    fn of_text(head: &str) -> Scanner {
        let (mut stamped, mut width, mut broken, mut previous) = (0, 0, Vec::new(), None);
        for line in head.lines().filter(|it| !it.starts_with("-- ")).take(200) {
            let has_stamp = time::find(line).is_some();
            if has_stamp {
                (stamped, width) = (stamped + 1, width.max(line.chars().count()));
            } else if unquoted(line).contains(char::is_alphanumeric) {
                broken.extend(previous);
            }
            previous = has_stamp.then_some(line);
        }
        let full = Vec::from_iter(broken.iter().filter(|it| it.chars().count() == width));
        // equal messages are wrapped alike by a mail program too
        let ends = BTreeSet::from_iter(full.iter().map(|it| it.rsplit(' ').next()));
        let is_exact = ends.len() >= 3 && full.len() * 2 > broken.len() && width >= *WRAPPED.start();
        let is_wrapped = broken.len() >= 2 && broken.len() * 3 > stamped && WRAPPED.contains(&width);
        Scanner { width: (is_exact || is_wrapped).then_some(width), is_exact, ..Scanner::default() }
    }

    pub fn add(&mut self, number: u64, line: &str, visit: &mut dyn FnMut(Found<'_>)) {
        let Some((text, first)) = &mut self.encoded else { return self.add_whole(number, line, visit) };
        *first = if text.is_empty() { number } else { *first };
        let start = line.strip_suffix('=').filter(|_| text.len() < super::MAX_MESSAGE);
        text.push_str(start.unwrap_or(line));
        if start.is_none() {
            let (number, line) = (*first, unescaped(&std::mem::take(text)));
            self.add_whole(number, line.trim_end(), visit);
        }
    }

    fn add_whole(&mut self, number: u64, line: &str, visit: &mut dyn FnMut(Found<'_>)) {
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
            self.open =
                Some((Open::Wrapped { text: line.to_owned(), last_width: line.chars().count() }, number, 1));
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
            Open::Wrapped { text, last_width } if self.is_exact => {
                // the blanks at its end have been removed
                let blanks = self.width?.checked_sub(*last_width).filter(|it| *it < 4)?;
                let margin = &text[..text.len() - unquoted(text).len()];
                let rest = line.strip_prefix(margin).unwrap_or(line);
                if *lines >= MAX_WRAPPED || Entry::parse(line).is_some() {
                    return None;
                }
                text.extend([&*" ".repeat(blanks), rest]);
                *last_width = line.chars().count();
            }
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

/// Decodes the `=3D` of a quoted-printable text.
fn unescaped(text: &str) -> String {
    let mut pieces = text.split('=');
    let mut bytes = pieces.next().unwrap_or_default().as_bytes().to_vec();
    for piece in pieces {
        let code = piece.get(..2).and_then(|it| u8::from_str_radix(it, 16).ok());
        bytes.push(code.unwrap_or(b'='));
        bytes.extend(&piece.as_bytes()[if code.is_some() { 2 } else { 0 }..]);
    }
    String::from_utf8_lossy(&bytes).into_owned()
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
