//! Digests of configuration files.

use std::fs::{self, File};
use std::io::{self, Read};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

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

/// What may differ between the hosts' copies of a file.
pub(crate) struct Filter {
    /// The nodes' names, and this host's addresses.
    pub host_words: Vec<String>,
}

impl Filter {
    /// Of the files as they are, of their lines that should be the same everywhere, and of those without their layout.
    /// Release 0.4.0 has only the first two.
    pub fn digests(&self, contents: &[Vec<u8>], ignored: &[String]) -> Vec<Vec<u8>> {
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
        vec![digest(&contents.join(&0)), digest(common.as_bytes()), digest(plain.as_bytes())]
    }

    fn counts(&self, line: &str, ignored: &[String]) -> bool {
        let first = line.split([' ', '\t', '=', ':']).next().unwrap_or_default();
        !line.is_empty()
            && !line.starts_with(['#', ';'])
            && !ignored.iter().any(|it| it == first)
            && !self.host_words.iter().any(|word| mentions(line, word))
    }
}

/// Without a comment at its end, and with no more spaces than separate its words. Quoted text stays as it is.
fn without_layout(line: &str) -> String {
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
    line.match_indices(word).any(|(at, _)| {
        !line[..at].ends_with(char::is_alphanumeric)
            && !line[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_same(one: &str, other: &str) -> bool {
        let of = |text: &str, address: &str| {
            let filter = Filter { host_words: ["node1", "node2", address].map(str::to_owned).into() };
            filter.digests(&[text.into()], &["server-id".to_owned()])
        };
        of(one, "10.0.0.1").iter().zip(of(other, "10.0.0.2")).any(|(one, other)| *one == other)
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
            "# new\r\n a=1\r\nname=node2\nbind 10.0.0.2:80\nserver-id = 2"
        ));
        assert!(is_same("on 10.0.0.1\non 10.0.0.2", "on 10.0.0.1\non 10.0.0.2"));
        assert!(!is_same("a=1", "a=2"));
        assert!(!is_same("backend 10.0.0.11", "backend 10.0.0.21"));
        assert!(!is_same("peer node10", "peer node20"));
    }
}
