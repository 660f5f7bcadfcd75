//! What several commands check of what they are given: names that are known, ids that are free.

use std::collections::BTreeSet;

use change::Configuration;
use change::configuration::check_id;
use xml::NodeId;

use super::wording::{Told, unknown_names};
use super::words::{Result, pairs};

/// An integer or `INFINITY`, with or without a sign.
pub fn is_score(text: &str) -> bool {
    let plain = text.strip_prefix(['+', '-']).unwrap_or(text);
    plain == "INFINITY" || (!plain.is_empty() && plain.bytes().all(|byte| byte.is_ascii_digit()))
}

pub fn wrong_score(text: &str) -> String {
    format!("invalid score '{text}', use integer or INFINITY or -INFINITY")
}

/// Reads `name=value` words, all of which must have one of these names.
pub fn checked(words: &[String], allowed: &[&str]) -> Result<Vec<(String, String)>> {
    let given = pairs(words)?;
    match given.iter().find(|(name, _)| !allowed.contains(&name.as_str())) {
        Some((name, value)) => Err(format!("Unexpected parameter '{name}={value}'").into()),
        None => Ok(given),
    }
}

/// Objects to names that are not among the allowed; `kind` is what they are names of, with a blank behind.
pub fn check_names(
    given: &[(String, String)],
    allowed: &[&str],
    kind: &str,
    force: Option<bool>,
    told: &mut Told,
) {
    let names = given.iter().map(|(name, _)| name.as_str());
    let Some(text) = unknown_names(names, allowed, kind) else { return };
    match force {
        Some(force) => told.object_unless(force, text),
        None => told.object(text),
    }
}

/// The id that is given, if it is right and free, else one like the usual.
pub fn new_id(configuration: &Configuration, given: Option<&str>, usual: &str) -> Result<String> {
    let Some(id) = given else { return Ok(configuration.free_id(usual)) };
    check_id(id, "id")?;
    match configuration.by_id(id) {
        Some(_) => Err(format!("'{id}' already exists").into()),
        None => Ok(id.to_owned()),
    }
}

/// Objects to an id that is wrong or taken.
pub fn check_new_id(configuration: &Configuration, id: &str, what: &str, told: &mut Told) {
    if let Err(wrong) = check_id(id, what) {
        told.object(wrong);
    } else if configuration.by_id(id).is_some() {
        told.object(format!("'{id}' already exists"));
    }
}

/// The older commands have words of their own for an id that is taken.
pub fn unused_id(configuration: &Configuration, id: &str, what: &str) -> Result<()> {
    check_id(id, what)?;
    match configuration.by_id(id) {
        Some(_) => Err(format!("id '{id}' is already in use, please specify another one").into()),
        None => Ok(()),
    }
}

/// Why an element of this kind, with one of these tags, is not found in its section: its id is that of something else,
/// it stands elsewhere, or there is none.
pub fn not_found(
    configuration: &Configuration,
    id: &str,
    kind: &str,
    tags: &[&str],
    section: &str,
) -> String {
    match configuration.by_id(id).map(|found| configuration.name(found)) {
        Some(tag) if tags.contains(&tag) => format!("{tag} '{id}' exists but does not belong to '{section}'"),
        Some(_) => {
            let article = if kind.starts_with("ACL") || kind.starts_with("options") { "an" } else { "a" };
            format!("'{id}' is not {article} {kind}")
        }
        None => format!("{kind} '{id}' does not exist"),
    }
}

/// Ids of new properties and defaults have at most this much of the name in them.
const LONGEST_NAME: usize = 20;

/// Sets values whose ids are kept short.
pub fn set_with_short_ids(configuration: &mut Configuration, set: NodeId, values: &[(String, String)]) {
    let before = configuration.children(set);
    configuration.set_pairs(set, values);
    shorten_ids(configuration, set, &before);
}

/// Gives short ids to what is in a set now and was not before.
pub fn shorten_ids(configuration: &mut Configuration, set: NodeId, before: &[NodeId]) {
    for pair in configuration.children(set) {
        let name = configuration.attribute(pair, "name").to_owned();
        let Some((at, _)) = name.char_indices().nth(LONGEST_NAME).filter(|_| !before.contains(&pair)) else {
            continue;
        };
        let id = configuration.free_id(&format!("{}-{}", configuration.id(set), &name[..at]));
        configuration.document.set_attribute(pair, "id", &id);
    }
}

/// Words or numbers that stand there more than once, sorted.
pub fn repeated<T: Copy + Ord>(all: &[T]) -> BTreeSet<T> {
    let again = all.iter().enumerate().filter(|(index, one)| all[..*index].contains(one));
    again.map(|(_, one)| *one).collect()
}
