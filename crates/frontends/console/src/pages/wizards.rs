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
    better_command: Option<Command>,
    fields: Vec<Field>,
    example: &'static [(&'static str, &'static str)],
}

/// A command that does a wizard's job better, because it also prepares the hosts. The console cannot run it: it needs root.
#[derive(Serialize)]
struct Command {
    /// Such as `systole database add`.
    name: &'static str,
    example: &'static str,
    reason: &'static str,
}

fn better_command(wizard: &str) -> Option<Command> {
    match wizard {
        "postgresql" | "postgresql-paf" => Some(Command {
            name: "systole database add",
            example: "systole database add postgresql --ip ADDRESS",
            reason: "It sets up the replication, needs no shared disk, and repairs a standby by itself.",
        }),
        "drbd" | "lvm" | "filesystem" | "mariadb" => Some(Command {
            name: "systole disk add",
            example: "systole disk add SERVICE --device /dev/sdb",
            reason: "For a blank disk: it sets up LVM or DRBD on the hosts, and moves the data of a service there.",
        }),
        "mailto" => Some(Command {
            name: "systole notify add",
            example: "systole notify add ops@example.com",
            reason: "It covers all services, and sends one message for each incident, with its cause and remedy.",
        }),
        _ => None,
    }
}

pub fn all() -> Vec<Wizard> {
    let wizard = |it: &wizards::Wizard| Wizard {
        name: it.name,
        category: it.category.name(),
        title: it.title,
        about: it.about,
        better_command: better_command(it.name),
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
