//! The resources of `systole disk add`. They need prepared hosts, so there is no wizard for them.

use change::Change;
use change::disks::{DISK_OF, Ids, STATUS_PREFIX, storage_name};

use super::only_on;
use crate::parts::{Draft, NOTIFY, follows, pairs, primitive, with_promoted};

pub struct DiskParts<'a> {
    pub service: &'a str,
    pub is_replicated: bool,
    pub nodes: &'a [String],
    /// The device that has the file system.
    pub volume: &'a str,
}

impl DiskParts<'_> {
    fn ids(&self) -> Ids {
        Ids::of(self.service)
    }

    /// The outermost resource that provides the volume.
    pub fn provider_id(&self) -> String {
        if self.is_replicated { self.ids().clone } else { self.ids().volume }
    }

    /// The volume group or DRBD, limited to the prepared nodes.
    pub fn provider(&self) -> Vec<Change> {
        let (ids, name) = (self.ids(), storage_name(self.service));
        let mut changes = if self.is_replicated {
            let drbd = primitive(&ids.drbd, "ocf:linbit:drbd")
                .with("drbd_resource", &name)
                .with("unfence_if_all_uptodate", "true")
                .role_times("240s", ["9s", "11s"], "60s")
                .operation("notify", &[("timeout", "90s")]);
            let meta = pairs(&[
                ("promotable", "true"),
                NOTIFY,
                ("promoted-max", "1"),
                ("clone-max", "2"),
                ("clone-node-max", "1"),
            ]);
            vec![
                drbd.meta(DISK_OF, self.service).change(),
                Change::Clone { resource: ids.drbd, id: Some(ids.clone), meta },
            ]
        } else {
            let group = primitive(&ids.volume, "ocf:heartbeat:LVM-activate")
                .with("vgname", &name)
                .with("vg_access_mode", "system_id")
                .times("90s", "90s", "30s", "90s");
            vec![group.meta(DISK_OF, self.service).change()]
        };
        changes.extend(self.nodes.iter().map(|node| only_on(&self.provider_id(), node, "0")));
        changes
    }

    fn mount(&self, id: &str, directory: &str) -> Draft {
        primitive(id, "ocf:heartbeat:Filesystem")
            .with("device", self.volume)
            .with("directory", directory)
            .with("fstype", "ext4")
            .with("options", "errors=remount-ro")
            .with("force_unmount", "safe")
            .meta(DISK_OF, self.service)
            // the journal may have to be replayed
            .operation("start", &[("timeout", "300s")])
            .operation("stop", &[("timeout", "100s")])
    }

    /// The mount during the copy. It has no monitor, because the copy unmounts it for a moment.
    pub fn filling(&self, directory: &str) -> Vec<Change> {
        let id = self.ids().filling;
        let mount = self
            .mount(&id, directory)
            .operation("monitor", &[("interval", "60s"), ("enabled", "false")])
            // a disabled monitor does not give the probe its timeout
            .operation("monitor", &[("interval", "0s"), ("timeout", "60s")]);
        let constraints = match self.is_replicated {
            true => with_promoted(&id, &self.provider_id()),
            false => follows(&id, &self.provider_id(), None, "start"),
        };
        [mount.change()].into_iter().chain(constraints).collect()
    }

    /// The mount on the data directory. Its monitor writes, because no other notices a disk that hangs. DRBD suspends writes
    /// during a fencing, and the monitor must outlast that.
    pub fn files(&self, directory: &str) -> Change {
        let timeout = if self.is_replicated { "300s" } else { "60s" };
        self.mount(&self.ids().files, directory)
            .with("statusfile_prefix", STATUS_PREFIX)
            .operation("monitor", &[("interval", "20s"), ("timeout", timeout), ("OCF_CHECK_LEVEL", "20")])
            .change()
    }

    /// The members that go before the others in the service's group.
    pub fn members(&self) -> Vec<String> {
        (!self.is_replicated).then(|| self.ids().volume).into_iter().chain([self.ids().files]).collect()
    }

    /// What ties that group to DRBD.
    pub fn constraints(&self, group: &str) -> Vec<Change> {
        self.is_replicated.then(|| with_promoted(group, &self.provider_id())).into_iter().flatten().collect()
    }
}
