//! The cluster as numbers, in the text form that Prometheus reads.

mod disks;
mod table;

use std::collections::BTreeMap;
use std::fmt::Write;

use change::Configuration;
use scheduler::model::NodeKind;
use view::checkup::Timeouts;
use view::health::Health;
use view::status::Status;
use view::status::history::NodeHistory;
use view::status::monitor::{FailCount, primitives};
use view::why::Readiness;

pub use table::METRICS;

/// What the numbers are taken from.
pub struct Sources<'s> {
    pub configuration: &'s Configuration,
    pub status: &'s Status,
    pub history: &'s [NodeHistory],
    pub health: &'s Health,
    /// What the asked node says; none for a file.
    pub live: Option<&'s api::Status>,
}

type Labels<'l> = &'l [(&'l str, &'l str)];

/// Text of one metric after the other. All samples of a metric stand together.
#[derive(Default)]
struct Page(String);

impl Page {
    fn metric(&mut self, name: &str) {
        let (.., help) = METRICS.iter().find(|it| it.0 == name).expect("every metric is in the table");
        let kind = if name.ends_with("_total") { "counter" } else { "gauge" };
        // writing to a text cannot fail
        let _ = writeln!(self.0, "# HELP systole_{name} {help}\n# TYPE systole_{name} {kind}");
    }

    fn sample(&mut self, name: &str, labels: Labels<'_>, value: impl std::fmt::Display) {
        let names = || labels.iter().map(|it| &it.0);
        debug_assert!(
            METRICS.iter().any(|it| it.0 == name && names().eq(it.1)),
            "{name} differs from the table"
        );
        let one = |(name, value): &(&str, &str)| format!("{name}=\"{}\"", escaped(value));
        let labels: Vec<String> = labels.iter().map(one).collect();
        let labels = if labels.is_empty() { String::new() } else { format!("{{{}}}", labels.join(",")) };
        let _ = writeln!(self.0, "systole_{name}{labels} {value}");
    }

    fn single(&mut self, name: &str, value: impl std::fmt::Display) {
        self.metric(name);
        self.sample(name, &[], value);
    }
}

fn escaped(value: &str) -> String {
    value.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n")
}

fn seconds(milliseconds: impl Into<i64>) -> String {
    let milliseconds = i64::max(milliseconds.into(), 0);
    format!("{}.{:03}", milliseconds / 1000, milliseconds % 1000)
}

/// All metrics.
#[must_use]
pub fn text(sources: &Sources<'_>) -> String {
    let mut page = Page::default();
    page.single("problems", sources.health.problem_count());
    services(&mut page, sources.health);
    databases(&mut page, sources.health);
    disks::add(&mut page, sources.health);
    hosts(&mut page, sources.health);
    nodes(&mut page, sources.status);
    connections(&mut page, sources.status);
    resources(&mut page, sources.status);
    failures(&mut page, &sources.health.fail_counts);
    operations(&mut page, sources.configuration, sources.history, sources.health.facts.hosts.as_ref());
    page.metric("ticket_granted");
    for ticket in &sources.status.tickets {
        page.sample("ticket_granted", &[("ticket", &ticket.id)], u8::from(ticket.granted));
    }
    let options = &sources.status.options;
    page.single("fencing_enabled", u8::from(options.fencing_enabled));
    page.single("maintenance", u8::from(sources.status.maintenance_mode));
    if let Some(live) = sources.live {
        of_node(&mut page, live);
    }
    page.0
}

/// The part of a node's own metrics that Pacemaker's CIB shows.
#[must_use]
pub fn of_pacemaker(status: &Status) -> String {
    let mut page = Page::default();
    page.single("up", 1);
    page.single("quorate", u8::from(status.quorate));
    page.0
}

/// What no node can be asked for is known at least.
#[must_use]
pub fn unreachable() -> String {
    let mut page = Page::default();
    page.single("up", 0);
    page.0
}

fn services(page: &mut Page, health: &Health) {
    page.metric("service_up");
    for it in health.services.iter().filter(|it| it.is_up() || it.is_down()) {
        page.sample("service_up", &[("service", &it.id)], u8::from(it.is_up()));
    }
    page.metric("service_monitored");
    for it in health.services.iter().filter(|it| it.should_run()) {
        page.sample("service_monitored", &[("service", &it.id)], u8::from(!it.is_unmonitored));
    }
    page.metric("service_too_many_copies");
    for it in &health.services {
        page.sample("service_too_many_copies", &[("service", &it.id)], u8::from(it.excess.is_some()));
    }
    page.metric("service_failover");
    for it in health.services.iter().filter(|it| it.is_up()) {
        for state in ["ready", "unknown", "blocked"] {
            page.sample(
                "service_failover",
                &[("service", &it.id), ("state", state)],
                u8::from(it.failover.actual().name() == Some(state)),
            );
        }
    }
    page.metric("service_bound");
    for it in health.services.iter().filter(|it| it.is_up()) {
        page.sample("service_bound", &[("service", &it.id)], u8::from(it.bound_to.is_some()));
    }
    let blocked = health.services.iter().filter(|it| matches!(it.failover, Readiness::Blocked(_)));
    page.single("failover_blocked", blocked.count());
    page.single("fencing_loops", health.facts.loops.len());
}

fn databases(page: &mut Page, health: &Health) {
    let all = Vec::from_iter(health.services.iter().filter_map(|it| it.database.as_ref()));
    if all.is_empty() || health.facts.stale.is_some() {
        return;
    }
    let members = || all.iter().flat_map(|it| it.members.iter().map(|member| (&*it.id, member)));
    page.metric("database_copy");
    for (id, it) in members() {
        page.sample("database_copy", &[("service", id), ("node", &it.node), ("state", it.state())], 1);
    }
    page.metric("database_lag_bytes");
    for (id, it, lag) in members().filter_map(|(id, it)| Some((id, it, it.lag()?))) {
        page.sample("database_lag_bytes", &[("service", id), ("node", &it.node)], lag);
    }
    page.metric("database_commits");
    for (it, commits) in all.iter().filter_map(|it| Some((it, it.commits()?))) {
        for state in postgresql_types::Commits::ALL {
            page.sample(
                "database_commits",
                &[("service", &it.id), ("state", state.name())],
                u8::from(*state == commits),
            );
        }
    }
}

fn hosts(page: &mut Page, health: &Health) {
    page.single("risks", health.risks.len());
    let Some(table) = &health.hosts else { return };
    page.metric("service_check");
    for row in &table.services {
        for (node, cell) in &row.nodes {
            page.sample(
                "service_check",
                &[("service", &row.id), ("node", node), ("state", cell.state.name())],
                1,
            );
        }
    }
    page.metric("host_checked_seconds");
    for (host, at) in table.nodes.iter().filter_map(|it| Some((it, it.checked?))) {
        page.sample("host_checked_seconds", &[("node", &host.name)], at);
    }
}

fn nodes(page: &mut Page, status: &Status) {
    let kind = |kind| match kind {
        NodeKind::Cluster => "member",
        NodeKind::Remote => "remote",
        NodeKind::Guest => "guest",
    };
    page.metric("node");
    for node in &status.nodes {
        let states = [
            ("online", node.online),
            ("unclean", node.unclean),
            ("standby", node.standby || node.standby_on_fail),
            ("maintenance", node.maintenance),
            ("pending", node.pending),
            ("dc", node.is_dc),
        ];
        for (state, is) in states {
            page.sample(
                "node",
                &[("node", &node.name), ("kind", kind(node.kind)), ("state", state)],
                u8::from(is),
            );
        }
    }
}

fn connections(page: &mut Page, status: &Status) {
    let all: Vec<_> =
        status.nodes.iter().filter_map(|node| Some((node, node.whereabouts.as_ref()?))).collect();
    if !all.is_empty() {
        page.metric("node_connection");
    }
    for (node, it) in all {
        let [through, launcher, host] =
            [&it.connection, &it.launcher, &it.host].map(|name| name.as_deref().unwrap_or_default());
        let labels = [("node", &*node.name), ("through", through), ("launcher", launcher), ("host", host)];
        page.sample("node_connection", &labels, u8::from(node.online));
    }
}

fn resources(page: &mut Page, status: &Status) {
    let shown = || primitives(status).into_iter().filter(|it| !it.common.internal);
    page.metric("resource_active");
    for it in shown() {
        let role = it.role.to_string().to_lowercase();
        for node in &it.nodes {
            let labels =
                [("resource", &*it.common.id), ("node", &node.name), ("role", &role), ("agent", &it.agent)];
            page.sample("resource_active", &labels, 1);
        }
    }
    page.metric("resource");
    for it in shown() {
        let states = [
            ("active", it.common.active),
            ("failed", it.common.failed),
            ("blocked", it.blocked),
            ("managed", it.common.managed),
            ("disabled", it.common.target_role.is_some()),
        ];
        for (state, is) in states {
            page.sample("resource", &[("resource", &it.common.id), ("state", state)], u8::from(is));
        }
    }
}

fn failures(page: &mut Page, counts: &[FailCount]) {
    // instances that are alike have one count, and a sample may be there only once
    let counts: BTreeMap<_, _> = counts.iter().map(|it| ((&it.resource, &it.node), it)).collect();
    page.metric("resource_failures");
    for it in counts.values() {
        page.sample("resource_failures", &[("resource", &it.resource), ("node", &it.node)], it.count);
    }
    page.metric("resource_failures_allowed");
    for it in counts.values().filter(|it| it.threshold > 0) {
        page.sample(
            "resource_failures_allowed",
            &[("resource", &it.resource), ("node", &it.node)],
            it.threshold,
        );
    }
}

/// Node, resource, task and interval of an operation.
type Run<'r> = (&'r str, &'r str, &'r str, u32);

/// The last run of each operation beside what it may take: a near miss is seen before it is a failure.
fn operations(
    page: &mut Page,
    configuration: &Configuration,
    history: &[NodeHistory],
    checks: Option<&api::Checks>,
) {
    // a history keeps the last failure beside the last run, and readers refuse two samples of the same name
    let mut runs: BTreeMap<Run<'_>, i64> = BTreeMap::new();
    for node in history {
        for resource in &node.resources {
            for run in &resource.operations {
                if let Some(time) = run.exec_time {
                    runs.insert((&node.name, &resource.id, &run.task, run.interval), time);
                }
            }
        }
    }
    // the history has a monitor's run only if its result has changed
    for host in checks.iter().flat_map(|it| &it.hosts) {
        for (resource, (interval, time)) in
            host.resources.iter().flat_map(|it| it.monitors.iter().map(|one| (&*it.id, *one)))
        {
            let run = (&*host.node, resource, "monitor", u32::try_from(interval).unwrap_or(u32::MAX));
            runs.entry(run).and_modify(|it| *it = time.cast_signed());
        }
    }
    page.metric("operation_seconds");
    for (run, time) in &runs {
        of_run(page, "operation_seconds", *run, *time);
    }
    page.metric("operation_limit_seconds");
    let timeouts = Timeouts::of(configuration);
    for run @ (_, resource, task, interval) in runs.into_keys() {
        let limit = timeouts.get(resource, task, interval.into());
        if let Some(limit) = limit.and_then(|limit| i64::try_from(limit).ok()) {
            of_run(page, "operation_limit_seconds", run, limit);
        }
    }
}

fn of_run(page: &mut Page, name: &str, (node, resource, task, interval): Run<'_>, milliseconds: i64) {
    let interval = seconds(interval);
    let labels = [("resource", resource), ("node", node), ("operation", task), ("interval", &*interval)];
    page.sample(name, &labels, seconds(milliseconds));
}

fn of_node(page: &mut Page, live: &api::Status) {
    page.single("up", 1);
    page.single("quorate", u8::from(live.quorate));
    page.single("interlock_refusals", live.refusals.len());
    page.single("waits_for_administrator", live.waiting.iter().filter(|it| it.needs_administrator).count());
    page.metric("waits");
    for kind in std::collections::BTreeSet::from_iter(live.waiting.iter().map(|it| &it.kind)) {
        page.sample("waits", &[("kind", kind)], live.waiting.iter().filter(|it| it.kind == *kind).count());
    }
    if let Some(quorum) = &live.quorum {
        page.metric("votes");
        let votes = [
            ("expected", quorum.expected_votes),
            ("present", quorum.total_votes),
            ("needed", quorum.needed_votes),
        ];
        votes.into_iter().for_each(|(kind, votes)| page.sample("votes", &[("kind", kind)], votes));
    }
    page.metric("fencing_last_seconds");
    let mut seen = BTreeMap::new();
    for it in live.fencing.iter().filter(|it| it.state != "pending") {
        let at: &mut i64 = seen.entry((&*it.target, &*it.action, &*it.state)).or_default();
        *at = it.at.max(*at);
    }
    for ((node, action, state), at) in seen {
        page.sample("fencing_last_seconds", &[("node", node), ("action", action), ("state", state)], at);
    }
    let actions = live.transition.as_ref().map_or(0, |plan| plan.total - plan.done.min(plan.total));
    page.single("actions_open", actions);
    let plans = live.plans;
    page.single("plans_total", plans.count);
    page.single("plan_seconds_total", seconds(plans.total_ms.cast_signed()));
    page.single("plan_last_seconds", seconds(plans.last_ms.cast_signed()));
    page.single("monitors", live.recurring);
    page.single("manager_uptime_seconds", live.uptime_ms / 1000);
    page.single("configuration_epoch", live.version.epoch);
}

#[cfg(test)]
mod tests {
    use view::status::history::{Operation, ResourceOperations};

    use super::*;

    #[test]
    fn an_operation_has_one_sample_though_the_history_has_its_failure_too() {
        let run = |call, time| Operation {
            call,
            task: "start".to_owned(),
            interval: 0,
            rc: 0,
            last_rc_change: None,
            exec_time: Some(time),
            queue_time: None,
        };
        let operations = vec![run(3, 10), run(5, 20)];
        let web = ResourceOperations { id: "web".to_owned(), threshold: None, operations };
        let history = [NodeHistory { name: "node1".to_owned(), resources: vec![web] }];
        let document = xml::Document::parse("<cib><configuration/></cib>").unwrap();
        let mut page = Page::default();
        super::operations(&mut page, &Configuration::new(document), &history, None);
        let samples: Vec<&str> = page.0.lines().filter(|line| !line.starts_with('#')).collect();
        let labels = r#"{resource="web",node="node1",operation="start",interval="0.000"}"#;
        assert_eq!(samples, [format!("systole_operation_seconds{labels} 0.020")]);
    }

    #[test]
    fn values_of_users_stay_within_their_quotes() {
        let mut page = Page::default();
        page.sample("service_up", &[("service", "a\"b\\c\nd")], 1);
        assert_eq!(page.0, "systole_service_up{service=\"a\\\"b\\\\c\\nd\"} 1\n");
        assert_eq!((seconds(1503), seconds(7)), ("1.503".to_owned(), "0.007".to_owned()));
    }

    #[test]
    fn no_sample_is_there_twice() {
        let count = |resource: &str| FailCount {
            resource: resource.to_owned(),
            node: "n".to_owned(),
            count: 1,
            threshold: 0,
            last_failure: None,
        };
        let mut page = Page::default();
        failures(&mut page, &[count("a"), count("b"), count("a")]);
        assert_eq!(page.0.matches("resource=\"a\"").count(), 1, "{}", page.0);
    }
}
