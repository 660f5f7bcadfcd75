//! Fence devices of different nodes that point at the same machine. One of them resets the wrong host, and reports success.

use std::collections::BTreeMap;
use std::fmt;

use super::device::Device;
use super::method::Method;
use crate::NodeName;

/// The parameters that name a machine behind a power switch, hypervisor or cloud.
const PLUGS: [&str; 3] = ["plug", "port", "uuid"];

/// Parts of the names of parameters that say how a device is used, and not which one it is.
const MANNERS: [&str; 10] =
    ["pcmk_", "delay", "timeout", "wait", "retry", "verbose", "pass", "login", "username", "action"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mixup {
    /// Two nodes, each with its device. That may be the same one.
    pub nodes: [(NodeName, String); 2],
    /// What they have in common, such as `BMC address, 192.0.2.1`.
    pub shared: String,
}

impl fmt::Display for Mixup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ([(node, device), (other, twin)], shared) = (&self.nodes, &self.shared);
        match device == twin {
            true => write!(f, "{device} has for {node} and {other} the same {shared}")?,
            false => write!(f, "{device} for {node} and {twin} for {other} have the same {shared}")?,
        }
        f.write_str(": one of them would reset the wrong host")
    }
}

/// Only devices with a host list or host map are compared.
#[must_use]
pub fn mixups(devices: &[Device]) -> Vec<Mixup> {
    let (mut owners, mut found) = (BTreeMap::new(), Vec::new());
    for (device, node) in devices.iter().flat_map(|it| it.hosts.iter().map(move |node| (it, node))) {
        let Some((machine, shared)) = machine(device, node) else { continue };
        let own = (node.clone(), device.id.clone());
        let first = owners.entry(machine).or_insert_with(|| own.clone());
        let mixup = Mixup { nodes: [own, first.clone()], shared };
        if first.0 != *node && !found.contains(&mixup) {
            found.push(mixup);
        }
    }
    found
}

/// What identifies the machine that the device resets for this node, and the same in words.
fn machine(device: &Device, node: &str) -> Option<(Vec<String>, String)> {
    let value = |name: &str| device.parameters.get(name).map(String::as_str).filter(|it| *it != "dynamic");
    let argument = value("pcmk_host_argument").filter(|it| *it != "none" && !PLUGS.contains(it));
    if let Some(address) = device.bmc_address() {
        let is_fixed = argument.is_none() && value("port_as_ip").is_none();
        let shared = format!("BMC address, {}", address[0]);
        return is_fixed.then(|| (address.iter().map(|it| it.to_lowercase()).collect(), shared));
    }
    let is_switch = device.agent.starts_with("fence_") && device.method() == Method::Power;
    if !is_switch || !device.stops_host() || device.does_nothing() {
        return None;
    }
    let fixed = PLUGS.into_iter().find_map(value).filter(|_| argument.is_none());
    let plug = fixed.unwrap_or_else(|| device.alias(node));
    let is_identity = |name: &str| !PLUGS.contains(&name) && !MANNERS.iter().any(|it| name.contains(it));
    let others = device.parameters.iter().filter(|it| is_identity(it.0));
    let mut machine =
        Vec::from_iter(others.map(|(name, value)| format!("{}={value}", name.replace("ipaddr", "ip"))));
    machine.sort();
    machine.extend([device.agent.clone(), plug.to_owned()]);
    Some((machine, format!("plug, {plug}")))
}
