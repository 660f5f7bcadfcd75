//! Offers the guard for systemd units that have not decided about it.

use change::Configuration;
use change::unit_settings::UnitSettings;

use super::{Finding, Severity};
use crate::why::Remedy;

/// A clone is meant to run on several nodes, so it is left out.
pub(super) fn offer(configuration: &Configuration) -> Option<Finding> {
    let is_single = |it: &xml::NodeId| {
        configuration.document.ancestors(*it).all(|it| !matches!(configuration.name(it), "clone" | "master"))
    };
    let units = configuration
        .resources()
        .into_iter()
        .filter(is_single)
        .filter_map(|it| UnitSettings::of(configuration, it));
    let ids = Vec::from_iter(units.filter(|it| it.guard.is_none()).map(|it| it.resource));
    let what = format!("{} can be started outside the cluster", ids.join(", "));
    let why = "without a guard, a package upgrade, another unit or systemctl can start a second copy";
    let commands = Vec::from_iter(ids.iter().map(|id| format!("systole service guard {id}"))).join("; ");
    (!ids.is_empty()).then(|| Finding::new(46, Severity::Note, what, why, Remedy::Steps(commands)))
}
