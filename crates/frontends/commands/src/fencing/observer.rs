//! Watches a node while it is fenced: only a node that was up and then goes down proves that its devices work.

use std::time::{Duration, Instant};

use api::{Fencing, Member, Status};
use cluster_types::fencing::device::Device;
use cluster_types::fencing::devices::Devices;

use super::Fences;
use super::record::{self, Proof};
use crate::{Problem, Session};

/// How long a host may stay in the membership after its power is said to be off, before its devices are distrusted.
pub const VANISHES_WITHIN: Duration = Duration::from_secs(60);

/// How long the cluster gets to store that it distrusts a device.
const STORED_WITHIN: Duration = Duration::from_secs(5);

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// A node, the cluster and the fence devices, as they were before the fencing.
pub struct Observer {
    node: String,
    before: Status,
    devices: Devices,
}

impl Observer {
    /// To be called before the fencing is requested. Fails for a cluster node that is not a member.
    pub fn begin(session: &mut Session, node: &str) -> Result<Observer, Problem> {
        let devices = Fences::in_use(session)?.devices;
        Observer::of(&session.client()?.status()?, devices, node)
    }

    /// The same with a status and devices that are at hand.
    pub fn of(status: &Status, devices: Devices, node: &str) -> Result<Observer, Problem> {
        if member(status, node).is_some_and(|one| !one.member) {
            let text =
                format!("{node} is offline, so a test cannot see it go down. Start the cluster there first");
            return Err(Problem::new(1, text));
        }
        Ok(Observer { node: node.to_owned(), before: status.clone(), devices })
    }

    /// After the fencing: waits at most `timeout` for the node to go down, and writes the proof down.
    pub fn keep_proof(&self, session: &mut Session, timeout: Duration) -> Result<Proof, Problem> {
        if crate::copies::are_used() {
            return Err(Problem::new(1, "a dry run does not test fencing"));
        }
        let operation = self.wait_until_down(session, timeout)?;
        if operation.devices_changed {
            return Err(Problem::new(
                1,
                "Test FAILED: fence devices were changed during the test. Repeat it",
            ));
        }
        record::keep(session, &self.node, &operation, &self.devices)
    }

    /// Returns the operation that took it down.
    fn wait_until_down(&self, session: &mut Session, timeout: Duration) -> Result<Fencing, Problem> {
        let (node, deadline) = (&self.node, Instant::now() + timeout);
        let is_old = |id: &str| self.before.fencing.iter().any(|one| one.id == id && one.state != "pending");
        loop {
            let status = session.client()?.status()?;
            let took_it_down = |one: &&Fencing| {
                one.target.eq_ignore_ascii_case(node)
                    && one.state == "done"
                    && one.action != "on"
                    && !one.merged
                    && !is_old(&one.id)
            };
            // the first: after a false success the cluster tries other devices
            let record = status.fencing.iter().find(took_it_down).cloned();
            let record = record.ok_or_else(|| {
                Problem::new(1, "the operation is not in the history: its result is unknown")
            })?;
            let is_up = self.is_unchanged(&status, node);
            let is_awaited = |it: &api::Wait| it.kind == "fencing" && it.nodes.contains(&record.target);
            if record.survived && status.waiting.iter().any(is_awaited) && Instant::now() < deadline {
                // the device may have answered before it acts
                std::thread::sleep(POLL_INTERVAL);
                continue;
            }
            if record.survived || is_up && Instant::now() >= deadline {
                if !record.survived && timeout >= VANISHES_WITHIN {
                    record::distrust(session, node, &record, &self.devices)?;
                }
                return Err(Problem::new(1, self.failure(session, &status, &record)?));
            }
            if !is_up {
                return Ok(record);
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// Whether the host is still a member. A fast one has joined again before its agent returns.
    fn is_unchanged(&self, status: &Status, node: &str) -> bool {
        let earlier = member(&self.before, node).and_then(|one| one.incarnation.as_ref());
        member(status, node).is_some_and(|one| one.member && one.incarnation.as_ref() == earlier)
    }

    /// The report of a test that the node has survived.
    fn failure(&self, session: &mut Session, status: &Status, record: &Fencing) -> Result<String, Problem> {
        let (node, devices) = (&self.node, record.devices.join(" and "));
        let mut text = format!("Test FAILED: {devices} reported that {node} is down, but it is not.");
        let others =
            self.before.members.iter().filter(|one| one.member && !one.name.eq_ignore_ascii_case(node));
        let lost: Vec<&str> =
            others.map(|one| &*one.name).filter(|name| !self.is_unchanged(status, name)).collect();
        if !lost.is_empty() {
            text += &format!(
                " {} went down instead: check the address and plug of {devices}.",
                lost.join(" and ")
            );
        }
        let stops_host = record.devices.iter().filter_map(|id| self.devices.get(id)).any(Device::stops_host);
        let deadline = Instant::now() + STORED_WITHIN;
        while stops_host && record.survived && Instant::now() < deadline {
            let distrusted = Fences::of(&session.cib()?).devices.distrusted(node);
            if record.devices.iter().any(|id| distrusted.contains(id)) {
                return Ok(format!(
                    "{text} The cluster does not use {devices} for {node} until its settings are corrected or a test passes. \
                     The cluster software on {node} has stopped: start it with 'pcs cluster start {node}'"
                ));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        Ok(format!(
            "{text} Unless it cuts off storage or network instead of power, {devices} must not be relied on"
        ))
    }
}

fn member<'a>(status: &'a Status, node: &str) -> Option<&'a Member> {
    status.members.iter().find(|one| one.name.eq_ignore_ascii_case(node))
}
