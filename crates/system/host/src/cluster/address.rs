//! The address under which other hosts reach this one.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::process::Command;

use crate::facts::resolve;
use crate::fleet::Fleet;
use crate::identity::host_name;
use crate::wire::{Answer, Request};

/// The Corosync address of each known host, for when the user gives none. As in pcs it is the host's name, provided that
/// all these hosts resolve the name to the address by which the host is known. Otherwise it is that address.
pub fn default_addresses(fleet: &Fleet, hosts: &[String]) -> BTreeMap<String, String> {
    let answers = fleet.ask_all(hosts, &Request::Check { addresses: hosts.to_vec() });
    let choose = |name: &String| {
        let known = &fleet.identity().hosts().get(name)?.address;
        let expected = resolve(known).addresses;
        let agrees = |answer: &Answer| match answer {
            Answer::Facts(facts) => facts
                .addresses
                .get(name)
                .and_then(|it| it.addresses.first())
                .is_some_and(|it| expected.contains(it)),
            _ => false,
        };
        Some((name.clone(), if answers.values().flatten().all(agrees) { name } else { known }.clone()))
    };
    hosts.iter().filter_map(choose).collect()
}

/// One address for each link, from addresses, names or network interfaces; a single one if none is given.
pub fn own_for_links(given: &[String]) -> Result<Vec<String>, String> {
    if given.is_empty() {
        return Ok(vec![own(None)?]);
    }
    given.iter().map(|one| own(Some(of_interface(one).first().unwrap_or(one)))).collect()
}

/// The same, but only IPv6 addresses.
pub fn own_ipv6_addresses(given: &[String]) -> Result<Vec<String>, String> {
    if given.is_empty() {
        return match Vec::from_iter(all().into_iter().filter(IpAddr::is_ipv6))[..] {
            [] => Err("this host has no global IPv6 address".to_owned()),
            [one] => Ok(vec![one.to_string()]),
            _ => Err("this host has several IPv6 addresses: choose one with -i".to_owned()),
        };
    }
    let of_link = |link: &String| {
        let found =
            of_interface(link).into_iter().chain([link.clone()]).find(|it| it.parse::<Ipv6Addr>().is_ok());
        own(Some(&found.ok_or_else(|| {
            format!("'{link}' is neither an IPv6 address nor an interface with a global one")
        })?))
    };
    given.iter().map(of_link).collect()
}

fn of_interface(name: &str) -> Vec<String> {
    let line = crate::program::output(&["ip", "-brief", "address", "show", "dev", name, "scope", "global"]);
    line.unwrap_or_default()
        .split_whitespace()
        .skip(2)
        .filter_map(|it| it.split('/').next())
        .map(str::to_owned)
        .collect()
}

/// The given one if it is this host's; else that of its name, or the only one that it has.
///
/// # Errors
/// The address is not this host's, or there are several to choose from.
fn own(given: Option<&str>) -> Result<String, String> {
    if let Some(given) = given {
        let found = resolve(given);
        return match found.addresses.first() {
            None => Err(format!("'{given}' is neither an address nor a resolvable name")),
            Some(address) if address.is_loopback() => {
                Err(format!("'{given}' is {address}, which other hosts cannot reach"))
            }
            Some(address) if !found.is_own => Err(format!("this host has no address {address}")),
            Some(address) => Ok(address.to_string()),
        };
    }
    let named = resolve(&host_name());
    if let Some(address) = named.addresses.first().filter(|address| named.is_own && !address.is_loopback()) {
        return Ok(address.to_string());
    }
    choose(&all())
}

fn choose(addresses: &[IpAddr]) -> Result<String, String> {
    let fours: Vec<&IpAddr> = addresses.iter().filter(|address| address.is_ipv4()).collect();
    match (fours.as_slice(), addresses) {
        ([one], _) => Ok(one.to_string()),
        ([], [one]) => Ok(one.to_string()),
        ([], []) => Err("this host has no address that others could reach: is its network up?".to_owned()),
        _ => {
            let list: Vec<String> = addresses.iter().map(ToString::to_string).collect();
            Err(format!(
                "this host has several addresses: use --address to choose one of {}",
                list.join(", ")
            ))
        }
    }
}

/// All but loopback and link-local ones.
fn all() -> Vec<IpAddr> {
    let output = Command::new("hostname").arg("-I").output();
    let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
    text.split_whitespace().filter_map(|word| word.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_is_taken_and_several_are_asked_about() {
        let parse = |text: &str| text.split(' ').map(|one| one.parse().unwrap()).collect::<Vec<IpAddr>>();
        assert_eq!(choose(&parse("10.0.0.1 fd00::1")).as_deref(), Ok("10.0.0.1"));
        assert_eq!(choose(&parse("fd00::1")).as_deref(), Ok("fd00::1"));
        assert!(choose(&parse("10.0.0.1 10.0.1.1")).unwrap_err().contains("10.0.0.1, 10.0.1.1"));
        assert!(own(Some("127.0.0.1")).unwrap_err().contains("other hosts cannot reach"));
        assert!(choose(&[]).is_err());
    }
}
