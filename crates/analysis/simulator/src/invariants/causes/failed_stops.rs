//! A stop that fails and leaves its service running gets its node fenced, unless the configuration or a person says otherwise.

use std::collections::BTreeMap;

use cib::base_name;
use cluster::{EventKind, NodeId};
use scheduler::model::{Model, OnFail};

use crate::invariants::is_held;
use crate::world::World;

/// By host and resource: the boot and the daemon's incarnation in which the stop has failed.
#[derive(Clone, Debug, Default)]
pub(super) struct FailedStops(BTreeMap<(String, String), (u32, u32)>);

impl FailedStops {
    pub fn learn(&mut self, world: &World, id: NodeId, event: &EventKind) {
        let host = &world.hosts[&id];
        match event {
            EventKind::OperationDone { node, resource, action, status, failed: true, .. }
                if action == "stop"
                    && status != "Refused"
                    && *node == host.name
                    && host.active.contains(resource) =>
            {
                self.0.insert((node.clone(), resource.clone()), (host.boots, host.runs));
            }
            EventKind::FenceDone(record) if record.takes_down() => {
                self.0.retain(|(host, _), _| record.target != *host)
            }
            // a person may have cleaned the failure up, or have changed what it leads to
            EventKind::Requested { .. } | EventKind::CibChanged { configuration: true, .. } => self.0.clear(),
            EventKind::Ended { .. } => self.0.retain(|(it, _), _| *it != host.name),
            _ => {}
        }
    }

    /// The cluster is idle with quorum.
    pub fn unanswered(&mut self, world: &World, model: &Model<'_>) -> Option<String> {
        let ((host, resource), _) =
            std::mem::take(&mut self.0).into_iter().find(|((name, resource), (boots, runs))| {
                let host = world.host(name);
                let is_remembered = host.boots == *boots && (host.runs == *runs || !world.loses_checkpoints);
                let needs_fencing = model.resources.iter().any(|(id, it)| {
                    let own = scheduler::state::operations(model, id).iter().find(|it| *it.name == *"stop");
                    let on_fail = own.and_then(|it| it.attributes.get("on-fail"));
                    *it.configured_id == *base_name(resource)
                        && it.needs_fencing()
                        && it.failure_timeout == 0
                        && !is_held(model, it)
                        && scheduler::state::on_fail(model, id, "stop", 0, on_fail, None) == OnFail::Fence
                });
                let has_defaults = !model.cib.configuration.op_defaults.is_empty();
                is_remembered
                    && needs_fencing
                    && !has_defaults
                    && model.nodes.values().any(|it| *it.name == **name && it.online)
            })?;
        Some(format!("a failed stop without a fencing: {resource} on {host}"))
    }
}
