//! What a preview learns from the running cluster, besides its CIB.

use api::{FenceDevice, Status};
use cluster::RegisteredDevice;
use view::preview::{Equipment, Spare, Trial};

/// Gives a trial the votes and the registered fence devices.
pub fn inform(trial: &mut Trial, status: &Status) {
    let device =
        |FenceDevice { device: id, agent, parameters }| RegisteredDevice { id, agent, parameters }.device();
    let registered = status.registered.iter().cloned().map(device).collect();
    let has_device = status.quorum.as_ref().is_some_and(|it| it.device.is_some());
    let conf = has_device.then(|| host::Places::system().read_corosync_conf().unwrap_or_default());
    let quorum_delay = conf.as_ref().map_or(0, quorum_device_timeout);
    trial.set_live(spare(status), Equipment { registered, quorum_delay });
}

/// `sync_timeout`, in milliseconds.
pub fn quorum_device_timeout(conf: &change::corosync::Section) -> u64 {
    let configured = conf.quorum_device().and_then(|it| it.get("sync_timeout")?.parse::<u32>().ok());
    configured.map_or(cluster::ring::DEFAULT_QUORUM_DEVICE_TIMEOUT, u64::from)
}

/// How many nodes the cluster can lose without losing quorum.
pub fn spare(status: &Status) -> Spare {
    let members = status.members.iter().filter(|it| it.member).count();
    let Some(quorum) = &status.quorum else {
        // the embedded bus goes by the majority
        return Spare { nodes: members.saturating_sub(status.members.len() / 2 + 1), uncertain_from: None };
    };
    let nodes = quorum.total_votes.saturating_sub(quorum.needed_votes) as usize;
    let has_weights = quorum.device.is_none() && quorum.total_votes as usize != members;
    let has_tie_breaker = quorum.modes.iter().any(|mode| mode == "auto_tie_breaker");
    Spare { nodes, uncertain_from: if has_weights { Some(1) } else { has_tie_breaker.then_some(nodes + 1) } }
}
