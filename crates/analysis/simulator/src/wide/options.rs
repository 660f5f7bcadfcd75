//! Draws options from the tables of `cib`. A new option there is drawn without a change here, unless its value is free text.

use cib::options::{
    CLUSTER_OPTIONS, FENCING_PARAMETERS, OPERATION_ATTRIBUTES, OptionInfo, OptionKind,
    RESOURCE_META_ATTRIBUTES,
};
use random::Random;

use super::cluster::{Cluster, Kind, Resource, pairs};

/// Options that no seed sets, with the reason. Those that the cluster writes itself are exempt too.
const EXEMPT: [(&[&str], &str); 9] = [
    (&["agent-values", "accepted-findings", "service-part-of", "service-disk"], "only commands read them"),
    (
        &[
            "unit-guard",
            "service-check",
            "service-check-scope",
            "service-check-timeout",
            "service-check-wait",
            "service-check-grace",
            "package-upgrade-wait",
            "timer-job-wait",
            "service-files",
            "service-files-excluded",
        ],
        "the daemon reads them, not the node; the system tests of units and services have them",
    ),
    (&["fencing-tie-breaker"], "it only delays the fencing of two nodes; tests/rehearsal.rs has it"),
    (&["interlock"], "warn gives up the guarantee that the seeds check"),
    (&["name", "id", "description"], "they only label an operation"),
    (&["fencing-loop-action"], "every node has to return at the end; tests/clusters/health.rs has it"),
    (&["container", "internal_rsc"], "the scheduler sets them for guests and bundles"),
    (
        &["early-fencing", "early-fencing-hurry", "pcmk_early_fencing"],
        "scenarios lack Corosync's timers; tests/clusters/early_fencing.rs has them",
    ),
    (
        &[
            "pcmk_off_action",
            "pcmk_on_action",
            "pcmk_list_action",
            "pcmk_monitor_action",
            "pcmk_status_action",
        ],
        "simulated devices know only the standard commands",
    ),
];

/// Options that need matching hosts or agents, and are drawn with those.
const STRUCTURAL: [&str; 6] =
    ["fencing-watchdog-timeout", "remote-node", "provides", "promotable", "pcmk_host_list", "interval"];

/// The chance of an option in percent, if it is not 2: these decide about recovery.
const FREQUENT: [(u64, &[&str]); 3] = [
    (35, &["on-fail"]),
    (20, &["no-quorum-policy", "clone-max", "promoted-max", "notify", "resource-stickiness"]),
    (
        8,
        &[
            "requires",
            "multiple-active",
            "record-pending",
            "shutdown-lock",
            "fencing-enabled",
            "startup-fencing",
            "failure-timeout",
            "migration-threshold",
            "allow-migrate",
            "interleave",
            "ordered",
            "batch-limit",
            "node-action-limit",
        ],
    ),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Table {
    Cluster,
    Meta,
    Operation,
    Device,
}

/// An option with a value.
pub(super) struct Setting {
    table: Table,
    name: &'static str,
    value: &'static str,
    /// It is set while the cluster runs.
    pub is_late: bool,
    random: Random,
}

pub(super) fn all() -> impl Iterator<Item = (Table, &'static OptionInfo)> {
    let tables = [
        (Table::Cluster, CLUSTER_OPTIONS),
        (Table::Meta, RESOURCE_META_ATTRIBUTES),
        (Table::Operation, OPERATION_ATTRIBUTES),
        (Table::Device, FENCING_PARAMETERS),
    ];
    tables.into_iter().flat_map(|(table, options)| options.iter().map(move |option| (table, option)))
}

pub(super) fn is_exempt(option: &OptionInfo) -> bool {
    option.generated || EXEMPT.iter().any(|(names, _)| names.contains(&option.name))
}

fn values(option: &OptionInfo) -> &'static [&'static str] {
    match (option.name, option.kind) {
        ("cluster-name", _) => &["wide"],
        ("container-attribute-target", _) => &["host"],
        ("remote-addr", _) => &["guest1"],
        ("interval-origin", _) => &["2020-01-01"],
        ("pcmk_host_argument", _) => &["plug", "none"],
        ("pcmk_host_map", _) => &["node1:1"],
        ("pcmk_reboot_action", _) => &["off"],
        ("pcmk_delay_base" | "start-delay" | "transition-delay", _) => &["2s", "10s"],
        (_, OptionKind::Boolean) if option.default == Some("true") => &["false"],
        (_, OptionKind::Boolean) => &["true"],
        (_, OptionKind::Duration | OptionKind::Timeout) => &["10s", "40s", "2min"],
        (_, OptionKind::Integer | OptionKind::NonNegative | OptionKind::Positive) => &["1", "2", "2", "3"],
        (_, OptionKind::Score) => &["1", "2", "200", "INFINITY"],
        (_, OptionKind::Port) => &["3122"],
        (_, OptionKind::Percentage) => &["10%"],
        (_, kind) => kind.words(),
    }
}

/// Each option has its own random numbers, so a new one changes only the seeds that draw it.
pub(super) fn draw(seed: u64) -> Vec<Setting> {
    let free = all().filter(|(_, option)| !is_exempt(option) && !STRUCTURAL.contains(&option.name));
    let setting = |(table, option): (Table, &'static OptionInfo)| {
        let name = option.name;
        let mut random =
            Random::new(name.bytes().fold(seed, |sum, byte| Random::new(sum).draw() ^ u64::from(byte)));
        let percent =
            FREQUENT.iter().find(|(_, names)| names.contains(&name)).map_or(2, |(percent, _)| *percent);
        let value = *random.pick(values(option))?;
        // two rename the instances of a clone, which makes them other resources; the third needs a constraint with it
        let is_late =
            random.chance(20) && !matches!(name, "globally-unique" | "clone-node-max" | "symmetric-cluster");
        random.chance(percent).then_some(Setting { table, name, value, is_late, random })
    };
    free.filter_map(setting).collect()
}

impl Setting {
    /// Whether `check constraints` still holds with it.
    pub fn keeps_constraints(&self) -> bool {
        const HARMLESS: [&str; 8] = [
            "concurrent-fencing",
            "failure-timeout",
            "interleave",
            "migration-threshold",
            "notify",
            "priority-fencing-delay",
            "resource-stickiness",
            "transition-delay",
        ];
        HARMLESS.contains(&self.name)
            || self.name == "no-quorum-policy" && self.value != "ignore" && !self.is_late
    }

    /// Sets it, and returns the statement that does. Nothing if the cluster has no resource that it fits.
    pub fn apply(self, cluster: &mut Cluster) -> Option<String> {
        let Setting { table, name, value, mut random, .. } = self;
        if table == Table::Cluster || name == "record-pending" {
            if name == "symmetric-cluster" {
                cluster.statements.push("location anywhere /./ rule 0: defined #uname".to_owned());
            }
            let keyword = if table == Table::Cluster { "property" } else { "op_defaults" };
            cluster.statements.push(format!("{keyword} {name}={value}"));
            return cluster.statements.last().cloned();
        }
        if value == "unfencing" && cluster.resources.iter().all(|it| !it.meta.contains_key("provides")) {
            return None;
        }
        let resource = cluster.pick(&mut random, |resource| fits(table, name, value, resource))?;
        let set = match table {
            Table::Device => &mut resource.params,
            Table::Operation => {
                let is_general = matches!(name, "on-fail" | "timeout") && random.chance(60);
                let action = if is_general { random.word(&resource.actions()) } else { "monitor" };
                if resource.operations.iter().all(|(known, _)| *known != action) {
                    resource.operations.push((action, pairs(&[("interval", "0")])));
                }
                if name == "role" {
                    resource.operations.push((action, pairs(&[("interval", "23s")])));
                }
                &mut resource.operations.iter_mut().rfind(|(known, _)| *known == action)?.1
            }
            Table::Meta | Table::Cluster => &mut resource.meta,
        };
        // the schema allows only one of these
        let exclusive = ["start-delay", "interval-origin"];
        if exclusive.contains(&name) && exclusive.iter().any(|it| set.contains_key(it)) {
            return None;
        }
        set.insert(name, value.to_owned());
        Some(resource.statement())
    }
}

fn fits(table: Table, name: &str, value: &str, resource: &Resource) -> bool {
    let kind = resource.kind;
    match (table, name) {
        // simulated devices list only cluster nodes
        (Table::Device, _) if value == "dynamic-list" => resource
            .params
            .get("pcmk_host_list")
            .is_some_and(|list| list.split(',').all(|host| host.starts_with("node"))),
        (Table::Device, _) => kind == Kind::Device,
        (Table::Operation, _) | (_, "allow-migrate") => kind == Kind::Service,
        (_, "collocated") => kind == Kind::Group,
        (_, "notify" | "globally-unique" | "interleave" | "ordered") => kind == Kind::Clone,
        _ if name.starts_with("clone-") => kind == Kind::Clone,
        _ if name.starts_with("promoted-") => resource.meta.contains_key("promotable"),
        _ if name.starts_with("remote-") => resource.meta.contains_key("remote-node"),
        _ => matches!(kind, Kind::Service | Kind::Group | Kind::Clone),
    }
}
