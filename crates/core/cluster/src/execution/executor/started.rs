//! What resources were last started with on this node, so that a stop ends what runs and not what a changed
//! or removed configuration says (rule 4.10.7).

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::executor::Job;
use crate::operation::{ExecutionStatus, Op, OperationResult};

/// Instance parameters by resource. Lost when the node stops: then the current ones are used.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Started {
    parameters: BTreeMap<String, BTreeMap<String, String>>,
    /// Those of probes that found nothing. A deleted resource may still have to be stopped here, as the target of a migration.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    probed: BTreeMap<String, BTreeMap<String, String>>,
}

impl Started {
    /// Remembers what a start, an incoming migration, a reload or a probe that found the resource was given; a stop that succeeded
    /// ends the memory.
    pub fn learn(&mut self, order: &Job, result: &OperationResult) {
        let runs = result.status == ExecutionStatus::Done && result.exit_code.is_active();
        let own = || {
            let own = order.parameters.iter().filter(|(name, _)| !is_meta(name));
            own.map(|(name, value)| (name.clone(), value.clone())).collect()
        };
        match order.operation {
            Op::Start | Op::MigrateFrom | Op::Reload | Op::ReloadAgent | Op::Monitor
                if runs && order.interval == 0 =>
            {
                self.parameters.insert(order.resource.clone(), own());
            }
            Op::Monitor if order.interval == 0 && order.parameters.keys().any(|name| !is_meta(name)) => {
                self.probed.insert(order.resource.clone(), own());
            }
            Op::Stop if runs => drop(self.parameters.remove(&order.resource)),
            _ => {}
        }
    }

    /// The resource's history is removed.
    pub fn forget_probe(&mut self, resource: &str) {
        self.probed.remove(resource);
    }

    pub fn of(&self, resource: &str) -> Option<&BTreeMap<String, String>> {
        self.parameters.get(resource)
    }

    /// Takes what an earlier daemon knew.
    pub fn restore(&mut self, resource: &str, parameters: BTreeMap<String, String>) {
        self.parameters.insert(resource.to_owned(), parameters);
    }

    /// The resources that were started, or found, here and not stopped since.
    pub fn resources(&self) -> Vec<String> {
        self.parameters.keys().cloned().collect()
    }

    /// What the agent gets: for a stop [`Started::as_started`], otherwise the order's parameters.
    pub fn parameters(&self, order: &Job) -> BTreeMap<String, String> {
        let started = (order.operation == Op::Stop).then(|| self.as_started(order)).flatten();
        started.unwrap_or_else(|| order.parameters.clone())
    }

    /// What the resource was started with, and the order's meta attributes.
    pub fn as_started(&self, order: &Job) -> Option<BTreeMap<String, String>> {
        let given = &order.parameters;
        let probed = || self.probed.get(&order.resource).filter(|_| given.keys().all(|name| is_meta(name)));
        let started = self.parameters.get(&order.resource).or_else(probed)?;
        let meta = given.iter().filter(|(name, _)| is_meta(name));
        Some(started.iter().chain(meta).map(|(name, value)| (name.clone(), value.clone())).collect())
    }
}

fn is_meta(name: &str) -> bool {
    name.starts_with("CRM_meta_") || name == "crm_feature_set"
}
