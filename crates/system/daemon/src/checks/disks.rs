//! Follows the state of this host's disks, which changes faster than the passive checks run. It is only reported.
//!
//! DRBD, LVM and the file systems each have a task of their own, so one that hangs delays no other.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use api::{DiskReport, DiskSpace, DrbdReport, ResourceChecks, Visibility};
use checks::disks::{Source, Tool, drbd, lvm, space};
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

use crate::agent_runs::lock;

/// Between two readings. LVM opens every disk, so it is asked less often.
const DRBD_INTERVAL: Duration = Duration::from_secs(5);
const SPACE_INTERVAL: Duration = Duration::from_secs(15);
const LVM_INTERVAL: Duration = Duration::from_secs(60);

/// DRBD passes through alarming states while it starts or stops, and freezes writes briefly whenever it loses its peer.
const GRACE: Duration = Duration::from_secs(3);

/// A report waits so long for fresh readings.
const UPDATE_TIMEOUT: Duration = Duration::from_secs(8);

/// By name, or why there is no answer.
type Reading<T> = Result<BTreeMap<String, T>, String>;

pub(super) struct Disks {
    /// By the id of the primitive.
    sources: Mutex<BTreeMap<String, Source>>,
    drbd: Mutex<Reading<DrbdReport>>,
    /// Each is `None` if it was not wanted at the last reading.
    volume_groups: Mutex<Option<Reading<Visibility>>>,
    space: Mutex<BTreeMap<String, DiskSpace>>,
    drbd_tool: tokio::sync::Mutex<Tool>,
    lvm_tool: tokio::sync::Mutex<Tool>,
    /// Held by the thread that asks the file systems, for as long as it hangs.
    space_turn: Arc<tokio::sync::Mutex<()>>,
    pub changed: Notify,
}

#[derive(Clone, Copy)]
enum Kind {
    Drbd,
    VolumeGroups,
    Space,
}

const KINDS: [(Kind, Duration); 3] =
    [(Kind::Drbd, DRBD_INTERVAL), (Kind::VolumeGroups, LVM_INTERVAL), (Kind::Space, SPACE_INTERVAL)];

impl Disks {
    pub fn start() -> Arc<Disks> {
        let disks = Arc::new(Disks {
            sources: Mutex::default(),
            drbd: Mutex::new(Ok(BTreeMap::new())),
            volume_groups: Mutex::default(),
            space: Mutex::default(),
            drbd_tool: Default::default(),
            lvm_tool: Default::default(),
            space_turn: Arc::default(),
            changed: Notify::new(),
        });
        for (kind, interval) in KINDS {
            let disks = disks.clone();
            tokio::spawn(async move {
                loop {
                    sleep(interval).await;
                    disks.read(kind).await;
                }
            });
        }
        disks
    }

    /// Takes the resources that the passive checks have found. Gives whether they differ from the last ones.
    pub fn set_resources(&self, resources: &[checks::Checked]) -> bool {
        let all =
            BTreeMap::from_iter(resources.iter().filter_map(|it| Some((it.id.clone(), it.disk.clone()?))));
        std::mem::replace(&mut *lock(&self.sources), all.clone()) != all
    }

    /// Reads everything now. A reading that takes long goes on in the background.
    pub async fn update(self: &Arc<Self>) {
        let tasks = KINDS.map(|(kind, _)| {
            let disks = self.clone();
            tokio::spawn(async move { disks.read(kind).await })
        });
        let all = async {
            for task in tasks {
                // a task that has panicked leaves the last reading
                let _ = task.await;
            }
        };
        let _ = timeout(UPDATE_TIMEOUT, all).await;
    }

    /// DRBD is also reported after a round of checks that has failed, as it may while writes are frozen. Such an entry has no
    /// definition, so clients still take its checks as pending.
    pub fn add_to(&self, resources: &mut Vec<ResourceChecks>) {
        let sources = lock(&self.sources).clone();
        for (id, source) in sources {
            let is_drbd = matches!(source, Source::Drbd(_));
            let disk = Some(self.report(source));
            match resources.iter_mut().find(|it| it.id == id) {
                Some(resource) => resource.disk = disk,
                None if is_drbd => resources.push(ResourceChecks { id, disk, ..ResourceChecks::default() }),
                None => {}
            }
        }
    }

    fn report(&self, source: Source) -> DiskReport {
        let failed = |reason: &str| DiskReport { error: Some(reason.to_owned()), ..DiskReport::default() };
        match source {
            Source::Drbd(name) => match lock(&self.drbd).as_ref().map(|all| all.get(&name)) {
                Ok(Some(it)) => DiskReport { drbd: Some(it.clone()), ..DiskReport::default() },
                Ok(None) => failed("it was not up at the last reading"),
                Err(reason) => failed(reason),
            },
            Source::VolumeGroup(name) => match &*lock(&self.volume_groups) {
                Some(Ok(all)) => DiskReport {
                    visibility: Some(all.get(&name).copied().unwrap_or(Visibility::Missing)),
                    ..DiskReport::default()
                },
                Some(Err(reason)) => failed(reason),
                None => failed("LVM has not answered yet"),
            },
            Source::FileSystem(directory) => {
                DiskReport { space: lock(&self.space).get(&directory).copied(), ..DiskReport::default() }
            }
        }
    }

    fn wants(&self, is_wanted: fn(&Source) -> bool) -> bool {
        lock(&self.sources).values().any(is_wanted)
    }

    fn set<T: PartialEq>(&self, place: &Mutex<T>, value: T) {
        let mut known = lock(place);
        if *known != value {
            *known = value;
            self.changed.notify_one();
        }
    }

    async fn read(&self, kind: Kind) {
        match kind {
            Kind::Drbd if self.wants(|it| matches!(it, Source::Drbd(_))) => self.read_drbd().await,
            Kind::Drbd => self.set(&self.drbd, Ok(BTreeMap::new())),
            Kind::VolumeGroups if self.wants(|it| matches!(it, Source::VolumeGroup(_))) => {
                let mut tool = self.lvm_tool.lock().await;
                let all = lvm::read(&mut tool).await;
                self.set(&self.volume_groups, Some(all));
            }
            Kind::VolumeGroups => self.set(&self.volume_groups, None),
            Kind::Space => self.read_space().await,
        }
    }

    async fn read_drbd(&self) {
        let mut tool = self.drbd_tool.lock().await;
        let before = lock(&self.drbd).clone().unwrap_or_default();
        let mut now = drbd::read(&mut tool, &before).await;
        let is_new_alarm = |(name, it): (&String, &DrbdReport)| {
            is_alarming(it) && !before.get(name).is_some_and(is_alarming)
        };
        if now.iter().flatten().any(is_new_alarm) {
            sleep(GRACE).await;
            now = drbd::read(&mut tool, &before).await;
        }
        self.set(&self.drbd, now);
    }

    async fn read_space(&self) {
        let directory =
            |it: &Source| if let Source::FileSystem(path) = it { Some(path.clone()) } else { None };
        let directories = Vec::from_iter(lock(&self.sources).values().filter_map(directory));
        if directories.is_empty() {
            return;
        }
        let Ok(turn) = self.space_turn.clone().try_lock_owned() else { return };
        let before = lock(&self.space).clone();
        let read = move || {
            let _turn = turn;
            let one =
                |path: String| space::read(path.as_ref(), before.get(&path).copied()).map(|it| (path, it));
            BTreeMap::from_iter(directories.into_iter().filter_map(one))
        };
        let all = super::on_disk(read).await;
        self.set(&self.space, all.unwrap_or_default());
    }
}

fn is_alarming(report: &DrbdReport) -> bool {
    report.suspended.is_some()
        || report.connection == "StandAlone"
        || [&report.disk, &report.peer_disk].iter().any(|it| matches!(it.as_str(), "Diskless" | "Failed"))
}
