//! Secrets in free text that are recognized by the name before them.

use super::{MASKED, Mask, SECRET, STASHED};

impl Mask {
    /// Masks `NAME=VALUE`, `NAME: VALUE` and `name="NAME" value="VALUE"`.
    pub(super) fn line(&self, line: &str) -> String {
        let mut done = String::new();
        let mut rest = line;
        let mut pair_name = "";
        while let Some(at) = rest.find(['=', ':']) {
            let (before, after) = (&rest[..at], &rest[at + 1..]);
            let name = before
                .rsplit(|c: char| !(c.is_alphanumeric() || c == '_' || c == '-'))
                .next()
                .unwrap_or_default();
            done.push_str(before);
            done.push_str(&rest[at..=at]);
            rest = after;
            let named = if name == "name" { after.split(['"', '\'']).nth(1) } else { None };
            let previous = std::mem::replace(&mut pair_name, named.unwrap_or_default());
            let is_pair = name == "value" && !previous.is_empty() && self.is_secret(previous);
            if !is_pair && (name.is_empty() || !self.is_secret(name)) {
                continue;
            }
            let blanks = after.len() - after.trim_start_matches(' ').len();
            let is_shell_word = before[..before.len() - name.len()].ends_with('\'');
            let value = is_shell_word.then(|| quoted_length(&after[blanks..])).flatten();
            let value = value.unwrap_or_else(|| value_length(&after[blanks..]));
            let bare = after[blanks..blanks + value].trim_matches(['"', '\'']);
            // Corosync's `token` is a timeout
            let is_timeout = name == "token" && bare.parse::<u32>().is_ok();
            let is_url = bare.strip_prefix(MASKED).is_some_and(|host| host.starts_with('@'));
            if !is_timeout && !is_url && !["", MASKED, STASHED, SECRET].contains(&bare) {
                done.push_str(&after[..blanks]);
                done.push_str(MASKED);
                rest = &after[blanks + value..];
            }
        }
        done.push_str(rest);
        done
    }
}

/// Length of a value at the beginning of a text: quoted, or up to the next blank.
fn value_length(text: &str) -> usize {
    let quote = text.chars().next().filter(|c| *c == '"' || *c == '\'');
    match quote {
        Some(quote) => text[1..].find(quote).map_or(text.trim_end().len(), |end| end + 2),
        None => {
            let word = text.split(|c: char| c.is_whitespace() || c == ',' || c == ';').next().unwrap_or(text);
            // the end of an XML attribute or JSON string around it stays
            word.trim_end_matches(['/', '>', '}']).strip_suffix('"').unwrap_or(word).len()
        }
    }
}

/// Length of the rest of a shell word in single quotes.
fn quoted_length(text: &str) -> Option<usize> {
    let mut end = text.find('\'')?;
    while text[end..].starts_with(super::QUOTE) {
        end += super::QUOTE.len();
        end += text[end..].find('\'')?;
    }
    Some(end)
}
