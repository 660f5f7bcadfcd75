//! Objects as statements of `crm configure`: the way to edit whatever has no form.

use change::Configuration;
use cib::mask::MASKED;
use commands::Problem;
use language::{Existing, Listed};
use xml::{Document, Element};

use super::edit::Notes;
use super::refusal;

/// Agents are written with their full names here.
struct FullNames;

impl language::Agents for FullNames {
    fn find(&self, _: &str) -> Option<(String, Option<String>)> {
        None
    }
}

pub fn show(document: &Document, objects: &[Listed]) -> String {
    language::show(document, objects, &[], &FullNames)
}

pub fn find(document: &Document, id: &str) -> Result<Listed, Problem> {
    let found = language::objects(document).into_iter().find(|object| object.id == id);
    found.ok_or_else(|| Problem::new(105, format!("There is nothing with the id '{id}'.")))
}

pub fn write(configuration: &mut Configuration, text: &str, replace: bool) -> Notes {
    let before = configuration.document.clone();
    let mut put = || {
        let statements = language::statements(text)?;
        let objects =
            statements.iter().map(|it| language::object(it, &FullNames)).collect::<Result<_, _>>()?;
        language::put_all(
            &mut configuration.document,
            objects,
            if replace { Existing::Replace } else { Existing::Refuse },
        )
    };
    let notes = put().map_err(|fault| refusal(fault.to_string()))?;
    restore_secrets(&before, &mut configuration.document)?;
    Ok(notes.into_iter().map(|note| note.0).collect())
}

/// A masked value stands for the one that the same parameter of the same object had. It is never carried to another
/// name, where it might be shown.
fn restore_secrets(before: &Document, after: &mut Document) -> Result<(), Problem> {
    fn key(pair: Element<'_>) -> Option<[&str; 3]> {
        Some([pair.parent()?.parent()?.attr("id").unwrap_or_default(), pair.attr("id")?, pair.attr("name")?])
    }
    let masked = after.root_element().descendants().filter(|it| it.attr("value") == Some(MASKED));
    for pair in masked.map(Element::id).collect::<Vec<_>>() {
        let wanted = key(after.element(pair));
        let old = before.root_element().descendants().find(|it| wanted.is_some() && key(*it) == wanted);
        let Some(value) = old.and_then(|old| old.attr("value")) else {
            let name = after.attribute(pair, "name").unwrap_or_default();
            return Err(refusal(format!("{name} is new here: type its value instead of {MASKED}.")));
        };
        after.set_attribute(pair, "value", value);
    }
    Ok(())
}

pub fn remove(configuration: &mut Configuration, id: &str) -> Notes {
    let object = find(&configuration.document, id)?;
    let notes = language::delete(&mut configuration.document, &[&object]);
    change::references::remove_references(configuration, id);
    Ok(notes.into_iter().map(|note| note.0).collect())
}
