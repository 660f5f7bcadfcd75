//! What is really in maintenance, according to the scheduler. Other settings can override the one that a command wrote.

use change::Configuration;
use change::maintenance::{self, Rest};
use cib::iso8601::Clock;
use cib::maintenance::NAME;
use cib::value::is_true;
use scheduler::model::{Model, PlanOptions, Resource};

use crate::{Problem, exit};

/// Begins maintenance of a node or resource, with all its members.
///
/// # Errors
/// There is nothing of this name, or another setting would override the maintenance.
pub fn begin(
    configuration: &mut Configuration,
    name: &str,
    reason: &str,
    until: Option<&str>,
    now: Clock,
) -> Result<(), Problem> {
    maintenance::begin(configuration, name, reason, until)
        .map_err(|text| Problem::new(exit::NO_SUCH, text))?;
    check(configuration, name, configuration.node(name).is_some(), now)
}

/// # Errors
/// The node, or a part of the resource, is not in maintenance.
pub fn check(configuration: &Configuration, name: &str, is_node: bool, now: Clock) -> Result<(), Problem> {
    let exceptions = with_model(configuration, now, |model| exceptions(model, name, is_node));
    if exceptions.is_empty() {
        return Ok(());
    }
    let cause = match is_node {
        true => format!(
            "another value of its attribute '{NAME}' takes precedence. Remove a transient one with \
             'crm_attribute -N {name} -n {NAME} -l reboot -D'",
            name = api::shell_word(name)
        ),
        false => format!("another value of the meta attribute '{NAME}' takes precedence. Remove it first"),
    };
    let names = exceptions.join(", ");
    Err(Problem::new(
        exit::CONFIG,
        format!("nothing was changed: {names} would not be in maintenance, because {cause}"),
    ))
}

/// The scheduler's view of the configuration, before it plans.
pub fn with_model<T>(configuration: &Configuration, now: Clock, read: impl FnOnce(&Model<'_>) -> T) -> T {
    let (cib, _) = cib::Cib::from_document(&configuration.document);
    read(&scheduler::state::build(&cib, now, PlanOptions::default()))
}

/// The node, or the primitives of the resource, if their own settings do not put them in maintenance.
pub fn exceptions(model: &Model<'_>, name: &str, is_node: bool) -> Vec<String> {
    match is_node {
        true => Vec::from_iter((node_is_on(model, name) == Some(false)).then(|| name.to_owned())),
        false => {
            distinct(primitives(model, name).filter(|it| !is_on(it)).map(|it| it.configured_id.to_string()))
        }
    }
}

/// Why the cluster still leaves the node or resource alone, a sentence each.
pub fn remaining(configuration: &Configuration, name: &str, now: Clock) -> Vec<String> {
    let listed = maintenance::all(configuration, now);
    with_model(configuration, now, |model| {
        if model.options.maintenance_mode {
            return vec!["the whole cluster is still in maintenance (maintenance-mode)".to_owned()];
        }
        let of_node = (node_is_on(model, name) == Some(true)).then(|| {
            format!(
                "{name} is still in maintenance; end a transient one with 'crm_attribute -N {name} -n {NAME} -l reboot -D'",
                name = api::shell_word(name)
            )
        });
        let of_resources = primitives(model, name).filter(|it| !it.internal).filter_map(|it| {
            let node = it.active_on.iter().map(|node| &model.nodes[*node]).find(|node| node.maintenance);
            let state = match (holder(model, it, &listed), node) {
                (Some(holder), _) if is_on(it) => format!("in maintenance ({NAME} of {holder})"),
                _ if is_on(it) => format!("in maintenance ({NAME} in {INHERITED})"),
                (_, Some(node)) => format!("in maintenance (with its node {})", node.name),
                _ if it.meta.get("is-managed").and_then(|it| cib::value::parse_boolean(it))
                    == Some(false) =>
                {
                    "unmanaged (is-managed=false)".to_owned()
                }
                _ => return None,
            };
            Some(format!("{} is still {state}", it.configured_id))
        });
        distinct(of_node.into_iter().chain(of_resources))
    })
}

const INHERITED: &str = "the resource defaults, a template or a shared set";

/// The nodes and primitives that are in maintenance for another reason than the `listed` ones.
pub fn unlisted(model: &Model<'_>, listed: &[Rest]) -> Vec<Rest> {
    let rest = |of, is_node, reason| Rest { of, is_node, reason: Some(reason), until: None };
    let nodes = model.nodes.values().map(|it| it.name.to_string()).filter(|name| {
        node_is_on(model, name) == Some(true) && !listed.iter().any(|it| it.is_node && it.of == *name)
    });
    let primitives = model.resources.values().filter(|it| it.is_primitive() && !it.removed && !it.internal);
    let inheriting = primitives.filter(|it| is_on(it) && holder(model, it, listed).is_none());
    let inheriting = distinct(inheriting.map(|it| it.configured_id.to_string())).into_iter();
    let nodes = nodes.map(|name| rest(name, true, format!("{NAME} is a transient attribute")));
    nodes.chain(inheriting.map(|id| rest(id, false, format!("{NAME} is set in {INHERITED}")))).collect()
}

fn node_is_on(model: &Model<'_>, name: &str) -> Option<bool> {
    let node = &model.nodes[scheduler::state::find_node(model, name)?];
    Some(is_true(node.attributes.get(NAME).map(|it| &**it)))
}

fn is_on(resource: &Resource) -> bool {
    is_true(resource.meta.get(NAME).map(|it| &**it))
}

/// The resource and those around it, innermost first.
fn lineage<'m>(model: &'m Model<'_>, resource: &'m Resource) -> impl Iterator<Item = &'m str> {
    std::iter::successors(Some(resource), |it| Some(&model.resources[it.parent?]))
        .map(|it| &*it.configured_id)
}

fn holder<'m>(model: &'m Model<'_>, resource: &'m Resource, listed: &[Rest]) -> Option<&'m str> {
    lineage(model, resource).find(|id| listed.iter().any(|it| !it.is_node && it.of == *id))
}

fn primitives<'m>(model: &'m Model<'_>, id: &'m str) -> impl Iterator<Item = &'m Resource> {
    let all = model.resources.values().filter(|it| it.is_primitive() && !it.removed);
    all.filter(move |it| lineage(model, it).any(|it| it == id))
}

fn distinct(all: impl Iterator<Item = String>) -> Vec<String> {
    Vec::from_iter(std::collections::BTreeSet::from_iter(all))
}
