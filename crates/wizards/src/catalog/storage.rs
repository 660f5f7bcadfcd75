//! Block devices and file systems.

use crate::parts::{
    DIRECTORY, FSTYPE, ID, filesystem, optional, primitive, promotable, required, usual, with_promoted,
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
        required("directory", Kind::Path, "where it is mounted"),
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
            "what keeps other nodes from using it",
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
    about: "A device that is copied to a second node, and can be written on one of them. The DRBD resource must be \
            configured on both nodes.",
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
            .role_times("240s", ["29s", "31s"], "20s");
        let numbers = [("promoted-max", "1"), ("clone-max", "2"), ("clone-node-max", "1")];
        let mut changes = promotable(answers, device, &numbers);
        if answers.has("device") {
            let [files, clone] = ["files", "clone"].map(|part| format!("{}-{part}", answers.get("id")));
            changes.push(filesystem(&files, answers).change());
            changes.extend(with_promoted(&files, &clone));
        }
        changes
    },
};
