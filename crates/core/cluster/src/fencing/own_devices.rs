//! The fence devices that this node could use, what they are asked and what they are ordered to do (rules 4.51.2, 4.54
//! and 4.61).

use std::collections::BTreeSet;

use cib::options::ClusterOptions;
use serde::{Deserialize, Serialize};

use super::scene::Host;
use crate::fencing::devices::Devices;
use crate::fencing::executor::{Circumstances, FenceExecutor, has_succeeded, told};
use crate::fencing::inquiry::{Inquiries, Surroundings};
use crate::fencing::race::SLOW_ANSWER;
use crate::fencing::registry::Registry;
use crate::fencing::{FenceOrder, outlook};
use crate::{Body, ExecutionStatus, FenceRecord, OperationResult, Outbox, RegisteredDevice, RegistryChange};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct OwnDevices {
    /// Fence devices and levels that only this node has.
    registry: Registry,
    /// Configured and registered ones.
    all: Devices,
    /// What they are being asked.
    inquiries: Inquiries,
    /// What they are ordered to do.
    executor: FenceExecutor,
    /// What is wrong with the configuration of fencing, as said already.
    warnings: Vec<String>,
    /// The configuration of fencing changed since it was last looked at as a whole.
    is_unchecked: bool,
}

impl OwnDevices {
    pub fn new(seed: u64) -> OwnDevices {
        OwnDevices {
            registry: Registry::default(),
            all: Devices::default(),
            inquiries: Inquiries::default(),
            executor: FenceExecutor::new(seed),
            warnings: Vec::new(),
            is_unchecked: true,
        }
    }

    /// Takes over the devices of the configuration.
    pub fn configure(&mut self, configured: Devices) {
        self.registry.configure(configured);
        self.renew();
    }

    /// Registers a device or level, or forgets it.
    pub fn register(&mut self, change: RegistryChange) -> Result<(), String> {
        self.registry.change(change)?;
        self.renew();
        Ok(())
    }

    /// Devices have changed, configured or registered ones.
    fn renew(&mut self) {
        self.all = self.registry.effective();
        self.inquiries.devices_changed();
        self.is_unchecked = true;
    }

    pub fn all(&self) -> &Devices {
        &self.all
    }

    /// Devices that only this node has.
    pub fn registered(&self) -> Vec<RegisteredDevice> {
        self.registry.devices().collect()
    }

    /// Begins to say which devices could be used for an operation.
    pub fn offer(&mut self, record: &FenceRecord, timeout: u64, host: &mut Host<'_>) -> Vec<Body> {
        let FenceRecord { id, target, action, .. } = record;
        let started = host.working_devices();
        let (mut around, out) = surroundings(&self.all, &started, host);
        self.inquiries.begin(id, target, action, timeout, &mut around, out)
    }

    /// Goes on with saying it.
    fn continue_offers(&mut self, host: &mut Host<'_>) -> Vec<Body> {
        let started = host.working_devices();
        let (mut around, out) = surroundings(&self.all, &started, host);
        self.inquiries.advance(&mut around, out)
    }

    /// Uses a device.
    pub fn order(
        &mut self,
        order: FenceOrder,
        circumstances: Circumstances,
        host: &mut Host<'_>,
    ) -> Option<Body> {
        self.executor.order(order, circumstances, &self.all, host.agents, host.now, host.out)
    }

    /// Has the devices that have not begun leave an operation alone that nobody wants any more.
    pub fn withdraw(&mut self, operation: &str, reason: &str, host: &mut Host<'_>) -> Vec<Body> {
        self.executor.withdraw(operation, reason, host.agents)
    }

    pub fn note_returns(&mut self, is_target_back: impl Fn(&FenceOrder) -> bool) {
        self.executor.note_returns(is_target_back);
    }

    pub fn begun(&self) -> impl Iterator<Item = &str> {
        self.executor.begun()
    }

    /// Nobody waits any more for what the devices were to do for an operation.
    pub fn forget(&mut self, operation: &str, host: &mut Host<'_>) {
        self.inquiries.forget(operation);
        self.executor.forget(operation, host.agents);
    }

    /// What a fence agent can do is known now.
    pub fn take_metadata(&mut self, host: &mut Host<'_>) -> Vec<Body> {
        self.executor.metadata(host.agents, host.now, host.out);
        self.continue_offers(host)
    }

    /// The device of a run that has just ended, if a fencing has failed with it, or if it was slow to say whom it can fence.
    pub fn unreachable_device(&self, result: &OperationResult) -> Option<&str> {
        let failed = self.executor.device_of(result.id).filter(|_| !has_succeeded(result));
        failed.or_else(|| self.inquiries.device_of(result.id).filter(|_| result.executed > SLOW_ANSWER))
    }

    /// A fence agent's run ended. `None`: it was a monitor.
    pub fn take_result(&mut self, result: &OperationResult, host: &mut Host<'_>) -> Option<Vec<Body>> {
        if let Some(told) = self.executor.done(result, host.agents, host.now) {
            return Some(told);
        }
        let device = self.inquiries.done(result, &self.all, host.now)?;
        host.agents.release_device(&device);
        Some(self.continue_offers(host))
    }

    /// Goes on with what waited for a device that is free again: fencing first, then questions.
    pub fn use_free(&mut self, host: &mut Host<'_>) -> Vec<Body> {
        self.executor.device_free(host.agents, host.now, host.out);
        self.continue_offers(host)
    }

    /// Goes on after delays and pauses.
    pub fn check_delays(&mut self, host: &mut Host<'_>) {
        self.executor.deadline(host.agents, host.now, host.out);
    }

    pub fn next_deadline(&self) -> Option<u64> {
        self.executor.next_deadline()
    }

    /// What is wrong with the configuration of fencing and was not said before; `None` if it has not changed.
    /// `nodes`: names of all cluster nodes.
    pub fn take_warnings(
        &mut self,
        options: &ClusterOptions,
        nodes: impl FnOnce() -> Vec<String>,
    ) -> Option<Vec<String>> {
        if !std::mem::take(&mut self.is_unchecked) {
            return None;
        }
        let mut warnings = self.all.warnings().to_vec();
        if options.fencing_enabled {
            let watchdog = options.fencing_watchdog_timeout != 0;
            warnings.extend(outlook::gaps(
                &self.all,
                &nodes(),
                watchdog,
                options.have_watchdog,
                "systole fence test NODE",
            ));
        }
        let known = std::mem::replace(&mut self.warnings, warnings.clone());
        warnings.retain(|text| !known.contains(text));
        Some(warnings)
    }
}

/// What an inquiry works with. `started`: devices that work here.
fn surroundings<'a>(
    devices: &'a Devices,
    started: &'a BTreeSet<String>,
    host: &'a mut Host<'_>,
) -> (Surroundings<'a>, &'a mut Outbox) {
    (Surroundings { node: &host.config.name, devices, agents: host.agents, started, now: host.now }, host.out)
}

/// The answer to an order that is not carried out.
pub(super) fn refused(order: &FenceOrder, reason: &str) -> Body {
    told(order, ExecutionStatus::Cancelled, reason)
}
