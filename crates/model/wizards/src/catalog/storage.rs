//! Block devices and file systems.

use change::Change;

use crate::parts::{
    DIRECTORY, Draft, FSTYPE, ID, NOTIFY, filesystem, follows, optional, pairs, primitive, promotable,
    required, usual, with_promoted,
};
use crate::{Category, Kind, Wizard};

pub(super) const FILESYSTEM: Wizard = Wizard {
    name: "filesystem",
    other_names: &["fs"],
    category: Category::Storage,
    title: "Mounted file system",
    about: "A file system on a shared device or share, mounted on one node at a time. It must not be in /etc/fstab.",
    parameters: &[
        ID,
        required("device", Kind::Text, "block device, UUID=… or host:/share"),
        required("directory", Kind::Path, "mount point"),
        FSTYPE,
        optional("options", Kind::Text, "mount options"),
    ],
    example: &[("id", "data"), ("device", "/dev/vg0/data"), ("directory", "/srv/data"), ("fstype", "xfs")],
    make: |answers| vec![filesystem(answers.get("id"), answers).change()],
};

pub(super) const LVM: Wizard = Wizard {
    name: "lvm",
    other_names: &["volume-group"],
    category: Category::Storage,
    title: "LVM volume group",
    about: "A volume group on shared storage, active on one node at a time. With system_id each node needs \
            system_id_source=\"uname\" in lvm.conf.",
    parameters: &[
        ID,
        required("vgname", Kind::Text, "name of the volume group"),
        optional("lvname", Kind::Text, "only this logical volume"),
        usual(
            "vg_access_mode",
            Kind::Choice(&["system_id", "lvmlockd", "clvmd", "tagging"]),
            "system_id",
            "access mode that protects it from other nodes",
        ),
    ],
    example: &[("id", "volumes"), ("vgname", "vg0")],
    make: |answers| {
        let group = primitive(answers.get("id"), "ocf:heartbeat:LVM-activate")
            .answers(answers, &["vgname", "lvname", "vg_access_mode"])
            .times("90s", "90s", "30s", "90s");
        vec![group.change()]
    },
};

pub(super) const DRBD: Wizard = Wizard {
    name: "drbd",
    other_names: &[],
    category: Category::Storage,
    title: "DRBD device",
    about: "A device that is replicated to a second node, and is writable on one of them. The DRBD resource must be \
            configured on both nodes, with 'fencing resource-and-stonith' and these handlers, or a failover can lose \
            writes: fence-peer \"/usr/lib/drbd/crm-fence-peer.sh --timeout 31536000 --dc-timeout 31536000\" and \
            unfence-peer \"/usr/lib/drbd/crm-unfence-peer.sh\". For DRBD 9, their names end in .9.sh.",
    parameters: &[
        ID,
        required("drbd_resource", Kind::Text, "name of the resource in DRBD's own configuration"),
        optional("device", Kind::Path, "DRBD device to mount on the promoted node, such as /dev/drbd0"),
        DIRECTORY,
        FSTYPE,
    ],
    example: &[("id", "disk"), ("drbd_resource", "r0"), ("device", "/dev/drbd0")],
    make: |answers| {
        let device = primitive(answers.get("id"), "ocf:linbit:drbd")
            .answers(answers, &["drbd_resource"])
            .role_times("240s", ["29s", "31s"], "20s")
            .operation("notify", &[("timeout", "90s")]);
        let meta = [NOTIFY, ("promoted-max", "1"), ("clone-max", "2"), ("clone-node-max", "1")];
        let mut changes = promotable(answers, device, &meta);
        if answers.has("device") {
            let [files, clone] = ["files", "clone"].map(|part| format!("{}-{part}", answers.get("id")));
            changes.push(filesystem(&files, answers).change());
            changes.extend(with_promoted(&files, &clone));
        }
        changes
    },
};

pub(super) const DLM: Wizard = Wizard {
    name: "dlm",
    other_names: &["lvmlockd"],
    category: Category::Storage,
    title: "Lock managers for shared storage",
    about: "DLM and lvmlockd on all nodes, for shared volume groups and GFS2. They need working fencing. Also sets \
            no-quorum-policy=freeze, because they cannot stop without quorum.",
    parameters: &[ID],
    example: &[("id", "dlm")],
    make: |answers| {
        let id = answers.get("id");
        let [dlm, lvm] = ["dlm", "lvm"].map(|part| format!("{id}-{part}"));
        let mut changes = vec![
            Change::SetProperties { values: pairs(&[("no-quorum-policy", "freeze")]) },
            fenced_on_failure(primitive(&dlm, "ocf:pacemaker:controld"), "10s"),
            fenced_on_failure(primitive(&lvm, "ocf:heartbeat:lvmlockd"), "30s"),
        ];
        changes.extend(cloned_group(id, vec![dlm, lvm]));
        changes
    },
};

pub(super) const GFS2: Wizard = Wizard {
    name: "gfs2",
    other_names: &[],
    category: Category::Storage,
    title: "GFS2 file system",
    about: "A file system that all nodes mount at once. First run the wizard dlm, and then create the shared volume \
            group, the volume and the file system.",
    parameters: &[
        ID,
        required("locking", Kind::Id, "clone that runs DLM and lvmlockd"),
        required("vgname", Kind::Text, "name of the shared volume group"),
        required("lvname", Kind::Text, "logical volume with the file system"),
        required("directory", Kind::Path, "mount point"),
        usual("options", Kind::Text, "noatime", "mount options"),
    ],
    example: &[
        ("id", "data"),
        ("locking", "dlm-clone"),
        ("vgname", "vg0"),
        ("lvname", "data"),
        ("directory", "/srv/data"),
    ],
    make: |answers| {
        let id = answers.get("id");
        let [volume, files, clone] = ["volume", "files", "clone"].map(|part| format!("{id}-{part}"));
        let activation = primitive(&volume, "ocf:heartbeat:LVM-activate")
            .answers(answers, &["vgname", "lvname"])
            .with("vg_access_mode", "lvmlockd")
            .with("activation_mode", "shared")
            .times("90s", "90s", "30s", "90s");
        let mount = primitive(&files, "ocf:heartbeat:Filesystem")
            .with("device", &format!("/dev/{}/{}", answers.get("vgname"), answers.get("lvname")))
            .with("fstype", "gfs2")
            .answers(answers, &["directory", "options"]);
        let mut changes = vec![activation.change(), fenced_on_failure(mount, "30s")];
        changes.extend(cloned_group(id, vec![volume, files]));
        changes.extend(follows(&clone, answers.get("locking"), None, "start"));
        changes
    },
};

/// For a resource whose locks block the other nodes when it fails.
fn fenced_on_failure(resource: Draft, interval: &str) -> Change {
    resource
        .operation("start", &[("timeout", "90s")])
        .operation("stop", &[("timeout", "100s")])
        .operation("monitor", &[("interval", interval), ("timeout", "90s"), ("on-fail", "fence")])
        .change()
}

/// Interleaved, so that a node that joins or leaves restarts nothing on the others.
fn cloned_group(id: &str, members: Vec<String>) -> [Change; 2] {
    let meta = pairs(&[("interleave", "true")]);
    [
        Change::AddGroup { id: id.to_owned(), members },
        Change::Clone { resource: id.to_owned(), id: Some(format!("{id}-clone")), meta },
    ]
}
