//! An entry of the usage as a grammar: what may follow the words that are typed.

use std::collections::BTreeSet;
use std::iter::Peekable;

/// How the usage writes the name of a resource agent: one word, although it begins with a bracket.
pub const AGENT: &str = "[<standard>:[<provider>:]]<type>";

/// `a b | c`: alternatives, each a sequence.
type Choice<'u> = Vec<Vec<Item<'u>>>;

enum Item<'u> {
    /// A keyword, a `<placeholder>`, or `name=<value>`.
    Word(&'u str),
    /// `(…)`; `[…]` has an empty alternative.
    Choice(Choice<'u>),
    /// `ITEM...`
    Repeated(Box<Item<'u>>),
}

/// The words of the entry that may follow; options are left out on both sides.
pub fn expected<'u>(entry: &'u str, typed: &[&str]) -> Vec<&'u str> {
    let mut walk = Walk { typed, expected: Vec::new() };
    walk.item(&Item::Choice(choice(&mut tokens(entry).into_iter().peekable())), &BTreeSet::from([0]));
    walk.expected
}

fn tokens(mut text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    while !text.is_empty() {
        let length = match text {
            _ if text.starts_with("...") => 3,
            _ if text.starts_with(AGENT) => AGENT.len(),
            _ if text.starts_with(['[', ']', '(', ')', '|']) => 1,
            _ => word_length(text),
        };
        tokens.push(&text[..length]);
        text = text[length..].trim_start();
    }
    tokens
}

/// Brackets that open within a word belong to it, as in `<node>[=<score>]`.
fn word_length(text: &str) -> usize {
    let mut depth = 0;
    for (at, letter) in text.char_indices() {
        match letter {
            '<' | '[' => depth += 1,
            '>' | ']' if depth > 0 => depth -= 1,
            ' ' | ']' | ')' if depth == 0 => return at,
            '.' if depth == 0 && text[at..].starts_with("...") => return at,
            _ => {}
        }
    }
    text.len()
}

fn choice<'u>(tokens: &mut Peekable<impl Iterator<Item = &'u str>>) -> Choice<'u> {
    let (mut all, mut sequence) = (Vec::new(), Vec::new());
    while let Some(token) = tokens.next() {
        let item = match token {
            "]" | ")" => break,
            "|" => {
                all.push(std::mem::take(&mut sequence));
                continue;
            }
            "(" => Item::Choice(choice(tokens)),
            "[" => Item::Choice(choice(tokens).into_iter().chain([Vec::new()]).collect()),
            word => Item::Word(word),
        };
        sequence.push(if tokens.next_if_eq(&"...").is_some() {
            Item::Repeated(Box::new(item))
        } else {
            item
        });
    }
    all.push(sequence);
    all
}

struct Walk<'u, 't> {
    typed: &'t [&'t str],
    expected: Vec<&'u str>,
}

impl<'u> Walk<'u, '_> {
    /// Where in the typed words an item can end if it begins at one of these places.
    fn item(&mut self, item: &Item<'u>, from: &BTreeSet<usize>) -> BTreeSet<usize> {
        match item {
            Item::Word(word) if word.starts_with('-') => BTreeSet::new(),
            Item::Word(word) => {
                self.expected.extend(from.contains(&self.typed.len()).then_some(word));
                from.iter()
                    .filter(|at| self.typed.get(**at).is_some_and(|typed| fits(word, typed)))
                    .map(|at| at + 1)
                    .collect()
            }
            Item::Choice(all) => all
                .iter()
                .flat_map(|items| items.iter().fold(from.clone(), |at, item| self.item(item, &at)))
                .collect(),
            Item::Repeated(item) => {
                let (mut ends, mut new) = (BTreeSet::new(), from.clone());
                while !new.is_empty() {
                    new = &self.item(item, &new) - &ends;
                    ends.extend(&new);
                }
                ends
            }
        }
    }
}

fn fits(word: &str, typed: &str) -> bool {
    match word.split_once('=') {
        Some((name, _)) if name.ends_with('[') => true,
        Some((name, _)) => {
            typed.split_once('=').is_some_and(|(typed, _)| name.starts_with('<') || name == typed)
        }
        None if word.ends_with("options>") => typed.contains('='),
        None if word.contains('<') => !typed.contains('='),
        None => word.split('|').any(|word| word == typed),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn optional_repeated_and_alternative_words_are_followed() {
        let entry = "add [<role>] <id> (with | near) <node>[=<score>]... [id=<id>] [--wait[=n]]";
        assert_eq!(expected(entry, &["add"]), ["<role>", "<id>"]);
        assert_eq!(expected(entry, &["add", "a"]), ["<id>", "with", "near"]);
        assert_eq!(expected(entry, &["add", "a", "with", "n=1", "m"]), ["<node>[=<score>]", "id=<id>"]);
        assert!(expected(entry, &["remove"]).is_empty());
    }
}
