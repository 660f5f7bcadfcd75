//! Parameters of fence devices that have a value for each node.

use std::collections::BTreeMap;

use crate::value::parse_interval;

/// The permanent attribute that lists the devices which must not be used to fence its node (rule 4.58.5).
pub const DISTRUSTED: &str = "fence-distrusted";

/// The same for devices that may only have been late.
pub const SUSPECTED: &str = "fence-suspected";

/// The permanent attribute of a node that has left with running resources, and has disarmed its watchdog (rule 4.59.11).
pub const WATCHDOG_DISARMED: &str = "watchdog-disarmed";

/// `node:port;node:port` (rule 4.8.1).
pub fn parse_map(text: &str) -> BTreeMap<String, String> {
    let entries = text.split([';', ' ', '\t', '\n']).filter(|entry| !entry.is_empty());
    entries
        .filter_map(|entry| {
            let (node, port) = entry.split_once([':', '='])?;
            (!node.is_empty() && !port.is_empty()).then(|| (node.to_owned(), port.to_owned()))
        })
        .collect()
}

/// `pcmk_delay_base`: one value, or `node:value;...`; milliseconds.
pub fn delay_for(text: &str, target: &str) -> u64 {
    if !text.contains(':') {
        return parse_interval(text.trim()).unwrap_or(0);
    }
    let map = parse_map(text);
    let own = map.iter().find(|(node, _)| node.eq_ignore_ascii_case(target));
    own.and_then(|(_, value)| parse_interval(value)).unwrap_or(0)
}
