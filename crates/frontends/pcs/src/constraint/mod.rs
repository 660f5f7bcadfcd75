//! `pcs constraint …`: location, order, colocation and ticket constraints (rule 5d.5).

mod location;
mod pair;
mod removal;
mod sets;

use change::{Configuration, Note, Review};
use xml::NodeId;

pub use location::{
    location_add, location_delete, location_preference, location_rule, rule_add, rule_delete,
};
pub use pair::{colocation, order, ticket};
pub use removal::{delete, remove_colocation, remove_from_orders, ticket_remove};
pub use sets::set_constraint;

use super::given::{is_score, wrong_score};
use super::listing;
use super::wording::unknown_names;
use super::wording::{Told, first_refusal};
use super::words::Result;

/// Refuses resources that are not there, or that a constraint should name by their clone (rule 5d.5.1).
fn check_resource(configuration: &Configuration, id: &str, force: bool) -> Result<()> {
    let mut review = Review::new(force);
    change::constraints::check_resource(configuration, id, &mut review);
    review.passed().map_err(|refusal| first_refusal(configuration, &refusal, |_| None))
}

/// The same in the words of the commands that say what kinds of resources there are.
fn check_resource_of_any_kind(
    configuration: &Configuration,
    id: &str,
    force: bool,
    told: &mut Told,
) -> Result<()> {
    let mut review = Review::new(false);
    change::constraints::check_resource(configuration, id, &mut review);
    let Err(refusal) = review.passed() else { return Ok(()) };
    for note in refusal.0 {
        match note {
            Note::InsideContainer { id, kind, container } => told.object_unless(force, format!(
                "{id} is a {kind} resource, you should use the {kind} id: {container} when adding constraints"
            )),
            _ => told.object(format!("bundle/clone/group/resource '{id}' does not exist")),
        }
    }
    told.passed_without_end()
}

/// The constraints that say the same already.
fn refuse_same(configuration: &Configuration, same: &[&str], force: bool, told: &mut Told) -> Result<()> {
    if same.is_empty() {
        return Ok(());
    }
    told.stderr.push("Duplicate constraints:".to_owned());
    let lines = same.iter().map(|id| format!("  {}", listing::line(configuration, id).trim_start()));
    told.stderr.extend(lines);
    told.object_unless(force, "duplicate constraint already exists");
    told.passed()
}

/// A word about a role that has another name now.
fn outdated_role(given: &str, now: &str, told: &mut Told) {
    told.deprecate(format!("Role value '{given}' is deprecated and should not be used, use '{now}' instead"));
}

fn checked_score(text: &str) -> Result<String> {
    if is_score(text) { Ok(text.to_owned()) } else { Err(wrong_score(text).into()) }
}

/// `constraint ref R…`: the constraints that name a resource, by themselves or in their sets.
pub fn references(configuration: &Configuration, ids: &[String]) -> Vec<String> {
    let section = configuration.section("constraints");
    let all = section.map(|section| configuration.children(section)).unwrap_or_default();
    let names = |constraint: NodeId, id: &str| {
        let is_named = |name: &str| configuration.document.attribute(constraint, name) == Some(id);
        let in_sets = configuration
            .descendants(constraint)
            .into_iter()
            .any(|element| configuration.name(element) == "resource_ref" && configuration.id(element) == id);
        in_sets || ["rsc", "with-rsc", "first", "then"].into_iter().any(is_named)
    };
    let mut lines = Vec::new();
    for id in ids {
        lines.push(format!("Resource: {id}"));
        // those with sets come last, each kind in the order of the configuration
        let place = |constraint: &NodeId| {
            let has_sets = configuration.child(*constraint, "resource_set").is_some();
            (has_sets, configuration.name(*constraint))
        };
        let mut found: Vec<NodeId> = all.iter().copied().filter(|it| names(*it, id)).collect();
        found.sort_by_key(place);
        let found: Vec<String> =
            found.into_iter().map(|constraint| format!("  {}", configuration.id(constraint))).collect();
        if found.is_empty() {
            lines.push("  No Matches.".to_owned());
        }
        lines.extend(found);
    }
    lines
}

fn option<'a>(options: &'a [(String, String)], name: &str) -> Option<&'a str> {
    options.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
}

/// Refuses option names that are not allowed, and says which are.
fn check_options(options: &[(String, String)], allowed: &[&str]) -> Result<()> {
    match unknown_names(options.iter().map(|(name, _)| name.as_str()), allowed, "") {
        Some(text) => Err(text.into()),
        None => Ok(()),
    }
}
