//! Offers the monitor interval of `systole service add` for older resources with a service check.

use change::Configuration;
use change::unit_settings::{CHECK_INTERVAL, UnitSettings};
use cib::value::{parse_boolean, parse_interval};

use super::{Finding, Severity};
use crate::why::Remedy;

/// A shorter interval, in milliseconds, adds little to the time that the check's attempts take.
const SLOW: u64 = 10_000;

pub(super) fn offers(configuration: &Configuration) -> impl Iterator<Item = Finding> {
    configuration.resources().into_iter().filter_map(|it| offer(configuration, it))
}

fn offer(configuration: &Configuration, primitive: xml::NodeId) -> Option<Finding> {
    let id = UnitSettings::of(configuration, primitive).filter(|it| it.check.is_some())?.resource;
    let monitor = |op: xml::NodeId| {
        let get = |name| configuration.attribute(op, name);
        let runs = get("name") == "monitor"
            && get("role") != "Stopped"
            && parse_boolean(get("enabled")) != Some(false);
        Some((parse_interval(get("interval")).filter(|it| runs && *it > 0)?, op))
    };
    let monitors = change::operations::elements(configuration, primitive).into_iter().filter_map(monitor);
    let (interval, op) = monitors.min_by_key(|it| it.0).filter(|it| it.0 >= SLOW)?;
    let what = format!("the service check of {id} runs only every {} s", interval / 1000);
    let (op, value) = (configuration.id(op).to_owned(), CHECK_INTERVAL.to_owned());
    let fix = Remedy::Attribute { tag: "op", id: op, name: "interval", value };
    let found = Finding::new(58, Severity::Note, what, "that time adds to the outage after a hang", fix);
    Some(Finding { resources: vec![id], ..found })
}
