//! Advice about fence devices, from the model that the cluster fences by.

use change::Configuration;
use cib::Cib;
use cib::iso8601::Clock;
use cluster_types::fencing::devices::Devices;
use cluster_types::fencing::race::Race;
use cluster_types::fencing::{mixup, outlook};

use super::{Advice, Harm, Remedy, Topic, has_priorities, has_priority_delay};

pub(super) fn advice(configuration: &Configuration, cib: &Cib, now: Clock) -> Vec<Advice> {
    let input = cib::rule::RuleInput::at(now.now);
    let (devices, options) = (Devices::read(cib, &input), cib.cluster_options(&input).options);
    let has_watchdog = options.fencing_watchdog_timeout != 0;
    let only_bmc =
        only_bmc(&devices, &configuration.node_names(), has_watchdog).filter(|_| options.fencing_enabled);
    race(configuration, &devices)
        .filter(|_| !options.fencing_tie_breaker)
        .into_iter()
        .chain(only_bmc)
        .collect()
}

/// Fence devices of different nodes that point at one machine.
pub(super) fn mixups(cib: &Cib, now: Clock) -> Vec<Advice> {
    let devices = Devices::read(cib, &cib::rule::RuleInput::at(now.now));
    mixup::mixups(&devices.devices).iter().map(same_machine).collect()
}

fn same_machine(it: &mixup::Mixup) -> Advice {
    let fix =
        "correct the address or plug with 'pcs stonith update', and then test the fencing of both nodes";
    let advice =
        Advice::new(Topic::SameMachine, it.to_string(), Remedy::Steps(fix.to_owned())).of(&it.nodes[0].1);
    // the configuration does not show which of the two is wrong
    let nodes = it.nodes.iter().map(|(node, _)| node.to_string()).collect();
    Advice { harm: Some(Harm::Fencing(nodes)), ..advice }
}

fn race(configuration: &Configuration, devices: &Devices) -> Option<Advice> {
    let nodes: [String; 2] = configuration.node_names().try_into().ok()?;
    let (race, _) = devices.race(&nodes)?;
    if race != Race::Tie || has_priority_delay(configuration) && has_priorities(configuration) {
        return None;
    }
    Some(Advice::new(
        Topic::FenceRace,
        "two nodes can fence each other at the same moment: neither is delayed enough more than the other",
        Remedy::TieBreaker,
    ))
}

fn only_bmc(devices: &Devices, nodes: &[String], has_watchdog: bool) -> Option<Advice> {
    let needs_bmc = |node: &&String| {
        let ways = outlook::of_node(devices, node, nodes, has_watchdog).ways;
        let has_bmc = |way: &outlook::Way| {
            way.devices.iter().filter_map(|id| devices.get(id)).any(|it| it.is_bmc() || it.only_listens())
        };
        !ways.is_empty() && ways.iter().all(has_bmc)
    };
    let exposed = Vec::from_iter(nodes.iter().filter(needs_bmc).map(String::as_str));
    let fix = "add a second fencing level with a switched power strip or sbd (docs/fencing/fence-devices.md)";
    (!exposed.is_empty()).then(|| {
        Advice::new(
            Topic::OnlyBmc,
            format!("only a BMC can fence {}", exposed.join(", ")),
            Remedy::Steps(fix.to_owned()),
        )
    })
}
