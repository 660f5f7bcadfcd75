//! Where resources are, by the ids of their configuration: which instance of a clone is where is nobody's concern.

use std::collections::BTreeMap;

use cib::Cib;
use cib::iso8601::Clock;
use scheduler::model::PlanOptions;
use xml::Document;

pub use cib::value::Role;

#[derive(Clone, Debug, Default)]
pub(super) struct Places {
    /// Role by node, by resource.
    active: BTreeMap<String, BTreeMap<String, Role>>,
    fence_devices: Vec<String>,
}

impl Places {
    pub fn of(document: &Document, now: Clock) -> Places {
        let document = super::newest(document);
        let (cib, _) = Cib::from_document(&document);
        let model = scheduler::state::build(&cib, now, PlanOptions::default());
        let mut places = Places::default();
        for it in model.resources.values().filter(|it| it.is_primitive()) {
            let id = cib::base_name(&it.id).to_owned();
            if it.agent().is_some_and(|agent| &*agent.class == "stonith") {
                places.fence_devices.push(id.clone());
            }
            for node in &it.active_on {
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

    pub fn is_fence_device(&self, id: &str) -> bool {
        self.fence_devices.iter().any(|device| device == id)
    }
}
