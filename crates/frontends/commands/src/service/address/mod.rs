//! The floating addresses of a service: replacing one, and adding and removing some.

mod change_set;
mod replace;

use std::net::{IpAddr, ToSocketAddrs};

use api::{UnitAction, UnitRequest};
use change::Configuration;
use change::service_check::{Check, Host};
use change::services::{Part, Service};
use change::unit_settings::UnitSettings;
use client::Client;

use super::{hosts, refusal};
use crate::{Problem, exit, plain};
pub use change_set::AddressChanges;
pub use replace::Readdress;

/// An IPv4 or IPv6 address as a user gives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Address {
    pub ip: IpAddr,
    /// The length of its network's prefix. Without it, that of the hosts' network is taken.
    pub prefix: Option<u8>,
}

impl Address {
    /// # Errors
    /// The text is not `ADDRESS[/PREFIX]`, or the address cannot move between hosts.
    pub fn parse(text: &str) -> Result<Address, Problem> {
        let usage = |what: &str| Problem::new(exit::USAGE, format!("'{}' {what}", plain(text)));
        let invalid = || usage("is not an IP address, or one with a prefix length");
        let (ip, prefix) = text.split_once('/').map_or((text, None), |(ip, prefix)| (ip, Some(prefix)));
        let ip: IpAddr = ip.parse().map_err(|_| invalid())?;
        if matches!(ip, IpAddr::V6(it) if it.is_unicast_link_local()) {
            return Err(usage(
                "is link-local, so it names no interface: choose an address in the clients' network",
            ));
        }
        let fits = |it: &u8| (1..=if ip.is_ipv4() { 32 } else { 128 }).contains(it);
        let prefix = prefix.map(|it| it.parse().ok().filter(fits).ok_or_else(invalid)).transpose()?;
        Ok(Address { ip, prefix })
    }

    /// # Errors
    /// One is invalid, or is given twice.
    pub fn parse_all<'t>(texts: impl IntoIterator<Item = &'t str>) -> Result<Vec<Address>, Problem> {
        let mut all: Vec<Address> = Vec::new();
        for text in texts {
            let address = Address::parse(text)?;
            if all.iter().any(|it| it.ip == address.ip) {
                return Err(Problem::new(exit::USAGE, format!("{} is given twice", address.ip)));
            }
            all.push(address);
        }
        Ok(all)
    }

    /// Makes sure that no resource or machine has the address, and that it is in a network of each node. Gives its prefix length.
    pub(super) fn check_free(
        self,
        client: &mut Client,
        configuration: &Configuration,
    ) -> Result<u8, Problem> {
        let ip = self.ip.to_string();
        if let Some(owner) = super::add::owner_of(configuration, &ip) {
            return Err(refusal(format!("{ip} is the address of the resource {}", configuration.id(owner))));
        }
        // the hosts look for an address together with a unit, and each has this one
        let request = UnitRequest {
            unit: "sysinit.target".to_owned(),
            action: UnitAction::Inspect,
            nodes: configuration.all_node_names(),
            address: Some(ip),
        };
        let report = hosts::ask(client, &request)?;
        let found = report.hosts.iter().find_map(|it| it.prefix);
        let reason = report.unavailable.as_deref();
        self.prefix.filter(|_| reason.is_none()).or(found).ok_or_else(|| {
            refusal(format!("the hosts cannot be checked: {}", reason.unwrap_or("none has answered")))
        })
    }
}

fn ip_of(part: &Part) -> Option<IpAddr> {
    part.value.as_ref()?.parse().ok()
}

/// # Errors
/// Its addresses are not members of a plain group, as those of `service add` are.
fn check_plain(configuration: &Configuration, service: &Service) -> Result<(), Problem> {
    let name = &service.name;
    match configuration.resource(&service.top).map(|it| configuration.name(it)) {
        Some("primitive" | "group") => Ok(()),
        _ if service.is_database() => Err(refusal(format!(
            "{name} is a replicated database, whose address this command cannot change: use 'systole resource update'"
        ))),
        _ => Err(refusal(format!(
            "{name} is a clone or a bundle, so it runs on several nodes and has no address of its own"
        ))),
    }
}

/// How a check depends on an address.
enum Asks {
    Address,
    /// A host name that resolves to the address.
    Name(String),
    /// A script may ask any address.
    Maybe,
}

/// The ids of the service's units whose checks may ask this address, with those checks.
fn checks_of(configuration: &Configuration, service: &Service, ip: IpAddr) -> Vec<(String, Check, Asks)> {
    let units = service
        .parts
        .iter()
        .filter_map(|it| UnitSettings::of(configuration, configuration.resource(&it.id)?));
    let dependent = units.filter_map(|unit| {
        let mut check = unit.check?.parse::<Check>().ok()?;
        let is_script = matches!(check, Check::Script(_));
        let asks = match check.host_mut() {
            Some(Host::Address(address)) if *address == ip => Asks::Address,
            Some(Host::Name(name))
                if (&**name, 0).to_socket_addrs().is_ok_and(|mut all| all.any(|it| it.ip() == ip)) =>
            {
                Asks::Name(name.clone())
            }
            None if is_script => Asks::Maybe,
            _ => return None,
        };
        Some((unit.resource, check, asks))
    });
    dependent.collect()
}

fn gone(id: &str) -> Problem {
    refusal(format!("{id} was removed in the meantime"))
}

fn pair(name: &str, value: impl ToString) -> change::Pair {
    (name.to_owned(), value.to_string())
}
