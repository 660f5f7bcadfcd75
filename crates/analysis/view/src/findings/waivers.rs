//! The settings in force that weaken the interlock's guarantee (`docs/fencing/guarantees.md`).

use cib::options::{ClusterOptions, NoQuorumPolicy};
use cluster_types::fencing::devices::Devices;
use scheduler::limits::{Limits, ResourceLimits};

/// How many names a line lists.
const LISTED: usize = 5;

/// One line for each; none unless the interlock is enforced.
pub fn in_force(options: &ClusterOptions, limits: &Limits, devices: &Devices) -> Vec<String> {
    if !options.interlock_enforced {
        return Vec::new();
    }
    let hosts = limits.nodes.iter().filter(|(_, node)| node.launcher.is_none());
    let (remotes, nodes): (Vec<_>, Vec<_>) = hosts.clone().partition(|(_, node)| node.is_remote);
    let resources = |is_meant: &dyn Fn(&ResourceLimits) -> bool| {
        names(limits.resources.iter().filter(|(_, it)| is_meant(it)).map(|(name, _)| name))
    };
    let unfenced = resources(&|it| options.fencing_enabled && !it.requires_fencing);
    let unprobed = resources(&|it| !it.is_bundled && hosts.clone().any(|(_, node)| !it.is_probed_on(node)));
    let remotes = remotes.into_iter().filter(|(id, node)| node.is_disabled || !devices.has_device_for(id));
    let ignores_quorum = options.no_quorum_policy == NoQuorumPolicy::Ignore && nodes.len() > 2;
    let lines = [
        (!options.fencing_enabled).then(|| "stonith-enabled=false".to_owned()),
        (!options.startup_fencing).then(|| "startup-fencing=false".to_owned()),
        ignores_quorum.then(|| "no-quorum-policy=ignore with more than two nodes".to_owned()),
        unfenced.map(|names| format!("resources that do not require fencing ({names})")),
        unprobed.map(|names| format!("resources that are not probed on every host ({names})")),
        names(remotes.map(|(id, _)| id))
            .map(|names| format!("remote nodes that are disabled or have no fence device ({names})")),
        names(devices.devices.iter().filter(|it| it.unfences).map(|it| &it.id))
            .map(|names| format!("fence devices that leave the host running ({names})")),
    ];
    lines.into_iter().flatten().collect()
}

/// Their names, if fencing is enabled and there are any. Guests need no device.
pub fn remotes_without_device(
    options: &ClusterOptions,
    limits: &Limits,
    devices: &Devices,
) -> Option<String> {
    let remotes = limits.nodes.iter().filter(|(_, node)| node.launcher.is_none() && node.is_remote);
    names(remotes.map(|(id, _)| id).filter(|id| options.fencing_enabled && !devices.has_device_for(id)))
}

fn names<'a>(mut all: impl Iterator<Item = &'a String>) -> Option<String> {
    let first: Vec<&str> = all.by_ref().take(LISTED).map(String::as_str).collect();
    match all.count() {
        _ if first.is_empty() => None,
        0 => Some(first.join(", ")),
        more => Some(format!("{} and {more} more", first.join(", "))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cluster_node_may_have_any_id() {
        let text = "<cib><configuration><crm_config/><nodes><node id='a' uname='a'/></nodes><resources>\
                    <primitive id='far' class='ocf' provider='pacemaker' type='remote'/>\
                    </resources><constraints/></configuration></cib>";
        let (cib, _) = cib::Cib::from_document(&xml::Document::parse(text).unwrap());
        let now = cib::iso8601::Zone::UTC.at(0);
        let (input, limits) = (cib::rule::RuleInput::at(now), Limits::read(&cib, now.into()));
        let (options, devices) = (cib.cluster_options(&input).options, Devices::read(&cib, &input));
        assert_eq!(remotes_without_device(&options, &limits, &devices).as_deref(), Some("far"));
    }
}
