//! Replacing an address of a service, together with the checks that ask it.

use std::net::IpAddr;

use change::Configuration;
use change::service_check::{Check, Host};
use change::services::{Kind, Part, Service, ids};
use change::unit_settings::CHECK;
use client::Client;

use super::{Address, Asks, check_plain, checks_of, gone, ip_of, pair};
use crate::Problem;
use crate::service::{refusal, waits};
use crate::steps::{Step, Steps};

/// A new address, which the hosts have found free.
pub struct Readdress {
    service: Service,
    /// The id of the address's resource.
    resource: String,
    pub old: IpAddr,
    new: IpAddr,
    prefix: u8,
    /// Resources, each with its new check.
    checks: Vec<(String, Check)>,
    pub warnings: Vec<String>,
}

/// The address whose id the user has typed. Otherwise the resource that has this address already, or else the first of its IP version.
/// Those of `service add` come first.
fn replaced<'s>(service: &'s Service, typed: &str, new: IpAddr) -> Option<(&'s Part, IpAddr)> {
    let is_named = service.parts_of(Kind::Address).any(|it| it.id == typed);
    let meant = service.addresses().filter(|it| !is_named || it.id == typed);
    let local = meant.filter(|it| matches!(&*it.agent, "IPaddr2" | "IPaddr"));
    local.filter_map(|it| Some((it, ip_of(it)?))).min_by_key(|(part, old)| {
        (*old != new, old.is_ipv4() != new.is_ipv4(), ids::name_of_address(&part.id).is_none())
    })
}

impl Readdress {
    /// `typed` is the id by which the user has named the service. `None` if the service has this address already.
    pub fn plan(
        client: &mut Client,
        configuration: &Configuration,
        service: &Service,
        typed: &str,
        new: Address,
    ) -> Result<Option<Readdress>, Problem> {
        check_plain(configuration, service)?;
        let (part, old) = replaced(service, typed, new.ip).ok_or_else(|| {
            let name = &service.name;
            refusal(format!(
                "{name} has no address to replace: 'systole service address {name} --add {}' adds one",
                new.ip
            ))
        })?;
        let old_prefix =
            configuration.resource(&part.id).and_then(|it| configuration.parameter(it, "cidr_netmask"));
        let prefix = match new.prefix {
            _ if old != new.ip => new.check_free(client, configuration)?,
            Some(prefix) if old_prefix != Some(prefix.to_string()) => prefix,
            _ => return Ok(None),
        };
        let mut change = Readdress {
            service: service.clone(),
            resource: part.id.clone(),
            old,
            new: new.ip,
            prefix,
            checks: Vec::new(),
            warnings: Vec::new(),
        };
        if old != new.ip {
            checks_of(configuration, service, old)
                .into_iter()
                .for_each(|(id, check, asks)| change.follow(id, check, asks));
        }
        Ok(Some(change))
    }

    fn follow(&mut self, id: String, mut check: Check, asks: Asks) {
        let (old, new) = (self.old, self.new);
        match asks {
            Asks::Address => {
                check.host_mut().into_iter().for_each(|host| *host = Host::Address(new));
                self.checks.push((id, check));
            }
            Asks::Name(name) => {
                self.warnings.push(format!("the check of {id} cannot run until {name} resolves to {new}"));
            }
            Asks::Maybe => {
                self.warnings
                    .push(format!("if the check {check} of {id} asks {old}, change that script too"));
            }
        }
    }

    pub fn edit(&self, configuration: &mut Configuration) -> Result<(), Problem> {
        let address = configuration.resource(&self.resource).ok_or_else(|| gone(&self.resource))?;
        configuration.set_parameters(address, &[pair("ip", self.new), pair("cidr_netmask", self.prefix)]);
        if self.old.is_ipv4() != self.new.is_ipv4() {
            let (name, value) = wizards::NO_SOURCE;
            configuration.set_parameters(address, &[pair(name, if self.new.is_ipv6() { value } else { "" })]);
        }
        for (id, check) in &self.checks {
            let resource = configuration.resource(id).ok_or_else(|| gone(id))?;
            configuration.set_meta(resource, &[pair(CHECK, check)]);
        }
        Ok(())
    }

    pub fn steps(&self) -> Steps<'_> {
        let name = &self.service.name;
        let mut steps = Steps::new(format!("Changing the address of {name}:"));
        let text = format!("{} changes from {} to {}", self.resource, self.old, self.new);
        steps.push(Step::new(text, |watch| watch.session.edit("systole", |it| self.edit(it))).commits());
        self.checks.iter().for_each(|(id, check)| steps.note(&format!("  {id} is checked with {check}")));
        steps.on_failure(format!(
            "If its own files name {0}, change them too; or run 'systole service address {name} {0}'. \
             After a failed start, run 'pcs resource cleanup {name}' in both cases.",
            self.old
        ));
        steps.then(format!("{name} restarts, unless it is stopped"), move |watch| {
            waits::until_up(watch, name, &self.service.serving_ids()).map(drop)
        });
        steps.ask_first();
        steps
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_that_is_named_is_the_one_that_is_replaced() {
        let part = |(id, ip): (&str, &str)| Part {
            id: id.to_owned(),
            top: "shop-group".to_owned(),
            kind: Kind::Address,
            agent: "IPaddr2".to_owned(),
            value: Some(ip.to_owned()),
            owner: None,
            database: id.strip_prefix("db-").map(|_| "db".to_owned()),
        };
        let parts = [
            ("db-address", "192.0.2.5"),
            ("vip", "192.0.2.1"),
            ("shop-address", "192.0.2.2"),
            ("vip6", "2001:db8::1"),
        ]
        .map(part);
        let service = Service {
            name: "shop".to_owned(),
            top: "shop-group".to_owned(),
            parts: parts.into(),
            grouped_addresses: Vec::new(),
        };
        for (typed, new, expected) in [
            ("shop", "192.0.2.9", "shop-address"),
            ("shop-group", "2001:db8::9", "vip6"),
            ("vip", "192.0.2.9", "vip"),
            ("vip", "192.0.2.2", "vip"),
            ("vip6", "192.0.2.9", "vip6"),
        ] {
            assert_eq!(
                replaced(&service, typed, new.parse().unwrap()).unwrap().0.id,
                expected,
                "{typed} {new}"
            );
        }
        assert_eq!(replaced(&service, "db-address", "192.0.2.9".parse().unwrap()), None);
    }
}
