//! One fence device: whom it fences, how long that takes, and what its agent is told (rules 4.7, 4.8).

use crate::NodeName;
use std::collections::BTreeMap;

use cib::fencing::{delay_for, parse_map};
use cib::value::parse_interval;
use serde::{Deserialize, Serialize};

use super::{WATCHDOG_AGENT, WATCHDOG_DEVICE};
use crate::operation::{AgentMetadata, FenceRun, OperationId};

/// How it is found out whether a device can fence a node (rule 4.8.3).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HostCheck {
    None,
    Static,
    List,
    Status,
}

/// A stonith resource that may be used.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Device {
    pub id: String,
    /// File name of the agent.
    pub agent: String,
    pub parameters: BTreeMap<String, String>,
    /// `None`: depends on what the agent offers.
    pub check: Option<HostCheck>,
    pub hosts: Vec<NodeName>,
    pub aliases: Vec<(NodeName, String)>,
    /// At most so many uses at once on a node; `None` is unlimited.
    pub action_limit: Option<usize>,
    /// Nodes that may not use it.
    pub banned: Vec<NodeName>,
    /// `provides=unfencing`: nodes that join must be switched on by it (rule 4.56.1).
    pub unfences: bool,
    /// What is wrong with its parameters, for people; it is used all the same.
    pub warnings: Vec<String>,
}

impl Device {
    /// Whether it only waits for a message from a crash kernel, and so fails after any other kind of loss.
    #[must_use]
    pub fn only_listens(&self) -> bool {
        self.agent == "fence_kdump"
    }

    /// The device with these evaluated parameters; `banned`: nodes that may not use it.
    #[must_use]
    pub fn new(
        id: &str,
        agent: &str,
        parameters: BTreeMap<String, String>,
        banned: Vec<NodeName>,
        unfences: bool,
    ) -> Device {
        let text = |name: &str| parameters.get(name).map(String::as_str);
        let aliases = text("pcmk_host_map").map(parse_map).unwrap_or_default();
        let aliases: Vec<(NodeName, String)> =
            aliases.into_iter().map(|(host, alias)| (host.into(), alias)).collect();
        let mut hosts = text("pcmk_host_list").map(parse_hosts).unwrap_or_default();
        hosts.extend(aliases.iter().map(|(host, _)| host.clone()));
        Device {
            id: id.to_owned(),
            agent: agent.to_owned(),
            check: host_check(&parameters),
            action_limit: action_limit(&parameters),
            warnings: warnings(id, &parameters),
            hosts,
            aliases,
            banned,
            unfences,
            parameters,
        }
    }

    /// Whether it may be able to fence this node as far as the configuration tells; dynamic ones are asked
    /// when they are used.
    #[must_use]
    pub fn may_fence(&self, target: &str) -> bool {
        self.check != Some(HostCheck::Static) || self.hosts.iter().any(|host| host == target)
    }

    /// Whether this node may use it.
    #[must_use]
    pub fn usable_by(&self, node: &str) -> bool {
        !self.banned.contains(&node.into())
    }

    /// What the device calls the target.
    #[must_use]
    pub fn alias<'a>(&'a self, target: &'a str) -> &'a str {
        let known = self.aliases.iter().find(|(host, _)| host == target);
        known.map_or(target, |(_, alias)| alias)
    }

    /// Milliseconds for one run of an action: its own limit, else what was asked for (rule 4.53.1).
    #[must_use]
    pub fn timeout(&self, action: &str, requested: u64) -> u64 {
        self.duration(&format!("pcmk_{action}_timeout")).unwrap_or(requested)
    }

    /// How often an action is tried in all (rule 4.7.6).
    #[must_use]
    pub fn attempts(&self, action: &str) -> u32 {
        attempts(&self.parameters, action)
    }

    /// The word sent for an action.
    #[must_use]
    pub fn word<'a>(&'a self, action: &'a str) -> &'a str {
        word(&self.parameters, action)
    }

    /// Base and maximum of the delay before off and reboot, in milliseconds (rule 4.54.1).
    #[must_use]
    pub fn delays(&self, target: &str) -> (u64, u64) {
        let base = self.parameters.get("pcmk_delay_base").map_or(0, |text| delay_for(text, target));
        let max = self.duration("pcmk_delay_max").unwrap_or(0);
        if max == 0 { (base, base) } else { (base.min(max), max) }
    }

    /// Stands for waiting until a node's watchdog has fired (rule 4.59.4).
    #[must_use]
    pub fn is_watchdog(&self) -> bool {
        self.agent == WATCHDOG_AGENT
    }

    /// Of the agent and its parameters, without those that only concern other nodes or the moment of its use. Stored
    /// proofs contain it, so it must stay the same in later releases.
    pub fn digest(&self, target: &str) -> String {
        const IGNORED: [&str; 6] = [
            "pcmk_host_list",
            "pcmk_host_map",
            "pcmk_delay_base",
            "pcmk_delay_max",
            "pcmk_action_limit",
            "pcmk_early_fencing",
        ];
        let target = target.to_lowercase();
        let port = if self.may_fence(&target) { self.alias(&target) } else { "" };
        let parameters = self.parameters.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let parameters = parameters.filter(|(name, _)| !IGNORED.contains(name));
        cib::digest::parameters([("#agent", &*self.agent), ("#port", port)].into_iter().chain(parameters))
    }

    fn duration(&self, name: &str) -> Option<u64> {
        self.parameters.get(name).and_then(|text| parse_interval(text))
    }
}

/// The word that a device with these parameters is sent for an action (rule 4.7.2).
#[must_use]
pub fn word<'a>(parameters: &'a BTreeMap<String, String>, action: &'a str) -> &'a str {
    // Pacemaker 2 passes on other words too, but `action=status` would then count as a successful fencing
    let stays_off = action == "reboot" && parameters.get("action").is_some_and(|word| word == "off");
    let usual = if stays_off { "off" } else { action };
    parameters.get(&format!("pcmk_{action}_action")).map_or(usual, String::as_str)
}

/// How often a device with these parameters tries an action in all (rule 4.7.6).
#[must_use]
pub fn attempts(parameters: &BTreeMap<String, String>, action: &str) -> u32 {
    let text = parameters.get(&format!("pcmk_{action}_retries"));
    text.and_then(|text| text.trim().parse().ok()).unwrap_or(2).max(1)
}

/// How the configuration says that targets are found (rule 4.8.2); `None` if the agent decides.
fn host_check(parameters: &BTreeMap<String, String>) -> Option<HostCheck> {
    match parameters.get("pcmk_host_check").map(String::as_str) {
        Some("static-list") => Some(HostCheck::Static),
        Some("dynamic-list") => Some(HostCheck::List),
        Some("status") => Some(HostCheck::Status),
        Some("none") => Some(HostCheck::None),
        _ if ["pcmk_host_list", "pcmk_host_map"].iter().any(|name| parameters.contains_key(*name)) => {
            Some(HostCheck::Static)
        }
        _ => None,
    }
}

/// Simultaneous uses of a device on a node; `None` is unlimited (rule 4.8.1).
#[must_use]
pub fn action_limit(parameters: &BTreeMap<String, String>) -> Option<usize> {
    match parameters.get("pcmk_action_limit").and_then(|text| text.trim().parse::<i64>().ok()) {
        Some(-1) => None,
        Some(limit) if limit > 0 => usize::try_from(limit).ok(),
        _ => Some(1),
    }
}

/// What is wrong with the control parameters, in words.
fn warnings(id: &str, parameters: &BTreeMap<String, String>) -> Vec<String> {
    let mut warnings = Vec::new();
    let text = |name: &str| parameters.get(name).map(|text| text.trim());
    if let Some(check) = text("pcmk_host_check")
        && !matches!(check, "static-list" | "dynamic-list" | "status" | "none")
    {
        warnings.push(format!(
            "{id}: ignoring pcmk_host_check={check}: expected static-list, dynamic-list, status or none"
        ));
    }
    if text("pcmk_host_check") == Some("static-list")
        && ["pcmk_host_list", "pcmk_host_map"].iter().all(|name| text(name).is_none())
    {
        warnings.push(format!("{id}: pcmk_host_check=static-list without a list: it cannot fence any node"));
    }
    if let Some(limit) = text("pcmk_action_limit")
        && !limit.parse::<i64>().is_ok_and(|limit| limit == -1 || limit > 0)
    {
        warnings.push(format!("{id}: pcmk_action_limit={limit} is invalid: using 1"));
    }
    for (name, value) in parameters {
        let timing = name.starts_with("pcmk_") && name.ends_with("_timeout")
            || matches!(name.as_str(), "pcmk_delay_max")
            || name == "pcmk_delay_base" && !value.contains([':', '=']);
        if timing && parse_interval(value.trim()).is_none() {
            warnings.push(format!("{id}: ignoring {name}={value}: invalid duration"));
        }
    }
    let bound = text("pcmk_delay_max").and_then(parse_interval).filter(|max| *max > 0);
    let base = text("pcmk_delay_base").map(longest_delay).unwrap_or(0);
    if let Some(max) = bound
        && base > max
    {
        warnings.push(format!("{id}: pcmk_delay_base is above pcmk_delay_max: every delay is the maximum"));
    }
    if id == WATCHDOG_DEVICE && parameters.contains_key("pcmk_host_map") {
        warnings.push(format!("{id}: a watchdog has no ports: pcmk_host_map is not used"));
    }
    warnings
}

fn longest_delay(text: &str) -> u64 {
    if !text.contains([':', '=']) {
        return parse_interval(text).unwrap_or(0);
    }
    parse_map(text).values().filter_map(|value| parse_interval(value)).max().unwrap_or(0)
}

/// Names from a host list or an agent's output (rule 4.8.4).
#[must_use]
pub fn parse_hosts(text: &str) -> Vec<NodeName> {
    let text = text.replace("\\n", "\n");
    let lines = text.lines().filter(|line| !line.contains("invalid") && !line.contains("variable"));
    let entries = lines.flat_map(|line| line.split(|at: char| at.is_whitespace() || matches!(at, ',' | ';')));
    let prefix = |entry: &str| {
        entry
            .chars()
            .take_while(|at| at.is_ascii_alphanumeric() || matches!(at, '_' | '-' | '.'))
            .collect::<String>()
    };
    entries
        .map(prefix)
        .filter(|name| !name.is_empty() && name != "on" && name != "off")
        .map(NodeName::from)
        .collect()
}

/// The lines a fence agent reads (rules 4.7.3, 4.7.5). `target`: node, and the parameter that carries the
/// device's name for it with that name.
#[must_use]
pub fn agent_input(
    word: &str,
    parameters: &BTreeMap<String, String>,
    target: Option<(&str, Option<(&str, &str)>)>,
) -> Vec<(String, String)> {
    let mut lines = vec![("action".to_owned(), word.to_owned())];
    if let Some((node, port)) = target {
        lines.push(("nodename".to_owned(), node.to_owned()));
        if let Some((parameter, alias)) = port {
            let own = parameters.get(parameter).is_some_and(|value| value != "dynamic");
            if !own {
                lines.push((parameter.to_owned(), alias.to_owned()));
            }
        }
    }
    let port = target.and_then(|(_, port)| port).map(|(parameter, _)| parameter);
    for (name, value) in parameters {
        let dynamic = Some(name.as_str()) == port && value == "dynamic";
        if !is_control(name) && !dynamic {
            lines.push((name.clone(), value.clone()));
        }
    }
    lines
}

/// The parameter that carries the target (rule 4.7.5).
#[must_use]
pub fn port_parameter(device: &Device, metadata: Option<&AgentMetadata>) -> Option<String> {
    if let Some(own) = device.parameters.get("pcmk_host_argument") {
        return (!own.eq_ignore_ascii_case("none")).then(|| own.clone());
    }
    if device.agent == "fence_legacy" {
        return None;
    }
    let lists =
        |name: &str| metadata.is_some_and(|known| known.parameters.iter().any(|one| one.name == name));
    // both are names of one parameter, so a device's own value must not get a rival
    let listed = ["plug", "port"].into_iter().filter(|name| lists(name));
    listed.min_by_key(|name| !device.parameters.contains_key(*name)).map(str::to_owned)
}

fn is_control(name: &str) -> bool {
    name.eq_ignore_ascii_case("action")
        || name.starts_with("pcmk_")
        || name.starts_with("CRM_meta_")
        || matches!(name, "provides" | "stonith-timeout" | "crm_feature_set")
}

/// A device as it was registered.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisteredDevice {
    pub id: String,
    /// File name of the agent.
    pub agent: String,
    pub parameters: BTreeMap<String, String>,
}

impl RegisteredDevice {
    /// As it is used: by any node that hears of it, for whatever its parameters say.
    #[must_use]
    pub fn device(&self) -> Device {
        Device::new(&self.id, &self.agent, self.parameters.clone(), Vec::new(), false)
    }
}

/// One run of a device's agent.
#[must_use]
pub fn agent_run(
    device: &Device,
    metadata: Option<&AgentMetadata>,
    id: OperationId,
    action: &str,
    target: Option<&str>,
    timeout: u64,
) -> FenceRun {
    let port = port_parameter(device, metadata);
    let input_target =
        target.map(|target| (target, port.as_deref().map(|port| (port, device.alias(target)))));
    let word = device.word(action);
    FenceRun {
        id,
        device: device.id.clone(),
        agent: device.agent.clone(),
        action: word.to_owned(),
        target: target.map(str::to_owned),
        input: agent_input(word, &device.parameters, input_target),
        timeout,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn device(parameters: &[(&str, &str)]) -> Device {
        let parameters =
            parameters.iter().map(|(name, value)| (String::from(*name), String::from(*value))).collect();
        Device::new("fence", "fence_x", parameters, vec!["node3".into()], false)
    }

    #[test]
    fn a_static_list_tells_whom_a_device_fences() {
        let device =
            device(&[("pcmk_host_map", "node1:1,2;node2:3"), ("pcmk_delay_base", "node1:5s;node2:7s")]);
        assert!(device.may_fence("NODE1") && !device.may_fence("node3"));
        assert_eq!(device.alias("node1"), "1,2");
        assert_eq!(device.delays("node2"), (7000, 7000));
        assert!(!device.usable_by("Node3"));
    }

    #[test]
    fn host_lists_are_read_leniently() {
        assert_eq!(parse_hosts("node1,on;node2 off\\nx.y-z:9\ninvalid line"), ["node1", "node2", "x.y-z"]);
    }

    #[test]
    fn agents_get_parameters_but_not_control_ones() {
        let device = device(&[("ipaddr", "10.0.0.1"), ("pcmk_host_list", "a"), ("ACTION", "off")]);
        let lines = agent_input("reboot", &device.parameters, Some(("a", Some(("port", "7")))));
        let lines: Vec<String> = lines.iter().map(|(name, value)| format!("{name}={value}")).collect();
        assert_eq!(lines, ["action=reboot", "nodename=a", "port=7", "ipaddr=10.0.0.1"]);
    }

    #[test]
    fn rule_4_7_2_the_parameter_action_can_only_turn_a_reboot_into_off() {
        let words = |parameters: &[(&str, &str)]| {
            ["reboot", "off", "on"].map(|action| device(parameters).word(action).to_owned())
        };
        assert_eq!(words(&[("action", "off")]), ["off", "off", "on"]);
        assert_eq!(words(&[("action", "off"), ("pcmk_reboot_action", "cycle")]), ["cycle", "off", "on"]);
        for ignored in ["reboot", "status", ""] {
            assert_eq!(words(&[("action", ignored)]), ["reboot", "off", "on"]);
        }
    }

    #[test]
    fn mistakes_in_parameters_are_told() {
        let told = |parameters: &[(&str, &str)]| device(parameters).warnings.join("; ");
        assert!(told(&[("pcmk_host_check", "static")]).contains("expected static-list"));
        assert!(told(&[("pcmk_action_limit", "0")]).contains("using 1"));
        assert!(told(&[("pcmk_delay_base", "9s"), ("pcmk_delay_max", "5s")]).contains("the maximum"));
        assert!(told(&[("pcmk_reboot_timeout", "fast")]).contains("invalid duration"));
        assert_eq!(told(&[("pcmk_host_list", "a"), ("pcmk_delay_base", "a:5s;b:7s")]), "");
    }
}
