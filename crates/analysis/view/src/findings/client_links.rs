//! Offers the link rule for addresses that do not notice a lost carrier.

use change::Configuration;
use change::client_link::{LINK_SCORE, can_follow, watched};
use cib::client_link::{GATEWAY_PREFIX, LINK_PREFIX, is_address_agent, is_connectivity_agent};

use super::{Finding, Severity};
use crate::why::Remedy;

/// A cluster with a `ping` or `ethmonitor` resource of its own is left alone. One of `service add` watches a single address.
pub(super) fn offer(configuration: &Configuration) -> Option<Finding> {
    let (all, watched) = (configuration.resources(), watched(configuration));
    let has_own_agent = all.iter().any(|it| {
        is_connectivity_agent(configuration.attribute(*it, "type"))
            && !configuration.parameter(*it, "name").is_some_and(|name| name.starts_with(GATEWAY_PREFIX))
    });
    if has_own_agent || configuration.all_node_names().len() < 2 || !can_follow(configuration) {
        return None;
    }
    let is_floating = |it: &xml::NodeId| {
        is_address_agent(configuration.attribute(*it, "type"))
            && configuration
                .document
                .ancestors(*it)
                .all(|it| !matches!(configuration.name(it), "clone" | "master"))
    };
    let ids = all.into_iter().filter(is_floating).map(|it| configuration.id(it));
    let ids = Vec::from_iter(ids.filter(|id| watched.iter().all(|it| it.resource != *id)));
    let what = format!("{} would stay on a link without a carrier", ids.join(", "));
    let why = "if clients use another link than Corosync, a pulled cable is an outage that nothing notices";
    let command = |id: &&str| {
        format!("pcs constraint location {id} rule score={LINK_SCORE} not_defined {LINK_PREFIX}{id}")
    };
    let commands = Vec::from_iter(ids.iter().map(command)).join("; ");
    (!ids.is_empty()).then(|| Finding::new(45, Severity::Note, what, why, Remedy::Steps(commands)))
}
