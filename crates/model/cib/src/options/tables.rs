//! Tables of everything that can be set by name: cluster options, resource meta-attributes,
//! operation attributes, control parameters of fence devices. One source for checks, defaults,
//! completion, help texts and "did you mean".

/// What values an option takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionKind {
    Boolean,
    /// An interval specification, not negative.
    Duration,
    /// A number with a time unit; some options give a meaning to negative ones.
    Timeout,
    /// An integer or ±INFINITY.
    Integer,
    NonNegative,
    /// A network port.
    Port,
    /// A positive integer or INFINITY.
    Positive,
    Percentage,
    Score,
    Text,
    Version,
    /// One of these words, exactly.
    Select(&'static [&'static str]),
    /// One of these words in any case.
    SelectIgnoringCase(&'static [&'static str]),
}

impl OptionKind {
    /// Type name used in metadata.
    pub fn name(self) -> &'static str {
        match self {
            OptionKind::Boolean => "boolean",
            OptionKind::Duration => "duration",
            OptionKind::Timeout => "timeout",
            OptionKind::Integer => "integer",
            OptionKind::NonNegative => "nonnegative_integer",
            OptionKind::Port => "port",
            OptionKind::Percentage => "percentage",
            OptionKind::Positive | OptionKind::Score => "score",
            OptionKind::Text => "string",
            OptionKind::Version => "version",
            OptionKind::Select(_) | OptionKind::SelectIgnoringCase(_) => "select",
        }
    }

    /// What a value should look like, if `value` does not; nothing if it does.
    pub fn expects(self, value: &str) -> Option<String> {
        (!self.is_read_as_meant(value)).then(|| self.wanted())
    }

    /// What values look like.
    pub(super) fn wanted(self) -> String {
        let words = match self {
            OptionKind::Boolean => {
                "a pacemaker boolean value: '0', '1', 'false', 'n', 'no', 'off', 'on', 'true', 'y', 'yes'"
            }
            OptionKind::Duration | OptionKind::Timeout => "time interval (e.g. 1, 2s, 3m, 4h, ...)",
            OptionKind::Integer | OptionKind::Score => "an integer or INFINITY or -INFINITY",
            OptionKind::NonNegative | OptionKind::Port => "a non-negative integer",
            OptionKind::Positive => "a positive integer or INFINITY",
            OptionKind::Percentage => "a non-negative integer followed by '%' (e.g. 0%, 50%, 200%, ...)",
            OptionKind::Select(words) | OptionKind::SelectIgnoringCase(words) => {
                let mut words: Vec<String> = words.iter().map(|word| format!("'{word}'")).collect();
                words.sort();
                return words.join(", ");
            }
            OptionKind::Text | OptionKind::Version => "text",
        };
        words.to_owned()
    }

    /// The words of a choice.
    pub fn words(self) -> &'static [&'static str] {
        match self {
            OptionKind::Select(words) | OptionKind::SelectIgnoringCase(words) => words,
            _ => &[],
        }
    }
}

/// One option.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OptionInfo {
    pub name: &'static str,
    /// Older names that are still understood.
    pub legacy: &'static [&'static str],
    pub kind: OptionKind,
    /// Value when unset; `None` if there is none.
    pub default: Option<&'static str>,
    /// One line for lists.
    pub description: &'static str,
    /// More words; may be empty.
    pub details: &'static str,
    /// Rarely of use.
    pub advanced: bool,
    /// Written by the cluster itself.
    pub generated: bool,
    /// Will go away.
    pub deprecated: bool,
}

const fn option(
    name: &'static str,
    kind: OptionKind,
    default: &'static str,
    description: &'static str,
) -> OptionInfo {
    OptionInfo {
        name,
        legacy: &[],
        kind,
        default: Some(default),
        description,
        details: "",
        advanced: false,
        generated: false,
        deprecated: false,
    }
}

impl OptionInfo {
    /// Type name used in metadata.
    pub fn kind_name(&self) -> &'static str {
        self.kind.name()
    }

    const fn legacy(self, legacy: &'static [&'static str]) -> OptionInfo {
        OptionInfo { legacy, ..self }
    }

    const fn details(self, details: &'static str) -> OptionInfo {
        OptionInfo { details, ..self }
    }

    const fn advanced(self) -> OptionInfo {
        OptionInfo { advanced: true, ..self }
    }

    const fn generated(self) -> OptionInfo {
        OptionInfo { generated: true, default: None, ..self }
    }

    const fn deprecated(self) -> OptionInfo {
        OptionInfo { deprecated: true, ..self }
    }

    const fn no_default(self) -> OptionInfo {
        OptionInfo { default: None, ..self }
    }
}

use OptionKind::*;

/// Cluster options, by name of the property.
pub static CLUSTER_OPTIONS: &[OptionInfo] = &[
    option("dc-version", Version, "", "Version of the software on the DC")
        .details("Set by the cluster, for diagnostics.")
        .generated(),
    option("cluster-infrastructure", Text, "", "Messaging layer in use").details("Set by the cluster, for information.").generated(),
    option("cluster-name", Text, "", "Name of the cluster")
        .details("Free text. Available to rules as node attribute #cluster-name.")
        .no_default(),
    option("dc-deadtime", Duration, "20s", "How long a starting node waits for others")
        .details("Raise it for slow or busy networks and nodes that start at very different times."),
    option("cluster-recheck-interval", Duration, "15min", "How often the cluster rechecks its state when nothing happens")
        .details("The cluster reacts to events and to date rules on its own, so this is only a fallback; 0 disables it."),
    option("fencing-reaction", Select(&["stop", "panic"]), "stop", "What a node does when it learns that it was fenced but still runs")
        .legacy(&["fence-reaction"])
        .details("stop leaves the cluster at once; panic restarts or powers off the machine at once."),
    option("election-timeout", Duration, "2min", "No effect: the DC is chosen without an election").advanced(),
    option("shutdown-escalation", Duration, "20min", "How long a clean shutdown may take before the node exits anyway").advanced(),
    option("join-integration-timeout", Duration, "3min", "How long joining nodes have to answer").legacy(&["crmd-integration-timeout"]).advanced(),
    option("join-finalization-timeout", Duration, "30min", "How long joining nodes have to finish").legacy(&["crmd-finalization-timeout"]).advanced(),
    option("transition-delay", Duration, "0s", "Delay before a transition, to let related events arrive")
        .legacy(&["crmd-transition-delay"])
        .details("Delays every recovery by this much. Only useful with event storms.")
        .advanced(),
    option("fencing-watchdog-timeout", Timeout, "0", "How long to wait before assuming that a lost node's watchdog has reset it")
        .legacy(&["stonith-watchdog-timeout"])
        .details("0 turns watchdog fencing off. A negative value means twice the watchdog timeout of the host. With a watchdog daemon running without disks, unseen nodes count as fenced after this time."),
    option("fencing-max-attempts", Positive, "10", "How many times fencing a target may fail before the cluster stops retrying immediately").legacy(&["stonith-max-attempts"]),
    option("agent-values", Text, "", "Further node attributes, properties and location constraints that agents write")
        .details("A list of names, each with at most one *. 'systole apply' and 'systole undo' leave their values alone.").no_default(),
    option("fencing-loop-action", SelectIgnoringCase(&["report", "keep-out"]), "report", "What to do with a node that is fenced twice in a row for the same cause right after joining")
        .details("keep-out: it may not join again until 'pcs stonith history cleanup NODE'."),
    option("fencing-tie-breaker", Boolean, "false", "Let exactly one of two nodes survive a split")
        .details("The node that serves less waits for priority-fencing-delay, or 5 s, before it fences. A node without its clients' link waits longer. With a third vote, neither waits. 'systole cluster init' and 'systole fence setup' turn it on."),
    option("early-fencing", SelectIgnoringCase(&["no", "if-off"]), "no", "Query a silent host's power state before Corosync declares it lost")
        .details("if-off: a silent host counts as fenced if its power switch or BMC reports that it is off, and recovery after a reboot begins as soon as the host is off. Needs 'systole fence test NODE' for each node."),
    option("early-fencing-hurry", Boolean, "false", "End Corosync's wait for a host that early fencing found off")
        .details("Makes recovery from a power loss independent of the token. Needs early-fencing=if-off, and has no effect with watchdogs or DLM."),
    option("interlock", SelectIgnoringCase(&["warn", "enforce"]), "enforce", "Whether a start needs proof that the resource is absent everywhere else")
        .details("enforce: a start, promotion or migration without that proof is refused, and the cluster probes or fences to obtain it. warn: it runs, and an event names the missing proof."),
    option("load-threshold", Percentage, "80%", "CPU load above which a node runs fewer operations in parallel"),
    option("node-action-limit", Integer, "0", "Maximum number of parallel operations on a node").details("0 means twice the number of processor cores."),
    option("no-quorum-policy", SelectIgnoringCase(&["stop", "freeze", "ignore", "demote", "fence", "suicide"]), "stop", "What to do in a partition without quorum")
        .details("stop: stop everything. freeze: keep active resources running, recover nothing from lost nodes. ignore: continue as with quorum. demote: demote promoted instances, stop the rest. fence: fence all nodes of the partition."),
    option("shutdown-lock", Boolean, "false", "Lock resources to a node that is shut down cleanly")
        .details("Resources that were active on a node when it was shut down cleanly are started again only there, until the limit passes or the lock is cleared."),
    option("shutdown-lock-limit", Duration, "0", "How long a shutdown lock lasts").details("0 means until the node is back."),
    option("enable-acl", Boolean, "false", "Enforce access control lists"),
    option("symmetric-cluster", Boolean, "true", "Whether resources may run on any node by default"),
    option("maintenance-mode", Boolean, "false", "Put the whole cluster in maintenance mode")
        .details("Nothing is started, stopped or monitored until this is false again."),
    option("start-failure-is-fatal", Boolean, "true", "One failed start bans a resource from the node")
        .details("If false, the fail count and migration-threshold decide."),
    option("enable-startup-probes", Boolean, "true", "Probe for resources that are already active when a node joins").deprecated(),
    option("fencing-enabled", Boolean, "true", "Fence nodes that cannot be trusted")
        .legacy(&["stonith-enabled"])
        .details("Turning it off puts data at risk: a lost node is then only assumed to be dead.")
        .advanced(),
    option("fencing-action", Select(&["reboot", "off"]), "reboot", "What fencing does to a node").legacy(&["stonith-action"]),
    option("fencing-timeout", Duration, "60s", "Default timeout for fence actions").legacy(&["stonith-timeout"]),
    option("have-watchdog", Boolean, "false", "Whether watchdog fencing is available").details("Set by the cluster."). advanced().generated_with_default("false"),
    option("concurrent-fencing", Boolean, "true", "Fence several nodes in parallel").deprecated(),
    option("startup-fencing", Boolean, "true", "Fence nodes that have never been seen")
        .details("Turning it off is only safe when it is certain that unseen nodes run nothing.")
        .advanced(),
    option("priority-fencing-delay", Duration, "0", "Extra delay for fencing the node that runs the more important resources")
        .details("Lets the partition with the higher priority win a fence race. Set it well above the devices' random delays."),
    option("node-pending-timeout", Duration, "0", "How long a node may be a member without its cluster process before it is fenced").details("0 means no timeout."),
    option("fence-remote-without-quorum", Boolean, "false", "Allow fencing of remote nodes without quorum"),
    option("cluster-delay", Duration, "60s", "Maximum network round-trip time").details("Added to timeouts of operations that run on other nodes."),
    option("batch-limit", Integer, "0", "Maximum number of parallel operations in the cluster").details("0 adapts to the load, a negative value means no limit."),
    option("migration-limit", Integer, "-1", "Maximum number of parallel live migrations on a node").details("A negative value means no limit."),
    option("stop-all-resources", Boolean, "false", "Stop all resources"),
    option("stop-removed-resources", Boolean, "true", "Stop resources that are no longer configured").legacy(&["stop-orphan-resources"]).deprecated(),
    option("cancel-removed-actions", Boolean, "true", "Cancel recurring operations that are no longer configured").legacy(&["stop-orphan-actions"]).deprecated(),
    option("pe-error-series-max", Integer, "-1", "How many scheduler inputs with errors to keep").details("0 keeps none, a negative value all."),
    option("pe-warn-series-max", Integer, "5000", "How many scheduler inputs with warnings to keep").details("0 keeps none, a negative value all."),
    option("pe-input-series-max", Integer, "4000", "How many other scheduler inputs to keep").details("0 keeps none, a negative value all."),
    option("node-health-strategy", SelectIgnoringCase(&["none", "migrate-on-red", "only-green", "progressive", "custom"]), "none", "How node health affects resource placement")
        .details("Health is in node attributes whose names begin with #health: red, yellow, green or a score."),
    option("node-health-base", Score, "0", "Score that a node has before health attributes are added").details("Only with the strategy progressive."),
    option("node-health-green", Score, "0", "Score for green").details("Only with the strategies progressive and custom."),
    option("node-health-yellow", Score, "0", "Score for yellow").details("Only with the strategies progressive and custom."),
    option("node-health-red", Score, "-INFINITY", "Score for red").details("Only with the strategies progressive and custom."),
    option("placement-strategy", SelectIgnoringCase(&["default", "utilization", "minimal", "balanced"]), "default", "How utilization and load decide placement")
        .details("default: by number of resources. utilization: only nodes with enough capacity. minimal: as few nodes as possible. balanced: evenly by free capacity."),
    option("cluster-ipc-limit", NonNegative, "500", "Maximum number of queued messages before a client is disconnected").deprecated(),
];

impl OptionInfo {
    const fn generated_with_default(self, default: &'static str) -> OptionInfo {
        OptionInfo { generated: true, default: Some(default), ..self }
    }
}

/// Meta-attributes of resources of all kinds.
pub static RESOURCE_META_ATTRIBUTES: &[OptionInfo] = &[
    option("priority", Score, "0", "Importance when not all resources can run")
        .details("Resources of lower priority are stopped first to keep those of higher priority."),
    option("critical", Boolean, "true", "Default of influence for colocations of this resource")
        .details("If false, others are not moved to keep this resource running."),
    option("fast-detection", Boolean, "false", "Run the monitor as soon as the service appears to have failed")
        .details("Watches its main processes, systemd unit, address or mount. Needs a recurring monitor. A restart by hand is then seen as a failure."),
    option("unit-guard", Boolean, "false", "Let only the cluster start the systemd unit")
        .details("On each node, systemd skips every other start, also at boot. 'systole service unguard' lifts that on one host."),
    option("service-check", Text, "", "How to ask the service of a systemd unit as a client would").no_default()
        .details("An HTTP or HTTPS URL, tcp:PORT or script:NAME. A start waits for it, and three failures in a row are a failed monitor."),
    option("service-check-scope", SelectIgnoringCase(&["unit", "group"]), "unit", "Whether the service check judges only its unit, or the units of its group")
        .details("With group, the last unit's start waits for the check, and a failure restarts all units. 'systole service add' and 'systole service check' set it for several units."),
    option("service-check-timeout", Duration, "3s", "How long the service check waits for an answer"),
    option("service-check-wait", Duration, "60s", "How long a start waits for the service check to pass")
        .details("The start's timeout also limits it."),
    option("service-check-grace", Duration, "3s", "How long a service that does not answer its check may take to stop")
        .details("Its processes are then killed. The stop's timeout also limits it."),
    option("package-upgrade-wait", Duration, "5min", "How long recovery waits for a systemd unit that a package upgrade has stopped")
        .details("A crash is recovered at once. 0 turns the wait off."),
    option("timer-job-wait", Duration, "", "How long the stop of a systemd timer waits for its job, before it stops the job").no_default()
        .details("Without it, the job is left running. The stop's timeout also limits it."),
    option("service-disk", Text, "", "The service for which 'systole disk add' has made this resource").no_default(),
    option("service-part-of", Text, "", "The service that this unit was added with, and is removed with").no_default(),
    option("service-files", Text, "", "Further configuration files and directories of this service").no_default()
        .details("A list of paths, which 'systole service files' changes. The cluster's decisions do not depend on it."),
    option("service-files-excluded", Text, "", "Files and directories that are neither compared nor copied").no_default(),
    option("accepted-findings", Text, "", "Findings that are intended for this resource").no_default()
        .details("A list of the keys that 'systole verify' and 'systole doctor' show. The cluster's decisions do not depend on it."),
    option(
        "target-role",
        SelectIgnoringCase(&["Stopped", "Started", "Unpromoted", "Promoted"]),
        "Started",
        "Highest role the cluster may give the resource",
    ),
    option("is-managed", Boolean, "true", "Whether the cluster may start and stop the resource"),
    option("maintenance", Boolean, "false", "Put the resource in maintenance mode, which also pauses its monitors"),
    option("resource-stickiness", Score, "", "Preference for staying where it is")
        .details("Default 1 for instances of clones and 0 for others.")
        .no_default(),
    option(
        "requires",
        Select(&["nothing", "quorum", "fencing", "unfencing"]),
        "",
        "Conditions for starting the resource",
    )
    .details("The default depends on the kind of resource and on whether fencing is enabled.")
    .no_default(),
    option(
        "migration-threshold",
        Score,
        "INFINITY",
        "Failures on a node after which the resource must leave it",
    )
    .details("0 means never."),
    option("failure-timeout", Duration, "0", "Time after which failures expire")
        .details("0 means never."),
    option(
        "multiple-active",
        Select(&["block", "stop_only", "stop_start", "stop_unexpected"]),
        "stop_start",
        "What to do when the resource is active on several nodes",
    ),
    option("allow-migrate", Boolean, "", "Use live migration if the agent supports it")
        .details("Default true for remote node connections and false for others.")
        .no_default(),
    option("allow-unhealthy-nodes", Boolean, "false", "Let the resource run where node health forbids it"),
    option(
        "container-attribute-target",
        Text,
        "",
        "Where node attributes of a guest or bundle node are read",
    )
    .details("host reads them from the node that runs the container.")
    .no_default(),
    option("remote-node", Text, "", "Name of the guest node that this resource launches").no_default(),
    option("remote-addr", Text, "", "Address of the guest node")
        .details("The default is the name of the guest node.")
        .no_default(),
    option("remote-port", Port, "3121", "Port of the guest node"),
    option("remote-connect-timeout", Timeout, "60s", "Timeout for connecting to the guest node"),
    option("remote-allow-migrate", Boolean, "true", "Whether the connection to the guest node may be live-migrated"),
    option("provides", Text, "", "unfencing: this device must unfence a node before the node can be used")
        .no_default(),
    option("notify", Boolean, "false", "Notify the agent before and after actions on other instances"),
    option("clone-max", NonNegative, "", "Number of instances")
        .details("The default is the number of nodes.")
        .no_default(),
    option("clone-node-max", NonNegative, "1", "Maximum number of instances on a node"),
    option(
        "clone-min",
        NonNegative,
        "0",
        "Instances that must run before dependent resources may start",
    ),
    option("globally-unique", Boolean, "false", "Whether each instance is different")
        .details("The default is true if clone-node-max is greater than 1."),
    option("ordered", Boolean, "false", "Start instances one after the other")
        .details("For groups the default is true."),
    option("interleave", Boolean, "false", "Order and place instances with those on the same node only"),
    option("promotable", Boolean, "false", "Whether instances can be promoted"),
    option("promoted-max", NonNegative, "1", "Maximum number of promoted instances").legacy(&["master-max"]),
    option("promoted-node-max", NonNegative, "1", "Maximum number of promoted instances on a node")
        .legacy(&["master-node-max"]),
    option("collocated", Boolean, "true", "Keep the members of a group on one node").deprecated(),
    option("container", Text, "", "Resource that launches this one").no_default().advanced(),
    option("internal_rsc", Boolean, "", "Hide the resource").no_default().advanced(),
];

/// Attributes of operations, as XML attributes or meta-attributes.
pub static OPERATION_ATTRIBUTES: &[OptionInfo] = &[
    option("name", Text, "", "Action").no_default(),
    option("interval", Duration, "0", "How often it runs").details("0 means when needed."),
    option("timeout", Timeout, "20s", "Timeout of the operation"),
    option(
        "on-fail",
        Select(&["ignore", "block", "demote", "stop", "restart", "standby", "fence", "restart-container"]),
        "",
        "What to do when it fails",
    )
    .details("The default is restart; for stop it is fence, or block if fencing is disabled.")
    .no_default(),
    option(
        "role",
        SelectIgnoringCase(&["Stopped", "Started", "Unpromoted", "Promoted", "Slave", "Master"]),
        "",
        "Run it only in this role",
    )
    .no_default(),
    option("enabled", Boolean, "true", "If false, it does not run"),
    option("start-delay", Timeout, "0", "Wait this long before the first run"),
    option("interval-origin", Text, "", "Date from which intervals count").no_default(),
    option("record-pending", Boolean, "true", "Record it when it starts, not only when it ends"),
    option("description", Text, "", "Free text").no_default(),
    option("id", Text, "", "ID").no_default(),
];

/// Control parameters that every fence device has.
pub static FENCING_PARAMETERS: &[OptionInfo] = &[
    option("pcmk_host_argument", Text, "", "Agent parameter that carries the target")
        .details("The default is port or plug, whichever the agent has. none leaves it out.")
        .no_default()
        .advanced(),
    option("pcmk_host_map", Text, "", "Mapping of node names to the device's ports").details("For example node1:1;node2:2,3 for node1 on outlet 1 and node2 on outlets 2 and 3.").no_default(),
    option("pcmk_host_list", Text, "", "Nodes that the device can fence").details("Needed unless the device can list its targets.").no_default(),
    option("pcmk_host_check", Select(&["dynamic-list", "static-list", "status", "none"]), "", "How to find out which nodes the device can fence")
        .details("static-list if a list or map is given, else dynamic-list or status if the agent can, else none (it can fence any).")
        .no_default(),
    option("pcmk_delay_max", Duration, "0s", "Maximum delay before a node is fenced").details("The delay is chosen at random between pcmk_delay_base and this."),
    option("pcmk_delay_base", Text, "0s", "Delay before a node is fenced").details("One value, or one for each node: node1:5s;node2:0."),
    option("pcmk_action_limit", Integer, "1", "Maximum number of parallel actions on the device").details("-1 means no limit."),
    option("pcmk_early_fencing", Boolean, "", "Whether early fencing trusts the device when it reports that a host is off")
        .details("By default only power switches and BMCs are trusted. Never set it for virtual machines that migrate.")
        .no_default(),
    action_word("pcmk_reboot_action", "reboot", "Command sent for reboot"),
    action_timeout("pcmk_reboot_timeout", "Timeout for reboot"),
    action_retries("pcmk_reboot_retries", "Maximum attempts for reboot"),
    action_word("pcmk_off_action", "off", "Command sent for off"),
    action_timeout("pcmk_off_timeout", "Timeout for off"),
    action_retries("pcmk_off_retries", "Maximum attempts for off"),
    action_word("pcmk_on_action", "on", "Command sent for on"),
    action_timeout("pcmk_on_timeout", "Timeout for on"),
    action_retries("pcmk_on_retries", "Maximum attempts for on"),
    action_word("pcmk_list_action", "list", "Command sent for list"),
    action_timeout("pcmk_list_timeout", "Timeout for list"),
    action_retries("pcmk_list_retries", "Maximum attempts for list"),
    action_word("pcmk_monitor_action", "monitor", "Command sent for monitor"),
    action_timeout("pcmk_monitor_timeout", "Timeout for monitor"),
    action_retries("pcmk_monitor_retries", "Maximum attempts for monitor"),
    action_word("pcmk_status_action", "status", "Command sent for status"),
    action_timeout("pcmk_status_timeout", "Timeout for status"),
    action_retries("pcmk_status_retries", "Maximum attempts for status"),
];

const fn action_word(name: &'static str, default: &'static str, description: &'static str) -> OptionInfo {
    option(name, Text, default, description).details("For devices that use a different command.").advanced()
}

const fn action_timeout(name: &'static str, description: &'static str) -> OptionInfo {
    option(name, Timeout, "60s", description).details("Overrides fencing-timeout.").advanced()
}

const fn action_retries(name: &'static str, description: &'static str) -> OptionInfo {
    option(name, Integer, "2", description).details("Retries stop when the timeout expires.").advanced()
}

/// The entry of `table` with this name or alias.
pub fn find(table: &'static [OptionInfo], name: &str) -> Option<&'static OptionInfo> {
    table
        .iter()
        .find(|info| info.name == name)
        .or_else(|| table.iter().find(|info| info.legacy.contains(&name)))
}

/// The name in `table` (an older one too) that is most like `name`, if it is like enough to be a slip of the finger.
pub fn did_you_mean(table: &'static [OptionInfo], name: &str) -> Option<&'static str> {
    let names = table.iter().flat_map(|info| std::iter::once(info.name).chain(info.legacy.iter().copied()));
    closest(names, name)
}

/// The candidate that is most like `name`, if it is like enough to be a slip of the finger.
pub fn closest<'c>(candidates: impl IntoIterator<Item = &'c str>, name: &str) -> Option<&'c str> {
    let plain = |text: &str| text.to_ascii_lowercase().replace('_', "-");
    let wanted = plain(name);
    let allowed = (wanted.chars().count() / 3).clamp(1, 4);
    candidates
        .into_iter()
        .map(|candidate| (strsim::damerau_levenshtein(&wanted, &plain(candidate)), candidate))
        .filter(|(distance, _)| *distance <= allowed)
        .min()
        .map(|(_, candidate)| candidate)
}
