//! How each node can be fenced, when that was last proven, and what is missing.

use api::Fencing;
use change::Configuration;
use cluster::fencing::outlook::{NodeOutlook, Way, outlook};
use commands::fencing::record::{self, CHECKED, Proof, Unproven};
use commands::fencing::{Fences, history};
use view::findings::fencing::gaps;
use view::status::{ResourceStatus, Status};
use view::why::Manager;

/// How the nodes of one CIB can be fenced.
pub struct Overview<'a> {
    configuration: &'a Configuration,
    cib: &'a cib::Cib,
    fences: Fences,
    nodes: Vec<String>,
    /// Fencing is enabled.
    enabled: bool,
    /// The name of the option that says so.
    option: &'static str,
    /// Watchdogs count as a way to fence.
    watchdog: bool,
    /// Only Systole records the tests.
    pub manager: Manager,
    /// This host is one of the nodes.
    pub is_local: bool,
}

impl<'a> Overview<'a> {
    /// Reads the devices; `cib` is the typed form of the configuration.
    pub fn of(configuration: &'a Configuration, cib: &'a cib::Cib) -> Overview<'a> {
        let now = commands::clock::now();
        let effective = cib.cluster_options(&cib::rule::RuleInput::at(now));
        let option = effective.name_in_use("fencing-enabled");
        let options = effective.options;
        Overview {
            configuration,
            cib,
            fences: Fences::of_cib(cib),
            nodes: configuration.node_names(),
            enabled: options.fencing_enabled,
            option,
            watchdog: options.fencing_watchdog_timeout != 0,
            manager: Manager::Systole,
            is_local: true,
        }
    }

    /// What an administrator must be told: nothing if every node can be fenced.
    pub fn warnings(&self) -> Vec<String> {
        gaps(self.configuration, self.cib, commands::clock::now().into(), self.manager)
    }

    /// What is wrong with single devices.
    pub fn device_warnings(&self) -> &[String] {
        self.fences.devices.warnings()
    }

    /// The devices that are skipped for a node after a false success.
    pub fn distrusted(&self, node: &str) -> Vec<String> {
        self.fences.devices.distrusted(node).into_iter().collect()
    }

    /// Whether the latest attempt to fence some node failed, or a device is distrusted.
    pub fn has_failed(&self, history: &[Fencing]) -> bool {
        outlook(&self.fences.devices, &self.nodes, self.watchdog).iter().any(|one| {
            commands::health::failures(self.configuration, self.cib, history, one).is_some()
                || !self.distrusted(&one.node).is_empty()
        })
    }

    /// The newest proof that the node can be fenced.
    pub fn proven(&self, node: &str, history: &[Fencing]) -> Result<Proof, Unproven> {
        record::proven(self.configuration, &self.fences.devices, node, history)
    }

    /// For programs; `proven` is in seconds since 1970.
    pub fn json(&self, history: &[Fencing]) -> serde_json::Value {
        let node = |one: NodeOutlook| {
            let levels: Vec<_> = one.ways.iter().map(|way| &way.devices).collect();
            let digests: Vec<_> =
                levels.iter().map(|ids| self.fences.devices.digest(&one.node, ids)).collect();
            let proven = self.proven(&one.node, history).ok().map(|proof| proof.at);
            serde_json::json!({
                "node": one.node, "levels": levels, "digests": digests, "proven": proven, "missing": one.missing,
                "distrusted": self.distrusted(&one.node)
            })
        };
        let nodes: Vec<_> =
            outlook(&self.fences.devices, &self.nodes, self.watchdog).into_iter().map(node).collect();
        serde_json::json!({"enabled": self.enabled, "nodes": nodes, "warnings": self.warnings()})
    }

    /// The lines of the section "Fencing"; `status` tells which devices are monitored, `history` what was done
    /// as far as the cluster knows.
    pub fn lines(&self, status: &Status, history: &[Fencing]) -> Vec<String> {
        let running = running_devices(status);
        let mut lines = vec!["Fencing:".to_owned()];
        if !self.enabled {
            lines.push(format!(
                "  * turned off ({}=false): a lost node may keep running its resources",
                self.option
            ));
        }
        for one in outlook(&self.fences.devices, &self.nodes, self.watchdog) {
            lines.push(format!("  * {}: {}", one.node, ways(&one, &running)));
            lines.extend(history::trouble(history, &one.node).map(|text| format!("    * {text}")));
            lines.extend(history::last_cause(history, &one.node).map(|text| format!("    * {text}")));
            lines.extend(
                (self.manager == Manager::Systole).then(|| format!("    * {}", proofs(self, &one, history))),
            );
            lines.extend(one.missing.iter().map(|text| format!("    * missing: {text}")));
        }
        let devices = &self.fences.devices;
        for device in
            devices.devices.iter().filter(|device| self.is_local && !self.fences.is_installed(device))
        {
            lines.push(format!(
                "  * missing: the agent {} of {} is not installed on this host",
                device.agent, device.id
            ));
        }
        lines.extend(devices.warnings().iter().map(|text| format!("  * {text}")));
        lines
    }
}

/// Fence devices that are monitored, with where.
fn running_devices(status: &Status) -> Vec<(String, String)> {
    let running = status.resources.iter().filter_map(|resource| match resource {
        ResourceStatus::Primitive(it) if it.agent.starts_with("stonith:") => {
            let node = it.nodes.first()?;
            Some((it.common.id.clone(), node.name.clone()))
        }
        _ => None,
    });
    running.collect()
}

fn ways(one: &NodeOutlook, running: &[(String, String)]) -> String {
    if one.ways.is_empty() {
        return "CANNOT BE FENCED".to_owned();
    }
    let device = |id: &String| match running.iter().find(|(known, _)| known == id) {
        Some((_, node)) => format!("{id} (checked on {node})"),
        None if id == cluster::fencing::WATCHDOG_DEVICE => "its own watchdog".to_owned(),
        None => format!("{id} (not monitored)"),
    };
    let way = |way: &Way| {
        let devices: Vec<String> = way.devices.iter().map(device).collect();
        let ask = if way.ask { ", if the device lists it" } else { "" };
        format!("{}{ask}", devices.join(" and "))
    };
    let all: Vec<String> = one.ways.iter().map(way).collect();
    format!("by {}", all.join(", else by "))
}

fn proofs(overview: &Overview<'_>, one: &NodeOutlook, history: &[Fencing]) -> String {
    let text = |proof: Proof| format!("{} ({})", commands::clock::ctime(proof.at), proof.how);
    let proven = overview.proven(&one.node, history);
    let checked = record::read(overview.configuration, &one.node, CHECKED);
    let suspected = Vec::from_iter(overview.fences.devices.suspected(&one.node));
    match (proven, checked) {
        (Ok(proven), _) => format!("tested at {}", text(proven)),
        (Err(Unproven::DevicesChanged), _) => {
            format!(
                "not tested since its devices were changed: 'systole fence test {}'",
                api::shell_word(&one.node)
            )
        }
        (Err(Unproven::Failed), _) if overview.distrusted(&one.node).is_empty() && !suspected.is_empty() => {
            cluster::fencing::distrust::suspicion(&one.node, &suspected.join(" and "))
        }
        (Err(Unproven::Failed), _) => "its last test or fencing FAILED".to_owned(),
        (Err(Unproven::Never), Some(checked)) => {
            format!("never tested; its devices answered at {}", text(checked))
        }
        (Err(Unproven::Never), None) => {
            format!("never tested: 'systole fence test {}'", api::shell_word(&one.node))
        }
    }
}
