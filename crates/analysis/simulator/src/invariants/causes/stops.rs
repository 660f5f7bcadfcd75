//! A running service is stopped or demoted only after a fault or a request, and not again and again for the same one.
//!
//! Beginning or ending maintenance is not a request to stop anything. The failure of a service may move any other one, since
//! the load is balanced again, but it restarts only those that depend on it.

use std::collections::{BTreeMap, BTreeSet};

use cluster::{AgentRun, EventKind, NodeId};
use scheduler::model::Model;
use xml::Document;

use crate::invariants::{is_held, plan};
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
    /// The resources for which an older cause still counts, because a maintenance has kept the cluster from acting on it.
    postponed: BTreeSet<String>,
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
    pub fn close(&mut self, model: &Model<'_>) {
        // a resource may be waiting to move to a node in maintenance
        let is_kept_out = |it: &scheduler::model::Resource| {
            model.nodes.iter().any(|(id, node)| node.maintenance && !it.active_on.contains(&id))
        };
        let primitives = model.resources.values().filter(|it| it.is_primitive());
        let held = Vec::from_iter(
            primitives.filter(|it| is_held(model, it) || is_kept_out(it)).map(|it| cib::base_name(&it.id)),
        );
        let has_cause = self.has_general_cause || !self.failed.is_empty();
        let dependencies = scheduler::Dependencies::of(model);
        let related = dependencies.dependents(dependencies.needed(held));
        let postponed = related.into_iter().filter(|it| has_cause || self.postponed.contains(*it));
        self.postponed = postponed.map(str::to_owned).collect();
        // their stops go on being counted, so that a restart at each recheck shows
        self.stops.retain(|(resource, ..), _| self.postponed.contains(cib::base_name(resource)));
        (self.has_general_cause, self.failed) = Default::default();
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
        // what it does now may displace any other service
        self.has_general_cause |= action != "monitor" && self.postponed.contains(cib::base_name(resource));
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
