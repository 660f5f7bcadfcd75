//! Offers the monitor interval of `systole service add` for older resources with a service check.

use change::Configuration;
use change::check_scope::ScopedCheck;
use change::unit_settings::{CHECK_INTERVAL, UnitSettings, monitors};
use cib::value::parse_interval;

use super::{Finding, Severity};
use crate::why::Remedy;

/// A shorter interval, in milliseconds, adds little to the time that the check's attempts take.
const SLOW: u64 = 10_000;

pub(super) fn offers(configuration: &Configuration) -> impl Iterator<Item = Finding> {
    ScopedCheck::all(&UnitSettings::all(configuration)).into_iter().filter_map(|it| offer(configuration, &it))
}

fn offer(configuration: &Configuration, scoped: &ScopedCheck) -> Option<Finding> {
    let (id, primitive) = (scoped.owner.resource.clone(), configuration.resource(&scoped.first().resource)?);
    let with_interval = |op| Some((parse_interval(configuration.attribute(op, "interval"))?, op));
    let monitors = monitors(configuration, primitive).into_iter().filter_map(with_interval);
    let (interval, op) = monitors.min_by_key(|it| it.0).filter(|it| it.0 >= SLOW)?;
    let what = format!("the service check of {id} runs only every {} s", interval / 1000);
    let (op, value) = (configuration.id(op).to_owned(), CHECK_INTERVAL.to_owned());
    let fix = Remedy::Attribute { tag: "op", id: op, name: "interval", value };
    let found = Finding::new(58, Severity::Note, what, "that time adds to the outage after a hang", fix);
    Some(Finding { resources: vec![id], ..found })
}
