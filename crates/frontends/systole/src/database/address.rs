//! The address that `systole database remove` has left on the kept node. A later `add` takes it over.

use std::net::IpAddr;

use change::services::{Services, address_parameter, ids};
use change::{Change, Configuration};

/// Whether the address resource of the database `name` is there already, by itself, and has this address and prefix.
pub fn is_left(configuration: &Configuration, name: &str, address: IpAddr, prefix: Option<u8>) -> bool {
    let Some(resource) = configuration.resource(&ids::address(name, 1)) else { return false };
    let parameter = |name| configuration.parameter(resource, name);
    let value = address_parameter(&configuration.agent(resource).kind).and_then(parameter);
    configuration.container(resource).is_none()
        && value.and_then(|it| it.parse().ok()) == Some(address)
        && prefix.is_none_or(|prefix| parameter("cidr_netmask") == Some(prefix.to_string()))
}

/// The changes of a new database, for an address that keeps its definition and is no longer bound to its node.
pub fn take_over(configuration: &Configuration, name: &str, mut changes: Vec<Change>) -> Vec<Change> {
    let id = ids::address(name, 1);
    let has_rule = change::client_link::watched(configuration).iter().any(|it| it.resource == id);
    changes.retain(|change| match change {
        Change::AddPrimitive(primitive) => primitive.id != id,
        Change::AddNetworkRule { .. } => !has_rule,
        _ => true,
    });
    let ids = Vec::from_iter(bindings(configuration, &id).map(|it| configuration.id(it).to_owned()));
    let unbind = (!ids.is_empty()).then_some(Change::DeleteConstraints { ids });
    unbind
        .into_iter()
        .chain(changes)
        .chain([Change::SetEnabled { resources: vec![id], enabled: true }])
        .collect()
}

/// The constraints that allow a resource only on their nodes.
fn bindings(configuration: &Configuration, id: &str) -> impl Iterator<Item = xml::NodeId> {
    let all = configuration.section("constraints").map(|it| configuration.children(it)).unwrap_or_default();
    all.into_iter().filter(move |it| {
        configuration.attribute(*it, "rsc") == id
            && configuration.attribute(*it, "resource-discovery") == "exclusive"
    })
}

/// Warns of the further addresses that the removal may have left on `node`. After a switchover, they would lead to a standby.
pub fn warn_of_others(configuration: &Configuration, name: &str, node: &str) {
    let services = Services::of(configuration);
    let addresses = services.iter().filter(|it| it.addresses().count() == it.parts.len());
    for id in addresses.map(|it| &it.top).filter(|it| **it != ids::address(name, 1)) {
        if let [only] = Vec::from_iter(bindings(configuration, id))[..]
            && configuration.attribute(only, "node") == node
        {
            eprintln!(
                "Warning: {id} stays on {node}, also when the primary moves. If clients reach {name} there, afterwards run:\n  \
                 pcs constraint delete {}; pcs constraint colocation add {id} with Promoted {clone}; \
                 pcs constraint order promote {clone} then start {id} symmetrical=false",
                configuration.id(only),
                clone = ids::clone(name)
            );
        }
    }
}
