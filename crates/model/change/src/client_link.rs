//! The location rules that make an address prefer the nodes which clients can reach (`docs/configure/client-network.md`).
//!
//! They only add to the score of healthy nodes. So nothing stops when no node is healthy, and nothing changes under a cluster
//! manager that does not set the attributes.

use std::collections::BTreeSet;
use std::net::IpAddr;

pub use cib::client_link::GATEWAY_PREFIX;
use cib::client_link::LINK_PREFIX;

use crate::{Configuration, Refusal, Review, constraints, properties};

/// More than usual stickiness and promotion scores, while the sum for many colocated addresses stays below `INFINITY`.
pub const LINK_SCORE: &str = "50000";

/// A link without a carrier is worse than a gateway that does not answer.
const GATEWAY_SCORE: &str = "25000";

/// What an address follows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Follows {
    Link,
    Gateway,
}

/// An address whose link attribute a rule tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Watched {
    pub resource: String,
    pub address: IpAddr,
    /// The interface, if the resource names one.
    pub nic: Option<String>,
}

pub fn watched(configuration: &Configuration) -> Vec<Watched> {
    let all =
        configuration.section("constraints").map(|it| configuration.descendants(it)).unwrap_or_default();
    let ids =
        all.into_iter().filter_map(|it| configuration.attribute(it, "attribute").strip_prefix(LINK_PREFIX));
    let read = |id: &str| {
        let resource = configuration.resource(id)?;
        let parameter = |name| configuration.parameter(resource, name).filter(|it| !it.is_empty());
        let address = parameter("ip").or_else(|| parameter("ipv6addr"))?.parse().ok()?;
        Some(Watched { resource: id.to_owned(), address, nic: parameter("nic") })
    };
    BTreeSet::from_iter(ids).into_iter().filter_map(read).collect()
}

/// In an opt-in cluster, a positive score would allow the address on every node.
pub fn can_follow(configuration: &Configuration) -> bool {
    let all = properties::of_all_sets(configuration);
    crate::value_of(&all, "symmetric-cluster").and_then(cib::value::parse_boolean) != Some(false)
}

pub(crate) fn add_rule(
    configuration: &mut Configuration,
    address: &str,
    follows: Follows,
    review: &mut Review,
) -> Result<(), Refusal> {
    constraints::check_resource(configuration, address, review);
    review.passed()?;
    let (name, prefix, score) = match follows {
        Follows::Link => ("link", LINK_PREFIX, LINK_SCORE),
        Follows::Gateway => ("gateway", GATEWAY_PREFIX, GATEWAY_SCORE),
    };
    let attribute = format!("{prefix}{address}");
    let mut append = |parent: Option<xml::NodeId>, tag: &str, suffix: &str, values: &[(&str, &str)]| {
        let id = configuration.free_id(&format!("{address}-{name}{suffix}"));
        let parent = parent.unwrap_or_else(|| configuration.section_or_new("constraints"));
        configuration.append(parent, tag, &[&[("id", &*id)], values].concat())
    };
    let constraint = append(None, "rsc_location", "", &[("rsc", address)]);
    let either = (follows == Follows::Gateway).then_some(("boolean-op", "or"));
    let values = Vec::from_iter([("score", score)].into_iter().chain(either));
    let rule = Some(append(Some(constraint), "rule", "-rule", &values));
    append(rule, "expression", "-unset", &[("attribute", &attribute), ("operation", "not_defined")]);
    if follows == Follows::Gateway {
        append(
            rule,
            "expression",
            "-answers",
            &[("attribute", &attribute), ("operation", "ne"), ("value", "0")],
        );
    }
    Ok(())
}
