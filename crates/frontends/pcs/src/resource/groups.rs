//! `resource group …`.

use change::groups::Beside;
use change::{Change, Configuration, Note};

use super::{Command, Edit};
use crate::wording::{Told, tell};
use crate::words::{Failure, Options, Result};

/// `--before X` or `--after X`.
pub(super) fn beside(options: &Options) -> Result<Option<Beside>> {
    match (options.value("before"), options.value("after")) {
        (Some(_), Some(_)) => Err("you cannot specify both --before and --after".into()),
        (before, after) => {
            Ok(before.or(after).map(|it| Beside { member: it.into(), before: before.is_some() }))
        }
    }
}

/// `resource group add G R… [--before|--after X]`.
pub fn group_add(configuration: &mut Configuration, words: &[String], options: &Options) -> Result<Told> {
    let [id, members @ ..] = words else { return Err(Failure::words()) };
    let change = Change::Group { id: id.clone(), members: members.to_vec(), beside: beside(options)? };
    Told::of(|told| Edit::new(Command::Group, false).apply(configuration, &change, told))
}

/// `resource group remove G [R…]` and `ungroup`: members become top-level behind all other resources.
pub fn group_remove(configuration: &mut Configuration, words: &[String]) -> Result<Told> {
    let [id, members @ ..] = words else { return Err(Failure::words()) };
    let (before, mut told) = (configuration.clone(), Told::default());
    let mut edit = Edit::new(Command::Ungroup, false);
    edit.apply(configuration, &Change::Ungroup { id: id.clone(), members: members.to_vec() }, &mut told)?;
    report_removed(&before, edit.review.into_notes(), &mut told);
    if configuration.resource(id).is_none() {
        told.stderr.extend(super::update::left_sets(&before, configuration, id));
    }
    Ok(told)
}

/// Reports removed constraints, sorted by kind.
pub(super) fn report_removed(before: &Configuration, mut notes: Vec<Note>, told: &mut Told) {
    notes.sort_by_cached_key(|note| match note {
        Note::ConstraintRemoved { id } => before.by_id(id).map(|it| before.name(it)),
        _ => None,
    });
    tell(&notes, told);
}

/// `resource group list`.
pub fn group_list(configuration: &Configuration) -> Vec<String> {
    configuration
        .resources()
        .into_iter()
        .filter(|element| configuration.name(*element) == "group")
        .map(|group| {
            let members: Vec<&str> =
                configuration.primitives(group).iter().map(|it| configuration.id(*it)).collect();
            format!("{}: {}", configuration.id(group), members.join(" "))
        })
        .collect()
}
