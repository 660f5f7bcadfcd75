//! The failed host checks that speak against the starts and promotions of a preview.

use std::collections::BTreeSet;

use api::Impact;
use cib::Cib;
use cib::iso8601::Clock;
use scheduler::model::{Model, PlanOptions};

use super::{Step, Task};
use crate::health::hosts::Table;
use crate::health::subjects;

/// `cibs`: before and after the change. The checks say nothing about a resource that the change redefines.
pub(super) fn warnings(cibs: &[Cib; 2], now: Clock, checks: &api::Checks, steps: &[Step]) -> Vec<String> {
    let starts = steps.iter().filter(|it| matches!(it.task, Task::Start | Task::Promote | Task::MigrateFrom));
    let starts = BTreeSet::from_iter(starts.filter_map(|it| Some((it.resource.as_deref()?, &it.node))));
    if starts.is_empty() || checks.hosts.is_empty() {
        return Vec::new();
    }
    let table = Table::assess(&cibs[0], now, checks);
    let mut found = Vec::new();
    for (id, node) in starts {
        let cell = table.services.iter().find(|it| it.id == id).and_then(|it| it.nodes.get(node));
        let issues = cell.into_iter().flat_map(|it| &it.issues);
        found.extend(
            issues.filter(|it| matches!(it.impact, Impact::Doubt | Impact::Failed)).map(|it| (id, node, it)),
        );
    }
    if found.is_empty() {
        return Vec::new();
    }
    let [before, after] =
        cibs.each_ref().map(|it| definitions(scheduler::state::build(it, now, PlanOptions::default())));
    let unchanged = BTreeSet::from_iter(before.intersection(&after).map(|it| &*it.0));
    found.retain(|it| unchanged.contains(it.0));
    let text = |(id, node, issue): (&str, &String, &api::HostIssue)| {
        let outlook = if issue.impact == Impact::Failed { "is likely to" } else { "may" };
        crate::plain::plain(&format!("{id} {outlook} fail on {node}: {}", issue.text)).into_owned()
    };
    found.into_iter().map(text).collect()
}

fn definitions(mut model: Model<'_>) -> BTreeSet<(String, String)> {
    subjects::list(&model)
        .into_iter()
        .map(|it| (it.id, subjects::definition(&mut model, it.checked)))
        .collect()
}
