//! Wizards that have the name, and the main parameters, of a script of crmsh.

use change::constraints::Subject;
use change::{Change, Location};

use crate::parts::{ID, follows, optional, pairs, primitive, required, usual};
use crate::{Category, Kind, Wizard};

pub(super) const DATABASE: Wizard = Wizard {
    name: "database",
    other_names: &[],
    category: Category::Database,
    title: "MySQL or MariaDB on one node",
    about: "One database server without replication. Its data must be on storage that moves with it. \
            On Debian, the agent needs the directory /var/log/mysql, owned by mysql.",
    parameters: &[
        ID,
        optional("config", Kind::Path, "configuration file"),
        optional("datadir", Kind::Path, "data directory"),
    ],
    example: &[("id", "shop"), ("datadir", "/srv/mysql")],
    make: |answers| {
        let server =
            primitive(answers.get("id"), "ocf:heartbeat:mysql").answers(answers, &["config", "datadir"]);
        vec![server.times("120s", "120s", "20s", "30s").change()]
    },
};

pub(super) const EXPORTFS: Wizard = Wizard {
    name: "exportfs",
    other_names: &[],
    category: Category::Storage,
    title: "NFS export",
    about: "One exported directory. Add it to the group of its NFS server and file system.",
    parameters: &[
        ID,
        required("directory", Kind::Path, "directory to export"),
        required("clientspec", Kind::Text, "clients that may mount it"),
        usual("fsid", Kind::Text, "1", "number or UUID, different for each export"),
        optional("options", Kind::Text, "export options"),
    ],
    example: &[("id", "home"), ("directory", "/srv/home"), ("clientspec", "192.0.2.0/24"), ("options", "rw")],
    make: |answers| {
        let export = primitive(answers.get("id"), "ocf:heartbeat:exportfs")
            .answers(answers, &["directory", "clientspec", "fsid", "options"]);
        vec![export.times("40s", "120s", "30s", "20s").change()]
    },
};

pub(super) const LIBVIRT: Wizard = Wizard {
    name: "libvirt",
    other_names: &[],
    category: Category::Basic,
    title: "Fence device for a libvirt guest",
    about: "Fences one node through its hypervisor. All nodes need cluster-glue and virsh.",
    parameters: &[
        ID,
        required("target", Kind::Id, "node to fence"),
        required("hostlist", Kind::Text, "NODE or NODE:DOMAIN"),
        required("hypervisor_uri", Kind::Text, "connection to the hypervisor"),
        optional("reset_method", Kind::Choice(&["power_cycle", "reboot"]), "how a guest is reset"),
    ],
    example: &[
        ("id", "fence"),
        ("target", "node1"),
        ("hostlist", "node1"),
        ("hypervisor_uri", "qemu+ssh://192.0.2.1/system"),
    ],
    make: |answers| {
        let node = answers.get("target").to_owned();
        let id = format!("{}-{node}", answers.get("id"));
        let device = primitive(&id, "stonith:external/libvirt")
            .answers(answers, &["hostlist", "hypervisor_uri", "reset_method"])
            .times("60s", "60s", "3600s", "60s");
        let ban = Location {
            id: Some(format!("l-{id}")),
            subject: Subject::Resource(id),
            node,
            score: "-INFINITY".to_owned(),
            resource_discovery: None,
        };
        vec![device.change(), Change::AddLocation(ban)]
    },
};

pub(super) const OCFS2: Wizard = Wizard {
    name: "ocfs2",
    other_names: &[],
    category: Category::Storage,
    title: "OCFS2 file system",
    about: "A file system that all nodes mount at once. First run the wizard dlm, and create the file system.",
    parameters: &[
        ID,
        usual("locking", Kind::Id, "dlm-clone", "clone that runs DLM"),
        required("device", Kind::Text, "shared block device"),
        required("directory", Kind::Path, "mount point"),
        optional("options", Kind::Text, "mount options"),
    ],
    example: &[("id", "data"), ("device", "/dev/sdb1"), ("directory", "/srv/data")],
    make: |answers| {
        let id = answers.get("id");
        let (clone, meta) = (format!("{id}-clone"), pairs(&[("interleave", "true")]));
        let mount = primitive(id, "ocf:heartbeat:Filesystem")
            .with("fstype", "ocfs2")
            .answers(answers, &["device", "directory", "options"])
            .times("60s", "60s", "20s", "40s");
        let mut changes =
            vec![mount.change(), Change::Clone { resource: id.to_owned(), id: Some(clone.clone()), meta }];
        changes.extend(follows(&clone, answers.get("locking"), None, "start"));
        changes
    },
};
