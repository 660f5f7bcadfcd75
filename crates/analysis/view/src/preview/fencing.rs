//! Whether a node can be fenced, by what, and how long that takes.

use cib::iso8601::Clock;
use cib::rule::RuleInput;
use cluster_types::fencing::device::Device;
use cluster_types::fencing::devices::Devices;
use cluster_types::fencing::outlook::{Way, of_node};
use scheduler::model::Model;
use serde::{Deserialize, Serialize};

use super::Moment;

/// A request to fence a node. Times are milliseconds.
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    pub node: &'a str,
    /// `off` or `reboot`.
    pub operation: &'a str,
    pub timeout: u64,
    /// `None` also turns off the delays of the devices.
    pub delay: Option<u64>,
}

/// A fencing that is expected to succeed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fencing {
    pub node: String,
    pub operation: String,
    /// Those that are tried first.
    pub devices: Vec<String>,
    /// Only the devices know whether they cover the node.
    pub is_unverified: bool,
    /// The longest wait before they act, in milliseconds.
    pub delay: u64,
    /// From the request to its confirmation.
    pub time: Moment,
}

/// What the CIB does not say about fencing.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Equipment {
    /// Devices from `stonith_admin --register`.
    pub registered: Vec<Device>,
    /// The quorum device's `sync_timeout`, by which watchdog fencing can take longer (rule 4.84.3).
    pub quorum_delay: u64,
}

/// The means of fencing in one state of the cluster.
pub(super) struct Fencer {
    pub devices: Devices,
    /// Cluster nodes that are online.
    pub members: Vec<String>,
    /// How long a watchdog is waited for; 0 without watchdog fencing.
    watchdog: u64,
    /// Nodes that have left cleanly with resources running.
    disarmed: Vec<String>,
}

/// For a negative `stonith-watchdog-timeout`: twice sbd's default.
const USUAL_WATCHDOG_WAIT: u64 = 10_000;

impl Fencer {
    pub fn of(model: &Model<'_>, now: Clock, equipment: &Equipment) -> Fencer {
        let mut devices = Devices::read(model.cib, &RuleInput::at(now.now));
        equipment.registered.iter().cloned().for_each(|device| devices.put(device));
        let members = model.nodes.values().filter(|it| it.online && !it.is_pacemaker_remote());
        let watchdog = u64::try_from(model.options.fencing_watchdog_timeout).unwrap_or(USUAL_WATCHDOG_WAIT);
        let watchdog = if watchdog > 0 { watchdog + equipment.quorum_delay } else { 0 };
        let left = model.nodes.values().filter(|it| !it.online && !it.expected_up && !it.running.is_empty());
        let disarmed = left.filter(|_| watchdog > 0).map(|it| it.name.to_string()).collect();
        Fencer { devices, members: members.map(|it| it.name.to_string()).collect(), watchdog, disarmed }
    }

    /// A test also uses distrusted devices.
    pub fn for_test(self) -> Fencer {
        Fencer { devices: self.devices.for_test(), ..self }
    }

    /// The ways in which these nodes can fence the target; never empty.
    pub fn ways(&self, target: &str, executors: &[String]) -> Result<Vec<Way>, String> {
        let is_disarmed = self.disarmed.iter().any(|it| it == target);
        let found = of_node(&self.devices, target, executors, self.watchdog > 0 && !is_disarmed);
        match found.ways.is_empty() {
            true if is_disarmed => Err(cluster_types::fencing::watchdog::disarmed(target)),
            true => Err(found.missing.join("; ")),
            false => Ok(found.ways),
        }
    }

    /// # Errors
    /// Why the node cannot be fenced.
    pub fn forecast(&self, request: Request<'_>) -> Result<Fencing, String> {
        let Request { node, operation, timeout, delay } = request;
        // as a last resort, a member fences itself
        let executors = if self.members.iter().any(|it| it == node) { &[] } else { &self.members[..] };
        let ways = self.ways(node, executors).map_err(|why| format!("{node} cannot be fenced: {why}"))?;
        let listens =
            |way: &Way| way.devices.iter().filter_map(|id| self.device(id)).any(Device::only_listens);
        let first = ways.iter().position(|way| !listens(way)).unwrap_or(0);
        let (way, requested) = (&ways[first], delay.unwrap_or(0));
        let devices = || way.devices.iter().map(|id| self.device(id));
        let delay = requested
            + devices().flatten().map(|it| own_delay(it, request) + it.agent_delay()).sum::<u64>()
            + ways[..first].iter().map(|way| self.limit(way, request)).sum::<u64>();
        let measured = delay + devices().map(|it| it.map_or(self.watchdog, Device::usual_time)).sum::<u64>();
        // the deadlines for finding devices and for using them (rule 4.53.3)
        let limits = timeout + ways.iter().map(|way| self.limit(way, request)).sum::<u64>().max(timeout);
        Ok(Fencing {
            node: node.to_owned(),
            operation: operation.to_owned(),
            devices: way.devices.clone(),
            is_unverified: ways.iter().all(|way| way.ask),
            delay,
            time: Moment { measured, at_most: measured.max(requested + limits * 6 / 5) },
        })
    }

    /// `None` for the watchdog.
    fn device(&self, id: &str) -> Option<&Device> {
        self.devices.get(id).filter(|it| !it.is_watchdog())
    }

    fn limit(&self, way: &Way, request: Request<'_>) -> u64 {
        let is_split = way.devices.len() > 1 && request.operation == "reboot";
        let actions: &[&str] = if is_split { &["off", "on"] } else { &[request.operation] };
        let of = |it: &Device| {
            own_delay(it, request)
                + actions.iter().map(|action| it.timeout(action, request.timeout)).sum::<u64>()
        };
        way.devices.iter().map(|id| self.device(id).map_or(self.watchdog, of)).sum()
    }
}

fn own_delay(device: &Device, request: Request<'_>) -> u64 {
    request.delay.map_or(0, |_| device.delays(request.node).1)
}
