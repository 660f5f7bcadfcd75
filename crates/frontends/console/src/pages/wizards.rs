//! The wizards as forms.

use serde::Serialize;
use wizards::{ALL, Kind, Need, Parameter, SERVICE};

use super::form::Field;

#[derive(Serialize)]
pub struct Wizard {
    name: &'static str,
    category: &'static str,
    title: &'static str,
    about: &'static str,
    fields: Vec<Field>,
    example: &'static [(&'static str, &'static str)],
}

pub fn all() -> Vec<Wizard> {
    let wizard = |it: &wizards::Wizard| Wizard {
        name: it.name,
        category: it.category.name(),
        title: it.title,
        about: it.about,
        fields: it.parameters.iter().map(field).collect(),
        example: it.example,
    };
    ALL.iter().map(|it| if it.name == SERVICE.name { &SERVICE } else { it }).map(wizard).collect()
}

fn field(parameter: &Parameter) -> Field {
    let (kind, words): (&str, &[&str]) = match parameter.kind {
        Kind::Id => ("id", &[]),
        Kind::Path => ("path", &[]),
        Kind::Number(..) => ("integer", &[]),
        Kind::YesNo => ("select", &["yes", "no"]),
        Kind::Choice(words) => ("select", words),
        Kind::Text | Kind::Address | Kind::Names => ("string", &[]),
    };
    Field {
        name: parameter.name.to_owned(),
        kind: kind.to_owned(),
        words: words.iter().map(|word| (*word).to_owned()).collect(),
        default: if let Need::Default(value) = parameter.need { Some(value.to_owned()) } else { None },
        short: parameter.about.to_owned(),
        required: parameter.need == Need::Required,
        secret: api::sounds_secret(parameter.name),
        ..Field::default()
    }
}
