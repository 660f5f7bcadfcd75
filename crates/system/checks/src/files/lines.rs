//! The lines of a configuration file, and the hosts that they name.

use std::collections::BTreeSet;
use std::net::IpAddr;

use super::record::FileRecord;
use crate::config::{self, mentions};

pub(super) const BYTE_ORDER_MARK: &[u8] = b"\xef\xbb\xbf";

pub(crate) struct Line<'a> {
    /// With its line ending.
    pub bytes: &'a [u8],
    /// Without its layout and comment, so it may be empty.
    pub text: String,
}

impl Line<'_> {
    /// Whether it has one of these settings.
    pub fn is_ignored(&self, settings: &[String]) -> bool {
        settings.iter().any(|it| it == setting(&self.text))
    }

    pub fn digest(&self) -> String {
        hex::encode(&config::digest(self.text.as_bytes())[..12])
    }
}

/// The content may have any encoding that extends ASCII.
pub(crate) fn split(content: &[u8]) -> Vec<Line<'_>> {
    let content = content.strip_prefix(BYTE_ORDER_MARK).unwrap_or(content);
    let lines = content.split_inclusive(|it| *it == b'\n').map(|bytes| {
        let text = config::without_layout(String::from_utf8_lossy(bytes).trim());
        Line { bytes, text: if text.starts_with(['#', ';']) { String::new() } else { text } }
    });
    lines.collect()
}

/// Binary files, certificates and keys are only copied whole.
pub(super) fn is_text(content: &[u8]) -> bool {
    !content.contains(&0) && !super::policy::is_pem(content)
}

/// Whether any line may name one of the `hosts`. It is much quicker than [`split`], and most files name none.
pub(super) fn may_name_host(content: &[u8], record: Option<&FileRecord>, hosts: &BTreeSet<String>) -> bool {
    let text = String::from_utf8_lossy(content);
    record.is_some_and(|it| *it != FileRecord::default()) || hosts.iter().any(|it| text.contains(it.as_str()))
}

/// The first word of a line.
pub(super) fn setting(text: &str) -> &str {
    text.split([' ', '\t', '=', ':']).next().unwrap_or_default()
}

pub(super) fn is_address(word: &str) -> bool {
    word.parse::<IpAddr>().is_ok()
}

/// The words that name a host: the names of the `nodes`, and the addresses in the words of each host. An address that
/// several hosts have, such as that of a bridge, names none of them.
pub fn host_words(nodes: &[String], of_hosts: &[&[String]]) -> BTreeSet<String> {
    let is_unique = |word: &&String| of_hosts.iter().filter(|it| it.contains(word)).count() == 1;
    of_hosts.iter().copied().flatten().filter(is_unique).chain(nodes).cloned().collect()
}

/// Those of the words that the text has.
pub(crate) fn named<'w>(text: &str, words: impl IntoIterator<Item = &'w String>) -> Vec<&'w String> {
    words.into_iter().filter(|it| mentions(text, it)).collect()
}

/// The text with one mark in the place of each of these words.
pub(crate) fn masked(text: &str, words: &[&String]) -> String {
    let mut words = words.to_vec();
    // one name may contain another, as db-2 contains db
    words.sort_by_key(|it| std::cmp::Reverse(it.len()));
    words.into_iter().fold(text.to_owned(), |mut text, word| {
        for at in Vec::from_iter(config::positions(&text, word)).into_iter().rev() {
            text.replace_range(at..at + word.len(), "\0");
        }
        text
    })
}
