//! The delay with which `fencing-tie-breaker` replaces the scheduler's (rule 4.54.4).

use cib::client_link::{DOWN, LINK_PREFIX};
use cib::options::NoQuorumPolicy;
use cib::value::Role;
use cluster_types::fencing::devices::Devices;
use cluster_types::fencing::race::Standing;
use scheduler::model::{Model, Node};

/// In milliseconds. `None` leaves the scheduler's delay in force.
pub(super) fn delay(
    model: &Model<'_>,
    devices: &Devices,
    target: &str,
    has_quorum_device: bool,
) -> Option<u64> {
    let members = Vec::from_iter(model.nodes.values().filter(|it| !it.is_pacemaker_remote()));
    let target = *members.iter().find(|it| *it.name == *target)?;
    let ignores_quorum = model.options.no_quorum_policy == NoQuorumPolicy::Ignore;
    if !model.options.fencing_tie_breaker || ignores_quorum && members.len() != 2 {
        return None;
    }
    let others = Vec::from_iter(members.into_iter().filter(|it| it.name != target.name));
    let [own] = others[..] else { return Some(0) };
    let devices_decide = devices.standing(&[own, target].map(|it| it.name.to_string())).is_some();
    if has_quorum_device && !ignores_quorum || devices_decide || target.online {
        return Some(0);
    }
    let number = |node: &Node| node.id.parse::<u32>().ok();
    let is_favoured = (load(model, own), number(target)) > (load(model, target), number(own));
    let has_lost_link =
        own.attributes.iter().any(|(name, value)| name.starts_with(LINK_PREFIX) && &**value == DOWN);
    Some(Standing::new(model.options.priority_fencing_delay, is_favoured, has_lost_link).delay())
}

/// The sum of its resources' priorities, and their number. A promoted instance adds one to each.
fn load(model: &Model<'_>, node: &Node) -> (i64, i64) {
    let running = node.running.iter().map(|it| &model.resources[*it]).filter(|it| !it.is_fence_device);
    running.fold((0, 0), |(sum, count), it| {
        let (priority, promoted) =
            (i64::from(it.priority.value()), i64::from(it.current_role == Role::Promoted));
        (sum + if priority == 0 { 0 } else { priority + promoted }, count + 1 + promoted)
    })
}
