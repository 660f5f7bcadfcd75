//! A host's [record](checks::files::record) of its own lines, and what a receiver says about such lines.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use checks::files::Service;
use checks::files::merge::{Answer, Merge, Merged, Question, Quote, Side};
use checks::files::record::{self, FileRecord, Record};
use serde::{Deserialize, Serialize};

use super::Order;
use super::tree::Tree;
use crate::{Places, files};

/// Of the lines of one file, and of the characters of one line.
const SHOWN_LINES: usize = 20;
const SHOWN_LENGTH: usize = 200;

/// What the sender knows about the lines that name a host.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Knowledge {
    /// The names and addresses of all hosts.
    pub hosts: BTreeSet<String>,
    /// The sender's records of the files that differ.
    pub records: BTreeMap<PathBuf, FileRecord>,
    pub answers: BTreeMap<PathBuf, Answer>,
}

fn path(places: &Places) -> PathBuf {
    places.state().join(record::FILE)
}

pub(super) fn load(places: &Places) -> io::Result<Record> {
    Ok(files::load(&path(places))?.unwrap_or_default())
}

pub(super) fn of_file<'r>(record: &'r Record, tree: &Tree, path: &Path) -> Option<&'r FileRecord> {
    record.files.get(&tree.real(path).ok()?)
}

/// Replaces the records of these files, and drops those of deleted files.
pub(super) fn store(places: &Places, new: &BTreeMap<PathBuf, FileRecord>) -> io::Result<()> {
    let _lock = files::lock(&places.state())?;
    let tree = Tree::of(places);
    let before = load(places)?;
    let mut record = before.clone();
    for (path, file) in new {
        record.files.insert(tree.real(path)?, file.clone());
    }
    record.files.retain(|path, _| !tree.lacks(path));
    if record == before { Ok(()) } else { files::save(&path(places), &record) }
}

pub(super) fn forget(places: &Places) -> io::Result<()> {
    files::remove(&path(places))
}

/// The receiver's version of a file of the order. `old` is `None` if it has no such file.
///
/// # Errors
/// The user has to decide. The text is the end of a sentence about the path, and only its further lines quote the file.
pub(super) fn merge(
    order: &Order,
    service: &Service,
    path: &Path,
    old: Option<&[u8]>,
    record: Option<&FileRecord>,
) -> io::Result<Merged> {
    let known = order.knowledge.as_ref();
    let of_pair = checks::files::host_words(&service.nodes, &[&order.words, &service.own_words]);
    let merge = Merge {
        sender: Side {
            content: order.files.get(path).map_or(&[], |it| it.bytes()),
            words: &order.words,
            record: known.and_then(|it| it.records.get(path)),
        },
        receiver: Side { content: old.unwrap_or_default(), words: &service.own_words, record },
        hosts: known.map_or(&of_pair, |it| &it.hosts),
        // a new file would otherwise lack these settings
        ignored: &if old.is_some() { service.ignored_in(path) } else { Vec::new() },
        answer: known.and_then(|it| it.answers.get(path).copied()),
    };
    merge.run().map_err(|questions| io::Error::other(refusal(path, &questions, known.is_some())))
}

fn refusal(path: &Path, questions: &[Question], has_options: bool) -> String {
    let mut text = "differs in lines that name a host, and either host may need its own:\n".to_owned();
    for question in questions.iter().take(SHOWN_LINES) {
        for (host, line) in [(" here", &question.sender), ("there", &question.receiver)] {
            text += &match line {
                Some(line) => format!("    {host}, line {}: {}\n", line.number, shortened(line)),
                None => format!("    {host}: no such line\n"),
            };
        }
    }
    if questions.len() > SHOWN_LINES {
        text += &format!("    and {} more\n", questions.len() - SHOWN_LINES);
    }
    let file = path.to_string_lossy();
    let file = api::shell_word(&file);
    text + &match has_options {
        true => format!(
            "  If these lines should be the same on both hosts, add --replace-lines {file}\n  \
             If each host needs its own, correct them there if necessary, and add --keep-lines {file}"
        ),
        false => "  This host has an older release: upgrade it, or edit the file on an upgraded node and copy from there".to_owned(),
    }
}

/// Sentences about the lines that the user should look at.
pub(super) fn notes(order: &Order, path: &Path, merged: &Merged) -> Vec<String> {
    let file = path.to_string_lossy();
    let sender = order.words.first().map_or("this host", String::as_str);
    let kept = |line: &Quote| format!("{file} keeps its own line {}: {}", line.number, shortened(line));
    let warning = |line: &Quote| {
        format!(
            "warning: {file}, line {}, has an address of {sender}: {}\n  \
             If each host needs its own address, correct the line there, and run this again with --keep-lines {}",
            line.number,
            shortened(line),
            api::shell_word(&file)
        )
    };
    let warnings = merged.with_address.iter().take(SHOWN_LINES).map(warning);
    merged.newly_kept.iter().take(SHOWN_LINES).map(kept).chain(warnings).collect()
}

/// It ends before a word, because the part of a secret would not be masked.
fn shortened(line: &Quote) -> String {
    match line.text.char_indices().nth(SHOWN_LENGTH) {
        Some((end, _)) => format!("{} ...", line.text[..end].rsplit_once(' ').map_or("", |(start, _)| start)),
        None => line.text.clone(),
    }
}
