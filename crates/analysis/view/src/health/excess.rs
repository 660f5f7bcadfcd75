//! Services with more copies or primaries than allowed. The CIB, the hosts and the daemons each know of some.

use api::{HostIssue, Impact, IssueKind};
use scheduler::state::{ExtraCopies, all_extra_copies};

use super::Finding;
use super::hosts::{CellState, Table};
use super::service::{Service, State};
use crate::why::Cause;
use crate::why::run::Run;
use crate::why::search::here;

/// Too many copies of one service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Excess {
    /// Of all its copies, or of all its primaries.
    pub nodes: Vec<String>,
    pub promoted: bool,
    /// Otherwise one of the nodes has left the cluster, and may have stopped it.
    pub is_certain: bool,
}

impl Excess {
    /// `2 primaries`.
    pub fn count(&self) -> String {
        format!("{} {}", self.nodes.len(), if self.promoted { "primaries" } else { "copies" })
    }

    /// What follows the service's name in a sentence.
    pub fn predicate(&self) -> String {
        format!("{} {}", if self.is_certain { "has" } else { "may have" }, self.count())
    }
}

fn find<'s>(all: &'s mut [Service], id: &str) -> Option<&'s mut Service> {
    all.binary_search_by(|it| (*it.id).cmp(cib::base_name(id))).ok().map(|at| &mut all[at])
}

impl Service {
    fn note_excess(&mut self, mut excess: Excess, cause: Cause) {
        self.state = if self.state == State::Up { State::Degraded } else { self.state };
        // with `multiple-active=block` that is said already
        if !self.obstacles.iter().any(|it| matches!(it.cause, Cause::SeveralTimes { .. })) {
            self.obstacles.push(here(cause));
        }
        excess.nodes.sort();
        self.excess.get_or_insert(excess);
    }

    /// Where the cluster knows it to be active, in any role.
    fn known_nodes(&self, run: &Run<'_>) -> Vec<String> {
        let nodes = self.instances.iter().flat_map(|it| &run.model.resources[*it].active_on);
        nodes.map(|it| &run.model.nodes[*it]).filter(|it| it.online).map(|it| it.name.to_string()).collect()
    }
}

/// Those that the history of operations shows.
pub(super) fn note_known(run: &Run<'_>, services: &mut [Service]) {
    for ExtraCopies { resource, nodes, promoted } in all_extra_copies(&run.model) {
        // the container or address of a bundle counts for the service inside
        let bundle =
            scheduler::state::find_resource(&run.model, &resource).and_then(|it| run.model.bundle_of(it));
        let inside = bundle
            .and_then(|id| services.iter().find(|it| *it.top == *run.model.resources[id].configured_id));
        let id = inside.map_or(&resource, |it| &it.id).clone();
        let Some(it) = find(services, &id) else { continue };
        let excess = Excess { nodes: nodes.clone(), promoted, is_certain: true };
        it.note_excess(excess, Cause::RunsTwice { resource, nodes, promoted });
    }
}

/// Those outside the cluster's control. They are problems already, as reports of a host or a daemon.
pub(super) fn note_reported(run: &Run<'_>, outages: &[Finding], services: &mut [Service]) {
    let strays = Vec::from_iter(outages.iter().filter(|it| it.cause.is_second_copy()));
    for (id, cause) in strays.iter().flat_map(|it| it.resources.iter().map(|id| (id, &it.cause))) {
        let Some(it) = find(services, id) else { continue };
        let mut nodes = it.known_nodes(run);
        let own = strays.iter().filter(|it| it.resources.contains(id));
        nodes.extend(own.filter_map(|it| it.cause.node()).map(str::to_owned));
        if nodes.len() > it.instances.len() {
            it.note_excess(Excess { nodes, promoted: false, is_certain: true }, cause.clone());
        }
    }
    for complaint in &run.facts.complaints {
        let Some((subject, advice)) = complaint.subject.as_ref().zip(complaint.second_copy_advice()) else {
            continue;
        };
        for id in &subject.second_copies {
            let Some(it) = find(services, id) else { continue };
            let nodes = [it.known_nodes(run), vec![subject.node.clone()]].concat();
            let cause =
                Cause::Waiting { text: format!("{} may still run it", subject.node), advice: advice.clone() };
            it.note_excess(Excess { nodes, promoted: false, is_certain: false }, cause);
        }
    }
}

/// Each host finds nothing wrong with its own copy. The table's rows begin with the services.
pub(super) fn mark(table: &mut Table, services: &[Service]) {
    for (row, service) in table.services.iter_mut().zip(services) {
        for cause in service.obstacles.iter().filter(|it| it.through.is_empty()).map(|it| &it.cause) {
            let (Cause::RunsTwice { nodes, .. } | Cause::SeveralTimes { nodes, .. }) = cause else {
                continue;
            };
            for (_, cell) in row.nodes.iter_mut().filter(|(node, _)| nodes.contains(node)) {
                let fix = "check the data, and stop the copy that is not current";
                cell.issues.push(HostIssue::new(
                    IssueKind::TooManyCopies,
                    "",
                    Impact::Outage,
                    cause.sentence(),
                    fix,
                ));
                cell.state = CellState::Failed;
            }
        }
    }
}
