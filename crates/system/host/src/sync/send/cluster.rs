//! What a sender asks of the cluster: the service's check, and the recovery after a bad edit.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::time::{Duration, Instant};

use api::{CheckAction, CheckOrder, CheckTrial, Operation, TrialResult};

use super::{Sender, Voice};

const PAUSE: Duration = Duration::from_millis(300);

/// For the result of a check, and for a recovery, in which a start may wait a minute for its check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(90);
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(150);

/// An operation of the service that has failed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Failed {
    node: String,
    resource: String,
    action: String,
    interval_ms: u64,
}

pub(super) type FailCounts = BTreeMap<Failed, String>;

impl Failed {
    /// From the node attribute `fail-count-RESOURCE#ACTION_INTERVAL`.
    fn of(attribute: &api::Attribute) -> Option<Failed> {
        let (resource, operation) = attribute.name.strip_prefix("fail-count-")?.rsplit_once('#')?;
        let (action, interval) = operation.rsplit_once('_')?;
        Some(Failed {
            node: attribute.node.clone(),
            resource: resource.to_owned(),
            action: action.to_owned(),
            interval_ms: interval.parse().ok()?,
        })
    }
}

/// The new failed starts and monitors on the `restored` nodes. A failed stop may have left the service running, so the failures
/// of its node all stay.
fn caused_by_edit<'a>(
    before: &FailCounts,
    now: &'a FailCounts,
    restored: &BTreeSet<String>,
) -> Vec<&'a Failed> {
    let has_failed_stop = |node: &String| now.keys().any(|it| it.node == *node && it.action == "stop");
    let new =
        now.iter().filter(|(failed, count)| before.get(failed) != Some(count)).map(|(failed, _)| failed);
    new.filter(|it| ["start", "monitor"].contains(&&*it.action))
        .filter(|it| restored.contains(&it.node) && !has_failed_stop(&it.node))
        .collect()
}

impl Sender {
    pub(super) fn fail_counts(&mut self) -> io::Result<FailCounts> {
        let all = self.local.client.attributes(&api::AttributeQuery::default()).map_err(io::Error::other)?;
        let counts = all.into_iter().filter_map(|it| Some((Failed::of(&it)?, it.value)));
        let is_own = |it: &Failed| self.service.parts.iter().any(|id| id == cib::base_name(&it.resource));
        Ok(counts.filter(|(failed, count)| is_own(failed) && !["", "0"].contains(&count.as_str())).collect())
    }

    /// Both results are a sentence about the node. A service may miss one answer just after its reload, so it gets two attempts.
    pub(super) fn run_check(
        &mut self,
        node: &str,
        unit: &str,
        check: &str,
        voice: &dyn Voice,
    ) -> Result<String, String> {
        let mut trial = self.try_check(node, unit, check, voice);
        if trial.as_ref().is_ok_and(|it| it.result == TrialResult::Failed) {
            let again = self.try_check(node, unit, check, voice);
            // the cluster may have stopped the service because of that failure
            if !again.as_ref().is_ok_and(|it| it.result == TrialResult::Inactive) {
                trial = again;
            }
        }
        let CheckTrial { result, reason, .. } =
            trial.map_err(|it| format!("the check {check} has no result: {it}"))?;
        match result {
            TrialResult::Passed => Ok(format!("the check {check} passes")),
            TrialResult::Unusable => Ok(format!("warning: the check {check} cannot run: {reason}")),
            TrialResult::Failed => Err(format!("the check {check} fails after the reload: {reason}")),
            TrialResult::Inactive => Err(format!("{unit} is not running after the reload")),
        }
    }

    fn try_check(
        &mut self,
        node: &str,
        unit: &str,
        check: &str,
        voice: &dyn Voice,
    ) -> io::Result<CheckTrial> {
        let order =
            CheckOrder { action: CheckAction::Service, subjects: vec![unit.to_owned(), check.to_owned()] };
        let id = self.local.client.order_checks(&order).map_err(io::Error::other)?.id;
        let began = Instant::now();
        while began.elapsed() < CHECK_TIMEOUT && !voice.is_interrupted() {
            std::thread::sleep(PAUSE);
            let checks = self.local.client.status_with_checks().map_err(io::Error::other)?.checks;
            let hosts = checks.unwrap_or_default().hosts.into_iter().filter(|it| it.node == node);
            if let Some(trial) = hosts.flat_map(|it| it.trials).find(|it| it.id == id) {
                return Ok(trial);
            }
        }
        Err(io::Error::other("the host has not reported it in time"))
    }

    /// Waits for the cluster's own recovery, clears the failures that the edit has caused, and returns sentences about the result.
    /// `has_ended`: a unit has ended, which the cluster may not have noticed yet.
    pub(super) fn recover(
        &mut self,
        before: &FailCounts,
        restored: &BTreeSet<String>,
        has_ended: bool,
        voice: &dyn Voice,
    ) -> Vec<String> {
        let name = self.subject.clone().unwrap_or_default();
        let mut lines = Vec::new();
        let mut work = || -> io::Result<bool> {
            let is_idle = self.await_idle(has_ended.then_some(before), voice)?;
            let now = self.fail_counts()?;
            let caused = caused_by_edit(before, &now, restored);
            for it in &caused {
                let cleanup = Operation::Cleanup {
                    resource: Some(it.resource.clone()),
                    node: Some(it.node.clone()),
                    action: Some(it.action.clone()),
                    interval_ms: Some(it.interval_ms),
                };
                self.local.client.operate(&cleanup).map_err(io::Error::other)?;
            }
            let cleared = BTreeSet::from_iter(caused.iter().map(|it| &*it.node));
            if !cleared.is_empty() {
                let nodes = Vec::from_iter(cleared).join(", ");
                lines.push(format!("The failures that the edit has caused on {nodes} were cleared."));
            }
            let is_idle = if caused.is_empty() { is_idle } else { self.await_idle(None, voice)? };
            let left = self.fail_counts()?;
            let new = left.iter().filter(|(failed, count)| before.get(failed) != Some(count));
            lines.extend(new.map(|(Failed { node, resource, action, .. }, _)| {
                format!("The failed {action} of {resource} on {node} stays until 'pcs resource cleanup {resource}'.")
            }));
            Ok(is_idle && left.keys().all(|it| it.action != "stop"))
        };
        let is_known = work().unwrap_or(false);
        let service = self.local.service_without_files(&self.subject).ok().filter(|_| is_known);
        lines.push(match service.map(|it| Vec::from_iter(it.runs_on).join(", ")) {
            None => format!("The state of {name} is not known yet: 'systole status' shows it."),
            Some(nodes) if nodes.is_empty() => format!("{name} is down: 'systole why {name}' shows why."),
            Some(nodes) => format!("{name} runs on {nodes}."),
        });
        lines
    }

    /// Whether the cluster has become idle in time. With `outdated`, the fail counts must first differ from those.
    pub(super) fn await_idle(
        &mut self,
        outdated: Option<&FailCounts>,
        voice: &dyn Voice,
    ) -> io::Result<bool> {
        // a failure and a cleanup take a moment to start a transition
        const QUIET_POLLS: u32 = 4;
        let (began, mut quiet, mut has_said) = (Instant::now(), 0, false);
        while quiet < QUIET_POLLS {
            let is_noticed = outdated != Some(&self.fail_counts()?);
            let is_idle = is_noticed && self.local.client.status().map_err(io::Error::other)?.settled;
            if !is_idle && (began.elapsed() > RECOVERY_TIMEOUT || voice.is_interrupted()) {
                return Ok(false);
            }
            if !is_idle && began.elapsed() > PAUSE * 10 && !std::mem::replace(&mut has_said, true) {
                voice.say("waiting for the cluster to recover the service");
            }
            quiet = if is_idle { quiet + 1 } else { 0 };
            std::thread::sleep(PAUSE);
        }
        Ok(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each word is `NODE:ACTION:COUNT`.
    fn counts(words: &str) -> FailCounts {
        let count = |word: &str| {
            let [node, action, value] = Vec::from_iter(word.split(':'))[..] else { unreachable!() };
            let name = format!("fail-count-my_shop#{action}_0");
            (
                Failed::of(&api::Attribute { node: node.into(), name, value: value.into() }).unwrap(),
                value.to_owned(),
            )
        };
        words.split_whitespace().map(count).collect()
    }

    #[test]
    fn only_new_failed_starts_and_monitors_on_restored_nodes_without_a_failed_stop_are_cleared() {
        let before = counts("n1:start:1 n1:monitor:1");
        let now =
            counts("n1:start:1 n1:monitor:2 n1:promote:1 n2:monitor:1 n2:stop:1 n3:start:1 sender:start:1");
        let caused = caused_by_edit(&before, &now, &["n1", "n2", "n3"].map(String::from).into());
        let caused = Vec::from_iter(caused.iter().map(|it| format!("{} {}", it.node, it.action)));
        assert_eq!(caused, ["n1 monitor", "n3 start"]);
    }
}
