//! `resource op add`, `op remove`, and the operations that `resource update` replaces.

use change::operations::{OPTIONS, Operation, ROLES, elements, remove};
use change::{Change, Configuration, Layout};
use xml::NodeId;

use super::{Command, Edit, Family};
use crate::wording::Told;
use crate::words::{Failure, Result, pairs, pairs_as_given};

/// `resource op add R ACTION n=v…` and `op remove OPID | R ACTION [n=v…]`.
pub fn operation(
    configuration: &mut Configuration,
    verb: &str,
    words: &[String],
    family: Family,
    force: bool,
) -> Result<Told> {
    Told::of(|told| {
        let command = if verb == "add" { "op add" } else { "op delete" };
        family.note_others(configuration, &words[..1], Some(command), told);
        match (verb, words) {
            ("add", [id, rest @ ..]) => {
                primitive(configuration, id)?;
                let (resource, operation) = (id.clone(), read(rest, force)?);
                let change = Change::AddOperation { resource, operation, replace: false };
                Edit::new(Command::Operation, force).apply(configuration, &change, told)
            }
            (_, [id]) => remove_by_id(configuration, id),
            (_, [id, action, rest @ ..]) => remove_matching(configuration, id, action, rest),
            _ => Err(Failure::words()),
        }
    })
}

/// One operation in the words of the older commands.
fn read(words: &[String], force: bool) -> Result<Operation> {
    let [name, words @ ..] = words else { return Err(Failure::words()) };
    if name.contains('=') {
        return Err(format!("{name} does not appear to be a valid operation action").into());
    }
    let values = pairs_as_given(words)?;
    for (name, value) in &values {
        if !OPTIONS.contains(&name.as_str()) {
            return Err(format!("{name} is not a valid op option (use --force to override)").into());
        }
        if name == "role" && !force && !ROLES.contains(&value.as_str()) {
            let (last, others) = ("Unpromoted", ROLES[..5].join("', '"));
            return Err(format!("role must be: '{others}' or '{last}' (use --force to override)").into());
        }
    }
    Ok(Operation { name: name.clone(), values })
}

/// Splits `ACTION name=value… [ACTION name=value…]…` into operations.
fn split(words: &[String]) -> impl Iterator<Item = &[String]> {
    words.chunk_by(|_, next| next.contains('='))
}

/// The operations of a new resource. Each needs at least one option.
pub(super) fn read_several(words: &[String]) -> Result<Vec<Operation>> {
    if words.first().is_some_and(|first| first.contains('=')) {
        return Err("When using 'op' you must specify an operation name after 'op'".into());
    }
    if words.is_empty() || split(words).any(|one| one.len() == 1) {
        return Err("When using 'op' you must specify an operation name and at least one option".into());
    }
    let read = |words: &[String]| {
        let (name, mut values) = (words[0].clone(), pairs(&words[1..])?);
        if let Some((_, other)) = values.extract_if(.., |(key, _)| key == "name").find(|(_, it)| *it != name)
        {
            return Err(
                format!("duplicate option 'name' with different values '{name}' and '{other}'").into()
            );
        }
        for (_, role) in values.iter_mut().filter(|(key, _)| key == "role") {
            *role = ROLES.into_iter().find(|it| it.eq_ignore_ascii_case(role)).unwrap_or(role).to_owned();
        }
        Ok(Operation { name, values })
    };
    split(words).map(read).collect()
}

/// The operations of `resource update`: each replaces, in its place, the one of that name and role.
pub(super) fn replace(
    configuration: &mut Configuration,
    resource: NodeId,
    words: &[String],
    told: &mut Told,
) -> Result<()> {
    for words in split(words) {
        let operation = read(words, false)?;
        if operation.values.is_empty() {
            let name = &operation.name;
            told.warn(format!("no options given for the operation '{name}', leaving it unchanged"));
            continue;
        }
        let resource = configuration.id(resource).to_owned();
        let change = Change::AddOperation { resource, operation, replace: true };
        Edit::new(Command::Operation, false).apply(configuration, &change, told)?;
    }
    Ok(())
}

fn primitive(configuration: &Configuration, id: &str) -> Result<NodeId> {
    configuration
        .resource(id)
        .filter(|element| configuration.name(*element) == "primitive")
        .ok_or_else(|| format!("Unable to find resource: {id}").into())
}

fn remove_by_id(configuration: &mut Configuration, id: &str) -> Result<()> {
    let found = configuration.by_id(id).filter(|element| configuration.name(*element) == "op");
    let element = found.ok_or_else(|| format!("unable to find operation id: {id}"))?;
    remove(configuration, element, Layout::Pcs);
    Ok(())
}

/// All operations of an action, or the one that has exactly these values.
fn remove_matching(
    configuration: &mut Configuration,
    id: &str,
    action: &str,
    words: &[String],
) -> Result<()> {
    let resource = primitive(configuration, id)?;
    let wanted = pairs(words)?;
    let mut found = elements(configuration, resource);
    found.retain(|it| {
        let operation = Operation::read(configuration, *it);
        operation.name == action && (words.is_empty() || operation.has_exactly(&wanted))
    });
    if !words.is_empty() {
        found.truncate(1);
    }
    if found.is_empty() {
        let asked = std::iter::once(action).chain(words.iter().map(String::as_str));
        return Err(
            format!("Unable to find operation matching: {}", asked.collect::<Vec<_>>().join(" ")).into()
        );
    }
    found.into_iter().for_each(|op| remove(configuration, op, Layout::Pcs));
    Ok(())
}
