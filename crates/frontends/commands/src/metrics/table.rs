//! All metrics. `docs/reference/metrics.md` is generated from this table.

/// Name without `systole_`, labels, and description.
pub const METRICS: &[(&str, &[&str], &str)] = &[
    ("up", &[], "1 if the daemon on this node responds."),
    ("problems", &[], "Number of active problems, as in systole status."),
    ("service_up", &["service"], "1 if a service is up; absent while it is disabled, or the view is stale."),
    (
        "service_monitored",
        &["service"],
        "0 if maintenance has stopped the monitors of a running service, so that only its last state is known.",
    ),
    (
        "service_too_many_copies",
        &["service"],
        "1 if a service has more copies or primaries than allowed, regardless of what started them.",
    ),
    (
        "service_failover",
        &["service", "state"],
        "1 for a running service's readiness to fail over: ready, unknown or blocked.",
    ),
    (
        "service_bound",
        &["service"],
        "1 if a running service is bound to one host, and is not meant to fail over.",
    ),
    (
        "failover_blocked",
        &[],
        "Number of running services that cannot fail over, without the bound ones. A standby raises this, but not the number of problems.",
    ),
    (
        "service_check",
        &["service", "node", "state"],
        "1 for the state of a service on a node, as in systole verify: active, ready, unknown, warning, failed or offline.",
    ),
    (
        "database_copy",
        &["service", "node", "state"],
        "1 for the state of a replicated database's copy: primary, streaming, catching-up, waiting, recovering, rewinding, copying, unusable, stopped, offline or unknown.",
    ),
    (
        "database_lag_bytes",
        &["service", "node"],
        "How far a standby's replay is behind, rounded down to a power of two. Less than 16 MiB is 0.",
    ),
    (
        "database_commits",
        &["service", "state"],
        "1 for what happens to a commit on the primary: replicated, one-copy, blocked, or unsafe if some may lack a second copy.",
    ),
    ("host_checked_seconds", &["node"], "Unix time of a host's last checks."),
    ("risks", &[], "Number of risks, as in systole status: mostly what the host checks have found."),
    ("interlock_refusals", &[], "Number of operations that the interlock refuses."),
    (
        "waits",
        &["kind"],
        "Number of things that the cluster waits for. Only the kinds that occur are listed.",
    ),
    ("waits_for_administrator", &[], "Number of waits that only an administrator can end."),
    ("quorate", &[], "1 if this node has quorum."),
    ("votes", &["kind"], "Quorum votes: expected, present or needed."),
    (
        "node",
        &["node", "kind", "state"],
        "1 for each current state of a node: online, unclean, standby, maintenance, pending, dc.",
    ),
    (
        "node_connection",
        &["node", "through", "launcher", "host"],
        "1 if a remote or guest node is connected. 'through' holds the connection; a guest runs inside 'launcher' on 'host'.",
    ),
    (
        "resource",
        &["resource", "state"],
        "1 for each current state of a resource: active, failed, blocked, managed, disabled.",
    ),
    ("resource_active", &["resource", "node", "role", "agent"], "1 where a resource is active."),
    ("resource_failures", &["resource", "node"], "Current fail count; 1000000 is INFINITY."),
    (
        "resource_failures_allowed",
        &["resource", "node"],
        "The migration-threshold of a resource that has a fail count.",
    ),
    (
        "operation_seconds",
        &["resource", "node", "operation", "interval"],
        "Duration of an operation's last recorded run. For recurring monitors it is updated every five minutes, and when they become slow.",
    ),
    ("operation_limit_seconds", &["resource", "node", "operation", "interval"], "Timeout of an operation."),
    ("fencing_enabled", &[], "1 if fencing is enabled."),
    (
        "fencing_last_seconds",
        &["node", "action", "state"],
        "Unix time of a node's last successful (done) or failed fencing.",
    ),
    ("fencing_loops", &[], "Number of nodes that are fenced whenever they join."),
    ("maintenance", &[], "1 if the cluster is in maintenance mode."),
    ("ticket_granted", &["ticket"], "1 if a ticket is granted."),
    ("actions_open", &[], "Unfinished actions of the current transition, on the DC."),
    ("plans_total", &[], "Number of non-empty transitions since the daemon started."),
    ("plan_seconds_total", &[], "Total duration of non-empty transitions since the daemon started."),
    ("plan_last_seconds", &[], "Duration of the last non-empty transition."),
    ("monitors", &[], "Number of recurring monitors on this node."),
    ("manager_uptime_seconds", &[], "Uptime of the daemon on this node."),
    ("configuration_epoch", &[], "Increases with each configuration change."),
];
