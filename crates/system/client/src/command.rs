//! What the history of the configuration says about this process.

use api::sounds_secret;

use crate::shell_word;

/// Longest command that is told, in bytes.
const LONGEST: usize = 3 << 10;

/// What stands in the place of a secret.
const SECRET: &str = "(secret)";

/// Options whose value may be that of a parameter that another word names.
const VALUES: [&str; 7] =
    ["-v", "-U", "--parameter-value", "--attr-value", "--attribute-value", "--update", "--value"];

/// The beginnings of arguments with free text.
const PROSE: [&str; 2] = ["--reason=", "description="];

/// The command line, encoded for a header, without what sounds secret.
pub(crate) fn line() -> Option<String> {
    let mut words = std::env::args_os().map(|word| word.to_string_lossy().into_owned());
    let program = words.next()?;
    let program = program.rsplit('/').next().unwrap_or(&program).to_owned();
    header(&told(program, &words.collect::<Vec<_>>()))
}

/// A command as a header can carry it.
pub(crate) fn header(line: &str) -> Option<String> {
    let mut end = line.len().min(LONGEST);
    while !line.is_char_boundary(end) {
        end -= 1;
    }
    let mut encoded = api::encoded(line.get(..end)?);
    encoded.truncate(LONGEST);
    Some(encoded)
}

/// The words with what a shell needs around them.
fn told(program: String, words: &[String]) -> String {
    let names_secret = words.iter().any(|word| is_secret_name(word));
    // the value of 'cibsecret set', or of another 'set' with a name that sounds secret, comes last
    let keeps_secrets = program == "cibsecret" || words.iter().any(|word| word == "cibsecret");
    let ends_secret = (keeps_secrets || names_secret) && words.iter().any(|word| word == "set");
    let mut line = program;
    let mut before = "";
    for (index, word) in words.iter().enumerate() {
        let last = ends_secret && index + 1 == words.len();
        let shown = match word {
            _ if last || (names_secret && VALUES.contains(&before)) => SECRET.to_owned(),
            _ if names_secret && value_of(word).is_some() => {
                format!("{}{SECRET}", value_of(word).unwrap_or_default())
            }
            _ => {
                let word = api::mask_urls(word);
                let is_prose = before == "--reason" || PROSE.iter().any(|it| word.starts_with(it));
                without_secret(&word, is_prose).unwrap_or_else(|| shell_word(&word))
            }
        };
        line.push(' ');
        line.push_str(&shown);
        before = word;
    }
    line
}

/// Whether a word, or the value of the option that it is, is nothing but a name that sounds secret.
fn is_secret_name(word: &str) -> bool {
    let name = word.rsplit('=').next().unwrap_or(word);
    name.chars().all(|c| c.is_alphanumeric() || c == '_' || c == '-') && sounds_secret(name)
}

/// What stands before the value in one word with its option.
fn value_of(word: &str) -> Option<&str> {
    let long = VALUES.iter().filter(|option| option.starts_with("--"));
    let long = long.filter_map(|option| word.strip_prefix(option)?.strip_prefix('='));
    let value = long.chain(word.strip_prefix("-v").filter(|value| !value.is_empty())).next()?;
    word.get(..word.len() - value.len())
}

/// A word up to the secret in it: `NAME=VALUE`, also behind an option or other words, or XML, which prose is not.
fn without_secret(word: &str, is_prose: bool) -> Option<String> {
    let is_name = |c: char| c.is_alphanumeric() || c == '_' || c == '-';
    if word.contains('<') && !is_prose {
        let secret = word.split(|c| !is_name(c)).any(sounds_secret);
        return secret.then(|| "(XML with a secret)".to_owned());
    }
    let ends = word.match_indices('=').map(|(at, _)| at);
    let end =
        ends.filter(|at| word[..*at].rsplit(|c| !is_name(c)).next().is_some_and(sounds_secret)).min()?;
    let kept = &word[..=end];
    Some(if kept.contains(' ') { format!("'{kept}{SECRET}'") } else { format!("{kept}{SECRET}") })
}

/// Who became root for this.
pub(crate) fn login() -> Option<String> {
    let name = std::env::var("SUDO_USER").or_else(|_| std::env::var("DOAS_USER")).ok()?;
    name.bytes().all(|byte| byte.is_ascii_graphic()).then_some(name).filter(|name| !name.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line(text: &[&str]) -> String {
        told(text[0].to_owned(), &text[1..].iter().map(|word| (*word).to_owned()).collect::<Vec<_>>())
    }

    #[test]
    fn no_secret_is_told() {
        let cases: [(&[&str], &str); 13] = [
            (
                &["crm", "resource", "secret", "f", "set", "pin", "x"],
                "crm resource secret f set pin (secret)",
            ),
            (
                &["crm", "resource", "param", "f", "set", "passwd", "x"],
                "crm resource param f set passwd (secret)",
            ),
            (&["pcs", "stonith", "create", "f", "passwd=x y"], "pcs stonith create f passwd=(secret)"),
            (&["pcs", "stonith", "update", "f", "api_key=x"], "pcs stonith update f api_key=(secret)"),
            (&["cibsecret", "set", "f", "passwd", "x"], "cibsecret set f passwd (secret)"),
            (&["systole", "cibsecret", "set", "f", "pin", "x"], "systole cibsecret set f pin (secret)"),
            (
                &["crm_resource", "-r", "f", "-p", "passwd", "-v", "x"],
                "crm_resource -r f -p passwd -v (secret)",
            ),
            (
                &["crm_resource", "--parameter-value=x", "--set-parameter=api_key"],
                "crm_resource --parameter-value=(secret) --set-parameter=api_key",
            ),
            (&["crm_resource", "-vx", "-p", "passwd"], "crm_resource -v(secret) -p passwd"),
            (&["x", "--reason", "<b> passwd=x y"], "x --reason '<b> passwd=(secret)'"),
            (&["x", "--option=passwd=x"], "x --option=passwd=(secret)"),
            (
                &["crm", "configure", "primitive f stonith:x params ip=1 passwd=x"],
                "crm configure 'primitive f stonith:x params ip=1 passwd=(secret)'",
            ),
            (
                &["cibadmin", "-M", "-X", "<nvpair id=\"p\" name=\"passwd\" value=\"x\"/>"],
                "cibadmin -M -X (XML with a secret)",
            ),
        ];
        for (words, told) in cases {
            assert_eq!(line(words), told);
        }
    }

    #[test]
    fn other_words_are_told_as_a_shell_needs_them() {
        assert_eq!(line(&["pcs", "a b", "it's"]), r#"pcs 'a b' 'it'"'"'s'"#);
        assert_eq!(line(&["crm_attribute", "-n", "a", "-v", "x"]), "crm_attribute -n a -v x");
    }
}
