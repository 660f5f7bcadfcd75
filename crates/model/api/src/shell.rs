//! Words as a shell reads them, for commands that are shown, told or sent to another host.

/// The word, in quotes if a shell would take it otherwise.
pub fn shell_word(text: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "@%+=:,./-_".contains(c) || !c.is_ascii();
    if !text.is_empty() && text.chars().all(is_plain) {
        return text.to_owned();
    }
    format!("'{}'", text.replace('\'', "'\"'\"'"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_a_shell_minds_is_quoted() {
        for plain in ["a-b_c", "ip=192.0.2.1/24", "p%r:1,2@x+y", "größe=…"] {
            assert_eq!(shell_word(plain), plain);
        }
        let quoted =
            [("", "''"), ("a b", "'a b'"), ("#uname", "'#uname'"), ("n1:1;n2", "'n1:1;n2'"), ("$x", "'$x'")];
        for (text, word) in quoted {
            assert_eq!(shell_word(text), word);
        }
        assert_eq!(shell_word("it's"), "'it'\"'\"'s'");
    }
}
