//! What the simulation takes for granted, as far as it matters for this cluster.

use std::collections::BTreeSet;

use cluster::fencing::device::Device;
use cluster::fencing::method::Method;
use view::preview::duration;

use super::Rehearsal;
use super::service::{Catalog, OnFail};

/// `present`: where the services are by the CIB's status, if it has one.
pub(super) fn all(cluster: &Rehearsal, present: Option<&Catalog>) -> Vec<String> {
    let (base, world) = (&cluster.base, &cluster.world);
    let parts = || base.catalog.parts.values();
    let has_moved = |it: &Catalog| it.parts.values().map(|it| &it.place).ne(parts().map(|it| &it.place));
    let offline = format!("offline nodes stay offline: {}", Vec::from_iter(base.offline.clone()).join(", "));
    let watchdog =
        format!("a watchdog resets an unhealthy host within {}", duration(world.watchdog_bound.unwrap_or(0)));
    let votes = format!(
        "each node has one vote{}, and there is no quorum device (--corosync-conf gives the real settings)",
        if world.bus.two_node { ", two_node is set" } else { "" }
    );
    let general = [
        (present.is_none(), "the CIB has no status: all nodes are up, and the cluster has just started"),
        (
            present.is_some_and(has_moved),
            "the cluster first finishes the starts, stops and moves that are due now",
        ),
        (!base.offline.is_empty(), offline.as_str()),
        (base.conditions.quorum.is_none() && world.hosts.len() > 1, votes.as_str()),
        (
            world.bus.voting.device.is_some(),
            "the quorum device votes at once; a real one can take until its sync_timeout",
        ),
        (world.watchdog_bound.is_some(), watchdog.as_str()),
        (
            base.options.early_fencing && base.options.early_fencing_hurry,
            "no early fencing: the real failover can be faster",
        ),
        (
            true,
            "agents work unless the status says otherwise, and take as long as they did last (one second without a record)",
        ),
        (
            parts().any(|it| it.is_watched),
            "fast detection sees a crash at once; only a monitor that asks the service finds a hang, so a systemd unit needs a service check",
        ),
        (
            parts().any(|it| it.is_watched && it.is_watch_unreported),
            "resources with fast-detection have a process, unit, address or mount to watch; the status does not confirm that",
        ),
        (
            world.hosts.len() > 1 && !base.links.addresses.is_empty() && !base.links.is_followed(),
            "the clients' link works: its loss is not tested, because no address follows its link (docs/configure/client-network.md)",
        ),
        (
            base.links.is_followed() && !base.links.measured.is_empty(),
            "ping and ethmonitor resources watch the clients' link, and report 0 without it",
        ),
        (
            parts().any(|it| it.is_promotable),
            "promotion scores stay as they are, and a promotion succeeds; real agents may refuse it or choose another node",
        ),
        (
            parts().filter_map(|it| it.monitor()).any(|it| it.on_fail == OnFail::Demote),
            "with on-fail=demote, the agent's demote reports that a crashed service is not running",
        ),
        (
            cluster.is_large(),
            "services that do not depend on each other recover independently; their crashes were simulated together",
        ),
        (
            cluster.is_large(),
            "a host returns after a network failure as it does after a power loss, where that is shown",
        ),
    ];
    let devices = world.wiring.devices.values().filter(|_| base.options.fencing_enabled);
    let devices: BTreeSet<String> = devices.map(|it| of_device(it, base.conditions.fence_time)).collect();
    general
        .into_iter()
        .filter(|(applies, _)| *applies)
        .map(|(_, text)| text.to_owned())
        .chain(devices)
        .collect()
}

fn of_device(device: &Device, fence_time: Option<u64>) -> String {
    let (agent, time) = (&device.agent, duration(fence_time.unwrap_or(device.usual_time())));
    match device.method() {
        Method::Power => format!(
            "{agent} needs {time} after its longest delay, and works when its target has no power or network"
        ),
        Method::Disk => format!("{agent} needs {time} (msgwait) after its longest delay"),
        Method::Storage => format!("{agent} needs {time}, and a host that it fences stops serving"),
        Method::Login => format!("{agent} cannot fence a host without power or network"),
        Method::Passive => format!("{agent} never succeeds: it only waits for a crash kernel or a person"),
    }
}
