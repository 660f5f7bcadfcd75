//! Why a healthy host would not survive the loss of one sbd disk (rules 4.60.7, 4.60.9).

use change::corosync::Section;
use cluster_types::ring::DEFAULT_QUORUM_DEVICE_TIMEOUT;

use super::sbd;

#[derive(Debug, PartialEq, Eq)]
pub enum DiskLossRisk {
    /// sbd was started with `SBD_PACEMAKER=no`.
    NotAsking,
    /// The daemon could not open its sockets.
    NotAnswered,
    /// sbd distrusts a quorum device that may take longer than the watchdog. Both are in seconds.
    SlowQuorumDevice { sync_timeout: u64, watchdog: u64 },
}

impl DiskLossRisk {
    /// Examines the running sbd. With two or three disks it tolerates the loss of one by itself.
    pub fn of_host(corosync: Option<&Section>) -> Option<DiskLossRisk> {
        let disks = sbd::configured_disks(sbd::setting).ok().filter(|disks| disks.len() == 1)?;
        let title = |pid| std::fs::read_to_string(format!("/proc/{pid}/cmdline")).ok();
        let titles: Vec<String> = sbd::living("sbd").into_iter().filter_map(title).collect();
        let runs = |title: &str| titles.iter().any(|it| it.starts_with(title));
        if !runs("sbd: inquisitor") {
            None
        } else if !runs("sbd: watcher: Pacemaker") {
            Some(DiskLossRisk::NotAsking)
        } else if !sbd::SOCKETS.into_iter().all(sbd::is_served) {
            Some(DiskLossRisk::NotAnswered)
        } else {
            DiskLossRisk::of_quorum_device(corosync?.quorum_device()?, sbd::stored_timeout(&disks)?)
        }
    }

    fn of_quorum_device(device: &Section, watchdog: u64) -> Option<DiskLossRisk> {
        let given = device.get("sync_timeout").and_then(|text| text.parse().ok());
        let (sync_timeout, watchdog) =
            (given.unwrap_or(DEFAULT_QUORUM_DEVICE_TIMEOUT) / 1000, watchdog / 1000);
        (sync_timeout > watchdog).then_some(DiskLossRisk::SlowQuorumDevice { sync_timeout, watchdog })
    }

    #[must_use]
    pub fn reason(&self) -> String {
        match self {
            DiskLossRisk::NotAsking => {
                "sbd was started without its health check (SBD_PACEMAKER=no)".to_owned()
            }
            DiskLossRisk::NotAnswered => "the daemon does not answer sbd's health check".to_owned(),
            DiskLossRisk::SlowQuorumDevice { sync_timeout, watchdog } => format!(
                "sbd distrusts the quorum device, whose sync_timeout ({sync_timeout} s) exceeds the disk's watchdog \
                 timeout ({watchdog} s)"
            ),
        }
    }

    #[must_use]
    pub fn remedy(&self) -> String {
        match self {
            DiskLossRisk::NotAsking => {
                "set SBD_PACEMAKER=yes in sbd's settings and restart the cluster, node by node (docs/fencing/watchdog.md)".to_owned()
            }
            DiskLossRisk::NotAnswered => "journalctl -u pacemaker --grep sbd".to_owned(),
            DiskLossRisk::SlowQuorumDevice { sync_timeout, .. } => {
                format!("stop the cluster and set the disk up with a watchdog-timeout above {sync_timeout} (docs/fencing/watchdog.md)")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_timeouts_of_sbd_and_the_quorum_device_do_not_fit() {
        let mut device = Section::named("device");
        let risk = DiskLossRisk::SlowQuorumDevice { sync_timeout: 30, watchdog: 5 };
        assert_eq!(DiskLossRisk::of_quorum_device(&device, 5000), Some(risk));
        device.set("sync_timeout", "5000");
        assert_eq!(DiskLossRisk::of_quorum_device(&device, 5000), None);
    }
}
