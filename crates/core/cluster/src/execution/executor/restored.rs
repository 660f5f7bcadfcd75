//! What an executor takes over from the checkpoint of an earlier daemon (rule 4.38.6).

use super::{Executor, Job};
use crate::Op;
use crate::checkpoint::Parameters;
use crate::history::ResourceHistory;

impl Executor {
    pub(crate) fn restore(
        &mut self,
        resource: &str,
        history: &ResourceHistory,
        parameters: Option<Parameters>,
    ) {
        history.entries.values().for_each(|entry| self.number_after(entry.call_id));
        if history.agent.class == "stonith" && history.is_active(resource) {
            self.devices.insert(resource.to_owned(), true);
        }
        if history.highest_role(resource).is_some() {
            self.restored.insert(resource.to_owned());
            parameters.into_iter().for_each(|it| self.started.restore(resource, it));
        }
    }

    /// The cluster has gone on without this node, and may have started its fence devices elsewhere.
    pub(crate) fn forget_restored(&mut self) {
        self.devices.retain(|device, _| !self.restored.contains(device));
    }

    pub(crate) fn start_parameters(&self, resource: &str) -> Option<&Parameters> {
        self.started.of(resource)
    }

    /// The probe that checks a restored history gets the parameters of the start. Its digest then hides no change of them.
    pub(super) fn check_restored(&mut self, order: &mut Job) {
        if order.interval == 0
            && order.operation != Op::Notify
            && self.restored.remove(&order.resource)
            && order.operation == Op::Monitor
            && let Some(parameters) = self.started.as_started(order)
        {
            order.parameters = parameters;
        }
    }

    /// The resources that are known to be active here.
    pub(super) fn active(&self) -> Vec<String> {
        let mut all = self.restored.clone();
        all.extend(self.started.resources());
        all.into_iter().collect()
    }
}
