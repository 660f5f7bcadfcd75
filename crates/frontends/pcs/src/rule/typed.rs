//! Rules of location constraints: each word of the command line is a word of the rule. What binds stronger is read
//! first; `and` and `or` bind alike, from the left.

use super::{Pairs, Rule, is_date};

const COMPARISONS: [&str; 6] = ["eq", "ne", "lt", "gt", "lte", "gte"];
const KINDS: [&str; 4] = ["string", "integer", "number", "version"];
const STARTS: &str =
    "'eq', 'ne', 'lt', 'gt', 'lte', 'gte', 'in_range', 'defined', 'not_defined', 'date-spec'";

/// Fields of dates, with the least and the greatest number in a calendar.
const FIELDS: [(&str, u32, u32); 9] = [
    ("hours", 0, 23),
    ("monthdays", 0, 31),
    ("weekdays", 1, 7),
    ("yeardays", 1, 366),
    ("months", 1, 12),
    ("weeks", 1, 53),
    ("years", 0, u32::MAX),
    ("weekyears", 1, 53),
    ("moon", 0, 7),
];

type Read<T> = Result<T, String>;

/// What a word is.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Symbol {
    Literal(String),
    /// A word of the language.
    Word(String),
    End,
}

impl Symbol {
    fn label(&self) -> &str {
        match self {
            Symbol::Literal(text) | Symbol::Word(text) => text,
            Symbol::End => "end",
        }
    }

    /// How strongly it draws what stands before it.
    fn power(&self) -> u8 {
        match self {
            Symbol::Word(word) => match word.as_str() {
                "and" | "or" => 40,
                "in_range" => 50,
                word if COMPARISONS.contains(&word) => 50,
                "defined" | "not_defined" => 60,
                "date-spec" | "duration" => 70,
                word if KINDS.contains(&word) => 70,
                _ => 0,
            },
            _ => 0,
        }
    }
}

/// A part that is read.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Part {
    Literal(String),
    /// A value with its kind.
    Typed(String, String),
    Duration(Pairs),
    Rule(Rule, String),
}

impl Part {
    fn label(&self) -> &str {
        match self {
            Part::Literal(text) => text,
            Part::Typed(kind, _) => kind,
            Part::Duration(_) => "duration",
            Part::Rule(_, label) => label,
        }
    }
}

/// Reads a rule.
///
/// # Errors
/// What is wrong with it.
pub fn read(words: &[String]) -> Read<Rule> {
    let mut reader = Reader { symbols: symbols(words), at: 0 };
    let part = reader.expression(0)?;
    match reader.symbols.get(reader.at) {
        Some(Symbol::End) | None => {}
        Some(more) => return Err(format!("unexpected '{}'", more.label())),
    }
    match part {
        Part::Rule(rule, _) => Ok(rule),
        _ => Err(format!("missing one of {STARTS}")),
    }
}

fn symbols(words: &[String]) -> Vec<Symbol> {
    let joined = join_dates(&parentheses_apart(words));
    let mut symbols: Vec<Symbol> = Vec::new();
    for word in joined {
        let is_value = matches!(symbols.last(), Some(Symbol::Word(last)) if KINDS.contains(&last.as_str()) || is_of_dates(last));
        let is_word =
            matches!(word.as_str(), "and" | "or" | "in_range" | "to" | "defined" | "not_defined" | "(" | ")")
                || COMPARISONS.contains(&word.as_str())
                || KINDS.contains(&word.as_str())
                || is_of_dates(&word);
        symbols.push(if is_word && !is_value { Symbol::Word(word) } else { Symbol::Literal(word) });
    }
    symbols.push(Symbol::End);
    symbols
}

fn is_of_dates(word: &str) -> bool {
    matches!(word, "date-spec" | "duration")
}

fn parentheses_apart(words: &[String]) -> Vec<String> {
    let mut apart = Vec::new();
    for word in words {
        if !word.contains(['(', ')']) {
            apart.push(word.clone());
            continue;
        }
        let pieces = word.split_inclusive(['(', ')']);
        for piece in pieces {
            let (text, parenthesis) = match piece.strip_suffix(['(', ')']) {
                Some(text) => (text, &piece[text.len()..]),
                None => (piece, ""),
            };
            apart.extend([text, parenthesis].into_iter().filter(|it| !it.is_empty()).map(str::to_owned));
        }
    }
    apart
}

/// The fields of a date are one value together.
fn join_dates(words: &[String]) -> Vec<String> {
    let is_field = |word: &str| FIELDS.iter().any(|(name, ..)| word.split('=').next() == Some(name));
    let mut joined: Vec<String> = Vec::new();
    let mut after_keyword = None;
    for word in words {
        match after_keyword {
            Some(keyword) if is_field(word) => {
                if joined.len() == keyword + 1 {
                    joined.push(word.clone());
                } else if let Some(value) = joined.last_mut() {
                    value.push(' ');
                    value.push_str(word);
                }
            }
            Some(_) => {
                after_keyword = None;
                joined.push(word.clone());
            }
            None => {
                after_keyword = is_of_dates(word).then_some(joined.len());
                joined.push(word.clone());
            }
        }
    }
    joined
}

struct Reader {
    symbols: Vec<Symbol>,
    at: usize,
}

impl Reader {
    fn current(&self) -> &Symbol {
        self.symbols.get(self.at).unwrap_or(&Symbol::End)
    }

    fn advance(&mut self) -> Read<Symbol> {
        let symbol = self.current().clone();
        if symbol == Symbol::End {
            return Err("unexpected end of rule".to_owned());
        }
        self.at += 1;
        Ok(symbol)
    }

    fn expect(&mut self, word: &str) -> Read<()> {
        match self.current() {
            Symbol::Word(current) if current == word => self.advance().map(|_| ()),
            Symbol::End => Err(format!("missing '{word}'")),
            other => Err(format!("expecting '{word}', got '{}'", other.label())),
        }
    }

    fn expression(&mut self, power: u8) -> Read<Part> {
        let first = self.advance()?;
        let mut left = self.first(first)?;
        while power < self.current().power() {
            let symbol = self.advance()?;
            left = self.after(left, symbol.label())?;
        }
        Ok(left)
    }

    /// What begins an expression.
    fn first(&mut self, symbol: Symbol) -> Read<Part> {
        let word = match symbol {
            Symbol::Literal(text) => return Ok(Part::Literal(text)),
            other => other.label().to_owned(),
        };
        match word.as_str() {
            "(" => {
                let inner = self.expression(0)?;
                self.expect(")")?;
                Ok(inner)
            }
            "defined" | "not_defined" => match self.expression(60)? {
                Part::Literal(name) => {
                    let rule = Rule::Attribute { name, operation: word.clone(), kind: None, value: None };
                    Ok(Part::Rule(rule, word))
                }
                other => Err(format!("unexpected '{}' after '{word}'", other.label())),
            },
            "date-spec" => {
                let fields = self.fields("date-spec")?;
                Ok(Part::Rule(Rule::Calendar(fields), word))
            }
            "duration" => self.fields("duration").map(Part::Duration),
            kind if KINDS.contains(&kind) => match self.expression(70)? {
                Part::Literal(value) => match fits(kind, &value) {
                    true => Ok(Part::Typed(word, value)),
                    false => Err(format!("invalid {kind} value '{value}'")),
                },
                other => Err(format!("unexpected '{}' after '{kind}'", other.label())),
            },
            other => Err(format!("unexpected '{other}'")),
        }
    }

    fn fields(&mut self, keyword: &str) -> Read<Pairs> {
        let value = self.expression(70)?;
        fields(value.label(), keyword)
    }

    /// What goes on after an expression.
    fn after(&mut self, left: Part, word: &str) -> Read<Part> {
        match word {
            "and" | "or" => self.joined(left, word),
            "in_range" => self.period(left),
            _ if COMPARISONS.contains(&word) => self.comparison(left, word),
            _ => Err(format!("unexpected '{word}' after '{}'", left.label())),
        }
    }

    fn joined(&mut self, left: Part, word: &str) -> Read<Part> {
        let Part::Rule(left, _) = left else {
            return Err(format!("unexpected '{}' before '{word}'", left.label()));
        };
        let right = match self.expression(40)? {
            Part::Rule(right, _) => right,
            other => return Err(format!("unexpected '{}' after '{word}'", other.label())),
        };
        let with = if word == "and" { "and" } else { "or" };
        let mut parts = Vec::new();
        for side in [left, right] {
            match side {
                Rule::Joined { with: own, parts: inner } if own == with => parts.extend(inner),
                other => parts.push(other),
            }
        }
        Ok(Part::Rule(Rule::Joined { with, parts }, word.to_owned()))
    }

    fn comparison(&mut self, left: Part, word: &str) -> Read<Part> {
        let Part::Literal(name) = left else {
            return Err(format!("unexpected '{}' before '{word}'", left.label()));
        };
        let (kind, value) = match self.expression(50)? {
            Part::Literal(value) => (None, value),
            Part::Typed(kind, value) => (Some(kind), value),
            other => return Err(format!("unexpected '{}' after '{word}'", other.label())),
        };
        let rule = match word {
            "gt" | "lt" if name == "date" && kind.is_none() => moment(word, value)?,
            _ => Rule::Attribute { name, operation: word.to_owned(), kind, value: Some(value) },
        };
        Ok(Part::Rule(rule, word.to_owned()))
    }

    fn period(&mut self, left: Part) -> Read<Part> {
        if left != Part::Literal("date".to_owned()) {
            return Err(format!("unexpected '{}' before 'in_range'", left.label()));
        }
        let start = match self.expression(50)? {
            Part::Literal(start) => start,
            other => return Err(format!("unexpected '{}' after 'in_range'", other.label())),
        };
        self.expect("to")?;
        let (end, duration) = match self.expression(50)? {
            Part::Literal(end) => (Some(end), Vec::new()),
            Part::Duration(fields) => (None, fields),
            other => return Err(format!("unexpected '{}' after 'in_range ... to'", other.label())),
        };
        if let Some(wrong) = std::iter::once(&start).chain(&end).find(|date| !is_date(date)) {
            return Err(format!("invalid date '{wrong}' in 'in_range ... to'"));
        }
        let rule = Rule::Date { operation: "in_range", start: Some(start), end, duration };
        Ok(Part::Rule(rule, "in_range".to_owned()))
    }
}

fn moment(word: &str, date: String) -> Read<Rule> {
    if !is_date(&date) {
        return Err(format!("'{date}' is not an ISO 8601 date"));
    }
    let (operation, start, end) =
        if word == "gt" { ("gt", Some(date), None) } else { ("lt", None, Some(date)) };
    Ok(Rule::Date { operation, start, end, duration: Vec::new() })
}

fn fits(kind: &str, value: &str) -> bool {
    match kind {
        "integer" => value.parse::<i128>().is_ok(),
        "number" => value.parse::<f64>().is_ok_and(f64::is_finite),
        "version" => {
            value.split('.').all(|part| !part.is_empty() && part.bytes().all(|it| it.is_ascii_digit()))
        }
        _ => true,
    }
}

/// `hours=9-16 weekdays=1-5`.
fn fields(text: &str, keyword: &str) -> Read<Pairs> {
    let mut pairs = Pairs::new();
    for part in text.split_whitespace() {
        let (name, value) = match part.split_once('=') {
            None if FIELDS.iter().any(|(name, ..)| *name == part) => {
                return Err(format!("missing =value after '{part}' in {keyword}"));
            }
            Some((name, "")) if FIELDS.iter().any(|(known, ..)| *known == name) => {
                return Err(format!("missing value after '{part}' in {keyword}"));
            }
            Some((name, value)) if FIELDS.iter().any(|(known, ..)| *known == name) => (name, value),
            _ => return Err(format!("unexpected '{part}' in {keyword}")),
        };
        pairs.retain(|(known, _)| known != name);
        pairs.push((name.to_owned(), value.to_owned()));
    }
    if pairs.is_empty() {
        let names = FIELDS.map(|(name, ..)| format!("'{name}='")).join(", ");
        return Err(format!("missing one of {names} in {keyword}"));
    }
    match pairs.iter().find(|(name, value)| !is_possible(name, value, keyword)) {
        Some((name, value)) => Err(format!("invalid {name} '{value}' in '{keyword}'")),
        None => Ok(pairs),
    }
}

fn is_possible(name: &str, value: &str, keyword: &str) -> bool {
    if keyword == "duration" {
        return !value.is_empty() && value.bytes().all(|it| it.is_ascii_digit());
    }
    let Some((_, least, most)) = FIELDS.iter().find(|(field, ..)| *field == name) else { return false };
    let number = |text: &str| text.parse().ok().filter(|number| (least..=most).contains(&number));
    match value.split_once('-') {
        Some((from, to)) => number(from).zip(to.parse::<u32>().ok()).is_some_and(|(from, to)| from < to),
        None => number(value).is_some(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn wrong(line: &str) -> String {
        let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        read(&words).unwrap_err()
    }

    #[test]
    fn what_is_wrong_is_named() {
        assert_eq!(wrong("rack"), format!("missing one of {STARTS}"));
        assert_eq!(wrong("rack eq"), "unexpected end of rule");
        assert_eq!(wrong("rack is left"), "unexpected 'is'");
        assert_eq!(wrong("( a eq b"), "missing ')'");
        assert_eq!(wrong("a eq integer b"), "invalid integer value 'b'");
        assert_eq!(wrong("a and defined b"), "unexpected 'a' before 'and'");
        assert_eq!(wrong("date-spec hours=25"), "invalid hours '25' in 'date-spec'");
        assert_eq!(wrong("date gt 2026-01-01T10pm"), "'2026-01-01T10pm' is not an ISO 8601 date");
        assert_eq!(wrong("date gt yesterday"), "'yesterday' is not an ISO 8601 date");
    }

    #[test]
    fn and_and_or_bind_from_the_left() {
        let words: Vec<String> =
            "a eq 1 or b eq 2 and c eq 3 and d eq 4".split(' ').map(str::to_owned).collect();
        let Ok(Rule::Joined { with: "and", parts }) = read(&words) else { panic!("not joined by and") };
        assert_eq!(parts.len(), 3);
        assert!(matches!(&parts[0], Rule::Joined { with: "or", parts } if parts.len() == 2));
    }
}
