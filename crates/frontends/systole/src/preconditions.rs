//! What a cluster needs before `systole database add` or `systole disk add` puts data on its nodes.

use cib::rule::RuleInput;
use commands::drain::mark::is_standby;
use commands::watch::Snapshot;
use commands::{Problem, clock};
use view::why::FenceTrouble;

use crate::steps::refusal;

/// The error that lists these reasons, if there are any.
pub fn refuse(reasons: Vec<String>) -> Result<(), Problem> {
    if reasons.is_empty() {
        Ok(())
    } else {
        Err(refusal(Vec::from_iter(reasons.iter().map(|it| commands::plain(it))).join("\n")))
    }
}

/// What speaks against data on these nodes. `danger` is what could happen without fencing.
pub fn of_cluster(now: &Snapshot, nodes: &[String], danger: &str) -> Vec<String> {
    let options = now.cib.cluster_options(&RuleInput::at(clock::now())).options;
    let facts = commands::health::facts(&now.configuration, &now.cib, Some(&now.live));
    let is_on = |name| {
        change::value_of(&change::properties::of_all_sets(&now.configuration), name)
            .is_some_and(|it| cib::value::is_true(Some(it)))
    };
    let general = [
        (!now.live.quorate, "the cluster has no quorum"),
        (
            is_on("maintenance-mode") || is_on("stop-all-resources"),
            "the cluster is in maintenance, or stops all resources",
        ),
        (
            !options.fencing_enabled,
            &*format!("fencing is disabled, so {danger}: set it up with 'systole fence setup'"),
        ),
    ];
    let of_node = |node: &String| match facts.fencing.get(node) {
        _ if now.live.members.iter().all(|it| it.name != *node) => {
            Some(format!("'{node}' is not a cluster node"))
        }
        _ if !now.is_online(node) => {
            Some(format!("{node} is offline: start it, or leave it out with --nodes"))
        }
        _ if is_standby(&now.configuration, node) => {
            Some(format!("{node} is in standby: put it into service first"))
        }
        Some(FenceTrouble::Impossible { .. }) if options.fencing_enabled => {
            Some(format!("{node} cannot be fenced, so {danger}: set that up with 'systole fence setup'"))
        }
        _ => None,
    };
    general
        .into_iter()
        .filter(|it| it.0)
        .map(|it| it.1.to_owned())
        .chain(nodes.iter().filter_map(of_node))
        .collect()
}
