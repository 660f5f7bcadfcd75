//! Each remedy that a wait prints is applied to a copy of the cluster, and has to end that wait.

use cluster::{Remedy, Request, Wait};
use language::Place;

use super::play::Player;
use crate::invariants::progress::{self, BOUND, NO_PROGRESS};

/// Milliseconds between two looks at the wait.
const LOOK: u64 = 2000;

impl Player {
    /// Once for each remedy in a scenario.
    pub(super) fn check_remedies(&mut self) {
        for (contact, wait) in progress::waits_for_administrator(&self.world) {
            for remedy in &wait.remedies {
                if !self.tried_remedies.insert(format!("{:?} {remedy}", wait.kind)) {
                    continue;
                }
                if let Err(problem) = self.clone().try_remedy(&contact, &wait, remedy) {
                    self.world.violations.push(format!("{problem} (if one follows the advice to {remedy})"));
                    return self.tell();
                }
            }
        }
    }

    fn try_remedy(mut self, contact: &str, wait: &Wait, remedy: &Remedy) -> Result<(), String> {
        self.repairs_agents = !matches!(remedy, Remedy::EndLoop { .. });
        self.apply_remedy(contact, remedy)?;
        // a move that was let go can fail at its target, and be held again
        let may_return = matches!(remedy, Remedy::Release(_));
        let is_same = |it: &Wait| {
            (it.kind, &it.nodes) == (wait.kind, &wait.nodes) && (!may_return || it.since == wait.since)
        };
        let end = self.world.time + BOUND;
        while self.world.time < end {
            self.run(LOOK);
            if let Some(violation) = self.violations().first() {
                return Err(violation.clone());
            }
            let node = self.world.host(contact).node.as_ref();
            if node.is_none_or(|node| !node.status().waits.iter().any(is_same)) {
                return Ok(());
            }
        }
        Err(format!("{NO_PROGRESS}, a remedy does not work: {}", wait.text))
    }

    fn apply_remedy(&mut self, contact: &str, remedy: &Remedy) -> Result<(), String> {
        let cleanup = |resource: &String, node: Option<String>| {
            let (resource, only_failed) = (Some(resource.clone()), node.is_none());
            Request::Cleanup { resource, node, operation: None, interval: None, only_failed }
        };
        let request = match remedy {
            Remedy::StartCluster(nodes) => {
                self.heal();
                nodes.iter().for_each(|node| self.world.bring_back(node));
                return Ok(());
            }
            Remedy::RestartDaemon(node) => {
                self.world.crash(node);
                self.world.start(node);
                return Ok(());
            }
            Remedy::Manage(_) | Remedy::ManageResource(_) => {
                return self.manage_everything(Place { line: 0, column: 0 });
            }
            Remedy::Stickiness(resource) => add_meta_attribute(resource, "resource-stickiness", "INFINITY"),
            Remedy::EndLoop { resources, .. } => {
                for resource in resources {
                    self.world.request(contact, add_meta_attribute(resource, "is-managed", "false"));
                }
                return Ok(());
            }
            Remedy::Confirm(node) => {
                match self.world.remotes.contains_key(&**node) {
                    true => self.world.power_off_remote(node),
                    false => self.world.power_off(node),
                }
                self.world.stay_off.insert(self.world.id(node));
                // its guests end too
                self.run(1);
                Request::ConfirmFenced { target: node.to_string() }
            }
            Remedy::RepairFencing(node) | Remedy::Fence(node) | Remedy::RepairUnfencing(node) => {
                self.repair_agents();
                self.correct_distrusted_devices(contact, node);
                self.world.bus.isolated.clear();
                let action = if matches!(remedy, Remedy::RepairUnfencing(_)) { "on" } else { "reboot" };
                Request::Fence(crate::demo::fence(node, action))
            }
            Remedy::RepairAgent { resource, node } => {
                self.repair_agents();
                self.world.stop_by_hand(resource, node);
                cleanup(resource, Some(node.to_string()))
            }
            Remedy::Release(resource) => cleanup(resource, None),
            Remedy::Follow => {
                return Err(format!("{NO_PROGRESS}, a wait for an administrator has no remedy"));
            }
        };
        if self.world.host(contact).node.is_some() {
            self.world.request(contact, request);
        }
        Ok(())
    }

    /// The repair of a device that has lied is a change of its settings.
    fn correct_distrusted_devices(&mut self, contact: &str, target: &str) {
        let Some(node) = &self.world.host(contact).node else { return };
        for device in progress::distrusted_devices(&node.cib()).remove(target).unwrap_or_default() {
            self.world.request(contact, add_attribute("instance_attributes", &device, "ip", "corrected"));
            self.run(LOOK);
        }
    }
}

fn add_meta_attribute(resource: &str, name: &str, value: &str) -> Request {
    add_attribute("meta_attributes", resource, name, value)
}

fn add_attribute(set: &str, resource: &str, name: &str, value: &str) -> Request {
    let pair = format!("<nvpair id='{resource}-remedy-{name}' name='{name}' value='{value}'/>");
    let xml = format!("<{set} id='{resource}-remedy' score='INFINITY'>{pair}</{set}>");
    let xpath = Some(format!("//primitive[@id='{resource}']"));
    let operation = cluster::Edit::Create { scope: None, xpath, xml };
    Request::Change(cluster::CibChange { operation, dry_run: false })
}
