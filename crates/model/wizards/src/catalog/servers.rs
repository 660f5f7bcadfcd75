//! Servers on one node at a time, with an address and a file system before them if these are wanted.

use crate::parts::{
    DEVICE, DIRECTORY, FSTYPE, ID, IP, NETMASK, optional, primitive, required, service, usual, with_promoted,
};
use crate::{Category, Kind, Wizard};

pub(super) const APACHE: Wizard = Wizard {
    name: "apache",
    other_names: &["httpd"],
    category: Category::Server,
    title: "Apache web server",
    about: "Apache with its own configuration, which must be at the same path on each node with mod_status on \
            (http://localhost/server-status).",
    parameters: &[
        ID,
        usual("configfile", Kind::Path, "/etc/apache2/apache2.conf", "main configuration file"),
        optional("statusurl", Kind::Text, "URL of the status page"),
        IP,
        NETMASK,
        DEVICE,
        DIRECTORY,
        FSTYPE,
    ],
    example: &[("id", "web"), ("ip", "192.0.2.20"), ("device", "/dev/vg0/web"), ("directory", "/srv/www")],
    make: |answers| {
        let apache = primitive(answers.get("id"), "ocf:heartbeat:apache")
            .answers(answers, &["configfile", "statusurl"])
            .times("40s", "60s", "10s", "20s");
        service(answers, apache)
    },
};

pub(super) const NGINX: Wizard = Wizard {
    name: "nginx",
    other_names: &[],
    category: Category::Server,
    title: "nginx web server",
    about: "nginx with its own configuration, which must be at the same path on each node.",
    parameters: &[
        ID,
        usual("configfile", Kind::Path, "/etc/nginx/nginx.conf", "main configuration file"),
        IP,
        NETMASK,
        DEVICE,
        DIRECTORY,
        FSTYPE,
    ],
    example: &[("id", "proxy"), ("ip", "192.0.2.21")],
    make: |answers| {
        let nginx = primitive(answers.get("id"), "ocf:heartbeat:nginx")
            .answers(answers, &["configfile"])
            .times("40s", "60s", "10s", "30s");
        service(answers, nginx)
    },
};

pub(super) const HAPROXY: Wizard = Wizard {
    name: "haproxy",
    other_names: &[],
    category: Category::Server,
    title: "HAProxy load balancer",
    about: "HAProxy as a systemd unit, with a floating IP address. /etc/haproxy/haproxy.cfg must be the same on each \
            node, and the unit disabled there.",
    parameters: &[ID, required("ip", Kind::Address, "address that clients use"), NETMASK],
    example: &[("id", "balancer"), ("ip", "192.0.2.22")],
    make: |answers| {
        let haproxy = primitive(answers.get("id"), "systemd:haproxy").times("100s", "100s", "10s", "100s");
        service(answers, haproxy)
    },
};

pub(super) const NFS: Wizard = Wizard {
    name: "nfsserver",
    other_names: &["nfs"],
    category: Category::Server,
    title: "NFS server",
    about: "A file system, the NFS server with its state on it, one export, and the address that clients mount. \
            On Debian, prepare the hosts as in docs/guides/nfs.md, or the server fails to stop.",
    parameters: &[
        ID,
        required("device", Kind::Text, "block device with the file system"),
        usual("directory", Kind::Path, "/srv/nfs", "mount point, which is also exported"),
        FSTYPE,
        required("ip", Kind::Address, "address that clients mount from"),
        NETMASK,
        usual("clients", Kind::Text, "*", "allowed clients, such as 192.0.2.0/24"),
        usual("options", Kind::Text, "rw,no_root_squash", "options of the export"),
        usual("fsid", Kind::Number(0, 65535), "1", "unique number of the export"),
        optional("drbd", Kind::Id, "promotable clone that provides the device, if it is on DRBD"),
    ],
    example: &[
        ("id", "share"),
        ("device", "/dev/vg0/share"),
        ("ip", "192.0.2.23"),
        ("clients", "192.0.2.0/24"),
    ],
    make: nfs,
};

/// The address comes last: clients find all of the rest when it is there.
fn nfs(answers: &crate::Answers) -> Vec<change::Change> {
    let (id, directory) = (answers.get("id"), answers.get("directory"));
    let files = primitive(format!("{id}-files"), "ocf:heartbeat:Filesystem")
        .answers(answers, &["device", "directory", "fstype"])
        .times("60s", "60s", "20s", crate::parts::filesystem_monitor_timeout(answers));
    let server = primitive(id, "ocf:heartbeat:nfsserver")
        .with("nfs_shared_infodir", &format!("{directory}/.nfsinfo"))
        // NFSv4 clients reclaim their locks only from a server with the same scope
        .with("nfs_server_scope", answers.get("ip"))
        .times("90s", "90s", "10s", "20s");
    let export = primitive(format!("{id}-export"), "ocf:heartbeat:exportfs")
        .with("clientspec", answers.get("clients"))
        .answers(answers, &["options", "directory", "fsid"])
        .times("40s", "120s", "10s", "20s");
    let address = crate::parts::address(&format!("{id}-address"), answers);
    let mut changes: Vec<change::Change> =
        [files, server, export, address].into_iter().map(|part| part.change()).collect();
    let members = vec![format!("{id}-files"), id.to_owned(), format!("{id}-export"), format!("{id}-address")];
    changes.push(change::Change::AddGroup { id: format!("{id}-group"), members });
    if answers.has("drbd") {
        changes.extend(with_promoted(&format!("{id}-group"), answers.get("drbd")));
    }
    changes
}
