//! Processes as `/proc` shows them, and the file that lists a resource's main processes.

use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use serde::{Deserialize, Serialize};
use tokio::sync::Mutex;

/// The most main processes of one resource. Each takes a file descriptor.
const MAX_PROCESSES: usize = 16;

/// In the list, this is read by the next release too: only add fields, with defaults.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Process {
    pub pid: u32,
    /// Clock ticks since boot. They tell it from a later process with the same id.
    pub started: u64,
    pub name: String,
    pub group: u32,
    #[serde(skip)]
    pub parent: u32,
    #[serde(skip)]
    pub is_zombie: bool,
}

/// A process with the details that are slower to read.
pub(super) struct Details {
    pub process: Process,
    pub command: Vec<u8>,
    /// The resource and the node of the agent whose environment it has inherited.
    pub origin: Option<(String, String)>,
}

/// Lets watchers that ask at the same time share one scan.
#[derive(Default)]
pub(super) struct Scanner(Mutex<Option<(Instant, Arc<Vec<Details>>)>>);

impl Process {
    fn read(pid: u32) -> Option<Process> {
        let stat = std::fs::read(format!("/proc/{pid}/stat")).ok()?;
        let stat = String::from_utf8_lossy(&stat);
        let (name, fields) = platform::process::stat_fields(&stat)?;
        Some(Process {
            pid,
            started: fields.get(19)?.parse().ok()?,
            name: name.replace(char::is_control, "?"),
            group: fields.get(2)?.parse().ok()?,
            parent: fields.get(1)?.parse().ok()?,
            // the first thread may have ended before the others
            is_zombie: matches!(*fields.first()?, "Z" | "X") && matches!(*fields.get(17)?, "0" | "1"),
        })
    }

    pub fn all() -> impl Iterator<Item = Process> {
        let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
        entries
            .filter_map(|entry| Process::read(entry.file_name().to_str()?.parse().ok()?))
            .filter(|it| !it.is_zombie)
    }

    /// `None` once it has exited and was reaped.
    pub fn current(&self) -> Option<Process> {
        Process::read(self.pid).filter(|it| it.started == self.started)
    }

    pub fn is_alive(&self) -> bool {
        self.current().is_some_and(|it| !it.is_zombie)
    }

    /// Blocks while the process hangs in a page fault.
    pub fn details(self) -> Details {
        let read = |file: &str| std::fs::read(format!("/proc/{}/{file}", self.pid)).unwrap_or_default();
        let environment = read("environ");
        let environment = String::from_utf8_lossy(&environment);
        let value =
            |prefix: &str| environment.split('\0').find_map(|it| Some(it.strip_prefix(prefix)?.to_owned()));
        let origin = value("OCF_RESOURCE_INSTANCE=").zip(value("OCF_RESKEY_CRM_meta_on_node="));
        Details { command: read("cmdline"), origin, process: self }
    }
}

impl std::fmt::Display for Process {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "process {} ({})", self.pid, self.name)
    }
}

impl Scanner {
    /// All processes, from a scan that began after this call.
    pub async fn scan(&self) -> Arc<Vec<Details>> {
        let asked = Instant::now();
        let mut last = self.0.lock().await;
        if let Some((_, all)) = last.as_ref().filter(|(begun, _)| *begun >= asked) {
            return all.clone();
        }
        let begun = Instant::now();
        let all = tokio::task::spawn_blocking(|| Arc::new(Process::all().map(Process::details).collect()));
        last.insert((begun, all.await.unwrap_or_default())).1.clone()
    }
}

/// `None` if no operation of the resource was tracked.
pub(super) fn read_list(file: &Path) -> Option<Vec<Process>> {
    serde_json::from_slice(&std::fs::read(file).ok()?).ok()
}

/// Drops the processes that have exited, and adds others. The oldest are kept.
pub(super) fn update_list(file: &Path, new: impl IntoIterator<Item = Process>) -> io::Result<()> {
    let mut all: Vec<Process> =
        read_list(file).into_iter().flatten().filter(Process::is_alive).chain(new).collect();
    all.sort_by_key(|it| (it.started, it.pid));
    all.dedup_by_key(|it| it.pid);
    all.truncate(MAX_PROCESSES);
    std::fs::write(file, serde_json::to_vec(&all)?)
}
