//! Starts and stops the watchers of `fast-detection` as agents run, and hands their reports to the node.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

use agents::watch::{Sources, Watcher, follows_processes};
use cluster::watch::{Alarm, WatchKind, WatchReport};
use cluster::{AgentRun, Input, Op};
use tokio::sync::{mpsc, watch};

use crate::agent_runs::{lock, milliseconds};

pub(crate) struct Watchers {
    sources: Arc<Sources>,
    /// Has the lists of main processes, where the next daemon finds them.
    directory: PathBuf,
    reports: mpsc::Sender<Input>,
    /// By resource: signals each monitor that finds it running. Its watcher ends when this is dropped.
    monitors: Mutex<BTreeMap<String, watch::Sender<()>>>,
}

impl Watchers {
    pub fn new(agents: &agents::Agents, directory: PathBuf, reports: mpsc::Sender<Input>) -> Watchers {
        let sources = Arc::new(Sources::new(agents.systemd.clone()));
        Watchers { sources, directory, reports, monitors: Mutex::default() }
    }

    /// Before an agent runs. Returns the file in which it is to list its processes.
    pub fn prepare(&self, operation: &AgentRun, run: &agents::Run) -> Option<PathBuf> {
        if operation.changes_state() || !operation.is_watched() {
            lock(&self.monitors).remove(&operation.resource);
        }
        let list = operation.changes_state().then(|| self.process_list(&operation.resource))?;
        // a list that began later would lack the processes of the start, and keep the watcher from searching for them
        let is_tracked = match operation.action {
            Op::Start | Op::MigrateFrom => true,
            Op::Stop => false,
            _ => list.exists(),
        };
        if operation.is_watched() && is_tracked && follows_processes(run) {
            return Some(list);
        }
        // usually there is none
        let _ = std::fs::remove_file(list);
        None
    }

    /// A recurring monitor has found a resource with `fast-detection` running.
    pub fn found_running(&self, monitor: agents::Run) {
        let resource = monitor.resource.clone();
        let start = || {
            let (sender, monitors) = watch::channel(());
            let watcher = Watcher::new(monitor, &self.process_list(&resource));
            let task = Task {
                resource: resource.clone(),
                sources: self.sources.clone(),
                reports: self.reports.clone(),
                monitors,
            };
            tokio::spawn(task.run(watcher));
            sender
        };
        lock(&self.monitors)
            .entry(resource.clone())
            .and_modify(|it| it.send_replace(()))
            .or_insert_with(start);
    }

    fn process_list(&self, resource: &str) -> PathBuf {
        self.directory.join(format!("processes-{}", resource.replace('/', "%")))
    }
}

struct Task {
    resource: String,
    sources: Arc<Sources>,
    reports: mpsc::Sender<Input>,
    monitors: watch::Receiver<()>,
}

impl Task {
    /// After an event, watching goes on only when a monitor has found the service running.
    async fn run(mut self, mut watcher: Watcher) -> Option<()> {
        loop {
            let report = self.watch_once(&mut watcher).await?;
            self.report(report).await?;
            self.monitors.changed().await.ok()?;
        }
    }

    /// `None` if the resource is no longer to be watched.
    async fn watch_once(&mut self, watcher: &mut Watcher) -> Option<WatchKind> {
        let (sources, (announce, mut subject)) = (self.sources.clone(), watch::channel(None));
        let mut event = std::pin::pin!(watcher.next_event(&sources, |text| drop(announce.send(Some(text)))));
        let event = loop {
            tokio::select! {
                biased;
                monitor = self.monitors.changed() => monitor.ok()?,
                _ = subject.changed() => {}
                event = &mut event => break event,
            }
            let subject = subject.borrow_and_update().clone();
            if let Some(subject) = subject {
                self.report(WatchKind::Watching(subject)).await?;
            }
        };
        Some(match event {
            Some(event) => {
                WatchKind::Alarm(Alarm { cause: event.cause, age: milliseconds(event.at.elapsed()) })
            }
            None => WatchKind::Watching(String::new()),
        })
    }

    async fn report(&self, kind: WatchKind) -> Option<()> {
        self.reports.send(Input::Watch(WatchReport { resource: self.resource.clone(), kind })).await.ok()
    }
}
