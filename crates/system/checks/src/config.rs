//! Digests of configuration files.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use crate::files::lines::{self, Line};
use crate::files::record::{self, FileRecord, Mark, Record};

/// Only so many bytes of a file are compared, and so many files of a pattern.
pub(crate) const MAX_BYTES: u64 = 1 << 20;
const MAX_FILES: usize = 200;

pub(crate) fn digest(bytes: &[u8]) -> Vec<u8> {
    ring::digest::digest(&ring::digest::SHA256, bytes).as_ref().to_vec()
}

/// The beginning of a regular file. Opening a device or a pipe could have an effect.
pub(crate) fn read(path: &Path, limit: u64) -> io::Result<Vec<u8>> {
    if !fs::metadata(path)?.is_file() {
        return Err(io::Error::other("not a regular file"));
    }
    let open = |flags| File::options().read(true).custom_flags(libc::O_NONBLOCK | flags).open(path);
    let mut bytes = Vec::new();
    open(libc::O_NOATIME).or_else(|_| open(0))?.take(limit).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// The entries of a directory whose names match, sorted. Hidden files and editors' backups do not count.
pub(crate) fn matching(directory: &Path, pattern: &str) -> Vec<PathBuf> {
    let is_meant =
        |name: &str| crate::table::matches(pattern, name) && !name.starts_with('.') && !name.ends_with('~');
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut found =
        Vec::from_iter(entries.filter(|it| is_meant(&it.file_name().to_string_lossy())).map(|it| it.path()));
    found.sort();
    found.truncate(MAX_FILES);
    found
}

/// So many of a file's [digests](Filter::digests) are as in release 0.6.0. They depend on no record, so only they are stored.
pub(crate) const STABLE_DIGESTS: usize = 3;

/// What may differ between the hosts' copies of a file.
pub(crate) struct Filter {
    /// The nodes' names, and this host's addresses.
    pub host_words: Vec<String>,
    /// This host's name and addresses.
    pub own_words: Vec<String>,
    other_nodes: Vec<String>,
    record: Record,
}

impl Filter {
    pub fn new(node: &str, nodes: &[String], addresses: &[String], record: Record) -> Filter {
        let (own_name, other_nodes): (Vec<_>, _) = nodes.iter().cloned().partition(|it| it == node);
        let own_words = [&own_name, addresses].concat();
        Filter { host_words: [nodes, addresses].concat(), own_words, other_nodes, record }
    }

    /// One digest, which is quick: that of the bytes, unless the host has own lines in the file. `real` has no links.
    pub fn quick_digest(&self, real: &Path, content: &[u8]) -> Vec<u8> {
        match self.record.files.get(real).filter(|it| it.has_slots()) {
            Some(record) => self.with_records(&[(content, Some(record))], &[]).pop().unwrap_or_default(),
            None => digest(content),
        }
    }

    /// Five digests of files with their contents, which [`view::health::files::is_same`] compares.
    pub fn digests(&self, files: &[(PathBuf, Vec<u8>)], ignored: &[String]) -> Vec<Vec<u8>> {
        let record = |path: &Path| match self.record.files.is_empty() {
            true => None,
            false => self.record.files.get(&path.canonicalize().ok()?),
        };
        self.with_records(
            &Vec::from_iter(files.iter().map(|(path, content)| (&content[..], record(path)))),
            ignored,
        )
    }

    /// The first is of the files as they are. The next two omit all lines that name a host, and the third also the layout:
    /// they are for hosts with older releases, of which 0.4.0 has only the first two. The last two are without the layout,
    /// and with a mark for this host's name and addresses, or without its recorded own lines.
    pub fn with_records(&self, files: &[(&[u8], Option<&FileRecord>)], ignored: &[String]) -> Vec<Vec<u8>> {
        let contents = Vec::from_iter(files.iter().map(|(content, _)| *content));
        let (mut common, mut plain) = ("common\0".to_owned(), "plain\0".to_owned());
        for text in contents.iter().map(|it| String::from_utf8_lossy(it)) {
            for line in text.lines().map(str::trim) {
                for (all, line) in [(&mut common, line), (&mut plain, &without_layout(line))] {
                    if self.counts(line, ignored) {
                        all.extend([line, "\n"]);
                    }
                }
            }
        }
        let (mut masked, mut shared) = ("masked\0".to_owned(), "shared\0".to_owned());
        for (content, record) in files {
            let all = lines::split(content);
            let mut marked = Vec::from_iter(all.iter().zip(record::marks(*record, &all)));
            marked.retain(|(line, _)| !line.text.is_empty() && !line.is_ignored(ignored));
            masked += &self.masked(&marked, record.is_some());
            shared += &without_own_lines(&marked, *record);
        }
        let texts = [common, plain, masked, shared].map(|it| digest(it.as_bytes()));
        [digest(&contents.join(&0))].into_iter().chain(texts).collect()
    }

    /// With a mark for this host in the lines that name no other. A file with a line about another node alone stays as it
    /// is, because its mirror image may mean the opposite. So does a line that all hosts had at the last sync.
    /// Without a record, those lines are left out, since one host may have a `bind` line that the others do not need.
    fn masked(&self, marked: &[(&Line<'_>, Mark<'_>)], has_record: bool) -> String {
        let names_other = |line: &Line<'_>| !lines::named(&line.text, &self.other_nodes).is_empty();
        let own = |line: &Line<'_>| lines::named(&line.text, &self.own_words);
        let is_list = marked
            .iter()
            .any(|(line, mark)| *mark != Mark::Shared && names_other(line) && own(line).is_empty());
        let text = |(line, mark): &(&Line<'_>, Mark<'_>)| match is_list
            || *mark == Mark::Shared
            || names_other(line)
        {
            true => format!("{}\n", line.text),
            false if !has_record && !own(line).is_empty() => String::new(),
            false => lines::masked(&line.text, &own(line)) + "\n",
        };
        marked.iter().map(text).collect()
    }

    fn counts(&self, line: &str, ignored: &[String]) -> bool {
        let first = line.split([' ', '\t', '=', ':']).next().unwrap_or_default();
        !line.is_empty()
            && !line.starts_with(['#', ';'])
            && !ignored.iter().any(|it| it == first)
            && !self.host_words.iter().any(|word| mentions(line, word))
    }
}

/// The names of the slots stand for the own lines, so that a host differs if it has changed or deleted one.
fn without_own_lines(marked: &[(&Line<'_>, Mark<'_>)], record: Option<&FileRecord>) -> String {
    let mut slots = BTreeSet::from_iter(marked.iter().filter_map(|(_, mark)| mark.slot()));
    slots.extend(record.iter().flat_map(|it| &it.empty_slots).map(String::as_str));
    let shared = marked.iter().filter(|(_, mark)| mark.slot().is_none()).map(|(line, _)| &*line.text);
    shared.chain(slots).flat_map(|it| [it, "\n"]).collect()
}

/// Without a comment at its end, and with no more spaces than separate its words. Quoted text stays as it is.
pub(crate) fn without_layout(line: &str) -> String {
    const SEPARATORS: [char; 5] = ['=', ';', ',', '{', '}'];
    let (mut plain, mut quote, mut has_gap) = (String::new(), None, false);
    for (at, letter) in line.char_indices() {
        if quote.is_some() {
            quote.take_if(|it| *it == letter && !plain.ends_with('\\'));
        } else if letter.is_whitespace() {
            has_gap = true;
            continue;
        } else if (has_gap || at == 0 || plain.ends_with(';')) && is_comment(&plain, &line[at..]) {
            break;
        } else {
            if has_gap && !SEPARATORS.contains(&letter) && !plain.ends_with(SEPARATORS) {
                plain.push(' ');
            }
            (quote, has_gap) = (Some(letter).filter(|it| ['"', '\''].contains(it)), false);
        }
        plain.push(letter);
    }
    plain
}

/// In `password #1`, it is a value.
fn is_comment(before: &str, rest: &str) -> bool {
    let has_value = || before.contains([' ', '=', ';', '{', '}']) && !before.ends_with('=');
    rest.starts_with("# ") || rest.starts_with("// ") || rest.starts_with('#') && has_value()
}

pub(crate) fn mentions(line: &str, word: &str) -> bool {
    positions(line, word).next().is_some()
}

/// Where the line has it as a whole word.
pub(crate) fn positions(line: &str, word: &str) -> impl Iterator<Item = usize> {
    line.match_indices(word).map(|(at, _)| at).filter(move |&at| {
        !line[..at].ends_with(char::is_alphanumeric)
            && !line[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_same(one: &str, other: &str) -> bool {
        view::health::files::is_same(&digests(one, 1), &digests(other, 2))
    }

    fn digests(text: &str, host: u8) -> Vec<Vec<u8>> {
        let nodes = ["node1", "node2"].map(str::to_owned);
        let filter =
            Filter::new(&format!("node{host}"), &nodes, &[format!("10.0.0.{host}")], Record::default());
        filter.digests(&[("/a".into(), text.into())], &["server-id".to_owned()])
    }

    #[test]
    fn a_host_with_an_older_release_is_compared_by_its_rules() {
        let older = &digests("src node2\npeer node1", 2)[..STABLE_DIGESTS];
        assert!(view::health::files::is_same(&digests("src node1\npeer node2", 1), older));
        assert!(!view::health::files::is_same(&digests("src node1\nsize 1", 1), older));
    }

    #[test]
    fn layout_and_comments_may_differ() {
        assert!(is_same("listen 80;\na=1\nb 2", "listen \t 80 ; # for node1\na = 1 #why\n// c\nb 2 // d"));
        for (one, other) in [
            ("a 'b c'", "a 'b  c'"),
            ("a \"x # 1\"", "a \"x # 2\""),
            ("key #1", "key #2"),
            ("a = #1", "a = #2"),
            ("a b", "ab"),
        ] {
            assert!(!is_same(one, other), "{one}");
        }
    }

    #[test]
    fn lines_about_one_host_may_differ() {
        assert!(is_same(
            "a=1\nname=node1.example\nbind 10.0.0.1:80\nserver-id=1",
            "# new\r\n a=1\r\nname=node2.example\nbind 10.0.0.2:80\nserver-id = 2"
        ));
        assert!(is_same("on 10.0.0.1\non 10.0.0.2", "on 10.0.0.1\non 10.0.0.2"));
        assert!(is_same("name node1\nmembers node1,node2", "name node2\nmembers node1,node2"));
        assert!(is_same("primary node1 # a", "primary node1 # b"));
        assert!(is_same("bind 127.0.0.1", "bind 127.0.0.1\nbind 127.0.0.1 10.0.0.2"));
        assert!(!is_same("a=1", "a=2"));
        assert!(!is_same("backend 10.0.0.11", "backend 10.0.0.21"));
        assert!(!is_same("peer node10", "peer node20"));
    }
}
