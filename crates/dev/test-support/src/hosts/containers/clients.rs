//! A second network for clients. Machine `nodeK` is 10.20.0.1K and fd00:20::1K on its `eth1`, and has the port `pK` of the
//! bridge `br0`. The bridge is 10.20.0.1, and stands for the gateway and the clients behind it.

use std::io;
use std::path::Path;

use super::{Containers, number};
use crate::hosts::{BRIDGE_MAC, Hosts, run};

impl Containers {
    /// The network namespace of that bridge.
    pub fn client_network(&self) -> String {
        format!("{}-clients", self.prefix)
    }

    /// Connects all machines to it.
    pub fn add_client_network(&self) -> io::Result<()> {
        let clients = self.client_network();
        let ip = |line: &str| run("ip", &Vec::from_iter(line.split(' ')));
        ip(&format!("netns add {clients}"))?;
        ip(&format!("-n {clients} link add br0 address {BRIDGE_MAC} up type bridge forward_delay 0"))?;
        ip(&format!("-n {clients} addr add 10.20.0.1/24 dev br0"))?;
        for name in self.names() {
            let (port, own) = (format!("p{}", number(&name)), self.network(&name));
            ip(&format!("-n {clients} link add {port} type veth peer name eth1 netns {own}"))?;
            ip(&format!("-n {clients} link set {port} master br0 up"))?;
            ip(&format!("-n {own} link set eth1 up"))?;
            self.reset_client_address(&name)?;
        }
        Ok(())
    }

    /// Gives a machine's interface on that network its carrier, or takes it away.
    pub fn set_client_carrier(&self, name: &str, has_carrier: bool) -> io::Result<()> {
        let (port, state) = (format!("p{}", number(name)), if has_carrier { "up" } else { "down" });
        run("ip", &["-n", &self.client_network(), "link", "set", &port, state])
    }

    /// Leaves a machine only its own address on that network, if there is one.
    pub(super) fn reset_client_address(&self, name: &str) -> io::Result<()> {
        if !Path::new("/run/netns").join(self.client_network()).exists() {
            return Ok(());
        }
        let (own, address) = (self.network(name), format!("10.20.0.1{}/24", number(name)));
        run("ip", &["-n", &own, "addr", "flush", "dev", "eth1", "scope", "global"])?;
        let ipv6 = format!("fd00:20::1{}/64", number(name));
        run("ip", &["-n", &own, "addr", "add", &ipv6, "dev", "eth1", "nodad"])?;
        run("ip", &["-n", &own, "addr", "add", &address, "dev", "eth1"])
    }
}
