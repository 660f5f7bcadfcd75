//! The checks of constraints, tags and alerts, run on the result of an edit.

use std::collections::{BTreeMap, BTreeSet};

use cib::value::{Role, is_true};
use xml::Element;

use super::{all, find, references, rules};
use crate::constraints::{are_in_one_group, check_resource};
use crate::{Configuration, Note, Review};

/// Reports the errors that an edit introduces. An object that had an error before can still be edited.
pub fn changes(before: &Configuration, after: &Configuration, review: &mut Review) {
    let earlier: BTreeMap<_, _> = all(before).map(|it| (it.attr("id"), it)).collect();
    for new in all(after) {
        let old = earlier.get(&new.attr("id"));
        if old.is_some_and(|old| before.document.same(old.id(), &after.document, new.id())) {
            continue;
        }
        let known = old.map(|old| errors(before, *old)).unwrap_or_default();
        errors(after, new).into_iter().filter(|it| !known.contains(it)).for_each(|it| review.object(it));
    }
}

fn errors(configuration: &Configuration, it: Element<'_>) -> Vec<Note> {
    let names = references(it);
    let mut found: Vec<Note> = it.descendants().flat_map(rules::invalid_values).collect();
    match it.name() {
        "template" => {}
        "alert" => found.extend(repeated(it.children_named("recipient").filter_map(|it| it.attr("value")))),
        "tag" => {
            let missing = names.iter().filter(|id| configuration.resource(id).is_none());
            found.extend(missing.map(|id| Note::NoSuchResource { id: (*id).to_owned() }));
            found.extend(repeated(names));
        }
        _ => found.extend(of_constraint(configuration, it, &names)),
    }
    found
}

fn of_constraint(configuration: &Configuration, it: Element<'_>, names: &[&str]) -> Vec<Note> {
    let mut review = Review::new(false);
    for id in names.iter().filter(|id| find(configuration, id).is_none_or(|it| it.name() != "template")) {
        check_resource(configuration, id, &mut review);
    }
    let mut found = review.passed().err().map(|refusal| refusal.0).unwrap_or_default();
    if it.name() == "rsc_order" {
        let shares_group =
            |at: usize| names[..at].iter().any(|it| are_in_one_group(configuration, it, names[at]));
        found.extend((0..names.len()).any(shares_group).then_some(Note::SameGroup));
    }
    // an order may name one resource with two actions
    let has_actions =
        it.descendants().flat_map(Element::attributes).any(|it| it.0.ends_with("action") && it.1 != "start");
    found.extend(repeated(names.iter().copied()).filter(|_| !has_actions));
    if it.attr("kind") == Some("Serialize") && is_true(it.attr("symmetrical")) {
        found.push(rules::invalid("symmetrical", "true", "false with the kind Serialize"));
    }
    let own = subject(it);
    let duplicate = all(configuration).find(|other| other.id() != it.id() && subject(*other) == own);
    found.extend(duplicate.map(|it| Note::DuplicateConstraint { id: configuration.id(it.id()).to_owned() }));
    found
}

fn repeated<'n>(names: impl IntoIterator<Item = &'n str>) -> Option<Note> {
    let mut seen = BTreeSet::new();
    let ids: BTreeSet<String> = names.into_iter().filter(|it| !seen.insert(*it)).map(str::to_owned).collect();
    (!ids.is_empty()).then_some(Note::RepeatedMembers { ids })
}

/// What a constraint is about, without its ids, strength and default values. A move or ban duplicates no constraint.
fn subject(constraint: Element<'_>) -> Vec<(&str, BTreeMap<&str, &str>)> {
    let is_move = constraint.attr("id").and_then(crate::moves::Way::of).is_some();
    let parts = constraint.descendants().map(|it| {
        let attributes = it.attributes().filter_map(|(name, value)| match name {
            "id" if is_move || it.name() == "resource_ref" => Some((name, value)),
            "id" | "score" | "kind" | "symmetrical" | "loss-policy" | "influence" | "resource-discovery" => {
                None
            }
            _ if name.ends_with("action") && value == "start" => None,
            _ if name.ends_with("role") => {
                Role::parse(value).filter(|role| *role != Role::Started).map(|role| (name, role.name()))
            }
            _ => Some((name, value)),
        });
        (it.name(), attributes.collect())
    });
    parts.collect()
}
