//! Resources that run, or are promoted, in more places than allowed.

use cib::status::HistoryEntry;
use cib::value::Role;

use crate::model::{Model, NodeId, Resource, ResourceId};

/// A service with too many copies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ExtraCopies {
    /// The primitive's configured id.
    pub resource: String,
    pub nodes: Vec<String>,
    pub promoted: bool,
}

/// The copies that a probe or monitor has found: something outside the cluster has started or promoted one.
pub fn extra_copies(model: &Model) -> Vec<ExtraCopies> {
    search(model, true)
}

/// The same regardless of what started them, and the instances beyond `clone-max` that a probe has found.
pub fn all_extra_copies(model: &Model) -> Vec<ExtraCopies> {
    let mut found = search(model, false);
    for it in model.resources.values().filter(|it| !it.removed && !it.unique) {
        let Some(settings) = it.clone_settings() else { continue };
        let first_part = |id: &ResourceId| {
            let part = &model.resources[*id];
            part.children.first().map_or(part, |member| &model.resources[*member])
        };
        let instances = Vec::from_iter(it.children.iter().map(first_part));
        // a lowered `clone-max` is ordinary work
        let limit = usize::try_from(settings.max).unwrap_or(0).max(1);
        found.extend(beyond(model, &instances, limit, false, true));
    }
    found
}

/// Only copies on healthy nodes count: a migration or a lost node leave several in the history too.
fn search(model: &Model, only_found: bool) -> Vec<ExtraCopies> {
    let mut found = Vec::new();
    for it in model.resources.values().filter(|it| !it.removed) {
        let is_migrating = it.partial_migration_target.is_some() || !it.dangling_migration_sources.is_empty();
        if it.is_primitive()
            && it.active_on.len() > 1
            && !is_migrating
            && !it.is_fence_device
            && !it.is_remote_connection
        {
            found.extend(beyond(model, &[it], 1, false, only_found));
        }
        if let Some(settings) = it.clone_settings().filter(|_| it.promotable) {
            let promoted = Vec::from_iter(it.children.iter().filter_map(|it| promoted_part(model, *it)));
            // with `promoted-max=0` or a target role, one promoted instance is still no second copy
            found.extend(beyond(
                model,
                &promoted,
                usize::try_from(settings.promoted_max).unwrap_or(0).max(1),
                true,
                only_found,
            ));
        }
    }
    found
}

fn promoted_part<'m>(model: &'m Model, id: ResourceId) -> Option<&'m Resource> {
    let it = &model.resources[id];
    match it.is_primitive() {
        true => (it.current_role == Role::Promoted).then_some(it),
        false => it.children.iter().find_map(|child| promoted_part(model, *child)),
    }
}

fn beyond(
    model: &Model,
    instances: &[&Resource],
    limit: usize,
    promoted: bool,
    only_found: bool,
) -> Option<ExtraCopies> {
    let places = instances.iter().flat_map(|it| it.active_on.iter().map(move |node| (*it, *node)));
    if places.clone().count() <= limit {
        return None;
    }
    let copies = Vec::from_iter(places.filter_map(|(it, node)| Some((node, was_found(model, it, node)?))));
    let mut nodes = Vec::from_iter(copies.iter().map(|(node, _)| model.nodes[*node].name.to_string()));
    nodes.sort();
    (copies.len() > limit && (!only_found || copies.iter().any(|(_, was_found)| *was_found)))
        .then(|| ExtraCopies { resource: instances[0].configured_id.to_string(), nodes, promoted })
}

/// Whether a monitor, and not a start or promotion, is the evidence for this copy. `None` if it is not known to be running.
fn was_found(model: &Model, resource: &Resource, node: NodeId) -> Option<bool> {
    let node = Some(&model.nodes[node]).filter(|it| it.online && !it.unclean)?;
    let is_own = |id: &str| {
        if resource.unique { id == &*resource.id } else { cib::base_name(id) == &*resource.configured_id }
    };
    let histories = model.cib.status.node(&node.id)?.history.iter().filter(|it| is_own(&it.id));
    let entries = histories.flat_map(|it| &it.entries).filter(|it| it.op_status != Some(-1));
    let newest = entries.clone().max_by_key(|it| it.call_id)?;
    let is_running = |it: &HistoryEntry| {
        matches!(it.rc_code, Some(0 | 8 | 190 | 191))
            && !matches!(it.operation(), Some("stop" | "migrate_to"))
    };
    let last_action = entries.filter(|it| it.interval == 0).max_by_key(|it| it.call_id);
    let is_promoted_by_hand = newest.rc_code == Some(8)
        && newest.expected_rc() == 0
        && last_action.is_some_and(|it| it.operation() != Some("promote"));
    is_running(newest)
        .then(|| is_promoted_by_hand || last_action.is_none_or(|it| it.operation() == Some("monitor")))
}
