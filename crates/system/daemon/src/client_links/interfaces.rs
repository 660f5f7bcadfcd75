//! Which interface carries an address, and whether clients can reach it through the devices below it.

use std::net::IpAddr;

use change::client_link::Watched;

/// The kernel allows eight levels of stacked devices.
const MAX_DEPTH: usize = 8;

/// How hypervisors and container runtimes name the host's end of a guest's link.
const GUEST_PREFIXES: [&str; 8] = ["veth", "vnet", "tap", "vif", "fwpr", "fwln", "vb-", "ve-"];

#[derive(Debug, Default)]
pub(super) struct Interface {
    pub index: u32,
    pub name: String,
    /// Such as `bond` or `vlan`; empty for hardware.
    pub kind: String,
    /// It is up, and has a carrier of its own.
    pub is_running: bool,
    /// The bridge or bond that it is a port of.
    pub master: Option<u32>,
    /// The parent of a VLAN, or the peer of a veth, if that is in this network namespace.
    pub link: Option<u32>,
}

#[derive(Debug)]
pub(super) struct Address {
    pub interface: u32,
    pub address: IpAddr,
    pub prefix: u8,
}

#[derive(Debug, Default)]
pub(super) struct Host {
    pub interfaces: Vec<Interface>,
    pub addresses: Vec<Address>,
}

impl Address {
    fn is_in_network(&self, other: IpAddr) -> bool {
        let common = match (self.address, other) {
            (IpAddr::V4(own), IpAddr::V4(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            (IpAddr::V6(own), IpAddr::V6(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            _ => return false,
        };
        common >= u32::from(self.prefix)
    }
}

impl Interface {
    /// How surely a port of a bridge leads to the clients. `None` for the port of a guest.
    fn uplink_rank(&self) -> Option<u8> {
        match &*self.kind {
            "tun" | "dummy" | "netkit" => None,
            "veth" if self.link.is_some() => None,
            "veth" | "" if GUEST_PREFIXES.iter().any(|it| self.name.starts_with(it)) => None,
            "" | "bond" | "team" | "vlan" | "dsa" => Some(1),
            // a tunnel, or the uplink of a container
            _ => Some(0),
        }
    }
}

impl Host {
    pub fn has_address(&self, address: IpAddr) -> bool {
        self.addresses.iter().any(|it| it.address == address)
    }

    /// The one that has the address, or that its agent would choose.
    pub fn interface_for(&self, watched: &Watched) -> Option<String> {
        let found = match &watched.nic {
            Some(nic) => self.by_name(nic.split(':').next()?),
            None => {
                let near = self.addresses.iter().filter(|it| it.is_in_network(watched.address));
                self.by_index(near.max_by_key(|it| (it.address == watched.address, it.prefix))?.interface)
            }
        };
        found.map(|it| it.name.clone())
    }

    /// Whether the address could be started and reached: its interface has a carrier, and an address in the same network.
    pub fn is_usable(&self, watched: &Watched) -> bool {
        let interface = self.interface_for(watched).filter(|name| self.has_carrier(name));
        let index = interface.and_then(|name| self.by_name(&name)).map(|it| it.index);
        self.addresses.iter().any(|it| Some(it.interface) == index && it.is_in_network(watched.address))
    }

    /// The interface and prefix length with which this host has the address.
    pub fn place_of(&self, address: IpAddr) -> Option<(String, u8)> {
        let found = self.addresses.iter().find(|it| it.address == address)?;
        Some((self.by_index(found.interface)?.name.clone(), found.prefix))
    }

    /// False also for an interface that is gone.
    pub fn has_carrier(&self, name: &str) -> bool {
        self.by_name(name).is_some_and(|it| self.is_connected(it, MAX_DEPTH))
    }

    fn by_name(&self, name: &str) -> Option<&Interface> {
        self.interfaces.iter().find(|it| it.name == name)
    }

    fn by_index(&self, index: u32) -> Option<&Interface> {
        self.interfaces.iter().find(|it| it.index == index)
    }

    /// Its own carrier is not enough: a guest's port keeps that of a bridge up, and a bond without link monitoring never loses it.
    fn is_connected(&self, interface: &Interface, depth: usize) -> bool {
        let ports = || self.interfaces.iter().filter(|it| it.master == Some(interface.index));
        let below = match &*interface.kind {
            _ if depth == 0 => Vec::new(),
            "bridge" => {
                let best = ports().filter_map(Interface::uplink_rank).max();
                ports().filter(|it| best.is_some() && it.uplink_rank() == best).collect()
            }
            "bond" | "team" => ports().collect(),
            "vlan" | "macvlan" | "ipvlan" => Vec::from_iter(interface.link.and_then(|it| self.by_index(it))),
            _ => Vec::new(),
        };
        interface.is_running && (below.is_empty() || below.iter().any(|it| self.is_connected(it, depth - 1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each as `NAME:KIND:MASTER:LINK`, with positions from 1 as indexes. A leading `-` means no carrier.
    fn host(text: &str) -> Host {
        let interface = |(index, word): (u32, &str)| {
            let fields = Vec::from_iter(word.trim_start_matches('-').split(':'));
            let number = |at: usize| fields.get(at).and_then(|it| it.parse().ok());
            let (name, kind) = (fields[0].to_owned(), fields[1].to_owned());
            Interface {
                index,
                name,
                kind,
                is_running: !word.starts_with('-'),
                master: number(2),
                link: number(3),
            }
        };
        Host { interfaces: (1..).zip(text.split(' ')).map(interface).collect(), addresses: Vec::new() }
    }

    #[test]
    fn the_carrier_is_that_of_the_uplink() {
        for (text, expected) in [
            ("top:", true),
            ("-top:", false),
            ("other:", false),
            ("top:bond -a::1 b::1", true),
            ("top:bond -a::1 -b::1", false),
            ("top:bridge eno1::1 -vnet0:tun:1", true),
            ("top:bridge -eno1::1 guest:tun:1", false),
            ("top:bridge -eno1::1 vif1.0::1", false),
            ("top:bridge -eno1::1 web:veth:1 vx:vxlan:1", false),
            ("top:bridge -eth0:veth:1 veth12:veth:1", false),
            ("top:bridge -eth0:veth:1 vm:veth:1:4 peer:veth::3", false),
            ("top:bridge vnet0:tun:1", true),
            ("top:vlan::2 br0:bridge bond0:bond:2 -a::3 b::3 vnet0:tun:2", true),
            ("top:vlan::2 br0:bridge bond0:bond:2 -a::3 -b::3 vnet0:tun:2", false),
        ] {
            assert_eq!(host(text).has_carrier("top"), expected, "{text}");
        }
    }

    #[test]
    fn the_interface_is_that_of_the_most_specific_network() {
        let mut host = host("wide: narrow: six:");
        for (interface, address, prefix) in [(1, "10.0.0.1", 8), (2, "10.1.1.1", 24), (3, "fd00::1", 64)] {
            host.addresses.push(Address { interface, address: address.parse().unwrap(), prefix });
        }
        let of = |address: &str, nic: Option<&str>| {
            let (address, nic) = (address.parse().unwrap(), nic.map(str::to_owned));
            host.interface_for(&Watched { resource: String::new(), attribute: String::new(), address, nic })
                .unwrap_or_default()
        };
        assert_eq!(
            [of("10.1.1.9", None), of("10.2.0.9", None), of("fd00::9", None)],
            ["narrow", "wide", "six"]
        );
        assert_eq!([of("192.0.2.1", None), of("192.0.2.1", Some("wide:1"))], ["", "wide"]);
    }
}
