//! Where and how blocks are typed: what a page says around them, and what its reader has done before.

use super::super::adopt::{PAGE, UPGRADE_PAGE};
use super::HERE;
use super::page::Block;

/// How a block is typed.
#[derive(Debug, Clone, Copy)]
pub struct Manner {
    page: &'static str,
    begins: &'static str,
    pub hosts: &'static [&'static str],
    /// On all of them at once, not one after the other.
    pub at_once: bool,
    /// What the reader has done before: host and line.
    pub before: &'static [(&'static str, &'static str)],
    /// What must be true afterwards.
    pub after: &'static [(&'static str, &'static str)],
    /// What is typed when it asks.
    pub answers: &'static str,
    /// It runs until it is ended, and says this when it is ready.
    pub says: Option<&'static str>,
    /// While what was begun before goes on.
    pub beside: bool,
    /// It is what this file holds, and no command.
    pub file: Option<&'static str>,
}

/// On node1, as it stands.
const PLAIN: Manner = Manner {
    page: "",
    begins: "",
    hosts: &["node1"],
    at_once: false,
    before: &[],
    after: &[],
    answers: "",
    says: None,
    beside: false,
    file: None,
};

const ALL: &[&str] = &["node1", "node2", "node3"];

const LINK: Option<&str> = Some("http://127.0.0.1");

/// The invitation as pages have it.
pub const INVITATION: &str = "4f1c...@192.168.0.11:2225";

/// The website answers, as soon as the cluster has nothing more to do.
const SERVED: (&str, &str) =
    ("lan", "curl -sSf --retry 120 --retry-all-errors --retry-delay 1 http://192.168.0.120/ >/dev/null");

/// The other pages expect the website on node1.
const BACK: (&str, &str) =
    ("node1", "crm_resource --locate -r Website | grep -q node1 || pcs resource move Website-group node1");

const SETTLED: (&str, &str) = ("node1", "crm_resource --wait --timeout=180s");

/// All that a release changes that is newer than the installed one.
const NEWER: &str = "cd /shared && dpkg-deb -R dist/systole_*.deb newer && sed -i '/^Version:/s/$/+newer/' newer/DEBIAN/control
    rm dist/systole_*.deb && dpkg-deb -Znone -b newer dist/systole_newer.deb";

const ONLINE: (&str, &str) = ("node1", "online node1 node2 node3");

const MANNERS: &[Manner] = &[
    Manner { page: UPGRADE_PAGE, begins: "apt install", hosts: ALL, before: &[("node1", NEWER)], ..PLAIN },
    Manner { page: PAGE, begins: "systemctl stop pacemaker", hosts: ALL, at_once: true, ..PLAIN },
    Manner {
        page: PAGE,
        begins: "apt install ./target",
        hosts: ALL,
        at_once: true,
        after: &[ONLINE, ("node1", "apt_keeps pacemaker pacemaker-cli-utils pacemaker-remote pcs")],
        ..PLAIN
    },
    Manner { page: PAGE, begins: ". /etc/os-release", hosts: ALL, at_once: true, after: &[ONLINE], ..PLAIN },
    Manner { page: "README.md", begins: "cargo ", hosts: &[HERE], ..PLAIN },
    Manner { page: "README.md", begins: "systole status", file: Some("/root/sample-output"), ..PLAIN },
    Manner { page: "README.md", begins: "systole incidents", file: Some("/root/sample-output"), ..PLAIN },
    // `database::readme` continues with this block, on machines that have PostgreSQL
    Manner { page: "README.md", begins: "apt install postgresql", file: Some("/root/for-database"), ..PLAIN },
    Manner { page: "README.md", begins: "apt install", hosts: ALL, at_once: true, ..PLAIN },
    Manner { page: "README.md", begins: "systole demo", says: Some("WEB"), ..PLAIN },
    Manner { page: "README.md", begins: "eval \"$(systole demo env)", beside: true, ..PLAIN },
    Manner { page: "README.md", begins: "systole cluster join", hosts: &["node2", "node3"], ..PLAIN },
    Manner { page: "README.md", begins: "systole fence setup none", after: &[SETTLED, SERVED], ..PLAIN },
    Manner { page: "README.md", begins: "systole roll", answers: "y\n", after: &[SERVED, BACK], ..PLAIN },
    Manner { page: "docs/operate/patching.md", begins: "install -D", hosts: ALL, ..PLAIN },
    Manner { page: "docs/operate/patching.md", begins: "systole", ..PLAIN },
    Manner { page: "docs/operate/patching.md", begins: "", file: Some("/root/sample-output"), ..PLAIN },
    Manner { page: "docs/operate/incidents.md", begins: "systole", ..PLAIN },
    Manner { page: "docs/operate/incidents.md", begins: "", file: Some("/root/sample-output"), ..PLAIN },
    // `live::incidents` does that with Pacemaker's tools
    Manner {
        page: "docs/pacemaker/beside-pacemaker.md",
        begins: "",
        file: Some("/root/for-pacemaker"),
        ..PLAIN
    },
    Manner { page: "docs/guides/service.md", begins: "", file: Some("/root/sample-output"), ..PLAIN },
    // its commands need DRBD
    Manner { page: "docs/operate/disks.md", begins: "", file: Some("/root/sample-output"), ..PLAIN },
    Manner {
        page: "docs/operate/storage-checks.md",
        begins: "[71]",
        file: Some("/root/sample-output"),
        ..PLAIN
    },
    Manner {
        page: "docs/install/two-nodes.md",
        begins: "fence-node1 was",
        file: Some("/root/sample-output"),
        ..PLAIN
    },
    Manner { page: "docs/operate/health.md", begins: "", file: Some("/root/sample-output"), ..PLAIN },
    Manner {
        page: "docs/reference/transitions.md",
        begins: "crm_simulate -x /var/lib/pacemaker/pengine",
        before: &[(
            "node1",
            "timeout 60 sh -c 'until ls /var/lib/pacemaker/pengine/*.bz2; do sleep 0.2; done'",
        )],
        ..PLAIN
    },
    Manner {
        page: "docs/operate/console.md",
        begins: "[Service]",
        file: Some("/etc/systemd/system/systole-console.service.d/own.conf"),
        after: &[(
            "node1",
            "systemctl daemon-reload && systemctl cat systole-console | grep LoadCredential=key",
        )],
        ..PLAIN
    },
    Manner {
        page: "docs/operate/console.md",
        begins: "systole console fingerprint",
        before: &[(
            "node1",
            "systemctl is-active systole-console || journalctl --no-pager -n 5 -u systole-console >&2",
        )],
        ..PLAIN
    },
    Manner {
        page: "docs/operate/changes-and-undo.md",
        begins: "property: {",
        file: Some("/root/wanted.yaml"),
        after: &[(
            "node1",
            "cibadmin --empty >e.xml; export CIB_file=e.xml; pcs property set stonith-enabled=false; pcs resource create ip ocf:heartbeat:Dummy; pcs resource create storage ocf:heartbeat:Dummy; systole apply wanted.yaml",
        )],
        ..PLAIN
    },
    // for programs that these machines do not have
    Manner { page: "docs/operate/monitoring.md", begins: "", file: Some("/root/prometheus.yml"), ..PLAIN },
    Manner {
        page: "docs/reference/scenarios.md",
        begins: "# What",
        file: Some("/root/power-cut.scenario"),
        after: &[("node1", "cibadmin -Q >my-cluster.xml; systole simulate power-cut.scenario")],
        ..PLAIN
    },
    Manner { page: "docs/reference/scenarios.md", begins: "", file: Some("/root/sample-output"), ..PLAIN },
    Manner { page: "docs/operate/console.md", begins: "systole console", says: LINK, ..PLAIN },
    Manner { page: "docs/operate/console.md", begins: "ssh", hosts: &["node2"], says: LINK, ..PLAIN },
    Manner { page: "docs/operate/console.md", begins: "cibadmin", says: LINK, ..PLAIN },
    Manner { page: "docs/operate/survive.md", begins: "systole", ..PLAIN },
    Manner { page: "docs/operate/survive.md", begins: "", file: Some("/root/sample-output"), ..PLAIN },
    Manner {
        page: "docs/fencing/fence-devices.md",
        begins: "pcs stonith create pdu",
        answers: "node3\n",
        ..PLAIN
    },
    Manner {
        page: "docs/fencing/watchdog.md",
        begins: "pcs stonith sbd enable SBD",
        before: &[ONLINE],
        after: &[ONLINE],
        ..PLAIN
    },
    Manner { page: "docs/guides/remote-nodes.md", begins: "apt-get install", hosts: &["node4"], ..PLAIN },
    Manner {
        page: "docs/guides/remote-nodes.md",
        begins: "pcs host auth",
        answers: "secret\n",
        after: &[(
            "node1",
            "for n in $(seq 60); do crm_mon -1 | grep -q 'RemoteOnline.*node4' && exit; sleep 0.5; done; systole status; exit 1",
        )],
        ..PLAIN
    },
    Manner {
        page: "docs/install/hosts.md",
        begins: "systole cluster join",
        hosts: &["node2", "node3"],
        ..PLAIN
    },
    Manner {
        page: "docs/install/hosts.md",
        begins: "pcs host auth",
        before: &[("node1", "pcs cluster destroy --all --force; pcs host deauth")],
        answers: "secret\n",
        ..PLAIN
    },
    Manner {
        page: "docs/install/hosts.md",
        begins: "systole crm cluster join",
        hosts: &["node3"],
        answers: "secret\n",
        ..PLAIN
    },
    Manner {
        page: "docs/install/two-nodes.md",
        begins: "apt install corosync-qnetd",
        hosts: &["node3"],
        ..PLAIN
    },
    Manner {
        page: "docs/install/two-nodes.md",
        begins: "apt install",
        hosts: &["node1", "node2"],
        at_once: true,
        ..PLAIN
    },
    Manner { page: "docs/install/two-nodes.md", begins: "pcs host auth", answers: "secret\n", ..PLAIN },
    Manner {
        page: "docs/operate/backup.md",
        begins: "systole restore",
        hosts: &["node3"],
        before: &[
            ("node1", "cp -p my_cluster.backup /shared; pcs cluster destroy --all --force"),
            ("node3", "reinstall; cp -p /shared/my_cluster.backup ."),
        ],
        ..PLAIN
    },
];

/// How a block is typed: plainly unless the list says otherwise.
pub fn manner(block: &Block) -> &'static Manner {
    let found = MANNERS.iter().find(|manner| manner.page == block.page && block.begins(manner.begins));
    found.unwrap_or(&PLAIN)
}
