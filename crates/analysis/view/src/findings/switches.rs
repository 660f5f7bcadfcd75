//! Fence devices that are outlets of one power switch, or guests of one hypervisor, and so fail together.

use std::collections::BTreeMap;

use cluster_types::fencing::devices::Devices;

use super::Cluster;

/// Each failed device that has the address of an earlier failed one, with that one.
pub(super) fn shared(
    cluster: Cluster<'_>,
    has_failed: impl Fn(&str) -> bool,
) -> impl Iterator<Item = (String, String)> {
    let devices = Devices::read(cluster.cib, &cib::rule::RuleInput::at(cluster.now.now));
    let (mut first, mut pairs) = (BTreeMap::new(), Vec::new());
    for it in devices.devices.iter().filter(|it| has_failed(&it.id)) {
        let Some(address) = ["ip", "ipaddr"].iter().find_map(|name| it.parameters.get(*name)) else {
            continue;
        };
        let first = *first.entry(address).or_insert(&it.id);
        pairs.extend((*first != it.id).then(|| (it.id.clone(), first.clone())));
    }
    pairs.into_iter()
}
