//! Secrets in free text that are recognized by the name before them.

use super::{MASKED, Mask, SECRET, STASHED};

const QUOTES: [char; 2] = ['"', '\''];

impl Mask {
    /// Masks the values that follow a secret name in one line.
    pub(super) fn line(&self, line: &str) -> String {
        self.assignments(&self.arguments(line))
    }

    /// Masks `--NAME VALUE` and `Bearer VALUE`, also in a list such as `["--NAME", "VALUE"]`.
    fn arguments(&self, line: &str) -> String {
        let (mut done, mut rest) = (String::new(), line);
        while let Some(start) = rest.find(is_in_name) {
            let end = rest[start..].find(|c| !is_in_name(c)).map_or(rest.len(), |length| start + length);
            let word = &rest[start..end];
            done.push_str(&rest[..end]);
            rest = &rest[end..];
            let name = word.trim_start_matches('-');
            if word != "Bearer" && (name == word || !self.is_secret(name)) {
                continue;
            }
            let listed = rest.strip_prefix(QUOTES).and_then(|it| it.strip_prefix(','));
            let listed = listed.map(str::trim_start).filter(|it| it.starts_with(QUOTES));
            let value = listed.unwrap_or_else(|| rest.trim_start_matches([' ', '\t']));
            let length = value_length(value, true);
            if value.len() < rest.len()
                && !value.starts_with(['-', '='])
                && is_secret_value(name, &value[..length])
            {
                done.push_str(&rest[..rest.len() - value.len()]);
                done.push_str(MASKED);
                rest = &value[length..];
            }
        }
        done + rest
    }

    /// Masks `NAME=VALUE`, `NAME: VALUE`, `"NAME": "VALUE"` and `name="NAME" value="VALUE"`.
    fn assignments(&self, line: &str) -> String {
        let (mut done, mut rest) = (String::new(), line);
        let mut pair_name = "";
        while let Some(at) = rest.find(['=', ':']) {
            let is_arrow = rest[at..].starts_with("=> ");
            let (head, after) = rest.split_at(at + 1 + usize::from(is_arrow));
            let spaced = rest[..at].trim_end_matches(' ');
            let key = spaced.strip_suffix(QUOTES).map(|it| it.trim_end_matches('\\'));
            let before = key.unwrap_or(spaced);
            let name = before.rsplit(|c| !is_in_name(c)).next().unwrap_or_default();
            done.push_str(head);
            rest = after;
            let named = if name == "name" { after.split(QUOTES).nth(1) } else { None };
            let previous = std::mem::replace(&mut pair_name, named.unwrap_or_default());
            let is_pair = name == "value" && !previous.is_empty() && self.is_secret(previous);
            let is_header = name.to_lowercase().ends_with("authorization");
            if !is_pair && !is_header && (name.is_empty() || !self.is_secret(name)) {
                continue;
            }
            let value = after.trim_start_matches([' ', '\t']);
            // as in `resource 'db-password': not found`
            if spaced.ends_with('\'') && value.starts_with(char::is_alphabetic) {
                continue;
            }
            let is_shell_word = key.is_none() && before[..before.len() - name.len()].ends_with('\'');
            let length = is_shell_word.then(|| quoted_length(value)).flatten().unwrap_or_else(|| {
                match is_header && key.is_none() && !value.starts_with(QUOTES) {
                    // a scheme, and any number of words
                    true => value.trim_end().len(),
                    // XML has no escapes with a backslash
                    false => value_length(value, key.is_some() || !is_pair),
                }
            });
            if is_secret_value(name, &value[..length]) {
                done.push_str(&after[..after.len() - value.len()]);
                done.push_str(MASKED);
                rest = &value[length..];
            }
        }
        done + rest
    }
}

fn is_in_name(c: char) -> bool {
    c.is_alphanumeric() || c == '_' || c == '-'
}

/// Whether the value of a secret name has anything to hide.
fn is_secret_value(name: &str, value: &str) -> bool {
    let bare = value.trim_matches(QUOTES);
    // Corosync's `token` is a timeout
    let is_timeout = name == "token" && bare.parse::<u32>().is_ok();
    let is_url = bare.strip_prefix(MASKED).is_some_and(|host| host.starts_with('@'));
    let is_masked = bare.trim_end_matches(['}', ']', '"']) == MASKED;
    !is_timeout && !is_url && !is_masked && !["", STASHED, SECRET].contains(&bare)
}

/// Length of a value at the beginning of a text: quoted, a list, or up to the next blank. With `has_escapes`, `\"` does not end it.
fn value_length(text: &str, has_escapes: bool) -> usize {
    let delimiters = [("\"", "\""), ("'", "'"), ("\\\"", "\\\""), ("[\"", "\"]"), ("['", "']")];
    let Some((open, close)) = delimiters.into_iter().find(|(open, _)| text.starts_with(open)) else {
        let word = text.split(|c: char| c.is_whitespace() || c == ',' || c == ';').next().unwrap_or(text);
        // the end of an XML attribute or JSON string around it stays
        return word.trim_end_matches(['/', '>', '}']).strip_suffix('"').unwrap_or(word).len();
    };
    let inner = &text[open.len()..];
    let is_escaped = |at: usize| {
        let backslashes = inner[..at].bytes().rev().take_while(|it| *it == b'\\').count();
        has_escapes && close != "'" && backslashes > 0 && (backslashes % 2 == 1 || close == "\\\"")
    };
    let end = inner.match_indices(close).find(|(at, _)| !is_escaped(*at));
    end.map_or(text.trim_end().len(), |(at, _)| open.len() + at + close.len())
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_forms_in_which_services_log_secrets_are_masked() {
        for (text, masked) in [
            (r#"{"user": "u", "password": "a \"b\" c", "n": 1}"#, r#"{"user": "u", "password": @, "n": 1}"#),
            (r#"{"api_key":"x","pw" : 4711,"n":1}"#, r#"{"api_key":@,"pw" : @,"n":1}"#),
            (r#"{"name": "passwd", "value": "x"}"#, r#"{"name": "passwd", "value": @}"#),
            (r#"{"passwords": ["a", "b"], "n": 1}"#, r#"{"passwords": @, "n": 1}"#),
            (r#"msg="{\"password\": \"a b\"}" n=1"#, r#"msg="{\"password\": @}" n=1"#),
            ("{'password': 'a b', 'secret' => 'c', 'n': 1}", "{'password': @, 'secret' => @, 'n': 1}"),
            ("password = x, secret  : y\n", "password = @, secret  : @\n"),
            (
                "run --password x --user u -token 'a b' --db-pass\ty\n",
                "run --password @ --user u -token @ --db-pass\t@\n",
            ),
            (r#"["run", "--password", "x", "-v"]"#, r#"["run", "--password", @, "-v"]"#),
            ("> Authorization: Bearer x\n", "> Authorization: @\n"),
            (r#"proxy-authorization: Digest user="u", response="x""#, "proxy-authorization: @"),
            ("curl -H 'Authorization: Basic eDp5' host", "curl -H 'Authorization: @' host"),
            (r#"{"Authorization": "Basic eDp5", "n": 1}"#, r#"{"Authorization": @, "n": 1}"#),
            ("rejected Bearer ey.J-x for u", "rejected Bearer @ for u"),
        ] {
            let masked = masked.replace('@', MASKED);
            assert_eq!(Mask::default().text(text), masked);
            assert_eq!(Mask::default().text(&masked), masked);
        }
    }

    #[test]
    fn words_that_only_follow_such_a_name_stay() {
        for text in [
            "run --ask-password --user u --password\n",
            "corosync --token 3000",
            "the password is wrong",
            "stop db-password on node1",
            "resource 'db-password': not found",
        ] {
            assert_eq!(Mask::default().text(text), text);
        }
    }
}
