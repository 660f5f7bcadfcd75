//! Cloning and uncloning (rule 5d.3).

use cib::value::is_true;
use xml::NodeId;

use crate::catalog::AgentName;
use crate::ids::check_new_id;
use crate::note::IdKind;
use crate::resources::{META, pair};
use crate::sets::Place;
use crate::{Configuration, Finding, Note, Pair, Refusal, Review, groups, references, value_of};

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

/// The options of the clone around a primitive that its agent has to support.
pub(crate) fn options_around(configuration: &Configuration, primitive: NodeId) -> Option<Vec<Pair>> {
    let clone = clone_around(configuration, primitive).filter(|it| configuration.name(*it) != "bundle")?;
    let unique = pair("globally-unique", &configuration.meta(clone, "globally-unique").unwrap_or_default());
    Some([unique, pair("promotable", &is_promotable(configuration, clone).to_string())].concat())
}

/// Whether an agent supports the meta attributes of its clone.
pub(crate) fn check_agent(agent: &AgentName, meta: &[Pair], review: &mut Review) -> Option<Finding> {
    let mut options = ["globally-unique", "promotable"].into_iter().filter(|it| is_true(value_of(meta, it)));
    if agent.class != "ocf" {
        return options.next().map(|option| Finding::NeedsOcf { agent: agent.clone(), option });
    }
    options.find(|it| *it == "promotable")?;
    let metadata =
        review.metadata(agent)?.ok().filter(|it| it.actions.iter().all(|it| it.name != "promote"))?;
    let is_certain = !matches!(&*metadata.standard, "" | "1.0");
    Some(Finding::NoPromoteAction { agent: agent.clone(), is_certain })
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
    review.report(id, configuration.is_fence_device(resource).then_some(Finding::ClonedFenceDevice));
    review.passed().map(|()| resource)
}

pub(crate) fn add(
    configuration: &mut Configuration,
    resource: &str,
    id: Option<&str>,
    meta: &[Pair],
    review: &mut Review,
) -> Result<(), Refusal> {
    let element = clonable(configuration, resource, review)?;
    for member in configuration.primitives(element) {
        let found = check_agent(&configuration.agent(member), meta, review);
        let is_final = matches!(found, Some(Finding::NeedsOcf { .. }));
        review.report(configuration.id(member), found);
        if is_final {
            break;
        }
    }
    review.passed()?;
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
