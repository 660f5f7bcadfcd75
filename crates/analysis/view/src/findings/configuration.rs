//! Findings about the configuration.

use change::maintenance::{self, Rest};
use change::{Configuration, findings};
use cib::iso8601::Clock;

use super::{Cluster, Finding, Local, Severity};
use crate::checkup::{self, Advice, Topic};
use crate::why::{Cause, Remedy, Risk};

pub(super) fn findings(cluster: Cluster<'_>, local: &Local) -> Vec<Finding> {
    // the assessment of a running cluster has reported it, or knows better
    let knows_race = cluster.health.facts.has_third_vote
        || cluster.health.risks.iter().any(|it| it.cause == Cause::FenceRace);
    let is_wanted = |topic| topic != Topic::FenceRace || !knows_race;
    [in_maintenance(cluster), advice(cluster.configuration, cluster.now, is_wanted), mistakes(cluster, local)]
        .concat()
}

/// Settings that are valid and yet will hurt. Each remedy has been tried on a copy.
pub fn advice(configuration: &Configuration, now: Clock, is_wanted: impl Fn(Topic) -> bool) -> Vec<Finding> {
    let finding = |(it, risk): (Advice, Risk)| {
        let severity = match it.topic {
            topic if topic.is_grave() || it.harm.is_some() => Severity::Critical,
            topic if topic.is_note() => Severity::Note,
            _ => Severity::Warning,
        };
        let resources = match &it.fix {
            Remedy::Colocate(dependent, primary) => vec![primary.clone(), dependent.clone()],
            _ => Vec::new(),
        };
        Finding {
            risk,
            resources,
            ..Finding::new(it.topic.number(), severity, it.what, it.topic.why(), it.fix)
        }
    };
    checkup::tried(configuration, now, is_wanted).into_iter().map(finding).collect()
}

/// Name, end and reason.
pub fn maintenance_line(rest: &Rest) -> String {
    let until = rest.until.as_ref().map(|it| format!(" until {it}")).unwrap_or_default();
    let reason = rest.reason.as_ref().map(|it| format!(": {it}")).unwrap_or_default();
    format!("{}{until}{reason}", rest.of)
}

fn in_maintenance(cluster: Cluster<'_>) -> Vec<Finding> {
    let finding = |line: &str, name, is_node| {
        let why = "the cluster neither monitors nor recovers it";
        Finding::new(
            3,
            Severity::Note,
            format!("in maintenance: {line}"),
            why,
            Remedy::EndMaintenance { name, is_node },
        )
    };
    let whole =
        cluster.options().maintenance_mode.then(|| finding("(cluster): maintenance-mode=true", None, false));
    let parts = maintenance::all(cluster.configuration, cluster.now).into_iter();
    whole
        .into_iter()
        .chain(parts.map(|it| finding(&maintenance_line(&it), Some(it.of), it.is_node)))
        .collect()
}

/// Names and values that do not do what they say.
fn mistakes(cluster: Cluster<'_>, local: &Local) -> Vec<Finding> {
    let (document, now) = (&cluster.configuration.document, cluster.now.now);
    let errors = findings::findings(document, now).into_iter().filter(|it| it.is_error).map(|it| it.text);
    let typos = findings::typos(document, now);
    // the cluster does not ignore such an order, and a critical finding says what it does
    let causes = cluster.health.problems.iter().chain(&cluster.health.failover_blocked).map(|it| &it.cause);
    let in_cycles = Vec::from_iter(causes.flat_map(|cause| match cause {
        Cause::OrderCycle { constraints, .. } if cluster.has_status => &constraints[..],
        _ => &[],
    }));
    let is_in_cycle = |id: &str| in_cycles.iter().any(|it| *it == id);
    let typos = typos.places().filter(|(place, _)| !place.id.as_deref().is_some_and(is_in_cycle));
    let typos = typos.map(|(place, text)| format!("{place}: {text}"));
    let finding = |what: String| {
        let remedy = Remedy::Steps("crm_verify -LVV".to_owned());
        Finding::new(41, Severity::Warning, what, "the cluster ignores invalid configuration", remedy)
    };
    errors.chain(typos).chain(local.conflicts.iter().cloned()).map(finding).collect()
}
