//! Answers, checked against the questions.

use core::net::IpAddr;
use std::collections::BTreeMap;
use std::fmt;

use change::Pair;
use change::configuration::check_id;

use crate::{Kind, Need, Wizard};

/// All answers of a wizard: each required one is there, and each looks as it should.
pub struct Answers {
    values: BTreeMap<&'static str, String>,
}

/// One thing that is wrong with the answers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mistake {
    /// A required answer is missing.
    Missing { name: &'static str, about: &'static str },
    /// The wizard does not ask this.
    Unknown { name: String },
    /// An answer that is none; `expected` says what one looks like.
    Wrong { name: &'static str, value: String, expected: String },
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Mistake::Missing { name, about } => write!(f, "{name}= is missing: {about}"),
            Mistake::Unknown { name } => write!(f, "there is no parameter '{name}'"),
            Mistake::Wrong { name, value, expected } => write!(f, "{name}={value} is not {expected}"),
        }
    }
}

impl Answers {
    pub(crate) fn new(wizard: &Wizard, given: &[Pair]) -> Result<Answers, Vec<Mistake>> {
        let unknown = given.iter().filter(|(name, _)| wizard.parameter(name).is_none());
        let mut mistakes: Vec<Mistake> =
            unknown.map(|(name, _)| Mistake::Unknown { name: name.clone() }).collect();
        let mut values = BTreeMap::new();
        for parameter in wizard.parameters {
            let answer = given.iter().rev().find(|(name, value)| name == parameter.name && !value.is_empty());
            let value = match (answer, parameter.need) {
                (Some((_, value)), _) => value.clone(),
                (None, Need::Default(value)) => value.to_owned(),
                (None, Need::Optional) => continue,
                (None, Need::Required) => {
                    mistakes.push(Mistake::Missing { name: parameter.name, about: parameter.about });
                    continue;
                }
            };
            match expected(parameter.kind, &value) {
                None => drop(values.insert(parameter.name, value)),
                Some(expected) => mistakes.push(Mistake::Wrong { name: parameter.name, value, expected }),
            }
        }
        if mistakes.is_empty() { Ok(Answers { values }) } else { Err(mistakes) }
    }

    /// An answer; empty if it is optional and was not given.
    pub fn get(&self, name: &str) -> &str {
        self.values.get(name).map_or("", String::as_str)
    }

    pub fn has(&self, name: &str) -> bool {
        !self.get(name).is_empty()
    }

    pub fn is_yes(&self, name: &str) -> bool {
        is_yes(self.get(name)) == Some(true)
    }

    /// Names that were given with blanks or commas between them.
    pub fn names(&self, name: &str) -> Vec<&str> {
        names(self.get(name)).collect()
    }
}

fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split([' ', ',']).filter(|name| !name.is_empty())
}

fn is_yes(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "yes" | "true" | "on" | "1" => Some(true),
        "no" | "false" | "off" | "0" => Some(false),
        _ => None,
    }
}

/// What an answer should look like, if this one does not.
fn expected(kind: Kind, value: &str) -> Option<String> {
    let (fits, expected) = match kind {
        Kind::Text => (true, String::new()),
        Kind::Id => match check_id(value, "resource id") {
            Ok(()) => (true, String::new()),
            Err(problem) => (false, format!("a resource id ({problem})")),
        },
        Kind::Path => (value.starts_with('/'), "an absolute path".to_owned()),
        Kind::Address => (value.parse::<IpAddr>().is_ok(), "an IP address such as 192.0.2.10".to_owned()),
        Kind::Number(least, most) => {
            let fits = value.parse().is_ok_and(|number: u32| (least..=most).contains(&number));
            (fits, format!("an integer from {least} to {most}"))
        }
        Kind::YesNo => (is_yes(value).is_some(), "yes or no".to_owned()),
        Kind::Choice(words) => (words.contains(&value), format!("one of {}", words.join(", "))),
        Kind::Names => (names(value).next().is_some(), "a list of names".to_owned()),
    };
    (!fits).then_some(expected)
}
