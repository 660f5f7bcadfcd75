//! What `systole database` shares with the commands for services.

use std::net::IpAddr;

use api::{UnitAction, UnitRequest};
use change::Configuration;
use change::services::{Kind, Services};
use client::Client;

use super::{add, hosts, refusal};
use crate::Problem;

/// The primitives of the replicated databases.
pub fn databases(configuration: &Configuration) -> Vec<xml::NodeId> {
    let services = Services::of(configuration);
    let parts = services.iter().flat_map(|it| it.parts_of(Kind::Database));
    parts.filter_map(|it| configuration.resource(&it.id)).collect()
}

/// The id of a database that only the first configuration has.
pub fn only_in<'c>(one: &'c Configuration, other: &Configuration) -> Option<&'c str> {
    databases(one).into_iter().map(|it| one.id(it)).find(|id| other.resource(id).is_none())
}

/// Without the resource, its servers would be stopped, and could only start as standbys.
pub(super) fn check_kept(before: &Configuration, after: &Configuration) -> Result<(), Problem> {
    only_in(before, after).map_or(Ok(()), |id| {
        Err(refusal(format!(
            "{id} is a replicated database, and no copy could start without its resource: 'systole database remove --keep NODE' makes \
             one a plain server. Nothing was changed."
        )))
    })
}

/// Whether a new floating address is free, and in a network of these nodes. Gives the length of that network's prefix.
pub fn check_address(
    client: &mut Client,
    configuration: &Configuration,
    address: IpAddr,
    nodes: &[String],
) -> Result<Option<u8>, Problem> {
    let address = address.to_string();
    if let Some(owner) = add::owner_of(configuration, &address) {
        return Err(refusal(format!(
            "{address} is the address of the resource {}: remove that, or choose another",
            configuration.id(owner)
        )));
    }
    // the hosts look for an address together with a unit, and each has this one
    let request = UnitRequest {
        unit: "sysinit.target".to_owned(),
        action: UnitAction::Inspect,
        nodes: nodes.to_vec(),
        address: Some(address),
    };
    Ok(hosts::ask(client, &request)?.hosts.iter().find_map(|it| it.prefix))
}
