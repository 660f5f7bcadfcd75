//! Waits for signs that a service has failed, without polling (`docs/configure/fast-detection.md`).

mod kernel;
mod main_processes;
mod process_table;
pub(crate) mod tracker;

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::{Class, Run, Systemd};
use kernel::KernelTable;
use main_processes::MainProcesses;

/// The time between an event and its report, in which a service can finish exiting or replacing itself.
const SETTLING_TIME: Duration = Duration::from_millis(100);

/// What the watchers of one host share.
pub struct Sources {
    systemd: Systemd,
    addresses: KernelTable,
    mounts: KernelTable,
    processes: process_table::Scanner,
}

pub struct Event {
    pub cause: String,
    pub at: Instant,
}

enum Subject {
    Address(IpAddr),
    Mount(PathBuf),
    Unit,
    Processes,
    Nothing,
}

/// Of one resource.
pub struct Watcher {
    monitor: Run,
    processes: MainProcesses,
}

/// Whether the operations of this resource should list the processes that they leave running.
#[must_use]
pub fn follows_processes(run: &Run) -> bool {
    matches!(Subject::of(run), Subject::Processes)
}

impl Sources {
    #[must_use]
    pub fn new(systemd: Systemd) -> Sources {
        let (addresses, mounts) = (KernelTable::addresses(), KernelTable::mounts());
        Sources { systemd, addresses, mounts, processes: process_table::Scanner::default() }
    }
}

impl Subject {
    fn of(run: &Run) -> Subject {
        let address = |name: &str| run.parameters.get(name)?.parse().ok().map(Subject::Address);
        let found = match (run.agent.class, run.agent.kind.as_str()) {
            (Class::Ocf, "IPaddr2" | "IPaddr") => address("ip"),
            (Class::Ocf, "IPv6addr") => address("ipv6addr"),
            (Class::Ocf, "Filesystem") => run.parameters.get("directory").map(|it| Subject::Mount(it.into())),
            (Class::Ocf | Class::Lsb | Class::Service, _) => Some(Subject::Processes),
            (Class::Systemd, _) => Some(Subject::Unit),
            (Class::Nagios | Class::Stonith, _) => None,
        };
        found.unwrap_or(Subject::Nothing)
    }
}

impl Watcher {
    /// `process_list`: see [`crate::Control::process_list`].
    #[must_use]
    pub fn new(monitor: Run, process_list: &Path) -> Watcher {
        Watcher { processes: MainProcesses::new(&monitor, process_list), monitor }
    }

    /// To be called after a monitor has found the service running. Says what it watches, and waits for one event.
    /// `None` if nothing can be watched.
    pub async fn next_event(&mut self, sources: &Sources, announce: impl Fn(String) + Sync) -> Option<Event> {
        let cause = match Subject::of(&self.monitor) {
            Subject::Address(address) => {
                let subject = format!("the address {address} and its link");
                sources.addresses.wait_for_loss(&address.to_string(), || announce(subject)).await?;
                format!("the address {address} or its link was lost")
            }
            Subject::Mount(path) => {
                let subject = format!("the mount at {}", path.display());
                sources.mounts.wait_for_loss(&kernel::mount_key(&path).await?, || announce(subject)).await?;
                format!("{} was unmounted", path.display())
            }
            Subject::Processes => match self.processes.next_exit(&sources.processes, &announce).await {
                // many init scripts hand over to systemd
                None if self.monitor.agent.class != Class::Ocf => {
                    self.wait_for_unit(sources, &announce).await?
                }
                event => return event,
            },
            Subject::Unit => self.wait_for_unit(sources, &announce).await?,
            Subject::Nothing => return None,
        };
        let at = Instant::now();
        tokio::time::sleep(SETTLING_TIME).await;
        Some(Event { cause, at })
    }

    async fn wait_for_unit(&self, sources: &Sources, announce: impl Fn(String)) -> Option<String> {
        let subject = format!("the systemd unit {}", self.monitor.agent.kind);
        let announced = subject.clone();
        let state =
            sources.systemd.wait_until_down(&self.monitor.agent.kind, move || announce(announced)).await?;
        Some(format!("{subject} is {state}"))
    }
}
