//! Where resources are, by the ids of their configuration: which instance of a clone is where is nobody's concern.

use std::collections::BTreeMap;

use scheduler::model::Model;

pub use cib::value::Role;

#[derive(Clone, Debug, Default)]
pub(super) struct Places {
    /// Role by node, by resource.
    active: BTreeMap<String, BTreeMap<String, Role>>,
    fence_devices: Vec<String>,
    /// The containers, addresses and connections of bundles, each with its bundle.
    helpers: BTreeMap<String, String>,
}

impl Places {
    pub fn of(model: &Model<'_>) -> Places {
        let mut places = Places::default();
        for (index, it) in model.resources.iter().filter(|(_, it)| it.is_primitive()) {
            let id = cib::base_name(&it.id).to_owned();
            if it.agent().is_some_and(|agent| &*agent.class == "stonith") {
                places.fence_devices.push(id.clone());
            }
            if let Some(bundle) = model.bundle_of(index).filter(|bundle| it.parent == Some(*bundle)) {
                places.helpers.insert(id.clone(), model.resources[bundle].id.to_string());
            }
            for node in it.active_on.iter().filter(|node| model.nodes[**node].online) {
                let role = it.current_role.max(Role::Started);
                places
                    .active
                    .entry(id.clone())
                    .or_default()
                    .insert(model.nodes[*node].name.to_string(), role);
            }
        }
        places
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.active.keys().map(String::as_str)
    }

    /// Role by node; empty if it is active nowhere.
    pub fn at(&self, id: &str) -> BTreeMap<String, Role> {
        self.active.get(id).cloned().unwrap_or_default()
    }

    /// Whether it belongs to one replica of a bundle that is active here.
    pub fn is_replica_helper(&self, id: &str) -> bool {
        let is_active = |bundle: &String| {
            self.helpers.iter().any(|(id, of)| of == bundle && self.active.contains_key(id))
        };
        self.helpers.get(id).is_some_and(is_active)
    }

    pub fn is_fence_device(&self, id: &str) -> bool {
        self.fence_devices.iter().any(|device| device == id)
    }
}
