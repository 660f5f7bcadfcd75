//! What speaks against a new cluster, in the words of pcs (rule 5d.8.2).

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, ToSocketAddrs};

use change::Pair;
use change::corosync::{Crypto, Setup, Transport};

use super::rules::{self, Empty, check_text};
use crate::given::repeated;
use crate::wording::{Told, quoted};
use crate::words::Result;

/// Most links that Corosync takes with its own transport; the others have one.
const MAX_LINKS: usize = change::corosync::MAX_LINKS;

/// Checks all of it. `resolves` says whether a name leads to an address.
///
/// # Errors
/// Everything that speaks against it, and cannot be or is not overridden.
pub fn check(setup: &Setup, force: bool, resolves: &dyn Fn(&str) -> bool) -> Result<Told> {
    let mut told = Told::default();
    check_name(&setup.name, force, &mut told);
    check_addresses(setup, force, resolves, &mut told);
    let is_knet = setup.transport == Transport::Knet;
    rules::transport(is_knet).check(&setup.transport_options, Empty::Wrong, &mut told);
    let crypto: &[Pair] = match &setup.crypto {
        Crypto::Default => &[],
        Crypto::Given(options) => options,
    };
    if is_knet {
        rules::COMPRESSION.check(&setup.compression, Empty::Wrong, &mut told);
        rules::check_crypto(crypto, &[], Empty::Wrong, &mut told);
    } else {
        super::refuse_knet_options(&setup.compression, crypto, &mut told);
    }
    check_links(setup, is_knet, &mut told);
    rules::TOTEM.check(&setup.totem, Empty::Wrong, &mut told);
    rules::check_quorum(&setup.quorum, &[], false, Empty::Wrong, &mut told);
    told.passed()?;
    Ok(told)
}

/// Whether a name leads to an address.
pub fn resolves(name: &str) -> bool {
    (name, 0).to_socket_addrs().is_ok_and(|mut found| found.next().is_some())
}

fn check_name(name: &str, force: bool, told: &mut Told) {
    if name.is_empty() {
        return told.object("cluster name cannot be empty");
    }
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_-".contains(&byte);
    if name.len() > 32 || !name.bytes().all(is_plain) {
        let text = format!(
            "Chosen cluster name '{name}' will prevent mounting GFS2 volumes in the cluster, use at most 32 of a-z A-Z \
             0-9 _- characters; you may safely override this if you do not intend to use GFS2"
        );
        told.object_unless(force, text);
    }
    check_text("cluster name", name, told);
}

fn check_addresses(setup: &Setup, force: bool, resolves: &dyn Fn(&str) -> bool, told: &mut Told) {
    let most = if setup.transport == Transport::Knet { MAX_LINKS } else { 1 };
    let mut all = BTreeMap::<&str, usize>::new();
    for (at, (name, addresses)) in (1..).zip(&setup.members) {
        if name.is_empty() {
            told.object(format!("node {at} name cannot be empty"));
        }
        check_text("node name", name, told);
        if addresses.len() > most {
            let wanted = if most == 1 {
                "1 address".to_owned()
            } else {
                format!("At least 1 and at most {most} addresses")
            };
            let count = addresses.len();
            told.object(format!(
                "{wanted} must be specified for a node, {count} addresses specified for node '{name}'"
            ));
        }
        if addresses.iter().any(String::is_empty) {
            told.object(format!("Empty address set for node '{name}', an address cannot be empty"));
        }
        for address in addresses.iter().filter(|it| !it.is_empty()) {
            check_text("node address", address, told);
            *all.entry(address).or_default() += 1;
        }
    }
    let unknown: Vec<&str> =
        all.keys().copied().filter(|it| it.parse::<IpAddr>().is_err() && !resolves(it)).collect();
    if !unknown.is_empty() {
        told.object_unless(force, format!("Unable to resolve addresses: {}", quoted(unknown)));
    }
    let twice: Vec<&str> = all.iter().filter(|(_, count)| **count > 1).map(|(address, _)| *address).collect();
    if !twice.is_empty() {
        told.object(format!("Node addresses must be unique, duplicate addresses: {}", quoted(twice)));
    }
    let counts: BTreeSet<usize> = setup.members.iter().map(|(_, addresses)| addresses.len()).collect();
    if counts.len() > 1 {
        told.object(format!("All nodes must have the same number of addresses; {}", numbers(setup)));
    }
    check_families(setup, told);
}

/// `node 'a' has 2 addresses; nodes 'b', 'c' have 1 address`, most first.
fn numbers(setup: &Setup) -> String {
    let mut by_count = BTreeMap::<usize, BTreeSet<&str>>::new();
    for (name, addresses) in &setup.members {
        by_count.entry(addresses.len()).or_default().insert(name);
    }
    let parts = by_count.into_iter().rev().map(|(count, names)| {
        let (nodes, have) = if names.len() == 1 { ("node", "has") } else { ("nodes", "have") };
        let addresses = if count == 1 { "address" } else { "addresses" };
        format!("{nodes} {} {have} {count} {addresses}", quoted(names))
    });
    parts.collect::<Vec<_>>().join("; ")
}

/// All addresses of a link are of one family, and of the one that is asked for.
fn check_families(setup: &Setup, told: &mut Told) {
    let wanted = setup.transport_options.iter().find(|(name, _)| name == "ip_version");
    let wanted = wanted.map(|(_, value)| value.as_str()).filter(|value| ["ipv4", "ipv6"].contains(value));
    let mut mixed = Vec::new();
    let links = setup.members.iter().map(|(_, addresses)| addresses.len()).max().unwrap_or(0);
    for link in 0..links {
        let addresses = setup.members.iter().filter_map(|(_, addresses)| addresses.get(link));
        let numeric: Vec<(&String, IpAddr)> =
            addresses.filter_map(|text| Some((text, text.parse().ok()?))).collect();
        if numeric.iter().any(|(_, it)| it.is_ipv4()) && numeric.iter().any(|(_, it)| it.is_ipv6()) {
            mixed.push(link);
        }
        for (text, address) in &numeric {
            if wanted.is_some_and(|wanted| (wanted == "ipv4") != address.is_ipv4()) {
                let family = if address.is_ipv4() { "IPv6" } else { "IPv4" };
                told.object(format!(
                    "Address '{text}' cannot be used in link '{link}' because the link uses {family} addresses"
                ));
            }
        }
    }
    if !mixed.is_empty() {
        told.object(format!(
            "Using both IPv4 and IPv6 on one link is not allowed; please, use either IPv4 or IPv6 on link(s): {}",
            quoted(mixed)
        ));
    }
}

fn check_links(setup: &Setup, is_knet: bool, told: &mut Told) {
    let there = setup.members.first().map_or(0, |(_, addresses)| addresses.len());
    setup.links.iter().for_each(|link| rules::check_link(link, is_knet, told));
    if setup.links.len() > there {
        told.object(format!(
            "Cannot specify options for more links ({}) than how many is defined by number of addresses per node ({there})",
            setup.links.len()
        ));
        return;
    }
    let number = |link: &Vec<Pair>| {
        let found = link.iter().find(|(name, _)| name == "linknumber");
        found.and_then(|(_, value)| value.parse::<usize>().ok())
    };
    let numbers: Vec<usize> = setup.links.iter().filter_map(number).collect();
    let twice = repeated(&numbers);
    if !twice.is_empty() {
        told.object(format!("Link numbers must be unique, duplicate link numbers: {}", quoted(twice)));
    }
    for link in numbers.iter().filter(|link| **link >= there && **link < MAX_LINKS) {
        let links = quoted(0..there);
        told.object(format!("Cannot set options for non-existent link '{link}', existing links: {links}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn setup(members: &[(&str, &[&str])]) -> Setup {
        let owned = |addresses: &[&str]| addresses.iter().map(|it| (*it).to_owned()).collect();
        let members =
            members.iter().map(|(name, addresses)| ((*name).to_owned(), owned(addresses))).collect();
        Setup { name: "c".to_owned(), members, ..Setup::default() }
    }

    fn refused(setup: &Setup) -> String {
        check(setup, false, &|_| false).err().map(|failure| failure.text("")).unwrap_or_default()
    }

    #[test]
    fn rule_5d_8_2_addresses_fit_together() {
        assert_eq!(refused(&setup(&[("a", &["192.0.2.1"]), ("b", &["192.0.2.2"])])), "");
        let wrong = refused(&setup(&[("a", &["192.0.2.1", "192.0.2.5"]), ("b", &["2001:db8::1"])]));
        assert!(wrong.contains("node 'a' has 2 addresses; node 'b' has 1 address"), "{wrong}");
        assert!(wrong.contains("on link(s): '0'"), "{wrong}");
        assert!(refused(&setup(&[("a", &["a"])])).contains("Unable to resolve addresses: 'a', use --force"));
        assert!(refused(&setup(&[("a", &["192.0.2.1"]), ("b", &["192.0.2.1"])])).contains("must be unique"));
    }

    #[test]
    fn options_of_links_belong_to_links() {
        let one = |options: &[(&str, &str)]| -> Vec<Pair> {
            options.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
        };
        let plain = setup(&[("a", &["192.0.2.1"])]);
        let far = Setup { links: vec![one(&[("linknumber", "3")])], ..plain.clone() };
        assert!(refused(&far).contains("non-existent link '3', existing links: '0'"));
        let many = Setup { links: vec![Vec::new(), Vec::new()], ..plain };
        assert!(refused(&many).contains("more links (2)"));
    }
}
