//! Waits for the exit of a resource's main processes, and follows a service that replaces them.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use platform::process::{Identity, boot_time};
use tokio::task::JoinSet;

use super::process_table::{Details, Process, Scanner, read_list, update_list};
use super::{Event, SETTLING_TIME};
use crate::Run;
use crate::process::end_of;

/// The longest wait for a successor to take over, for example to write its pid file.
const HANDOVER_TIME: Duration = Duration::from_secs(10);

/// The longest wait for the other processes of the service to exit.
const EXIT_TIME: Duration = Duration::from_secs(1);

/// A successor was started at most so many hundredths of a second before the exit. Older processes are probably workers.
const SUCCESSOR_AGE: u64 = 300;

pub(super) struct MainProcesses {
    list: PathBuf,
    /// As in [`Details::origin`].
    origin: (String, String),
    /// Those that were watched at the last event. Each monitor is followed by a search until they have a successor.
    former: Vec<Details>,
    has_looked: bool,
}

impl MainProcesses {
    pub fn new(monitor: &Run, list: &Path) -> MainProcesses {
        let node = monitor.parameters.get("CRM_meta_on_node").cloned().unwrap_or_default();
        MainProcesses {
            list: list.to_owned(),
            origin: (monitor.resource.clone(), node),
            former: Vec::new(),
            has_looked: false,
        }
    }

    /// `None` if there are none.
    pub async fn next_exit(&mut self, scanner: &Scanner, announce: impl Fn(String)) -> Option<Event> {
        // an agent may start its service in the background, after the operation has ended
        let is_first = !std::mem::replace(&mut self.has_looked, true);
        if !self.former.is_empty() || read_list(&self.list).is_none_or(|it| it.is_empty() && is_first) {
            update_list(&self.list, self.search(scanner).await).ok()?;
        }
        let listed = read_list(&self.list).filter(|it| !it.is_empty())?;
        self.former.clear();
        let read = |it: Process| it.current().unwrap_or(it).details();
        let watched: Vec<Details> =
            tokio::task::spawn_blocking(move || listed.into_iter().map(read).collect()).await.ok()?;
        announce(watched.iter().map(|it| it.process.to_string()).collect::<Vec<_>>().join(", "));
        let begun = boot_time() / 10;
        let mut exits: JoinSet<_> = watched.iter().map(|it| exit_of(it.process.clone())).collect();
        let exited = exits.join_next().await?.ok()?;
        let event = Event { cause: format!("{exited} exited"), at: Instant::now() };
        self.former = watched;
        // workers that are as old as the service do not count
        let young = (boot_time() / 10).saturating_sub(SUCCESSOR_AGE).max(begun.min(exited.started + 50));
        if tokio::time::timeout(EXIT_TIME, self.settle(&exited, 0, scanner)).await.is_err() {
            let _ =
                tokio::time::timeout(HANDOVER_TIME - EXIT_TIME, self.settle(&exited, young, scanner)).await;
        }
        Some(event)
    }

    /// Ends when nothing is left that a monitor could misjudge: neither a zombie nor a successor that was started `since`.
    async fn settle(&self, exited: &Process, since: u64, scanner: &Scanner) {
        loop {
            tokio::time::sleep(SETTLING_TIME).await;
            let mut successors = self.search(scanner).await;
            successors.retain(|it| it.started >= since);
            if successors.is_empty() && (since > 0 || exited.current().is_none()) {
                return;
            }
            for successor in successors {
                exit_of(successor).await;
            }
        }
    }

    /// Main processes that no tracked operation has started: the service has replaced itself, or is older than the setting.
    /// A wrong guess costs one monitor.
    async fn search(&self, scanner: &Scanner) -> Vec<Process> {
        let all = scanner.scan().await;
        let related: Vec<&Process> =
            all.iter().filter(|it| self.is_related(it)).map(|it| &it.process).collect();
        // this daemon's children are agents and shims
        let parents: BTreeSet<u32> = related.iter().map(|it| it.pid).chain([std::process::id()]).collect();
        let is_new = |it: &&Process| self.former.iter().all(|former| former.process.pid != it.pid);
        related.into_iter().filter(|it| !parents.contains(&it.parent)).filter(is_new).cloned().collect()
    }

    fn is_related(&self, it: &Details) -> bool {
        let follows = |former: &Details| {
            let is_alike = it.process.group == former.process.group
                || !it.command.is_empty() && it.command == former.command;
            is_alike && it.process.started >= former.process.started
        };
        it.origin.as_ref().map_or_else(|| self.former.iter().any(follows), |origin| *origin == self.origin)
    }
}

async fn exit_of(process: Process) -> Process {
    end_of(Identity { pid: process.pid, started: process.started }).await;
    process
}
