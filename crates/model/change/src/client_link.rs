//! The location rules that make an address prefer the nodes which clients can reach (`docs/configure/client-network.md`).
//!
//! They only add to the score of healthy nodes. So nothing stops when no node is healthy, and nothing changes under a cluster
//! manager that does not set the attributes.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

pub use cib::client_link::GATEWAY_PREFIX;
use cib::client_link::LINK_PREFIX;
use cib::config::{self, Constraint, Resource, ResourceKind};
use cib::rule::Condition;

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

impl Follows {
    fn prefix(self) -> &'static str {
        match self {
            Follows::Link => LINK_PREFIX,
            Follows::Gateway => GATEWAY_PREFIX,
        }
    }
}

/// A location constraint that tests the attribute of a link or a gateway.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NetworkRule {
    pub constraint: String,
    pub attribute: String,
    pub follows: Follows,
    /// The id of the address resource. It is the end of the attribute's name. After a rename, that names no resource any more, and
    /// the constraint's own resource is meant.
    pub address: String,
}

impl NetworkRule {
    pub fn is_named_after_address(&self) -> bool {
        self.attribute.strip_prefix(self.follows.prefix()) == Some(&self.address)
    }
}

pub fn rules(configuration: &config::Configuration) -> Vec<NetworkRule> {
    let mut all = Vec::new();
    let ids = LazyCell::new(|| BTreeSet::from_iter(configuration.resources.iter().flat_map(ids_in)));
    for constraint in &configuration.constraints {
        let Constraint::Location(location) = constraint else { continue };
        let mut tested = Vec::from_iter(location.rule.iter().flat_map(|it| attributes_in(&it.conditions)));
        tested.dedup();
        for (attribute, follows) in tested.iter().flat_map(|it| [(it, Follows::Link), (it, Follows::Gateway)])
        {
            let Some(named) = attribute.strip_prefix(follows.prefix()) else { continue };
            all.push(NetworkRule {
                constraint: location.id.to_string(),
                attribute: (*attribute).to_owned(),
                follows,
                address: location.rsc.as_deref().filter(|_| !ids.contains(named)).unwrap_or(named).to_owned(),
            });
        }
    }
    all
}

fn ids_in(resource: &Resource) -> Vec<&str> {
    let members = match &resource.kind {
        ResourceKind::Group(members) => &members[..],
        ResourceKind::Clone(Some(member)) => std::slice::from_ref(&**member),
        _ => &[],
    };
    members.iter().flat_map(ids_in).chain([&*resource.id]).collect()
}

fn attributes_in(conditions: &[Condition]) -> Vec<&str> {
    let mut all = Vec::new();
    for condition in conditions {
        match condition {
            Condition::Attribute(it) => all.push(&*it.attribute),
            Condition::Rule(it) => all.extend(attributes_in(&it.conditions)),
            _ => {}
        }
    }
    all
}

/// An address whose link attribute a rule tests.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Watched {
    pub resource: String,
    pub attribute: String,
    pub address: IpAddr,
    /// The interface, if the resource names one.
    pub nic: Option<String>,
}

/// It needs only the sections of resources and constraints, in any version of the schema. See [`NetworkRule::address`].
pub fn watched(configuration: &Configuration) -> Vec<Watched> {
    let constraints =
        configuration.section("constraints").map(|it| configuration.children(it)).unwrap_or_default();
    let mut tested = BTreeMap::new();
    for constraint in constraints {
        let attributes =
            configuration.document.descendants(constraint).map(|it| configuration.attribute(it, "attribute"));
        for attribute in attributes.filter(|it| it.starts_with(LINK_PREFIX)) {
            tested.entry(attribute).or_insert_with(|| configuration.attribute(constraint, "rsc"));
        }
    }
    let read = |(attribute, subject): (&str, &str)| {
        let named = configuration.resource(attribute.strip_prefix(LINK_PREFIX)?);
        let resource = named.or_else(|| configuration.resource(subject))?;
        let parameter = |name| configuration.parameter(resource, name).filter(|it| !it.is_empty());
        Some(Watched {
            resource: configuration.id(resource).to_owned(),
            attribute: attribute.to_owned(),
            address: parameter("ip").or_else(|| parameter("ipv6addr"))?.parse().ok()?,
            nic: parameter("nic"),
        })
    };
    tested.into_iter().filter_map(read).collect()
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
    let (name, score) = match follows {
        Follows::Link => ("link", LINK_SCORE),
        Follows::Gateway => ("gateway", GATEWAY_SCORE),
    };
    let attribute = format!("{}{address}", follows.prefix());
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
