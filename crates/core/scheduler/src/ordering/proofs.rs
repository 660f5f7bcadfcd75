//! Orders the interlock's probes before the actions that need their results (rule 1.14.11).
//!
//! That includes actions that put a host out of reach: such a probe may end a migration, and only after that does a probe or
//! fencing of its target prove anything.

use super::triggers;
use crate::model::{ActionId, Model, Properties, Task, book};
use cib::status::MemberState;
use cib::value::Role;

pub(super) fn order(model: &mut Model<'_>) {
    let mut probes = Vec::from_iter(model.book.requested_probes.iter().map(|(probe, _)| *probe));
    probes.retain(|probe| triggers::enters(model, *probe));
    if probes.is_empty() {
        return;
    }
    let departures: Vec<ActionId> = model.actions.ids().filter(|it| is_departure(model, *it)).collect();
    for probe in probes {
        let earlier = triggers::awaited_by(model, probe);
        for then in departures.iter().copied().chain(gated(model, probe)).filter(|it| !earlier.contains(it)) {
            book::relate(model, probe, then, Properties::PLAIN | Properties::GUEST_ALLOWED);
        }
    }
}

/// What has to wait for this probe, apart from the start and promotion that wait for any probe.
fn gated(model: &Model<'_>, probe: ActionId) -> Vec<ActionId> {
    let Some(it) = model.actions[probe].resource.map(|it| &model.resources[it]) else { return Vec::new() };
    let migrates = |id: &ActionId| matches!(model.actions[*id].task, Task::MigrateTo | Task::MigrateFrom);
    let mut all: Vec<ActionId> = it.actions.iter().copied().filter(migrates).collect();
    // a probe of a running resource that comes after its stop would report a failure
    let leaves = |id: &ActionId| {
        let action = &model.actions[*id];
        matches!(action.task, Task::Stop | Task::Demote)
            && !action.pseudo
            && action.node == model.actions[probe].node
    };
    all.extend(it.actions.iter().copied().filter(leaves));
    if it.current_role == Role::Stopped
        && !it.launched.is_empty()
        && it.parent.is_none_or(|parent| !model.resources[parent].is_bundle())
    {
        // the guest may hold a bundle's address, which starts before its bundle does
        let replicas =
            model.top.iter().filter_map(|top| model.resources[*top].bundle()).flat_map(|it| &it.replicas);
        all.extend(replicas.filter_map(|it| it.ip).flat_map(|ip| book::of_task(model, ip, &Task::Start, 0)));
    }
    all
}

/// The fencing of a lost member is urgent, and waits for no probe. Startup fencing does.
fn is_departure(model: &Model<'_>, id: ActionId) -> bool {
    let action = &model.actions[id];
    let Some(node) = action.node.filter(|_| !action.pseudo && triggers::enters(model, id)) else {
        return false;
    };
    let node = &model.nodes[node];
    match (&action.task, action.resource.map(|it| &model.resources[it])) {
        (Task::Shutdown, _) => true,
        (Task::Stop, Some(it)) => {
            it.is_remote_connection && it.launcher.is_none() && it.next_role == Role::Stopped
        }
        (Task::Fence, _) => {
            node.unclean && model.cib.status.node(&node.id).is_none_or(|it| it.member == MemberState::Unknown)
        }
        _ => false,
    }
}
