//! Pacemaker in the same Corosync membership (rule 6.19.3). Both managers would have its quorum, and each would start
//! every resource, so one side has to go. Nobody is fenced for it.

use std::collections::{BTreeMap, BTreeSet};
use std::process::{Command as Process, Stdio};
use std::sync::Arc;
use std::time::{Duration, Instant};

use ::api::Severity;
use cluster::{ExecutionStatus, ExitCode, FenceRun, Input, NodeId, OperationResult, View};
use messaging::Engine;
use tokio::sync::{mpsc, watch};
use tokio::task::spawn_blocking;

use crate::driver::{Command, Ending};
use crate::journal::Journal;

/// Process groups of Pacemaker's daemons.
const GROUPS: [&str; 5] = ["pacemakerd", "crmd", "cib", "attrd", "stonith-ng"];

/// Pause between checks while a host has no Systole daemon. A Pacemaker that starts waits 20 s (`dc-deadtime`) before it acts.
const INTERVAL: Duration = Duration::from_secs(2);

/// How long a busy Corosync gets to answer.
const TIMEOUT: Duration = Duration::from_secs(10);

/// The same while the node is blocked. The supervisor may kill a daemon that is blocked for five seconds.
const STARTUP_TIMEOUT: Duration = Duration::from_secs(4);

/// Pause before a failed query is repeated.
const RETRY: Duration = Duration::from_millis(200);

/// One of Corosync's tools gave no result.
#[derive(Debug, thiserror::Error)]
pub enum ToolError {
    #[error("cannot run {0}: check that it is installed and in PATH")]
    Missing(String),
    #[error("{0} timed out: see 'systemctl status corosync'")]
    TimedOut(String),
    #[error("{0} failed ({1}): is Corosync running?")]
    Failed(String, String),
}

/// Ids of the nodes in this host's membership on which Pacemaker runs.
pub fn nodes(timeout: Duration) -> Result<BTreeSet<u32>, ToolError> {
    corosync(&["corosync-cpgtool", "-d", "|"], timeout).map(|listed| members_of(&listed))
}

/// The same for a starting node, which must not take a failed query for "none". This blocks the node, and the watchdog
/// is not fed meanwhile: resources of an earlier daemon may still run here without quorum.
fn nodes_at_startup() -> Result<BTreeSet<u32>, ToolError> {
    tracing::info!("asking Corosync whether Pacemaker runs on another host");
    let deadline = Instant::now() + STARTUP_TIMEOUT;
    loop {
        match nodes(deadline.saturating_duration_since(Instant::now()).max(RETRY)) {
            Err(ToolError::Failed(..)) if Instant::now() < deadline => std::thread::sleep(RETRY),
            // waiting would keep the node down for ever
            Err(error @ ToolError::Missing(_)) => {
                tracing::warn!("Pacemaker on other hosts is not detected: {error}");
                return Ok(BTreeSet::new());
            }
            result => return result,
        }
    }
}

fn corosync(words: &[&str], timeout: Duration) -> Result<String, ToolError> {
    let tool = || words[0].to_owned();
    let output = Process::new("timeout")
        .arg(timeout.as_secs_f64().to_string())
        .args(words)
        .stdin(Stdio::null())
        .output();
    let output = output.map_err(|error| match error.kind() {
        std::io::ErrorKind::NotFound => ToolError::Missing("timeout".to_owned()),
        _ => ToolError::Failed(tool(), error.to_string()),
    })?;
    // the exit codes of timeout(1)
    match output.status.code() {
        Some(0) => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
        Some(124) => Err(ToolError::TimedOut(tool())),
        Some(126 | 127) => Err(ToolError::Missing(tool())),
        _ => Err(ToolError::Failed(tool(), output.status.to_string())),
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
    pub fn refusal(&self, inputs: &[Input]) -> Option<Ending> {
        inputs.iter().find_map(|input| match input {
            Input::View(view) if self.engine.infrastructure() == "corosync" => self.check(view),
            _ => None,
        })
    }

    fn check(&self, view: &View) -> Option<Ending> {
        let is_established = self.view.borrow().is_some();
        if !is_established && has_other_hosts(view) {
            let found = match nodes_at_startup() {
                Ok(found) => found,
                Err(error) => {
                    let reason = format!("cannot tell whether Pacemaker runs on another host: {error}");
                    // the supervisor starts the daemon again
                    return Some(Ending::Left { code: 1, reason });
                }
            };
            if !found.is_empty() && !stays(view.members.len(), found.len(), false) {
                return Some(Ending::Left { code: 100, reason: reason_to_leave(&*self.engine, &found) });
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
            let Ok(Ok(mut found)) = spawn_blocking(|| nodes(TIMEOUT)).await else { continue };
            let Some(view) = views.borrow().clone().filter(has_other_hosts) else { continue };
            found.retain(|id| !view.members.contains(&NodeId(*id)));
            if !stays(view.members.len(), found.len(), true) {
                self.journal.daemon(Severity::Error, reason_to_leave(&*self.engine, &found));
                // the node may have ended already
                let _ = self.commands.send(Command::Shutdown).await;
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
            let stop = |id: &u32| corosync(&["corosync-cfgtool", "-k", &id.to_string()], TIMEOUT).map(drop);
            nodes(TIMEOUT)?.intersection(&found).try_for_each(stop)
        };
        if let Ok(Err(error)) = spawn_blocking(stop).await {
            tracing::warn!(%error, "Corosync was not stopped under Pacemaker; trying again");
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
