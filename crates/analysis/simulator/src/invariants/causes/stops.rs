//! A running service is stopped or demoted only after a fault or a request, and not again and again for the same one.
//!
//! Beginning or ending maintenance is not a request to stop anything. The failure of a service may move any other one, since
//! the load is balanced again, but it restarts only those that depend on it.

use std::collections::{BTreeMap, BTreeSet};

use cluster::{AgentRun, EventKind, NodeId};
use xml::Document;

use crate::invariants::{inherited, plan};
use crate::world::World;

/// How each violation of this invariant begins.
pub const STOP: &str = "a stop without a cause";

/// How often a copy may be stopped for one cause: a cause that takes several transitions can move it twice.
const MOST_STOPS: usize = 2;

/// The causes since the cluster was last idle.
#[derive(Clone, Debug, Default)]
pub(super) struct Ledger {
    /// A request, or a change of the hosts. It can affect any service.
    has_general_cause: bool,
    failed: BTreeSet<String>,
    /// Since the last cause, by resource, host and action.
    stops: BTreeMap<(String, String, String), usize>,
    /// The [`essence`] of each node's configuration.
    configurations: BTreeMap<NodeId, String>,
}

/// The configuration without the settings for maintenance.
fn essence(world: &World, id: NodeId) -> Option<String> {
    let cib = Document::parse(&world.hosts[&id].node.as_ref()?.cib_text()).ok()?;
    let counts = |element: &_| match cib.name(*element) {
        "cluster_property_set" | "meta_attributes" | "instance_attributes" | "rsc_defaults" => false,
        _ => !matches!(
            cib.attribute(*element, "name"),
            Some("maintenance-mode" | "maintenance" | "is-managed")
        ),
    };
    let elements = cib.descendants(cib.child(cib.root(), "configuration")?).filter(counts);
    Some(
        elements
            .flat_map(|element| cib.attributes(element))
            .flat_map(|(name, value)| [name, value])
            .collect(),
    )
}

fn runs(world: &World, resource: &str, host: &str, is_promoted: bool) -> bool {
    world.services().any(|(name, active, promoted)| {
        name == host && (if is_promoted { promoted } else { active }).iter().any(|one| one == resource)
    })
}

impl Ledger {
    pub fn close(&mut self) {
        *self = Ledger { configurations: std::mem::take(&mut self.configurations), ..Ledger::default() };
    }

    /// A resource that was stopped far more often than any cause explains.
    pub fn stopped_in_a_loop(&self) -> Option<&str> {
        self.stops
            .iter()
            .find(|(_, count)| **count > 5 * MOST_STOPS)
            .map(|((resource, ..), _)| resource.as_str())
    }

    pub fn forget_counts(&mut self) {
        self.stops.clear();
    }

    /// True if the node's configuration has changed in more than maintenance.
    fn reread(&mut self, world: &World, id: NodeId) -> bool {
        let now = essence(world, id).unwrap_or_default();
        self.configurations.insert(id, now.clone()) != Some(now)
    }

    pub fn learn(&mut self, world: &World, id: NodeId, event: &EventKind) {
        let is_general = match event {
            EventKind::Joined { .. } => {
                self.reread(world, id);
                true
            }
            EventKind::CibChanged { configuration, .. } => !configuration || self.reread(world, id),
            EventKind::View { .. } | EventKind::Requested { .. } | EventKind::ShutdownRequested { .. } => {
                true
            }
            // in maintenance, the loss of a connection is recorded as its stop
            EventKind::Notice { text, .. } => text.contains("which is in maintenance, was lost"),
            EventKind::FenceDone(record) => record.state == cluster::FenceState::Done,
            EventKind::AttributeChanged { name, asker, .. } => asker.is_some() || name == "shutdown",
            // a failure or a shutdown lock has expired
            EventKind::Planned { summary, .. } => summary
                .iter()
                .any(|line| line.starts_with("clear_failcount") || line.starts_with("lrm_delete")),
            EventKind::OperationDone { node, resource, action, interval, status, failed, .. } => {
                // a probe is news only where the service runs; the reason for making it is a cause of its own
                let is_probe = action == "monitor" && *interval == 0;
                let is_news = if is_probe { runs(world, resource, node, false) } else { *failed };
                let is_connection = world.remotes.contains_key(resource);
                if is_news && status != "Refused" {
                    self.failed.insert(resource.clone());
                    self.stops.clear();
                }
                *failed && is_connection
            }
            _ => false,
        };
        if is_general {
            self.has_general_cause = true;
            self.stops.clear();
        }
    }

    pub fn judge(&mut self, world: &World, host: &str, run: &AgentRun) -> Option<String> {
        let (resource, action) = (&run.resource, run.action.as_str());
        let key = |action: &str| (resource.clone(), host.to_owned(), action.to_owned());
        let problem = match action {
            "stop" | "demote" | "migrate_to" if runs(world, resource, host, action == "demote") => {
                let count = self.stops.entry(key(action)).or_default();
                *count += 1;
                if *count > MOST_STOPS {
                    "again and again"
                } else if !self.has_general_cause && self.failed.is_empty() {
                    "with no fault and no request"
                } else {
                    return None;
                }
            }
            "start" if self.stops.contains_key(&key("stop")) && !self.may_restart(world, resource) => {
                "for the failure of an unrelated service"
            }
            _ => return None,
        };
        let cib = world.quorate_node().map(cluster::Node::cib);
        if cib.is_some_and(|cib| {
            inherited::excused(&plan(world, &cib).model).contains(cib::base_name(resource))
        }) {
            return None;
        }
        let action = if action == "start" { "restart" } else { action };
        Some(format!("{STOP}, {problem}: {action} of {resource} on {host}"))
    }

    fn may_restart(&self, world: &World, resource: &str) -> bool {
        let Some(cib) = world.quorate_node().filter(|_| !self.has_general_cause).map(cluster::Node::cib)
        else {
            return true;
        };
        let model = plan(world, &cib).model;
        let is_in = |id| {
            let mut own = model.resources.iter().filter(|(_, it)| **it.printable_id() == *resource);
            own.any(|(own, _)| model.top_of(own) == model.top_of(id))
        };
        model.colocations.values().any(|it| is_in(it.dependent) || is_in(it.primary))
            || scheduler::Dependencies::of(&model)
                .dependents(self.failed.iter().map(|it| cib::base_name(it)))
                .contains(cib::base_name(resource))
    }
}
