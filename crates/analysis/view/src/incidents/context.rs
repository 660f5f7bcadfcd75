//! What is known besides the events.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::mask::Mask;
use cib::value::Role;
use scheduler::model::{Model, Resource};
use xml::Document;

#[derive(Clone, Default)]
pub struct Context {
    pub changes: Arc<Vec<api::Change>>,
    pub mask: Mask,
    pub fence_devices: BTreeSet<String>,
    pub promotable: BTreeSet<String>,
    /// The services of the latest configuration.
    pub configured: BTreeSet<String>,
    /// The node attributes that its rules name.
    pub attributes: BTreeSet<String>,
    /// Services with the nodes that provided them before the first event, and after the last.
    pub first_places: Vec<(String, String)>,
    pub last_places: Vec<(String, String)>,
    /// Services that no online node provides after the last event.
    pub down: BTreeSet<String>,
    /// The longest time that Corosync takes to notice a lost host.
    pub detection_ms: Option<u64>,
    /// By how much a recorded time may be off.
    pub precision_ms: u64,
    /// When the source ends.
    pub end_ms: u64,
    pub is_pacemaker: bool,
    /// The logs of some nodes are missing.
    pub lacks_nodes: bool,
}

impl Context {
    /// From the latest CIB.
    pub fn learn(&mut self, document: &Document, model: &Model<'_>) {
        for (id, it) in model.resources.iter().filter(|it| it.1.is_primitive() && !it.1.removed) {
            let name = it.configured_id.to_string();
            self.promotable.extend(model.resources[model.top_of(id)].promotable.then(|| name.clone()));
            if it.is_fence_device { &mut self.fence_devices } else { &mut self.configured }.insert(name);
        }
        let elements =
            document.root_element().child("configuration").into_iter().flat_map(|it| it.descendants());
        let named = elements
            .flat_map(|it| ["attribute", "score-attribute", "node-attribute"].map(|name| it.attr(name)));
        self.attributes = named.flatten().map(str::to_owned).collect();
        self.last_places = places(model);
        let is_online = |name: &str| model.nodes.values().any(|it| it.online && *it.name == *name);
        self.down.clone_from(&self.configured);
        self.last_places.iter().filter(|it| is_online(&it.1)).for_each(|it| _ = self.down.remove(&it.0));
    }

    /// Whether the scheduler reads this node attribute.
    pub(super) fn is_decisive(&self, name: &str) -> bool {
        self.attributes.contains(name)
            || ["standby", "maintenance", "terminate"].contains(&name)
            || ["master-", "#health"].iter().any(|it| name.starts_with(it))
    }
}

/// Each service with the nodes that provide it.
pub fn places(model: &Model<'_>) -> Vec<(String, String)> {
    let provides = |id, it: &Resource| {
        it.is_primitive()
            && !it.is_fence_device
            && (it.current_role == Role::Promoted || !model.resources[model.top_of(id)].promotable)
    };
    let services = model.resources.iter().filter(|(id, it)| provides(*id, it));
    services
        .flat_map(|(_, it)| {
            it.active_on
                .iter()
                .map(|node| (it.configured_id.to_string(), model.nodes[*node].name.to_string()))
        })
        .collect()
}
