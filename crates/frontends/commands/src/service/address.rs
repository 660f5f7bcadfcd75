//! Changing the address of a service together with the checks that ask it.

use std::net::{IpAddr, ToSocketAddrs};

use api::{UnitAction, UnitRequest};
use change::Configuration;
use change::service_check::{Check, Host};
use change::unit_settings::{CHECK, UnitSettings};
use client::Client;

use super::{first_address, hosts, refusal};
use crate::{Problem, exit};

/// A new address, which the hosts have found free.
pub struct Readdress {
    /// The id of the address's resource.
    pub resource: String,
    pub old: IpAddr,
    pub new: IpAddr,
    prefix: u8,
    /// Resources, each with its new check.
    pub checks: Vec<(String, Check)>,
    pub warnings: Vec<String>,
}

fn parse(text: &str) -> Result<(IpAddr, Option<u8>), Problem> {
    let invalid = || {
        Problem::new(
            exit::USAGE,
            format!("'{}' is not an IP address, or one with a prefix length", crate::plain(text)),
        )
    };
    let (address, prefix) = text.split_once('/').map_or((text, None), |(address, it)| (address, Some(it)));
    let address: IpAddr = address.parse().map_err(|_| invalid())?;
    let fits = |it: &u8| (1..=if address.is_ipv4() { 32 } else { 128 }).contains(it);
    Ok((address, prefix.map(|it| it.parse().ok().filter(fits).ok_or_else(invalid)).transpose()?))
}

impl Readdress {
    /// `None` if the service has this address already.
    pub fn plan(
        client: &mut Client,
        configuration: &Configuration,
        id: &str,
        given: &str,
    ) -> Result<Option<Readdress>, Problem> {
        let (new, prefix) = parse(given)?;
        let missing = || refusal(format!("{id} has no address from 'systole service add'"));
        let address = first_address(configuration, id)
            .and_then(|it| configuration.resource(&it))
            .ok_or_else(missing)?;
        let old: IpAddr =
            configuration.parameter(address, "ip").and_then(|it| it.parse().ok()).ok_or_else(missing)?;
        if old == new
            && prefix
                .is_none_or(|it| Some(it.to_string()) == configuration.parameter(address, "cidr_netmask"))
        {
            return Ok(None);
        }
        if let Some(other) = super::add::owner_of(configuration, &new.to_string()).filter(|it| *it != address)
        {
            return Err(refusal(format!("{new} is the address of the resource {}", configuration.id(other))));
        }
        let group =
            configuration.container(address).map(|it| configuration.primitives(it)).unwrap_or_default();
        let units = Vec::from_iter(group.into_iter().filter_map(|it| UnitSettings::of(configuration, it)));
        let request = UnitRequest {
            unit: units.first().ok_or_else(|| refusal(format!("{id} is not a systemd unit")))?.unit.clone(),
            action: UnitAction::Inspect,
            nodes: configuration.all_node_names(),
            address: (old != new).then(|| new.to_string()),
        };
        let report = hosts::ask(client, &request)?;
        let unchecked = || {
            refusal(format!(
                "the hosts cannot be checked: {}",
                report.unavailable.as_deref().unwrap_or("none has answered")
            ))
        };
        let prefix =
            prefix.filter(|_| report.unavailable.is_none()).or(report.hosts.iter().find_map(|it| it.prefix));
        let mut change = Readdress {
            resource: configuration.id(address).to_owned(),
            old,
            new,
            prefix: prefix.ok_or_else(unchecked)?,
            checks: Vec::new(),
            warnings: Vec::new(),
        };
        units.iter().filter(|_| old != new).for_each(|it| change.follow(it));
        Ok(Some(change))
    }

    fn follow(&mut self, unit: &UnitSettings) {
        let Some(mut check) = unit.check.as_ref().and_then(|it| it.parse::<Check>().ok()) else { return };
        let (id, old, new, text) = (&unit.resource, self.old, self.new, check.to_string());
        match check.host_mut() {
            Some(Host::Address(address)) if *address == old => {
                *address = new;
                self.checks.push((id.clone(), check));
            }
            Some(Host::Name(name))
                if (&**name, 0).to_socket_addrs().is_ok_and(|mut all| all.any(|it| it.ip() == old)) =>
            {
                self.warnings.push(format!("the check of {id} cannot run until {name} resolves to {new}"));
            }
            None if text.starts_with("script:") => {
                self.warnings.push(format!("if the check {text} of {id} asks {old}, change that script too"));
            }
            _ => {}
        }
    }

    pub fn edit(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        let pair = |name: &str, value: String| (name.to_owned(), value);
        let gone = |id: &str| refusal(format!("{id} was removed in the meantime"));
        let address = configuration.resource(&self.resource).ok_or_else(|| gone(&self.resource))?;
        configuration.set_parameters(
            address,
            &[pair("ip", self.new.to_string()), pair("cidr_netmask", self.prefix.to_string())],
        );
        for (id, check) in &self.checks {
            let resource = configuration.resource(id).ok_or_else(|| gone(id))?;
            configuration.set_meta(resource, &[pair(CHECK, check.to_string())]);
        }
        Ok(())
    }
}
