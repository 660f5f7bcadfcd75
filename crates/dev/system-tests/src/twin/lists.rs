//! The lists in `twin/lists`, which excuse differences.
//!
//! | list | has | harm | `*` |
//! | --- | --- | --- | --- |
//! | `accepted.txt` | differences that stay | no | yes |
//! | `needed-for-safety.txt` | stops and fencings that safety needs | yes | no |
//! | `known-faults.txt` | what is to be fixed. A newly found fault may join it, a regression never | yes | no |
//!
//! In the first two, each heading is a topic in `docs/pacemaker/differences.md`, which gives the reason. All have this form:
//!
//! ```text
//! # a heading
//! ; a comment
//! STORY | STEP | FACT => "VALUE"
//! STORY | STEP | FACT => "VALUE" or "ANOTHER" or none
//! ```
//!
//! A row excuses only these values. They are JSON strings, and `none` is a fact that is missing. Give several only where timing
//! decides between them. `*` stands for any text in a story, step or fact. In a value it does so only for a variable `env.NAME`,
//! which may name a path or a process, and never for the whole value.

use std::collections::BTreeMap;
use std::{fs, io};

use super::verdict::{Difference, matches};

#[derive(Debug, Clone, Copy, PartialEq)]
enum List {
    Accepted,
    NeededForSafety,
    KnownFaults,
}

#[derive(Debug)]
struct Row {
    list: List,
    heading: String,
    story: String,
    step: String,
    fact: String,
    values: Vec<Option<String>>,
}

impl Row {
    fn parse(list: List, heading: &str, line: &str) -> Result<Row, &'static str> {
        let form = "expected STORY | STEP | FACT => VALUE";
        let (names, values) = line.split_once(" => ").ok_or(form)?;
        let [story, step, fact] = names.splitn(3, " | ").collect::<Vec<_>>()[..] else { return Err(form) };
        let values = parse_values(values).ok_or("expected \"VALUE\" or none, with 'or' between several")?;
        let [heading, story, step, fact] = [heading, story, step, fact].map(str::to_owned);
        let row = Row { list, heading, story, step, fact, values };
        let mut texts = row.values.iter().flatten();
        match list {
            List::Accepted if row.fact.starts_with("harm ") => Err("harm cannot be accepted"),
            List::Accepted if texts.any(|text| !text.is_empty() && text.chars().all(|c| c == '*')) => {
                Err("give the value")
            }
            List::Accepted => Ok(row),
            _ if line.contains('*') => Err("this list has no wildcards"),
            _ if row.fact.starts_with("harm ") && !row.values.iter().all(is_amount) => {
                Err("give the amount of the harm")
            }
            _ => Ok(row),
        }
    }

    fn covers(&self, story: &str, difference: &Difference) -> bool {
        let is_value = |value: &Option<String>| match (value, &difference.own) {
            (Some(pattern), Some(own)) if difference.fact.starts_with("env.") => matches(pattern, own),
            (value, own) => value == own,
        };
        matches(&self.story, story)
            && matches(&self.step, &difference.step)
            && matches(&self.fact, &difference.fact)
            && self.values.iter().any(is_value)
            && !(self.list == List::Accepted && difference.is_harm())
    }
}

fn is_amount(value: &Option<String>) -> bool {
    value.as_ref().is_some_and(|text| text.parse::<usize>().is_ok())
}

fn parse_values(text: &str) -> Option<Vec<Option<String>>> {
    let (value, rest) = match text.strip_prefix("none") {
        Some(rest) => (None, rest),
        None => {
            let mut strings = serde_json::Deserializer::from_str(text).into_iter::<String>();
            (Some(strings.next()?.ok()?), &text[strings.byte_offset()..])
        }
    };
    let others = if rest.is_empty() { Vec::new() } else { parse_values(rest.strip_prefix(" or ")?)? };
    Some([vec![value], others].concat())
}

#[derive(Debug, Default)]
pub struct Exceptions(Vec<Row>);

impl Exceptions {
    pub fn load() -> io::Result<Exceptions> {
        let mut exceptions = Exceptions::default();
        for (list, name) in [
            (List::Accepted, "accepted.txt"),
            (List::NeededForSafety, "needed-for-safety.txt"),
            (List::KnownFaults, "known-faults.txt"),
        ] {
            let text = fs::read_to_string(super::folder().join("lists").join(name))?;
            exceptions =
                exceptions.with(list, &text).map_err(|error| io::Error::other(format!("{name}: {error}")))?;
        }
        Ok(exceptions)
    }

    fn with(mut self, list: List, text: &str) -> Result<Exceptions, String> {
        let mut heading = None;
        for line in text.lines().filter(|line| !line.is_empty() && !line.starts_with(';')) {
            match (line.strip_prefix("# "), heading) {
                (Some(text), _) => heading = Some(text),
                (None, Some(heading)) => {
                    self.0.push(Row::parse(list, heading, line).map_err(|error| format!("{error}: {line}"))?);
                }
                (None, None) => return Err(format!("expected a heading: {line}")),
            }
        }
        Ok(self)
    }

    /// The notes of a story that passes, or its unexplained differences.
    pub fn judge(&self, story: &str, differences: &[Difference]) -> Result<Vec<String>, String> {
        let is_listed = |one: &&Difference| self.0.iter().any(|row| row.covers(story, one));
        // a variable usually differs in every call
        let mut unexplained: Vec<(&Difference, usize)> = Vec::new();
        for one in differences.iter().filter(|one| !is_listed(one)) {
            let variable = |one: &Difference| {
                one.fact
                    .split_once(" in ")
                    .map(|(name, _)| (name.to_owned(), one.own.clone(), one.recorded.clone()))
            };
            match unexplained
                .iter_mut()
                .find(|(other, _)| variable(one).is_some() && variable(one) == variable(other))
            {
                Some((_, count)) => *count += 1,
                None => unexplained.push((one, 0)),
            }
        }
        if !unexplained.is_empty() {
            let show = |(one, more): &(&Difference, usize)| match more {
                0 => format!("{story} | {one}\n"),
                more => format!("{story} | {one}\n    and in {more} more calls\n"),
            };
            return Err(unexplained.iter().map(show).collect());
        }
        let mut seen: BTreeMap<&str, bool> = BTreeMap::new();
        for row in self.0.iter().filter(|row| row.list == List::KnownFaults && row.story == story) {
            *seen.entry(&row.heading).or_default() |= differences.iter().any(|one| row.covers(story, one));
        }
        let note = |(heading, is_seen)| {
            format!("{}: {heading}", if is_seen { "known fault" } else { "known fault, not seen this time" })
        };
        Ok(seen.into_iter().map(note).collect())
    }

    /// The rows that name no step of any story.
    #[cfg(test)]
    pub fn without_step(&self, stories: &[crate::script::Test]) -> Vec<String> {
        let has_step = |row: &Row| {
            let is_general = [super::verdict::ALL_STEPS, super::verdict::EPILOGUE].contains(&&*row.step);
            stories
                .iter()
                .filter(|test| matches(&row.story, test.name.trim_start_matches("twin::")))
                .flat_map(|test| &test.script.steps)
                .any(|step| is_general || matches(&row.step, &step.title))
        };
        self.0.iter().filter(|row| !has_step(row)).map(|row| format!("{row:?}")).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(list: List, row: &str) -> Result<Exceptions, String> {
        Exceptions::default().with(list, &format!("# a topic\n{row}"))
    }

    fn excuses(kind: List, row: &str, fact: &str, own: Option<&str>) -> bool {
        let (step, fact, own) = ("it starts".to_owned(), fact.to_owned(), own.map(str::to_owned));
        let difference = Difference { step, fact, own, recorded: Default::default() };
        list(kind, row).unwrap().judge("s", &[difference]).is_ok()
    }

    #[test]
    fn a_row_excuses_only_its_values() {
        let accepts = |values, own| {
            excuses(List::Accepted, &format!("s | * | calls A@* => {values}"), "calls A@node1", own)
        };
        assert!(accepts(r#""probe=7""#, Some("probe=7")));
        assert!(!accepts(r#""probe=7""#, Some("probe=7 start")));
        assert!(!accepts(r#""probe=7""#, None));
        assert!(!accepts(r#""probe=7*""#, Some("probe=7 start")));
        assert!(!accepts("none", Some("")));
        for own in [Some("a or \"b\"\n"), None, Some("")] {
            assert!(accepts(r#""a or \"b\"\n" or none or """#, own));
        }
    }

    #[test]
    fn a_part_of_a_variable_may_vary() {
        let row = r#"* | * | env.PATH in * => "*/bin""#;
        assert!(excuses(List::Accepted, row, "env.PATH in start of A@node1", Some("/run/1/bin")));
        assert!(!excuses(List::Accepted, row, "env.PATH in start of A@node1", Some("/run/1")));
    }

    #[test]
    fn a_row_without_a_value_is_refused() {
        for end in ["", " => ", " => start", r#" => "*""#, r#" => "a" "b""#, r#" => "a" or "#, " => nonesuch"]
        {
            assert!(list(List::Accepted, &format!("s | it starts | env.A in *{end}")).is_err(), "{end}");
        }
    }

    #[test]
    fn harm_cannot_be_accepted() {
        assert!(list(List::Accepted, r#"s | it starts | harm stop A => "2""#).is_err());
        for pattern in ["*", "h*", "*stop A"] {
            let row = format!(r#"* | * | {pattern} => "2""#);
            assert!(!excuses(List::Accepted, &row, "harm stop A", Some("2")));
        }
    }

    #[test]
    fn a_row_for_harm_names_the_story_the_victim_and_the_amount() {
        for kind in [List::NeededForSafety, List::KnownFaults] {
            let row = r#"s | it starts | harm fence node3 => "1""#;
            assert!(excuses(kind, row, "harm fence node3", Some("1")));
            assert!(!excuses(kind, row, "harm fence node3", Some("2")));
            assert!(!excuses(kind, row, "harm fence node2", Some("1")));
            assert!(!excuses(kind, &row.replacen('s', "other", 1), "harm fence node3", Some("1")));
            for (part, vague) in [
                ("s |", "* |"),
                ("starts", "*"),
                ("node3", "*"),
                ("1", "1*"),
                ("1", "many"),
                ("\"1\"", "none"),
            ] {
                assert!(list(kind, &row.replacen(part, vague, 1)).is_err(), "{vague}");
            }
        }
    }

    #[test]
    fn every_difference_that_stays_is_in_the_manual() {
        let page =
            fs::read_to_string(test_support::workspace_root().join("docs/pacemaker/differences.md")).unwrap();
        for row in Exceptions::load().unwrap().0.iter().filter(|row| row.list != List::KnownFaults) {
            assert!(
                page.contains(&format!("\n| {} |", row.heading)),
                "docs/pacemaker/differences.md has no row {:?}",
                row.heading
            );
        }
    }
}
