//! Fields of forms: from an agent's metadata, and from the tables of options.

use change::Pair;
use change::catalog::{AdvertisedAction, Parameter};
use cib::options::{self, OptionInfo};
use commands::Problem;
use serde::Serialize;

use crate::picture::Picture;
use crate::secrets::{agent_of, flagged};

/// Parameters of fence agents that the cluster fills in.
const SET_BY_CLUSTER: [&str; 4] = ["action", "plug", "port", "nodename"];

/// Options that forms show at once; the others are behind a fold until they are set.
const USUAL: [&str; 14] = [
    "maintenance-mode",
    "fencing-enabled",
    "fencing-action",
    "fencing-timeout",
    "no-quorum-policy",
    "placement-strategy",
    "symmetric-cluster",
    "start-failure-is-fatal",
    "resource-stickiness",
    "migration-threshold",
    "failure-timeout",
    "priority",
    "timeout",
    "on-fail",
];

#[derive(Debug, Serialize)]
pub struct Form {
    short: String,
    long: String,
    /// Required ones first.
    fields: Vec<Field>,
    /// What the agent advises.
    operations: Vec<Operation>,
}

#[derive(Debug, Default, Serialize)]
pub struct Field {
    pub name: String,
    /// Older names of the same setting.
    pub aliases: &'static [&'static str],
    /// `boolean`, `integer`, `id`, `path`; any other is free text.
    pub kind: String,
    /// The values there are, if it takes only some.
    pub words: Vec<String>,
    pub default: Option<String>,
    pub short: String,
    pub long: String,
    pub required: bool,
    pub advanced: bool,
    pub secret: bool,
    /// A change restarts the resource; none where that is not the question.
    pub restarts: Option<bool>,
    /// Of a parameter that must be unique: resources and the values that they have.
    pub taken: Vec<Pair>,
}

#[derive(Debug, Serialize)]
struct Operation {
    name: String,
    values: Vec<Pair>,
}

pub fn agent(picture: &Picture, agent: &str, text: &str) -> Result<Form, Problem> {
    let is_device = agent.starts_with("stonith:");
    let metadata = commands::local_agents::read_metadata(text, is_device)
        .map_err(|error| Problem::new(1, format!("The metadata of {agent} cannot be read: {error}")))?;
    let (private, reloadable) = (flagged(text, "private"), flagged(text, "reloadable"));
    let can = |action: &str| metadata.actions.iter().any(|it| it.name == action);
    let field = |it: &Parameter| {
        let reloads = match metadata.standard.as_str() {
            "" | "1.0" => can("reload") && it.unique_group.is_none(),
            _ => can("reload-agent") && reloadable.contains(&it.name),
        };
        let secret = picture.mask.is_secret(&it.name) || private.contains(&it.name);
        let is_login = is_device && ["ip", "username", "password"].contains(&&*it.name);
        let required = it.required && !(is_device && SET_BY_CLUSTER.contains(&&*it.name));
        Field {
            name: it.name.clone(),
            kind: it.kind.clone(),
            default: it.default.clone(),
            short: it.short.clone(),
            long: it.long.clone(),
            required,
            advanced: !required && !is_login,
            secret,
            restarts: Some(!reloads),
            taken: if it.unique_group.is_some() && !secret {
                values_of(picture, agent, &it.name)
            } else {
                Vec::new()
            },
            ..Field::default()
        }
    };
    let mut fields: Vec<Field> = metadata.parameters.iter().filter(|it| !it.deprecated).map(field).collect();
    if is_device {
        fields.extend(of_options(options::FENCING_PARAMETERS));
    }
    fields.sort_by_key(|field| !field.required);
    Ok(Form { operations: advised(&metadata.actions), short: metadata.short, long: metadata.long, fields })
}

fn values_of(picture: &Picture, agent: &str, name: &str) -> Vec<Pair> {
    let shown = &picture.shown;
    let same = shown
        .resources()
        .into_iter()
        .filter(|it| agent_of(shown.document.element(*it)).as_deref() == Some(agent));
    same.filter_map(|it| Some((shown.id(it).to_owned(), shown.parameter(it, name)?))).collect()
}

/// The operations worth configuring; always a monitor, and no two with the same interval.
fn advised(actions: &[AdvertisedAction]) -> Vec<Operation> {
    let mut operations = Vec::new();
    let mut seen = std::collections::BTreeSet::new();
    for action in
        actions.iter().filter(|it| ["start", "stop", "promote", "demote", "monitor"].contains(&&*it.name))
    {
        let value = |name: &str| {
            action.attributes.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
        };
        let interval = (action.name == "monitor").then(|| value("interval").unwrap_or("60s"));
        let values =
            [("interval", interval), ("timeout", value("timeout")), ("role", value("role"))].into_iter();
        let values: Vec<Pair> =
            values.filter_map(|(name, value)| Some((name.to_owned(), value?.to_owned()))).collect();
        if !values.is_empty()
            && value("depth").is_none_or(|depth| depth == "0")
            && seen.insert((&action.name, interval))
        {
            operations.push(Operation { name: action.name.clone(), values });
        }
    }
    operations
}

pub fn of_options(table: &[OptionInfo]) -> Vec<Field> {
    let field = |it: &OptionInfo| Field {
        name: it.name.to_owned(),
        aliases: it.legacy,
        kind: it.kind.name().to_owned(),
        words: it.kind.words().iter().map(|word| (*word).to_owned()).collect(),
        default: it.default.map(str::to_owned),
        short: it.description.to_owned(),
        long: it.details.to_owned(),
        advanced: !USUAL.contains(&it.name),
        ..Field::default()
    };
    table
        .iter()
        .filter(|it| !it.generated && !it.deprecated && !change::properties::is_of_cluster(it.name))
        .map(field)
        .collect()
}
