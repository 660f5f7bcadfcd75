//! Objects as statements of `crm configure`: the way to edit whatever has no form.

use change::{Configuration, definitions};
use commands::Problem;
use language::{Existing, Listed};
use xml::Document;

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
    found.ok_or_else(|| Problem::new(105, format!("There is no object with the id '{id}'.")))
}

/// The statement of one object.
pub fn of(document: &Document, id: &str) -> Result<String, Problem> {
    Ok(show(document, &[find(document, id)?]))
}

pub fn write(configuration: &mut Configuration, text: &str, replace: bool) -> Notes {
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
    Ok(notes.into_iter().map(|note| note.0).collect())
}

pub fn remove(configuration: &mut Configuration, id: &str) -> Notes {
    let object = find(&configuration.document, id)?;
    if let Some(user) = user_of(configuration, id) {
        return Err(refusal(format!("{id} is used by {user}. Change or delete that first.")));
    }
    let notes = language::delete(&mut configuration.document, &[&object]);
    change::references::remove_references(configuration, id);
    Ok(notes.into_iter().map(|note| note.0).collect())
}

/// An object that would silently disappear or change together with this one.
fn user_of(configuration: &Configuration, id: &str) -> Option<String> {
    if definitions::find(configuration, id).is_none() {
        return change::references::tags_with(configuration, id).pop();
    }
    let constraints =
        configuration.section("constraints").into_iter().flat_map(|it| configuration.children(it));
    let mut all = constraints.chain(configuration.resources()).map(|it| configuration.document.element(it));
    let user =
        all.find(|it| it.attr("template") == Some(id) || definitions::references(*it).contains(&id))?;
    user.attr("id").map(str::to_owned)
}
