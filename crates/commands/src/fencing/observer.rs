//! Watches a node while it is fenced: only a node that was up and then goes down proves that its devices work.

use std::time::{Duration, Instant};

use api::{Fencing, Member, Status};
use cluster::fencing::devices::Devices;

use super::Fences;
use super::record::{self, Proof};
use crate::{Problem, Session};

/// A node and the fence devices, as they were before the fencing.
pub struct Observer {
    node: String,
    incarnation: Option<String>,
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
        let before = member(status, node);
        if before.is_some_and(|one| !one.member) {
            let text =
                format!("{node} is offline, so a test cannot see it go down. Start the cluster there first");
            return Err(Problem::new(1, text));
        }
        Ok(Observer {
            node: node.to_owned(),
            incarnation: before.and_then(|one| one.incarnation.clone()),
            devices,
        })
    }

    /// After the fencing: waits at most `timeout` for the node to go down, and writes the proof down.
    pub fn keep_proof(&self, session: &mut Session, timeout: Duration) -> Result<Proof, Problem> {
        if crate::copies::are_used() {
            return Err(Problem::new(1, "a dry run does not test fencing"));
        }
        let operation = self.wait_until_down(session, Instant::now() + timeout)?;
        if operation.devices_changed {
            return Err(Problem::new(
                1,
                "Test FAILED: fence devices were changed during the test. Repeat it",
            ));
        }
        record::keep(session, &self.node, &operation, &self.devices)
    }

    /// Returns the operation that took it down.
    fn wait_until_down(&self, session: &mut Session, deadline: Instant) -> Result<Fencing, Problem> {
        let node = &self.node;
        loop {
            let status = session.client()?.status()?;
            let took_it_down = |one: &&Fencing| {
                one.target.eq_ignore_ascii_case(node)
                    && one.state == "done"
                    && one.action != "on"
                    && !one.merged
            };
            let record = status.fencing.iter().rev().find(took_it_down).cloned();
            let record = record.ok_or_else(|| {
                Problem::new(1, "the operation is not in the history: its result is unknown")
            })?;
            // a fast host has joined again before its agent returns
            let is_up =
                member(&status, node).is_some_and(|one| one.member && one.incarnation == self.incarnation);
            if record.survived || is_up && Instant::now() >= deadline {
                let devices = record.devices.join(" and ");
                return Err(Problem::new(
                    1,
                    format!(
                        "Test FAILED: {devices} reported that {node} is down, but it is not. Unless it cuts off storage or network instead of power, {devices} must not be relied on"
                    ),
                ));
            }
            if !is_up {
                return Ok(record);
            }
            std::thread::sleep(Duration::from_millis(200));
        }
    }
}

fn member<'a>(status: &'a Status, node: &str) -> Option<&'a Member> {
    status.members.iter().find(|one| one.name.eq_ignore_ascii_case(node))
}
