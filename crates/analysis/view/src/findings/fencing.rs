//! Findings about fencing and the interlock.

use change::Configuration;
use cib::Cib;
use cib::iso8601::Clock;
use cib::rule::RuleInput;
use cluster_types::fencing::devices::Devices;
use cluster_types::fencing::{distrust, outlook};
use scheduler::limits::Limits;

use super::{Cluster, Finding, NO_FENCING, Severity, UNTESTED, waivers};
use crate::health::Health;
use crate::why::{Cause, Manager, Remedy, Unproven};

pub(super) const UNPROBED: u32 = 18;

/// Why not every node can be fenced, a sentence each.
pub fn gaps(configuration: &Configuration, cib: &Cib, now: Clock, manager: Manager) -> Vec<String> {
    gaps_of(&configuration.node_names(), configuration, cib, now, manager)
}

fn gaps_of(
    nodes: &[String],
    configuration: &Configuration,
    cib: &Cib,
    now: Clock,
    manager: Manager,
) -> Vec<String> {
    let input = RuleInput::at(now.now);
    let (effective, devices) = (cib.cluster_options(&input), Devices::read(cib, &input));
    let watchdog = effective.options.fencing_watchdog_timeout != 0;
    if nodes.is_empty() {
        return Vec::new();
    }
    if !effective.options.fencing_enabled {
        return vec![format!(
            "fencing is turned off ({}=false): a lost node may keep running its resources, and the cluster \
             will start them a second time",
            effective.name_in_use("fencing-enabled")
        )];
    }
    let is_configured = || configuration.resources().into_iter().any(|it| configuration.is_fence_device(it));
    if devices.devices.is_empty() && !watchdog && is_configured() {
        return vec![
            "every fence device is disabled: the resources of a lost node cannot be recovered".to_owned(),
        ];
    }
    let test = Remedy::test_fencing("NODE").command(manager);
    outlook::gaps(&devices, nodes, watchdog, effective.options.have_watchdog, &test)
}

pub(super) fn findings(cluster: Cluster<'_>) -> Vec<Finding> {
    let Cluster { configuration, cib, health, now, .. } = cluster;
    if health
        .problems
        .iter()
        .any(|it| matches!(&it.cause, Cause::Fencing { trouble, .. } if trouble.is_impossible()))
    {
        return Vec::new();
    }
    let mut nodes = configuration.node_names();
    nodes.retain(|it| !health.facts.leftovers.contains(it));
    let gaps = gaps_of(&nodes, configuration, cib, now, cluster.manager());
    // only Systole records the tests, and a configuration alone does not show whose it is
    if gaps.is_empty() && cluster.manager() == Manager::Systole && cluster.has_status {
        let devices = Devices::read(cib, &RuleInput::at(now.now));
        return health
            .facts
            .untested
            .iter()
            .map(|(node, reason)| untested(node, *reason, &devices))
            .collect();
    }
    let why = "without fencing, the services of a lost node stay down or run twice";
    gaps.into_iter()
        .map(|what| Finding::new(NO_FENCING, Severity::Critical, what, why, Remedy::ShowFencing))
        .collect()
}

fn untested(node: &str, reason: Unproven, devices: &Devices) -> Finding {
    let what = match reason {
        Unproven::Never => format!("fencing of {node} has never been tested"),
        Unproven::Failed if devices.distrusted(node).is_empty() => {
            distrust::suspicion(node, &Vec::from_iter(devices.suspected(node)).join(" and "))
        }
        Unproven::Failed => {
            distrust::explanation(node, &Vec::from_iter(devices.distrusted(node)).join(" and "))
        }
        Unproven::DevicesChanged => {
            format!("fencing of {node} has not been tested since its devices were changed")
        }
    };
    let why = "a wrong password or plug shows only when the node is lost";
    let found = Finding::new(UNTESTED, Severity::Warning, what, why, Remedy::test_fencing(node));
    Finding { node: Some(node.to_owned()), ..found.interrupting() }
}

/// Whether a device has reported a false success for the node of this finding.
pub(super) fn has_failed(it: &Finding, health: &Health) -> bool {
    let mut all = health.facts.untested.iter();
    all.any(|(node, reason)| it.node.as_ref() == Some(node) && matches!(reason, Unproven::Failed))
}

/// The nodes where an additional probe has failed.
pub(super) fn unprobed(health: &Health) -> impl Iterator<Item = Finding> {
    health.facts.unprobed.iter().map(|(node, resources)| {
        let what = format!("{} could not be probed on {node}", resources.join(", "));
        let why = "a start there may fail, and a copy that was started by hand would go unnoticed";
        let only =
            if let [one] = &resources[..] { format!(" {}", cib::base_name(one)) } else { String::new() };
        let steps = format!("repair the agent on {node}, then run 'pcs resource refresh{only} node={node}'");
        let found = Finding::new(UNPROBED, Severity::Warning, what, why, Remedy::Steps(steps));
        Finding { node: Some(node.clone()), resources: resources.clone(), ..found }
    })
}

pub(super) fn interlock(cluster: Cluster<'_>) -> Vec<Finding> {
    let (options, limits) = (cluster.options(), Limits::read(cluster.cib, cluster.now));
    let devices = Devices::read(cluster.cib, &RuleInput::at(cluster.now.now));
    let remotes = waivers::remotes_without_device(&options, &limits, &devices).map(|nodes| {
        let what = format!("no fence device covers these remote nodes: {nodes}");
        let why =
            "one that cannot be reached at a cluster start counts as empty, so its services can run twice";
        let remedy = Remedy::Steps("add a fence device for each (docs/guides/remote-nodes.md)".to_owned());
        Finding::new(24, Severity::Warning, what, why, remedy)
    });
    let waivers = waivers::in_force(&options, &limits, &devices).into_iter().map(|waiver| {
        let why = "its guarantee against double starts does not fully cover this setting";
        let remedy = Remedy::Steps("check that this is intended (docs/fencing/guarantees.md)".to_owned());
        Finding::new(23, Severity::Note, format!("the interlock has a waiver: {waiver}"), why, remedy)
    });
    // Pacemaker has no interlock
    remotes.into_iter().chain(waivers.filter(|_| cluster.manager() == Manager::Systole)).collect()
}
