//! The configuration that an agent gets when it is run by hand (rule 5a.5.11).

use std::collections::BTreeMap;

use cib::value::{DEFAULT_OPERATION_TIMEOUT, operation_timeout};
use scheduler::model::{Model, PlanOptions, ResourceId};
use scheduler::state;

use super::Call;

pub struct Settings {
    /// The resource's id; in a globally unique clone, with the instance number.
    pub instance: String,
    /// Instance attributes, and meta-attributes with the prefix `CRM_meta_`.
    pub parameters: BTreeMap<String, String>,
    pub timeout_ms: u32,
}

impl Settings {
    /// For an agent without a resource.
    pub fn empty(instance: &str) -> Settings {
        Settings {
            instance: instance.to_owned(),
            parameters: BTreeMap::new(),
            timeout_ms: DEFAULT_OPERATION_TIMEOUT,
        }
    }

    /// Of the primitive `id`. `asked` is the id on the command line, which may select an instance.
    pub fn of(call: &Call<'_>, id: &str, asked: &str, action: &str) -> Settings {
        let (cib, _) = cib::Cib::from_document(&call.document);
        let mut model = state::build(&cib, commands::clock::now().into(), PlanOptions::default());
        let instances = model.resources.iter().filter(|(_, it)| *it.configured_id == *id);
        let Some((resource, it)) = instances.min_by_key(|(_, it)| *it.id != *asked) else {
            // a template, or a resource that the scheduler skips as invalid
            let parameters = super::parameters::values(call, id, "instance_attributes").into_iter().collect();
            return Settings { parameters, ..Settings::empty(id) };
        };
        let instance = if it.unique { it.id.to_string() } else { id.to_owned() };
        let meta = it
            .meta
            .iter()
            .map(|(name, value)| (format!("CRM_meta_{name}").replace('-', "_"), value.to_string()));
        let mut parameters: BTreeMap<String, String> = meta.collect();
        let own = state::parameters(&mut model, resource, None);
        parameters.extend(own.iter().map(|(name, value)| (name.to_string(), value.to_string())));
        Settings { instance, parameters, timeout_ms: timeout_ms(&mut model, resource, action) }
    }
}

/// The timeout of the first operation with this name, whatever its interval; otherwise that of `op_defaults`.
fn timeout_ms(model: &mut Model<'_>, resource: ResourceId, action: &str) -> u32 {
    let operations = state::operations(model, resource);
    let first = operations.iter().enumerate().find(|(_, it)| *it.name == *action);
    let interval = first.and_then(|(_, it)| u32::try_from(it.interval).ok()).unwrap_or(0);
    let index = first.map(|(index, _)| index);
    let meta = state::operation_meta(model, resource, index, action, interval);
    operation_timeout(meta.get("timeout").map(|text| &**text))
}
