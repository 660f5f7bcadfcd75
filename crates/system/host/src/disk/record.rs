//! What each host stores about a disk, in `disks/SERVICE.json` of its state. The manual describes the format.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use super::{directory, refusal};
use crate::{Places, Secret, files};

const FORMAT: u32 = 1;

/// How long a task waits for one that a killed command has left running.
const TURN_TIMEOUT: Duration = Duration::from_secs(240);

/// The same on all hosts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Disk {
    /// The UUID of the file system. That of the physical volume or of DRBD's metadata is derived from it.
    pub id: String,
    pub service: String,
    pub directory: PathBuf,
    /// The node that had the data.
    pub origin: String,
    /// By node.
    pub devices: BTreeMap<String, String>,
    pub layout: Layout,
    /// The full names of the units that must not start without the disk.
    pub units: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum Layout {
    Shared,
    Replicated(Link),
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Link {
    pub minor: u32,
    pub port: u16,
    /// By node.
    pub addresses: BTreeMap<String, IpAddr>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    pub(super) format: u32,
    pub disk: Disk,
    /// The serials from `--overwrite`, until this host's disk is initialised.
    pub overwrite: Vec<String>,
    /// DRBD's metadata is being written, and may not have the id yet.
    pub is_creating: bool,
    /// The copy on the disk equals the original, so it may have been committed.
    pub is_copied: bool,
    /// The directory has been renamed.
    pub is_set_aside: bool,
    /// `systole disk remove` has copied the data back to this host, and compared it.
    pub is_returned: bool,
}

/// A random UUID.
///
/// # Errors
/// The system has no randomness.
pub fn new_id() -> io::Result<String> {
    let hex = hex::encode(Secret::random(16)?.bytes());
    Ok(format!("{}-{}-4{}-a{}-{}", &hex[..8], &hex[8..12], &hex[13..16], &hex[17..20], &hex[20..]))
}

impl Disk {
    pub fn nodes(&self) -> Vec<String> {
        self.devices.keys().cloned().collect()
    }

    /// Of the volume group or the DRBD resource.
    pub fn name(&self) -> String {
        change::disks::storage_name(&self.service)
    }

    /// The device that has the file system.
    pub fn volume(&self) -> String {
        match &self.layout {
            Layout::Shared => format!("/dev/{}/data", self.name()),
            Layout::Replicated(link) => format!("/dev/drbd{}", link.minor),
        }
    }

    pub(super) fn device(&self, node: &str) -> io::Result<&str> {
        let found = self.devices.get(node).map(String::as_str);
        found.ok_or_else(|| refusal(format!("{node} is not a host of this disk")))
    }

    /// The 32 hexadecimal digits of the id.
    pub(super) fn digits(&self) -> String {
        self.id.replace('-', "")
    }

    /// These texts go into configuration files and command lines.
    fn check(&self) -> io::Result<()> {
        let digits = self.digits();
        if digits.len() != 32 || !digits.chars().all(|it| it.is_ascii_hexdigit()) {
            return Err(refusal("the disk's id is not a UUID"));
        }
        directory::check_name(&self.directory)?;
        for (node, device) in &self.devices {
            super::device::check_name(device)?;
            if node.is_empty() || !node.chars().all(|it| it.is_ascii_alphanumeric() || "-_.".contains(it)) {
                return Err(refusal(format!("'{}' cannot be the name of a host", node.escape_default())));
            }
        }
        self.units.iter().try_for_each(|it| crate::operations::unit::full_name(it).map(drop))
    }
}

/// The files of one service's disk on this host.
pub(super) struct Store {
    folder: PathBuf,
    service: String,
}

impl Store {
    pub fn new(places: &Places, service: &str) -> io::Result<Store> {
        change::disks::check_name(service).map_err(refusal)?;
        Ok(Store { folder: places.state().join("disks"), service: service.to_owned() })
    }

    /// Such as `shop.json`.
    pub fn file(&self, extension: &str) -> PathBuf {
        self.folder.join(format!("{}.{extension}", self.service))
    }

    pub fn load(&self) -> io::Result<Option<Record>> {
        let path = self.file("json");
        let Some(value) = files::load::<serde_json::Value>(&path)? else { return Ok(None) };
        if value["format"] != FORMAT {
            return Err(refusal(format!("{} is from a later release: upgrade Systole", path.display())));
        }
        serde_json::from_value(value).map(Some).map_err(|error| files::named(&path)(error.into()))
    }

    pub fn require(&self) -> io::Result<Record> {
        self.load()?.ok_or_else(|| refusal(format!("this host has no record of a disk of {}", self.service)))
    }

    pub fn save(&self, record: &Record) -> io::Result<()> {
        files::save(&self.file("json"), record)
    }

    /// A record of the same disk keeps its progress.
    pub fn note(&self, disk: Disk, overwrite: Vec<String>) -> io::Result<()> {
        disk.check()?;
        if disk.service != self.service {
            return Err(refusal("the disk belongs to another service"));
        }
        let record = match self.load()?.filter(|it| it.disk.id == disk.id) {
            Some(old) if overwrite.is_empty() => Record { disk, ..old },
            Some(old) => Record { disk, overwrite, ..old },
            None => Record {
                format: FORMAT,
                disk,
                overwrite,
                is_creating: false,
                is_copied: false,
                is_set_aside: false,
                is_returned: false,
            },
        };
        self.save(&record)
    }

    pub fn remove(&self) -> io::Result<()> {
        files::remove(&self.file("json"))
    }

    /// Waits until no other task changes this disk. A task that only reads creates no lock file, and holds nobody off.
    pub fn await_turn(&self, only_reads: bool) -> io::Result<Option<File>> {
        let folder = self.file("tasks");
        let began = Instant::now();
        loop {
            if only_reads && !files::is_locked(&folder) {
                return Ok(None);
            }
            if !only_reads && let Some(lock) = files::try_lock(&folder)? {
                return Ok(Some(lock));
            }
            if began.elapsed() > TURN_TIMEOUT {
                return Err(refusal(format!(
                    "an earlier step for the disk of {} is still running",
                    self.service
                )));
            }
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

/// Keeps other `systole disk` commands on this host away, until the file is dropped.
///
/// # Errors
/// Another one is running.
pub fn lock_command(places: &Places) -> io::Result<File> {
    let lock = files::try_lock(&places.state().join("disks"))?;
    lock.ok_or_else(|| refusal("another 'systole disk' command is running on this host: wait for it"))
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    /// As the manual shows it.
    const FORMAT_1: &str = r#"{"format": 1, "disk": {"id": "0f3c5a52-7e11-4c0d-a1b2-93d4e5f60718", "service": "shop",
        "directory": "/var/lib/shop", "origin": "node1", "devices": {"node1": "/dev/sdb", "node2": "/dev/sdc"},
        "layout": {"kind": "replicated", "minor": 3, "port": 7790, "addresses": {"node1": "192.168.0.11", "node2": "2001:db8::2"}},
        "units": ["shop.service"]},
        "overwrite": [], "is_creating": false, "is_copied": true, "is_set_aside": true, "is_returned": false}"#;

    pub fn sample() -> Record {
        serde_json::from_str(FORMAT_1).unwrap()
    }

    #[test]
    fn a_record_keeps_its_progress_only_for_the_same_disk() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::new(&Places::below(root.path()), "shop").unwrap();
        store.save(&sample()).unwrap();
        store.note(sample().disk, Vec::new()).unwrap();
        assert_eq!(store.require().unwrap(), sample());
        store.note(Disk { id: new_id().unwrap(), ..sample().disk }, Vec::new()).unwrap();
        assert!(!store.require().unwrap().is_copied);
    }

    #[test]
    fn a_later_format_is_refused() {
        let root = tempfile::tempdir().unwrap();
        let store = Store::new(&Places::below(root.path()), "shop").unwrap();
        store.save(&Record { format: 2, ..sample() }).unwrap();
        assert!(store.note(sample().disk, Vec::new()).unwrap_err().to_string().contains("later release"));
    }

    #[test]
    fn texts_that_would_break_a_file_are_refused() {
        let good = sample().disk;
        let with_device = |node: &str, device: &str| Disk {
            devices: BTreeMap::from([(node.to_owned(), device.to_owned())]),
            ..good.clone()
        };
        assert!(good.check().is_ok());
        for bad in [
            with_device("node1", "/dev/sdb; }"),
            with_device("node1", "--force"),
            with_device("a b", "/dev/sdb"),
            Disk { directory: "/srv/a\nb".into(), ..good.clone() },
            Disk { units: vec!["../x".to_owned()], ..good.clone() },
            Disk { id: "x".to_owned(), ..good.clone() },
        ] {
            assert!(bad.check().is_err(), "{bad:?}");
        }
        assert!(Store::new(&Places::system(), "../x").is_err());
    }
}
