//! The services that no standby has started with their present configuration (rule 5b.18.11). This is not a warning.

use change::unit_settings::{GUARD, PART_OF};
use scheduler::model::Model;

use super::Service;
use super::hosts::{Cell, Row, Table};

/// The score of `systole service test` for the node that the service leaves. After a failed start, the cluster itself thus chooses
/// that node, and not an untested one. It is finite, so that the target's INFINITY wins. The hosts recognise a test by it.
pub const FALLBACK_SCORE: &str = "100000";

/// The ids of the running services of `systole service add` that are untried on all of their standbys.
pub(super) fn all(model: &Model, services: &[Service], table: &Table) -> Vec<String> {
    let is_untried = |service: &&Service| {
        let is_part = |id: &str| {
            id == service.id
                || services
                    .iter()
                    .any(|it| it.id == id && it.is_up() && it.part_of.as_ref() == Some(&service.id))
        };
        let rows = Vec::from_iter(table.services.iter().filter(|it| is_part(&it.id)));
        let nodes = rows.iter().filter(|it| it.id == service.id).flat_map(|it| it.nodes.keys());
        let standbys = Vec::from_iter(nodes.filter(|it| !service.hosts.contains(it)));
        !standbys.is_empty() && standbys.iter().all(|node| rows.iter().any(|row| lacks_start(row, node)))
    };
    let added = services.iter().filter(|it| it.is_up() && was_added(model, it));
    added.filter(is_untried).map(|it| it.id.clone()).collect()
}

/// `service add` leaves no mark, but only it gives a unit both a guard and `fast-detection`.
fn was_added(model: &Model, service: &Service) -> bool {
    let resource = &model.resources[service.instances[0]];
    let top = &model.resources[model.top_of(service.instances[0])];
    let has = |name: &str| resource.meta.get(name).is_some() || top.meta.get(name).is_some();
    !top.is_clone()
        && resource
            .agent()
            .is_some_and(|it| it.class.eq_ignore_ascii_case("systemd") && !it.kind.ends_with(".socket"))
        && has(GUARD)
        && has("fast-detection")
        && !has(PART_OF)
}

/// A node without a current report, such as one that reboots, may have started the service, so it does not count as untried.
fn lacks_start(row: &Row, node: &str) -> bool {
    // a host of 0.6.0 does not say which files have changed, but another host may
    let is_renewal = || row.nodes.values().any(|it| it.config_changed == Some(false));
    let has_changed = |cell: &Cell| cell.config_changed.unwrap_or_else(|| !is_renewal());
    row.nodes.get(node).is_some_and(|cell| cell.untried && (cell.last_ran.is_none() || has_changed(cell)))
}
