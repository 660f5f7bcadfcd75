//! Files with a service's environment, as systemd reads them (systemd.exec(5), `EnvironmentFile=`).

use std::iter::Peekable;
use std::str::Chars;

/// All variables that a text sets, in its order: of two for one name the last counts. Quotes and backslashes work as in
/// a shell, nothing is substituted.
pub fn assignments(text: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    let mut rest = text.chars().peekable();
    while rest.peek().is_some() {
        skip_blanks(&mut rest);
        if rest.next_if(|sign| matches!(sign, '#' | ';')).is_some() {
            rest.by_ref().find(|sign| *sign == '\n');
            continue;
        }
        let mut name = String::new();
        while let Some(sign) = rest.next_if(|sign| !matches!(sign, '=' | '\n')) {
            name.push(sign);
        }
        if rest.next() == Some('=') {
            found.push((name.trim_end().to_owned(), value(&mut rest)));
        }
    }
    found
}

fn skip_blanks(rest: &mut Peekable<Chars>) {
    while rest.next_if(|sign| sign.is_ascii_whitespace()).is_some() {}
}

/// Up to the end of the line, which may be inside quotes or escaped.
fn value(rest: &mut Peekable<Chars>) -> String {
    while rest.next_if(|sign| matches!(sign, ' ' | '\t')).is_some() {}
    let (mut value, mut quote, mut kept) = (String::new(), None, 0);
    while let Some(sign) = rest.next() {
        match (quote, sign) {
            (None, '\n') => break,
            (None, '"' | '\'') => quote = Some(sign),
            (Some(open), _) if open == sign => quote = None,
            (None | Some('"'), '\\') => match rest.next() {
                None | Some('\n') => {}
                Some(next) => {
                    if quote.is_some() && !matches!(next, '"' | '\\' | '`' | '$') {
                        value.push('\\');
                    }
                    value.push(next);
                }
            },
            _ => value.push(sign),
        }
        // blanks at the end count only if they are quoted
        if quote.is_some() || !sign.is_ascii_whitespace() {
            kept = value.len();
        }
    }
    value.truncate(kept);
    value
}

#[cfg(test)]
mod tests {
    use super::assignments;

    #[test]
    fn a_file_is_read_as_systemd_reads_it() {
        let text = "# A=1\n; A=2\nA=\"5\"\n  B = 'x y' \nC=one\\\ntwo\nD=\"a\\\"b\\c\"e \\ \nE=\nno assignment\nA_X=9\r\nF=1 #2\n";
        let wanted = [
            ("A", "5"),
            ("B", "x y"),
            ("C", "onetwo"),
            ("D", "a\"b\\ce  "),
            ("E", ""),
            ("A_X", "9"),
            ("F", "1 #2"),
        ];
        assert_eq!(assignments(text), wanted.map(|(name, value)| (name.to_owned(), value.to_owned())));
    }
}
