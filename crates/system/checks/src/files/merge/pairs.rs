//! Decides which of the receiver's lines stands for which of the sender's, and whether the receiver keeps it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::Side;
use crate::files::lines::{self, Line};
use crate::files::record::{self, Mark};

/// A line that names a host.
#[derive(Debug)]
pub(super) struct HostLine<'a> {
    /// Its number, from 0.
    pub at: usize,
    pub text: &'a str,
    pub mark: Mark<'a>,
    /// The names and addresses in it.
    pub words: Vec<&'a String>,
    /// Its text without those.
    shape: String,
    /// It names no host but the one that has it.
    is_about_itself: bool,
}

impl HostLine<'_> {
    pub fn setting(&self) -> &str {
        lines::setting(&self.shape)
    }
}

pub(super) fn host_lines<'a>(
    side: &Side<'a>,
    all: &'a [Line<'a>],
    hosts: &'a BTreeSet<String>,
    ignored: &[String],
) -> Vec<HostLine<'a>> {
    let mut found = Vec::new();
    for (at, (line, mark)) in all.iter().zip(record::marks(side.record, all)).enumerate() {
        let words = lines::named(&line.text, hosts);
        // the addresses of an absent host are unknown, but its lines are in the record
        if (mark != Mark::Unrecorded || !words.is_empty()) && !line.is_ignored(ignored) {
            let is_about_itself = !words.is_empty() && words.iter().all(|it| side.words.contains(it));
            let shape = lines::masked(&line.text, &words);
            found.push(HostLine { at, text: &line.text, mark, words, shape, is_about_itself });
        }
    }
    found
}

/// Why the receiver would keep its side of a [`Difference`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reason {
    /// Both records have the slot.
    Recorded,
    /// The lines differ only in the host, and that is not the sender's edit of a shared line.
    Evident,
    /// Only the user knows.
    Unknown,
}

/// A place at which the receiver may have to keep its line, or to stay without one.
pub(super) struct Difference<'a> {
    pub new: Option<&'a HostLine<'a>>,
    pub old: Option<&'a HostLine<'a>>,
    pub reason: Reason,
}

/// The lines that have no partner yet.
#[derive(Default)]
struct Unpaired<'a> {
    new: Vec<&'a HostLine<'a>>,
    old: Vec<&'a HostLine<'a>>,
}

type Pair<'a> = (&'a HostLine<'a>, &'a HostLine<'a>);

impl<'a> Unpaired<'a> {
    /// Removes and returns the pairs with equal keys, in the sender's order. A line without a key gets no partner.
    fn take<K: Ord>(
        &mut self,
        new_key: impl Fn(&'a HostLine<'a>) -> Option<K>,
        old_key: impl Fn(&'a HostLine<'a>) -> Option<K>,
    ) -> Vec<Pair<'a>> {
        let mut waiting: BTreeMap<K, VecDeque<_>> = BTreeMap::new();
        for (key, line) in self.old.iter().filter_map(|it| Some((old_key(it)?, *it))) {
            waiting.entry(key).or_default().push_back(line);
        }
        let mut pairs = Vec::new();
        self.new.retain(|new| {
            let old = new_key(new).and_then(|key| waiting.get_mut(&key)?.pop_front());
            pairs.extend(old.map(|old| (*new, old)));
            old.is_none()
        });
        let taken = BTreeSet::from_iter(pairs.iter().map(|(_, old)| old.at));
        self.old.retain(|it| !taken.contains(&it.at));
        pairs
    }

    /// Pairs the lines of one setting, the most alike first, until one side has none left. In a list of several hosts, the
    /// order may be what differs, so the receiver's order stays.
    fn take_all(&mut self, is_list: bool) -> Vec<Pair<'a>> {
        if is_list && self.new.len() == self.old.len() {
            return self.take(|_| Some(()), |_| Some(()));
        }
        let keys: [fn(&HostLine<'_>) -> Option<String>; 4] = [
            |it| Some(it.text.to_owned()),
            |it| Some(format!("{:?}", it.words)),
            |it| Some(it.shape.clone()),
            |_| Some(String::new()),
        ];
        let mut pairs = Vec::new();
        for key in keys {
            let (new, mut old): (Vec<_>, Vec<_>) = self.take(key, key).into_iter().unzip();
            if is_list {
                old.sort_by_key(|it| it.at);
            }
            pairs.extend(new.into_iter().zip(old));
        }
        pairs
    }
}

/// A line of the sender that is in none of the results is copied, and such a line of the receiver is dropped.
pub(super) fn differences<'a>(
    sender: &Side<'_>,
    new: &'a [HostLine<'a>],
    receiver: &Side<'_>,
    old: &'a [HostLine<'a>],
) -> Vec<Difference<'a>> {
    let mut open = Unpaired { new: new.iter().collect(), old: old.iter().collect() };
    let mut found = recorded(&mut open, sender, receiver);
    // a sender without a record was not among the hosts that shared these lines
    let is_shared = |it: &HostLine<'_>| it.mark == Mark::Shared && sender.record.is_some();
    open.take(|it| Some(it.text), |it| is_shared(it).then_some(it.text));
    let edited = Vec::from_iter(open.old.extract_if(.., |it| is_shared(it)));

    let mut by_setting: BTreeMap<&str, Unpaired<'a>> = BTreeMap::new();
    open.new.drain(..).for_each(|it| by_setting.entry(it.setting()).or_default().new.push(it));
    open.old.drain(..).for_each(|it| by_setting.entry(it.setting()).or_default().old.push(it));
    let about_others = new.iter().chain(old).filter(|it| !it.is_about_itself);
    let lists = BTreeSet::from_iter(about_others.map(HostLine::setting));
    let has_records = sender.record.is_some() && receiver.record.is_some();
    for (setting, mut group) in by_setting {
        // without the records, any line about another host casts doubt on the whole file
        let is_list = if has_records { lists.contains(setting) } else { !lists.is_empty() };
        let pairs = group.take_all(is_list).into_iter().filter(|(new, old)| new.text != old.text);
        found.extend(pairs.map(|(new, old)| Difference {
            new: Some(new),
            old: Some(old),
            reason: reason(new, old, is_list),
        }));
        found.extend(group.old.into_iter().map(|it| Difference {
            new: None,
            old: Some(it),
            reason: Reason::Unknown,
        }));
        open.new.extend(group.new.into_iter().filter(|it| it.mark.slot().is_some()));
    }

    // the sender's own line is never copied without a question, also if the receiver has missed the sync that recorded it
    open.old = edited;
    let pairs = open.take(|it| Some(it.setting()), |it| Some(it.setting())).into_iter();
    let own = pairs.map(|(new, old)| (new, Some(old))).chain(open.new.into_iter().map(|new| (new, None)));
    found.extend(own.map(|(new, old)| Difference { new: Some(new), old, reason: Reason::Unknown }));
    found.sort_by_key(|it| it.new.or(it.old).map(|it| it.at));
    found
}

/// Takes the lines of the slots that both hosts know.
fn recorded<'a>(open: &mut Unpaired<'a>, sender: &Side<'_>, receiver: &Side<'_>) -> Vec<Difference<'a>> {
    let is_empty_on = |side: &Side<'_>, line: &HostLine<'_>| {
        side.record.zip(line.mark.slot()).is_some_and(|(record, slot)| record.empty_slots.contains(slot))
    };
    let pairs = open.take(|it| it.mark.slot(), |it| it.mark.slot()).into_iter();
    let both = pairs.filter(|(new, old)| new.text != old.text).map(|(new, old)| (Some(new), Some(old)));
    let only_new = open.new.extract_if(.., |it| is_empty_on(receiver, it)).map(|it| (Some(it), None));
    let only_old = open.old.extract_if(.., |it| is_empty_on(sender, it)).map(|it| (None, Some(it)));
    let all = both.chain(only_new).chain(only_old);
    all.map(|(new, old)| Difference { new, old, reason: Reason::Recorded }).collect()
}

/// For two lines that differ, and have no common slot.
fn reason(new: &HostLine<'_>, old: &HostLine<'_>, is_list: bool) -> Reason {
    match (new.mark, old.mark) {
        _ if new.shape != old.shape => Reason::Unknown,
        (Mark::Shared, _) | (_, Mark::Shared) => Reason::Unknown,
        (Mark::Own(_), Mark::Unrecorded) => Reason::Evident,
        _ if is_list => Reason::Unknown,
        _ => Reason::Evident,
    }
}
