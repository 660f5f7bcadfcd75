//! Pacemaker in the same Corosync membership (rule 6.19.3). Both managers would have its quorum, and each would start
//! every resource, so one side has to go. Nobody is fenced for it.

use std::collections::{BTreeMap, BTreeSet};
use std::process::{Command as Process, Stdio};
use std::sync::Arc;
use std::time::Duration;

use ::api::Severity;
use cluster::{ExecutionStatus, ExitCode, FenceRun, Input, NodeId, OperationResult, View};
use messaging::Engine;
use tokio::sync::{mpsc, watch};
use tokio::task::spawn_blocking;

use crate::driver::Command;
use crate::journal::Journal;

/// Process groups of Pacemaker's daemons.
const GROUPS: [&str; 5] = ["pacemakerd", "crmd", "cib", "attrd", "stonith-ng"];

/// Pause between checks while a host has no Systole daemon. A Pacemaker that starts waits 20 s (`dc-deadtime`) before it acts.
const INTERVAL: Duration = Duration::from_secs(2);

/// Ids of the nodes in this host's membership on which Pacemaker runs.
///
/// # Errors
/// Corosync does not answer within two seconds.
pub fn nodes() -> Result<BTreeSet<u32>, String> {
    corosync(&["corosync-cpgtool", "-d", "|"]).map(|listed| members_of(&listed))
}

fn corosync(words: &[&str]) -> Result<String, String> {
    let output = Process::new("timeout").arg("2").args(words).stdin(Stdio::null()).output();
    let output = output.map_err(|error| format!("{}: {error}", words[0]))?;
    match output.status.success() {
        true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        false => Err(format!("{} failed ({}): is Corosync running?", words[0], output.status)),
    }
}

/// Reads lines of group name, process id and node id.
fn members_of(listed: &str) -> BTreeSet<u32> {
    let node = |line: &str| {
        let mut fields = line.split('|').map(str::trim);
        fields.next().filter(|group| GROUPS.contains(&group.trim_end_matches("\\x00")))?;
        fields.nth(1)?.split_whitespace().next()?.parse().ok()
    };
    listed.lines().filter_map(node).collect()
}

/// The larger side stays. Of two equal ones Systole stays if it had quorum before Pacemaker came.
fn stays(systole: usize, pacemaker: usize, was_first: bool) -> bool {
    systole > pacemaker || (systole == pacemaker && was_first)
}

fn has_other_hosts(view: &View) -> bool {
    view.hosts.len() > view.members.len()
}

fn name(engine: &dyn Engine, id: u32) -> String {
    let peer = engine.peers().into_iter().find(|peer| peer.id == NodeId(id));
    peer.map_or_else(|| format!("node {id}"), |peer| peer.name.to_string())
}

fn reason_to_leave(engine: &dyn Engine, found: &BTreeSet<u32>) -> String {
    let names: Vec<String> = found.iter().map(|id| name(engine, *id)).collect();
    format!(
        "Pacemaker runs on {}, and cannot share a cluster with Systole: stop it on all nodes first ('systole adopt' lists \
         the steps), or install Pacemaker here again",
        names.join(", ")
    )
}

/// Hosts whose Corosync was stopped because Pacemaker started there, each with its message, until they return with Systole.
#[derive(Debug, Clone, Default)]
pub(crate) struct Evicted(watch::Sender<BTreeMap<NodeId, String>>);

impl Evicted {
    /// Gives the message.
    fn add(&self, engine: &dyn Engine, id: u32) -> String {
        let text = format!(
            "Pacemaker was started on {}, and would run all resources a second time, so Corosync is stopped there: \
             install Systole on that host",
            name(engine, id)
        );
        self.0.send_modify(|evicted| drop(evicted.insert(NodeId(id), text.clone())));
        text
    }

    pub fn problems(&self) -> Vec<String> {
        self.0.borrow().values().cloned().collect()
    }
}

/// Sees each view before the node does.
pub(crate) struct Guard {
    engine: Arc<dyn Engine>,
    /// The latest view, from the first one with quorum on.
    view: watch::Sender<Option<View>>,
    evicted: Evicted,
    results: mpsc::Sender<Input>,
}

impl Guard {
    /// Also starts the task that watches for a Pacemaker that comes later.
    pub fn start(
        engine: Arc<dyn Engine>,
        journal: Arc<Journal>,
        commands: mpsc::Sender<Command>,
        results: mpsc::Sender<Input>,
    ) -> Guard {
        let ((view, views), evicted) = (watch::channel(None), Evicted::default());
        tokio::spawn(
            Watch { engine: engine.clone(), journal, commands, evicted: evicted.clone() }.run(views),
        );
        Guard { engine, view, evicted, results }
    }

    pub fn evicted(&self) -> Evicted {
        self.evicted.clone()
    }

    /// Lets the use of a device fail if Pacemaker was found on its target. Resources wait then, as they may still run there.
    pub fn spares(&self, run: &FenceRun) -> bool {
        let Some(target) = run.target.as_ref().filter(|_| !matches!(&*run.action, "status" | "on")) else {
            return false;
        };
        if !self.evicted.0.borrow().keys().any(|id| name(&*self.engine, id.0).eq_ignore_ascii_case(target)) {
            return false;
        }
        let reason = format!(
            "{target} runs Pacemaker and is not fenced: install Systole there, or switch it off and run 'pcs stonith confirm {target}'"
        );
        let result = OperationResult::plain(run.id, ExecutionStatus::Error, ExitCode::ERROR, &reason);
        self.results.try_send(Input::FenceDone(result)).is_ok()
    }

    /// Why the node must end without seeing these inputs: it would act at once on the quorum of a Pacemaker cluster.
    pub fn refusal(&self, inputs: &[Input]) -> Option<String> {
        inputs.iter().find_map(|input| match input {
            Input::View(view) if self.engine.infrastructure() == "corosync" => self.check(view),
            _ => None,
        })
    }

    fn check(&self, view: &View) -> Option<String> {
        let is_established = self.view.borrow().is_some();
        if !is_established && has_other_hosts(view) {
            let found = nodes().unwrap_or_default();
            if !found.is_empty() && !stays(view.members.len(), found.len(), false) {
                return Some(reason_to_leave(&*self.engine, &found));
            }
            found.into_iter().for_each(|id| drop(self.evicted.add(&*self.engine, id)));
        }
        if is_established || view.quorate {
            self.evicted.0.send_modify(|evicted| evicted.retain(|id, _| !view.members.contains(id)));
            self.view.send_replace(Some(view.clone()));
        }
        None
    }
}

struct Watch {
    engine: Arc<dyn Engine>,
    journal: Arc<Journal>,
    commands: mpsc::Sender<Command>,
    evicted: Evicted,
}

impl Watch {
    async fn run(self, mut views: watch::Receiver<Option<View>>) {
        while views.wait_for(|view| view.as_ref().is_some_and(has_other_hosts)).await.is_ok() {
            tokio::time::sleep(INTERVAL).await;
            let Some(view) = views.borrow().clone().filter(has_other_hosts) else { continue };
            let Ok(Ok(mut found)) = spawn_blocking(nodes).await else { continue };
            found.retain(|id| !view.members.contains(&NodeId(*id)));
            if !stays(view.members.len(), found.len(), true) {
                self.journal.daemon(Severity::Error, reason_to_leave(&*self.engine, &found));
                // the node may have ended already
                let _ = self.commands.send(Command::Shutdown { escalate: false }).await;
                return;
            }
            if !found.is_empty() {
                self.evict(found).await;
            }
        }
    }

    async fn evict(&self, found: BTreeSet<u32>) {
        for id in &found {
            self.journal.daemon(Severity::Error, self.evicted.add(&*self.engine, *id));
        }
        // time for the other nodes to see it too, so that the status names it everywhere
        tokio::time::sleep(INTERVAL * 2).await;
        let stop = move || {
            let stop = |id: &u32| corosync(&["corosync-cfgtool", "-k", &id.to_string()]).map(drop);
            nodes()?.intersection(&found).try_for_each(stop)
        };
        if let Ok(Err(error)) = spawn_blocking(stop).await {
            tracing::warn!(error, "Corosync was not stopped under Pacemaker; trying again");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pacemaker_is_found_by_its_process_groups() {
        let listed = "GRP_NAME|PID|NODEID\ncrmd\\x00|12|1\ncib\\x00|13|2 (10.0.0.2)\ndlm:controld\\x00|9|3\n";
        assert_eq!(members_of(listed), BTreeSet::from([1, 2]));
    }

    #[test]
    fn rule_6_19_3_a_newcomer_never_evicts_a_cluster() {
        assert!(!stays(1, 1, false) && !stays(1, 2, false) && !stays(1, 2, true));
        assert!(stays(1, 1, true) && stays(2, 1, false));
    }
}
