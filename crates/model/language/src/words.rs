//! Statements and their words: split as a POSIX shell splits a line, each word with its place in the text.

use super::{Fault, Place};

/// One word, without its quotes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Word {
    pub text: String,
    pub place: Place,
    /// Some of it stood in quotes, so it is no keyword.
    pub quoted: bool,
}

/// A statement with the comments that stand before it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Statement {
    pub comments: Vec<String>,
    pub words: Vec<Word>,
    /// As typed, continued lines joined.
    pub text: String,
}

/// The statements of a text. Lines end with LF, CRLF or CR and go on after a backslash; lines that begin with `#` are
/// comments.
pub fn statements(text: &str) -> Result<Vec<Statement>, Fault> {
    let mut found = Vec::new();
    let mut comments = Vec::new();
    let mut reader = Reader::new(text);
    while let Some(line) = reader.logical_line()? {
        match line {
            Line::Comment(comment) => comments.push(comment),
            Line::Words { words, .. } if words.is_empty() => {}
            Line::Words { words, text } => {
                found.push(Statement { comments: std::mem::take(&mut comments), words, text });
            }
        }
    }
    Ok(found)
}

/// Whether a word comments out a continued line. The name of a node attribute, such as `#uname`, can begin one too.
fn is_comment(word: &Word, before: &[Word]) -> bool {
    let begins_line = before.last().is_some_and(|it| it.place.line < word.place.line);
    let takes_attributes = || before[0].text == "node" || before.iter().any(|it| it.text == "rule");
    let is_keyword = ["", "op", "params", "meta", "utilization", "attributes", "rule", "and", "or"]
        .contains(&word.text.trim_start_matches('#'));
    begins_line && !word.quoted && word.text.starts_with('#') && (is_keyword || !takes_attributes())
}

enum Line {
    Comment(String),
    Words { words: Vec<Word>, text: String },
}

struct Reader<'a> {
    rest: std::iter::Peekable<std::str::Chars<'a>>,
    place: Place,
}

impl<'a> Reader<'a> {
    fn new(text: &'a str) -> Reader<'a> {
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        Reader { rest: text.chars().peekable(), place: Place { line: 1, column: 1 } }
    }

    /// The next character outside quotes, where a CR that is not part of a CRLF counts as LF.
    fn peek(&self) -> Option<char> {
        let mut ahead = self.rest.clone();
        let next = ahead.next()?;
        // a file that was converted twice has CR CR LF
        let ends_line = next == '\r' && ahead.take(2).find(|it| *it != '\r') != Some('\n');
        Some(if ends_line { '\n' } else { next })
    }

    fn next(&mut self) -> Option<char> {
        let ends_line = self.peek()? == '\n';
        let next = self.rest.next()?;
        if ends_line {
            self.place = Place { line: self.place.line + 1, column: 1 };
        } else {
            self.place.column += 1;
        }
        Some(next)
    }

    /// One statement's line with all that continues it.
    fn logical_line(&mut self) -> Result<Option<Line>, Fault> {
        while self.peek().is_some_and(is_blank) {
            self.next();
        }
        match self.rest.peek() {
            None => return Ok(None),
            Some('#') => return Ok(Some(Line::Comment(self.rest_of_line()))),
            Some(_) => {}
        }
        let mut words = Vec::new();
        let mut text = String::new();
        while let Some(next) = self.peek() {
            match next {
                '\n' => {
                    self.next();
                    break;
                }
                _ if is_blank(next) => {
                    self.next();
                    text.push(' ');
                }
                '\\' if self.continues() => text.push(' '),
                _ => {
                    let word = self.word(&mut text)?;
                    if is_comment(&word, &words) {
                        let text = "a comment cannot be inside a continued statement: remove the line, or move it above the statement";
                        return Err(Fault::new(word.place, text));
                    }
                    words.push(word);
                }
            }
        }
        Ok(Some(Line::Words { words, text: text.trim_end().to_owned() }))
    }

    fn rest_of_line(&mut self) -> String {
        let mut line = String::new();
        while let Some(next) = self.peek() {
            self.next();
            if next == '\n' {
                break;
            }
            line.push(next);
        }
        line.trim_end().to_owned()
    }

    /// Takes a backslash together with the end of its line, and tells whether it was one.
    fn continues(&mut self) -> bool {
        let is_last = self.is_last_of_line();
        if is_last {
            self.rest_of_line();
        }
        is_last
    }

    fn word(&mut self, text: &mut String) -> Result<Word, Fault> {
        let mut word = Word { text: String::new(), place: self.place, quoted: false };
        while let Some(next) = self.peek() {
            if next == '\n' || is_blank(next) || (next == '\\' && self.is_last_of_line()) {
                break;
            }
            let place = self.place;
            self.next();
            text.push(next);
            match next {
                '\'' | '"' => {
                    word.quoted = true;
                    self.quoted(next, place, &mut word.text, text)?;
                }
                '\\' => {
                    let escaped =
                        self.next().ok_or_else(|| Fault::new(place, "nothing follows the backslash"))?;
                    text.push(escaped);
                    word.text.push(escaped);
                }
                '“' | '”' | '„' | '‘' | '’' => {
                    return Err(Fault::new(place, format!("a typographic quote {next}: type \" instead")));
                }
                other => word.text.push(other),
            }
        }
        Ok(word)
    }

    fn is_last_of_line(&self) -> bool {
        let mut ahead = self.rest.clone();
        ahead.next();
        ahead.find(|next| !matches!(next, ' ' | '\t')).is_none_or(|next| matches!(next, '\n' | '\r'))
    }

    /// The inside of quotes. In double quotes a backslash stands before `"`, `\`, `$` and `` ` `` only.
    fn quoted(
        &mut self,
        quote: char,
        begun: Place,
        word: &mut String,
        text: &mut String,
    ) -> Result<(), Fault> {
        while let Some(next) = self.next() {
            text.push(next);
            if next == quote {
                return Ok(());
            }
            let escaped = |next: &char| matches!(next, '"' | '\\' | '$' | '`');
            match self.rest.next_if(|following| quote == '"' && next == '\\' && escaped(following)) {
                Some(following) => {
                    self.place.column += 1;
                    text.push(following);
                    word.push(following);
                }
                None => word.push(next),
            }
        }
        Err(Fault::new(begun, format!("the quote {quote} is not closed")))
    }
}

/// Blanks between words: also the no-break space of pasted text, and the CR of Windows' line ends.
fn is_blank(character: char) -> bool {
    character != '\n' && character.is_whitespace()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<Vec<String>> {
        let statements = statements(text).unwrap();
        statements.into_iter().map(|one| one.words.into_iter().map(|word| word.text).collect()).collect()
    }

    #[test]
    fn lines_continue_and_end_as_people_save_them() {
        let text =
            "\u{feff}primitive a Dummy \\\r\n\tparams x=\"a b\" \\  \n y='\"c\"'\r\n\r\nproperty\u{a0}z=1";
        assert_eq!(
            words(text),
            [vec!["primitive", "a", "Dummy", "params", "x=a b", "y=\"c\""], vec!["property", "z=1"]]
        );
    }

    #[test]
    fn comments_belong_to_the_next_statement() {
        let found = statements("# first\n#second\nnode n1\nlocation l r rule #uname eq n1\n").unwrap();
        assert_eq!(found[0].comments, ["# first", "#second"]);
        assert_eq!(found[1].words[4].text, "#uname");
    }

    #[test]
    fn a_continued_line_is_no_comment_but_may_begin_with_a_node_attribute() {
        for line in ["# op stop timeout=9", "#op stop timeout=9", "#state=/a"] {
            let fault =
                statements(&format!("primitive a Dummy params x=1 \\\n  {line} \\\n  op start")).unwrap_err();
            assert!(fault.to_string().starts_with("line 2, column 3: a comment cannot be inside"), "{fault}");
        }
        assert!(statements("location l a rule 5: x eq 1 \\\n #rule 9: y eq 1").is_err());
        for text in [
            "location l a rule 5: \\\n #uname eq n1",
            "node n1 attributes \\\n #health=red",
            "tag t \\\n '#a'",
        ] {
            assert!(statements(text).is_ok(), "{text}");
        }
    }

    #[test]
    fn faults_have_a_place() {
        let fault = statements("node a\nprimitive b Dummy params x=“y”").unwrap_err();
        assert_eq!((fault.place.line, fault.place.column), (2, 28));
        let fault = statements("node \"a").unwrap_err();
        assert_eq!(fault.to_string(), "line 1, column 6: the quote \" is not closed");
    }
}
