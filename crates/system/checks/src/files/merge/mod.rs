//! Builds the file that a receiver of `service sync` gets: the sender's, with the receiver's own lines.
//!
//! An edit does not show whether a line that names a host is meant to differ: `server node1 backup` and `bind node1` look
//! alike. So the [records](super::record) of the last sync decide, and the user is asked where they say nothing.

mod pairs;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use serde::{Deserialize, Serialize};

use super::lines::{self, BYTE_ORDER_MARK, Line};
use super::record::{FileRecord, Layout, Origin, Placed};
use pairs::{Difference, HostLine, Reason};

/// One host's copy of the file.
#[derive(Clone, Copy)]
pub struct Side<'a> {
    pub content: &'a [u8],
    /// The host's name and addresses.
    pub words: &'a [String],
    pub record: Option<&'a FileRecord>,
}

/// The user's answer to all questions about one file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Answer {
    Keep,
    Replace,
}

pub struct Merge<'a> {
    pub sender: Side<'a>,
    pub receiver: Side<'a>,
    /// From [`lines::host_words`].
    pub hosts: &'a BTreeSet<String>,
    /// The settings whose lines each host keeps.
    pub ignored: &'a [String],
    pub answer: Option<Answer>,
}

/// A line as the user sees it. It may have a password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quote {
    /// From 1.
    pub number: usize,
    pub text: String,
}

/// A difference that may be intended. One of the hosts may have no line there.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    pub sender: Option<Quote>,
    pub receiver: Option<Quote>,
}

#[derive(Debug, Default)]
pub struct Merged {
    pub content: Vec<u8>,
    pub layout: Layout,
    /// The receiver's lines that stay, although no record has them yet.
    pub newly_kept: Vec<Quote>,
    /// The new lines that have an address of the sender.
    pub with_address: Vec<Quote>,
}

/// How the result differs from the sender's file. The numbers count lines from 0.
#[derive(Default)]
struct Edits {
    /// The sender's lines that are not copied, each with the receiver's line in its place.
    replaced: BTreeMap<usize, Option<usize>>,
    /// The receiver's further lines.
    added: BTreeSet<usize>,
}

impl Merge<'_> {
    /// # Errors
    /// There are questions, and no answer.
    pub fn run(&self) -> Result<Merged, Vec<Question>> {
        let may_name_host = |side: &Side<'_>| lines::may_name_host(side.content, side.record, self.hosts);
        let is_plain =
            self.ignored.is_empty() && !may_name_host(&self.sender) && !may_name_host(&self.receiver);
        if is_plain || !lines::is_text(self.sender.content) {
            return Ok(Merged { content: self.sender.content.to_vec(), ..Merged::default() });
        }
        let new = lines::split(self.sender.content);
        let old =
            if self.receiver.content.contains(&0) { Vec::new() } else { lines::split(self.receiver.content) };
        let new_hosts = pairs::host_lines(&self.sender, &new, self.hosts, self.ignored);
        let old_hosts = pairs::host_lines(&self.receiver, &old, self.hosts, self.ignored);
        let mut kept = pairs::differences(&self.sender, &new_hosts, &self.receiver, &old_hosts);
        let question = |it: &Difference<'_>| Question {
            sender: it.new.map(|it| quote(&new, it.at)),
            receiver: it.old.map(|it| quote(&old, it.at)),
        };
        let questions = Vec::from_iter(kept.iter().filter(|it| it.reason == Reason::Unknown).map(question));
        match self.answer {
            None if !questions.is_empty() => return Err(questions),
            Some(Answer::Replace) => kept.retain(|it| it.reason != Reason::Unknown),
            _ => {}
        }
        let mut edits = self.ignored_lines(&new, &old);
        for it in &kept {
            match it.new {
                Some(new) => _ = edits.replaced.insert(new.at, it.old.map(|it| it.at)),
                None => edits.added.extend(it.old.map(|it| it.at)),
            }
        }
        let sources = edits.sources(&new, &old);
        let unrecorded = kept.iter().filter(|it| it.reason != Reason::Recorded).filter_map(|it| it.old);
        let with_address =
            self.with_address(&new_hosts, &old_hosts).filter(|at| !edits.replaced.contains_key(at));
        Ok(Merged {
            content: self.content(&sources, &new, &old),
            layout: layout(&sources, (&new, &new_hosts), (&old, &old_hosts), &kept),
            newly_kept: unrecorded.map(|it| quote(&old, it.at)).collect(),
            with_address: with_address.map(|at| quote(&new, at)).collect(),
        })
    }

    /// The receiver's lines of an ignored setting take the places of the sender's, in their order.
    fn ignored_lines(&self, new: &[Line<'_>], old: &[Line<'_>]) -> Edits {
        let mut own: BTreeMap<&str, VecDeque<usize>> = BTreeMap::new();
        for (at, line) in old.iter().enumerate().filter(|(_, it)| it.is_ignored(self.ignored)) {
            own.entry(lines::setting(&line.text)).or_default().push_back(at);
        }
        let mut replaced = BTreeMap::new();
        for (at, line) in new.iter().enumerate().filter(|(_, it)| it.is_ignored(self.ignored)) {
            replaced.insert(at, own.get_mut(lines::setting(&line.text)).and_then(VecDeque::pop_front));
        }
        Edits { replaced, added: own.into_values().flatten().collect() }
    }

    /// The sender's lines that bring one of its addresses to the receiver. An edited line that had it before is not new.
    fn with_address(&self, new: &[HostLine<'_>], old: &[HostLine<'_>]) -> impl Iterator<Item = usize> {
        let has_address = |line: &&HostLine<'_>| {
            line.words.iter().any(|it| lines::is_address(it) && self.sender.words.contains(it))
        };
        let new_texts = BTreeSet::from_iter(new.iter().map(|it| it.text));
        let old_texts = BTreeSet::from_iter(old.iter().map(|it| it.text));
        let lost = old.iter().filter(has_address).filter(|it| !new_texts.contains(it.text));
        let mut edited = Vec::from_iter(lost.map(HostLine::setting));
        let mut found = Vec::new();
        for line in new.iter().filter(has_address).filter(|it| !old_texts.contains(it.text)) {
            match edited.iter().position(|it| *it == line.setting()) {
                Some(at) => _ = edited.swap_remove(at),
                None => found.push(line.at),
            }
        }
        found.into_iter()
    }

    /// A line of the receiver gets the sender's line ending, and the indentation of the line that it stands for.
    fn content(&self, sources: &[Source], new: &[Line<'_>], old: &[Line<'_>]) -> Vec<u8> {
        let ending: &[u8] =
            if new.first().is_some_and(|it| it.bytes.ends_with(b"\r\n")) { b"\r\n" } else { b"\n" };
        let mut content = Vec::new();
        for source in sources {
            if content.last().is_some_and(|it| *it != b'\n') {
                content.extend(ending);
            }
            content.extend(match *source {
                Source::Copied(at) => new[at].bytes.to_vec(),
                Source::Kept { place, own } => {
                    let frame = new[place].bytes;
                    let indentation = &frame[..frame.len() - frame.trim_ascii_start().len()];
                    [indentation, old[own].bytes.trim_ascii(), &frame[frame.trim_ascii_end().len()..]]
                        .concat()
                }
                Source::Added(own) => [old[own].bytes.trim_ascii_end(), ending].concat(),
            });
        }
        let mark = if self.sender.content.starts_with(BYTE_ORDER_MARK) { BYTE_ORDER_MARK } else { &[] };
        [mark, &content].concat()
    }
}

/// Where a line of the result comes from.
#[derive(Clone, Copy)]
enum Source {
    Copied(usize),
    Kept { place: usize, own: usize },
    Added(usize),
}

impl Edits {
    fn sources(&self, new: &[Line<'_>], old: &[Line<'_>]) -> Vec<Source> {
        let mut added = self.places(new, old);
        let mut sources = Vec::new();
        for at in 0..=new.len() {
            sources.extend(added.remove(&at).into_iter().flatten().map(Source::Added));
            sources.extend(match self.replaced.get(&at) {
                Some(own) => own.map(|own| Source::Kept { place: at, own }),
                None => (at < new.len()).then_some(Source::Copied(at)),
            });
        }
        sources
    }

    /// The added lines, by the sender's line before which they go. Each stays behind the lines that it follows now. Only a
    /// line that both files have once shows where that is, because one such as `}` may belong to any section.
    fn places(&self, new: &[Line<'_>], old: &[Line<'_>]) -> BTreeMap<usize, Vec<usize>> {
        let mut places: BTreeMap<usize, Vec<usize>> = BTreeMap::new();
        if self.added.is_empty() {
            return places;
        }
        let (in_new, in_old) = (unique(new), unique(old));
        let mut anchors =
            BTreeMap::from_iter(in_old.iter().filter_map(|(text, at)| Some((*at, *in_new.get(text)?))));
        anchors.extend(self.replaced.iter().filter_map(|(place, own)| Some(((*own)?, *place))));
        let mut next = 0;
        for (at, line) in old.iter().enumerate() {
            if self.added.contains(&at) {
                places.entry(next).or_default().push(at);
            } else if let Some(anchor) = anchors.get(&at) {
                next = anchor + 1;
            } else if line.text.is_empty() {
                next += usize::from(
                    new.get(next).is_some_and(|it| it.bytes.trim_ascii() == line.bytes.trim_ascii()),
                );
            } else {
                // the sender may have inserted or changed lines in between
                let mut following = new[next..]
                    .iter()
                    .take_while(|it| !in_old.contains_key(&*it.text) || !in_new.contains_key(&*it.text));
                next += following.position(|it| it.text == line.text).map_or(0, |it| it + 1);
            }
        }
        places
    }
}

/// The numbers of the lines whose text occurs once.
fn unique<'a>(all: &'a [Line<'_>]) -> BTreeMap<&'a str, usize> {
    let mut found = BTreeMap::new();
    for (at, line) in all.iter().enumerate().filter(|(_, it)| !it.text.is_empty()) {
        found.entry(&*line.text).and_modify(|it| *it = None).or_insert(Some(at));
    }
    found.into_iter().filter_map(|(text, at)| Some((text, at?))).collect()
}

fn layout(
    sources: &[Source],
    (new, new_hosts): (&[Line<'_>], &[HostLine<'_>]),
    (old, old_hosts): (&[Line<'_>], &[HostLine<'_>]),
    kept: &[Difference<'_>],
) -> Layout {
    let names_host = |all: &[HostLine<'_>], at: usize| all.binary_search_by_key(&at, |it| it.at).is_ok();
    let recorded = kept.iter().filter(|it| it.reason == Reason::Recorded).filter_map(|it| it.old);
    let slots = BTreeMap::from_iter(recorded.filter_map(|it| Some((it.at, it.mark.slot()?.to_owned()))));
    let placed = |source: &Source| {
        let (line, origin) = match *source {
            Source::Copied(at) if names_host(new_hosts, at) => (&new[at], Origin::Copied(at)),
            Source::Kept { place, own } if names_host(old_hosts, own) => (&old[own], Origin::Kept(place)),
            Source::Added(own) if names_host(old_hosts, own) => {
                (&old[own], Origin::Added(slots.get(&own).cloned()))
            }
            _ => return None,
        };
        Some(Placed { digest: line.digest(), origin })
    };
    Layout(sources.iter().filter_map(placed).collect())
}

fn quote(all: &[Line<'_>], at: usize) -> Quote {
    Quote { number: at + 1, text: String::from_utf8_lossy(all[at].bytes.trim_ascii()).into_owned() }
}
