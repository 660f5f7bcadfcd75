//! Whether operations are well formed, known to their agent, and have sensible times.

use std::collections::BTreeSet;

use cib::options::{OPERATION_ATTRIBUTES, find};
use cib::value::parse_interval;

use crate::Finding;
use crate::catalog::AgentMetadata;
use crate::operations::{OPTIONS, Operation, ROLES, modern_role};
use crate::{Configuration, value_of};

const BOOLEAN: &[&str] = &["0", "1", "false", "true"];
const ON_FAIL: &[&str] =
    &["block", "demote", "fence", "ignore", "restart", "restart-container", "standby", "stop"];
const LISTED: [(&str, &[&str]); 4] =
    [("role", &ROLES), ("on-fail", ON_FAIL), ("record-pending", BOOLEAN), ("enabled", BOOLEAN)];

#[derive(Default)]
pub(crate) struct Check<'a> {
    metadata: Option<&'a AgentMetadata>,
    is_device: bool,
    default_timeout: Option<&'a str>,
}

impl<'a> Check<'a> {
    pub fn new(
        configuration: &'a Configuration,
        metadata: Option<&'a AgentMetadata>,
        is_device: bool,
    ) -> Self {
        let defaults = configuration.section("op_defaults").map(|it| configuration.document.element(it));
        let timeout = defaults.and_then(|it| it.descendants().find(|it| it.attr("name") == Some("timeout")));
        Check { metadata, is_device, default_timeout: timeout.and_then(|it| it.attr("value")) }
    }

    pub fn one(&self, operation: &Operation) -> Vec<Finding> {
        let mut names: Vec<String> = operation.values.iter().map(|(name, _)| name.clone()).collect();
        names.retain(|name| !OPTIONS.contains(&name.as_str()));
        let unknown = (!names.is_empty()).then_some(Finding::UnknownOptions { names });
        let found = [unknown, self.action(operation), self.interval(operation), self.timeout(operation)];
        found.into_iter().flatten().chain(values(operation)).collect()
    }

    /// Duplicates, and the default timeouts of a start or stop that is not listed.
    pub fn together(&self, all: &[Operation]) -> Vec<Finding> {
        let mut found = Vec::new();
        for (index, first) in all.iter().enumerate() {
            let same = all.iter().filter(|it| it.collides_with(first));
            let intervals: Vec<String> = same.map(|it| it.interval().to_owned()).collect();
            if intervals.len() > 1 && !all[..index].iter().any(|it| it.collides_with(first)) {
                let (action, advised) = (first.name.clone(), self.advised_interval(first));
                let first = first.get("id").map(str::to_owned);
                found.push(Finding::DuplicateOperation { action, intervals, first, advised });
            }
        }
        let unlisted = ["start", "stop"].into_iter().filter(|name| all.iter().all(|it| it.name != *name));
        found.extend(unlisted.filter_map(|name| self.timeout(&Operation::named(name))));
        found
    }

    fn is_built_in(&self, operation: &Operation) -> bool {
        self.is_device && matches!(&*operation.name, "start" | "stop")
    }

    /// The value that the agent advises; of several monitors, the one for the operation's role counts.
    fn advised(&self, operation: &Operation, name: &str) -> Option<&str> {
        let mut actions = self.metadata?.actions.iter().filter(|it| it.name == operation.name);
        let role = operation.get("role");
        let for_role = actions.clone().find(|it| role.is_some() && value_of(&it.attributes, "role") == role);
        value_of(&for_role.or_else(|| actions.next())?.attributes, name)
    }

    fn advised_interval(&self, operation: &Operation) -> String {
        self.advised(operation, "interval").unwrap_or("10s").to_owned()
    }

    fn action(&self, operation: &Operation) -> Option<Finding> {
        let known: BTreeSet<&String> = self.metadata?.actions.iter().map(|it| &it.name).collect();
        (!known.is_empty() && !known.contains(&operation.name)).then(|| Finding::UnknownAction {
            action: operation.name.clone(),
            known: known.into_iter().cloned().collect(),
            is_built_in: self.is_built_in(operation),
        })
    }

    fn interval(&self, operation: &Operation) -> Option<Finding> {
        let interval = operation.get("interval")?.to_owned();
        match (&*operation.name, parse_interval(&interval)?) {
            ("monitor", 0) => Some(Finding::MonitorRunsOnce { advised: self.advised_interval(operation) }),
            ("start" | "stop" | "promote" | "demote", 1..) => {
                Some(Finding::RecurringAction { action: operation.name.clone(), interval })
            }
            _ => None,
        }
    }

    fn timeout(&self, operation: &Operation) -> Option<Finding> {
        let advised = self.advised(operation, "timeout").filter(|_| !self.is_built_in(operation))?.to_owned();
        let timeout = operation.get("timeout").or(self.default_timeout)?.to_owned();
        let (action, is_default) = (operation.name.clone(), operation.get("timeout").is_none());
        (parse_interval(&timeout)? < parse_interval(&advised)?).then_some(Finding::ShortTimeout {
            action,
            timeout,
            advised,
            is_default,
        })
    }
}

fn values(operation: &Operation) -> impl Iterator<Item = Finding> {
    let unlisted = LISTED.into_iter().filter_map(|(name, allowed)| {
        let value =
            operation.get(name).filter(|value| !allowed.iter().any(|it| it.eq_ignore_ascii_case(value)))?;
        Some(Finding::UnlistedValue { name, value: value.to_owned(), allowed })
    });
    let invalid = operation.values.iter().cloned().filter_map(|(name, value)| {
        let expected = find(OPERATION_ATTRIBUTES, &name)?.kind.expects(&value)?;
        Some(Finding::InvalidValue { action: operation.name.clone(), name, value, expected })
    });
    let old_role = operation.get("role").filter(|role| modern_role(role) != *role);
    let old_role = old_role.map(|role| Finding::DeprecatedRole { role: role.to_owned() });
    let delays =
        operation.get("interval-origin").and(operation.get("start-delay")).map(|_| Finding::TwoDelays);
    unlisted.chain(invalid).chain(old_role).chain(delays)
}
