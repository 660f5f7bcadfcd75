//! Findings about fencing and the interlock.

use std::collections::BTreeMap;

use change::Configuration;
use cib::Cib;
use cluster::fencing::device::HostCheck;
use cluster::fencing::distrust::explanation;
use commands::fencing::record::Unproven;
use commands::fencing::{Fences, waivers};
use view::health::Health;
use view::why::{Cause, Facts, FenceTrouble, Risk};

use super::{Finding, Severity};
use crate::fencing::Overview;

/// The number of the finding that a node cannot be fenced.
pub(super) const IMPOSSIBLE: u32 = 11;
pub(super) const UNTESTED: u32 = 12;

/// Milliseconds that a device gets to list its hosts.
const LIST_TIMEOUT: u64 = 5_000;

/// Asks untested devices for their hosts, once each. A node that none of them lists cannot be fenced.
pub(super) fn check_host_lists(cib: &Cib, facts: &mut Facts) {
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
            *trouble = FenceTrouble::Impossible { reason };
        }
    }
}

pub(super) fn findings(
    configuration: &Configuration,
    cib: &Cib,
    health: &Health,
    live: Option<&api::Status>,
) -> Vec<Finding> {
    let mut found = interlock(cib);
    if health
        .problems
        .iter()
        .any(|it| matches!(&it.cause, Cause::Fencing { trouble, .. } if trouble.is_impossible()))
    {
        return found;
    }
    let overview = Overview::of(configuration, cib);
    let gaps = overview.warnings();
    if gaps.is_empty() {
        let history = live.map_or(&[][..], |status| &status.fencing);
        let nodes = configuration.node_names().into_iter();
        found.extend(nodes.filter_map(|node| {
            let distrusted = overview.distrusted(&node);
            let failed = (!distrusted.is_empty()).then_some(Unproven::Failed);
            Some(untested(&node, failed.or_else(|| overview.proven(&node, history).err())?, &distrusted))
        }));
    }
    found.extend(gaps.into_iter().map(|what| Finding {
        number: IMPOSSIBLE,
        severity: Severity::Critical,
        what,
        why: "without fencing, the services of a lost node stay down or run twice".to_owned(),
        command: "systole fence status".to_owned(),
        risk: Risk::Safe,
    }));
    found
}

fn untested(node: &str, reason: Unproven, distrusted: &[String]) -> Finding {
    Finding {
        number: UNTESTED,
        severity: Severity::Warning,
        what: match reason {
            Unproven::Never => format!("fencing of {node} has never been tested"),
            Unproven::Failed => explanation(node, &distrusted.join(" and ")),
            Unproven::DevicesChanged => {
                format!("fencing of {node} has not been tested since its devices were changed")
            }
        },
        why: "a wrong password or plug shows only when the node is lost".to_owned(),
        command: format!("systole fence test {node}", node = api::shell_word(node)),
        risk: Risk::Interrupts,
    }
}

fn interlock(cib: &Cib) -> Vec<Finding> {
    let limits = waivers::Limits::read(cib, commands::clock::now().into());
    let devices = Fences::of_cib(cib).devices;
    let remotes = waivers::remotes_without_device(cib, &limits, &devices).map(|nodes| Finding {
        number: 24,
        severity: Severity::Warning,
        what: format!("no fence device covers these remote nodes: {nodes}"),
        why: "one that cannot be reached at a cluster start counts as empty, so its services can run twice"
            .to_owned(),
        command: "add a fence device for each (docs/guides/remote-nodes.md)".to_owned(),
        risk: Risk::Safe,
    });
    let waivers = waivers::in_force(cib, &limits, &devices).into_iter().map(|waiver| Finding {
        number: 23,
        severity: Severity::Note,
        what: format!("the interlock has a waiver: {waiver}"),
        why: "its guarantee against double starts does not fully cover this setting".to_owned(),
        command: "check that this is intended (docs/fencing/guarantees.md)".to_owned(),
        risk: Risk::Safe,
    });
    remotes.into_iter().chain(waivers).collect()
}
