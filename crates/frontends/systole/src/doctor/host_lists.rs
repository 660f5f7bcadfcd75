//! Which nodes the fence devices say that they cover.

use std::collections::BTreeMap;

use cib::Cib;
use cluster::fencing::device::HostCheck;
use commands::fencing::Fences;
use view::why::{Facts, FenceTrouble};

/// Milliseconds that a device gets to list its hosts.
const LIST_TIMEOUT: u64 = 5_000;

/// Asks untested devices for their hosts, once each. A node that none of them lists cannot be fenced.
pub(super) fn check(cib: &Cib, facts: &mut Facts) {
    let mut fences = Fences::of_cib(cib);
    fences.timeout = LIST_TIMEOUT;
    let mut lists = BTreeMap::new();
    for (node, trouble) in facts.fencing.iter_mut().filter(|(_, it)| **it == FenceTrouble::Unverified) {
        let ids = &facts.devices[node];
        let is_unlisted = ids.iter().filter_map(|id| fences.devices.get(id)).all(|device| {
            let ask =
                || (fences.check(device) == HostCheck::List).then(|| fences.targets(device).ok()).flatten();
            let hosts = lists.entry(&device.id).or_insert_with(ask).as_ref();
            hosts.is_some_and(|hosts| !hosts.iter().any(|host| host.eq_ignore_ascii_case(device.alias(node))))
        });
        if is_unlisted {
            let reason = format!(
                "it is not among the hosts listed by {}; pcmk_host_map translates the names",
                ids.join(", ")
            );
            *trouble = FenceTrouble::impossible(reason);
        }
    }
}
