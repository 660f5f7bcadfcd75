//! What can be done to the cables of hosts.

use std::io;
use std::process::Stdio;

use super::Namespaces;
use crate::hosts::Hosts;
use crate::hosts::relay::Cable;

impl Namespaces {
    /// From now on nothing reaches a host, and what it sends gets through: its port of the bridge forgets
    /// that the host is there, and gets no frames for hosts that are nowhere.
    pub fn deafen(&self, name: &str) -> io::Result<()> {
        let port = self.port(name)?;
        let mut words = vec!["ip", "link", "set", "dev", port.as_str(), "type", "bridge_slave"];
        words.extend(["learning", "off", "flood", "off", "mcast_flood", "off", "bcast_flood", "off"]);
        self.in_lan(&words)?;
        self.in_lan(&["ip", "link", "set", "dev", &port, "type", "bridge_slave", "fdb_flush"])
    }

    /// Gives a host a bad cable, also after it was powered off and on: its port gets a bridge of its own, from
    /// which only a relay leads on.
    pub fn worsen(&self, name: &str, cable: Cable) -> io::Result<()> {
        self.mend(name)?;
        let host = self.host(name)?;
        let number = host.number;
        let (own, near, far) = (format!("bad{number}"), format!("near{number}"), format!("far{number}"));
        self.in_lan(&["ip", "link", "add", &own, "type", "bridge", "forward_delay", "0"])?;
        self.in_lan(&["ip", "link", "set", &own, "up"])?;
        for (tap, bridge) in [(&near, own.as_str()), (&far, "br0")] {
            self.in_lan(&["ip", "tuntap", "add", tap, "mode", "tap"])?;
            self.in_lan(&["ip", "link", "set", tap, "master", bridge, "up"])?;
        }
        let mut relay = self.client_command(&crate::program::own());
        let relay = relay.args(["relay", &near, &far]).args(cable.words()).stdout(Stdio::null());
        host.processes().relay = Some(relay.spawn()?);
        self.heal(name)
    }

    /// Undoes [`Namespaces::worsen`].
    pub fn mend(&self, name: &str) -> io::Result<()> {
        let host = self.host(name)?;
        let Some(mut relay) = host.processes().relay.take() else { return Ok(()) };
        relay.kill()?;
        relay.wait()?;
        self.heal(name)?;
        let number = host.number;
        for device in ["near", "far", "bad"] {
            self.in_lan(&["ip", "link", "del", &format!("{device}{number}")])?;
        }
        Ok(())
    }

    pub(super) fn port(&self, name: &str) -> io::Result<String> {
        Ok(format!("p{}", self.host(name)?.number))
    }

    /// The bridge that a host's port belongs to.
    pub(super) fn bridge(&self, name: &str) -> io::Result<String> {
        let host = self.host(name)?;
        Ok(host
            .processes()
            .relay
            .as_ref()
            .map_or_else(|| "br0".to_owned(), |_| format!("bad{}", host.number)))
    }
}
