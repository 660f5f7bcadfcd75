//! Statements out of words that are split already.

use language::{Place, Statement, Word};

/// The words of a command line. Places count as if one blank stood between them.
pub fn statement(words: &[String]) -> Statement {
    let mut column = 1;
    let place = |word: &String| {
        let place = Place { line: 1, column };
        column += u32::try_from(word.chars().count()).unwrap_or(0) + 1;
        Word { text: word.clone(), place, quoted: false }
    };
    Statement { comments: Vec::new(), words: words.iter().map(place).collect(), text: words.join(" ") }
}

/// `NAME=VALUE` as a shell reads it.
pub fn assignment(name: &str, value: &str) -> String {
    let is_plain = |character: char| character.is_alphanumeric() || "/_.,:=@%+-".contains(character);
    if value.chars().all(is_plain) { format!("{name}={value}") } else { format!("{name}='{value}'") }
}

/// The program's arguments. A script that expands a command line without quoting it leaves quotes around values, even
/// across arguments; they are removed. Any other quote is part of its value.
pub fn command_line(arguments: &[String]) -> Statement {
    let (mut words, mut rest) = (Vec::new(), arguments);
    while let Some(first) = rest.first() {
        let (word, count) = unquoted(rest).unwrap_or_else(|| (first.clone(), 1));
        words.push(word);
        rest = &rest[count..];
    }
    Statement { text: arguments.join(" "), ..statement(&words) }
}

/// A leading `"VALUE"` or `NAME="VALUE"` without its quotes, and how many arguments it spans.
fn unquoted(arguments: &[String]) -> Option<(String, usize)> {
    let first = arguments.first()?;
    let (name, value) = first.split_at(first.find(['"', '\''])?);
    if !name.is_empty() && name.find('=') != Some(name.len() - 1) {
        return None;
    }
    let (quote, value) = value.split_at(1);
    let mut text = name.to_owned();
    let parts = std::iter::once(value).chain(arguments[1..].iter().map(String::as_str));
    for (count, part) in (1..).zip(parts.take_while(|it| !it.contains(' '))) {
        if let Some((last, after)) = part.split_once(quote) {
            return after.is_empty().then(|| (text + last, count));
        }
        text.extend([part, " "]);
    }
    None
}
