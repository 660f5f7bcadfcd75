//! The checks of resources. A [`crate::Change`] runs them on its arguments. A front end that makes elements from text
//! runs them on the result, with [`Checker`] or [`changes`]. [`conflicts`] are always checked on the result.

pub mod conflicts;
mod finding;
pub(crate) mod parameters;
mod remotes;

use std::collections::BTreeMap;
use std::rc::Rc;

use xml::NodeId;

pub use finding::{Fallback, Finding, Holder};

use crate::catalog::{AgentMetadata, AgentName};
use crate::operations::{self, Operation};
use crate::{Configuration, Pair, Review, properties};

/// A primitive merged with its template.
#[derive(PartialEq)]
struct Merged {
    agent: AgentName,
    /// Sorted. A later set overrides an earlier one.
    parameters: Vec<Pair>,
    /// Not so for a template, or if a set is a reference.
    has_all_parameters: bool,
    operations: Vec<Operation>,
}

/// A configuration, indexed so that the check of one resource does not search all others.
pub struct Checker<'c> {
    configuration: &'c Configuration,
    /// Primitives and templates by id.
    elements: BTreeMap<&'c str, NodeId>,
    /// The same, without those whose template is missing.
    primitives: BTreeMap<&'c str, Merged>,
    /// The primitives that have a parameter with a value.
    users: BTreeMap<Pair, Vec<&'c str>>,
}

impl<'c> Checker<'c> {
    pub fn new(configuration: &'c Configuration) -> Self {
        let all = configuration.section("resources").into_iter().flat_map(|it| configuration.descendants(it));
        let all = all.filter(|it| matches!(configuration.name(*it), "primitive" | "template"));
        let elements: BTreeMap<&str, NodeId> = all.map(|it| (configuration.id(it), it)).collect();
        let (primitives, users) = Default::default();
        let mut checker = Checker { configuration, elements: elements.clone(), primitives, users };
        for (&id, &element) in &elements {
            let template = configuration.document.attribute(element, "template").map(|id| elements.get(id));
            if template == Some(None) {
                continue;
            }
            let merged = merge(configuration, element, template.flatten().copied());
            if configuration.name(element) == "primitive" {
                merged.parameters.iter().for_each(|it| checker.users.entry(it.clone()).or_default().push(id));
            }
            checker.primitives.insert(id, merged);
        }
        checker
    }

    /// Reports the findings of a primitive or template.
    pub fn check(&self, element: NodeId, review: &mut Review) {
        let id = self.configuration.id(element);
        let found = self.of_primitive(id, review);
        review.report(id, found);
    }

    fn of_primitive(&self, id: &str, review: &mut Review) -> Vec<Finding> {
        let Some(it) = self.primitives.get(id) else { return Vec::new() };
        let (metadata, mut found) = metadata(&it.agent, review);
        let is_device = it.agent.is_fence_agent();
        let check = operations::Check::new(self.configuration, metadata.as_deref(), is_device);
        found.extend(it.operations.iter().flat_map(|operation| check.one(operation)));
        found.extend(check.together(&it.operations));
        if let Some(metadata) = &metadata {
            let check = parameters::Check { metadata, given: &it.parameters, before: None, is_device };
            found.extend(check.missing().filter(|_| it.has_all_parameters));
            found.extend(check.unknown().chain(check.deprecated()));
            // a template's values count only in the primitives that use it
            let is_user = |pair| self.users.get(pair).is_some_and(|ids| ids.binary_search(&id).is_ok());
            if it.parameters.iter().any(is_user) {
                found.extend(check.unique(self, id, &it.agent));
            }
        }
        found
    }
}

fn merge(configuration: &Configuration, element: NodeId, template: Option<NodeId>) -> Merged {
    let owners = template.into_iter().chain([element]).map(|it| configuration.document.element(it));
    let sets: Vec<_> = owners.flat_map(|it| it.children_named("instance_attributes")).collect();
    let pairs = sets.iter().flat_map(|set| configuration.pairs(set.id()));
    let parameters: BTreeMap<_, _> = pairs.filter(|(name, _)| !name.is_empty()).collect();
    let own = Operation::all_of(configuration, element);
    let mut operations = template.map(|it| Operation::all_of(configuration, it)).unwrap_or_default();
    operations.retain(|inherited| !own.iter().any(|it| it.replaces(inherited)));
    Merged {
        agent: configuration.agent(template.unwrap_or(element)),
        parameters: parameters.into_iter().collect(),
        has_all_parameters: configuration.name(element) == "primitive"
            && sets.iter().all(|set| set.attr("id-ref").is_none()),
        operations: [operations, own].concat(),
    }
}

/// An agent's metadata, or the finding that it has none.
pub(crate) fn metadata(agent: &AgentName, review: &mut Review) -> (Option<Rc<AgentMetadata>>, Vec<Finding>) {
    match review.metadata(agent).transpose() {
        Ok(metadata) => (metadata, Vec::new()),
        Err(reason) => (None, vec![Finding::AgentUnavailable { agent: agent.clone(), reason }]),
    }
}

/// Reports the findings that an edit introduces. Only the agents of edited resources are asked.
pub fn changes(before: &Configuration, after: &Configuration, review: &mut Review) {
    let (old, new) = (Checker::new(before), Checker::new(after));
    for (id, primitive) in &new.primitives {
        if old.primitives.get(id) != Some(primitive) {
            let [known, found] = [&old, &new].map(|it| it.of_primitive(id, review));
            review.report(id, found.into_iter().filter(|it| !known.contains(it)));
        }
    }
    if let Some((id, finding)) = last_device(before, after) {
        review.report(&id, [finding]);
    }
}

/// The finding that an edit leaves the cluster unable to fence, with the id of its last device.
pub fn last_device(before: &Configuration, after: &Configuration) -> Option<(String, Finding)> {
    let (had, has) = (enabled_devices(before), enabled_devices(after));
    let last = had.iter().rfind(|it| can_run(before, **it))?;
    if has.iter().any(|it| can_run(after, *it)) {
        return None;
    }
    Some((before.id(*last).to_owned(), without_devices(after, !has.is_empty())?))
}

/// Checks an update of a primitive's parameters, in which an empty value removes one.
pub fn parameter_update(
    configuration: &Configuration,
    primitive: NodeId,
    given: &[Pair],
    is_device: bool,
    review: &mut Review,
) {
    let (id, agent) = (configuration.id(primitive), configuration.agent(primitive));
    let (metadata, found) = metadata(&agent, review);
    review.report(id, found);
    let set = configuration.child(primitive, "instance_attributes");
    let before = set.map(|set| configuration.pairs(set)).unwrap_or_default();
    if let Some(metadata) = &metadata {
        let check = parameters::Check { metadata, given, before: Some(&before), is_device };
        review.report(id, check.all(configuration, id, &agent));
    }
}

fn is_enabled(configuration: &Configuration, resource: NodeId) -> bool {
    configuration.meta(resource, "target-role").is_none_or(|it| !it.eq_ignore_ascii_case("stopped"))
}

/// The devices that are not disabled themselves.
fn enabled_devices(configuration: &Configuration) -> Vec<NodeId> {
    let devices = configuration.resources().into_iter().filter(|it| configuration.is_fence_device(*it));
    devices.filter(|it| is_enabled(configuration, *it)).collect()
}

/// The innermost `target-role` decides.
fn can_run(configuration: &Configuration, device: NodeId) -> bool {
    let mut around = std::iter::successors(Some(device), |it| configuration.container(*it));
    around
        .find(|it| configuration.meta(*it, "target-role").is_some())
        .is_none_or(|it| is_enabled(configuration, it))
}

fn without_devices(configuration: &Configuration, is_implied: bool) -> Option<Finding> {
    let options = properties::of_all_sets(configuration);
    let has_watchdog = options.iter().any(|(name, value)| {
        matches!(name.as_str(), "stonith-watchdog-timeout" | "fencing-watchdog-timeout") && value != "0"
    });
    let is_fencing_enabled = !options.iter().any(|(name, value)| properties::turns_fencing_off(name, value));
    (!has_watchdog).then_some(Finding::LastFenceDevice { is_fencing_enabled, is_implied })
}
