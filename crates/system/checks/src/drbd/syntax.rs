//! The syntax of `drbd.conf`: statements end with `;`, sections are in braces, and comments begin with `#`.

use std::iter::Peekable;
use std::str::Chars;

/// Real files have four levels.
const MAX_DEPTH: usize = 32;

/// A setting such as `protocol C;`, or a section such as `resource r0 { ... }`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Statement {
    /// Without their quotes.
    pub words: Vec<String>,
    pub children: Vec<Statement>,
}

impl Statement {
    pub fn word(&self, index: usize) -> &str {
        self.words.get(index).map_or("", String::as_str)
    }

    /// The last statement with this keyword, at any depth.
    pub fn find(&self, keyword: &str) -> Option<&Statement> {
        self.children
            .iter()
            .rev()
            .find_map(|it| if it.word(0) == keyword { Some(it) } else { it.find(keyword) })
    }
}

/// The statements of one file, or what is wrong with it.
pub(super) fn parse(text: &str) -> Result<Vec<Statement>, &'static str> {
    section(&mut text.trim_start_matches('\u{feff}').chars().peekable(), 0)
}

fn section(chars: &mut Peekable<Chars<'_>>, depth: usize) -> Result<Vec<Statement>, &'static str> {
    let (mut statements, mut words) = (Vec::new(), Vec::new());
    loop {
        match chars.next() {
            None if depth > 0 => return Err("a '}' is missing"),
            Some('}') if depth == 0 => return Err("a '}' has no '{'"),
            None | Some('}') if !words.is_empty() => return Err("a ';' is missing"),
            None | Some('}') => return Ok(statements),
            Some('{') if depth == MAX_DEPTH => return Err("its sections are nested too deeply"),
            Some('{') if words == ["skip"] => {
                skip(chars)?;
                words.clear();
            }
            Some('{') => {
                let children = section(chars, depth + 1)?;
                statements.push(Statement { words: std::mem::take(&mut words), children });
            }
            Some(';') => {
                statements.push(Statement { words: std::mem::take(&mut words), children: Vec::new() })
            }
            Some('#') => _ = chars.find(|it| *it == '\n'),
            Some('"') => words.push(quoted(chars)?),
            Some(space) if space.is_whitespace() => {}
            Some(first) => {
                let rest =
                    std::iter::from_fn(|| chars.next_if(|it| !it.is_whitespace() && !"{};#\"".contains(*it)));
                words.push(std::iter::once(first).chain(rest).collect());
            }
        }
    }
}

/// The section `skip` may contain any text whose braces match.
fn skip(chars: &mut Peekable<Chars<'_>>) -> Result<(), &'static str> {
    let mut open = 1_usize;
    while open > 0 {
        match chars.next().ok_or("a '}' is missing")? {
            '{' => open += 1,
            '}' => open -= 1,
            '#' => _ = chars.find(|it| *it == '\n'),
            _ => {}
        }
    }
    Ok(())
}

fn quoted(chars: &mut Peekable<Chars<'_>>) -> Result<String, &'static str> {
    let mut word = String::new();
    loop {
        match chars.next().ok_or("a quotation mark is missing")? {
            '"' => return Ok(word),
            '\\' => word.extend(chars.next()),
            other => word.push(other),
        }
    }
}
