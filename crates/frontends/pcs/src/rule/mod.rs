//! Rules in the words of pcs: read into a tree, written as XML (rules 5d.5.1 and 5d.5.2).

use change::Configuration;
use xml::NodeId;

mod typed;

use super::words::{Failure, Result, pairs};

const COMPARISONS: [&str; 6] = ["lt", "gt", "lte", "gte", "eq", "ne"];
const KINDS: [&str; 4] = ["string", "integer", "number", "version"];

/// An expression as it was written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rule {
    /// `and` or `or` between parts.
    Joined {
        with: &'static str,
        parts: Vec<Rule>,
    },
    Attribute {
        name: String,
        operation: String,
        kind: Option<String>,
        value: Option<String>,
    },
    Date {
        operation: &'static str,
        start: Option<String>,
        end: Option<String>,
        duration: Pairs,
    },
    Calendar(Pairs),
    /// Resources of `CLASS:PROVIDER:TYPE`, each of which may be empty.
    Resource(String),
    Operation {
        name: String,
        interval: Option<String>,
    },
}

/// What only some commands can ask for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Keyword {
    Attribute,
    Resource,
    Operation,
}

type Pairs = Vec<(String, String)>;

/// Reads the words of a location rule. A whole rule in quotes is one word.
pub fn typed(words: &[String]) -> Result<Rule> {
    check_length(words.iter().map(String::as_str))?;
    let apart: Vec<String> = match words {
        [one] if !one.contains(['(', ')']) => one.split_whitespace().map(str::to_owned).collect(),
        words => words.to_vec(),
    };
    typed::read(&apart).or_else(|wrong| {
        // as pcs 0.12 takes it: one text, with parentheses and quotes in it
        let whole = if let [one] = words { parse(one).ok() } else { None };
        let whole = whole.filter(|rule| rule.problems(&[Keyword::Attribute]).is_empty());
        whole.ok_or_else(|| {
            Failure::from(format!("'{}' is not a valid rule expression: {wrong}", words.join(" ")))
        })
    })
}

/// Words and parentheses of one rule; the parsers recurse at most once for each.
const LONGEST: usize = 1000;

fn check_length<'t>(texts: impl Iterator<Item = &'t str>) -> Result<()> {
    match texts.flat_map(|text| text.split(|it: char| it == '(' || it.is_whitespace())).nth(LONGEST) {
        Some(_) => Err(format!("a rule has at most {LONGEST} words and parentheses").into()),
        None => Ok(()),
    }
}

/// Reads an expression. The error shows where it is not understood.
pub fn parse(text: &str) -> Result<Rule> {
    check_length(std::iter::once(text))?;
    let tokens = tokens(text);
    let mut reader = Reader { tokens: &tokens, at: 0, end: text.chars().count() + 1 };
    match reader.joined() {
        Some(rule) if reader.at == tokens.len() => Ok(rule),
        _ => {
            let column = reader.column();
            let marker = "-".repeat(column.saturating_sub(1));
            Err(format!(
                "'{text}' is not a valid rule expression, parse error near or after line 1 column {column}\n  {text}\n  {marker}^"
            )
            .into())
        }
    }
}

/// Fields of a calendar with the least and the greatest number that they may have.
const FIELDS: [(&str, u32, u32); 9] = [
    ("hours", 0, 23),
    ("monthdays", 1, 31),
    ("weekdays", 1, 7),
    ("yearsdays", 1, 366),
    ("months", 1, 12),
    ("weeks", 1, 53),
    ("years", 0, u32::MAX),
    ("weekyears", 0, u32::MAX),
    ("moon", 0, 7),
];

impl Rule {
    /// What is read well and means nothing, and what this command cannot ask for.
    pub fn problems(&self, allowed: &[Keyword]) -> Vec<String> {
        let mut problems = Vec::new();
        self.check(&mut problems);
        let all = [
            (
                Keyword::Attribute,
                "Keywords 'defined', 'not_defined', 'eq', 'ne', 'gte', 'gt', 'lte' and 'lt'",
            ),
            (Keyword::Operation, "Keyword 'op'"),
            (Keyword::Resource, "Keyword 'resource'"),
        ];
        let others = all.iter().filter(|(keyword, _)| !allowed.contains(keyword) && self.uses(*keyword));
        problems.extend(others.map(|(_, words)| format!("{words} cannot be used in a rule in this command")));
        problems
    }

    fn uses(&self, keyword: Keyword) -> bool {
        match self {
            Rule::Joined { parts, .. } => parts.iter().any(|part| part.uses(keyword)),
            Rule::Attribute { .. } => keyword == Keyword::Attribute,
            Rule::Resource(_) => keyword == Keyword::Resource,
            Rule::Operation { .. } => keyword == Keyword::Operation,
            _ => false,
        }
    }

    fn check(&self, problems: &mut Vec<String>) {
        match self {
            Rule::Joined { parts, .. } => parts.iter().for_each(|part| part.check(problems)),
            Rule::Attribute { kind: Some(kind), value: Some(value), .. } => {
                problems.extend(wrong_kind(kind, value));
            }
            Rule::Date { start, end, duration, .. } => {
                let dates: Vec<&String> = start.iter().chain(end).collect();
                let wrong: Vec<_> = dates.iter().filter(|date| !is_date(date)).collect();
                problems.extend(
                    wrong.iter().map(|date| format!("'{date}' is not a valid date value, use ISO 8601 date")),
                );
                if let ([start, end], true) = (dates.as_slice(), wrong.is_empty()) {
                    if start >= end {
                        problems.push(format!("Since '{start}' is not sooner than until '{end}'"));
                    }
                }
                check_fields(duration, "duration", problems);
            }
            Rule::Calendar(pairs) => check_fields(pairs, "datespec", problems),
            _ => {}
        }
    }
}

fn wrong_kind(kind: &str, value: &str) -> Option<String> {
    let is_version = || !value.is_empty() && value.split('.').all(|part| part.parse::<u32>().is_ok());
    let (fits, expected) = match kind {
        "integer" => (value.parse::<i64>().is_ok(), "an integer"),
        "number" => (value.parse::<f64>().is_ok(), "a floating-point number"),
        "version" => (is_version(), "a version number (e.g. 1, 1.2, 1.23.45, ...)"),
        _ => return None,
    };
    (!fits).then(|| format!("'{value}' is not a valid {kind} attribute value, use {expected}"))
}

fn is_date(text: &str) -> bool {
    !cib::iso8601::ends_in_word(text) && cib::iso8601::DateTime::parse_absolute(text).is_ok()
}

fn check_fields(pairs: &Pairs, kind: &str, problems: &mut Vec<String>) {
    let mut fields = FIELDS;
    fields.sort_unstable();
    for (name, least, most) in fields {
        let Some((_, value)) = pairs.iter().find(|(known, _)| known == name) else { continue };
        let number = |text: &str| text.parse().ok().filter(|number| (least..=most).contains(number));
        let fits = match value.split_once('-') {
            Some((from, to)) if kind == "datespec" => {
                number(from).zip(number(to)).is_some_and(|(from, to)| from < to)
            }
            _ if kind == "duration" => value.parse::<u32>().is_ok_and(|number| number > 0),
            _ => number(value).is_some(),
        };
        if !fits {
            let expected = match (kind, most) {
                ("duration", _) => "a positive integer".to_owned(),
                (_, u32::MAX) => "non-negative integer or a range of non-negative integers".to_owned(),
                _ => format!("{least}..{most} or {least}..{}-{}..{most}", most - 1, least + 1),
            };
            problems.push(format!("'{value}' is not a valid {name} value, use {expected}"));
        }
    }
    let names = pairs.iter().map(|(name, _)| name.as_str());
    problems.extend(crate::wording::unknown_names(
        names,
        &FIELDS.map(|(name, ..)| name),
        &format!("{kind} "),
    ));
}

/// A word and its column, counted from 1.
struct Token {
    text: String,
    column: usize,
}

fn tokens(text: &str) -> Vec<Token> {
    let mut tokens: Vec<Token> = Vec::new();
    let mut quote = None;
    let mut open = false;
    for (index, character) in text.chars().enumerate() {
        let column = index + 1;
        match character {
            _ if quote == Some(character) => quote = None,
            '"' | '\'' if quote.is_none() => {
                quote = Some(character);
                if !open {
                    tokens.push(Token { text: String::new(), column });
                }
                open = true;
            }
            '(' | ')' if quote.is_none() => {
                tokens.push(Token { text: character.to_string(), column });
                open = false;
            }
            _ if character.is_whitespace() && quote.is_none() => open = false,
            _ => match tokens.last_mut() {
                Some(token) if open => token.text.push(character),
                _ => {
                    tokens.push(Token { text: character.to_string(), column });
                    open = true;
                }
            },
        }
    }
    tokens
}

struct Reader<'t> {
    tokens: &'t [Token],
    at: usize,
    end: usize,
}

/// Each step gives nothing where the text is not understood; `at` stays there.
impl Reader<'_> {
    fn column(&self) -> usize {
        self.tokens.get(self.at).map_or(self.end, |token| token.column)
    }

    fn peek(&self) -> Option<&str> {
        self.tokens.get(self.at).map(|token| token.text.as_str())
    }

    fn word(&mut self) -> Option<String> {
        let word = self.peek().filter(|word| !matches!(*word, "(" | ")"))?.to_owned();
        self.at += 1;
        Some(word)
    }

    fn takes(&mut self, word: &str) -> bool {
        let found = self.peek() == Some(word);
        self.at += usize::from(found);
        found
    }

    /// Parts joined by `and` and `or`. Of a mixture, what stands before the next other word belongs together.
    fn joined(&mut self) -> Option<Rule> {
        let mut rule = self.part()?;
        let mut last = None;
        loop {
            let next = match self.peek() {
                Some("and") => "and",
                Some("or") => "or",
                _ => return Some(rule),
            };
            self.at += 1;
            let part = self.part()?;
            rule = match rule {
                Rule::Joined { with, mut parts } if last == Some(next) => {
                    parts.push(part);
                    Rule::Joined { with, parts }
                }
                first => Rule::Joined { with: next, parts: vec![first, part] },
            };
            last = Some(next);
        }
    }

    fn part(&mut self) -> Option<Rule> {
        if self.takes("(") {
            let inner = self.joined()?;
            return self.takes(")").then_some(inner);
        }
        let second = self.tokens.get(self.at + 1).map(|token| token.text.as_str());
        match (self.peek()?, second) {
            ("date", Some("gt" | "lt" | "in_range")) => self.date(),
            ("date-spec", Some(next)) if next.contains('=') => {
                self.at += 1;
                Some(Rule::Calendar(self.pairs()?))
            }
            (operation @ ("defined" | "not_defined"), Some(_)) => {
                let operation = operation.to_owned();
                self.at += 1;
                let name = self.word()?;
                Some(Rule::Attribute { name, operation, kind: None, value: None })
            }
            ("resource", Some(next)) if next.matches(':').count() >= 2 => {
                self.at += 1;
                self.word().map(Rule::Resource)
            }
            ("op", Some(next)) if !COMPARISONS.contains(&next) => self.operation(),
            _ => self.comparison(),
        }
    }

    fn operation(&mut self) -> Option<Rule> {
        self.at += 1;
        let name = self.word()?;
        let interval = self.peek().and_then(|next| next.strip_prefix("interval="));
        let interval = interval.filter(|it| cib::value::parse_interval(it).is_some()).map(str::to_owned);
        self.at += usize::from(interval.is_some());
        Some(Rule::Operation { name, interval })
    }

    fn comparison(&mut self) -> Option<Rule> {
        let name = self.word()?;
        let operation = self.peek().filter(|word| COMPARISONS.contains(word))?.to_owned();
        self.at += 1;
        let mut value = self.word()?;
        let mut kind = None;
        let goes_on = self.peek().is_some_and(|next| !matches!(next, "and" | "or" | "(" | ")"));
        if KINDS.contains(&value.as_str()) && goes_on {
            kind = Some(value);
            value = self.word()?;
        }
        Some(Rule::Attribute { name, operation, kind, value: Some(value) })
    }

    fn date(&mut self) -> Option<Rule> {
        self.at += 1;
        let moment = |start, end, operation| Rule::Date { operation, start, end, duration: Vec::new() };
        if self.takes("gt") {
            return Some(moment(Some(self.word()?), None, "gt"));
        }
        if self.takes("lt") {
            return Some(moment(None, Some(self.word()?), "lt"));
        }
        self.at += 1;
        let start = if self.peek() == Some("to") { None } else { Some(self.word()?) };
        if !self.takes("to") {
            return None;
        }
        if start.is_some() && self.takes("duration") {
            return Some(Rule::Date { operation: "in_range", start, end: None, duration: self.pairs()? });
        }
        Some(moment(start, Some(self.word()?), "in_range"))
    }

    fn pairs(&mut self) -> Option<Pairs> {
        let mut words = Vec::new();
        while self.peek().is_some_and(|word| word.contains('=')) {
            words.push(self.word()?);
        }
        pairs(&words).ok().filter(|pairs| !pairs.is_empty())
    }
}

/// Writes a rule below `parent`, with these attributes besides its own.
pub fn write(
    configuration: &mut Configuration,
    parent: NodeId,
    id: &str,
    rule: &Rule,
    attributes: &[(&str, &str)],
) {
    let element = configuration.document.append_element(parent, "rule");
    configuration.document.set_attribute(element, "id", id);
    let parts = match rule {
        Rule::Joined { with, parts } => {
            configuration.document.set_attribute(element, "boolean-op", with);
            parts.as_slice()
        }
        single => std::slice::from_ref(single),
    };
    for (name, value) in attributes {
        configuration.document.set_attribute(element, name, value);
    }
    for part in parts {
        write_part(configuration, element, id, part);
    }
}

fn write_part(configuration: &mut Configuration, rule: NodeId, id: &str, part: &Rule) {
    match part {
        Rule::Joined { .. } => {
            let inner = configuration.free_id(&format!("{id}-rule"));
            write(configuration, rule, &inner, part, &[("score", "0")]);
        }
        Rule::Attribute { name, operation, kind, value } => {
            let element = expression(configuration, rule, id, "expression", operation);
            let more = [("attribute", Some(name)), ("type", kind.as_ref()), ("value", value.as_ref())];
            set(configuration, element, &more);
        }
        Rule::Date { operation, start, end, duration } => {
            let element = expression(configuration, rule, id, "date_expression", operation);
            set(configuration, element, &[("start", start.as_ref()), ("end", end.as_ref())]);
            if !duration.is_empty() {
                below(configuration, element, "duration", "duration", duration);
            }
        }
        Rule::Calendar(pairs) => {
            let element = expression(configuration, rule, id, "date_expression", "date_spec");
            below(configuration, element, "date_spec", "datespec", pairs);
        }
        Rule::Resource(pattern) => {
            let given: Vec<(&str, &str)> = ["class", "provider", "type"]
                .into_iter()
                .zip(pattern.splitn(3, ':'))
                .filter(|(_, value)| !value.is_empty())
                .collect();
            let names: String = given.iter().map(|(_, value)| format!("-{value}")).collect();
            about(configuration, rule, "rsc_expression", &format!("{id}-rsc{names}"), &given);
        }
        Rule::Operation { name, interval } => {
            let interval = interval.as_deref().map(|interval| ("interval", interval));
            let given: Vec<(&str, &str)> = interval.into_iter().chain([("name", name.as_str())]).collect();
            about(configuration, rule, "op_expression", &format!("{id}-op-{name}"), &given);
        }
    }
}

fn expression(
    configuration: &mut Configuration,
    rule: NodeId,
    id: &str,
    tag: &str,
    operation: &str,
) -> NodeId {
    let id = configuration.free_id(&format!("{id}-expr"));
    let element = configuration.document.append_element(rule, tag);
    configuration.document.set_attribute(element, "id", &id);
    configuration.document.set_attribute(element, "operation", operation);
    element
}

fn about(configuration: &mut Configuration, rule: NodeId, tag: &str, id: &str, attributes: &[(&str, &str)]) {
    let id = configuration.free_id(id);
    let element = configuration.document.append_element(rule, tag);
    configuration.document.set_attribute(element, "id", &id);
    for (name, value) in attributes {
        configuration.document.set_attribute(element, name, value);
    }
}

fn below(configuration: &mut Configuration, expression: NodeId, tag: &str, suffix: &str, pairs: &Pairs) {
    let id = configuration.free_id(&format!("{}-{suffix}", configuration.id(expression)));
    let element = configuration.document.append_element(expression, tag);
    configuration.document.set_attribute(element, "id", &id);
    for (name, value) in pairs {
        configuration.document.set_attribute(element, name, value);
    }
}

fn set(configuration: &mut Configuration, element: NodeId, attributes: &[(&str, Option<&String>)]) {
    for (name, value) in attributes {
        if let Some(value) = value {
            configuration.document.set_attribute(element, name, value);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(text: &str) -> String {
        let document =
            xml::Document::parse("<cib><configuration><constraints/></configuration></cib>").unwrap();
        let mut configuration = Configuration::new(document);
        let section = configuration.section_or_new("constraints");
        write(&mut configuration, section, "R", &parse(text).unwrap(), &[("score", "INFINITY")]);
        let text = configuration.document.to_string();
        text.split_once("<constraints>").unwrap().1.split_once("</constraints>").unwrap().0.to_owned()
    }

    #[test]
    fn comparisons_dates_and_parentheses() {
        assert_eq!(
            written("#uname eq n1"),
            r##"<rule id="R" score="INFINITY"><expression id="R-expr" operation="eq" attribute="#uname" value="n1"/></rule>"##
        );
        assert_eq!(
            written("defined a or (b gt integer 3 and date-spec hours=9-16 weekdays=1-5)"),
            r#"<rule id="R" boolean-op="or" score="INFINITY"><expression id="R-expr" operation="defined" attribute="a"/><rule id="R-rule" boolean-op="and" score="0"><expression id="R-rule-expr" operation="gt" attribute="b" type="integer" value="3"/><date_expression id="R-rule-expr-1" operation="date_spec"><date_spec id="R-rule-expr-1-datespec" hours="9-16" weekdays="1-5"/></date_expression></rule></rule>"#
        );
        assert_eq!(
            written("date in_range 2026-01-01 to duration months=2"),
            r#"<rule id="R" score="INFINITY"><date_expression id="R-expr" operation="in_range" start="2026-01-01"><duration id="R-expr-duration" months="2"/></date_expression></rule>"#
        );
    }

    #[test]
    fn what_is_not_understood_is_pointed_at() {
        let error = |text: &str| parse(text).unwrap_err().message;
        assert_eq!(
            error("bad"),
            "'bad' is not a valid rule expression, parse error near or after line 1 column 4\n  bad\n  ---^"
        );
        assert!(error("(a eq 1").contains("column 8"));
        assert!(error("date in_range to").contains("column 17"));
        assert!(error("").contains("column 1"));
    }

    #[test]
    fn what_means_nothing_is_told() {
        let told = |text: &str| parse(text).unwrap().problems(&[Keyword::Attribute]).join("; ");
        assert_eq!(told("op monitor"), "Keyword 'op' cannot be used in a rule in this command");
        assert_eq!(told("date-spec hours=25"), "'25' is not a valid hours value, use 0..23 or 0..22-1..23");
        assert_eq!(told("a eq 1 and date gt 2026-01-01"), "");
    }
}
