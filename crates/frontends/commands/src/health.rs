//! Collects the [`Facts`] of the health assessment, alike for every command and the console.

use std::collections::BTreeMap;

use change::Configuration;
use cib::Cib;
use cib::options::NoQuorumPolicy;
use cluster_types::ExecutionStatus;
use cluster_types::fencing::devices::Devices;
use cluster_types::fencing::outlook::{self, NodeOutlook};
use cluster_types::fencing::race::Race;
use cluster_types::fencing::{EXECUTOR_LOST, NO_DEVICE, OWNER_LOST, TARGET_RETURNED, WATCHDOG_DEVICE};
use view::health::Health;
use view::why::{Cause, Complaint, Facts, FenceTrouble, FencingLoop, Unproven, Votes};

use crate::clock;
use crate::fencing::record;

const NEVER_RESET: &str =
    "watchdog fencing of two nodes is unsafe unless one of them loses quorum in a split";

const PRETENDS: &str = "its devices only test a condition or pretend to fence, and switch nothing off";

const NO_CLUSTER: &str = "this host is not in a cluster yet, and runs Corosync's example configuration: run 'systole cluster init NAME' \
    or 'systole cluster join'";

/// The daemon's part of the facts. `None` for a file, or if the daemon does not answer.
pub fn live(session: &mut crate::Session) -> Option<api::Status> {
    session.client().ok()?.status_with_checks().ok()
}

/// The assessment of a cluster now. `live` is `None` for a file.
pub fn assess(configuration: &Configuration, live: Option<&api::Status>) -> Health {
    let (cib, _) = Cib::from_document(&configuration.document);
    view::health::assess(&cib, clock::now().into(), &facts(configuration, &cib, live))
}

/// All facts but the authors; `cib` is the typed form of the configuration.
pub fn facts(configuration: &Configuration, cib: &Cib, live: Option<&api::Status>) -> Facts {
    let mut facts = live.map(of_daemon).unwrap_or_default();
    if let Some(status) = live.filter(|it| is_example(it) && configuration.resources().is_empty()) {
        facts.complaints.push(Complaint {
            node: status.node.clone(),
            text: NO_CLUSTER.to_owned(),
            subject: None,
        });
    }
    if let Ok(Some(roll)) = crate::roll::Roll::of(configuration) {
        roll.add_to(&mut facts, live);
    }
    let input = cib::rule::RuleInput::at(clock::now());
    let devices = Devices::read(cib, &input);
    let options = cib.cluster_options(&input).options;
    let watchdog = options.fencing_watchdog_timeout != 0;
    let history = live.map_or(&[][..], |it| &it.fencing);
    let survives_split = match live.and_then(|it| it.quorum.as_ref()) {
        Some(quorum) => quorum.device.is_none() && quorum.modes.iter().any(|it| it == "two_node"),
        None => options.no_quorum_policy == NoQuorumPolicy::Ignore && configuration.node_names().len() == 2,
    };
    if let Some(quorum) = live.and_then(|it| it.quorum.as_ref()) {
        let ignores_quorum = options.no_quorum_policy == NoQuorumPolicy::Ignore;
        let pair = <[String; 2]>::try_from(configuration.node_names()).ok();
        let is_tie = pair.and_then(|it| devices.race(&it)).is_some_and(|it| it.0 == Race::Tie);
        facts.has_third_vote = quorum.device.is_some() && !ignores_quorum;
        facts.devices_tie = is_tie && (survives_split || ignores_quorum);
    }
    for node in outlooks(configuration, cib, &devices, watchdog) {
        let is_tested = || {
            record::proven(configuration, &devices, &node.node, history).is_ok()
                || record::read(configuration, &node.node, record::CHECKED).is_some()
        };
        let is_never_reset = || {
            survives_split
                && node.ways.iter().all(|it| it.devices == [WATCHDOG_DEVICE])
                && configuration.node_names().contains(&node.node)
        };
        let distrusted = Vec::from_iter(devices.distrusted(&node.node));
        let trouble = match node.ways.is_empty() {
            true if !distrusted.is_empty() => Some(FenceTrouble::Distrusted { devices: distrusted }),
            true => Some(without_device(configuration, &node, watchdog)),
            false if node.pretends => Some(FenceTrouble::impossible(PRETENDS)),
            false if is_never_reset() => Some(FenceTrouble::impossible(NEVER_RESET)),
            false => failures(configuration, cib, history, &node).or_else(|| {
                (node.ways.iter().all(|it| it.ask) && !is_tested()).then_some(FenceTrouble::Unverified)
            }),
        };
        facts.fencing.extend(trouble.map(|it| (node.node.clone(), it)));
        facts.ways.insert(node.node.clone(), node.ways.iter().map(|it| it.devices.clone()).collect());
        facts.devices.insert(node.node, node.ways.into_iter().flat_map(|it| it.devices).collect());
    }
    let untested = configuration.node_names().into_iter().filter_map(|node| {
        let failed = (!devices.suspected(&node).is_empty()).then_some(Unproven::Failed);
        failed.or_else(|| record::proven(configuration, &devices, &node, history).err()).map(|it| (node, it))
    });
    Facts { untested: untested.collect(), ..facts }
}

/// Why no device can fence the node. Each disabled device is tried on a copy of the configuration.
fn without_device(configuration: &Configuration, node: &NodeOutlook, watchdog: bool) -> FenceTrouble {
    const ROLE: &str = "target-role";
    let is_disabled = |it: &xml::NodeId| {
        configuration.is_fence_device(*it)
            && configuration.meta(*it, ROLE).is_some_and(|role| role.eq_ignore_ascii_case("stopped"))
    };
    let would_fence = |device: &xml::NodeId| {
        let mut copy = Configuration::new(configuration.document.clone());
        copy.set_meta(*device, &[(ROLE.to_owned(), "Started".to_owned())]);
        let (cib, _) = Cib::from_document(&copy.document);
        let devices = Devices::read(&cib, &cib::rule::RuleInput::at(clock::now()));
        outlooks(&copy, &cib, &devices, watchdog).iter().any(|it| it.node == node.node && !it.ways.is_empty())
    };
    let device = configuration.resources().into_iter().filter(is_disabled).find(would_fence);
    match device.map(|it| configuration.id(it).to_owned()) {
        Some(id) => FenceTrouble::Impossible {
            reason: format!("its fence device {id} is disabled"),
            disabled: Some(id),
        },
        None => FenceTrouble::impossible(node.missing.join("; ")),
    }
}

/// Whether this is the cluster that Debian's package `corosync` configures (rule 6.3.4).
fn is_example(status: &api::Status) -> bool {
    status.cluster.as_deref() == Some("debian") && status.node == "node1" && status.members.len() == 1
}

/// How each node can be fenced by the nodes that are online.
fn outlooks(configuration: &Configuration, cib: &Cib, devices: &Devices, watchdog: bool) -> Vec<NodeOutlook> {
    let online = cib.status.nodes.iter().filter(|it| !it.remote_node && it.peer.time() > 0);
    let online: Vec<String> = online.filter_map(|it| Some(it.uname.as_deref()?.to_owned())).collect();
    configuration
        .all_node_names()
        .iter()
        .map(|node| outlook::of_node(devices, node, &online, watchdog))
        .collect()
}

/// The failed attempts since a device last fenced the node. A manual confirmation says nothing about the device, nor
/// does an attempt that the loss of a node has interrupted, or one that lacked a device which the node has now.
///
/// A device that did not answer `status` was not tried (rule 4.54.5). That counts while the node is lost; afterwards the device's
/// monitor and the hosts' checks show whether it can be reached.
pub fn failures(
    configuration: &Configuration,
    cib: &Cib,
    history: &[api::Fencing],
    outlook: &NodeOutlook,
) -> Option<FenceTrouble> {
    let node = &outlook.node;
    // a device that is asked for its hosts may not list this one
    let has_device = outlook.ways.iter().any(|it| !it.ask);
    let is_outdated = |it: &api::Fencing| {
        it.status == ExecutionStatus::NoFenceDevice.number()
            && (has_device && it.reason == NO_DEVICE
                || record::read(configuration, node, record::CHECKED).is_some_and(|check| check.at > it.at))
    };
    let own = || {
        history.iter().filter(|it| it.action != "on" && !it.merged && it.target.eq_ignore_ascii_case(node))
    };
    let success = own().filter(|it| it.state == "done" && !it.devices.is_empty()).map(|it| it.at_ms).max();
    let failed = own().filter(|it| it.state == "failed" && it.status != ExecutionStatus::Cancelled.number());
    let is_interrupted =
        |it: &api::Fencing| [OWNER_LOST, EXECUTOR_LOST, TARGET_RETURNED].contains(&&*it.reason);
    let state = cib
        .status
        .nodes
        .iter()
        .find(|it| it.uname.as_deref().is_some_and(|it| it.eq_ignore_ascii_case(node)));
    let is_lost = state.is_none_or(|it| it.peer.time() <= 0 && it.expected.as_deref() != Some("down"));
    let withdrawal =
        own().filter(|it| it.status == ExecutionStatus::Cancelled.number()).map(|it| it.at_ms).max();
    let has_passed = |it: &api::Fencing| {
        it.status == ExecutionStatus::NotConnected.number() && (!is_lost || Some(it.at_ms) <= withdrawal)
    };
    let counts = |it: &&api::Fencing| !is_interrupted(it) && !is_outdated(it) && !has_passed(it);
    let failed: Vec<_> = failed.filter(|it| Some(it.at_ms) > success).filter(counts).collect();
    let reason = view::plain::plain(&failed.iter().max_by_key(|it| it.at_ms)?.reason).into_owned();
    Some(FenceTrouble::Failed { times: failed.len(), reason })
}

fn of_daemon(status: &api::Status) -> Facts {
    let votes = status.quorum.as_ref().filter(|_| !status.quorate).map(|quorum| Votes {
        present: quorum.total_votes,
        needed: quorum.needed_votes,
        expected: quorum.expected_votes,
        // the votes would do: there is nothing else that it can wait for
        wait_for_all: quorum.total_votes >= quorum.needed_votes,
        lacks_device: quorum.device_votes == Some(false),
    });
    let problems = status.members.iter().flat_map(|it| &it.problem).chain(&status.problems);
    let problems = problems.filter(|text| status.stale.as_ref().is_none_or(|it| it.text != **text));
    let forecasts = status.failover.iter().flat_map(|it| &it.forecasts);
    let takes_down = || status.fencing.iter().filter(|it| it.action != "on");
    let mut done = Vec::from_iter(takes_down().filter(|it| it.state == "done"));
    done.sort_by_key(|it| it.at_ms);
    let unavailable = || api::Checks {
        unavailable: Some("the daemon is of a release before 0.4.0".to_owned()),
        hosts: Vec::new(),
    };
    Facts {
        votes,
        // a remote node has no figures
        quorum: (status.node_id != 0).then(|| host::votes::of_status(status)),
        hosts: Some(status.checks.clone().unwrap_or_else(unavailable)),
        silent: forecasts.filter(|it| it.silent_for_ms.is_some()).map(|it| it.node.clone()).collect(),
        being_fenced: takes_down().filter(|it| it.state == "pending").map(|it| it.target.clone()).collect(),
        fenced: done
            .iter()
            .filter_map(|it| Some((it.target.clone(), view::plain::plain(it.cause.as_ref()?).into_owned())))
            .collect(),
        stale: status
            .stale
            .as_ref()
            .map(|it| Cause::Stale { node: status.node.clone(), seconds: it.seconds }),
        loops: loops(status),
        unprobed: status.unprobed.clone(),
        complaints: problems
            .map(|text| Complaint {
                node: status.node.clone(),
                text: text.clone(),
                subject: status.problem_subjects.iter().find(|it| it.text == *text).cloned(),
            })
            .collect(),
        refusals: status.refusals.iter().map(|it| (it.resource.clone(), it.text.clone())).collect(),
        waiting: status.waiting.iter().cloned().map(cluster_wait).collect(),
        pending: status.pending.iter().cloned().map(pending_operation).collect(),
        ..Facts::default()
    }
}

fn cluster_wait(it: api::Wait) -> view::why::ClusterWait {
    let api::Wait { kind, nodes, text, resources, needs_administrator, since, deadline, remedies } = it;
    let remedies = Vec::from_iter(remedies.into_iter().map(|it| it.text));
    let advice = remedies.join("; or ");
    view::why::ClusterWait {
        kind,
        nodes,
        text,
        resources,
        needs_administrator,
        since,
        deadline,
        advice,
        remedies,
    }
}

fn pending_operation(it: api::PendingAction) -> cluster_types::PendingOperation {
    let readers = match it.readers == ["*"] {
        true => cluster_types::Scope::All,
        false => cluster_types::Scope::Resources(it.readers.into_iter().collect()),
    };
    cluster_types::PendingOperation { resource: it.resource, node: it.node, action: it.action, readers }
}

fn loops(status: &api::Status) -> BTreeMap<String, FencingLoop> {
    let details = |it: &api::FencingLoop| FencingLoop {
        times: it.times,
        reason: view::plain::plain(&it.cause).into_owned(),
        kept_out: it.kept_out,
    };
    status.fencing_loops.iter().map(|it| (it.node.clone(), details(it))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_watchdog_is_no_fencing_for_two_nodes_that_ignore_quorum() {
        for (policy, is_impossible) in [("stop", false), ("ignore", true)] {
            let text = format!(
                "<cib><configuration><crm_config><cluster_property_set id='s'>\
                 <nvpair id='a' name='stonith-watchdog-timeout' value='10s'/><nvpair id='b' name='no-quorum-policy' value='{policy}'/>\
                 </cluster_property_set></crm_config><nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes></configuration></cib>"
            );
            let configuration = Configuration::new(xml::Document::parse(&text).expect("well-formed"));
            let facts = facts(&configuration, &Cib::from_document(&configuration.document).0, None);
            assert_eq!(facts.fencing.contains_key("n1"), is_impossible);
        }
    }
}
