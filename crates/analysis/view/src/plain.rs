//! Text of others, such as values of attributes and what agents say, among text of our own.

use std::borrow::Cow;

/// The text with its control characters spelled out (`\n`, `\u{1b}`): it can neither steer a terminal nor begin a line of
/// its own that passes for another entry.
#[must_use]
pub fn plain(text: &str) -> Cow<'_, str> {
    if !text.contains(steers) {
        return Cow::Borrowed(text);
    }
    let mut plain = String::with_capacity(text.len() + 8);
    for character in text.chars() {
        match steers(character) {
            true => plain.extend(character.escape_default()),
            false => plain.push(character),
        }
    }
    Cow::Owned(plain)
}

/// Control characters but the tab, separators of lines, and what turns the direction of writing.
fn steers(character: char) -> bool {
    character.is_control() && character != '\t'
        || matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_steers_a_terminal() {
        assert_eq!(plain("Grüße, 你好\tx"), "Grüße, 你好\tx");
        assert_eq!(plain("\u{1b}[31mred\nerror: x\r\u{9b}0m"), "\\u{1b}[31mred\\nerror: x\\r\\u{9b}0m");
        assert_eq!(plain("a\u{202e}b\u{2028}"), "a\\u{202e}b\\u{2028}");
    }
}
