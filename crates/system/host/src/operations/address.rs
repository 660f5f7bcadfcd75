//! Whether an IP address is free in this host's networks.

use std::io;
use std::net::{IpAddr, UdpSocket};
use std::time::{Duration, Instant};

use api::UnitOnHost;

use crate::program::output;

/// How long a neighbour has to answer. The kernel asks twice in this time.
const TIMEOUT: Duration = Duration::from_millis(1200);

/// The port of the discard service.
const DISCARD: u16 = 9;

/// An address of this host.
#[derive(Debug, PartialEq, Eq)]
struct Own {
    interface: String,
    address: IpAddr,
    prefix: u8,
}

impl Own {
    /// From a line of `ip -oneline address`.
    fn parse(line: &str) -> Option<Own> {
        let mut words = line.split_whitespace();
        let (interface, network) = words.nth(1).zip(words.nth(1))?;
        let (address, prefix) = network.split_once('/')?;
        Some(Own {
            interface: interface.to_owned(),
            address: address.parse().ok()?,
            prefix: prefix.parse().ok()?,
        })
    }

    fn contains(&self, other: IpAddr) -> bool {
        let common = match (self.address, other) {
            (IpAddr::V4(own), IpAddr::V4(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            (IpAddr::V6(own), IpAddr::V6(other)) => (own.to_bits() ^ other.to_bits()).leading_zeros(),
            _ => return false,
        };
        common >= u32::from(self.prefix)
    }

    /// The first and the last address of an IPv4 network belong to no host.
    fn reserves(&self, other: IpAddr) -> bool {
        let mask = u32::MAX.checked_shr(self.prefix.into()).unwrap_or(0);
        matches!(other, IpAddr::V4(it) if self.prefix < 31 && [0, mask].contains(&(it.to_bits() & mask)))
    }
}

/// Fills in the fields about the address.
pub(super) fn look_for(address: IpAddr, found: &mut UnitOnHost) -> io::Result<()> {
    let all = Vec::from_iter(output(&["ip", "-oneline", "address"])?.lines().filter_map(Own::parse));
    let Some(network) = all.iter().filter(|it| it.contains(address)).max_by_key(|it| it.prefix) else {
        return Ok(());
    };
    found.prefix = Some(network.prefix);
    found.address_owner = match all.iter().find(|it| it.address == address) {
        Some(own) => Some(format!("its interface {}", own.interface)),
        None if network.reserves(address) => Some("its network itself".to_owned()),
        None => neighbour(address, &network.interface)?.map(|it| format!("the machine {it} in its network")),
    };
    Ok(())
}

/// The hardware address that answers. Even a machine whose firewall drops everything does that.
fn neighbour(address: IpAddr, interface: &str) -> io::Result<Option<String>> {
    let text = address.to_string();
    // an entry may have outlived its machine
    output(&["ip", "neighbour", "flush", "to", &text, "dev", interface])?;
    let socket = UdpSocket::bind((if address.is_ipv4() { "0.0.0.0" } else { "::" }, 0))?;
    // a local firewall may refuse it; then nothing is found
    let _ = socket.send_to(&[], (address, DISCARD));
    let end = Instant::now() + TIMEOUT;
    while Instant::now() < end {
        std::thread::sleep(TIMEOUT / 8);
        let entry = output(&["ip", "neighbour", "show", "to", &text, "dev", interface, "nud", "reachable"])?;
        if let Some(hardware) = entry.split_whitespace().skip_while(|it| *it != "lladdr").nth(1) {
            return Ok(Some(hardware.to_owned()));
        }
    }
    Ok(None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_network_contains_its_addresses_and_reserves_its_ends() {
        let own = Own::parse(
            "2: eth0    inet 192.0.2.70/26 brd 192.0.2.127 scope global eth0\\  valid_lft forever",
        )
        .unwrap();
        let judge = |text: &str| {
            text.parse().map(|it| (own.contains(it), own.contains(it) && own.reserves(it))).unwrap()
        };
        assert_eq!((&*own.interface, own.prefix), ("eth0", 26));
        assert_eq!(
            ["192.0.2.100", "192.0.2.127", "192.0.2.64"].map(judge),
            [(true, false), (true, true), (true, true)]
        );
        assert_eq!(["192.0.2.128", "2001:db8::1"].map(judge), [(false, false); 2]);
    }
}
