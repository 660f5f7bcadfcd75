//! The node attributes about the network on which clients reach a floating address (`docs/configure/client-network.md`).

/// Followed by the id of an address resource. The daemon sets it for the addresses whose attribute a rule tests. A node whose link
/// is healthy has no value.
pub const LINK_PREFIX: &str = "systole-link-";

/// Followed by the id of an address resource. The `ping` agent sets it to 0 while the gateway does not answer.
pub const GATEWAY_PREFIX: &str = "systole-gateway-";

/// The link has no carrier.
pub const DOWN: &str = "down";

/// The carrier is back, but has not been stable for long enough.
pub const RETURNING: &str = "returning";

/// Milliseconds without a carrier after which the node that has the address reports [`DOWN`].
pub const LOSS_DELAY: u64 = 1500;

const LOST: &str = "has no carrier";
const BACK: &str = "has a carrier again";

/// The text of the daemon's event about a link.
pub fn event(interface: &str, address: &str, has_carrier: bool) -> String {
    format!("{interface}, the link of {address}, {}", if has_carrier { BACK } else { LOST })
}

/// The address of an [`event`], and whether its link has a carrier.
pub fn parse_event(text: &str) -> Option<(&str, bool)> {
    let (address, state) = text.split_once(", the link of ")?.1.split_once(", ")?;
    [LOST, BACK].contains(&state).then_some((address, state == BACK))
}

/// The agents of floating addresses on a local interface.
pub fn is_address_agent(kind: &str) -> bool {
    matches!(kind, "IPaddr2" | "IPaddr" | "IPv6addr")
}

/// The agents that measure connectivity.
pub fn is_connectivity_agent(kind: &str) -> bool {
    matches!(kind, "ping" | "pingd" | "ethmonitor")
}
