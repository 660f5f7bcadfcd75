//! The same statements as YAML: `KIND: {ID: {…}}`, where names with values are mappings.

use saphyr_parser::{Event, Parser, ScalarStyle, Span};

use super::{Fault, Place, Statement, Word, statements};

/// How deep mappings may lie in each other. An object needs five levels.
const DEPTH: usize = 16;

/// Kinds of which there is one, without an id.
const ALONE: [&str; 4] = ["property", "rsc_defaults", "op_defaults", "fencing_topology"];

/// Names of what comes right behind the id, without a name in the language.
const FIRST: [&str; 4] = ["agent", "members", "resource", "path"];

struct Value {
    place: Place,
    kind: Kind,
}

enum Kind {
    Text { text: String, quoted: bool },
    List(Vec<Value>),
    Pairs(Vec<(Value, Value)>),
}

/// Whether a text is YAML: its first word is a name with a colon, which no statement begins with.
pub fn is_yaml(text: &str) -> bool {
    let text = text.trim_start_matches('\u{feff}');
    let mut lines =
        text.split(['\n', '\r']).map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
    let first = lines.next().and_then(|line| line.split_whitespace().next()).unwrap_or_default();
    first == "---" || first.starts_with('{') || first.ends_with(':')
}

/// The statements that a YAML text says, each word with its place there.
pub fn from_yaml(text: &str) -> Result<Vec<Statement>, Fault> {
    let mut reader = Reader { parser: Parser::new_from_str(text.trim_start_matches('\u{feff}')) };
    let mut found = Vec::new();
    while let Some(document) = reader.document()? {
        for (kind, objects) in pairs(document)? {
            let keyword = kind.word()?;
            if ALONE.contains(&keyword.text.as_str()) {
                found.push(statement(keyword, None, objects)?);
                continue;
            }
            for (id, object) in pairs(objects)? {
                found.push(statement(keyword.clone(), Some(id.word()?), object)?);
            }
        }
    }
    Ok(found)
}

fn statement(keyword: Word, id: Option<Word>, value: Value) -> Result<Statement, Fault> {
    let is_topology = keyword.text == "fencing_topology";
    let mut words: Vec<Word> = [keyword].into_iter().chain(id).collect();
    match value.kind {
        Kind::Pairs(targets) if is_topology => {
            for (target, devices) in targets {
                let target = target.word()?;
                words.push(Word { text: format!("{}:", target.text), ..target });
                put(&mut words, devices)?;
            }
        }
        Kind::Pairs(pairs) => {
            let is_first = |(name, _): &(Value, Value)| FIRST.iter().any(|first| name.is(first));
            let (first, others): (Vec<_>, Vec<_>) = pairs.into_iter().partition(is_first);
            first.into_iter().try_for_each(|(_, value)| put(&mut words, value))?;
            if let [keyword, id] = &words[..]
                && matches!(keyword.text.as_str(), "primitive" | "rsc_template")
            {
                return Err(Fault::new(id.place, format!("{} has no 'agent'", id.text)));
            }
            others.into_iter().try_for_each(|(name, value)| part(&mut words, &name.word()?, value))?;
        }
        _ => put(&mut words, value)?,
    }
    Ok(Statement { words, ..Statement::default() })
}

fn pairs(value: Value) -> Result<Vec<(Value, Value)>, Fault> {
    match value.kind {
        Kind::Pairs(pairs) => Ok(pairs),
        Kind::Text { text, quoted: false } if text.is_empty() || text == "~" => Ok(Vec::new()),
        _ => Err(Fault::new(value.place, "keys are expected here, such as 'primitive:'")),
    }
}

/// Adds the words that a value says.
fn put(words: &mut Vec<Word>, value: Value) -> Result<(), Fault> {
    match value.kind {
        Kind::Text { text, .. } => words.extend(split(&text, value.place)?),
        Kind::List(values) => values.into_iter().try_for_each(|value| put(words, value))?,
        Kind::Pairs(pairs) => {
            pairs.into_iter().try_for_each(|(name, value)| part(words, &name.word()?, value))?;
        }
    }
    Ok(())
}

/// Adds `NAME=VALUE`, or a keyword with what belongs to it.
fn part(words: &mut Vec<Word>, name: &Word, value: Value) -> Result<(), Fault> {
    match value.kind {
        Kind::Text { .. } if name.text == "rule" => {
            words.push(name.clone());
            put(words, value)
        }
        Kind::Text { text, .. } => {
            words.push(Word { text: format!("{}={text}", name.text), place: name.place, quoted: true });
            Ok(())
        }
        Kind::Pairs(operations) if name.text == "op" => {
            for (operation, settings) in operations {
                let each = match settings.kind {
                    Kind::List(several) => several,
                    _ => vec![settings],
                };
                for settings in each {
                    words.extend([name.clone(), operation.word()?]);
                    put(words, settings)?;
                }
            }
            Ok(())
        }
        Kind::List(several) if several.iter().any(|one| matches!(one.kind, Kind::Pairs(_))) => {
            several.into_iter().try_for_each(|one| part(words, name, one))
        }
        Kind::Pairs(_) | Kind::List(_) => {
            words.push(name.clone());
            put(words, value)
        }
    }
}

/// The words of a text in the language, all where the text begins.
fn split(text: &str, place: Place) -> Result<Vec<Word>, Fault> {
    // a word in front, or '#uname' would begin a comment
    let line = format!("is {}", text.replace('\n', " "));
    let read = statements(&line).map_err(|fault| Fault::new(place, fault.message))?;
    let words = read.into_iter().flat_map(|statement| statement.words).skip(1);
    Ok(words.map(|word| Word { place, ..word }).collect())
}

impl Value {
    fn is(&self, name: &str) -> bool {
        matches!(&self.kind, Kind::Text { text, .. } if text == name)
    }

    fn word(&self) -> Result<Word, Fault> {
        match &self.kind {
            Kind::Text { text, .. } => Ok(Word { text: text.clone(), place: self.place, quoted: false }),
            _ => Err(Fault::new(self.place, "a name is expected here")),
        }
    }
}

struct Reader<'a> {
    parser: Parser<'a, saphyr_parser::StrInput<'a>>,
}

impl<'a> Reader<'a> {
    fn next(&mut self) -> Result<Option<(Event<'a>, Place)>, Fault> {
        let number = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let place = |line: usize, column: usize| Place { line: number(line), column: number(column + 1) };
        match self.parser.next_event() {
            None => Ok(None),
            Some(Ok((event, Span { start, .. }))) => Ok(Some((event, place(start.line(), start.col())))),
            Some(Err(error)) => {
                let at = error.marker();
                Err(Fault::new(place(at.line(), at.col()), format!("invalid YAML: {}", error.info())))
            }
        }
    }

    fn document(&mut self) -> Result<Option<Value>, Fault> {
        while let Some((event, place)) = self.next()? {
            if !matches!(
                event,
                Event::StreamStart | Event::DocumentStart(_) | Event::DocumentEnd | Event::Nothing
            ) {
                return self.value(event, place, 0);
            }
        }
        Ok(None)
    }

    /// The value that begins with this event; `None` where a list or a mapping ends.
    fn value(&mut self, event: Event<'a>, place: Place, depth: usize) -> Result<Option<Value>, Fault> {
        if depth > DEPTH {
            return Err(Fault::new(place, "too deeply nested"));
        }
        let kind = match event {
            Event::Scalar(text, style, ..) => {
                Kind::Text { text: text.into_owned(), quoted: style != ScalarStyle::Plain }
            }
            Event::SequenceStart(..) => Kind::List(self.values(depth)?),
            Event::MappingStart(..) => {
                let mut pairs: Vec<(Value, Value)> = Vec::new();
                let mut values = self.values(depth)?.into_iter();
                while let (Some(name), Some(value)) = (values.next(), values.next()) {
                    let twin = name.word()?;
                    if pairs.iter().any(|(other, _)| other.is(&twin.text)) {
                        return Err(Fault::new(twin.place, format!("{} is defined twice", twin.text)));
                    }
                    pairs.push((name, value));
                }
                Kind::Pairs(pairs)
            }
            Event::Alias(_) => return Err(Fault::new(place, "aliases (*NAME) are not supported")),
            _ => return Ok(None),
        };
        Ok(Some(Value { place, kind }))
    }

    fn values(&mut self, depth: usize) -> Result<Vec<Value>, Fault> {
        let mut found = Vec::new();
        while let Some((event, place)) = self.next()? {
            match self.value(event, place, depth + 1)? {
                Some(value) => found.push(value),
                None => break,
            }
        }
        Ok(found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<String> {
        let words =
            |it: &Statement| it.words.iter().map(|word| word.text.as_str()).collect::<Vec<_>>().join(" ");
        from_yaml(text).unwrap().iter().map(words).collect()
    }

    #[test]
    fn mappings_are_statements() {
        let text = "\
property: {stonith-enabled: on}
primitive:
  web:
    params: {port: 080, note: 'a b', path: /srv}
    agent: ocf:heartbeat:apache
    op:
      monitor: [{interval: 10s}, {interval: 20s, role: Promoted}]
      start: {timeout: 1min}
group: {g: {members: [ip, web], meta: {target-role: Stopped}}}
order: {o: 'Mandatory: db g'}
location: {l: {resource: g, rule: '-inf: #uname eq ant'}}
fencing_topology: {ant: [a, 'b,c']}
";
        let expected = [
            "property stonith-enabled=on",
            "primitive web ocf:heartbeat:apache params port=080 note=a b path=/srv op monitor interval=10s op monitor interval=20s role=Promoted op start timeout=1min",
            "group g ip web meta target-role=Stopped",
            "order o Mandatory: db g",
            "location l g rule -inf: #uname eq ant",
            "fencing_topology ant: a b,c",
        ];
        assert_eq!(lines(text), expected);
        assert!(is_yaml(text) && !is_yaml("primitive a Dummy\n"));
    }

    #[test]
    fn what_is_wrong_is_named_with_its_line() {
        for (text, line) in [
            ("primitive:\n  a: {agent: x}\n  a: {agent: y}", 3),
            ("primitive: [a]", 1),
            ("primitive:\n  a: {params: {x: 1}}", 2),
            ("primitive:\n  a: *b", 2),
            ("primitive:\n  a: {", 2),
        ] {
            assert!(from_yaml(text).unwrap_err().place.line >= line, "{text}");
        }
        assert!(from_yaml(&"[".repeat(100_000)).is_err());
    }
}
