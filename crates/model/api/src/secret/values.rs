//! Known secrets in free text.
//!
//! A secret may equal an ordinary word, such as the id of its resource. Masking that word everywhere would damage the
//! text, and the gaps would reveal the secret. So it is masked only after a name such as `password`.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::{MASKED, STASHED, sounds_secret, url_passwords};

/// Shorter values occur by chance.
const SHORTEST: usize = 4;

/// How many characters around a value are examined.
const CONTEXT: usize = 64;

/// Words of every cluster's logs.
const COMMON: &str = "action agent attribute changed cluster complete configuration corosync daemon debug demote done \
    error exit failed false fence fencing haclient hacluster idle info member members monitor node none notice online \
    pacemaker passwd password probe promote quorum resource root running start started status stonith stop stopped \
    systemd systole timeout token transition true user warning";

/// Secrets, and the ordinary words that contain them.
#[derive(Clone, Default)]
pub struct SecretValues {
    /// Each value with the words that may introduce it.
    values: BTreeMap<String, BTreeSet<String>>,
    ordinary: BTreeSet<String>,
}

impl SecretValues {
    /// Whether no secret is known.
    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    /// Adds the value of a secret parameter. After `name` it is always masked.
    pub fn add(&mut self, name: &str, value: &str) {
        if !["", MASKED, STASHED].contains(&value.trim()) {
            self.values.entry(value.to_owned()).or_default().insert(name.to_owned());
        }
    }

    /// Whether this value was added under this name.
    pub fn contains(&self, name: &str, value: &str) -> bool {
        self.values.get(value).is_some_and(|names| names.contains(name))
    }

    /// Adds the passwords of the URLs in a text.
    pub fn add_urls(&mut self, text: &str) {
        for password in url_passwords(text) {
            self.add("password", &text[password.clone()]);
            // the scheme and the user
            let mut before = text[..password.start].rsplitn(2, "://");
            self.allow(before.next().and_then(|it| it.split([':', '?']).next()).unwrap_or_default());
            self.allow(last_word(before.next().unwrap_or_default()));
        }
    }

    /// Takes the words of a text that is shown unmasked as ordinary. It applies to the secrets added so far.
    pub fn allow(&mut self, text: &str) {
        for value in self.values.keys() {
            let words = occurrences(text, value).map(|at| &text[word_around(text, &at)]);
            self.ordinary.extend(words.map(str::to_owned));
        }
    }

    /// Like [`SecretValues::allow`], for a parameter that is not a secret. Only words, paths and user names count, because
    /// other values may quote a password, as a command line does.
    pub fn allow_parameter(&mut self, name: &str, value: &str) {
        let is_user = ["user", "username", "login"].iter().any(|end| name.ends_with(end));
        if (is_user || is_plain(value) || value.starts_with('/')) && !value.contains([' ', '=', ':']) {
            self.allow(value);
        }
    }

    /// The text with masks for the secrets.
    pub fn mask(&self, text: &str) -> String {
        let mut found = Vec::new();
        for (value, names) in &self.values {
            found.extend(occurrences(text, value).filter(|at| self.is_secret_at(text, at, names)));
        }
        found.sort_by_key(|at| at.start);
        mask_ranges(text, found.into_iter()).into_owned()
    }

    fn is_secret_at(&self, text: &str, at: &Range<usize>, names: &BTreeSet<String>) -> bool {
        let (value, word) = (&text[at.clone()], word_around(text, at));
        // as in `-pSECRET`, and after an escaped line break
        let follows_letter = word.start + 1 == at.start
            && (text[..word.start].ends_with('\\') || last_word(&text[..word.start]) == "-");
        let stands_alone = word.end == at.end && (word.start == at.start || follows_letter);
        let name = last_word(text[..at.start].trim_end_matches([' ', '=', ':', '\'', '"']));
        if stands_alone && names.contains(name) {
            return true;
        }
        let is_ordinary = |word: &str| {
            self.ordinary.contains(word) || COMMON.split(' ').any(|it| it.eq_ignore_ascii_case(word))
        };
        value.len() >= SHORTEST
            && (stands_alone && sounds_secret(name)
                || (stands_alone || !is_plain(value)) && !is_ordinary(value) && !is_ordinary(&text[word]))
    }
}

/// The text with masks for these ranges, which are sorted by their start and may overlap.
pub(super) fn mask_ranges(text: &str, ranges: impl Iterator<Item = Range<usize>>) -> Cow<'_, str> {
    let (mut masked, mut done) = (String::new(), 0);
    for range in ranges {
        if range.start >= done {
            masked.push_str(&text[done..range.start]);
            masked.push_str(MASKED);
        }
        done = done.max(range.end);
    }
    if done == 0 { Cow::Borrowed(text) } else { Cow::Owned(masked + &text[done..]) }
}

fn occurrences<'t>(text: &'t str, value: &'t str) -> impl Iterator<Item = Range<usize>> + 't {
    text.match_indices(value).map(|(start, it)| start..start + it.len())
}

/// A word or a number, which may also be part of a longer one by chance.
fn is_plain(value: &str) -> bool {
    value.chars().all(char::is_alphabetic) || value.chars().all(char::is_numeric)
}

/// The range, extended over the letters and digits on both sides.
fn word_around(text: &str, at: &Range<usize>) -> Range<usize> {
    let before = length_of(text[..at.start].chars().rev(), char::is_alphanumeric);
    at.start - before..at.end + length_of(text[at.end..].chars(), char::is_alphanumeric)
}

/// The name or option at the end of a text.
fn last_word(text: &str) -> &str {
    let length = length_of(text.chars().rev(), |c| c.is_alphanumeric() || c == '_' || c == '-');
    &text[text.len() - length..]
}

/// The length in bytes of the first characters that `belongs` accepts.
fn length_of(characters: impl Iterator<Item = char>, belongs: fn(char) -> bool) -> usize {
    characters.take(CONTEXT).take_while(|c| belongs(*c)).map(char::len_utf8).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_and_ordinary_words_stay() {
        // `@` marks where the secret is masked
        for (secret, public, masked) in [
            ("s3cr3t", "", "login with @ failed: x@y"),
            ("swordfish", "", "mysql -p@ said 'a\\n@', swordfishes stay"),
            ("postgres", "postgres-clone", "start postgres: postgresql has no password '@', passwd=@"),
            ("node1", "node1", "node1 and node10, pin @"),
            ("db01", "mydb01", "mydb01 rejects @"),
            ("start", "", "start failed with password: @"),
            ("4711", "", "12:00:00.471123 wrong: @"),
            ("12", "", "12 ms, pin=@, pin=123"),
            ("grüße", "", "ä @ ö"),
        ] {
            let mut values = SecretValues::default();
            values.add("pin", secret);
            values.allow(public);
            assert_eq!(values.mask(&masked.replace('@', secret)), masked.replace('@', MASKED));
        }
    }

    #[test]
    fn overlapping_secrets_leave_nothing() {
        let mut values = SecretValues::default();
        ["ab-12", "12-cd", "b-12"].iter().for_each(|it| values.add("passwd", it));
        assert_eq!(values.mask("<ab-12-cd>"), "<******>");
    }

    #[test]
    fn a_parameter_that_quotes_a_secret_does_not_make_it_ordinary() {
        let mut values = SecretValues::default();
        values.add("passwd", "swordfish");
        values.add_urls("pg://admin:admin@db ftp://joe:h4ckme@db");
        values.allow_parameter("command", "/bin/login swordfish");
        assert_eq!(values.mask("admin, swordfish, h4ckme"), "admin, ******, ******");
        values.allow_parameter("user", "swordfish");
        assert_eq!(values.mask("swordfish"), "swordfish");
    }
}
