//! Words, quotes and line ends of a statement.

use std::fmt;

use xml::{Document, NodeId};

use super::Shown;
use crate::select::fits;

/// A statement: its head, and parts on lines of their own.
#[derive(Debug, Default)]
pub(super) struct Statement {
    head: String,
    parts: Vec<String>,
}

impl Statement {
    pub fn new(head: impl Into<String>) -> Statement {
        Statement { head: head.into(), parts: Vec::new() }
    }

    /// One more line, one tab in.
    pub fn part(&mut self, text: String) {
        self.parts.push(text);
    }

    /// `description="…"` if the element has one.
    pub fn description(&mut self, document: &Document, element: NodeId) {
        if let Some(description) = document.attribute(element, "description") {
            self.part(assignment("description", description));
        }
    }
}

impl fmt::Display for Statement {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.head)?;
        for part in &self.parts {
            write!(formatter, " \\\n\t{part}")?;
        }
        Ok(())
    }
}

/// A value, in quotes if it needs them.
pub(super) fn quoted(value: &str) -> String {
    let bare = |character: char| character.is_alphanumeric() || matches!(character, '_' | '.' | '-');
    if !value.is_empty() && value.chars().all(bare) {
        return value.to_owned();
    }
    let mut text = String::from("\"");
    let mut rest = value.chars().peekable();
    while let Some(next) = rest.next() {
        // a backslash means itself, unless something follows that it could be for
        let escapes = next == '\\' && rest.peek().is_none_or(|after| matches!(after, '\\' | '"'));
        if next == '"' || escapes {
            text.push('\\');
        }
        text.push(next);
    }
    text.push('"');
    text
}

/// A value to compare with: as it is, unless it would be read as something else.
pub(super) fn compared(value: &str) -> String {
    let is_plain = |character: char| !character.is_whitespace() && !matches!(character, '"' | '\'' | '\\');
    if !value.is_empty() && value.chars().all(is_plain) { value.to_owned() } else { quoted(value) }
}

pub(super) fn assignment(name: &str, value: &str) -> String {
    format!("{name}={}", quoted(value))
}

/// A score as people type it.
pub(super) fn score(score: &str) -> String {
    score.replace("INFINITY", "inf")
}

/// The element's attributes but these, as `NAME=VALUE`.
pub(super) fn attributes(document: &Document, element: NodeId, except: &[&str]) -> Vec<String> {
    let told = document.attributes(element).filter(|(name, _)| !except.contains(name));
    told.map(|(name, value)| assignment(name, value)).collect()
}

/// A set of name/value pairs without its keyword.
pub(super) fn pairs(shown: &Shown<'_>, set: NodeId) -> Vec<String> {
    let document = shown.document;
    let mut words = Vec::new();
    if let Some(reference) = document.attribute(set, "id-ref") {
        words.push(assignment("$id-ref", reference));
    }
    if let Some(id) = own_id(shown, set, document.name(set)) {
        words.push(assignment("$id", id));
    }
    pairs_after_id(shown, set, &mut words);
    words
}

/// Score, rules and pairs of a set.
pub(super) fn pairs_after_id(shown: &Shown<'_>, set: NodeId, words: &mut Vec<String>) {
    let document = shown.document;
    if let Some(value) = document.attribute(set, "score") {
        words.push(format!("{}:", score(value)));
    }
    for rule in document.children(set).filter(|child| document.name(*child) == "rule") {
        words.push(super::constraints::rule(shown, rule));
    }
    for pair in document.children(set).filter(|child| document.name(*child) == "nvpair") {
        words.push(pair_word(shown, pair));
    }
}

/// An id that must be written down: something refers to it, and it is not the one that is made without.
fn own_id<'a>(shown: &Shown<'a>, element: NodeId, ending: &str) -> Option<&'a str> {
    let document = shown.document;
    let id = document.attribute(element, "id").filter(|id| shown.referred.contains(*id))?;
    let owner = document.parent(element)?;
    let owner = document.attribute(owner, "uname").or_else(|| document.attribute(owner, "id"))?;
    (id.strip_prefix(owner).and_then(|rest| rest.strip_prefix('-')) != Some(ending)).then_some(id)
}

fn pair_word(shown: &Shown<'_>, pair: NodeId) -> String {
    let attribute = |name: &str| shown.document.attribute(pair, name);
    let name = attribute("name").unwrap_or_default();
    if let Some(reference) = attribute("id-ref") {
        return if name.is_empty() { format!("@{reference}") } else { format!("@{reference}:{name}") };
    }
    let name = match own_id(shown, pair, name) {
        Some(id) if id == name => format!("${name}"),
        Some(id) => format!("${id}:{name}"),
        None => name.to_owned(),
    };
    let is_secret = |pattern: &String| fits(pattern, attribute("name").unwrap_or_default());
    let secret = shown.hidden.iter().any(is_secret).then_some("******");
    attribute("value").map_or(name.clone(), |value| assignment(&name, secret.unwrap_or(value)))
}
