//! Cloning and uncloning (rule 5d.3).

use cib::value::is_true;
use xml::NodeId;

use crate::ids::check_new_id;
use crate::note::IdKind;
use crate::resources::META;
use crate::sets::Place;
use crate::{Configuration, Note, Pair, Refusal, Review, groups, references};

/// The clone or bundle that a resource is, or is in.
pub fn clone_around(configuration: &Configuration, resource: NodeId) -> Option<NodeId> {
    let mut around = std::iter::successors(Some(resource), |inner| configuration.container(*inner));
    around.find(|it| matches!(configuration.name(*it), "bundle" | "clone" | "master"))
}

/// Whether an element is a promotable clone.
pub fn is_promotable(configuration: &Configuration, element: NodeId) -> bool {
    let tag = configuration.name(element);
    tag == "master" || tag == "clone" && is_true(configuration.meta(element, "promotable").as_deref())
}

/// The primitive or group with this id.
///
/// # Errors
/// There is none, or it cannot be cloned.
pub fn clonable(configuration: &Configuration, id: &str, review: &mut Review) -> Result<NodeId, Refusal> {
    let resource = configuration.resource_of_kind(id, &["primitive", "group"], review)?;
    if let Some(parent) = clone_around(configuration, resource) {
        return Err(review.refuse(Note::has_parent(configuration, id, parent)));
    }
    Ok(resource)
}

pub(crate) fn add(
    configuration: &mut Configuration,
    resource: &str,
    id: Option<&str>,
    meta: &[Pair],
    review: &mut Review,
) -> Result<(), Refusal> {
    let element = clonable(configuration, resource, review)?;
    id.iter().try_for_each(|id| check_new_id(configuration, id, IdKind::Clone, review))?;

    let group = configuration.container(element);
    let clone = wrap(configuration, element, id, meta);
    groups::remove_if_empty(configuration, group, review);
    let id = configuration.id(clone).to_owned();
    references::repoint_constraints(configuration, resource, &id);
    Ok(())
}

/// Puts a resource into a new clone, behind all other resources.
pub(crate) fn wrap(
    configuration: &mut Configuration,
    resource: NodeId,
    id: Option<&str>,
    meta: &[Pair],
) -> NodeId {
    let usual = || configuration.free_id(&format!("{}-clone", configuration.id(resource)));
    let (id, section) = (id.map_or_else(usual, str::to_owned), configuration.section_or_new("resources"));
    let clone = configuration.append(section, "clone", &[("id", &id)]);
    configuration.document.move_to(resource, clone, None);
    configuration.put_values(clone, META, Place::Last, meta);
    clone
}

pub(crate) fn remove(
    configuration: &mut Configuration,
    id: &str,
    review: &mut Review,
) -> Result<(), Refusal> {
    let element = configuration.resource_of_kind(id, &["primitive", "group", "clone", "master"], review)?;
    let clone = clone_around(configuration, element).filter(|it| configuration.name(*it) != "bundle");
    let inner =
        clone.and_then(|it| configuration.child(it, "group").or(configuration.child(it, "primitive")));
    let Some(inner) = inner else {
        return Err(review.refuse(Note::WrongKind { id: id.to_owned(), expected: "clone resource" }));
    };
    groups::take_out(configuration, if clone == Some(element) { inner } else { element }, review);
    Ok(())
}
