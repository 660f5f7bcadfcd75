//! Fitting text into the columns of a terminal. Control characters are spelled out first.

use unicode_width::UnicodeWidthStr;

const ELLIPSIS: &str = "...";

pub(super) fn width(text: &str) -> usize {
    text.width()
}

pub(super) fn clean(text: &str) -> String {
    crate::plain(text).replace('\t', " ")
}

/// The length in bytes of so many of the characters as fit.
fn fitting(characters: impl Iterator<Item = char>, columns: usize) -> usize {
    let mut used = 0;
    let fits = |it: &char| {
        used += width(it.encode_utf8(&mut [0; 4]));
        used <= columns
    };
    characters.take_while(fits).map(char::len_utf8).sum()
}

/// Cuts out the middle, because names often differ only at their ends.
pub(super) fn shorten(text: &str, columns: usize) -> String {
    let text = clean(text);
    if width(&text) <= columns {
        return text;
    }
    let room = columns.saturating_sub(ELLIPSIS.len());
    let (head, tail) = (fitting(text.chars(), room - room / 2), fitting(text.chars().rev(), room / 2));
    format!("{}{ELLIPSIS}{}", &text[..head], &text[text.len() - tail..])
}

/// So many of the names as fit, and the number of the others.
pub(super) fn names(all: &[String], columns: usize) -> String {
    let rest =
        |shown: usize| if shown < all.len() { format!(" +{}", all.len() - shown) } else { String::new() };
    let mut lists =
        (1..=all.len().min(columns)).rev().map(|shown| clean(&all[..shown].join(", ")) + &rest(shown));
    let first = || all.first().map(|it| shorten(it, columns.saturating_sub(rest(1).len())) + &rest(1));
    lists.find(|it| width(it) <= columns).or_else(first).unwrap_or_else(|| "-".to_owned())
}

/// A quoted command is one word if it fits into a line, so that it can be copied.
fn next_word(text: &str, columns: usize) -> &str {
    let quote = text.strip_prefix('\'').and_then(|it| it.find('\'')).filter(|end| end + 3 <= columns);
    let start = quote.map_or(0, |end| end + 1);
    let word = &text[..text[start..].find(' ').map_or(text.len(), |at| start + at)];
    &word[..fitting(word.chars(), columns)]
}

/// Breaks at spaces. If more than `most` lines are needed, the end is cut off: a sentence without its middle can say the opposite.
pub(super) fn wrap(text: &str, columns: usize, most: usize) -> Vec<String> {
    let text = clean(text);
    let (mut lines, mut rest) = (Vec::new(), text.trim());
    while !rest.is_empty() {
        if lines.len() + 1 >= most && width(rest) > columns {
            let end = fitting(rest.chars(), columns.saturating_sub(ELLIPSIS.len()));
            lines.push(format!("{}{ELLIPSIS}", &rest[..end]));
            break;
        }
        let mut end = next_word(rest, columns).len();
        while rest[end..].starts_with(' ') {
            let next = end + 1 + next_word(&rest[end + 1..], columns).len();
            if width(&rest[..next]) > columns {
                break;
            }
            end = next;
        }
        lines.push(rest[..end].to_owned());
        rest = rest[end..].trim_start();
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_stays_in_one_line() {
        assert_eq!(wrap("then run 'pcs stonith fence a'.", 24, 9), ["then run", "'pcs stonith fence a'."]);
    }

    #[test]
    fn a_long_sentence_loses_its_end() {
        assert_eq!(wrap("web cannot run on node1", 17, 1), ["web cannot run..."]);
    }

    proptest::proptest! {
        #[test]
        fn no_line_is_too_wide_and_nothing_is_lost(text in "[a' 界é\t\x1b]{0,90}", columns in 8..30_usize) {
            let lines = wrap(&text, columns, usize::MAX);
            assert!(lines.iter().chain(&wrap(&text, columns, 2)).all(|it| width(it) <= columns));
            assert_eq!(lines.concat().replace(' ', ""), clean(&text).replace(' ', ""));
        }
    }
}
